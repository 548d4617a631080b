"""Trusted: the rules and hypotheses that the models use, each of which can be dropped.

A rule's name begins with its number in docs/internals/safety.md. A hypothesis begins with
`assume_`, and says here where it comes from. names_test.py checks both.
"""

import contextlib
from collections.abc import Iterator
from typing import NamedTuple, TypeVar

RULES = """
    C1_clock_runs_in_a_pause C3_two_ms
    G1_quorums_meet G2_drift G3_clock_follows_the_votes G5_only_this_round G8_attempt_limit
    T1_new_token T2_refuses_older_attempt T3_guard
    R4_compares_token R4_lease_ends_first R5_keeps_keys
    N1_in_time N1_never_shortens N9_wait N9_drift N9_reads_stamp N9_new_key_waits
    N9_confirmation_lasts
    D3_guard D3_one_second D4_time_follows_the_vote D6_longest_ttl D9_wait
    D10_guard D10_stamp_follows_the_vote D11_guards_first D11_wait
    F1_increments F1_loosens F1_most_precise F1_lower_bound F1_corrects_hint
    F2_quorum_accepts F3_never_lowers F4_retention S3_quorum_accepts
""".split()


class Source(NamedTuple):
    rows: tuple[str, ...] = ()  # The beginnings of rows of the checklists in docs/guarantees.md.
    test: str = ""  # A check in tests/servers/server_assumptions_test.py.
    reason: str = ""  # Why it needs neither.


HYPOTHESES = {
    "assume_close_rates": Source(("No clock of a server or client runs more than",)),
    "assume_no_clock_step": Source(("The servers' clocks never step",)),
    "assume_ttl_starts_in_the_script": Source(test="check_that_a_ttl_starts_after_the_request"),
    "assume_true_uptime": Source(("Each connection leads to one Redis",),
                                 test="check_that_a_restart_shows"),
    "assume_durable_keeps_data": Source(("If a node has `durable=1`",), test="broken_assumptions"),
    "assume_durable_after_the_guard": Source(
        reason="The manual's procedures, event 5 of the promise, wait that long. Only with a "
               "drift_factor near 0 is their guard time shorter, by at most 2 ms."),
    "assume_new_server_starts_later": Source(
        reason="Event 4 of the promise includes no other replacement."),
    "assume_only_releases_delete": Source(
        ("No other program changes", "Nobody releases a live holder's")),
    "assume_adopted_before_release": Source(("A token is adopted once",)),
    "assume_adopters_run_info": Source(("Clients that use `adopt()`",)),
    "assume_clocks_agree": Source(("The servers' clocks agree",)),
    "assume_new_clocks_agree_with_old": Source(
        ("The servers' clocks agree", "If you rely on fences, no earlier fence")),
    "assume_no_counter_ahead": Source(("If you rely on fences, no earlier fence",)),
    "assume_guards_outlast_skew": Source(("If you rely on fences, each `ttl_limit`",)),
    "assume_a_script_takes_a_microsecond": Source(
        reason="No server draws a million fences a second for one resource."),
}

NAMES = [*RULES, *HYPOTHESES]
used: set[str] = set()
dropped: set[str] = set()
T = TypeVar("T")


def check_name(name: str) -> None:
    if name not in NAMES:
        raise LookupError(f"there is no rule {name}")


def rule(name: str, value: T, without: T = True) -> T:
    """Returns `value`. Only a run that shows why the rule is needed gets `without` instead."""
    check_name(name)
    used.add(name)
    return without if name in dropped else value


@contextlib.contextmanager
def dropping(name: str) -> Iterator[None]:
    check_name(name)
    dropped.add(name)
    try:
        yield
    finally:
        dropped.remove(name)
