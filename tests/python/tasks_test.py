"""A lock's decorator beside that of a task queue."""

import functools
import sys
import uuid
import warnings

import celery
import dramatiq
import huey
import pytest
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


@pytest.mark.parametrize("kind", ["lock", "election"])
@pytest.mark.parametrize("task", TASKS.values(), ids=TASKS)
def test_a_lock_above_a_task_warns_once_at_its_line(locks, name, task, kind):
    with pytest.warns(RuntimeWarning, match="worker runs this task without the lock") as seen:
        line = sys._getframe().f_lineno + 2

        @getattr(locks, kind)(name)
        @task
        def work():
            pass

    assert [(w.filename, w.lineno) for w in seen] == [(__file__, line)]


def test_a_lock_above_a_task_still_locks_the_queueing(locks, rival, name):
    queue, seen = huey.MemoryHuey(), []
    queue.enqueue = lambda _: seen.append(is_refused(rival.lock(name, wait=0)))
    with pytest.warns(RuntimeWarning):
        locks.lock(name)(queue.task()(lambda: None))()
    assert seen == [True]


@pytest.mark.filterwarnings("error")
@pytest.mark.parametrize("task", ["celery", "celery, lazy", "dramatiq", "huey"])
def test_a_lock_below_a_task_is_held_by_its_body(locks, rival, name, task):
    @TASKS[task]
    @locks.lock(name)
    def work():
        return is_refused(rival.lock(name, wait=0))

    assert work.call_local() if task == "huey" else work()


def test_a_function_that_queues_a_task_gets_no_warning(locks, name):
    class Task:
        def __call__(self):
            pass

    def work():
        pass

    task, actor = TASKS["celery"](work), TASKS["dramatiq"](work)
    with warnings.catch_warnings(record=True, action="always") as seen:
        for function in (task.delay, actor.send, lambda: task(), Task()):
            locks.lock(name)(function)
    assert seen == []


def test_the_check_imports_no_task_queue(name):
    run("""
        r.LockManager().lock(NAME)(print)
        assert not {"celery", "dramatiq", "huey"} & set(sys.modules)
    """, name)
