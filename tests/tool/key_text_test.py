#!/usr/bin/env python3
"""No option of the tool repeats a private key that it gets as text.

Usage: key_text_test.py REDLOCK, with openssl in PATH.
"""

import base64
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support.certificates import certify

REDLOCK = sys.argv.pop(1)
NODES = "--node=rediss+sentinel://127.0.0.1:1/g,rediss://127.0.0.1:2"


def generate(algorithm: str) -> str:
    return subprocess.check_output(["openssl", "genpkey", "-algorithm", *algorithm.split()],
                                   text=True, stderr=subprocess.DEVNULL)


def forms_of(pem: str) -> list[str]:
    """The ways in which variables and secret stores pass a key on."""
    body = pem.splitlines()[1:-1]
    return [pem, pem.strip(), pem.replace("\n", "\\n"), pem.replace("\n", " "), f'"{pem}"',
            pem.replace("\n", "\r\n"), "\n".join(body), "".join(body),
            base64.b64encode(pem.encode()).decode(), base64.b64decode("".join(body)).hex()]


def output_of(*words: str) -> str:
    done = subprocess.run([REDLOCK, *words], capture_output=True, text=True, timeout=60)
    return done.stdout + done.stderr


class AKey(unittest.TestCase):
    def setUp(self) -> None:
        certificate = Path(self.enterContext(tempfile.TemporaryDirectory()), "crt")
        key = certify(certificate)
        self.usual = [NODES, f"--tls-cert={certificate}", f"--tls-key={key}",
                      f"--sentinel-tls-cert={certificate}", f"--sentinel-tls-key={key}"]

    def assert_hidden(self, text: str, *words: str) -> str:
        said = output_of(*words)
        self.assertTrue(said)
        for run in re.findall("[A-Za-z0-9+/]{16}", text):
            self.assertNotIn(run.lower(), said.lower(), words)
        return said

    def test_is_hidden_in_each_form_and_each_option_for_a_file(self) -> None:
        options = re.findall(r"(--[\w-]+) FILE", output_of("help", "run"))
        self.assertGreaterEqual(len(options), 8)
        for algorithm in "ed25519", "ec -pkeyopt ec_paramgen_curve:P-256", "rsa":
            for text in forms_of(generate(algorithm)):
                said = self.assert_hidden(text, "run", *self.usual, "--tls-key", text, "job", "--",
                                          "true")
                self.assertIn("looks like a key instead of a path", said)
                self.assert_hidden(text, "nodes", "--node", text)
                self.assert_hidden(text, "nodes", *self.usual, "--tls-name", text)
        pem = generate("ed25519")
        for option in options:
            for command in "nodes", "doctor", "list":
                self.assert_hidden(pem, command, *self.usual, option, pem)

    def test_is_hidden_in_all_other_options(self) -> None:
        options = set(re.findall(r"(--[\w-]+) [A-Z]+  ", output_of("help", "run"))) - {"--resource"}
        self.assertLessEqual({"--ttl", "--tls-name", "--node", "--policy"}, options)
        pem = generate("ec -pkeyopt ec_paramgen_curve:P-384") + "="
        for option in options:
            for words in [option, pem], [f"{option}={pem}"]:
                self.assert_hidden(pem, "run", *self.usual, *words, "job", "--", "true")
        self.assert_hidden(pem, "run", *self.usual, "job", "--tls-key", *pem.split(), "--", "true")

    def test_is_not_seen_in_a_long_path(self) -> None:
        for path in (f"/var/lib/docker/volumes/{'3f9a' * 16}/_data/key",
                     "/Users/Build/Library/ApplicationSupport/Pay/Production/Secrets/ClientKey"):
            self.assertIn(path, output_of("nodes", *self.usual, "--tls-key", path))


unittest.main()
