"""Starts each store on first use, and reads and changes its accounts without the code under test.

The ports are fixed and nothing stops the stores, so this works only in the namespaces of `run`.
"""

import contextlib
import itertools
import json
import re
import shutil
import socket
import subprocess
import tempfile
import unittest
from collections.abc import Callable
from dataclasses import dataclass
from functools import cache
from pathlib import Path

import boto3
import psycopg
import pymysql
from botocore.client import BaseClient
from redis import Redis
from support.launcher import ServerProcess
from support.manual import DOCS, PATIENCE, page

HOST = "127.0.0.1"
Connection = psycopg.Connection | pymysql.Connection
_SERVERS: list[ServerProcess] = []
_LOCK_DATABASES = itertools.count(1)


def _start(command: str, probe: Callable[[], object], directory: str = "",
           user: str | None = None) -> ServerProcess:
    """Returns once `probe` raises no exception."""
    assert Path("/proc/1/cmdline").read_text().count("stores/main.py"), "use tests/stores/run"
    server = ServerProcess(command.split(), cwd=directory or tempfile.mkdtemp(), user=user)
    _SERVERS.append(server)

    def is_ready() -> bool:
        with contextlib.suppress(Exception):
            probe()
            return True
        return False

    server.wait_until(is_ready, f"{command} is ready")
    return server


@dataclass
class SqlStore:
    port: int
    connect: Callable[[int], Connection]
    url: str  # for SQLAlchemy, with {} for the port
    count_blocked: str
    id_type: str = "UUID"
    # What the first write of an attempt contains, and what the request that makes it final does.
    write = rb"(?i)INSERT\s+INTO|SET\s+\W?(balance|version)"
    commit = rb"(?i)COMMIT\b"

    def __post_init__(self) -> None:
        self._db = self.connect(self.port)
        for statement in page("examples/data/schema.sql").split(";")[:-1]:
            self.query(statement.replace("id UUID", f"id {self.id_type}"))
        self.query("ALTER TABLE account ADD fence BIGINT NOT NULL DEFAULT 0, ADD rating TEXT")

    def query(self, statement: str, *values: object) -> list[tuple]:
        with self._db.cursor() as cursor:
            cursor.execute(statement, values or None)
            return list(cursor.fetchall()) if cursor.description else []

    def clear(self) -> None:
        self.query("DELETE FROM account")
        self.query("DELETE FROM operation")
        self.query("INSERT INTO account (id, balance) VALUES (7, 0), (9, 0)")

    def deposit(self, account: int, amount: int) -> None:
        self.query("UPDATE account SET balance = balance + %s, version = version + 1 WHERE id = %s",
                   amount, account)

    def balance(self, account: int) -> int:
        return self.query("SELECT balance FROM account WHERE id = %s", account)[0][0]

    def blocked(self) -> int:
        """The number of sessions that wait for a row lock."""
        return int(self.query(self.count_blocked)[0][-1])


def _postgresql_programs() -> Path:
    return max(Path("/usr/lib/postgresql").glob("*/bin/initdb"),
               key=lambda path: int(path.parts[-3])).parent


def _connect_postgresql(port: int) -> Connection:
    return psycopg.connect(port=port, autocommit=True, prepare_threshold=None)


def run_postgresql(command: str) -> str:
    """Runs a program of PostgreSQL in a new directory, and returns the directory."""
    directory = tempfile.mkdtemp()
    shutil.chown(directory, "postgres")
    subprocess.run(f"{_postgresql_programs()}/{command}".split(), check=True, cwd=directory,
                   user="postgres", stdout=subprocess.DEVNULL)
    return directory


def start_postgresql(directory: str, port: int) -> ServerProcess:
    return _start(f"{_postgresql_programs()}/postgres -D data -F -h {HOST} -p {port}"
                  " -c unix_socket_directories= -c dynamic_shared_memory_type=mmap",
                  lambda: _connect_postgresql(port).close(), directory, "postgres")


@cache
def postgresql(port: int = 5432) -> SqlStore:
    start_postgresql(run_postgresql("initdb --no-sync --auth=trust data"), port)
    return SqlStore(port, _connect_postgresql, f"postgresql+psycopg://{HOST}:{{}}",
                    "SELECT count(*) FROM pg_locks WHERE NOT granted")


def _connect_mysql(port: int, database: str | None = "bank") -> Connection:
    return pymysql.connect(host=HOST, port=port, user="root", database=database, autocommit=True,
                           ssl_disabled=True, client_flag=pymysql.constants.CLIENT.FOUND_ROWS)


def _create_bank(port: int) -> None:
    with _connect_mysql(port, None) as db:
        db.query("CREATE DATABASE bank")


