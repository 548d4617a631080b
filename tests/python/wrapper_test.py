"""Programs that enter a lock through wrappers, hooks or stored methods, and the limits of that."""

import asyncio
import contextlib
import functools
import inspect
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import pytest
import redlock_native as r
from entries import Service, Wrapper, in_generator
from rig import is_free, is_refused
from support.live import wait_until

NO_ERROR = None, None, None
OVERLAPPING = pytest.mark.parametrize("kind", [{"permits": 4}, {"shared": True}], ids=str)


@pytest.fixture
def threads():
    """Two functions, each of which makes a call on a thread of its own and returns the result."""
    with ThreadPoolExecutor(1) as one, ThreadPoolExecutor(1) as two:
        yield [lambda *call, pool=pool: pool.submit(*call).result() for pool in (one, two)]


def held(leases):
    return [lease.held for lease in leases]


def functions(lock):
    return (lambda: lock.__enter__()), (lambda: lock.__exit__(*NO_ERROR))


def functions_of_a_session(lock):
    """SQLAlchemy calls its hooks like this."""
    def begin(session, transaction):
        return lock.__enter__()

    def end(session, transaction):
        lock.__exit__(*NO_ERROR)

    session = Service(None)
    return (lambda: begin(session, object())), (lambda: end(session, object()))


def methods_with_an_argument(lock):
    class Transactions(Service):
        def end(self, commit):
            self.lock.__exit__(*NO_ERROR)

    return (hooks := Transactions(lock)).start, lambda: hooks.end(True)


HOOKS = pytest.mark.parametrize(
    "hooks", [functions, functions_of_a_session, methods_with_an_argument])


class TestAThreadThatWasRefused:
    """A web framework starts and ends a dependency's generator on any thread of its pool."""

    @pytest.mark.parametrize("form", ["shared wrapper", "wrapper of a wrapper", "generator"])
    def test_it_ends_the_generator_of_the_holder(self, locks, rival, name, threads, form):
        @contextlib.contextmanager
        def by_hand():
            lease = lock.__enter__()
            yield lease
            lock.__exit__(*NO_ERROR)

        lock = locks.lock(name, ttl=60, wait=0)
        shared = Wrapper(lock if form == "shared wrapper" else Wrapper(lock))
        guard = by_hand if form == "generator" else lambda: shared
        lease, leave = threads[0](in_generator, guard())
        with pytest.raises(r.HeldByOther):
            threads[1](in_generator, guard())
        threads[1](leave, None)
        assert not lease.held and is_free(rival, name)

    def test_it_closes_the_stack_of_the_holder(self, locks, rival, name, threads):
        shared, stack = Wrapper(locks.lock(name, ttl=60, wait=0)), contextlib.ExitStack()
        lease = threads[0](stack.enter_context, shared)
        with pytest.raises(r.HeldByOther):
            threads[1](contextlib.ExitStack().enter_context, shared)
        threads[1](stack.close)
        assert not lease.held and is_free(rival, name)


@HOOKS
class TestNestedHooks:
    def test_those_of_an_owner_end_the_innermost_entry(self, locks, rival, name, hooks):
        begin, end = hooks(locks.lock(name, ttl=60, owner="me"))
        leases = [begin() for _ in range(3)]
        for left in 2, 1, 0:
            assert is_refused(rival.lock(name, wait=0))
            end()
            assert held(leases) == [i < left for i in range(3)]
        assert is_free(rival, name)

    def test_each_thread_has_its_own_nesting(self, locks, name, hooks, threads):
        begin, end = hooks(locks.lock(name, ttl=60, owner="me"))
        leases = [thread(begin) for thread in threads * 2]
        for i, expected in (0, [1, 1, 0, 1]), (0, [0, 1, 0, 1]), (1, [0, 1, 0, 0]), (1, [0] * 4):
            threads[i](end)
            assert held(leases) == expected

    def test_each_reports_a_loss_and_the_owner_can_start_again(self, locks, name, servers, hooks):
        begin, end = hooks(locks.lock(name, ttl=60, owner="me", renew_every=0))
        leases = [begin(), begin()]
        wait_until(lambda: servers.keys(name) == 3, "all nodes have the key")
        servers.steal(name)
        for lease in leases:
            with pytest.raises(r.LockLost):
                lease.renew()
        for _ in leases:
            with pytest.raises(r.LockLost):
                end()
        servers.flush(name)
        assert (later := begin()).held
        end()
        assert not later.held

    @OVERLAPPING
    def test_those_of_readers_and_permits_are_ambiguous(self, locks, name, hooks, kind):
        begin, end = hooks(locks.lock(name, ttl=60, **kind))
        leases = [begin(), begin()]
        with pytest.raises(RuntimeError, match="cannot tell which of 2"):
            end()
        assert all(leases)


