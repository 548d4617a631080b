"""The rows of the table of causes: each fault, what the reports must say of it, and its repair."""

import re
import signal
import subprocess
from collections.abc import Callable
from dataclasses import dataclass

from deployment import USER, Deployment, Skip
from support.certificates import certify
from support.front import answer_in_http, front, relay
from support.launcher import TEST_SERVER
from support.signals import send_signal

Step = Callable[[Deployment], object]
EVERYWHERE = "standalone sentinel cluster"
ALL_LOCKS = "acquire fenced votes gate"
DISCONNECT = "CLIENT KILL USER locker"
LIKELY = "likely causes?: "
DOCTOR = "run `redlock doctor`"
WAIT = "wait|retry then|$"  # A guard needs no advice.
RESTARTING = "Connection refused|LOADING|before any answer"
OTHER_ADDRESS = "192.0.2.1"  # exists only in the network namespace of a row
VERSION = tuple(map(int, re.search(
    r"v=(\d+)\.(\d+)", subprocess.check_output([TEST_SERVER, "--version"], text=True)).groups()))


@dataclass
class Row:
    """The texts are patterns. `repair` does what the advice says, wherever a test can."""

    name: str
    fault: Step
    repair: Step
    cause: str
    advice: str  # an order if the cause singles it out; otherwise LIKELY or DOCTOR
    doctor: str | None  # the first finding, as "what -> fix"; None if the fault spares the tool
    # The columns that fail. All others must keep working, except that a lease may be lost, and the
    # leader unknown, for this row's cause.
    fails: str = f"{ALL_LOCKS} lease leader"
    on: str = "standalone"
    quick_on: str = EVERYWHERE
    masters: int = 3
    prepare: Step = lambda d: None
    meanwhile: str = "(?!)"  # other causes that are true while the fault sets in
    is_in_uri: bool = False  # so that it cannot come after a client has connected
    is_seen_by_new_nodes: bool = True  # False if it looks like an ACL for other resources
    needs_namespace: bool = False

    @property
    def kind(self) -> str:
        """The name up to a comma. If that is a node_trouble or a guard, the row covers it, and
        fails unless the client reports it."""
        return self.name.partition(",")[0]


def orders(*commands: str) -> Step:
    return lambda d: d.order(*commands)


def acl(rules: str) -> Step:
    return orders(f"ACL SETUSER locker {rules}")


def signal_masters(number: int) -> Step:
    return lambda d: [send_signal(master.pid, number) for master in d.masters]


def uris(pattern: str = "^", replacement: str = "") -> Step:
    return lambda d: d.rewrite_nodes(pattern, replacement)


def restarts(settings: str) -> Step:
    return lambda d: ([master.compact() for master in d.masters], d.restart(settings))


def wait(_: Deployment) -> None:
    """A guard ends by itself."""


def fail_to_save(d: Deployment) -> None:
    for master in d.masters:
        (master.directory / "dump.rdb").mkdir()
        master.order('CONFIG SET save "3600 1"')
        master.order("BGSAVE")
        master.await_reply("INFO persistence", "rdb_last_bgsave_status:err")


def save_again(d: Deployment) -> None:
    for master in d.masters:
        (master.directory / "dump.rdb").rmdir()
        master.order("SAVE")


def lack_replicas(d: Deployment) -> None:
    if VERSION < (7, 0):
        raise Skip("this server lets scripts write without replicas")
    d.order("CONFIG SET min-replicas-to-write 2")


def run_endless_script(d: Deployment) -> None:
    d.order("CONFIG SET lua-time-limit 1")
    for master in d.masters:
        master.connect().sendall(b'EVAL "local a = 0 while true do a = a + 1 end" 0\r\n')
        master.await_reply("PING", "BUSY")


def fill(d: Deployment) -> None:
    """Adds data that takes over a minute to load with SLOW_LOAD."""
    master = d.masters[0]
    if VERSION >= (7, 0):
        master.order("""EVAL "for i = 1, 20000 do redis.call('SETRANGE', i, 0, """
                     """redis.sha1hex(i) .. redis.sha1hex(-i)) end return 1" 0""")
        master.compact()
    else:
        with (master.directory / "appendonly.aof").open("ab") as log:
            log.write(b"*2\r\n$3\r\nDEL\r\n$1\r\na\r\n" * 2_000_000)


