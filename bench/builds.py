"""Compiles a benchmark against the working tree, or against the library of another commit."""

import shlex
import subprocess
import sys
from collections.abc import Sequence
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
WORK = ROOT / "build/report"
SCRIPT = Path(sys.argv[0]).name


def output_of(*command: object) -> str:
    words = [str(word) for word in command]
    done = subprocess.run(words, capture_output=True, text=True, cwd=ROOT)
    if done.returncode != 0:
        sys.exit(f"{SCRIPT}: {shlex.join(words)} failed\n{done.stdout}{done.stderr}")
    return done.stdout


def check_out(revision: str) -> Path:
    command = ["git", "rev-parse", "--quiet", "--verify", "--end-of-options"]
    command.append(f"{revision}^{{commit}}")
    commit = subprocess.run(command, stdout=subprocess.PIPE, text=True, cwd=ROOT).stdout.strip()
    if not commit:
        sys.exit(f"{SCRIPT}: {revision!r} is not a commit of this repository")
    tree = WORK / commit
    if not tree.exists():
        unfinished = WORK / "unfinished"
        output_of("rm", "-rf", unfinished)
        unfinished.mkdir(parents=True)
        output_of("git", "archive", "--output", unfinished / "all.tar", tree.name)
        output_of("tar", "--extract", "--file", unfinished / "all.tar", "--directory", unfinished)
        unfinished.rename(tree)
    return tree


def build(tree: Path, sources: Sequence[str], program: Path) -> Path:
    """Compiles today's `sources` against the library of `tree`."""
    release = tree / "build/release"
    output_of("cmake", "-S", tree, "--preset", "release")
    output_of("cmake", "--build", release, "--target", "redlock")
    libraries = output_of("pkg-config", "--libs", "libuv", "hiredis", "openssl").split()
    flags = ["-std=c++20", "-O2", "-pthread", f"-I{tree}/include", "-I."]
    program.parent.mkdir(parents=True, exist_ok=True)
    output_of("c++", *flags, *sources, release / "lib/libredlock.a", *libraries, "-o", program)
    return program
