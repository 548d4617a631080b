"""Builds the API reference with Doxygen, and fails on a warning or an undocumented declaration."""

import argparse
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[2]


def run_doxygen(include: Path, output: Path) -> list[str]:
    """Writes `html` and `xml` in `output`, and returns the warnings."""
    for stale in ("html", "xml"):
        shutil.rmtree(output / stale, ignore_errors=True)
    output.mkdir(parents=True, exist_ok=True)
    header = (ROOT / "include/redlock/version.h").read_text(encoding="utf-8")
    version = re.findall(r'#define REDLOCK_VERSION "(.*)"', header)[0]
    done = subprocess.run(
        ["doxygen", ROOT / "tools/reference/Doxyfile"],
        cwd=include,
        env={
            **os.environ,
            "REDLOCK_VERSION": version,
            "REDLOCK_API_OUTPUT": str(output),
            "REDLOCK_API_FRONT_PAGE": str(ROOT / "tools/reference/front_page.dox"),
        },
        stderr=subprocess.PIPE,
        encoding="utf-8",
        check=False,
    )
    if done.returncode != 0:
        sys.exit(f"{done.stderr}api-docs: doxygen exited with {done.returncode}")
    return done.stderr.splitlines()


def is_documented(entity: ElementTree.Element) -> bool:
    parts = [*entity.findall("briefdescription"), *entity.findall("detaileddescription")]
    return any(text.strip() for part in parts for text in part.itertext())


def needs_comment(member: ElementTree.Element) -> bool:
    is_deleted = re.search(r"=\s*delete\b", "".join(member.itertext())) is not None
    is_friend_type = member.get("kind") == "friend" and not member.findtext("argsstring")
    return member.get("prot") != "private" and not is_deleted and not is_friend_type


def place_of(entity: ElementTree.Element) -> str:
    location = entity.find("location")
    assert location is not None
    return f"{location.get('file')}:{location.get('line', '1')}"


def undocumented_in(scope: ElementTree.Element) -> Iterator[str]:
    """Yields a message for the file or class itself, and for its members and enumerators."""
    name = scope.findtext("compoundname")
    if scope.get("kind") not in ("namespace", "dir") and not is_documented(scope):
        yield f"{place_of(scope)}: {name} is not documented"
    for member in filter(needs_comment, scope.iter("memberdef")):
        for entity in (member, *member.findall("enumvalue")):
            if not is_documented(entity):
                yield f"{place_of(member)}: {entity.findtext('name')} is not documented"


def undocumented(xml: Path) -> Iterator[str]:
    for entry in ElementTree.parse(xml / "index.xml").iter("compound"):
        for scope in ElementTree.parse(xml / f"{entry.get('refid')}.xml").iter("compounddef"):
            if scope.get("prot") != "private":
                yield from undocumented_in(scope)


def main() -> int:
    parser = argparse.ArgumentParser(prog="api-docs", description=__doc__)
    parser.add_argument("--include", type=Path, default=ROOT / "include", help="the headers")
    parser.add_argument("--output", type=Path, default=ROOT / "build/api", help="the results")
    arguments = parser.parse_args()
    output = arguments.output.resolve()

    problems = run_doxygen(arguments.include, output)
    problems += sorted(set(undocumented(output / "xml")))
    if problems:
        print(*problems, sep="\n", file=sys.stderr)
        return 1
    print(f"The API reference is in {output}/html/index.html")
    return 0


if __name__ == "__main__":
    sys.exit(main())
