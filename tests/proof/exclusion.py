"""Trusted: the model of one lock on independent masters, and its two theorems.

There is any number of nodes and clients, and times are real numbers of ms. A token stands for one
attempt and the lease that follows, together with its client's clock and connections.

Steps happen in any order, or never. That covers pauses, crashed clients, partitions and lost
messages, as well as all the waiting logic, which only decides when to try.
"""

from dataclasses import dataclass

import formulas
from formulas import ATTEMPT_LIMIT, DEFAULT_TTL_MAX, DRIFT_FACTOR, LOWEST_LIMIT, RATE
from logic import (
    FLAG,
    NODE,
    NUMBER,
    QUORUM,
    TOKEN,
    Facts,
    Model,
    Node,
    Quorum,
    Step,
    Table,
    Term,
    Token,
    Value,
    every,
    flag,
    greater,
    lesser,
    number,
    some,
    unknown,
)
from rules import rule
from z3 import And, If, Implies, Not, Or

# ---- What never changes ----

member = Table(FLAG, NODE, QUORUM, name="member")
list_version = Table(NUMBER, QUORUM, name="list_version")  # Each rollout adds 1.
unverified = Table(FLAG, TOKEN, NODE, name="unverified")  # At times, it gives no complete INFO.
earlier = Table(FLAG, TOKEN, TOKEN, name="earlier")  # a is an earlier attempt of b's operation.
shares = Table(FLAG, TOKEN, TOKEN, name="shares")  # Two readers, two permits, or one owner.


def conflict(a: Token, b: Token) -> Term:
    return And(a != b, Not(shares[a, b]))


def axioms() -> list[Value]:
    def meet(p: Quorum, q: Quorum) -> Term:
        are_close = And(list_version[p] <= list_version[q] + 1,
                        list_version[q] <= list_version[p] + 1)
        return Implies(are_close, some(lambda n: And(member[n, p], member[n, q])))

    return [formulas.are_valid_options(),
            every(lambda a, b: shares[a, b] == shares[b, a]),
            rule("G1_quorums_meet", every(meet))]


# ---- The state. No client or server can read a field marked "History". ----


@dataclass(slots=True)
class State(Facts):
    now: Term = number()  # History: a time that runs with the slowest clock.

    # The operators
    newest_list: Term = number()
    in_rollout: Term = flag()  # Some clients still use the list before the newest.
    rollout_end: Term = number()
    ttl_max: Term = number()  # The shortest TTL that the guards of any running client cover.
    ttl_cap: Term = number()  # No client has used a longer TTL since `capped_at`.
    capped_at: Term = number()
    durable: Table = flag(NODE)  # Some client may skip the node's restart guard.

    # The servers
    server_clock: Table = number(NODE)
    started: Table = number(NODE)  # The start of the process, by its own clock.
    expiry: Table = number(TOKEN, NODE)  # That of the key with this token; past if there is none.
    lost_at: Table = number(NODE)  # History: when it last lost data,
    lost_ttl: Table = number(NODE)  # the lowest ttl_max since then,
    kept_running: Table = flag(NODE)  # and whether that was a flush or an eviction.

    # A client's connections
    clock: Table = number(TOKEN)
    connected: Table = flag(TOKEN, NODE)  # It has had a handshake with the running process.
    guard_until: Table = number(TOKEN, NODE)  # guard::status::until
    renewals_from: Table = number(TOKEN, NODE)  # renewal_guard::until
    confirmed: Table = number(TOKEN, NODE)  # key_tracker::confirmed_until
    kept_from: Table = number(TOKEN, NODE)  # key_tracker::has_kept

    # A token and its lease
    used: Table = flag(TOKEN)
    pending: Table = flag(TOKEN)  # Its attempt or adoption is open.
    held: Table = flag(TOKEN)  # lock_fsm::is_held, which does not read the clock.
    promised: Table = flag(TOKEN)  # Granted, and not given up. It may be lost or detached.
    released: Table = flag(TOKEN)  # A release or a wake-up may name it.
    detached: Table = flag(TOKEN)
    adopted: Table = flag(TOKEN)
    valid_until: Table = number(TOKEN)
    longest_ttl: Table = number(TOKEN)
    valid_ttl: Table = number(TOKEN)  # History: the TTL that gave `valid_until`,
    backed_by: Table = flag(TOKEN, QUORUM)  # and the quorum.

    # A token's latest round
    start: Table = number(TOKEN)
    ttl: Table = number(TOKEN)
    round_until: Table = number(TOKEN)  # The `valid_until` that it would give.
    asked: Table = flag(TOKEN, NODE)  # Its request is on the way to the running process.
    yes: Table = flag(TOKEN, NODE)  # The node has given a vote that counts if it arrives.


