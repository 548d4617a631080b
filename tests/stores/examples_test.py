"""Runs the files of docs/examples/data through the schedules, and with real locks."""

import contextlib
import re
import shutil
import tempfile
import unittest
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache, partial
from pathlib import Path
from types import SimpleNamespace
from uuid import uuid4

import clients
import schedules
from bank import Bank, Client, Damage, Order
from clients import EXAMPLES, output_of
from django.test import override_settings
from stores import Store, mariadb, mysql, postgresql, private_nodes, redis, seaweedfs
from support.live import ask, wait_until
from support.manual import Server, page
from support.sandboxes import run_sandbox
from trap import Trap

Edit = tuple[str, str, str]  # a file, a text that it has once, and the replacement


@dataclass(frozen=True)
class Example:
    store: Callable[[], Store]
    make_client: Callable[[Path, Store], Client]
    no_version: Edit
    no_stable_id: Edit = ("withdraw.py", "write(operation_id,", "write(__import__('uuid').uuid4(),")
    is_transfer: bool = False


@cache
def client_of(example: Example, edit: Edit | None = None) -> Client:
    directory = EXAMPLES
    if edit:
        directory = Path(shutil.copytree(EXAMPLES, tempfile.mkdtemp(), dirs_exist_ok=True))
        name, old, new = edit
        before, after = (directory / name).read_text().split(old)
        (directory / name).write_text(before + new + after)
    return example.make_client(directory, example.store())


def bank_of(example: Example, edit: Edit | None = None) -> Bank:
    return Bank(example.store(), client_of(example, edit), example.is_transfer)


LIBPQ = Example(
    postgresql, clients.libpq, ("transfer.cc", "version = $3", "version >= $3"),
    ("transfer.cc", "transfer(argv[1],",
     'transfer(database().run("SELECT gen_random_uuid()").row[0],'), is_transfer=True)
PSQL = Example(postgresql, clients.psql, ("write.sql", " AND version = :'version'", ""),
               ("withdraw.sh", "operation=$1", "operation=$(cat /proc/sys/kernel/random/uuid)"))
SQLALCHEMY = (partial(clients.python, clients.with_sqlalchemy),
              ("with_sqlalchemy.py", ", version=account.version)", ")"))
DJANGO = (partial(clients.python, clients.with_django),
          ("with_django.py", ", version=account.version)", ")"))


class TheSchedules(unittest.TestCase):
    def check(self, example: Example) -> None:
        example.store()  # skips the whole test if the store is missing
        chosen = schedules.ONE_ROW | (schedules.TWO_ROWS if example.is_transfer else {})
        for name, schedule in chosen.items():
            with self.subTest(name), bank_of(example) as bank:
                schedule(bank)
        for edit, names in ((example.no_version, ["paused holder", "first write", "stale read"]),
                            (example.no_stable_id, ["delivered twice", "refusal is final"])):
            for name in names:
                with (self.subTest(name, control=edit), bank_of(example, edit) as bank,
                      self.assertRaisesRegex(Damage, "found")):
                    chosen[name](bank)

    def test_libpq(self) -> None:
        self.check(LIBPQ)

    def test_psql(self) -> None:
        self.check(PSQL)

    def test_sqlalchemy_on_postgresql(self) -> None:
        self.check(Example(postgresql, *SQLALCHEMY))

    def test_sqlalchemy_on_mariadb(self) -> None:
        self.check(Example(mariadb, *SQLALCHEMY))

    def test_django_on_postgresql(self) -> None:
        self.check(Example(postgresql, *DJANGO))

    def test_django_on_mariadb(self) -> None:
        self.check(Example(mariadb, *DJANGO))

    def test_django_with_a_database_router(self) -> None:
        router = SimpleNamespace(db_for_read=lambda *_, **__: "bank",
                                 db_for_write=lambda *_, **__: "bank")
        routed = partial(clients.python, partial(clients.with_django, alias="bank"))
        clients.set_up_django()
        with override_settings(DATABASE_ROUTERS=[router]):
            self.check(Example(postgresql, routed, DJANGO[1]))

    def test_sqlalchemy_on_mysql(self) -> None:
        self.check(Example(mysql, *SQLALCHEMY))

    def test_django_on_mysql(self) -> None:
        self.check(Example(mysql, *DJANGO))

    def test_redis(self) -> None:
        self.check(Example(redis, partial(clients.python, clients.with_redis),
                           ("write.lua", "(version or '0') ~= ARGV[4]", "false")))

    def test_s3(self) -> None:
        self.check(Example(seaweedfs, partial(clients.python, clients.with_s3),
                           ("with_s3.py", ", **account.condition", "")))

    def test_sqlalchemy_and_django_prevent_write_skew(self) -> None:
        # Each writer reads both rows, and changes only one.
        for store in postgresql(), mariadb():
            for example in clients.with_sqlalchemy, clients.with_django:
                with (self.subTest(example.__name__, store=store.url),
                      example(EXAMPLES, store)(store.port) as accounts):
                    store.clear()
                    first, second = ([accounts.read(7), accounts.read(9)] for _ in range(2))
                    first[1].balance = second[0].balance = -100
                    self.assertEqual(accounts.write(uuid4(), "paid", *first), "paid")
                    self.assertIsNone(accounts.write(uuid4(), "paid", *second))
                    self.assertEqual((store.balance(7), store.balance(9)), (0, -100))


