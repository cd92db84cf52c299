"""The table of a proof that fails: false lines, every open pair, and what a limit leaves of it."""

from __future__ import annotations

import re
from typing import Any

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import Interrupted, ProofResult, ProofVerdict
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.proving import lemmas
from modelcheck.engines.solver import by_parts, queries
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.language.loading.file import File
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import text as proof_text
from modelcheck.report.proofs.json_output import record
from modelcheck.support.deadline import Deadline
from tests import rendering
from tests.rendering import findings, proof_problems

from .proof_checks import judge
from .tokens import opened, tokens

# `source` is never negative, but only a lemma can say so. Nothing depends on `noise`.
COPIES = """\
protocol Copies
param MAX: int
state
  v
    source: int = 0
    a: int = 0
    b: int = 0
    noise: bool = false
    log: seq of bool up to 2 = []
action raise
  when v.source < MAX
  v.source += 1
action copy_a
  v.a := v.source
  v.noise := not v.noise
action copy_both
  v.a := v.source
  v.b := v.source
invariant Goal
  v.a >= 0
lemma Helper
  {lemma}
proof Any
  for any MAX
  {lines}
"""


class _TableIsReady(Exception):
    pass


def copies(lemma: str = "v.b >= 0", lines: str = "Goal by induction using Helper") -> File:
    return opened(COPIES.format(lemma=lemma, lines=lines))


def table_of(file: File) -> ProofResult:
    """The result that is reported before larger instances are searched and lemmas are suggested."""

    def stop(result: ProofResult) -> None:
        raise _TableIsReady(result)

    with pytest.raises(_TableIsReady) as raised:
        decide(file, early=stop)
    result: ProofResult = raised.value.args[0]
    return result


def rows(result: ProofResult) -> list[str]:
    _, rest = findings(result).split("what is not proved:\n\n")
    return [" ".join(each.split()) for each in rest.split("\n\n")[0].splitlines()]


def test_every_open_pair_has_a_counterexample_with_the_variables_that_matter() -> None:
    result = table_of(copies())
    assert rows(result) == [
        "Goal, line 20: v.a >= 0",
        "not preserved by copy_a, copy_both",
        "Helper, line 22: v.b >= 0",
        "not preserved by copy_both",
    ]
    judge(result)
    steps = record(result)["arguments"][0]["counterexamples"]
    assert [(each["name"], each["action"], each["variables"]) for each in steps] == [
        ("Goal", "copy_a", ["v.source", "v.a"]),
        ("Goal", "copy_both", ["v.source", "v.a"]),
        ("Helper", "copy_both", ["v.source", "v.b"]),
    ]
    shown = findings(result)
    assert shown.count(" 0  assumed") == 3 and shown.count("-->") == 2 and "noise" not in shown
    assert len({each.title for each in proof_problems("a.model", None, result, "")}) == 3


def test_all_false_lines_are_told_apart_from_those_that_are_not_inductive() -> None:
    result = table_of(copies("v.source <= 0\n  v.b >= 0\n  not v.noise"))
    assert result.verdict is ProofVerdict.VIOLATED
    assert rows(result)[2:] == [
        "Helper, line 22: v.source <= 0",
        "false after 1 step",
        "Helper, line 23: v.b >= 0",
        "not preserved by copy_both",
        "Helper, line 24: not v.noise",
        "false after 1 step",
    ]
    judge(result)


def test_a_line_that_is_undefined_in_a_reachable_state_is_false() -> None:
    result = table_of(copies("v.b == 0 or first(v.log)"))
    assert rows(result)[-1] == "false after 2 steps"
    assert "violated[undefined]" in findings(result)
    assert result.runtime_errors.counterexample is None


def test_a_line_may_rely_on_the_line_above_it_to_be_defined() -> None:
    result = table_of(copies("v.b == 0 or len(v.log) > 0\n  v.b == 0 or first(v.log)"))
    assert [each.conjunct for each in result.goal_results[0].counterexamples if each.initial] == [0]


def test_a_later_line_assumes_one_that_has_failed_and_is_not_called_proved() -> None:
    result = table_of(
        copies("v.source >= 0\n  v.b <= 0", "Helper by induction\n  Goal by induction")
    )
    verdicts = [each.verdict for each in result.goal_results]
    assert verdicts == [ProofVerdict.VIOLATED, ProofVerdict.CONDITIONAL]


def test_the_table_does_not_wait_for_the_inference_of_a_later_line() -> None:
    result = table_of(copies(lines="Helper by induction\n  Goal by inference"))
    assert "Goal by inference: skipped" in proof_text.summary(result)


