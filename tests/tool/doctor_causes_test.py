#!/usr/bin/env python3
"""The first finding of `redlock doctor` about a broken server names the cause and its remedy.

These are the forms of URIs and logins that the table in tests/causes does not have.

Usage: doctor_causes_test.py REDLOCK [unittest arguments], with redis-server, redis-cli and openssl
in PATH.
"""

import itertools
import json
import os
import signal
import socket
import subprocess
import sys
import tempfile
import unittest
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from unittest import mock

from support.certificates import certify
from support.front import front, relay
from support.launcher import run_server, tls_only
from support.live import ask, wait_until

REDLOCK = str(Path(sys.argv.pop(1)).resolve())
PATIENCE = 60  # seconds; only a failing test waits so long
LOGIN = "^check the user name.*password.*leave both out"


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def serve(self, settings: str = "", *flags: str, until: str = "Ready to accept") -> None:
        """Starts the server that the other methods use. PORT in `settings` is its port."""
        self.port, self.server = self.enterContext(
            run_server(settings, *flags, directory=self.directory))
        self.address = f"127.0.0.1:{self.port}"
        self.server.wait_until(lambda: until in self.server.output(), "the server has started")

    def await_reply(self, text: str, *command: str) -> None:
        wait_until(lambda: text in ask(self.port, *command, check=False),
                   f"the server says {text}", PATIENCE)

    def occupy(self, command: bytes) -> socket.socket:
        connection = self.enterContext(socket.create_connection(("127.0.0.1", self.port)))
        connection.sendall(command + b"\r\n")
        return connection

    def expect(self, cause: str, remedy: str, uri: str = "redis://{}", *options: str) -> None:
        """Both are patterns. The node may be the server itself, or a witness at its address."""
        done = subprocess.run(
            [REDLOCK, "doctor", "--json", "--node", uri.format(self.address),
             *(options or ("--connect-timeout=20s", "--node-timeout=20s"))],
            capture_output=True, text=True, timeout=PATIENCE,
        )
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        first = json.loads(done.stdout)[0]
        self.assertRegex(first["what"], cause, done.stdout)
        self.assertRegex(first["fix"] or "", remedy, done.stdout)
        self.assertNotRegex(done.stdout, "[0-9a-f]{40}|user_script")


class AConnection(Case):
    def test_is_refused(self) -> None:
        self.address = "127.0.0.1:1"
        for uri in ("redis://{}", "redis+sentinel://{}?master=g", "redis+cluster://{}?votes=3"):
            self.expect("Connection refused", "^likely causes: a stopped server", uri)

    def test_lacks_its_socket(self) -> None:
        self.address = f"{self.directory}/missing"
        self.expect("No such file", "unixsocket", "unix://{}")

    def test_times_out(self) -> None:
        self.serve()
        self.server.send_signal(signal.SIGSTOP)
        self.expect("in time", "frozen.*--connect-timeout", "redis://{}", "--connect-timeout=.1s")

    def test_is_one_too_many(self) -> None:
        self.serve("maxclients 1")
        self.occupy(b"PING").recv(100)
        for uri in ("redis://{}", "redis://:secret@{}", "redis+cluster://{}?votes=3"):
            self.expect("max number of clients", "raise maxclients", uri)


