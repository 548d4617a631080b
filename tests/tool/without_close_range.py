#!/usr/bin/env python3
"""without_close_range.py COMMAND [ARG…]: runs a command for which close_range() fails.

It fails with ENOSYS, as on Linux before 5.9.
"""

import ctypes
import errno
import os
import struct
import sys

CLOSE_RANGE = 436
PR_SET_SECCOMP, PR_SET_NO_NEW_PRIVS, SECCOMP_MODE_FILTER = 22, 38, 2
LOAD, JUMP_IF_EQUAL, RETURN = 0x20, 0x15, 0x06
FAIL, ALLOW = 0x0005_0000, 0x7FFF_0000

# Each is (operation, steps to skip if true, steps to skip if false, operand).
STEPS = [
    (LOAD, 0, 0, 0),  # the number of the call
    (JUMP_IF_EQUAL, 0, 1, CLOSE_RANGE),
    (RETURN, 0, 0, FAIL | errno.ENOSYS),
    (RETURN, 0, 0, ALLOW),
]


def prctl(*arguments: int) -> None:
    padded = [ctypes.c_ulong(each) for each in (*arguments, 0, 0, 0)]
    if ctypes.CDLL(None, use_errno=True).prctl(*padded) != 0:
        sys.exit(f"prctl: {os.strerror(ctypes.get_errno())}")


code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in STEPS))
program = ctypes.create_string_buffer(struct.pack("HP", len(STEPS), ctypes.addressof(code)))
prctl(PR_SET_NO_NEW_PRIVS, 1)
prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, ctypes.addressof(program))
os.execvp(sys.argv[1], sys.argv[1:])
