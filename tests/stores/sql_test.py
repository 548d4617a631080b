"""Runs the SQL of docs/data.md and docs/fencing.md.

A control removes one part of a recipe, and expects the damage that the page describes.
"""

import contextlib
import re
import tempfile
import unittest
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace
from pathlib import Path
from uuid import uuid4

import psycopg
import pymysql
import schedules
from bank import Bank, Damage, Order
from clients import output_of
from page_sql import (
    CLAIM,
    MARIADB_TIMEOUT,
    REPORT,
    WRITE_BOTH,
    WRITE_ONE,
    WRITE_TWO,
    attempt,
    changed,
    client_of,
    execute,
    statements_of,
    write,
)
from stores import Connection, SqlStore, mariadb, mysql, postgresql, private_nodes
from support.live import wait_until
from support.manual import blocks_of, page

FENCE_ALONE = changed(WRITE_BOTH, r", version = version \+ 1| AND version = :version", "")
ADD_COLUMNS, *LEADER = statements_of("fencing.md", "A second lock")


def failures(store: SqlStore, statements: list[str], is_transfer: bool = False,
             report: str = REPORT) -> set[str]:
    failed = set()
    for name, schedule in (schedules.ONE_ROW | (schedules.TWO_ROWS if is_transfer else {})).items():
        try:
            schedules.run(schedule, store, client_of(store, statements, report), is_transfer)
        except Damage:
            failed.add(name)
    return failed


class TheSchedules(unittest.TestCase):
    def test_the_page_has_the_tables_of_the_examples(self) -> None:
        shipped = " ".join(re.sub("--.*", "", page("examples/data/schema.sql")).split())
        self.assertEqual("; ".join(statements_of("data.md", "Tables")) + ";", shipped)

    def test_each_recipe_passes_on_each_database(self) -> None:
        for store in postgresql, mariadb, mysql:
            for recipe in WRITE_ONE, WRITE_TWO, WRITE_BOTH:
                with self.subTest(store.__name__, recipe=recipe):
                    self.assertEqual(failures(store(), recipe, recipe is WRITE_TWO), set())

    def test_the_transfer_passes_with_the_report_that_waits_for_a_standby(self) -> None:
        (report,) = statements_of("data.md", "Wait for the standby")
        self.assertEqual(failures(postgresql(), WRITE_TWO, True, report), set())

    def test_the_transfer_passes_at_stricter_isolation_levels(self) -> None:
        for level in "REPEATABLE READ", "SERIALIZABLE":
            recipe = changed(WRITE_TWO, "BEGIN", f"BEGIN ISOLATION LEVEL {level}")
            self.assertEqual(failures(postgresql(), recipe, True), set(), level)

    def test_control_a_fence_without_a_version_stops_only_a_former_holder(self) -> None:
        failed = failures(postgresql(), FENCE_ALONE)
        self.assertLessEqual({"equal fences", "stale read", "stale refusal", "crowd"}, failed)
        self.assertNotIn("paused holder", failed)

    def test_control_with_an_id_for_each_attempt_a_resent_write_pays_twice(self) -> None:
        client = client_of(postgresql(), WRITE_ONE)
        for name in "lost reply", "lost reply, writer between", "late first copy":
            with self.subTest(name), self.assertRaisesRegex(Damage, "account 7"):
                schedules.run(schedules.ONE_ROW[name], postgresql(),
                              lambda port, order: client(port, replace(order, operation=uuid4())),
                              is_transfer=False)

    def test_control_a_transfer_must_check_its_second_row(self) -> None:
        recipe = changed(WRITE_TWO, " AND version = :high_version", "")
        self.assertEqual(failures(postgresql(), recipe, True), {"stale target"})


class MySql(unittest.TestCase):
    def test_it_has_neither_the_type_nor_the_timeout_of_mariadb(self) -> None:
        self.assertRaisesRegex(pymysql.Error, "near 'UUID", mysql().query,
                               "CREATE TABLE other (id UUID)")
        self.assertRaisesRegex(pymysql.Error, "Unknown system variable", mysql().query,
                               MARIADB_TIMEOUT)

    def test_a_connection_may_be_idle_again_after_its_transaction(self) -> None:
        mysql().clear()
        with mysql().connect(mysql().port) as db:
            before = execute(db, "SELECT @@wait_timeout").fetchone()
            self.assertEqual(attempt(db, WRITE_ONE, Order(1)), "declined")
            self.assertEqual(execute(db, "SELECT @@wait_timeout").fetchone(), before)


