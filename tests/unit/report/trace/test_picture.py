"""What a picture says of a run. What is right was derived from the specifications."""

from __future__ import annotations

import json
import re
from pathlib import Path
from xml.etree import ElementTree

import attrs
import pytest

from modelcheck.core.results.selection import most_relevant
from modelcheck.core.results.trace import Process
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.report.trace.picture import data
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.mermaid import LONGEST, mermaid
from modelcheck.report.trace.picture.svg import svg
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests import corpus
from tests.command import run
from tests.differential.native.small import model
from tests.fuzz.generate import generate
from tests.fuzz.generate.loading import resolve_files
from tests.fuzz.generate.size import begins
from tests.markers import nightly_after
from tests.rendering import picture_of, picture_of_finding, run_document, table
from tests.searching import plain_search
from tests.unit.report.runs import hostile, relay

ROOT = Path(__file__).resolve().parents[4]
FENCED = corpus.FENCED_LEADER, "read_before_fence"


def by_hand(file: str, check: str, steps: str) -> Picture:
    stepper = ManualStepper(loader.load(file)[check].model)
    trace = stepper.follow(next(stepper.semantics.initial_states())[0], steps.split("; "))
    assert len(trace.steps) == len(steps.split("; "))
    return picture_of(stepper.model, trace)


def found_in(check) -> Picture:
    (found,) = most_relevant(plain_search(check))
    return picture_of_finding(check, found)


def of_text(text: str):
    return loader.load_source(loader.decode("text.model", text.encode()))["it"]


def ways(picture: Picture, step: int) -> set[tuple[str | None, str | None, str]]:
    return {(m.sender, m.receiver, m.fate) for m in picture.messages if m.ended == step}


def trace(*call: str) -> tuple[int, str]:
    done = run("trace", *call)
    return done.code, done.both


# --- the data ---


def test_a_stale_read_names_its_variable():
    picture = found_in(loader.load(FENCED[0])[FENCED[1]])
    assert [(m.sender, m.receiver, m.sent, m.ended) for m in picture.messages] == [
        ("n1", "store", 3, 8),
        ("n2", "store", 7, 9),
    ]
    assert picture.remarks() == [
        (
            (6, 9),
            "Stale read: step 9 uses `store.value` as n2 read it in step 6; step 8 changed it.",
        )
    ]


def test_a_write_that_the_fence_refuses_has_no_effect():
    steps = "acquire(n1); take_over(n1); send(n1); suspect(n1); acquire(n2); take_over(n2)"
    picture = by_hand(FENCED[0], "fenced", f"{steps}; refuse(Write(n1, 1, 1))")
    assert ways(picture, 7) == {("n1", "store", "ignored")}
    assert picture.remarks() == []


def test_a_proposal_hears_the_promises_of_its_quorum_and_no_others():
    promises = "promise(a1, 1); promise(a2, 1); promise(a3, 1)"
    picture = by_hand(
        corpus.PAXOS, "correct", f"prepare(1); {promises}; propose(1, v1, {{a1, a3}})"
    )
    assert ways(picture, 5) == {("a1", "network", "received"), ("a3", "network", "received")}


def test_what_a_round_clears_away_is_not_received():
    picture = by_hand(
        "detect/ct_consensus", "correct", "propose(1, 1); adopt(3); suspect(2); next_round"
    )
    fates = {m.text: m.fate for m in picture.messages if m.ended == 4}
    assert fates == {"acks 1": "cleared", "acks 3": "cleared", "nacks 2": "received"}, (
        "it needs a nack"
    )


def test_a_majority_of_a_whole_set_hears_all_of_it():
    picture = by_hand("detect/ct_consensus", "correct", "propose(1, 1); adopt(3); decide(1)")
    assert ("Process 3", "Process 1", "received") in ways(picture, 3)


def test_of_a_queue_only_the_head_is_received():
    picture = found_in(loader.load(corpus.ALTERNATING_BIT)["overtaking"])
    packets = [(m.sent, m.ended) for m in picture.messages if m.sender == "sender"]
    assert packets == [(1, 3), (2, 8), (5, 7)]


