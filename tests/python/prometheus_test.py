"""redlock_native.prometheus, as a collector and in multiprocess mode."""

import textwrap
import weakref
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from prometheus_client import CollectorRegistry, generate_latest
from prometheus_client.multiprocess import MultiProcessCollector
from prometheus_client.parser import text_string_to_metric_families
from redlock_native import LockManager
from redlock_native.prometheus import export
from rig import PATCH, PATIENT, Sandbox, program, run, running
from support.live import ask, wait_until

EXPORTING = """
from redlock_native.prometheus import export
locks = r.LockManager(**PATIENT)
export(locks)

def use(times):
    for _ in range(times):
        locks.lock(NAME).acquire().release()
"""
VARIABLE = "PROMETHEUS_MULTIPROC_DIR"


def exporting(code: str) -> str:
    return EXPORTING + textwrap.dedent(code)


def grants(registry: CollectorRegistry, **labels: str) -> float | None:
    return registry.get_sample_value("redlock_acquires_total", {"result": "granted"} | labels)


def test_managers_share_a_page_on_which_labels_stay_text(
        locks: LockManager, rival: LockManager, name: str) -> None:
    registry, odd = CollectorRegistry(), 'é"} 1\n\\'
    with ThreadPoolExecutor(4) as pool:
        list(pool.map(export, [locks, rival] * 2, [{"site": odd}, None] * 2, [registry] * 4))
    with locks.election(name.encode() + b'"\xff'):
        page = generate_latest(registry).decode()
    assert len(set(page.splitlines())) == len(page.splitlines())
    assert (grants(registry, site=odd), grants(registry)) == (1, 0)
    samples = [s[:3] for f in text_string_to_metric_families(page) for s in f.samples]
    assert ("redlock_election_leaders", {"site": odd, "election": name + '"\\xff'}, 1) in samples
    assert ("redlock_acquire_seconds_bucket", {"site": odd, "le": "+Inf"}, 1) in samples


def test_bad_arguments_are_refused(locks: LockManager, rival: LockManager) -> None:
    export(locks, {"a": "1"}, registry := CollectorRegistry())
    for labels in ({"a": "1"}, {"a": "1", "b": ""}, {"node": "x"}, {"my-name": "x"}):
        with pytest.raises(ValueError, match="label"):
            export(rival, labels, registry)
    for arguments in ((None,), (rival, {"a": 1}), (rival, ["a"]), (rival, {}, None)):
        with pytest.raises(TypeError, match="must be a"):
            export(*arguments)


def test_a_closed_manager_shows_no_outage_and_can_be_replaced(
        locks: LockManager, rival: LockManager, name: str) -> None:
    export(locks, registry=(registry := CollectorRegistry()))
    locks.lock(name).acquire().release()
    locks.close()
    assert (grants(registry), registry.get_sample_value("redlock_quorum")) == (1, None)
    export(rival, registry=registry)
    assert (grants(registry), registry.get_sample_value("redlock_quorum")) == (0, 2)


def test_exporting_keeps_no_manager_alive(servers: Sandbox, name: str) -> None:
    manager, registry = LockManager(client_name=name, **PATIENT), CollectorRegistry()
    export(manager, registry=registry)
    wait_until(lambda: name in ask(servers.ports[0], "CLIENT", "LIST"), "it has connected")
    reference = weakref.ref(manager)
    del manager
    assert reference() is None and generate_latest(registry) == b""
    wait_until(lambda: name not in ask(servers.ports[0], "CLIENT", "LIST"), "it has disconnected")


def test_a_scrape_in_a_forked_child_starts_nothing(name: str) -> None:
    run(exporting("""
        from prometheus_client import REGISTRY
        value = REGISTRY.get_sample_value
        use(2)
        if os.fork():
            sys.exit(os.wait()[1] != 0)
        descriptors = os.listdir("/proc/self/fd")
        assert (value("redlock_acquire_seconds_count"), value("redlock_quorum")) == (0, None)
        assert os.listdir("/proc/self/fd") == descriptors
        use(1)
        assert (value("redlock_acquire_seconds_count"), value("redlock_quorum")) == (1, 2)
    """), name)


def test_only_this_module_needs_prometheus_client(name: str) -> None:
    done = run("""
        try:
            import redlock_native.prometheus
        except ModuleNotFoundError as error:
            print(error)
    """, name, "import sys; sys.modules['prometheus_client'] = None")
    assert done.stdout.endswith("with the extra [prometheus].\n")


def test_a_variable_that_prometheus_client_has_not_seen_is_ignored(
        name: str, tmp_path: Path) -> None:
    done = run(exporting("""
        use(1)
        print(prometheus_client.REGISTRY.get_sample_value("redlock_quorum"))
    """), name, f"import os, prometheus_client\nos.environ['{VARIABLE}'] = '{tmp_path}'")
    assert (done.stdout, done.stderr) == ("2.0\n", "")


