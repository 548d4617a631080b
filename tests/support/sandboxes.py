"""Runs `redlock sandbox` for the Python scripts, and finds its servers."""

import contextlib
import re
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Self


class SandboxServer:
    """One running server of a sandbox. The attributes do not follow a restart."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.configuration = directory / "server.conf"
        self.settings = self.configuration.read_text(encoding="utf-8")
        self.port = int(re.findall(r"^port (\d+)", self.settings, re.M)[0])
        self.pid = int((directory / "pid").read_text())
        self.is_sentinel = "\nsentinel " in self.settings

    @classmethod
    def all_in(cls, sandbox: Path, *arguments: object) -> list[Self]:
        """Returns the servers by number. `arguments` are for the constructor of a subclass."""
        directories = sorted(sandbox.glob("[0-9]*"), key=lambda path: int(path.name))
        return [cls(directory, *arguments) for directory in directories]


@contextlib.contextmanager
def run_sandbox(tool: Path | str, *options: str,
                environment: Mapping[str, str] | None = None) -> Iterator[tuple[str, Path]]:
    """Yields REDLOCK_NODES and REDLOCK_SANDBOX. Raises AssertionError if the tool fails."""
    script = 'echo "$REDLOCK_NODES $REDLOCK_SANDBOX"; cat'
    with tempfile.TemporaryFile("w+") as log:
        with subprocess.Popen(
            [tool, "sandbox", *options, "--", "sh", "-c", script], env=environment,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True,
        ) as process:
            if started := process.stdout.readline():
                nodes, directory = started.strip().split(maxsplit=1)
                yield nodes, Path(directory)
        log.seek(0)
        assert process.returncode == 0, f"the sandbox ended with {process.returncode}: {log.read()}"
