"""Numbers as an order: what contradicts itself there does so among the integers."""

from __future__ import annotations

from pathlib import Path
from random import Random
from typing import Any

import pytest
import z3

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.formulas.algebra import NUMBER, TRUTH, applied, exists, for_all
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.order import ordered
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import build_query
from modelcheck.engines.solver.strategies import GROUPS
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide

X, Y, TOP = z3.Ints("x y TOP")
EFFORT = 200_000
"""In the solver's own measure: not in seconds."""


def has(number: Any) -> Any:
    return applied("has", TRUTH, (number,))


def answer(assertions: Any) -> Any:
    solver = z3.SimpleSolver()
    solver.set("rlimit", EFFORT)
    solver.add(*assertions)
    return solver.check()


def sorts(assertions: list[Any]) -> int:
    return build_query("", "", 0, ordered(assertions) or []).text().count("declare-sort")


def test_numbers_that_never_meet_are_two_sorts() -> None:
    voted = applied("voted", TRUTH, (X, Y))
    assert sorts([for_all([X, Y], z3.Implies(voted, X < TOP))]) == 2
    assert sorts([for_all([X, Y], z3.Implies(voted, X < Y))]) == 1


def test_an_argument_that_is_computed_from_a_variable_stays_an_integer() -> None:
    assert ordered([for_all([X], has(X) == has(X + 1))]) is None
    assert sorts([for_all([X], has(X) == has(TOP + 1))]) == 1


@pytest.mark.parametrize(("step", "expected"), [(1, z3.unsat), (2, z3.sat)])
def test_nothing_lies_between_a_number_and_the_next(step: int, expected: Any) -> None:
    between = exists([X], z3.And(has(X), TOP < X, TOP + step > X))
    assert answer(ordered([between])) == expected


def test_an_example_that_lacks_numbers_is_no_answer(monkeypatch: pytest.MonkeyPatch) -> None:
    holes = [for_all([X], z3.And(has(X), X <= 7))]
    assert answer(ordered(holes)) == z3.sat
    first = [each for each in GROUPS["last"] if each.rewriting == "order"]
    monkeypatch.setitem(GROUPS, "quick", (*first, *GROUPS["quick"]))
    assert ask(build_query("", "", 0, holes), ProofOptions()).status == "unsat"


def test_a_quantifier_said_twice_is_one_term_and_is_printed_rightly() -> None:
    def said() -> Any:
        x, y = z3.FreshInt(), z3.FreshInt()
        return for_all([x], exists([y], x < y))

    assert said().eq(said())
    (read,) = z3.parse_smt2_string(build_query("", "", 0, [said()]).text())
    assert not z3.eq(*read.body().body().children())


def drawn_number(chance: Random, names: list[Any], depth: int) -> Any:
    match chance.randrange(8) if depth else 0:
        case 1:
            return drawn_number(chance, names, depth - 1) + 1
        case 2:
            return applied(chance.choice("fg"), NUMBER, (drawn_number(chance, names, depth - 1),))
        case 3:
            arms = (drawn_number(chance, names, depth - 1) for _ in range(2))
            return z3.If(drawn_truth(chance, names, 0), *arms)
        case _:
            return chance.choice([*names, *names, TOP, z3.IntVal(chance.randrange(3))])


def drawn_truth(chance: Random, names: list[Any], depth: int) -> Any:
    if not depth:
        a, b = (drawn_number(chance, names, chance.randrange(2)) for _ in range(2))
        return chance.choice([a < b, a <= b, a == b, a != b, has(a), z3.Not(has(a))])
    if names and chance.random() < 0.5:
        parts = [drawn_truth(chance, names, depth - 1) for _ in range(2)]
        return chance.choice([z3.And, z3.Or])(parts)
    x = z3.FreshInt()
    inside, body = z3.And(x >= 0, x <= 2), drawn_truth(chance, [*names, x], depth - 1)
    return chance.choice([for_all([x], z3.Implies(inside, body)), exists([x], inside & body)])


@pytest.mark.nightly
def test_drawn_questions_that_have_an_example_keep_it() -> None:
    answers = []
    for seed in range(80):
        chance = Random(seed)
        assertions = [drawn_truth(chance, [], 2) for _ in range(3)]
        if (rewritten := ordered(assertions)) is not None:
            answers.append((str(answer(assertions)), str(answer(rewritten))))
    assert ("sat", "unsat") not in answers
    assert min(answers.count((each, each)) for each in ("sat", "unsat")) > 5


@pytest.mark.nightly
def test_flexible_paxos_is_proved_with_numbers_for_ballots() -> None:
    file = loader.load_file(
        Path(__file__).parents[4] / "benchmarks/proofs/protocols/flexible_paxos.model"
    )
    assert {each.verdict for each in decide(file)} == {ProofVerdict.PROVED}
