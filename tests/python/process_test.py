"""fork(), the interpreter's exit, and other libraries in the same process."""

import signal
import subprocess
import sys
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import pytest
from rig import PATCH, PATIENCE, program, run, running
from support.certificates import certify
from support.launcher import run_server, tls_only
from support.live import free_port, wait_until


class TestFork:
    @pytest.mark.parametrize("before", ["", PATCH], ids=["threads", "gevent"])
    def test_a_child_uses_the_manager_but_not_its_leases(self, name, before):
        done = run("""
            locks = r.LockManager(**PATIENT)
            election, closed = locks.election(NAME + "e"), r.LockManager()
            closed.close()
            try:
                with locks.lock(NAME, ttl=60) as lease:
                    if child := os.fork():
                        assert os.waitpid(child, 0)[1] == 0
                        lease.renew()
                        sys.exit()
                    assert not lease.held and lease.wait_stopped(0)
                    assert locks.inspect(NAME)[0].name.endswith(f":{os.getppid()}")
                    with election, locks.lock(NAME + "2") as own:
                        assert own.token.endswith(f":{os.getpid()}")
                    threading.Thread(target=locks.lock(NAME + "3").acquire).start()  # is logged
                    for call in (lease.release, closed.lock(NAME).acquire):
                        try:
                            call()
                        except r.LockError as refusal:
                            print(type(refusal).__name__)
            except r.LockLost:
                print("left")
            """, name, before)
        assert done.stdout.split() == ["LockLost", "ShutDown", "left"]
        assert done.stderr.count("ended without release()") == 1

    @pytest.mark.parametrize("method", ["fork", "forkserver", "spawn"])
    def test_workers_take_turns_and_release_at_their_end(self, name, servers, tmp_path, method):
        (tmp_path / "app.py").write_text(f"""if True:
            import asyncio, multiprocessing, os, pathlib, redlock_native
            locks, file = redlock_native.LockManager(), pathlib.Path("count")

            async def count():
                for _ in range(10):
                    async with locks.lock("{name}"):
                        file.write_text(file.read_text() + "x")

            def work(i):
                global kept
                asyncio.run(count())
                kept = locks.lock(f"{name}/{{i}}", ttl=60).acquire()

            if __name__ == "__main__":
                file.touch()
                asyncio.run(count())
                context = multiprocessing.get_context("{method}")
                workers = [context.Process(target=work, args=(i,)) for i in range(4)]
                [worker.start() for worker in workers]
                [worker.join() for worker in workers]
            """)
        subprocess.run([sys.executable, "app.py"], cwd=tmp_path, check=True, timeout=PATIENCE)
        assert (tmp_path / "count").read_text() == "x" * 50
        for i in range(4):
            servers.await_release(f"{name}/{i}")

    def test_a_child_works_whatever_the_parents_threads_were_doing(self, name):
        run("""
            import logging, signal
            logging.basicConfig(level=logging.DEBUG, stream=open(os.devnull, "w"))
            locks = r.LockManager()
            def work(i):
                while True:
                    with locks.lock(f"{NAME}/{i % 2}"):
                        pass
            for i in range(4):
                threading.Thread(target=work, args=(i,), daemon=True).start()
            for i in range(30):
                if (child := os.fork()) == 0:
                    signal.alarm(60)
                    with locks.lock(NAME):
                        logging.info("in the child")
                    sys.exit()
                assert os.waitpid(child, 0)[1] == 0
            """, name)

    @pytest.mark.parametrize("kind", ["sync", "gthread", "gevent"])
    def test_gunicorn_with_preload(self, name, servers, tmp_path, kind):
        (tmp_path / "app.py").write_text(f"""if True:
            import os, pathlib, time, redlock_native
            locks, file = redlock_native.LockManager(), pathlib.Path("count")
            lock, of_master = locks.lock("{name}"), locks.lock("{name}/master", ttl=60).acquire()
            file.touch()

            def application(environment, start):
                with lock:
                    count = file.read_text()
                    time.sleep(0.01)
                    file.write_text(count + "x")
                start("200 OK", [])
                return [str(of_master.held).encode()]
            """)
        port, direct = free_port(), urllib.request.build_opener(urllib.request.ProxyHandler({}))

        def get(_=None):
            try:
                return direct.open(f"http://127.0.0.1:{port}", timeout=PATIENCE).read()
            except OSError:
                return None

        command = [sys.executable, "-m", "gunicorn", "--preload", "--workers=3", f"-k{kind}"]
        command += [f"--bind=127.0.0.1:{port}", "--no-control-socket", "app"]
        with running(command, cwd=tmp_path) as server, ThreadPoolExecutor(8) as pool:
            try:
                wait_until(get, "gunicorn answers")
                assert set(pool.map(get, range(39))) == {b"False"}
                assert (tmp_path / "count").read_text() == "x" * 40
                assert servers.keys(f"{name}/master") >= 2
            finally:
                server.send_signal(signal.SIGTERM)
                assert server.wait(PATIENCE) == 0
        servers.await_release(f"{name}/master")


