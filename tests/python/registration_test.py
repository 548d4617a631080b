"""A lock's decorator beside one that registers the function, as of a task, route or job."""

import atexit
import contextlib
import functools
import gc
import sys
import uuid

import celery
import dramatiq
import flask
import huey
import pytest
from django.dispatch import Signal, receiver
from dramatiq.brokers.stub import StubBroker
from rig import is_refused, run


def celery_app():
    return celery.Celery(set_as_current=False)


def generic_actor(function):
    class Actor(dramatiq.GenericActor):
        class Meta:
            broker = StubBroker()

        perform = staticmethod(function)

    return Actor


def wrapped_task(function):
    task = huey.MemoryHuey().task()(function)
    return functools.wraps(task)(lambda: task())


TASKS = {
    "celery": lambda f: celery_app().task(shared=False, lazy=False)(f),
    "celery, lazy": lambda f: celery_app().task(shared=False)(f),
    "celery, shared": lambda f: celery.shared_task(name=uuid.uuid4().hex)(f),
    "huey": lambda f: huey.MemoryHuey().task()(f),
    "huey, periodic": lambda f: huey.MemoryHuey().periodic_task(huey.crontab())(f),
    "huey, wrapped": wrapped_task,
    "dramatiq": lambda f: dramatiq.actor(f, broker=StubBroker()),
    "dramatiq, generic": generic_actor,
}


def wrapping(function):
    @functools.wraps(function)
    def wrapper(*arguments):
        wrapper.calls += 1
        return function(*arguments)

    wrapper.calls = 0
    return wrapper


class Wrapping:
    def __init__(self, function):
        self.function, self.call = function, self.__call__

    def __call__(self):
        return self.function()


def leaving_garbage(function):
    cycle = [function]
    cycle.append(cycle)
    return function


def generating(function):
    exec("def wrapper(): return inner()", names := {"inner": function})
    return functools.wraps(function)(names["wrapper"])


JOBS, SIGNAL, SITE = [], Signal(), flask.Flask("site")


def registering(function):
    JOBS.append(function)
    return function


REGISTRARS = {
    "route": lambda f: SITE.get("/", endpoint=uuid.uuid4().hex)(f),
    "signal": lambda f: receiver(SIGNAL, dispatch_uid=uuid.uuid4())(f),
    "atexit": atexit.register,
    "list": registering,
    "below a wrapper": lambda f: wrapping(registering(f)),
    "above a wrapper": lambda f: registering(wrapping(f)),
    "between wrappers": lambda f: Wrapping(registering(functools.cache(f))),
}
HARMLESS = {
    "nothing": lambda f: f, "wraps": wrapping, "closure": lambda f: lambda: f(),
    "object": Wrapping, "cache": functools.cache, "partial": functools.partial,
    "static": staticmethod, "garbage": leaving_garbage, "generated": generating,
    "context": contextlib.ContextDecorator.__call__.__get__(
        type("Quiet", (contextlib.suppress, contextlib.ContextDecorator), {})()),
}


@pytest.fixture(params=["lock", "election", "named by arguments"])
def lock(request, locks, name):
    return {"lock": locks.lock(name), "election": locks.election(name),
            "named by arguments": locks.lock(lambda: name)}[request.param]


def decorate(lock, *below):
    """Each call compiles its source anew, since a decoration is searched only once."""
    source = "\n".join(["@lock", *(f"@below[{i}]" for i in range(len(below))),
                        "def work(**_):", "    return 7"])
    exec(source, names := {"lock": lock, "below": below, "__spec__": None, "__name__": "app"})
    return names["work"]


@pytest.mark.parametrize("register", (TASKS | REGISTRARS).values(), ids=TASKS | REGISTRARS)
def test_a_lock_above_a_registration_raises_at_its_line_each_time(lock, register):
    for _ in range(2):
        with pytest.raises(TypeError, match="without the lock|has registered work") as refusal:
            line = sys._getframe().f_lineno + 2

            @lock
            @register
            def work(**_):
                pass

        assert refusal.tb.tb_lineno == line


def test_it_raises_if_the_function_itself_refers_to_the_registry(lock):
    site = flask.Flask("factory")
    with pytest.raises(TypeError, match="has registered view"):
        @lock
        @site.get("/")
        def view():
            return site.name


def test_a_lock_above_on_commit_task_raises(name):
    run("""
        import django.conf, pytest
        django.conf.settings.configure(HUEY={"huey_class": "huey.MemoryHuey", "name": "x"})
        from huey.contrib.djhuey import on_commit_task
        def work():
            pass
        with pytest.raises(TypeError, match="without the lock"):
            r.LockManager().lock(NAME)(on_commit_task()(work))
        """, name)


@pytest.mark.parametrize("is_traced", [False, True])
@pytest.mark.parametrize("below", HARMLESS.values(), ids=HARMLESS)
def test_wrappers_are_no_registration(lock, below, is_traced):
    def trace(frame, *_):
        return frame.f_locals is None or trace

    gc.disable()
    sys.settrace(trace if is_traced else None)
    try:
        made = decorate(lock, below), decorate(lock, wrapping, below, wrapping)
        with pytest.raises(TypeError, match="has registered"):
            decorate(lock, below, registering)
    finally:
        sys.settrace(None)
        gc.enable()
    assert [work() for work in made] == [7, 7]


def test_named_functions_methods_and_other_locks_are_accepted(locks, name, lock):
    @registering
    def named():
        return 7

    class Service:
        @lock
        @locks.lock(name + "/inner")
        def method(self):
            return 7

        @classmethod
        @lock
        def of_class(cls):
            return 7

    assert (lock(named)(), Service().method(), Service.of_class()) == (7, 7, 7)
    assert decorate(lock, functools.singledispatch).registry


def test_a_decoration_in_a_hot_function_collects_garbage_at_most_once(lock, monkeypatch):
    collect, collections = gc.collect, []
    monkeypatch.setattr(gc, "collect", lambda: collections.append(collect()))
    for _ in range(100):
        @lock
        @leaving_garbage
        def work():
            return work

    assert len(collections) <= 1


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("task", ["celery", "celery, lazy", "dramatiq", "huey"])
def test_a_lock_below_a_task_is_held_by_its_body(locks, rival, name, task):
    @TASKS[task]
    @locks.lock(name)
    def work():
        return is_refused(rival.lock(name, wait=0))

    assert work.call_local() if task == "huey" else work()


def test_a_function_that_queues_a_task_is_accepted(locks, name):
    class Task:
        def __call__(self):
            pass

    def work():
        pass

    task, actor = TASKS["celery"](work), TASKS["dramatiq"](work)
    for function in (task.delay, actor.send, lambda: task(), Task()):
        assert callable(locks.lock(name)(function))


def test_the_check_imports_no_task_queue(name):
    run("""
        r.LockManager().lock(NAME)(print)
        assert not {"celery", "dramatiq", "huey"} & set(sys.modules)
    """, name)
