"""Passes the library's events to the logger "redlock_native", on one daemon thread."""

from __future__ import annotations

import logging
import os
import select
import sys
import threading
from contextlib import suppress

from . import _native

logger = logging.getLogger("redlock_native")
_busy: dict[int, threading.RLock] = {}  # by process ID; the thread holds it while it logs


def _report(events: _native.Mailbox) -> None:
    for level, message in events.take():
        with suppress(Exception):  # a faulty filter or handler must not end all later reports
            logger.log(level, "%s", message)


def _run(pid: int, busy: threading.RLock) -> None:
    events, poller = _native.events(), select.poll()
    poller.register(events.fileno(), select.POLLIN)
    while poller.poll() and pid == os.getpid():  # a forked child inherits gevent's threads
        with busy:
            _report(events)


def start() -> None:
    """Call this with each operation, since the process and the level may have changed."""
    _native.log_debug(logger.isEnabledFor(logging.DEBUG))
    if _busy or sys.is_finalizing():
        return
    if _busy.setdefault(os.getpid(), busy := threading.RLock()) is busy:  # one thread wins
        with suppress(RuntimeError):  # Python starts no thread during its exit
            threading.Thread(None, _run, logger.name, (os.getpid(), busy), daemon=True).start()


def pause() -> None:
    """A write to stderr that is in progress would block a forked child, and abort an exit."""
    if (busy := _busy.get(os.getpid())) and busy.acquire(timeout=1):
        _report(_native.events())


def _resume() -> None:
    with suppress(KeyError, RuntimeError):  # pause() did not get the lock
        _busy[os.getpid()].release()


os.register_at_fork(before=pause, after_in_parent=_resume, after_in_child=_busy.clear)