GRANTS = """protocol Grants
sort Node
type Grant(to: Node)
state
  coordinator
    owner: Node? = none
    target: Node? = none
  each Node
    volatile serving: bool = false
  audit
    ghost asked: bool = false
  channel net
    grants: set of Grant = {}
action choose(n in Node)
  coordinator.target := n
action reassign
  when coordinator.target is some(n)
  when coordinator.owner == none or not coordinator.owner.serving
  coordinator.owner := n
  net.grants += Grant(n)
action pass_on(n in Node, next in Node)
  when n.serving
  audit.asked := true
  net.grants += Grant(next)
action on_grant(g in net.grants)
  net.grants -= g
  g.to.serving := true
check it
  Node = 2
  expect holds
"""


def test_a_lane_that_is_only_read_sends_only_if_no_other_lane_is_written(tmp_path):
    (tmp_path / "grants.model").write_text(GRANTS, "utf-8")
    steps = "choose(n1); reassign; choose(n2); reassign; on_grant(Grant(n2)); pass_on(n2, n2)"
    picture = by_hand(str(tmp_path / "grants.model"), "it", steps)
    senders = [(each.sent, each.sender) for each in picture.messages]
    assert senders == [(2, "coordinator"), (4, "coordinator"), (6, "n2")]


def test_numbers_and_booleans_among_the_arguments_have_names():
    check = of_text(
        "protocol P\nsort Node\ntype JobAttempt = 0..1\nstate\n  job\n    done: bool = false\n"
        "action run(n in Node, a in JobAttempt, retry in bool, k in 2..2)\n  job.done := true\n"
        "invariant Idle\n  not job.done\ncheck it\n  Node = 1\n  expect Idle fails\n"
    )
    found = plain_search(check, engine="reference")["Idle"]
    assert picture_of_finding(check, found).rows[1].text == (
        "run(n1, job_attempt=0, retry=false, k=2)"
    )
    shown = table(check.model, found.trace)  # in the form that `why-not` reads
    assert "run(n1, 0, false, 2)" in shown
    assert "arguments: run(node, job_attempt, retry, k)" in shown


def test_a_write_of_what_is_there_already_does_not_look_refused():
    picture = found_in(loader.load(FENCED[0])["reused_token"])
    assert ways(picture, 10) == {("n1", "store", "received")}


def test_who_only_bears_the_effect_does_not_receive_the_message():
    picture = found_in(loader.load("exactly_once/seq_dedup")["no_deduplication"])
    assert {m.receiver for m in picture.messages if m.sender == "sender" and m.arrives} == {
        "receiver"
    }


def test_the_operation_without_a_place_is_marked():
    picture = found_in(loader.load(corpus.QUORUM_REGISTER)["returned_at_once"])
    assert [(o.lane, o.answer) for o in picture.operations if not o.placed] == [("Bob", "0")]


@pytest.mark.parametrize("body", ["when idle(i)\n  log.n := 1", "log.n := 1\n  work(i)"])
def test_a_number_that_picks_a_member_inside_a_let_or_effect_acts(body):
    stepper = ManualStepper(
        model(
            "type Slot = 0..1\nstate\n  log\n    n: 0..1 = 0\n  each Slot\n    busy: bool = false\n"
            "let idle(j: int) = not j.busy\neffect work(j: int)\n  j.busy := true\n"
            f"action go(j in 0..0, i in 1..1)\n  {body}"
        )
    )
    (step,) = stepper.enabled((0, (False, False)))
    assert step.process == Process("Slot", 1)


def test_every_key_of_the_json_is_documented():
    (check,) = json.loads(trace(*FENCED, "--format", "json")[1])["files"][0]["checks"]
    (picture,) = (each["picture"] for each in check["properties"] if each["name"] == "NoLostUpdate")
    assert picture["rows"][6]["reads"][0]["variable"] == "value"
    page = (ROOT / "docs/reference/json.md").read_text("utf-8").partition("## The picture")[2]
    classes = (c for c in vars(data).values() if getattr(c, "__module__", "") == data.__name__)
    assert [f.name for c in classes for f in attrs.fields(c) if f"`{f.name}`" not in page] == [
        "arguments",
        "summary",
    ]
    assert "arguments" not in picture and "summary" not in picture