def initially(s: State) -> list[Value]:
    """No token has been used. The servers have any uptime, and have lost no key."""
    return [
        s.ttl_cap == s.ttl_max,
        s.ttl_max >= LOWEST_LIMIT,
        every(lambda n: And(
            s.server_clock[n] >= 0, s.lost_ttl[n] == LOWEST_LIMIT,
            s.now - s.lost_at[n] > greater(LOWEST_LIMIT + 1, s.server_clock[n] - s.started[n]))),
        every(lambda t: s.longest_ttl[t] == 0),
        every(lambda t: Not(Or(s.used[t], s.pending[t], s.held[t], s.promised[t], s.released[t],
                               s.detached[t], s.adopted[t]))),
        every(lambda t, n: s.expiry[t, n] == 0),
        every(lambda t, n: Not(Or(s.connected[t, n], s.asked[t, n], s.yes[t, n]))),
    ]


def has_key(s: State, t: Token, n: Node) -> Term:
    return s.server_clock[n] < s.expiry[t, n]


def is_active(s: State, t: Token) -> Term:
    return Or(s.pending[t], s.held[t])


def has_waited(s: State, since: Term, ms: Term) -> Term:
    """The wait may be measured on the fastest clock."""
    return RATE * (s.now - since) >= ms


def has_old_stamp(s: State, n: Node) -> Term:
    """The stamp can show no guard only if this is true. tests/model/stamps.pml checks that.

    A stamp may show none after a restart, since the restart guard takes over.
    """
    return Or(Not(s.kept_running[n]), has_waited(s, s.lost_at[n], formulas.guard_length(s.ttl_max)))


# ---- The theorems ----


def is_held(s: State, t: Token) -> Term:
    """lease::held() is true only if this is."""
    return And(s.held[t], s.clock[t] < s.valid_until[t])


def is_promised(s: State, t: Token) -> Term:
    """The holder may still rely on the last expires_at() that it saw."""
    return And(s.promised[t], s.clock[t] < s.valid_until[t])


def theorems(s: State) -> dict[str, Term]:
    return {
        "one_holder": every(lambda a, b: Not(And(conflict(a, b), is_held(s, a), is_held(s, b)))),
        "no_early_rival": every(
            lambda a, b: Not(And(conflict(a, b), is_promised(s, a), is_promised(s, b)))),
    }


MODEL = Model("exclusion", State, axioms, initially, {}, theorems)


def step(function: Step) -> Step:
    MODEL.steps[function.__name__] = function
    return function


# ---- Time and servers ----


@step
def tick(s: State) -> None:
    """Time passes, and each clock may have a new rate. Code: `clock::now`."""
    elapsed, on_server, on_client = unknown(NUMBER), Table(NUMBER, NODE), Table(NUMBER, TOKEN)
    # It would not be enough that each clock is within drift_factor of the true time.
    most = elapsed * rule("assume_close_rates", RATE, without=RATE / (1 - DRIFT_FACTOR))
    least_on_client = rule("C1_clock_runs_in_a_pause", elapsed, without=0)
    s.need(elapsed >= 0,
           every(lambda n: And(elapsed <= on_server[n],
                               rule("assume_no_clock_step", on_server[n] <= most))),
           every(lambda t: And(least_on_client <= on_client[t], on_client[t] <= most)))
    s.now += elapsed
    s.server_clock.assign_all(lambda n: s.server_clock[n] + on_server[n])
    s.clock.assign_all(lambda t: s.clock[t] + on_client[t])
    # Any client may watch the rest of a detached lease. So that rest shrinks only by `elapsed`,
    # and its end moves by whatever its client's clock has gained.
    s.valid_until.assign_all(
        lambda t: s.valid_until[t] + If(s.detached[t], on_client[t] - elapsed, 0))


def lose_data(s: State, n: Node, keeps_running: bool) -> None:
    s.lost_at[n] = s.now
    s.lost_ttl[n] = s.ttl_max
    s.kept_running[n] = keeps_running


def start_process(s: State, n: Node) -> None:
    """A new process takes the node's place. Votes of the old one may still reach their clients."""
    s.need(rule("assume_durable_keeps_data", Not(s.durable[n])))
    s.started[n] = s.server_clock[n]
    lose_data(s, n, keeps_running=False)
    s.connected[..., n] = False
    s.asked[..., n] = False


