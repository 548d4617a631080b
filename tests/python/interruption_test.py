"""Signals and cancellations end a wait, and strand no lock."""

import asyncio
import contextlib
import dis
import gc
import itertools
import os
import random
import signal
import sys
import threading
from inspect import CO_COROUTINE

import pytest
import uvloop
from redlock_native import LockLost, LockManager
from rig import PATIENCE, PATIENT, program, run, running
from support.live import wait_until


class Interrupt(KeyboardInterrupt):
    pass


def interrupt(*_):
    raise Interrupt


def raise_at(point):
    """Raises Interrupt at the package's `point`-th chance to run a signal handler.

    Python runs handlers when a function starts or resumes, and when a native call returns.
    """
    points = itertools.count()

    def check(frame, is_point):
        if is_point and "redlock_native" in frame.f_code.co_filename and next(points) == point:
            raise Interrupt

    def trace(frame, event, _):
        frame.f_trace_opcodes = True
        check(frame, event == "call" and not frame.f_code.co_flags & CO_COROUTINE)
        if event == "opcode":  # A profiler does not see the calls of nanobind's functions.
            was_call = last.pop(frame, "").startswith("CALL")
            last[frame] = dis.opname[frame.f_code.co_code[frame.f_lasti]]
            check(frame, was_call and returned.pop() is not frame if returned else was_call)
        elif event == "return":
            returned[:] = [frame.f_back]
        return trace

    last, returned = {}, []
    sys.settrace(trace)


def interrupt_one_turn(loop, point):
    """Returns False if the turn ends before that point."""
    try:
        raise_at(point)
        loop.stop()
        loop.run_forever()
    except Interrupt:
        return True
    finally:
        sys.settrace(None)
    return False


@pytest.mark.parametrize("waits", [
    "with locks.lock(NAME): pass",
    "locks.election(NAME).acquire()",
    "asyncio.run(locks.lock(NAME).acquire_async())",
])
def test_ctrl_c_ends_an_endless_wait(rival, name, servers, waits):
    code = "import signal; signal.signal(signal.SIGINT, signal.default_int_handler)\n"
    code += f"locks = r.LockManager()\n{waits}"
    with rival.lock(name), running(program(code, name)) as child:
        servers.await_waiter(name)
        child.send_signal(signal.SIGINT)
        assert child.wait(PATIENCE) == -signal.SIGINT


def test_a_signal_to_another_thread_ends_the_main_threads_wait(locks, rival, name, servers):
    def send():
        servers.await_waiter(name)
        signal.pthread_kill(threading.get_ident(), signal.SIGUSR1)

    before = signal.signal(signal.SIGUSR1, interrupt)
    with rival.lock(name), pytest.raises(Interrupt) as kept:
        threading.Thread(target=send).start()
        locks.lock(name, wait=600).acquire()
    signal.signal(signal.SIGUSR1, before)
    with rival.lock(name, wait=PATIENCE):
        assert kept.traceback  # it keeps the interrupted frames alive


@pytest.mark.parametrize("before", ["", "import gevent"], ids=["plain", "with a hub"])
def test_an_exception_that_is_sent_to_a_thread_ends_each_wait(name, before):
    """As dramatiq's time limit does. The waits have no end, or a far one."""
    run("""
        import ctypes
        locks, ended = r.LockManager(long_wait=600, **PATIENT), threading.Semaphore(0)
        election, mutex = locks.election(NAME), locks.mutex(NAME + "/mutex")
        term = election.acquire()
        mutex.acquire()
        leader = election.leader()

        class TimeLimit(BaseException):
            pass

        def work(wait):
            if "gevent" in sys.modules:
                gevent.get_hub()
            try:
                wait()
            except TimeLimit:
                ended.release()

        waits = [locks.lock(NAME).acquire, locks.lock(NAME, wait=600)(print), election.acquire,
                 locks.mutex(NAME).acquire, mutex.acquire, term.wait_stopped,
                 lambda: term.wait_stopped(600), lambda: election.next_leader(leader)]
        threads = [threading.Thread(target=work, args=[wait], daemon=True) for wait in waits]
        for thread in threads:
            thread.start()
        assert not ended.acquire(timeout=0.7)  # They outlast a step of the wait.
        for thread in threads:
            ctypes.pythonapi.PyThreadState_SetAsyncExc(
                ctypes.c_ulong(thread.ident), ctypes.py_object(TimeLimit))
        assert all(ended.acquire(timeout=10) for _ in threads)
    """, name, before)


@pytest.mark.filterwarnings("ignore:coroutine .* was never awaited")
@pytest.mark.parametrize("form", ["with", "async with", "mutex"])
def test_no_lock_is_left_wherever_a_handler_raises(locks, name, form):
    lock = locks.mutex(name, ttl=60) if form == "mutex" else locks.lock(name, ttl=60)

    async def enter():
        async with lock:
            pass

    kept = []  # tracebacks keep the garbage collector from cleaning up
    for point in itertools.count():
        try:
            raise_at(point)
            if form == "async with":
                asyncio.run(enter())
            else:
                with lock:
                    pass
            break
        except Interrupt as raised:
            kept.append(raised)
        finally:
            sys.settrace(None)
        locks.lock(name, wait=20).acquire().release()
    assert len(kept) > 30