class WithAccounts(unittest.TestCase):
    def setUp(self) -> None:
        self.store = postgresql()
        self.store.clear()
        self.store.deposit(7, 100)
        self.db = self.connect()

    def connect(self) -> Connection:
        return self.enterContext(contextlib.closing(self.store.connect(self.store.port)))

    def pay(self, statements: list[str], order: Order) -> str | None:
        return client_of(self.store, statements)(self.store.port, order)


class AFrozenHolder(WithAccounts):
    def test_it_loses_its_row_locks_only_with_the_timeout(self) -> None:
        self.store.query("INSERT INTO account (id, balance) SELECT generate_series(1, 5), 100")
        recipes = [changed(WRITE_ONE, "SET LOCAL.*", ""), WRITE_ONE, WRITE_BOTH, WRITE_TWO]
        for row, recipe in enumerate(recipes, 1):
            order = Order(1, source=row, target=5)
            write(self.db, CLAIM, id=row, fence=order.fence)
            self.assertEqual(attempt(self.connect(), changed(recipe, "COMMIT", ""), order), "paid")
        free = "SELECT id, balance FROM account WHERE id <= 5 ORDER BY id FOR UPDATE SKIP LOCKED"
        wait_until(lambda: len(self.store.query(free)) >= 4, "the transactions time out")
        self.assertEqual(self.store.query(free), [(row, 100) for row in (2, 3, 4, 5)])

    def test_it_loses_its_row_locks_on_mariadb_and_mysql(self) -> None:
        for store in mariadb, mysql:
            with (self.subTest(store.__name__),
                  Bank(store(), client_of(store(), WRITE_ONE), is_transfer=False) as bank):
                bank.stop_at_commit(Order(1))
                rival = bank.start(Order(10))
                wait_until(rival.done, "the transaction times out")
                bank.expect_balance(90, rival)

    def thaw_beside_a_rival(self, statements: list[str]) -> None:
        """Thaws a holder that has written one row, once a rival with `statements` waits for it."""
        values = {"operation": uuid4(), "outcome": "paid", "low": 7, "low_balance": 90,
                  "low_version": 1, "high": 9, "high_balance": 10, "high_version": 0}
        self.assertTrue(write(self.db, WRITE_TWO[:-2], **values))
        with ThreadPoolExecutor() as pool:
            rival = pool.submit(self.pay, statements, Order(1))
            wait_until(self.store.blocked, "the rival waits for a row")
            self.assertTrue(write(self.db, WRITE_TWO[-2:], **values))
            self.assertIsNone(rival.result())

    def test_it_commits_beside_a_rival_with_the_same_order_of_rows(self) -> None:
        self.thaw_beside_a_rival(WRITE_TWO)

    def test_control_with_another_order_of_rows_it_deadlocks(self) -> None:
        *start, low, high, commit = WRITE_TWO
        with self.assertRaises(psycopg.errors.DeadlockDetected):
            self.thaw_beside_a_rival([*start, high, low, commit])

    def test_control_the_schedules_notice_another_order_of_rows(self) -> None:
        *start, low, high, commit = WRITE_TWO
        self.assertEqual(failures(self.store, [*start, high, low, commit], True), {"row order"})


class ARollout(WithAccounts):
    def overlap(self, first: list[str], second: list[str]) -> None:
        with Bank(self.store, client_of(self.store, first), is_transfer=False) as bank:
            trap, late = bank.stop_at_write(Order(1, fence=1))
            self.assertEqual(self.pay(second, Order(10, fence=2)), "paid")
            trap.resume()
            bank.expect_balance(89, late)

    def test_writers_that_check_both_can_run_beside_either_other_kind(self) -> None:
        for other in FENCE_ALONE, WRITE_ONE:
            self.overlap(other, WRITE_BOTH)
            self.overlap(WRITE_BOTH, other)

    def test_control_straight_from_fences_to_versions_it_loses_updates(self) -> None:
        self.assertRaises(Damage, self.overlap, FENCE_ALONE, WRITE_ONE)
        self.assertRaises(Damage, self.overlap, WRITE_ONE, FENCE_ALONE)


