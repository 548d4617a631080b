"""The examples of docs/python.md."""

import re
import subprocess
import sys

from live import ask
from rig import PATIENCE, ROOT, run, running

EXAMPLES = re.findall(r"```python\n(.*?)```", (ROOT / "docs/python.md").read_text(), re.S)


def example(containing):
    return next(text for text in EXAMPLES if containing in text)


def test_its_program_runs_and_campaigns_again_after_a_loss(tmp_path, servers):
    (tmp_path / "app.py").write_text("\n".join(EXAMPLES))
    with running([sys.executable, "-u", "app.py"], cwd=tmp_path) as app:
        assert re.fullmatch(r"paying with fence \d{16}\n", app.stdout.readline())
        first = app.stdout.readline()
        assert re.fullmatch(r"leading in term \d{16}\n", first)
        servers.flush("scheduler")
        assert next(line for line in app.stdout if line.startswith("leading") and line > first)
    for port in servers.ports:
        ask(port, "DEL", "redlock:scheduler")


def test_its_campaign_survives_a_bare_cancellation_but_can_be_cancelled(name):
    election = "import redlock_native\n" + example("async def campaign")
    done = run(election.replace("asyncio.run(campaign())", """
async def lead(errors=[KeyError, asyncio.CancelledError]):
    if errors:
        raise errors.pop()
    timeout.reschedule(0)
    await asyncio.sleep(60)

async def main():
    global timeout
    async with asyncio.timeout(None) as timeout:
        await campaign()

asyncio.run(main())
"""), name, status=1)
    assert done.stdout.count("term ended") == 2 and done.stderr.endswith("TimeoutError\n")


def test_its_recipe_for_unit_tests_passes(tmp_path, monkeypatch):
    monkeypatch.delenv("REDLOCK_NODES")
    (tmp_path / "a_test.py").write_text(example("pytest"))
    command = [sys.executable, "-m", "pytest", "-Werror"]
    assert "1 passed" in subprocess.check_output(command, cwd=tmp_path, text=True, timeout=PATIENCE)


def test_mypy_accepts_a_users_program_and_finds_its_mistakes(tmp_path):
    (tmp_path / "app.py").write_text("\n".join(EXAMPLES) + '''
@locks.lock("a")
async def double(x: int) -> int:
    async with locks.lock("b"):
        return 2 * x

async def mistakes() -> None:  # --strict fails on an unused "ignore"
    await double("1")  # type: ignore[arg-type]
    locks.lock("a", ttl="1")  # type: ignore[arg-type]
    locks.lock("a", ttl_ms=1)  # type: ignore[call-arg]
    locks.lock("a").acquire().held()  # type: ignore[operator]
    locks.lock("a").acquire(timeout=1)  # type: ignore[arg-type]
    locks.lock("a").release()  # type: ignore[attr-defined]
''')
    subprocess.run([sys.executable, "-m", "mypy", "--strict", "app.py"], cwd=tmp_path, check=True)
