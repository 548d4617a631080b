"""The part of `run` that is inside the namespaces."""

import sys
import unittest
from pathlib import Path

import clients
import contention
import schedules
from stores import postgresql


def try_transfer(program: Path) -> bool:
    command = [sys.executable, program] if program.suffix == ".py" else [program]
    client = clients.transfer_program(command)
    chosen, failures = schedules.ONE_ROW | schedules.TWO_ROWS, 0
    for name, schedule in chosen.items():
        try:
            schedules.run(schedule, postgresql(), client, is_transfer=True)
            print(f"ok      {name}")
        except AssertionError as error:
            failures += 1
            print(f"FAILED  {name}: {error}")
    print(f"{len(chosen) - failures} of {len(chosen)} schedules passed")
    return failures == 0


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["--transfer", program]:
            sys.exit(0 if try_transfer(Path(program).resolve()) else 1)
        case ["--measure"]:
            contention.compare()
        case options:
            here = str(Path(__file__).parent)
            unittest.main(None, argv=["run", "discover", "-vs", here, "-p", "*_test.py", *options])
