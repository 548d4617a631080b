"""A lock as a context manager and a decorator, and how its blocks end."""

import asyncio
import functools
import inspect
import sys
import threading
from collections.abc import Callable
from types import FrameType
from typing import Any, TypeVar, cast

from . import _events, _native
from ._errors import LockLost
from ._lease import Lease
from ._native import Call, Grant
from ._waiting import dispatcher_of, finish, finish_async, wait, wait_async

F = TypeVar("F", bound=Callable[..., Any])
Task = asyncio.Task[Any]
_WRAPPER_METHODS = {"enter_context", "enter_async_context", "__enter__", "__aenter__"}


def _self_of(frame: FrameType | None) -> object:
    has_one = frame is not None and frame.f_code.co_argcount > 0
    return frame.f_locals.get(frame.f_code.co_varnames[0]) if frame and has_one else None


class _Block:
    """One `with` or `async with` that has its lease."""

    def __init__(self, grant: Grant, frame: FrameType, task: Task | None) -> None:
        self.grant, self.frame, self.task = grant, frame, task
        self.caller = task or threading.get_ident()
        self.wrapper = _self_of(frame) if frame.f_code.co_name in _WRAPPER_METHODS else None
        self.cancelled_for: str | None = None
        if not grant.held():  # the process or its loop has stood still since the grant
            raise LockLost(self.trouble())
        self.stop = grant.stopped() if task else None
        if task and self.stop:
            self.cancellations = task.cancelling()
            self.dispatcher = dispatcher_of(task.get_loop())
            self.key = self.dispatcher.add(self.stop, functools.partial(self.cancel, task))

    def trouble(self) -> str | None:
        why = self.grant.why()
        return why[1] if why and why[0] != "not_held" else None

    def cancel(self, task: Task) -> None:
        if not self.cancelled_for and (trouble := self.trouble()):  # end() undoes only one
            self.cancelled_for = trouble
            task.cancel()

    def end(self, error: BaseException | None) -> str | None:
        """Returns the message of the LockLost to raise, if any. The release has started."""
        may_replace = error is None or isinstance(error, Exception)
        if self.task:
            self.dispatcher.callbacks.pop(self.key, None)
            if self.cancelled_for and self.task.uncancel() <= self.cancellations:
                may_replace = may_replace or isinstance(error, asyncio.CancelledError)
        return (self.cancelled_for or self.trouble()) if may_replace else None


def _report(release: Call, loss: str | None, error: BaseException | None) -> None:
    if (failure := release.error()) and failure[0] == "no_quorum":
        _events.logger.warning("a release is unconfirmed, so its keys will expire: %s", failure[1])
    if loss:
        raise LockLost(loss) from error


class Lock(_native.Scope):
    """A resource and its options. Use it in `with` or `async with`, or as a decorator.

    Any number of threads and tasks may use it at once, and each gets a Lease of its own.

    A block that is left after a loss raises LockLost, with the block's exception as its cause. The
    stop signal cancels the body of an `async with`, which then raises LockLost too. Other
    cancellations, KeyboardInterrupt and SystemExit pass unchanged.
    """

    def __init__(self, start: Callable[[], Grant]) -> None:
        self._start = start
        # The open blocks, innermost last, by the frame that has entered them. __exit__ pops them.
        self._blocks: dict[FrameType, list[_Block]] = {}

    def acquire(self) -> Lease:
        """Waits for the lock. Keep the lease, and call its release().

        Raises HeldByOther if the wait ends first, or another LockError such as NoQuorum.
        """
        return self._acquire(None)

    async def acquire_async(self) -> Lease:
        """Like acquire(). Unlike `async with`, it does not cancel the task at the stop signal."""
        return await self._acquire_async(None)

    def __enter__(self) -> Lease:
        return self._acquire(sys._getframe(1))

    async def __aenter__(self) -> Lease:
        return await self._acquire_async(sys._getframe(1))

    def __call__(self, function: F) -> F:
        """Decorates a plain or `async` function, so that each call holds the lock."""
        if not callable(function):
            raise TypeError(f"a lock decorates a callable, not {type(function).__name__}")
        if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
            raise TypeError("a generator would run after the release: use `with` inside it")

        async def run_async(*arguments: object, **keywords: object) -> object:
            async with self:
                return await function(*arguments, **keywords)

        def run(*arguments: object, **keywords: object) -> object:
            with self:
                if inspect.iscoroutine(returned := function(*arguments, **keywords)):
                    returned.close()
                    raise TypeError("a coroutine would run after the release: use `async def`")
                return returned

        is_async = inspect.iscoroutinefunction(function)
        return cast(F, functools.wraps(function)(run_async if is_async else run))

    # A signal handler may raise when a function starts or a native call returns. So abandon() is
    # the first call of the cleanup, and no call follows the storing of the block.
    def _acquire(self, frame: FrameType | None) -> Lease:
        grant = self._start()
        try:
            finish(grant)
            return self._enter(grant, frame, None)
        except BaseException:
            grant.abandon()
            raise

    async def _acquire_async(self, frame: FrameType | None) -> Lease:
        grant = self._start()
        try:
            await finish_async(grant)
            return self._enter(grant, frame, asyncio.current_task())
        except BaseException:
            grant.abandon()
            raise

    def _enter(self, grant: Grant, frame: FrameType | None, task: Task | None) -> Lease:
        lease = Lease(grant)
        if frame:
            self._blocks[frame] = [*self._blocks.get(frame, ()), _Block(grant, frame, task)]
        return lease

    def _pop(self, frame: FrameType | None, caller: object) -> _Block:
        """Finds the block that another frame has entered, as with an ExitStack."""
        wrapper = _self_of(frame)
        blocks = [block for blocks in list(self._blocks.values()) for block in blocks]
        same = [block for block in blocks if wrapper is not None and block.wrapper is wrapper]
        own = [block for block in same or blocks if block.caller == caller]
        if not (found := [block for block in own if block.wrapper is not None] or own or same):
            raise RuntimeError("this caller has not entered the lock: use acquire() and release()")
        block = found[-1]
        self._blocks[block.frame].remove(block)
        if not self._blocks[block.frame]:
            del self._blocks[block.frame]
        return block

    def _finish(
        self, frame: FrameType, block: _Block | None, release: Call | None, error: BaseException
    ) -> None:
        block = block or self._pop(frame, threading.get_ident())
        release = release or block.grant.release()
        loss = block.end(error)
        wait(release)
        _report(release, loss, error)

    async def _finish_async(
        self, frame: FrameType, block: _Block | None, release: Call | None, error: BaseException
    ) -> None:
        block = block or self._pop(frame, asyncio.current_task())
        release = release or block.grant.release()
        loss = block.end(error)
        if not isinstance(error, GeneratorExit):  # a coroutine that is being closed cannot await
            await wait_async(release)
            _report(release, loss, error)
