#!/usr/bin/python3
"""postgresql_test.py REDLOCK LIBREDLOCK_C [TEST…]: runs the PostgreSQL recipe of docs/fencing.md.

It takes the statements from the page, and starts a server and three masters of its own. Each holder
is a process that SIGSTOP freezes. A control removes one part of the recipe, and expects the damage
that the page describes. The interpreter is the system's, because that one sees python3-psycopg.
"""

import contextlib
import itertools
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Iterator
from pathlib import Path

import psycopg
from manual import PATIENCE, blocks_of, page
from postgresql_bank import Transfer, execute, fenced_lease, statements_of

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from live import wait_until
from sandboxes import run_sandbox

if len(sys.argv) < 3:
    sys.exit(__doc__)
TOOL, LIBRARY = (str(Path(path).resolve()) for path in sys.argv[1:3])

CLAIM, WRITE = statements_of("Claim"), statements_of("Write")
RECIPE = CLAIM + WRITE
ADD_COLUMNS, *LEADER = statements_of("A second lock")
(CREATE_OR_CLAIM,) = statements_of("Create or claim")
TIMEOUT = int(re.findall(r"idle_in_transaction_session_timeout = '(\d+)s'", " ".join(RECIPE))[0])

# Places to freeze, as the index of the next statement.
BEFORE_WRITE = len(CLAIM)
AFTER_FIRST_WRITE = BEFORE_WRITE + 1 + [s.split()[0] for s in WRITE].index("UPDATE")
BEFORE_COMMIT = len(RECIPE) - 1

BRIEF_TTL_MS = 2000  # ends a lease well before its transaction times out
ACCOUNTS = itertools.count(1)


@contextlib.contextmanager
def postgresql() -> Iterator[str]:
    """Yields the directory of a new server's socket. The server has no TCP port."""
    programs = max(Path("/usr/lib/postgresql").glob("*/bin/initdb"),
                   key=lambda path: int(path.parts[-3])).parent
    with tempfile.TemporaryDirectory() as directory:
        how = {"cwd": directory, "stdout": subprocess.DEVNULL}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root.
            shutil.chown(directory, "postgres")
            how |= {"user": "postgres", "group": "postgres", "extra_groups": []}
        subprocess.run([programs / "initdb", "--no-sync", "--no-locale", "--encoding=UTF8",
                        "--auth=trust", "--username=bank", "data"], check=True, **how)
        with subprocess.Popen([programs / "postgres", "-D", "data", "-k", directory, "-h", "",
                               "-c", "log_min_messages=panic"], **how) as server:
            try:
                is_ready = [programs / "pg_isready", "-q", "-h", directory]
                wait_until(lambda: subprocess.call(is_ready) == 0, "PostgreSQL has started")
                yield directory
            finally:
                server.send_signal(signal.SIGINT)


class Bank(unittest.TestCase):
    def setUp(self) -> None:
        self.db = self.enterContext(psycopg.connect(autocommit=True))
        self.db.execute("DROP TABLE IF EXISTS account, transfer")
        for statement in statements_of("Tables"):
            self.db.execute(statement)

    def column(self, query: str, **values: object) -> list[object]:
        return [row[0] for row in execute(self.db, query, **values)]

    def new_transfer(self, statements: list[str] = RECIPE, **more: int) -> Transfer:
        """Returns a transfer of 10 between two new accounts, which have 100 each."""
        low, high = next(ACCOUNTS), next(ACCOUNTS)
        execute(self.db, "INSERT INTO account (id, balance) VALUES (:low, 100), (:high, 100)",
                low=low, high=high)
        return Transfer(f"first-{low}", low, high, 10, statements, **more)

    def balances(self, transfer: Transfer) -> list[object]:
        return self.column("SELECT balance FROM account WHERE id IN (:low, :high) ORDER BY id",
                           low=transfer.low, high=transfer.high)

    def start(self, transfer: Transfer) -> subprocess.Popen[str]:
        """Starts a holder. If it is to freeze, this returns once it has."""
        command = [Path(__file__).with_name("postgresql_bank.py"), LIBRARY, json.dumps(transfer)]
        holder = self.enterContext(subprocess.Popen(command, stdout=subprocess.PIPE, text=True))
        self.addCleanup(holder.kill)
        if transfer.freeze_before is not None:
            self.assertTrue(os.WIFSTOPPED(os.waitpid(holder.pid, os.WUNTRACED)[1]))
        return holder

    def outcome(self, holder: subprocess.Popen[str]) -> str:
        """Thaws the holder if it is frozen, and waits for its end."""
        holder.send_signal(signal.SIGCONT)
        return holder.communicate(timeout=PATIENCE)[0].strip()

    def blockers(self, name: str) -> list[object]:
        """The sessions whose row locks block the session `name`, with their states."""
        return self.column("""
            SELECT b.application_name || ' ' || b.state FROM pg_stat_activity a, pg_stat_activity b
            WHERE a.application_name = :name AND b.pid = ANY (pg_blocking_pids(a.pid))""",
            name=name)

    def await_block(self, transfer: Transfer) -> None:
        wait_until(lambda: self.blockers(transfer.name), f"{transfer.name} waits for a row")


