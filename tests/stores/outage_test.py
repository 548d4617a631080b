"""Runs transfer.cc through outages of the lock servers, as docs/data.md describes them."""

import os
import subprocess
import tempfile
import threading
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import clients
from bank import Bank, Order
from stores import postgresql, private_nodes
from support.live import wait_until
from support.manual import PATIENCE
from support.sandboxes import run_sandbox

PROGRAM = clients.BUILD / "bin/example_transfer"


def transfer(order: Order) -> subprocess.CompletedProcess[str]:
    """Runs the program once, without the retries of a Bank, and keeps its log."""
    arguments = order.operation, order.source, order.target, order.amount
    environment = {"PGPORT": str(postgresql().port), "REDLOCK_NODES": order.nodes}
    return subprocess.run([PROGRAM, *map(str, arguments)], env=os.environ | environment,
                          capture_output=True, text=True, timeout=PATIENCE)


class ATransfer(unittest.TestCase):
    def setUp(self) -> None:
        self.bank = self.enterContext(
            Bank(postgresql(), clients.transfer_program([PROGRAM]), is_transfer=True))
        nowhere = self.enterContext(tempfile.TemporaryDirectory())
        self.dead_nodes = ",".join(f"unix:{nowhere}/{name}" for name in "abc")

    def hold_account(self, nodes: str) -> None:
        """Holds the lock until the test ends."""
        holder = self.enterContext(subprocess.Popen(
            ["redlock", "run", "--wait", "1m", "account/7", "--", "sh", "-c", "echo held; cat"],
            env=os.environ | {"REDLOCK_NODES": nodes}, stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        self.addCleanup(holder.communicate)
        self.assertEqual(holder.stdout.readline(), b"held\n")

    def test_a_repeated_request_needs_no_lock(self) -> None:
        nodes = private_nodes()
        decided = {"paid": Order(60, nodes=nodes), "declined": Order(60, nodes=nodes)}
        for outcome, order in decided.items():
            self.bank.pay(order, outcome)
        self.hold_account(nodes)
        for outcome, order in decided.items():
            for unusable in nodes, self.dead_nodes:
                with self.subTest(outcome, nodes=unusable):
                    done = transfer(replace(order, nodes=unusable))
                    self.assertEqual((done.stdout, done.stderr), (f"{outcome}\n", ""))
        self.bank.expect_balance(40)

    def test_it_spends_its_attempts_behind_a_holder_and_writes_nothing(self) -> None:
        nodes = private_nodes()
        self.hold_account(nodes)
        done = transfer(Order(60, nodes=nodes))
        self.assertEqual((done.returncode, done.stdout), (75, ""))
        self.assertRegex(done.stderr, r"\A(account/7: held by .*\n){10}the outcome is unknown")
        self.bank.expect_balance(100)

    def test_it_does_not_go_on_after_a_refused_login(self) -> None:
        done = transfer(Order(60, nodes=private_nodes().replace("://", "://nobody:wrong@")))
        self.assertEqual((done.returncode, done.stdout), (75, ""))
        self.assertIn("WRONGPASS", done.stderr)
        self.bank.expect_balance(100)

    def test_without_a_quorum_it_pays_beside_a_holder_that_still_has_one(self) -> None:
        trap, holder = self.bank.stop_at_write(Order(1))
        done = transfer(Order(10, nodes=self.dead_nodes))
        self.assertEqual(done.stdout, "paid\n", done.stderr)
        self.assertIn("without the lock", done.stderr)
        trap.resume()
        self.bank.expect_balance(89, holder)

    def test_two_instances_keep_paying_while_all_guarded_masters_restart(self) -> None:
        nodes, directory = self.enterContext(
            run_sandbox("redlock", "-n", "3", "--guarded", "--ttl-limit", "10s"))
        self.bank.deposit(7, 10**6)
        self.bank.deposit(9, 10**6)
        orders = [lambda: Order(3, nodes=nodes), lambda: Order(1, source=9, target=7, nodes=nodes)]
        logs: list[list[str]] = [[], []]  # of each instance, with one entry for each payment
        stop = threading.Event()

        def keep_paying(new_order: Callable[[], Order], log: list[str]) -> None:
            while not stop.is_set():
                done = transfer(new_order())
                self.assertEqual(done.stdout, "paid\n", done.stderr)
                log.append(done.stderr)

        def await_payments(is_wanted: Callable[[str], bool], what: str) -> None:
            starts = [len(log) for log in logs]
            wait_until(lambda: any(instance.done() for instance in instances) or all(
                any(map(is_wanted, log[start:])) for log, start in zip(logs, starts, strict=True)
            ), f"both instances pay {what}")

        with ThreadPoolExecutor() as pool:
            instances = [pool.submit(keep_paying, *each) for each in zip(orders, logs, strict=True)]
            try:
                await_payments(lambda log: not log, "under the lock")
                subprocess.run("redlock fault restart 1 2 3".split(), check=True,
                               env=os.environ | {"REDLOCK_SANDBOX": str(directory)})
                await_payments(lambda log: "without the lock" in log and "just started" in log,
                               "during the guard")
                await_payments(lambda log: not log, "under the lock again")
            finally:
                stop.set()
        for instance in instances:
            instance.result()
        self.bank.expect_balance(100 + 10**6 - 3 * len(logs[0]) + len(logs[1]))
        self.assertEqual(self.bank.store.query("SELECT count(*) FROM operation"),
                         [(len(logs[0]) + len(logs[1]),)])
