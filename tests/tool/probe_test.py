#!/usr/bin/env python3
"""probe_test.py REDLOCK [TEST…]: `redlock nodes --prometheus` and doctor's early warnings."""

import json
import os
import re
import signal
import struct
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from pathlib import Path

from support.dated_certificates import DAY, issue, tls_master
from support.front import front, relay
from support.launcher import ServerProcess
from support.live import ask, wait_until
from support.manual import Server, blocks_of, rules_of, words_of
from support.sandboxes import run_sandbox
from support.signals import send_signal

TOOL = Path(sys.argv[1]).resolve()
PATIENT = ("--node-timeout=10s", "--connect-timeout=10s")
NOW = int(time.time())
Gauges = dict[str, list[int]]


def tool(nodes: str, *words: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run([TOOL, *words], env=os.environ | {"REDLOCK_NODES": nodes}, text=True,
                          capture_output=True, timeout=200)


def probe(nodes: str, *options: str, timeouts: tuple[str, ...] = PATIENT) -> Gauges:
    done = tool(nodes, "nodes", "--prometheus", *timeouts, *options)
    assert done.returncode == 0, done.stderr
    samples = re.findall(r"(?m)^redlock_(\w+)(\{.*\})? (-?\d+)(?:\.\d+)?$", done.stdout)
    assert len({sample[:2] for sample in samples}) == len(samples), done.stdout
    gauges: Gauges = {}
    for name, _, value in samples:
        gauges.setdefault(name, []).append(int(value))
    assert NOW <= gauges["probe_timestamp_seconds"][0] <= time.time()
    return gauges


def early_warnings(nodes: str, *options: str) -> list[str]:
    done = tool(nodes, "doctor", "--json", *PATIENT, *options)
    found = json.loads(done.stdout)
    assert done.returncode == any(f["severity"] == "unsafe" for f in found)
    return [f"{f['severity']} {f['finding']}" for f in found
            if re.search("memory|certificate", f["finding"])]


class OnASandbox(unittest.TestCase):
    def start(self, *shape: str) -> tuple[str, list[Server]]:
        """Returns the URIs for the users of the manual, and the servers."""
        nodes, directory = self.enterContext(run_sandbox(TOOL, *shape))
        access, servers = blocks_of("access.md"), Server.all_in(directory)
        in_cluster, observer = access["Sentinel and Cluster"][:2]
        rules = rules_of(access["ACL for clients"][0])
        rules += words_of(in_cluster) if "--cluster" in shape else []
        for server in servers:
            server.set_user("locker", rules_of(observer) if server.is_sentinel else rules)
        if "--sentinel" in shape:
            nodes += "&" if "?" in nodes else "?"
            nodes += "sentinel_username=locker&sentinel_password=secret"
        return nodes.replace("://", "://locker:secret@"), servers


class EachTopology(OnASandbox):
    def check(self, masters: int, *shape: str) -> None:
        nodes, _ = self.start("-n", str(masters), *shape)
        seen = probe(nodes)
        self.assertEqual((seen["quorum"], seen["voters"]), ([masters // 2 + 1], [masters]))
        self.assertEqual(seen["node_up"] + seen["node_votes"], [1] * 2 * masters)
        self.assertEqual(len(seen["node_memory_used_bytes"]), masters)
        self.assertEqual(seen["node_clock_offset_seconds"], [0] * masters)
        self.assertEqual([name for name in seen if "certificate" in name], [])
        denied = probe(nodes.replace("secret", "wrong"))
        self.doCleanups()
        for outage in (denied, probe(nodes)):
            self.assertEqual((outage["quorum"], outage["voters"]), (seen["quorum"], [0]))
            self.assertEqual(set(outage["node_up"]), {0})
            self.assertNotIn("node_memory_used_bytes", outage)

    def test_independent_masters(self) -> None:
        self.check(3)

    def test_sentinel(self) -> None:
        self.check(1, "--sentinel")

    def test_cluster(self) -> None:
        self.check(3, "--cluster")


class AMaster(OnASandbox):
    def test_its_limit_is_maxmemory_or_the_machines_and_a_full_one_has_no_vote(self) -> None:
        nodes, (server,) = self.start("-n", "1")
        machine = re.search(r"total_system_memory:(\d+)", ask(server.port, "INFO"))[1]
        self.assertEqual(probe(nodes)["node_memory_limit_bytes"], [int(machine)])
        self.assertEqual(early_warnings(nodes), [])
        ask(server.port, "SETRANGE", "ballast", "30000000", "x")
        limit = probe(nodes)["node_memory_used_bytes"][0] * 10 // 9
        server.order("CONFIG", "SET", "maxmemory", str(limit))
        self.assertEqual(early_warnings(nodes), ["weak memory"])
        server.order("CONFIG", "SET", "maxmemory", "1000")
        full = probe(nodes)
        self.assertEqual((full["voters"], full["node_memory_limit_bytes"]), ([0], [1000]))
        server.order("ACL", "SETUSER", "locker", "-info", "-time")
        self.assertNotRegex(tool(nodes, "nodes", "--prometheus", *PATIENT).stdout,
                            r"(?m)^redlock_node_(memory|clock)")

    def test_its_memory_is_read_without_waiting_for_the_scratch_lock(self) -> None:
        nodes, (server,) = self.start("-n", "1")
        has_asked = threading.Event()

        def hold_locks_back(data: bytes) -> bytes:
            if data == b"*2\r\n$4\r\nINFO\r\n$6\r\nmemory\r\n":
                has_asked.set()
            if b"redlock-doctor/" in data:
                has_asked.wait()
            return data

        with front(lambda client: relay(client, server.port, edit=hold_locks_back)) as port:
            self.assertEqual(probe(nodes.replace(f":{server.port}", f":{port}"))["voters"], [1])

    def test_only_a_wrong_command_line_fails(self) -> None:
        nodes, _ = self.start("-n", "1")
        for option in ("--json", "--require=all", "--wait=1s", "--quorum=2"):
            done = tool(nodes, "nodes", "--prometheus", option)
            self.assertEqual((done.returncode, done.stdout), (64, ""), option)
        unreadable = probe(nodes.replace(":secret@", ":@"), "--password-file=/nonexistent")
        self.assertEqual(unreadable["voters"], [0])


class AWrongClock(OnASandbox):
    def start_with_wrong_clock(self, seconds: int, *shape: str) -> tuple[str, str]:
        """Returns the URIs, and the address of the first master, whose clock is off."""
        nodes, servers = self.start(*shape)
        for server in servers:  # The restart must cause no failover.
            server.order("CONFIG", "SET", "cluster-node-timeout", "600000")
        server = servers[0]
        server.order("CONFIG", "REWRITE")
        offset = server.directory / "offset"
        offset.write_bytes(struct.pack("q", seconds * 10**9))
        send_signal(server.pid, signal.SIGKILL)
        wait_until(lambda: not Path(f"/proc/{server.pid}").exists(), "the server has ended")
        shim = {"LD_PRELOAD": str(TOOL.parents[1] / "tests/fault/libclock_shim.so"),
                "REDLOCK_CLOCK_OFFSET": str(offset)}
        self.enterContext(ServerProcess(
            ["redis-server", server.configuration], [server.port], env=os.environ | shim))
        wait_until(lambda: ask(server.port, "PING", check=False) == "PONG", "the server is back")
        return nodes, f"127.0.0.1:{server.port}"

    def check(self, seconds: int, masters: int, *shape: str) -> None:
        nodes, wrong = self.start_with_wrong_clock(seconds, "-n", str(masters), *shape)
        # The order in which a client samples the clocks varies, and decides which nodes it guards.
        for _ in range(3):
            page = tool(nodes, "nodes", "--prometheus", *PATIENT).stdout
            offsets = dict(re.findall(r'clock_offset_seconds\{node="(.*)"\} (\S+)', page))
            self.assertEqual(len(offsets), masters, page)
            for node, offset in offsets.items():
                self.assertAlmostEqual(float(offset), seconds * (node == wrong), delta=1)
            found = json.loads(tool(nodes, "doctor", "--json", *PATIENT).stdout)
            self.assertEqual([f["node"] for f in found if f["finding"] == "clock"], [wrong])

    def test_behind(self) -> None:
        self.check(-5, 3)

    def test_ahead(self) -> None:
        self.check(5, 3)

    def test_of_a_single_master(self) -> None:
        self.check(-5, 1)

    def test_behind_in_a_cluster(self) -> None:
        self.check(-5, 3, "--cluster")


class Tls(unittest.TestCase):
    LASTING = (NOW - DAY, 253402300799)  # until the end of the year 9999
    ENDING = (NOW - 700 * DAY, NOW + 29 * DAY)
    EXPIRED = (NOW - 700 * DAY, NOW - DAY)
    FRESH = (NOW - 60, NOW + DAY)

    def start(self, of_ca: tuple[int, int], of_server: tuple[int, int],
              of_client: tuple[int, int]) -> list[str]:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        ca = issue(self.home / "ca.pem", *of_ca)
        uri, _ = self.enterContext(tls_master(issue(self.home / "db.pem", *of_server, ca), ca))
        return [uri, f"--tls-ca={ca}", f"--tls-cert={issue(self.home / 'app.pem', *of_client, ca)}"]

    def dates(self, seen: Gauges) -> list[tuple[int, ...]]:
        return [tuple(value for end in ("start", "expiry")
                      for value in seen.get(f"{side}_certificate_{end}_timestamp_seconds", []))
                for side in ("node", "client")]

    def test_a_short_lifetime_alone_is_no_finding(self) -> None:
        site = self.start(self.LASTING, self.FRESH, self.LASTING)
        self.assertEqual(self.dates(probe(*site)), [self.FRESH, self.LASTING])
        self.assertEqual(self.dates(probe(*site[:2])), [self.FRESH, ()])
        self.assertEqual(early_warnings(*site), [])

    def test_the_ca_counts_if_it_expires_first(self) -> None:
        site = self.start(self.ENDING, self.LASTING, self.LASTING)
        self.assertEqual(self.dates(probe(*site)), [self.ENDING, self.ENDING])
        self.assertEqual(early_warnings(*site), ["weak certificate", "weak client_certificate"])

    def test_an_expired_certificate_is_an_outage(self) -> None:
        seen = probe(*self.start(self.LASTING, self.EXPIRED, self.FRESH))
        self.assertEqual((seen["voters"], self.dates(seen)), ([0], [(), self.FRESH]))
        seen = probe(*self.start(self.LASTING, self.FRESH, self.EXPIRED))
        self.assertEqual((seen["voters"], self.dates(seen)), ([0], [self.FRESH, self.EXPIRED]))

    def test_a_file_that_is_missing_or_never_ends_is_an_outage(self) -> None:
        uri = self.start(self.LASTING, self.LASTING, self.LASTING)[0]
        os.mkfifo(self.home / "pipe")
        for nodes in (uri, uri.replace("://", "+cluster://").replace("durable=1", "votes=3")):
            for file in ("missing", "pipe"):
                seen = probe(nodes, f"--tls-ca={self.home / file}",
                             timeouts=("--connect-timeout=50ms", "--node-timeout=50ms"))
                self.assertEqual((seen["voters"], seen["node_up"]), ([0], [0]))


class AFailover(OnASandbox):
    def test_the_probe_alone_gets_the_votes_back(self) -> None:
        def replica_in(servers: list[Server]) -> Server:
            return next(s for s in servers if ask(s.port, "ROLE").startswith("slave"))

        group, members = self.start("--sentinel", "-n", "1")
        cluster, shards = self.start("--cluster", "-n", "3")
        promoted = [replica_in(members), replica_in(shards)]
        sentinel = next(s for s in members if s.is_sentinel)
        name = re.search(r"sentinel monitor (\S+)", sentinel.settings)[1]
        wait_until(lambda: ask(sentinel.port, "SENTINEL", "FAILOVER", name) == "OK", "it begins")
        promoted[1].order("CLUSTER", "FAILOVER", "TAKEOVER")
        # The Sentinel kills the replica's client connections when it promotes it.
        wait_until(lambda: all(ask(s.port, "ROLE", check=False).startswith("master")
                               for s in promoted), "the replicas are masters")

        def voters() -> list[int]:
            time.sleep(1)
            return probe(group, timeouts=())["voters"] + probe(cluster, timeouts=())["voters"]

        wait_until(lambda: voters() == [0, 2], "the new masters are guarded")
        wait_until(lambda: voters() == [1, 3], "the new masters vote", 200)


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[2:]])
