"""Servers and tools that fork from C, patch the standard library or have several interpreters."""

import subprocess
import sys
import textwrap

import pytest
from rig import PATCH, PATIENCE, run, running
from support.live import wait_until


class TestTheThread:
    def test_starts_with_the_first_operation(self, name):
        done = run("""
            import logging
            logging.basicConfig(level=logging.INFO)
            logged = threading.Event()
            logging.root.handlers[0].flush = logged.set
            lock = r.LockManager().lock(NAME)
            assert threading.active_count() == 1
            with lock:
                assert threading.active_count() == 2
            assert logged.wait(60)  # An exit does not wait for the library's events.
            """, name)
        assert "is up" in done.stderr

    @pytest.mark.parametrize("before", ["", PATCH], ids=["threads", "gevent"])
    def test_starts_again_after_a_fork_without_hooks(self, name, before):
        run("""
            import ctypes, logging
            class Handler(logging.Handler):
                def emit(self, record):
                    if "without release" in record.getMessage():
                        os._exit(0)
            locks = r.LockManager()
            locks.lock(NAME).acquire().release()
            logging.getLogger().addHandler(Handler())
            time.sleep(0.2)  # the thread must not be waiting for the GIL
            if (child := ctypes.PyDLL(None).fork()) == 0:
                if gevent := sys.modules.get("gevent"):
                    gevent.reinit()  # as its hosts do
                threading.Thread(target=locks.lock(NAME).acquire).start()
                time.sleep(60)
                os._exit(1)
            assert os.waitpid(child, 0)[1] == 0
            """, name, before)

    def test_is_no_greenlet(self, name):
        run("""
            import gevent
            def work():
                with r.LockManager() as locks, locks.lock(NAME):
                    pass
            worker = gevent.spawn(work)
            assert gevent.wait(timeout=60) and worker.successful()
            """, name, PATCH)

    def test_shares_a_handler_that_yields_with_greenlets(self, name):
        run("""
            import gevent, logging
            class Remote(logging.Handler):
                def emit(self, record):
                    time.sleep(0.005)
                    seen.append(record.name)
            def work():
                for _ in range(20):
                    with locks.lock(NAME):
                        logging.info("inside")
                while seen.count("redlock_native") < 40:
                    time.sleep(0.01)
            logging.basicConfig(level=logging.DEBUG, handlers=[Remote()])
            locks, seen = r.LockManager(), []
            gevent.spawn(work).get(timeout=30)
            """, name, PATCH)

    def test_lets_the_workers_of_uwsgi_start(self, name, tmp_path):
        (tmp_path / "app.py").write_text(f"""if True:
            import logging, os, time, redlock_native, uwsgi
            def slow(record):  # holds the GIL in turns, as at the worst moment of a fork
                end = time.monotonic() + 0.5
                while os.getpid() == master and time.monotonic() < end:
                    pass
            def work():
                with locks.lock("{name}"):
                    open(f"{{os.getpid()}}.ready", "w").close()
            master, logger = os.getpid(), logging.getLogger("redlock_native")
            logger.setLevel(logging.INFO)
            logger.addFilter(slow)
            locks, application, uwsgi.post_fork_hook = redlock_native.LockManager(), print, work
            time.sleep(0.2)
            """)
        command = [sys.executable, "-c", "import pyuwsgi; pyuwsgi.run()", "--socket=socket"]
        command += ["--master", "--enable-threads", "--processes=4", "--module=app"]
        with running([*command, "--die-on-term", "--reload-mercy=2", "--worker-reload-mercy=2"],
                     cwd=tmp_path) as server:
            try:
                wait_until(lambda: len(list(tmp_path.glob("*.ready"))) == 4, "all workers lock")
            finally:
                server.terminate()
                server.wait(PATIENCE)


@pytest.mark.parametrize("take", ["lock(NAME).acquire()", "mutex(NAME); held.acquire()"])
def test_a_signal_handler_can_release_under_gevent(name, take):
    run(f"""
        import gevent, signal
        held = r.LockManager(**PATIENT).{take}
        signal.signal(signal.SIGALRM, lambda *_: sys.exit(held.release()))
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        gevent.sleep(60)
        sys.exit(1)
        """, name)


def test_timeouts_end_under_frozen_time(name):
    run("""
        import freezegun
        with freezegun.freeze_time("2020-01-01"), (mutex := r.LockManager().mutex(NAME)) as lease:
            assert not lease.wait_stopped(0.05) and not mutex.acquire(timeout=0.05)
        """, name)


class TestASubinterpreter:
    """Py_NewInterpreter() makes it, as under mod_wsgi."""

    USE = """
        import asyncio, ctypes, redlock_native as r
        locks = r.LockManager()
        async def drop():
            await locks.lock(NAME).acquire_async()
        with locks.lock(NAME), locks.mutex(NAME + "mutex"):
            assert asyncio.run(locks.inspect_async(NAME))
        try:
            with locks.lock(NAME) as lease:
                lease.renew(5)
        except ValueError:
            asyncio.run(drop())
        leaked = locks.lock(NAME + "leaked", ttl=60).acquire()
        ctypes.pythonapi.Py_IncRef(ctypes.py_object(leaked))
        """

    @pytest.mark.parametrize("is_first", [True, False], ids=["before main", "beside main"])
    def test_ends_its_own_leases_and_no_others(self, name, servers, is_first):
        pytest.importorskip("_testcapi")
        code = f"NAME = {name!r}\n" + textwrap.dedent(self.USE)
        enter = f"import _testcapi\nassert _testcapi.run_in_subinterp({code!r}) == 0\n"
        done = run(f"""
            locks = r.LockManager()
            lease = locks.lock(NAME + "main", ttl=60).acquire()
            for _ in range(2):
                exec({enter!r})
                locks.lock(NAME + "leaked", wait=20).acquire().release()
            assert lease.held
            threading.Thread(target=locks.lock(NAME).acquire).start()
            """, name, before=enter if is_first else "")
        assert done.stderr.count("RuntimeWarning") == 3 + is_first
        assert done.stderr.count("ended without release()") == 3 + is_first
        servers.await_release(name + "main")


@pytest.mark.parametrize("default", ["fork", "spawn"])
def test_a_spawned_worker_keeps_its_locks_for_its_exit_handlers(name, tmp_path, servers, default):
    (tmp_path / "app.py").write_text(f"""if True:
        import atexit, multiprocessing

        def work():
            import redlock_native
            locks = redlock_native.LockManager()
            lease = locks.lock("{name}", ttl=60).acquire()
            atexit.register(locks.lock("{name}2")(lambda: print(lease.held)))
            multiprocessing.set_start_method("{default}", force=True)

        if __name__ == "__main__":
            multiprocessing.get_context("spawn").Process(target=work).start()
        """)
    command = [sys.executable, "app.py"]
    assert subprocess.check_output(command, cwd=tmp_path, timeout=PATIENCE) == b"True\n"
    servers.await_release(name)


def test_it_shares_nothing_with_other_nanobind_modules(name):
    """nanobind keeps the state of each domain in the interpreter's dictionary."""
    run("""
        import ctypes
        api = ctypes.pythonapi
        api.PyInterpreterState_Get.restype = ctypes.c_void_p
        api.PyInterpreterState_GetDict.restype = ctypes.c_void_p
        address = api.PyInterpreterState_GetDict(ctypes.c_void_p(api.PyInterpreterState_Get()))
        (key,) = (key for key in ctypes.cast(address, ctypes.py_object).value if "_nb_" in str(key))
        assert "redlock_native" in key
        """, name)
