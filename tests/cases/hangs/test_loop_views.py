"""Every view of a proved loop says how its rounds differ, and its record is proved again."""

from __future__ import annotations

import json
from pathlib import Path
from urllib.parse import urlencode

import pytest

import modelcheck
from modelcheck.checking.search import search
from modelcheck.engines.native.options import SearchOptions
from modelcheck.frontends.browse.site import Website
from tests.command import run
from tests.rendering import check_problems
from tests.system.browse.stock import data_of

MODEL = """\
protocol Fencing
param MAX: int = 1
state
  broker
    epoch: 0..MAX = 0
    is_open: bool = false
    committed: bool = false
fair action register
  when not broker.committed and not broker.is_open
  limit broker.epoch < MAX
  broker.epoch += 1
  broker.is_open := true
action fence
  when broker.is_open and not broker.committed and not (rule yields)
  limit broker.epoch < MAX
  broker.epoch += 1
  broker.is_open := false
fair action commit
  when broker.is_open
  broker.committed := true
stops when broker.committed
liveness Commits
  eventually broker.committed
check bug
  without yields
  expect holds
"""
SHIFT = "with `broker.epoch` 2 higher each time"
REFERENCE = ("--engine", "reference")
RECORD = "counterexamples/fencing/bug.json"


def flat(text):
    return " ".join(text.split())


@pytest.fixture
def model(here):
    path = here / "fencing.model"
    path.write_text(MODEL)
    return path


@pytest.fixture
def recorded(model):
    model.write_text(MODEL.replace("expect holds", "expect Commits livelocks"))
    assert run("record", "fencing.model").code == 0
    return model


@pytest.mark.slow
def test_the_table_goes_beyond_the_limit_and_the_notes_offer_both_repairs(model):
    out = flat(run("check", "fencing.model", *REFERENCE).out)
    assert f"2 fence epoch=2, is_open=false loop back to the initial state, {SHIFT}" in out
    assert f"without the limits, steps 1 to 2 repeat forever, {SHIFT}" in out
    assert "add an `assumption` that `register` or `fence` stops" in out
    assert "`strongly fair`" in out


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("fair action commit", "strongly fair action commit"),
        ("yields)\n  limit", "yields)\n  when"),
    ],
)
def test_each_repair_removes_the_loop(model, old, new):
    model.write_text(MODEL.replace(old, new))
    assert modelcheck.check(model, "bug", engine="reference")["Commits"].endless_loop is None


def test_json_has_the_shift(model):
    document = json.loads(run("check", "fencing.model", "--format", "json", *REFERENCE).out)
    result = document["files"][0]["checks"][0]["properties"][0]
    assert (result["verdict"], result["beyond_limits"], result["loop"]) == ("livelocks", True, 0)
    assert result["endless_loop"] == {
        "proved": True,
        "shift": [{"place": "broker.epoch", "by": 2, "kind": "number"}],
        "limited": ["register", "fence"],
    }
    assert [entry["state"]["broker.epoch"] for entry in result["trace"]] == [0, 1, 2]
    assert result["picture"]["shift"] == SHIFT


def test_pictures_and_pages_have_the_shift(model):
    trace = ("trace", "fencing.model", "bug", *REFERENCE)
    mermaid = run(*trace, "--format", "mermaid").out
    assert "with broker.epoch 2 higher each time\n  end" in mermaid
    run(*trace, "--svg", "loop.svg", "--html", "loop.html")
    svg = Path("loop.svg").read_text()
    assert "repeats from step 1 with new values" in svg and "2 higher each time" in svg
    assert any(SHIFT in note for note in data_of(Path("loop.html").read_text())["finding"]["notes"])


def test_the_problem_for_editors_and_ci_has_the_shift(model):
    outcome = modelcheck.check(model, "bug", engine="reference")
    (problem,) = check_problems(str(model), outcome, lambda name: name)
    assert problem.rule == "violated/Commits" and SHIFT in problem.message
    assert problem.flow[0].text.endswith(f"repeat forever, {SHIFT}")


def test_browse_shows_the_loop_with_further_expressions(model):
    site = Website(
        [Path("fencing.model")], lambda check: search(check, SearchOptions(engine="reference"))
    )
    query = {"file": "fencing.model", "check": "bug"}
    site.answer("run", urlencode(query))
    data = data_of(site.answer("run", urlencode(query | {"show": "broker.epoch + 70"})))
    assert any(SHIFT in note for note in data["finding"]["notes"])
    assert "broker.epoch + 70" in json.dumps(data["diagram"])


@pytest.mark.slow
def test_why_not_answers_without_the_limits_on_such_a_trace(model):
    ran = run("why-not", "fencing.model", "bug", "register", "--trace", "Commits")
    assert ran.out.startswith("register can be taken after step 2")


@pytest.mark.slow
def test_a_record_opens_and_replays(recorded):
    assert SHIFT in flat(run("trace", RECORD).out)
    ran = run("replay", RECORD)
    assert ran.code == 0 and "Commits livelocks, as recorded" in ran.out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "why"),
    [
        ("yields)\n  limit", "yields)\n  when", "step 2: `fence` is not enabled any more"),
        ("yields)\n", "yields) and broker.epoch < 9\n", "its loop is no longer proved"),
        ("fair action commit", "strongly fair action commit", "its loop is no longer proved"),
        ("eventually broker.committed", "eventually broker.epoch > 9", "no longer proved"),
        ("eventually broker.committed", "eventually broker.is_open", "no longer violates"),
    ],
)
def test_replay_proves_the_loop_again(recorded, old, new, why):
    recorded.write_text(recorded.read_text().replace(old, new))
    ran = run("replay", RECORD)
    assert ran.code == 1 and why in flat(ran.out)


@pytest.mark.slow
@pytest.mark.parametrize(
    "damage",
    [
        {"loop": None},
        {"endless_loop": None},
        {"endless_loop": {"proved": True, "limited": [], "shift": [{"place": "x", "by": "1"}]}},
    ],
)
def test_a_damaged_loop_is_rejected(recorded, damage):
    document = json.loads(Path(RECORD).read_text())
    document["findings"][0] |= damage
    Path(RECORD).write_text(json.dumps(document))
    ran = run("replay", RECORD)
    assert ran.code == 2 and "cannot replay" in ran.both


@pytest.mark.nightly
def test_the_audit_knows_that_a_rule_prevents_a_loop(model):
    model.write_text(MODEL.replace("  without yields\n", "").replace("= 1\nstate", "= 3\nstate"))
    out = run("audit", "fencing.model", "-j", "1").out
    assert "What each property depends on" in out and "unneeded-rule" not in out


@pytest.mark.nightly
def test_the_audit_knows_that_strong_fairness_prevents_a_loop(model):
    model.write_text(MODEL.replace("fair action commit", "strongly fair action commit"))
    out = flat(run("audit", "fencing.model", "-j", "1").out)
    assert "strong fairness needed" in out and "weak fairness is enough" not in out
