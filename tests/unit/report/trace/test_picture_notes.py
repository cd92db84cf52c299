"""A saved picture or page has the notes on its violation, and none on another property."""

from __future__ import annotations

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest
from attrs import evolve

from modelcheck.report.trace.picture.data import Finding
from modelcheck.report.trace.picture.svg import svg
from tests.command import run
from tests.markers import nightly_after
from tests.system.browse.stock import data_of
from tests.unit.report.trace.diagrams import picture_by_hand

RETRIES = """protocol Retries
state
  client
    attempts: 0..3 = 0
    done: bool = false
fair action put
  limit client.attempts < 2
  client.attempts += 1
fair action finish
  when client.attempts >= 3
  client.done := true
stops when true
liveness Done
  eventually client.done
check it
  expect holds
"""

OVERFLOW = """protocol Overflow
state
  client
    attempts: 0..1 = 0
fair action put
  client.attempts += 1
stops when true
liveness Done
  eventually client.attempts > 1
check it
  expect holds
"""

TWO_GOALS = OVERFLOW.replace(
    "check it", "liveness Other\n  eventually client.attempts > 2\ncheck it"
)

INDEX = OVERFLOW.replace("client.attempts += 1", "client.attempts := [1][client.attempts]")


def squeezed(text: str) -> str:
    """Each view breaks lines and marks code in its own way."""
    return re.sub(r"[\s`]", "", text)


@pytest.mark.parametrize(
    ("model", "name", "subject"),
    nightly_after(
        1,
        [
            pytest.param(RETRIES, "Done", "client.attempts < 2", id="limit"),
            pytest.param(OVERFLOW, "Done", "fix that first", id="after an error"),
            pytest.param(INDEX, "undefined", "indexes start at 1", id="help"),
        ],
    ),
)
@pytest.mark.usefixtures("no_proof_without_limits")
def test_the_notes_on_the_violation_are_in_the_picture_and_the_page(
    here: Path, model: str, name: str, subject: str
) -> None:
    Path("it.model").write_text(model, "utf-8")
    printed = run("trace", "it.model", "it", name).out
    notes = re.findall(r"(?:note|help): (.*)", printed)
    assert squeezed(subject) in squeezed(printed) and notes

    run("trace", "it.model", "it", name, "--svg", "it.svg", "--html", "it.html")
    picture = "".join(ElementTree.parse("it.svg").getroot().itertext())
    document = data_of(Path("it.html"))
    page = "".join([*document["finding"]["notes"], *document["warnings"]])
    for view in picture, page:
        assert [note for note in [subject, *notes] if squeezed(note) not in squeezed(view)] == []


@pytest.mark.nightly
def test_a_note_on_another_property_is_left_out(here: Path) -> None:
    """The runtime error is expected of neither goal, so each has a note that names it."""
    Path("it.model").write_text(TWO_GOALS, "utf-8")
    assert "`Other` was checked without" in run("trace", "it.model", "it").out
    run("trace", "it.model", "it", "--html", "error.html")
    assert data_of(Path("error.html"))["warnings"] == []

    run("trace", "it.model", "it", "Done", "--svg", "it.svg", "--html", "it.html")
    (note,) = data_of(Path("it.html"))["warnings"]
    assert note.startswith("`Done` was checked without")
    assert "Other" not in Path("it.svg").read_text("utf-8")


@pytest.mark.nightly
def test_every_picture_of_a_record_says_that_its_missed_goal_was_not_searched(here: Path) -> None:
    model = RETRIES.replace("limit", "when").replace("expect holds", "expect Done blocks")
    Path("it.model").write_text(model, "utf-8")
    run("record", "it.model")
    (record,) = here.rglob("it.json")
    run("trace", str(record), "--svg", "again.svg")
    for path in record.with_suffix(".svg"), here / "again.svg":
        picture = "".join(ElementTree.parse(path).getroot().itertext())
        assert squeezed("the result of an earlier search") in squeezed(picture)


def test_the_title_of_a_picture_has_no_backticks() -> None:
    finding = Finding("Done blocks at the limit `n < 2`", violated=True)
    drawn = svg(evolve(picture_by_hand(RETRIES, "put"), finding=finding), "")
    assert "Done blocks at the limit n &lt; 2" in drawn and "`" not in drawn
