"""The steps that schedules are made of: payments, stopped clients, and checks of the money."""

import contextlib
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from uuid import UUID, uuid4

from stores import Store, private_nodes
from support.live import wait_until
from trap import Trap

NEWEST_FENCE = 9
MAX_CALLS = 20


@dataclass(frozen=True)
class Order:
    amount: int
    operation: UUID = field(default_factory=uuid4)
    source: int = 7
    target: int = 9  # only for transfers
    fence: int = NEWEST_FENCE  # only for recipes that check one
    nodes: str = ""  # by default, the lock admits everybody


# Takes the store's port. Returns the outcome; None or an exception means that it is unknown.
Client = Callable[[int, Order], str | None]


class Damage(AssertionError):
    """A balance or an outcome is wrong. A control must fail with this, and not just crash."""


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Damage(f"{what}: found {found!r}, expected {wanted!r}")


class Bank(contextlib.ExitStack):
    """Starts with 100 in account 7, and nothing in account 9. Use it from one thread."""

    def __init__(self, store: Store, client: Client, is_transfer: bool) -> None:
        super().__init__()
        self.store, self._client, self._is_transfer = store, client, is_transfer
        self._pool = self.enter_context(ThreadPoolExecutor(16))
        self.clear()
        self.deposit(7, 100)

    def clear(self) -> None:
        self.store.clear()
        self._total = 0

    def deposit(self, account: int, amount: int) -> None:
        self.store.deposit(account, amount)
        self._total += amount

    def _settle(self, port: int, order: Order) -> str:
        last_error = None
        for _ in range(MAX_CALLS):
            try:
                if outcome := self._client(port, order):
                    return outcome
            except Exception as error:
                last_error = error
            order = replace(order, fence=NEWEST_FENCE)
        raise AssertionError(f"no outcome after {MAX_CALLS} calls: {last_error}") from last_error

    def start(self, order: Order, port: int = 0) -> Future[str]:
        """Calls the client in the background until it knows the outcome."""
        order = replace(order, nodes=order.nodes or private_nodes())
        return self._pool.submit(self._settle, port or self.store.port, order)

    def pay(self, order: Order, outcome: str = "paid") -> None:
        expect("the outcome", self.start(order).result(), outcome)

    def stop_at(self, order: Order, *patterns: bytes,
                meanwhile: Callable[[], None] = lambda: None) -> tuple[Trap, Future[str]]:
        trap = self.enter_context(contextlib.closing(Trap(self.store.port, *patterns)))
        payment = self.start(order, trap.port)
        wait_until(lambda: trap.has_caught or payment.done() or meanwhile(), "the client writes")
        if not trap.has_caught:
            raise Damage(f"the client reported {payment.result()!r} without committing a write")
        return trap, payment

    def stop_at_write(self, order: Order) -> tuple[Trap, Future[str]]:
        return self.stop_at(order, self.store.write)

    def stop_at_commit(self, order: Order) -> tuple[Trap, Future[str]]:
        return self.stop_at(order, self.store.write, self.store.commit)

    def expect_balance(self, balance: int, *paid: Future[str]) -> None:
        """Waits for the payments, and then checks account 7. A transfer must also keep the sum."""
        for payment in paid:
            expect("the outcome", payment.result(), "paid")
        expect("account 7", self.store.balance(7), balance)
        if self._is_transfer:
            expect("account 9", self.store.balance(9), self._total - balance)
