#!/usr/bin/env python3
"""procedures_test.py BIN standalone|sentinel|cluster [TEST…]: follows the manual's procedures
beside a client that keeps acquiring, and requires that none of its acquires fails.

BIN has redlock and steady_client. Each test gets a new sandbox with three votes, and a ttl_limit of
10 s keeps the guards short.
"""

import os
import re
import shlex
import shutil
import struct
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable
from pathlib import Path

from support.launcher import ServerProcess
from support.live import ask, wait_until
from support.manual import Server, blocks_of
from support.sandboxes import run_sandbox

SANDBOXES = {"standalone": [], "sentinel": ["--sentinel"], "cluster": ["--cluster"]}
if len(sys.argv) < 3 or sys.argv[2] not in SANDBOXES:
    sys.exit(__doc__)
BIN, TOPOLOGY = Path(sys.argv[1]).resolve(), sys.argv[2]
PROCEDURES = blocks_of("procedures.md") | blocks_of("sentinel-cluster.md")
ROLLING_RESTART, _ = PROCEDURES["Restart or fail over the masters"]
(GATE,) = PROCEDURES["Restart or fail over a master"]
GUARD = 13  # seconds
HOUR = 3600
CLOCK_SHIM = BIN.parent / "tests/fault/libclock_shim.so"


def only_on(*topologies: str) -> Callable:
    return unittest.skipIf(TOPOLOGY not in topologies, "it is for another topology")


