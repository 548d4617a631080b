#!/usr/bin/env python3
"""server_assumptions_test.py REDLOCK SYNC_SHIM [TEST…]: what the safety rules assume of a server.

Every server must keep the assumptions of the restart guard. With each setting, it must also keep
those of durable=1, or else get no vote after a restart. The test uses the library's own scripts,
for every lock type. REDLOCK_TEST_SERVER names the server; the default is redis-server.
"""

import json
import os
import subprocess
import sys
import time
import unittest

from crashing_server import Connection, Server, uri_of
from recorded_locks import record_locks
from support.live import wait_until

if len(sys.argv) < 3:
    sys.exit(__doc__)
REDLOCK, SHIM = map(os.path.abspath, sys.argv[1:3])
NO_QUORUM, HELD_BY_OTHER = 69, 75


class AServer(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        with Server("", SHIM) as server:
            server.start()
            cls.scripts, cls.locks = record_locks(REDLOCK, server)

    def start(self):
        self.client = self.server.start()
        for text in self.scripts:
            if "redlock db" not in text:  # Without a stamp, the trace would show a flush.
                self.client.ask("SCRIPT", "LOAD", text)

    def run_all(self, verb, prefix, **ttl):
        for lock in self.locks:
            self.client.ask(*lock.call(verb, prefix, **ttl))

    def held(self, prefix):
        """How many of the locks with this prefix last for another minute."""
        return sum(self.client.ask("PTTL", lock.key(prefix)) > 60_000 for lock in self.locks)

    def contents(self):
        def value_of(key):
            if self.client.ask("TYPE", key) != "hash":
                return self.client.ask("GET", key)
            return sorted(self.client.ask("HGETALL", key))

        return {key: value_of(key) for key in self.client.ask("KEYS", "redlock*")}

    def tool(self, command, *arguments):
        return subprocess.run(
            [REDLOCK, command, "--node", uri_of(self.server.port), "--node-timeout=20s",
             "--connect-timeout=20s", *arguments], capture_output=True, text=True)

    # ---- The assumptions of the restart guard ----

    def check_that_a_ttl_starts_after_the_request(self):
        """The server is busy when the request is sent, so a time that it has cached is too old."""
        other = Connection(self.server)
        for lock in self.locks:
            other.send("EVAL", "for i = 1, 2e6 do end", "0")
            time.sleep(0.005)
            sent = time.time()
            self.client.ask(*lock.call("acquire", "timed", ttl_ms=600_000))
            expiry = self.client.ask("PTTL", lock.key("timed")) / 1000 + time.time()
            self.assertGreaterEqual(expiry, sent + 600 - 0.002, lock.name)  # as `drift` allows
            other.read()

    def check_that_a_crash_closes_connections(self):
        self.server.crash()
        self.assertRaises(ConnectionError, self.client.read)

    def check_that_a_restart_shows(self, old_run_id):
        started = time.time()
        self.start()
        self.assertNotEqual(self.client.info("run_id"), old_run_id)
        self.assertLessEqual(int(self.client.info("uptime_in_seconds")), time.time() - started + 1)

    # ---- The assumptions of durable=1 ----

    def replies_follow_the_sync(self, prefix):
        """Each script arrives during the sync of another write, and so needs a sync of its own."""
        other, synced = Connection(self.server), self.server.directory / "synced"
        synced.touch()
        is_kept = True
        for lock in self.locks:
            other.send("INCR", "visits")
            time.sleep(0.01)
            self.client.ask(*lock.call("acquire", prefix))
            length = synced.stat().st_size
            is_kept &= lock.key(prefix).encode() in self.server.aof().read_bytes()[:length]
            other.read()
        synced.unlink()
        return is_kept

    def renew_after_a_rewrite(self):
        """The rewritten AOF gets keys that have expired by the restart, and then their renewal."""
        def is_renewed():
            self.run_all("release", "renewed")
            self.run_all("acquire", "renewed", ttl_ms=400)
            self.client.ask("BGREWRITEAOF")
            self.run_all("renew", "renewed")
            wait_until(lambda: self.client.info("aof_rewrite_in_progress") == "0", "it is done")
            return self.held("renewed") == len(self.locks)

        wait_until(is_renewed, "the renewals come in time")
        time.sleep(0.4)

    def start_a_long_rewrite(self):
        """Redis 6.2 cannot delay a rewrite to plain commands, so that one is awaited instead."""
        can_last = (self.client.ask("CONFIG", "GET", "aof-use-rdb-preamble")[1] == "yes"
                    or not self.client.info("redis_version").startswith("6."))
        self.client.ask("CONFIG", "SET", "rdb-key-save-delay", "10000000" if can_last else "0")
        self.client.ask("BGREWRITEAOF")
        if not can_last:
            wait_until(lambda: self.client.info("aof_rewrite_in_progress") == "0", "it is done")

    def write_a_script_to_tear(self):
        """Returns a length of the AOF that ends within the second write of a fenced acquire."""
        (fenced,) = (lock for lock in self.locks if lock.name == "fenced")
        self.client.ask(*fenced.call("acquire", "torn"))
        aof, counter = self.server.aof(), f"redlock-fence:{fenced.key('torn')}".encode()
        wait_until(lambda: counter in aof.read_bytes(), "the script is in the AOF")
        return aof.read_bytes().index(counter)

    def broken_assumptions(self):
        """Crashes the server during a rewrite and in the middle of a write, and restarts it."""
        self.check_that_a_ttl_starts_after_the_request()
        self.run_all("acquire", "released")
        self.renew_after_a_rewrite()
        self.run_all("release", "released")
        kept = {"a reply follows the sync": self.replies_follow_the_sync("synced")}
        self.start_a_long_rewrite()
        kept["it does so during a rewrite"] = self.replies_follow_the_sync("rewritten")

        def state():
            return [self.held(p) for p in ("timed", "renewed", "synced", "rewritten", "released")]

        all_held = [len(self.locks)] * 4 + [0]
        self.assertEqual(state(), all_held)
        contents, run_id = self.contents(), self.client.info("run_id")
        length = self.write_a_script_to_tear()
        self.check_that_a_crash_closes_connections()
        os.truncate(self.server.aof(), length)
        self.check_that_a_restart_shows(run_id)
        kept["a torn script is dropped whole"] = not self.client.ask("KEYS", "*torn*")
        kept["confirmed writes survive"] = (state(), self.contents()) == (all_held, contents)
        return [name for name, is_kept in kept.items() if not is_kept]

    def check(self, setting, *, must_vote=False):
        """Returns the broken assumptions."""
        self.server = self.enterContext(Server(setting, SHIM))
        self.start()
        broken = self.broken_assumptions()
        acquire = self.tool("acquire", "free")
        votes = acquire.returncode == 0
        print("votes" if votes else "guarded", *broken, sep="; not: ", end=" ... ", file=sys.stderr)
        findings = json.loads(self.tool("doctor", "--json").stdout)
        self.assertEqual(any(f["finding"] == "restart" for f in findings), not votes, findings)
        if votes:
            self.assertEqual(broken, [])
            for lock in self.locks:
                rival = self.tool("acquire", lock.resource("synced"))
                self.assertEqual(rival.returncode, HELD_BY_OTHER, rival.stderr)
        else:
            self.assertFalse(must_vote, acquire.stderr)
            self.assertEqual(acquire.returncode, NO_QUORUM)
            self.assertIn("durable=1 is disregarded", acquire.stderr)
        return broken

    def test_with_plain_settings(self):
        self.check("", must_vote=True)

    def test_with_an_aof_of_commands(self):
        self.check("aof-use-rdb-preamble no", must_vote=True)

    def test_with_a_default_user_that_may_replay(self):
        self.check("user default off ~* +@all", must_vote=True)

    def test_with_a_default_user_without_rights(self):
        self.check("user default off")

    def test_with_a_default_user_for_other_keys(self):
        self.check("user default on nopass ~cache:* +@all")

    def test_with_io_threads(self):
        self.check("io-threads 2")

    def test_with_no_sync(self):
        self.assertIn("a reply follows the sync", self.check("appendfsync no"))

    def test_with_no_sync_during_a_rewrite(self):
        self.assertIn("it does so during a rewrite", self.check("no-appendfsync-on-rewrite yes"))


unittest.main(argv=[sys.argv[0], "--verbose", *sys.argv[3:]])
