#!/usr/bin/python3
"""The settings and waits that the manual advises meet the hypotheses of the proof."""

import itertools
import re
import unittest
from pathlib import Path

import formulas
import z3
from formulas import DRIFT_FACTOR, LOWEST_LIMIT, RATE, SKEW
from logic import Term
from prove import solve

ROOT = Path(__file__).resolve().parents[2]
MANUAL = "".join(path.read_text() for path in sorted((ROOT / "docs").glob("*.md")))
OPTIONS = (ROOT / "include/redlock/options.h").read_text()

FACTORS = set(re.findall(r"(?:`drift_factor` to |--drift-factor[ =]|drift_factor = )(\d\.\d+)",
                         MANUAL + OPTIONS))
LIMITS = {1000 * int(seconds) for seconds in re.findall(r"ttl_limit=(\d+)s\b", MANUAL + OPTIONS)}
LIMITS.add(formulas.DEFAULT_TTL_MAX)


def follows(claim: Term, *conditions: Term) -> bool:
    """The checklist lets the servers' clocks differ by a second."""
    given = z3.And(SKEW == 1000, *conditions)
    return solve(given)[0] == z3.sat and solve(z3.And(given, z3.Not(claim)))[0] == z3.unsat


def is_within_bound(factor: str, limit: int) -> bool:
    return follows(formulas.guards_outlast_skew(),
                   DRIFT_FACTOR == z3.RealVal(factor), LOWEST_LIMIT == limit)


class TheManual(unittest.TestCase):
    def test_its_advice_is_found(self) -> None:
        self.assertLessEqual({"0.1", "0.2"}, FACTORS)
        self.assertIn(10_000, LIMITS)

    def test_each_advised_factor_suits_each_advised_limit(self) -> None:
        for factor, limit in itertools.product(sorted(FACTORS), sorted(LIMITS)):
            self.assertTrue(is_within_bound(factor, limit), (factor, limit))

    def test_some_valid_options_are_beyond_the_bound(self) -> None:
        self.assertFalse(is_within_bound("0.25", 10_000))

    def test_the_checklist_implies_the_bound(self) -> None:
        row = re.search(r"`ttl_limit` is at least (\d+) s \+ (\d+) s × `drift_factor`", MANUAL)
        least = 1000 * (int(row[1]) + int(row[2]) * DRIFT_FACTOR)
        self.assertTrue(follows(formulas.guards_outlast_skew(),
                                formulas.are_valid_options(), LOWEST_LIMIT >= least))

    def test_the_guard_time_covers_a_guard(self) -> None:
        self.assertIn("`max(60 s, max_ttl) × (1 + drift_factor)²`", MANUAL)
        ttl_max = z3.Real("ttl_max")
        for factor in sorted(FACTORS):
            self.assertTrue(follows(ttl_max * RATE * RATE >= formulas.guard_length(ttl_max),
                                    ttl_max >= 60_000, DRIFT_FACTOR == z3.RealVal(factor)))


if __name__ == "__main__":
    unittest.main()