class TheRealLock(unittest.TestCase):
    def setUp(self) -> None:
        self.nodes, directory = self.enterContext(run_sandbox("redlock", "-n", "3"))
        self.masters = Server.all_in(directory)

    def delete_lock(self) -> None:
        for master in self.masters:
            ask(master.port, "DEL", "redlock:account/7")

    def check_second_holders(self, lists: list[str], fault: Callable[[], None]) -> None:
        """Each client is stopped inside its critical section until all are inside."""
        control = LIBPQ.no_version, self.assertRaisesRegex(Damage, "account 7")
        for edit, verdict in (None, contextlib.nullcontext()), control:
            with bank_of(LIBPQ, edit) as bank:
                holders = [bank.stop_at(Order(10, nodes=nodes), bank.store.write, meanwhile=fault)
                           for nodes in lists]
                for trap, _ in holders:
                    trap.resume()
                with verdict:
                    bank.expect_balance(100 - 10 * len(lists), *(paid for _, paid in holders))

    def test_deleted_locks_give_second_holders_but_the_money_is_right(self) -> None:
        self.check_second_holders([self.nodes] * 6, self.delete_lock)

    def test_disjoint_node_lists_give_second_holders_but_the_money_is_right(self) -> None:
        others, _ = self.enterContext(run_sandbox("redlock", "-n", "3"))
        self.check_second_holders([self.nodes, others], lambda: None)

    def test_healthy_masters_make_the_second_client_wait(self) -> None:
        with bank_of(LIBPQ) as bank:
            trap, first = bank.stop_at_write(Order(1, nodes=self.nodes))
            second = bank.start(Order(10, nodes=self.nodes))
            status = ["sh", "-c", "redlock status account/7 || true"]
            wait_until(lambda: "waiting: 1" in output_of(status, 0, self.nodes), "it waits")
            bank.expect_balance(100)
            trap.resume()
            bank.expect_balance(89, first, second)

    def test_the_pages_python_program_pays_once(self) -> None:
        store, once = postgresql(), Order(60, nodes=self.nodes)
        store.clear()
        store.deposit(7, 100)
        told = [clients.page_program(store)(store.port, order)
                for order in (once, once, Order(60, nodes=self.nodes))]
        self.assertEqual((told, store.balance(7)), (["paid", "paid", "declined"], 40))


class AProgram(unittest.TestCase):
    def test_frozen_before_its_commit_it_loses_its_row_locks_and_pays_once(self) -> None:
        for example in LIBPQ, PSQL:
            with self.subTest(example.make_client.__name__), bank_of(example) as bank:
                trap, frozen = bank.stop_at_commit(Order(1))
                rival = bank.start(Order(10))
                wait_until(rival.done, "the idle transaction has timed out")
                trap.resume()
                bank.expect_balance(89, frozen, rival)

    def test_cut_off_from_its_database_it_lets_a_healthy_one_have_the_lock(self) -> None:
        store = postgresql()
        store.clear()
        store.deposit(7, 100)
        programs = [(client, private_nodes())
                    for client in (client_of(LIBPQ), client_of(PSQL), clients.page_program(store))]
        pool = self.enterContext(ThreadPoolExecutor())
        for client, nodes in programs:  # all at once, so that their limits run out together
            trap = self.enterContext(contextlib.closing(Trap(store.port, rb"FROM account")))
            pool.submit(client, trap.port, Order(1, nodes=nodes))
            wait_until(lambda t=trap: t.has_caught, "it reads under its lock")
        for number, (client, nodes) in enumerate(programs):
            with self.subTest(number):
                self.assertEqual(client(store.port, Order(1, nodes=nodes)), "paid")

    def test_each_lock_in_the_pages_and_the_examples_has_a_limit(self) -> None:
        files = "data.md", "fencing.md", "examples/fencing.cc", *EXAMPLES.glob("*.*")
        locks = [line for name in files for line in page(name).splitlines()
                 if re.search(r"locks\.(acquire|lock)\(|redlock run -", line)]
        self.assertTrue(locks)
        self.assertEqual([line for line in locks if not re.search("max.hold", line)], [])

    def test_it_rejects_bad_input_and_changes_nothing(self) -> None:
        for example in LIBPQ, PSQL, Example(postgresql, *SQLALCHEMY):
            for wrong, message in (
                ({"amount": -1}, "positive"), ({"amount": "1+1"}, "integer"),
                ({"operation": "it's"}, "(?i)uuid"), ({"source": 8}, "no such account|No row"),
                ({"source": "7 OR true"}, "integer|bigint"),
                *([({"target": 7}, "must differ")] if example.is_transfer else []),
            ):
                with self.subTest(example.no_version[0], **wrong), bank_of(example) as bank:
                    order = Order(**{"amount": 1, "nodes": private_nodes(), **wrong})
                    with self.assertRaisesRegex(Exception, message):
                        client_of(example)(bank.store.port, order)
                    bank.expect_balance(100)