class TestMultiprocessMode:
    @pytest.fixture(autouse=True)
    def directory(self, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
        monkeypatch.setenv("PROMETHEUS_MULTIPROC_DIR", str(tmp_path))
        self.registry = CollectorRegistry()
        MultiProcessCollector(self.registry)

    def test_it_has_only_counters_which_start_at_0(self, name: str) -> None:
        run(exporting("os._exit(0)"), name)
        assert {family.type for family in self.registry.collect()} == {"counter"}
        assert self.registry.get_sample_value("redlock_losses_total", {"reason": "ran_out"}) == 0

    def test_the_old_name_of_the_variable_chooses_it_too(self, name: str) -> None:
        rename = f"import os; os.environ['{VARIABLE.lower()}'] = os.environ.pop('{VARIABLE}')"
        run(exporting("use(3)"), name, rename)
        assert grants(self.registry) == 3

    @pytest.mark.parametrize(
        ("before", "warnings"), [("", 1), ("import prometheus_client.multiprocess", 0)])
    def test_it_warns_once_if_nothing_may_read_the_directory(
            self, name: str, before: str, warnings: int) -> None:
        done = run(exporting("export(locks); export(r.LockManager(), {'a': 'b'})"), name, before)
        assert done.stderr.count("prometheus_client.multiprocess is not imported") == warnings

    @pytest.mark.parametrize("end", [
        "pass", "del locks", "locks.close(); os._exit(0)",
        "asyncio.run(locks.close_async()); os._exit(0)", "export(locks)",
    ])
    def test_the_last_counts_are_written_once(self, name: str, end: str) -> None:
        run(exporting(f"use(3); {end}"), name)
        assert grants(self.registry) == 3

    @pytest.mark.parametrize("before", ["", PATCH], ids=["unpatched", "patched"])
    def test_a_running_process_writes_its_counts(self, name: str, before: str) -> None:
        code = exporting("use(2)\nwith locks.lock(NAME): print(); time.sleep(200)")
        with running(program(code, name, before)) as one:
            one.stdout.readline()
            wait_until(lambda: grants(self.registry) == 3, "the counts are written")

    def test_forks_threads_and_a_new_manager_count_nothing_twice(self, name: str) -> None:
        run(exporting("""
            import multiprocessing
            use(2)
            r.LockManager().close()  # writes those two
            use(1)
            for times in (0, 2, 5):
                multiprocessing.get_context("fork").Process(target=use, args=[times]).start()
            locks = r.LockManager(**PATIENT)
            export(locks)
            use(10)
            sys.setswitchinterval(1e-6)
            for _ in range(8):
                threading.Thread(target=locks.close).start()
        """), name)
        assert grants(self.registry) == 20

    @pytest.mark.parametrize("loss", ["os.environ['{}'] += '/missing'", "del os.environ['{}']"])
    def test_a_lost_directory_is_logged_and_stops_no_lock(self, name: str, loss: str) -> None:
        done = run(exporting(f"""
            {loss.format(VARIABLE)}
            if os.fork():
                sys.exit(os.wait()[1] != 0)
            use(20)
            locks.close()
        """), name)
        assert done.stderr.count("cannot write to PROMETHEUS_MULTIPROC_DIR") == 1

    def test_no_write_needs_more_disk_however_many_series_there_are(
            self, name: str, tmp_path: Path) -> None:
        """A write to a hole in a mapped file ends the process if the disk is full."""
        run(exporting("""
            kept = [r.LockManager() for _ in range(5)]
            for i, manager in enumerate(kept):
                export(manager, {"site": "é" * 10**i})
            use(2)
        """), name)
        files = [file.stat() for file in tmp_path.iterdir()]
        assert len(files) > 1 and all(one.st_blocks * 512 >= one.st_size for one in files)
        assert (grants(self.registry), grants(self.registry, site="é" * 10**4)) == (2, 0)

    def test_a_full_disk_costs_only_the_counts_until_it_has_room(
            self, name: str, tmp_path: Path) -> None:
        limit = "resource.setrlimit(resource.RLIMIT_FSIZE, ({}, resource.RLIM_INFINITY))"
        done = run(exporting(f"""
            use(20)
            assert not [f for f in os.listdir("{tmp_path}") if f.endswith(".db")]
            {limit.format("resource.RLIM_INFINITY")}
            use(1)
        """), name, f"import resource; {limit.format(4096)}")
        assert done.stderr.count("cannot write to PROMETHEUS_MULTIPROC_DIR") == 1
        assert grants(self.registry) == 21
