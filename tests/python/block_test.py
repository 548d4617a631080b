"""A block ends its own lease and no other, however it is entered and left."""

import asyncio
import contextlib
import functools
import gc
import inspect
import threading
import time
import unittest.mock
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
from entries import WAYS, Service, Wrapper, in_generator, plain_with
from rig import PATIENCE, PATIENT, is_free, is_refused, run, sandbox
from support.live import ask, wait_until

AT_MARGIN = {"ttl": 60, "stop_margin": 53.6, "renew_every": 0}


async def raised_by(leave, error):
    """Returns the type of the exception that comes out of the block, as after `with`."""
    try:
        if inspect.isawaitable(pending := leave(error)):
            await pending
    except BaseException as raised:
        assert raised is error or not isinstance(raised, r.LockLost) or raised.__cause__ is error
        return type(raised)
    return error and type(error)


async def in_task(leave, error):
    return await asyncio.create_task(raised_by(leave, error))


async def in_thread(leave, error):
    return await asyncio.to_thread(lambda: asyncio.run(raised_by(leave, error)))


@pytest.mark.parametrize("enter", WAYS.values(), ids=WAYS)
class TestEachWayToEnter:
    """Two blocks are open on one Lock. The older one ends first, unless the test says otherwise."""

    @pytest.mark.parametrize("other", [None, plain_with], ids=["beside its like", "beside with"])
    @pytest.mark.parametrize(("where", "error", "ending"), [
        (raised_by, None, 0), (raised_by, None, 1), (raised_by, KeyError, 0),
        (raised_by, asyncio.CancelledError, 0), (raised_by, GeneratorExit, 0),
        (in_task, None, 0), (in_thread, None, 0)])
    def test_a_held_block_releases_at_once(self, locks, rival, name, enter, other, where, error,
                                           ending):
        async def main():
            lock = locks.lock(name, ttl=60, permits=2)
            blocks = [await enter(lock), await (other or enter)(lock)]
            (lease, leave), (others, leave_other) = blocks[ending], blocks[1 - ending]
            assert is_refused(rival.lock(name, permits=2, wait=0))
            assert await where(leave, error and error()) is error
            assert (lease.held, others.held) == (False, True)
            assert is_free(rival, name, permits=2)
            assert await raised_by(leave_other, None) is None and not others.held

        asyncio.run(main())

    @pytest.mark.parametrize(("where", "error", "raised"), [
        (raised_by, None, r.LockLost), (raised_by, KeyError, r.LockLost),
        (raised_by, GeneratorExit, r.LockLost), (raised_by, SystemExit, SystemExit),
        (raised_by, KeyboardInterrupt, KeyboardInterrupt), (in_thread, None, r.LockLost),
        (raised_by, asyncio.CancelledError, asyncio.CancelledError)])
    def test_a_lost_block_spares_the_next_holder(self, locks, rival, name, servers, enter, where,
                                                 error, raised):
        async def main():
            lock = locks.lock(name, ttl=60, renew_every=0)
            lease, leave = await asyncio.create_task(enter(lock))  # a finished task gets no cancel
            servers.flush(name)
            with pytest.raises(r.LockLost):
                lease.renew()
            successor, leave_successor = await enter(lock)
            if raised in (SystemExit, KeyboardInterrupt) and enter.__name__ == "methods_in_a_pool":
                assert await where(leave, None) is r.LockLost  # they would stop the loop
            else:
                assert await where(leave, error and error()) is raised
            assert successor.held and is_refused(rival.lock(name, wait=0))
            assert await raised_by(leave_successor, None) is None and is_free(rival, name)

        asyncio.run(main())

    def test_only_a_cancelled_block_keeps_its_keys_at_the_margin(self, locks, rival, name, enter):
        async def main():
            lock = locks.lock(name, permits=2, **AT_MARGIN)
            (others, leave_other), error = await plain_with(lock), None
            lease, leave = await enter(lock)
            try:
                await (asyncio.sleep(PATIENCE) if enter.is_async else lease.wait_stopped_async())
            except asyncio.CancelledError as cancelled:
                error = cancelled
            assert lease.held and (error is not None) == enter.is_async
            assert await raised_by(leave, error) is (error and r.LockLost)
            assert (lease.held, others.held, asyncio.current_task().cancelling()) == (0, 1, 0)
            if enter.is_async:
                assert is_refused(rival.lock(name, permits=2, wait=0.1))
                lease.release()
            assert is_free(rival, name, permits=2)
            assert await raised_by(leave_other, None) is None

        asyncio.run(main())

    def test_an_abandoned_block_ends_if_python_leaves_it(self, locks, rival, name, enter):
        async def main():
            lock = locks.lock(name, ttl=60, permits=2)
            lease, others = (await enter(lock))[0], await plain_with(lock)
            gc.collect()
            if enter.is_finalized:
                await asyncio.wait_for(lease.wait_stopped_async(), PATIENCE)
                assert is_free(rival, name, permits=2)
            else:
                assert lease.held and is_refused(rival.lock(name, permits=2, wait=0))
            assert others[0].held and await raised_by(others[1], None) is None
            with contextlib.suppress(r.NotHeld):
                lease.release()

        asyncio.run(main())