@OVERLAPPING
@pytest.mark.parametrize("store", [
    lambda lock: functools.partial(lock.__exit__, *NO_ERROR),
    lambda lock: lambda leave=lock.__exit__: leave(*NO_ERROR),
], ids=["partial", "default argument"])
def test_an_exit_that_was_stored_in_advance_ends_its_callers_entry(
        locks, name, threads, kind, store):
    lock = locks.lock(name, ttl=60, **kind)
    leave, begin = store(lock), functions(lock)[0]
    leases = [begin(), *(thread(begin) for thread in threads)]
    threads[0](leave)
    assert held(leases) == [True, False, True]
    leave()
    assert held(leases) == [False, False, True]
    threads[1](leave)
    assert not any(leases)


@OVERLAPPING
def test_an_async_exit_that_was_stored_in_advance_ends_its_tasks_entry(locks, name, kind):
    async def begin():
        return await lock.__aenter__()

    async def work():
        lease = await begin()
        await leave()
        return lease

    async def main():
        nonlocal leave
        leave = functools.partial(lock.__aexit__, *NO_ERROR)
        leases = [await begin(), await asyncio.create_task(work())]
        assert held(leases) == [True, False]
        await leave()
        assert not any(leases)

    lock, leave = locks.lock(name, ttl=60, **kind), None
    asyncio.run(main())


class TestMock:
    @pytest.mark.parametrize("autospec", [None, True])
    def test_it_replaces_the_methods_and_restores_them(self, locks, name, autospec):
        async def enter_async():
            async with lock as lease:
                return lease

        def patch(method):
            return stack.enter_context(mock.patch.object(r.Lock, method, autospec=autospec))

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
        fake = mock.create_autospec(r.Lock, instance=True)
        with fake as lease:
            assert lease is fake.__enter__.return_value
        assert inspect.iscoroutinefunction(r.Lock.__aenter__)


class TestTheLimitsInTheUpgradeNotes:
    def test_an_exit_that_never_entered_ends_the_only_entry_by_hand(self, locks, name, threads):
        begin, end = functions(locks.lock(name, ttl=60))
        lease = threads[0](begin)
        threads[1](end)
        assert not lease.held

    def test_another_instance_of_a_wrapper_ends_nothing(self, locks, name):
        lock = locks.lock(name, ttl=60)
        lease = (first := Wrapper(lock)).__enter__()
        with pytest.raises(RuntimeError, match="no entry"):
            Wrapper(lock).__exit__(*NO_ERROR)
        assert lease.held
        first.__exit__(*NO_ERROR)
        assert not lease.held

    def test_exits_raise_after_one_was_skipped(self, locks, name):
        begin, end = functions(locks.lock(name, ttl=60))
        begin().release()
        for _ in range(2):
            lease = begin()
            with pytest.raises(RuntimeError, match="cannot tell"):
                end()
            assert lease.held
            lease.release()

    def test_plain_functions_pair_by_their_first_argument(self, locks, name, threads):
        def begin(request):
            return lock.__enter__()

        def end(request):
            lock.__exit__(*NO_ERROR)

        lock, requests = locks.lock(name, ttl=60, permits=2), [Service(None), Service(None)]
        leases = [threads[i](begin, requests[i]) for i in (0, 1)]
        threads[0](end, requests[1])
        assert held(leases) == [True, False]


def test_the_exit_of_a_refused_task_leaves_the_block_of_an_ended_task_open(locks, name):
    lock, leases = locks.lock(name, wait=0), []

    async def request():
        try:
            leases.append(await lock.__aenter__())
        except r.LockError:
            with pytest.raises(RuntimeError, match="no entry of its own"):
                await lock.__aexit__(*NO_ERROR)

    async def serve():
        for _ in range(20):  # Some of these calls get the first one's address.
            await asyncio.create_task(request())
            await asyncio.sleep(0)

    asyncio.run(serve())
    assert [lease.held for lease in leases] == [True]
    leases[0].release()
