"""Tells the native module which leases it must not release at exit."""

import atexit
import gc
import multiprocessing.util
import sys
import threading
import traceback

from . import _events, _native
from ._lease import Lease


def _begin_exit() -> None:
    """The native module acts after the last Python code, so later exit handlers can use locks."""
    _events.pause()
    frames = sys._current_frames()
    for thread, innermost in frames.items():
        for frame, _ in traceback.walk_stack(innermost):
            if frame.f_locals is not frame.f_globals:
                values = list(frame.f_locals.values())  # its variables, and what they contain
                for value in values + gc.get_referents(*values):
                    if type(value) is Lease:
                        value._grant.used_by(thread)
    _native.begin_exit(set(frames))


def _end_worker() -> None:
    """A worker of multiprocessing ends by os._exit(), once its other threads have ended."""
    if all(t.daemon or t is threading.current_thread() for t in threading.enumerate()):
        _begin_exit()
        _native.end_all()


def _prepare_worker(_: object) -> None:
    multiprocessing.util.Finalize(None, _end_worker, exitpriority=-1000)


atexit.register(_begin_exit)
multiprocessing.util.register_after_fork(_native, _prepare_worker)
if multiprocessing.parent_process():
    _prepare_worker(None)
