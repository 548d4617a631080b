#!/usr/bin/env python3
"""journal.py FILE: does what journal.c does, through ctypes."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from ctypes import CDLL, byref, c_int64, c_size_t, c_uint64, c_void_p, string_at

lib = CDLL("libredlock-c.so.1")
lib.redlock_lease_fence.restype = c_uint64  # the default would cut it to 32 bits
lib.redlock_free.restype = None


def call(function: str, *arguments: object) -> None:
    """Calls a function that takes a message last, and exits with that message on failure."""
    message = c_void_p()
    status = getattr(lib, f"redlock_{function}")(*arguments, byref(message))
    if status != 0:
        text = string_at(message).decode(errors="replace") if message else f"status {status}"
        lib.redlock_free(message)
        sys.exit(f"journal.py: {text}")


@contextmanager
def handle(kind: str, function: str, *arguments: object) -> Iterator[c_void_p]:
    """Calls a function that returns a handle, and frees the handle afterwards."""
    made = c_void_p()
    call(function, *arguments, byref(made))
    try:
        yield made
    finally:
        getattr(lib, f"redlock_{kind}_free")(made)


def append(path: str, what: str, lease: c_void_p) -> None:
    fence = lib.redlock_lease_fence(lease)
    if fence == 0:
        sys.exit('journal.py: the lease has no fence: set the option "fenced"')
    if not lib.redlock_lease_held(lease):  # check before each effect
        sys.exit("journal.py: the lock is lost")
    with open(path, "a", encoding="ascii") as file:
        file.write(f"{what} {fence} python\n")


def main(path: str) -> None:
    resource = b"journal"
    with handle("manager", "manager_new", None) as locks, handle("options", "options_new") as o:
        call("options_set_int", o, b"wait_ms", c_int64(30_000))
        call("options_set_int", o, b"fenced", c_int64(1))
        for _ in range(5):
            size = c_size_t(len(resource))
            with handle("lease", "acquire", locks, resource, size, o, None) as lease:
                append(path, "begin", lease)
                append(path, "end", lease)


if __name__ == "__main__":
    if len(sys.argv) != 2:
        sys.exit(__doc__)
    main(sys.argv[1])
