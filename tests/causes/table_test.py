#!/usr/bin/env python3
"""Every report of a fault starts with its true cause, and gives no order but one that works.

Each row of rows.py breaks the masters of a sandbox. The columns are an acquire, a fenced one, the
leader of an election and nodes(), each for a running and a new client; the running client's leases;
`redlock nodes --require all`; `redlock doctor`; and all of these after the repair. The server is
$REDLOCK_TEST_SERVER, or else the redis-server in PATH.
"""

import argparse
import json
import os
import re
import subprocess
import sys
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

from deployment import Deployment, Skip
from rows import OTHER_ADDRESS, ROWS, VERSION, Row

ROOT = Path(__file__).resolve().parents[2]
TTL = 6  # seconds; a stall of the machine must not end a lease
# A client may see only this until it knows more. A stalled machine can cause it at any time.
UNCERTAIN = ("no reply|not connected yet|reply is overdue|not answer in time|closed the connection"
             "|no script yet|reset by peer|Broken pipe|is broken|works again|stood still"
             "|took too long|^too slow")
# A message begins with what happened, and goes on with nodes and their answers, or with a guard.
NAME = r"(sentinel:|cluster:)?[\w.]+:\d+(/\w+)?|/tmp/\S+"
LEAD = (rf"(no quorum( \([^)]*\))?|the lease was lost): (its time ran out; )?({NAME})"
        r"|\d of \d nodes (have just started|may have forgotten locks)")
CODES = "ASK|BUSY|CLUSTERDOWN|ERR|LOADING|MISCONF|NOAUTH|NOPERM|NOREPLICAS|OOM|READONLY|TRYAGAIN"
SERVER_TEXT = rf"(\b({CODES}) |The user executing).*?(?=, so |; |$)"
# This order is right while a server restarts, whatever the row.
INTERIM_ORDERS = "wait"
SANITIZER_REPORT = r"\w+Sanitizer|: runtime error: "
# A row cannot show these, since they concern the client's process, or one lock.
TESTED_ELSEWHERE = {
    "no_descriptor": ("tool/nodes_test.sh", "it_blames_no_node_for_a_client_without_descriptors"),
    "no_thread": ("platform/system_failure_test.cc", "TEST(a_lack_of_threads,"),
    "slow_files": ("live/tls_setup_test.cc", "TEST_F(tls_setup, names_a_slow_file"),
    "fence_counter": ("live/causes_test.cc", "TEST(a_damaged_fence_counter,"),
}

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("bin", type=Path, help="the directory of redlock and causes_client")
parser.add_argument("shim", type=Path, help="libclock_shim.so")
parser.add_argument("--quick", action="store_true", help="only the rows that take seconds")
parser.add_argument("--rows", default="", help='a pattern for "ROW on TOPOLOGY"')
parser.add_argument("--patience", type=float, default=100, help="seconds to wait for one cell")
parser.add_argument("--verbose", action="store_true", help="print each cell")
parser.add_argument("--in-namespace", action="store_true", help=argparse.SUPPRESS)
ARGS = parser.parse_args()


def enumerators(header: str, enum: str) -> list[str]:
    """Returns the names in the order of their values."""
    text = re.sub("//.*", "", (ROOT / "include/redlock" / header).read_text())
    body = re.search(rf"enum class {enum} [^;{{]*{{([\w\s,]*)}};", text)[1]
    return re.findall(r"\w+", body)


ENUMS = {enum: enumerators(header, enum) for header, enum in (
    ("detail/answer_cause.h", "node_trouble"), ("status.h", "no_vote_reason"),
    ("status.h", "owner_guard"))}
KINDS = {kind for names in ENUMS.values() for kind in names} - {"none"}


