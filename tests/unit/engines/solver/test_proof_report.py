"""What came of a proof as a user sees it, and as data."""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import (
    Counterexample,
    ProofResult,
    ProofVerdict,
    Reach,
    StepResult,
    Suggestion,
)
from modelcheck.core.results.trace import Process, Step, Trace
from modelcheck.frontends.running.proof_report import proof_report
from modelcheck.report.proofs.json_output import record
from modelcheck.report.proofs.text import summary
from modelcheck.report.reports import ReportOptions
from modelcheck.support.text import WIDTH

from .tokens import (
    INSTANCE,
    everything_proved,
    fencing,
    instance,
    no_answer,
    not_inductive,
    run_to_violation,
)

AGAIN = "modelcheck prove tokens Fencing"


def report(result: ProofResult, command: str = "") -> str:
    return proof_report(result, ReportOptions(WIDTH, line_width=WIDTH), "", None, command).text()


def test_a_proof_says_first_what_it_is_for() -> None:
    assert report(everything_proved()).splitlines() == [
        "PASS  Fencing  FenceWasGranted, FenceNeverFalls proved for any Node, MAX  (0.2 s)",
        "      FenceWasGranted by induction: proved, 3 queries",
        "      FenceNeverFalls by induction using TokenWasGranted: proved, 2 queries",
        "      no runtime errors: proved, 1 query",
    ]


def test_settings_stand_behind_what_is_left_open() -> None:
    proof = evolve(fencing(), general=("Node",), settings=Settings({"MAX": 3}))
    first = summary(evolve(everything_proved(), proof=proof)).splitlines()[0]
    assert first.endswith("FenceNeverFalls proved for any Node  (0.2 s)  with MAX = 3")
    alone = evolve(fencing(), general=(), settings=Settings({"MAX": 3}))
    first = summary(evolve(everything_proved(), proof=alone)).splitlines()[0]
    assert first == "PASS  Fencing  FenceWasGranted, FenceNeverFalls proved  (0.2 s)  with MAX = 3"


def test_a_counterexample_to_induction_is_two_states_and_the_false_line() -> None:
    assert report(not_inductive(), AGAIN).splitlines() == [
        "FAIL  Fencing  not inductive; claimed for any Node, MAX  (0.8 s)",
        "      FenceWasGranted by induction: not inductive, 3 of 4 queries proved",
        "      FenceNeverFalls by induction using TokenWasGranted: proved, 2 queries",
        "      no runtime errors: proved, 1 query",
        "",
        "what is not proved:",
        "",
        "    FenceWasGranted, line 28: store.fence <= service.granted",
        "      not preserved by  write",
        "",
        "unproved[invariant]: FenceWasGranted is not preserved by write(n1)",
        "  --> tokens.model:28:3",
        "   |",
        "28 |   store.fence <= service.granted",
        "   |   ^^^^^^^^^^^    ^^^^^^^^^^^^^^^",
        "   |   = 1            = 0",
        "   |",
        "   = note: the instance is Node = 1, MAX = 1",
        "",
        "    step       service  store  n1",
        "               granted  fence  token",
        " 0  assumed    0        0      1",
        " 1  write(n1)           1",
        "",
        "help: each `assumed` state satisfies the goals and lemmas up to its line of the proof, "
        "and shows",
        "  only the variables that matter; state in a lemma why it is unreachable",
        "help: `modelcheck explain lemmas` shows how to write lemmas",
        f"reproduce: {AGAIN}",
    ]


def test_a_suggested_lemma_stands_below_as_the_file_would_have_it() -> None:
    guess = Suggestion("lemma Guess\n  forall n in Node: n.token <= service.granted", False)
    shown = report(not_inductive(guess))
    assert "but may not be enough" in shown
    assert shown.endswith("\n\n    lemma Guess\n      forall n in Node: n.token <= service.granted")


def test_a_run_is_a_violation_like_any_other() -> None:
    shown = report(run_to_violation(), AGAIN)
    assert " 0  init       0" in shown
    assert "violated[invariant]: FenceWasGranted, after step 1" in shown
    assert "assumed" not in shown


def test_a_false_lemma_is_said_to_prove_nothing() -> None:
    model = instance().model
    grant = Step(model.actions[0], (0,), Process("Node", 0))
    trace = Trace(((0, 0, (0,)), (0, 0, (1,))), (grant,))
    met = Counterexample(INSTANCE, model, trace, "TokenWasGranted", 0, True, Reach.REACHABLE)
    first, second = fencing().steps
    proved = evolve(
        everything_proved(),
        goal_results=(
            StepResult(first, ProofVerdict.PROVED, ()),
            StepResult(second, ProofVerdict.NOT_INDUCTIVE, (), (met,)),
        ),
    )
    assert (
        "the lemma `TokenWasGranted` is false in a reachable state, so the proof cannot use it"
        in report(proved)
    )


def test_a_step_that_breaks_a_step_property_does_not_keep_it() -> None:
    model = instance().model
    write = Step(model.actions[1], (0,), Process("Node", 0))
    trace = Trace(((1, 1, (0,)), (1, 0, (0,))), (write,))
    met = Counterexample(INSTANCE, model, trace, "FenceNeverFalls", 0, False, Reach.UNKNOWN)
    first, second = fencing().steps
    concluded = (
        StepResult(first, ProofVerdict.PROVED, ()),
        StepResult(second, ProofVerdict.NOT_INDUCTIVE, (), (met,)),
    )
    shown = report(evolve(everything_proved(), goal_results=concluded))
    assert "unproved[step]: FenceNeverFalls is violated by write(n1)" in shown


def test_a_long_command_is_not_wrapped() -> None:
    command = f"modelcheck prove {'folder/' * 20}tokens.model Fencing"
    assert command in report(no_answer(), command)


def test_without_an_answer_it_is_said_which_query_had_none() -> None:
    shown = report(no_answer(), AGAIN)
    assert shown.startswith("UNDECIDED  Fencing  unknown; claimed for any Node, MAX  (20.5 s)\n")
    assert "unknown, 3 of 4 queries proved" in shown
    assert (
        "line 28: store.fence <= service.granted\n      no answer for     write (timeout)" in shown
    )
    assert shown.endswith(f"reproduce: {AGAIN}")


def test_a_proof_about_nothing_is_not_proved() -> None:
    empty: ProofResult = evolve(everything_proved(), alive=None)
    assert empty.verdict.value == "unknown"
    assert "no instance was found in which the axioms hold" in " ".join(report(empty).split())


def test_the_record_has_the_same_content() -> None:
    made = record(not_inductive())
    assert (made["name"], made["verdict"]) == ("Fencing", "not inductive")
    first, second = made["arguments"]
    assert second["lemmas"] == ["TokenWasGranted"]
    assert [each["answer"] for each in first["queries"]][-1] == "counterexample"
    (met,) = first["counterexamples"]
    assert met["action"] == "write"
    assert (met["name"], met["line"], met["place"]["line"]) == ("FenceWasGranted", 2, 28)
    assert met["instance"] == {"Node": "1", "MAX": "1"}
    assert [each["action"] for each in met["trace"]] == [None, "write"]
    assert (met["reach"], met["run"]) == ("unreachable in this instance", None)
    assert record(run_to_violation())["arguments"][0]["counterexamples"][0]["run"] is not None
    assert second["counterexamples"] == []
