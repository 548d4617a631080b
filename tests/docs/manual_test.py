#!/usr/bin/python3
"""manual_test.py REDLOCK standalone|sentinel|cluster [TEST…]: executes the manual in a sandbox.

The commands of access.md, runbook.md, procedures.md, sentinel-cluster.md and cli.md run as the
users that those pages name, and may cause no entry in any ACL LOG. The interpreter is the system's,
because that one sees python3-yaml.
"""

import os
import re
import shlex
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from contextlib import ExitStack
from pathlib import Path

import yaml
from support.launcher import ServerProcess
from support.live import ask, wait_until
from support.manual import PATIENCE, Server, blocks_of, page, rules_of, words_of

SANDBOXES = {"standalone": ["-n", "3"], "sentinel": ["--sentinel"], "cluster": ["--cluster"]}

if len(sys.argv) < 3 or sys.argv[2] not in SANDBOXES:
    sys.exit(__doc__)
TOPOLOGY = sys.argv[2]
if "REDLOCK_SANDBOX" not in os.environ:
    os.execv(sys.argv[1], [sys.argv[1], "sandbox", *SANDBOXES[TOPOLOGY], "--", *sys.argv])

ACCESS, RUNBOOK, CLI = map(blocks_of, ("access.md", "runbook.md", "cli.md"))
PROCEDURES, REPLICATED = map(blocks_of, ("procedures.md", "sentinel-cluster.md"))
LOCKER = rules_of(ACCESS["ACL for clients"][0])
WATCHER = rules_of(ACCESS["ACL for monitoring"][0])
CLUSTER_RULES = words_of(ACCESS["Sentinel and Cluster"][0]) if TOPOLOGY == "cluster" else []
CLUSTER_READS = [rule for rule in CLUSTER_RULES if rule.startswith("+cluster")]
OBSERVER = rules_of(ACCESS["Sentinel and Cluster"][1])


ALL = Server.all_in(Path(os.environ["REDLOCK_SANDBOX"]))
SENTINELS = [server for server in ALL if server.is_sentinel]
SERVERS = [server for server in ALL if not server.is_sentinel]


def nodes_for(user: str, *parameters: str) -> str:
    if TOPOLOGY == "sentinel":
        parameters += ("sentinel_username=observer", "sentinel_password=secret")
    uris = os.environ["REDLOCK_NODES"].replace("://", f"://{user}:secret@").split(",")
    return ",".join("&".join([uri, *parameters]) for uri in uris)


