"""Runs clang-tidy, luacheck, ruff or mypy for .ci/lint, from the root of the repository.

All C++ of the library and the tool is checked. Any other file is checked only if it is new.
"""

import argparse
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, replace
from pathlib import Path

import verdicts

PRODUCT = ("include", "lib", "tools")
SOURCES = (".cc", ".cpp", ".cxx")
HEADERS = (".h", ".hh", ".hpp")

TIDY = "clang-tidy-22"  # Both Debians have this version.

# Findings that may exist only because two files share a translation unit.
CLASHES = ("clang-diagnostic-error", "readability-redundant-declaration")


class LintError(Exception):
    """A tool could not do its job."""


@dataclass(frozen=True, order=True)
class Line:
    """A line of source code, or a finding about that line."""

    file: Path
    number: int
    text: str

    def __str__(self) -> str:
        return f"{self.file}:{self.number}: {self.text}"


def lines_of(file: Path) -> list[Line]:
    texts = file.read_text(encoding="utf-8").removesuffix("\n").split("\n")
    return [Line(file, number, text) for number, text in enumerate(texts, 1)]


def joined(lines: list[Line]) -> str:
    return "".join(line.text + "\n" for line in lines)


def git(*arguments: str, env: dict[str, str] | None = None) -> list[str]:
    output = subprocess.check_output(["git", *arguments], text=True, env=env)
    return [field for field in re.split("[\0\n]", output) if field]


def all_files() -> set[Path]:
    names = git("ls-files", "-z", "--cached", "--others", "--exclude-standard")
    return {Path(name) for name in names if os.path.isfile(name)}


def new_files(baseline: str) -> set[Path]:
    """The files of the working tree that `baseline` did not have under any name."""
    if subprocess.run(["git", "cat-file", "-e", baseline], capture_output=True).returncode != 0:
        print(f"warning: no commit {baseline}; comparing with the oldest one", file=sys.stderr)
        baseline = git("rev-list", "--max-parents=0", "HEAD")[-1]
    old = set(git("ls-tree", "-rz", "--name-only", baseline))
    only_renames = ["-z", "--find-renames", "--diff-filter=R", "--name-status"]
    renames = git("log", "--reverse", "--topo-order", "--format=", *only_renames, f"{baseline}..")
    with tempfile.TemporaryDirectory() as scratch:
        # A private index lets git see renames to untracked files.
        env = {**os.environ, "GIT_INDEX_FILE": f"{scratch}/index"}
        git("add", "--all", "--intent-to-add", env=env)
        renames += git("diff", *only_renames, "HEAD", env=env)
    for before, after in zip(renames[1::3], renames[2::3], strict=True):
        if before in old:
            old.remove(before)
            old.add(after)
    return {file for file in all_files() if str(file) not in old}


def is_product(file: Path) -> bool:
    return file.parts[0] in PRODUCT


def is_test(file: Path) -> bool:
    return file.parts[0] == "tests" or file.stem.endswith("_test") or file.stem.startswith("test_")


def report(findings: set[Line]) -> bool:
    for finding in sorted(findings):
        print(finding, flush=True)
    return not findings


@dataclass
class Batch:
    """C++ files of one directory, read as one translation unit with the flags of them all."""

    files: list[Path]
    flags: tuple[str, ...]


def read_compile_flags() -> dict[Path, tuple[str, ...]]:
    """The preprocessor flags of each file that CMake builds."""
    flags = {}
    for entry in json.loads(Path("build/tidy/compile_commands.json").read_bytes()):
        words = shlex.split(entry["command"].replace("-isystem ", "-isystem"))
        own = tuple(word for word in words if word.startswith(("-D", "-I", "-isystem")))
        names = [entry["file"]]
        if "/Unity/" in names[0]:
            names = re.findall(r'#include "(.*)"', Path(names[0]).read_text(encoding="utf-8"))
        for name in names:
            flags[Path(os.path.relpath(Path(name).resolve()))] = own
    return flags