class TestExitByHand:
    @pytest.fixture
    def lock(self, locks, name):
        return locks.lock(name, ttl=60, permits=8)

    @staticmethod
    def hold(lock):
        """Nothing tells two of these apart."""
        return lock.__enter__(), lambda: lock.__exit__(None, None, None)

    def test_an_ambiguous_one_raises_until_a_lease_is_released(self, lock):
        (first, leave_first), (second, leave_second) = self.hold(lock), self.hold(lock)
        with pytest.raises(RuntimeError, match="cannot tell which of 2"):
            leave_first()
        assert first.held and second.held
        first.release()
        leave_second()
        assert not second.held

    def test_repeating_an_ambiguous_one_never_ends_the_next_holder(self, locks, name):
        lock = locks.lock(name, ttl=60)
        first, leave_first = self.hold(lock)
        first.release()
        second, _ = self.hold(lock)
        for _ in range(2):
            with pytest.raises(RuntimeError, match="cannot tell"):
                leave_first()
        assert second.held

    def test_a_method_with_a_key_is_ambiguous_too(self, lock):
        class Registry(Service):
            def stop(self, key):
                self.lock.__exit__(None, None, None)

        leases = [(registry := Registry(lock)).start(), registry.start()]
        with pytest.raises(RuntimeError, match="cannot tell"):
            registry.stop(0)
        assert all(leases)

    def test_a_helper_that_looks_methods_up_pairs_no_strangers(self, lock):
        def find(name):
            return getattr(lock, name)

        def hold():
            return find("__enter__")(), find("__exit__")

        blocks = [hold() for _ in range(3)]
        with contextlib.suppress(RuntimeError):
            blocks[0][1](None, None, None)
        assert blocks[1][0].held and blocks[2][0].held

    def test_a_mock_may_pass_the_calls_on(self, lock):
        spy = unittest.mock.MagicMock()
        spy.__enter__.side_effect, spy.__exit__.side_effect = lock.__enter__, lock.__exit__
        with spy as lease:
            assert lease.held
        assert not lease.held

    def test_a_functions_argument_need_not_be_a_wrapper(self, lock):
        lease = (lambda _: lock.__enter__())(first := threading.Event())
        (lambda _: lock.__exit__(None, None, None))(type(first)())
        assert not lease.held

    @pytest.mark.parametrize("method", ["__enter__", "__exit__"])
    def test_a_subclass_may_replace_one_method(self, lock, method):
        def timed(self, *how):
            return original(self, *how)

        original = getattr(r.Lock, method)
        lock.__class__ = type("Timed", (r.Lock,), {method: timed})
        with lock as outer:
            with lock as inner:
                pass
            assert (outer.held, inner.held) == (True, False)
        assert not outer.held

    def test_the_only_one_may_come_from_any_thread(self, lock):
        lease, leave = self.hold(lock)
        with lock as own, ThreadPoolExecutor() as pool:
            pool.submit(leave).result()
            assert (lease.held, own.held) == (False, True)

    @pytest.mark.parametrize("shared", ["functions", "wrapper", "methods", "reversed methods"])
    def test_each_thread_ends_its_own(self, lock, shared):
        if shared == "functions":
            enter, leave = (lambda: lock.__enter__()), (lambda *how: lock.__exit__(*how))
        elif shared == "wrapper":
            enter, leave = (wrapper := Wrapper(lock)).__enter__, wrapper.__exit__
        elif shared == "methods":
            enter, leave = lock.__enter__, lock.__exit__
        else:
            leave, enter = lock.__exit__, lock.__enter__
        with contextlib.ExitStack() as stack:
            threads = [stack.enter_context(ThreadPoolExecutor(1)) for _ in range(3)]
            leases = [thread.submit(enter).result() for thread in threads]
            for i, held in ((1, [1, 0, 1]), (0, [0, 0, 1]), (2, [0, 0, 0])):
                threads[i].submit(leave, None, None, None).result()
                assert [lease.held for lease in leases] == held

    @pytest.mark.parametrize("form", ["plain", "aliases", "decorated", "delegating"])
    def test_nested_ones_end_the_innermost(self, lock, form):
        def traced(method):
            return functools.wraps(method)(lambda *arguments: method(*arguments))

        class Recursive(Wrapper):
            def acquire(self):
                return self.__enter__() if form == "delegating" else self.lock.__enter__()

            def release(self, *how):
                (self.__exit__ if form == "delegating" else self.lock.__exit__)(None, None, None)

            if form == "aliases":
                __enter__, __exit__ = acquire, release
            elif form == "decorated":
                __enter__, __exit__ = traced(Wrapper.__enter__), traced(Wrapper.__exit__)

        def enter_twice(enter):
            return enter(), enter()

        shared, service, stack = Recursive(lock), Service(lock), contextlib.ExitStack()
        outer, inner = lock.__enter__(), lock.__enter__()
        lock.__exit__(None, None, None)
        assert (outer.held, inner.held) == (True, False)
        with shared as first:
            with shared as second:
                pass
            assert (first.held, second.held) == (True, False)
        first, second = shared.acquire(), shared.acquire()
        shared.release()
        assert (first.held, second.held) == (True, False)
        shared.release()
        third, fourth = enter_twice(service.start)
        service.stop()
        assert (third.held, fourth.held) == (True, False)
        leases = enter_twice(lambda: stack.enter_context(shared))
        stack.close()
        assert not any(leases) and not first.held and outer.held

    def test_a_block_can_be_left_for_a_while(self, lock):
        @contextlib.contextmanager
        def unlocked():
            lock.__exit__(None, None, None)
            yield
            leases.append(lock.__enter__())

        with lock as first:
            leases = [first]
            for _ in range(3):
                with unlocked():
                    assert not any(leases)
            assert leases[-1].held
        assert not any(leases)

    def test_one_without_an_entry_releases_nothing(self, lock):
        def assert_refused(leave, *how):
            with pytest.raises(RuntimeError, match="no entry"):
                leave(*how)

        stopped, running = Service(lock), Service(lock)
        stopped.start()
        stopped.stop()
        with lock as lease, ThreadPoolExecutor() as pool:
            pool.submit(assert_refused, lock.__exit__, None, None, None).result()
            assert_refused(Wrapper(lock).__exit__, None, None, None)
            theirs = running.start()
            assert_refused(stopped.stop)
            assert_refused(Service(lock).stop)
            assert lease.held and theirs.held

    @pytest.mark.parametrize("shares_a_wrapper", [False, True])
    def test_one_after_a_failed_entry_releases_nothing(self, locks, name, shares_a_wrapper):
        def careless():
            with pytest.raises(r.HeldByOther):
                enter()
            leave()

        service = Service(lock := locks.lock(name, wait=0))
        enter, leave = (lambda: lock.__enter__()), (lambda: lock.__exit__(None, None, None))
        if shares_a_wrapper:
            enter, leave = service.start, service.stop
        lease = enter()
        with ThreadPoolExecutor() as pool:
            assert isinstance(pool.submit(careless).exception(), RuntimeError) and lease.held

    @pytest.mark.parametrize("how", [(), (None,)])
    def test_missing_arguments_count_as_none(self, lock, how):
        lease = lock.__enter__()
        lock.__exit__(*how)
        assert not lease.held
        with pytest.raises(TypeError, match="lock"):
            type(lock).__exit__()


