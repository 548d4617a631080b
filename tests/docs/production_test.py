#!/usr/bin/env python3
"""production_test.py BIN [TEST…]: follows docs/production.md, on servers started from docs/deploy.

BIN has redlock and steady_client. The guards have their full length, so the whole takes over four
minutes.
"""

import json
import re
import shlex
import sys
import unittest
from pathlib import Path

from production_site import STEPS, Site
from support.live import wait_until
from support.manual import blocks_of, page, probe_command, rules_of

if len(sys.argv) < 2:
    sys.exit(__doc__)
Site.programs = Path(sys.argv[1]).resolve()
(ROLLING_RESTART,) = STEPS[8]
RESTART_SCRIPT, _ = blocks_of("procedures.md")["Restart or fail over the masters"]

# For each lock type: the arguments of `redlock run` for its holders, and for a rival of theirs.
LOCK_TYPES = {
    "exclusive": (["plain"], "plain"),
    "fenced": (["--fence fenced"], "--fence fenced"),
    "set": (["first --resource second"], "second"),
    "shared": (["--shared read", "--shared read"], "read"),
    "semaphore": (["--permits 2 pool", "--permits 2 pool"], "--permits 2 pool"),
    "re-entrant": (["--owner a owned", "--owner a owned"], "--owner b owned"),
}


class TheFiles(unittest.TestCase):
    def test_the_users_have_the_rights_that_the_manual_explains(self) -> None:
        access = blocks_of("access.md")
        savings = re.search(r"`(\+pubsub\|numsub .*?)`", page("access.md"))[1].split()
        lines = page("deploy/users.acl").splitlines()
        users = {words[1]: words[2:] for words in map(str.split, lines)}
        self.assertEqual(users["locker"][2:], rules_of(access["ACL for clients"][0])[2:] + savings)
        self.assertEqual(users["watcher"][2:], rules_of(access["ACL for monitoring"][0])[2:])

    def test_chrony_gets_the_lines_that_the_manual_explains(self) -> None:
        explained = re.search("```text\n(maxslewrate.*?)```", page("servers.md"), re.S)[1]
        shipped = re.findall(r"(?m)^\w.*", page("deploy/chrony.conf"))
        self.assertEqual(shipped, explained.splitlines())


class TheMasters(Site):
    def test_doctor_finds_only_that_they_share_a_host(self) -> None:
        self.assertEqual(self.first_check.splitlines()[-1], "locked")
        findings = json.loads(self.sh(self.as_user("locker", "redlock doctor --json")))
        self.assertEqual([(f["severity"], f["finding"]) for f in findings], [("weak", "host")])

    def test_the_probe_replaces_its_file_unless_it_cannot_run(self) -> None:
        probe = shlex.join(probe_command())
        healthy = self.sh(self.as_user("locker", f"{probe}; cat redlock.prom"))
        self.assertIn("\nredlock_voters 3\n", healthy)
        for gauge in ("memory_limit_bytes", "certificate_expiry_timestamp_seconds"):
            self.assertEqual(healthy.count(f"\nredlock_node_{gauge}{{"), 3)
        self.assertEqual(self.sh(f"{probe} 2>/dev/null || cat redlock.prom"), healthy)
        denied = self.sh(self.as_user("client", f"{probe}; cat redlock.prom"))
        self.assertIn("\nredlock_voters 0\n", denied)

    def test_they_refuse_plain_text_and_clients_without_a_password(self) -> None:
        for master in self.masters:
            self.assertIn("NOAUTH", self.ask(master, None, "PING"))
            self.assertEqual(self.ask(master, "admin", "CONFIG", "GET", "port"), "port\n0\n")

    def test_no_user_may_flush_even_through_a_script(self) -> None:
        master = self.masters[0]
        self.assertEqual(self.ask(master, "locker", "SET", "redlock:kept", "1"), "OK\n")
        for user in ("locker", "watcher", "admin"):
            for command in (["FLUSHALL"], ["FLUSHDB"], ["SWAPDB", "0", "1"]):
                script = f"return redis.call({', '.join(map(repr, command))})"
                with self.subTest(user=user, command=command):
                    self.assertIn("NOPERM", self.ask(master, user, *command))
                    self.assertRegex(self.ask(master, user, "EVAL", script, "0"),
                                     "NOPERM|can't run this command|no permissions")
        self.assertEqual(self.ask(master, "locker", "DEL", "redlock:kept"), "1\n")

    def test_each_lease_survives_the_rolling_restart_without_a_second_holder(self) -> None:
        holders, rivals = {}, {}
        for kind, (holding, rival) in LOCK_TYPES.items():
            for number, arguments in enumerate(holding):
                name = f"{kind}.holder{number}"
                holders[name] = self.run_under_lock(
                    arguments, name, "until [ -e finish ]; do sleep 1; done")
                wait_until((self.work / name).exists, f"{name} has its lock")
            rivals[kind] = self.run_under_lock(rival, f"{kind}.rival", "true")
        steady = self.spawn("exec steady_client >acquires")
        for master in self.masters:
            (master.home / "paced").touch()

        def assert_only_the_holders_hold() -> None:
            self.assertEqual([file.name for file in self.work.glob("*.rival")], [])
            self.assertEqual([name for name, one in holders.items() if one.poll() is not None], [])

        (self.work / "restart-masters.sh").write_text(RESTART_SCRIPT)
        procedure = self.spawn(f"{ROLLING_RESTART.rstrip()} >/dev/null")
        for master in self.masters:
            request = master.home / "request"
            wait_until(lambda r=request: r.exists() or procedure.poll() is not None,
                       f"the restart of {master.name} is due")
            assert_only_the_holders_hold()
            master.stop()
            master.start()
            request.unlink()
        self.assertEqual(procedure.wait(), 0)

        # A new client has seen no restart, and must find each lock held by another (exit code 75).
        for _, rival in LOCK_TYPES.values():
            attempt = f"redlock run --wait-for-quorum 1m {rival} -- echo granted || echo $?"
            self.assertEqual(self.sh(self.as_user("locker", attempt)).splitlines()[-1:], ["75"])
        self.assertIn("held by", self.sh(self.as_user("watcher", "redlock status plain")))
        assert_only_the_holders_hold()
        self.assertIsNone(steady.poll())
        self.assertEqual(set((self.work / "acquires").read_text().split("\n")[:-1]), {"granted"})

        # The rivals were able to take the locks all along.
        (self.work / "finish").touch()
        for name, one in (holders | rivals).items():
            self.assertEqual(one.wait(timeout=100), 0, name)
        self.assertGreater(int((self.work / "fenced.rival").read_text()),
                           int((self.work / "fenced.holder0").read_text()))


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[2:]])
