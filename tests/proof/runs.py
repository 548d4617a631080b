"""Runs of the models from an initial state, which show that the proof is about something.

A run lists its steps: `vote a 1` is node 1's vote for token a, and `win a 12` uses the quorum of
nodes 1 and 2. The solver chooses all times, rates and TTLs. Only the tokens r and s share the lock.
"""

from collections.abc import Iterator

import exclusion
import fences
import formulas
import logic
import z3
from logic import NODE, QUORUM, TOKEN, Model, Term

# Abbreviations, for a token and some nodes.
ROUNDS = {
    "acquire": "attempt {0}, poll {0} {1}, win {0} {1}",
    "extend": "renew {0}, poll_again {0} {1}, win {0} {1}",
    "acquire_fenced": "attempt {0}, choose_hint {0}, draw {0} {1}, check_hint {0} {1}, "
                      "agree {0} {1}, win {0} {1}",
}
ON_EACH_NODE = {
    "poll": ("connect", "ask", "vote"),
    "poll_again": ("ask", "vote"),
    "restore": ("connect", "refill"),
    "draw": ("connect", "ask", "vote", "sample", "hear"),
    "agree": ("run_raise", "hear"),
}
# These are not steps, but must be true at their place in a run.
CONDITIONS = {"is_held": exclusion.is_held, "has_key": exclusion.has_key}
# Time passes before all other steps. Leaving these out only keeps the formulas small.
IMMEDIATE = ("vote", "win", "sample", "hear", "choose_hint", "check_hint", *CONDITIONS)

RIVAL = "acquire a 12, acquire b 23"
RESTART = "acquire a 12, restart 2, acquire b 23"
FORGOTTEN = ("acquire a 23, {}attempt b, poll b 1, {}, extend a 23, extend a 12, poll b 3, "
             "win b 13")
FORGOTTEN_VOTE = FORGOTTEN.format("", "restart 1, restore a 1")
FLUSHED_VOTE = FORGOTTEN.format("", "forget 1, restore a 1")
REFILLED = "acquire a 12, acquire b 23, restart 2, restore a 2, run_uncounted a 1, "
LATE_ADOPTION = REFILLED + "detach a, adopt a c, poll a 12, win a 12"
DELETED = "delete a a 2, acquire b 23"
ROLLOUTS = "end_rollout, begin_rollout, end_rollout, begin_rollout"
NEXT_FENCE = "acquire_fenced a 12, acquire_fenced b 23"
LOST_COUNTER = "acquire_fenced a 12, restart 2, acquire_fenced b 23"

SHARING = "acquire r 12, acquire s 12, is_held r, is_held s, has_key r 1, has_key r 2"
# No release has run, and a's keys have not expired. Since b begins first, a is not its earlier
# attempt, which would give way too.
HAND_OVER = ("attempt b, acquire a 12, give_up a, release a, connect b 1, ask b 1, connect b 2, "
             "ask b 2, has_key a 1, has_key a 2, vote b 1, vote b 2, win b 12")

# These are possible with all rules, and together take every step.
TOURS = {
    "exclusion": [
        "acquire a 12, restore a 3, forget 3, restart 1, connect a 1, extend a 13, detach a, "
        "adopt a c, poll a 23, win a 23, lose a, release a, delete a a 2, attempt b, poll b 2, "
        "give_up b, release b, restart 3, acquire c 23",
        "acquire a 12, declare_durable 2, end_durable 2, replace 2, change_ttls, change_guards, "
        f"{ROLLOUTS}, acquire b 3",
        # An adoption can succeed although a rival has had the lock since the lease ran out.
        "acquire a 12, detach a, run_uncounted a 1, acquire b 23, run_uncounted a 3, adopt a c, "
        "poll a 13, win a 13",
        # A kept key counts on a node that never stops evicting.
        "acquire a 12, forget 1, forget 2, extend a 12, forget 1, forget 2, extend a 12",
        SHARING,
        HAND_OVER,
    ],
    "fences": [
        "acquire_fenced a 12, join_set a, agree a 12, win_set a 12, run_uncounted a 1, "
        "expire_counter 1, forget 1, restart 2, replace 3, acquire_fenced b 23",
    ],
}

