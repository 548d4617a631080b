"""Habits from other locks fail loudly, instead of running without the lock."""

import asyncio
import collections
import re
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
from rig import PATIENT, is_refused, run, sandbox
from support.live import wait_until


def test_calls_of_other_locks_name_the_right_one(locks, name):
    for lock in (locks.lock(name), locks.election(name)):
        for arguments, keywords in [([False], {}), ([], {"blocking": True}), ([], {"timeout": 1})]:
            with pytest.raises(TypeError, match=r"pass `wait` .* locks\.mutex"):
                lock.acquire(*arguments, **keywords)
            with pytest.raises(TypeError, match="pass `wait`"):
                asyncio.run(lock.acquire_async(*arguments, **keywords))
    for keyword, advice in [("timeout", "`ttl` .* `max_hold`"), ("blocking", "wait=0"),
                            ("blocking_timeout", "`wait`")]:
        with pytest.raises(TypeError, match=f"no `{keyword}`: pass {advice}"):
            locks.lock(name, **{keyword: 1})


def test_a_lock_has_no_truth_but_a_mutex_is_true(locks, name):
    for lock in locks.lock(name), locks.election(name), locks.lock(str):
        with pytest.raises(TypeError, match="`with a, b:`|only a decorator"):
            with lock and locks.lock(name + "b"):
                pass
    assert locks.mutex(name)


def test_a_lease_without_a_fence_has_none(locks, name):
    with locks.lock(name) as lease:
        assert lease.fence is None


@pytest.mark.parametrize("start", [
    "eventlet.monkey_patch(); use()", "use(); eventlet.spawn(use).wait()",
    "eventlet.monkey_patch(); eventlet.spawn(r.LockManager().mutex(NAME).acquire).wait()"])
def test_eventlet_gets_a_clear_error(name, start):
    done = run(f"""
        def use():
            with r.LockManager().lock(NAME):
                print("works")
        {start}
        """, name, "import eventlet", status=1)
    assert done.stdout == "works\n" * start.startswith("use")
    assert "does not work under eventlet" in done.stderr


class Lazy:
    def __init__(self, text):
        self.text = text

    def __str__(self):
        return self.text

    def __iter__(self):
        return iter(self.text)


@pytest.mark.parametrize("kind", [Lazy, collections.UserString])
def test_a_lazy_string_is_no_set_of_letters(locks, name, kind):
    for call in (locks.lock, locks.mutex, locks.election, locks.inspect, r.LockManager):
        with pytest.raises(TypeError, match=f"must be a str .*, not {kind.__name__}"):
            call(kind(name))
    with locks.lock(iter(name[0] + "-")):
        assert locks.inspect("-")


class TestAWaitersWarning:
    @pytest.mark.parametrize("kind", ["lock", "mutex"])
    def test_says_that_the_holder_is_in_this_process(self, name, caplog, kind):
        with r.LockManager(long_wait=0.05, **PATIENT) as locks, ThreadPoolExecutor() as pool:
            with (lock := getattr(locks, kind)(name)):
                waiter = pool.submit(lambda: lock.acquire() and lock.release())
                remark = f"{name}: still waiting .* in this process"
                wait_until(lambda: re.search(remark, caplog.text), "it is logged")
            waiter.result()

    def test_knows_whose_holder_it_is(self, locks, name, caplog):
        def warning_for(resource):
            assert is_refused(waiting.lock(resource, wait=0.5))
            wait_until(lambda: f"{resource}: still" in caplog.text, "it is logged")
            return re.search(f"{resource}: still.*", caplog.text)[0]

        with (r.LockManager(long_wait=0.05, **PATIENT) as waiting, sandbox("-n", "1") as far,
              r.LockManager(far.nodes) as elsewhere, r.LockManager(key_prefix="x:") as prefixed):
            with locks.lock([name + "a", name + "b"]):
                assert "in this process" in warning_for(name + "b")
            run("r.LockManager().lock(NAME).acquire().release_after(60)", name)
            with elsewhere.lock(name), prefixed.lock(name):
                assert "in this process" not in warning_for(name)
