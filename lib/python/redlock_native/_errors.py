"""An exception for each of the library's error codes."""

from collections.abc import Iterator
from contextlib import contextmanager


class LockError(Exception):
    """The base of this package's exceptions. The message names the cause, and often a remedy."""


class HeldByOther(LockError):
    """Other clients held the lock until the wait ended."""


class NoQuorum(LockError):
    """Too few nodes gave a usable reply."""


class TooSlow(LockError):
    """A quorum agreed too late to be of use, or `give_up_after` left no time for an attempt."""


class LockLost(LockError):
    """The lease ended, or stopped its block, before it was released. The work may be incomplete."""


class NotHeld(LockError):
    """The lease was already released, or the caller has not acquired the lock."""


class ShutDown(LockError):
    """The manager was closed."""


class WouldDeadlock(LockError):
    """The caller would wait for itself, or two readers for each other in order to upgrade."""


class LimitReached(LockError):
    """The manager has `max_locks` leases and waiters."""


class BadConfiguration(LockError):
    """So many nodes refuse the login or the commands that no quorum is possible."""


def exception_for(code: str, message: str) -> Exception:
    if code in ("invalid_argument", "limit_reached"):  # a few of these have fixed C++ names
        message = message.replace("options::tls,", "tls_ca_file etc.,").replace("options::", "")
        message = message.replace("renewal::manual()", "renew_every=0")
    if code == "invalid_argument":
        return ValueError(message.removeprefix("invalid argument: "))
    name = "LockLost" if code == "lost" else code.title().replace("_", "")
    kind: type[LockError] = globals().get(name, LockError)
    return kind(message)


@contextmanager
def python_terms() -> Iterator[None]:
    try:
        yield
    except ValueError as error:
        raise exception_for("invalid_argument", str(error)) from None
