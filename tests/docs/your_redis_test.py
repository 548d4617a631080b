#!/usr/bin/env python3
"""your_redis_test.py REDLOCK [TEST…]: runs the commands of docs/your-redis.md and the README's
shell example, and checks what that page says about restarts, caches and hosted servers."""

import json
import os
import re
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from support.front import front, relay
from support.live import ask, wait_until
from support.manual import PATIENCE, Server, blocks_of, page
from support.sandboxes import run_sandbox

TOOL = Path(sys.argv[1]).resolve()
BLOCKS = blocks_of("your-redis.md")
(CONNECT,) = BLOCKS["Connect"]
URI = re.search("'(.*)'", CONNECT)[1]
# The pause of each row of the table, by its parameter.
PAUSES = {choice: int(pause) for choice, pause in re.findall(
    r"(?m)^\| (?:The default|`(\w+=\w+)`) \| (\d+) s \|", page("your-redis.md"))}
CRON = re.search(r"0 3 \* \* \* redlock run (.*) nightly/report", page("cli.md"))[1]


class Site:
    """One server with a password, which is not declared durable."""

    def __init__(self, cleanup: ExitStack, *options: str) -> None:
        _, directory = cleanup.enter_context(run_sandbox(TOOL, "-n", "1", *options))
        (self.server,) = Server.all_in(directory)
        self.server.order("CONFIG", "SET", "requirepass", "PASSWORD")
        self.server.configuration.write_text(self.server.settings + "requirepass PASSWORD\n")
        self.cleanup = cleanup
        self.port = self.server.port  # the one that clients use
        self.environment = os.environ | {"REDLOCK_SANDBOX": str(directory),
                                         "PATH": f"{TOOL.parent}:{os.environ['PATH']}"}

    def ask(self, *command: str, database: int = 5) -> str:
        return ask(self.server.port, "--no-auth-warning", "-a", "PASSWORD", "-n", str(database),
                   *command)

    def hide(self, *fields: str) -> None:
        def edit(data: bytes) -> bytes:
            for field in fields:
                data = data.replace(f"\n{field}:".encode(), f"\n{'x' * len(field)}:".encode())
            return data

        self.port = self.cleanup.enter_context(
            front(lambda client: relay(client, self.server.port, edit=edit)))

    def start(self, script: str, choice: str = "restart_guard=0") -> subprocess.Popen[str]:
        script = f"export REDLOCK_NODES='{URI}{'?' * bool(choice)}{choice}'\n{script}"
        process = self.cleanup.enter_context(subprocess.Popen(
            ["sh", "-ec", script.replace("HOST:6379", f"127.0.0.1:{self.port}")], text=True,
            env=self.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT))
        self.cleanup.callback(process.terminate)
        return process

    def sh(self, script: str, choice: str = "restart_guard=0") -> tuple[int, str]:
        process = self.start(script, choice)
        said = process.communicate(timeout=2 * PATIENCE)[0]
        return process.returncode, said

    def hold(self, options: str, choice: str = "restart_guard=0") -> subprocess.Popen[str]:
        """The job lasts until its input is closed."""
        holder = self.start(f"exec redlock run {options} -- sh -c 'echo working; cat'", choice)
        assert "working\n" in holder.stdout
        return holder

    def findings(self, choice: str = "restart_guard=0") -> dict[str, dict[str, str]]:
        said = self.sh("redlock doctor --json --node-timeout 10s 2>/dev/null", choice)[1]
        return {finding["finding"]: finding for finding in json.loads(said)}


class OnASite(unittest.TestCase):
    def setUp(self) -> None:
        self.site = Site(self.enterContext(ExitStack()))

    def is_free(self, resource: str) -> bool:
        status, said = self.site.sh(f"redlock run --node-timeout 10s {resource} -- true")
        self.assertIn(status, (0, 75), said)
        return status == 0


