#!/usr/bin/env python3
"""production_test.py BIN [TEST…]: follows docs/production.md, on servers started from docs/deploy.

BIN has redlock and steady_client. The guards have their full length, so the whole takes over four
minutes.

The page's own commands make the passwords and certificates, check the masters, and restart them.
Only the masters' names, addresses, ports and directories differ from the page and its files. The
test runs no apt, systemd, chrony or Prometheus. Scripts stand in for ssh and scp, and SSL_CERT_FILE
for the system's trusted CAs.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from manual import DOCS, blocks_of, page, rules_of

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "support"))
from live import free_port, wait_until

if len(sys.argv) < 2:
    sys.exit(__doc__)
BIN = Path(sys.argv[1]).resolve()
PAGE = blocks_of("production.md")
PASSWORDS, CERTIFICATES = PAGE["2. Create passwords and certificates"]
(INSTALL,) = PAGE["4. Start the masters"]
_, CHECK = PAGE["5. Check the masters"]
(ROLLING_RESTART,) = PAGE["8. Rehearse a rolling restart"]
RESTART_SCRIPT, _ = blocks_of("procedures.md")["Restart or fail over the masters"]

# For each lock type: the arguments of `redlock run` for its holders, and for a rival of theirs.
LOCK_TYPES = {
    "exclusive": (["plain"], "plain"),
    "fenced": (["--fence fenced"], "--fence fenced"),
    "set": (["first second"], "second"),
    "shared": (["--shared read", "--shared read"], "read"),
    "semaphore": (["--permits 2 pool", "--permits 2 pool"], "--permits 2 pool"),
    "re-entrant": (["--owner a owned", "--owner a owned"], "--owner b owned"),
}


class Master:
    """One machine of the page. A directory stands for root's home, and has the machine's paths."""

    def __init__(self, name: str, home: Path) -> None:
        self.name, self.home, self.port = name, home, free_port()
        self.etc = home / "etc/redis"
        self.process: subprocess.Popen[bytes] | None = None
        for directory in ("etc/redis", "var/lib/redis", "var/log/redis", "run/redis"):
            (home / directory).mkdir(parents=True)

    def install(self) -> None:
        for file in re.search(r"^install .* -m 600 (.*) /etc/redis\b", INSTALL, re.M)[1].split():
            shutil.copy(self.home / file, self.etc)
        settings = (self.etc / "redis.conf").read_text()
        settings = re.sub(r"(?m)^([a-z-]+) /", rf"\1 {self.home}/", settings)
        settings = re.sub(r"(?m)^(\S*port) 6379$", rf"\1 {self.port}", settings)
        # The last `bind` counts, so the server listens on loopback whatever the file says.
        (self.etc / "redis.conf").write_text(settings + "bind 127.0.0.1\n")

    def start(self) -> None:
        self.process = subprocess.Popen(["redis-server", self.etc / "redis.conf"])
        wait_until(lambda: (self.home / "run/redis/redis-server.pid").exists()
                   or self.process.poll() is not None, f"{self.name} has started")

    def stop(self) -> None:
        if self.process:
            self.process.terminate()
            self.process.wait()


class TheFiles(unittest.TestCase):
    def test_the_users_have_the_rights_that_the_manual_explains(self) -> None:
        access = blocks_of("access.md")
        savings = re.search(r"`(\+pubsub\|numsub .*?)`", page("access.md"))[1].split()
        lines = page("deploy/users.acl").splitlines()
        users = {words[1]: words[2:] for words in map(str.split, lines)}
        self.assertEqual(users["locker"][2:], rules_of(access["ACL for clients"][0])[2:] + savings)
        self.assertEqual(users["watcher"][2:], rules_of(access["ACL for monitoring"][0])[2:])

    def test_chrony_gets_the_lines_that_the_manual_explains(self) -> None:
        explained = re.search("```text\n(maxslewrate.*?)```", page("servers.md"), re.S)[1]
        shipped = re.findall(r"(?m)^\w.*", page("deploy/chrony.conf"))
        self.assertEqual(shipped, explained.splitlines())


class TheMasters(unittest.TestCase):
    @classmethod
    def setUpClass(cls) -> None:
        scratch = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.work = Path(shutil.copytree(DOCS / "deploy", scratch / "locks"))
        cls.masters = [Master(f"redis-{n}", scratch / f"redis-{n}") for n in (1, 2, 3)]
        cls.environment = os.environ | {"PATH": f"{scratch}:{BIN}:{os.environ['PATH']}",
                                        "SSL_CERT_FILE": str(cls.work / "redlock-ca.crt")}
        cls.environment.pop("REDLOCK_NODES", None)
        for name, script in {
            "scp": 'for to; do :; done; while [ $# != 1 ]; do cp "$1" "../${to%:}"; shift; done',
            "ssh": 'touch "$1.restart"; while [ -e "$1.restart" ]; do sleep 0.05; done',
        }.items():
            (scratch / name).write_text(f"#!/bin/sh -e\n{script}\n")
            (scratch / name).chmod(0o755)

        nodes = (cls.work / "client.env").read_text()
        for master in cls.masters:
            nodes = nodes.replace(f"{master.name}.locks.internal", f"localhost:{master.port}")
        (cls.work / "client.env").write_text(nodes)
        assert set(re.findall(r"@([\w.-]+)", nodes)) == {"localhost"}, nodes
        secrets = PASSWORDS + re.sub(r"(\$host\.)?locks\.internal", "localhost", CERTIFICATES)
        # A second run renews the masters' certificates, and must keep the CA and the passwords.
        kept = [cls.sh(f"{{\n{secrets}}} 2>/dev/null; cat ca.key *.env") for _ in range(2)]
        assert kept[0] == kept[1]
        for master in cls.masters:
            cls.addClassCleanup(master.stop)
            master.install()
            master.start()
        cls.first_check = cls.sh(CHECK)

    @classmethod
    def sh(cls, script: str) -> str:
        done = subprocess.run(["sh", "-ec", script], cwd=cls.work, env=cls.environment, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == 0, f"{script}\n{done.stdout}"
        return done.stdout

    def as_user(self, user: str, command: str) -> str:
        return f"set -a; . ./{user}.env; {command}"

    def spawn(self, command: str) -> subprocess.Popen[bytes]:
        child = self.enterContext(subprocess.Popen(
            ["sh", "-ec", self.as_user("locker", command)], cwd=self.work, env=self.environment,
            start_new_session=True))
        self.addCleanup(lambda: child.poll() is None and os.killpg(child.pid, signal.SIGTERM))
        return child

    def ask(self, master: Master, user: str | None, *command: str) -> str:
        login = []
        if user:
            password = re.search(f"{user}:(\\w+)@", (self.work / f"{user}.env").read_text())[1]
            login = ["--user", user, "--pass", password, "--no-auth-warning"]
        return self.sh(shlex.join(["redis-cli", "--tls", "-p", str(master.port), *login, *command]))

    def test_doctor_finds_only_that_they_share_a_host(self) -> None:
        self.assertEqual(self.first_check.splitlines()[-1], "locked")
        findings = json.loads(self.sh(self.as_user("locker", "redlock doctor --json")))
        self.assertEqual([(f["severity"], f["finding"]) for f in findings], [("weak", "host")])

    def test_they_refuse_plain_text_and_clients_without_a_password(self) -> None:
        for master in self.masters:
            self.assertIn("NOAUTH", self.ask(master, None, "PING"))
            self.assertEqual(self.ask(master, "admin", "CONFIG", "GET", "port"), "port\n0\n")

    def test_no_user_may_flush_even_through_a_script(self) -> None:
        master = self.masters[0]
        self.assertEqual(self.ask(master, "locker", "SET", "redlock:kept", "1"), "OK\n")
        for user in ("locker", "watcher", "admin"):
            for command in (["FLUSHALL"], ["FLUSHDB"], ["SWAPDB", "0", "1"]):
                script = f"return redis.call({', '.join(map(repr, command))})"
                with self.subTest(user=user, command=command):
                    self.assertIn("NOPERM", self.ask(master, user, *command))
                    self.assertRegex(self.ask(master, user, "EVAL", script, "0"),
                                     "NOPERM|can't run this command|no permissions")
        self.assertEqual(self.ask(master, "locker", "DEL", "redlock:kept"), "1\n")

    def run_under_lock(self, arguments: str, name: str, job: str) -> subprocess.Popen[bytes]:
        """The file `name` appears, with any fence in it, once the lock is granted."""
        job = shlex.quote(f'echo "$REDLOCK_FENCE" >{name}; {job}')
        return self.spawn(f"exec redlock run --wait forever {arguments} -- sh -c {job}")

    def test_each_lease_survives_the_rolling_restart_without_a_second_holder(self) -> None:
        holders, rivals = {}, {}
        for kind, (holding, rival) in LOCK_TYPES.items():
            for number, arguments in enumerate(holding):
                name = f"{kind}.holder{number}"
                holders[name] = self.run_under_lock(
                    arguments, name, "until [ -e finish ]; do sleep 1; done")
                wait_until((self.work / name).exists, f"{name} has its lock")
            rivals[kind] = self.run_under_lock(rival, f"{kind}.rival", "true")
        steady = self.spawn("exec steady_client >acquires")

        def assert_only_the_holders_hold() -> None:
            self.assertEqual([file.name for file in self.work.glob("*.rival")], [])
            self.assertEqual([name for name, one in holders.items() if one.poll() is not None], [])

        (self.work / "restart-masters.sh").write_text(RESTART_SCRIPT)
        procedure = self.spawn(f"{ROLLING_RESTART.rstrip()} >/dev/null")
        for master in self.masters:
            request = self.work / f"{master.name}.restart"
            wait_until(lambda r=request: r.exists() or procedure.poll() is not None,
                       f"the restart of {master.name} is due")
            assert_only_the_holders_hold()
            master.stop()
            master.start()
            request.unlink()
        self.assertEqual(procedure.wait(), 0)

        # A new client has seen no restart, and must find each lock held by another (exit code 75).
        for _, rival in LOCK_TYPES.values():
            attempt = f"redlock run --wait-for-quorum 1m {rival} -- echo granted || echo $?"
            self.assertEqual(self.sh(self.as_user("locker", attempt)).splitlines()[-1:], ["75"])
        self.assertIn("held by", self.sh(self.as_user("watcher", "redlock status plain")))
        assert_only_the_holders_hold()
        self.assertIsNone(steady.poll())
        self.assertEqual(set((self.work / "acquires").read_text().split("\n")[:-1]), {"granted"})

        # The rivals were able to take the locks all along.
        (self.work / "finish").touch()
        for name, one in (holders | rivals).items():
            self.assertEqual(one.wait(timeout=100), 0, name)
        self.assertGreater(int((self.work / "fenced.rival").read_text()),
                           int((self.work / "fenced.holder0").read_text()))


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[2:]])
