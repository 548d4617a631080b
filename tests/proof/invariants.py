"""Why the theorems hold. The solver checks this file, so a reader need not trust it."""

from exclusion import (
    State,
    conflict,
    earlier,
    has_key,
    is_active,
    is_promised,
    is_unbroken,
    list_version,
    may_be_granted,
    member,
)
from fences import State as FenceState
from fences import is_acquiring, sole
from formulas import ATTEMPT_LIMIT, DRIFT_FACTOR, LAG, LEAD, LOWEST_LIMIT, MICROSECOND, RATE, SKEW
from logic import Node, Quorum, Term, Token, Value, every, greater, some
from z3 import And, If, Implies, Not, Or


def of_exclusion(s: State) -> dict[str, Term]:
    # These two relate a time `at` on some clock to `now`, whatever the clock's future rates are.
    def latest(clock: Term, at: Term) -> Term:
        return s.now + at - clock

    def not_before(clock: Term, at: Term, time: Term) -> Term:
        return at - clock >= RATE * (time - s.now)

    def loss_end(n: Node) -> Term:
        """By then, all keys that the node has lost would have expired."""
        return s.lost_at[n] + s.lost_ttl[n] + 1

    def is_recovered(n: Node) -> Term:
        return s.now >= loss_end(n)

    def is_restarted(n: Node) -> Term:
        return Not(Or(is_recovered(n), s.kept_running[n]))

    def key_lasts(t: Token, n: Node, at: Term) -> Term:
        return not_before(s.server_clock[n], s.expiry[t, n], latest(s.clock[t], at))

    def guard_lasts(n: Node, time: Term, ttl: Term) -> Term:
        return And(time <= loss_end(n), time <= s.lost_at[n] + ttl + 1)

    def covers(t: Token, n: Node, at: Term, ttl: Term) -> Term:
        return Or(key_lasts(t, n, at), guard_lasts(n, latest(s.clock[t], at), ttl))

    def ends_within_ttl(t: Token, since: Term) -> Term:
        return RATE * (latest(s.clock[t], s.valid_until[t]) - since) <= s.valid_ttl[t]

    def is_confirmed(t: Token, n: Node) -> Term:
        return And(is_active(s, t), is_unbroken(s, t, n))

    def backs_round(t: Token, n: Node) -> Term:
        return And(is_active(s, t), s.clock[t] < s.round_until[t], s.yes[t, n])

    def backs_lease(t: Token, n: Node, q: Quorum) -> Term:
        return And(is_promised(s, t), s.backed_by[t, q], member[n, q])

    def backs_attempt(t: Token, n: Node) -> Term:
        return And(may_be_granted(s, t, s.clock[t]), s.yes[t, n])

    return {
        # Bookkeeping
        "phases": every(lambda t: And(
            Implies(s.held[t], And(s.promised[t], Not(s.pending[t]), Not(s.detached[t]))),
            Implies(Or(s.pending[t], s.promised[t], s.released[t], s.detached[t]), s.used[t]),
            Implies(s.released[t], Not(Or(s.pending[t], s.held[t], is_promised(s, t)))))),
        "attempts": every(lambda a, b: Implies(And(earlier[a, b], s.used[b]), s.released[a])),
        "commands": every(lambda t, n: And(
            Implies(Or(has_key(s, t, n), s.asked[t, n]), s.used[t]),
            Implies(s.asked[t, n], s.connected[t, n]),
            Implies(And(s.asked[t, n], s.pending[t]), is_recovered(n)))),
        "rounds": every(lambda t: Implies(s.used[t], And(
            s.start[t] <= s.clock[t], s.ttl[t] <= s.longest_ttl[t],
            s.round_until[t] - s.clock[t] <= s.ttl[t],
            RATE * (s.round_until[t] - s.clock[t]) <= s.ttl[t] - 1))),
        "limits": every(lambda t, n: And(
            LOWEST_LIMIT <= s.lost_ttl[n], s.lost_ttl[n] <= s.ttl_max, s.ttl_cap <= s.ttl_max,
            s.longest_ttl[t] >= 0, Or(s.used[t], s.longest_ttl[t] == 0),
            Implies(is_active(s, t), s.longest_ttl[t] <= s.ttl_cap),
            Implies(is_promised(s, t), And(
                s.valid_ttl[t] <= s.ttl_max, ends_within_ttl(t, s.now),
                Or(s.valid_ttl[t] <= s.ttl_cap, ends_within_ttl(t, s.capped_at)))))),
        "lists": every(lambda t, q: Implies(And(is_promised(s, t), s.backed_by[t, q]), Or(
            list_version[q] == s.newest_list,
            And(list_version[q] == s.newest_list - 1,
                Or(s.in_rollout, ends_within_ttl(t, s.rollout_end)))))),
        "one_key": every(lambda a, b, n: Not(And(
            conflict(a, b), has_key(s, a, n), has_key(s, b, n)))),
        # Every client guards a restarted node until its loss has ended, and its renewals for 5 s.
        "uptime": every(lambda n: And(
            s.server_clock[n] >= 0, s.lost_at[n] <= s.now,
            Or(s.kept_running[n], And(Implies(s.durable[n], is_recovered(n)),
                                      not_before(s.server_clock[n], s.started[n], s.lost_at[n]))))),
        "guards": every(lambda t, n: Implies(And(s.connected[t, n], is_restarted(n)), And(
            not_before(s.clock[t], s.guard_until[t, n], loss_end(n)),
            not_before(s.clock[t], s.renewals_from[t, n], s.lost_at[n] + ATTEMPT_LIMIT + 1)))),
        # A vote's key outlives the validity, or the node's guard does.
        "backed": every(lambda t: Implies(s.promised[t], some(lambda q: s.backed_by[t, q]))),
        "leases": every(lambda t, n, q: Implies(
            backs_lease(t, n, q), covers(t, n, s.valid_until[t], s.valid_ttl[t]))),
        "votes": every(lambda t, n: Implies(
            backs_round(t, n), covers(t, n, s.round_until[t], s.ttl[t]))),
        # An attempt's vote comes from a recovered node, or the attempt began before the loss.
        "forgotten_votes": every(lambda t, n: Implies(backs_attempt(t, n), Or(
            And(is_recovered(n), key_lasts(t, n, s.round_until[t])),
            latest(s.clock[t], s.start[t]) <= s.lost_at[n]))),
        # A node that backs an attempt backs no rival's lease or round.
        "alone": every(lambda a, b, n, q: Implies(
            And(backs_attempt(b, n), conflict(a, b)),
            Not(Or(backs_lease(a, n, q), backs_round(a, n))))),
        # A confirmation keeps new attempts away, and its wait outlasts those that began before.
        "confirmations": every(lambda t, n: Implies(is_confirmed(t, n), And(
            RATE * (s.confirmed[t, n] - s.clock[t]) <= s.longest_ttl[t] - 1,
            covers(t, n, s.confirmed[t, n], s.longest_ttl[t])))),
        "kept": every(lambda a, b, n: Implies(
            And(backs_attempt(b, n), conflict(a, b), is_confirmed(a, n)),
            not_before(s.clock[a], s.kept_from[a, n],
                       latest(s.clock[b], s.start[b]) + ATTEMPT_LIMIT + 1))),
    }


