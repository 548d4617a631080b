"""The orders of events that every recipe must survive. None depends on how long a step takes."""

from collections.abc import Callable
from functools import partial

from bank import Bank, Client, Order, expect
from stores import Store
from support.live import wait_until


def overlap(first_fence: int, second_fence: int, bank: Bank) -> None:
    trap, late = bank.stop_at_write(Order(1, fence=first_fence))
    bank.pay(Order(10, fence=second_fence))
    trap.resume()
    bank.expect_balance(89, late)


def stale_read(amount: int, bank: Bank) -> None:
    """The read misses a deposit although no later holder exists, as with a cache or a replica."""
    before = bank.store.balance(7)
    trap, late = bank.stop_at_write(Order(amount))
    bank.deposit(7, 100)
    trap.resume()
    bank.expect_balance(before + 100 - amount, late)


def first_write(bank: Bank) -> None:
    bank.clear()  # The hash or object does not exist, and a row has its first version.
    stale_read(1, bank)


def delivered_twice(bank: Bank) -> None:
    order = Order(60)
    bank.pay(order)
    bank.pay(order)
    bank.expect_balance(40)


def refusal_is_final(bank: Bank) -> None:
    order = Order(150)
    bank.pay(order, "declined")
    bank.deposit(7, 100)
    bank.pay(order, "declined")
    bank.expect_balance(200)


def crowd(bank: Bank) -> None:
    """Eight payments of 20 are each made twice, and all read before any writes. Five fit."""
    orders = [Order(20) for _ in range(8)]
    stopped = [bank.stop_at_write(order) for order in orders * 2]
    for trap, _ in stopped:
        trap.resume()
    told = [payment.result() for _, payment in stopped]
    expect("the outcomes of the second copies", told[8:], told[:8])
    expect("the outcomes", sorted(told[:8]), ["declined"] * 3 + ["paid"] * 5)
    bank.expect_balance(0)


def lost_reply(between: int, bank: Bank) -> None:
    trap, payment = bank.stop_at_commit(Order(1))
    trap.deliver()
    bank.expect_balance(99)
    if between:
        bank.pay(Order(between))
    trap.disconnect_client()
    bank.expect_balance(99 - between, payment)


def lost_request(bank: Bank) -> None:
    trap, payment = bank.stop_at_commit(Order(1))
    trap.drop()
    bank.expect_balance(90, bank.start(Order(10)))
    trap.disconnect_client()
    bank.expect_balance(89, payment)


def late_first_copy(bank: Bank) -> None:
    """The first commit arrives after its retry and the next payment, or once both wait for it."""
    trap, payment = bank.stop_at_commit(Order(1))
    trap.disconnect_client()
    wait_until(lambda: payment.done() or bank.store.blocked(), "the retry has arrived")
    other = bank.start(Order(10))
    wait_until(lambda: other.done() or bank.store.blocked() > 1, "the next payment has arrived")
    trap.deliver()
    bank.expect_balance(89, payment, other)


def stale_target(bank: Bank) -> None:
    trap, late = bank.stop_at_write(Order(1))
    bank.deposit(9, 10)
    trap.resume()
    bank.expect_balance(99, late)


def opposite_transfers(bank: Bank) -> None:
    bank.deposit(9, 100)
    trap, late = bank.stop_at_write(Order(1, source=9, target=7))
    bank.pay(Order(10))
    trap.resume()
    bank.expect_balance(91, late)


def row_order(bank: Bank) -> None:
    """A transfer that waits for the lower row must not hold the higher one."""
    bank.deposit(9, 100)
    with bank.store.connect(bank.store.port) as rival:
        rival.cursor().execute("BEGIN")
        rival.cursor().execute("SELECT id FROM account WHERE id = 7 FOR UPDATE")
        payment = bank.start(Order(1, source=9, target=7))
        wait_until(lambda: payment.done() or bank.store.blocked(), "the transfer waits")
        free = bank.store.query("SELECT id FROM account FOR UPDATE SKIP LOCKED")
    expect("the unlocked rows", free, [(9,)])
    bank.expect_balance(101, payment)


ONE_ROW = {
    "paused holder": partial(overlap, 2, 3),
    "equal fences": partial(overlap, 2, 2),
    "falling fence": partial(overlap, 3, 2),
    "first write": first_write,
    "stale read": partial(stale_read, 1),
    "stale refusal": partial(stale_read, 150),
    "delivered twice": delivered_twice,
    "refusal is final": refusal_is_final,
    "crowd": crowd,
    "lost reply": partial(lost_reply, 0),
    "lost reply, writer between": partial(lost_reply, 10),
    "lost request, writer between": lost_request,
    "late first copy": late_first_copy,
}
TWO_ROWS = {
    "stale target": stale_target,
    "opposite transfers": opposite_transfers,
    "row order": row_order,
}


def run(schedule: Callable[[Bank], None], store: Store, client: Client, is_transfer: bool) -> None:
    with Bank(store, client, is_transfer) as bank:
        schedule(bank)
