"""The servers of one `redlock sandbox`, and the ways in which the table breaks them."""

import os
import re
import shutil
import signal
import socket
import struct
import tempfile
from contextlib import ExitStack
from pathlib import Path

from support.launcher import TEST_SERVER, ServerProcess
from support.live import ask, wait_until
from support.sandboxes import SandboxServer, run_sandbox
from support.signals import send_signal

USER = "locker on >secret ~* &* +@all"


class Skip(Exception):
    """The row cannot run with this server, or on this machine."""


class Server(SandboxServer):
    def __init__(self, directory: Path, cleanup: ExitStack) -> None:
        super().__init__(directory)
        self.cleanup = cleanup
        self.role = self.ask("ROLE").split()[0]
        self.environment = dict(os.environ)
        self.admin = None

    def ask(self, command: str, *more: str) -> str:
        return ask(self.port, *command.split(), *more, check=False)

    def connect(self) -> socket.socket:
        return self.cleanup.enter_context(socket.create_connection(("127.0.0.1", self.port), 60))

    def order(self, command: str) -> None:
        """Uses one lasting connection, which still works while the server takes no new ones."""
        self.admin = self.admin or self.connect()
        self.admin.sendall(command.encode() + b"\r\n")
        reply = self.admin.recv(1000)
        assert reply[:1] in (b"+", b":"), (command, reply)

    def await_reply(self, command: str, pattern: str) -> None:
        wait_until(lambda: re.search(pattern, self.ask(command), re.S), f"{command}: {pattern}")

    def listens(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def kill(self) -> None:
        send_signal(self.pid, signal.SIGKILL)
        self.pid = 0  # Another process may get its ID.
        self.admin = None
        wait_until(lambda: not self.listens(), "the server has ended")

    def start(self, settings: str = "") -> None:
        if not self.is_sentinel:
            self.configuration.write_text(f"{self.settings}user {USER}\n{settings}\n")
        command = [TEST_SERVER, self.configuration, *["--sentinel"] * self.is_sentinel]
        self.pid = self.cleanup.enter_context(
            ServerProcess(command, [self.port], env=self.environment)).pid

    def compact(self) -> None:
        """Afterwards, loading its data needs no SET."""
        self.order("BGREWRITEAOF")
        self.await_reply("INFO persistence", "aof_rewrite_in_progress:0.*aof_rewrite_scheduled:0")


class Deployment:
    """`nodes` and `flags` are what a new client gets."""

    def __init__(self, tool: Path, shim: Path, shape: list[str], cleanup: ExitStack) -> None:
        self.shim = shim
        # The sandbox takes the first redis-server in PATH.
        programs = cleanup.enter_context(tempfile.TemporaryDirectory())
        Path(programs, "redis-server").symlink_to(Path(shutil.which(TEST_SERVER)).absolute())
        nodes, self.directory = cleanup.enter_context(run_sandbox(
            tool, *shape, environment=os.environ | {"PATH": f"{programs}:{os.environ['PATH']}"}))
        self.nodes = self.first_nodes = nodes.replace("://", "://locker:secret@")
        self.flags = []
        servers = Server.all_in(self.directory, cleanup)
        self.masters, self.replicas, self.sentinels = (
            [s for s in servers if s.role == role] for role in ("master", "slave", "sentinel"))
        # No fault may cause a failover by itself.
        for server in self.masters + self.replicas:
            server.order(f"ACL SETUSER {USER}")
            server.order("CONFIG SET cluster-node-timeout 600000")
        for sentinel in self.sentinels:
            sentinel.order("SENTINEL SET locks1 down-after-milliseconds 600000")

    def order(self, *commands: str) -> None:
        for master in self.masters:
            for command in commands:
                master.order(command)

    def restart(self, settings: str = "") -> None:
        for master in self.masters:
            master.kill()
        for master in self.masters:
            master.start(settings.replace("PORT", str(master.port)))

    def rewrite_nodes(self, pattern: str = "^", replacement: str = "") -> None:
        self.nodes = re.sub(pattern, replacement, self.first_nodes)

    def set_clocks_ahead(self, seconds: int) -> None:
        """The first call restarts the masters, with a clock that the later ones can step."""
        file = self.directory / "clock"
        is_first = not file.exists()
        with file.open("wb" if is_first else "r+b") as offset:
            offset.write(struct.pack("q", seconds * 10**9))
        if is_first:
            for master in self.masters:
                master.environment |= {"LD_PRELOAD": self.shim, "REDLOCK_CLOCK_OFFSET": file}
            self.restart()
