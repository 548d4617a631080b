#!/usr/bin/env python3
"""Checks how bench/report sets and applies its limits, without measuring anything."""

import contextlib
import io
import runpy
import tempfile
import unittest
from pathlib import Path

report = runpy.run_path(str(Path(__file__).with_name("report")))


class ReportTest(unittest.TestCase):
    def setUp(self) -> None:
        self.limits = Path(self.enterContext(tempfile.TemporaryDirectory()), "limits.txt")
        self.limits.write_text("time <= 2\nrate >= 1\n")
        self.output = self.enterContext(contextlib.redirect_stdout(io.StringIO()))

    def test_a_value_at_its_limit_is_ok(self) -> None:
        self.assertTrue(report["check"](self.limits, {"time": 2, "rate": 1}))
        self.assertEqual(self.output.getvalue(), "ratio time 2 2 ok\nratio rate 1 1 ok\n")

    def test_one_value_beyond_its_limit_fails(self) -> None:
        self.assertFalse(report["check"](self.limits, {"time": 2.1, "rate": 1}))
        self.assertFalse(report["check"](self.limits, {"time": 2, "rate": 0.9}))
        self.assertIn("ratio rate 0.9 1 short\n", self.output.getvalue())

    def test_a_limit_without_a_measurement_fails(self) -> None:
        with self.assertRaisesRegex(SystemExit, "rate"):
            report["check"](self.limits, {"time": 2})

    def test_calibration_adds_the_spread_to_the_worst_run(self) -> None:
        report["calibrate"](self.limits, [{"time": 1.5, "rate": 0.8}, {"time": 1.2, "rate": 0.9}])
        self.assertEqual(self.limits.read_text(), "time <= 1.8\nrate >= 0.7\n")

    def test_equal_runs_still_leave_a_margin(self) -> None:
        report["calibrate"](self.limits, [{"time": 1, "rate": 1}] * 2)
        self.assertEqual(self.limits.read_text(), "time <= 1.02\nrate >= 0.98\n")


if __name__ == "__main__":
    unittest.main()
