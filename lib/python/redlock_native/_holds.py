"""Keeps each grant until it is released or its caller ends, and refuses a wait for oneself.

A caller is a task, a greenlet or a thread.
"""

import asyncio
from contextvars import ContextVar
from typing import Any, NamedTuple
from weakref import ref

from . import _background
from ._callers import current_worker
from ._errors import WouldDeadlock
from ._native import Grant


class Claim(NamedTuple):
    """What a lock asks for."""

    names: dict[bytes, bytes]  # by a key that includes the nodes and the prefix
    ttl: float
    is_shared: bool
    permits: int
    owner: bytes
    is_renewed: bool
    is_endless: bool  # of its wait
    is_mutex: bool = False


class Hold:
    """A grant, and who asked for it. It keeps no caller, lock or lease alive."""

    lock: ref[Any] | None = None  # only if the release() of that Lock or Mutex looks for this hold

    def __init__(self, grant: Grant, claim: Claim, caller: ref[Any]) -> None:
        self.grant, self.claim, self.caller = grant, claim, caller

    def keep(self) -> None:
        """Has the caller refer to the grant, whose destructor would release it."""
        if (caller := self.caller()) is None:
            return
        holds = getattr(caller, "_redlock_holds", None) or _give_holds_to(caller)
        if len(holds.all) + len(holds.by_key) > holds.limit:
            holds.tidy()
        holds.all[self] = None
        for key in self.claim.names:
            holds.by_key.setdefault(key, {})[self] = None
        if holds.is_of_greenlet:  # whose object may outlive it
            _greenlets.add(self.caller)
            _background.repeat(_end_holds_of_dead_greenlets)

    def forget(self) -> None:
        if holds := getattr(self.caller(), "_redlock_holds", None):
            holds.all.pop(self, None)
            for key in self.claim.names:
                if same := holds.by_key.get(key):
                    same.pop(self, None)

    def outlive_caller(self) -> None:
        """The lock stays held while anything else refers to the grant."""

    def needs_caller(self) -> bool:
        """True if only the caller can release it, so that the caller must not wait for it."""
        return True


class _Holds:
    """The holds of one caller, which owns this object. Any thread may remove one."""

    is_of_greenlet = False

    def __init__(self) -> None:
        self.all: dict[Hold, None] = {}  # oldest first
        self.by_key: dict[bytes, dict[Hold, None]] = {}  # with empty ones, until tidy()
        self.limit = 16

    def end(self) -> None:
        self.by_key = {}
        while self.all:
            self.all.popitem()[0].outlive_caller()

    def tidy(self) -> None:
        """Forgets ended holds, except each lock's newest, whose release() must report the loss."""
        locks = set()
        for hold in reversed(self.all.copy()):
            if not hold.grant.is_held():
                if not hold.lock or hold.lock() is None or id(hold.lock) in locks:
                    hold.forget()
                locks.add(id(hold.lock))
        self.by_key = {key: same for key, same in self.by_key.copy().items() if same}
        self.limit = 16 + 2 * (len(self.all) + len(self.by_key))


class _WorkersHolds(_Holds):
    """A task's have no finalizer, which would swallow the exception of a signal handler."""

    def __del__(self) -> None:
        if hasattr(self, "all"):  # A signal handler may have interrupted __init__().
            self.end()


def _give_holds_to(caller: Any) -> _Holds:  # noqa: ANN401
    is_task = isinstance(caller, asyncio.Task)
    holds = _Holds() if is_task else _WorkersHolds()
    holds.is_of_greenlet = hasattr(caller, "dead")
    caller._redlock_holds = holds
    if is_task:
        caller.add_done_callback(_end_holds)
    return holds


_greenlets: set[ref[Any]] = set()  # those with holds


def _end_holds(caller: Any) -> None:  # noqa: ANN401
    caller._redlock_holds.end()


def _end_holds_of_dead_greenlets() -> bool:
    for weak in _greenlets.copy():
        _greenlets.discard(weak)  # first, so that a keep() in the meantime is not lost
        if (greenlet := weak()) is None:
            continue
        if greenlet.dead:
            _end_holds(greenlet)
        elif greenlet._redlock_holds.all:
            _greenlets.add(weak)
    return bool(_greenlets)


def holds_of(caller: object, key: bytes) -> list[Hold]:
    """Returns the caller's holds of one resource, oldest first. Some may have ended."""
    holds = getattr(caller, "_redlock_holds", None)
    return list(holds.by_key.get(key, ())) if holds else []


class Flow:
    """The code that one thread runs in one context, or in copies that it makes of that context.

    A pool's thread may leave a block open in a generator, for another thread to end, and then serve
    the next request. FastAPI does that. Each request then is a flow of its own.
    """

    def __init__(self, worker: ref[Any]) -> None:
        self.worker = worker

    @staticmethod
    def of(worker: ref[Any]) -> "Flow":
        if (flow := _flow.get(None)) is None or flow.worker is not worker:
            _flow.set(flow := Flow(worker))
        return flow


_flow: ContextVar[Flow] = ContextVar("redlock_native")


def refuse_own_wait(claim: Claim, caller: object, is_blocking: bool) -> bool:
    """Raises WouldDeadlock if an endless wait for `claim` would keep its holder from going on.

    Returns True for a nested reader, for which that depends on whether a writer waits.
    """
    if not claim.is_endless:
        return False
    if (loop := asyncio._get_running_loop()) is not None:
        stopped = {current_worker(), *(asyncio.all_tasks(loop) if is_blocking else (caller,))}
    elif (holds := getattr(caller, "_redlock_holds", None)) and holds.all:
        stopped = {caller}
    else:
        return False
    is_nested = False
    for key in claim.names:
        own = []
        for each in stopped:  # the callers that cannot go on while this one waits
            own += holds_of(each, key)
        if own:
            is_nested |= _refuse_behind(claim, key, own, is_blocking)
    return is_nested


def _refuse_behind(claim: Claim, key: bytes, own: list[Hold], is_blocking: bool) -> bool:
    # Any task may release the mutex that its thread has acquired.
    own = [hold for hold in own
           if hold.claim.is_renewed and hold.needs_caller() and hold.grant.is_held()
           and (is_blocking or not hold.claim.is_mutex or not hold.lock)]
    if claim.is_mutex and any(hold.claim is claim for hold in own):
        raise own_wait(claim, key)
    if claim.owner and any(hold.claim.owner == claim.owner for hold in own):
        return False
    are_alike = all((h.claim.is_shared, h.claim.permits) == (claim.is_shared, claim.permits)
                    for h in own)
    if are_alike and claim.is_shared:
        return bool(own)
    if not are_alike or len(own) >= max(claim.permits, 1):
        raise own_wait(claim, key)
    return False


def own_wait(claim: Claim, key: bytes, how: str = "would wait for itself") -> WouldDeadlock:
    name = repr(claim.names[key].decode(errors="backslashreplace"))[1:-1]
    limit = "pass `timeout` to acquire()" if claim.is_mutex else "set `wait`"
    return WouldDeadlock(
        f"{name}: this thread or task {how}: release the lock first, give two lock() calls the"
        " same `owner`, or use `async with locks.lock()` in a coroutine; if another thread or task"
        f" will release it, {limit}")
