#!/usr/bin/env python3
"""top_on_a_terminal.py REDLOCK TEXT: checks `redlock top` on terminals of several sizes.

Its screen must fit, with TEXT in the first lock. It must end on q and on SIGINT, and leave the
terminal's modes as they were.
"""

import fcntl
import os
import select
import signal
import struct
import subprocess
import sys
import termios
import unicodedata

PATIENCE = 60  # seconds


def columns_of(line: str) -> int:
    return sum(2 if unicodedata.east_asian_width(c) == "W" else 1 for c in line)


def check(rows: int, columns: int, presses_q: bool) -> None:
    ours, theirs = os.openpty()
    fcntl.ioctl(ours, termios.TIOCSWINSZ, struct.pack("4H", rows, columns, 0, 0))
    modes = termios.tcgetattr(theirs)

    def take_terminal() -> None:
        fcntl.ioctl(0, termios.TIOCSCTTY, 0)
        signal.signal(signal.SIGINT, signal.SIG_DFL)

    top = subprocess.Popen(
        [sys.argv[1], "top", "--every", "10ms", "--node-timeout", "20s"],
        stdin=theirs, stdout=theirs, start_new_session=True, preexec_fn=take_terminal,
    )
    try:
        output = b""
        while output.count(b"\x1b[2J") < 2:
            assert select.select([ours], [], [], PATIENCE)[0], output
            output += os.read(ours, 65536)
        lines = output.split(b"\x1b[2J")[1].removesuffix(b"\x1b[H").decode().splitlines()
        assert len(lines) == rows - 1 and max(map(columns_of, lines)) <= columns, lines
        assert "RESOURCE" in lines[2] and sys.argv[2] in lines[3], lines
        os.write(ours, b"xq" if presses_q else b"\x03")
        for _ in range(PATIENCE * 20):
            if top.poll() is not None:
                break
            if select.select([ours], [], [], 0.05)[0]:
                os.read(ours, 65536)
        assert top.returncode == (0 if presses_q else -signal.SIGINT), top.returncode
        assert termios.tcgetattr(ours) == modes
    finally:
        top.kill()


check(24, 80, presses_q=True)
check(30, 132, presses_q=False)