@pytest.mark.parametrize("before", ["", PATCH], ids=["unpatched", "patched"])
def test_under_gevent_a_wait_lets_other_greenlets_run(name, before):
    run("""
        import gevent, resource
        resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
        lock, turns = (locks := r.LockManager()).lock(NAME), []
        def work():
            with lock as lease:
                turns.append(lease.wait_stopped(0.001))
        with lock:
            waiters = [gevent.spawn(work) for _ in range(300)]
            gevent.sleep(0.05)
            gevent.killall(waiters[::2])
            with gevent.Timeout(0.05, False), locks.lock(NAME, wait=600):
                sys.exit("two holders")
            assert turns == []
        gevent.joinall(waiters, raise_error=True)
        assert turns == [False] * 150
        """, name, before)


class TestExit:
    @pytest.mark.parametrize(
        ("end", "status"), [("pass", 0), ("sys.exit(3)", 3), ("raise KeyError", 1)])
    def test_releases_open_leases_and_ends_waiters(self, name, servers, end, status):
        run(f"""
            import ctypes
            locks = r.LockManager()
            def generator():
                with locks.lock(NAME + "generator", ttl=60):
                    yield
            suspended = generator()
            next(suspended)
            leaked = locks.lock(NAME, ttl=60).acquire()
            ctypes.pythonapi.Py_IncRef(ctypes.py_object(leaked))
            threading.Thread(target=locks.lock(NAME, ttl=60).acquire, daemon=True).start()
            async def hold(resource):
                async with locks.lock(resource, ttl=60):
                    await asyncio.Event().wait()
            loop = asyncio.new_event_loop()
            tasks = [loop.create_task(hold(NAME + suffix)) for suffix in ("", "task")]
            loop.run_until_complete(asyncio.sleep(0.2))
            {end}
            """, name, status=status)
        for suffix in ("", "generator", "task"):
            servers.await_release(name + suffix)

    @pytest.mark.parametrize("options", ["", "shared=True"], ids=["plain", "shared"])
    def test_leaves_the_locks_of_daemon_threads_to_expire(self, name, servers, options):
        run(f"""
            locks, ready = r.LockManager(), threading.Barrier(4)
            def lock(suffix):
                return locks.lock(NAME + suffix, ttl=60, {options})
            def rest(*_):
                ready.wait()
                time.sleep(600)
            def hold():
                with lock("block"):
                    rest()
            own, passed, polled = (lock(s).acquire() for s in ("own", "passed", "polled"))
            for target, given in ((hold, ()), (rest, (passed,)), (lambda: rest(polled.held), ())):
                threading.Thread(target=target, args=given, daemon=True).start()
            ready.wait()
            """, name)
        servers.await_release(name + "own")
        assert all(servers.keys(name + suffix) >= 2 for suffix in ("block", "passed", "polled"))

    def test_keeps_a_daemon_threads_lock_whatever_its_scan_finds(self, name, servers):
        run("""
            locks, ready = r.LockManager(), threading.Barrier(4)
            def rest(*_):
                ready.wait()
                time.sleep(600)
            class Unlisted(dict):
                values = None
            lease = locks.lock(NAME, ttl=60).acquire()
            for target, given in [(rest, [lease]), (rest, [r.Lease.__new__(r.Lease)]),
                                  (exec, ["rest()", globals(), Unlisted()])]:
                threading.Thread(target=target, args=given, daemon=True).start()
            ready.wait()
            """, name)
        assert servers.keys(name) >= 2

    def test_daemon_threads_that_convert_arguments_do_not_abort_it(self, name):
        run("""
            locks, ready = r.LockManager(), threading.Barrier(6)
            def stall(*_):
                ready.wait()
                while True:
                    time.sleep(0.001)
            for option, methods in [
                ("ttl", {"total_seconds": stall}), ("ttl", {"__float__": stall}),
                ("ttl", {"__getattr__": stall}), ("permits", {"__index__": stall}),
                ("ttl", {"__float__": lambda _: -1.0, "__str__": stall}),
            ]:
                given = {option: type("Slow", (), methods)()}
                threading.Thread(target=locks.lock, args=[NAME], kwargs=given, daemon=True).start()
            class Last:
                def __del__(self, sleep=time.sleep):
                    sleep(0.1)  # lets them try to take the GIL
            sys.last = Last()
            ready.wait()
            """, name)

    def test_later_exit_handlers_and_finalizers_can_use_locks(self, name):
        done = run("""
            locks = r.LockManager()
            lease = locks.lock(NAME).acquire()
            class Last:
                def __del__(self, lock=locks.lock(NAME + "2")):
                    with lock as lease:
                        print(lease.held)
            last = Last()
            """, name, before="import atexit; atexit.register(lambda: print(lease.held))")
        assert done.stdout.split() == ["True", "True"]

    def test_busy_daemon_threads_do_not_crash_it(self, name):
        for attempt in range(8):
            run("""
                import logging
                logging.basicConfig(level=logging.DEBUG)
                sys.setswitchinterval(1e-6)
                locks = r.LockManager()
                def work(i):
                    while True:
                        with locks.lock(f"{NAME}/{i}") as lease:
                            lease.release()
                async def work_async():
                    while True:
                        async with locks.lock(NAME):
                            pass
                for i in range(8):
                    threading.Thread(target=work, args=(i,), daemon=True).start()
                threading.Thread(target=asyncio.run, args=(work_async(),), daemon=True).start()
                locks.lock(NAME).acquire().release()
                """, f"{name}/{attempt}")

    def test_does_not_wait_for_silent_nodes(self, name, servers):
        with running(program("""
            lease = r.LockManager(node_timeout=3600).lock(NAME, ttl=60).acquire()
            print(flush=True)
            sys.stdin.read()
            """, name), stdin=subprocess.PIPE) as child:
            child.stdout.readline()
            with servers.stopped(3):
                child.stdin.close()
                assert child.wait(20) == 0


