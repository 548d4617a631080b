"""The machines of docs/production.md as directories, with real servers started from docs/deploy.

Only the masters' names, addresses, ports and directories differ from the pages and their files.
Scripts stand in for ssh, scp, apt, systemd and the other commands that need root.
"""

import os
import re
import shlex
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.launcher import ServerProcess, reserved_port
from support.manual import DOCS, blocks_of
from support.signals import send_signal

STEPS = {int(heading[0]): blocks for heading, blocks in blocks_of("production.md").items()}

# Each runs in the directory of a machine, and the other machines are beside that.
STAND_INS = {
    "scp": """for word; do
          [ ! -e "../${word%%:*}/unreachable" ] || exit 255
          shift; set -- "$@" "$(echo "$word" | sed 's|^\\(.*\\):|../\\1/|')"
        done
        cp "$@" """,
    "ssh": """cd "../$1"; shift; [ ! -e unreachable ] || exit 255
        exec sh -ec "$(printf %s "$*" | sed -e "s|/etc/|$PWD&|g; s/-o redis -g redis//" \\
          -e "s/redis-cli /&-p $(cat port) /g")" """,
    # With the file `paced`, the test restarts the server, and then removes the request.
    "systemctl": """[ "$1" = restart ] || exit 0; echo "$2" >>restarts
        if [ -e paced ]; then touch request; while [ -e request ]; do sleep 0.05; done; fi""",
    "apt-get": """case $* in
        *--no-upgrade*) ;; *chrony* | *redis-server*) echo upgrade >>restarts ;; esac""",
    "update-ca-certificates": 'cat ../ca-certificates/*.crt >bundle; mv bundle "$SSL_CERT_FILE"',
    "sudo": 'exec "$@"',
    "groupadd": "",
    "chgrp": "",
}


class Master:
    """One machine of the page. A directory stands for root's home, and has the machine's paths."""

    def __init__(self, name: str, home: Path, port: int) -> None:
        self.name, self.home, self.port = name, home, port
        self.etc = home / "etc/redis"
        self.process: ServerProcess | None = None
        self.install_debian()

    def install_debian(self) -> None:
        """Leaves a fresh machine at the same address."""
        self.stop()
        shutil.rmtree(self.home, ignore_errors=True)
        for directory in ("etc/redis", "etc/chrony", "etc/apt/apt.conf.d", "var/lib/redis",
                          "var/log/redis", "run/redis"):
            (self.home / directory).mkdir(parents=True)
        (self.home / "port").write_text(str(self.port))

    def start(self) -> None:
        settings = (self.etc / "redis.conf").read_text()
        settings = re.sub(r"(?m)^([a-z-]+) /", rf"\1 {self.home}/", settings)
        settings = re.sub(r"(?m)^(\S*port) 6379$", rf"\1 {self.port}", settings)
        # The last `bind` counts, so the server listens on loopback whatever the file says.
        (self.home / "settings").write_text(settings + "bind 127.0.0.1\n")
        self.process = ServerProcess(["redis-server", self.home / "settings"], [self.port])
        self.process.wait_until((self.home / "run/redis/redis-server.pid").exists,
                                f"{self.name} has started")

    def stop(self) -> None:
        if self.process:
            with self.process:
                self.process.terminate()
                self.process.wait()


class Site(unittest.TestCase):
    """Follows steps 1 to 6 once for each class. The administrator's machine is also the client."""

    programs: Path  # has redlock and steady_client

    @classmethod
    def setUpClass(cls) -> None:
        cls.root = root = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        cls.work = root / "locks"
        cls.masters = [Master(name, root / name, cls.enterClassContext(reserved_port()))
                       for name in ("redis-1", "redis-2", "redis-3")]
        cls.environment = os.environ | {"PATH": f"{root}:{cls.programs}:{os.environ['PATH']}",
                                        "SSL_CERT_FILE": str(root / "trusted"), "HOME": str(root)}
        cls.environment.pop("REDLOCK_NODES", None)
        for directory in cls.work, root / "ca-certificates":
            directory.mkdir()
        for name, script in STAND_INS.items():
            (root / name).write_text(f"#!/bin/sh -e\n{script}\n")
            (root / name).chmod(0o755)

        cls.copy_files()
        nodes = (cls.work / "client.env").read_text()
        for master in cls.masters:
            nodes = nodes.replace(f"{master.name}.locks.internal", f"localhost:{master.port}")
        (cls.work / "client.env").write_text(nodes)
        assert set(re.findall(r"@([\w.-]+)", nodes)) == {"localhost"}, nodes
        cls.set_up_masters()
        for master in cls.masters:
            cls.addClassCleanup(master.stop)
            master.start()
        cls.first_check = cls.set_up_client()

    @classmethod
    def copy_files(cls) -> None:
        cls.sh(f"cd {shlex.quote(str(DOCS.parent))}\n"
               + STEPS[1][0].replace("tools/build_packages", "true"))

    @classmethod
    def set_up_masters(cls) -> None:
        cls.sh("".join(STEPS[2]))
        for master in cls.masters:
            cls.set_up_machine(master)

    @classmethod
    def set_up_machine(cls, master: Master) -> None:
        cls.sh(shlex.join(["ssh", master.name, "".join(STEPS[3] + STEPS[4])]))

    @classmethod
    def set_up_client(cls) -> str:
        return cls.sh("".join(STEPS[5]) + STEPS[6][0])

    @classmethod
    def sh(cls, script: str, succeeds: bool = True) -> str:
        script = re.sub(r"(\$host\.)?locks\.internal", "localhost", script)
        script = re.sub(r"/usr/local/share/|/etc/(?=redlock\.env)", f"{cls.root}/", script)
        done = subprocess.run(["sh", "-ec" if succeeds else "-c", script], cwd=cls.work,
                              env=cls.environment, text=True, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert (done.returncode == 0) == succeeds, f"{script}\n{done.stdout}"
        return done.stdout

    def as_user(self, user: str, command: str) -> str:
        return f"set -a; . ./{user}.env; {command}"

    def spawn(self, command: str) -> subprocess.Popen[bytes]:
        child = self.enterContext(subprocess.Popen(
            ["sh", "-ec", self.as_user("locker", command)], cwd=self.work, env=self.environment,
            start_new_session=True))
        self.addCleanup(
            lambda: child.poll() is None and send_signal(child.pid, signal.SIGTERM, group=True))
        return child

    def run_under_lock(self, arguments: str, name: str, job: str) -> subprocess.Popen[bytes]:
        """The file `name` appears, with any fence in it, once the lock is granted."""
        job = shlex.quote(f'echo "$REDLOCK_FENCE" >{name}; {job}')
        return self.spawn(f"exec redlock run --wait forever {arguments} -- sh -c {job}")

    def password_of(self, user: str) -> str:
        return re.search(f"{user}:(\\w+)@", (self.work / f"{user}.env").read_text())[1]

    def ask(self, master: Master, user: str | None, *command: str) -> str:
        login = []
        if user:
            login = ["--user", user, "--pass", self.password_of(user), "--no-auth-warning"]
        return self.sh(shlex.join(["redis-cli", "--tls", "-p", str(master.port), *login, *command]))
