"""The only way in which the Python tests and benchmarks send a signal to a process ID.

A child that has a Popen object needs none of this: its methods know whether it has been reaped.
"""

import os
from pathlib import Path


def send_signal(pid: int, number: int, *, group: bool = False) -> None:
    """Signals a process, or with `group` the process group that has this ID.

    Raises ValueError for an ID below 2, which would mean init, our own group or every process.
    """
    if pid < 2:
        raise ValueError(f"refusing to send signal {number} to the ID {pid}")
    os.kill(-pid if group else pid, number)


def _parent(pid: int) -> int:
    return int(Path(f"/proc/{pid}/stat").read_bytes().rpartition(b")")[2].split()[1])


def own_parent_of(pid: int) -> int:
    """Returns the parent of a process. Raises ValueError unless that descends from the caller.

    An orphan's parent is init or a service manager, which no test may signal.
    """
    parent = ancestor = _parent(pid)
    while ancestor > 1:
        ancestor = _parent(ancestor)
        if ancestor == os.getpid():
            return parent
    raise ValueError(f"process {pid} has the parent {parent}, which this test has not started")
