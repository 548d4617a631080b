"""Starts masters and a cluster without persistence, for bench/counts and bench/report."""

import contextlib
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Sequence
from typing import NamedTuple

from support.launcher import reserved_port, run_server
from support.live import ask, cluster_settings

SLOTS = 16384


class Master(NamedTuple):
    uri: str
    control: socket.socket  # a connection for the caller's own commands
    port: int
    process: subprocess.Popen[bytes]


@contextlib.contextmanager
def running(command: list[str]) -> Iterator[subprocess.Popen[str]]:
    pipe = subprocess.PIPE
    with subprocess.Popen(command, stdin=pipe, stdout=pipe, text=True) as process:
        try:
            yield process
        finally:
            process.kill()


def start_master(
    stack: contextlib.ExitStack, prefix: Sequence[str] = (), in_cluster: bool = False
) -> Master:
    """The master ends with `stack`. `prefix` is a program that runs it."""
    work = stack.enter_context(tempfile.TemporaryDirectory())
    control = stack.enter_context(socket.socket(socket.AF_UNIX))
    lines = ["hz 1", f"unixsocket {work}/socket", "logfile /dev/null"]
    if in_cluster:
        lines += [*cluster_settings(), f"cluster-port {stack.enter_context(reserved_port())}"]
    port, server = stack.enter_context(run_server("\n".join(lines), prefix=prefix))
    server.wait_until(lambda: control.connect_ex(f"{work}/socket") == 0, "its Unix socket is open")
    return Master(f"redis://127.0.0.1:{port}?restart_guard=0", control, port, server)


def order(master: Master, command: str) -> None:
    """Exits unless the reply is OK. No word of the command may contain a space."""
    reply = ask(master.port, *command.split())
    if reply != "OK":
        sys.exit(f"{command}: {reply}")


def start_cluster(stack: contextlib.ExitStack) -> str:
    """Returns the URI of a cluster of three shards, which ends with `stack`."""
    shards = [start_master(stack, in_cluster=True) for _ in range(3)]
    for i, shard in enumerate(shards):
        # Equal epochs would be raised at some later time, which looks like a change of owner.
        order(shard, f"CLUSTER SET-CONFIG-EPOCH {i + 1}")
        order(shard, f"CLUSTER ADDSLOTSRANGE {SLOTS * i // 3} {SLOTS * (i + 1) // 3 - 1}")
        bus_port = ask(shard.port, "CONFIG", "GET", "cluster-port").split()[-1]
        for earlier in shards[:i]:
            order(earlier, f"CLUSTER MEET 127.0.0.1 {shard.port} {bus_port}")
    deadline = time.monotonic() + 120
    while not all("cluster_state:ok" in ask(shard.port, "CLUSTER", "INFO") for shard in shards):
        if time.monotonic() > deadline:
            sys.exit("the cluster did not form")
        time.sleep(0.1)
    return f"redis+cluster://127.0.0.1:{shards[0].port}?votes=3&restart_guard=0"
