"""Ports, waits and Redis commands for the Python scripts that run real servers on loopback."""

import socket
import subprocess
import time
from collections.abc import Callable
from pathlib import Path


def free_port() -> int:
    """Returns a port that is free now, for a web server. Redis gets a launcher.reserved_port()."""
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def cluster_settings() -> list[str]:
    """Returns the configuration lines that make redis-server a cluster node."""
    of_bus = subprocess.check_output([Path(__file__).with_name("cluster_bus_setting")], text=True)
    return ["cluster-enabled yes", *of_bus.splitlines()]


def wait_until(condition: Callable[[], object], what: str, seconds: float = 100,
               pause: float = 0.05) -> None:
    """Polls `condition` until it is true. Raises AssertionError after `seconds`."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise AssertionError(f"timed out waiting until {what}")
        time.sleep(pause)


def ask(port: int | str, *command: str, check: bool = True) -> str:
    """Returns the reply as redis-cli prints it, also if it is an error.

    An unreachable server raises CalledProcessError, or gives "" if `check` is false.
    """
    done = subprocess.run(
        ["redis-cli", "-p", str(port), *command], check=check, text=True,
        stdout=subprocess.PIPE, stderr=None if check else subprocess.DEVNULL,
    )
    return done.stdout.strip()
