"""Reads the manual's commands, and controls the servers of the sandbox that runs them."""

import re
import shlex
import textwrap
from pathlib import Path

from support.live import ask
from support.sandboxes import SandboxServer

DOCS = Path(__file__).resolve().parents[2] / "docs"
PATIENCE = 100  # seconds that one step may take


def page(name: str) -> str:
    return (DOCS / name).read_text(encoding="utf-8")


def blocks_of(name: str) -> dict[str, list[str]]:
    """The indented blocks of a page, by the heading above them."""
    found = {}
    prose = re.sub("```.*?```", "", page(name), flags=re.S)
    for heading, text in re.findall(r"^#+ (.*)\n((?:(?!#).*\n)*)", prose, re.M):
        if blocks := re.findall(r"(?<=\n\n)(?: {4,}.*\n)+", "\n" + text):
            found[heading] = [textwrap.dedent(block) for block in blocks]
    return found


def words_of(block: str) -> list[str]:
    return shlex.split(block.replace("\\\n", " "))


def rules_of(block: str) -> list[str]:
    words = words_of(block)
    return words[words.index("SETUSER") + 2 :]


def probe_command() -> list[str]:
    """The command of the probe's service. It writes redlock.prom in the current directory."""
    return shlex.split(re.findall("(?m)^ExecStart=(.*)", page("deploy/redlock-probe.service"))[0])


class Server(SandboxServer):
    def order(self, *command: str) -> None:
        reply = ask(self.port, *command)
        assert reply == "OK", (command, reply)

    def set_user(self, name: str, rules: list[str]) -> None:
        self.order("ACL", "SETUSER", name, "reset", "resetchannels", *rules)

    def take_denials(self) -> list[tuple[str, int]]:
        """The number of denials of each command, key or channel since the last call."""
        log = ask(self.port, "ACL", "LOG")
        self.order("ACL", "LOG", "RESET")
        entries = re.findall(r"count\n(\d+)\n.*?object\n(.*?)\n", log, re.S)
        return [(what, int(count)) for count, what in entries]
