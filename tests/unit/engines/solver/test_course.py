"""What a proof says first, what later, and what is left of it when it is stopped."""

from __future__ import annotations

import ctypes
import json
import re
from collections.abc import Iterator
from itertools import count
from pathlib import Path
from typing import Any

import pytest
from attrs import evolve

from modelcheck import describe, load
from modelcheck.core.results.proof import Interrupted, ProofVerdict
from modelcheck.core.results.proof_stop import Cutoff, ProofStop
from modelcheck.core.results.query_subject import BaseCase
from modelcheck.engines.solver import by_parts, queries
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask_all
from modelcheck.engines.solver.query import Query, build_query
from modelcheck.proving.decide import decide
from modelcheck.support.deadline import Deadline
from tests.command import run

from .test_instances import LATE
from .tokens import PROOF, TOKENS, fencing, opened, tokens

KEPT = "\nproof Kept\n  for any Node, MAX\n  FenceNeverFalls by induction using TokenWasGranted\n"


@pytest.fixture(autouse=True)
def files(monkeypatch: pytest.MonkeyPatch, here: Path) -> None:
    """A proof that goes through and one that lacks a lemma; no lemma is found."""
    Path("tokens.model").write_text(TOKENS + KEPT + PROOF, "utf-8")
    monkeypatch.setattr(
        "modelcheck.engines.proving.explanation.suggest_lemma", lambda *_: (None, False)
    )


def prove(*arguments: str) -> tuple[int, str]:
    result = run("prove", "-j", "1", *arguments)
    return result.code, result.out


def interrupt(*_: Any) -> None:
    raise KeyboardInterrupt


