#!/usr/bin/python3
"""deploy_test.py REDLOCK [TEST…]: runs the servers and probes of docs/deploy as plain processes.

Only the port, the bind address and the directory differ from the files, and a delay where a test
needs a loading server. The interpreter is the system's, because that one sees python3-yaml.
"""

import json
import os
import re
import select
import subprocess
import sys
import tempfile
import unittest
from dataclasses import dataclass
from pathlib import Path

import yaml
from support.launcher import TEST_SERVER, ServerProcess, reserved_port
from support.live import wait_until
from support.manual import blocks_of

DEPLOY = Path(__file__).resolve().parents[2] / "docs/deploy"
PORT = "6379"  # inside a container
PASSWORD = "the value of the Secret"
PATIENCE = 30  # seconds that one step may take
RESTART_GUARD = 68  # seconds of uptime before a node votes without durable=1
HELD_BY_OTHER = 75

COMPOSE_TEXT = (DEPLOY / "compose.yaml").read_text(encoding="utf-8")
COMPOSE = yaml.safe_load(COMPOSE_TEXT)
MANIFEST_TEXT = (DEPLOY / "statefulset.yaml").read_text(encoding="utf-8")
OBJECTS = {document["kind"]: document for document in yaml.safe_load_all(MANIFEST_TEXT)}
STATEFUL_SET = OBJECTS["StatefulSet"]["spec"]
POD = STATEFUL_SET["template"]
(REDIS,) = POD["spec"]["containers"]
READINESS = REDIS["readinessProbe"]["exec"]["command"]
LIVENESS = REDIS["livenessProbe"]["exec"]["command"]


@dataclass
class Container:
    """One master, as its file describes it."""

    address: str  # for clients
    command: list[str]
    environment: dict[str, str]
    volume_path: str
    health_check: list[str]


def compose_containers() -> list[Container]:
    containers = []
    for service in COMPOSE["services"].values():
        (published,) = service["ports"]
        (volume,) = service["volumes"]
        form, *check = service["healthcheck"]["test"]
        assert form == "CMD", form
        address = published.removesuffix(f":{PORT}")
        containers.append(Container(address, service["command"], {}, volume.split(":")[1], check))
    return containers


def pod_containers(password: str = PASSWORD) -> list[Container]:
    environment = {
        variable["name"]: password if "valueFrom" in variable else variable["value"]
        for variable in REDIS["env"]
    }
    command = [
        re.sub(r"\$\((\w+)\)", lambda reference: environment[reference[1]], word)
        for word in REDIS["command"] + REDIS["args"]
    ]
    (path,) = (mount["mountPath"] for mount in REDIS["volumeMounts"])
    name, service = OBJECTS["StatefulSet"]["metadata"]["name"], STATEFUL_SET["serviceName"]
    return [
        Container(f"{name}-{n}.{service}:{PORT}", command, environment, path, READINESS)
        for n in range(STATEFUL_SET["replicas"])
    ]


