"""Starts masters without persistence, for bench/counts and bench/report."""

import contextlib
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple


class Master(NamedTuple):
    uri: str
    control: socket.socket  # a connection for the caller's own commands


@contextlib.contextmanager
def running(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def start_master(stack: contextlib.ExitStack, prefix: Sequence[str] = ()) -> Master:
    """The master ends with `stack`. `prefix` is a program that runs it."""
    work = stack.enter_context(tempfile.TemporaryDirectory())
    control = stack.enter_context(socket.socket(socket.AF_UNIX))
    deadline = time.monotonic() + 120
    # A server exits if another process has taken its port. It opens the Unix socket after the port.
    for _ in range(3):
        port = free_port()
        command = [*prefix, "redis-server", "--bind", "127.0.0.1", "--port", str(port), "--hz", "1"]
        command += ["--unixsocket", f"{work}/socket", "--dir", work, "--save", ""]
        server = stack.enter_context(running([*command, "--logfile", "/dev/null"]))
        while server.poll() is None and time.monotonic() < deadline:
            if control.connect_ex(f"{work}/socket") == 0:
                return Master(f"redis://127.0.0.1:{port}?restart_guard=0", control)
            time.sleep(0.02)
    sys.exit("redis-server did not start")
