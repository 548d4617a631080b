#!/usr/bin/env python3
"""journal.py FILE: does what journal.c does, through ctypes.

Everything above append() is a binding that you can copy. It needs Python 3.11.

    with manager() as locks, lock(locks, "invoice/42", wait_ms=2000) as lease:
        if lease.held():
            ...

lock() blocks its thread, so do not call it on an asyncio loop. Warnings, such as that a node is
down or may evict locks, go to the logger "redlock".

A block still open at exit, as in a generator, releases its lock while Python shuts down. The lock
of a daemon thread's block may be left to expire.

A signal handler may raise at any moment, as that of Ctrl-C does. The exception ends a wait at once,
and leaves no lock behind. CPython runs handlers when a Python function starts, when a call returns
and when a loop repeats. So each cleanup here is the first call in a `finally`, and is a C function.
"""

import io
import logging
import os
import socket
import sys
import threading
from collections.abc import Callable, Generator
from contextlib import suppress
from ctypes import (
    CDLL,
    CFUNCTYPE,
    Structure,
    byref,
    c_char_p,
    c_int,
    c_int64,
    c_size_t,
    c_uint64,
    c_ulong,
    c_void_p,
    py_object,
    pythonapi,
    string_at,
)
from functools import wraps
from typing import Generic, NamedTuple, ParamSpec, TypeVar

P = ParamSpec("P")
T = TypeVar("T")
Steps = Generator[T, None, None]

LOST = 4  # REDLOCK_LOST

libc = CDLL(None)
lib = CDLL("libredlock-c.1.dylib" if sys.platform == "darwin" else "libredlock-c.so.1")
lib.redlock_lease_fence.restype = c_uint64  # the default would cut it to 32 bits
lib.redlock_inspection_holders.restype = c_size_t
lib.redlock_inspection_holder.restype = c_void_p
lib.redlock_inspection_remaining_ms.restype = c_int64


class RedlockError(Exception):
    """A failed call. `status` is a redlock_status, such as 1 for REDLOCK_HELD_BY_OTHER."""

    def __init__(self, status: int, message: str) -> None:
        super().__init__(status, message)
        self.status = status

    def __str__(self) -> str:
        return str(self.args[1])


class Event(Structure):
    """The first members of a redlock_event."""

    _fields_ = (
        ("kind", c_char_p),
        ("message", c_char_p),
        ("node", c_char_p),
        ("is_warning", c_int),
    )


def log_warning(_context: int, address: int) -> None:
    """Runs on a thread of the manager."""
    event = Event.from_address(address)
    if event.is_warning:
        logging.getLogger("redlock").warning("%s", event.message.decode(errors="replace"))


on_event = CFUNCTYPE(None, c_void_p, c_void_p)(log_warning)  # must outlive every manager


class Scope(io.IOBase, Generic[T]):
    """Runs a generator around a `with` block.

    A handler could raise at the start of an __exit__ in Python, such as that of contextlib, and so
    skip it. The one of IOBase is in C, and calls close().
    """

    def __init__(self, steps: Steps[T]) -> None:
        self.steps = steps
        vars(self)["close"] = steps.close

    def __enter__(self) -> T:  # type: ignore[override]
        try:
            return next(self.steps)
        except BaseException:
            self.close()
            raise


def scoped(function: Callable[P, Steps[T]]) -> Callable[P, Scope[T]]:
    """Replaces contextlib.contextmanager."""

    @wraps(function)
    def start(*arguments: P.args, **keywords: P.kwargs) -> Scope[T]:
        return Scope(function(*arguments, **keywords))

    return start


def call(function: str, *arguments: object) -> None:
    """Calls a function that takes a message last. Raises RedlockError if it fails."""
    message = c_void_p()
    try:
        if status := getattr(lib, f"redlock_{function}")(*arguments, byref(message)):
            text = string_at(message).decode(errors="replace") if message else "out of memory"
            raise RedlockError(status, text)
    finally:
        lib.redlock_free(message)


def wait_in_thread(wait: Callable[[c_void_p], None]) -> None:
    """Runs wait(cancel) on a thread, since Python handles no signal during a C call.

    The thread has ended when this returns or raises. threading.Thread cannot promise that, because
    a handler may raise in its start() and join().
    """
    if sys.is_finalizing():  # Python now runs neither another thread nor a signal handler
        wait(c_void_p())
        return
    errors: list[Exception] = []
    running = threading.Lock()
    running.acquire()

    def run(cancel: int) -> None:
        try:
            wait(c_void_p(cancel))
        except Exception as error:
            errors.append(error)
        finally:
            running.release()

    routine, thread = CFUNCTYPE(c_void_p, c_void_p)(run), c_ulong()
    with handle("cancel", "cancel_new") as cancel:
        try:
            if code := libc.pthread_create(byref(thread), None, routine, cancel):
                thread.value = 0
                raise OSError(code, os.strerror(code))
            # A signal that reaches another thread does not wake this one, hence the timeout.
            while not running.acquire(timeout=0.05):
                pass
        finally:
            try:
                lib.redlock_cancel_request(cancel, None)  # does not affect a granted lease
            finally:
                if thread.value:
                    libc.pthread_join(thread, None)
    if errors:
        raise errors.pop()


