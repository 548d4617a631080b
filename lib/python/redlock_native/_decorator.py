"""Wraps a function in a lock, and objects to one whose body would run without it."""

import functools
import gc
import inspect
import warnings
from collections.abc import Callable, Iterator
from types import (
    AsyncGeneratorType,
    CodeType,
    FrameType,
    FunctionType,
    GeneratorType,
    MethodType,
    ModuleType,
)
from typing import Any

_YIELDS = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
_OBJECTS_MAX = 1000  # for each search
_LATE = "a generator would run after the release: use `with` inside it"
# A stop signal would cancel the reader of a generator that yields inside `async with`.
_LATE_ASYNC = "an async generator would run after the release: lock in the code that reads it"
_ABOVE_A_TASK = (
    "a worker runs this task without the lock: put the lock's decorator below the task's, or use"
    " `with` inside the task"
)
# Celery's decorators may return a proxy, which makes its task when it is first used.
_TASK_CLASSES = {
    "celery.app.task.Task", "celery.local.Proxy", "dramatiq.actor.Actor",
    "dramatiq.generic.GenericActor", "huey.api.TaskWrapper",
}


def _is_task(layer: object) -> bool:
    """It reads only the type, since isinstance() would make a proxy evaluate itself."""
    names = (f"{getattr(kind, '__module__', '')}.{kind.__name__}" for kind in type(layer).__mro__)
    return not _TASK_CLASSES.isdisjoint(names)


def _layers_of(function: object) -> Iterator[object]:
    """Yields `function`, and then all that it wraps."""
    layers = [function]
    for layer in layers:
        yield layer
        layers += [inner for inner in _wrapped_by(layer) if len(layers) < _OBJECTS_MAX
                   and not any(inner is known for known in layers)]


def _generators_behind(function: object) -> set[CodeType]:
    """Returns the code of the generator functions that `function` wraps."""
    return {layer.__code__ for layer in _layers_of(function)
            if isinstance(layer, FunctionType) and layer.__code__.co_flags & _YIELDS}


def _wrapped_by(layer: object) -> list[object]:
    if isinstance(layer, functools.partial):
        return [layer.func]
    if isinstance(layer, MethodType):
        return [layer.__func__]
    if (inner := getattr(layer, "__wrapped__", None)) is not None:
        return [inner]
    # The rest are decorators that do not use wraps().
    if not isinstance(layer, FunctionType):
        members = [type(layer).__call__, *getattr(layer, "__dict__", {}).values()]
        return [] if isinstance(layer, type) else [f for f in members if type(f) is FunctionType]
    # A function that is defined beside this one is its helper, and was not passed in.
    scope = layer.__code__.co_qualname.rpartition(".")[0]
    return [f for f in gc.get_referents(*layer.__closure__ or ())
            if type(f) is FunctionType and f.__code__.co_qualname.rpartition(".")[0] != scope]


def _refuse_unfinished(returned: object, codes: set[CodeType]) -> None:
    """A wrapper may run the generator to its end, which is fine. Or its result contains it."""
    found = [returned]
    for each in found:
        if type(each) is GeneratorType and each.gi_frame:
            if each.gi_code in codes or (each is returned and each.__name__ != "<genexpr>"):
                raise TypeError(_LATE)
        elif type(each) is AsyncGeneratorType and each.ag_frame:
            if each.ag_code in codes or each is returned:
                raise TypeError(_LATE_ASYNC)
        if not issubclass(type(each), (type, ModuleType, FunctionType, FrameType)):
            found += gc.get_referents(each)[:_OBJECTS_MAX - len(found)]


def holding(lock: Any, function: Callable[..., Any]) -> Callable[..., Any]:  # noqa: ANN401
    if not callable(function):
        raise TypeError(f"a lock decorates a callable, not {type(function).__name__}")
    if any(map(_is_task, _layers_of(function))):  # no error: a program may lock the queueing
        warnings.warn(_ABOVE_A_TASK, RuntimeWarning, stacklevel=3)
    hidden = _generators_behind(function)
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(_LATE if inspect.isgeneratorfunction(function) else _LATE_ASYNC)

    async def run_async(*arguments: object, **keywords: object) -> object:
        async with lock:
            returned = await function(*arguments, **keywords)
            if hidden:
                _refuse_unfinished(returned, hidden)
            return returned

    def run(*arguments: object, **keywords: object) -> object:
        with lock:
            if inspect.iscoroutine(returned := function(*arguments, **keywords)):
                returned.close()
                raise TypeError("a coroutine would run after the release: use `async def`")
            if hidden:
                _refuse_unfinished(returned, hidden)
            return returned

    return functools.wraps(function)(run_async if inspect.iscoroutinefunction(function) else run)
