"""Follows the rolling migration of docs/migrating.md, beside the real locks of other libraries."""

import re
import subprocess
import unittest
from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from functools import partial

import django_redis.cache
import redis_lock
import redis_lock.django_cache
import redlock_native
from clients import set_up_django
from redis import Redis
from redis.lock import Lock
from support.live import wait_until
from support.manual import PATIENCE, blocks_of, page
from support.sandboxes import run_sandbox

OldLock = Lock | redis_lock.Lock


class OneMaster(unittest.TestCase):
    def setUp(self) -> None:
        set_up_django()
        self.nodes, _ = self.enterContext(run_sandbox("redlock", "-n", "1"))
        self.url = self.nodes.partition("?")[0]
        self.redis = self.enterContext(Redis.from_url(self.url, socket_timeout=None))

    def manager(self, prefix: str) -> redlock_native.LockManager:
        return self.enterContext(
            redlock_native.LockManager(self.nodes, key_prefix=prefix, node_timeout=3))


class AnOldLock(OneMaster):
    def prefix_of_the_held_key(self) -> str:
        (command,) = blocks_of("migrating.md")["Sharing a lock during the rollout"]
        (key,) = subprocess.check_output(["env", f"SERVER={self.url}", "sh", "-ec", command],
                                         text=True).split()
        return key.removesuffix("report")

    def check(self, old_lock: Callable[[str], OldLock], prefix: str) -> None:
        locks = self.manager(prefix)
        with old_lock("report"):
            self.assertEqual(self.prefix_of_the_held_key(), prefix)
            self.assertRaises(redlock_native.HeldByOther, locks.lock("report", wait=0).acquire)
            if prefix:  # the control: an empty prefix gives a second holder
                with self.manager("").lock("report", wait=PATIENCE) as second:
                    self.assertTrue(second.held)
        with locks.lock("report", wait=PATIENCE):
            self.assertFalse(old_lock("report").acquire(blocking=False))
        self.assertTrue(old_lock("report").acquire(blocking=False))

    def listed_prefix(self, library: str) -> str:
        (prefix,) = re.findall(rf"(?m)^\| {library}[^|]*\| `(\S+)`", page("migrating.md"))
        return prefix

    def test_of_django_redis(self) -> None:
        prefix = self.listed_prefix("django-redis")
        self.assertIn(f'options.key_prefix = "{prefix}";', page("migrating.md"))
        self.check(django_redis.cache.RedisCache(self.url, {}).lock, prefix)

    def test_of_django_redis_with_a_prefix_and_a_version(self) -> None:
        cache = django_redis.cache.RedisCache(self.url, {"KEY_PREFIX": "shop", "VERSION": 2})
        self.check(cache.lock, "shop:2:")

    def test_of_python_redis_lock(self) -> None:
        self.check(partial(redis_lock.Lock, self.redis), self.listed_prefix("python-redis-lock"))

    def test_of_the_django_backend_of_python_redis_lock(self) -> None:
        self.check(redis_lock.django_cache.RedisCache(self.url, {}).lock,
                   self.listed_prefix("python-redis-lock"))

    def test_of_redis_py(self) -> None:
        self.check(self.redis.lock, "")


class AWaiter(OneMaster):
    def setUp(self) -> None:
        super().setUp()
        self.pool = self.enterContext(ThreadPoolExecutor())

    def is_blocked(self) -> bool:
        return self.redis.info("clients")["blocked_clients"] == 1

    def wait_behind_redlock(self, acquire: Callable[[], bool]) -> Future[bool]:
        """Returns after redlock's release. The waiter uses python-redis-lock."""
        with self.manager("lock:").lock("report", wait=PATIENCE):
            waiter = self.pool.submit(acquire)
            self.addCleanup(redis_lock.Lock(self.redis, "report").reset)  # ends any wait
            wait_until(self.is_blocked, "it waits")
        return waiter

    def test_of_python_redis_lock_is_woken_only_by_its_own_library(self) -> None:
        waiter = self.wait_behind_redlock(redis_lock.Lock(self.redis, "report").acquire)
        self.assertEqual((self.redis.exists("lock:report"), self.is_blocked()), (0, True))
        with redis_lock.Lock(self.redis, "report"):
            self.assertFalse(waiter.done())
        self.assertTrue(waiter.result(PATIENCE))

    def test_of_python_redis_lock_gets_the_lock_at_its_timeout(self) -> None:
        acquire = partial(redis_lock.Lock(self.redis, "report").acquire, timeout=5)
        self.assertTrue(self.wait_behind_redlock(acquire).result(PATIENCE))

    def test_of_python_redis_lock_tries_again_after_its_expire_time(self) -> None:
        acquire = redis_lock.Lock(self.redis, "report", expire=2).acquire
        self.assertTrue(self.wait_behind_redlock(acquire).result(PATIENCE))

    def test_of_redlock_gets_a_lock_without_expiry_that_an_old_client_releases(self) -> None:
        with redis_lock.Lock(self.redis, "report"):
            waiter = self.pool.submit(self.manager("lock:").lock("report", wait=PATIENCE).acquire)
            wait_until(lambda: self.redis.exists("redlock-queue:lock:report"), "it waits")
        lease = waiter.result()
        self.assertTrue(lease.held)
        lease.release()
