#!/usr/bin/python3
"""Trusted: proves the models' theorems by induction, and shows that the proof can fail.

Exit: 0 if the solver gives each question the expected answer, else 1.
"""

import dataclasses
import sys
from collections.abc import Iterable, Iterator
from typing import NamedTuple

import exclusion
import fences
import invariants
import logic
import rules
import runs
import z3
from logic import Facts, Model, Table, Term

INVARIANTS = {"exclusion": invariants.of_exclusion, "fences": invariants.of_fences}

# The limits of successive tries, each with a new seed. They count the solver's own units of work,
# so the machine's speed and load change no answer.
WORK_LIMITS = [1_000_000 << (i // 2) for i in range(12)]


class Question(NamedTuple):
    name: str
    formula: Term
    expected: z3.CheckSatResult  # `unsat` if nothing may satisfy the formula, else `sat`.


def solve(formula: Term) -> tuple[z3.CheckSatResult, int]:
    """Returns the answer, and the work that it took."""
    work = 0
    for seed, limit in enumerate(WORK_LIMITS):
        context = z3.Context()  # Earlier questions must not influence the search.
        solver = z3.SimpleSolver(ctx=context)
        solver.set(random_seed=seed, rlimit=limit)
        solver.add(z3.simplify(formula.translate(context)))
        answer = solver.check()
        work += solver.statistics().get_key_value("rlimit count")
        if answer != z3.unknown:
            break
    return answer, work


def claims(model: Model, s: Facts) -> dict[str, Term]:
    return {**INVARIANTS[model.name](s), **model.theorems(s)}


def induction(model: Model) -> Iterator[Question]:
    """The claims hold initially. If they hold in any state, they hold after any step from it."""
    logic.begin_formula()
    s = model.any_state()
    s.need(*model.axioms(), *model.initially(s))
    for name, claim in claims(model, s).items():
        yield Question(f"{name} holds initially", z3.And(*s.facts, z3.Not(claim)), z3.unsat)

    for step_name, step in model.steps.items():
        logic.begin_formula()
        s = model.any_state()
        before = claims(model, s)
        s.need(*model.axioms())
        if model.base:
            proved = claims(model.base, s)
            s.need(*(proved[name] for name in invariants.LEMMAS))
        s.need(*before.values())
        step(s, *map(logic.unknown, logic.sorts_of(step)))
        for name, claim in claims(model, s).items():
            if not claim.eq(before[name]):  # Otherwise the step has assigned nothing that it reads.
                yield Question(f"{step_name} keeps {name}", z3.And(*s.facts, z3.Not(claim)),
                               z3.unsat)


def refinement(model: Model) -> Iterator[Question]:
    """To the base model, each step is its own step of that name, or else changes nothing."""
    def effect(step: logic.Step | None, sorts: list[z3.SortRef]) -> tuple[Term, list[Term]]:
        logic.begin_formula()
        s = model.any_state()
        arguments = list(map(logic.unknown, sorts))
        if step:
            step(s, *arguments)
        names = [field.name for field in dataclasses.fields(model.base.any_state)]
        fields = [getattr(s, name) for name in names if name != "facts"]
        return z3.And(s.facts), [
            f[tuple(z3.Const(f"at_{i}", sort) for i, sort in enumerate(f.sorts))]
            if isinstance(f, Table) else f for f in fields]

    for name, step in model.steps.items():
        if step is not model.base.steps.get(name):
            happens, values = effect(step, logic.sorts_of(step))
            is_allowed, base_values = effect(model.base.steps.get(name), logic.sorts_of(step))
            is_same = z3.And([x == y for x, y in zip(values, base_values, strict=True)])
            yield Question(f"{name} is a step of {model.base.name}",
                           z3.And(happens, z3.Not(z3.And(is_allowed, is_same))), z3.unsat)


def tours(model: Model) -> Iterator[Question]:
    """Contradictory axioms or an impossible step would prove anything."""
    for run in runs.TOURS[model.name]:
        yield Question(f"the run '{run}'", z3.And(runs.follow(model, run)), z3.sat)


def counterexamples(model: Model) -> Iterator[Question]:
    for name, run in runs.COUNTEREXAMPLES[model.name].items():
        with rules.dropping(name):
            happens, holds = runs.follow(model, run)
        yield Question(f"a theorem breaks without {name}", z3.And(happens, z3.Not(holds)), z3.sat)


def wrong_answers(title: str, questions: Iterable[Question]) -> list[str]:
    wrong, count, total_work = [], 0, 0
    for name, formula, expected in questions:
        answer, work = solve(formula)
        count += 1
        total_work += work
        if answer != expected:
            wrong.append(f"{title}: {name}: expected {expected}, but got {answer}")
    print(f"{title}: {count - len(wrong)} of {count}, in {total_work:,} units of work", flush=True)
    return wrong if count else [f"{title}: there are no questions"]


def untoured_steps(model: Model) -> list[str]:
    toured = {step[0] for run in runs.TOURS[model.name] for step in runs.steps_of(run)}
    inherited = model.base.steps.values() if model.base else ()
    return [f"{model.name}: no tour takes the step {name}" for name, step in model.steps.items()
            if name not in toured and step not in inherited]


def unjustified_rules() -> list[str]:
    justified = set(runs.EXCEPTIONS).union(*runs.COUNTEREXAMPLES.values())
    return [f"{name} needs an entry in rules.py, a use in a model, and a counterexample"
            for name in sorted(justified.union(rules.NAMES))
            if not (name in rules.used and name in justified)]


def main(models: Iterable[Model] = (exclusion.MODEL, fences.MODEL)) -> int:
    print(f"Z3 {z3.get_version_string()}")
    faults = []
    for model in models:
        for kind in induction, refinement, tours, counterexamples:
            if kind is not refinement or model.base:
                faults += wrong_answers(f"{model.name}, {kind.__name__}", kind(model))
        faults += untoured_steps(model)
    faults += unjustified_rules()
    for name, reason in runs.EXCEPTIONS.items():
        print(f"{name} has no counterexample: {reason}")
    print(*faults, "NOT PROVED" if faults else "Proved", sep="\n")
    return 1 if faults else 0


if __name__ == "__main__":
    sys.exit(main())
