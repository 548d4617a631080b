"""A mutex behaves like threading.Lock, and belongs to the thread or greenlet that acquired it."""

import gc
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta

import pytest
import redlock_native as r
from rig import PATCH, PATIENCE, PATIENT, is_free, is_refused, run, sandbox
from support.live import wait_until


@pytest.fixture
def other():
    """Runs a function on one other thread, which lasts as long as the test."""
    with ThreadPoolExecutor(1) as pool:
        yield pool.submit


def test_it_is_held_from_acquire_to_release(locks, rival, name):
    mutex = locks.mutex(name, fenced=True)
    assert mutex.lease is None and mutex.acquire() is True
    assert (lease := mutex.lease).held and lease.fence and is_refused(rival.lock(name, wait=0))
    assert mutex.release() is None and mutex.lease is None and not lease.held
    with mutex as later:
        assert later is mutex.lease and later.fence > lease.fence
    assert is_free(rival, name)


def test_dropping_it_releases_nothing_and_stops_no_renewal(rival, name):
    assert r.LockManager(**PATIENT).mutex(name, ttl=3).acquire()
    gc.collect()
    assert is_refused(rival.lock(name, wait=4))


@pytest.mark.parametrize("options", [{}, {"permits": 2}, {"owner": "me"}], ids=str)
def test_contention_gives_false(locks, rival, name, other, options):
    mutex = locks.mutex(name, **options)
    for holder in (rival.lock(name), mutex):
        with holder:
            assert mutex.acquire(False) is False and mutex.acquire(timeout=0) is False
            start = time.monotonic()
            assert other(mutex.acquire, timeout=timedelta(seconds=0.2)).result() is False
            assert time.monotonic() - start > 0.1
            waiter = other(mutex.acquire, timeout=PATIENCE)
        assert waiter.result() is True
        other(mutex.release).result()


def test_only_its_holder_can_release_it_or_sees_its_lease(locks, name, other):
    mutex = locks.mutex(name)
    with mutex as lease:
        refusal = other(mutex.release).exception()
        assert isinstance(refusal, r.NotHeld) and isinstance(refusal, RuntimeError)
        assert lease.held and other(lambda: mutex.lease).result() is None
    with pytest.raises(r.NotHeld):
        mutex.release()


def test_its_block_may_end_on_another_thread_and_outlive_the_first(locks, rival, name, other):
    def dependency():
        with mutex as lease:
            yield lease

    mutex, request, leases = locks.mutex(name, ttl=60), dependency(), []
    (first := threading.Thread(target=lambda: leases.append(next(request)))).start()
    first.join()
    assert leases[0].held and not mutex.acquire(False)
    other(next, request, None).result()
    assert is_free(rival, name)


@pytest.mark.skipif(sys.version_info >= (3, 14), reason="its Condition needs a locked() method")
def test_it_serves_a_condition_and_can_be_left_inside_its_block(locks, rival, name, other):
    def notify():
        with condition:
            condition.notify()

    condition = threading.Condition(mutex := locks.mutex(name, ttl=60))
    for block in condition, mutex:
        with block:
            notifier = other(notify)
            assert condition.wait(PATIENCE) and mutex.lease.held
        assert notifier.result() is None and is_free(rival, name)


def test_a_lost_holder_admits_the_next_and_cannot_release_it(locks, name, servers, other):
    mutex = locks.mutex(name, ttl=60, renew_every=0)
    mutex.acquire()
    waiter = other(mutex.acquire)
    servers.flush(name)
    with pytest.raises(r.LockLost):
        mutex.lease.renew()
    assert waiter.result(PATIENCE) and not mutex.lease
    with pytest.raises(r.LockLost):
        mutex.release()
    assert other(lambda: mutex.lease.held).result()
    other(mutex.release).result()


def test_it_can_be_acquired_again_after_its_lease_has_ended(locks, name):
    mutex = locks.mutex(name)
    assert mutex.acquire() and mutex.lease.release() is None
    assert mutex.acquire(timeout=20) and (lease := mutex.lease).held
    mutex.release()
    assert not lease.held


def test_each_of_two_lost_holds_raises(locks, name, servers):
    mutex = locks.mutex(name, ttl=60, renew_every=0)
    for _ in range(2):
        assert mutex.acquire(timeout=20)
        servers.flush(name)
        with pytest.raises(r.LockLost):
            mutex.lease.renew()
    for _ in range(2):
        with pytest.raises(r.LockLost):
            mutex.release()


def test_an_outage_raises_unless_there_is_no_timeout(name, servers, other):
    with r.LockManager(node_timeout=0.1) as locks:
        mutex = locks.mutex(name)
        with servers.stopped(2):
            waiter = other(mutex.acquire)
            for how in ({"blocking": False}, {"timeout": 0.5}):
                with pytest.raises(r.NoQuorum):
                    mutex.acquire(**how)
            assert not waiter.done()
        assert waiter.result(PATIENCE)
        other(mutex.release).result()


