#!/usr/bin/env python3
"""Runs the SQL and Lua recipes of docs/fencing.md. Needs the masters of `redlock sandbox`."""

import os
import sqlite3
import subprocess
import unittest
from urllib.parse import urlsplit

from support.manual import page

PAGE = page("fencing.md")
EARLIER, LATER = 2**53 - 2, 2**53 - 1

# Each step is (recipe step, fence, whether the storage accepts it).
STEPS = [
    ("enter", 0, False),
    ("write", 0, False),
    ("enter", EARLIER, True),
    ("write", EARLIER, True),
    ("enter", LATER, True),
    ("write", EARLIER, False),
    ("enter", EARLIER, False),
    ("write", LATER, True),
]


def recipes(language: str) -> list[str]:
    return [rest.split("```")[0] for rest in PAGE.split(f"```{language}\n")[1:]]


def evaluate(script: str, key: str, *arguments: object) -> str:
    port = urlsplit(os.environ["REDLOCK_NODES"].split(",")[0]).port
    call = ["redis-cli", "-p", str(port), "EVAL", script, "1", key, *map(str, arguments)]
    return subprocess.check_output(call, text=True).strip()


class Recipes(unittest.TestCase):
    def test_sql_rejects_a_missing_or_stale_fence(self) -> None:
        write, enter = recipes("sql")[:2]
        db = sqlite3.connect(":memory:")
        self.addCleanup(db.close)
        db.execute("CREATE TABLE account AS SELECT 7 AS id, 0 AS rating, 0 AS fence, 0 AS version")
        for step, fence, accepted in STEPS:
            values = {"id": 7, "fence": fence, "rating": 1}
            done = db.execute(enter if step == "enter" else write, values)
            self.assertEqual(done.rowcount == 1, accepted, (step, fence))

    def test_lua_rejects_a_missing_or_stale_fence(self) -> None:
        for step, fence, accepted in STEPS:
            value = ["value"] if step == "write" else []
            reply = evaluate(recipes("lua")[0], "account", fence, *value)
            self.assertEqual(reply == "1", accepted, (step, fence, reply))

    def test_lua_with_a_version_needs_both_to_be_current(self) -> None:
        overwrite, check = recipes("lua")
        script = check + page("examples/data/write.lua")
        evaluate(overwrite, "both", LATER, 100)
        for version, fence, reply in ((1, 0, "ERR deposed"), (1, EARLIER, "ERR deposed"),
                                      (0, LATER, ""), (1, LATER, "paid")):
            self.assertEqual(evaluate(script, "both", "id", "paid", 90, version, fence), reply)


if __name__ == "__main__":
    unittest.main()
