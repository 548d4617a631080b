"""Servers and child programs for the tests of the Python package. `redlock` must be in PATH."""

import contextlib
import os
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

import redlock_native
from support.live import ask, wait_until
from support.sandboxes import SandboxServer, run_sandbox
from support.signals import send_signal

ROOT = Path(__file__).resolve().parents[2]
PATIENCE = 60  # seconds; only a failing test waits so long
PATIENT = {"node_timeout": 10, "connect_timeout": 10}  # for calls that try only once
PATCH = "from gevent import monkey; monkey.patch_all()\n"


class Sandbox:
    """The servers of one `redlock sandbox`. They can vote at once."""

    def __init__(self, nodes, directory):
        self.nodes, self.directory = nodes, directory
        servers = SandboxServer.all_in(directory)
        self.ports = [server.port for server in servers]
        self.pids = [server.pid for server in servers]

    def fault(self, words):
        environment = os.environ | {"REDLOCK_SANDBOX": str(self.directory)}
        command = ["redlock", "fault", *words.split()]
        return subprocess.check_output(command, env=environment, text=True).strip()

    def keys(self, resource):
        return sum(int(ask(port, "EXISTS", f"redlock:{resource}")) for port in self.ports)

    def await_release(self, resource):
        wait_until(lambda: self.keys(resource) == 0, f"{resource} is released", 30)

    def await_waiter(self, resource):
        queue = f"redlock-queue:redlock:{resource}"
        wait_until(lambda: any(ask(p, "EXISTS", queue) == "1" for p in self.ports), "one waits")

    def steal(self, resource):
        """Gives the lock to a stranger, so that the next renewal finds it lost."""
        for port in self.ports:
            ask(port, "SET", f"redlock:{resource}", "thief", "PX", "60000")

    def flush(self, resource):
        for port in self.ports:
            ask(port, "DEL", f"redlock:{resource}")

    @contextlib.contextmanager
    def stopped(self, count):
        try:
            for pid in self.pids[:count]:
                send_signal(pid, signal.SIGSTOP)
            yield
        finally:
            for pid in self.pids[:count]:
                send_signal(pid, signal.SIGCONT)


@contextlib.contextmanager
def sandbox(*shape):
    with run_sandbox("redlock", *shape) as (nodes, directory):
        yield Sandbox(nodes, directory)


def is_refused(lock):
    try:
        lock.acquire().release()
    except redlock_native.HeldByOther:
        return True
    return False


def is_free(locks, resource, **options):
    """True if the lock is free, or being released. The holder needs a TTL of 60 s."""
    return not is_refused(locks.lock(resource, wait=20, **options))


PRELUDE = f"""
import asyncio, os, sys, threading, time
import redlock_native as r
NAME, PATIENT = sys.argv[1], {PATIENT}
"""


def program(code, name, before=""):
    """Returns the command line of a new interpreter. Its leases outlast a test unless released."""
    text = before + PRELUDE + textwrap.dedent(code)
    return [sys.executable, "-u", "-X", "faulthandler", "-Wignore:This process", "-c", text, name]


def run(code, name, before="", status=0):
    done = subprocess.run(
        program(code, name, before), capture_output=True, text=True, timeout=2 * PATIENCE)
    assert done.returncode == status, done.stderr
    assert "Exception ignored" not in done.stderr
    return done


@contextlib.contextmanager
def running(command, **options):
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, **options) as process:
        try:
            yield process
        finally:
            process.kill()