class TheManual(unittest.TestCase):
    def setUp(self) -> None:
        for server in SERVERS:
            server.set_user("locker", LOCKER + CLUSTER_RULES)
            server.set_user("watcher", WATCHER + CLUSTER_READS)
        for sentinel in SENTINELS:
            sentinel.set_user("observer", OBSERVER)
        self.denials()
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def denials(self) -> list[tuple[str, int]]:
        return [entry for server in ALL for entry in server.take_denials()]

    def environment(self, nodes: str, **more: str) -> dict[str, str]:
        path = f"{self.scratch}:{os.environ['PATH']}"
        return os.environ | {"REDLOCK_NODES": nodes, "PATH": path} | more

    def sh(self, script: str, nodes: str, status: int | None = 0, **more: str) -> str:
        """Runs a script again if a busy machine has delayed its answer beyond a timeout."""
        deadline = time.monotonic() + PATIENCE
        while True:
            done = subprocess.run(
                ["sh", "-ec", script], cwd=self.scratch, env=self.environment(nodes, **more),
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                text=True, timeout=2 * PATIENCE,
            )
            is_late = re.search("timed.out|no reply (with)?in|too.slow|round trip of", done.stdout)
            if status in (None, done.returncode) or not is_late or time.monotonic() > deadline:
                break
        if status is not None:
            self.assertEqual(done.returncode, status, f"{script}\n{done.stdout}")
        return done.stdout

    def as_cron(self, crontab: str, nodes: str) -> str:
        """Runs a crontab's one job, with the scratch directory in place of /usr/local/bin."""
        tool = self.scratch / "redlock"
        if not tool.exists():
            tool.symlink_to(Path(sys.argv[1]).resolve())
        *settings, job = crontab.replace("/usr/local/bin", str(self.scratch)).splitlines()
        for setting in settings:
            self.assertRegex(setting, r"^\w+=[^$]*$", "cron neither joins lines nor expands $")
        settings = [re.sub("(?<=^REDLOCK_NODES=).*", nodes, setting) for setting in settings]
        command = re.fullmatch(r"(?:[\d*/,-]+ ){5}(.*)", job)[1]
        command = re.split(r"(?<!\\)%", command)[0].replace(r"\%", "%")  # the rest is its input
        cron = ["env", "-i", "PATH=/usr/bin:/bin", *settings, "/bin/sh", "-c", command]
        return self.sh(shlex.join(cron), "")

    def program(self, name: str, script: str) -> None:
        (self.scratch / name).write_text(f"#!/bin/sh\n{script}\n", encoding="utf-8")
        (self.scratch / name).chmod(0o755)

    def start(self, command: list[str], nodes: str) -> subprocess.Popen[bytes]:
        child = self.enterContext(subprocess.Popen(command, env=self.environment(nodes)))
        self.addCleanup(child.terminate)
        return child

    def hold(self, resource: str, *options: str) -> subprocess.Popen[bytes]:
        command = ["redlock", "run", "--wait", "forever", *options, resource, "--", "sleep", "600"]
        holder = self.start(command, nodes_for("locker"))
        self.await_status(resource, "held by")
        return holder

    def await_status(self, resource: str, text: str) -> None:
        status = f"redlock status {resource}"
        wait_until(lambda: text in self.sh(status, nodes_for("watcher"), None), text)

    def test_every_block_has_a_test_here_or_in_procedures_test(self) -> None:
        # Two blocks of sentinel-cluster.md have none: a URI, and a demonstration in a sandbox.
        # firewall_test.py has two of the runbook, and recipes_test.py one of procedures.md.
        # upkeep_test.py and deploy_test.py have those of the shipped set-ups, except the two
        # that only call apt and kubectl rollout.
        pages = (ACCESS, RUNBOOK, PROCEDURES, REPLICATED, CLI)
        self.assertEqual([sum(map(len, blocks.values())) for blocks in pages], [4, 8, 21, 4, 5])

    def test_a_stuck_lock_is_found_and_released(self) -> None:
        self.hold("nightly/report", "--fence")
        self.hold("nightly/report")
        self.await_status("nightly/report", "waiting: 1")
        reading, writing = RUNBOOK["Runbook"]
        reading = reading.replace("RESOURCE", "nightly/report").replace(" top ", " top -n 1 ")
        self.assertNotIn("NOPERM", self.sh(reading + "redlock list", nodes_for("watcher")))
        self.sh(writing, nodes_for("locker"))
        status, release = RUNBOOK["A lock is stuck"]
        self.assertIn("WAITED", self.sh(status.splitlines()[0][2:], nodes_for("watcher")))
        self.sh(release.replace("--force", "--force --yes"), nodes_for("locker"))
        self.assertEqual(self.denials(), [])

    def test_the_gates_pass(self) -> None:
        self.sh(REPLICATED["Restart or fail over a master"][0], nodes_for("locker"))
        for block in PROCEDURES["Change the node list"]:
            self.sh(block, nodes_for("locker"), NEW_LIST=nodes_for("locker"))
        self.assertEqual(self.denials(), [])

    @unittest.skipIf(TOPOLOGY != "standalone", "only durable masters vote right after a restart")
    def test_saved_users_and_a_lock_outlast_a_rolling_restart(self) -> None:
        holder = self.hold("job", "--ttl", "1m")
        for number, server in enumerate(SERVERS, 1):
            server.order("CONFIG", "REWRITE")
            self.program(f"redis-{number}", f"""
                test -z "$(redis-cli -p {server.port} ACL LOG)" || exit
                redis-cli -p {server.port} SHUTDOWN
                echo >restarts/{number}""")
        (self.scratch / "restarts").mkdir()
        self.program("ssh", 'exec "$1"')
        block = PROCEDURES["Restart or fail over the masters"][0]
        with subprocess.Popen(
            ["sh", "-ec", block], cwd=self.scratch, env=self.environment(nodes_for("locker"))
        ) as procedure:
            for number, server in enumerate(SERVERS, 1):
                wait_until((self.scratch / f"restarts/{number}").exists, "the server has stopped")
                RESTARTED.enter_context(ServerProcess(["redis-server", server.configuration]))
        self.assertEqual((procedure.returncode, holder.poll()), (0, None))
        self.assertEqual(self.denials(), [])

    def test_the_gate_for_a_ttl_limit_names_a_long_lock(self) -> None:
        (block,) = PROCEDURES["Change the TTL limit"]
        limited = nodes_for("watcher", "ttl_limit=10s")
        self.hold("brief", "--ttl", "10s")
        self.hold("scheduler", "--ttl", "1m")
        said = self.sh(block, nodes_for("watcher"), NEW_LIST=limited)
        self.assertIn("scheduler (", said)
        self.assertNotRegex(said, "brief|Nothing is unsafe")
        self.assertEqual(self.denials(), [])
        self.assertIn("cannot scan", self.sh(block, nodes_for("locker"), NEW_LIST=limited))

    def test_a_password_is_rotated_under_a_holder(self) -> None:
        holder = self.hold("job")
        (self.scratch / "password").write_text("new\n", encoding="utf-8")
        for rule in (">new", "<secret"):
            for server in SERVERS:
                server.order("ACL", "SETUSER", "locker", rule)
            nodes = nodes_for("locker").replace("locker:secret@", "locker@")
            self.sh("redlock run --password-file password other -- true", nodes)
        self.assertIsNone(holder.poll())
        holder.terminate()
        holder.wait()
        self.assertEqual(self.denials(), [])

    def test_doctor_names_each_missing_permission(self) -> None:
        # Only the tool, another database, or one name for all Sentinels needs these.
        unused = ("+select", "+sentinel|replicas", "+sentinel|sentinels")
        server, user, rules, tried = {
            "standalone": (ALL[0], "locker", LOCKER, LOCKER),
            "cluster": (ALL[0], "locker", LOCKER + CLUSTER_RULES, CLUSTER_RULES),
            "sentinel": (ALL[-1], "observer", OBSERVER, OBSERVER),
        }[TOPOLOGY]
        for rule in tried:
            if rule[0] not in "+~&" or rule in unused:
                continue
            with self.subTest(rule):
                server.set_user(user, [other for other in rules if other != rule])
                said = self.sh("redlock doctor", nodes_for("locker"), None)
                fixes = re.findall(rf"-> (redis-cli .*{server.port} ACL SETUSER .*)", said)
                if rule == "~redlock:*":  # With a wrong prefix, that command would be unsafe.
                    self.assertIn(f"use all keys that match {rule}", said)
                    self.assertNotIn(rule, shlex.split(" ".join(fixes)), said)
                else:
                    self.assertIn(rule, shlex.split(" ".join(fixes)), said)

    def test_few_rights_cause_few_denials(self) -> None:
        transactions = ("+watch", "+unwatch", "+multi", "+exec")
        optional = ("+get", "+llen", "+lindex", "~redlock-queue:*", "~redlock-fence:*")
        least = [rule for rule in WATCHER if rule not in optional]
        for server in SERVERS:
            server.set_user("locker", [r for r in LOCKER + CLUSTER_RULES if r not in transactions])
            server.set_user("watcher", least + CLUSTER_READS)
        many = " ".join(f"r{number}" for number in range(60))
        watch = f'export REDLOCK_NODES="$WATCHER"; redlock status {many}; redlock list'
        names = many.replace(" ", " --resource ")
        said = self.sh(f"redlock run {names} -- sh -ec '{watch}'", nodes_for("locker"),
                       WATCHER=nodes_for("watcher"))
        self.assertNotIn("no vote", said)
        for server in ALL:
            denials = server.take_denials()
            self.assertLessEqual(sum(count for _, count in denials), 8, denials)

    # These two run last, since they leave a guard and the notes of a TTL limit behind.

    @unittest.skipIf(TOPOLOGY != "cluster", "only a cluster has slots")
    def test_y_the_tool_counts_the_votes_that_a_master_keeps_when_it_gets_a_slot(self) -> None:
        self.hold("job")
        self.sh("redlock nodes --require all --wait 1m", nodes_for("locker"))
        (block,) = REPLICATED["Reshard a cluster"]
        target, source = SERVERS[:2]
        names = {
            "FROM_ID": ask(source.port, "CLUSTER", "MYID"),
            "TO_ID": ask(target.port, "CLUSTER", "MYID"),
            "FROM_HOST:PORT": f"127.0.0.1:{source.port}",
            "FROM": f"redis://127.0.0.1:{source.port}", "TO": f"redis://127.0.0.1:{target.port}",
        }
        self.sh(re.sub(rf"\b({'|'.join(names)})\b", lambda name: names[name[0]], block), "")

        # The master keeps its other votes only if the holder notices the move in time, which a busy
        # machine cannot promise. Ageing their markers has the same result.
        def shows_one_guard() -> bool:
            moved = ask(target.port, "CLUSTER", "GETKEYSINSLOT", "7979", "100").split()
            for key in set(ask(target.port, "KEYS", "*owner").split()) - set(moved):
                value = ask(target.port, "GET", key)
                target.order("SET", key, value.rpartition(" ")[0] + " 0")
            said = self.sh("redlock nodes", nodes_for("watcher"), None)
            return "32 of 33 slots vote" in said and "No new locks" not in said

        wait_until(shows_one_guard, "only the moved slot is guarded")
        self.sh("redlock nodes --require quorum", nodes_for("locker"))
        self.assertNotIn("no new locks", self.sh("redlock doctor", nodes_for("locker")))
        self.assertEqual(self.denials(), [])

    def test_z_the_recipes_run_also_under_a_ttl_limit(self) -> None:
        for name in ("report", "step-one", "step-two"):
            self.program(name, f"echo {name}")
        self.program("scheduler", f"echo >{self.scratch}/started; exec sleep 600")
        (self.scratch / "password").write_text("secret\n", encoding="utf-8")

        def local(text: str) -> str:
            text = re.sub("/usr/(local/)?bin/", "", text)
            return text.replace("/etc/redlock", str(self.scratch))

        (once, _), (cron,), _, (steps,) = CLI.values()
        self.assertIn("report", self.sh(local(once), nodes_for("locker")))
        self.assertIn("step-two", self.sh(steps, nodes_for("locker")))
        limited = nodes_for("locker", "ttl_limit=10s")
        self.assertEqual(self.as_cron(cron, limited), "report\n")
        self.assertEqual(self.as_cron(cron, limited), "")
        unit = re.search(r"^ExecStart=((?:.*\\\n)*.*)", page("cli.md"), re.M)[1]
        manifest = yaml.safe_load(re.search("```yaml\n(api.*?)```", page("cli.md"), re.S)[1])
        (container,) = manifest["spec"]["template"]["spec"]["containers"]
        for command in (words_of(unit), container["command"]):
            service = self.start([local(word) for word in command], limited)
            started = self.scratch / "started"
            wait_until(lambda s=service, f=started: f.exists() or s.poll(), "the service starts")
            service.terminate()
            self.assertEqual(service.wait(), 128 + signal.SIGTERM)
            started.unlink()
        self.assertEqual(self.denials(), [])


# A stalled test machine must not cause a failover.
for each in SENTINELS:
    each.order("SENTINEL", "SET", "locks1", "down-after-milliseconds", "60000")
for each in SERVERS if TOPOLOGY == "cluster" else []:
    each.order("CONFIG", "SET", "cluster-node-timeout", "60000")

with ExitStack() as RESTARTED:  # the sandbox stops only the servers that it has started
    unittest.main(argv=[sys.argv[0], *sys.argv[3:]])
