#!/usr/bin/env python3
"""Tests what the script `run` counts as a kill."""

import runpy
import unittest
from pathlib import Path

RUN = runpy.run_path(str(Path(__file__).with_name("run")))
first_finding, Stopped = RUN["first_finding"], RUN["Stopped"]
first_finding.__globals__["CPU_SECONDS"] = 1


def shell(command: str) -> tuple[Path, tuple[str, ...]]:
    return Path("/bin/sh"), ("-c", command)


PASSES = shell("true")
FAILS = shell("echo '[  FAILED  ] suite.name (1 ms)'; exit 1")
SPINS = shell("while :; do :; done")


class Verdicts(unittest.TestCase):
    def test_a_failed_test_or_a_crash_kills(self) -> None:
        self.assertEqual(first_finding([PASSES, FAILS]), "sh: suite.name")
        self.assertEqual(first_finding([shell("kill -ABRT $$")]), "sh: signal 6")

    def test_a_mutant_that_passes_survives(self) -> None:
        self.assertEqual(first_finding([PASSES]), "")

    def test_a_mutant_that_all_must_notice_survives_one_pass(self) -> None:
        self.assertEqual(RUN["all_findings"]([FAILS, PASSES]), "")
        self.assertEqual(RUN["all_findings"]([FAILS, FAILS]), "sh: suite.name; sh: suite.name")

    def test_a_slow_mutant_is_not_killed(self) -> None:
        self.assertRaisesRegex(Stopped, "SIGXCPU", first_finding, [SPINS, PASSES])

    def test_a_test_ended_from_outside_kills_nothing(self) -> None:
        self.assertRaisesRegex(Stopped, "SIGKILL", first_finding, [shell("kill -KILL $$")])

    def test_a_later_test_can_kill_a_slow_mutant(self) -> None:
        self.assertEqual(first_finding([SPINS, FAILS]), "sh: suite.name")


class Kinds(unittest.TestCase):
    def test_only_files_in_the_folder_of_scripts_are_scripts(self) -> None:
        for file, is_script in (("scripts/renew.lua", True), ("scripts.cc", False)):
            mutant = RUN["Mutant"]("name", f"lib/protocol/{file}", "", "", False)
            self.assertEqual(mutant.is_script, is_script)


if __name__ == "__main__":
    unittest.main()