def test_a_pair_without_an_answer_is_told_apart(monkeypatch: pytest.MonkeyPatch) -> None:
    ask = queries.ask
    is_patient = False

    def giving_up(query: Query, *more: Any) -> Answer:
        if query.about == InductiveStep("raise") and not is_patient:
            return Answer("unknown", 0, "it gave up")
        return ask(query, *more)

    def keep(result: ProofResult) -> None:
        nonlocal is_patient
        is_patient = True
        early.append(result)

    early: list[ProofResult] = []
    monkeypatch.setattr(queries, "ask", giving_up)
    monkeypatch.setattr(by_parts, "ask", giving_up)
    monkeypatch.setattr("modelcheck.engines.proving.obligations.ask", giving_up)
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.Explanation._search_larger_instances",
        lambda *_: None,
    )
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.suggest_lemma", lambda *_: (None, False)
    )
    (final,) = decide(copies("v.source >= -1"), early=keep)
    assert rows(early[0])[1::2] == [
        "not preserved by copy_a, copy_both",
        "no answer for raise (the solver has had only a short try)",
    ]
    rest_of_report = rendering.rest_of_report(early[0], final)
    assert "have changed the result" in rest_of_report
    assert "no answer" not in rest_of_report and "assumed" not in rest_of_report


@pytest.mark.parametrize("is_interrupted", [False, True])
def test_a_limit_keeps_the_answered_queries_and_names_the_rest(is_interrupted: bool) -> None:
    deadline = Deadline()

    def stop_at_the_second_action(text: str) -> None:
        if text.endswith("at copy_a"):
            if is_interrupted:
                raise KeyboardInterrupt
            deadline.cancel()

    options = ProofOptions(deadline=deadline)
    try:
        (result,) = decide(copies("v.source >= 0"), None, options, stop_at_the_second_action)
    except Interrupted as interrupted:
        result = interrupted.proof_result
    assert result.verdict is ProofVerdict.UNKNOWN
    assert re.search(r"unknown, 4 of [45] queries proved so far", proof_text.summary(result))
    assert rows(result)[-1].endswith("copy_both") and "raise" not in rows(result)[-1]
    assert record(result)["arguments"][0]["unasked"][-1] == "copy_both"


def test_a_suggestion_that_is_cut_off_says_so_and_names_inference(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(lemmas, "LEAST_SUGGESTION_WORK", 100)
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.Explanation._search_larger_instances",
        lambda *_: None,
    )
    (result,) = decide(tokens())
    shown = " ".join(describe(result).split())
    assert "was cut off; to search for longer, write `by inference`" in shown
    assert record(result)["arguments"][0]["suggestion_cut_off"]


@pytest.mark.nightly
@pytest.mark.slow
def test_a_table_that_took_more_work_allows_a_longer_search_for_a_suggestion(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    suggest = lemmas.suggest_lemma
    table_work = []

    def after_a_hard_table(*arguments: Any) -> object:
        *others, work = arguments
        table_work.append(work)
        return suggest(*others, work + 10**9)  # type: ignore[call-arg]

    monkeypatch.setattr(lemmas, "LEAST_SUGGESTION_WORK", 100)
    monkeypatch.setattr("modelcheck.engines.proving.explanation.suggest_lemma", after_a_hard_table)
    (result,) = decide(tokens())
    assert table_work[0] > 0
    assert "add this lemma" in describe(result)


@pytest.mark.nightly
def test_a_slow_machine_gets_the_same_suggestion() -> None:
    """Each sample of reachable states seems to take an hour."""
    now = 0.0

    def wait(text: str) -> None:
        nonlocal now
        now += 3600 * text.endswith("running small instances")

    options = ProofOptions(deadline=Deadline(clock=lambda: now))
    (result,) = decide(tokens(), None, options, wait)
    suggestion = result.goal_results[0].suggestion
    assert now > 0 and suggestion is not None and suggestion.proves


@pytest.mark.slow
def test_the_last_round_finds_a_counterexample_that_takes_much_work(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """The solver gives up on every false query, and the earlier rounds reach no instance."""
    ask = queries.ask

    def giving_up(query: Query, *more: Any) -> Answer:
        answer = ask(query, *more)
        return Answer("unknown", 0, "it gave up") if answer.status == "sat" else answer

    monkeypatch.setattr(queries, "ask", giving_up)
    monkeypatch.setattr(by_parts, "ask", giving_up)
    monkeypatch.setattr("modelcheck.engines.solver.counterexample.Examples.small", lambda *_: None)
    monkeypatch.setattr("modelcheck.engines.proving.table.BRIEF_WORK", 0)
    (result,) = decide(copies(lines="Goal by induction"), None, ProofOptions(suggest=False))
    assert result.verdict is ProofVerdict.NOT_INDUCTIVE
    judge(result)
