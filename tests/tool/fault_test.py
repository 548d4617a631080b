#!/usr/bin/env python3
"""fault_test.py REDLOCK [TEST…]: `redlock fault` and guarded sandboxes, on real servers."""

import os
import random
import re
import select
import signal
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.launcher import ServerProcess
from support.live import ask, wait_until
from support.sandboxes import SandboxServer, run_sandbox
from support.signals import send_signal

TOOL = Path(sys.argv[1]).resolve()
PATIENCE = 60


def ports_in(nodes: str) -> list[int]:
    return [int(port) for port in re.findall(r"127\.0\.0\.1:(\d+)", nodes)]


def state_of(pid: int) -> str:
    """The letter of ps, or "" if there is no such process."""
    try:
        return Path(f"/proc/{pid}/stat").read_text().rpartition(") ")[2][0]
    except (FileNotFoundError, ProcessLookupError):
        return ""


def is_silent(connection: socket.socket) -> bool:
    return not select.select([connection], [], [], 0.3)[0]


def rest_of(connection: socket.socket) -> bytes:
    received = b""
    try:
        while more := connection.recv(1 << 16):
            received += more
    except ConnectionResetError:
        pass
    return received


class InASandbox(unittest.TestCase):
    def start(self, *options: str) -> None:
        # This path is too long for the address of a Unix socket.
        self.parent = Path(self.enterContext(tempfile.TemporaryDirectory()), "long " * 40)
        self.parent.mkdir()
        self.nodes, self.directory = self.enterContext(run_sandbox(
            TOOL, *options, environment=os.environ | {"TMPDIR": str(self.parent)}))
        self.servers = SandboxServer.all_in(self.directory)
        self.environment = os.environ | {"REDLOCK_SANDBOX": str(self.directory),
                                         "REDLOCK_NODES": self.nodes}

    def tool(self, words: str, **variables: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run([TOOL, *words.split()], env=self.environment | variables, text=True,
                              capture_output=True, timeout=2 * PATIENCE)

    def fault(self, words: str) -> str:
        """Runs it from two callers at once, and then once more."""
        with ThreadPoolExecutor(2) as pool:
            results = [*pool.map(self.tool, [f"fault {words}"] * 2), self.tool(f"fault {words}")]
        self.assertEqual({(r.returncode, r.stdout, r.stderr) for r in results},
                         {(0, results[0].stdout, "")})
        return results[0].stdout

    def refusal(self, words: str, **variables: str) -> str:
        done = self.tool(f"fault {words}", **variables)
        self.assertEqual((done.returncode, done.stdout), (64, ""), (words, done.stderr))
        return done.stderr

    def pids(self) -> list[int]:
        return [server.pid for server in SandboxServer.all_in(self.directory)]

    def states(self) -> str:
        """For each server: + if it runs, T if it is paused, and - if it is dead."""
        return "".join({"": "-", "T": "T"}.get(state_of(pid), "+") for pid in self.pids())

    def connect(self, port: int) -> socket.socket:
        return self.enterContext(socket.create_connection(("127.0.0.1", port), PATIENCE))

    def ping(self, connection: socket.socket) -> socket.socket:
        connection.sendall(b"PING\r\n")
        self.assertEqual(connection.recv(100), b"+PONG\r\n")
        return connection

    def route(self, name: str) -> list[int]:
        return ports_in(self.fault(f"route {name}"))


class Servers(InASandbox):
    def check_verbs(self, *options: str) -> None:
        self.start(*options)
        last = len(self.servers)
        both, others = f"1 {last}", "+" * (last - 2)
        for words, first, final in (
            (f"kill {both}", "-", "-"), (f"pause {both}", "-", "-"), (f"resume {both}", "-", "-"),
            ("start 1", "+", "-"), (f"pause {both}", "T", "-"), (f"start {both}", "T", "+"),
            (f"resume {both}", "+", "+"), (f"pause {both}", "T", "T"), ("kill 1", "-", "T"),
            ("heal", "+", "+"), ("kill 1", "-", "+"), (f"pause {last}", "-", "T"),
            (f"restart {both}", "+", "+"),
        ):
            self.fault(words)
            self.assertEqual(self.states(), first + others + final, words)
        before = self.pids()
        self.tool("fault restart 1")
        self.assertEqual(ask(self.servers[0].port, "PING"), "PONG")
        self.assertEqual([a == b for a, b in zip(before, self.pids(), strict=True)],
                         [False] + [True] * (last - 1))

    def test_standalone(self) -> None:
        self.check_verbs("-n", "3")

    def test_sentinel(self) -> None:
        self.check_verbs("--sentinel")
        for words in ("route a", "cut 1", "random"):
            self.assertIn("need standalone masters", self.refusal(words))

    def test_cluster(self) -> None:
        self.check_verbs("--cluster")
        self.assertIn("cluster_known_nodes:6", ask(self.servers[-1].port, "CLUSTER", "INFO"))

    def test_a_restarted_sentinel_remembers_a_failover(self) -> None:
        self.start("--sentinel")

        def masters() -> set[str]:
            return {ask(s.port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "locks1").split()[-1]
                    for s in self.servers[2:]}

        self.fault("kill 1")
        wait_until(lambda: masters() == {str(self.servers[1].port)}, "the replica has taken over")
        self.fault("restart 3 4 5")
        self.assertEqual(masters(), {str(self.servers[1].port)})

    def test_a_restart_keeps_data_and_settings_and_reports_a_failure(self) -> None:
        self.start("-n", "1")
        server = self.servers[0]
        ask(server.port, "SET", "key", "value")
        server.configuration.write_text(server.settings + "no-such-setting 1\n")
        done = self.tool("fault restart 1")
        self.assertEqual(done.returncode, 69)
        self.assertIn("no-such-setting", done.stderr)
        server.configuration.write_text(server.settings + "requirepass secret\n")
        self.fault("start 1")
        wait_until(lambda: ask(server.port, "--no-auth-warning", "-a", "secret", "GET", "key")
                   == "value", "it has its data")

    def test_it_undoes_signals_by_hand_but_refuses_a_server_started_by_hand(self) -> None:
        self.start("-n", "2")
        send_signal(self.servers[0].pid, signal.SIGSTOP)
        send_signal(self.servers[1].pid, signal.SIGKILL)
        self.fault("heal")
        self.assertEqual(self.states(), "++")
        self.fault("kill 2")
        own = self.enterContext(
            ServerProcess(["redis-server", self.servers[1].configuration], [self.servers[1].port]))
        wait_until(lambda: ask(self.servers[1].port, "PING", check=False) == "PONG", "it is up")
        for verb in ("kill", "start", "restart", "pause", "resume"):
            self.assertIn("has not started", self.refusal(f"{verb} 1 2"))
        self.refusal("random")
        self.fault("heal")
        self.assertEqual((self.states(), self.pids()[1]), ("++", own.pid))
        own.kill()
        own.wait()
        self.fault("start 2")
        self.assertEqual(self.states(), "++")

    def test_it_uses_neither_pid_files_nor_the_node_list(self) -> None:
        self.start("-n", "2")
        first, second = self.servers
        (first.directory / "pid").write_text(f"{second.pid}\n")
        done = self.tool("fault kill 1", REDLOCK_NODES=f"redis://127.0.0.1:{second.port}")
        self.assertEqual((done.returncode, state_of(first.pid), ask(second.port, "PING")),
                         (0, "", "PONG"))
        self.assertEqual((self.directory / "control").stat().st_mode & 0o077, 0)

    def test_a_wrong_command_changes_nothing(self) -> None:
        self.start("-n", "3")
        self.assertIn("redlock fault route NAME", self.refusal("cut 1"))
        connection = self.connect(self.route("app")[0])
        for words in ("", "stop 1", "kill", "kill 1 4", "kill 1 0", "kill 1 -2", "kill 1,2",
                      "kill 1 4294967297", "kill 1 --route app", "kill 1 --for 1s", "heal 1",
                      "route", "route a b", "route a/b", "route " + "a" * 65, "delay 1 2",
                      "delay 2h 1", "delay 1s", "cut 1 4", "cut 1 --route other", "cut 1 --route=",
                      "random 1", "random --route app", "random --seed -1", "random --for 1"):
            self.refusal(words)
        for directory in ("", str(self.parent), "/nonexistent"):
            for words in ("kill 1", "route a", "heal", "random"):
                self.assertIn("REDLOCK_SANDBOX", self.refusal(words, REDLOCK_SANDBOX=directory))
        self.assertEqual(self.states(), "+++")
        self.ping(connection)


class LostKeys(InASandbox):
    def check(self, *options: str) -> None:
        for verb in "flush", "evict":
            self.start(*options)
            masters = [(str(n), s.port) for n, s in enumerate(self.servers, 1)
                       if ask(s.port, "ROLE").startswith("master")]
            for _, port in masters:
                ask(port, "CONFIG", "SET", "maxmemory", "2gb")
            self.assertEqual(self.tool("acquire --wait 30s --ttl 1m job").returncode, 0)
            done = self.tool(f"fault {verb} " + " ".join(number for number, _ in masters))
            self.assertEqual((done.returncode, done.stderr), (0, ""))
            for _, port in masters:
                self.assertEqual(ask(port, "KEYS", "redlock:*job"), "")
                self.assertEqual([ask(port, "CONFIG", "GET", name).split()[1]
                                  for name in ("maxmemory", "maxmemory-policy")],
                                 ["2147483648", "noeviction"])
            self.assertEqual(self.tool("acquire job").returncode, 69)

    def test_standalone(self) -> None:
        self.check("-n", "3")

    def test_sentinel(self) -> None:
        self.check("--sentinel")

    def test_cluster(self) -> None:
        self.check("--cluster")


class Routes(InASandbox):
    def test_a_route_keeps_the_parameters_and_grants_locks(self) -> None:
        self.start("-n", "3", "--ttl-limit", "10.5s")
        self.fault("kill 3")
        nodes = self.fault("route app").strip()
        self.assertEqual(re.sub(r":\d+", "", nodes), re.sub(r":\d+", "", self.nodes))
        self.assertIn("?durable=1&ttl_limit=10500ms", nodes)
        self.assertEqual(len({*ports_in(nodes), *ports_in(self.nodes), *self.route("other")}), 9)
        for words in ("delay 1s 3", "cut 3", "disconnect 3"):
            self.fault(words)
        self.assertEqual(self.tool("run --wait 30s job -- true", REDLOCK_NODES=nodes).returncode, 0)
        listening = Path("/proc/net/tcp").read_text()
        self.assertIn(f"0100007F:{ports_in(nodes)[0]:04X} 00000000:0000 0A", listening)

    def test_a_repeated_route_option_cuts_all_of_its_routes_or_none(self) -> None:
        self.start("-n", "1")
        a, b, c = (self.ping(self.connect(self.route(name)[0])) for name in "abc")
        self.assertIn("no route unknown", self.refusal("cut 1 --route c --route unknown"))
        self.fault("cut 1 --route a --route=b")
        for connection in a, b:
            connection.sendall(b"PING\r\n")
            self.assertTrue(is_silent(connection))
        self.ping(c)

    def test_a_cut_silences_only_its_route_and_servers_until_heal(self) -> None:
        self.start("-n", "2")
        ours, theirs = self.route("a"), self.route("b")
        earlier = self.ping(self.connect(ours[0]))
        self.fault("cut 1 --route a")
        cut = [earlier, self.connect(ours[0])]
        for connection in cut:
            connection.sendall(b"INCR count\r\n")
            self.assertTrue(is_silent(connection))
        with socket.create_connection(("127.0.0.1", ours[0])) as abandoned:
            abandoned.sendall(b"SET abandoned 1\r\n")
        self.ping(self.connect(ours[1]))
        self.ping(self.connect(theirs[0]))
        self.assertEqual(ask(self.servers[0].port, "DBSIZE"), "0")
        self.fault("cut 1")
        cut.append(self.connect(theirs[0]))
        cut[-1].sendall(b"INCR count\r\n")
        self.assertTrue(is_silent(cut[-1]))
        self.fault("heal")
        self.assertEqual({c.recv(100) for c in cut}, {b":1\r\n", b":2\r\n", b":3\r\n"})
        self.assertEqual(ask(self.servers[0].port, "KEYS", "*"), "count")

    def test_a_delay_is_added_to_each_round_trip_until_it_is_replaced(self) -> None:
        self.start("-n", "1")
        delayed, other = self.connect(self.route("a")[0]), self.connect(self.route("b")[0])
        self.fault("delay 200ms 1 --route a")
        for _ in range(2):
            start = time.monotonic()
            self.ping(delayed)
            self.assertGreaterEqual(time.monotonic() - start, 0.2)
        for remedy in ("delay 0 1", "heal"):
            self.fault("delay 1h 1 --route a")
            delayed.sendall(b"PING\r\n")
            self.ping(other)
            self.assertTrue(is_silent(delayed))
            self.fault(remedy)
            self.assertEqual(delayed.recv(100), b"+PONG\r\n")

    def test_disconnect_closes_only_the_open_connections_of_its_route(self) -> None:
        self.start("-n", "2")
        ours, theirs = self.route("a"), self.route("b")
        closed, *kept = (self.connect(port) for port in (*ours, theirs[0]))
        self.fault("disconnect 1 --route a")
        self.assertEqual(rest_of(closed), b"")
        for connection in (*kept, self.connect(ours[0])):
            self.ping(connection)

    def test_a_connection_never_reaches_a_second_process(self) -> None:
        self.start("-n", "1")
        (port,) = self.route("a")
        for disturbance in ("heal", "cut 1", "delay 1h 1", "pause 1"):
            connection = self.ping(self.connect(port))
            self.fault(disturbance)
            self.fault("restart 1")
            connection.sendall(b"SET late 1\r\n")
            self.fault("heal")
            self.assertEqual(rest_of(connection), b"", disturbance)
        self.assertEqual(ask(port, "DBSIZE"), "0")
        self.fault("kill 1")
        self.assertEqual(rest_of(self.connect(port)), b"")

    def test_bytes_keep_their_order_through_all_faults_and_a_half_close(self) -> None:
        self.start("-n", "1")
        connection = self.connect(self.route("a")[0])
        chance = random.Random(1)
        values = [chance.randbytes(chance.choice((1, 100, 300_000))) for _ in range(200)]
        replies = [b"$%d\r\n%s\r\n" % (len(value), value) for value in values]
        faults = ("delay 50ms 1", "cut 1", "heal", "pause 1", "delay 5ms 1", "resume 1")
        received = bytearray()

        def send() -> None:
            for reply in replies:
                connection.sendall(b"*2\r\n$4\r\nECHO\r\n" + reply)

        def receive() -> None:
            while len(received) < sum(map(len, replies)) and (more := connection.recv(1 << 16)):
                received.extend(more)

        threads = [threading.Thread(target=send), threading.Thread(target=receive)]
        self.fault("delay 50ms 1")
        for thread in threads:
            thread.start()
        for words in faults * 3:
            self.fault(words)
        for thread in threads:
            thread.join()
        self.assertTrue(received == b"".join(replies))
        connection.sendall(b"SET last 1\r\n")
        connection.shutdown(socket.SHUT_WR)
        self.assertEqual(rest_of(connection), b"+OK\r\n")

    def test_a_sender_blocks_during_a_cut(self) -> None:
        self.start("-n", "1")
        connection = self.ping(self.connect(self.route("a")[0]))
        self.fault("cut 1")
        connection.settimeout(1)
        with self.assertRaises(TimeoutError):
            for _ in range(200):  # MiB, far more than the kernel's buffers hold
                connection.sendall(bytes(1 << 20))

    def test_many_servers_routes_and_connections(self) -> None:
        self.start("-n", "31")
        ports = [port for i in range(10) for port in self.route(f"client-{i}")]
        connections = [self.ping(self.connect(port)) for port in ports * 2]
        self.fault("disconnect " + " ".join(map(str, range(1, 32))))
        self.assertEqual({rest_of(connection) for connection in connections}, {b""})


class Random(InASandbox):
    def begin(self, words: str) -> subprocess.Popen[str]:
        process = self.enterContext(subprocess.Popen(
            [TOOL, "fault", "random", *words.split()], env=self.environment, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        return process

    def expect_health(self, ports: list[int]) -> None:
        self.assertEqual(self.states(), "+++")
        for port in ports:
            self.ping(self.connect(port))

    def test_a_seed_gives_the_same_commands_which_repeat_the_faults(self) -> None:
        self.start("-n", "3")
        ports = self.route("a") + self.route("b")
        self.fault("kill 3")
        first = self.begin("--for 5s")
        seed = re.fullmatch(r"redlock: (--seed \d+) .*\n", first.stderr.readline())[1]
        printed = first.communicate()[0]
        second = self.begin(f"--for 5s {seed}")
        self.assertEqual((second.communicate(), first.returncode, second.returncode),
                         ((printed, ""), 0, 0), seed)
        self.expect_health(ports)
        self.assertRegex(printed, r"\A(redlock fault .*\n)+redlock fault heal\n\Z")
        for line in printed.splitlines():
            self.fault(line.removeprefix("redlock fault "))

    def test_it_starts_by_healing_earlier_faults(self) -> None:
        self.start("-n", "3")
        ports = self.route("a") + self.route("b")
        for earlier in ("kill 3", "pause 3"):
            self.fault(earlier)
            done = self.tool("fault random --seed 2905103913 --for 1s")
            self.assertEqual((done.returncode, done.stdout, done.stderr),
                             (0, "redlock fault flush 3\nredlock fault heal\n", ""))
            self.expect_health(ports)

    def test_it_heals_after_a_signal_or_a_closed_pipe(self) -> None:
        self.start("-n", "3")
        ports = self.route("a")
        for number, status in ((signal.SIGINT, -signal.SIGINT), (signal.SIGTERM, 143), (None, 73)):
            process = self.begin("--seed 1 --for 1h")
            self.assertNotIn("heal", process.stdout.readline())
            if number:
                process.send_signal(number)
            else:
                process.stdout.close()
            self.assertEqual(process.wait(PATIENCE), status)
            self.expect_health(ports)

    def test_it_reports_the_end_of_its_sandbox(self) -> None:
        self.start("-n", "3")
        process = subprocess.Popen([TOOL, "fault", "random", "--seed", "1", "--for", "1h"],
                                   env=self.environment, text=True, stdout=subprocess.PIPE,
                                   stderr=subprocess.PIPE)
        process.stdout.readline()
        self.doCleanups()
        self.assertEqual((process.communicate(timeout=PATIENCE)[1], process.returncode),
                         ("redlock: the sandbox has ended\n", 69))


class TheEnd(unittest.TestCase):
    def end(self, number: int, *arguments: str, ready: str) -> None:
        parent = Path(self.enterContext(tempfile.TemporaryDirectory()))
        with subprocess.Popen([TOOL, "sandbox", *arguments], text=True, stderr=subprocess.PIPE,
                              env=os.environ | {"TMPDIR": str(parent)}) as sandbox:
            self.addCleanup(sandbox.kill)
            self.assertTrue(any(ready in line for line in sandbox.stderr))
            pids = [int(file.read_text()) for file in parent.glob("*/*/pid")]
            sandbox.send_signal(number)
            self.assertIn(sandbox.wait(PATIENCE), (128 + number, -number))
        self.assertEqual(([state_of(pid) for pid in pids], list(parent.iterdir())), ([""] * 4, []))

    def test_nothing_remains_of_paused_restarted_or_cut_servers(self) -> None:
        script = """set -e; nodes=$(redlock fault route a); port=${nodes##*:}
            exec 3<>/dev/tcp/127.0.0.1/${port%\\?*}
            redlock fault restart 1 2; redlock fault pause 2 3; redlock fault cut 4; echo PING >&3
            echo ready >&2; exec sleep 600"""
        for number in (signal.SIGINT, signal.SIGTERM):
            self.end(number, "-n", "4", "--", "bash", "-c", script, ready="ready")

    def test_a_signal_ends_the_wait_for_the_first_guard(self) -> None:
        for number in (signal.SIGINT, signal.SIGTERM):
            self.end(number, "-n", "4", "--guarded", "--", "false", ready="waiting 68 s")


class Guarded(InASandbox):
    def check(self, guard: int, parameters: str, *options: str) -> None:
        self.start("-n", "3", "--guarded", *options)
        self.assertEqual(re.sub(r":\d+", "", self.nodes),
                         ",".join([f"redis://127.0.0.1{parameters}"] * 3))
        self.assertEqual(self.tool("nodes --require all --node-timeout 10s").returncode, 0)
        uptime = re.search(r"uptime_in_seconds:(\d+)", ask(self.servers[0].port, "INFO"))[1]
        self.assertGreaterEqual(int(uptime), guard)
        ask(self.servers[0].port, "SET", "key", "value")
        start = time.monotonic()
        self.fault("restart 1 2")
        self.assertEqual(ask(self.servers[0].port, "DBSIZE"), "0")
        self.assertEqual(self.tool("run --wait 100s job -- true").returncode, 0)
        self.assertGreater(time.monotonic() - start, guard - 2)

    def test_with_a_ttl_limit(self) -> None:
        self.check(13, "?ttl_limit=10s", "--ttl-limit", "10s")

    def test_with_the_default_guard(self) -> None:
        self.check(68, "")


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[2:]])