@step
def restart(s: State, n: Node) -> None:
    """A server restarts, empty or from a file of any age. Code: none.

    The file's keys may have any expiry, as they do if the clock is set back meanwhile. A restart
    that loses nothing, as that of a durable node, is only a pause.
    """
    in_file = Table(NUMBER, TOKEN)
    s.need(every(lambda t: Or(s.used[t], in_file[t] == 0)),
           every(lambda a, b: Implies(conflict(a, b), Or(in_file[a] <= s.server_clock[n],
                                                         in_file[b] <= s.server_clock[n]))))
    s.expiry.assign_all(lambda t, m: If(m == n, in_file[t], s.expiry[t, m]))
    start_process(s, n)


@step
def forget(s: State, n: Node) -> None:
    """A running server loses any of its keys, in a flush or by eviction. Code: none.

    An acquire or adoption that is on its way gets no vote, since the stamp is read behind it.
    """
    survives = Table(FLAG, TOKEN)
    s.expiry.assign_all(lambda t, m: If(And(m == n, Not(survives[t])), 0, s.expiry[t, m]))
    lose_data(s, n, keeps_running=True)
    if rule("D10_stamp_follows_the_vote", True, without=False):
        s.asked.assign_all(lambda t, m: And(s.asked[t, m], Not(And(m == n, s.pending[t]))))


@step
def replace(s: State, n: Node) -> None:
    """An empty server, whose clock may show any time, replaces the node's. Code: none."""
    s.server_clock[n] = greater(unknown(NUMBER), 0)
    s.expiry[..., n] = 0
    start_process(s, n)
    s.started[n] = rule("assume_new_server_starts_later", s.started[n], without=unknown(NUMBER))


def set_key(s: State, t: Token, n: Node, ttl: Term, creates: Term) -> None:
    """A script says yes: it extends the token's key, or if it `creates`, takes a free lock."""
    def gives_way(b: Token) -> Term:  # A wake-up can hand any released token over.
        return Or(earlier[b, t], s.released[b],
                  rule("T2_refuses_older_attempt", False, without=earlier[t, b]))

    is_free = every(lambda b: Implies(And(has_key(s, b, n), conflict(b, t)), gives_way(b)))
    rounding = unknown(NUMBER)
    s.need(Or(has_key(s, t, n), And(creates, is_free)),
           rule("assume_ttl_starts_in_the_script", -1 <= rounding), rounding <= 1)
    wanted = s.server_clock[n] + ttl + rounding
    expiry = rule("N1_never_shortens", greater(s.expiry[t, n], wanted), without=wanted)
    s.expiry.assign_all(lambda b, m: If(And(m == n, conflict(b, t)), 0, s.expiry[b, m]))
    s.expiry[t, n] = expiry


def is_clear(s: State, t: Token, n: Node) -> Term:
    """No guard suggests that the node has forgotten a vote for an attempt that is still open."""
    return And(s.connected[t, n], rule("N9_wait", s.clock[t] >= s.renewals_from[t, n]),
               rule("N9_reads_stamp", has_old_stamp(s, n)))


def is_unbroken(s: State, t: Token, n: Node) -> Term:
    return rule("N9_confirmation_lasts", s.clock[t] < s.confirmed[t, n])


def confirm(s: State, t: Token, n: Node, until: Term, needs_no_wait: Term) -> None:
    """A yes continues the node's series of confirmations, or begins one.

    The client does this when the reply arrives. By then, the series can only have more gaps.
    """
    kept_from, continues = unknown(NUMBER), is_unbroken(s, t, n)
    s.need(Or(needs_no_wait, And(continues, kept_from >= s.kept_from[t, n]),
              rule("N9_new_key_waits", kept_from >= s.clock[t] + formulas.renewal_wait())))
    s.kept_from[t, n] = kept_from
    s.confirmed[t, n] = greater(s.confirmed[t, n], until)


@step
def vote(s: State, t: Token, n: Node) -> None:
    """A node says yes to the latest round, and the client would count that.

    Code: `acquire.lua`, `renew.lua`, `held_lease::trusts`.
    """
    has_kept = And(is_unbroken(s, t, n), s.start[t] >= s.kept_from[t, n])
    s.need(s.asked[t, n], Or(s.pending[t], is_clear(s, t, n), has_kept))
    set_key(s, t, n, s.ttl[t], creates=And(s.pending[t], Not(s.adopted[t])))
    s.yes[t, n] = True
    confirm(s, t, n, s.round_until[t], needs_no_wait=True)


@step
def refill(s: State, t: Token, n: Node) -> None:
    """A refill or an uncounted renewal runs, and confirms the key.

    Code: `held_lease::on_late_reply`, `key_tracker::on_yes`.
    """
    ttl, until = unknown(NUMBER), unknown(NUMBER)
    s.need(s.held[t], ttl > 0, ttl <= s.longest_ttl[t],
           until <= formulas.validity_end(s.clock[t], ttl))
    set_key(s, t, n, ttl, creates=True)
    confirm(s, t, n, until, needs_no_wait=is_clear(s, t, n))