def rival_of(transfer: Transfer) -> Transfer:
    """Returns a transfer of 1 between the same accounts."""
    return Transfer(f"rival-{transfer.low}", transfer.low, transfer.high, 1, transfer.statements)


def retry_of(transfer: Transfer) -> Transfer:
    return Transfer(*transfer[:5])


def changed(statements: list[str], pattern: str, replacement: str) -> list[str]:
    result = [re.sub(pattern, replacement, statement) for statement in statements]
    assert result != statements, f"the recipe has no {pattern}"
    return [statement for statement in result if statement]


class AFrozenHolder(Bank):
    def test_at_any_statement_it_stalls_nobody_and_loses_no_money(self) -> None:
        transfers = [self.new_transfer(freeze_before=index) for index in range(len(RECIPE))]
        frozen = [self.start(transfer) for transfer in transfers]
        since = time.monotonic()
        rivals = [self.start(rival_of(transfer)) for transfer in transfers]
        self.assertEqual({self.outcome(rival) for rival in rivals}, {"done"})
        self.assertLess(time.monotonic() - since, 3 * TIMEOUT)
        # A transaction has its timeout from its third statement on.
        is_timed = [index >= 2 for part in (CLAIM, WRITE) for index in range(len(part))]
        sessions = "SELECT pid FROM pg_stat_activity WHERE application_name ~ '^first'"
        wait_until(lambda: len(self.column(sessions)) == is_timed.count(False), "they time out")
        for transfer, holder, timed in zip(transfers, frozen, is_timed, strict=True):
            with self.subTest(before=transfer.freeze_before):
                self.assertEqual(self.outcome(holder), "disconnected" if timed else "rejected")
                self.assertEqual(self.balances(transfer), [99, 101])
                self.assertEqual(self.outcome(self.start(retry_of(transfer))), "done")
                self.assertEqual(self.balances(transfer), [89, 111])

    def overlap_with_one_row(self, statements: list[str]) -> tuple[str, list[object]]:
        """A rival moves money out of the higher account. Returns the late outcome and all rows."""
        late = self.new_transfer(statements, freeze_before=BEFORE_WRITE, ttl_ms=BRIEF_TTL_MS)
        holder = self.start(late)
        other = self.new_transfer(statements)
        self.assertEqual(self.outcome(self.start(other._replace(low=late.high))), "done")
        return self.outcome(holder), self.balances(late) + self.balances(other)

    def test_one_rejected_row_rolls_back_its_whole_write(self) -> None:
        self.assertEqual(self.overlap_with_one_row(RECIPE), ("rejected", [100, 90, 100, 110]))
        self.assertEqual(len(self.column("SELECT id FROM transfer")), 1)

    def test_control_without_the_fence_check_it_creates_money(self) -> None:
        unchecked = changed(RECIPE, " AND fence = :fence", "")
        self.assertEqual(self.overlap_with_one_row(unchecked), ("done", [90, 110, 100, 110]))

    def write_between_read_and_write(self, statements: list[str]) -> tuple[str, list[object]]:
        """The late write comes after a rival's read. Returns its outcome and the final rows."""
        late = self.new_transfer(statements, freeze_before=BEFORE_WRITE, ttl_ms=BRIEF_TTL_MS)
        holder = self.start(late)
        rival = self.start(rival_of(late)._replace(freeze_before=BEFORE_WRITE))
        outcome = self.outcome(holder)
        self.assertEqual(self.outcome(rival), "done")
        return outcome, self.balances(late)

    def test_it_cannot_write_after_a_rivals_read(self) -> None:
        self.assertEqual(self.write_between_read_and_write(RECIPE), ("rejected", [99, 101]))

    def test_control_without_the_claim_its_committed_transfer_is_overwritten(self) -> None:
        only_reads = changed(CLAIM, "SET fence = :fence", "SET fence = fence")
        stores = changed(WRITE, "SET (.*) AND fence = :fence.*",
                         r"SET fence = :fence, \1 AND fence <= :fence")
        result = self.write_between_read_and_write(only_reads + stores)
        self.assertEqual(result, ("done", [99, 101]))

    def test_control_without_the_timeout_it_stalls_a_rival_that_gets_the_blame(self) -> None:
        late = self.new_transfer(changed(RECIPE, "SET LOCAL.*", ""), freeze_before=2)
        holder, victim = self.start(late), rival_of(late)
        rival = self.start(victim)
        self.await_block(victim)
        with self.assertRaises(subprocess.TimeoutExpired):
            rival.wait(3 * TIMEOUT)
        self.assertEqual(self.blockers(victim.name), [f"{late.name} idle in transaction"])
        listed = subprocess.check_output([TOOL, "list"], text=True)
        self.assertIn(victim.name, listed)
        self.assertNotIn(late.name, listed)
        holder.kill()
        self.assertEqual(self.outcome(rival), "done")

    def test_a_retry_waits_for_its_open_commit_and_does_not_pay_twice(self) -> None:
        for level, first in (("READ COMMITTED", "done before"),
                             ("REPEATABLE READ", "SerializationFailure"),
                             ("SERIALIZABLE", "SerializationFailure")):
            with self.subTest(level):
                statements = changed(RECIPE, "BEGIN", f"BEGIN ISOLATION LEVEL {level}")
                late = self.new_transfer(
                    statements, freeze_before=BEFORE_COMMIT, ttl_ms=BRIEF_TTL_MS)
                holder, retry = self.start(late), self.start(retry_of(late))
                self.await_block(late)
                self.assertEqual((self.outcome(holder), self.outcome(retry)), ("done", first))
                self.assertEqual(self.outcome(self.start(retry_of(late))), "done before")
                self.assertEqual(self.balances(late), [90, 110])

    def thaw_beside_a_rival(self, statements: list[str]) -> list[str]:
        """Thaws a holder that has written one row, once a rival with `statements` waits for it."""
        late = self.new_transfer(freeze_before=AFTER_FIRST_WRITE, ttl_ms=BRIEF_TTL_MS)
        holder, other = self.start(late), rival_of(late)._replace(statements=statements)
        rival = self.start(other)
        self.await_block(other)
        return sorted([self.outcome(holder), self.outcome(rival)])

    def test_a_rival_reads_what_it_commits_before_the_timeout(self) -> None:
        self.assertEqual(self.thaw_beside_a_rival(RECIPE), ["done", "done"])
        self.assertEqual(self.column("SELECT balance FROM account ORDER BY id"), [89, 111])

    def test_control_with_another_order_of_rows_it_deadlocks_with_a_rival(self) -> None:
        descending = changed(CLAIM, ":(low|high)", lambda m: ":low" if m[1] == "high" else ":high")
        self.assertEqual(self.thaw_beside_a_rival(descending + WRITE), ["DeadlockDetected", "done"])