class AProxy(Case):
    def findings(self, backends: Iterator[int]) -> list[str]:
        with front(lambda client: relay(client, next(backends))) as port:
            done = subprocess.run([REDLOCK, "doctor", "--json", f"--node=127.0.0.1:{port}"],
                                  capture_output=True, text=True)
        return [one["finding"] for one in json.loads(done.stdout)]

    def test_is_unsafe_only_if_a_master_returns_after_another(self) -> None:
        ports = []
        for _ in range(9):
            self.serve()
            ports.append(self.port)
        for backends in ports[:2], ports, [*ports[:2], 1]:
            self.assertIn("shared_name", self.findings(itertools.cycle(backends)))
        for backends in [ports[0]], [ports[0], 1]:
            self.assertNotIn("shared_name", self.findings(itertools.cycle(backends)))

    def test_is_unsafe_if_it_also_leads_to_a_replica(self) -> None:
        self.serve()
        master = self.port
        self.serve(f"replicaof 127.0.0.1 {master}")
        backends = itertools.cycle([master, self.port])
        self.address = f"127.0.0.1:{self.enterContext(front(lambda c: relay(c, next(backends))))}"
        self.expect("^leads to several servers in turn", "^stop all clients")

    def test_has_no_backend(self) -> None:
        self.address = f"127.0.0.1:{self.enterContext(front(lambda client: None))}"
        self.expect("closed|reset|pipe", "^likely causes: a proxy without a backend")

    def test_hangs_up_at_the_first_of_a_names_addresses(self) -> None:
        hosts = self.directory / "hosts"
        hosts.write_text("".join(f"127.0.0.{n} several\n" for n in (1, 2, 3)))
        inside = ["unshare", "-rm", "sh", "-c", 'mount --bind "$0" /etc/hosts && exec "$@"', hosts,
                  "env", "RESOLV_MULTI=on"]
        if subprocess.run([*inside, "true"]).returncode != 0:
            self.skipTest("namespaces are not allowed here")
        port = self.enterContext(front(lambda client: client.recv(1)))
        other = self.enterContext(socket.create_server(("127.0.0.2", port)))
        other.setblocking(False)
        for command in ["acquire", "job"], ["nodes"], ["doctor", "--connect-timeout=2s"]:
            done = subprocess.run(
                [*inside, REDLOCK, command[0], f"--node=several:{port}", "--node-timeout=20s",
                 "--connect-timeout=20s", *command[1:]], capture_output=True, text=True)
            self.assertIn("(at 127.0.0.1; not tried: 127.0.0.2, 127.0.0.3)",
                          done.stdout + done.stderr)
            if command[0] != "doctor":  # It asks each address who it is.
                self.assertRaises(BlockingIOError, other.accept)

    def test_sends_its_header(self) -> None:
        self.serve()
        port = self.enterContext(front(lambda client: relay(client, self.port, b"PROXY TCP4\r\n")))
        self.address = f"127.0.0.1:{port}"
        for uri in "redis://{}", "redis://:secret@{}":
            self.expect("PROXY", "^turn off the PROXY protocol", uri)


class ALogin(Case):
    def test_has_a_wrong_password_or_none(self) -> None:
        self.serve("requirepass secret")
        self.expect("WRONGPASS", LOGIN, "redis://:wrong@{}")
        self.expect("NOAUTH", LOGIN)

    def test_has_a_password_that_the_server_lacks(self) -> None:
        self.serve()
        self.expect("has none", LOGIN, "redis://:secret@{}")

    def test_lacks_its_user_name(self) -> None:
        self.serve("user locker on >secret ~* &* +@all\nuser default off nopass")
        for uri in "redis://{}", "redis://:secret@{}":
            self.expect("NOAUTH|has none|WRONGPASS", LOGIN, uri)

    def test_lacks_a_permission(self) -> None:
        self.serve("user locker on >secret ~* &* +@all -eval\nuser default on nopass +@all -ping")
        self.expect("does not let", r"ACL SETUSER locker \+eval", "redis://locker:secret@{}")
        self.expect("NOPERM", r"ACL SETUSER default \+ping")


