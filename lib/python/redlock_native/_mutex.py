"""A lock with the interface of threading.Lock, which belongs to a thread or greenlet."""

import math
import sys
from types import FrameType
from typing import Any, ClassVar, Never
from weakref import ref

from . import _background, _native
from ._block import Block
from ._callers import current_worker
from ._errors import HeldByOther, LockLost, NotHeld
from ._lease import Lease, Seconds
from ._native import Call, Grant
from ._waiting import finish, wait


class _NotHolder(NotHeld, RuntimeError):
    """Code for threading.Lock catches RuntimeError, and code for redis-py a LockError."""


class _Hold(Block):
    """A mutex's lease. It ends with its thread or greenlet at the latest."""

    # orphan() may run after the module's variables are gone.
    claimed: ClassVar[set["_Hold"]] = set()  # so that dropping a mutex releases nothing
    nobody: ClassVar[ref[Any]] = ref(set())

    def __init__(self, grant: Grant, of_mutex: dict["_Hold", None], frame: FrameType) -> None:
        super().__init__(grant)
        self.lease, self.of_mutex = Lease(grant), of_mutex
        self.place = frame.f_code.co_filename, frame.f_lineno
        self.worker: ref[Any] = ref(current_worker(), self.orphan)

    def claim(self) -> bool:
        """Returns False if another thread has the mutex, which permits or an owner allow."""
        self.of_mutex[self] = None
        if _holders_grant(self.of_mutex) not in (self.grant, None):
            return False
        self.claimed.add(self)
        if hasattr(self.worker(), "dead"):  # a greenlet, whose object may outlive it
            _background.repeat(_end_holds_of_dead_greenlets)
        return True

    def forget(self) -> None:
        self.of_mutex.pop(self, None)
        self.claimed.discard(self)
        self.worker = self.nobody  # The callback refers to this object.

    def orphan(self, _: object = None) -> None:
        self.grant.orphan(*self.place)
        self.forget()


def _holders_grant(holds: dict[_Hold, None]) -> Grant | None:
    """A waiter must not keep a hold in a variable, or the exit would take it for the holder."""
    for hold in list(holds):
        if hold.grant.is_held():
            return hold.grant
    return None


def _end_holds_of_dead_greenlets() -> bool:
    has_more = False
    for hold in _Hold.claimed.copy():
        is_dead = getattr(hold.worker(), "dead", None)
        has_more |= is_dead is False
        if is_dead:
            hold.orphan()
    return has_more


class Mutex(_native.MutexScope):
    """A lock for blocking code, with the methods of threading.Lock. It is not re-entrant.

    It is held and renewed until the thread or greenlet that acquired it releases it. If that one
    ends first, the lock is released with a RuntimeWarning. Dropping the mutex releases nothing.
    Threads may share it, and one of them has it at a time. Tasks count as their thread.
    Code that changes threads while it holds the lock, such as a FastAPI dependency that yields,
    needs locks.lock() instead.

    `with` waits without a limit, and gives the Lease.
    """

    def __init__(self, manager: _native.Manager, request: _native.Request) -> None:
        self._manager, self._request = manager, request
        self._holds: dict[_Hold, None] = {}  # oldest first, with lost ones until their release

    @property
    def lease(self) -> Lease | None:
        """The Lease if the calling thread or greenlet has the mutex. It is false after a loss."""
        hold = self._own()
        return hold.lease if hold else None

    def acquire(self, blocking: bool = True, timeout: Seconds | None = -1, **none: Never) -> bool:
        """Returns False if others hold the lock until `timeout`, or now if `blocking` is false.

        Without a timeout, it waits through outages. Otherwise an outage raises NoQuorum or another
        LockError when the wait ends.
        """
        if none:
            raise TypeError(f"acquire() has no `{min(none)}`: pass `blocking` or `timeout`")
        if not isinstance(blocking, int):
            raise TypeError(f"blocking must be a bool, not {type(blocking).__name__}")
        seconds = math.inf if timeout is None or timeout == -1 else _native.timeout(timeout)
        if not blocking and seconds != math.inf:
            raise ValueError("a call that does not block cannot have a timeout")
        return self._acquire(seconds if blocking else 0) is not None

    def release(self) -> None:
        """Releases the lock. Raises LockLost after a loss, and NotHeld unless the caller has it."""
        self.__exit__(None, None, None)

    def __enter__(self) -> Lease:
        return self._acquire(math.inf)  # type: ignore[return-value]  # None needs a timeout

    # A signal handler may raise when a function starts or a native call returns. So abandon() is
    # the first call of the cleanup.
    def _acquire(self, seconds: float) -> Lease | None:
        end, frame = _native.now() + seconds, sys._getframe(1)
        while self._await_turn(end):
            left = None if seconds == math.inf else min(seconds, max(0, end - _native.now()))
            grant, hold = self._manager.acquire(self._request, left), None
            try:
                finish(grant)
                hold = _Hold(grant, self._holds, frame.f_back or frame)
                if hold.claim():
                    return hold.lease
                grant.abandon()
                hold.forget()
            except BaseException as error:
                grant.abandon()
                if hold:
                    hold.forget()
                if not isinstance(error, HeldByOther) or left is None:
                    raise
                break
        return None

    def _await_turn(self, end: float) -> bool:
        """Returns False if a thread of this process still has the mutex at `end`."""
        start, report_after = _native.now(), self._manager.long_wait()
        while grant := _holders_grant(self._holds):
            if (now := _native.now()) >= end:
                return False
            if now - start >= report_after:
                grant.report_waiter(now - start)
                report_after *= 2
            left = min(end, start + report_after) - now
            if (stop := grant.watch()).wait(0):  # It is within its stop margin.
                stop, left = Call(), min(left, 0.01)
            wait(stop, left)
        return True

    def _own(self) -> _Hold | None:
        worker = current_worker()
        own = [hold for hold in list(self._holds) if hold.worker() is worker]
        return own[-1] if own else None

    def _release(self, error: BaseException | None) -> None:
        if not (hold := self._own()):
            raise _NotHolder(
                "this thread or greenlet has not acquired the mutex: for code that changes threads,"
                " use locks.lock()")
        release = hold.release()
        hold.forget()
        hold.leave(release, error)

    def _abandon(self, raised: BaseException) -> None:
        """Called natively if _release() has raised, which a signal handler can make it do."""
        if not isinstance(raised, LockLost) and (hold := self._own()):
            hold.grant.abandon()
            hold.forget()