class ARow(Bank):
    def test_the_fence_0_is_rejected_by_every_statement(self) -> None:
        row = self.new_transfer().low
        self.db.execute(ADD_COLUMNS)
        values = {"id": row, "low": row, "high": row, "fence": 0, "term": 0, "next_run": 1,
                  "low_balance": 1, "high_balance": 1}
        updates = [statement for statement in RECIPE + LEADER if statement.startswith("UPDATE")]
        matched = [execute(self.db, statement, **values).rowcount for statement in updates]
        self.assertEqual(matched, [0] * 6)

    def test_a_missing_one_stops_the_transfer(self) -> None:
        transfer = self.new_transfer()._replace(high=next(ACCOUNTS))
        self.assertEqual(self.outcome(self.start(transfer)), "rejected")
        self.assertEqual(self.balances(transfer), [100])

    def test_a_missing_one_is_created_with_its_fence(self) -> None:
        earlier, later = 2**53 - 2, 2**53 - 1
        for fence, balances in (0, []), (earlier, [0]), (later, [0]), (later, [0]), (earlier, []):
            self.assertEqual(self.column(CREATE_OR_CLAIM, id=7, fence=fence), balances, fence)
        self.assertEqual(self.column("SELECT fence FROM account"), [later])

    def lead_around_a_transfer(self, statements: list[str]) -> list[int]:
        """Returns the rows that a leader matches before a transfer, and then after it."""
        self.db.execute(ADD_COLUMNS)
        transfer = self.new_transfer()
        with fenced_lease(LIBRARY, ["scheduler"], "leader", 10_000) as term:
            def lead() -> list[int]:
                return [execute(self.db, statement, id=transfer.low, term=term, next_run=1).rowcount
                        for statement in statements]
            before = lead()
            self.assertEqual(self.outcome(self.start(transfer)), "done")
            return before + lead()

    def test_with_a_column_for_each_lock_it_accepts_the_leader_but_no_earlier_one(self) -> None:
        self.assertEqual(self.lead_around_a_transfer(LEADER), [1, 1, 1, 1])
        row, term = self.db.execute("SELECT id, term FROM account WHERE term > 0").fetchone()
        for statement in LEADER:
            late = execute(self.db, statement, id=row, term=term - 1, next_run=2)
            self.assertEqual(late.rowcount, 0)

    def test_control_with_one_column_for_two_locks_it_rejects_the_leader(self) -> None:
        one_column = changed(LEADER, "(?<!:)term", "fence")
        self.assertEqual(self.lead_around_a_transfer(one_column), [1, 1, 0, 0])

    def test_the_shell_script_fails_without_a_fence_or_with_an_outdated_one(self) -> None:
        (command,) = blocks_of("fencing.md")["A shell script"]
        scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))
        (script,) = re.findall(r"```sql\n(\\set.*?)```", page("fencing.md"), re.S)
        (scratch / "write.sql").write_text(script, encoding="utf-8")
        self.db.execute("INSERT INTO account (id) VALUES (7)")

        def succeeds(line: str) -> bool:
            line = line.replace("redlock run", f"{TOOL} run --wait 1m")
            done = subprocess.run(line, shell=True, cwd=scratch, capture_output=True)
            return done.returncode == 0

        self.assertTrue(succeeds(command))
        self.assertFalse(succeeds(command.replace("--fence ", "")))
        self.db.execute(f"UPDATE account SET fence = {2**53 - 1}")
        self.assertFalse(succeeds(command))
        self.assertEqual(self.column("SELECT balance FROM account"), [100])


# Variables such as PGSERVICE or PGHOSTADDR could lead to somebody's real database.
for variable in [name for name in os.environ if name.startswith("PG")]:
    del os.environ[variable]
with run_sandbox(TOOL, "-n", "3") as (nodes, _), postgresql() as socket_directory:
    os.environ |= {"REDLOCK_NODES": nodes, "PGHOST": socket_directory, "PGUSER": "bank",
                   "PGDATABASE": "postgres"}
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
