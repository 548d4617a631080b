"""driver.py PACKAGE FORM IN_FLIGHT: takes and releases distinct locks on REDLOCK_NODES.

For each line of input, it runs for that many seconds, and prints the pairs per second.
"""

import asyncio
import importlib
import itertools
import logging
import os
import sys
import time
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor

NODES = os.environ["REDLOCK_NODES"].split(",")
PLAIN_NODES = [node.partition("?")[0] for node in NODES]
TTL, TIMEOUT = 10, 2  # seconds
names = (f"{os.getpid()}/{number}" for number in itertools.count())


def blocking_pair(package: str) -> Callable[[str], None]:
    """Each package is imported only here, since their modules and dependencies clash."""
    if package == "redlock-native":
        import redlock_native

        locks = redlock_native.LockManager(NODES, node_timeout=TIMEOUT)

        def pair(name: str) -> None:
            with locks.lock(name, ttl=TTL):
                pass
    elif package == "pottery":
        import pottery

        # With an import statement, Debian 12's mypy needs a comment that Debian 13's rejects.
        redis = importlib.import_module("redis")
        masters = {redis.Redis.from_url(node) for node in PLAIN_NODES}

        def pair(name: str) -> None:
            with pottery.Redlock(key=name, masters=masters, auto_release_time=TTL):
                pass
    else:
        import redlock

        manager = redlock.Redlock(PLAIN_NODES)

        def pair(name: str) -> None:
            granted = manager.lock(name, TTL * 1000)
            assert granted
            manager.unlock(granted)

    return pair


def async_pair(package: str) -> Callable[[str], Awaitable[None]]:
    if package == "redlock-native":
        import redlock_native

        locks = redlock_native.LockManager(NODES, node_timeout=TIMEOUT)

        async def pair(name: str) -> None:
            async with locks.lock(name, ttl=TTL):
                pass
    elif package == "pottery":
        import pottery

        redis = importlib.import_module("redis.asyncio")
        masters = {redis.Redis.from_url(node) for node in PLAIN_NODES}

        async def pair(name: str) -> None:
            async with pottery.AIORedlock(key=name, masters=masters, auto_release_time=TTL):
                pass
    elif package == "aioredlock":
        import aioredlock

        manager = aioredlock.Aioredlock(PLAIN_NODES)

        async def pair(name: str) -> None:
            async with await manager.lock(name, lock_timeout=TTL):
                pass
    else:
        import redlock

        settings = redlock.RedlockConfig(
            masters=PLAIN_NODES, socket_timeout=TIMEOUT, socket_connect_timeout=TIMEOUT)
        client = redlock.AsyncRedlock(settings)

        async def pair(name: str) -> None:
            async with client.lock(name, TTL * 1000) as granted:
                assert granted.valid

    return pair


def run_threads(package: str, in_flight: int) -> None:
    pair = blocking_pair(package)

    def repeat(prefix: str, end: float) -> int:
        count = 0
        while time.monotonic() < end:
            pair(f"{prefix}/{(count := count + 1)}")
        return count

    with ThreadPoolExecutor(in_flight) as pool:
        for line in sys.stdin:
            start = time.monotonic()
            work = [pool.submit(repeat, next(names), start + float(line)) for _ in range(in_flight)]
            print(sum(one.result() for one in work) / (time.monotonic() - start), flush=True)


async def run_tasks(package: str, in_flight: int) -> None:
    pair = async_pair(package)

    async def repeat(prefix: str, end: float) -> int:
        count = 0
        while time.monotonic() < end:
            await pair(f"{prefix}/{(count := count + 1)}")
        return count

    while line := await asyncio.to_thread(sys.stdin.readline):
        start = time.monotonic()
        work = [repeat(next(names), start + float(line)) for _ in range(in_flight)]
        print(sum(await asyncio.gather(*work)) / (time.monotonic() - start), flush=True)


if __name__ == "__main__":
    logging.getLogger("redlock_native").setLevel(logging.ERROR)  # it warns of restart_guard=0
    if sys.argv[2] == "threads":
        run_threads(sys.argv[1], int(sys.argv[3]))
    else:
        asyncio.run(run_tasks(sys.argv[1], int(sys.argv[3])))
