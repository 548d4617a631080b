#!/usr/bin/env python3
"""formats_test.py REDLOCK [TEST…]: the current tool works with the keys of each stored format."""

import json
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from typing import Any

import fixtures
from fixtures import Master
from support.live import ask

TOOL = sys.argv.pop(1)
STAMP = "redlock-queue:redlock-queue:db0"


def tool(master: Master, command: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    # The recorded markers are just old enough for a guard with the releases' drift factor.
    return subprocess.run(
        [TOOL, command, f"--node={master.uri}", "--node-timeout=20s", "--connect-timeout=20s",
         "--drift-factor=0.01", *arguments], capture_output=True, text=True, timeout=100)


def as_aof(commands: list[list[str]]) -> str:
    return "".join(f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words)
                   for words in commands)


class AFixture(unittest.TestCase):
    def expect(self, status: int, master: Master, *arguments: str) -> str:
        done = tool(master, *arguments)
        self.assertEqual(done.returncode, status, done)
        return done.stdout

    def load(self, number: int, topology: str) -> tuple[Master, dict[str, Any]]:
        master = self.enterContext(fixtures.run_master(topology))
        description, commands = fixtures.read(number, master.identity())
        for command in commands:
            ask(master.port, "-e", *command)
        return master, description["locks"]

    def check(self, master: Master, locks: dict[str, Any]) -> None:
        """Never waits for a guard: the recorded markers and promotion must spare the client one."""
        self.assertTrue(locks)
        for resource, lock in locks.items():
            with self.subTest(resource):
                (status,) = json.loads(self.expect(0, master, "status", "--json", resource))
                self.assertEqual(sorted(status["holders"]),
                                 sorted(token.partition("@")[2] for token in lock["tokens"]))
                self.assertEqual([one["client"] for one in status["waiters"]], lock["waiters"])
                for token in lock["tokens"]:
                    self.expect(75, master, "acquire", resource)
                    self.expect(0, master, "release", resource, token)
                self.expect(1, master, "status", resource)
                granted = self.expect(0, master, "acquire", "--wait=5s", "--fence", "--json",
                                      resource)
                self.assertGreater(json.loads(granted)["fence"], lock["fence"])

    def test_1_token_and_sorted_queue(self) -> None:
        self.check(*self.load(1, "standalone"))

    def test_2_counters_hashes_and_list(self) -> None:
        self.check(*self.load(2, "standalone"))

    def test_2_replayed_as_an_aof(self) -> None:
        directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        description, commands = fixtures.read(2, {})
        (directory / "appendonly.aof").write_bytes(as_aof(commands).encode())
        master = self.enterContext(fixtures.run_master("standalone", directory))
        self.check(master, description["locks"])

    def test_3_index_and_promotion_record(self) -> None:
        self.check(*self.load(3, "promoted"))

    def test_4_lanes_and_markers(self) -> None:
        self.check(*self.load(4, "cluster"))

    def test_5_hints_proposal_and_notes(self) -> None:
        self.check(*self.load(5, "sentinel"))

    def test_6_stamp(self) -> None:
        master, locks = self.load(6, "standalone")
        stamp = ask(master.port, "GET", STAMP)
        self.assertGreater(int(stamp.split()[0]), 0)
        self.check(master, locks)
        self.assertEqual(ask(master.port, "GET", STAMP), stamp)

    def test_without_it_those_servers_are_guarded(self) -> None:
        for topology in ("promoted", "cluster", "sentinel"):
            with self.subTest(topology), fixtures.run_master(topology) as master:
                self.expect(69, master, "acquire", "orders")


unittest.main()
