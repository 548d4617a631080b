"""Takes the SQL from docs/data.md and docs/fencing.md, and runs it as their text says."""

import contextlib
import re
from collections.abc import Callable, Sequence

import psycopg
import pymysql
from bank import Client, Order
from stores import Connection, SqlStore
from support.manual import page


def statements_of(name: str, title: str) -> list[str]:
    """The statements of the page's SQL block whose first comment begins with `title`."""
    (block,) = re.findall(rf"```sql\n-- {title}\b.*?\n(.*?)```", page(name), re.S)
    return [" ".join(statement.split()) for statement in block.split(";")[:-1]]


(READ,), (REPORT,) = statements_of("data.md", "Read"), statements_of("data.md", "Report")
WRITE_ONE, WRITE_TWO = statements_of("data.md", "Write one"), statements_of("data.md", "Write two")
CLAIM, WRITE_BOTH = statements_of("fencing.md", "Claim"), statements_of("fencing.md", "Write with")
MARIADB_TIMEOUT, MYSQL_TIMEOUT, MYSQL_RESET = re.findall("`(SET SESSION .*?)`", page("data.md"))


def changed(statements: list[str], pattern: str, replacement: str) -> list[str]:
    result = [re.sub(pattern, replacement, statement) for statement in statements]
    assert result != statements, f"the recipe has no {pattern}"
    return [statement for statement in result if statement]


def _is_mysql(db: Connection) -> bool:
    return isinstance(db, pymysql.Connection) and "MariaDB" not in db.get_server_info()


def execute(db: Connection, statement: str,
            **values: object) -> psycopg.Cursor | pymysql.cursors.Cursor:
    if isinstance(db, pymysql.Connection):
        statement = statement.removesuffix("ON CONFLICT (id) DO NOTHING")
        timeout = MYSQL_TIMEOUT if _is_mysql(db) else MARIADB_TIMEOUT
        statement = re.sub("SET LOCAL.*", timeout, statement)
    if _is_mysql(db) and "operation" in values:
        values["operation"] = values["operation"].hex
    cursor = db.cursor()
    cursor.execute(re.sub(r":(\w+)", r"%(\1)s", statement), values)
    return cursor


def write(db: Connection, statements: Sequence[str], **values: object) -> bool:
    """Rolls back and returns false as soon as an INSERT or UPDATE affects no row."""
    for statement in statements:
        try:
            rows = execute(db, statement, **values).rowcount
        except pymysql.IntegrityError:
            rows = 0
        if rows == 0 and statement.startswith(("INSERT", "UPDATE")):
            db.rollback()
            return False
    return True


def attempt(db: Connection, statements: list[str], order: Order,
            work: Callable[[], None] = lambda: None, report: str = REPORT) -> str | None:
    """Reads, decides, writes and reports. It is a transfer if the statements have two rows."""
    balance, version = execute(db, READ, id=order.source).fetchone()
    moved = order.amount if balance >= order.amount else 0
    values = {"id": order.source, "balance": balance - moved, "version": version}
    if any(":high" in statement for statement in statements):
        other, its_version = execute(db, READ, id=order.target).fetchone()
        rows = sorted([tuple(values.values()), (order.target, other + moved, its_version)])
        for side, row in zip(("low", "high"), rows, strict=True):
            values |= zip((side, f"{side}_balance", f"{side}_version"), row, strict=True)
    work()
    write(db, statements, operation=order.operation, outcome="paid" if moved else "declined",
          fence=order.fence, **values)
    if _is_mysql(db):
        execute(db, MYSQL_RESET)
    recorded = execute(db, report, operation=order.operation).fetchone()
    return recorded[0] if recorded else None


def client_of(store: SqlStore, statements: list[str], report: str = REPORT) -> Client:
    """The client first claims the row if the statements check a fence.

    After a warning of PostgreSQL, it reports no outcome.
    """
    claim = CLAIM if any(":fence" in statement for statement in statements) else []

    def client(port: int, order: Order) -> str | None:
        with contextlib.closing(store.connect(port)) as db:
            notices = []
            if isinstance(db, psycopg.Connection):
                db.add_notice_handler(lambda notice: notices.append(notice.severity_nonlocalized))
            is_claimed = write(db, claim, id=order.source, fence=order.fence)
            outcome = attempt(db, statements, order, report=report) if is_claimed else None
            return None if "WARNING" in notices else outcome
    return client
