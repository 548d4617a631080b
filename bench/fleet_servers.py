"""The servers of bench/fleet, which can be paused, restarted, and limited to a share of a core."""

import contextlib
import os
import subprocess
import tempfile
import threading
import time
from collections.abc import Iterator, Sequence
from pathlib import Path
from signal import SIGCONT, SIGSTOP

from servers import SLOTS
from support.launcher import ServerProcess, reserved_port
from support.live import ask, cluster_settings, wait_until

TOPOLOGIES = ("standalone", "sentinel", "cluster")
# A server with a share of a core gets that share of each period, as under a container's limit.
PERIOD_SECONDS = 0.1
# The servers have one core to themselves, if there are several.
CORES = [str(core) for core in sorted(os.sched_getaffinity(0))]
SERVER_CORE, CLIENT_CORES = CORES[-1], ",".join(CORES[:-1] or CORES)


def make_certificate(keys: Path) -> None:
    """Writes the files `cert` and `key` into that directory."""
    subprocess.run(
        ["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-subj", "/CN=master",
         "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", "key", "-out", "cert"],
        check=True, capture_output=True, cwd=keys,
    )


class Server:
    """`port` is for the managers, and has TLS if there are `keys`. `plain_port` never has."""

    def __init__(
        self, stack: contextlib.ExitStack, keys: Path | None, more: Sequence[str] = ()
    ) -> None:
        work = stack.enter_context(tempfile.TemporaryDirectory())
        self.plain_port = stack.enter_context(reserved_port())
        self.port = stack.enter_context(reserved_port()) if keys else self.plain_port
        lines = ["bind 127.0.0.1", f"port {self.plain_port}", f"dir {work}", "logfile /dev/null"]
        if keys:
            lines += [f"tls-port {self.port}", "tls-auth-clients no", f"tls-key-file {keys}/key"]
            lines += [f"tls-cert-file {keys}/cert", f"tls-ca-cert-file {keys}/cert"]
            lines += ["tls-cluster yes", "tls-replication yes"]
        Path(work, "conf").write_text("\n".join([*lines, 'save ""', *more, ""]))
        self._command = ["taskset", "-c", SERVER_CORE, "redis-server", f"{work}/conf"]
        if any(line.startswith("sentinel ") for line in more):
            self._command.append("--sentinel")
        self._stack = stack
        self._earlier_cpu = 0.0  # of the processes before a restart
        self._turn = threading.Lock()  # taken by whoever stops or replaces the process
        self._start()

    def _start(self) -> None:
        ports = [self.plain_port, self.port]
        self._process = self._stack.enter_context(ServerProcess(self._command, ports))

    def pause(self, seconds: float) -> None:
        with self._turn:
            self._process.send_signal(SIGSTOP)
            time.sleep(seconds)
            self._process.send_signal(SIGCONT)

    def restart(self) -> None:
        used = self.cpu_seconds()
        with self._turn:
            self._earlier_cpu = used
            self._process.kill()
            self._process.wait()
            self._start()

    def cpu_seconds(self) -> float:
        with self._turn:  # This is the clock that clock_getcpuclockid() gives on Linux.
            return self._earlier_cpu + time.clock_gettime(~self._process.pid << 3 | 2)

    @contextlib.contextmanager
    def limited_to(self, share: float) -> Iterator[None]:
        done = threading.Event()

        def throttle() -> None:
            allowed = self.cpu_seconds()
            while share < 1 and not done.is_set():
                end = time.monotonic() + PERIOD_SECONDS
                allowed = min(allowed, self.cpu_seconds()) + PERIOD_SECONDS * share
                while (left := end - time.monotonic()) > 0:
                    if (credit := allowed - self.cpu_seconds()) > 0:
                        time.sleep(min(left, max(credit, 0.001)))
                    else:
                        self.pause(left)

        thread = threading.Thread(target=throttle)
        thread.start()
        try:
            yield
        finally:
            done.set()
            thread.join()


def start_cluster(stack: contextlib.ExitStack, keys: Path | None) -> Server:
    buses = [stack.enter_context(reserved_port()) for _ in range(3)]
    shards = [Server(stack, keys, [*cluster_settings(), f"cluster-port {bus}"]) for bus in buses]
    for i, shard in enumerate(shards):
        slots = SLOTS * i // 3, SLOTS * (i + 1) // 3 - 1
        ask(shard.plain_port, "CLUSTER", "SET-CONFIG-EPOCH", str(i + 1))
        ask(shard.plain_port, "CLUSTER", "ADDSLOTSRANGE", *map(str, slots))
        for earlier in shards[:i]:
            ask(earlier.plain_port, "CLUSTER", "MEET", "127.0.0.1", str(shard.port), str(buses[i]))
    wait_until(
        lambda: all("cluster_state:ok" in ask(one.plain_port, "CLUSTER", "INFO") for one in shards),
        "the cluster has formed",
    )
    return shards[0]


def start_servers(
    stack: contextlib.ExitStack, topology: str, keys: Path | None
) -> tuple[str, Server]:
    """Returns their URI, and one master. A cluster has three, and a group has three Sentinels."""
    scheme = "rediss" if keys else "redis"
    if topology == "cluster":
        master = start_cluster(stack, keys)
        return f"{scheme}+cluster://127.0.0.1:{master.port}?votes=3&restart_guard=0", master
    master = Server(stack, keys)
    if topology == "standalone":
        return f"{scheme}://127.0.0.1:{master.port}?restart_guard=0", master
    monitor = f"sentinel monitor locks 127.0.0.1 {master.port} 2"
    hosts = ",".join(f"127.0.0.1:{Server(stack, keys, [monitor]).port}" for _ in range(3))
    return f"{scheme}+sentinel://{hosts}?master=locks&restart_guard=0", master
