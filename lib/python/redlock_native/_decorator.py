"""Wraps a function in a lock, and refuses one whose work would run after the release."""

import asyncio
import functools
import gc
import inspect
import sys
from collections.abc import Callable
from concurrent.futures import Future
from itertools import islice
from types import (
    AsyncGeneratorType,
    CodeType,
    CoroutineType,
    FrameType,
    FunctionType,
    GeneratorType,
    ModuleType,
)
from typing import Any

from ._layers import OBJECTS_MAX, layers_of

_YIELDS = inspect.CO_GENERATOR | inspect.CO_ASYNC_GENERATOR
_ITEMS_MAX = 100  # of a returned collection
# Both accept the mark that Django and asgiref put on a callable that returns a coroutine.
_is_async = (inspect if sys.version_info >= (3, 12) else asyncio).iscoroutinefunction
_LAZY = GeneratorType, AsyncGeneratorType, CoroutineType, Future, asyncio.Future
_LATE = "a generator would run after the release: use `with` inside it, or return a list"
# A stop signal would cancel the reader of a generator that yields inside `async with`.
_LATE_ASYNC = "an async generator would run after the release: lock in the code that reads it"


def _generators_behind(function: object) -> set[CodeType]:
    """Returns the code of the generator functions that `function` wraps."""
    return {layer.__code__ for layer in layers_of(function)
            if isinstance(layer, FunctionType) and layer.__code__.co_flags & _YIELDS}


def _stop(work: object) -> str | None:
    """Returns the complaint if `work` is unfinished."""
    if type(work) is GeneratorType and work.gi_frame:
        return _LATE
    if type(work) is AsyncGeneratorType and work.ag_frame:
        return _LATE_ASYNC
    if type(work) is CoroutineType and work.cr_frame:
        work.close()
        return "a coroutine would run after the release: await it, in an `async def`"
    if isinstance(work, (Future, asyncio.Future)) and not work.done():
        work.cancel()
        return "a future would run after the release: wait for it, or take the lock in its work"
    return None


def _parts_of(returned: Any, codes: set[CodeType]) -> list[object]:  # noqa: ANN401
    """Returns the result and its first items, and the generators of `codes` at any depth."""
    parts = [returned]
    if type(returned) in (list, tuple, set, dict):
        parts += islice(returned, _ITEMS_MAX)
        parts += islice(returned.values(), _ITEMS_MAX) if type(returned) is dict else ()
    found = [returned] if codes else []
    for each in found:
        if (type(each) is GeneratorType and each.gi_code in codes
                or type(each) is AsyncGeneratorType and each.ag_code in codes):
            parts.append(each)
        if not issubclass(type(each), (type, ModuleType, FunctionType, FrameType)):
            found += gc.get_referents(each)[:OBJECTS_MAX - len(found)]
    return parts


def _refuse_unfinished(returned: object, codes: set[CodeType]) -> None:
    """It reads only types, since isinstance() would make a lazy object evaluate itself."""
    parts = _parts_of(returned, codes)
    complaints = [_stop(part) for part in parts if issubclass(type(part), _LAZY)]
    if complaint := next(filter(None, complaints), None):
        raise TypeError(complaint)


def holding(
    function: Callable[..., Any], lock_for: Callable[[tuple[object, ...], dict[str, object]], Any]
) -> Callable[..., Any]:
    """`lock_for` returns the Lock for the arguments of a call."""
    if inspect.isgeneratorfunction(function) or inspect.isasyncgenfunction(function):
        raise TypeError(_LATE if inspect.isgeneratorfunction(function) else _LATE_ASYNC)
    hidden = _generators_behind(function)

    async def run_async(*arguments: object, **keywords: object) -> object:
        async with lock_for(arguments, keywords):
            returned = await function(*arguments, **keywords)
            _refuse_unfinished(returned, hidden)
            return returned

    def run(*arguments: object, **keywords: object) -> object:
        with lock_for(arguments, keywords):
            returned = function(*arguments, **keywords)
            _refuse_unfinished(returned, hidden)
            return returned

    return functools.wraps(function)(run_async if _is_async(function) else run)
