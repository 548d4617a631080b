"""Habits from other locks fail loudly, instead of running without the lock."""

import asyncio
import collections
import contextlib
import functools
import re
import sys
import warnings
from concurrent.futures import ThreadPoolExecutor

import pytest
import redlock_native as r
from rig import PATIENT, is_free, is_refused, run, sandbox
from support.live import wait_until


class TestADroppedLease:
    def test_is_released_with_a_warning_at_the_users_line(self, locks, rival, name, caplog):
        async def drop():
            await locks.lock(name, ttl=60).acquire_async()

        with pytest.warns(RuntimeWarning, match="has been released: write `with") as seen:
            line = sys._getframe().f_lineno + 1
            if locks.lock(name, ttl=60).acquire():
                assert is_free(rival, name)
            asyncio.run(drop())
        places = [(w.filename, w.lineno) for w in seen]
        assert places == [(__file__, line), (__file__, drop.__code__.co_firstlineno + 1)]
        assert name not in str(seen[0].message)
        wait_until(lambda: re.search(f"{name}: .*dropped", caplog.text), "it is logged")

    def test_is_released_before_its_warning_is_shown(self, locks, rival, name):
        with warnings.catch_warnings(action="always"):
            seen = []
            warnings.showwarning = lambda *_: seen.append(is_free(rival, name))
            locks.lock(name, ttl=60).acquire()
        assert seen == [True]

    def test_raises_nothing_and_hides_no_exception(self, locks, name, monkeypatch):
        monkeypatch.setattr(sys, "unraisablehook", (seen := []).append)
        with warnings.catch_warnings(action="error"), pytest.raises(ZeroDivisionError):
            print(locks.lock(name).acquire(), 1 / 0)
        assert [unraisable.exc_type for unraisable in seen] == [RuntimeWarning]

    @pytest.mark.parametrize("code", [
        "lock.acquire().release()",
        "with lock: pass",
        "locks.lock(NAME).__enter__()",
        "kept = lock.acquire()",
        "(lambda lease: sys.exit())(lock.acquire())",
        "kept = lock.acquire()\nif os.fork() == 0: del kept\nelse: os.wait()",
    ])
    def test_has_no_warning_in_a_block_at_exit_or_in_a_child(self, name, code):
        done = run(f"locks = r.LockManager()\nlock = locks.lock(NAME)\n{code}", name)
        assert "Warning" not in done.stderr


def test_calls_of_other_locks_name_the_right_one(locks, name):
    for lock in (locks.lock(name), locks.election(name)):
        with pytest.raises(AttributeError, match=r"lease\.release\(\), or use locks\.mutex"):
            lock.release()
        for arguments, keywords in [([False], {}), ([], {"blocking": True}), ([], {"timeout": 1})]:
            with pytest.raises(TypeError, match=r"pass `wait` .* locks\.mutex"):
                lock.acquire(*arguments, **keywords)
            with pytest.raises(TypeError, match="pass `wait`"):
                asyncio.run(lock.acquire_async(*arguments, **keywords))
    for keyword, advice in [("timeout", "`ttl` .* `max_hold`"), ("blocking", "wait=0"),
                            ("blocking_timeout", "`wait`")]:
        with pytest.raises(TypeError, match=f"no `{keyword}`: pass {advice}"):
            locks.lock(name, **{keyword: 1})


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
    def test_says_that_a_nested_block_waits_for_itself(self, name, caplog, kind):
        with r.LockManager(long_wait=0.05, **PATIENT) as locks, ThreadPoolExecutor() as pool:
            with (lock := getattr(locks, kind)(name)):
                waiter = pool.submit(lambda: lock.__exit__(lock.__enter__() and None))
                remark = f"{name}: still waiting .* in this process, and a nested block waits"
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


def rows():
    yield 1


async def async_rows():
    yield 1


def traced(function, finish=lambda result: result):
    return functools.wraps(function)(lambda: finish(function()))


def traced_without_wraps(function):
    return lambda: function()


class Traced:
    def __init__(self, function):
        self.function = function

    def __call__(self):
        return self.function()


class Callable:
    def __call__(self):
        yield


class TestADecorator:
    def test_holds_the_lock_during_each_call(self, locks, rival, name):
        @locks.lock(name)
        def plain(x, *, y):
            """The text."""
            return x + y, is_refused(rival.lock(name, wait=0))

        @locks.lock(name)
        async def awaited(x):
            await asyncio.sleep(0)
            return x, is_refused(rival.lock(name, wait=0))

        assert plain(1, y=2) == (3, True)
        assert (plain.__name__, plain.__doc__) == ("plain", "The text.")
        assert asyncio.run(awaited(4)) == (4, True)
        assert locks.inspect(name) == []

    @pytest.mark.parametrize(("function", "message"), [
        (rows, "^a generator"), (traced(rows), "^a generator"), (Callable(), "^a generator"),
        (traced_without_wraps(rows), "^a generator"), (traced(rows, enumerate), "^a generator"),
        (functools.partial(contextlib.contextmanager(rows)), "^a generator"),
        (Traced(rows), "^a generator"),
        (async_rows, "^an async generator"), (traced(async_rows), "^an async generator"),
        (contextlib.asynccontextmanager(async_rows), "^an async generator"),
        (lambda: asyncio.sleep(0), "^a coroutine")])
    def test_refuses_a_body_that_would_run_after_the_release(self, locks, name, function, message):
        with pytest.raises(TypeError, match=message) as refusal:
            locks.lock(name)(function)()
        assert "async" not in message or "inside" not in str(refusal.value)

    @pytest.mark.parametrize("function", [
        traced(rows, list), traced(rows, lambda all_rows: (row for row in list(all_rows))),
        lambda: rows()])
    def test_accepts_a_function_whose_own_work_is_done(self, locks, name, function):
        assert list(locks.lock(name)(function)()) == [1]
