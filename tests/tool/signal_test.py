#!/usr/bin/env python3
"""How signals and the terminal reach the job of `redlock run`, and the script around it.

Usage: redlock sandbox -- signal_test.py [unittest arguments]
"""

import contextlib
import ctypes
import os
import pty
import shlex
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import termios
import time
import unittest
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from support.signals import own_parent_of, send_signal

T = TypeVar("T")
LIBC = ctypes.CDLL(None, use_errno=True)  # Not every build of Python has the calls for a pidfd.
SIGNALS = shlex.quote(str(Path(__file__).resolve().parents[2] / "tools/signals.sh"))

# Logs the signals that it gets. It reads them in order of their numbers, so SIGRTMAX comes after
# all that were sent before it.
RECORDER = """
import os, signal
everything = signal.valid_signals()
signal.pthread_sigmask(signal.SIG_BLOCK, everything)
with open('log', 'a', buffering=1) as log:
    with open('ready', 'w') as ready: print(os.getpid(), file=ready)
    while True: print(int(signal.sigwait(everything)), file=log)
"""
RECORD = [sys.executable, "-ISc", RECORDER]
NAMES = "HUP INT QUIT TERM USR1 USR2 WINCH ALRM CONT TSTP TTIN TTOU ABRT PWR URG RTMIN"
STEERING = [signal.Signals[f"SIG{name}"] for name in NAMES.split()]
IDLE = "echo $$ >ready; exec sleep 100"
ASK = "head -n 1 /dev/tty >got"
# With its output redirected, redlock lends the terminal only on demand.
REDIRECTED = ["sh", "-c", 'exec "$@" >/dev/null', "sh"]
# Like a user's shell, it gives the command a process group that can be stopped.
JOB_CONTROL = ["sh", "-mc", 'trap : INT; "$@"; echo $? >status; exec sleep 100', "sh"]
CTRL_C, CTRL_BACKSLASH, CTRL_Z = b"\x03", b"\x1c", b"\x1a"


def await_true(condition: Callable[[], T]) -> T:
    deadline = time.monotonic() + 30
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise AssertionError("waited in vain")
        time.sleep(0.005)
    return value


def await_end(child: int) -> tuple[int, int]:
    status = await_true(lambda: os.waitid(os.P_PID, child, os.WEXITED | os.WNOHANG))
    return status.si_code, status.si_status


def numbers_in(name: str) -> list[int]:
    path = Path(name)
    return [int(line) for line in path.read_text().split()] if path.exists() else []


def patience_for(options: tuple[str, ...]) -> str:
    return "--wait-for-quorum=30s" if "--once-per=1h" in options else "--wait=30s"


def status_field(pid: int, name: str) -> str:
    lines = Path(f"/proc/{pid}/status").read_text().splitlines()
    return dict(line.split(":", 1) for line in lines)[name].split()[0]


def signal_watchdog(name: str) -> str:
    """Returns the commands with which a job's shell signals its parent."""
    return f". {SIGNALS}; signal_descendant {name} $PPID {os.getpid()}; "


def has_pending(pid: int) -> bool:
    return int(status_field(pid, "ShdPnd"), 16) != 0


def is_idle() -> bool:
    """Whether the ready process has become sleep(1). A shell can lose a signal just before exec."""
    return [status_field(pid, "Name") for pid in numbers_in("ready")] == ["sleep"]


def is_gone(pid: int) -> bool:
    return not Path(f"/proc/{pid}").exists()


def open_pidfd(pid: int) -> int:
    handle: int = LIBC.pidfd_open(pid, 0)
    if handle < 0:
        raise OSError(ctypes.get_errno(), f"pidfd_open({pid})")
    return handle


