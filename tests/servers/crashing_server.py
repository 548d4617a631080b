"""A real server that a test can crash, and connections that can leave a reply unread."""

import contextlib
import os
import signal
import socket
import tempfile
from pathlib import Path
from typing import Any, BinaryIO

from support.launcher import TEST_SERVER, ServerProcess, reserved_port
from support.signals import send_signal


class ServerError(Exception):
    """An error reply."""


def read_value(stream: BinaryIO) -> Any:
    """Reads one RESP2 value. Raises ConnectionError at the end of the stream."""
    line = stream.readline().decode()
    if not line:
        raise ConnectionError("the connection is closed")
    kind, text = line[0], line[1:-2]
    if kind == "-":
        raise ServerError(text)
    if kind == "*":
        return [read_value(stream) for _ in range(int(text))]
    if kind == "$":
        return None if text == "-1" else stream.read(int(text) + 2)[:-2].decode()
    return int(text) if kind == ":" else text


def encode(*words: str) -> bytes:
    items = "".join(f"${len(word.encode())}\r\n{word}\r\n" for word in words)
    return f"*{len(words)}\r\n{items}".encode()


class Connection:
    def __init__(self, server: "Server") -> None:
        self.socket = server.enter_context(socket.create_connection(("127.0.0.1", server.port), 60))
        self.replies = server.enter_context(self.socket.makefile("rb"))
        self.ask("AUTH", "locker", "secret")

    def send(self, *words: str) -> None:
        self.socket.sendall(encode(*words))

    def read(self) -> Any:
        return read_value(self.replies)

    def ask(self, *words: str) -> Any:
        self.send(*words)
        return self.read()

    def info(self, field: str) -> str:
        return str(self.ask("INFO").split(f"\n{field}:")[1].split()[0])


class Server(contextlib.ExitStack):
    """Has the settings of a durable node, followed by `setting`. Its port outlives a crash."""

    def __init__(self, setting: str, shim: str) -> None:
        super().__init__()
        self.shim = shim
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.port: int = self.enter_context(reserved_port())
        (self.directory / "server.conf").write_text(
            f"port {self.port}\nbind 127.0.0.1\nsave ''\nappendonly yes\n"
            f"appendfsync always\nuser locker on >secret ~* &* +@all\n{setting}\n")

    def start(self) -> Connection:
        self.process = self.enter_context(ServerProcess(
            [TEST_SERVER, "./server.conf"], [self.port], cwd=self.directory, start_new_session=True,
            env=os.environ | {"LD_PRELOAD": self.shim}))
        self.callback(self.crash)
        self.process.wait_until(self.has_loaded, "the server has loaded its data")
        return Connection(self)

    def has_loaded(self) -> bool:
        with contextlib.suppress(ConnectionError):
            return Connection(self).info("loading") == "0"
        return False

    def crash(self) -> None:
        """Also kills a child that is rewriting the AOF."""
        if self.process.returncode is None:
            send_signal(self.process.pid, signal.SIGKILL, group=True)
            self.process.wait()

    def aof(self) -> Path:
        """The file that the server appends to. Before Redis 7.0, there is only one."""
        return max(self.directory.glob("*/*.incr.aof"), default=self.directory / "appendonly.aof")


def uri_of(port: int) -> str:
    return f"redis://locker:secret@127.0.0.1:{port}?durable=1"
