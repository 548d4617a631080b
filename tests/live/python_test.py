#!/usr/bin/env python3
"""The C API inside Python: signals in the manual's binding, and the end of the interpreter.

Usage: tests/consumer/with_masters python_test.py [unittest arguments], with libredlock-c.so.1 on
the library path.
"""

import itertools
import os
import signal
import subprocess
import sys
import threading
import time
import unittest
from contextlib import ExitStack
from inspect import CO_GENERATOR
from pathlib import Path
from types import FrameType

EXAMPLES = Path(__file__).resolve().parents[2] / "docs/examples/c"
sys.dont_write_bytecode = True
sys.path.insert(0, str(EXAMPLES))

from journal import Lease, RedlockError, Scope, lib, lock, manager  # noqa: E402

PATIENCE = 60  # seconds; only a failing test waits so long
PATIENT = {"node_timeout_ms": 5000, "connect_timeout_ms": 5000}
HELD_BY_OTHER, LOST, INVALID_ARGUMENT = 1, 4, 8


class Interrupt(BaseException):
    pass


def interrupt(*_: object) -> None:
    raise Interrupt


def has_waiter(resource: str) -> bool:
    sockets = [
        node.removeprefix("unix://").partition("?")[0]
        for node in os.environ["REDLOCK_NODES"].split(",")
    ]
    ask = ["EXISTS", f"redlock-queue:redlock:{resource}"]
    return any(subprocess.check_output(["redis-cli", "-s", s, *ask]) == b"1\n" for s in sockets)


class TheBinding(unittest.TestCase):
    def setUp(self) -> None:
        self.locks = self.enterContext(manager(**PATIENT))
        self.rival = self.enterContext(manager(**PATIENT))
        self.name = self.id()

    def assert_free(self) -> None:
        with lock(self.rival, self.name, wait_ms=PATIENCE * 1000) as lease:
            self.assertTrue(lease.held())

    def test_holds_the_lock_only_within_the_block(self) -> None:
        with lock(self.locks, self.name, fenced=True) as lease:
            self.assertTrue(lease.held())
            self.assertGreater(lease.fence, 0)
            with self.assertRaises(RedlockError) as refusal, lock(self.rival, self.name):
                pass
            self.assertEqual(refusal.exception.status, HELD_BY_OTHER)
        self.assertFalse(lease.held())
        self.assert_free()

    def await_loss(self, lease: Lease) -> None:
        deadline = time.monotonic() + PATIENCE
        while lease.held() and time.monotonic() < deadline:
            time.sleep(0.01)

    def brief_lock(self) -> Scope[Lease]:
        return lock(self.locks, self.name, ttl_ms=1000, renew_every_ms=0, wait_ms=PATIENCE * 1000)

    def test_a_block_that_loses_its_lock_raises_even_inside_a_handler(self) -> None:
        with self.assertRaises(RedlockError) as loss, self.brief_lock() as lease:
            self.await_loss(lease)
        self.assertEqual(loss.exception.status, LOST)
        try:
            raise KeyError
        except KeyError:
            with self.assertRaisesRegex(RedlockError, "was lost"), self.brief_lock() as lease:
                self.await_loss(lease)

    def test_a_loss_does_not_hide_the_exception_of_the_block(self) -> None:
        with self.assertRaises(KeyError), self.brief_lock() as lease:
            self.await_loss(lease)
            raise KeyError

    def test_logs_warnings(self) -> None:
        with self.assertLogs("redlock") as log, manager(nodes="unix:///nonexistent/redis.sock"):
            deadline = time.monotonic() + PATIENCE
            while not log.output and time.monotonic() < deadline:
                time.sleep(0.01)
        self.assertRegex(log.output[0], "^WARNING:redlock:node .* is down")

    def test_refuses_bad_options_and_a_manager_whose_block_has_ended(self) -> None:
        with self.assertRaisesRegex(RedlockError, "unknown option: ttl$"):
            self.enterContext(lock(self.locks, self.name, ttl=1))
        with self.assertRaisesRegex(OverflowError, "ttl_ms must fit"):
            self.enterContext(lock(self.locks, self.name, ttl_ms=2**64 + 1000))
        with manager() as gone:
            pass
        with self.assertRaises(RedlockError) as refusal:
            self.enterContext(lock(gone, self.name))
        self.assertEqual(refusal.exception.status, INVALID_ARGUMENT)

    def test_a_signal_to_any_thread_ends_an_endless_wait(self) -> None:
        self.addCleanup(signal.signal, signal.SIGUSR1, signal.signal(signal.SIGUSR1, interrupt))

        def send(name: str, to: int | None) -> None:
            deadline = time.monotonic() + PATIENCE
            while not has_waiter(name) and time.monotonic() < deadline:
                time.sleep(0.01)
            signal.pthread_kill(to or threading.get_ident(), signal.SIGUSR1)

        for target in (threading.get_ident(), None):
            self.name += "+"
            sender = threading.Thread(target=send, args=(self.name, target))
            with lock(self.rival, self.name), self.assertRaises(Interrupt):
                sender.start()
                with lock(self.locks, self.name, wait_ms=-1):
                    self.fail("two holders")
            sender.join()
            self.assert_free()

    def test_no_lock_is_left_wherever_a_handler_raises(self) -> None:
        # The profiler sees where handlers run, except the return from a ctypes function. An
        # errcheck function makes that visible too.
        with lock(self.locks, self.name):
            pass
        with ExitStack() as stack:
            for name, function in vars(lib).items():
                if name.startswith("redlock_"):
                    function.errcheck = lambda result, *_: result
                    stack.callback(delattr, function, "errcheck")
            kept = []  # tracebacks keep the garbage collector from cleaning up
            for point in itertools.count():
                try:
                    self.lock_and_raise_at(point)
                    break
                except Interrupt as raised:
                    kept.append(raised)
                self.assert_free()
        self.assertGreater(len(kept), 30)

    def lock_and_raise_at(self, point: int) -> None:
        points = itertools.count()

        def profile(frame: FrameType, event: str, _: object) -> None:
            starts_function = event == "call" and not frame.f_code.co_flags & CO_GENERATOR
            if (starts_function or event == "c_return") and next(points) == point:
                raise Interrupt

        sys.setprofile(profile)
        try:
            with lock(self.locks, self.name, wait_ms=PATIENCE * 1000) as lease:
                lease.held()
        finally:
            sys.setprofile(None)


# Leaves a callback that runs or is still to come, and a manager that is freed during shutdown.
PROGRAM = """
import os, sys, threading, time
from ctypes import *
from journal import call, lib

how, started = sys.argv[1], threading.Event()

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
    def __del__(self, free=lib.redlock_manager_free, locks=locks, write=os.write):
        free(locks)
        write(1, b"freed")

sys.owner = Owner()
sys.exit(7)
"""


@unittest.skipIf(sys.version_info >= (3, 13, 8), "this Python blocks late threads, and ends none")
class TheInterpreter(unittest.TestCase):
    def assert_exits(self, how: str) -> None:
        done = subprocess.run(
            [sys.executable, "-Bc", PROGRAM, how],
            cwd=EXAMPLES, capture_output=True, text=True, timeout=PATIENCE,
        )
        self.assertEqual((done.returncode, done.stdout), (7, "freed"), done.stderr)

    def test_exits_while_a_callback_is_pending(self) -> None:
        self.assert_exits("pending")

    def test_exits_while_a_callback_runs(self) -> None:
        self.assert_exits("running")

    def test_exits_while_the_event_callback_runs(self) -> None:
        self.assert_exits("event")


if __name__ == "__main__":
    unittest.main()
