#!/usr/bin/env python3
"""The C API at the end of an interpreter that runs its callbacks: "Interpreters" in redlock_c.h.

Usage: tests/consumer/with_masters interpreter_test.py [unittest arguments], with libredlock-c.so.1
on the library path.
"""

import subprocess
import sys
import unittest

PATIENCE = 60  # seconds; only a failing test waits so long

# Leaves a callback that runs or is still to come, and a manager that is ended during shutdown,
# as redlock_c.h advises.
PROGRAM = """
import os, sys, threading, time
from ctypes import *

lib = CDLL("libredlock-c.so.1")
how, started = sys.argv[1], threading.Event()

def call(function, *arguments):
    assert getattr(lib, f"redlock_{function}")(*arguments, None) == 0, function

def work(*_):
    started.set()
    while True: time.sleep(0.001)

def forever(*types):
    callback = CFUNCTYPE(None, *types)(work)
    pythonapi.Py_IncRef(py_object(callback))
    return callback

def new(function, *arguments):
    made = c_void_p()
    call(function, *arguments, byref(made))
    return made

settings, endless = new("options_new"), new("options_new")
call("options_set_int", endless, b"wait_ms", c_int64(-1))
if how == "event":
    call("options_set_event_callback", settings, forever(c_void_p, c_void_p), None)
locks = new("manager_new", settings)
wanted = locks, how.encode(), c_size_t(len(how)), endless, None
if how == "pending": new("acquire", *wanted)
if how != "event":
    for _ in range(2):
        call("acquire_async", *wanted, forever(c_void_p, c_int, c_char_p, c_void_p), None)
if how != "pending": started.wait()

class Owner:
    end = lib.redlock_manager_close if sys.version_info >= (3, 13, 8) else lib.redlock_manager_free

    def __del__(self, locks=locks, write=os.write):
        self.end(locks, None)
        write(1, b"ended")

sys.owner = Owner()
sys.exit(7)
"""


class TheInterpreter(unittest.TestCase):
    def assert_exits(self, how: str) -> None:
        done = subprocess.run([sys.executable, "-c", PROGRAM, how], capture_output=True, text=True,
                              timeout=PATIENCE)
        self.assertEqual((done.returncode, done.stdout), (7, "ended"), done.stderr)

    def test_exits_while_a_callback_is_pending(self) -> None:
        self.assert_exits("pending")

    def test_exits_while_a_callback_runs(self) -> None:
        self.assert_exits("running")

    def test_exits_while_the_event_callback_runs(self) -> None:
        self.assert_exits("event")


if __name__ == "__main__":
    unittest.main()
