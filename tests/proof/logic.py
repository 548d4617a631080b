"""Trusted: the notation in which the models are written, on top of Z3.

A model is ordinary Python that computes with unknown values. A step reads and assigns the fields
of a state, and `need()` adds a condition without which the step does not happen.

The name of a parameter gives its sort: `n` and `m` are nodes, `t`, `a` and `b` are tokens, and `p`
and `q` are quorums. So `every(lambda t, n: ...)` means "for every token t and node n".
"""

import contextlib
import functools
import inspect
import itertools
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field
from types import EllipsisType

import z3

Term = Node = Token = Quorum = z3.ExprRef
Value = Term | bool | int | float
Function = Callable[..., Value]
Universe = dict[z3.SortRef, list[Term]]

NODE, TOKEN, QUORUM = map(z3.DeclareSort, ("Node", "Token", "Quorum"))
NUMBER, FLAG = z3.RealSort(), z3.BoolSort()
SORT_OF = {"n": NODE, "m": NODE, "t": TOKEN, "a": TOKEN, "b": TOKEN, "p": QUORUM, "q": QUORUM}


@dataclass
class Scope:
    """The bookkeeping for one formula. Its names do not depend on any earlier formula."""

    universe: Universe | None = None  # The elements of each sort; None stands for any number.
    serial: Iterator[int] = field(default_factory=itertools.count)
    depth: int = 0  # The number of enclosing quantifiers.


scope = Scope()


def begin_formula(universe: Universe | None = None) -> None:
    global scope
    scope = Scope(universe)


def sorts_of(function: Callable[..., object]) -> list[z3.SortRef]:
    """The sorts of the parameters, apart from the state `s`."""
    return [SORT_OF[name] for name in inspect.signature(function).parameters if name != "s"]


def unknown(sort: z3.SortRef) -> Term:
    """Any value. The proof covers every choice that meets the step's conditions."""
    return z3.Const(f"unknown_{next(scope.serial)}", sort)


def lesser(x: Value, y: Value) -> Term:
    return z3.If(x < y, x, y)


def greater(x: Value, y: Value) -> Term:
    return z3.If(x < y, y, x)


@contextlib.contextmanager
def variables(sorts: list[z3.SortRef]) -> Iterator[list[Term]]:
    """Variables whose names differ from those of all enclosing ones."""
    scope.depth += 1
    yield [z3.Const(f"x_{scope.depth}_{i}", sort) for i, sort in enumerate(sorts)]
    scope.depth -= 1


def combinations(sorts: list[z3.SortRef]) -> Iterator[tuple[Term, ...]]:
    return itertools.product(*(scope.universe[sort] for sort in sorts))


def quantify(bind: Function, join: Function, claim: Function) -> Term:
    if scope.universe:
        return join([claim(*elements) for elements in combinations(sorts_of(claim))])
    with variables(sorts_of(claim)) as bound:
        return bind(bound, claim(*bound))


every = functools.partial(quantify, z3.ForAll, z3.And)
some = functools.partial(quantify, z3.Exists, z3.Or)

Index = Term | EllipsisType | tuple[Term | EllipsisType, ...]


class Table:
    """A value for each token, node or quorum, or each pair of them. All are unknown at first.

    `table[t, n] = value` assigns one of them, and `table[..., n] = value` those of all tokens.
    """

    def __init__(self, result: z3.SortRef, *sorts: z3.SortRef, name: str = "") -> None:
        self.result, self.sorts = result, list(sorts)
        self.read = z3.Function(name or f"table_{next(scope.serial)}", *sorts, result)

    def __getitem__(self, index: Index) -> Term:
        return self.read(*(index if isinstance(index, tuple) else (index,)))

    def __setitem__(self, index: Index, value: Value) -> None:
        wanted = index if isinstance(index, tuple) else (index,)

        def new_value(*at: Term) -> Value:
            pairs = [(x, y) for x, y in zip(wanted, at, strict=True) if x is not ...]
            if scope.universe:  # Its elements are distinct.
                return value if all(x.eq(y) for x, y in pairs) else self[at]
            return z3.If(z3.And([x == y for x, y in pairs]), value, self[at])

        self.assign_all(new_value)

    def assign_all(self, new_value: Function) -> None:
        """Assigns all values at once. `new_value` still sees the old ones."""
        if scope.universe:
            values = {tuple(x.get_id() for x in at): self.result.cast(new_value(*at))
                      for at in combinations(self.sorts)}
            self.read = lambda *at: values[tuple(x.get_id() for x in at)]
        else:
            with variables(self.sorts) as bound:
                term = self.result.cast(new_value(*bound))
            self.read = lambda *at: z3.substitute(term, *zip(bound, at, strict=True))


def declare(result: z3.SortRef, *sorts: z3.SortRef) -> Table | Term:
    """A field of a state: a table, or without `sorts` a single value."""
    return field(default_factory=lambda: Table(result, *sorts) if sorts else unknown(result))


number = functools.partial(declare, NUMBER)
flag = functools.partial(declare, FLAG)


@dataclass(slots=True)
class Facts:
    """The base of a state: the conditions under which it is reached."""

    facts: list[Value] = field(default_factory=list)

    def need(self, *conditions: Value) -> None:
        self.facts += conditions


Step = Callable[..., None]


@dataclass(frozen=True)
class Model:
    """The claim that the theorems hold in each state that the steps reach from an initial one."""

    name: str
    any_state: Callable[[], Facts]
    axioms: Callable[[], list[Value]]
    initially: Callable[..., list[Value]]
    steps: dict[str, Step]
    theorems: Callable[..., dict[str, Term]]
    base: "Model | None" = None  # This model only adds fields and conditions to its base.
