"""A decorator whose lock is named by the arguments of each call."""

import inspect
import sys
from collections.abc import Callable
from functools import partial
from inspect import Parameter, Signature
from types import MethodType
from typing import Any, Never, TypeVar, cast

from ._decorator import holding
from ._lock import Lock
from ._registration import refuse_registered

F = TypeVar("F", bound=Callable[..., Any])
_Namer = Callable[[tuple[object, ...], dict[str, object]], object]  # takes a call's arguments

_POSITIONAL = Parameter.POSITIONAL_ONLY, Parameter.POSITIONAL_OR_KEYWORD
_KEYWORD = Parameter.POSITIONAL_OR_KEYWORD, Parameter.KEYWORD_ONLY
_RECEIVERS = "self", "cls", "request"


def _names(signature: Signature, *kinds: object) -> list[str]:
    return [name for name, parameter in signature.parameters.items() if parameter.kind in kinds]


def _signature_of(function: Callable[..., object]) -> Signature:
    """Django's method_decorator passes a partial that has `self`, but wraps the unbound method."""
    inner = inspect.unwrap(function, stop=lambda layer: isinstance(layer, (partial, MethodType)))
    if isinstance(inner, partial):
        function = partial(inner.func, *inner.args, **inner.keywords)
    return inspect.signature(function)


def _takes_by_position(asked: Signature, given: Signature) -> bool:
    """A parameter in the position of another would get its argument, and name the wrong lock."""
    theirs = _names(given, *_POSITIONAL)
    for position, name in enumerate(_names(asked, *_POSITIONAL)):
        other = theirs[position] if position < len(theirs) else None
        if name != other and name in given.parameters:
            return False
        if other in _RECEIVERS and not other.startswith(name.strip("_")):
            return False
    if _names(given, Parameter.VAR_POSITIONAL, Parameter.VAR_KEYWORD):
        return True  # Only a call can tell.
    try:
        asked.bind(*theirs, **dict.fromkeys(_names(given, Parameter.KEYWORD_ONLY)))
    except TypeError:
        return False
    return True


def _namer(name: Callable[..., object], function: Callable[..., object]) -> _Namer:
    """The result does not depend on whether an argument is positional, a keyword or a default."""
    try:
        given = _signature_of(function)
    except ValueError:  # as for some built-in functions
        return lambda arguments, keywords: name(*arguments, **keywords)
    try:
        asked = inspect.signature(name)
    except ValueError:
        asked = Signature([Parameter("arguments", Parameter.VAR_POSITIONAL),
                           Parameter("keywords", Parameter.VAR_KEYWORD)])

    positional, wanted = _names(given, *_POSITIONAL), _names(asked, *_KEYWORD)
    required = {key for key in wanted if asked.parameters[key].default is Parameter.empty}
    takes_all = bool(_names(asked, Parameter.VAR_KEYWORD))
    may_fit = _names(given, Parameter.VAR_KEYWORD) or required <= given.parameters.keys()
    by_name = may_fit and not _names(asked, Parameter.POSITIONAL_ONLY, Parameter.VAR_POSITIONAL)
    by_position = _takes_by_position(asked, given)
    mismatch = (f"the function that names the lock takes {asked}, but the decorated one {given}:"
                " give it some of the call's parameters, with the same names")
    if not by_name and not by_position:
        raise TypeError(mismatch)

    def name_of(arguments: tuple[object, ...], keywords: dict[str, object]) -> object:
        bound = given.bind(*arguments, **keywords)
        bound.apply_defaults()
        known = bound.kwargs | dict(zip(positional, bound.args, strict=False))
        if by_name and required <= known.keys():
            return name(**{key: known[key] for key in known if takes_all or key in wanted})
        if not by_position:
            raise TypeError(mismatch)
        return name(*bound.args, **bound.kwargs)

    return name_of


class LockByArguments:
    """The result of locks.lock(function). It is only a decorator, with the rules of a Lock's."""

    def __init__(self, name: Callable[..., object], lock_on: Callable[[object], Lock]) -> None:
        self._name, self._lock_on = name, lock_on

    def __bool__(self) -> Never:
        raise TypeError("a lock that is named by a function is only a decorator")

    def __call__(self, function: F) -> F:
        references = sys.getrefcount(function)
        refuse_registered(function, references, sys._getframe().f_back)
        name_of, lock_on = _namer(self._name, function), self._lock_on
        return cast(F, holding(function, lambda *call: lock_on(name_of(*call))))