@step
def run_uncounted(s: State, t: Token, n: Node) -> None:
    """Any other acquire, refill, renewal or last extension runs, however late and often.

    Code: `acquire.lua`, `renew.lua`, `lock_fsm::release_after`.
    """
    ttl = unknown(NUMBER)
    s.need(ttl > 0)
    set_key(s, t, n, ttl, creates=s.used[t])


@step
def delete(s: State, t: Token, b: Token, n: Node) -> None:
    """The release of t deletes the key of b, or leaves a reservation. Code: `is_released_by`."""
    s.need(rule("assume_only_releases_delete", s.released[t]),
           rule("R4_compares_token", Or(b == t, earlier[b, t])))
    s.expiry[b, n] = 0


# ---- Clients ----


@step
def connect(s: State, t: Token, n: Node) -> None:
    """A client ends a handshake, and sets its guard. Code: `guard::on_set_up`, `guard::current`.

    A later handshake with the same process may also leave the guard as it is, or prolong it.
    """
    uptime, until, renewals_from = unknown(NUMBER), unknown(NUMBER), unknown(NUMBER)
    s.need(rule("assume_true_uptime", uptime <= s.server_clock[n] - s.started[n] + 1000),
           Or(formulas.is_full_guard(until, s.clock[t], uptime, s.ttl_max), s.durable[n]),
           renewals_from >= formulas.renewals_start(s.clock[t], until))
    s.connected[t, n] = True
    s.guard_until[t, n] = until
    s.renewals_from[t, n] = renewals_from


def open_round(s: State, t: Token) -> None:
    """A round begins, with any TTL. Its start is a reading of the clock, which may be old."""
    start, ttl, until = unknown(NUMBER), unknown(NUMBER), unknown(NUMBER)
    s.need(start <= s.clock[t], ttl > 0, rule("D6_longest_ttl", ttl <= s.ttl_cap),
           until <= formulas.validity_end(start, ttl))
    s.start[t] = start
    s.ttl[t] = ttl
    s.round_until[t] = until
    s.longest_ttl[t] = greater(s.longest_ttl[t], ttl)
    s.asked[t, ...] = False
    if rule("G5_only_this_round", True, without=False):
        s.yes[t, ...] = False


@step
def attempt(s: State, t: Token) -> None:
    """An attempt begins, after the rollback of the last one. Code: `lock_fsm::start_attempt`."""
    s.need(rule("T1_new_token", Not(s.used[t])),
           every(lambda b: Implies(earlier[b, t], s.released[b])))
    s.used[t] = True
    s.pending[t] = True
    s.confirmed[t, ...] = s.clock[t]
    open_round(s, t)


@step
def renew(s: State, t: Token) -> None:
    """A renewal begins. Code: `held_lease::open_renewal`."""
    s.need(s.held[t])
    open_round(s, t)


@step
def detach(s: State, t: Token) -> None:
    """A lease is detached, or an adoption fails. Code: `lock_fsm::detach`, `lock_fsm::abandon`."""
    s.need(s.used[t])
    s.detached[t] = True
    s.held[t] = False
    s.pending[t] = False


@step
def adopt(s: State, t: Token, b: Token) -> None:
    """The client of b begins a round to adopt t, however late, and any earlier adopter stops.

    Code: `lock_fsm::use_token`, `lock_fsm::finish_adoption`.
    """
    s.need(s.detached[t], rule("assume_adopted_before_release", Not(s.released[t])))
    s.pending[t] = True
    s.adopted[t] = True
    s.longest_ttl[t] = 0
    s.valid_until[t] += s.clock[b] - s.clock[t]
    s.clock[t] = s.clock[b]
    s.confirmed[t, ...] = s.clock[b]
    for table in s.connected, s.guard_until, s.renewals_from:
        table.assign_all(lambda a, n, table=table: If(a == t, table[b, n], table[a, n]))
    open_round(s, t)


@step
def ask(s: State, t: Token, n: Node) -> None:
    """The client writes the round's request to a node.

    Code: `quorum_round::wants`, `stamp_guard::admits`.
    """
    is_unguarded = s.clock[t] >= s.guard_until[t, n]
    may_adopt = Or(rule("T3_guard", is_unguarded),
                   rule("assume_adopters_run_info", False, without=unverified[t, n]))
    may_vote = If(s.adopted[t], may_adopt, rule("D3_guard", is_unguarded))
    s.need(s.connected[t, n],
           Or(s.held[t], And(s.pending[t], may_vote, rule("D10_guard", has_old_stamp(s, n)))))
    s.asked[t, n] = True