def exit_hook(locks: c_void_p) -> Callable[[], None]:
    """Returns a function to call before a manager is freed.

    Python ends a block that is still open, as in a generator, while it shuts down. Since 3.13.8, it
    then blocks for ever any other thread that enters it, and redlock_manager_free() would wait for
    the thread of on_event. So the function only closes the manager, which releases its locks.
    """
    # Python may have cleared the names of this module by then.
    is_finalizing, version = sys.is_finalizing, sys.version_info
    getpid, creator = os.getpid, os.getpid()
    close, keep, callback = lib.redlock_manager_close, pythonapi.Py_IncRef, py_object(on_event)

    def hook() -> None:
        # A forked child may only free the manager, and has no thread to wait for.
        if version >= (3, 13, 8) and is_finalizing() and getpid() == creator:
            keep(callback)  # the thread may still call it
            close(locks, None)
            locks.value = None

    return hook


@scoped
def handle(kind: str, function: str, *arguments: object) -> Steps[c_void_p]:
    """Calls a function that returns a handle, and frees the handle after the block.

    A call for a lease or a leader may wait. Pass None for its last argument, `cancel`.
    """
    made = c_void_p()
    free = getattr(lib, f"redlock_{kind}_free")
    free.argtypes = [c_void_p]
    before_free = exit_hook(made) if kind == "manager" else None
    try:
        if kind in ("lease", "leader"):
            wait_in_thread(lambda cancel: call(function, *arguments[:-1], cancel, byref(made)))
        else:
            call(function, *arguments, byref(made))
        yield made
    finally:
        try:
            if before_free:
                before_free()
        finally:
            address, made.value = made.value, None  # the library refuses a later use of NULL
            free(address)


@scoped
def options(settings: dict[str, int | str]) -> Steps[c_void_p]:
    with handle("options", "options_new") as made:
        for name, value in settings.items():
            if isinstance(value, str):
                text = value.encode()
                call("options_set_text", made, name.encode(), text, c_size_t(len(text)))
            elif c_int64(value).value == value:
                call("options_set_int", made, name.encode(), c_int64(value))
            else:
                raise OverflowError(f"{name} must fit in 64 bits, but is {value}")
        yield made


@scoped
def manager(**settings: int | str) -> Steps[c_void_p]:
    """Connects to `nodes`, or to REDLOCK_NODES. Threads may share it within the block."""
    with options(settings) as chosen:
        call("options_set_event_callback", chosen, on_event, None)
        with handle("manager", "manager_new", chosen) as made:
            yield made


class Lease:
    """A lock that renews itself until its block ends."""

    def __init__(self, pointer: c_void_p) -> None:
        self.pointer = pointer
        self.fence: int = lib.redlock_lease_fence(pointer)  # 0 without the option `fenced`

    def held(self) -> bool:
        """Check this before each effect."""
        return bool(lib.redlock_lease_held(self.pointer))


@scoped
def lock(locks: c_void_p, resource: str, **settings: int | str) -> Steps[Lease]:
    """Holds a lock during the block. Raises RedlockError if it is not granted.

    If the lock is lost in the block, its end raises RedlockError, unless the block itself raises.
    The block's effects remain, so check them before you repeat it.
    """
    name = resource.encode()
    handled_before = sys.exception()  # the block may be inside an `except`
    with (
        options(settings) as chosen,
        handle("lease", "acquire", locks, name, c_size_t(len(name)), chosen, None) as made,
    ):
        try:
            try:
                yield Lease(made)
            except GeneratorExit:
                pass  # the block has ended, normally or not
            if not locks and sys.is_finalizing():
                return  # Python ends open blocks in any order, and has ended the manager's first
            if sys.exception() is handled_before and not lib.redlock_lease_held(made):
                call("lease_why", made)
                raise RedlockError(LOST, "the lease was lost")
        finally:
            # Freeing releases too, but does not wait for the nodes.
            if lib.redlock_lease_held(made):
                lib.redlock_lease_release(made, None)


class Holder(NamedTuple):
    name: str  # its label, or else its client's name
    remaining_ms: int  # unless it renews the lock


def holders(locks: c_void_p, resource: str) -> list[Holder]:
    """Returns who holds a lock, as a hint. Raises RedlockError if too few nodes reply to tell."""
    name, length = resource.encode(), c_size_t()
    found = []
    with handle("inspection", "inspect", locks, name, c_size_t(len(name))) as seen:
        for index in map(c_size_t, range(lib.redlock_inspection_holders(seen))):
            address = lib.redlock_inspection_holder(seen, index, byref(length))
            text = string_at(address, length.value).decode(errors="replace")
            found.append(Holder(text, lib.redlock_inspection_remaining_ms(seen, index)))
    return found


def append(path: str, what: str, lease: Lease) -> None:
    if lease.fence == 0:
        sys.exit('journal.py: the lease has no fence: set the option "fenced"')
    if not lease.held():
        sys.exit("journal.py: the lock is lost")
    with open(path, "a", encoding="ascii") as file:
        file.write(f"{what} {lease.fence} python\n")


def main(path: str) -> None:
    with manager() as locks:
        with suppress(RedlockError):  # lock() waits through an outage
            for holder in holders(locks, "journal"):
                print(f"held by {holder.name!r} for {holder.remaining_ms} ms, unless renewed")
        for entry in range(5):
            # Others see the label as the holder. An operator needs the host and process ID.
            label = f"{socket.gethostname()}:{os.getpid()} entry {entry}"
            with lock(locks, "journal", wait_ms=30_000, fenced=True, label=label) as lease:
                append(path, "begin", lease)
                append(path, "end", lease)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    logging.basicConfig(format="journal.py: %(message)s")
    try:
        main(sys.argv[1])
    except RedlockError as error:
        sys.exit(f"journal.py: {error}")
