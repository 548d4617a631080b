"""A lock with the interface of threading.Lock, which belongs to a thread or greenlet."""

import math
import sys
from typing import TYPE_CHECKING, Any, Never
from weakref import ref

from . import _native
from ._block import Block
from ._callers import current_worker
from ._errors import HeldByOther, LockLost, NotHeld
from ._holds import Claim, refuse_own_wait
from ._lease import Lease, Seconds
from ._native import Call, Grant
from ._pairing import Exit, ExitMethod
from ._waiting import finish, wait


class _NotHolder(NotHeld, RuntimeError):
    """Code for threading.Lock catches RuntimeError, and code for redis-py a LockError."""


class _Hold(Block):
    """A mutex's lease. Without a `with`, it ends with its thread or greenlet at the latest."""

    def __init__(self, grant: Grant, mutex: "Mutex", its_exit: Exit | None) -> None:
        self.worker: ref[Any] = ref(current_worker())
        caller = its_exit.caller if its_exit else self.worker
        super().__init__(grant, mutex._claim, caller, is_async=False)
        self.lease, self.of_mutex = Lease(grant), mutex._holds
        if not its_exit:
            self.lock, self.flow = ref(mutex), None

    def take_turn(self) -> bool:
        """Returns False if another thread has the mutex, which permits or an owner allow."""
        self.of_mutex[ref(self)] = None
        return _holders_grant(self.of_mutex) in (self.grant, None)

    def forget(self) -> None:
        self.of_mutex.pop(ref(self), None)
        super().forget()

    def outlive_caller(self) -> None:
        if self.lock and self.is_open:
            self.grant.orphan()


def _living(holds: dict[ref[_Hold], None]) -> list[_Hold]:
    found = [(weak, weak()) for weak in list(holds)]
    for weak, hold in found:
        if hold is None:
            holds.pop(weak, None)
    return [hold for _, hold in found if hold]


def _holders_grant(holds: dict[ref[_Hold], None]) -> Grant | None:
    """A waiter must not keep a hold in a variable, or the exit would take it for the holder."""
    grants = [hold.grant for hold in _living(holds) if hold.grant.is_held()]
    return grants[0] if grants else None


class _Exit(Exit):
    """Without an open block, it is release(). A threading.Condition needs that."""

    # scope.h calls this, and then _abandon() if it has raised, as a signal handler can make it do.
    def _release(self, error: BaseException | None) -> None:
        self.stop_waiting()
        if not (hold := self._find_hold()):
            raise _NotHolder(
                "this thread or greenlet has not acquired the mutex: for code that changes threads,"
                " use `with`")
        hold.leave(hold.release(), error)

    def _abandon(self, raised: BaseException) -> None:
        if not isinstance(raised, LockLost) and (hold := self._find_hold()):
            hold.grant.abandon()
            hold.forget()

    def _find_hold(self) -> Block | None:
        hold: Block | None = self.block if self.block and self.block.is_open else self.lock._own()
        return hold


def _leave_of_class(its_exit: _Exit, mutex: "Mutex", /, *thrown: object) -> None:
    its_exit.lock = mutex
    _native.leave_mutex(its_exit, *thrown)


class _Scope:
    """mock.patch reads a class's own members raw, but looks inherited ones up."""

    if TYPE_CHECKING:
        def __exit__(self, *thrown: object) -> None: ...
    else:
        __exit__ = ExitMethod(_Exit, _native.leave_mutex, _leave_of_class)


class Mutex(_Scope):
    """A lock for blocking code, with the methods of threading.Lock. It is not re-entrant.

    It is held and renewed until the thread or greenlet that acquired it releases it. If that one
    ends first, the lock is released with a RuntimeWarning. Dropping the mutex releases nothing.
    Threads may share it, and one of them has it at a time. Tasks count as their thread.

    `with` waits without a limit, and gives the Lease. Its block may end on any thread. A wait
    without a limit raises WouldDeadlock if the caller itself would have to release the lock.
    """

    def __init__(self, manager: _native.Manager, request: _native.Request) -> None:
        self._manager, self._request = manager, request
        self._claim = Claim(*manager.claim(request), is_mutex=True)
        self._holds: dict[ref[_Hold], None] = {}  # oldest first, with lost ones until their release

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
        return self._acquire(math.inf, Exit.take(self))  # type: ignore[return-value]  # never None

    # A signal handler may raise when a function starts or a native call returns. So abandon() is
    # the first call of the cleanup.
    def _acquire(self, seconds: float, its_exit: Exit | None = None) -> Lease | None:
        if seconds == math.inf:
            refuse_own_wait(self._claim, current_worker(), is_blocking=True)
        end = _native.now() + seconds
        while self._await_turn(end):
            left = None if seconds == math.inf else min(seconds, max(0, end - _native.now()))
            grant, hold = self._manager.acquire(self._request, left), None
            try:
                finish(grant)
                hold = _Hold(grant, self, its_exit)
                if hold.take_turn():
                    hold.keep()
                    if its_exit:
                        its_exit.block = hold
                    else:
                        frame = sys._getframe(1)
                        frame = frame.f_back or frame
                        grant.warn_at(frame.f_code.co_filename, frame.f_lineno)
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
            del grant  # A dropped block ends with its last reference.
            wait(stop, left)
        return True

    def _own(self) -> _Hold | None:
        worker = current_worker()
        own = [hold for hold in _living(self._holds) if hold.worker() is worker]
        return own[-1] if own else None
