"""A trace shows the true value of a `proof` variable, or none: never the one it began with."""

from __future__ import annotations

import json

import pytest
from attrs import evolve

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.core.results.runs.cells import lane_names
from modelcheck.explaining.diagnose.replay import follow
from modelcheck.frontends.api import readable
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.report.checks import recorded
from modelcheck.support.source import Source
from modelcheck.support.stopping import stopping_when
from tests.rendering import check_as_json, picture_of, run_document
from tests.searching import plain_search

TEXT = """\
protocol Noted

state
  box
    level: 0..5 = 0
  past
    {declaration}

action up
  when box.level < 5
  {update}
  box.level += 1

stops when true

invariant Small
  box.level < 5

check c
  expect Small fails
"""


def noted(
    declaration: str = "proof noted: 0..5 = 0", update: str = "past.noted := box.level"
) -> File:
    text = TEXT.format(declaration=declaration, update=update)
    return loader.load_source(Source("noted.model", text))


def values(outcome: Outcome, name: str = "Small") -> list[object]:
    positions = readable.walk(outcome.check.model, outcome[name].trace)
    return [each.state.get("past.noted", "hidden") for each in positions]


@pytest.mark.parametrize(
    "search",
    [
        plain_search,
        lambda check: plain_search(check, engine="reference"),
        lambda check: run_simulation(check).outcome,
        lambda check: run_bounded(check, 5),
    ],
    ids=["native", "reference", "simulation", "bounded"],
)
def test_the_variable_is_computed_along_the_trace(search) -> None:
    assert values(search(noted()["c"])) == [0, 0, 1, 2, 3, 4]


def test_the_variable_is_hidden_if_there_is_no_time_to_compute_it() -> None:
    choices = "a in subset of 1..16, b in subset of 1..16, c in subset of 1..16"
    days = f"forall {choices}: size(a union b) + size(c) <= 40 + box.level"
    file = noted(update=f"past.noted := if ({days}) then 1 else 2")
    outcome = plain_search(file["c"], engine="reference")
    with stopping_when(lambda: True, grace=60):
        assert values(outcome) == ["hidden"] * 6


def test_the_table_the_json_and_the_page_show_the_computed_values() -> None:
    file = noted(update="past.noted := 3")
    outcome = plain_search(file["c"], engine="reference")
    model, trace = outcome.check.model, outcome["Small"].trace
    picture = picture_of(model, trace)
    assert picture.rows[1].cells["past"] == ("3",)
    assert "past.noted" in lane_names(model)
    entries = check_as_json(outcome)["properties"][0]["trace"]
    assert [each["state"]["past.noted"] for each in entries] == [0, 3, 3, 3, 3, 3]
    page = run_document(file, outcome.check, trace, picture)
    changed = {
        page["variables"][index]["id"]: text for index, text, _ in page["steps"][1]["values"]
    }
    assert changed["past.noted"] == "3"
    assert page["variables"][-1]["hidden"] == "proof variables"


def test_it_still_costs_no_states() -> None:
    file = noted(update="past.noted := 1\n\naction forget\n  past.noted := 0")
    assert plain_search(file["c"], engine="reference", keep_going=True).stats.distinct == 6


def test_a_collection_may_outgrow_the_first_capacity_of_a_search() -> None:
    file = noted("proof noted: seq of 0..5 = []", "past.noted += box.level")
    assert values(plain_search(file["c"], engine="reference"))[-1] == (0, 1, 2, 3, 4)


@pytest.mark.parametrize(("most", "last"), [(5, 5), (4, "hidden")])
def test_it_is_hidden_if_an_update_has_a_runtime_error(most: int, last: object) -> None:
    check = noted(f"proof noted: 0..{most} = 0", "past.noted += 1")["c"]
    outcome = plain_search(check, engine="reference")
    assert outcome.as_expected
    assert values(outcome)[-1] == last
    assert ("past" in readable.describe_trace(outcome, "Small")) == (last != "hidden")


def test_it_is_hidden_in_a_trace_that_begins_later() -> None:
    outcome = plain_search(noted()["c"], engine="reference")
    trace = outcome["Small"].trace
    later = evolve(trace, states=trace.states[2:], steps=trace.steps[2:])
    assert all("past.noted" not in e.state for e in readable.walk(outcome.check.model, later))


def test_a_record_leaves_it_out_and_is_replayed() -> None:
    outcome = plain_search(noted()["c"], engine="reference")
    text = recorded.write("box", "", outcome, [outcome["Small"]])
    assert "past.noted" not in json.dumps(json.loads(text)["findings"])
    follow(outcome.check, parse_record(text).runs[0], plain_search)


@pytest.mark.parametrize(
    ("modifier", "reader"),
    [("proof", "a lemma"), ("ghost", "a property"), ("", "a guard or a property")],
)
def test_the_warning_advises_only_what_may_read_the_variable(modifier: str, reader: str) -> None:
    (warning,) = noted(f"{modifier} noted: 0..5 = 0".strip()).warnings
    assert warning.id == "never-read" and reader in warning.help[0]