class ASharedServer(OnASite):
    HOLD = "--ttl 1m --wait 30s job"  # It renews only after 20 s.

    def test_without_the_guard_a_flush_spares_only_the_locks_of_another_database(self) -> None:
        self.site.hold(self.HOLD)
        self.site.ask("FLUSHDB", database=0)
        self.assertFalse(self.is_free("job"))
        self.site.ask("FLUSHDB")
        self.assertTrue(self.is_free("job"))

    def test_without_the_guard_eviction_frees_our_lock_but_not_a_key_without_a_ttl(self) -> None:
        self.site.ask("SET", "redis-py-lock", "token", "NX")
        self.site.hold(self.HOLD)
        self.site.ask("CONFIG", "SET", "maxmemory-policy", "volatile-ttl")
        self.site.ask("CONFIG", "SET", "maxmemory", "4mb")
        self.assertRegex(self.site.findings()["eviction"]["fix"],
                         "^give the locks a server of their own.* cache or queue.* CONFIG SET")
        for number in range(80):
            self.site.ask("SET", f"page:{number}", "x" * 100_000, "EX", "3600", database=0)
        self.assertTrue(self.is_free("job"))
        self.assertEqual(self.site.ask("GET", "redis-py-lock"), "token")

        found = self.site.findings()
        self.assertNotIn("CONFIG SET", found["eviction"]["fix"])
        self.assertIn("evicts keys when that is full", found["memory"]["what"])
        self.assertIn("a server of their own", self.site.sh("redlock nodes")[1])

    def test_by_default_a_flush_or_an_eviction_stops_new_locks(self) -> None:
        for verb, reason in ("flush", "flushed"), ("evict", "evicted"):
            with self.subTest(verb), run_sandbox(TOOL, "-n", "1") as (nodes, directory):
                environment = os.environ | {"REDLOCK_NODES": nodes,
                                            "REDLOCK_SANDBOX": str(directory)}
                said = [subprocess.run([TOOL, *words.split()], env=environment, text=True,
                                       capture_output=True)
                        for words in ("acquire --ttl 1m job", f"fault {verb} 1", "acquire job",
                                      "doctor")]
                self.assertEqual([one.returncode for one in said], [0, 0, 69, 1], said)
                self.assertRegex(said[2].stderr, f"another 6[5-7].* {reason}.* restart_guard=0")
                self.assertRegex(said[3].stdout, f"weak .* {reason}.* another 6[5-7] s")
                self.assertNotIn("maxmemory-policy", said[3].stdout)

    def test_without_the_guard_it_stays_a_warning_and_unsafe(self) -> None:
        self.assertRegex(self.site.sh("redlock run --wait 30s job -- sleep 1")[1],
                         "warning: .*restart_guard=0.* only waste work")
        self.assertEqual(self.site.findings()["restart_guard"]["severity"], "unsafe")


class AHostedServer(OnASite):
    def test_the_check_shows_the_hidden_fields_and_both_remedies_give_a_lock(self) -> None:
        check, minutely = BLOCKS["A hosted server"]
        self.assertRegex(self.site.sh(check)[1], "(?s)run_id.*maxmemory_policy.*master_replid")
        self.site.hide("master_replid", "second_repl_offset", "maxmemory_policy")
        self.assertRegex(self.site.sh(check)[1], r"\Arun_id:\w+\s*evicted_keys:0\s*\Z")
        self.assertEqual(self.site.sh("redlock run -q --wait 5s job -- true"), (0, ""))

        limited = "ttl_limit=10s"
        wait_until(lambda: int(re.search(r"in_seconds:(\d+)", self.site.ask("INFO"))[1]) > 12,
                   "the guard for its start is over")
        status, said = self.site.sh("redlock run --wait 3s job -- true", limited)
        self.assertEqual(status, 69)
        self.assertRegex(said, "lacks master_replid.*docs/your-redis.md")
        job = minutely.removeprefix("* * * * * ").replace("/usr/local/bin/", "echo ")
        hosts = [self.site.start(job, limited) for _ in range(2)]
        (trial,) = re.findall("`(redlock run .*?)`", page("your-redis.md"))
        gate = self.site.start(trial, limited)
        self.assertEqual(sorted(host.communicate()[0] for host in hosts), ["", "sync-orders\n"])
        self.assertEqual([process.wait() for process in (*hosts, gate)], [0, 0, 0])
        self.assertIn("redlock_voters 0", self.site.sh("redlock nodes --prometheus", limited)[1])
        found = self.site.findings(limited)
        self.assertIn("docs/your-redis.md", found["promoted"]["fix"])
        self.assertIn("hosted", found["eviction"]["fix"])