@pytest.mark.slow
def test_the_counterexample_is_printed_before_a_lemma_is_looked_for(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def look(*_: Any) -> tuple[None, bool]:
        print("LOOKING")
        return None, False

    monkeypatch.setattr("modelcheck.engines.proving.explanation.suggest_lemma", look)
    before, after = prove("tokens.model")[1].split("LOOKING")
    assert "is not preserved by write(n1)" in before and "not preserved by  write" in before
    assert "the search found no run" in after and "not inductive" not in after


def test_a_proof_that_succeeds_after_a_search_does_not_mention_it() -> None:
    proved, failed = decide(load("tokens.model"))
    assert proved and "the search found no run" in describe(failed)
    assert describe(evolve(proved, searched=failed.searched)) == describe(proved)


def test_the_document_has_all_of_it() -> None:
    (file,) = json.loads(prove("tokens.model", "Fencing", "--format", "json")[1])["files"]
    (proof,) = file["proofs"]
    for size in ("1", "3"):
        instance = {"Node": size, "MAX": size}
        assert any(e["instance"] == instance and e["complete"] for e in proof["searched"])
    (met,) = proof["arguments"][0]["counterexamples"]
    assert met["reach"] == "unreachable in this instance"


def test_a_violation_in_a_larger_instance_follows_the_counterexample() -> None:
    Path("late.model").write_text(LATE, "utf-8")
    code, shown = prove("late.model")
    before, after = shown.split("have changed the result")
    assert code == 1 and before.startswith("FAIL  ") and "not inductive" in before
    assert "violated[invariant]: Quiet, after step 5" in after


@pytest.mark.slow
def test_an_interruption_loses_nothing(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.proving.explanation.suggest_lemma", interrupt)
    code, shown = prove("tokens.model")
    assert code == 130 and shown.startswith("PASS  Kept  FenceNeverFalls proved")
    assert shown.count("is not preserved by write(n1)") == 1
    assert "not finished: it was interrupted\n\n1 failed, 1 passed, stopped early" in shown
    kept, stopped = json.loads(prove("tokens.model", "--format", "json")[1])["files"][0]["proofs"]
    assert (kept["verdict"], stopped["verdict"]) == ("proved", "not inductive")
    assert stopped["stopped"] == "it was interrupted"


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    "place", ["engines.proving.explanation.suggest_lemma", "frontends.commands.prove.decide"]
)
def test_an_interruption_of_a_native_call_is_no_bug(
    place: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    class Argument:
        _as_parameter_ = property(interrupt)

    call = ctypes.CFUNCTYPE(None, ctypes.c_int)(print)
    monkeypatch.setattr(f"modelcheck.{place}", lambda *_, **__: call(Argument()))
    code, shown = prove("tokens.model")
    assert code == 130 and ("it was interrupted" in shown) == place.startswith("engines")


def test_a_counterexample_is_kept_from_the_moment_that_it_is_found() -> None:
    def told(text: str) -> None:
        if text.startswith("searching"):
            interrupt()

    with pytest.raises(Interrupted) as raised:
        decide(tokens(), progress=told)
    standings = [each.verdict for each in raised.value.proof_result.goal_results]
    assert standings == [ProofVerdict.NOT_INDUCTIVE, ProofVerdict.CONDITIONAL]


COUNTER = """\
protocol Counter
sort Node
state
  v
    x: 0..100 = 0
action up
  when v.x < 100
  v.x += 1
invariant Goal
  v.x >= 0
lemma Small
  v.x < 3
proof Any
  for any Node
  Goal by induction using Small
"""


def test_an_interrupted_search_keeps_the_violations_that_it_has_found(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def told(text: str) -> None:
        if re.fullmatch(r"searching .*, \d\d states", text):
            interrupt()

    monkeypatch.setattr("modelcheck.core.results.control._BETWEEN_REPORTS_SECONDS", -1.0)
    with pytest.raises(Interrupted) as raised:
        decide(opened(COUNTER), progress=told)
    found = raised.value.proof_result.goal_results[0].counterexample
    assert found is not None and (found.name, found.initial, len(found.trace.steps)) == (
        "Small",
        True,
        3,
    )


def test_without_time_nothing_is_proved() -> None:
    code, shown = prove("tokens.model", "--seconds", "0")
    assert code == 3
    assert shown.count("note: not finished: the time limit was reached") == 2


@pytest.mark.nightly
def test_whenever_the_time_is_up_nothing_false_is_proved(monkeypatch: pytest.MonkeyPatch) -> None:
    """The time is up after one query, after two, and so on."""
    ask, file = queries.ask, tokens()
    for most in count(1):
        asked = []

        def counted(*arguments: Any, asked: list[Any] = asked) -> Any:
            asked.append(ask(*arguments))
            return asked[-1]

        monkeypatch.setattr(queries, "ask", counted)
        monkeypatch.setattr(by_parts, "ask", counted)
        is_over = property(lambda _, a=asked, n=most: len(a) >= n)
        monkeypatch.setattr(Deadline, "has_expired", is_over)
        (proved,) = decide(file)
        if proved.goal_results[0].verdict is not ProofVerdict.UNKNOWN:
            break
        assert proved.stopped == ProofStop(Cutoff.TIME_UP)
    assert most > 3 and proved.goal_results[0].verdict is ProofVerdict.NOT_INDUCTIVE


@pytest.mark.parametrize("threads", [1, 2])
def test_an_answer_does_not_wait_for_all_questions(threads: int) -> None:
    made = count()

    def endless() -> Iterator[Query]:
        while True:
            yield build_query("a step", "Line", next(made), [True])

    answers = ask_all(endless(), ProofOptions(threads=threads))
    assert [next(answers)[0].conjunct for _ in range(3)] == [0, 1, 2]
    answers.close()
    assert next(made) < 20


def test_a_line_is_asked_about_after_the_actions_that_write_what_it_reads() -> None:
    proof = fencing()
    asked = Induction(proof, proof.steps[0]).queries()
    steps = [(str(each.about), each.conjunct) for each in asked if each.about != BaseCase()]
    assert steps == [("grant", 1), ("write", 0), ("write", 1)]