class Client:
    def __init__(self, d: Deployment, cleanup: ExitStack) -> None:
        self.process = cleanup.enter_context(subprocess.Popen(
            [ARGS.bin / "causes_client", *d.flags], env=os.environ | {"REDLOCK_NODES": d.nodes},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        cleanup.callback(self.process.kill)

    def __call__(self, line: str) -> object:
        print(line, file=self.process.stdin, flush=True)
        reply = self.process.stdout.readline()
        assert reply, f"causes_client ended with {self.process.wait()}"
        return json.loads(reply)

    def kinds(self) -> set[str]:
        """Returns the troubles and guards behind the previous reply."""
        return {ENUMS[enum][value] for enum, value in self("kinds")}

    def finish(self) -> None:
        """Lets the client exit, since only then does a leak or a data race change its status."""
        self.process.communicate(timeout=ARGS.patience)
        assert self.process.returncode == 0, f"causes_client ended with {self.process.returncode}"


class Trial:
    """One row on one topology."""

    def __init__(self, row: Row, topology: str, cleanup: ExitStack) -> None:
        if topology == "cluster" and VERSION < (7, 0):
            raise Skip("a cluster needs Redis 7.0")
        shape = ["-n", str(row.masters)] if topology == "standalone" else [f"--{topology}"]
        self.row = row
        self.fails = row.fails.split()
        self.cleanup = cleanup
        self.deployment = Deployment(ARGS.bin / "redlock", ARGS.shim.resolve(), shape, cleanup)
        self.cells = []
        self.kinds = set()  # behind the reports that the cells have accepted

    def cell(self, column: str, look: Callable, is_right: Callable,
             may_precede: Callable = lambda seen: True) -> None:
        deadline = time.monotonic() + ARGS.patience
        while not is_right(seen := look()):
            assert may_precede(seen), f"{column} misleads: {seen}"
            assert time.monotonic() < deadline, f"{column} stays wrong: {seen}"
            time.sleep(0.2)
        self.cells.append(f"  {column}: {seen}")

    def tool(self, *words: str) -> tuple[int, str]:
        flags = [flag for flag in self.deployment.flags if flag != "--require-noeviction"]
        done = subprocess.run(
            [ARGS.bin / "redlock", *words, *flags], capture_output=True, text=True, timeout=200,
            env=os.environ | {"REDLOCK_NODES": self.deployment.nodes})
        # A cell would ignore the status, or try again.
        assert done.returncode >= 0 and not re.search(SANITIZER_REPORT, done.stderr), (
            f"redlock {words[0]} ended with {done.returncode}: {done.stderr}")
        return done.returncode, done.stdout or done.stderr

    def gate(self) -> tuple[int, str]:
        return self.tool("nodes", "--require", "all")

    def findings(self) -> str:
        _, output = self.tool("doctor", "--json")
        assert output.startswith("["), output
        return "\n".join(f"{one['what']} -> {one['fix']}" for one in json.loads(output))

    def is_true(self, message: str | None) -> bool:
        row = self.row
        if message is None or ("user_script" in message and row.kind != "unknown"):
            return False
        if not (re.match(LEAD, message) and re.search(f"({row.cause}).*({row.advice})", message)):
            return False
        own_words = re.sub(SERVER_TEXT, "", re.sub(NAME, "", message))
        return len(own_words) <= 200 and self.is_sound(message)

    def is_sound(self, message: str, other_orders: str = "$") -> bool:
        """False for another row's order, for more than three guesses, and for nested brackets."""
        orders = re.findall(", so ([^;]*)", message)
        return (all(re.match(f"{self.row.advice}|{other_orders}", order) for order in orders)
                and not re.search(r"likely causes: ([^;,]*,){3}|\([^()]*\(", message))

    def is_harmless(self, message: str | None) -> bool:
        if message is None or self.is_interim(message):
            return True
        return bool(re.search(UNCERTAIN, message)) and self.is_sound(message)

    def is_interim(self, message: str) -> bool:
        if not re.search(self.row.meanwhile, message):
            return False
        return self.is_sound(message, INTERIM_ORDERS)

    def shows_outage(self, seen: dict) -> bool:
        return seen["voters"] < seen["quorum"] and any(
            re.search(self.row.cause, node["error"] + node["guard"])
            and re.match(self.row.advice, node["advice"]) for node in seen["nodes"])

    def check_client(self, age: str, client: Client) -> None:
        for call in ("acquire", "fenced", "leader"):
            def is_right(message: str | None, call: str = call) -> bool:
                if message is None:
                    return call not in self.fails
                return call in (*self.fails, "leader") and self.is_true(message)
            self.cell(f"{call}, {age}", lambda call=call: client(call), is_right, self.is_harmless)
            self.kinds |= client.kinds()
        is_out = "votes" in self.fails and (age == "running" or self.row.is_seen_by_new_nodes)
        self.cell(f"nodes(), {age}", lambda: client("nodes"),
                  self.shows_outage if is_out else lambda seen: seen["voters"] >= seen["quorum"])
        if is_out:
            self.kinds |= client.kinds()

    def check_leases(self, client: Client) -> None:
        """Each loss must name the cause: a lease gets no second try."""
        def is_told(why: str | None) -> bool:
            if re.search("no vote for up to", why or ""):
                return False  # the short guard on renewals says nothing about the next lock
            return why is None or self.is_true(why) or self.is_interim(why)
        self.cell("leases", lambda: set(client("losses")),
                  lambda seen: all(map(is_told, seen)) and (all(seen) or "lease" not in self.fails),
                  lambda seen: all(map(is_told, seen)))

    def check_tool(self) -> None:
        def is_right(seen: tuple[int, str]) -> bool:
            status, text = seen
            advice = "\n".join(re.findall(" -> (.*)", text))
            tells = bool(re.search(self.row.cause, text)
                         and re.search(f"^({self.row.advice})", advice, re.M))
            if "gate" in self.fails:
                return status == 69 and tells
            return status == 0 and (tells or "warning" not in self.fails)
        self.cell("gate", self.gate, is_right)
        if self.row.doctor:
            self.cell("doctor", self.findings,
                      lambda seen: re.search(self.row.doctor, seen.split("\n")[0]))

    def check_repair(self, clients: dict[str, Client]) -> None:
        def is_well(seen: dict) -> bool:
            # The two warnings of a handshake stay true for as long as its connection lasts.
            return seen["voters"] >= seen["quorum"] and all(
                node["state"] == "up" and not node["guard"]
                and re.match("$|the fair queue|it is not durable", node["error"])
                for node in seen["nodes"])
        for age, client in clients.items():
            # This comes first, since an idle client must notice the repair too.
            self.cell(f"repaired nodes(), {age}", lambda c=client: c("nodes"), is_well)
            for call in ("acquire", "fenced", "leader", "renew"):
                self.cell(f"repaired {call}, {age}", lambda c=client, call=call: c(call),
                          lambda message: message is None)
        self.cell("repaired gate", self.gate, lambda seen: seen[0] == 0 and " -> " not in seen[1])
        if self.row.doctor:
            self.cell("repaired doctor", self.findings,
                      lambda seen: not re.search(self.row.doctor, seen))

    def run(self) -> None:
        row, deployment = self.row, self.deployment
        row.prepare(deployment)
        clients = {}
        if not row.is_in_uri:
            clients["running"] = running = Client(deployment, self.cleanup)
            self.cell("start", lambda: running("nodes")["nodes"],
                      lambda nodes: all(node["state"] == "up" for node in nodes))
            self.cell("start", lambda: running(f"hold {TTL}"), bool)
            self.cells.clear()
        row.fault(deployment)
        clients["new"] = Client(deployment, self.cleanup)
        for age, client in clients.items():
            self.check_client(age, client)
        assert row.kind in self.kinds or row.kind not in KINDS, (
            f"the reports show {sorted(self.kinds)}, but not {row.kind}")
        self.check_tool()
        if not row.is_in_uri:
            self.check_leases(running)
        row.repair(deployment)
        if row.is_in_uri:
            clients["new"].finish()
            clients["new"] = Client(deployment, self.cleanup)
        self.check_repair(clients)
        for client in clients.values():
            client.finish()


def in_namespace(name: str) -> int:
    """Runs one row in a network namespace of its own, and returns the number of its cells."""
    script = f'ip link set lo up && ip address add {OTHER_ADDRESS}/32 dev lo && exec "$@"'
    enter = ["unshare", "-rn", "sh", "-c", script, "sh"]
    if subprocess.run([*enter, "true"], capture_output=True).returncode != 0:
        raise Skip("this needs a network namespace, and iproute2")
    done = subprocess.run([*enter, sys.executable, *sys.argv, "--in-namespace", "--rows", name],
                          capture_output=True, text=True)
    if skipped := re.match("skipped [^:]*: (.*)", done.stdout):
        raise Skip(skipped[1])
    assert done.returncode == 0, done.stdout + done.stderr
    return int(re.search(r"(\d+) cells", done.stdout)[1])


def run(row: Row, topology: str) -> int | None:
    """Returns the number of cells: 0 after a skip, and None after a failure."""
    name = f"{row.name} on {topology}"
    try:
        if row.needs_namespace and not ARGS.in_namespace:
            count, shown = in_namespace(name), []
        else:
            with ExitStack() as cleanup:
                trial = Trial(row, topology, cleanup)
                trial.run()
            count, shown = len(trial.cells), trial.cells * ARGS.verbose
        report = "\n".join([f"ok      {name}", *shown])
    except Skip as why:
        count, report = 0, f"skipped {name}: {why}"
    except (AssertionError, OSError, ValueError, subprocess.SubprocessError) as why:
        count, report = None, f"FAILED  {name}: {why}"
    print(report + "\n", end="", flush=True)
    return count


def causes_without_a_row() -> set[str]:
    covered = {row.kind for row in ROWS}
    covered |= {kind for kind, (file, test) in TESTED_ELSEWHERE.items()
                if test in (ROOT / "tests" / file).read_text()}
    return KINDS - covered


def main() -> bool:
    assert not causes_without_a_row(), f"no row for {causes_without_a_row()}"
    trials = [(row, topology) for row in reversed(ROWS) for topology in row.on.split()
              if re.search(ARGS.rows, f"{row.name} on {topology}")
              and (topology in row.quick_on or not ARGS.quick)]
    # Under a sanitizer, parsing the machine's trust store can time out, which is a second cause.
    os.environ["SSL_CERT_FILE"] = os.devnull
    start = time.monotonic()
    with ThreadPoolExecutor(4 if ARGS.quick else 10) as pool:  # the rows mostly wait
        counts = list(pool.map(lambda trial: run(*trial), trials))
    print(f"{len(counts)} rows, {sum(filter(None, counts))} cells, {counts.count(0)} skipped, "
          f"{counts.count(None)} failed, in {time.monotonic() - start:.0f} s")
    return any(counts) and None not in counts


sys.exit(0 if main() else 1)
