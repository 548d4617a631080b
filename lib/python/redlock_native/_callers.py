"""Tells which task, greenlet or real thread runs, also after gevent has patched the threads."""

import _thread
import asyncio
import sys
from typing import Any


def unpatched(name: str) -> Any:  # noqa: ANN401
    """Returns the original of a member of `_thread`."""
    monkey = sys.modules.get("gevent.monkey")
    return monkey.get_original("_thread", name) if monkey else getattr(_thread, name)


def are_threads_patched() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return monkey is not None and bool(monkey.is_module_patched("_thread"))


class _Thread:
    """Stands for a thread, and dies with it. An identifier would pass to a later thread."""


_local = unpatched("_local")()


def gevent_hub() -> Any:  # noqa: ANN401
    """gevent may be imported at any time. Without a hub, it runs no greenlets on this thread."""
    hubs = sys.modules.get("gevent._hub_local")
    return hubs and hubs.get_hub_if_exists()


def current_greenlet() -> Any:  # noqa: ANN401
    module = sys.modules.get("greenlet._greenlet")
    return module and module.getcurrent()


def refuse_eventlet() -> None:
    """A wait would stop all its green threads, while native threads renew their locks."""
    patcher = sys.modules["eventlet.patcher"]
    starter = getattr(current_greenlet(), "parent", None)
    hubs = sys.modules.get("eventlet.hubs")
    hub = getattr(hubs._threadlocal, "hub", None) if hubs else None
    if patcher.is_monkey_patched("thread") or (hub and hub.greenlet is starter):
        raise RuntimeError("redlock_native does not work under eventlet: use gevent or threads")


def current_worker() -> Any:  # noqa: ANN401
    """Returns the greenlet or thread. The hub, which runs signal handlers, counts as its thread."""
    if "greenlet._greenlet" in sys.modules:
        running = current_greenlet()
        if running.parent is not None and running is not gevent_hub():
            return running
    try:
        return _local.thread
    except AttributeError:
        _local.thread = _Thread()
        return _local.thread


def current_caller() -> object:
    """Returns the task, or else the worker."""
    loop = asyncio._get_running_loop()
    return (loop and asyncio.current_task(loop)) or current_worker()
