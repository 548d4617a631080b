#!/usr/bin/env python3
"""The C API inside Python: signals in journal.py, and the end of the interpreter.

Usage: tests/consumer/with_masters journal_test.py [unittest arguments], with libredlock-c.so.1 on
the library path.
"""

import itertools
import os
import signal
import subprocess
import sys
import textwrap
import threading
import time
import unittest
from contextlib import ExitStack
from inspect import CO_GENERATOR
from pathlib import Path
from types import FrameType

EXAMPLES = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
sys.path.insert(0, str(EXAMPLES))

from journal import Lease, RedlockError, Scope, holders, lib, lock, manager  # noqa: E402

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

    def test_shows_who_holds_a_lock(self) -> None:
        self.assertEqual(holders(self.rival, self.name), [])
        with lock(self.locks, self.name, ttl_ms=60_000, label="job é@1"):
            (holder,) = holders(self.locks, self.name)
        self.assertEqual(holder.name, "job é@1")
        self.assertIn(holder.remaining_ms, range(1, 60_001))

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


# Leaves a callback that runs or is still to come, and a manager that is ended during shutdown,
# as redlock_c.h advises.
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
    end = lib.redlock_manager_close if sys.version_info >= (3, 13, 8) else lib.redlock_manager_free

    def __del__(self, locks=locks, write=os.write):
        self.end(locks, None)
        write(1, b"ended")

sys.owner = Owner()
sys.exit(7)
"""


def run_python(program: str, argument: str) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        [sys.executable, "-Bc", program, argument],
        cwd=EXAMPLES, capture_output=True, text=True, timeout=PATIENCE,
    )


class TheInterpreter(unittest.TestCase):
    def assert_exits(self, how: str) -> None:
        done = run_python(PROGRAM, how)
        self.assertEqual((done.returncode, done.stdout), (7, "ended"), done.stderr)

    def test_exits_while_a_callback_is_pending(self) -> None:
        self.assert_exits("pending")

    def test_exits_while_a_callback_runs(self) -> None:
        self.assert_exits("running")

    def test_exits_while_the_event_callback_runs(self) -> None:
        self.assert_exits("event")


PRELUDE = """
import atexit, contextlib, logging, os, sys, threading, time
import journal
from journal import lock, manager

name, stack, started = sys.argv[1], contextlib.ExitStack(), threading.Event()
patient = {"node_timeout_ms": 5000, "connect_timeout_ms": 5000}
lasting = {"ttl_ms": 60_000, "wait_ms": 60_000}

def hold():
    locks = stack.enter_context(manager(**patient))
    return locks, stack.enter_context(lock(locks, name, **lasting))
"""


class AProgramWithOpenBlocks(unittest.TestCase):
    """Python ends such blocks while it shuts down, when no other thread can run Python code."""

    def assert_exits(self, program: str, output: str = "") -> None:
        done = run_python(PRELUDE + textwrap.dedent(program) + "sys.exit(7)", self.id())
        self.assertEqual((done.returncode, done.stdout), (7, output), done.stderr)
        self.assertNotRegex(done.stderr, "Exception|Fatal")
        # Without a wait, since a lock that was left behind would expire.
        with manager(**PATIENT) as locks, lock(locks, self.id()):
            pass

    def test_exits_from_an_exit_stack(self) -> None:
        self.assert_exits("hold()\n")

    def test_keeps_the_lock_of_a_generator_until_its_block_ends(self) -> None:
        self.assert_exits("""
            def rows():
                with manager(**patient) as locks, lock(locks, name, **lasting) as lease:
                    try:
                        yield
                    finally:
                        os.write(1, b"held" if lease.held() else b"lost")
            reader = rows()
            next(reader)
        """, "held")

    def test_exits_after_python_has_cleared_the_binding(self) -> None:
        self.assert_exits("""
            hold()
            sys.kept = journal, stack  # sys is cleared last
        """)

    def test_exits_while_a_warning_is_logged(self) -> None:
        self.assert_exits("""
            def stall(record):
                started.set()
                while True: time.sleep(0.001)
            logging.getLogger("redlock").addFilter(stall)
            hold()
            stack.enter_context(manager(nodes="unix:///nonexistent/redis.sock"))
            started.wait()
            sys.kept = stack  # the stalled thread keeps this module's variables alive
            del stack
        """)

    def test_exits_while_a_daemon_thread_waits(self) -> None:
        self.assert_exits("""
            locks, _ = hold()
            waiting = lock(locks, name, wait_ms=-1)
            threading.Thread(target=waiting.__enter__, daemon=True).start()
        """)

    def test_can_lock_in_a_finalizer(self) -> None:
        self.assert_exits("""
            class Owner:
                def __del__(self):
                    with manager(**patient) as locks, lock(locks, name, **lasting):
                        os.write(1, b"locked" if sys.is_finalizing() else b"too early")
            owner = Owner()
        """, "locked")

    def test_exits_in_a_forked_child_and_leaves_the_parents_lock_alone(self) -> None:
        self.assert_exits("""
            locks, lease = hold()
            if os.fork() == 0: sys.exit(3)
            print(os.waitstatus_to_exitcode(os.wait()[1]), end=" ")
            try:
                stack.enter_context(lock(stack.enter_context(manager(**patient)), name))
            except journal.RedlockError as refusal:
                print(refusal.status)
        """, f"3 {HELD_BY_OTHER}\n")


if __name__ == "__main__":
    unittest.main()
