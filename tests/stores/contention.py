"""Measures what the lock adds to the SQL of docs/data.md, when all workers change one row."""

import contextlib
import multiprocessing
import os
import time

import psycopg
import redlock_native
from bank import Order, expect
from page_sql import WRITE_ONE, attempt
from stores import postgresql
from support.sandboxes import run_sandbox

WORKERS, SECONDS, FUNDS = 16, 10, 10**9


def _work(nodes: str | None, pause: float, start: float) -> list[tuple[int, float]]:
    """Returns the wasted attempts and the seconds of each operation."""
    results = []
    with contextlib.ExitStack() as stack:
        db = stack.enter_context(psycopg.connect(autocommit=True))
        lock = contextlib.nullcontext()
        if nodes:
            lock = stack.enter_context(redlock_native.LockManager(nodes)).lock("account/7")
        time.sleep(max(0, start - time.monotonic()))
        while (since := time.monotonic()) < start + SECONDS:
            order, wasted = Order(1), 0
            while True:
                with lock:
                    if attempt(db, WRITE_ONE, order, lambda: time.sleep(pause)):
                        break
                wasted += 1
            results.append((wasted, time.monotonic() - since))
    return results


def compare() -> None:
    store = postgresql()
    print(f"Load before the run: {os.getloadavg()[0]:.1f}")
    print("| Work | Lock | Wasted attempts per commit | Slowest operation | Commits per second |")
    with (run_sandbox("redlock", "-n", "3") as (masters, _),
          multiprocessing.get_context("fork").Pool(WORKERS) as pool):
        for pause in 0.002, 0.02:
            for nodes in None, masters:
                store.clear()
                store.deposit(7, FUNDS)
                start = time.monotonic() + 1
                results = pool.starmap(_work, [(nodes, pause, start)] * WORKERS, chunksize=1)
                took = time.monotonic() - start
                wasted, times = zip(*(each for worker in results for each in worker), strict=True)
                expect("account 7", store.balance(7), FUNDS - len(times))
                print(f"| {pause * 1000:.0f} ms | {'yes' if nodes else 'no'} "
                      f"| {sum(wasted) / len(times):.1f} | {max(times):.2f} s "
                      f"| {len(times) / took:.0f} |")
