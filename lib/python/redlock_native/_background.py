"""The package's one thread. It passes the library's events to the logger, and runs chores."""

import logging
import os
import sys
import threading
from collections.abc import Callable
from contextlib import suppress
from typing import Any

from . import _native
from ._callers import are_threads_patched, refuse_eventlet, unpatched

logger = logging.getLogger("redlock_native")
_CHORES_EVERY = 0.1  # seconds
_chores: set[Callable[[], bool]] = set()
at_close: set[Callable[[], None]] = set()  # chores that a close() or an exit must not leave undone


def _report() -> None:
    for level, message in _native.take_events():
        with suppress(Exception):  # a faulty filter or handler must not end all later reports
            logger.log(level, "%s", message)


def _run_chores() -> None:
    for chore in list(_chores):
        _chores.discard(chore)  # first, so that a repeat() in the meantime is not lost
        if chore():
            _chores.add(chore)


class _Thread:
    """The thread of one process."""

    def __init__(self) -> None:
        self.busy = unpatched("RLock")()  # held while it works
        self.alive = unpatched("allocate_lock")()
        self.may_run = True
        self.started: threading.Thread | None = None
        self.hub: Any = None  # set once gevent has patched the threads
        self.chores_due = 0.0

    def start(self) -> None:
        self.alive.acquire()
        try:
            if are_threads_patched():  # A greenlet would keep its hub from becoming idle.
                unpatched("start_new_thread")(self.run, ())
            else:
                self.started = threading.Thread(None, self.run, logger.name, daemon=True)
                self.started.start()
        except RuntimeError:  # Python starts no thread during its exit
            self.may_run, self.started = False, None
            self.alive.release()

    def run(self) -> None:
        while self.may_run:
            _native.await_events(int(_CHORES_EVERY * 1000) if _chores else -1)
            if self.hub is not None and self.hub.loop is not None:
                self.work_on_hub()
                continue
            with self.busy:
                self.work()
        self.alive.release()

    def work(self) -> None:
        if self.may_run:
            _report()
        if self.may_run and _chores and _native.now() >= self.chores_due:
            _run_chores()
            self.chores_due = _native.now() + _CHORES_EVERY / 2

    def work_on_hub(self) -> None:
        """Handlers have gevent's locks and sockets, which can hang if another thread uses them."""
        hub, done = self.hub, unpatched("allocate_lock")()
        done.acquire()

        def work() -> None:
            try:
                self.work()
            finally:
                done.release()

        with suppress(AttributeError, ValueError):  # The hub has just been destroyed.
            hub.loop.run_callback_threadsafe(sys.modules["gevent"].spawn, work)
        while self.may_run and self.hub is hub and hub.loop and not done.acquire(timeout=0.1):
            pass


# By fork depth, which also changes if C code forks without Python's hooks.
_threads: dict[int, _Thread] = {}
_mutexes: dict[int, Any] = {}


def metrics_mutex() -> Any:  # noqa: ANN401
    """Guards the state of prometheus.py. A forked child gets a new one."""
    depth = _native.fork_depth()
    return _mutexes.get(depth) or _mutexes.setdefault(depth, unpatched("RLock")())


def note_level() -> None:
    _native.log_debug(logger.isEnabledFor(logging.DEBUG))


def start() -> None:
    """Call this with each operation, since the process and the level may have changed.

    An earlier start would hang servers that fork from C after they have created a manager.
    """
    if "eventlet.patcher" in sys.modules:
        refuse_eventlet()
    note_level()
    if sys.is_finalizing():
        return
    made = None
    if (thread := _threads.get(depth := _native.fork_depth())) is None:
        thread = _threads.setdefault(depth, made := _Thread())
    if are_threads_patched():
        hub = sys.modules["gevent"].get_hub()
        if thread.hub is None or hub.main_hub:
            thread.hub = hub
    if thread is made:  # one caller wins
        thread.start()


def repeat(chore: Callable[[], bool]) -> None:
    """Has the thread call `chore` regularly, until that returns False."""
    if chore not in _chores:
        _chores.add(chore)
        _native.end_await_events()


def run_at_close() -> None:
    for chore in list(at_close):
        chore()


def stop() -> None:
    """A write to stderr in progress would abort an exit, and so would a subinterpreter's thread."""
    thread = _threads.setdefault(_native.fork_depth(), _Thread())
    thread.may_run = False
    _native.end_await_events()
    timeout = -1 if _native.is_subinterpreter() else 1  # a handler may be blocked
    if thread.alive.acquire(timeout=timeout):
        thread.alive.release()
        if thread.started and thread.started.is_alive():
            thread.started.join(None if timeout < 0 else timeout)
        _report()


def _pause() -> None:
    """A write to stderr that is in progress would block a forked child."""
    if (thread := _threads.get(_native.fork_depth())) and thread.busy.acquire(timeout=1):
        _report()


def _resume() -> None:
    with suppress(KeyError, RuntimeError):  # _pause() did not get the lock
        _threads[_native.fork_depth()].busy.release()


os.register_at_fork(before=_pause, after_in_parent=_resume)