class AFence(WithAccounts):
    def test_only_it_keeps_out_a_former_holder_that_reads_again(self) -> None:
        self.assertTrue(write(self.db, CLAIM, id=7, fence=2))
        self.assertFalse(write(self.db, CLAIM, id=7, fence=1))
        self.assertIsNone(attempt(self.db, WRITE_BOTH, Order(1, fence=1)))
        self.assertEqual(attempt(self.db, WRITE_ONE, Order(1, fence=1)), "paid")

    def test_0_is_rejected_by_every_statement(self) -> None:
        self.add_term()
        self.assertIsNone(attempt(self.db, WRITE_BOTH, Order(1, fence=0)))
        self.assertEqual(self.lead(LEADER, 0), [0, 0])
        for recipe in CLAIM, statements_of("fencing.md", "Overwrite"):
            accepted = [write(self.db, recipe, id=9, fence=fence, rating="A") for fence in (0, 1)]
            self.assertEqual(accepted, [False, True])
            self.store.clear()

    def test_a_missing_row_is_created_with_it(self) -> None:
        recipe = statements_of("fencing.md", "Create or claim")
        earlier, later = 2**53 - 2, 2**53 - 1
        accepted = [write(self.db, recipe, id=8, fence=fence)
                    for fence in (0, earlier, later, later, earlier)]
        self.assertEqual(accepted, [False, True, True, True, False])

    def add_term(self) -> None:
        self.store.query(ADD_COLUMNS)
        self.addCleanup(self.store.query, "ALTER TABLE account DROP next_run, DROP term")

    def lead(self, statements: list[str], term: int, versions_behind: int = 0) -> list[int]:
        """Returns the number of rows that each statement matches."""
        ((version,),) = self.store.query("SELECT version FROM account WHERE id = 7")
        values = {"id": 7, "term": term, "next_run": 1, "version": version - versions_behind}
        return [execute(self.db, statement, **values).rowcount for statement in statements]

    def lead_after_a_payment(self, statements: list[str]) -> list[int]:
        self.add_term()
        self.assertEqual(self.lead(statements, 2), [1, 1])
        self.assertEqual(self.pay(WRITE_BOTH, Order(1, fence=3)), "paid")
        return self.lead(statements, 2)

    def test_its_own_column_accepts_the_leader_but_no_earlier_one_or_stale_read(self) -> None:
        self.assertEqual(self.lead_after_a_payment(LEADER), [1, 1])
        self.assertEqual(self.lead(LEADER, 1), [0, 0])
        self.assertEqual(self.lead(LEADER, 2, versions_behind=1), [1, 0])

    def test_control_one_column_for_two_locks_rejects_the_leader(self) -> None:
        self.assertEqual(self.lead_after_a_payment(changed(LEADER, "(?<!:)term", "fence")), [0, 0])

    def test_the_shell_script_writes_only_fetched_data_with_a_current_fence(self) -> None:
        (command,) = blocks_of("fencing.md")["A shell script"]
        (script,) = re.findall(r"```sql\n(\\set.*?)```", page("fencing.md"), re.S)
        self.enterContext(contextlib.chdir(tempfile.mkdtemp()))
        Path("rating.sql").write_text(script, encoding="utf-8")
        nodes = private_nodes()

        def run(line: str, fetch: str = "echo B") -> None:
            Path("fetch-rating").write_text(f"#!/bin/sh\n{fetch}\n", encoding="utf-8")
            Path("fetch-rating").chmod(0o755)
            line = line.replace("redlock run", "PATH=$PATH:. redlock run --wait 1m")
            output_of(["sh", "-c", line], self.store.port, nodes)

        for _ in range(2):
            run(command, 'echo "it\'s A"')
        self.assertRaisesRegex(RuntimeError, "status 5", run, command, "exit 5")
        self.assertRaisesRegex(RuntimeError, "REDLOCK_FENCE", run, command.replace("--fence ", ""))
        self.store.query("UPDATE account SET fence = %s", 2**53 - 1)
        self.assertRaisesRegex(RuntimeError, "no rows", run, command)
        self.assertEqual(self.store.query("SELECT rating FROM account WHERE id = 7"), [("it's A",)])
