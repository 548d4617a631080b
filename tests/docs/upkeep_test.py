#!/usr/bin/env python3
"""upkeep_test.py BIN [TEST…]: runs the manual's later maintenance of the production set-up.

BIN has redlock. A lease must survive each test.
"""

import re
import shlex
import ssl
import sys
import time
import unittest
from pathlib import Path

from production_site import STEPS, Master, Site
from support.live import wait_until
from support.manual import blocks_of

if len(sys.argv) < 2:
    sys.exit(__doc__)
Site.programs = Path(sys.argv[1]).resolve()
PAGE = blocks_of("procedures.md")
(FUNCTIONS,) = PAGE["Maintain the production set-up"]
ISSUE = STEPS[2][1]
LOAD = FUNCTIONS + "".join(PAGE["Renew the certificates"])
ADD, UPDATE, REVOKE = (FUNCTIONS + block for block in PAGE["Rotate a password"])
CRON_JOB = STEPS[6][1].split(maxsplit=5)[5].replace("/usr/local/bin/report", "echo ran")
DAY = 86_400


class Upkeep(Site):
    def setUp(self) -> None:
        for file in "held", "finish":
            (self.work / file).unlink(missing_ok=True)
        self.holder = self.run_under_lock("--fence job", "held",
                                          "until [ -e finish ]; do sleep 0.1; done")
        wait_until((self.work / "held").exists, "the holder has its lock")

    def tearDown(self) -> None:
        def expiries() -> list[str]:
            return [self.ask(m, "admin", "PEXPIRETIME", "redlock:job") for m in self.masters]

        before = expiries()
        wait_until(lambda: all(int(a) > int(b) for a, b in zip(expiries(), before, strict=True)),
                   "the lease is renewed on all masters")
        rival = "redlock run --node-timeout 2s job -- true 2>/dev/null || echo $?"
        self.assertEqual(self.sh(self.as_user("locker", rival)), "75\n")
        (self.work / "finish").touch()
        self.assertEqual(self.holder.wait(100), 0)
        for master in self.masters:
            self.assertEqual((master.home / "restarts").read_text(), "chrony\nredis-server\n")

    def files(self, *patterns: str) -> dict[Path, bytes]:
        return {file: file.read_bytes() for pattern in patterns for file in self.root.glob(pattern)
                if file.is_file()}

    def logins(self, user: str, password: str) -> int:
        """Counts the masters that accept this password. A restart must not change that."""
        for master in self.masters:
            self.assertEqual(self.ask(master, "admin", "ACL", "LIST"),
                             (master.etc / "users.acl").read_text())
        return [self.ask(m, None, "AUTH", user, password) for m in self.masters].count("OK\n")

    def fail_halfway(self, script: str) -> None:
        (fault := self.masters[1].home / "unreachable").touch()
        self.sh(script, succeeds=False)
        fault.unlink()

    def renew(self) -> None:
        self.sh(ISSUE)
        self.fail_halfway(LOAD)
        self.sh(LOAD * 2)
        for master in self.masters:
            self.assertEqual(ssl.get_server_certificate(("127.0.0.1", master.port)),
                             (self.work / master.name / "tls.crt").read_text())

    def as_operator(self, master: Master, script: str) -> str:
        """Splits a URI of admin.env into SERVER and the login. In production it has no port, which
        matters to redis-cli, so an option supplies the port instead."""
        nodes = self.sh(self.as_user("admin", 'echo "$REDLOCK_NODES"')).strip().split(",")
        uri = nodes[self.masters.index(master)].replace(f":{master.port}?", "?")
        script = script.replace("redis-cli ", f"redis-cli -p {master.port} ")
        scheme, user, password, rest = re.fullmatch(r"(\w+://)(\w+):(.*)@(.*)", uri).groups()
        variables = f"SERVER={scheme}{rest}", f"ADMIN={user}", f"REDISCLI_AUTH={password}"
        return self.sh(shlex.join(["env", *variables, "timeout", "100", "sh", "-ec", script]))

    def test_a_revoked_password_stays_refused_through_renewals_and_repeated_steps(self) -> None:
        old = {user: self.password_of(user) for user in ("locker", "admin")}
        client = self.root / "redlock.env"
        client.write_text(own := client.read_text().replace("=1h", "=2h") + "OTHER=a:b@c\n")
        for user, password in old.items():
            add, revoke = (f"user={user}\n{block}" for block in (ADD, REVOKE))
            self.fail_halfway(add)
            self.assertIn("Step 1 has not finished", self.sh(revoke, succeeds=False))
            self.sh(add * 2)
            self.assertEqual([self.logins(user, p) for p in (password, self.password_of(user))],
                             [3, 3])
            if user == "locker":
                self.sh(UPDATE)
            self.fail_halfway(revoke)
            self.sh(revoke)
            self.sh(revoke, succeeds=False)
        self.assertEqual(client.read_text(), own.replace(old["locker"], self.password_of("locker")))
        self.renew()

        kept = "redis-*/etc/**/*", "*.env", "locks/*.env", "locks/users.acl", "locks/ca.key"
        before = self.files(*kept)
        self.copy_files()
        self.set_up_masters()
        self.set_up_client()
        for block in ADD, REVOKE:
            self.sh(block, succeeds=False)
            self.sh(f"user=misspelt\n{block}", succeeds=False)
        self.assertEqual(self.files(*kept), before)
        self.assertEqual(self.files("redis-*/tls.key"), {})
        self.assertEqual(before[self.work / "users.acl"], before[self.masters[0].etc / "users.acl"])
        for user, password in old.items():
            self.assertEqual([self.logins(user, p) for p in (password, self.password_of(user))],
                             [0, 3])

    def test_certificates_are_renewed_after_they_have_expired(self) -> None:
        for master in self.masters:
            file = master.etc / "tls.crt"
            file.write_text(self.sh(
                f"openssl req -new -subj /CN=old -key {master.etc}/tls.key "
                "-addext subjectAltName=DNS:localhost | openssl x509 -req -copy_extensions copy "
                "-CA redlock-ca.crt -CAkey ca.key -days 0 2>/dev/null"))
            self.ask(master, "admin", "CONFIG", "SET", "tls-cert-file", str(file))
        check = self.as_user("locker", "redlock nodes --json 2>/dev/null || true")
        wait_until(lambda: self.sh(check).count("expired") >= 3, "all certificates have expired")
        self.renew()

    def test_the_ca_is_replaced_under_a_running_client(self) -> None:
        set_aside, trust_both, check, remove_old = PAGE["Replace the CA"]
        old = (self.work / "redlock-ca.crt").read_text()
        self.sh((set_aside + ISSUE) * 2)
        installed = self.files("redis-*/etc/redis/*")
        self.sh(LOAD, succeeds=False)  # No client trusts the new CA yet.
        self.assertEqual(self.files("redis-*/etc/redis/*"), installed)
        self.sh(trust_both * 2 + self.as_user("locker", "redlock nodes --require all --wait 1m"))
        self.fail_halfway(LOAD)
        self.sh(check, succeeds=False)
        self.renew()
        self.sh(check + remove_old * 2)
        self.assertNotIn(old, (self.root / "trusted").read_text())
        for master in self.masters:
            self.ask(master, "admin", "CLIENT", "KILL", "USER", "locker")
            wait_until(lambda m=master: "user=locker" in self.ask(m, "admin", "CLIENT", "LIST"),
                       "the holder has reconnected")

    def test_a_missing_secret_is_not_replaced_by_one_that_nobody_knows(self) -> None:
        for file, content in self.files("locks/ca.key", "locks/watcher.env").items():
            file.unlink()
            self.addCleanup(file.write_bytes, content)
        kept = "redis-*/etc/redis/*", "locks/*"
        before = self.files(*kept)
        self.sh("".join(STEPS[2]) + LOAD, succeeds=False)
        self.assertEqual(self.files(*kept), before)

    def test_the_ca_certifies_only_the_masters_names(self) -> None:
        for name in "DNS:localhost", "DNS:other.test", "IP:127.0.0.1", "IP:::1":
            said = self.sh(
                "openssl req -x509 -noenc -newkey ed25519 -keyout /dev/null -subj /CN=other -CA "
                f"redlock-ca.crt -CAkey ca.key -addext subjectAltName={name} "
                "-addext basicConstraints=CA:FALSE | openssl verify -x509_strict || true")
            self.assertIn("OK" if name == "DNS:localhost" else "subtree violation", said)

    def test_the_certificates_expire_a_month_apart(self) -> None:
        ends = [self.sh(f"openssl x509 -noout -enddate -in {m.etc}/tls.crt") for m in self.masters]
        left = [ssl.cert_time_to_seconds(end.strip().split("=")[1]) - time.time() for end in ends]
        self.assertEqual([round(seconds / DAY) for seconds in left], [730, 760, 790])

    def test_the_cron_job_finds_the_masters_and_runs_once(self) -> None:
        self.assertEqual([self.sh(CRON_JOB), self.sh(CRON_JOB)], ["ran\n", ""])
        self.assertEqual((self.root / "redlock.env").stat().st_mode & 0o777, 0o640)

    def test_the_cron_job_runs_with_a_second_parameter_in_its_uris(self) -> None:
        client = self.root / "redlock.env"
        self.addCleanup(client.write_text, before := client.read_text())
        after, uris = re.subn(r"\?fence_retention=\w+", r"\g<0>&ttl_limit=60s", before)
        self.assertEqual(uris, 3)
        client.write_text(after)
        self.assertEqual(self.sh(CRON_JOB.replace("nightly/", "weekly/")), "ran\n")

    def test_a_password_is_rotated_in_files_with_and_without_quotes(self) -> None:
        files = self.work / "locker.env", self.root / "redlock.env"
        shipped = re.search("(?m)^REDLOCK_NODES=('?)", files[0].read_text())[1]
        for quote in "", "'", shipped:  # The other tests need the shipped form.
            for file in files:
                file.write_text(re.sub(r"(?m)^(REDLOCK_NODES=)'?(.*?)'?$", rf"\1{quote}\2{quote}",
                                       file.read_text()))
            before, old = [file.read_text() for file in files], self.password_of("locker")
            self.sh(f"user=locker\n{ADD}{UPDATE}{REVOKE}")
            new = self.password_of("locker")
            self.assertEqual([self.logins("locker", p) for p in (old, new)], [0, 3])
            self.assertEqual([file.read_text() for file in files],
                             [text.replace(old, new) for text in before])

    def test_step_2_stops_at_a_master_that_it_cannot_reach(self) -> None:
        before = self.files("redis-3/*")
        self.fail_halfway(ISSUE)
        self.assertEqual(self.files("redis-3/*"), before)

    def test_a_replacement_master_votes_and_has_the_current_passwords(self) -> None:
        master, revoked = self.masters[0], self.password_of("watcher")
        self.sh(f"user=watcher\n{ADD}{REVOKE}")
        others = self.files("redis-[23]/*", "redis-[23]/etc/**/*")
        master.install_debian()
        self.sh(ISSUE.replace("redis-1 redis-2 redis-3", master.name))
        self.set_up_machine(master)
        master.start()
        self.sh("".join(PAGE["Replace a master"]))
        self.assertIn("\nredlock_voters 3\n",
                      self.sh(self.as_user("locker", "redlock nodes --prometheus")))
        self.assertEqual(self.files("redis-[23]/*", "redis-[23]/etc/**/*"), others)
        self.assertIn("WRONGPASS", self.ask(master, None, "AUTH", "watcher", revoked))
        self.assertEqual(self.ask(master, "watcher", "PING"), "PONG\n")

    def test_the_loops_of_other_procedures_take_a_uri_of_admin_env(self) -> None:
        master = self.masters[0]
        (await_clock,) = PAGE["Recover from a fence that is ahead"]
        self.as_operator(master, f"FENCE={(self.work / 'held').read_text()}{await_clock}")
        self.addCleanup(self.ask, master, "admin", "CONFIG", "SET", "appendonly", "no")
        self.ask(master, "admin", "CONFIG", "SET", "appendonly", "yes")
        self.as_operator(master, PAGE["Declare a node durable"][0])

    def test_masters_that_are_full_of_counters_are_recovered(self) -> None:
        raise_limit, shorten = blocks_of("runbook.md")["Memory is nearly full"]
        fill = """local now = redis.call('TIME')[1]
            local function put(name, time)
              redis.call('SET', 'redlock-fence:redlock:' .. name, time .. '000000', 'EX', 600000)
            end
            for i = 1, 100000 do put('order "' .. i, now - 1) end
            put('ahead', now + 9000) put('long', now - 1)
            redis.call('SET', 'redlock:long', 'holder', 'EX', 9000)"""
        lock = self.as_user("locker", "redlock run --node-timeout 2s other -- true")
        for master in self.masters:
            self.assertIn(str(512 << 20), self.ask(master, "admin", "CONFIG", "GET", "maxmemory"))
            self.ask(master, "admin", "EVAL", fill, "0")
            self.ask(master, "admin", "CONFIG", "SET", "maxmemory", "8mb")
        self.assertIn("OOM", self.sh(lock, succeeds=False))
        long_lived = """local names = {}
            for _, key in ipairs(redis.call('KEYS', 'redlock-fence:*')) do
              if redis.call('TTL', key) > 3700 then names[#names + 1] = key:sub(23) end
            end
            return names"""
        for master in self.masters:
            self.as_operator(master, raise_limit + shorten)
            self.assertCountEqual(self.ask(master, "admin", "EVAL", long_lived, "0").split(),
                                  ["ahead", "long"])
        self.sh(lock)


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[2:]])
