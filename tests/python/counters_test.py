"""In multiprocess mode, a process without a call or a lease has already written its counters."""

import textwrap

import pytest
from prometheus_client import CollectorRegistry
from prometheus_client.multiprocess import MultiProcessCollector
from rig import PATCH, run, sandbox

EXPORTING = """
import contextlib, signal, warnings
import prometheus_client.multiprocess
from redlock_native.prometheus import export
warnings.simplefilter("ignore", RuntimeWarning)
locks = r.LockManager(**PATIENT)
export(locks)
lock, mutex, busy = locks.lock(NAME), locks.mutex(NAME), locks.lock(NAME + "/busy")
brief = locks.lock(NAME, ttl=0.3, renew_every=0)

class TimeLimit(Exception):
    pass

def end_work(*_):
    raise TimeLimit

def in_threads(*functions):
    threads = [threading.Thread(target=function) for function in functions]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()

def use(times=1):
    for _ in range(times):
        with lock:
            pass
"""

# Each program, with the acquires and losses that it must have counted at its last line.
ENDS = {
    "release": ("lock.acquire().release()", {"granted": 1}),
    "release_after": ("lock.acquire().release_after(1)", {"granted": 1}),
    "block": ("use(3)", {"granted": 3}),
    "block that raises": ("with contextlib.suppress(KeyError), lock: {}[0]", {"granted": 1}),
    "the lock's release": ("lock.acquire(); lock.release()", {"granted": 1}),
    "decorator": ("lock(int)()", {"granted": 1}),
    "mutex": ("with mutex: pass", {"granted": 1}),
    "election": ("with locks.election(NAME): pass", {"granted": 1}),
    "other lock types": ("""
        with locks.lock([NAME, NAME + "2"]), locks.lock(NAME + "3", owner="me"):
            locks.lock(NAME + "3", owner="me").acquire().release()
    """, {"granted": 3}),
    "dropped lease": ("in_threads(lock.acquire)", {"granted": 1}),
    "orphaned mutex": ("in_threads(mutex.acquire)", {"granted": 1}),
    "refusal": ("locks.mutex(NAME + '/busy').acquire(False)", {"held_by_other": 1}),
    "bad argument": ("""
        with contextlib.suppress(ValueError):
            locks.lock(NAME, ttl=1e6).acquire()
    """, {"invalid_argument": 1}),
    "interrupted wait": ("""
        signal.signal(signal.SIGALRM, end_work)
        with contextlib.suppress(TimeLimit):
            signal.setitimer(signal.ITIMER_REAL, 0.3)
            busy.acquire()
    """, {"cancelled": 1}),
    "lost block": ("""
        with contextlib.suppress(r.LockLost), locks.lock(NAME, ttl=1, max_hold=1) as lease:
            lease.wait_stopped()
    """, {"granted": 1, "max_hold": 1}),
    "awaited loss": ("(lease := brief.acquire()).wait_stopped()", {"granted": 1, "ran_out": 1}),
    **{f"loss seen by {test}": (f"lease = brief.acquire()\nwhile {test}: pass",
                                {"granted": 1, "ran_out": 1})
       for test in ("lease.held", "lease.remaining", "not lease.why")},
    "async block": ("""
        async def main():
            async with lock:
                pass
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 1}),
    "async loss": ("""
        async def main():
            await (lease := await brief.acquire_async()).wait_stopped_async()
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 1, "ran_out": 1}),
    "cancelled tasks": ("""
        async def main():
            tasks = [asyncio.create_task(busy.acquire_async()) for _ in range(20)]
            await asyncio.sleep(0)
            for task in tasks:
                task.cancel()
            await asyncio.wait(tasks)
            os._exit(0)
        asyncio.run(main())
    """, {"cancelled": 20}),
    "task cancelled after its grant": ("""
        async def main():
            task = asyncio.create_task(lock.acquire_async())
            await asyncio.sleep(0)
            while not locks.inspect(NAME):  # blocks the loop
                pass
            locks.inspect(NAME)  # its result follows the grant
            task.cancel()
            await asyncio.wait([task])
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 1}),
    "cancelled release": ("""
        async def main():
            with contextlib.suppress(TimeoutError):
                async with asyncio.timeout(None) as timeout, lock:
                    timeout.reschedule(0)
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 1}),
    "closed coroutine": ("""
        async def work(entered):
            async with lock:
                entered.set()
                await asyncio.Event().wait()
        async def main():
            task = asyncio.create_task(work(entered := asyncio.Event()))
            await entered.wait()
            task.get_coro().close()
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 1}),
    "block that leaves its keys": ("""
        async def main():
            with contextlib.suppress(r.LockLost):
                async with locks.lock(NAME, ttl=30, renew_every=0, stop_margin=26.7):
                    await asyncio.Event().wait()
            async with locks.lock(NAME + "2"):
                pass
            os._exit(0)
        asyncio.run(main())
    """, {"granted": 2}),
    "threads": ("in_threads(*[lambda: use(5)] * 8)", {"granted": 40}),
    "two managers": ("""
        export(second := r.LockManager(**PATIENT), {"site": "b"})
        with second.lock(NAME + "2"):
            use()
    """, {"granted": 2}),
    "manager that is not exported": ("""
        with r.LockManager(**PATIENT).lock(NAME + "2"):
            use()
    """, {"granted": 1}),
    "child of a holder": ("""
        with locks.lock(NAME + "2"):
            if os.fork() == 0:
                use(2)
                os._exit(0)
            os.wait()
    """, {"granted": 3}),
}


@pytest.fixture
def counts(tmp_path, monkeypatch, name):
    """Runs a program that ends by os._exit(), and returns its counts above 0."""
    monkeypatch.setenv("PROMETHEUS_MULTIPROC_DIR", str(tmp_path))
    MultiProcessCollector(registry := CollectorRegistry())

    def after(code, before=""):
        done = run(f"{EXPORTING}{textwrap.dedent(code)}\nos._exit(0)", name, before)
        assert "PROMETHEUS" not in done.stderr and "Traceback" not in done.stderr
        found = {}
        for sample in (sample for family in registry.collect() for sample in family.samples):
            key = sample.labels.get("result") or sample.labels.get("reason")
            if sample.name == "redlock_unconfirmed_releases_total":
                key = "unconfirmed"
            if key and sample.value and sample.name != "redlock_renewals_total":
                found[key] = found.get(key, 0) + sample.value
        return found

    return after


@pytest.mark.parametrize(("code", "expected"), ENDS.values(), ids=ENDS)
def test_each_end_is_counted(counts, rival, name, code, expected):
    with rival.lock(name + "/busy"):
        assert counts(code) == expected


@pytest.mark.parametrize("before", ["", PATCH], ids=["unpatched", "patched"])
def test_the_ends_of_greenlets_are_counted(counts, rival, name, before):
    with rival.lock(name + "/busy"):
        assert counts("""
            import gevent
            waiter = gevent.spawn(busy.acquire)
            gevent.joinall([gevent.spawn(use, 2) for _ in range(3)])
            waiter.kill()
        """, before) == {"granted": 6, "cancelled": 1}


def test_an_unconfirmed_release_is_counted(counts, monkeypatch):
    with sandbox("-n", "1") as doomed:
        monkeypatch.setenv("REDLOCK_NODES", doomed.nodes)
        assert counts(f"""
            import socket
            export(impatient := r.LockManager(node_timeout=1), {{"site": "b"}})
            with impatient.lock(NAME):
                server = socket.create_connection(("127.0.0.1", {doomed.ports[0]}))
                server.sendall(b"SHUTDOWN NOSAVE\\r\\n")
                server.recv(1)
        """) == {"granted": 1, "unconfirmed": 1}


def test_a_child_can_write_although_a_thread_was_writing_at_the_fork(counts):
    assert counts("""
        writing, parent = threading.Event(), os.getpid()
        write = prometheus_client.mmap_dict.MmapedDict.write_value

        def write_slowly(*arguments):
            if os.getpid() == parent and threading.current_thread() is worker:
                writing.set()
                time.sleep(0.1)
            write(*arguments)

        def use_until_it_writes():
            while not writing.is_set():
                locks.lock(NAME).acquire().release()

        worker = threading.Thread(target=use_until_it_writes)
        prometheus_client.mmap_dict.MmapedDict.write_value = write_slowly
        worker.start()
        writing.wait()
        if os.fork() == 0:
            signal.alarm(30)
            with contextlib.suppress(ValueError):
                locks.lock(NAME, ttl=1e6).acquire()
            os._exit(0)
        assert os.wait()[1] == 0
    """)["invalid_argument"] == 1


def test_a_child_can_write_although_a_thread_was_writing_another_counter(counts):
    assert counts("""
        own, writing = prometheus_client.Counter("own", "The program's."), threading.Event()
        write = prometheus_client.mmap_dict.MmapedDict.write_value

        def write_for_ever(file, key, *rest):
            if "own_total" in key:
                writing.set()
                time.sleep(600)
            write(file, key, *rest)

        prometheus_client.mmap_dict.MmapedDict.write_value = write_for_ever
        threading.Thread(target=own.inc).start()
        writing.wait()
        if os.fork() == 0:
            signal.alarm(30)
            use()
            os._exit(0)
        assert os.wait()[1] == 0
    """) == {"granted": 1}


def test_a_handler_may_release_while_its_thread_writes_another_counter(counts):
    assert counts("""
        own, lease = prometheus_client.Counter("own", "The program's."), lock.acquire()
        write = prometheus_client.mmap_dict.MmapedDict.write_value

        def write_with_a_signal(file, key, *rest):
            if "own_total" in key:
                signal.raise_signal(signal.SIGUSR1)
            write(file, key, *rest)

        signal.signal(signal.SIGUSR1, lambda *_: lease.release())
        prometheus_client.mmap_dict.MmapedDict.write_value = write_with_a_signal
        signal.alarm(30)
        own.inc()
        assert not lease.held
    """) == {"granted": 1}


@pytest.mark.parametrize("kind", ["TimeLimit", "TimeoutError", "RuntimeError"])
def test_a_time_limit_during_the_write_is_not_swallowed(counts, kind):
    assert counts(f"""
        write = prometheus_client.mmap_dict.MmapedDict.write_value

        def write_with_a_signal(*arguments):
            write(*arguments)
            if threading.current_thread() is threading.main_thread():
                signal.raise_signal(signal.SIGUSR1)

        def end_work(*_):
            raise {kind}

        signal.signal(signal.SIGUSR1, end_work)
        prometheus_client.mmap_dict.MmapedDict.write_value = write_with_a_signal
        with contextlib.suppress({kind}):
            use(100)
            sys.exit("no exception has arrived")
    """)["granted"] >= 1
