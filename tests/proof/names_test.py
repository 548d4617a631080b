#!/usr/bin/env python3
"""The proof names rules, rows of the checklists, tests and code that exist. Part of .ci/lint."""

import ast
import re
import sys
import unittest
from pathlib import Path

import rules
from rules import Source

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
sys.path.insert(0, str(ROOT / "tests/docs"))
from rules_test import SAFETY, is_code  # noqa: E402

ROWS = re.findall(r"^\| ☐ \| (.*?) \|", (ROOT / "docs/guarantees.md").read_text(), re.M)
SERVER_TESTS = (ROOT / "tests/servers/server_assumptions_test.py").read_text()
MODELS = "".join((HERE / name).read_text() for name in ("formulas.py", "exclusion.py", "fences.py"))


def is_safety_rule(name: str) -> bool:
    return f"\n### {name.partition('_')[0]}: " in SAFETY.text


def is_sourced(name: str, source: Source) -> bool:
    return (name.startswith("assume_") and any(source)
            and all(sum(row.startswith(start) for row in ROWS) == 1 for start in source.rows)
            and (not source.test or f"def {source.test}(" in SERVER_TESTS))


def used_rules(text: str) -> set[str]:
    return set(re.findall(r'\brule\(\s*"(\w+)"', text))


def steps_without_code(text: str) -> list[str]:
    """A step's description ends with "Code:", and then names in backticks, or "none"."""
    wrong = []
    for function in ast.parse(text).body:
        if "step" in map(ast.unparse, getattr(function, "decorator_list", [])):
            code = re.search(r"Code: (none\.|(`[^`]+`[,.]\s*)+)", ast.get_docstring(function) or "")
            if not code or not all(map(is_code, re.findall(r"`([^`]+)`", code[1]))):
                wrong.append(function.name)
    return wrong


class TheProof(unittest.TestCase):
    def test_each_rule_is_a_safety_rule(self) -> None:
        self.assertEqual([name for name in rules.RULES if not is_safety_rule(name)], [])

    def test_each_hypothesis_has_a_source(self) -> None:
        self.assertEqual([h for h in rules.HYPOTHESES.items() if not is_sourced(*h)], [])

    def test_the_models_use_exactly_the_listed_rules(self) -> None:
        self.assertEqual(used_rules(MODELS), set(rules.NAMES))

    def test_each_step_names_its_code(self) -> None:
        self.assertEqual(steps_without_code(MODELS), [])

    def test_a_wrong_rule_is_noticed(self) -> None:
        for name in "G99_drift", "W4_turn", "drift":
            self.assertFalse(is_safety_rule(name), name)

    def test_a_wrong_source_is_noticed(self) -> None:
        for source in (Source(), Source(("No server is slow",)), Source(("All clients",)),
                       Source(test="check_that_all_is_well")):
            self.assertFalse(is_sourced("assume_it", source), source)

    def test_wrong_or_missing_code_is_noticed(self) -> None:
        for wrong in "Code: `held_lease::loose`.", "Code: held_lease::lose.", "":
            text = MODELS.replace("Code: `held_lease::lose`.", wrong)
            self.assertEqual(steps_without_code(text), ["lose"])


if __name__ == "__main__":
    unittest.main()
