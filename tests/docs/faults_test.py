#!/usr/bin/env python3
"""faults_test.py REDLOCK WORKER: runs the commands of "Test on real masters" and of
"Choose the number of masters"."""

import os
import re
import subprocess
import sys
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.manual import DOCS, blocks_of, page

TOOL, WORKER = (Path(argument).resolve() for argument in sys.argv[1:3])
EXAMPLE = DOCS / "examples/faults"
TESTING = blocks_of("testing.md")


def run(script: str) -> subprocess.CompletedProcess[str]:
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "worker").symlink_to(WORKER)
        Path(directory, "test.sh").symlink_to(EXAMPLE / "test.sh")
        environment = os.environ | {"PATH": f"{TOOL.parent}:{os.environ['PATH']}"}
        return subprocess.run(["bash", "-ec", script], cwd=directory, env=environment, text=True,
                              capture_output=True, timeout=200)


def in_sandbox(options: str, script: str) -> str:
    return f"redlock sandbox {options} -- bash -e <<'END'\n{script}\nEND"


def freeze_holder() -> str:
    """Each `sleep` of the manual waits for the event that it stands for."""
    return in_sandbox("-n 3", f"""
        trap 'jobs -p | xargs -r kill -KILL' EXIT
        events=('a writes' 'b writes' 'a lost')
        sleep() {{
          for _ in $(seq 400); do if grep -q "$events" log; then break; fi; command sleep 0.1; done
          events=("${{events[@]:1}}")
        }}
        touch log
        {TESTING["Freeze a holder"][0]}
        cat log""")


def compare_sizes() -> str:
    sandbox, commands = blocks_of("servers.md")["Choose the number of masters"][:2]
    return in_sandbox(sandbox.strip().removeprefix("redlock sandbox"),
                      commands.replace("--sizes", "--for 200ms --sizes"))


# Each of these mostly waits for guards, so they run side by side.
with ThreadPoolExecutor(4) as pool:
    CAREFUL, CARELESS, FROZEN, SIZES = pool.map(run, [
        *TESTING["A complete test"][0].splitlines(), freeze_holder(), compare_sizes()])


class TheManual(unittest.TestCase):
    def test_it_shows_the_files_of_the_example(self) -> None:
        for name in ("worker.cc", "test.sh"):
            self.assertIn((EXAMPLE / name).read_text(encoding="utf-8"), page("testing.md"))

    def test_a_worker_that_honours_its_lease_passes(self) -> None:
        self.assertEqual(CAREFUL.returncode, 0, CAREFUL)
        self.assertRegex(CAREFUL.stdout, r"Passed\. The pause took \d\d s")

    def test_a_worker_that_ignores_the_loss_is_caught(self) -> None:
        self.assertEqual((CARELESS.returncode, CARELESS.stdout.splitlines()[-1:]),
                         (1, ["FAILED: two holders wrote"]), CARELESS)

    def test_a_frozen_holder_loses_its_lock(self) -> None:
        self.assertRegex(FROZEN.stdout, r"(?s)a granted.*b granted.*a lost", FROZEN)

    def test_the_benchmark_measures_each_size_without_disks(self) -> None:
        self.assertEqual(SIZES.returncode, 0, SIZES)
        self.assertEqual(re.findall(r"(?m)^  (\d) ", SIZES.stdout), ["3", "5", "7"] * 3)
        self.assertNotIn("disks", SIZES.stderr)


unittest.main(argv=sys.argv[:1])