def write_password(d: Deployment) -> None:
    (d.directory / "password").write_text("secret\n")
    d.flags = [f"--password-file={d.directory}/password"]
    d.rewrite_nodes(":secret@", ":@")


def lose_password(d: Deployment) -> None:
    """A running client goes on with the password that it has read, until that is refused."""
    (d.directory / "password").unlink()
    d.order("ACL SETUSER locker resetpass >other", DISCONNECT)


def require_tls(d: Deployment) -> None:
    key = certify(d.directory / "crt", alternatives=["IP:127.0.0.1"])
    if not d.masters[0].ask("CONFIG GET tls-port"):
        raise Skip("this server has no TLS")
    d.restart(f"port 0\ntls-port PORT\ntls-auth-clients no\ntls-cert-file {d.directory}/crt\n"
              f"tls-key-file {key}")


def use_tls(d: Deployment) -> None:
    d.rewrite_nodes("redis:", "rediss:")
    d.flags = [f"--tls-ca={d.directory}/crt"]


def answer_as_web_server(d: Deployment) -> None:
    port = d.masters[0].cleanup.enter_context(front(answer_in_http))
    d.rewrite_nodes(f":{d.masters[0].port}", f":{port}")


def cut_at_each_lock(d: Deployment) -> None:
    """Adds a proxy that passes a handshake, but closes the connection at a request for a lock."""
    master = d.masters[0]
    port = master.cleanup.enter_context(front(
        lambda client: relay(client, master.port, cut_at=b"redlock:cause/")))
    d.rewrite_nodes(f":{master.port}", f":{port}")


def come_from_afar(d: Deployment) -> None:
    for master in d.masters:
        master.settings = master.settings.replace("bind 127.0.0.1\n", "")
    d.restart("protected-mode no")
    d.rewrite_nodes("127.0.0.1", OTHER_ADDRESS)


def start_old_cluster(d: Deployment) -> None:
    if VERSION >= (7, 0):
        raise Skip("this server is new enough")
    d.restart("cluster-enabled yes")
    for master, start, end in zip(d.masters, (0, 5461, 10923), (5461, 10923, 16384), strict=True):
        master.await_reply("PING", "PONG")
        master.ask("CLUSTER ADDSLOTS", *map(str, range(start, end)))
        master.order(f"CLUSTER MEET 127.0.0.1 {d.masters[0].port}")
    for master in d.masters:
        master.await_reply("CLUSTER INFO", "cluster_state:ok")
    d.rewrite_nodes("^redis(.*?)durable=1.*", r"redis+cluster\1votes=3")


def set_slots(state: str) -> Step:
    """Applies to the slots of all votes. NEXT is another master."""
    def step(d: Deployment) -> None:
        for master, other in zip(d.masters, d.masters[1:] + d.masters, strict=False):
            target = state.replace("NEXT", other.ask("CLUSTER MYID"))
            for key in master.ask("KEYS *owner").split():
                master.order(f"CLUSTER SETSLOT {master.ask('CLUSTER KEYSLOT', key)} {target}")
    return step


def on_sentinels(*commands: str) -> Step:
    return lambda d: [s.order(command) for s in d.sentinels for command in commands]


def lock_sentinels_out(d: Deployment) -> None:
    """They know the master's old run ID, and cannot learn the one that it has after this."""
    d.masters[0].settings += "user sentinel on >right ~* &* +@all\n"
    on_sentinels("SENTINEL SET locks1 auth-user sentinel auth-pass wrong quorum 9",
                 "SENTINEL SET locks1 down-after-milliseconds 2000")(d)
    d.restart("requirepass other")


def promote(d: Deployment) -> None:
    d.order("REPLICAOF 127.0.0.1 1", "REPLICAOF NO ONE")


def let_evict(d: Deployment) -> None:
    d.order("CONFIG SET maxmemory 1gb", "CONFIG SET maxmemory-policy volatile-ttl")


