"""A false goal is found with the sizes and budgets of the file's checks, and only a false one."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from typing import Any

import pytest

from modelcheck import describe
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS
from modelcheck.core.model.settings import Settings, SettingsLike
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.proving import obligations, table
from modelcheck.engines.proving.proof_search import LIMITS, first_finding, search_model
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.language.loading import loader
from modelcheck.language.resolve.proof import check_scopes, open_proof
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import json_output as proof_json
from modelcheck.support.source import Source

# Without `checks_limit`, the level exceeds LIMIT after one glitch if LIMIT is at least 6.
TANK = """\
protocol Tank

param LIMIT: int = 6
param STRICT: bool = true

axiom Positive
  LIMIT >= 1

state
  tank
    level: 0..LIMIT + 1 = 0
    warm: bool = false

action fill
  when tank.level < LIMIT
  tank.level += 1

fault glitch at most 1
  when tank.level == LIMIT and LIMIT >= 6
  checks_limit: when not STRICT
  tank.level += 1
  tank.warm  := true

invariant NoOverflow
  tank.level <= LIMIT

lemma StaysCold
  not tank.warm

check correct
  expect holds

check unchecked like correct
  without checks_limit
  faults glitch = 1
  expect NoOverflow fails

proof AnySize
  for any LIMIT
  StaysCold by induction
  NoOverflow by induction
"""
WITHOUT = Settings(rules={"checks_limit": False})
BROKEN = TANK.replace("STRICT: bool = true", "STRICT: bool = false")


@pytest.fixture(autouse=True)
def no_suggestions(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.suggest_lemma", lambda *_: (None, False)
    )


def prove(text: str, replaced: SettingsLike = None, **options: Any) -> ProofResult:
    file = loader.load_source(Source("tank.model", text))
    (result,) = decide(file, None, ProofOptions(**options), settings=replaced)
    return result


def used_solver(result: ProofResult) -> bool:
    return result.alive is not None


def test_a_violation_that_a_check_expects_is_found_without_the_solver() -> None:
    result = prove(TANK, WITHOUT)
    assert result.verdict is ProofVerdict.VIOLATED and not used_solver(result)
    met = result.goal_results[1].counterexample
    assert met is not None
    assert (met.name, met.instance, len(met.trace.steps)) == ("NoOverflow", (("LIMIT", "6"),), 7)
    assert "a goal is false, so the rest of the proof was skipped" in describe(result)


def test_a_test_of_the_solver_can_switch_the_search_off() -> None:
    assert used_solver(prove(TANK, WITHOUT, suggest=False))


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "replaced"),
    [
        pytest.param(TANK, {}, id="the check removes a rule that the proof has"),
        pytest.param(TANK, WITHOUT | Settings({"LIMIT": 5}), id="the proof fixes another size"),
        pytest.param(TANK.replace("at most 1", "at most 0"), WITHOUT, id="a lower budget"),
        pytest.param(
            BROKEN.replace("at most 1", "at most 0").replace(
                "expect holds", "faults glitch = 1\n  expect NoOverflow fails"
            ),
            {},
            id="only the budget differs",
        ),
        pytest.param(TANK.replace(">= 1", ">= 1 and LIMIT <= 5"), WITHOUT, id="an axiom"),
    ],
)
def test_a_check_outside_the_proof_does_not_refute_it(text: str, replaced: SettingsLike) -> None:
    assert prove(text, replaced).verdict is ProofVerdict.PROVED


def test_the_search_after_a_failure_does_not_raise_a_budget() -> None:
    text = BROKEN.replace("at most 1", "at most 0").replace("not tank.warm", "tank.level == 0")
    lemma, goal = prove(text).goal_results
    assert (lemma.verdict, goal.verdict) == (ProofVerdict.VIOLATED, ProofVerdict.CONDITIONAL)


def test_a_failed_lemma_leads_to_the_false_goal_of_a_later_line() -> None:
    result = prove(BROKEN)
    goal = result.goal_results[1]
    assert goal.verdict is ProofVerdict.VIOLATED and result.stopped is not None


def test_an_undecided_query_leads_to_the_false_goal(monkeypatch: pytest.MonkeyPatch) -> None:
    def undecided(queries: Iterable[Query], _: ProofOptions) -> Iterator[tuple[Query, Answer]]:
        yield from ((each, Answer("unknown", 0.0, "timeout")) for each in queries)

    monkeypatch.setattr(obligations, "ask_all", undecided)
    monkeypatch.setattr(table.Table, "_record", lambda *_: False)
    monkeypatch.setattr(table.Table, "_finish", lambda _: pytest.fail("the solver continued"))
    assert prove(BROKEN).goal_results[1].verdict is ProofVerdict.VIOLATED


def test_the_report_says_when_only_a_lemma_is_false() -> None:
    result = prove(TANK.replace("not tank.warm", "tank.level == 0"))
    assert result.verdict is ProofVerdict.VIOLATED
    shown = " ".join(describe(result).split())
    assert "a lemma is false, but the search found no run that violates `NoOverflow`" in shown
    assert "note: searched: LIMIT = 1, 2, 6" in shown
    searched = proof_json.record(result)["searched"]
    assert {"instance": {"LIMIT": "6"}, "states": 7, "complete": True} in searched


def test_the_sizes_of_a_check_include_defaults_and_computed_values() -> None:
    text = TANK.replace("  without checks_limit", "  LIMIT = 2 * 4\n  without checks_limit")
    file = loader.load_source(Source("tank.model", text.replace("any LIMIT", "any LIMIT, STRICT")))
    scopes = check_scopes(file.resolved, open_proof(file.resolved, "AnySize"))
    assert [(each.sizes, each.budgets) for each in scopes] == [
        ({"LIMIT": 6, "STRICT": 1}, {}),
        ({"LIMIT": 8, "STRICT": 1}, {"glitch": 1}),
    ]


def test_only_a_check_of_the_same_variant_says_which_goals_fail() -> None:
    lax = "check lax\n  LIMIT = 7, STRICT = false\n  expect NoOverflow fails\n\n"
    text = TANK.replace("check correct", f"{lax}check correct")
    file = loader.load_source(Source("tank.model", text))
    scopes = check_scopes(file.resolved, open_proof(file.resolved, "AnySize"))
    assert (scopes[0].sizes, scopes[0].budgets) == ({"LIMIT": 6}, {})  # those of `correct`
    assert not any(each.expected_failures for each in scopes)


def test_a_false_lemma_does_not_end_the_search_for_a_runtime_error() -> None:
    text = BROKEN.replace("not tank.warm", "tank.level == 0").replace(
        "tank.level += 1\n  tank.warm", "tank.level += 2\n  tank.warm"
    )
    model = loader.load_source(Source("tank.model", text))["correct"].model
    names = [NO_RUNTIME_ERRORS.name, "StaysCold"]
    outcome = search_model(model, names, ProofOptions(), LIMITS)
    assert outcome is not None
    found = first_finding(outcome, names)
    assert found is not None and (found.name, found.steps) == ("range", 7)