class Silent(Wrapper):
    async def __aexit__(self, *_):
        await self.lock.__aexit__(None, None, None)


class TestNothingIsKeptAlive:
    @pytest.mark.parametrize("closes", [True, False])
    @pytest.mark.parametrize("wrap", [lambda lock: lock, Wrapper, Silent],
                             ids=["direct", "wrapped", "passing no error"])
    @pytest.mark.filterwarnings("ignore:unclosed")
    def test_the_tasks_of_an_abandoned_loop(self, locks, rival, name, closes, wrap):
        async def hold(inside):
            async with wrap(lock):
                await inside.wait()
                await asyncio.sleep(3600)

        lock = locks.lock(name, ttl=60, shared=True)
        loop, inside = asyncio.new_event_loop(), asyncio.Barrier(3)
        tasks = [weakref.ref(loop.create_task(hold(inside))) for _ in range(2)]
        loop.run_until_complete(inside.wait())
        if closes:
            loop.close()
        del loop, inside
        gc.collect()
        assert not any(task() for task in tasks) and is_free(rival, name)

    def test_the_generator_of_a_failed_task(self, locks, rival, name):
        async def rows():
            async with lock:
                yield

        async def export():
            source = rows()
            async for _ in source:
                raise KeyError

        async def main():
            with contextlib.suppress(KeyError):
                await asyncio.create_task(export())
            await asyncio.sleep(0)
            gc.collect()
            assert await asyncio.to_thread(is_free, rival, name)

        lock = locks.lock(name, ttl=60)
        asyncio.run(main())

    def test_the_variables_of_a_function_that_enters_by_hand(self, locks, name):
        def enter(lock):
            value, other = threading.Event(), threading.Event()
            gone.extend(map(weakref.ref, (value, other)))
            lease = lock.__enter__()
            del value
            assert gone[0]() is None
            return lease

        gone = []
        lease = enter(lock := locks.lock(name))
        assert gone[1]() is None and lease.held
        lock.__exit__(None, None, None)


