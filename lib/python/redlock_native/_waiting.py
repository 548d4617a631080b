"""Waits for native calls in threads, asyncio tasks and greenlets."""

import asyncio
import contextvars
import os
import sys
import threading
from collections.abc import Callable
from typing import Any
from weakref import WeakValueDictionary

from . import _background, _native
from ._callers import current_greenlet, gevent_hub
from ._errors import exception_for
from ._native import Call, Mailbox

# A signal that reaches another thread does not wake the main one, which runs the handlers.
_SIGNAL_DELAY = 0.05
# An exception that is sent to a thread, such as dramatiq's time limit, does not wake it either.
_EXCEPTION_DELAY = 0.5


class Dispatcher:
    """Calls back on one event loop when calls are done. They all share one descriptor."""

    def __init__(self, loop: object) -> None:
        self.loop = loop  # keeps its id() from being reused
        self.mailbox, self.depth = Mailbox(), _native.fork_depth()
        self.callbacks: dict[int, tuple[Call, Callable[[], object]]] = {}
        self.watcher: Any = None  # only for gevent

    def add(self, call: Call, callback: Callable[[], object]) -> int:
        """Returns the key that the caller must remove. The callback may run twice."""
        key = call.announce(self.mailbox)
        self.callbacks[key] = call, callback
        return key

    def dispatch(self) -> None:
        try:
            for key in self.mailbox.take():
                if found := self.callbacks.get(key):
                    found[1]()
        except BaseException:  # A signal handler has raised, and the remaining keys are lost.
            self.wake_finished()
            raise

    def wake_finished(self) -> None:
        for call, callback in list(self.callbacks.values()):
            if call.wait(0):
                callback()


# Each loop owns its dispatcher, so closing the loop closes the descriptor.
_dispatchers: WeakValueDictionary[int, Dispatcher] = WeakValueDictionary()


def dispatcher_of(loop: asyncio.AbstractEventLoop) -> Dispatcher:
    if (found := _dispatchers.get(id(loop))) is None:
        found = Dispatcher(loop)
        contextvars.Context().run(loop.add_reader, found.mailbox.fileno(), found.dispatch)
        _dispatchers[id(loop)] = found
    return found


def _forget_dispatchers() -> None:
    """Greenlets go on in a forked child, where their calls have failed."""
    for inherited in _dispatchers.values():
        if inherited.watcher is not None:
            inherited.watcher.stop()
            inherited.wake_finished()
    _dispatchers.clear()


os.register_at_fork(after_in_child=_forget_dispatchers)


def _wait_in_steps(wait_for: Callable[[float], bool], step: float, seconds: float | None) -> bool:
    end = _native.now() + (float("inf") if seconds is None else seconds)  # tests may freeze `time`
    while not wait_for(max(0, min(step, end - _native.now()))):
        if _native.now() >= end:
            return False
    return True


def _wait_in_greenlet(hub: Any, call: Call, seconds: float | None) -> bool:  # noqa: ANN401
    if (dispatcher := _dispatchers.get(id(hub))) and dispatcher.depth != _native.fork_depth():
        _forget_dispatchers()  # C code has forked without Python's hooks
        dispatcher = None
    if dispatcher is None:
        dispatcher = Dispatcher(hub)
        dispatcher.watcher = hub.loop.io(dispatcher.mailbox.fileno(), 1)  # 1 is "readable"
        hub.redlock_dispatcher = _dispatchers[id(hub)] = dispatcher
    woken = sys.modules["gevent.event"].Event()

    # A gevent.Timeout would run Python code in the hub, which would get the thread's exception.
    def wait_for(step: float) -> bool:
        with hub.loop.timer(step and max(step, 0.001)) as timer:  # libuv warns about less
            timer.start(woken.set)
            woken.wait()
        woken.clear()
        return call.wait(0)

    key = dispatcher.add(call, woken.set)
    try:
        dispatcher.watcher.start(dispatcher.dispatch)
        return _wait_in_steps(wait_for, _EXCEPTION_DELAY, seconds)
    finally:
        dispatcher.callbacks.pop(key, None)
        if not dispatcher.callbacks:
            dispatcher.watcher.stop()  # or the hub would never become idle


def wait(call: Call, seconds: float | None = None) -> bool:
    """Returns False if `seconds` pass before the call is done."""
    # The hub runs signal handlers and callbacks, and cannot switch to itself.
    hub = gevent_hub() if "gevent" in sys.modules else None
    if hub is not None and hub is not current_greenlet():
        return _wait_in_greenlet(hub, call, seconds)
    if seconds is None and call.wait(_SIGNAL_DELAY):  # the usual case, which needs no clock
        return True
    is_main = threading.get_ident() == threading.main_thread().ident
    return _wait_in_steps(call.wait, _SIGNAL_DELAY if is_main else _EXCEPTION_DELAY, seconds)


async def wait_async(call: Call) -> None:
    loop = asyncio.get_running_loop()
    dispatcher, done = dispatcher_of(loop), loop.create_future()
    key = dispatcher.add(call, lambda: None if done.done() else done.set_result(None))
    try:
        await done
    finally:
        dispatcher.callbacks.pop(key, None)


def finish(call: Call) -> Call:
    """Waits for the call, and raises its failure. An exception cancels the call."""
    try:
        _background.start()
        wait(call)
    finally:
        call.cancel()
        _native.note_end()
    if failure := call.error():
        raise exception_for(*failure)
    return call


async def finish_async(call: Call) -> Call:
    try:
        _background.start()
        await wait_async(call)
    finally:
        call.cancel()
        _native.note_end()
    if failure := call.error():
        raise exception_for(*failure)
    return call
