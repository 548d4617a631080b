"""The only way in which the Python tests and benchmarks start redis-server, except in a sandbox.

A port is reserved before its server starts, so the kernel gives it to nobody else. If another
process binds that very number nevertheless, the start fails with the server's own message.
"""

import contextlib
import itertools
import os
import re
import socket
import subprocess
import tempfile
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

from support.live import wait_until

# For the tests that also run on other servers, such as Valkey.
TEST_SERVER = os.environ.get("REDLOCK_TEST_SERVER", "redis-server")


@contextlib.contextmanager
def reserved_port() -> Iterator[int]:
    """Yields a loopback port that refuses connections, except while a server listens on it.

    The socket never listens, so a server with SO_REUSEADDR can share its port, and can restart.
    """
    with socket.socket() as reservation:
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        yield reservation.getsockname()[1]


class ServerProcess(subprocess.Popen[bytes]):
    """Runs a server, and returns once it listens on all `ports`. It may still be loading its data.

    A wrapper in `command` must exec the server. `options` are those of Popen. The end of a `with`
    block kills the server, and so does a failed start, which raises AssertionError.
    """

    def __init__(self, command: Sequence[str | Path], ports: Sequence[int] = (),
                 **options: Any) -> None:  # noqa: ANN401
        self._output = tempfile.TemporaryFile()
        super().__init__(command, stdin=subprocess.DEVNULL, stdout=self._output,
                         stderr=self._output, **options)
        try:
            if ports:
                self.wait_until(lambda: self._ports() >= set(ports), f"it listens on {ports}")
        except BaseException:
            self.__exit__()
            raise

    def __exit__(self, *_: object) -> None:
        self.kill()
        self.wait()
        self._output.close()

    def output(self) -> str:
        """Returns what it has printed, which includes its log unless it has a `logfile`."""
        file = self._output.fileno()  # A seek would also move the server's position.
        return os.pread(file, os.fstat(file).st_size, 0).decode(errors="replace")

    def wait_until(self, condition: Callable[[], object], what: str) -> None:
        """Like live.wait_until, but fails at once, with the server's output, if it has ended."""
        def is_true() -> object:
            assert self.poll() is None, f"{self.args} ended with {self.returncode}: {self.output()}"
            return condition()

        wait_until(is_true, what, pause=0.005)

    def _ports(self) -> set[int]:
        """Asks the kernel for this process's listeners. A connection could reach a stranger's."""
        files = set()
        for descriptor in Path(f"/proc/{self.pid}/fd").glob("*"):
            with contextlib.suppress(OSError):  # It has closed the file meanwhile.
                files.add(os.readlink(descriptor))
        with open("/proc/net/tcp") as table:
            rows = map(str.split, itertools.islice(table, 1, None))
            listeners = itertools.takewhile(lambda row: row[3] == "0A", rows)  # They come first.
            return {int(row[1][-4:], 16) for row in listeners if f"socket:[{row[9]}]" in files}


@contextlib.contextmanager
def run_server(settings: str = "", *flags: str, directory: Path | None = None,
               prefix: Sequence[str] = ()) -> Iterator[tuple[int, ServerProcess]]:
    """Yields the port and the process of a new redis-server on loopback, without persistence.

    `settings` are lines that override this, and PORT in them is the port. The server works in
    `directory`, or in a temporary one. `prefix` is a program that runs it.
    """
    with reserved_port() as port, tempfile.TemporaryDirectory() as scratch:
        file = Path(scratch, "server.conf")
        text = f'bind 127.0.0.1\nport PORT\nsave ""\n{settings}\n'
        file.write_text(re.sub(r"\bPORT\b", str(port), text))
        command = [*prefix, "redis-server", file, *flags]
        with ServerProcess(command, [port], cwd=directory or scratch) as process:
            yield port, process


def tls_only(certificate: Path | str) -> str:
    """Returns the settings of run_server() for a certificate from certify()."""
    return (f'port 0\ntls-port PORT\ntls-cert-file "{certificate}"\n'
            f'tls-key-file "{certificate}.key"\ntls-auth-clients no\n')
