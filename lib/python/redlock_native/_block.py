"""A block that has its lease: how it is cancelled, and what its end raises."""

import asyncio
import sys
from typing import Any
from weakref import ref

from . import _background, _native
from ._errors import LockLost
from ._holds import Claim, Flow, Hold
from ._native import Call, Grant
from ._waiting import dispatcher_of, wait, wait_async

_CANCEL_EVERY = 0.01  # seconds

# The leases of cancelled blocks, until they expire. Dropping one earlier would release its keys.
_expiring: dict[Grant, float] = {}


def _forget_expired() -> bool:
    now = _native.now()
    for grant, end in _expiring.copy().items():
        if end <= now:
            del _expiring[grant]
    return bool(_expiring)


class Block(Hold):
    """It keeps no task, loop or frame alive, so that Python can finalize an abandoned one."""

    is_open = True  # until its exit has begun
    stop: Call | None = None  # only with a task, which the stop signal cancels
    cancelled_for: str | None = None  # also the message of those cancellations

    def __init__(self, grant: Grant, claim: Claim, caller: ref[Any], is_async: bool) -> None:
        self.grant, self.claim, self.caller = grant, claim, caller
        self.release = grant.release  # starts the release; always native, for scope.h
        if not grant.held():  # the process or its loop has stood still since the grant
            raise LockLost(grant.trouble())
        if not isinstance(task := caller(), asyncio.Task):
            self.flow: Flow | None = Flow.of(caller)
            return
        self.flow = None
        if is_async:
            dispatcher = dispatcher_of(task.get_loop())
            self.dispatcher, self.cancellations = ref(dispatcher), task.cancelling()
            stop = grant.stopped()
            self.key, self.stop = dispatcher.add(stop, self.cancel), stop

    def needs_caller(self) -> bool:
        return self.flow is None or self.flow is Flow.of(self.caller)

    def forget(self) -> None:
        self.is_open = False
        if self.stop:
            self.outlive_caller()
        Hold.forget(self)

    def outlive_caller(self) -> None:
        if self.stop and (dispatcher := self.dispatcher()):
            dispatcher.callbacks.pop(self.key, None)

    def cancel(self) -> None:
        task, trouble = self.caller(), self.grant.trouble()
        if self.cancelled_for or not trouble or not task or task.done():  # end() undoes only one
            return
        # A write or a thread of the body may go on for the rest of the margin. But a lease that
        # was told to stop would fail its owner's next acquire.
        if (left := self.grant.remaining() / 1e9) and not self.grant.has_owner():
            _expiring[self.grant] = _native.now() + left
            self.release = self.grant.leave_keys
            _background.repeat(_forget_expired)
        task.get_loop().call_later(left + self.claim.ttl / 10, self.cancel_again)
        self.earlier = task.cancelling()  # the requests of others so far
        self.cancelled_for = trouble
        task.cancel(trouble)

    def cancel_again(self) -> None:
        """The body has had its time to clean up. It may have swallowed the cancellation."""
        task = self.caller()
        if self.is_open and task and task.cancel(self.cancelled_for):
            self.earlier = task.uncancel() - 1
            task.get_loop().call_later(_CANCEL_EVERY, self.cancel_again)

    def leave(self, release: Call, error: BaseException | None) -> None:
        """Waits for the `release` that has started, and raises LockLost after a loss."""
        may_raise, loss = self.end(error)
        try:
            wait(release)
        finally:
            _native.note_end()
        _report(release, may_raise, loss, error)

    async def leave_async(self, release: Call, error: BaseException | None) -> None:
        may_raise, loss = self.end(error)
        try:
            # A coroutine that is being closed cannot await. Its `finally` may pass no error.
            if not isinstance(sys.exception() if error is None else error, GeneratorExit):
                await wait_async(release)
        finally:
            _native.note_end()
        _report(release, may_raise, loss, error)

    def end(self, error: BaseException | None) -> tuple[bool, str | None]:
        """Returns whether LockLost may replace `error`, and the message of a loss so far."""
        self.forget()
        may_replace = error is None or isinstance(error, (Exception, GeneratorExit))
        if self.cancelled_for and (task := self.caller()):
            # Before Python 3.13, a TaskGroup that has failed leaves the count too high.
            others = task.uncancel()
            if others <= self.cancellations or (others <= self.earlier and self.has_caused(error)):
                may_replace = may_replace or isinstance(error, asyncio.CancelledError)
        return may_replace, self.cancelled_for or self.grant.trouble()

    def has_caused(self, error: BaseException | None) -> bool:
        """False if another cancellation is, or has led to, this error."""
        while error is not None:
            if isinstance(error, asyncio.CancelledError) and error.args != (self.cancelled_for,):
                return False
            error = error.__context__
        return True


def _report(release: Call, may_raise: bool, loss: str | None, error: BaseException | None) -> None:
    if failure := release.error():
        if failure[0] == "no_quorum":
            message = "a release is unconfirmed, so its keys will expire: %s"
            _background.logger.warning(message, failure[1])
        elif failure[0] == "lost":
            loss = loss or failure[1]
    if loss and may_raise:
        raise LockLost(loss) from error
