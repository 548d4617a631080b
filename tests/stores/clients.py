"""Makes a Client of each example in a directory: docs/examples/data, or a damaged copy of it."""

import contextlib
import importlib.util
import os
import re
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager
from functools import cache
from pathlib import Path
from types import ModuleType

import django.apps
import django.conf
import django.db
import pymysql
import sqlalchemy
from bank import Client, Order
from stores import HOST, ObjectStore, RedisStore, SqlStore, Store
from support.manual import DOCS, PATIENCE, page

EXAMPLES = DOCS / "examples/data"
BUILD = DOCS.parent / "build/release"

# Takes a port, and yields an example's Store for the calling thread.
Opener = Callable[[int], AbstractContextManager]


def output_of(command: list[object], port: int, nodes: str) -> str:
    """Raises RuntimeError with the program's messages if it fails."""
    done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, capture_output=True,
                          env=os.environ | {"PGPORT": str(port), "REDLOCK_NODES": nodes},
                          text=True, timeout=PATIENCE)
    if done.returncode != 0:
        raise RuntimeError(f"status {done.returncode}: {done.stderr}")
    return done.stdout.strip()


def transfer_program(command: list[object]) -> Client:
    return lambda port, order: output_of(
        [*command, order.operation, order.source, order.target, order.amount], port, order.nodes)


def libpq(directory: Path, _: Store) -> Client:
    if directory == EXAMPLES:
        return transfer_program([BUILD / "bin/example_transfer"])
    flags = subprocess.check_output(
        "pkg-config --cflags --libs libpq libuv hiredis openssl".split(), text=True).split()
    subprocess.run(["c++", "-std=c++20", f"-I{DOCS.parent}/include", "transfer.cc",
                    BUILD / "lib/libredlock.a", *flags], cwd=directory, check=True)
    return transfer_program([directory / "a.out"])


def psql(directory: Path, _: Store) -> Client:
    script = directory / "withdraw.sh"
    (run,) = re.findall(r"(redlock run .* --) \./withdraw\.sh", script.read_text())
    return lambda port, order: output_of(
        [*run.split(), script, order.operation, order.source, order.amount], port, order.nodes)


def page_program(store: SqlStore) -> Client:
    """The Python program of docs/data.md, which always withdraws 60."""
    (program,) = re.findall("```python\n(.*?)```", page("data.md"), re.S)
    return lambda port, order: output_of(
        ["env", f"PYTHONPATH={EXAMPLES}", sys.executable, "-c", program, store.url.format(port),
         order.operation], port, order.nodes)


def _load(file: Path) -> ModuleType:
    spec = importlib.util.spec_from_file_location(file.stem, file)
    module = sys.modules[file.stem] = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return module


def with_sqlalchemy(directory: Path, store: SqlStore) -> Opener:
    example = _load(directory / "with_sqlalchemy.py")

    @contextlib.contextmanager
    def opened(port: int) -> Iterator[object]:
        engine = sqlalchemy.create_engine(store.url.format(port))
        try:
            yield example.Store(engine)
        finally:
            engine.dispose()
    return opened


@cache
def set_up_django() -> None:
    pymysql.install_as_MySQLdb()
    django.conf.settings.configure()
    django.setup()


def with_django(directory: Path, store: SqlStore, alias: str = "default") -> Opener:
    """Any other alias than "default" needs a router."""
    set_up_django()
    django.apps.apps.all_models["bank"].clear()  # the models of an earlier copy
    example = _load(directory / "with_django.py")
    engine, name = ("mysql", "bank") if "mysql" in store.url else ("postgresql", "postgres")

    @contextlib.contextmanager
    def opened(port: int) -> Iterator[object]:
        how = {"ENGINE": f"django.db.backends.{engine}", "NAME": name, "HOST": HOST, "PORT": port,
               "USER": "root" if engine == "mysql" else ""}
        other = {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:"}
        databases = django.db.ConnectionHandler({"default": other} | {alias: how})
        for db in databases.all():
            django.db.connections[db.alias] = db  # only for this thread
        try:
            yield example.Store()
        finally:
            databases.close_all()
    return opened


def with_redis(directory: Path, store: RedisStore) -> Opener:
    example = _load(directory / "with_redis.py")

    @contextlib.contextmanager
    def opened(port: int) -> Iterator[object]:
        with store.connect(port) as client:
            yield example.Store(client)
    return opened


def with_s3(directory: Path, store: ObjectStore) -> Opener:
    example, session = _load(directory / "with_s3.py"), threading.Lock()

    @contextlib.contextmanager
    def opened(port: int) -> Iterator[object]:
        with session:  # boto3's default session is not thread-safe
            s3 = store.connect(port)
        with contextlib.closing(s3):
            yield example.Store(s3, "bank")
    return opened


def python(example: Callable[[Path, Store], Opener], directory: Path, store: Store) -> Client:
    opened, withdraw = example(directory, store), _load(directory / "withdraw.py").withdraw

    def client(port: int, order: Order) -> str:
        with opened(port) as accounts:
            return withdraw(contextlib.nullcontext(), accounts, order.operation, order.source,
                            order.amount)
    return client
