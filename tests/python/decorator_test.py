"""A decorated function does its work under the lock, or raises TypeError."""

import asyncio
import contextlib
import functools
from concurrent.futures import Future, ThreadPoolExecutor

import pytest
import redlock_native as r
from asgiref.sync import sync_to_async
from django.utils.decorators import method_decorator
from django.utils.functional import SimpleLazyObject
from rig import is_refused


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
        (lambda: asyncio.sleep(0), "^a coroutine"), (lambda: rows(), "^a generator"),
        (lambda: (row for row in [1]), "^a generator"), (lambda: (rows(), 200), "^a generator"),
        (lambda: async_rows(), "^an async generator"), (lambda: Future(), "^a future"),
        (lambda: [Future()], "^a future"), (lambda: {"a": Future()}, "^a future")])
    def test_refuses_a_body_that_would_run_after_the_release(self, locks, name, function, message):
        with pytest.raises(TypeError, match=message) as refusal:
            locks.lock(name)(function)()
        assert "async" not in message or "inside" not in str(refusal.value)

    def test_refuses_and_cancels_the_tasks_that_a_coroutine_returns(self, locks, name):
        @locks.lock(name)
        async def start():
            tasks.extend(asyncio.create_task(asyncio.sleep(0)) for _ in range(2))
            return tasks

        async def main():
            with pytest.raises(TypeError, match="^a future"):
                await start()
            await asyncio.wait(tasks)
            assert all(task.cancelled() for task in tasks)

        tasks = []
        asyncio.run(main())

    def test_awaits_a_callable_that_is_marked_as_a_coroutine_function(self, locks, name):
        locked = locks.lock(name)(sync_to_async(lambda: len(locks.inspect(name))))
        assert asyncio.run(locked()) == 1

    def test_accepts_a_function_whose_own_work_is_done(self, locks, name):
        def finished():
            with ThreadPoolExecutor() as pool:
                return pool.submit(int)

        lock = locks.lock(name)
        assert lock(traced(rows, list))() == [1] and lock(finished)().result() == 0
        assert type(lock(lambda: SimpleLazyObject(pytest.fail))()) is SimpleLazyObject


class TestANameFromTheArguments:
    @pytest.mark.parametrize("namer", [
        lambda invoice: f"{invoice}", lambda copies, invoice: invoice * copies,
        lambda self, invoice, copies: invoice, lambda _, i, n: i * n, lambda *a: a[1],
        lambda invoice, **_: invoice, lambda **all_: all_["invoice"], lambda _, i, *rest: i,
        lambda invoice, suffix="": [invoice + suffix, invoice + "/2"], "{1}".format])
    def test_does_not_depend_on_how_a_method_is_called(self, locks, rival, name, namer):
        class Billing:
            @locks.lock(namer)
            def render(self, invoice, copies=1):
                return is_refused(rival.lock(invoice, wait=0))

            @locks.lock(namer)
            async def render_async(self, invoice, copies=1):
                return is_refused(rival.lock(invoice, wait=0))

        billing = Billing()
        assert billing.render(name) and billing.render(copies=1, invoice=name + "b")
        assert asyncio.run(billing.render_async(invoice=name)) and locks.inspect(name) == []

    @pytest.mark.parametrize("namer", [lambda pk: pk, lambda pk, amount: pk, lambda p, _: p])
    def test_is_not_shifted_by_djangos_method_decorator(self, locks, name, namer):
        class Account:
            @method_decorator(locks.lock(namer))
            def pay(self, pk, amount=0):
                return len(locks.inspect(pk))

        assert Account().pay(name, name + "/amount") == Account().pay(pk=name) == 1

    def test_is_found_among_the_keywords_of_a_view(self, locks, name):
        def view(request, *args, **kwargs):
            return len(locks.inspect(name))

        locked = locks.lock(lambda pk: pk)(view)
        assert locked("GET", pk=name) == 1
        with pytest.raises(TypeError, match=r"takes \(pk\)"):
            locked("GET", slug=name)

    def test_is_found_behind_a_wrapper_without_a_signature(self, locks, name):
        locked = locks.lock(lambda pk: pk)(lambda *_, **__: len(locks.inspect(name)))
        assert locked(name) == locked(pk=name) == locked("GET", pk=name) == 1

    @pytest.mark.parametrize("function", [
        lambda self: None, lambda cls: None, lambda request: None, lambda request, *args: None])
    def test_is_never_taken_from_the_receiver_by_mistake(self, locks, function):
        with pytest.raises(TypeError, match=r"takes \(pk\)"):
            locks.lock(lambda pk: f"account/{pk}")(function)

    def test_keeps_its_options_and_excludes_only_equal_names(self, locks, rival, name):
        render = locks.lock(lambda n: f"{name}/{n}", wait=0)(lambda n: n)
        with rival.lock(f"{name}/1"):
            assert render(2) == 2
            with pytest.raises(r.HeldByOther):
                render(1)

    @pytest.mark.parametrize("namer", [
        lambda invoce: "", lambda invoice, *_: "", lambda invoice, other: "", lambda a, b, c: ""])
    def test_refuses_parameters_that_do_not_match_at_once(self, locks, namer):
        with pytest.raises(TypeError, match=r"the decorated one \(self, invoice\)"):
            locks.lock(namer)(lambda self, invoice: None)

    def test_refuses_bad_options_at_once_and_a_bad_name_before_the_work(self, locks):
        with pytest.raises(TypeError, match="ttl must be"):
            locks.lock(str, ttl="1")
        with pytest.raises(TypeError, match="resource must be a str"):
            locks.lock(lambda n: n)(lambda n: pytest.fail())(7)
        with pytest.raises(TypeError, match="context manager"), locks.lock(str):
            pass
