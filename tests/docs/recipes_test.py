#!/usr/bin/python3
"""recipes_test.py RECIPES [TEST…]: runs the manual's recipes twice, at once, with work that fails,
and without a quorum. Needs the masters of `redlock sandbox`.

RECIPES is the program of recipes.awk. The interpreter is the system's, which sees python3-yaml.
"""

import os
import re
import shlex
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import yaml
from support.manual import DOCS, PATIENCE, Server, ask, blocks_of, page

if len(sys.argv) < 2:
    sys.exit(__doc__)
RECIPES = str(Path(sys.argv[1]).resolve())
CLI = blocks_of("cli.md")
RESTART = blocks_of("procedures.md")["Restart or fail over the masters"]
SERVERS = Server.all_in(Path(os.environ["REDLOCK_SANDBOX"]))
WORK = "echo working; cat"  # lasts until its input is closed
Host = subprocess.Popen[str]


class OnHosts(unittest.TestCase):
    """A process stands for a host, and a scratch directory for its /usr/local/bin."""

    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.environment = os.environ | {"PATH": f"{self.scratch}:{os.environ['PATH']}"}
        for server in SERVERS:
            if locks := ask(server.port, "KEYS", "redlock:*").splitlines():
                ask(server.port, "DEL", *locks)

    def lose_quorum(self) -> None:
        self.environment["REDLOCK_NODES"] = ",".join(f"unix:{self.scratch}/{n}" for n in "abc")

    def program(self, name: str, script: str) -> None:
        (self.scratch / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (self.scratch / name).chmod(0o755)

    def start(self, *command: str) -> Host:
        return self.enterContext(subprocess.Popen(
            command, cwd=self.scratch, env=self.environment, text=True, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT))

    def sh(self, script: str) -> Host:
        """Has no -e, like a reader's shell. Its timeouts outlast a stalled machine."""
        script = re.sub("/usr/(local/)?bin/", "", script)
        patient = r"\g<0> --node-timeout 3s --connect-timeout 30s"
        return self.start("sh", "-c", re.sub(r"redlock \w+", patient, script))

    def at_work(self, host: Host) -> Host:
        self.assertIn("working\n", host.stdout)
        return host

    def expect(self, host: Host, status: int, pattern: str, given: str = "") -> str:
        said = host.communicate(given, PATIENCE)[0]
        self.assertEqual(host.returncode, status, said)
        self.assertRegex(said, pattern)
        return said


class ACppRecipe(OnHosts):
    def test_each_reports_a_missing_quorum(self) -> None:
        self.lose_quorum()
        names = subprocess.check_output([RECIPES], text=True).splitlines()
        self.assertIn("Keep others out afterwards", names)
        for name, host in [(name, self.start(RECIPES, name)) for name in names]:
            with self.subTest(name):
                self.assertIn("no quorum", host.communicate(timeout=PATIENCE)[0])

    def test_re_entry_keeps_out_a_second_delivery_of_the_job(self) -> None:
        self.at_work(self.start(RECIPES, "Re-entrant locks"))
        self.expect(self.start(RECIPES, "Re-entrant locks"), 1, r"\Aheld by")

    def test_the_nightly_job_is_skipped_in_silence_unless_it_has_failed(self) -> None:
        nightly = RECIPES, "Keep others out afterwards"
        self.expect(self.start(*nightly), 1, "disk full", given="disk full\n")
        first = self.at_work(self.start(*nightly))
        self.expect(self.start(*nightly), 0, r"\A\Z")
        self.expect(first, 0, r"\A\Z")
        self.expect(self.start(*nightly), 0, r"\A\Z")

    def test_inspect_names_the_holder(self) -> None:
        self.expect(self.start(RECIPES, "Show who holds it"), 0, "no holder")
        self.at_work(self.sh(f"redlock run --label desk-7 invoice/42 -- sh -c '{WORK}'"))
        self.expect(self.start(RECIPES, "Show who holds it"), 0, "held by desk-7")

    def test_the_server_is_the_one_that_server_test_runs(self) -> None:
        block = re.search("## In a server.*?```cpp\n(.*?)```", page("locks.md"), re.S)[1]
        self.assertIn(block, page("examples/server.h"))

    def test_no_example_pays_with_only_a_lock(self) -> None:
        files = [DOCS.parent / "README.md", *DOCS.glob("*.md"), *DOCS.glob("examples/*.*")]
        paying = [file.name for file in files if re.search(rb'\("pa(y|id)', file.read_bytes())]
        self.assertEqual(paying, [])


class APeriodicJob(OnHosts):
    def cron(self) -> str:
        return CLI["Run a cron job on one host"][0].partition("* * * ")[2]

    def minutely(self) -> str:
        return CLI["A job that runs every minute"][0].removeprefix("* * * * * ")

    def cronjob(self) -> str:
        block = re.search("### A Kubernetes CronJob.*?```yaml(.*?)```", page("cli.md"), re.S)[1]
        return shlex.join(yaml.safe_load(block)["command"])

    def test_each_crontab_line_runs_its_job_on_one_host(self) -> None:
        for name in "report", "sync-orders":
            self.program(name, WORK)
        for job in self.cron(), self.minutely():
            first = self.at_work(self.sh(job))
            self.expect(self.sh(job), 0, r"\A\Z")
            self.expect(first, 0, r"\A\Z")
            self.expect(self.sh(job), 0, r"\A\Z")

    def test_the_lock_of_a_run_that_has_ended_in_time_is_free_in_the_next_minute(self) -> None:
        period, ttl = (int(re.search(rf"{flag} (\d+)s", self.minutely())[1])
                       for flag in ("--once-per", "--ttl"))
        self.assertLess(period + ttl, 60)
        self.program("sync-orders", "")
        self.expect(self.sh(self.minutely()), 0, r"\A\Z")
        for server in SERVERS:
            self.assertLessEqual(int(ask(server.port, "PTTL", "redlock:orders/sync")), ttl * 1000)
        self.lose_quorum()
        self.expect(self.sh(self.minutely()), 69, "no quorum")

    def test_the_retry_of_a_failed_cronjob_runs_the_job(self) -> None:
        self.program("report", "echo failed; exit 3")
        self.expect(self.sh(self.cronjob()), 3, "failed")
        self.program("report", WORK)
        self.expect(self.sh(self.cronjob()), 0, "working")

    def test_a_cronjob_fails_beside_a_holder(self) -> None:
        self.program("report", WORK)
        self.at_work(self.sh(self.cronjob()))
        self.expect(self.sh(self.cronjob()), 75, "held by")

    def test_both_kinds_report_a_missing_quorum(self) -> None:
        self.program("report", WORK)
        self.lose_quorum()
        for job in self.cron(), self.cronjob():
            self.expect(self.sh(re.sub("(quorum.)2m", r"\g<1>100ms", job)), 69, "no quorum")


class AService(OnHosts):
    COMMAND = "exec " + re.search(r"^ExecStart=((?:.*\\\n)*.*)", page("cli.md"), re.M)[1]
    BACKGROUND = "exec 3<&0; cat <&3 & echo working"  # leaves a worker until its input is closed

    def test_it_starts_after_the_clock_is_set(self) -> None:
        self.assertIn("time-sync.target", re.search("^After=(.*)", page("cli.md"), re.M)[1].split())

    def test_in_the_background_it_keeps_the_lock(self) -> None:
        self.program("scheduler", self.BACKGROUND)
        service = self.at_work(self.sh(self.COMMAND))
        self.assertIn("the command has exited", service.stdout.readline())
        self.expect(self.sh("redlock run scheduler -- echo standby"), 75, "held by")
        self.expect(service, 0, r"\A\Z")

    def test_a_worker_that_outlives_a_crash_does_not_keep_the_lock(self) -> None:
        self.program("scheduler", self.BACKGROUND + "; exit 3")
        self.assertEqual(self.sh(self.COMMAND).wait(PATIENCE), 3)
        self.expect(self.sh("redlock run scheduler -- echo standby"), 0, "standby")


class AScript(OnHosts):
    (STEPS,) = CLI["Hold a lock across the steps of a script"]

    def test_its_lock_names_the_live_script_in_each_step_and_keeps_a_second_one_out(self) -> None:
        for step in "step-one", "step-two":
            self.program(step, "echo working; read -r _")
        script = self.sh(self.STEPS)
        for _ in range(2):
            self.at_work(script)
            self.expect(self.sh("redlock status deploy"), 0, rf"held by \S+:{script.pid}\b")
            self.expect(self.sh(self.STEPS.replace("--wait 10s", "")), 75, "held by")
            print(file=script.stdin, flush=True)
        self.expect(script, 0, r"\A\Z")

    def test_a_failed_step_ends_it_and_frees_the_lock(self) -> None:
        self.program("step-one", "exit 3")
        for _ in range(2):
            self.expect(self.sh(self.STEPS), 3, r"\A\Z")


class AProcedure(OnHosts):
    def test_a_rolling_restart_stops_if_ssh_fails(self) -> None:
        self.program("ssh", 'echo "cannot reach $1"; exit 255')
        self.expect(self.sh(RESTART[0]), 255, r"cannot reach redis-1\n\Z")

    def test_a_second_rolling_restart_restarts_nothing(self) -> None:
        self.program("ssh", WORK + "; exit 255")
        self.program("restart-masters.sh", RESTART[0])
        self.at_work(self.sh(RESTART[-1]))
        self.assertNotIn("working", self.expect(self.sh(RESTART[-1]), 75, "held by"))

    def test_the_manual_has_one_rolling_restart(self) -> None:
        pages = [file.name for file in DOCS.glob("*.md") if '"$host" systemctl' in page(file.name)]
        self.assertEqual(pages, ["procedures.md"])

    def test_a_slot_migration_stops_if_the_target_refuses(self) -> None:
        (block,) = blocks_of("sentinel-cluster.md")["Reshard a cluster"]
        address = f"127.0.0.1:{SERVERS[0].port}"  # It refuses, since it is in no cluster.
        block = re.sub(r"\b(TO|FROM)\b", f"redis://{address}", block)
        self.expect(self.sh(block.replace("FROM_HOST:PORT", address)), 1, r"\AERR .*\s*\Z")


unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
