#!/usr/bin/env python3
"""Each safety rule names code, model switches, mutants and tests that exist."""

import functools
import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PAGE = (ROOT / "docs/internals/safety.md").read_text()


def read_all(folder: str, *suffixes: str) -> dict[Path, str]:
    return {p: p.read_text() for p in (ROOT / folder).rglob("*") if p.suffix in suffixes}


LIB = read_all("lib", ".h", ".cc", ".lua")
TESTS = "".join(read_all("tests", ".cc").values())


def read_switches() -> set[str]:
    """All of them, as MODEL/SWITCH."""
    switches = set()
    for model, body in re.findall(r"^(\w+)/.*\n((?:  .*\n)*)",
                                  (ROOT / "tests/model/cases.txt").read_text(), re.M):
        switches |= {f"{model}/{name}" for name in re.findall(r"^  (\w+)", body, re.M)}
    return switches


def read_mutants() -> dict[str, list[str]]:
    """The rules that each one breaks, by its name."""
    text = "\n".join(read_all("tests/mutants", ".txt").values())
    return {name: rules.split(", ")
            for name, rules in re.findall(r"^(\w+)\n([A-Z][\w, ]*):", text, re.M)}


SWITCHES, MUTANTS = read_switches(), read_mutants()


@functools.cache
def is_code(name: str) -> bool:
    """A file, a free function, or a member that its class's file or a qualified name shows."""
    if "." in name:
        return any(path.name == name for path in LIB)
    owner, _, member = name.rpartition("::")
    for path, text in LIB.items():
        wanted = member if path.stem == owner else name
        definition = rf"^(?!\s*(//|--|return )).*[\w>&*] {wanted}\("
        if wanted in text and re.search(definition, text, re.M):
            return True
    return False


@functools.cache
def is_test(name: str) -> bool:
    suite, _, case = name.partition(".")
    return re.search(rf"^TEST(_F|_P)?\({suite},\s+{case}\)", TESTS, re.M) is not None


def faults_of(rule: str, text: str) -> list[str]:
    named = {}
    for kind, listed in re.findall(r"\*(Code|Model|Mutant|Test):\*([^*]*)", text):
        named[kind] = re.findall(r"`([^`]+)`", listed)
    if not {"Code", "Model", "Mutant"} <= named.keys():
        return [f"{rule} lacks its references"]
    switches = {name for name in SWITCHES if f"/{rule}_" in name}
    mutants = {name for name, rules in MUTANTS.items() if rule in rules}
    faults = [f"{rule}: no code {name}" for name in named["Code"] if not is_code(name)]
    faults += [f"{rule}: no test {name}" for name in named.get("Test", []) if not is_test(name)]
    for kind, known in (("Model", switches), ("Mutant", mutants)):
        faults += [f"{rule} has no {kind} {name}" for name in named[kind] if name not in known]
        if known and not named[kind]:
            faults.append(f"{rule} names no {kind}, but has {min(known)}")
    if not named["Mutant"] and not named.get("Test"):
        faults.append(f"{rule} has neither a mutant nor a test")
    return faults


def check(page: str) -> list[str]:
    rules = re.findall(r"^### ([A-Z]\d+):(.*?)(?=^#|\Z)", page, re.M | re.S)
    faults = [fault for rule, text in rules for fault in faults_of(rule, text)]
    return faults if len(rules) > 50 else ["hardly any rule was found"]


class Rules(unittest.TestCase):
    def test_the_page_names_what_exists(self) -> None:
        self.assertEqual(check(PAGE), [])

    def test_wrong_names_are_noticed(self) -> None:
        for right, wrong in (
            ("`held_lease::refill`", "`held_lease::refill_all`"),
            ("`held_lease::refill`", "`guard::refill`"),
            ("`renew_entry.lua`", "`renew_entries.lua`"),
            ("`lease/N4_loss_is_final`", "`guards/N4_loss_is_final`"),
            ("`lease/N4_loss_is_final`", "none"),
            ("`lost_is_held_again`", "`drift_forgotten`"),
            ("`Identity.HasNoVoteInAnyRoleButMaster`", "`Identity.HasNoVote`"),
            ("*Code:* `ballot::count`", ""),
        ):
            with self.subTest(wrong):
                self.assertEqual(len(check(PAGE.replace(right, wrong, 1))), 1)


if __name__ == "__main__":
    unittest.main()
