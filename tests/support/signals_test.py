#!/usr/bin/env python3
"""The signal functions of Python and the shell refuse strangers. Only signal 0 is used."""

import os
import subprocess
import unittest
from pathlib import Path

from support.signals import own_parent_of, send_signal

FUNCTIONS = Path(__file__).resolve().parents[2] / "tools/signals.sh"


class Signals(unittest.TestCase):
    def setUp(self) -> None:
        script = "sh -c 'echo $$; exec cat'; true"
        shell = self.enterContext(subprocess.Popen(
            ["sh", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, process_group=0))
        self.child, self.grandchild = shell.pid, int(shell.stdout.readline())

    def expect_status(self, status: int, *call: object) -> None:
        for shell in "sh", "bash":
            done = subprocess.run([shell, "-c", '. "$0"; "$@"', FUNCTIONS, *map(str, call)],
                                  check=False, capture_output=True)
            self.assertEqual(done.returncode, status, done)

    def test_python_refuses_an_id_below_2(self) -> None:
        for group in False, True:
            send_signal(self.child, 0, group=group)
            for pid in 1, 0, -1, -self.child:
                self.assertRaises(ValueError, send_signal, pid, 0, group=group)

    def test_python_refuses_a_parent_that_it_has_not_started(self) -> None:
        self.assertEqual(own_parent_of(self.grandchild), self.child)
        for pid in self.child, os.getpid(), 1:
            self.assertRaises(ValueError, own_parent_of, pid)

    def test_the_shell_refuses_an_id_below_2_in_any_spelling(self) -> None:
        self.expect_status(0, "send_signal", 0, self.child, -self.child)
        for pid in 1, 0, -1, "-0", "01", "+1", " 1", "--1", "", "%1", 2**32 - 1:
            self.expect_status(64, "send_signal", 0, self.child, pid)

    def test_the_shell_refuses_a_process_that_is_no_descendant(self) -> None:
        self.expect_status(0, "signal_descendant", 0, self.grandchild, os.getpid())
        for pid in os.getpid(), os.getppid(), 1, 0, "":
            self.expect_status(64, "signal_descendant", 0, pid, os.getpid())

    def test_the_shell_skips_a_job_that_it_has_reaped(self) -> None:
        script = """. "$0"; kill() { echo "$4" >&3; }; exec 3>&2
            coproc cat; echo $!
            true & while [ -e /proc/$! ]; do :; done
            signal_jobs 0"""
        done = subprocess.run(["bash", "-c", script, FUNCTIONS], check=True, capture_output=True)
        self.assertEqual(done.stderr, done.stdout)


if __name__ == "__main__":
    unittest.main()
