#!/usr/bin/python3
"""metrics_test.py METRICS_PAGE: compares the metrics with the manual, the alerts and the dashboard.

It runs in a sandbox.
"""

import re
import subprocess
import sys
import unittest

import yaml
from support.manual import page


def families_of(*command: str) -> dict[str, str]:
    return dict(re.findall(r"# TYPE (\w+) (\w+)", subprocess.check_output(command, text=True)))


def series_of(families: dict[str, str]) -> set[str]:
    return {name + suffix for name, kind in families.items()
            for suffix in (("_bucket", "_count", "_sum") if kind == "histogram" else ("",))}


def names_in(text: str) -> set[str]:
    return set(re.findall(r"\bredlock_\w+", text))


CLIENT, PROBE = families_of(sys.argv[1]), families_of("redlock", "nodes", "--prometheus")
RULES = yaml.safe_load(page("monitoring/alerts.yml"))["groups"][0]["rules"]
MANUAL = page("monitoring.md")


class TheMetrics(unittest.TestCase):
    def test_the_manual_lists_exactly_those_that_are_exported(self) -> None:
        of_clients, of_probe = MANUAL.split("### The probe's metrics")
        self.assertEqual(set(re.findall(r"(?m)^\| `(redlock_\w+)`", of_clients)), set(CLIENT))
        self.assertEqual(names_in(of_probe), set(PROBE))

    def test_the_alerts_and_the_dashboard_use_no_others(self) -> None:
        for file in ("monitoring/alerts.yml", "monitoring/dashboard.json"):
            queries = re.sub(r"action: .*", "", page(file))
            self.assertTrue(names_in(queries))
            self.assertEqual(names_in(queries) - series_of(CLIENT | PROBE), set())

    def test_the_manual_says_which_alerts_each_source_can_fire(self) -> None:
        counters = {name: kind for name, kind in CLIENT.items() if kind == "counter"}
        rows = re.findall(r"(?m)^\| (`Redlock.*?) \| (\w+) \| (\w+) \| (\w+) \|", MANUAL)
        for column, source in enumerate((CLIENT, counters, PROBE), 1):
            said = {name for row in rows if row[column] == "yes"
                    for name in re.findall(r"\w+", row[0])}
            able = {rule["alert"] for rule in RULES
                    if names_in(rule["expr"].split(" unless ")[0]) <= series_of(source)}
            self.assertEqual(said, able)

    def test_each_alert_has_a_row_in_the_runbook(self) -> None:
        rows = "".join(re.findall(r"(?m)^\| \[.*", page("runbook.md")))
        self.assertEqual(set(re.findall(r"Redlock\w+", rows)), {rule["alert"] for rule in RULES})


unittest.main(argv=sys.argv[:1])