def test_closing_the_manager_ends_a_wait_for_another_thread(locks, name, other):
    with pytest.raises(r.LockLost), (mutex := locks.mutex(name)):
        waiter = other(mutex.acquire)
        locks.close()
        assert isinstance(waiter.exception(PATIENCE), r.ShutDown)


def test_wrong_arguments_take_no_lock(locks, name):
    mutex = locks.mutex(name)
    for call, kind, message in [
        (lambda: mutex.acquire(False, 1), ValueError, "cannot have a timeout"),
        (lambda: mutex.acquire(timeout=-2), ValueError, "^timeout must be"),
        (lambda: mutex.acquire(timeout="1"), TypeError, "^timeout must be"),
        (lambda: mutex.acquire(None), TypeError, "^blocking must be a bool"),
        (lambda: mutex.acquire(0.5), TypeError, "^blocking must be a bool"),
        (lambda: mutex.acquire(blocking_timeout=1), TypeError, "pass `blocking` or `timeout`"),
        (lambda: locks.mutex(name, timeout=5), TypeError, "pass `ttl`"),
        (lambda: locks.mutex(name, wait=5), TypeError, r"acquire\(timeout="),
        (lambda: locks.mutex([name]), TypeError, "must be a str or bytes"),
    ]:
        with pytest.raises(kind, match=message):
            call()
    assert mutex.lease is None


def test_the_end_of_its_thread_releases_it_with_a_warning(locks, rival, name, caplog):
    def forget():
        leases.append(mutex.acquire() and mutex.lease)

    mutex, leases = locks.mutex(name, ttl=60), []
    with pytest.warns(RuntimeWarning, match="never released") as seen:
        (thread := threading.Thread(target=forget)).start()
        thread.join()
        wait_until(lambda: len(seen), "it warns")
    assert (seen[0].filename, seen[0].lineno) == (__file__, forget.__code__.co_firstlineno + 1)
    assert not leases[0].held and is_free(rival, name) and mutex.acquire(timeout=20)
    mutex.release()
    wait_until(lambda: f"{name}: " in caplog.text, "it is logged")


@pytest.mark.parametrize("before", ["", PATCH], ids=["unpatched", "patched"])
def test_it_belongs_to_a_greenlet(name, before):
    done = run("""
        import gevent, greenlet
        mutex, turns = r.LockManager().mutex(NAME, ttl=60), []
        def work():
            with mutex:
                turns.append("in")
                gevent.sleep(0.001)
                turns.append("out")
        def steal():
            try:
                mutex.release()
            except RuntimeError:
                return mutex.lease is None
        with mutex:
            assert gevent.spawn(steal).get()
        gevent.joinall([gevent.spawn(work) for _ in range(20)], raise_error=True)
        assert turns == ["in", "out"] * 20
        assert (kept := gevent.spawn(mutex.acquire)).get() and mutex.acquire(timeout=20)
        mutex.release()
        (raw := greenlet.greenlet(r.LockManager().mutex(NAME, ttl=60).acquire)).switch()
        assert mutex.acquire(timeout=20)
        """, name, before)
    assert done.stderr.count("RuntimeWarning") == 2


def test_a_forked_child_waits_like_another_process(name):
    done = run("""
        mutex = r.LockManager(**PATIENT).mutex(NAME, ttl=60)
        mutex.acquire()
        if os.fork() == 0:
            assert not mutex.lease.held and not mutex.acquire(False)
            try:
                mutex.release()
            except r.LockLost:
                sys.exit()
            sys.exit(1)
        assert os.wait()[1] == 0 and mutex.lease.held
        """, name)
    assert "Warning" not in done.stderr


def test_the_exit_releases_it_silently_unless_a_daemon_thread_has_it(name, servers):
    done = run("""
        locks, ready = r.LockManager(), threading.Event()
        def hold():
            locks.mutex(NAME + "daemon", ttl=60).acquire()
            own.acquire(timeout=0.01)
            ready.set()
            own.acquire()
        (own := locks.mutex(NAME, ttl=60)).acquire()
        threading.Thread(target=hold, daemon=True).start()
        ready.wait()
        """, name)
    servers.await_release(name)
    assert done.stderr == "" and servers.keys(name + "daemon") >= 2


@pytest.mark.parametrize("shape", [["-n", "5"], ["--sentinel"], ["--cluster"]], ids=" ".join)
def test_many_threads_take_turns_with_default_options(name, shape):
    def work(i):
        for _ in range(5):
            with mutexes[i % 3] as lease:
                fences.append(lease.fence)
                time.sleep(0.001)
                fences.append(lease.fence)

    with sandbox(*shape) as servers, r.LockManager(servers.nodes) as locks:
        mutexes, fences = [locks.mutex(name, fenced=True) for _ in range(3)], []
        with ThreadPoolExecutor(60) as pool:
            list(pool.map(work, range(60)))
    assert fences == sorted(fences) and len(set(fences)) == 300
