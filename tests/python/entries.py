"""Each way to enter a block, for the table in block_test.py.

A way is a coroutine function of a lock. It returns the lease, and a function that leaves the block
with an exception or None. The latter may return an awaitable.
"""

import asyncio
import contextlib
import dataclasses
import functools
import unittest

WAYS = {}


def way(is_async=False, is_finalized=False):
    """`is_finalized`: Python leaves the block when it is abandoned."""

    def register(enter):
        enter.is_async, enter.is_finalized = is_async, is_finalized
        WAYS[enter.__name__] = enter
        return enter

    return register


def thrown(error):
    return (type(error), error, None) if error else (None, None, None)


def in_generator(manager):
    def body():
        with manager as lease:
            yield lease

    def leave(error):
        return running.throw(error) if error else next(running, None)

    return next(running := body()), leave


async def in_async_generator(manager):
    async def body():
        async with manager as lease:
            yield lease

    def leave(error):
        return running.athrow(error) if error else anext(running, None)

    return await anext(running := body()), leave


class Wrapper:
    def __init__(self, lock):
        self.lock = lock

    def __enter__(self):
        return self.lock.__enter__()

    def __exit__(self, *how):
        return self.lock.__exit__(*how)

    async def __aenter__(self):
        return await self.lock.__aenter__()

    async def __aexit__(self, *how):
        return await self.lock.__aexit__(*how)


@dataclasses.dataclass(slots=True)
class Service:
    """All are equal, and none can be hashed or referred to weakly."""

    lock: object

    def start(self):
        return self.lock.__enter__()

    def stop(self, error=None):
        self.lock.__exit__(*thrown(error))


@functools.cache
def one_wrapper(lock):
    return Wrapper(lock)


class Cleanups(unittest.IsolatedAsyncioTestCase):
    def addCleanup(self, function, *arguments):
        self.leave = lambda error: function(*arguments[:-3], *thrown(error))


@way(is_finalized=True)
async def plain_with(lock):
    return in_generator(lock)


@way(is_async=True, is_finalized=True)
async def async_with(lock):
    return await in_async_generator(lock)


@way()
async def popped_stack(lock):
    with contextlib.ExitStack() as stack:
        lease, popped = stack.enter_context(lock), stack.pop_all()
    return lease, lambda error: popped.__exit__(*thrown(error))


@way(is_async=True)
async def popped_async_stack(lock):
    async with contextlib.AsyncExitStack() as stack:
        lease, popped = await stack.enter_async_context(lock), stack.pop_all()
    return lease, lambda error: popped.__aexit__(*thrown(error))


@way()
async def unittest_context(lock):
    return (case := Cleanups()).enterContext(lock), case.leave


@way(is_async=True)
async def unittest_async_context(lock):
    return await (case := Cleanups()).enterAsyncContext(lock), case.leave


@way(is_finalized=True)
async def wrapper(lock):
    return in_generator(Wrapper(lock))


@way(is_async=True, is_finalized=True)
async def async_wrapper(lock):
    return await in_async_generator(Wrapper(lock))


@way(is_finalized=True)
async def shared_wrapper(lock):
    return in_generator(one_wrapper(lock))


@way(is_finalized=True)
async def wrapper_with_helpers(lock):
    def call(name, *how):
        return getattr(lock, name)(*how)

    class Indirect:
        def __enter__(self):
            return call("__enter__")

        def __exit__(self, *how):
            return call("__exit__", *how)

    return in_generator(Indirect())


@way(is_async=True, is_finalized=True)
async def async_wrapper_with_helpers(lock):
    async def call(name, *how):
        return await getattr(lock, name)(*how)

    class Indirect:
        async def __aenter__(self):
            return await call("__aenter__")

        async def __aexit__(self, *how):
            return await call("__aexit__", *how)

    return await in_async_generator(Indirect())


@way(is_finalized=True)
async def wrapper_that_drops_its_stack(lock):
    class Careful(Wrapper):
        def __enter__(self):
            with contextlib.ExitStack() as stack:
                return stack.enter_context(self.lock), stack.pop_all()

    (lease, _), leave = in_generator(Careful(lock))
    return lease, leave


@way(is_finalized=True)
async def proxy_of_descriptors(lock):
    class Forward:
        def __set_name__(self, _, name):
            self.name = name

        def __get__(self, *_):
            return getattr(lock, self.name)

    class Proxy:
        __enter__, __exit__ = Forward(), Forward()

    return in_generator(Proxy())


@way(is_finalized=True)
async def context_manager_by_hand(lock):
    @contextlib.contextmanager
    def hold():
        lease = lock.__enter__()
        try:
            yield lease
        except BaseException as error:
            lock.__exit__(*thrown(error))
            raise
        lock.__exit__(None, None, None)

    return in_generator(hold())


@way()
async def start_and_stop(lock):
    return (service := Service(lock)).start(), service.stop


@way()
async def stored_methods(lock):
    def store():
        return lock.__enter__, lock.__exit__

    enter, leave = store()
    return enter(), lambda error: leave(*thrown(error))


@way()
async def pushed_exit(lock):
    lease, stack = lock.__enter__(), contextlib.ExitStack()
    stack.push(lock)
    return lease, lambda error: stack.__exit__(*thrown(error))


@way()
async def methods_in_a_pool(lock):
    class Offloading(Wrapper):
        async def start(self):
            return await asyncio.to_thread(self.lock.__enter__)

        async def stop(self, error):
            await asyncio.to_thread(self.lock.__exit__, *thrown(error))

    return await (service := Offloading(lock)).start(), service.stop