# Each of these breaks a theorem once its rule is dropped.
COUNTEREXAMPLES = {
    "exclusion": {
        "C1_clock_runs_in_a_pause": RIVAL,
        "C3_two_ms": RIVAL,
        "G1_quorums_meet": "acquire a 12, acquire b 3",
        "G2_drift": RIVAL,
        "G3_clock_follows_the_votes": FORGOTTEN_VOTE,
        "G5_only_this_round": "acquire a 12, renew a, win a 12, acquire b 23",
        "G8_attempt_limit": FORGOTTEN_VOTE,
        "T1_new_token": f"attempt a, give_up a, release a, acquire a 12, {DELETED}",
        "T2_refuses_older_attempt": "attempt c, poll c 2, give_up c, release c, acquire a 12, "
                                    "run_uncounted c 2, acquire b 23",
        "T3_guard": LATE_ADOPTION,
        "R4_compares_token": "attempt c, give_up c, release c, acquire a 12, delete c a 2, "
                             "acquire b 23",
        "R4_lease_ends_first": f"acquire a 12, release a, {DELETED}",
        "R5_keeps_keys": f"acquire a 12, lose a, release a, {DELETED}",
        "N1_in_time": REFILLED + "extend a 12",
        "N1_never_shortens": "acquire a 12, renew a, poll a 2, acquire b 23",
        "N9_wait": FORGOTTEN_VOTE,
        "N9_drift": FORGOTTEN_VOTE,
        "N9_reads_stamp": FLUSHED_VOTE,
        "N9_new_key_waits": FLUSHED_VOTE,
        # The key expires, and a late refill brings it back after the flush.
        "N9_confirmation_lasts": FORGOTTEN.format("restore a 1, extend a 23, ",
                                                  "forget 1, run_uncounted a 1"),
        "D3_guard": RESTART,
        "D3_one_second": RESTART,
        "D6_longest_ttl": RESTART,
        "D9_wait": f"acquire a 12, {ROLLOUTS}, acquire b 3",
        "D10_guard": "acquire a 12, forget 2, acquire b 23",
        "D10_stamp_follows_the_vote": "acquire a 12, attempt b, connect b 2, ask b 2, forget 2, "
                                      "vote b 2, poll b 3, win b 23",
        "D11_guards_first": f"change_ttls, {RESTART}",
        "D11_wait": "acquire a 12, detach a, change_ttls, change_guards, restart 2, acquire b 23",
        "assume_close_rates": RIVAL,
        "assume_no_clock_step": RIVAL,
        "assume_ttl_starts_in_the_script": RIVAL,
        "assume_true_uptime": RESTART,
        "assume_durable_keeps_data": f"declare_durable 2, {RESTART}",
        "assume_durable_after_the_guard": "acquire a 12, restart 2, declare_durable 2, "
                                          "acquire b 23",
        "assume_new_server_starts_later": "acquire a 12, replace 2, acquire b 23",
        "assume_only_releases_delete": f"acquire a 12, {DELETED}",
        "assume_adopted_before_release": "acquire a 12, detach a, give_up a, release a, adopt a c, "
                                         f"poll a 12, win a 12, {DELETED}",
        "assume_adopters_run_info": LATE_ADOPTION,
    },
    "fences": {
        "D3_guard": LOST_COUNTER,
        "D10_guard": "acquire_fenced a 12, forget 2, acquire_fenced b 23",
        "D4_time_follows_the_vote": LOST_COUNTER,
        "F1_increments": NEXT_FENCE,
        "F1_loosens": f"sample a 3, {LOST_COUNTER}",
        "F1_most_precise": f"sample b 2, sample b 3, {LOST_COUNTER}",
        "F1_lower_bound": f"sample a 3, {LOST_COUNTER}",
        "F1_corrects_hint": LOST_COUNTER,
        "F2_quorum_accepts": NEXT_FENCE,
        "F3_never_lowers": "attempt c, acquire_fenced a 12, run_uncounted c 2, acquire_fenced b 23",
        "F4_retention": "acquire_fenced a 12, expire_counter 2, acquire_fenced b 23",
        "S3_quorum_accepts": "acquire_fenced a 12, join_set a, win_set a 12, acquire_fenced b 23",
        "assume_clocks_agree": LOST_COUNTER,
        "assume_new_clocks_agree_with_old": "acquire_fenced a 12, replace 1, replace 2, replace 3, "
                                            "acquire_fenced b 23",
        "assume_no_counter_ahead": LOST_COUNTER,
        "assume_guards_outlast_skew": LOST_COUNTER,
    },
}

# The rules without a counterexample, and why.
EXCEPTIONS = {
    "assume_a_script_takes_a_microsecond": "a counter needs millions of steps to outrun a guard",
}


def steps_of(run: str) -> Iterator[tuple[str, ...]]:
    """The name and the arguments of each step."""
    for name, *arguments in map(str.split, run.split(",")):
        if name in ROUNDS:
            yield from steps_of(ROUNDS[name].format(*arguments))
        elif name in ON_EACH_NODE:
            token, nodes = arguments
            for node in nodes:
                yield from steps_of(",".join(f"{s} {token} {node}" for s in ON_EACH_NODE[name]))
        else:
            if name not in IMMEDIATE:
                yield ("tick",)
            yield (name, *arguments)


def follow(model: Model, run: str) -> tuple[Term, Term]:
    """Returns the conditions for the run to happen, and for the theorems to hold at its end.

    The run has three nodes, plain fenced locks and the default drift_factor. The skew is 1 s,
    unless the hypothesis that bounds it is dropped.
    """
    def element(sort: z3.SortRef, name: str) -> Term:
        return z3.Const(f"{sort}_{name}", sort)

    steps = list(steps_of(run))
    names = {NODE: "123",
             TOKEN: sorted({word for step in steps for word in step[1:] if word.isalpha()}),
             QUORUM: sorted({step[2] for step in steps if step[0] == "win"})}
    universe = {sort: [element(sort, name) for name in names[sort]] for sort in names}
    logic.begin_formula(universe)
    s = model.any_state()
    s.need(*model.axioms(), *model.initially(s), *map(z3.Distinct, universe.values()))
    s.need(*(exclusion.member[element(NODE, n), element(QUORUM, q)] == (n in q)
             for n in names[NODE] for q in names[QUORUM]))
    s.need(logic.every(lambda t: z3.And(fences.fenced[t], fences.sole[t])),
           *(exclusion.shares[element(TOKEN, a), element(TOKEN, b)] == ({a, b} == {"r", "s"})
             for a in names[TOKEN] for b in names[TOKEN]),
           logic.every(lambda n: z3.Not(s.durable[n])),
           z3.Or(formulas.SKEW == 1000, z3.Not(formulas.guards_outlast_skew())))
    for name, *arguments in steps:
        step = CONDITIONS.get(name) or model.steps[name]
        result = step(s, *map(element, logic.sorts_of(step), arguments))
        if name in CONDITIONS:
            s.need(result)
    factor = formulas.DRIFT_FACTOR, z3.RealVal("0.01")
    happens, holds = z3.And(s.facts), z3.And(*model.theorems(s).values())
    return z3.substitute(happens, factor), z3.substitute(holds, factor)
