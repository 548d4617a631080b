"""The fixtures in formats/, and the servers that they are recorded on and loaded into.

A fixture has one JSON value on each line. The first describes the recording and its locks. The
others are the commands that restore the keys, with the times and IDs that the release wrote.
"""

import contextlib
import json
import re
import time
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from support.launcher import reserved_port, run_server
from support.live import ask, cluster_settings, wait_until

DIRECTORY = Path(__file__).resolve().parent / "formats"
DURABLE = "appendonly yes\nappendfsync always"
# Milliseconds since 1970, or the microseconds of a fence.
TIME = re.compile(r"(?<![0-9a-f])(\d{13})(\d{3})?(?![0-9a-f])")


@dataclass(frozen=True)
class Master:
    port: int
    uri: str

    def identity(self) -> dict[str, str]:
        return dict(re.findall(r"(?m)^(run_id|master_replid):(\w+)", ask(self.port, "INFO")))


def now_ms() -> int:
    return time.time_ns() // 1_000_000


@contextlib.contextmanager
def run_master(topology: str, directory: Path | None = None) -> Iterator[Master]:
    """Runs a deployment with one master: "standalone", "promoted", "cluster" or "sentinel"."""
    with contextlib.ExitStack() as stack:
        unused = stack.enter_context(reserved_port())
        settings = [DURABLE]
        if topology == "cluster":
            settings = [*cluster_settings(), f"cluster-port {unused}"]
        port, _ = stack.enter_context(run_server("\n".join(settings), directory=directory))
        wait_until(lambda: ask(port, "PING") == "PONG", "the server has loaded its data")
        uri = f"redis://127.0.0.1:{port}?durable=1"
        if topology == "promoted":
            ask(port, "REPLICAOF", "127.0.0.1", str(unused))
            ask(port, "REPLICAOF", "NO", "ONE")
        elif topology == "cluster":
            ask(port, "CLUSTER", "ADDSLOTSRANGE", "0", "16383")
            wait_until(lambda: "cluster_state:ok" in ask(port, "CLUSTER", "INFO"), "it is up")
            uri = f"redis+cluster://127.0.0.1:{port}?votes=3"
        elif topology == "sentinel":
            monitor = f"sentinel monitor locks 127.0.0.1 {port} 1"
            sentinel, _ = stack.enter_context(run_server(monitor, "--sentinel"))
            run_id = Master(port, "").identity()["run_id"]
            wait_until(lambda: run_id in ask(sentinel, "SENTINEL", "MASTER", "locks"),
                       "the Sentinel knows its master")
            uri = f"redis+sentinel://127.0.0.1:{sentinel}?master=locks&ttl_limit=60s"
        yield Master(port, uri)


def read(number: int, identity: dict[str, str]) -> tuple[dict[str, Any], list[list[str]]]:
    """Returns the description and the commands, as if recorded just now on that server."""
    text = (DIRECTORY / f"{number}.jsonl").read_text(encoding="utf-8")
    recorded = json.loads(text.partition("\n")[0])
    shift = now_ms() - recorded["recorded_at"]
    text = TIME.sub(lambda found: f"{int(found[1]) + shift}{found[2] or ''}", text)
    for name, value in identity.items():
        text = text.replace(recorded[name], value)
    description, *commands = map(json.loads, text.splitlines())
    return description, commands