def test_a_handler_that_raises_in_the_loop_loses_no_wake_up(locks, name, servers):
    def is_interrupted(point):
        names = [f"{name}/{point}/{i}" for i in range(3)]
        tasks = [loop.create_task(locks.lock(each, ttl=60).acquire_async()) for each in names]
        loop.stop()
        loop.run_forever()  # one turn, in which the calls start
        for each in names:
            wait_until(lambda each=each: servers.keys(each) >= 2, "it is granted")
        locks.inspect(name)  # its result follows theirs
        was_interrupted = interrupt_one_turn(loop, point)
        for lease in loop.run_until_complete(asyncio.wait_for(asyncio.gather(*tasks), PATIENCE)):
            lease.release()
        return was_interrupted

    with contextlib.closing(asyncio.new_event_loop()) as loop:
        assert len(list(itertools.takewhile(is_interrupted, itertools.count()))) > 3


def test_a_handler_that_raises_in_the_loop_cancels_each_stopped_block_once(name):
    async def work(lock, entered):
        with pytest.raises(LockLost):
            async with lock:
                await entered.wait()
                await asyncio.Event().wait()
        return asyncio.current_task().cancelling()

    def is_interrupted(point):
        entered = asyncio.Barrier(4)
        with LockManager(**PATIENT) as locks:  # closing it fires the stop signals
            tasks = [loop.create_task(work(locks.lock(f"{name}/{point}/{i}", ttl=60), entered))
                     for i in range(3)]
            loop.run_until_complete(entered.wait())
        was_interrupted = interrupt_one_turn(loop, point)
        ended = asyncio.wait_for(asyncio.gather(*tasks, return_exceptions=True), PATIENCE)
        assert loop.run_until_complete(ended) == [0, 0, 0]
        return was_interrupted

    with contextlib.closing(asyncio.new_event_loop()) as loop:
        assert len(list(itertools.takewhile(is_interrupted, itertools.count()))) > 3


@pytest.mark.timeout(method="thread")  # the other method needs SIGALRM
@pytest.mark.parametrize("kind", ["lock", "mutex"])
def test_no_lock_is_left_by_real_signals(locks, name, kind):
    lock, kept, chance = getattr(locks, kind)(name, ttl=60), [], random.Random(1)
    gc.collect()  # an earlier test's finalizer would swallow the exception
    before = signal.signal(signal.SIGALRM, interrupt)
    try:
        while len(kept) < 200:
            try:
                signal.setitimer(signal.ITIMER_REAL, chance.uniform(0.00001, 0.005))
                while True:
                    with lock:
                        pass
            except Interrupt as raised:
                kept.append(raised)
            locks.lock(name, wait=20).acquire().release()
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        signal.signal(signal.SIGALRM, before)


@pytest.mark.parametrize("run_loop", [asyncio.run, uvloop.run], ids=["asyncio", "uvloop"])
def test_no_lock_is_left_whenever_a_task_is_cancelled(locks, name, run_loop):
    chance = random.Random(1)

    async def work(lock):
        while True:
            async with lock:
                await asyncio.sleep(0)

    async def cancel_often(resource):
        lock, kept = locks.lock(resource, ttl=60), []
        for _ in range(20):
            tasks = [asyncio.create_task(work(lock)) for _ in range(2)]
            await asyncio.sleep(chance.uniform(0, 0.02))
            while not all(task.done() for task in tasks):  # the cleanup is cancelled too
                chance.choice(tasks).cancel()
                await asyncio.sleep(0)
            assert all(task.cancelled() for task in tasks)
            kept += tasks
        async with locks.lock(resource, wait=20):
            pass

    async def main():
        await asyncio.gather(*(cancel_often(f"{name}/{i}") for i in range(20)))

    run_loop(main())


def test_a_grant_is_released_if_its_task_is_cancelled_before_it_resumes(locks, name, servers):
    async def main():
        task = asyncio.create_task(locks.lock(name, ttl=60).acquire_async())
        await asyncio.sleep(0)
        wait_until(lambda: servers.keys(name) >= 2, "it is granted")  # blocks the loop
        task.cancel()
        with pytest.raises(asyncio.CancelledError) as kept:
            await task
        servers.await_release(name)
        assert kept.traceback

    asyncio.run(main())


def test_closed_loops_leave_no_descriptor(locks, name):
    def count():
        for run_loop in (asyncio.run, uvloop.run) * 10:
            run_loop(locks.inspect_async(name))
        gc.collect()
        return len(os.listdir("/proc/self/fd"))

    assert count() >= count()
