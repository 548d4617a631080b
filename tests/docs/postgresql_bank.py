#!/usr/bin/python3
"""postgresql_bank.py LIBREDLOCK_C ORDER: makes one transfer by the recipe of docs/fencing.md.

ORDER is a Transfer as JSON. The program prints the outcome. It never asks whether it still holds
the lock, like a holder that has paused right after that check.
"""

import contextlib
import ctypes
import json
import os
import re
import signal
import sys
from collections.abc import Iterator
from typing import Any, NamedTuple

import psycopg
from manual import PATIENCE, page


def statements_of(title: str) -> list[str]:
    """The statements of the page's SQL block whose first comment begins with `title`."""
    (block,) = re.findall(rf"```sql\n-- {title}\b.*?\n(.*?)```", page("fencing.md"), re.S)
    return [" ".join(statement.split()) for statement in block.split(";")[:-1]]


def execute(db: psycopg.Connection, statement: str, **values: object) -> psycopg.Cursor:
    return db.execute(re.sub(r":(\w+)", r"%(\1)s", statement), values)


class Transfer(NamedTuple):
    name: str  # the transfer's ID, which is also its lock's label and its session's name
    low: int
    high: int
    amount: int  # moves from `low` to `high`
    statements: list[str]  # those of both transactions
    freeze_before: int | None = None  # the index of a statement
    ttl_ms: int = 10_000


@contextlib.contextmanager
def fenced_lease(library: str, names: list[str], label: str, ttl_ms: int) -> Iterator[int]:
    """Yields the fence. The lease's threads are in this process, so they freeze with it."""
    c = ctypes.CDLL(library)
    c.redlock_lease_fence.restype = ctypes.c_uint64
    size = ctypes.c_size_t

    def call(function: str, *arguments: object) -> None:
        message = ctypes.c_char_p()
        if getattr(c, f"redlock_{function}")(*arguments, ctypes.byref(message)) != 0:
            raise RuntimeError(message.value)

    manager, options, lease = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_void_p()
    call("manager_new", None, ctypes.byref(manager))
    call("options_new", ctypes.byref(options))
    for option, value in (b"fenced", 1), (b"ttl_ms", ttl_ms), (b"wait_ms", PATIENCE * 1000):
        call("options_set_int", options, option, ctypes.c_int64(value))
    call("options_set_text", options, b"label", label.encode(), size(len(label)))
    texts = (ctypes.c_char_p * len(names))(*(name.encode() for name in names))
    lengths = (size * len(names))(*map(len, names))
    call("acquire_set", manager, texts, lengths, size(len(names)), options, None,
         ctypes.byref(lease))
    try:
        yield c.redlock_lease_fence(lease)
    finally:
        c.redlock_lease_free(lease)
        c.redlock_options_free(options)
        c.redlock_manager_free(manager)


def make(transfer: Transfer, db: psycopg.Connection, fence: int) -> str:
    values: dict[str, Any] = {
        "transfer": transfer.name, "low": transfer.low, "high": transfer.high, "fence": fence}
    for index, statement in enumerate(transfer.statements):
        if index == transfer.freeze_before:
            os.kill(os.getpid(), signal.SIGSTOP)
        result = execute(db, statement, **values)
        if statement.startswith("UPDATE") and result.rowcount != 1:
            db.execute("ROLLBACK")
            return "rejected"
        if statement.endswith("RETURNING balance"):
            side, sign = ("low", -1) if ":low" in statement else ("high", 1)
            values[f"{side}_balance"] = result.fetchone()[0] + sign * transfer.amount
        elif statement.endswith("is_done"):
            (values["is_done"],) = result.fetchone()
        elif statement == "COMMIT" and values["is_done"]:
            return "done before"
    return "done"


def main(library: str, order: str) -> str:
    transfer = Transfer(*json.loads(order))
    names = [f"account/{transfer.low}", f"account/{transfer.high}"]
    db = psycopg.connect(autocommit=True, application_name=transfer.name)
    with (contextlib.closing(db),
          fenced_lease(library, names, transfer.name, transfer.ttl_ms) as fence):
        try:
            return make(transfer, db, fence)
        except psycopg.Error as error:
            return "disconnected" if db.closed else type(error).__name__


if __name__ == "__main__":
    print(main(*sys.argv[1:]))
