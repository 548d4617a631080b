#!/usr/bin/env python3
"""Checks how bench/counts and bench/report judge their figures, without measuring anything."""

import contextlib
import io
import runpy
import unittest
from pathlib import Path

counts = runpy.run_path(str(Path(__file__).with_name("counts")))
report = runpy.run_path(str(Path(__file__).with_name("report")))


class GateTest(unittest.TestCase):
    def setUp(self) -> None:
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))


class CountsTest(GateTest):
    def judge(self, client: int, master: int, compiler: str = "A", server: str = "B") -> int:
        sections = {
            "compiler A": {"client_x": "1000"},
            "server B": {"master_x": "1000"},
            "compiler C": {"client_x": "3000"},
            "server D": {"master_x": "4000"},
        }
        tools = {"compiler": compiler, "server": server}
        return counts["judge"](sections, tools, {"client_x": client, "master_x": master})

    def test_a_count_may_differ_by_less_than_three_percent(self) -> None:
        self.assertEqual(self.judge(1029, 971), 0)

    def test_a_loss_fails_and_so_does_a_gain(self) -> None:
        self.assertEqual(self.judge(1031, 1000), 1)
        self.assertEqual(self.judge(1000, 969), 1)
        self.assertIn("count client_x 1031 1000 MORE (+3.1%)\n", self.output.getvalue())

    def test_each_system_is_judged_by_its_own_counts(self) -> None:
        self.assertEqual(self.judge(3000, 4000, "C", "D"), 0)
        self.assertEqual(self.judge(1000, 1000, "C", "D"), 1)

    def test_an_unknown_tool_is_a_skip_and_never_a_pass(self) -> None:
        self.assertEqual(self.judge(1000, 1000, compiler="other"), 79)
        self.assertEqual(self.judge(1000, 2000, server="other"), 79)

    def test_an_unknown_tool_hides_no_failure_of_the_other_rows(self) -> None:
        self.assertEqual(self.judge(1000, 2000, compiler="other"), 1)
        self.assertEqual(self.judge(2000, 1000, server="other"), 1)

    def test_a_row_without_a_measurement_fails(self) -> None:
        with self.assertRaisesRegex(SystemExit, "held_bytes"):
            counts["judge"]({"compiler A": {"held_bytes": "1"}}, {}, {})

    def test_each_compiler_and_each_server_has_all_its_rows(self) -> None:
        sections = counts["read_expected"](Path(__file__).with_name("counts.txt"))
        measured = {name: 1 for rows in sections.values() for name in rows}
        self.assertEqual(counts["judge"](sections, {"compiler": "", "server": ""}, measured), 79)


class ReportTest(GateTest):
    def test_the_interval_is_that_of_the_sign_test(self) -> None:
        self.assertEqual(report["estimate"](list(range(1, 7))), (3.5, 1, 6))
        self.assertEqual(report["estimate"](list(range(15, 0, -1))), (8, 4, 12))

    def test_a_slowdown_fails_despite_a_few_lucky_rounds(self) -> None:
        self.assertFalse(report["judge"]({"rate": [0.89] * 12 + [2] * 3, "other": [1] * 15}))
        self.assertIn("ratio rate 0.89 0.89 0.89 SLOWER\n", self.output.getvalue())

    def test_an_interval_that_reaches_the_limit_passes(self) -> None:
        self.assertTrue(report["judge"]({"rate": [0.5] * 11 + [0.9] * 4}))

    def test_a_longer_time_is_worse_and_so_is_a_lower_rate_or_share(self) -> None:
        for figure in ("p50", "p99", "acquire_p50"):
            self.assertEqual(report["ratio"](figure, 2, 1), 0.5)
        for figure in ("rate", "share"):
            self.assertEqual(report["ratio"](figure, 1, 2), 0.5)

    def test_an_unknown_revision_is_named(self) -> None:
        with self.assertRaisesRegex(SystemExit, "'no such thing' is not a commit"):
            report["check_out"]("no such thing")


if __name__ == "__main__":
    unittest.main()
