"""Errors for arguments that would mean something else in other libraries."""

import functools
from collections.abc import Callable, Iterable
from typing import Any, TypeVar, cast

F = TypeVar("F", bound=Callable[..., Any])

_FOR_TIMEOUT = (
    "pass `ttl` only for the expiry of a dead holder's lock, `max_hold` for redis-py's `timeout`"
)
_ADVICE = {
    "lock": {
        "timeout": f"{_FOR_TIMEOUT}, or `wait` for the longest wait",
        "blocking": "pass wait=0 to try once, or use locks.mutex(name).acquire(blocking=False)",
        "blocking_timeout": "pass `wait`, or use locks.mutex(name).acquire(timeout=...)",
    },
    "mutex": {
        "timeout": f"{_FOR_TIMEOUT}, or give its acquire() a `timeout`",
        "blocking": "call its acquire(blocking=False)",
        "blocking_timeout": "call its acquire(timeout=...)",
        "wait": "call its acquire(timeout=...), or use locks.lock(name, wait=...)",
        "give_up_after": "use locks.lock(name, give_up_after=...)",
    },
}


def explaining_keywords(method: F) -> F:
    """Makes lock() or mutex() name the counterpart of a keyword that it lacks."""
    advice = _ADVICE[method.__name__]

    @functools.wraps(method)
    def checked(*arguments: object, **keywords: object) -> object:
        try:
            return method(*arguments, **keywords)
        except TypeError:
            if foreign := [keyword for keyword in keywords if keyword in advice]:
                message = f"{method.__name__}() has no `{foreign[0]}`: {advice[foreign[0]]}"
                raise TypeError(message) from None
            raise

    return cast(F, checked)


def items_of(given: object) -> list[object] | None:
    """Returns None for anything but a collection. A lazy string is no collection of letters."""
    if hasattr(given, "upper") or not isinstance(given, Iterable):
        return None
    items = list(given)
    are_letters = items and all(isinstance(item, str) and len(item) == 1 for item in items)
    return None if are_letters and "".join(items) == str(given) else items