@pytest.mark.slow
@pytest.mark.parametrize("seed", nightly_after(1, range(1, 21)))
def test_every_trace_of_a_generated_model_is_drawn(seed):
    loaded = resolve_files(generate(seed).files)
    check = loaded.check("small")
    if not begins(check.model):
        return
    try:
        outcome = plain_search(check, Limits(states=200), keep_going=True)
    except SpecError as refused:  # a constraint may cut off every initial state
        assert refused.diagnostics[0].id == "no-step" and check.model.constraint is not None
        return
    for found in outcome.results:
        if found.trace is not None:
            picture = picture_of_finding(check, found)
            ElementTree.fromstring(svg(picture, ""))
            assert mermaid(picture) and table(check.model, found.trace, width=60)
            file = File("main.model", loaded.resolved)
            json.dumps(run_document(file, check, found.trace, picture, next_steps=True))


# --- what is drawn from it ---


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(("steps", "rows"), [(40, 41), (41, 12), (1001, 12)])
def test_a_long_quiet_stretch_is_folded(steps, rows):
    drawn = svg(found_in(of_text(relay(steps, 3))), "")
    assert drawn.count('class="row') == rows
    assert (f"... {steps + 1 - rows} steps: carry" in drawn) == (steps > 40)


@pytest.mark.slow
def test_a_refinement_shows_both_levels():
    check = loader.load(corpus.PAXOS)["quorum_of_one"]
    found = plain_search(check, until=["Consensus"])["Consensus"]
    drawn = svg(picture_of_finding(check, found), "")
    assert ">a1<" in drawn and ">Consensus:outcome.<" in drawn


@pytest.mark.nightly
def test_a_hostile_model_gives_a_picture_and_a_diagram():
    picture = found_in(of_text(hostile()))
    tags = {e.tag.partition("}")[2] for e in ElementTree.fromstring(svg(picture, "<b>")).iter()}
    assert tags <= {"svg", "title", "desc", "style", "g", "rect", "path", "circle", "text", "tspan"}
    diagram = mermaid(picture)
    assert len(diagram) <= LONGEST and "360 steps left out" in diagram
    assert set(re.findall(r"<\w+", diagram)) == {"<br"}


def test_a_term_is_shown_where_it_changes():
    _, out = trace(*FENCED, "--only", "service.holder", "--show", "n1.role is Waiting")
    assert re.findall(r"^ (\d) .* (true|false)$", out, re.M) == [
        ("0", "false"),
        ("3", "true"),
        ("8", "false"),
    ]
    assert "take_over(n1)" not in out, "nothing that is shown changes there"
    assert "\n>6  take_over(n2)" in out, "the deciding step is always shown"
    code, out = trace(*FENCED, "--show", "store.fense")
    assert code == 2 and "--show store.fense" in out


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("theme", ["auto", "light", "dark"])
def test_a_picture_is_written_in_its_theme(theme, tmp_path):
    assert trace(*FENCED, "--svg", str(tmp_path / "a.svg"), "--theme", theme)[0] == 0
    text = (tmp_path / "a.svg").read_text("utf-8")
    assert ("--paper:#fff" in text, "--paper:#0d" in text) == (theme != "dark", theme != "light")


def test_no_specification_is_written_over():
    done = run("trace", *FENCED, "--html", "build/mine.model")
    assert done.code == 2 and "looks like a model" in done.both


@pytest.mark.parametrize(
    "claim", ["invariant I\n  first(b.s)", "action go\n  when b.s[1]\n  b.s := []"]
)
def test_a_term_without_a_value_is_found_by_hand(claim):
    stepper = ManualStepper(model(f"state\n  b\n    s: seq of bool up to 1 = []\n{claim}"))
    assert stepper.finding(stepper.follow(((),), [])).name == "undefined"


def test_a_picture_that_cannot_be_written_is_refused():
    code, out = trace(*FENCED, "--svg", f"{__file__}/a.svg")
    assert code == 2 and "error[unwritable-file]" in out
