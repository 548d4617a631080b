#!/usr/bin/env python3
"""Tests what the script `run` counts as a kill, and when a mutant applies."""

import contextlib
import io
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

    def test_only_a_broken_promise_kills_a_covered_mutant(self) -> None:
        def breaks(what: str) -> list[tuple[Path, tuple[str, ...]]]:
            return [shell(f"echo 'seed 1 breaks {what}, after 1 ms'; exit 1")]

        find = RUN["broken_promise"]
        self.assertEqual(find(breaks("F1: a fence falls")), "sh: seed 1 breaks F1: a fence falls")
        self.assertEqual(find([PASSES]), "")
        for runs in (breaks("G4: an operation does not end"), [shell("kill -ABRT $$")]):
            self.assertRaisesRegex(RUN["Unfit"], "BREAKS NO PROMISE", find, runs)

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


class Applying(unittest.TestCase):
    def mutated(self, text: str, old: str, file: str = "lib/core/a.cc") -> str:
        return RUN["mutated"](RUN["Mutant"]("name", file, old, "NEW", False), text)

    def test_the_piece_must_occur_exactly_once(self) -> None:
        self.assertEqual(self.mutated("a(); b();", "b();"), "a(); NEW")
        self.assertRaisesRegex(RUN["Unfit"], "0 times", self.mutated, "a();", "b();")
        self.assertRaisesRegex(RUN["Unfit"], "2 times", self.mutated, "b(); b();", "b();")

    def test_the_piece_never_matches_a_comment(self) -> None:
        script = "lib/protocol/scripts/a.lua"
        self.assertRaises(RUN["Unfit"], self.mutated, "a(1'000);  // b(), isn't it", "b()")
        self.assertRaises(RUN["Unfit"], self.mutated, "a(/*b=*/1);", "b=")
        self.assertRaises(RUN["Unfit"], self.mutated, "// Why.\nb();", "// Why.\nb();")
        self.assertRaises(RUN["Unfit"], self.mutated, "a()  -- b()", "b()", script)

    def test_a_comment_counts_as_white_space(self) -> None:
        self.assertEqual(self.mutated("a();\n// b();\nb(); c();", "a(); b();"), "NEW c();")

    def test_a_literal_or_a_decrement_is_no_comment(self) -> None:
        self.assertEqual(self.mutated('a("x://y"); --i; b();', "b();"), 'a("x://y"); --i; NEW')

    def test_one_stale_mutant_fails_the_check(self) -> None:
        good = RUN["read_mutants"]()[0]
        for stale in (good._replace(old="no such code"), good._replace(file="lib/gone.cc")):
            with contextlib.redirect_stdout(io.StringIO()) as output:
                self.assertFalse(RUN["all_apply"]([good, stale]))
            self.assertIn("1 of 2 mutants apply", output.getvalue())


if __name__ == "__main__":
    unittest.main()