def make_batches(files: set[Path], one_source_each: bool) -> list[Batch]:
    built = read_compile_flags()

    def flags_of(file: Path) -> tuple[str, ...]:
        """Its own flags, or else the most common ones of the nearest files that are built.

        A header also gets the include paths of all sources beside it, since any may include it.
        """
        for place in (file, *file.parents):
            near = Counter(flags for other, flags in built.items() if other.is_relative_to(place))
            if near:
                is_beside = file.suffix in HEADERS and place == file.parent
                paths = [f for flags in near for f in flags if is_beside and f.startswith("-I")]
                return (*near.most_common(1)[0][0], *paths)
        raise LintError("the compilation database is empty")

    batches: dict[Path, Batch] = {}
    for file in sorted(files, key=lambda file: (file.suffix in SOURCES, file)):
        # A source that is not built may be the alternative to one that is, like no_tls.cc.
        is_alternative = file not in built and is_product(file)
        alone = file.suffix in SOURCES and (one_source_each or is_alternative)
        alone = alone or b"#include <boost/" in file.read_bytes()  # clashes with standalone Asio
        # Subdirectories join their parent, since the shared headers take most of the time.
        batch = batches.setdefault(file if alone else Path(*file.parent.parts[:2]), Batch([], ()))
        batch.files.append(file)
        batch.flags = tuple(dict.fromkeys(batch.flags + flags_of(file)))
    return sorted(batches.values(), key=lambda batch: -len(batch.files))


def unit_of(batch: Batch) -> list[Line]:
    # Sources are pasted in, not included: several checks look only at the main file.
    lines: list[Line] = []
    for file in batch.files:
        include = Line(file, 1, f'#include "{file.resolve()}"')
        lines += lines_of(file) if file.suffix in SOURCES else [include]
    # Several programs can share a batch.
    mains = [index for index, line in enumerate(lines) if line.text.startswith("int main(")]
    for index in mains if len(batch.files) > 1 else []:
        lines[index] = replace(lines[index], text=f"int main_{index}{lines[index].text[8:]}")
    return lines


def compiler_flags(batch: Batch) -> list[str]:
    flags = ["-std=c++23", "-Wno-everything", "-Wreserved-identifier", "-ferror-limit=0"]
    flags += sorted({f"-iquote{file.parent}" for file in batch.files})
    return [*flags, *batch.flags, "-Iinclude", "-Ilib", "-Itests"]


def headers_of(batch: Batch) -> list[Path]:
    """Asks clang-tidy's own compiler each time, since a new header can hide an old one."""
    command = [str(verdicts.program(TIDY).with_name("clang")), "-D__clang_analyzer__"]
    command += [*compiler_flags(batch), "-M", "-xc++", "-"]
    rule = subprocess.check_output(command, input=joined(unit_of(batch)), encoding="utf-8",
                                   stderr=subprocess.DEVNULL)
    names = re.findall(r"(?:\\.|[^\s\\])+", rule)[1:]
    return [Path(re.sub(r"\\(.)", r"\1", name)).resolve() for name in names]


def run_clang_tidy(batch: Batch, checks: str) -> set[Line]:
    lines = unit_of(batch)
    with tempfile.TemporaryDirectory() as scratch:
        unit = Path(scratch, "batch.cc").resolve()
        unit.write_text(joined(lines), encoding="utf-8")
        command = [TIDY, "--quiet", "--config-file=.clang-tidy", "--header-filter=.*"]
        command += [f"--checks={checks}", "--warnings-as-errors=-*", str(unit), "--"]
        command += compiler_flags(batch)
        done = subprocess.run(command, capture_output=True, encoding="utf-8")
    findings = set()
    pattern = r"^(\S.*?):(\d+):\d+: ((?:warning|error): .*)"
    for name, number, text in re.findall(pattern, done.stdout, re.MULTILINE):
        file = Path(name).resolve()
        if file == unit:
            findings.add(replace(lines[int(number) - 1], text=text))
        else:
            findings.add(Line(Path(os.path.relpath(file)), int(number), text))
    if done.returncode != (1 if any(map(is_compile_error, findings)) else 0):
        raise LintError(f"clang-tidy failed in {batch.files[0].parent}: {done.stdout}{done.stderr}")
    return findings