@pytest.mark.parametrize("before", ["import ssl, uvloop, redis", ""], ids=["first", "last"])
def test_it_works_over_tls_beside_ssl_uvloop_and_hiredis(name, tmp_path, monkeypatch, before):
    certify(certificate := tmp_path / "certificate", alternatives=["IP:127.0.0.1"])
    monkeypatch.setenv("SSL_CERT_FILE", str(certificate))  # stands in for the system's trust store
    with run_server(tls_only(certificate)) as (port, _):
        monkeypatch.setenv("REDLOCK_NODES", f"rediss://127.0.0.1:{port}?restart_guard=0")
        run(f"""
            locks = r.LockManager()
            import hiredis, redis.asyncio, redis.utils, uvloop
            async def main():
                client = redis.asyncio.Redis(host="127.0.0.1", port={port}, ssl=True)
                async with client, locks.lock(NAME) as lease:
                    assert await client.get("redlock:" + NAME) == lease.token.encode()
            assert redis.utils.HIREDIS_AVAILABLE
            child = os.fork()
            uvloop.run(main())
            assert child == 0 or os.waitpid(child, 0)[1] == 0
            open_at_exit = locks.lock(NAME + str(child), renew_every=0.001).acquire()
            """, name, before)


def test_no_thread_of_the_library_takes_the_gil(name):
    """Python gives each thread that does so a state, and numbers those in order."""
    run("""
        import ctypes, logging
        ctypes.pythonapi.PyThreadState_Get.restype = ctypes.c_void_p
        def next_number():
            def note():
                state = ctypes.c_void_p(ctypes.pythonapi.PyThreadState_Get())
                found.append(ctypes.pythonapi.PyThreadState_GetID(state))
            found, thread = [], threading.Thread(target=note)
            thread.start()
            thread.join()
            return found[0]
        async def main(locks):
            async with locks, locks.election(NAME) as term:
                await term.renew_async()
                await locks.inspect_async(NAME)
                async with locks.lock(NAME + "2", ttl=60, stop_margin=52.6, renew_every=0):
                    await asyncio.sleep(60)
        logging.basicConfig(level=logging.DEBUG)
        r.LockManager().lock(NAME).acquire().release()  # starts the thread that logs
        before = next_number()
        try:
            asyncio.new_event_loop().run_until_complete(main(r.LockManager(**PATIENT)))
        except r.LockLost:
            sys.exit(next_number() != before + 1)
        sys.exit("the lease was not stopped")
        """, name)


def test_ten_thousand_tasks_wait_at_once(name):
    run("""
        import resource
        resource.setrlimit(resource.RLIMIT_NOFILE, (128, 128))
        locks, entered = r.LockManager(), []
        async def work(i):
            async with locks.lock(f"{NAME}/{i % 50}"):
                entered.append(i)
        async def main():
            async with locks.lock(f"{NAME}/{i}" for i in range(50)):
                tasks = [asyncio.create_task(work(i)) for i in range(10_000)]
                await asyncio.sleep(0.1)
                assert entered == [] and threading.active_count() == 2
            await asyncio.gather(*tasks)
            assert len(entered) == 10_000
        asyncio.run(main())
        """, name)
