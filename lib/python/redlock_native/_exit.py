"""Tells the native module which leases it must not release at exit."""

import atexit
import gc
import multiprocessing.util
import sys
import threading
import traceback
from contextlib import suppress
from types import FrameType

from . import _background, _native
from ._lease import Lease

_FORKING_MODULES = {"multiprocessing.popen_fork", "multiprocessing.forkserver"}


def _note_leases(frame: FrameType, thread: int) -> None:
    values = list(frame.f_locals.values())  # its variables, and what they contain
    for value in values + gc.get_referents(*values):
        if type(value) is Lease and hasattr(value, "_grant"):  # its __init__ may still run
            value._grant.used_by(thread)


def _begin_exit() -> None:
    """The native module acts after the last Python code, so later exit handlers can use locks."""
    try:
        _background.stop()
        _background.run_at_close()
    finally:
        frames = sys._current_frames()
        _native.begin_exit(set(frames))
        for thread, innermost in frames.items():
            for frame, _ in traceback.walk_stack(innermost):
                with suppress(Exception):  # f_locals may be any mapping, and its thread still runs
                    if frame.f_locals is not frame.f_globals:
                        _note_leases(frame, thread)


def _end_worker() -> None:
    """A forked worker of multiprocessing ends by os._exit(), once its other threads have ended.

    A spawned one exits like any program.
    """
    stack = traceback.walk_stack(sys._getframe())
    modules = {frame.f_globals.get("__name__") for frame, _ in stack}
    others = (t for t in threading.enumerate() if t is not threading.current_thread())
    if modules & _FORKING_MODULES and all(t.daemon for t in others):
        _begin_exit()
        _native.end_all()


def _prepare_worker(_: object) -> None:
    multiprocessing.util.Finalize(None, _end_worker, exitpriority=-1000)


atexit.register(_begin_exit)
multiprocessing.util.register_after_fork(_native, _prepare_worker)
if multiprocessing.parent_process():
    _prepare_worker(None)
