"""Each way to enter a block, for the table in block_test.py.

A way is a coroutine function of a lock. It returns the lease, and a function that leaves the block
with an exception or None. The latter may return an awaitable.
"""

import contextlib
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
async def proxy_of_descriptors(lock):
    class Forward:
        def __set_name__(self, _, name):
            self.name = name

        def __get__(self, *_):
            return getattr(lock, self.name)

    class Proxy:
        __enter__, __exit__ = Forward(), Forward()

    return in_generator(Proxy())


@way()
async def stored_methods(lock):
    enter, leave = lock.__enter__, lock.__exit__
    return enter(), lambda error: leave(*thrown(error))