class AServer(Case):
    def test_is_loading(self) -> None:
        command = b"*2\r\n$3\r\nDEL\r\n$1\r\na\r\n"
        (self.directory / "appendonly.aof").write_bytes(command * 2_000_000)
        self.serve("appendonly yes\nkey-load-delay 30\nuser locker on >secret ~* &* +@all",
                   until="Server initialized")
        self.await_reply("LOADING", "PING")
        self.expect("LOADING", "^wait.*do not restart")
        self.expect("LOADING", "^wait.*do not restart", "redis://locker:secret@{}")

    def test_cannot_save(self) -> None:
        self.serve("save 3600 1")
        (self.directory / "dump.rdb").mkdir()
        ask(self.port, "BGSAVE")
        self.await_reply("MISCONF", "SET", "a", "b")
        self.expect("MISCONF", "^repair its persistence")
        ask(self.port, "ACL", "SETUSER", "locker", "on", ">secret", "~*", "&*", "+@all")
        self.expect("MISCONF", "^repair its persistence", "redis://locker:secret@{}")

    def findings_if_script_fails(self, text: bytes, error: str) -> str:
        """The script of doctor's that contains `text` fails with this error instead."""
        def edit(data: bytes) -> bytes:
            return data.replace(text, f"do return {{err='{error}'}} end".encode().ljust(len(text)))

        with front(lambda client: relay(client, self.port, edit=edit)) as port:
            return subprocess.run(
                [REDLOCK, "doctor", "--json", f"--node=127.0.0.1:{port}", "--connect-timeout=20s"],
                capture_output=True, text=True).stdout

    def test_is_not_taken_for_another_kind_if_its_state_changes_meanwhile(self) -> None:
        self.serve()
        probe = b"local is_ok, larger = pcall(math.max, '60000', 1)"
        shards = b"found = found + (redis.call('GET', key) and 1 or 0)"
        self.assertIn('"behaviour"', self.findings_if_script_fails(probe, "ERR odd"))
        self.assertIn('"sharded"', self.findings_if_script_fails(shards, "ERR odd"))
        self.assertNotIn('"sharded"', self.findings_if_script_fails(shards, "BUSY now"))
        for code in ("OOM", "MISCONF", "NOREPLICAS", "BUSY", "LOADING", "READONLY", "MASTERDOWN",
                     "CLUSTERDOWN", "TRYAGAIN", "MOVED"):
            found = self.findings_if_script_fails(probe, f"{code} now")
            self.assertIn(f"fails at what locks need: {code} now", found)
            self.assertNotIn('"behaviour"', found)

    def test_is_a_replica(self) -> None:
        self.serve("replicaof 127.0.0.1 1")
        self.expect("is a replica", "^likely causes: a wrong address")
        ask(self.port, "CONFIG", "SET", "replica-serve-stale-data", "no")
        self.expect("is a replica|MASTERDOWN", "likely causes: .*a wrong address")

    def test_lacks_a_command(self) -> None:
        self.serve('rename-command EVAL ""')
        self.expect("unknown command", "rename-command")

    def test_is_a_sentinel(self) -> None:
        self.serve("", "--sentinel", until="Sentinel ID")
        self.expect("is a Sentinel", r"redis\+sentinel://")
        self.expect("No such master", "master=", "redis+sentinel://{}?master=g")

    def test_is_neither_a_sentinel_nor_in_a_cluster(self) -> None:
        self.serve()
        self.expect("unknown command", "no Sentinel", "redis+sentinel://{}?master=g")
        self.expect("cluster support disabled", "redis://", "redis+cluster://{}?votes=3")


class Tls(Case):
    def serve_tls(self, checks_clients: str = "no", more: str = "") -> None:
        certify(self.directory / "crt")
        self.serve(f"{tls_only('crt')}tls-ca-cert-file crt\n"
                   f"tls-auth-clients {checks_clients}\n{more}")
        self.trust = ("--connect-timeout=20s", f"--tls-ca={self.directory}/crt")

    def test_is_only_in_the_uri(self) -> None:
        self.serve()
        self.expect("TLS|in time", "write redis,|without TLS", "rediss://{}",
                    "--connect-timeout=.2s")

    def test_has_a_certificate_that_does_not_fit(self) -> None:
        self.serve_tls()
        self.expect("certificate is refused", "--tls-ca", "rediss://{}")
        self.expect("expected 127.0.0.1", "--tls-name", "rediss://{}", *self.trust)

    def test_is_older_than_the_machine_allows(self) -> None:
        self.serve_tls(more="tls-protocols TLSv1.2")
        policy = self.directory / "openssl.cnf"
        self.enterContext(mock.patch.dict(os.environ, OPENSSL_CONF=str(policy)))
        sections = "openssl_conf=a\n[a]\nssl_conf=b\n[b]\nsystem_default=c\n[c]\n"
        policy.write_text(sections + "MinProtocol=TLSv1.3\n")
        self.expect("protocol version", ".", "rediss://{}", *self.trust, "--tls-name=db")
        policy.write_text(sections + "MinProtocol=TLSv1\nCipherString=DEFAULT@SECLEVEL=0\n")
        self.expect("expected 127.0.0.1", "--tls-name", "rediss://{}", *self.trust)
        self.serve_tls(more="tls-protocols TLSv1.1")
        self.expect("protocol", ".", "rediss://{}", *self.trust, "--tls-name=db")

    def test_has_a_file_that_never_finishes_reading(self) -> None:
        self.address = "localhost:1"
        os.mkfifo(pipe := self.directory / "pipe")
        uris = "rediss://{}", "rediss+sentinel://{}?master=g", "rediss+cluster://{}?votes=3"
        cases = [("not read in time", "slow file system", uri, f"--tls-ca={pipe}") for uri in uris]
        cases.append(("did not come in time", "password", uris[0], f"--password-file={pipe}"))
        with ThreadPoolExecutor(len(cases)) as pool:
            list(pool.map(lambda case: self.expect(*case), cases))

    def test_needs_a_client_certificate(self) -> None:
        self.serve_tls("yes")
        self.expect("client certificate|reset|pipe", "--tls-cert", "rediss://{}", *self.trust,
                    "--tls-name=db")


unittest.main()
