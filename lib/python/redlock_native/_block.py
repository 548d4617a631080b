"""A block that has its lease: how it is cancelled, and what its end raises."""

import asyncio
import sys
from typing import Any
from weakref import ref

from . import _background, _native
from ._errors import LockLost
from ._native import Call, Grant
from ._waiting import dispatcher_of, wait, wait_async

# The leases of cancelled blocks, until they expire. Dropping one earlier would release its keys.
_expiring: dict[Grant, float] = {}


def _forget_expired() -> bool:
    now = _native.now()
    for grant, end in _expiring.copy().items():
        if end <= now:
            del _expiring[grant]
    return bool(_expiring)


class Block:
    """It keeps no task, loop or frame alive, so that Python can finalize an abandoned one."""

    stop: Call | None = None  # only with a task, which the stop signal cancels
    cancelled_for: str | None = None

    def __init__(self, grant: Grant, task: asyncio.Task[Any] | None = None) -> None:
        self.grant = grant
        self.release = grant.release  # starts the release; always native, for scope.h
        if not grant.held():  # the process or its loop has stood still since the grant
            raise LockLost(grant.trouble())
        if task:
            dispatcher = dispatcher_of(task.get_loop())
            self.task, self.dispatcher = ref(task), ref(dispatcher)
            self.cancellations, self.stop = task.cancelling(), grant.stopped()
            self.key = dispatcher.add(self.stop, self.cancel)

    def cancel(self) -> None:
        task, trouble = self.task(), self.grant.trouble()
        if self.cancelled_for or not trouble or not task or task.done():  # end() undoes only one
            return
        # A write or a thread of the body may go on for the rest of the margin. But a lease that
        # was told to stop would fail its owner's next acquire.
        if (left := self.grant.remaining()) and not self.grant.has_owner():
            _expiring[self.grant] = _native.now() + left / 1e9
            self.release = self.grant.leave_keys
            _background.repeat(_forget_expired)
        self.cancelled_for = trouble
        task.cancel()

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
        may_replace = error is None or isinstance(error, (Exception, GeneratorExit))
        if self.stop:
            if dispatcher := self.dispatcher():
                dispatcher.callbacks.pop(self.key, None)
            task = self.task() if self.cancelled_for else None
            if task and task.uncancel() <= self.cancellations:
                may_replace = may_replace or isinstance(error, asyncio.CancelledError)
        return may_replace, self.cancelled_for or self.grant.trouble()


def _report(release: Call, may_raise: bool, loss: str | None, error: BaseException | None) -> None:
    if failure := release.error():
        if failure[0] == "no_quorum":
            message = "a release is unconfirmed, so its keys will expire: %s"
            _background.logger.warning(message, failure[1])
        elif failure[0] == "lost":
            loss = loss or failure[1]
    if loss and may_raise:
        raise LockLost(loss) from error