class TestCancelledAtTheMargin:
    @staticmethod
    def stopped(lock):
        """Returns the lease of a cancelled block, whose loop is closed."""
        async def main():
            with pytest.raises(r.LockLost, match="not renewed|max_hold"):
                async with lock as lease:
                    with contextlib.suppress(asyncio.CancelledError):  # it may be swallowed
                        await asyncio.sleep(PATIENCE)
            return lease

        return asyncio.run(main())

    @pytest.mark.parametrize("shape", [["-n", "3"], ["--sentinel"], ["--cluster"]], ids=" ".join)
    def test_each_lock_type_is_kept_until_it_would_have_expired(self, name, shape):
        def check(i, resource, **kind):
            timing = {"ttl": 4, "max_hold": 4, "stop_margin": 2}
            own = r.LockManager(servers.nodes)  # It is dropped, and so is the lease.
            lock = own.lock(resource, **kind, **timing) if i else own.election(resource, **timing)
            del own
            seen = []

            async def main(lock):
                with pytest.raises(r.LockLost):
                    async with lock as lease:
                        try:
                            await asyncio.sleep(PATIENCE)
                        finally:
                            seen.append(time.monotonic() + lease.remaining)

            asyncio.run(main(lock))
            del lock
            gc.collect()
            with rival.lock(resource, wait=30, permits=kind.get("permits")):
                assert time.monotonic() >= seen[0]

        kinds = [(name + "e", {}), (name, {}), ([name + "a", name + "b"], {}),
                 (name + "r", {"shared": True}), (name + "p", {"permits": 1})]
        with sandbox(*shape) as servers, r.LockManager(servers.nodes) as rival:
            with ThreadPoolExecutor(len(kinds)) as pool:
                checks = [pool.submit(check, i, n, **kind) for i, (n, kind) in enumerate(kinds)]
            assert [each.exception() for each in checks] == [None] * len(kinds)

    def test_the_lease_has_ended_for_its_holder(self, locks, name):
        lease = self.stopped(locks.lock(name, fenced=True, **AT_MARGIN))
        assert (lease.held, lease.remaining, type(lease.why)) == (False, 0, r.NotHeld)
        assert lease.fence and lease.token and lease.wait_stopped(0)
        for call in (lease.renew, lambda: lease.release_after(600)):
            with pytest.raises(r.NotHeld):
                call()
        lease.release()
        with pytest.raises(r.NotHeld):
            lease.release()

    def test_its_manager_is_freed_after_the_expiry(self, name):
        run("""
            async def main():
                async with r.LockManager().lock(NAME, ttl=3, stop_margin=1.5, renew_every=0):
                    await asyncio.sleep(60)
            try:
                asyncio.run(main())
            except r.LockLost:
                pass
            import gc
            gc.collect()
            while len(os.listdir("/proc/self/task")) > 2:
                time.sleep(0.05)
            """, name)

    def test_an_owner_releases_at_once_and_can_retry(self, locks, rival, name):
        self.stopped(lock := locks.lock(name, owner="me", **AT_MARGIN))
        assert is_free(rival, name)
        self.stopped(lock)

    def test_close_releases_at_once(self, rival, name):
        with r.LockManager(**PATIENT) as locks:
            self.stopped(locks.lock(name, **AT_MARGIN))
            assert is_refused(rival.lock(name, wait=0))
        assert is_free(rival, name)

    def test_the_exit_releases_at_once(self, rival, name):
        done = run(f"""
            async def main():
                async with r.LockManager().lock(NAME, **{AT_MARGIN}):
                    await asyncio.sleep(60)
            asyncio.run(main())
            """, name, status=1)
        assert "LockLost" in done.stderr and "dropped" not in done.stderr and is_free(rival, name)

    def test_a_loss_releases_the_remaining_keys_at_once(self, locks, name, servers):
        async def main():
            async with locks.lock(name, ttl=60, renew_every=0.05):
                wait_until(lambda: servers.keys(name) == 3, "all nodes have the key")
                for port in servers.ports[1:]:
                    ask(port, "SET", f"redlock:{name}", "thief", "PX", "60000")
                await asyncio.sleep(PATIENCE)

        with pytest.raises(r.LockLost):
            asyncio.run(main())
        wait_until(lambda: servers.keys(name) == 2, "its last key is released", 20)


@pytest.mark.parametrize("by_hand", [False, True])
def test_unittest_awaits_the_exit(locks, name, by_hand):
    class Case(unittest.IsolatedAsyncioTestCase):
        async def runTest(self):
            if by_hand:
                await lock.__aenter__()
                self.addAsyncCleanup(lock.__aexit__, None, None, None)
            else:
                await self.enterAsyncContext(lock)
            locks.close()

    lock = locks.lock(name)
    ((_, report),) = Case().run().errors
    assert "LockLost" in report


def test_many_threads_share_one_lock_in_all_ways(locks, name):
    def work(i):
        for _ in range(30):
            lease, leave = in_generator((lock, Wrapper(lock), shared)[i % 3])
            with contextlib.ExitStack() as stack:
                inner = stack.enter_context(lock)
                leave(None)
                assert (lease.held, inner.held) == (False, True)
            assert not inner.held

    shared = Wrapper(lock := locks.lock(name, shared=True))
    with ThreadPoolExecutor(9) as pool:
        list(pool.map(work, range(9)))