class Case(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        os.chdir(directory.name)
        self.resource = Path(directory.name).name

    def run_line(self, *options: str) -> list[str]:
        return ["redlock", "run", patience_for(options), "--kill-after=1m", *options, self.resource,
                "--"]

    def spawn(self, line: list[str]) -> subprocess.Popen[bytes]:
        """Starts a session without a terminal."""
        process = subprocess.Popen(["env", "--default-signal", *line], start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start(self, line: list[str]) -> tuple[subprocess.Popen[bytes], int]:
        """Returns the process, and the id of CMD once that is ready."""
        process = self.spawn(line)
        command = await_true(lambda: numbers_in("ready"))[0]
        handle = open_pidfd(command)
        self.addCleanup(self.kill, handle)
        return process, command

    @staticmethod
    def kill(handle: int) -> None:
        LIBC.pidfd_send_signal(handle, signal.SIGKILL, None, 0)  # The process may have ended.
        os.close(handle)

    def spawn_on_terminal(self, line: list[str]) -> tuple[int, int]:
        """Returns the id of a session's leader, and its terminal, which has one line of input."""
        leader, terminal = pty.fork()
        if leader == 0:
            os.execvp("env", ["env", "--default-signal", *line])
        self.addCleanup(os.close, terminal)
        self.addCleanup(self.kill, open_pidfd(leader))
        os.write(terminal, b"a line\n")
        return leader, terminal

    @staticmethod
    def flush(relays: list[int]) -> None:
        """Waits until the recorder has logged all that was sent to `relays`, redlock last."""
        for _ in range(2):
            await_true(lambda: not any(map(has_pending, relays)))
            marks = numbers_in("log").count(signal.SIGRTMAX)
            send_signal(relays[-1], signal.SIGRTMAX)
            await_true(lambda marks=marks: numbers_in("log").count(signal.SIGRTMAX) > marks)

    def copies(self, number: int, relays: list[int]) -> int:
        """Counts the recorder's copies of a signal, and clears its log."""
        await_true(lambda: number in numbers_in("log"))
        self.flush(relays)
        count = numbers_in("log").count(number)
        os.truncate("log", 0)
        return count

    def assert_released(self) -> None:
        done = subprocess.run([*self.run_line("--wait=5s"), "true"], check=False)
        self.assertEqual(done.returncode, 0)


class Forwarding(Case):
    def test_every_steering_signal_reaches_cmd_once(self) -> None:
        process, _ = self.start([*self.run_line(), *RECORD])
        for number in STEERING:
            with self.subTest(number.name):
                send_signal(process.pid, number, group=True)
                self.assertEqual(self.copies(number, [process.pid]), 1)

    def expect_one_copy_from_all(self, line: list[str], depth: int) -> None:
        process, pid = self.start([*line, *RECORD])
        ours = [pid := own_parent_of(pid) for _ in range(depth)]
        self.assertEqual(ours[-1], process.pid)
        # Real-time signals do not merge, so no copy can hide.
        for number, order in (signal.SIGRTMIN, ours), (signal.SIGRTMIN + 1, ours[::-1]):
            for _ in range(2):
                for pid in order:
                    send_signal(pid, number)
                self.assertEqual(self.copies(number, ours), 1)

    def test_a_signal_to_redlock_and_its_watchdog_is_forwarded_once(self) -> None:
        self.expect_one_copy_from_all(self.run_line(), 2)

    def test_nested_runs_forward_one_copy_together(self) -> None:
        inner = ["redlock", "run", "--wait=30s", self.resource + "/inner", "--"]
        self.expect_one_copy_from_all([*self.run_line(), *inner], 4)

    def test_workers_get_one_sigterm_if_cmd_dies_before_redlock_has_its_own(self) -> None:
        shell = ["sh", "-c", 'echo $$ >shell; "$@" & wait', "sh"]
        process, _ = self.start([*self.run_line(), *shell, *RECORD])
        process.send_signal(signal.SIGSTOP)
        send_signal(numbers_in("shell")[0], signal.SIGTERM)
        process.send_signal(signal.SIGTERM)
        await_true(lambda: signal.SIGTERM in numbers_in("log"))
        process.send_signal(signal.SIGCONT)
        self.assertEqual(self.copies(signal.SIGTERM, [process.pid]), 1)

    def test_a_cmd_without_handlers_is_not_suspended_or_ended(self) -> None:
        script = 'trap "echo 1 >>log" RTMAX; echo $$ >ready; while :; do sleep 0.01; done'
        line = [*self.run_line("--signal-command-only"), "bash", "-c", script]
        process, command = self.start(line)
        stops = [(process.pid, s) for s in (signal.SIGTSTP, signal.SIGTTIN, signal.SIGTTOU)]
        for count, (pid, number) in enumerate([*stops, (command, signal.SIGTTIN)]):
            send_signal(pid, number)
            process.send_signal(signal.SIGRTMAX)
            await_true(lambda count=count: len(numbers_in("log")) > count)
        process.terminate()
        self.assertEqual(process.wait(30), 143)

    def test_an_ignored_signal_stays_ignored_but_reaches_a_handler(self) -> None:
        line = ["env", "--ignore-signal=HUP,USR1", *self.run_line(), *RECORD]
        process, command = self.start(line)
        for number in signal.SIGHUP, signal.SIGUSR1:
            self.assertTrue(int(status_field(command, "SigIgn"), 16) >> (number - 1) & 1)
            process.send_signal(number)
            self.assertEqual(self.copies(number, [process.pid]), 1)

    def test_only_a_terminating_signal_ends_a_wait(self) -> None:
        self.start([*self.run_line(), "sh", "-c", IDLE])
        acquire = ["redlock", "acquire", "--wait=30s", self.resource]
        for words in [*self.run_line(), "true"], acquire:
            waiter = self.spawn(["env", "--ignore-signal=HUP", *words])
            await_true(lambda pid=waiter.pid: int(status_field(pid, "Threads")) > 1)
            for name in "HUP WINCH CONT TSTP TTIN TTOU".split():
                waiter.send_signal(signal.Signals[f"SIG{name}"])
                await_true(lambda pid=waiter.pid: not has_pending(pid))
            waiter.send_signal(signal.SIGINT)
            self.assertEqual(waiter.wait(30), -signal.SIGINT)


class Terminal(Case):
    def test_cmd_gets_the_signals_of_the_terminal_once_except_for_ctrl_z(self) -> None:
        leader, terminal = self.spawn_on_terminal([*REDIRECTED, *self.run_line(), *RECORD])
        self.addCleanup(self.kill, open_pidfd(await_true(lambda: numbers_in("ready"))[0]))
        termios.tcsetwinsize(terminal, (30, 90))
        self.assertEqual(self.copies(signal.SIGWINCH, [leader]), 1)
        os.write(terminal, b"\x1a\x03")
        await_true(lambda: signal.SIGINT in numbers_in("log"))
        self.flush([leader])
        self.assertNotIn(signal.SIGTSTP, numbers_in("log"))
        self.assertEqual(self.copies(signal.SIGINT, [leader]), 1)

    def test_a_child_that_it_waits_for_can_read_the_terminal(self) -> None:
        step = "(while kill -0 $$; do sleep 0.01; done; head -n 1 /dev/tty >got) &"
        line = [*self.run_line("--wait-for-children"), "sh", "-c", step]
        leader, _ = self.spawn_on_terminal(line)
        self.assertEqual(await_end(leader), (os.CLD_EXITED, 0))
        self.assertEqual(Path("got").read_text(), "a line\n")


class ScriptCase(Case):
    """Runs scripts on a terminal, as a user's shell does."""

    def setUp(self) -> None:
        super().setUp()
        os.mkfifo("gate")

    def job(self, step: str, *options: str, name: str = "") -> str:
        run = ["redlock", "run", patience_for(options), *options, self.resource + name]
        return shlex.join([*run, "--", "sh", "-c", step])

    def start_script(self, script: str, shell: str = "sh") -> None:
        for name in "ready", "status", "got":
            Path(name).unlink(missing_ok=True)
        line = [*JOB_CONTROL, shell, "-c", "ulimit -c 0; " + script]
        leader, self.terminal = self.spawn_on_terminal(line)
        self.addCleanup(self.kill_session, leader)

    @staticmethod
    def kill_session(leader: int) -> None:
        # While the leader is our unreaped child, only its descendants can be in its session.
        os.waitid(os.P_PID, leader, os.WEXITED | os.WNOHANG | os.WNOWAIT)
        for pid in map(int, filter(str.isdigit, os.listdir("/proc"))):
            with contextlib.suppress(ProcessLookupError):
                if os.getsid(pid) == leader:
                    send_signal(pid, signal.SIGKILL)

    @staticmethod
    def number(name: str) -> int:
        return await_true(lambda: numbers_in(name))[0]

    def open_gate(self) -> None:
        gate = os.open("gate", os.O_RDWR)
        self.addCleanup(os.close, gate)
        os.write(gate, b"\n")

    def press(self, key: bytes) -> None:
        await_true(is_idle)
        os.write(self.terminal, key)

    def expect_answer(self) -> None:
        self.assertEqual(self.number("status"), 0)
        self.assertEqual(Path("got").read_text(), "a line\n")


class Foreground(ScriptCase):
    """redlock starts in the foreground, with the terminal as its input and output."""

    def test_a_cmd_that_ignores_sigttin_can_read(self) -> None:
        self.start_script(self.job(f"trap '' TTIN; {ASK}"))
        self.expect_answer()

    def test_a_nested_cmd_that_catches_sigttou_can_change_modes(self) -> None:
        self.start_script(self.job(self.job(f"trap : TTOU; stty -echo; {ASK}", name="/inner")))
        self.expect_answer()

    def test_ctrl_c_ends_the_caller_although_cmd_handles_it(self) -> None:
        step = f"trap 'exit 0' INT; sh -c '{IDLE}'"
        Path("Makefile").write_text("all:\n\texec sh step\n\ttouch next\n")
        Path("items").write_text("1 2")
        for index, caller in enumerate(
            ("while :; do sh step; done", "exec make", "exec xargs -a items -n 1 sh step")
        ):
            with self.subTest(caller):
                if "make" in caller and not shutil.which("make"):
                    self.skipTest("make is not installed")
                Path("step").write_text("exec " + self.job(step, name=f"/{index}"))
                self.start_script(caller)
                self.press(CTRL_C)
                self.assertEqual(self.number("status"), 130)

    def test_keys_end_a_loop_around_nested_runs(self) -> None:
        for shell, key, status in ("sh", CTRL_BACKSLASH, 131), ("bash", CTRL_C, 130):
            nested = self.job("exec " + self.job(IDLE, name="/inner"))
            self.start_script(f"while :; do {nested}; done", shell)
            self.press(key)
            self.assertEqual(self.number("status"), status)

    def test_a_nested_cmd_gets_each_signal_of_the_terminal_once(self) -> None:
        inner = self.job("exec " + shlex.join(RECORD), name="/inner")
        self.start_script("exec " + self.job("exec " + inner))
        pid = self.number("ready")
        ours = [pid := own_parent_of(pid) for _ in range(4)]
        for key, number in (CTRL_C, signal.SIGINT), (CTRL_BACKSLASH, signal.SIGQUIT):
            os.write(self.terminal, key)
            self.assertEqual(self.copies(number, ours), 1)
        termios.tcsetwinsize(self.terminal, (30, 90))
        self.assertEqual(self.copies(signal.SIGWINCH, ours), 1)

    def test_a_handled_ctrl_c_ends_the_rest_of_the_job(self) -> None:
        step = f"trap 'exit 3' INT; setsid sh -c '{IDLE}' & wait"
        self.start_script("exec " + self.job(step))
        self.press(CTRL_C)
        self.assertEqual(self.number("status"), 3)
        self.assertTrue(is_gone(self.number("ready")))

    def test_a_signal_to_cmd_spares_the_script(self) -> None:
        for step, code in ("kill -INT $$", 130), ("kill -QUIT $$", 131), ("kill -KILL 0", 137):
            self.start_script(f"{self.job(step)}; [ $? = {code} ] && {ASK}")
            self.expect_answer()

    def test_a_cmd_that_reads_ctrl_c_and_interrupts_its_group_ends_the_script(self) -> None:
        self.start_script(self.job("read x; kill -INT 0") + "; true")
        self.assertEqual(self.number("status"), 130)

    def test_ctrl_z_leaves_no_process_suspended(self) -> None:
        # Like pv(1), the worker stops itself some time after Ctrl-Z.
        worker = f"trap 'trap - CONT; kill -STOP $$; {ASK}; exit 0' CONT; sh -c '{IDLE}' & wait"
        job = self.job(f"trap : TSTP; sh -c {shlex.quote(worker)}", "--no-wait-for-children")
        self.start_script(job + "; exit $?")
        self.press(CTRL_Z + b"a line\n")
        self.expect_answer()

    def test_ctrl_z_leaves_the_rest_of_a_pipeline_running(self) -> None:
        # Like a pager, the reader stops itself some time after Ctrl-Z.
        reader = ("trap 'trap - CONT; kill -STOP $$; echo >gate; exit 0' CONT; "
                  f"sh -c '{IDLE}' >/dev/null & wait")
        job = self.job("echo; read x <gate")
        self.start_script(f"set -m; {job} | (read x; exec sh -c {shlex.quote(reader)})")
        self.press(CTRL_Z)
        self.assertEqual(self.number("status"), 0)

    def test_an_editor_that_suspends_itself_is_continued(self) -> None:
        for redirection in "", " >/dev/null":
            self.start_script(self.job(f"stty sane; kill -STOP 0; {ASK}") + redirection)
            self.expect_answer()

    def test_a_script_keeps_the_terminal_from_its_background_run(self) -> None:
        self.start_script(f"{self.job('echo >gate; ' + IDLE)} </dev/tty & read x <gate; {ASK}")
        self.expect_answer()

    def test_ctrl_c_spares_a_background_run_of_the_same_script(self) -> None:
        background = self.job("echo >gate; read x <later", name="/background")
        os.mkfifo("later")
        steps = f"read x <gate; {self.job(IDLE)}; echo >later; wait $!"
        self.start_script(f"trap : INT; {background} & {steps}")
        self.press(CTRL_C)
        self.assertEqual(self.number("status"), 0)

    def test_a_background_job_gets_the_terminal_only_after_fg(self) -> None:
        job = self.job(f"echo >gate; read x <later; {ASK}")
        os.mkfifo("later")
        self.start_script(f"set -m; {job} & read x <gate; read x; echo >later; fg || fg")
        os.write(self.terminal, b"a line\n")
        self.expect_answer()

    def test_a_pager_keeps_the_terminal(self) -> None:
        job = self.job("echo; read x <gate")
        self.start_script(f"{job} | (read x; {ASK}; echo >gate)")
        self.expect_answer()

    def test_a_pager_for_standard_error_gets_the_terminal_back(self) -> None:
        job = self.job("echo >&2; read x <gate")
        self.start_script(f"exec {job} 2> >(read x; {ASK}; echo >gate)", "bash")
        self.expect_answer()

    def start_in_parallel(self, first: str, second: str, redirection: str = "") -> None:
        Path("first").write_text("exec " + self.job("echo >gate; " + first) + redirection)
        Path("second").write_text("read x <gate; exec " + self.job(second, name="/second"))
        Path("items").write_text("first second")
        self.start_script("exec xargs -a items -n 1 -P 2 sh")

    def test_a_parallel_run_gets_the_terminal_on_demand(self) -> None:
        os.mkfifo("later")
        self.start_in_parallel("read x <later", f"{ASK}; echo >later")
        self.expect_answer()

    def test_parallel_runs_can_both_ask_for_input(self) -> None:
        os.mkfifo("later")
        os.mkfifo("lent")
        self.start_in_parallel("read x </dev/tty; echo >lent; read x <later",
                               f"read x <lent; {ASK}; echo >later", " </dev/null")
        os.write(self.terminal, b"a line\n")
        self.expect_answer()

    def test_ctrl_c_ends_all_parallel_runs(self) -> None:
        self.start_in_parallel("echo $$ >other; exec sleep 100", IDLE)
        await_true(lambda: status_field(self.number("other"), "Name") == "sleep")
        self.press(CTRL_C)
        self.assertEqual(self.number("status"), 130)
        await_true(lambda: is_gone(self.number("ready")) and is_gone(self.number("other")))

    def test_the_terminal_returns_if_cmd_cannot_be_executed(self) -> None:
        Path("broken").write_text("#!/no/such/interpreter\n")
        Path("broken").chmod(0o755)
        self.start_script(f"{shlex.join(self.run_line())} ./broken; [ $? = 127 ] && {ASK}")
        self.expect_answer()

    def test_a_loss_is_reported_with_tostop_ends_the_job_and_returns_the_terminal(self) -> None:
        # The shell passes the terminal on to another group.
        job = self.job(f"set -m; sh -c '{IDLE}'; true", "--ttl=6s")
        self.start_script(f"stty tostop; {job}; [ $? = 74 ] && {ASK}")
        await_true(is_idle)
        release = ["redlock", "release", "--force", "--yes", self.resource]
        await_true(lambda: not subprocess.run(release, capture_output=True, check=False).returncode)
        self.expect_answer()
        self.assertTrue(is_gone(self.number("ready")))
        self.assertIn(b"the lock on", self.screen())

    def screen(self) -> bytes:
        os.set_blocking(self.terminal, False)
        return os.read(self.terminal, 65536)

    def has_echo(self) -> bool:
        return bool(termios.tcgetattr(self.terminal)[3] & termios.ECHO)

    def test_an_ended_editor_leaves_the_modes_and_the_reason(self) -> None:
        editor = f"stty raw -echo; trap 'echo wiped >&2; exit 0' TERM; sh -c '{IDLE}' & wait"
        for redirection in "", " >/dev/null":
            self.start_script(self.job(editor, "--ttl=6s") + redirection)
            await_true(is_idle)
            release = ["redlock", "release", "--force", "--yes", self.resource]
            await_true(lambda r=release: not subprocess.run(r, capture_output=True).returncode)
            self.assertEqual(self.number("status"), 74)
            self.assertTrue(self.has_echo())
            self.assertRegex(self.screen(), b"wiped(?s:.*)lost the lock on")

    def test_the_reason_comes_once_without_an_editor(self) -> None:
        self.start_script(self.job(IDLE, "--max-hold=100ms"))
        self.assertEqual(self.number("status"), 74)
        self.assertEqual(self.screen().count(b"--max-hold"), 1)

    def test_only_a_cmd_that_succeeds_keeps_its_modes(self) -> None:
        for end, status in ("true", 0), ("kill -KILL $$", 137):
            self.start_script(self.job(f"stty -echo; {end}"))
            self.assertEqual(self.number("status"), status)
            self.assertEqual(self.has_echo(), status != 0)

    def test_a_late_fg_reports_only_the_loss(self) -> None:
        job = self.job("echo $$ >ready; read x", "--ttl=2s")
        self.start_script(f"set -m; {job} & read x <gate; fg")
        command = self.number("ready")
        await_true(lambda: is_gone(command))
        self.open_gate()
        self.assertEqual(self.number("status"), 74)
        self.assertNotIn(b"terminal", self.screen())

    def test_the_terminal_returns_if_the_watchdog_is_killed(self) -> None:
        self.start_script(f"{self.job(signal_watchdog('KILL') + IDLE)}; [ $? = 71 ] && {ASK}")
        self.expect_answer()

    def test_the_terminal_returns_if_redlock_is_killed(self) -> None:
        self.start_script(f"echo $$ >script; {self.job(IDLE)}; read x <gate; {ASK}")
        await_true(is_idle)
        watchdog = own_parent_of(self.number("ready"))
        send_signal(own_parent_of(watchdog), signal.SIGKILL)
        await_true(lambda: os.tcgetpgrp(self.terminal) == self.number("script"))
        self.open_gate()
        self.expect_answer()
        await_true(lambda: is_gone(self.number("ready")))


class WaitingForTheForeground(ScriptCase):
    """redlock is in the background, and has stopped because its job wants the terminal."""

    def start_stopped(self, step: str, *options: str, around: str = "") -> int:
        """Returns the id of the outermost redlock, which leads its group."""
        job = self.job(step, "--ttl=1m", "--kill-after=5s", *options)
        # `wait` would return when the job stops, so the gate stays shut until the job has ended.
        script = f"set -m; {around} {job} & echo $! >ready; read x <gate; wait $!"
        self.start_script(script, "bash")
        await_true(lambda: status_field(self.number("ready"), "State") == "T")
        return self.number("ready")

    def expect_end(self, run: int, status: int, number: int = signal.SIGTERM) -> None:
        """Sends the signals that timeout(1) and a shell's `kill %1` send."""
        send_signal(run, number, group=True)
        send_signal(run, signal.SIGCONT, group=True)
        await_true(lambda: is_gone(run))
        Path("gate").write_text("\n")
        self.assertEqual(self.number("status"), status)
        self.assert_released()

    def test_sigterm_ends_a_job_that_reads_or_changes_modes(self) -> None:
        for step in ASK, "stty -echo", "stty sane </dev/tty | cat":
            for options in [], ["--signal-command-only"], ["--hold-at-least=1h"], ["--once-per=1h"]:
                with self.subTest(step=step, options=options):
                    self.expect_end(self.start_stopped(step, *options), 143)

    def test_other_terminating_signals_end_it_too(self) -> None:
        for number in signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1:
            self.expect_end(self.start_stopped("exec " + ASK), 128 + number, number)

    def test_a_job_that_handles_sigterm_keeps_its_status(self) -> None:
        self.expect_end(self.start_stopped("trap 'exit 5' TERM; read x"), 5)

    def test_a_job_that_wants_the_terminal_again_after_sigterm_is_ended(self) -> None:
        for trap, status in ("'stty sane' TERM", 129), ("'' TERM", 129), ("'' TERM HUP", 137):
            with self.subTest(trap):
                self.expect_end(self.start_stopped(f"trap {trap}; read x"), status)

    def test_sigterm_ends_a_child_that_it_waits_for(self) -> None:
        step = f"(while kill -0 $$; do sleep 0.01; done; {ASK}) &"
        self.expect_end(self.start_stopped(step, "--wait-for-children"), 143)

    def test_sigterm_ends_it_while_it_ends_the_job(self) -> None:
        step = "trap '' TERM; until [ -s said ]; do sleep 0.01; done; read x"
        run = self.start_stopped(step, "--max-hold=3s", "--quiet", around="2>said")
        self.expect_end(run, 74)

    def test_sigterm_ends_nested_runs(self) -> None:
        outer = f"redlock run --wait=30s {self.resource}/outer --"
        self.expect_end(self.start_stopped(ASK, around=outer), 143)

    def test_it_stops_again_after_bg_and_lends_the_terminal_after_fg(self) -> None:
        job = self.job(ASK, "--ttl=1m")
        self.start_script(f"set -m; {job} & echo $! >ready; read x <gate; fg")
        run = self.number("ready")
        for _ in range(3):
            await_true(lambda: status_field(run, "State") == "T")
            send_signal(run, signal.SIGCONT, group=True)
        await_true(lambda: status_field(run, "State") == "T")
        self.open_gate()
        self.expect_answer()

    def test_timeout_ends_it(self) -> None:
        self.start_script(f"timeout 1h {self.job('echo $PPID >ready; ' + ASK)}; exit $?")
        run = own_parent_of(self.number("ready"))
        await_true(lambda: status_field(run, "State") == "T")
        send_signal(own_parent_of(run), signal.SIGALRM)  # the time is up
        self.assertEqual(self.number("status"), 124)
        self.assert_released()


class WaitingForServers(Case):
    """SIGTERM ends each wait for a server that does not reply."""

    def setUp(self) -> None:
        super().setUp()
        self.server = numbers_in(os.environ["REDLOCK_SANDBOX"] + "/1/pid")[0]
        self.addCleanup(send_signal, self.server, signal.SIGCONT)

    def expect_wait_to_end(self, *options: str) -> None:
        patient = ["--wait=forever", "--ttl=1m", "--node-timeout=30s", "--connect-timeout=1m"]
        waiter = self.spawn([*self.run_line(*patient, *options), "touch", "ran"])
        await_true(lambda: int(status_field(waiter.pid, "Threads")) > 1)
        waiter.terminate()
        self.assertEqual(waiter.wait(20), 143)
        self.assertFalse(Path("ran").exists())

    def test_while_it_connects(self) -> None:
        send_signal(self.server, signal.SIGSTOP)
        self.expect_wait_to_end()

    def test_while_it_reads_a_password(self) -> None:
        os.mkfifo("password")
        self.expect_wait_to_end("--password-file=password")

    def test_while_the_job_runs(self) -> None:
        process, _ = self.start([*self.run_line("--ttl=1m"), "sh", "-c", IDLE])
        await_true(is_idle)
        send_signal(self.server, signal.SIGSTOP)
        process.terminate()
        self.assertEqual(process.wait(20), 143)

    def test_after_the_job_has_ended(self) -> None:
        step = f". {SIGNALS}; send_signal STOP {self.server}; echo $PPID >ready; exit 3"
        for index, option in enumerate(("--quiet", "--hold-at-least=1h", "--once-per=1h")):
            with self.subTest(option):
                self.resource += str(index)
                Path("ready").unlink(missing_ok=True)
                send_signal(self.server, signal.SIGCONT)
                process = self.spawn([*self.run_line("--ttl=1m", option), "sh", "-c", step])
                watchdog = await_true(lambda: numbers_in("ready"))[0]
                await_true(lambda watchdog=watchdog: is_gone(watchdog))
                process.terminate()
                self.assertEqual(process.wait(20), 3)


class Interrupting(Case):
    def test_redlock_dies_of_a_sigint_that_it_forwarded(self) -> None:
        process, _ = self.start([*self.run_line("--ttl=1m"), "sh", "-c", IDLE])
        await_true(is_idle)
        process.send_signal(signal.SIGINT)
        self.assertEqual(process.wait(30), -signal.SIGINT)
        self.assert_released()

    def test_other_ends_keep_their_exit_status(self) -> None:
        for script, status in (
            ("kill -INT $$", 130),
            (f"trap 'exit 130' INT; {signal_watchdog('INT')}while :; do sleep 0.01; done", 130),
            (signal_watchdog("TERM") + "exec sleep 100", 143),
        ):
            self.assertEqual(self.spawn([*self.run_line(), "sh", "-c", script]).wait(30), status)

    def expect_ctrl_c_to_end_script(self, wrapper: list[str], step: str, *, is_lent: bool) -> None:
        script = ["bash", "-c", '"$@"; : >next', "bash"]
        shell, terminal = self.spawn_on_terminal([*script, *wrapper, "sh", "-c", step])
        await_true(lambda: is_idle() and (os.tcgetpgrp(terminal) != shell) == is_lent)
        os.write(terminal, b"\x03")
        self.assertEqual(await_end(shell), (os.CLD_KILLED, signal.SIGINT))
        self.assertFalse(Path("next").exists())

    def test_ctrl_c_ends_the_script(self) -> None:
        self.expect_ctrl_c_to_end_script(self.run_line(), IDLE, is_lent=True)

    def test_ctrl_c_ends_the_script_while_redlock_has_the_terminal(self) -> None:
        self.expect_ctrl_c_to_end_script([*REDIRECTED, *self.run_line()], IDLE, is_lent=False)

    def test_ctrl_c_reaches_the_whole_group_with_signal_command_only(self) -> None:
        wrapper = [*self.run_line("--signal-command-only"), "bash", "-c", '"$@"; : >next', "bash"]
        self.expect_ctrl_c_to_end_script([*REDIRECTED, *wrapper], IDLE, is_lent=False)

    def test_a_reload_does_not_end_the_children_that_it_waits_for(self) -> None:
        worker = "while kill -0 $$ 2>&-; do sleep 0.01; done; : >finished"
        step = f"trap 'exit 0' HUP; ({worker}) & echo $$ >ready; while :; do sleep 0.01; done"
        options = self.run_line("--wait-for-children", "--signal-command-only")
        process, _ = self.start([*options, "sh", "-c", step])
        process.send_signal(signal.SIGHUP)
        self.assertEqual(process.wait(30), 0)
        self.assertTrue(Path("finished").exists())

    def test_ctrl_c_ends_the_script_while_cmd_has_the_terminal(self) -> None:
        wrapper = [*REDIRECTED, *self.run_line("--ttl=1m")]
        self.expect_ctrl_c_to_end_script(wrapper, "read x; " + IDLE, is_lent=True)
        self.assert_released()

    def test_ctrl_c_ends_the_script_around_a_sandbox_and_a_run(self) -> None:
        wrapper = ["redlock", "sandbox", "-n1", "--", *self.run_line()]
        self.expect_ctrl_c_to_end_script(wrapper, "read x; " + IDLE, is_lent=True)

    def test_ctrl_c_ends_the_children_that_it_waits_for(self) -> None:
        step = "read x; sleep 100 & echo $! >ready"
        self.expect_ctrl_c_to_end_script(self.run_line("--wait-for-children"), step, is_lent=False)
        self.assertTrue(is_gone(numbers_in("ready")[0]))


class StalledOutput(Case):
    """Nobody reads what redlock writes."""

    def filled(self, reader: int, writer: int) -> int:
        self.addCleanup(os.close, reader)
        self.addCleanup(os.close, writer)
        os.set_blocking(writer, False)
        with contextlib.suppress(BlockingIOError):
            while True:
                os.write(writer, b"x" * 4096)
        os.set_blocking(writer, True)
        return writer

    def full_pipe(self) -> int:
        return self.filled(*os.pipe())

    def full_socket(self) -> int:
        return self.filled(*(end.detach() for end in socket.socketpair()))

    def stopped_terminal(self) -> int:
        reader, writer = pty.openpty()
        termios.tcflow(writer, termios.TCOOFF)
        return self.filled(reader, writer)

    def spawn_into(self, sink: int, line: list[str]) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(line, stdout=sink, stderr=sink, start_new_session=True)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def expect_max_hold_to_work(self, sink: int) -> None:
        line = [*self.run_line("--ttl=1m", "--max-hold=100ms"), "sleep", "100"]
        self.assertEqual(self.spawn_into(sink, line).wait(30), 74)
        self.assert_released()
        self.assertTrue(os.get_blocking(sink))

    def test_max_hold_works_with_a_full_pipe(self) -> None:
        self.expect_max_hold_to_work(self.full_pipe())

    def test_max_hold_works_with_a_full_socket(self) -> None:
        self.expect_max_hold_to_work(self.full_socket())

    def test_max_hold_works_with_a_stopped_terminal(self) -> None:
        self.expect_max_hold_to_work(self.stopped_terminal())

    def test_a_forced_release_ends_the_job(self) -> None:
        sink = self.full_pipe()
        holder = self.spawn_into(sink, [*self.run_line("--ttl=6s"), "sh", "-c", IDLE])
        await_true(is_idle)
        self.spawn_into(sink, ["redlock", "release", "--force", "--yes", self.resource]).wait(30)
        self.assertEqual(holder.wait(30), 74)

    def test_a_warning_holds_up_neither_the_job_nor_a_signal(self) -> None:
        line = [*self.run_line("--hold-at-least=1h"), "sh", "-c", IDLE]
        process = self.spawn_into(self.full_pipe(), line)
        await_true(is_idle)
        process.terminate()
        self.assertEqual(process.wait(30), 143)
        self.assert_released()

    def test_no_thread_blocks_the_signals_of_a_fault(self) -> None:
        names = "SEGV BUS FPE ILL TRAP SYS".split()
        faults = sum(1 << (signal.Signals[f"SIG{name}"] - 1) for name in names)
        # The warning about --hold-at-least starts the thread that writes to a full pipe.
        line = ["env", "--block-signal", *self.run_line("--hold-at-least=1h"), "sh", "-c", IDLE]
        process = self.spawn_into(self.full_pipe(), line)
        await_true(is_idle)

        # ThreadSanitizer starts the second thread, whose mask depends on its version.
        with open(f"/proc/{process.pid}/maps", "rb") as maps:
            has_tsan = b"libtsan" in maps.read()

        def blocks_no_fault() -> bool:
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # a thread has ended
                threads = [int(one) for one in os.listdir(f"/proc/{process.pid}/task")]
                if has_tsan:
                    del threads[1]
                return not any(int(status_field(one, "SigBlk"), 16) & faults for one in threads)
            return False

        await_true(blocks_no_fault)  # libc blocks everything while a thread starts
        process.terminate()
        self.assertEqual(process.wait(30), 143)

    def test_a_signal_releases_a_token_that_cannot_be_printed(self) -> None:
        line = ["redlock", "acquire", "--wait=30s", "--ttl=1m", self.resource]
        process = self.spawn_into(self.full_pipe(), line)
        status = ["redlock", "status", self.resource]
        await_true(lambda: subprocess.run(status, capture_output=True, check=False).returncode == 0)
        process.terminate()
        self.assertEqual(process.wait(30), 143)
        self.assert_released()

    def test_a_closed_reader_does_not_change_the_exit_code(self) -> None:
        reader, writer = os.pipe()
        os.close(reader)
        self.addCleanup(os.close, writer)
        self.assertEqual(self.spawn_into(writer, ["redlock", "run"]).wait(30), 64)
        self.expect_max_hold_to_work(writer)


if __name__ == "__main__":
    unittest.main()
