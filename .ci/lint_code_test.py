"""Plants faults in a small repository, and checks that lint_code.py reports exactly those."""

import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROJECT = Path(__file__).resolve().parent.parent
BAD_CPP = "#pragma once\nstruct BadName {};\n"


class LintCodeTest(unittest.TestCase):
    def setUp(self) -> None:
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {k: v for k, v in os.environ.items() if not k.startswith("GIT_")}
        self.env["CCACHE_DIR"] = str(self.root / "build/cache")
        for name in (".clang-tidy", ".luacheckrc", "ruff.toml", ".gitignore"):
            shutil.copy(PROJECT / name, self.root)
        self.write("lib/a.cc", "static int twin() { return 1; }\n")
        self.write("lib/old.lua", "local given = undefined\n")
        self.write("tests/old.h", "struct OldHeader {};\n")
        self.write("tests/old.cc", "struct OldSource {};\n")
        self.write("tools/old.py", "import os\n")
        self.git("init")
        self.commit()
        self.git("tag", "release")

    def write(self, name: str, text: str) -> None:
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        (self.root / name).write_text(text)

    def git(self, *arguments: str) -> None:
        env = {**self.env, "GIT_CONFIG_GLOBAL": os.devnull}
        command = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost", *arguments]
        subprocess.run(command, cwd=self.root, env=env, check=True, capture_output=True)

    def commit(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=test")

    def lint(self, check: str) -> subprocess.CompletedProcess[str]:
        built = [{"file": str(file), "command": "c++"} for file in self.root.rglob("*.cc")]
        self.write("build/tidy/compile_commands.json", json.dumps(built))
        command = [sys.executable, PROJECT / ".ci/lint_code.py", "--baseline=release", check]
        return subprocess.run(command, cwd=self.root, env=self.env, capture_output=True, text=True)

    def expect(self, check: str, *places: str) -> None:
        done = self.lint(check)
        said = done.stdout + done.stderr
        self.assertEqual(set(re.findall(r"[\w/.]+?:\d+(?=:)", done.stdout)), set(places), said)
        self.assertEqual(done.returncode, 1 if places else 0, said)

    def test_new_sources_and_headers_that_nothing_includes_are_checked(self) -> None:
        names = ["include/a.h", "lib/b.cc", "tools/c.h", "tests/d.h", "bench/e.cc", "docs/f.cc"]
        for name in names:
            self.write(name, BAD_CPP)
        self.expect("tidy", *(f"{name}:2" for name in names))

    def test_checks_of_the_main_file_see_every_source_of_a_batch(self) -> None:
        self.write("lib/b.cc", "namespace n { struct s; }\nusing n::s;\n")
        self.expect("tidy", "lib/b.cc:2")

    def test_a_name_clash_is_no_finding_and_hides_none(self) -> None:
        self.write("lib/b.cc", "static int twin() { return 2; }\nint* p = 0;\n")
        self.expect("tidy", "lib/b.cc:2")

    def test_programs_share_a_batch_and_each_is_checked(self) -> None:
        for name in ("docs/a.cc", "docs/b.cc"):
            self.write(name, "int main() {\n  int* p = 0;\n}\n")
        self.expect("tidy", "docs/a.cc:2", "docs/b.cc:2")

    def test_reserved_names_are_found(self) -> None:
        self.write("lib/b.cc", "int a__b();\n#define A__B\n")
        self.expect("tidy", "lib/b.cc:1", "lib/b.cc:2")

    def test_the_analyzer_reads_only_the_product_and_the_other_checks_everything(self) -> None:
        divides_by_zero = "int f() {\n  int zero = 0;\n  return 1 / zero;\n}\n"
        for name in ("lib/b.cc", "tools/c.cc", "tests/d.cc"):
            self.write(name, divides_by_zero + "int* p = 0;\n")
        others = ["lib/b.cc:5", "tools/c.cc:5", "tests/d.cc:5"]
        self.expect("tidy", *others)
        self.expect("analyze", *others, "lib/b.cc:3", "tools/c.cc:3")

    def test_code_that_does_not_compile_fails(self) -> None:
        self.write("lib/b.cc", '#include "missing.h"\n')
        self.expect("tidy", "lib/b.cc:1")

    def test_old_files_stay_exempt_when_included_renamed_or_rewritten(self) -> None:
        self.git("mv", "tests/old.cc", "tests/moved.cc")
        self.commit()
        self.write("tests/moved.cc", BAD_CPP)
        (self.root / "tests/old.h").rename(self.root / "tests/moved.h")
        self.write("tests/new.cc", '#include "moved.h"\n')
        for check in ("tidy", "lua", "python"):
            self.expect(check)

    def test_the_oldest_commit_stands_in_for_a_missing_baseline(self) -> None:
        self.git("tag", "--delete", "release")
        self.write("tests/new.cc", BAD_CPP)
        self.commit()
        self.expect("tidy", "tests/new.cc:2")

    def test_a_lua_fragment_is_checked_inside_its_scripts(self) -> None:
        self.write("lib/part.lua", "local used = given\nlocal unused\nredis.call(typo)\n")
        self.write("lib/a.lua", "-- include old.lua\n-- include part.lua\nreturn used\n")
        self.write("lib/b.lua", "local given = KEYS[1]\n-- include part.lua\nleaked = 1\n")
        self.expect("lua", "lib/part.lua:2", "lib/part.lua:3", "lib/b.lua:3")

    def test_a_variable_of_a_repeated_fragment_needs_a_use_in_one_copy(self) -> None:
        self.write("lib/part.lua", "local used = 1\nlocal unused\n")
        twice = "do\n-- include part.lua\nend\n-- include part.lua\nreturn used\n"
        self.write("lib/a.lua", twice)
        self.expect("lua", "lib/part.lua:2")

    def test_python_gets_ruff_and_unless_it_is_a_test_mypy(self) -> None:
        for name in ("tools/script", "tests/script.py"):
            self.write(name, '#!/usr/bin/env python3\nimport os\n\nnumber: int = ""\n')
        self.expect("python", "tools/script:2", "tools/script:4", "tests/script.py:2")

    def test_a_linter_that_is_missing_or_crashes_fails(self) -> None:
        self.write("tools/new.py", "print()\n")
        checks = {"clang-tidy-22": "tidy", "luacheck": "lua", "ruff": "python", "mypy": "python"}
        programs = self.root / "build/bin"
        programs.mkdir(parents=True)
        (programs / "git").symlink_to(shutil.which("git"))
        self.env["PATH"] = str(programs)

        def install(linter: str, body: str) -> None:
            (programs / linter).write_text(f'#!/bin/sh\n[ "$1" = --version ] || {body}\n')
            (programs / linter).chmod(0o755)

        for linter in checks:
            install(linter, "exit 0")
        for linter, check in checks.items():
            self.expect(check)
            for body in ("kill -KILL $$", "exit 1"):
                install(linter, body)
                self.assertEqual(self.lint(check).returncode, 1, f"{linter}: {body}")
            (programs / linter).unlink()
            self.assertEqual(self.lint(check).returncode, 1, f"{linter} is missing")
            install(linter, "exit 0")


if __name__ == "__main__":
    unittest.main()
