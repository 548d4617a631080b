#!/usr/bin/env python3
"""Runs the SQL and Lua recipes of docs/fencing.md. Needs the masters of `redlock sandbox`."""

import os
import sqlite3
import subprocess
import unittest
from pathlib import Path
from urllib.parse import urlsplit

PAGE = (Path(__file__).parents[2] / "docs/fencing.md").read_text(encoding="utf-8")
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


def recipe(language: str) -> str:
    return PAGE.split(f"```{language}\n")[1].split("```")[0]


class Recipes(unittest.TestCase):
    def test_sql_rejects_a_missing_or_stale_fence(self) -> None:
        enter, write = (line for line in recipe("sql").splitlines() if line.startswith("UPDATE"))
        db = sqlite3.connect(":memory:")
        self.addCleanup(db.close)
        db.execute("CREATE TABLE account AS SELECT 7 AS id, 0 AS balance, 0 AS fence")
        for step, fence, accepted in STEPS:
            done = db.execute(enter if step == "enter" else write, {"fence": fence, "balance": 1})
            self.assertEqual(done.rowcount == 1, accepted, (step, fence))

    def test_lua_rejects_a_missing_or_stale_fence(self) -> None:
        port = urlsplit(os.environ["REDLOCK_NODES"].split(",")[0]).port
        call = ["redis-cli", "-p", str(port), "EVAL", recipe("lua"), "1", "account"]
        for step, fence, accepted in STEPS:
            value = ["value"] if step == "write" else []
            reply = subprocess.check_output([*call, str(fence), *value], text=True)
            self.assertEqual(reply == "1\n", accepted, (step, fence, reply))


if __name__ == "__main__":
    unittest.main()