def evict_a_page(d: Deployment) -> None:
    """The page expires first, so the server needs no other key for room."""
    for master in d.masters:
        used = int(re.search(r"used_memory:(\d+)", master.ask("INFO memory"))[1])
        page = next(name for name in map(str, range(1000))
                    if master.ask("SETRANGE", name, "50000000", "x").strip().isdigit())
        master.order(f"PEXPIRE {page} 2000")
        master.order(f"CONFIG SET maxmemory {used + 40_000_000}")
        master.await_reply("INFO stats", r"evicted_keys:[1-9]")
        master.order("CONFIG SET maxmemory 1gb")


ADD_USER = orders(f"ACL SETUSER {USER}")
DENY_QUEUES = acl("resetkeys ~redlock:* ~redlock-fence:*")
# The server must still reply promptly. Redis 6.2 does so only after each 1,000 commands of an AOF.
SLOW_LOAD = ("key-load-delay 5000\nloading-process-events-interval-bytes 1024" if VERSION >= (7, 0)
             else "key-load-delay 1")
ACL_REMEDY = "complete the user's ACL"
KEY_DENIED = "NOPERM .* key"

ROWS = [
    # ---- The connection ----
    Row("closed", cut_at_each_lock, uris(), "the server closed the connection",
        f"{LIKELY}a restart, a proxy, CLIENT KILL", None, masters=1,
        is_in_uri=True, fails="acquire fenced"),
    Row("refused", lambda d: [m.kill() for m in d.masters],
        lambda d: [m.start() for m in d.masters],
        "Connection refused", DOCTOR, f"Connection refused -> {LIKELY}a stopped server",
        meanwhile=RESTARTING),
    Row("silent", signal_masters(signal.SIGSTOP), signal_masters(signal.SIGCONT),
        "reply is overdue|not answer in time|no reply", f"{LIKELY}a frozen or busy server",
        f"in time -> {LIKELY}a frozen", quick_on=""),
    # The name is too long for DNS, so that no query is sent.
    Row("host_name", uris("127.0.0.1", "x" * 64 + ".invalid"), uris(),
        "cannot resolve", f"{LIKELY}a wrong host name",
        f"cannot resolve .* -> {LIKELY}a wrong host", is_in_uri=True),
    Row("hangs_up", require_tls, use_tls, "before any answer", f"{LIKELY}a proxy.*rediss",
        f"-> {LIKELY}a proxy.*rediss", is_in_uri=True),
    Row("tls", uris("redis:", "rediss:"), uris(), "TLS",
        f"{LIKELY}.*a port without TLS|correct the URI",
        "-> .*(a port without TLS|write redis,)", is_in_uri=True, quick_on=""),
    Row("not_redis", answer_as_web_server, uris(), "not a Redis server",
        f"{LIKELY}another service", f"not a Redis server -> {LIKELY}another service", masters=1,
        is_in_uri=True),
    Row("certificate", lambda d: (require_tls(d), d.rewrite_nodes("redis:", "rediss:")), use_tls,
        "certificate is refused", "correct the certificates", "refused.* -> .*--tls-ca",
        is_in_uri=True),
    Row("no_credentials", lose_password, lambda d: (ADD_USER(d), write_password(d)),
        "No such file", "repair this client's password file",
        "No such file.* -> make the password file readable", prepare=write_password),
    Row("login", orders("ACL DELUSER locker"), ADD_USER, "WRONGPASS",
        "correct the login", "WRONGPASS.* -> check the user name.*password",
        on=EVERYWHERE),
    Row("protected_mode", orders("CONFIG SET protected-mode yes", DISCONNECT),
        orders("CONFIG SET requirepass other"), "protected mode", "set a password on",
        "protected mode.* -> give the server a password", prepare=come_from_afar,
        needs_namespace=True, quick_on=""),
    Row("wrong_uri", uris(r"\?", "/99?"), uris(), "DB index", f"{LIKELY}a wrong URI",
        f"DB index.* -> {LIKELY}a wrong database", is_in_uri=True),
    Row("too_old", start_old_cluster, lambda d: (d.restart(), d.rewrite_nodes()),
        "too old", "upgrade", "too old.* -> upgrade", is_in_uri=True, quick_on="",
        needs_namespace=True),  # other programs could have the ports of the cluster bus
    Row("max_clients", orders("CONFIG SET maxclients 1", DISCONNECT),
        orders("CONFIG SET maxclients 100"), "max number of clients",
        "close idle connections or raise maxclients", "max number.* -> raise maxclients",
        on=EVERYWHERE),
    Row("duplicate", uris("(.*)127.0.0.1(.*)", r"\g<0>,\1localhost\2"), uris(),
        "the same server as.*its own server", "$", "same server.* -> to give each node a server",
        masters=1, is_in_uri=True, fails=ALL_LOCKS),
    Row("replica", orders("REPLICAOF 127.0.0.1 1"), Deployment.restart, "a replica of|READONLY",
        DOCTOR, f"is a replica.* -> {LIKELY}a wrong address",
        quick_on=""),
    # The tool has no such option, and only warns.
    Row("evicts", orders("CONFIG SET maxmemory 1gb", "CONFIG SET maxmemory-policy allkeys-lru"),
        orders("CONFIG SET maxmemory-policy noeviction"), "allkeys-lru",
        "give the locks a server of their own",
        "allkeys-lru, .* -> give the locks a server of their own.*maxmemory-policy noeviction",
        prepare=lambda d: d.flags.append("--require-noeviction"),
        fails="acquire fenced votes lease leader"),

    # ---- The server's state ----
    Row("memory", orders("CONFIG SET maxmemory 1"), orders("CONFIG SET maxmemory 0"),
        "OOM ", "free memory", "OOM .* -> free memory", fails=ALL_LOCKS, on=EVERYWHERE),
    Row("persistence", fail_to_save, save_again, "MISCONF ",
        "repair the server's persistence", "MISCONF .* -> repair its persistence",
        fails=f"{ALL_LOCKS} lease"),
    Row("replicas", lack_replicas, orders("CONFIG SET min-replicas-to-write 0"), "NOREPLICAS ",
        "restore the replicas", "NOREPLICAS .* -> restore its replicas",
        fails=f"{ALL_LOCKS} lease", on=EVERYWHERE, quick_on="standalone"),
    Row("busy_script", run_endless_script, orders("SCRIPT KILL"), "BUSY ", "wait for the script",
        "BUSY .* -> .*SCRIPT KILL", masters=1, on=EVERYWHERE, quick_on="standalone"),
    Row("loading", lambda d: d.restart(SLOW_LOAD),
        Deployment.restart, "LOADING ", "wait",
        "LOADING .* -> wait.*do not restart", masters=1, prepare=fill, meanwhile=RESTARTING),
    Row("paused", orders("CLIENT PAUSE 600000 WRITE"), orders("CLIENT UNPAUSE"), "answers reads",
        f"{LIKELY}a failover, CLIENT PAUSE WRITE", f"no write.* -> {LIKELY}.*CLIENT PAUSE",
        fails=f"{ALL_LOCKS} lease", on=EVERYWHERE, quick_on="standalone"),
    Row("missing_command", restarts('rename-command SET ""'), Deployment.restart,
        "Unknown .*script: SET", f"{LIKELY}rename-command",
        f"SET -> {LIKELY}rename-command", fails=ALL_LOCKS, meanwhile=RESTARTING),
    Row("unknown, an error in a script", restarts('rename-command SET ""\nrename-command TTL SET'),
        Deployment.restart, "Wrong number of args calling", DOCTOR,
        "Wrong number of args.* -> the cause is not known", fails=ALL_LOCKS, meanwhile=RESTARTING),

    # ---- The ACL ----
    Row("permission, SET", acl("-set"), ADD_USER, "SET|'set'", ACL_REMEDY, r"SETUSER locker \+set",
        fails=ALL_LOCKS, on=EVERYWHERE),
    Row("permission scripts", acl("-@scripting"), ADD_USER, "'eval", ACL_REMEDY,
        r"SETUSER locker \+eval", fails=f"{ALL_LOCKS} lease", on=EVERYWHERE, quick_on="standalone"),
    Row("permission DEL", acl("-del"), ADD_USER, "DEL|'del'", ACL_REMEDY, r"SETUSER locker \+del",
        fails="acquire fenced warning", on=EVERYWHERE, quick_on="standalone"),
    # Before Redis 7.2, an error inside a batch of renewals has neither the command nor its line.
    Row("permission PEXPIRE", acl("-pexpire"), ADD_USER,
        f"PEXPIRE|'pexpire'|subcommand(?=.*{DOCTOR})", ACL_REMEDY,
        r"SETUSER locker \+pexpire", fails="lease warning", on=EVERYWHERE, quick_on="standalone"),
    Row("permission INFO", acl("-@dangerous"), ADD_USER, "INFO", ACL_REMEDY,
        r"SETUSER locker \+info", on="sentinel cluster", quick_on=""),
    Row("permission lock keys", acl("resetkeys ~redlock-queue:* ~redlock-fence:*"), ADD_USER,
        KEY_DENIED, f"{ACL_REMEDY} if (key_prefix|--key-prefix) is right",
        rf"~redlock:\* -> {LIKELY}a --key-prefix", is_seen_by_new_nodes=False,
        on=EVERYWHERE, quick_on="standalone"),
    Row("permission fence keys", acl("resetkeys ~redlock:* ~redlock-queue:*"), ADD_USER,
        rf"{KEY_DENIED}(?=.*redlock-fence:\*)|redlock-fence:\*", ACL_REMEDY,
        r"SETUSER locker '~redlock-fence:\*'",
        fails="fenced warning", on=EVERYWHERE, quick_on="standalone"),
    Row("permission queue keys", DENY_QUEUES, ADD_USER,
        f"the fair queue: {KEY_DENIED}", ACL_REMEDY, r"SETUSER locker '~redlock-queue:\*'",
        fails="warning"),
    Row("permission markers", DENY_QUEUES, ADD_USER,
        KEY_DENIED, ACL_REMEDY, r"SETUSER locker '~redlock-queue:\*'", on="sentinel cluster",
        quick_on=""),

    # ---- Sentinel and Cluster ----
    Row("cluster_down",
        orders("CONFIG SET cluster-require-full-coverage yes", "CLUSTER DELSLOTS 0"),
        lambda d: d.masters[0].order("CLUSTER ADDSLOTS 0"), "CLUSTERDOWN|cluster is down",
        f"{LIKELY}a slot without a running master", f"-> {LIKELY}a slot without a running master",
        on="cluster", quick_on=""),
    Row("slot_moves", set_slots("MIGRATING NEXT"), set_slots("STABLE"), "ASK |TRYAGAIN ",
        f"{LIKELY}a slot migration", f"-> {LIKELY}an open migration",
        fails="acquire fenced gate", on="cluster", quick_on=""),
    Row("lost_master", lambda d: d.masters[0].kill(), lambda d: d.masters[0].start(),
        "Connection refused", DOCTOR,
        f"Connection refused -> {LIKELY}a stopped", on="sentinel", quick_on=""),
    Row("unconfirmed, dead Sentinels", lambda d: [s.kill() for s in d.sentinels[1:]],
        lambda d: [s.start() for s in d.sentinels[1:]], "Sentinel .*Connection refused",
        DOCTOR, f"as a Sentinel.* -> {LIKELY}a stopped", on="sentinel",
        fails=f"{ALL_LOCKS} lease", quick_on=""),
    Row("unconfirmed, refused login",
        on_sentinels("ACL SETUSER default >new", "CLIENT KILL TYPE normal"),
        on_sentinels("ACL SETUSER default nopass"), "Sentinel .*NOAUTH",
        "correct the login", "NOAUTH.* -> .*sentinel_password",
        on="sentinel", fails=f"{ALL_LOCKS} lease"),
    Row("unconfirmed, forgotten group",
        lambda d: [s.order("SENTINEL REMOVE locks1") for s in d.sentinels[1:]],
        lambda d: [s.order(f"SENTINEL MONITOR locks1 127.0.0.1 {d.masters[0].port} 2")
                   for s in d.sentinels[1:]],
        "monitors no group", DOCTOR, "No such master.* -> .*SENTINEL MONITOR",
        on="sentinel", fails=f"{ALL_LOCKS} lease", quick_on=""),
    Row("permission, new markers", orders("ACL SETUSER locker -set", "FLUSHALL"), ADD_USER,
        "marker", ACL_REMEDY, r"SETUSER locker \+set", on="sentinel cluster", fails=ALL_LOCKS,
        quick_on="", meanwhile="a flush|SET|'set'|being written"),
    Row("unmarked", orders("CONFIG SET maxmemory 1", "FLUSHALL"), orders("CONFIG SET maxmemory 0"),
        "(unmarked; its marker|grants no lock): .*OOM ", "free memory", "OOM .* -> free memory",
        on="sentinel cluster", fails=ALL_LOCKS, quick_on="",
        meanwhile="a flush|OOM |being written"),
    # The Sentinels still name the old master, as they do in the middle of a failover.
    Row("failover", orders("REPLICAOF 127.0.0.1 1"), orders("REPLICAOF NO ONE"), "a replica of",
        f"{LIKELY}a failover or restart", f"is a replica.* -> {LIKELY}a failover in progress",
        on="sentinel", quick_on="", meanwhile="READONLY"),
    Row("unseen_master", lock_sentinels_out, on_sentinels("SENTINEL SET locks1 auth-pass right"),
        "but a Sentinel does not", f"{LIKELY}Sentinels that cannot log in",
        f"but a Sentinel does not -> {LIKELY}.*auth-pass", on="sentinel", quick_on="",
        fails=f"{ALL_LOCKS} lease", meanwhile=f"{RESTARTING}|not the one that the witnesses name"),
    # While the Sentinels disagree, no message may give another order than to wait.
    Row("new_owner",
        lambda d: d.sentinels[0].await_reply("SENTINEL FAILOVER locks1", "OK"), wait, "new owner",
        WAIT, "just become a master.* -> wait", on="sentinel", fails=ALL_LOCKS, quick_on="",
        meanwhile="failover|guarded node"),

    # ---- The guards of standalone masters ----
    Row("restarted", lambda d: d.restart("appendfsync everysec"), wait,
        "restarted|have just started", WAIT, "has just started.* -> wait", fails=ALL_LOCKS,
        meanwhile=RESTARTING, quick_on=""),
    Row("promoted", promote, wait, "promoted", WAIT, "been a replica.* -> wait",
        fails=ALL_LOCKS, meanwhile="a replica of|READONLY", quick_on=""),
    Row("promoted without its record",
        lambda d: (DENY_QUEUES(d), promote(d), d.order(DISCONNECT)),
        ADD_USER, f"the promotion record: {KEY_DENIED}", ACL_REMEDY,
        r"SETUSER locker '~redlock-queue:\*'", fails=ALL_LOCKS, meanwhile="a replica of|READONLY",
        quick_on=""),
    Row("flushed", orders("DEL redlock-queue:redlock-queue:db0"), wait, "flushed",
        "if it recurs, give the locks a database or server of their own",
        "has been flushed.* -> wait", fails=ALL_LOCKS, quick_on=""),
    Row("evicted", evict_a_page, wait, "evicted",
        "if it recurs, give the locks a server of their own", "has evicted keys.* -> wait",
        prepare=let_evict, fails=ALL_LOCKS, on=EVERYWHERE, quick_on=""),
    Row("unverified", acl("-@dangerous"), ADD_USER, "unverified", "allow a complete INFO",
        r"SETUSER locker \+info", fails=ALL_LOCKS, meanwhile="INFO: NOPERM", quick_on=""),
    Row("clock_stepped", lambda d: d.set_clocks_ahead(3), lambda d: d.set_clocks_ahead(0),
        "clock stepped", f"{LIKELY}a step of the server's clock",
        "has a clock that is .* -> run chrony", prepare=lambda d: d.set_clocks_ahead(0),
        masters=1, fails=ALL_LOCKS, quick_on=""),
]
