#!/usr/bin/python3
"""The prover fails when it should."""

import contextlib
import dataclasses
import io
import itertools
import unittest
from collections.abc import Iterable
from unittest import mock

import exclusion
import fences
import logic
import prove
import rules
import runs
import z3
from exclusion import State
from logic import NODE, NUMBER, TOKEN, Model, Node, Table, Token

SHORT_TOUR = {"exclusion": ["acquire a 12"]}


def with_steps(model: Model, **steps: logic.Step) -> Model:
    return dataclasses.replace(model, steps=steps)


def faults(questions: Iterable[prove.Question], *names: str) -> str:
    """What is wrong with the named questions, or with all."""
    with contextlib.redirect_stdout(io.StringIO()):
        chosen = (question for question in questions if not names or question.name in names)
        return "\n".join(prove.wrong_answers("test", chosen))


class TheInduction(unittest.TestCase):
    def test_fails_with_an_unsafe_step(self) -> None:
        def seize(s: State, t: Token) -> None:
            s.held[t] = True

        found = faults(prove.induction(with_steps(exclusion.MODEL, seize=seize)),
                       "seize keeps one_holder")
        self.assertIn("seize keeps one_holder: expected unsat", found)

    def test_fails_with_an_unsafe_initial_state(self) -> None:
        model = dataclasses.replace(exclusion.MODEL, initially=lambda s: [], steps={})
        self.assertIn("but got sat", faults(prove.induction(model), "one_holder holds initially"))

    def test_cannot_replace_a_theorem_by_an_invariant(self) -> None:
        trivial = {"one_holder": z3.BoolVal(True)}
        with mock.patch.dict(prove.INVARIANTS, exclusion=lambda s: trivial):
            self.assertFalse(z3.is_true(prove.claims(exclusion.MODEL, State())["one_holder"]))

    def test_fails_if_the_solver_gives_up(self) -> None:
        model = with_steps(exclusion.MODEL, win=exclusion.win)
        self.assertEqual(faults(prove.induction(model), "win keeps one_holder"), "")
        with mock.patch.object(prove, "WORK_LIMITS", [100]):
            self.assertIn("but got unknown", faults(prove.induction(model), "win keeps one_holder"))

    def test_fails_without_questions(self) -> None:
        self.assertIn("no questions", faults([]))

    def test_fails_if_fences_change_the_model_of_exclusion(self) -> None:
        def assigns(s: State, n: Node) -> None:
            s.durable[n] = True

        def skips_a_condition(s: State, t: Token) -> None:
            s.released[t] = True

        found = faults(prove.refinement(
            with_steps(fences.MODEL, expire_counter=assigns, release=skips_a_condition)))
        self.assertEqual(found.count("but got sat"), 2)


class TheRuns(unittest.TestCase):
    def test_fail_with_contradictory_axioms(self) -> None:
        model = dataclasses.replace(exclusion.MODEL, axioms=lambda: [
            *exclusion.axioms(), logic.every(lambda n, q: z3.Not(exclusion.member[n, q]))])
        with mock.patch.dict(runs.TOURS, SHORT_TOUR):
            self.assertEqual(faults(prove.tours(exclusion.MODEL)), "")
            self.assertIn("but got unsat", faults(prove.tours(model)))

    def test_fail_with_an_impossible_step(self) -> None:
        steps = {**exclusion.MODEL.steps, "connect": lambda s, t, n: s.need(False)}
        with mock.patch.dict(runs.TOURS, SHORT_TOUR):
            found = faults(prove.tours(with_steps(exclusion.MODEL, **steps)))
        self.assertIn("but got unsat", found)

    def test_fail_if_the_model_forbids_sharing_or_hand_overs(self) -> None:
        def vote(s: State, t: Token, n: Node) -> None:
            s.need(logic.every(lambda b: z3.Or(b == t, z3.Not(exclusion.has_key(s, b, n)))))
            exclusion.vote(s, t, n)

        model = with_steps(exclusion.MODEL, **{**exclusion.MODEL.steps, "vote": vote})
        with mock.patch.dict(runs.TOURS, exclusion=[runs.RIVAL, runs.SHARING, runs.HAND_OVER]):
            self.assertEqual(faults(prove.tours(model)).count("but got unsat"), 2)

    def test_must_take_every_step(self) -> None:
        self.assertEqual(prove.untoured_steps(with_steps(exclusion.MODEL, idle=exclusion.lose)),
                         ["exclusion: no tour takes the step idle"])

    def test_fail_if_dropping_a_rule_breaks_nothing(self) -> None:
        with mock.patch.dict(runs.COUNTEREXAMPLES, exclusion={"D9_wait": runs.RIVAL}):
            self.assertIn("but got unsat", faults(prove.counterexamples(exclusion.MODEL)))


class ARule(unittest.TestCase):
    def test_cannot_be_misspelt_in_a_model(self) -> None:
        self.assertRaises(LookupError, rules.rule, "G2_drfit", True)

    def test_cannot_be_misspelt_in_a_counterexample(self) -> None:
        with mock.patch.dict(runs.COUNTEREXAMPLES, exclusion={"G2_drfit": runs.RIVAL}):
            self.assertRaises(LookupError, faults, prove.counterexamples(exclusion.MODEL))

    def test_needs_a_use_and_a_counterexample(self) -> None:
        with mock.patch.object(rules, "used", set(rules.NAMES)):
            self.assertEqual(prove.unjustified_rules(), [])
            with mock.patch.object(runs, "EXCEPTIONS", {}):
                self.assertEqual(len(prove.unjustified_rules()), 1)
            rules.used.remove("G2_drift")
            self.assertEqual(len(prove.unjustified_rules()), 1)

    def test_that_is_unjustified_fails_the_program(self) -> None:
        with mock.patch.object(rules, "used", set()), contextlib.redirect_stdout(io.StringIO()):
            self.assertEqual(prove.main(models=[]), 1)


class TheNotation(unittest.TestCase):
    def test_rejects_a_misspelt_field(self) -> None:
        self.assertRaises(AttributeError, setattr, State(), "tll_max", 0)

    def test_keeps_nested_variables_apart(self) -> None:
        logic.begin_formula()
        all_equal = logic.every(lambda t: logic.every(lambda b: t == b))
        self.assertEqual(prove.solve(z3.Not(all_equal))[0], z3.sat)

    def test_assigns_exactly_the_named_values(self) -> None:
        tokens, nodes = z3.Consts("a b", TOKEN), z3.Consts("m n", NODE)
        for universe in None, {TOKEN: tokens, NODE: nodes}:
            logic.begin_formula(universe)
            table = Table(NUMBER, TOKEN, NODE)
            table[..., ...] = 1
            table[..., nodes[1]] = 2
            table[tokens[1], nodes[1]] += 1
            table.assign_all(lambda t, n, table=table: 10 * table[t, n])
            is_right = [table[at] == value for at, value in
                        zip(itertools.product(tokens, nodes), (10, 20, 10, 30), strict=True)]
            is_wrong = z3.And(z3.Distinct(tokens), z3.Distinct(nodes), z3.Not(z3.And(is_right)))
            self.assertEqual(prove.solve(is_wrong)[0], z3.unsat)


if __name__ == "__main__":
    unittest.main()
