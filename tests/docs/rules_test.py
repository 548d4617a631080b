#!/usr/bin/env python3
"""Each rule of safety, waiting and admission names code, switches, mutants and tests that exist."""

import functools
import re
import unittest
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parents[2]


class Page(NamedTuple):
    text: str
    references: set[str]  # those that each of its rules must have
    rules_min: int


def read_page(name: str, references: set[str], rules_min: int) -> Page:
    return Page((ROOT / "docs/internals" / name).read_text(), references, rules_min)


SAFETY = read_page("safety.md", {"Code", "Model", "Mutant"}, 51)
WAITING = read_page("waiting.md", {"Code", "Test", "Mutant"}, 23)
ADMISSION = read_page("admission.md", {"Code", "Test", "Mutant"}, 8)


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


def faults_of(rule: str, text: str, references: set[str]) -> list[str]:
    named = {}
    for kind, listed in re.findall(r"\*(Code|Model|Mutant|Test):\*([^*]*)", text):
        named[kind] = re.findall(r"`([^`]+)`", listed)
    if not references <= named.keys():
        return [f"{rule} lacks its references"]
    switches = {name for name in SWITCHES if f"/{rule}_" in name}
    mutants = {name for name, rules in MUTANTS.items() if rule in rules}
    faults = [f"{rule}: no code {name}" for name in named["Code"] if not is_code(name)]
    faults += [f"{rule}: no test {name}" for name in named.get("Test", []) if not is_test(name)]
    for kind, known in (("Model", switches), ("Mutant", mutants)):
        faults += [f"{rule} has no {kind} {name}" for name in named.get(kind, [])
                   if name not in known]
        if known and not named.get(kind):
            faults.append(f"{rule} names no {kind}, but has {min(known)}")
    if not named.get("Test") and ("Test" in references or not named["Mutant"]):
        faults.append(f"{rule} needs a test")
    return faults


def check(page: Page) -> list[str]:
    rules = re.findall(r"^### ([A-Z]\d+):(.*?)(?=^#|\Z)", page.text, re.M | re.S)
    faults = [fault for rule, text in rules for fault in faults_of(rule, text, page.references)]
    return faults if len(rules) >= page.rules_min else ["too few rules were found"]


class Rules(unittest.TestCase):
    def assert_each_is_noticed(self, page: Page, *changes: tuple[str, str]) -> None:
        for right, wrong in changes:
            with self.subTest(right=right, wrong=wrong):
                changed = page._replace(text=page.text.replace(right, wrong, 1))
                self.assertEqual(len(check(changed)), 1)

    def test_the_pages_name_what_exists(self) -> None:
        for page in (SAFETY, WAITING, ADMISSION):
            self.assertEqual(check(page), [])

    def test_wrong_names_in_safety_rules_are_noticed(self) -> None:
        self.assert_each_is_noticed(
            SAFETY,
            ("`held_lease::refill`", "`held_lease::refill_all`"),
            ("`held_lease::refill`", "`guard::refill`"),
            ("`renew_entry.lua`", "`renew_entries.lua`"),
            ("`lease/N4_loss_is_final`", "`guards/N4_loss_is_final`"),
            ("`lease/N4_loss_is_final`", "none"),
            ("`lost_is_held_again`", "`drift_forgotten`"),
            ("`Identity.HasNoVoteInAnyRoleButMaster`", "`Identity.HasNoVote`"),
            ("*Code:* `ballot::count`", ""),
        )

    def test_wrong_names_in_waiting_rules_are_noticed(self) -> None:
        self.assert_each_is_noticed(
            WAITING,
            ("`waiter_fsm::pass_turn`", "`handover::pass_turn`"),
            ("`hand_over_hash`", "`hand_over_list`"),
            ("`early_wakeups.cause_few_attempts`", "`early_wakeups.cause_no_attempts`"),
            ("`attempt_for_every_wakeup`", "`kept_for_nobody`"),
            ("`attempt_for_every_wakeup`", "none"),
            ("`AnAcquire.AsksAllNodesAtOnceAndNoQueue`", "none"),
            ("*Test:* `ASplitVote.", "`ASplitVote."),
            ("### W14:", "### W14"),
        )

    def test_wrong_names_in_admission_rules_are_noticed(self) -> None:
        self.assert_each_is_noticed(
            ADMISSION,
            ("`admission_queue::stalls_at`", "`admission_queue::stalls`"),
            ("`round_timeout.h`", "`round_timeout.cc`"),
            ("`a_reconnect.fails_no_call`", "`admission.fails_no_call`"),
            ("`stalled_queue_keeps_its_tries`", "`attempt_not_admitted`"),
            ("*Mutant:* `iteration_takes_all_calls`.", ""),
        )


if __name__ == "__main__":
    unittest.main()
