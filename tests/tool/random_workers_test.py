#!/usr/bin/env python3
"""random_workers_test.py REDLOCK SPAN_WORKER: two workers under `redlock fault random`.

Each of 20 seeds has a sandbox, and all run at once for 90 s.
"""

import os
import subprocess
import sys
import unittest
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

from support.sandboxes import run_sandbox

TOOL, WORKER = sys.argv[1:3]
SECONDS = 90
GUARDED = ("--guarded", "--ttl-limit", "10s")
SHAPES = (("-n", "3", *GUARDED), ("-n", "5", *GUARDED), ("-n", "3"), ("-n", "1", *GUARDED))
Spans = list[tuple[float, ...]]


def spans_under(seed: int, *options: str) -> Spans:
    with run_sandbox(TOOL, *SHAPES[seed % len(SHAPES)]) as (_, directory):
        environment = os.environ | {"REDLOCK_SANDBOX": str(directory)}

        def fault(*words: str) -> str:
            return subprocess.check_output([TOOL, "fault", *words], env=environment, text=True)

        workers = [subprocess.Popen([WORKER, str(SECONDS), *options], stdout=subprocess.PIPE,
                                    env=environment | {"REDLOCK_NODES": fault("route", name)})
                   for name in "ab"]
        fault("random", "--seed", str(seed), "--for", f"{SECONDS}s")
        lines = [line for worker in workers for line in worker.communicate()[0].splitlines()]
        assert [worker.returncode for worker in workers] == [0, 0]
    return sorted(tuple(map(float, line.split())) for line in lines)


def overlaps(spans: Spans) -> int:
    return sum(later[0] < earlier[1] for earlier, later in pairwise(spans))


class TwoWorkers(unittest.TestCase):
    def test_they_overlap_only_if_they_ignore_a_loss(self) -> None:
        with ThreadPoolExecutor(30) as pool:
            careless = pool.map(lambda seed: spans_under(seed, "--ignore-loss"), range(1, 9))
            for seed, spans in enumerate(pool.map(spans_under, range(1, 21)), 1):
                held = sum(last - first for first, last in spans)
                print(f"seed {seed}: {len(spans)} leases, held for {held:.0f} s")
                self.assertEqual(overlaps(spans), 0, (seed, spans))
                self.assertGreater(held, SECONDS / 2, seed)
            self.assertGreater(sum(map(overlaps, careless)), 0)


unittest.main(argv=sys.argv[:1])