class TheProcedure(unittest.TestCase):
    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.clients: list[subprocess.Popen[bytes]] = []
        self.servers, self.uris = self.sandbox(*SANDBOXES[TOPOLOGY], "-n", "3")
        self.durable = ",".join(uri + "&ttl_limit=10s" for uri in self.uris)
        self.nodes = self.durable.replace("durable=1&", "")
        # A stalled test machine must not cause a failover.
        for server in self.servers:
            for group in ("locks1", "locks2", "locks3") if server.is_sentinel else ():
                server.order("SENTINEL", "SET", group, "down-after-milliseconds", "60000")
            if TOPOLOGY == "cluster":
                server.order("CONFIG", "SET", "cluster-node-timeout", "60000")
                server.order("CONFIG", "REWRITE")

    def spawn(self, *command: object, **how: object) -> subprocess.Popen[bytes]:
        child = self.enterContext(subprocess.Popen([str(word) for word in command], **how))
        self.addCleanup(child.terminate)
        return child

    def sandbox(self, *options: str) -> tuple[list[Server], list[str]]:
        nodes, directory = self.enterContext(run_sandbox(BIN / "redlock", *options))
        return Server.all_in(directory), nodes.split(",")

    def environment(self, **more: str) -> dict[str, str]:
        path = f"{self.scratch}:{BIN}:{os.environ['PATH']}"
        return os.environ | {"REDLOCK_NODES": self.nodes, "PATH": path} | more

    def sh(self, script: str, **more: str) -> None:
        done = subprocess.run(["sh", "-ec", script], cwd=self.scratch, env=self.environment(**more),
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
        self.assertEqual(done.returncode, 0, f"{script}\n{done.stdout}")

    def start_client(self, voters: str = "all") -> None:
        self.sh(f"redlock nodes --require {voters} --wait 2m")
        log = self.scratch / f"client-{len(self.clients)}"
        with log.open("w") as output:
            self.clients.append(self.spawn(BIN / "steady_client", env=self.environment(),
                                           stdout=output))
        wait_until(lambda: "granted" in log.read_text(), "the client has a lock")

    def tearDown(self) -> None:
        self.assertIsNone(self.clients[-1].poll())
        lines = [line for log in self.scratch.glob("client-*")
                 for line in log.read_text().split("\n")[:-1]]
        failures = [line for line in lines if line != "granted"]
        print(f"{len(failures)} of {len(lines)} acquires failed ... ", end="", file=sys.stderr)
        self.assertEqual(failures[:3], [])

    def stop(self, server: Server) -> None:
        pid = server.directory / "pid"
        ask(server.port, "SHUTDOWN")
        wait_until(lambda: not pid.exists() and not self.says(server, "PING"), "it has stopped")

    def start(self, server: Server, seconds_ahead: int = 0) -> None:
        offset = server.directory / "offset"
        offset.write_bytes(struct.pack("q", seconds_ahead * 10**9))
        clock = {"LD_PRELOAD": str(CLOCK_SHIM), "REDLOCK_CLOCK_OFFSET": str(offset)}
        # The procedure's own gate must wait for the server, so this names no port.
        self.enterContext(ServerProcess(["redis-server", server.configuration],
                                        env=os.environ | (clock if seconds_ahead else {})))

    def says(self, server: Server, *command: str) -> str:
        return ask(server.port, *command, check=False)

    def slow_down_load(self, server: Server, seconds: int) -> None:
        """Each command in the AOF takes at least 0.2 ms to load."""
        tag = re.search("{.*?}|$", ask(server.port, "KEYS", "*owner"))[0]
        commands = f"SET {tag}data x\r\n" * (5000 * seconds)
        subprocess.run(["redis-cli", "-p", str(server.port), "--pipe"], input=commands, text=True,
                       check=True, capture_output=True)
        with server.configuration.open("a") as file:
            file.write("key-load-delay 200\n")

    def restart_in_turn(self) -> None:
        """The first master loads for longer than a guard, and `ssh` returns only after that."""
        self.slow_down_load(self.servers[0], GUARD + 2)
        self.slow_down_load(self.servers[1], 3)
        self.start_client()
        ssh = self.scratch / "ssh"
        ssh.write_text('#!/bin/sh\ntouch "$1"; until [ -e "$1.done" ]; do sleep 0.05; done\n')
        ssh.chmod(0o755)
        procedure = self.spawn("sh", "-ec", ROLLING_RESTART, cwd=self.scratch,
                               env=self.environment(), stdout=subprocess.DEVNULL)
        for number, server in enumerate(self.servers[:3], 1):
            wait_until((self.scratch / f"redis-{number}").exists, "the next restart is due")
            self.stop(server)
            self.start(server)
            if number == 1:
                wait_until(lambda s=server: "PONG" in self.says(s, "PING"), "it has loaded")
            (self.scratch / f"redis-{number}.done").touch()
        self.assertEqual(procedure.wait(), 0)

    def test_restarts_the_masters(self) -> None:
        self.restart_in_turn()

    @only_on("standalone")
    def test_restarts_durable_masters(self) -> None:
        self.nodes = self.durable
        self.restart_in_turn()

    def await_replica(self, replica: Server) -> None:
        wait_until(lambda: "link_status:up" in self.says(replica, "INFO"), "the replica is in sync")

    @only_on("sentinel", "cluster")
    def test_fails_the_masters_over(self) -> None:
        self.start_client()
        for number, replica in enumerate(self.servers[3:5], 1):
            self.await_replica(replica)
            if TOPOLOGY == "cluster":
                replica.order("CLUSTER", "FAILOVER")
            else:
                command = ("SENTINEL", "FAILOVER", f"locks{number}")
                wait_until(lambda c=command: ask(self.servers[-1].port, *c) == "OK",
                           "it fails over")
            self.sh(GATE)
            self.assertIn("role:master", ask(replica.port, "INFO", "replication"))

    @only_on("cluster")
    def test_replaces_a_failed_cluster_master(self) -> None:
        self.start_client()
        for master, replica in zip(self.servers[:2], self.servers[3:5], strict=True):
            self.await_replica(replica)
            self.stop(master)
            replica.order("CLUSTER", "FAILOVER", "FORCE")
            wait_until(lambda r=replica: "role:master" in ask(r.port, "INFO"), "it is promoted")
            self.start(master)
            self.sh(GATE)

    @only_on("standalone")
    def test_replaces_servers_at_their_addresses(self) -> None:
        self.start_client()
        for server in self.servers[:2]:
            self.stop(server)
            with server.configuration.open("a") as file:
                file.write(f"dir {shlex.quote(tempfile.mkdtemp(dir=self.scratch))}\n")
            self.start(server)
            self.sh(GATE)

    def delete_files(self, server: Server) -> None:
        for file in [*server.directory.glob("append*"), *server.directory.glob("*.rdb")]:
            shutil.rmtree(file) if file.is_dir() else file.unlink()

    def restart_empty(self, servers: list[Server], seconds_ahead: int = 0) -> None:
        for server in servers:
            self.stop(server)
            self.delete_files(server)
        for server in servers:
            self.start(server, seconds_ahead)
        wait_until(lambda: all("PONG" in self.says(s, "PING") for s in servers), "they are up")

    def admits_a_rival(self, procedure: Callable[[], object]) -> bool:
        """True if a lock on the first two masters is granted again while it is valid."""
        resource = f"job-{time.time()}"
        self.sh(f"redlock acquire --quorum 3 --wait 1m --ttl 10s {resource}")
        third, key = self.servers[2].port, f"redlock:{resource}"
        valid_until = time.monotonic() + int(ask(third, "PTTL", key)) / 1000 - 0.1
        ask(third, "DEL", key)
        procedure()
        self.sh(f"redlock run --wait 1m {resource} -- true")
        return time.monotonic() < valid_until

    def test_corrects_clocks_in_both_directions(self) -> None:
        slow, fast = self.servers[:2]
        self.restart_empty([fast], HOUR)
        self.start_client("quorum")
        self.restart_empty([fast])
        self.sh(GATE)
        self.restart_empty([slow], -HOUR)
        time.sleep(GUARD)  # The gate would fail: its new clients take another clock for fast.
        self.stop(slow)
        self.start(slow)
        self.sh(GATE)
        self.stop(fast)  # The running client now needs the corrected server.
        time.sleep(1)

    @only_on("standalone")
    def test_corrects_the_clock_of_a_durable_master(self) -> None:
        guarded, self.nodes, server = self.nodes, self.durable, self.servers[0]

        def correct(pause: int) -> None:
            self.stop(server)
            time.sleep(pause)
            self.start(server)

        self.restart_empty([server], -HOUR)
        self.assertTrue(self.admits_a_rival(lambda: correct(0)), "the pause is needless")
        self.start_client()  # Beside a slow clock, a new client could guard a correct one.
        self.restart_empty([server], -HOUR)
        self.assertFalse(self.admits_a_rival(lambda: correct(GUARD)))
        self.sh(GATE, REDLOCK_NODES=guarded)
        self.stop(self.servers[1])
        time.sleep(1)

    def next_fence(self) -> int:
        self.sh("redlock run --fence --wait 1m job -- printenv REDLOCK_FENCE >fence")
        return int((self.scratch / "fence").read_text())

    @only_on("standalone")
    def test_recovers_from_a_fence_that_is_ahead(self) -> None:
        self.restart_empty(self.servers, 2 * GUARD)
        highest = self.next_fence()
        self.restart_empty(self.servers)
        afresh = self.next_fence()
        self.assertLess(afresh, highest, "the recovery is needless")
        self.assertLess(afresh, time.time() * 1e6)
        (wait,) = PROCEDURES["Recover from a fence that is ahead"]
        for server in self.servers:
            self.sh(wait, SERVER=f"redis://127.0.0.1:{server.port}", FENCE=str(highest))
        self.assertGreater(self.next_fence(), highest)
        self.start_client()

    @only_on("standalone")
    def test_declares_a_node_durable(self) -> None:
        await_aof, check = PROCEDURES["Declare a node durable"]
        guarded, server = self.nodes, self.servers[0]

        def restart_with_an_aof() -> None:
            self.restart_empty([server])
            self.sh(await_aof, SERVER=f"redis://127.0.0.1:{server.port}")

        def follow() -> None:
            restart_with_an_aof()
            self.sh(check, NEW_LIST=self.durable)
            self.roll_out(self.durable)

        self.start_client()
        server.order("CONFIG", "SET", "appendonly", "no")
        self.sh(f"! timeout 2 sh -c {shlex.quote(await_aof)}",
                SERVER=f"redis://127.0.0.1:{server.port}")
        self.nodes = self.durable
        self.assertTrue(self.admits_a_rival(restart_with_an_aof), "the flag could stay")
        self.nodes = guarded
        self.sh(GATE)
        server.order("CONFIG", "SET", "appendonly", "no")
        self.assertFalse(self.admits_a_rival(follow))
        self.assertFalse(self.admits_a_rival(lambda: (self.stop(server), self.start(server))))

    def roll_out(self, nodes: str) -> None:
        self.nodes = nodes
        self.start_client()
        self.clients[-2].terminate()
        self.clients[-2].wait()

    @only_on("standalone", "sentinel")
    def test_changes_the_node_list(self) -> None:
        self.start_client()
        _, (added,) = self.sandbox("-n", "1")
        longer = [*self.nodes.split(","), added.replace("durable=1", "ttl_limit=10s")]
        for step in (longer, longer[1:]):
            for block in PROCEDURES["Change the node list"]:
                self.sh(block, NEW_LIST=",".join(step))
            self.roll_out(",".join(step))
            time.sleep(GUARD)  # the procedure's last step
        self.stop(self.servers[0])

    def test_changes_the_ttl_limit(self) -> None:
        self.start_client()
        raised = self.nodes.replace("ttl_limit=10s", "ttl_limit=12s")
        lowered = self.nodes
        self.roll_out(raised)
        self.sh(PROCEDURES["Change the TTL limit"][0], NEW_LIST=lowered)
        self.roll_out(lowered)

    def move_slot(self, source: Server, target: Server) -> None:
        names = {
            "FROM_ID": ask(source.port, "CLUSTER", "MYID"),
            "TO_ID": ask(target.port, "CLUSTER", "MYID"),
            "FROM_HOST:PORT": f"127.0.0.1:{source.port}",
            "FROM": f"redis://127.0.0.1:{source.port}", "TO": f"redis://127.0.0.1:{target.port}",
        }
        (block,) = PROCEDURES["Reshard a cluster"]
        self.sh(re.sub(rf"\b({'|'.join(names)})\b", lambda name: names[name[0]], block))
        self.sh(GATE)

    @only_on("cluster")
    def test_moves_the_slot_that_doctor_names(self) -> None:
        first, second = self.servers[:2]
        self.move_slot(second, first)
        self.sh("redlock doctor | grep 'more than one vote'")
        self.start_client()
        self.move_slot(first, second)
        self.sh("! redlock doctor | grep 'more than one vote'")


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]])
