"""Distributed locks on a majority of Redis masters, shared with redlock's C++ clients and tool.

    locks = redlock_native.LockManager()  # REDLOCK_NODES, or a list of URIs
    with locks.lock("invoice/42", ttl=10, wait=2, fenced=True) as lease:
        store_pdf(lease.fence)

Times are seconds or timedeltas. Each blocking method has an `_async` twin for asyncio.
"""

try:
    from ._native import version as __version__
except ImportError as error:
    import re

    if not (missing := re.match(r"(lib[\w+]+)\.so\.([\d.]+): cannot open", str(error))):
        raise
    raise ImportError(
        f"redlock_native needs {missing[1]}: install the package {missing[1]}{missing[2]}, or build"
        " redlock-native on this system if it has no such package."
    ) from None

from . import _exit as _exit
from ._errors import (
    BadConfiguration,
    HeldByOther,
    LimitReached,
    LockError,
    LockLost,
    NoQuorum,
    NotHeld,
    ShutDown,
    TooSlow,
    WouldDeadlock,
)
from ._lease import Lease
from ._lock import Lock
from ._manager import Election, Holder, Leader, LockManager
from ._mutex import Mutex
from ._naming import LockByArguments

__all__ = [
    "BadConfiguration", "Election", "HeldByOther", "Holder", "Leader", "Lease", "LimitReached",
    "Lock", "LockByArguments", "LockError", "LockLost", "LockManager", "Mutex", "NoQuorum",
    "NotHeld", "ShutDown", "TooSlow", "WouldDeadlock", "__version__",
]
