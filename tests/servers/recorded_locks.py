"""Records the scripts that the tool calls for each lock type, so that a test can time them."""

import hashlib
import io
import socket
import subprocess
from contextlib import ExitStack, suppress
from dataclasses import dataclass

from crashing_server import Server, encode, read_value, uri_of
from support.front import front, relay
from support.live import wait_until

LOCK_TYPES = {
    "plain": [],
    "fenced": ["--fence"],
    "reader": ["--shared"],
    "owned": ["--owner", "first"],
    "permit": ["--permits", "1"],
    "set": ["--resource", "RECORDED-set-second"],
}
RECORDED_TTL = "6543"  # in milliseconds; no other argument has this value


@dataclass
class Lock:
    """The EVALSHA commands of one lease."""

    name: str
    calls: dict[str, list[str]]

    def resource(self, prefix: str) -> str:
        return f"{prefix}-{self.name}"

    def key(self, prefix: str) -> str:
        return f"redlock:{self.resource(prefix)}"

    def call(self, verb: str, prefix: str, ttl_ms: int = 600_000) -> list[str]:
        """The command "acquire", "renew" or "release", for resources that begin with `prefix`."""
        return [str(ttl_ms) if word == RECORDED_TTL else word.replace("RECORDED", prefix)
                for word in self.calls[verb]]


def _take_command(pending: bytearray) -> list[str] | None:
    """Removes and returns the first command, if all of it has arrived."""
    with suppress(ConnectionError, ValueError):
        command = read_value(io.BytesIO(pending))
        if pending.startswith(whole := encode(*command)):
            del pending[:len(whole)]
            return command
    return None


def record_locks(redlock: str, server: Server) -> tuple[set[str], list[Lock]]:
    """Returns the texts of the scripts, and one lease of each type. `server` must be new."""
    commands: list[list[str]] = []
    scripts: set[str] = set()

    def note(command: list[str]) -> None:
        if command[:2] == ["SCRIPT", "LOAD"]:
            scripts.add(command[2])
        elif command[0] == "EVAL":  # A slow server gets the text with the first call.
            scripts.add(command[1])
            command = ["EVALSHA", hashlib.sha1(command[1].encode()).hexdigest(), *command[2:]]
        commands.append(command)

    def record(client: socket.socket) -> None:
        pending = bytearray()

        def on_request(data: bytes, _: socket.socket) -> bytes:
            pending.extend(data)
            while command := _take_command(pending):
                note(command)
            return data

        relay(client, server.port, on_request=on_request)

    def calls_of(name: str) -> list[list[str]]:
        return [c for c in commands if c[0] == "EVALSHA" and f"redlock:RECORDED-{name}" in c]

    with front(record) as port, ExitStack() as stack:
        holders = [
            stack.enter_context(subprocess.Popen(
                [redlock, "run", "--node", uri_of(port), "--node-timeout=10s",
                 "--connect-timeout=30s", f"--ttl={RECORDED_TTL}ms", *flags, f"RECORDED-{name}",
                 "--", "cat"], stdin=subprocess.PIPE))
            for name, flags in LOCK_TYPES.items()]
        wait_until(lambda: all(len(calls_of(name)) > 1 for name in LOCK_TYPES), "all have renewed")
    assert not any(holder.returncode for holder in holders), "a holder has failed"

    locks = []
    for name in LOCK_TYPES:
        acquire, *_, renew, release = calls_of(name)
        locks.append(Lock(name, {"acquire": acquire, "renew": renew, "release": release}))
    return scripts, locks
