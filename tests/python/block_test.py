"""A block ends its own lease and no other, however it is entered and left."""

import asyncio
import contextlib
import gc
import inspect
import time
import unittest.mock
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
from entries import WAYS, in_generator, plain_with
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


class TestCallsByHand:
    ADVICE = r"lock\.acquire\(\).*lease\.release\(\)"

    def test_an_entry_raises_and_takes_nothing(self, locks, name):
        lock = locks.lock(name, ttl=60)
        assert hasattr(lock, "__exit__") and hasattr(r.Lock, "__aexit__")
        for enter in (lock.__enter__, lambda: r.Lock.__enter__(lock),
                      lambda: asyncio.run(lock.__aenter__())):
            with pytest.raises(RuntimeError, match=self.ADVICE):
                enter()
        assert locks.inspect(name) == []

    def test_an_exit_raises_releases_nothing_and_pairs_with_no_later_entry(self, locks, name):
        async def leave_async():
            await lock.__aexit__(None, None, None)

        lock, kept = locks.lock(name, ttl=60, permits=2), []
        with lock as lease:
            for leave in (lambda: lock.__exit__(None, None, None), lambda: lock.__exit__(),
                          lambda: r.Lock.__exit__(lock), lambda: asyncio.run(leave_async()),
                          lambda: contextlib.ExitStack().push(lock).__exit__(), lock.__enter__):
                with pytest.raises(RuntimeError, match=self.ADVICE) as refusal:
                    leave()
                kept.append(refusal)
            assert lease.held
        assert not lease.held

    def test_an_exit_ends_one_block_only(self, locks, name):
        lock = locks.lock(name, ttl=60)
        leave = lock.__exit__
        with ThreadPoolExecutor() as pool:
            assert isinstance(pool.submit(lock.__enter__).exception(), RuntimeError)
        first = lock.__enter__()
        leave(None, None, None)
        with lock as second:
            with pytest.raises(RuntimeError):
                leave(None, None, None)
            assert (first.held, second.held) == (False, True)

    def test_a_subclass_may_work_and_await_before_it_enters(self, locks, name):
        class Timed(r.Lock):
            def __enter__(self):
                with locks.lock(name + "/other"):
                    return super().__enter__()

            async def __aenter__(self):
                await asyncio.sleep(0.01)
                return await super().__aenter__()

        async def work(turns):
            async with lock as lease:
                for _ in range(turns):
                    await asyncio.sleep(0)
                assert lease.held
            assert not lease.held

        async def main():
            await asyncio.gather(*map(work, range(100)))

        (lock := locks.lock(name, shared=True)).__class__ = Timed
        with lock as lease:
            asyncio.run(main())
            assert lease.held
        assert not lease.held


class TestMock:
    @pytest.mark.parametrize("autospec", [None, True])
    def test_it_replaces_the_methods_and_restores_them(self, locks, name, autospec):
        async def enter_async():
            async with lock as lease:
                return lease

        def patch(method):
            patcher = unittest.mock.patch.object(r.Lock, method, autospec=autospec)
            return stack.enter_context(patcher)

        lock = locks.lock(name, ttl=60)
        with contextlib.ExitStack() as stack:
            enter, leave, enter_a, leave_a = map(
                patch, ["__enter__", "__exit__", "__aenter__", "__aexit__"])
            with lock as lease:
                assert lease is enter.return_value
            assert asyncio.run(enter_async()) is enter_a.return_value
            leave.assert_called_once()
            leave_a.assert_awaited_once()
        with lock as lease:
            assert lease.held
        assert not lease.held and not asyncio.run(enter_async()).held

    def test_a_whole_lock_can_be_specified(self):
        fake = unittest.mock.create_autospec(r.Lock, instance=True)
        with fake as lease:
            assert lease is fake.__enter__.return_value
        assert inspect.iscoroutinefunction(r.Lock.__aenter__)


class TestNothingIsKeptAlive:
    @pytest.mark.parametrize("closes", [True, False])
    @pytest.mark.filterwarnings("ignore:unclosed")
    def test_the_tasks_of_an_abandoned_loop(self, locks, rival, name, closes):
        async def hold(inside):
            async with lock:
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


def test_unittest_awaits_the_exit(locks, name):
    class Case(unittest.IsolatedAsyncioTestCase):
        async def runTest(self):
            await self.enterAsyncContext(lock)
            locks.close()

    lock = locks.lock(name)
    ((_, report),) = Case().run().errors
    assert "LockLost" in report


def test_many_threads_share_one_lock(locks, name):
    def work(_):
        for _ in range(30):
            lease, leave = in_generator(lock)
            with contextlib.ExitStack() as stack:
                inner = stack.enter_context(lock)
                leave(None)
                assert (lease.held, inner.held) == (False, True)
            assert not inner.held

    lock = locks.lock(name, shared=True)
    with ThreadPoolExecutor(9) as pool:
        list(pool.map(work, range(9)))
