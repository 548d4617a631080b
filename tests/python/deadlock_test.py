"""An endless wait for the caller's own lock raises WouldDeadlock. No other wait does."""

import asyncio
import contextlib
import contextvars
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
from entries import in_generator
from rig import PATCH, PATIENCE, is_free, run
from support.live import wait_until

pytestmark = pytest.mark.timeout(PATIENCE)
SHARED, TWO, ME = {"shared": True}, {"permits": 2}, {"owner": "me"}


@pytest.mark.parametrize(("outer", "inner", "is_refused"), [
    ([{}], {}, True), ([{}], SHARED, True), ([SHARED], {}, True), ([SHARED], SHARED, False),
    ([TWO], TWO, False), ([TWO, TWO], TWO, True), ([TWO], {"permits": 3}, True), ([TWO], {}, True),
    ([ME], {"owner": b"me"}, False), ([ME], {"owner": "you"}, True), ([ME], {}, True),
    ([ME | SHARED], ME, False), ([{"ttl": 1, "max_hold": 60}], {}, True)], ids=str)
@pytest.mark.parametrize("is_async", [False, True])
def test_each_pair_of_lock_types(locks, rival, name, outer, inner, is_refused, is_async):
    async def main():
        async with contextlib.AsyncExitStack() as stack:
            for lock in (locks.lock(name, **options) for options in [*outer, inner]):
                leases.append(await stack.enter_async_context(lock) if is_async
                              else stack.enter_context(lock))
            assert all(leases)

    leases = []
    with pytest.raises(r.WouldDeadlock, match=name) if is_refused else contextlib.nullcontext():
        asyncio.run(main())
    assert len(leases) == len(outer) + (not is_refused) and is_free(rival, name)


def test_any_form_of_the_same_resource_counts(locks, rival, name):
    async def enter():
        async with locks.lock(name):
            pass

    with locks.lock([name + "a", name]), r.LockManager(key_prefix="other:") as prefixed:
        for wait in (locks.lock(name.encode()).acquire, locks.lock([name + "b", name])(int),
                     rival.lock(name).acquire, locks.mutex(name).acquire,
                     locks.election(name).acquire, lambda: asyncio.run(enter()),
                     lambda: contextvars.copy_context().run(locks.lock(name).acquire)):
            with pytest.raises(r.WouldDeadlock):
                wait()
        with prefixed.lock(name) as lease:
            assert lease.held


@pytest.mark.parametrize("limit", [{"wait": 0.05}, {"give_up_after": 1}, {"max_attempts": 1}])
def test_a_wait_with_a_limit_ends_as_usual(locks, name, limit):
    with locks.lock(name), pytest.raises(r.HeldByOther):
        locks.lock(name, **limit).acquire()


@pytest.mark.parametrize(("kind", "options"), [("lock", {}), ("mutex", {}), ("mutex", ME)], ids=str)
def test_a_second_acquire_after_a_forgotten_release(locks, name, kind, options):
    (lock := getattr(locks, kind)(name, **options)).acquire()
    with pytest.raises(r.WouldDeadlock):
        lock.acquire()
    lock.release()


@pytest.mark.parametrize("kind", ["lock", "mutex"])
def test_a_blocking_with_in_two_tasks(locks, rival, name, kind):
    async def handle():
        with lock:
            await asyncio.sleep(0)

    async def main():
        return await asyncio.gather(handle(), handle(), return_exceptions=True)

    lock = getattr(locks, kind)(name, ttl=60)
    first, second = asyncio.run(main())
    assert first is None and "async with" in str(second) and is_free(rival, name)


def test_a_nested_reader_beside_a_waiting_writer(locks, rival, name):
    def is_kept_out():
        with contextlib.suppress(r.WouldDeadlock), locks.lock(name, shared=True):
            return False
        return True

    with ThreadPoolExecutor() as pool, locks.lock(name, shared=True) as outer:
        writer = pool.submit(rival.lock(name)(int))
        wait_until(is_kept_out, "the writer has set its flag")
        assert outer.held and not writer.done()
    assert writer.result() == 0


def test_a_nested_reader_waits_through_an_outage(name, servers):
    with r.LockManager(node_timeout=0.1) as locks, locks.lock(name, ttl=60, shared=True):
        (outage := contextlib.ExitStack()).enter_context(servers.stopped(2))
        (timer := threading.Timer(2.5, outage.close)).start()
        try:
            with locks.lock(name, shared=True) as inner:
                assert inner.held
        finally:
            timer.join()


class TestAWaitThatCanEnd:
    def test_for_a_lease_that_was_handed_to_another_thread(self, locks, name):
        lock = locks.lock(name)
        for _ in range(3):
            (timer := threading.Timer(0.05, lock.acquire().release)).start()
        timer.join()
        assert locks.inspect(name) == []

    def test_for_a_lease_that_expires(self, locks, name):
        lock = locks.lock(name, ttl=0.3, renew_every=0)
        assert [lock.acquire().token for _ in range(2)]

    def test_for_a_block_that_an_earlier_request_has_left_open(self, locks, name):
        """As FastAPI runs a dependency that yields."""
        def request():
            return contextvars.copy_context().run, in_generator, lock

        lock = locks.lock(name)
        with locks.lock(name + "/start"), ThreadPoolExecutor(1) as pool:
            _, leave = pool.submit(*request()).result()
            second = pool.submit(*request())
            with pytest.raises(TimeoutError):  # and not WouldDeadlock
                second.result(0.2)
            leave(None)
            lease, leave = second.result()
            assert lease.held and leave(None) is None

    def test_of_a_child_task_that_its_parent_does_not_await(self, locks, name):
        async def enter():
            async with lock as lease:
                return lease.held

        async def main():
            async with lock:
                child = asyncio.create_task(enter())
                await asyncio.sleep(0.05)
            return await child

        lock = locks.lock(name)
        assert asyncio.run(main())

    def test_of_another_greenlet(self, name):
        run("""
            import gevent
            lock = r.LockManager().lock(NAME)
            work = lock(lambda: gevent.sleep(0.01))
            gevent.joinall([gevent.spawn(work) for _ in range(5)], raise_error=True)
            """, name, PATCH)
