"""The examples of docs/python.md."""

import contextlib
import functools
import re
import subprocess
import sys
import types

import celery
import pytest
import redlock_native
from rig import PATIENCE, ROOT, is_refused, run, running, sandbox
from support.certificates import certify
from support.launcher import reserved_port, run_server, tls_only
from support.live import ask

BLOCKS = re.findall(r"```python\n(.*?)```", (ROOT / "docs/python.md").read_text(), re.S)
EXAMPLES = [text for text in BLOCKS if "celery" not in text]  # Celery has no type annotations.


def example(containing):
    return next(text for text in BLOCKS if containing in text)


def test_its_program_runs_and_campaigns_again_after_a_loss(tmp_path, servers):
    (tmp_path / "app.py").write_text("\n".join(EXAMPLES))
    with running([sys.executable, "-u", "app.py"], cwd=tmp_path) as app:
        assert re.fullmatch(r"rendering with fence \d{16}\n", app.stdout.readline())
        first = app.stdout.readline()
        assert re.fullmatch(r"leading in term \d{16}\n", first)
        servers.flush("scheduler")
        assert next(line for line in app.stdout if line.startswith("leading") and line > first)
    for port in servers.ports:
        ask(port, "DEL", "redlock:scheduler")


def test_its_first_program_is_complete(name):
    assert run(EXAMPLES[0], name).stdout.startswith("rendering with fence")


def test_the_program_of_the_readme_is_complete(name):
    (program,) = re.findall(r"```python\n(.*?)```", (ROOT / "README.md").read_text(), re.S)
    assert run(program, name).stdout == "render invoice 42\n"


def test_its_lock_types_admit_and_refuse_what_it_says(locks, rival):
    def admits(resource, **options):
        return not is_refused(rival.lock(resource, wait=0, **options))

    seen = []
    probes = iter([
        lambda: (admits("catalogue", shared=True), admits("catalogue")),
        lambda: (admits("reports", permits=10), admits("reports", permits=9)),
        lambda: (admits("account/8"), admits("account/7") or admits("account/9")),
    ])
    code = example("shared=True").replace("pass  #", "probe()  #")
    exec(code, {"locks": locks, "probe": lambda: seen.append(next(probes)())})
    assert seen == [(True, False)] * 3


def test_its_re_entry_keeps_out_a_second_delivery_of_the_job(locks, rival):
    def deliver_again():
        impatient = types.SimpleNamespace(lock=functools.partial(rival.lock, wait=0))
        exec(code, {"locks": impatient, "probe": lambda: None})

    code = example("owner=").replace("pass  #", "probe()  #")
    with pytest.raises(redlock_native.HeldByOther):
        exec(code, {"locks": locks, "probe": deliver_again})


def test_its_periodic_job_runs_once_but_again_after_a_failure(locks, rival, name):
    def run_on(manager, write):
        code = example("release_after").replace("nightly/report", name) + "nightly_report()"
        code = code.replace("wait=120", "wait=0.2")
        exec(code, {"locks": manager, "redlock_native": redlock_native, "print": write})

    reports = []
    with pytest.raises(ZeroDivisionError):
        run_on(locks, lambda _: 1 / 0)
    for manager in (locks, rival, locks):
        run_on(manager, reports.append)
    assert reports == ["writing the report"]
    with reserved_port() as port, redlock_native.LockManager(f"127.0.0.1:{port}") as cut_off:
        with pytest.raises(redlock_native.NoQuorum):
            run_on(cut_off, reports.append)


def test_its_celery_task_retries_until_the_lock_is_free(tmp_path, monkeypatch, rival):
    def log_until(text):
        log = ""
        while text not in log:
            assert (line := worker.stdout.readline()), log
            log += line
        return log

    (tmp_path / "billing.py").write_text(example("celery"))
    monkeypatch.chdir(tmp_path)
    tool = [sys.executable, "-m", "celery", "--app=billing"]
    work = [*tool, "worker", "--pool=prefork", "--concurrency=2", "--loglevel=info"]
    with sandbox("-n", "1") as broker:
        monkeypatch.setenv("CELERY_BROKER_URL", f"redis://127.0.0.1:{broker.ports[0]}")
        with running(work, stderr=subprocess.STDOUT) as worker:
            try:
                with rival.lock("invoice/7"):
                    subprocess.run([*tool, "call", "billing.render", "--args=[7]"], check=True)
                    assert "rendering" not in log_until("HeldByOther")
                assert log_until("succeeded").count("rendering") == 1
            finally:
                worker.terminate()  # It then ends its forked processes too.
                worker.communicate(timeout=PATIENCE)


@pytest.mark.filterwarnings("error")
def test_its_decorated_celery_task_takes_the_lock(locks, rival):
    names = {"app": celery.Celery(set_as_current=False), "locks": locks, "temporary": ()}
    exec(example("close_ledger"), names | {"__name__": "billing"})
    task = names["app"].tasks["billing.close_ledger"]
    with rival.lock("ledger/2030"):
        task.apply([2031], throw=True)
        with pytest.raises(redlock_native.HeldByOther):
            task.apply(kwargs={"year": 2030}, throw=True)


