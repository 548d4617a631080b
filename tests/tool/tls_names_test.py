#!/usr/bin/env python3
"""Which server names fit which certificates. The verdicts must not depend on OpenSSL's version, so
tests/packages/toolchains runs this too.

Usage: tls_names_test.py REDLOCK [unittest arguments], with redis-server and openssl in PATH.
"""

import os
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Sequence
from pathlib import Path

from support.certificates import certify
from support.launcher import run_server, tls_only

REDLOCK = str(Path(sys.argv.pop(1)).resolve())
PATIENCE = 60  # seconds; only a failing test waits so long
MISCONFIGURED = 78

# OpenSSL 4 does not take these for host names. The last is also too long for SNI.
ODD_NAMES = (
    "*.example.com", "redis server", "a", "db-.example.com", "-db.example.com", "a..example.com",
    "db:6379", "db/0", "x" * 64 + ".example.com", "x." * 150 + "example.com",
)


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = 0

    def certify(self, subject: str, alternatives: Sequence[str] = ()) -> str:
        """Returns the file of a self-signed certificate. Its key is in FILE.key."""
        file = Path(tempfile.mkdtemp(dir=self.directory), "certificate")
        certify(file, subject, alternatives)
        return str(file)

    def serve(self, subject: str, alternatives: Sequence[str] = ()) -> str:
        """Starts the server that acquire() uses from now on, and returns its certificate."""
        certificate = self.certify(subject, alternatives)
        self.port, _ = self.enterContext(run_server(tls_only(certificate)))
        return certificate

    def acquire(self, *options: str, **variables: str) -> subprocess.CompletedProcess[str]:
        node = f"rediss://127.0.0.1:{self.port}"
        return subprocess.run(
            [REDLOCK, "acquire", "--no-restart-guard", f"--wait={PATIENCE}s", "--node", node,
             *options, os.urandom(8).hex()],
            env=os.environ | variables, capture_output=True, text=True, check=False,
        )

    def expect(self, trusted: str, names: Sequence[str], refusal: str = "") -> None:
        for name in names:
            with self.subTest(name):
                done = self.acquire(f"--tls-ca={trusted}", f"--tls-name={name}")
                self.assertEqual(done.returncode, MISCONFIGURED if refusal else 0, done.stderr)
                self.assertIn(refusal, done.stderr)


class AServerName(Case):
    def test_fits_an_equal_alternative_name(self) -> None:
        names = ["db.example.org", "my_db", *ODD_NAMES]
        # The wildcard would cover some of the others.
        for some in [names[2]], names[:2] + names[3:]:
            self.expect(self.serve("/CN=other", [f"DNS:{name}" for name in some]), some)

    def test_fits_an_equal_common_name(self) -> None:
        for name in "db.example.com", "*.example.com", "Redis Server", "a", "Zürich":
            trusted = self.serve(f"/CN={name}")
            self.expect(trusted, [name])
            self.expect(trusted, ["b", "Other Server", "*.example.org"], "mismatch")

    def test_fits_any_common_name_unless_there_is_a_dns_name(self) -> None:
        names = ["db.example.com", "Redis Server", "a"]
        subject = "".join(f"/CN={name}" for name in names) + "/CN=last"
        self.expect(self.serve(subject), names)
        self.expect(self.serve(subject, ["IP:192.0.2.1"]), names)
        self.expect(self.serve(subject, ["DNS:other"]), names, "mismatch")

    def test_fits_a_wildcard_with_one_label(self) -> None:
        trusted = self.serve("/CN=other", ["DNS:*.example.com", "DNS:d*.example.org", "DNS:*.test"])
        self.expect(trusted, ["a.example.com", "my_db.example.com", "db-.example.com"])
        others = ["example.com", "a.b.example.com", "*.*.example.com", "db.example.org", "a.test"]
        self.expect(trusted, others, "mismatch")

    def test_with_a_leading_dot_fits_subdomains(self) -> None:
        trusted = self.serve("/CN=other", ["DNS:db.eu.example.com"])
        self.expect(trusted, [".example.com", ".eu.example.com"])
        self.expect(trusted, [".example.org", ".db.eu.example.com"], "mismatch")

    def test_that_is_an_address_fits_only_that_address(self) -> None:
        alternatives = ["IP:192.0.2.1", "IP:2001:db8:1:2:3:4:5:0", "DNS:*.0.2.2"]
        trusted = self.serve("/CN=other", alternatives)
        self.expect(trusted, ["192.0.2.1", "2001:db8:1:2:3:4:5::", "[2001:DB8:1:2:3:4:0.5.0.0]"])
        self.expect(trusted, ["192.0.2.2", "::ffff:192.0.2.1", "::", "192.0.2.1.a"], "mismatch")

    def test_is_no_pattern_and_never_turns_the_check_off(self) -> None:
        trusted = self.serve("/CN=db.example.com", ["DNS:db.example.com", "IP:127.0.0.1"])
        self.expect(trusted, [*ODD_NAMES, "*", ".", "..", " ", "[]", "Zürich"], "mismatch")

    def test_does_not_make_up_for_an_unknown_issuer(self) -> None:
        alternatives = [f"DNS:{name}" for name in ODD_NAMES]
        self.serve("/CN=other", alternatives)
        self.expect(self.certify("/CN=other", alternatives), ODD_NAMES, "certificate is refused")


class AnOpenSslWithoutCiphers(Case):
    def test_is_named_as_the_cause(self) -> None:
        if subprocess.check_output(["openssl", "version"]).startswith(b"OpenSSL 1."):
            self.skipTest("this OpenSSL has no providers")
        trusted = self.serve("/CN=127.0.0.1")
        settings = self.directory / "openssl.cnf"
        settings.write_text(
            "openssl_conf = all\n[all]\nproviders = list\n[list]\nnull = on\n[on]\nactivate = 1\n"
        )
        deadline = time.monotonic() + PATIENCE
        while True:  # under load, an attempt may time out before OpenSSL is asked
            done = self.acquire(f"--tls-ca={trusted}", "--wait=0s", OPENSSL_CONF=str(settings))
            if "TLS: " in done.stderr or done.returncode <= 0 or time.monotonic() > deadline:
                break
        self.assertRegex(done.stderr, "TLS: OpenSSL cannot be set up: [a-z]")


if __name__ == "__main__":
    unittest.main()
