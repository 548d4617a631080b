#!/usr/bin/env python3
"""The table of events in safety.md has each event of the promise, and each fault that tests it."""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/internals/safety.md").read_text()
PROMISE = (ROOT / "docs/guarantees.md").read_text()

# The row of each listed_event of the storm. The storm follows no procedures.
STORM_ROWS = {"client": "1", "network": "2", "server": "3", "replacement": "4", "loss": "6",
              "failover": "Failovers", "migration": "Migrations"}


def part(text: str, start: str, end: str) -> str:
    return text.split(start, 1)[1].split(end, 1)[0]


def read_simulated() -> set[str]:
    source = (ROOT / "tests/sim/covered_worlds.cc").read_text()
    body = part(source, "listed_events(deployment_kind topology) {", "\n}\n")
    return {name for listed in re.findall(r'",\s*\{([\w,\s]+)\}', body)
            for name in re.findall(r"\w+", listed)}


def read_real() -> dict[str, set[str]]:
    """The storm's faults, by row."""
    faults: dict[str, set[str]] = {}
    source = (ROOT / "tests/fault/listed_faults.h").read_text()
    for event, name in re.findall(r'\{listed_event::(\w+), "([^"]+)"', source):
        faults.setdefault(STORM_ROWS[event], set()).add(name)
    return faults


SIMULATED, REAL = read_simulated(), read_real()
MANUAL_TESTS = set(re.findall(r"def (test_\w+)", (ROOT / "tests/docs/manual_test.py").read_text()))


def check(page: str, promise: str) -> list[str]:
    events = re.findall(r"^(\d+)\. ", part(promise, "## The promise", "\n### "), re.M)
    events += ["Failovers", "Migrations"]
    table = re.findall(r"^\| (\w+)[^|]*\|([^|]*)\|([^|]*)\|([^|]*)\|$",
                       part(page, "| --- |\n", "\n\n") + "\n", re.M)
    faults = [] if [row[0] for row in table] == events else [f"the rows are not {events}"]
    all_simulated = set()
    for event, rules, simulated_text, real_text in table:
        simulated, real = (set(re.findall(r"`([^`]+)`", t)) for t in (simulated_text, real_text))
        all_simulated |= simulated
        if not (rules.strip() and simulated and real):
            faults.append(f"{event}: a column is empty")
        faults += [f"{event}: no rule {rule}" for rule in re.findall(r"\w+", rules)
                   if f"\n### {rule}: " not in page]
        expected = REAL.get(event, real & MANUAL_TESTS)
        faults += [f"{event}: unknown or missing: {name}" for name in sorted(real ^ expected)]
    return faults + [f"unknown or missing: {name}" for name in sorted(all_simulated ^ SIMULATED)]


class Events(unittest.TestCase):
    def test_the_table_is_complete(self) -> None:
        self.assertEqual(check(PAGE, PROMISE), [])

    def test_a_wrong_table_is_noticed(self) -> None:
        for right, wrong in (
            ("`die`, ", ""),
            ("`die`", "`die`, `lose_key`"),
            (", `client forked`", ""),
            ("`slots moved`", "`slots moved`, `client forked`"),
            ("`test_the_gate_for_a_ttl_limit_names_a_long_lock`", "`test_nothing`"),
            ("| D3, D6, D9, D11 |", "| D3, D99 |"),
            ("| D3, D6, D9, D11 |", "| |"),
        ):
            with self.subTest(wrong):
                self.assertEqual(len(check(PAGE.replace(right, wrong, 1), PROMISE)), 1)

    def test_an_event_without_a_row_is_noticed(self) -> None:
        longer = PROMISE.replace("6. Servers evict", "6. Clocks step.\n7. Servers evict", 1)
        self.assertEqual(len(check(PAGE, longer)), 1)


if __name__ == "__main__":
    unittest.main()