def run(command: list[str], environment: dict[str, str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(
        command, env=environment, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        timeout=PATIENCE,
    )


class Master:
    """The server of a container, on a loopback port and in a directory that outlive restarts."""

    def __init__(self, test: unittest.TestCase, container: Container) -> None:
        self.container = container
        self.environment = {"PATH": os.environ["PATH"]} | container.environment
        self.directory = Path(test.enterContext(tempfile.TemporaryDirectory()))
        self.port = str(test.enterContext(reserved_port()))
        self.test = test

    def start(self, *extra_arguments: str) -> None:
        program, *arguments = self.container.command
        assert program == "redis-server", program
        assert arguments[arguments.index("--port") + 1] == PORT
        assert arguments[arguments.index("--dir") + 1] == self.container.volume_path
        local = {PORT: self.port, self.container.volume_path: str(self.directory)}
        arguments = [local.get(word, word) for word in arguments]
        self.process = self.test.enterContext(ServerProcess(
            [TEST_SERVER, *arguments, "--bind", "127.0.0.1", *extra_arguments], [int(self.port)],
            env=self.environment,
        ))

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait(PATIENCE)

    def passes(self, probe: list[str], **environment: str) -> bool:
        # A call without the port would reach a server that is not this test's.
        text = " ".join(probe)
        assert text.count("redis-cli") == text.count(f"-p {PORT}") > 0, text
        command = [word.replace(PORT, self.port) for word in probe]
        return run(command, self.environment | environment).returncode == 0

    def is_healthy(self, ready_uptime: int = 0, **environment: str) -> bool:
        check = self.container.health_check
        return self.passes(check, READY_UPTIME=str(ready_uptime), **environment)

    def call(self, *command: str) -> str:
        return run(["redis-cli", "-p", self.port, *command], self.environment).stdout.strip()

    def uptime(self) -> int:
        return int(re.search(r"uptime_in_seconds:(\d+)", self.call("info", "server"))[1])

    def start_loading(self) -> None:
        """Starts the server with data that takes it over a minute to load."""
        command = b"*2\r\n$4\r\nINCR\r\n$1\r\nn\r\n"
        (self.directory / "appendonly.aof").write_bytes(command * 600_000)
        self.start("--key-load-delay", "100")
        wait_until(self.is_loading, "the server is loading", PATIENCE)

    def is_loading(self) -> bool:
        return self.call("ping").startswith("LOADING")


class Deployment:
    """The running masters of a file, and the tool with the node list from that file's comment.

    A URI without parameters gets `default`. With durable=1, it stands for a client that was
    deployed with that flag, and has no guard to wait for.
    """

    def __init__(self, test: unittest.TestCase, text: str, containers: list[Container],
                 default: str = "?durable=1") -> None:
        self.masters = [Master(test, container) for container in containers]
        (nodes,) = re.findall(r"REDLOCK_NODES='(.*)'", text)
        uris = [re.fullmatch(r"redis://([^?]*)(.*)", uri).groups() for uri in nodes.split(",")]
        test.assertEqual([address for address, _ in uris], [each.address for each in containers])
        test.assertEqual(len({address for address, _ in uris}), 3)
        self.environment = os.environ | {
            "REDLOCK_NODES": ",".join(
                f"redis://127.0.0.1:{master.port}{parameters or default}"
                for master, (_, parameters) in zip(self.masters, uris, strict=True)
            )
        }
        self.options = ["--node-timeout", "5s"]  # for a busy machine with a slow disk
        if "REDISCLI_AUTH" in containers[0].environment:
            secret = test.enterContext(tempfile.NamedTemporaryFile("w", encoding="utf-8"))
            secret.write(PASSWORD)
            secret.flush()
            self.options += ["--password-file", secret.name]
        for master in self.masters:
            master.start()
        for master in self.masters:
            wait_until(master.is_healthy, "the new master is healthy", PATIENCE)

    def command(self, subcommand: str, *arguments: str) -> list[str]:
        return [REDLOCK, subcommand, *self.options, *arguments]

    def expect(self, status: int, subcommand: str, *arguments: str) -> str:
        done = run(self.command(subcommand, *arguments), self.environment)
        assert done.returncode == status, done
        return done.stdout


class EitherFile:
    """The tests that both files must pass."""

    text: str
    containers: list[Container]

    def test_new_masters_are_safe_and_grant_a_lock_at_once(self) -> None:
        deployment = Deployment(self, self.text, self.containers)
        self.assertEqual(deployment.expect(0, "run", "demo", "--", "echo", "locked"), "locked\n")
        deployment.expect(0, "nodes", "--require", "all")
        deployment.expect(0, "doctor")

    def test_a_lock_survives_a_crash_of_all_masters(self) -> None:
        deployment = Deployment(self, self.text, self.containers)
        deployment.expect(0, "acquire", "--ttl", "1m", "job")
        for master in deployment.masters:
            master.kill()
        for master in deployment.masters:
            master.start()
            wait_until(master.is_healthy, "the restarted master is healthy", PATIENCE)
        deployment.expect(HELD_BY_OTHER, "acquire", "job")

    def test_a_stopped_master_is_unhealthy(self) -> None:
        master = Master(self, self.containers[0])
        master.start()
        wait_until(master.is_healthy, "the master is healthy", PATIENCE)
        master.stop()
        self.assertFalse(master.is_healthy())

    def test_a_loading_master_is_unhealthy(self) -> None:
        master = Master(self, self.containers[0])
        master.start_loading()
        self.assertFalse(master.is_healthy())
        self.assertTrue(master.is_loading())


class Compose(EitherFile, unittest.TestCase):
    text = COMPOSE_TEXT
    containers = compose_containers()

    def test_ports_are_published_on_loopback_only(self) -> None:
        for container in self.containers:
            self.assertRegex(container.address, r"^127\.0\.0\.1:\d+$")

    def test_each_master_has_its_own_volume(self) -> None:
        names = [service["volumes"][0].split(":")[0] for service in COMPOSE["services"].values()]
        self.assertCountEqual(names, list(COMPOSE["volumes"]))


class Kubernetes(EitherFile, unittest.TestCase):
    text = MANIFEST_TEXT
    containers = pod_containers()

    def test_the_objects_refer_to_each_other(self) -> None:
        affinity = POD["spec"]["affinity"]["podAntiAffinity"]
        (apart,) = affinity["requiredDuringSchedulingIgnoredDuringExecution"]
        for selector in (
            OBJECTS["Service"]["spec"]["selector"],
            OBJECTS["PodDisruptionBudget"]["spec"]["selector"]["matchLabels"],
            apart["labelSelector"]["matchLabels"],
        ):
            self.assertEqual(selector, POD["metadata"]["labels"])
        self.assertEqual(STATEFUL_SET["serviceName"], OBJECTS["Service"]["metadata"]["name"])
        (claim,) = STATEFUL_SET["volumeClaimTemplates"]
        self.assertEqual(claim["metadata"]["name"], REDIS["volumeMounts"][0]["name"])

    def test_the_service_recipe_reaches_these_masters_with_their_secret(self) -> None:
        page = (DEPLOY.parent / "cli.md").read_text(encoding="utf-8")
        recipe = yaml.safe_load(re.search("```yaml\n(api.*?)```", page, re.S)[1])
        pod = recipe["spec"]["template"]["spec"]
        (container,), (volume,) = pod["containers"], pod["volumes"]
        (mount,), (nodes,) = container["volumeMounts"], container["env"]
        secret = REDIS["env"][0]["valueFrom"]["secretKeyRef"]
        self.assertEqual(volume["secret"]["secretName"], secret["name"])
        self.assertEqual(volume["name"], mount["name"])
        self.assertIn(f"--password-file={mount['mountPath']}/{secret['key']}", container["command"])
        (listed,) = re.findall(r"REDLOCK_NODES='(.*)'", self.text)
        self.assertEqual(nodes["value"].split(), listed.replace(f":{PORT}", "").split(","))

    def test_readiness_paces_disruptions_but_not_clients_or_the_first_start(self) -> None:
        self.assertEqual(OBJECTS["PodDisruptionBudget"]["spec"]["maxUnavailable"], 1)
        self.assertGreaterEqual(int(self.containers[0].environment["READY_UPTIME"]), RESTART_GUARD)
        self.assertEqual(OBJECTS["Service"]["spec"]["clusterIP"], "None")
        self.assertTrue(OBJECTS["Service"]["spec"]["publishNotReadyAddresses"])
        self.assertEqual(STATEFUL_SET["podManagementPolicy"], "Parallel")

    def test_the_listed_uris_wait_for_the_guard_and_are_then_safe(self) -> None:
        deployment = Deployment(self, self.text, self.containers, "?ttl_limit=10s")
        self.assertNotIn("durable", deployment.environment["REDLOCK_NODES"])
        deployment.expect(0, "nodes", "--require", "all", "--wait", f"{PATIENCE}s")
        self.assertGreater(deployment.masters[0].uptime(), 10)
        findings = json.loads(deployment.expect(0, "doctor", "--json"))
        self.assertEqual({each["finding"] for each in findings} - {"latency"}, {"host"})

    def test_a_rewrite_of_a_full_masters_aof_fits_into_the_pod(self) -> None:
        master = Master(self, self.containers[0])
        master.start()
        wait_until(master.is_healthy, "the master is ready", PATIENCE)
        limit = int(REDIS["resources"]["limits"]["memory"].removesuffix("Mi")) << 20
        self.assertIn(int(master.call("config", "get", "maxmemory").split()[1]),
                      range(1, limit // 2))

    def test_the_password_is_rotated_without_a_failed_probe_or_login(self) -> None:
        add, _ = blocks_of("procedures.md")["Rotate the StatefulSet's password"]
        deployment = Deployment(self, self.text, self.containers)
        secret = Path(deployment.options[-1])
        kubectl = f"""cd {deployment.masters[0].directory}; kubectl() {{
          case $1 in
            exec) port=$(printenv "PORT_${{2#redlock-}}"); shift 3
              $(echo "$*" | sed "s/-p {PORT}//; s/redis-cli/& -p $port/") ;;
            create) cat "${{5#--from-file=password=}}" ;;
            replace) cat >{secret} ;;
          esac
        }}\n"""
        ports = {f"PORT_{n}": master.port for n, master in enumerate(deployment.masters)}
        deployment.expect(0, "acquire", "--ttl", "1m", "job")
        done = run(["sh", "-ec", kubectl + add * 2], deployment.masters[0].environment | ports)
        self.assertEqual(done.returncode, 0, done)
        for master, restarted in zip(deployment.masters, pod_containers(secret.read_text()),
                                     strict=True):
            self.assertTrue(master.is_healthy())
            deployment.expect(0, "nodes", "--require", "all")
            master.stop()
            master.container = restarted
            master.environment |= restarted.environment
            master.start()
            wait_until(master.is_healthy, "the pod is ready", PATIENCE)
            self.assertFalse(master.is_healthy(REDISCLI_AUTH=PASSWORD))
        deployment.expect(HELD_BY_OTHER, "acquire", "job")

    def test_a_young_master_is_alive_but_unready(self) -> None:
        master = Master(self, self.containers[0])
        master.start()
        wait_until(master.is_healthy, "the master is ready without a threshold", PATIENCE)
        self.assertFalse(master.passes(READINESS))
        self.assertTrue(master.passes(LIVENESS))

    def test_a_wrong_password_is_unready(self) -> None:
        master = Master(self, self.containers[0])
        master.start()
        wait_until(master.is_healthy, "the master is ready", PATIENCE)
        self.assertFalse(master.is_healthy(REDISCLI_AUTH="wrong"))

    def test_a_loading_master_is_alive_and_a_dead_one_is_not(self) -> None:
        master = Master(self, self.containers[0])
        master.start_loading()
        self.assertTrue(master.passes(LIVENESS))
        self.assertTrue(master.is_loading())
        master.kill()
        self.assertFalse(master.passes(LIVENESS))

    def test_a_held_lock_survives_a_rolling_restart(self) -> None:
        ready_uptime = 2
        deployment = Deployment(self, self.text, self.containers)
        # The job ends when its input is closed, which leaving the context does too.
        holder = self.enterContext(subprocess.Popen(
            deployment.command("run", "job", "--", "sh", "-c", "echo held; exec cat"),
            env=deployment.environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True,
        ))
        self.assertTrue(select.select([holder.stdout], [], [], PATIENCE)[0], "no lock in time")
        self.assertEqual(holder.stdout.readline(), "held\n")

        def ttls() -> list[int]:
            (status,) = json.loads(deployment.expect(0, "status", "--json", "job"))
            return [node["ttl_ms"] or 0 for node in status["nodes"]]

        wait_until(lambda: all(ttls()), "all masters have the lock", PATIENCE)
        for master in reversed(deployment.masters):
            master.stop()
            deployment.expect(HELD_BY_OTHER, "acquire", "job")
            master.start()
            wait_until(lambda pod=master: pod.is_healthy(ready_uptime),
                       "the pod is ready", PATIENCE)
            self.assertGreaterEqual(master.uptime(), ready_uptime)
            self.assertTrue(all(ttls()), "a ready master lacks the lock")
            deployment.expect(0, "nodes", "--require", "all")

        # Only a renewal raises a TTL, so the holder has outlived the restarts on all masters.
        lowest, renewed = ttls(), set()

        def is_renewed_everywhere() -> bool:
            for n, ttl in enumerate(ttls()):
                if ttl > lowest[n]:
                    renewed.add(n)
                lowest[n] = min(lowest[n], ttl)
            return len(renewed) == len(lowest)

        wait_until(is_renewed_everywhere, "the holder has renewed on all masters", PATIENCE)
        holder.stdin.close()
        self.assertEqual(holder.wait(PATIENCE), 0)
        deployment.expect(0, "acquire", "--wait", f"{PATIENCE // 2}s", "job")


if __name__ == "__main__":
    if len(sys.argv) < 2:
        sys.exit(__doc__)
    REDLOCK = sys.argv.pop(1)
    unittest.main()
