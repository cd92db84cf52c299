"""Chains of `let`s that call each other twice: no stage may visit all 2^30 paths through them."""

from __future__ import annotations

import pytest

from modelcheck.core.analysis.shared_calls import is_shared
from modelcheck.core.model.terms import Function
from modelcheck.core.model.visit import walk
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.rendering import report
from tests.searching import plain_search

from .written import comes_out, formatted_protocol

CHAIN = """
sort Node
type Level = Low | High(by: 0..3)
state
  s
    x: 0..3 = 0
    log: seq of 0..3 up to 1 = []
action go
  when s.x < 3 and {guard}
  s.x += 1
stops when s.x == 3
{lets}
invariant P
  {claim}
proof Any
  for any Node
  P by induction
check c
  Node = 2
  expect {expected}
"""


def chain(
    first: str, each: str, claim: str, expected: str = "holds", guard: str = "true", last: int = 30
) -> str:
    """A model with the `let`s f0 to f30; in `each`, `f` stands for the one before."""
    lets = [f"let f0(k: 0..3) = {first}"]
    lets += [f"let f{i + 1}(k: 0..3) = {each.replace('f(', f'f{i}(')}" for i in range(last)]
    return CHAIN.format(lets="\n".join(lets), claim=claim, expected=expected, guard=guard)


CHAINS = {
    "numbers": chain("k + s.x", "f(k) + f(k)", "f30(1) == 1073741824 * (1 + s.x)"),
    "two arguments": chain("k + s.x", "max(f(k), f(0)) + 0 * f(k)", "f30(2) == 2 + s.x"),
    "sets": chain("{y | y in 0..3 where y <= s.x}", "f(k) intersect f(k)", "s.x in f30(0)"),
    "variants": chain(
        "if s.x > k then High(s.x) else Low",
        "if f(k) is High and f(k).by > 1 then f(k) else Low",
        "(f30(0) is High) == (s.x > 1)",
    ),
    "in a guard": chain("k >= s.x", "f(k) and f(k)", "s.x <= 3", guard="f30(2)"),
    "violated": chain("k >= s.x", "f(k) and f(k)", "f30(1)", "P fails in 2 steps"),
    "undefined": chain("s.x < 2 or first(s.log) == k", "f(k) and f(k)", "f30(1)", "undefined"),
    "undefined for all members": chain(
        "s.x < 2 or first(s.log) == k", "exists n in Node: f(k) and f(k)", "f30(1)", "undefined"
    ),
}


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.parametrize("name", CHAINS)
def test_all_engines_and_the_report_get_through_thirty_levels(name: str) -> None:
    comes_out(CHAINS[name])
    outcome = plain_search(formatted_protocol(CHAINS[name])["c"])
    assert all(report(outcome, found) for found in outcome.results)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "is_proved"), [("numbers", True), ("violated", False), ("undefined", False)]
)
def test_the_prover_gets_through_thirty_levels(name: str, is_proved: bool) -> None:
    (result,) = decide(formatted_protocol(CHAINS[name]), options=ProofOptions(suggest=False))
    assert (result.verdict is ProofVerdict.PROVED) == is_proved


@pytest.mark.slow
def test_generated_code_grows_with_the_text() -> None:
    def lines(last: int) -> int:
        model = formatted_protocol(chain("k + s.x", "f(k) + f(k)", f"f{last}(1) > 0", last=last))[
            "c"
        ].model
        return lower(model, 0).module.text().count("\n")

    assert lines(30) - lines(25) == lines(25) - lines(20)


@pytest.mark.parametrize(
    ("each", "last", "expected"),
    [("f(k) + f(k)", 3, False), ("f(k) + f(k)", 8, True), ("f(k) + k + k + k + k", 30, False)],
)
def test_only_a_let_that_inlining_multiplies_is_shared(
    each: str, last: int, expected: bool
) -> None:
    model = formatted_protocol(chain("k", each, f"f{last}(1) > 0", last=last))["c"].model
    outermost = next(each for each in walk(model.properties) if isinstance(each, Function))
    assert is_shared(outermost) == expected