@pytest.fixture
def exports(locks, name):
    """The recipe that queues once, with a list as its broker. `work` runs inside each export."""
    app = celery.Celery(set_as_current=False)
    made = types.SimpleNamespace(queue=[], work=lambda: None)
    names = vars(redlock_native) | {
        "__name__": name, "app": app, "locks": locks, "temporary": (),
        "print": lambda *_: made.work()}
    exec(example("queue_export"), names)
    made.task = app.tasks[f"{name}.export"]
    made.task.delay = lambda *arguments: made.queue.append(arguments)
    made.request = functools.partial(names["queue_export"], name)
    made.deliver = lambda index: made.task.apply(made.queue[index], throw=True)
    return made


def test_its_export_is_queued_once_and_again_from_its_start(exports):
    for _ in range(3):
        exports.request()
    assert len(exports.queue) == 1
    exports.work = exports.request
    exports.deliver(0)
    exports.request()
    assert len(exports.queue) == 2


def test_a_second_delivery_of_its_export_waits_its_turn_and_frees_nothing(exports):
    exports.request()
    exports.work = lambda: exports.deliver(0)
    with pytest.raises(redlock_native.HeldByOther):
        exports.deliver(0)
    exports.request()
    exports.work = lambda: None
    exports.deliver(0)
    exports.request()
    assert len(exports.queue) == 2


def test_its_export_can_be_queued_after_a_failure_of_the_broker(exports):
    delay, exports.task.delay = exports.task.delay, lambda *_: 1 / 0
    with pytest.raises(ZeroDivisionError):
        exports.request()
    exports.task.delay = delay
    exports.request()
    assert len(exports.queue) == 1


def test_its_manager_with_tls_logs_in_and_reports_a_wrong_password(tmp_path):
    ca, client = tmp_path / "ca.pem", tmp_path / "client.pem"
    certify(ca, alternatives=["IP:127.0.0.1"])
    certify(client, "/CN=client").rename(tmp_path / "client.key")
    ports = []
    code = example("def connect").replace("/etc/redlock", str(tmp_path))
    code = code.replace("redis-{n}.internal:6380", "127.0.0.1:{ports[n - 1]}")
    names = {"redlock_native": redlock_native, "ports": ports}
    exec(code.replace('[n - 1]}"', '[n - 1]}?restart_guard=0"'), names)
    with contextlib.ExitStack() as servers:
        settings = f"""{tls_only(ca)}tls-auth-clients yes
            tls-ca-cert-file {client}
            user default off
            user locker on >secret ~* &* +@all"""
        ports += [servers.enter_context(run_server(settings))[0] for _ in range(3)]
        (tmp_path / "password").write_text("secret\n")
        with names["connect"]() as manager, manager.lock("a", wait=PATIENCE) as lease:
            assert lease.held
        (tmp_path / "password").write_text("wrong\n")
        with names["connect"]() as manager, pytest.raises(redlock_native.BadConfiguration):
            manager.lock("a", wait=PATIENCE).acquire()


def test_its_campaign_survives_a_bare_cancellation_but_can_be_cancelled(name):
    election = "import redlock_native\n" + example("async def campaign")
    done = run(election.replace("asyncio.run(campaign())", """
async def lead(errors=[KeyError, asyncio.CancelledError]):
    if errors:
        raise errors.pop()
    timeout.reschedule(0)
    await asyncio.sleep(60)

async def main():
    global timeout
    async with asyncio.timeout(None) as timeout:
        await campaign()

asyncio.run(main())
"""), name, status=1)
    assert done.stdout.count("term ended") == 2 and done.stderr.endswith("TimeoutError\n")


def test_its_recipe_for_unit_tests_passes(tmp_path, monkeypatch):
    monkeypatch.delenv("REDLOCK_NODES")
    (tmp_path / "a_test.py").write_text(example("pytest"))
    command = [sys.executable, "-m", "pytest", "-Werror"]
    assert "1 passed" in subprocess.check_output(command, cwd=tmp_path, text=True, timeout=PATIENCE)


def test_mypy_accepts_a_users_program_and_finds_its_mistakes(tmp_path):
    (tmp_path / "app.py").write_text("\n".join(EXAMPLES) + '''
@locks.lock("a")
async def double(x: int) -> int:
    async with locks.lock("b"):
        return 2 * x

async def mistakes() -> None:  # --strict fails on an unused "ignore"
    await double("1")  # type: ignore[arg-type]
    locks.lock("a", ttl="1")  # type: ignore[call-overload]
    locks.lock("a", ttl_ms=1)  # type: ignore[call-overload]
    locks.lock("a").acquire().held()  # type: ignore[operator]
    locks.lock("a").acquire(timeout=1)  # type: ignore[arg-type]
    locks.lock("a").acquire().fence + 1  # type: ignore[operator]
    await Billing().render("1")  # type: ignore[arg-type]
    locks.lock(lambda invoice: 7)  # type: ignore[arg-type, return-value]
    locks.lock(lambda invoice: "a").acquire()  # type: ignore[attr-defined]

class Billing:
    @locks.lock(lambda invoice: f"invoice/{invoice}", wait=2)
    async def render(self, invoice: int) -> int:
        return invoice
''')
    subprocess.run([sys.executable, "-m", "mypy", "--strict", "app.py"], cwd=tmp_path, check=True)
