#!/usr/bin/env python3
"""Skips a check that has already passed with the same inputs.

Each pass is an empty file in ccache's directory, named after a hash of the inputs. The hash leaves
out the path of the clone, so other clones find it. Without ccache, or with CCACHE_DISABLE set,
every check runs.
"""

import argparse
import contextlib
import functools
import hashlib
import os
import re
import shutil
import subprocess
import sys
import time
from collections.abc import Callable, Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
UNUSED_SECONDS_MAX = 30 * 24 * 3600
INCOMPLETE = 77  # the status of a command that found no fault, but had to leave something out

Inputs = Iterable[str | Path]  # A path stands for its name and its contents.


@functools.cache
def open_store() -> Path | None:
    """Returns the directory of the passes, and deletes those that are no longer used."""
    if "CCACHE_DISABLE" in os.environ:
        return None
    try:
        parent = subprocess.check_output(["ccache", "--get-config", "cache_dir"], text=True)
        store = Path(parent.removesuffix("\n"), "redlock-verdicts")
        store.mkdir(parents=True, exist_ok=True)
        for entry in store.iterdir():
            with contextlib.suppress(FileNotFoundError):  # another run may delete it first
                if entry.stat().st_mtime < time.time() - UNUSED_SECONDS_MAX:
                    entry.unlink()
    except (OSError, subprocess.CalledProcessError):
        return None
    return store


def program(name: str) -> Path:
    return Path(shutil.which(name) or name).resolve()


def tool(name: str, *version_arguments: str) -> Inputs:
    """A tool's version, and its executable, since a distribution's patch may keep the version."""
    version = subprocess.check_output([name, *version_arguments], text=True)
    return re.sub("Host CPU: .*", "", version), program(name)


def key_of(inputs: Callable[[], Inputs]) -> str | None:
    """Returns None if an input cannot be read. The check itself will say why."""
    key = hashlib.sha256()
    try:
        for one in (Path(__file__).resolve(), *inputs()):
            key.update(hashlib.sha256(os.fsencode(str(one).replace(str(ROOT), "."))).digest())
            key.update(hashlib.sha256(one.read_bytes() if isinstance(one, Path) else b"").digest())
    except (OSError, subprocess.CalledProcessError):
        return None
    return key.hexdigest()


def passes(check: Callable[[], bool], inputs: Callable[[], Inputs]) -> bool:
    """Calls `check` unless it has passed with these inputs."""
    store = open_store()
    key = key_of(inputs) if store else None
    if not store or not key:
        return check()
    if not (store / key).exists():
        if not check():
            return False
        if key_of(inputs) != key:  # after an edit meanwhile, it is unknown which version passed
            return True
    with contextlib.suppress(OSError):  # the cache may be full or read-only
        (store / key).touch()
    return True


def files_in(*pathspecs: str) -> list[Path]:
    listing = ["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard", "--"]
    names = subprocess.check_output([*listing, *pathspecs], text=True).split("\0")[:-1]
    return [Path(name) for name in sorted(names)]


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--tool", required=True, help="a command that prints the tool's version")
    parser.add_argument("--path", required=True, action="append",
                        help="inputs, as a pathspec; files that git ignores are left out")
    parser.add_argument("command", nargs="+",
                        help=f"the check; with status {INCOMPLETE}, it passes but is not cached")
    arguments = parser.parse_args()
    if not (ROOT / ".git").exists() or not shutil.which("git"):  # nothing can list the inputs
        return subprocess.call(arguments.command) in (0, INCOMPLETE)
    for path in arguments.path:
        if not files_in(path):
            parser.error(f"--path {path} matches no file")
    status = 0

    def check() -> bool:
        nonlocal status
        status = subprocess.call(arguments.command)
        return status == 0

    def inputs() -> Inputs:
        return *arguments.command, *tool(*arguments.tool.split()), *files_in(*arguments.path)

    return passes(check, inputs) or status == INCOMPLETE


if __name__ == "__main__":
    sys.exit(0 if main() else 1)
