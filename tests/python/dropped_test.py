"""A lease that nothing refers to stays held until its caller releases it or ends."""

import asyncio
import contextlib
import gc
import re
import sys
import threading
import unittest.mock
import warnings
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
import wrapt
from rig import PATCH, PATIENCE, is_free, is_refused, run
from support.live import wait_until

pytestmark = pytest.mark.filterwarnings("error::RuntimeWarning")


def in_thread(function):
    (thread := threading.Thread(target=function)).start()
    thread.join()


class TestTheLocksRelease:
    @pytest.mark.parametrize("kind", ["lock", "election"])
    def test_ends_a_dropped_lease(self, locks, rival, name, kind):
        assert (lock := getattr(locks, kind)(name, ttl=60)).acquire()
        gc.collect()
        assert is_refused(rival.lock(name, wait=0))
        lock.release()
        assert is_free(rival, name)

    def test_serves_a_library_that_expects_a_threading_lock(self, locks, rival, name):
        with wrapt.synchronized(locks.lock(name, ttl=60)):
            assert is_refused(rival.lock(name, wait=0))
        assert is_free(rival, name)

    def test_ends_only_the_callers_last_acquire_of_that_object(self, locks, name):
        lock = locks.lock(name, shared=True)
        with lock as block, ThreadPoolExecutor() as pool:
            leases = [lock.acquire() for _ in range(3)]
            assert isinstance(pool.submit(lock.release).exception(), r.NotHeld)
            with pytest.raises(r.NotHeld, match="this Lock object"):
                locks.lock(name, shared=True).release()
            leases[2].release()
            lock.release()
            assert [lease.held for lease in leases] == [True, False, False]
            lock.release()
            with pytest.raises(r.NotHeld):
                lock.release()
            assert block.held

    def test_tells_tasks_apart_also_through_wait_for(self, locks, rival, name):
        async def work(turns):
            token = (await asyncio.wait_for(lock.acquire_async(), PATIENCE)).token
            await asyncio.sleep(0.01 * turns)
            assert token.partition("@")[2] in [one.name for one in rival.inspect(name)]
            await asyncio.wait_for(lock.release_async(), PATIENCE)
            with pytest.raises(r.NotHeld):
                await lock.release_async()

        async def main():
            await asyncio.gather(*map(work, range(10)))

        lock = locks.lock(name, ttl=60, permits=3)
        asyncio.run(main())
        assert is_free(rival, name)

    def test_reports_the_end_by_max_hold_however_much_came_between(self, locks, rival, name):
        (lock := locks.lock(name, ttl=1, max_hold=1)).acquire()
        assert is_free(rival, name)
        for i in range(100):
            locks.lock(f"{name}/{i}").acquire().release()
        with pytest.raises(r.LockLost, match="max_hold"):
            lock.release()

    def test_can_be_mocked(self):
        async def main():
            await fake.acquire_async()
            await fake.release_async()

        fake = unittest.mock.create_autospec(r.Lock, instance=True)
        asyncio.run(main())
        fake.release_async.assert_awaited_once()


class TestTheCallersEnd:
    def test_releases_with_a_warning_at_the_users_line(self, locks, rival, name, caplog):
        def drop():
            lock.acquire()
            held.append(is_refused(rival.lock(name, wait=0)))

        async def drop_async():
            await lock.acquire_async()
            held.append(is_refused(rival.lock(name, wait=0)))

        async def main():
            await (task := asyncio.create_task(drop_async()))
            assert await asyncio.to_thread(is_free, rival, name) and task.done()

        lock, held = locks.lock(name, ttl=60), []
        with pytest.warns(RuntimeWarning, match="never released.*`finally`") as seen:
            in_thread(drop)
            asyncio.run(main())
        assert held == [True, True] and name not in str(seen[0].message)
        assert [(w.filename, w.lineno) for w in seen] == [
            (__file__, f.__code__.co_firstlineno + 1) for f in (drop, drop_async)]
        wait_until(lambda: re.search(f"{name}: .*without release", caplog.text), "it is logged")

    @pytest.mark.parametrize("before", ["", PATCH], ids=["unpatched", "patched"])
    def test_may_be_that_of_a_greenlet(self, name, before):
        done = run("""
            import gevent
            lock = r.LockManager().lock(NAME, ttl=60, wait=20)
            assert (kept := gevent.spawn(lambda: bool(lock.acquire()))).get()
            lock.acquire().release()
            """, name, before)
        assert done.stderr.count("never released") == 1

    def test_spares_a_lease_that_was_handed_on_until_that_is_dropped(self, locks, rival, name):
        leases = []
        in_thread(lambda: leases.append(locks.lock(name, ttl=60).acquire()))
        assert leases[0].held
        with pytest.warns(RuntimeWarning, match="never released"):
            leases.clear()
        assert is_free(rival, name)

    @pytest.mark.parametrize("kind", ["lock", "mutex", "async"])
    def test_releases_the_block_of_a_dropped_stack(self, locks, rival, name, kind):
        def work():
            contextlib.ExitStack().enter_context(lock)
            gc.collect()
            held.append(is_refused(rival.lock(name, wait=0)))

        async def work_async():
            await contextlib.AsyncExitStack().enter_async_context(lock)
            gc.collect()
            held.append(is_refused(rival.lock(name, wait=0)))

        async def main():
            await (task := asyncio.create_task(work_async()))
            assert await asyncio.to_thread(is_free, rival, name) and task.done()

        lock, held = (locks.mutex if kind == "mutex" else locks.lock)(name, ttl=60), []
        if kind == "async":
            asyncio.run(main())
        else:
            in_thread(work)
        assert held == [True] and is_free(rival, name)

    def test_raises_nothing_if_warnings_are_errors(self, locks, rival, name, monkeypatch):
        monkeypatch.setattr(sys, "unraisablehook", (seen := []).append)
        with warnings.catch_warnings(action="error"):
            in_thread(locks.lock(name, ttl=60).acquire)
            assert is_free(rival, name)
        assert [unraisable.exc_type for unraisable in seen] == [RuntimeWarning]

    @pytest.mark.parametrize("code", [
        "lock.acquire().release()",
        "lock.acquire()",
        "kept = lock.acquire()",
        "(lambda lease: sys.exit())(lock.acquire())",
        "kept = lock.acquire()\nif os.fork() == 0: del kept\nelse: os.wait()",
    ])
    def test_is_silent_at_exit_and_in_a_child(self, name, servers, code):
        done = run(f"locks = r.LockManager()\nlock = locks.lock(NAME, ttl=60)\n{code}", name)
        assert "Warning" not in done.stderr
        servers.await_release(name)


@pytest.mark.parametrize("has_one_name", [False, True])
def test_a_long_lived_thread_does_not_collect_ended_leases(name, has_one_name):
    holds, locks = [], r.LockManager()
    lock = locks.lock(name, shared=True, ttl=0.2, renew_every=0)
    for batch in range(10):
        for i in range(30):
            other = locks.lock(f"{name}/{batch}/{i}", ttl=0.2, renew_every=0)
            lease = (lock if has_one_name else other).acquire()
            holds.append(weakref.ref(lease._hold))
        assert lease.wait_stopped(PATIENCE)
    assert sum(hold() is not None for hold in holds) < 150
