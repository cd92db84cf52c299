"""A counterexample is not hidden because a finite instance has no exact encoding."""

from __future__ import annotations

from typing import Any

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.solver import by_parts, queries
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.induction import Induction, Situation
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Answer
from modelcheck.proving.decide import decide

from .tokens import opened

pytestmark = pytest.mark.slow

# A gap needs three stages, and a set of parcels can only be encoded as a short list.
RELAY = """\
protocol Relay
param STAGES: int = 2
type Stage = 1..STAGES
type Parcel(stage: Stage, weight: int, items: set of int)
state
  belt
    reached: set of Stage = {1}
    parcels: set of Parcel = {}
action pack(k in belt.reached)
  belt.parcels += Parcel(k, 0, {k})
action pass_on(p in belt.parcels)
  when p.stage < STAGES
  belt.reached += p.stage + 1
invariant NoGap
  1 in belt.reached
  forall k in belt.reached: k == 1 or k - 1 in belt.reached
proof AnySize
  for any STAGES
  NoGap by induction
"""


def attempt() -> ProofResult:
    (result,) = decide(opened(RELAY), None, ProofOptions(suggest=False))
    return result


@pytest.fixture(params=["refutes", "gives up"])
def solver(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """What the solver does with the false query for any size."""
    ask = queries.ask

    def giving_up(*arguments: Any) -> Answer:
        answer = ask(*arguments)
        return answer if answer.status == "unsat" else Answer("unknown", 0, "it gave up")

    if request.param == "gives up":
        monkeypatch.setattr(queries, "ask", giving_up)
        monkeypatch.setattr(by_parts, "ask", giving_up)


@pytest.mark.ci_cases(1)
@pytest.mark.usefixtures("solver")
def test_sets_are_listed_at_every_size_if_they_have_no_exact_encoding() -> None:
    result = attempt()
    assert result.verdict is ProofVerdict.NOT_INDUCTIVE
    (found,) = result.goal_results[0].counterexamples
    assert (found.instance, found.conjunct) == ((("STAGES", "3"),), 1)


@pytest.mark.ci_cases(1)
@pytest.mark.usefixtures("solver")
def test_the_report_says_if_no_instance_could_be_encoded(monkeypatch: pytest.MonkeyPatch) -> None:
    situation_of = Induction.situation_of

    def only_for_any_size(induction: Induction, *arguments: Any) -> Situation | None:
        if induction.strict:  # as that of a finite instance is
            raise Unsupported("parcels")
        return situation_of(induction, *arguments)

    monkeypatch.setattr(Induction, "situation_of", only_for_any_size)
    shown = " ".join(describe(attempt()).split())
    assert "no small instance could be encoded: the solver does not support parcels" in shown
    assert "no counterexample was found" not in shown and "that was tried" not in shown