class ARestart(unittest.TestCase):
    """Takes four minutes, in which all cases run side by side."""

    def measure(self, case: tuple[str, bool]) -> tuple[float, dict[str, int]]:
        """Returns the pause, and for each kind of holder how many of ten have lost their lock."""
        choice, keeps_data = case
        kinds = {"plain": "--ttl 10s --stop-margin 0", "margin": "--ttl 10s --stop-margin 3s",
                 "cron": CRON}
        if "ttl_limit" in choice:
            del kinds["cron"]
        with ExitStack() as cleanup:
            site = Site(cleanup, *([] if keeps_data else ["--guarded", "--ttl-limit", "10s"]))
            self.assertEqual(site.sh("redlock nodes --wait 2m", choice)[0], 0)
            holders = {kind: [] for kind in kinds}
            for number in range(10):  # The restart must meet every phase of their renewals.
                for kind, options in kinds.items():
                    holders[kind].append(site.hold(f"{options} {kind}/{number}", choice))
                time.sleep(0.3)
            site.sh("redlock fault kill 1; sleep 1; redlock fault start 1")
            start = time.monotonic()
            self.assertEqual(site.sh("redlock run --wait 2m new -- true", choice)[0], 0)
            pause = time.monotonic() - start
            time.sleep(max(0, 32 - pause))  # A lease that is lost has ended after its TTL.
            return pause, {kind: sum(holder.poll() is not None for holder in some)
                           for kind, some in holders.items()}

    def test_each_row_of_the_table(self) -> None:
        self.assertEqual(list(PAUSES), ["", "ttl_limit=10s", "restart_guard=0"])
        cases = [(choice, keeps_data) for choice in PAUSES for keeps_data in (True, False)]
        with ThreadPoolExecutor(len(cases)) as pool:
            results = dict(zip(cases, pool.map(self.measure, cases), strict=True))
        for (choice, keeps_data), (pause, lost) in results.items():
            print(f"{choice or 'default'}, keeps data: {keeps_data}, {pause:.1f} s, lost: {lost}")
            with self.subTest(choice=choice, keeps_data=keeps_data):
                self.assertAlmostEqual(pause, PAUSES[choice], delta=2)
                if not keeps_data:
                    self.assertEqual(set(lost.values()), {10})
                elif choice == "restart_guard=0":
                    self.assertEqual(set(lost.values()), {0})
                else:
                    self.assertEqual(lost.get("cron", 0), 0)
                    self.assertLess(lost["plain"], 5)
                    self.assertGreater(lost["margin"], 5)

    def test_the_first_commands_wait_for_a_new_server(self) -> None:
        readme = blocks_of("../README.md")["redlock"][1]
        readme = readme.replace("localhost:6379", ":PASSWORD@HOST:6379")
        with ExitStack() as cleanup:
            site = Site(cleanup)
            for process, ending in ((site.start(CONNECT), "locked\n"),
                                    (site.start(readme), "render invoice 42\n")):
                said = process.communicate(timeout=2 * PATIENCE)[0]
                self.assertTrue(process.returncode == 0 and said.endswith(ending), said)


unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
