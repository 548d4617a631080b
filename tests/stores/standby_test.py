"""Runs transfer.cc and the SQL of docs/data.md on a PostgreSQL with a synchronous standby."""

import os
import signal
import unittest
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from unittest import mock

import clients
from bank import Client, Order
from page_sql import REPORT, WRITE_TWO, client_of, statements_of
from stores import postgresql, private_nodes, run_postgresql, start_postgresql
from support.live import wait_until

PRIMARY, STANDBY = 5433, 5434
WAITING = "SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"
TRANSFER = clients.transfer_program([clients.BUILD / "bin/example_transfer"])


class AStandbyThatIsAway(unittest.TestCase):
    def setUp(self) -> None:
        self.primary = postgresql(PRIMARY)
        self.primary.clear()
        self.primary.deposit(7, 100)
        self.directory = run_postgresql(f"pg_basebackup -p {PRIMARY} -NR -c fast -D data")
        self.pool = self.enterContext(ThreadPoolExecutor())
        self.addCleanup(self.require_standbys, "")  # also ends the waits
        self.require_standbys("*")
        self.order = Order(60)
        # The primary reloads its settings in the background, and may not wait at first.
        wait_until(self.commits_wait, "the primary waits for its standby")

    def require_standbys(self, names: str) -> None:
        self.primary.query(f"ALTER SYSTEM SET synchronous_standby_names = '{names}'")
        self.primary.query("SELECT pg_reload_conf()")

    def commits_wait(self) -> bool:
        def touch(port: int, _: Order) -> None:
            with self.primary.connect(port) as db:
                db.execute("UPDATE account SET version = version")

        call = self.start(touch)
        has_waited = not call.done()
        self.interrupt("cancel", call)
        return has_waited

    def start(self, client: Client) -> Future[str | None]:
        """Returns once the call has ended, or waits for the standby."""
        call = self.pool.submit(client, PRIMARY, replace(self.order, nodes=private_nodes()))
        wait_until(lambda: call.done() or self.primary.query(WAITING), "it commits")
        return call

    def interrupt(self, how: str, call: Future[str | None]) -> str | None:
        """Ends each wait of the call with `cancel` or `terminate`. Returns what it reports."""
        def has_ended() -> bool:
            self.primary.query(f"SELECT pg_{how}_backend(pid) FROM ({WAITING}) AS waiting")
            return call.done() and not self.primary.query(WAITING)

        wait_until(has_ended, "the call has ended")
        return None if call.exception() else call.result()

    def commit_only_on_the_primary(self) -> None:
        self.assertIsNone(self.interrupt("terminate", self.start(TRANSFER)))
        self.assertEqual(self.primary.balance(7), 40)

    def start_standby(self) -> None:
        standby = start_postgresql(self.directory, STANDBY)
        self.addCleanup(standby.wait)
        self.addCleanup(standby.send_signal, signal.SIGQUIT)

    def balance_after_a_failover(self) -> int:
        with self.primary.connect(STANDBY) as db:
            self.assertEqual(db.execute("SELECT pg_promote()").fetchone(), (True,))
            return db.execute("SELECT balance FROM account WHERE id = 7").fetchone()[0]

    def check_retry(self, client: Client) -> None:
        self.commit_only_on_the_primary()
        for how in "terminate", "cancel":
            self.assertIsNone(self.interrupt(how, self.start(client)), how)
        retry = self.start(client)
        self.assertFalse(retry.done())
        self.start_standby()
        self.assertEqual(retry.result(), "paid")
        self.assertEqual(self.balance_after_a_failover(), 40)

    def test_a_retry_of_the_example_reports_only_what_the_standby_has(self) -> None:
        self.check_retry(TRANSFER)

    def test_a_retry_with_the_pages_statement_reports_only_what_the_standby_has(self) -> None:
        (report,) = statements_of("data.md", "Wait for the standby")
        self.check_retry(client_of(self.primary, WRITE_TWO, report))

    def test_after_a_cancelled_commit_the_example_says_that_the_outcome_is_unknown(self) -> None:
        call = self.start(TRANSFER)
        self.assertIsNone(self.interrupt("cancel", call))
        self.assertRegex(str(call.exception()), "status 75: the outcome is unknown: .*canceling")

    def test_control_a_select_reports_a_payment_that_a_failover_loses(self) -> None:
        self.commit_only_on_the_primary()
        self.assertEqual(self.start(client_of(self.primary, WRITE_TWO, REPORT)).result(), "paid")
        Path(self.directory, "data/postgresql.auto.conf").write_text("")  # forgets the primary
        self.start_standby()
        self.assertEqual(self.balance_after_a_failover(), 100)


class AUser(unittest.TestCase):
    def test_it_learns_the_outcome_only_with_the_privilege_to_update_it(self) -> None:
        store, order = postgresql(), Order(60, nodes=private_nodes())
        store.clear()
        store.deposit(7, 100)
        store.query("CREATE USER teller; GRANT SELECT, UPDATE ON account TO teller;"
                    "GRANT SELECT, INSERT ON operation TO teller")
        with mock.patch.dict(os.environ, PGUSER="teller"):
            with self.assertRaisesRegex(RuntimeError, "unknown: .*permission denied"):
                TRANSFER(store.port, order)
            store.query("GRANT UPDATE ON operation TO teller")
            self.assertEqual((TRANSFER(store.port, order), store.balance(7)), ("paid", 40))