# The parts of the invariant above that the one below builds on.
LEMMAS = ("phases", "commands", "rounds", "limits", "uptime", "guards", "alone")


def of_fences(s: FenceState) -> dict[str, Term]:
    long_ago = 40_000  # The shortest wait after a rollout, on the slowest clock.

    def is_older(fence: Term, ms: Value) -> Term:
        """No higher than a fence of that long ago can be."""
        return fence <= s.wall + LEAD - ms

    def is_passed(fence: Term, t: Token, n: Node) -> Term:
        """The attempt's fence will be higher, by the clocks alone."""
        return fence <= s.asked_wall[t, n] - LAG

    def has_seen(n: Node, fence: Term) -> Term:
        return Or(fence <= s.counter[n], fence <= s.lost_counter[n])

    def may_win(t: Token) -> Term:
        return And(is_acquiring(s, t), sole[t], may_be_granted(s, t, s.clock[t]))

    def drawn(t: Token, n: Node) -> Term:
        return If(s.heard[t, n], s.fence[t], s.reply[t, n])

    def width(t: Token, n: Node) -> Term:
        return s.most[t, n] - s.least[t, n]

    return {
        "unused": every(lambda t, n, q: Or(
            s.used[t], Not(Or(s.yes[t, n], s.heard[t, n], s.hint_checked[t, q])))),
        # No fence, hint or counter is more than LEAD ahead of the clocks.
        "ceiling": every(lambda t, n: And(
            s.wall > 0, is_older(s.highest, 0), is_older(s.fence[t], 0), is_older(s.hint[t], 0),
            s.first_hint[t] >= 0, s.counter[n] >= 0, s.changed_at[n] <= s.wall,
            s.counter[n] <= s.changed_at[n] + LEAD,
            s.hint[t] <= greater(s.first_hint[t], s.fence[t]),
            has_seen(n, s.reply[t, n]), has_seen(n, s.accepted[t, n]))),
        "bounds": every(lambda t, n: Implies(s.sampled[t, n], And(
            s.least[t, n] <= s.wall + SKEW,
            Or(s.adopted[t], width(t, n) <= s.clock[t] - s.sample_sent[t, n]),
            Implies(width(t, n) <= ATTEMPT_LIMIT,
                    s.most[t, n] >= s.wall - DRIFT_FACTOR * ATTEMPT_LIMIT - MICROSECOND)))),
        # By the time that a node is asked, the clocks have passed whatever it has lost.
        "losses": every(lambda n: Or(is_older(s.lost_counter[n], s.now - s.lost_at[n]),
                                     is_older(s.lost_counter[n], long_ago))),
        "requests": every(lambda t, n: Implies(And(may_win(t), Or(s.asked[t, n], s.yes[t, n])), And(
            s.first_hint[t] > 0, s.start[t] <= s.asked_at[t, n], s.asked_at[t, n] <= s.clock[t],
            s.asked_wall[t, n] <= s.wall,
            s.wall - s.asked_wall[t, n] <= 1.5 * (s.clock[t] - s.asked_at[t, n]),
            s.wall - s.asked_wall[t, n] >= (1 - DRIFT_FACTOR) * (s.clock[t] - s.asked_at[t, n]),
            Implies(s.asked[t, n], is_passed(s.lost_counter[n], t, n)),
            Implies(s.yes[t, n], drawn(t, n) >= s.first_hint[t])))),
        # A checked fence is less than LAG behind the clocks.
        "heard": every(lambda t, n: Implies(And(may_win(t), s.heard[t, n]), And(
            s.yes[t, n], s.sampled[t, n], s.sample_sent[t, n] >= s.asked_at[t, n]))),
        "floor": every(lambda t, n, q: Implies(
            And(may_win(t), s.hint_checked[t, q], member[n, q]),
            And(s.heard[t, n], Not(is_passed(s.fence[t], t, n))))),
        # A quorum of a list in use has seen the highest fence, or the clocks have passed it.
        "accepted": Or(s.highest == 0, some(lambda q: s.highest_on[q])),
        "seen": every(lambda n, q: Implies(
            And(s.highest_on[q], member[n, q]), has_seen(n, s.highest))),
        "old_lists": every(lambda q: Implies(s.highest_on[q], Or(
            list_version[q] == s.newest_list, is_older(s.highest, long_ago),
            And(list_version[q] == s.newest_list - 1,
                Or(s.in_rollout, is_older(s.highest, s.now - s.rollout_end)))))),
        "above": every(lambda t, n, q: Implies(
            And(may_win(t), s.yes[t, n], s.highest_on[q], member[n, q]),
            Or(drawn(t, n) > s.highest, is_passed(s.highest, t, n)))),
    }
