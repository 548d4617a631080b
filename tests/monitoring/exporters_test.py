"""exporters_test.py BUILD [TEST…]: Prometheus scrapes each kind of exporter, and its alerts fire.

Run it with the interpreter of tests/python/environment. The alert rules keep their waiting times,
so it takes six minutes. A loop stands in for the probe's systemd timer. The test ACeleryWorker
reads its page by itself, and takes seconds.
"""

import json
import os
import re
import signal
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.parse
import urllib.request
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.dated_certificates import DAY, issue, tls_master
from support.live import ask, free_port, wait_until
from support.manual import DOCS, probe_command
from support.sandboxes import SandboxServer, run_sandbox
from support.signals import send_signal

HERE, BUILD = Path(__file__).resolve().parent, Path(sys.argv[1]).resolve()
DIRECT = urllib.request.build_opener(urllib.request.ProxyHandler({}))
FORKED = {"gunicorn": [], "preloaded": ["--preload"]}


def get(port: int, path: str) -> str:
    with DIRECT.open(f"http://127.0.0.1:{port}{path}", timeout=60) as reply:
        return reply.read().decode()


def await_page(port: int, path: str = "/metrics") -> None:
    def answers() -> bool:
        try:
            return bool(get(port, path))
        except OSError:
            return False

    wait_until(answers, f"port {port} serves {path}")