@cache
def mariadb() -> SqlStore:
    _start(f"mariadbd --no-defaults --user=root --datadir={tempfile.mkdtemp()} --socket=socket"
           f" --skip-grant-tables --skip-ssl --bind-address={HOST} --innodb-log-file-size=8M",
           lambda: _create_bank(3306))
    return SqlStore(3306, _connect_mysql, f"mariadb+pymysql://root@{HOST}:{{}}/bank",
                    "SHOW GLOBAL STATUS LIKE 'Innodb_row_lock_current_waits'")


@cache
def mysql() -> SqlStore:
    program = DOCS.parent / "build/mysql/bin/mysqld"  # The one in PATH can be MariaDB's.
    if not program.exists():
        raise unittest.SkipTest("MySQL needs micromamba")
    server = f"{program} --no-defaults --user=root --datadir={tempfile.mkdtemp()}"
    subprocess.run([*server.split(), "--initialize-insecure"], check=True, capture_output=True)
    _start(f"{server} --socket=socket --mysqlx=OFF --bind-address={HOST} --port=3307"
           " --tls-version=", lambda: _create_bank(3307))  # The proxy must be able to read the SQL.
    (id_type,) = re.findall(r"`(CHAR\(\d+\))`", page("data.md"))
    return SqlStore(3307, _connect_mysql, f"mysql+pymysql://root@{HOST}:{{}}/bank",
                    "SELECT count(DISTINCT requesting_thread_id)"
                    " FROM performance_schema.data_lock_waits", id_type)


class RedisStore:
    port = 6379
    write = commit = rb"EVAL\r"

    def __init__(self) -> None:
        self._client = self.connect(self.port)
        _start(f"redis-server --bind {HOST} --databases 2000", self._client.ping)

    def connect(self, port: int) -> Redis:
        return Redis(HOST, port, socket_timeout=PATIENCE)

    def clear(self) -> None:
        self._client.flushdb()

    def deposit(self, account: int, amount: int) -> None:
        self._client.hincrby(f"account/{account}", "value", amount)
        self._client.hincrby(f"account/{account}", "version", 1)

    def balance(self, account: int) -> int:
        return int(self._client.hget(f"account/{account}", "value") or 0)

    def blocked(self) -> int:
        return 0  # Redis has no row locks.


class ObjectStore:
    port = 8333
    write = commit = rb"^PUT "

    def __init__(self) -> None:
        if not shutil.which("weed"):
            raise unittest.SkipTest("SeaweedFS needs micromamba")
        self._s3 = self.connect(self.port)
        directory = tempfile.mkdtemp()
        _start(f"weed server -dir={directory} -ip={HOST} -ip.bind={HOST} -s3"
               " -master.telemetry=false -master.volumeSizeLimitMB=8 -volume.max=30"
               f" -filer.localSocket={directory}/filer -s3.localSocket={directory}/s3", self._probe)

    def _probe(self) -> None:
        socket.create_connection((HOST, self.port)).close()  # boto3 would back off
        if not self._s3.list_buckets()["Buckets"]:
            self._s3.create_bucket(Bucket="bank")
        self.deposit(7, 1)

    def connect(self, port: int) -> BaseClient:
        def in_one_piece(request: object, **_: object) -> None:
            request.headers.pop("Expect", None)  # so that the proxy gets the body without a reply

        s3 = boto3.client("s3", endpoint_url=f"http://{HOST}:{port}", region_name="us-east-1")
        s3.meta.events.register("before-send.s3.PutObject", in_one_piece)
        return s3

    def _body(self, account: int) -> dict:
        try:
            return json.load(self._s3.get_object(Bucket="bank", Key=f"account/{account}")["Body"])
        except self._s3.exceptions.NoSuchKey:
            return {"balance": 0, "outcomes": {}}

    def clear(self) -> None:
        self._s3.delete_object(Bucket="bank", Key="account/7")

    def deposit(self, account: int, amount: int) -> None:
        body = self._body(account)
        body["balance"] += amount
        self._s3.put_object(Bucket="bank", Key=f"account/{account}", Body=json.dumps(body))

    def balance(self, account: int) -> int:
        return self._body(account)["balance"]

    def blocked(self) -> int:
        return 0  # An object store has no row locks.


Store = SqlStore | RedisStore | ObjectStore
redis, seaweedfs = cache(RedisStore), cache(ObjectStore)


def private_nodes() -> str:
    """Returns a node list that no other client has, so that its locks exclude nobody."""
    return f"redis://{HOST}:{redis().port}/{next(_LOCK_DATABASES)}?restart_guard=0"