def is_compile_error(finding: Line) -> bool:
    return finding.text.startswith("error:")


def findings_in(batch: Batch, checks: str, covered: set[Path]) -> set[Line]:
    """The findings that count. A batch that has had none runs again only after a change."""
    findings: set[Line] = set()

    def check() -> bool:
        found = run_clang_tidy(batch, checks)
        findings.update(f for f in found if f.file in covered or is_compile_error(f))
        return not findings

    def inputs() -> verdicts.Inputs:
        yield from verdicts.tool(TIDY, "--version")
        yield from (checks, *compiler_flags(batch))
        yield from (Path(__file__).resolve(), Path(".clang-tidy"))
        for file in (*batch.files, *headers_of(batch)):
            yield file
            yield "covered" if Path(os.path.relpath(file)) in covered else "exempt"

    verdicts.passes(check, inputs)
    return findings


def tidy_batch(batch: Batch, checks: str, covered: set[Path]) -> set[Line]:
    """Checks a batch. If its files clash, checks it again in two parts."""
    findings = findings_in(batch, checks, covered)
    clashing = {f.file for f in findings if any(check in f.text for check in CLASHES)}
    if not clashing or len(batch.files) == 1:
        return findings
    apart = [file for file in batch.files if file in clashing]
    if not apart and not any(map(is_compile_error, findings)):
        return findings
    if len(apart) in (0, len(batch.files)):
        apart = batch.files[: len(batch.files) // 2]
    print("checking apart from their batch:", *apart, file=sys.stderr)
    findings = tidy_batch(Batch(apart, batch.flags), checks, covered)
    if any(map(is_compile_error, findings)):
        return findings  # a real error, which may fail every other file as well
    rest = [file for file in batch.files if file not in apart]
    return findings | tidy_batch(Batch(rest, batch.flags), checks, covered)


def check_cpp(new: set[Path], analyze: bool, only: list[Path]) -> bool:
    covered = new | set(filter(is_product, all_files()))
    # lint_peers checks these, since they need another library's headers.
    covered = {file for file in covered if not file.is_relative_to("bench/peers")}
    if not analyze:  # only long stages build these, and they are too slow for every run
        for directory in ("tests/asio", "tests/consumer/embedding"):
            covered = {file for file in covered if not file.is_relative_to(directory)}
    batches = make_batches({f for f in covered if f.suffix in SOURCES + HEADERS}, analyze)
    if only:
        batches = [b for b in batches if any(f.is_relative_to(p) for f in b.files for p in only)]
        if not batches:
            raise LintError("none of these paths has C++ that is checked")
    changes = []  # to the checks of .clang-tidy
    if not analyze:  # the compiler finds the same names, and the check takes a seventh of the time
        changes += ["-bugprone-reserved-identifier", "clang-diagnostic-reserved-*"]

    def checks_of(batch: Batch) -> str:
        # With the analyzer on every file, a run would outlast the weekly workflow's limit.
        with_analyzer = analyze and is_product(batch.files[0])
        return ",".join(changes if with_analyzer else [*changes, "-clang-analyzer-*"])

    found: set[Line] = set()
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        results = pool.map(lambda batch: tidy_batch(batch, checks_of(batch), covered), batches)
        for done, (batch, findings) in enumerate(zip(batches, results, strict=True), 1):
            if analyze:  # this is slow enough to need a sign of progress
                print(f"[{done}/{len(batches)}] {batch.files[0]}", file=sys.stderr)
            report(findings - found)
            found |= findings
    return not found


def expand_lua(file: Path) -> Iterator[Line]:
    """A script with its fragments, joined as lib/protocol/scripts/embed.sh joins them."""
    for line in lines_of(file):
        yield line
        words = line.text.split()
        if len(words) == 3 and words[:2] == ["--", "include"]:
            yield from expand_lua(file.parent / words[2])


def is_about_use(finding: Line) -> bool:
    return finding.text.startswith(("(W2", "(W31"))


def run_luacheck(script: list[Line]) -> set[Line]:
    command = ["luacheck", "--config=.luacheckrc", "--formatter=plain", "--codes", "-"]
    done = subprocess.run(command, input=joined(script), capture_output=True, encoding="utf-8")
    findings = [
        replace(script[min(int(number), len(script)) - 1], text=re.sub(r" on line \d+", "", text))
        for number, text in re.findall(r"^stdin:(\d+):\d+: (.*)", done.stdout, re.MULTILINE)
    ]
    if done.returncode not in ((1, 2) if findings else (0,)):
        raise LintError(f"luacheck failed on {script[0].file}: {done.stdout}{done.stderr}")
    # If a script includes a fragment twice, a variable is unused only if both copies are.
    copies = Counter(replace(line, text="") for line in script)
    return {
        finding
        for finding, times in Counter(findings).items()
        if not is_about_use(finding) or times >= copies[replace(finding, text="")]
    }


def check_lua(new: set[Path]) -> bool:
    scripts = {file: list(expand_lua(file)) for file in all_files() if file.suffix == ".lua"}
    parts = {file: {line.file for line in script} for file, script in scripts.items()}
    fragments = {part for file in scripts for part in parts[file] - {file}}
    results_with: dict[Path, list[set[Line]]] = defaultdict(list)
    findings: set[Line] = set()
    for file in scripts.keys() - fragments:
        result = run_luacheck(scripts[file])
        findings |= result
        for part in parts[file]:
            results_with[part].append(result)

    def counts(finding: Line) -> bool:
        if finding.file not in new:
            return finding.text.startswith("(E")  # a syntax error hides all other findings
        # A fragment's variable or value is unused only if no script uses it.
        return not is_about_use(finding) or all(finding in r for r in results_with[finding.file])

    return report(set(filter(counts, findings)))


def is_python(file: Path) -> bool:
    return file.suffix in (".py", ".pyi") or bool(re.match(rb"#!.*\bpython", file.read_bytes()))


def check_python(new: set[Path]) -> bool:
    files = sorted(filter(is_python, new))
    ruff = ["ruff", "check", "--quiet", "--no-cache", "--config=ruff.toml"]
    mypy = ["mypy", "--strict", "--no-error-summary", "--cache-dir=build/mypy"]
    mypy += ["--follow-imports=silent", "--ignore-missing-imports"]
    # One file per run: to mypy, all scripts without an extension are the same module.
    commands = [[*ruff, str(file)] for file in files]
    commands += [[*mypy, str(file)] for file in files if not is_test(file)]
    failed = [command for command in commands if subprocess.call(command) != 0]
    return not failed


def main() -> bool:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--baseline", required=True, help="the commit whose files are not new")
    parser.add_argument("check", choices=["tidy", "analyze", "lua", "python", "list-new"])
    parser.add_argument("only", nargs="*", type=Path, help="limits clang-tidy to these paths")
    arguments = parser.parse_args()
    new = new_files(arguments.baseline)
    if arguments.check == "list-new":
        print(*sorted(new), sep="\n")
        return True
    if arguments.check == "lua":
        return check_lua(new)
    if arguments.check == "python":
        return check_python(new)
    return check_cpp(new, analyze=arguments.check == "analyze", only=arguments.only)


if __name__ == "__main__":
    try:
        sys.exit(0 if main() else 1)
    except (LintError, OSError, subprocess.CalledProcessError) as error:
        sys.exit(f"lint: {error}")