class ASite(unittest.TestCase):
    maxDiff = None

    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        nodes, directory = self.enterContext(run_sandbox(BUILD / "bin/redlock", "-n", "3"))
        self.masters = SandboxServer.all_in(directory)
        now = int(time.time())
        ca = issue(self.home / "ca.pem", now - DAY, now + 3650 * DAY)
        self.old_certificate = issue(self.home / "old.pem", now - 700 * DAY, now + DAY, ca)
        fresh = issue(self.home / "fresh.pem", now - 60, now + DAY, ca)
        secured, self.ageing_port = self.enterContext(tls_master(fresh, ca))
        self.environment = os.environ | {
            "REDLOCK_NODES": nodes, "SSL_CERT_FILE": str(ca), "PYTHONDONTWRITEBYTECODE": "1",
            "PATH": f"{BUILD}/bin:{os.environ['PATH']}"}
        # These are by job: each probe's nodes, each application's port, and each page's port.
        self.probes = {"probe": nodes, "stopped": nodes, "denied": secured, "ageing": secured}
        self.apps: dict[str, int] = {}
        self.targets: dict[str, int] = {}
        self.start_applications()
        self.start_node_exporters()
        self.start_prometheus()

    def start(self, *command: object, **variables: str) -> None:
        process = self.enterContext(subprocess.Popen(
            list(map(str, command)), cwd=HERE, env=self.environment | variables))
        self.addCleanup(process.terminate)

    def start_applications(self) -> None:
        subprocess.run(["cc", "-Wall", "-Werror", f"-I{DOCS.parent}/include", HERE / "app.c",
                        f"-L{BUILD}/lib", "-lredlock-c", "-o", self.home / "app"], check=True)
        for job in ("c", "python", *FORKED):
            port = self.apps[job] = self.targets[job] = free_port()
            if job == "c":
                self.start(self.home / "app", port, LD_LIBRARY_PATH=f"{BUILD}/lib")
            elif job == "python":
                self.targets[job] = free_port()
                self.start(sys.executable, "app.py", port, self.targets[job])
            else:
                (self.home / job).mkdir()
                self.start(sys.executable, "-m", "gunicorn", "--workers=3", "--no-control-socket",
                           f"--bind=127.0.0.1:{port}", "--log-level=warning", *FORKED[job], "app",
                           PROMETHEUS_MULTIPROC_DIR=str(self.home / job))
            await_page(self.targets[job])

    def start_node_exporters(self) -> None:
        for job in self.probes:
            (self.home / job).mkdir()
            port = self.targets[job] = free_port()
            self.start("prometheus-node-exporter", f"--web.listen-address=127.0.0.1:{port}",
                       "--collector.disable-defaults", "--collector.textfile", "--log.level=error",
                       f"--collector.textfile.directory={self.home / job}",
                       "--web.disable-exporter-metrics")
            await_page(port)
        self.run_probes()

    def start_prometheus(self) -> None:
        (self.home / "prometheus.yml").write_text(json.dumps({
            "global": {"scrape_interval": "2s", "evaluation_interval": "2s"},
            "rule_files": [str(DOCS / "monitoring/alerts.yml")],
            "scrape_configs": [
                {"job_name": job, "static_configs": [{"targets": [f"127.0.0.1:{port}"]}]}
                for job, port in self.targets.items()]}))
        self.prometheus = free_port()
        self.start("prometheus", f"--config.file={self.home}/prometheus.yml", "--log.level=warn",
                   f"--storage.tsdb.path={self.home}/data",
                   f"--web.listen-address=127.0.0.1:{self.prometheus}")
        await_page(self.prometheus, "/-/ready")

    def run_probes(self) -> None:
        self.probes_due = time.monotonic() + 30
        for job, nodes in self.probes.items():
            subprocess.run(probe_command(), cwd=self.home / job, check=True, capture_output=True,
                           env=self.environment | {"REDLOCK_NODES": nodes})

    def query(self, expression: str) -> list[dict]:
        path = "/api/v1/query?" + urllib.parse.urlencode({"query": expression})
        return json.loads(get(self.prometheus, path))["data"]["result"]

    def by_job(self, expression: str) -> dict[str, float]:
        return {one["metric"]["job"]: float(one["value"][1]) for one in self.query(expression)}

    def ever_fired(self) -> set[tuple[str, str]]:
        return {(one["metric"]["job"], one["metric"]["alertname"].removeprefix("Redlock"))
                for one in self.query('count_over_time(ALERTS{alertstate="firing"}[1h])')}

    def expect(self, read: Callable[[], object], wanted: object, seconds: float = 100) -> None:
        deadline = time.monotonic() + seconds
        while (seen := read()) != wanted and time.monotonic() < deadline:
            time.sleep(1)
            if time.monotonic() >= self.probes_due:
                self.run_probes()
        self.assertEqual(seen, wanted)

    def take_locks(self, job: str) -> int:
        """Returns their number. In gunicorn, three workers and one replacement each take some."""
        served: list[str] = []

        def workers_after_a_batch() -> int:
            with ThreadPoolExecutor(4) as pool:
                served.extend(pool.map(get, [self.apps[job]] * 40, ["/lock"] * 40))
            return len(set(served))

        self.expect(workers_after_a_batch, 3 if job in FORKED else 1)
        if job in FORKED:
            send_signal(int(served[-1]), signal.SIGTERM)
            self.expect(workers_after_a_batch, 4)
        return len(served)

    def check_texts(self) -> None:
        texts = [get(port, "/metrics") for port in self.targets.values()]
        for text in texts + [file.read_text() for file in self.home.glob("*/redlock.prom")]:
            subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)

    def test_counts_are_exact_and_only_faults_fire_alerts(self) -> None:
        grants = 'redlock_acquires_total{result="granted"}'
        self.expect(lambda: self.by_job(grants), dict.fromkeys(self.apps, 0))
        taken = {job: self.take_locks(job) for job in self.apps}
        self.expect(lambda: self.by_job(grants), taken)
        voters = {"c": 3, "python": 3, "probe": 3, "stopped": 3, "denied": 1, "ageing": 1}
        self.expect(lambda: self.by_job("redlock_voters"), voters)
        self.check_texts()
        self.expect(lambda: self.query("ALERTS"), [])  # None is even pending.

        # One probe fails, and the next one succeeds.
        healthy, denied = self.probes["probe"], "://nobody:wrong@"
        self.probes["probe"] = healthy.replace("://", denied)
        self.run_probes()
        self.probes["probe"] = healthy
        self.expect(lambda: self.by_job("redlock_voters"), voters | {"probe": 0})
        self.expect(lambda: self.by_job("redlock_voters"), voters)
        self.assertEqual(self.ever_fired(), set())

        for port in self.apps.values():
            get(port, "/lose")
        ask(self.masters[0].port, "SHUTDOWN", "NOSAVE")
        del self.probes["stopped"]
        self.probes["denied"] = self.probes["denied"].replace("://", denied)
        old = str(self.old_certificate)
        ask(self.ageing_port, "SETRANGE", "ballast", "30000000", "x")
        used = int(ask(self.ageing_port, "INFO").partition("used_memory:")[2].split()[0])
        self.assertEqual(ask(self.ageing_port, "CONFIG", "SET", "maxmemory", str(used * 10 // 9),
                             "tls-cert-file", old, "tls-key-file", old), "OK")
        self.run_probes()
        self.check_texts()
        jobs_by_alert = {
            "LocksLost": list(self.apps), "QuorumAtRisk": ["c", "python", "probe"],
            "NodeDown": ["c", "python", "probe", "denied"], "NoQuorum": ["denied"],
            "CertificateExpires": ["ageing", "denied"], "MemoryNearlyFull": ["ageing"],
            "ProbeStopped": ["stopped"]}
        alerts = {(job, alert) for alert, jobs in jobs_by_alert.items() for job in jobs}
        self.expect(self.ever_fired, alerts, 700)
        self.expect(lambda: self.by_job(grants), {job: n + 1 for job, n in taken.items()})
        self.expect(lambda: self.by_job("redlock_losses_total > 0"), dict.fromkeys(self.apps, 1))


class ACeleryWorker(unittest.TestCase):
    OVERRUN = """
@app.task
def overrun(n):
    with locks.lock(f"report/{n}", ttl=1, max_hold=1) as lease:
        lease.wait_stopped()
"""

    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        nodes, _ = self.enterContext(run_sandbox(BUILD / "bin/redlock", "-n", "3"))
        broker, _ = self.enterContext(run_sandbox(BUILD / "bin/redlock", "-n", "1"))
        self.port = free_port()
        serving = self.recipe("monitoring.md").replace("9464", f"{self.port}, '127.0.0.1'")
        (self.home / "billing.py").write_text(self.recipe("python.md") + serving + self.OVERRUN)
        (self.home / "counts").mkdir()
        self.environment = os.environ | {
            "REDLOCK_NODES": nodes, "CELERY_BROKER_URL": broker.partition("?")[0]}

    def recipe(self, page: str) -> str:
        blocks = re.findall(r"```python\n(.*?)```", (DOCS / page).read_text(encoding="utf-8"), re.S)
        return next(text for text in blocks if text.startswith("import celery"))

    def test_children_that_are_replaced_after_each_task_lose_no_count(self) -> None:
        log = self.home / "log"
        worker = self.enterContext(subprocess.Popen(
            [sys.executable, "-m", "celery", "--app=billing", "--quiet", "worker",
             "--concurrency=2", "--max-tasks-per-child=1", "--loglevel=info", f"--logfile={log}"],
            cwd=self.home,
            env=self.environment | {"PROMETHEUS_MULTIPROC_DIR": str(self.home / "counts")}))
        self.addCleanup(worker.terminate)
        await_page(self.port)
        self.assertIn('redlock_losses_total{reason="max_hold"} 0.0\n', get(self.port, "/metrics"))
        send = "import billing as b\nfor n in range(8): (b.render if n > 1 else b.overrun).delay(n)"
        subprocess.run([sys.executable, "-c", send], cwd=self.home, env=self.environment,
                       check=True)
        wait_until(lambda: log.exists() and len(re.findall(
            r"\] (succeeded|raised unexpected: LockLost)", log.read_text())) == 8, "all tasks end")
        page = get(self.port, "/metrics")
        self.assertIn('redlock_acquires_total{result="granted"} 8.0\n', page)
        self.assertIn('redlock_losses_total{reason="max_hold"} 2.0\n', page)
        self.assertGreater(len(list((self.home / "counts").iterdir())), 8)  # one for each process
        self.assertNotIn("PROMETHEUS_MULTIPROC_DIR", log.read_text())
        subprocess.run(["promtool", "check", "metrics"], input=page, text=True, check=True)


unittest.main(argv=[sys.argv[0], *sys.argv[2:]])
