#!/usr/bin/env python3
"""Checks the pitfalls and the exit codes of docs/cli.md. Needs the masters of `redlock sandbox`."""

import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.manual import DOCS, PATIENCE, Server, page

PAGE = page("cli.md")
SERVERS = Server.all_in(Path(os.environ["REDLOCK_SANDBOX"]))
PATIENT_RUN = "redlock run --node-timeout 30s --connect-timeout 30s --ttl 1m"


def wrong_and_right(word: str) -> tuple[str, str]:
    """The two commands of the page's pitfall that has this word."""
    pairs = re.findall(r"```sh\n# Wrong.*\n(.*)\n# Right.*\n(.*)\n```", PAGE)
    (pair,) = (pair for pair in pairs if word in pair[0])
    return pair


class TheTool(unittest.TestCase):
    def setUp(self) -> None:
        self.programs = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("kubectl", "migrate", "report", "publish"):
            (self.programs / name).write_text(f'#!/bin/sh\necho {name} "$@"\n', encoding="utf-8")
            (self.programs / name).chmod(0o755)

    def sh(self, script: str) -> str:
        """Returns all output of a script that must succeed. Its locks outlast a stalled machine."""
        return subprocess.check_output(
            ["sh", "-c", script.replace("redlock run", PATIENT_RUN)], stderr=subprocess.STDOUT,
            env=os.environ | {"PATH": f"{self.programs}:{os.environ['PATH']}"},
            stdin=subprocess.DEVNULL, text=True, timeout=PATIENCE)

    def test_the_table_has_the_exit_codes_of_the_man_page(self) -> None:
        man = (DOCS.parent / "tools/redlock/redlock.1").read_text(encoding="utf-8")
        section = man.split(".SH EXIT STATUS")[1].split(".SH")[0]
        codes = re.findall(r"^\.TP\n(\d+)", section, re.M)
        self.assertIn("75", codes)
        self.assertEqual(re.findall(r"^\| (\d+)", PAGE, re.M), codes)

    def test_further_names_need_an_option_so_a_forgotten_separator_runs_nothing(self) -> None:
        (several,) = re.findall(r"(?m)^    (redlock run .*--resource.* --) ", PAGE)
        self.assertEqual(self.sh(f"{several} report"), "report\n")
        self.assertRegex(self.sh("redlock run job kubectl exec db -- migrate || echo $?"),
                         r"\Aredlock: put -- .*\n.*\n64\n\Z")

    def test_a_skipped_job_lets_the_shell_go_on_unless_both_commands_are_inside(self) -> None:
        wrong, right = wrong_and_right("publish")
        self.assertEqual(self.sh(right), "report\npublish\n")
        self.sh("redlock run --once-per 10m nightly/report -- true")
        self.assertRegex(self.sh(wrong), r"\A.*held by.*\npublish\n\Z")
        self.assertRegex(self.sh(right), r"\A.*held by.*\n\Z")

    def test_each_row_for_flock_runs_its_command_and_a_flag_of_flock_names_ours(self) -> None:
        rows = re.findall(r"(?m)^\| `flock (.*?)`.* \| `(redlock .*)` \|", PAGE)
        self.assertEqual(len(rows), 5)
        for theirs, ours in rows:
            expected = "report\n" * theirs.count("cmd")
            self.assertEqual(self.sh(ours.replace("cmd", "report")), expected)
        for words, advice in (("-n job report", "only with --wait"), ("-xn job report", "--shared"),
                              ("-w 10 job -- report", "--wait 10s"), ("-w10 job report", "--wait"),
                              ("--timeout=5 job report", "--wait"), ("-s job report", "--shared"),
                              ("job -c report", "-- sh -c"), ("--nonblock job report", "--wait")):
            self.assertRegex(self.sh(f"redlock run {words} || echo $?"),
                             rf"\Aredlock: unknown option .*flock.*{advice}.*\n.*\n64\n\Z")

    def test_quiet_hides_the_warnings_about_nodes_but_no_loss(self) -> None:
        unguarded = os.environ["REDLOCK_NODES"].replace("durable=1", "restart_guard=0")
        run = f"REDLOCK_NODES='{unguarded}' redlock run"
        self.assertIn("restart_guard", self.sh(f"{run} loud -- sleep 1"))
        self.assertEqual(self.sh(f"{run} --quiet silent -- sleep 1"), "")
        delete = "; ".join(f"redis-cli -p {s.port} DEL redlock:lost >/dev/null" for s in SERVERS)
        for flags in ("", "--once-per 10m"):
            job = f"sh -c 'sleep 1; {delete}'"
            said = self.sh(f"redlock run --quiet {flags} lost -- {job} || echo $?")
            self.assertRegex(said, r"\Aredlock: lost the lock on lost.*missing.*\n74\n\Z")


if __name__ == "__main__":
    unittest.main()
