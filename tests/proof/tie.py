#!/usr/bin/python3
"""tie.py PROGRAM: the model must allow the deadlines, guards and limits that the library computes.

PROGRAM is built from tie.cc, which describes the questions. Times are exact fractions of ms.
"""

import itertools
import subprocess
import sys
from collections.abc import Callable, Iterator
from fractions import Fraction
from typing import NamedTuple

import formulas
import z3
from logic import Term

DAY = 86_400_000
NS = Fraction(1, 1_000_000)
FACTORS = ("0", "0.000001", "0.01", "0.07", "0.1", "0.2", "0.5")
LIMITS = ((60_000, 0), (5000, 0), (DAY + 1, 0), (60_000, 10_000), (60_000, 10_889))

Claims = dict[str, Term | bool]


class Options(NamedTuple):
    drift_factor: str
    max_ttl: int = 60_000
    ttl_limit: int = 0

    @property
    def ttl_max(self) -> int:
        """The TTL that the manual says this client's guards cover."""
        return self.ttl_limit or max(formulas.DEFAULT_TTL_MAX, self.max_ttl)


class Case(NamedTuple):
    claims: Callable[..., Claims]  # Named like the question. It also gets the answer.
    options: Options
    arguments: tuple[int | Fraction, ...] = ()
    may_be_refused: bool = False

    def question(self) -> str:
        factor, *times = *self.options, *self.arguments
        return " ".join([self.claims.__name__, factor, *(str(int(ms / NS)) for ms in times)])


def lease(options: Options, _: list[Term], answer: list[Term]) -> Claims:
    ttl, valid_until, attempt_limit, ttl_max = answer
    return {"these options": formulas.are_valid_options(),
            "this validity": valid_until <= formulas.validity_end(0, ttl),
            "this attempt limit": attempt_limit <= formulas.ATTEMPT_LIMIT,
            "this TTL": ttl <= options.ttl_max,
            "guards for so short a TTL": ttl_max >= options.ttl_max}


def restart(options: Options, arguments: list[Term], answer: list[Term]) -> Claims:
    uptime, _ = arguments
    until, adoptions_until, renewals_from, kept_renewals_from = answer
    is_verified = uptime >= 0
    return {
        "this guard": formulas.is_full_guard(until, 0, uptime, options.ttl_max),
        "this wait for renewals": renewals_from >= formulas.renewals_start(0, until),
        "these exceptions on a verified node": z3.Implies(
            is_verified, z3.And(adoptions_until >= until, kept_renewals_from >= renewals_from)),
    }


def servers_time(_: Options, arguments: list[Term], answer: list[Term]) -> Claims:
    _wall, age, *samples = arguments
    (time,) = answer
    drift = formulas.DRIFT_FACTOR * age
    least = [shown + age - drift for shown in samples[::2]]
    most = [shown + trip + age + drift
            for shown, trip in zip(samples[::2], samples[1::2], strict=True)]
    quorums = itertools.combinations(most, len(most) // 2 + 1)
    return {
        "so high a time": z3.Or([formulas.is_within_bound(time, bound) for bound in least]),
        "so low a time": z3.Or(
            z3.And([formulas.reaches_lower_bound(time, bound) for bound in least]),
            z3.And([z3.Or([formulas.reaches_upper_bound(time, bound) for bound in quorum])
                    for quorum in quorums])),
    }


def fence(_: Options, arguments: list[Term], answer: list[Term]) -> Claims:
    hint, age, time = arguments
    at_start = time - age
    return {"this fence": answer[0] == z3.If(formulas.is_low_hint(hint, at_start), at_start, hint)}


def retention(_options: Options, _arguments: list[Term], answer: list[Term]) -> Claims:
    return {"this retention": answer[0] >= formulas.RETENTION}


def all_cases() -> Iterator[Case]:
    for factor, limits in itertools.product(FACTORS, LIMITS):
        options = Options(factor, *limits)
        longest = options.ttl_limit or options.max_ttl
        for ttl in 50, 1000 + NS, longest:
            yield Case(lease, options, (ttl,))
        yield Case(lease, options, (options.ttl_max + NS,), may_be_refused=True)
        for uptime, knew_another in itertools.product((-NS, 0, 11_000, 58_000, 2 * DAY), (0, NS)):
            yield Case(restart, options, (uptime, knew_another))
    for options in Options("-0.001"), Options("0.501"), Options("0.01", ttl_limit=9999):
        yield Case(lease, options, (1000,), may_be_refused=True)

    # The samples are precise, slow, ahead or behind.
    samples = ((DAY, 1), (DAY - 3000, 4000), (DAY + 5000, 1), (DAY - 9000, 1))
    for size in 1, 2, 3, 4:
        for servers in itertools.combinations_with_replacement(samples, size):
            for factor, wall, age in ("0.01", 0, 0), ("0.01", 2 * DAY, 60_000), ("0.5", 0, 2000):
                yield Case(servers_time, Options(factor), (wall, age, *itertools.chain(*servers)))
    for age, lag in itertools.product((0, 4000), (-5000, 0, 1000, 1000 + 1000 * NS, 60_000)):
        yield Case(fence, Options("0.01"), (DAY, age, DAY + age + lag))
    yield Case(retention, Options("0.01"))


def faults_of(case: Case, line: str) -> list[str]:
    if not line:
        return [] if case.may_be_refused else [f"The library refuses '{case.question()}'"]
    answer = [z3.RealVal(int(word) * NS) for word in line.split()]
    claims = case.claims(case.options, list(map(z3.RealVal, case.arguments)), answer)
    values = ((formulas.DRIFT_FACTOR, z3.RealVal(case.options.drift_factor)),
              (formulas.LOWEST_LIMIT, z3.RealVal(case.options.ttl_max)))
    return [f"The model forbids {name}: '{case.question()}' gives {line}"
            for name, claim in claims.items()
            if not z3.is_true(z3.simplify(z3.substitute(claim, *values)))]


def main(program: str) -> int:
    cases = list(all_cases())
    questions = "".join(case.question() + "\n" for case in cases)
    lines = subprocess.check_output(program, input=questions, text=True).splitlines()
    faults = [faults_of(case, line) for case, line in zip(cases, lines, strict=True)]
    for fault in itertools.islice(itertools.chain(*faults), 10):
        print(fault)
    print(f"tie: the library agrees with the model in {faults.count([])} of {len(cases)} cases")
    return 1 if any(faults) else 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
