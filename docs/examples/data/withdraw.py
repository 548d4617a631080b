"""Withdraws money once, by the recipe of docs/data.md. Each with_*.py file has a store for it."""

from contextlib import AbstractContextManager
from typing import Any, Protocol
from uuid import UUID


class Store(Protocol):
    def read(self, account_id: int, /) -> Any:  # noqa: ANN401 (each store has its own type)
        """Returns an object with the account's `balance`, which remembers its version."""

    def write(self, operation_id: UUID, outcome: str, account: Any, /) -> str | None:  # noqa: ANN401
        """Returns the recorded outcome, or None if the caller must read again."""


def withdraw(lock: AbstractContextManager[object], store: Store, operation_id: UUID,
             account_id: int, amount: int) -> str:
    """Returns "paid" or "declined".

    Give the lock a max_hold, or a worker whose store falls silent blocks all others for ever.

    After an exception of the lock or the store, or a TimeoutError, the outcome is unknown. Call
    again with the SAME operation_id.
    """
    if not isinstance(operation_id, UUID):
        raise TypeError(f"the operation ID must be a UUID, but is {operation_id!r}")
    if not isinstance(amount, int) or amount <= 0:
        raise ValueError(f"the amount must be a positive integer, but is {amount!r}")
    for _ in range(10):
        with lock:  # The lock only saves retries. The store keeps the data right.
            account = store.read(account_id)
            # Slow work goes here. It may run again, so it must have no outside effects.
            outcome = "declined"
            if account.balance >= amount:
                account.balance -= amount
                outcome = "paid"
            # Write a refusal too: only the write shows that the read was current.
            if recorded := store.write(operation_id, outcome, account):
                return recorded  # not `outcome`, since an earlier attempt may have decided
    raise TimeoutError(f"the outcome of {operation_id} is still unknown")