def may_be_granted(s: State, t: Token, reading: Term) -> Term:
    return And(s.pending[t], reading < s.round_until[t],
               rule("G8_attempt_limit", reading <= s.start[t] + ATTEMPT_LIMIT))


def has_quorum(s: State, t: Token, q: Quorum) -> Term:
    is_in_use = Or(list_version[q] == s.newest_list,
                   And(s.in_rollout, list_version[q] == s.newest_list - 1))
    return And(is_in_use, every(lambda n: Implies(member[n, q], s.yes[t, n])))


@step
def win(s: State, t: Token, q: Quorum) -> None:
    """The client reads its clock after a quorum's votes, and grants or extends the lease.

    Code: `socket_stream::read_once`, `lock_fsm::validity_to_grant`, `held_lease::finish_renewal`.
    """
    reading = rule("G3_clock_follows_the_votes", s.clock[t], without=s.start[t])
    extends = And(s.held[t], rule("N1_in_time", reading < s.valid_until[t]),
                  s.round_until[t] > s.valid_until[t])
    s.need(has_quorum(s, t, q), Or(may_be_granted(s, t, reading), extends))
    s.pending[t] = False
    s.detached[t] = False
    s.held[t] = True
    s.promised[t] = True
    s.valid_until[t] = s.round_until[t]
    s.valid_ttl[t] = s.ttl[t]
    s.backed_by[t, ...] = False
    s.backed_by[t, q] = True


@step
def lose(s: State, t: Token) -> None:
    """A lease is lost, for any reason. Code: `held_lease::lose`."""
    s.held[t] = False


@step
def give_up(s: State, t: Token) -> None:
    """An attempt fails, or the holder ends its lease.

    Code: `lock_fsm::finish_attempt`, `lease_validity::end`.
    """
    s.pending[t] = False
    s.held[t] = False
    s.promised[t] = False


@step
def release(s: State, t: Token) -> None:
    """The client begins to send releases, which may run at any later time.

    Code: `lock_fsm::roll_back`, `lock_fsm::release`, `lock_fsm::release_lost`.
    """
    is_over = If(s.held[t], rule("R4_lease_ends_first", False),
                 rule("R5_keeps_keys", Not(is_promised(s, t))))
    s.need(s.used[t], Not(s.pending[t]), is_over)
    s.released[t] = True


# ---- Operators, who follow the procedures of docs/procedures.md ----


@step
def declare_durable(s: State, n: Node) -> None:
    """The first client gets durable=1, or a durable server's replacement starts. Code: none."""
    is_unguarded = has_waited(s, s.lost_at[n], formulas.guard_length(s.ttl_max))
    s.need(rule("assume_durable_after_the_guard", is_unguarded))
    s.durable[n] = True


@step
def end_durable(s: State, n: Node) -> None:
    """The last client with durable=1 has ended, or the server has, for good. Code: none."""
    s.durable[n] = False


@step
def change_ttls(s: State) -> None:
    """The first client gets longer TTLs, or the last one with them ends. Code: `longest_ttl`."""
    cap = unknown(NUMBER)
    s.need(rule("D11_guards_first", cap <= s.ttl_max),
           every(lambda t: Implies(is_active(s, t), s.longest_ttl[t] <= cap)))
    s.ttl_cap = cap
    s.capped_at = s.now


@step
def change_guards(s: State) -> None:
    """The first client gets shorter guards, or the last one with them ends. Code: `guarded_ttl`."""
    ttl_max = unknown(NUMBER)
    s.need(ttl_max >= LOWEST_LIMIT, ttl_max >= s.ttl_cap,
           Or(ttl_max >= s.ttl_max, rule("D11_wait", has_waited(s, s.capped_at, s.ttl_max))))
    s.ttl_max = ttl_max
    s.lost_ttl.assign_all(lambda n: lesser(s.lost_ttl[n], ttl_max))


@step
def begin_rollout(s: State) -> None:
    """The first client gets a list with one node more or less. Code: none."""
    guard_time = greater(s.ttl_max, DEFAULT_TTL_MAX)
    s.need(Not(s.in_rollout), rule("D9_wait", has_waited(s, s.rollout_end, guard_time)))
    s.newest_list += 1
    s.in_rollout = True


@step
def end_rollout(s: State) -> None:
    """The last process with the old list ends. Code: none."""
    s.in_rollout = False
    s.rollout_end = s.now
