"""Reports show the calls into a module, and hide its inside. Runs are derived from the text."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.core.results.trace import Trace
from modelcheck.explaining.runs.disabled import why_disabled
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.language.loading import loader
from modelcheck.report.trace.picture.data import Finding, Picture
from modelcheck.report.trace.picture.mermaid import mermaid
from modelcheck.report.trace.picture.svg import svg
from modelcheck.support.text import wrap_call
from tests.command import run
from tests.rendering import drawn_picture_of, picture_of, run_document, table

MODEL = Path(__file__).with_name("module_calls.model")
PAYS = "enter(h1); charge(h1); accept(Call(Card, h1)); respond; await(h1)"


@cache
def check(*, private: bool = False) -> Check:
    return loader.load_file(MODEL).instance("two", private=private)


def trace(steps: str) -> Trace:
    stepper = ManualStepper(check().model)
    ((start, _),) = stepper.semantics.initial_states()
    found = stepper.follow(start, steps.split("; "))
    assert len(found.steps) == len(steps.split("; "))
    return found


def picture(steps: str) -> Picture:
    return picture_of(check().model, trace(steps))


def arrows(steps: str) -> list[tuple[object, ...]]:
    return [
        (m.text, m.sender, m.sent, m.receiver, m.ended, m.fate) for m in picture(steps).messages
    ]


def test_a_step_has_its_calls_with_their_results_whether_or_not_it_binds_them() -> None:
    assert [row.calls for row in picture(PAYS).rows[1:]] == [
        ("mutex.acquire() -> 1",),
        ("rpc.send(Card)",),
        ("rpc.accept(Bank, Call(Card, h1)) -> Card",),
        ("rpc.respond(Bank, Paid)",),
        ("rpc.result() -> Paid",),
    ]


def test_the_calls_that_a_module_makes_itself_are_not_shown() -> None:
    rows = picture("upload; s3.serve(Uploader)").rows
    assert [row.calls for row in rows] == [(), ("s3.put(Uploader, Card, Paid)",), ()]


def test_every_view_has_the_calls_and_no_private_variable() -> None:
    drawn = picture(PAYS)
    tables = (table(check().model, trace(PAYS), width=width) for width in (200, 45))
    for text in (*tables, svg(evolve(drawn, finding=Finding("", False)), ""), mermaid(drawn)):
        assert "mutex.acquire()" in text
        assert not any(name in text for name in ("holds", "progress", "serving"))


def test_private_variables_are_shown_on_request() -> None:
    model = check().model
    assert "holds," in table(check(private=True).model, trace(PAYS))
    assert "holds=true" in table(model, trace(PAYS), full=True)
    assert "Waiting" in table(model, trace(PAYS), only=["h1.progress"])
    assert "Waiting" not in table(model, trace(PAYS), only=["h1"])


def test_a_request_and_its_reply_are_one_arrow_each() -> None:
    assert arrows(PAYS) == [
        ("rpc.send(Card)", "h1", 2, "bank", 3, "received"),
        ("reply", "bank", 4, "h1", 5, "received"),
    ]


@pytest.mark.parametrize("fault", ["crash(h1)", "rpc.time_out(h1)"])
def test_a_request_outlives_a_fault_of_its_caller(fault: str) -> None:
    steps = f"enter(h1); charge(h1); {fault}; accept(Call(Card, none))"
    assert arrows(steps) == [("rpc.send(Card)", "h1", 2, "bank", 4, "received")]


def test_a_dropped_request_and_a_reply_to_a_crashing_caller_are_lost() -> None:
    dropped = "enter(h1); charge(h1); crash(h1); rpc.drop(Call(Card, none))"
    assert arrows(dropped) == [("rpc.send(Card)", "h1", 2, None, 4, "lost")]
    assert arrows(PAYS.replace("await", "crash"))[1] == ("reply", "bank", 4, "h1", 5, "lost")


def test_a_request_in_the_outbox_of_a_client_goes_to_the_lane_of_the_module() -> None:
    put = "s3.put(Uploader, Card, Paid)"
    assert arrows("upload; s3.serve(Uploader); finish") == [
        (put, "archive", 1, "s3", 2, "received"),
        ("reply", "s3", 2, "archive", 3, "received"),
    ]
    late = "upload; s3.time_out(Uploader); s3.arrive_late(Write(Card, Paid, false, none))"
    assert arrows(late) == [(put, "archive", 1, "s3", 3, "received")]


def test_a_client_without_public_state_has_no_lane_of_its_own() -> None:
    drawn = picture(f"{PAYS}; upload; s3.time_out(Uploader)")
    assert {lane.name for lane in drawn.involved()} == {"mutex", "h1", "bank", "archive"}
    assert drawn.rows[-1].actor == "archive"
    with_private = picture_of(check(private=True).model, trace(PAYS))
    assert "Bank" not in [lane.name for lane in with_private.lanes]


def test_a_waiting_call_is_explained_without_the_inside_of_its_module() -> None:
    state = trace("enter(h1)").states[-1]
    reasons = []
    for model in (check().model, check(private=True).model):
        enter = next(each for each in model.actions if each.name == "enter")
        reasons.append(why_disabled(ManualStepper(model).semantics, enter, state))
    assert reasons[0] == "`enter(h2)`: `mutex.acquire(h)` has to wait"
    assert "`d.holds` is true" in reasons[1]


def test_the_page_has_the_calls_and_knows_the_private_variables() -> None:
    steps = trace("enter(h1)")
    page = run_document(
        loader.load_file(MODEL),
        check(),
        steps,
        drawn_picture_of(check().model, steps),
        next_steps=True,
    )
    assert page["diagram"]["rows"][1]["phrases"][0][1:3] == ("mutex.acquire() -> 1", "call")
    hidden = {(each["lane"], each["name"]): each["hidden"] for each in page["variables"]}
    assert hidden["h1", "holds"] == "private variables"
    enabled = (each for each in page["offers"] if "violates" in each)
    (offer,) = (each for each in enabled if each["text"] == "enter(h1)")
    assert offer["detail"].startswith("mutex.acquire() -> 1; ")
    assert "holds" not in offer["detail"]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("command", [["trace"], ["why-not", "enter", "--at", "1"]])
def test_the_commands_show_private_variables_only_with_the_option(command: list[str]) -> None:
    words = [command[0], str(MODEL), "two", *command[1:]]
    assert not re.search("holds[=,]", run(*words).out)
    assert re.search("holds[=,]", run(*words, "--private").out)


def test_a_wrapped_call_keeps_the_arrow_with_its_result() -> None:
    assert wrap_call("db.insert(k1, Paid) -> Written", 24, " ") == [
        "db.insert(k1, Paid)",
        " -> Written",
    ]


def test_a_call_is_a_level_arrow_unless_it_travels_as_a_message() -> None:
    taken = trace(f"{PAYS}; upload; s3.serve(Uploader); finish")
    steps = drawn_picture_of(check().model, taken).summary.steps
    drawn = [(n, e.source, e.target, e.label) for n, step in steps.items() for e in step.contacts]
    assert drawn == [(1, "h1", "mutex", "acquire")]
