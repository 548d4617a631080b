"""python_keywords_test.py RELEASE: each keyword of that release's LockManager remains."""

import ast
import inspect
import subprocess
import sys
from collections.abc import Iterator

import redlock_native


def released_keywords(release: str) -> Iterator[tuple[str, str]]:
    """Yields the name of the method and of the keyword, from the release's source."""
    source = subprocess.check_output(
        ["git", "show", f"{release}:lib/python/redlock_native/_manager.py"], text=True)
    manager = next(node for node in ast.parse(source).body
                   if isinstance(node, ast.ClassDef) and node.name == "LockManager")
    for method in manager.body:
        if isinstance(method, ast.FunctionDef | ast.AsyncFunctionDef):
            yield from ((method.name, keyword.arg) for keyword in method.args.kwonlyargs)


def main(release: str) -> None:
    released = set(released_keywords(release))
    assert ("lock", "wait") in released, released
    missing = sorted(
        (method, keyword) for method, keyword in released
        if keyword not in inspect.signature(getattr(redlock_native.LockManager, method)).parameters)
    assert not missing, f"keywords of {release} are gone: {missing}"


if __name__ == "__main__":
    main(sys.argv[1])
