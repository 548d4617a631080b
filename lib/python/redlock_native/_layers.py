"""Finds the functions that a decorated function wraps."""

import functools
import gc
from collections.abc import Iterator
from types import FunctionType, MethodType

OBJECTS_MAX = 1000  # for each search
_WRAPPERS = functools.partial, type(functools.cache(int))


def layers_of(function: object) -> Iterator[object]:
    """Yields `function`, and then all that it wraps."""
    layers = [function]
    for layer in layers:
        yield layer
        layers += [inner for inner in _wrapped_by(layer) if len(layers) < OBJECTS_MAX
                   and not any(inner is known for known in layers)]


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
        members = [f for f in members if type(f) in (FunctionType, *_WRAPPERS)]
        return [] if isinstance(layer, type) else members
    # A function that is defined beside this one is its helper, and was not passed in.
    scope = layer.__code__.co_qualname.rpartition(".")[0]
    return [f for f in gc.get_referents(*layer.__closure__ or ()) if type(f) in _WRAPPERS
            or type(f) is FunctionType and f.__code__.co_qualname.rpartition(".")[0] != scope]
