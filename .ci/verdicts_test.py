"""Changes each kind of input of each cached check, and expects the check to run again.

The checks are the real scripts, in a small repository. Their tools are stand-ins that log calls.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from verdicts import ROOT, program

STAND_IN = """#!/bin/sh
case $1 in --version | -V | env) exec cat "$0.version" ;; esac
echo "$*" >>"$CALLS"
eval "${MEANWHILE-}"
"""
COMPILER = """printf '#!/bin/sh\\necho Full statespace search, errors: 0' >pan; chmod +x pan\n"""


class Case(unittest.TestCase):
    command = ()

    def setUp(self) -> None:
        self.scratch = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        self.root = self.scratch / "first"
        self.env = {k: v for k, v in os.environ.items() if not k.startswith(("GIT_", "CCACHE_"))}
        self.env |= {"CCACHE_DIR": f"{self.scratch}/cache", "CALLS": f"{self.scratch}/calls",
                     "PATH": f"{self.scratch}/bin:{os.environ['PATH']}",
                     "GIT_CONFIG_GLOBAL": os.devnull}
        shutil.copytree(ROOT / ".ci", self.root / ".ci")
        shutil.copy(ROOT / ".gitignore", self.root)
        self.append("tools/packages.sh", "#!/bin/sh\n")
        self.append("tests/old.h")
        self.git("init")
        self.release()
        (self.scratch / "bin").mkdir()
        (self.scratch / "bin/python3").symlink_to(sys.executable)

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", "-c", "user.name=test", "-c", "user.email=t@localhost", *arguments],
                       cwd=self.root, env=self.env, check=True, capture_output=True)

    def release(self) -> None:
        self.git("add", "--all")
        self.git("commit", "--message=test")

    def append(self, name: str, text: str = "\n") -> None:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        with path.open("a") as file:
            file.write(text)
        path.chmod(0o755)

    def stand_in(self, *names: str) -> None:
        for name in names:
            self.append(f"../bin/{name}", STAND_IN)
            self.append(f"../bin/{name}.version", "go2\n")

    def runs(self, status: int = 0, **env: str) -> bool:
        calls = Path(self.env["CALLS"])
        calls.unlink(missing_ok=True)
        done = subprocess.run(self.command, cwd=self.root, env=self.env | env, capture_output=True)
        self.assertEqual(done.returncode, status, done)
        return calls.exists()

    def expect_inputs(self, *names: str) -> None:
        self.assertTrue(self.runs(1, MEANWHILE="exit 3"))
        self.assertTrue(self.runs(), "a failure was cached")
        self.root = self.root.rename(self.scratch / "second")
        self.append("unrelated")
        self.assertFalse(self.runs(), "another clone misses the pass")
        for name in names:
            self.append(name)
            self.assertTrue(self.runs(), name)
            self.assertFalse(self.runs(), name)


class Tidy(Case):
    command = ("python3", ".ci/lint_code.py", "--baseline=HEAD", "tidy")
    flags = ""

    def setUp(self) -> None:
        super().setUp()
        self.stand_in("clang-tidy-22")
        (self.scratch / "bin/clang").symlink_to(program("clang-tidy-22").with_name("clang"))
        self.append(".clang-tidy")
        self.append("lib/a.cc", '#include "old.h"\n#include <outer.h>\n')
        self.append("../system/outer.h", "#include <in ner.h>\n")
        self.append("../system/in ner.h")

    def runs(self, status: int = 0, **env: str) -> bool:
        command = f"c++ -I{self.root}/build -isystem {self.scratch}/system {self.flags}"
        database = "build/tidy/compile_commands.json"
        (self.root / database).unlink(missing_ok=True)
        self.append(database, json.dumps([{"file": f"{self.root}/lib/a.cc", "command": command}]))
        return super().runs(status, **env)

    def test_inputs(self) -> None:
        hides_a_header = "build/outer.h"
        self.expect_inputs("lib/a.cc", "lib/new.h", "tests/old.h", "../system/in ner.h",
                           hides_a_header, ".clang-tidy", ".ci/lint_code.py",
                           "../bin/clang-tidy-22", "../bin/clang-tidy-22.version")
        self.flags = "-DOTHER"
        self.assertTrue(self.runs())

    def test_a_finding_is_not_cached(self) -> None:
        for _ in range(2):
            self.assertTrue(self.runs(1, MEANWHILE="echo 'lib/a.cc:1:1: warning: bad'"))

    def test_a_header_that_loses_its_exemption_is_checked(self) -> None:
        self.command += ("lib",)
        finding = "echo 'tests/old.h:1:1: warning: bad'"
        self.assertTrue(self.runs(MEANWHILE=finding))
        self.git("rm", "--cached", "tests/old.h")
        self.git("commit", "--message=test")
        self.assertTrue(self.runs(1, MEANWHILE=finding))


class Models(Case):
    command = ("tests/model/run", "--quick", "m/*")

    def test_inputs(self) -> None:
        self.stand_in("spin", "cc")
        self.append("../bin/cc", COMPILER)
        self.append("tests/model/run", (ROOT / "tests/model/run").read_text())
        self.append("tests/model/m.pml", "#ifndef N\n")
        self.append("tests/model/cases.txt", "m/one quick")
        self.expect_inputs("tests/model/m.pml", "tests/model/common.pml", "tests/model/run",
                           "../bin/spin.version", "../bin/cc.version")
        self.append("tests/model/cases.txt", " N=2")
        self.assertTrue(self.runs())
        self.command = ("tests/model/run", "m/*")
        self.assertTrue(self.runs(), "the full run uses the cache")


class JavaScript(Case):
    command = (".ci/lint", "javascript")

    def test_inputs(self) -> None:
        self.stand_in("node", "npm")
        peer = "bench/peers/node-redlock"
        self.append(f"{peer}/a.js")
        for linter in "eslint", "tsc":
            self.append(f"{peer}/node_modules/.bin/{linter}", STAND_IN)
        self.expect_inputs(f"{peer}/a.js", f"{peer}/eslint.config.js", f"{peer}/package-lock.json",
                           ".ci/lint_peers", "../bin/node.version")


class Go(Case):
    command = (".ci/lint", "go")

    def setUp(self) -> None:
        super().setUp()
        self.stand_in("go", "gofmt")
        for module in "rounds", "redsync", "etcd":
            self.append(f"bench/peers/{module}/go.mod", "go 1\n")

    def test_inputs(self) -> None:
        self.expect_inputs("bench/peers/rounds/a.go", "bench/peers/redsync/go.mod",
                           "bench/peers/etcd/go.sum", ".ci/lint_peers", "../bin/go.version")

    def test_an_edit_during_the_check_leaves_no_verdict(self) -> None:
        source = self.root / "bench/peers/etcd/a.go"
        self.assertTrue(self.runs(MEANWHILE=f"touch {source}"))
        self.assertTrue(self.runs())
        source.unlink()
        self.assertTrue(self.runs())

    def test_each_run_names_the_modules_that_it_leaves_out(self) -> None:
        for module in "redsync", "etcd":
            (self.root / f"bench/peers/{module}/go.mod").write_text("go 3\n")
        for _ in range(2):
            said = subprocess.check_output(self.command, cwd=self.root, env=self.env, text=True)
            self.assertRegex(said, "redsync needs go3.*\n.*etcd needs go3")
        self.assertTrue(self.runs(1, MEANWHILE='[ "$1" != vet ]'))

    def test_the_check_runs_without_a_usable_cache(self) -> None:
        self.assertTrue(self.runs())
        self.assertTrue(self.runs(CCACHE_DISABLE="1"))
        self.assertTrue(self.runs(CCACHE_DIR=f"{self.root}/tests/old.h"))


class Paths(Case):
    def test_each_must_match_a_file(self) -> None:
        self.stand_in("check")
        self.append("build/ignored")
        (self.root / "empty").mkdir()
        for path in "missing", "tests/*.cc", "build", "empty":
            self.command = (".ci/verdicts.py", "--tool=check -V", "--path=tests", f"--path={path}",
                            "check")
            self.assertFalse(self.runs(2), path)
            self.assertFalse(self.runs(2, CCACHE_DISABLE="1"), path)

    def test_the_check_always_runs_in_a_copy_without_git(self) -> None:
        self.stand_in("check")
        shutil.rmtree(self.root / ".git")
        self.command = (".ci/verdicts.py", "--tool=check -V", "--path=tests", "check")
        for _ in range(2):
            self.assertTrue(self.runs())
        self.assertTrue(self.runs(1, MEANWHILE="exit 3"))


if __name__ == "__main__":
    unittest.main()
