"""Pictures show the field names of records if they fit, and a legend otherwise."""

from __future__ import annotations

import re

import pytest

from modelcheck.language.loading import loader
from modelcheck.report.trace.picture.build import LONGEST_WITH_NAMES
from modelcheck.report.trace.picture.data import Picture
from modelcheck.report.trace.picture.facts import LONGEST_NAMED
from modelcheck.report.trace.picture.mermaid import mermaid
from modelcheck.report.trace.picture.svg import svg
from tests.rendering import picture_of_finding
from tests.searching import plain_search

MAIL = """protocol Mail

type Put(key: 0..1, {field}: 0..2)

state
  client
    sent: bool = false
  server
    got: bool = false
  channel network
    puts: set of Put = {{}}

action send
  when not client.sent
  client.sent  := true
  network.puts += Put(1, 2)

action receive(p in network.puts)
  network.puts -= p
  server.got   := true

invariant Never
  not server.got

check it
  expect Never fails
"""
LONGEST_FIELD = LONGEST_WITH_NAMES - len("+ Put(key=1, =2)")


def picture_with(field: str) -> Picture:
    check = loader.load_source(loader.decode("mail.model", MAIL.format(field=field).encode()))["it"]
    return picture_of_finding(check, plain_search(check, engine="reference")["Never"])


@pytest.mark.slow
def test_a_message_shows_its_field_names_and_needs_no_legend() -> None:
    picture = picture_with("value")
    assert "sends Put(key=1, value=2)" in re.findall(r">([^<]*)</tspan>", svg(picture, ""))
    assert "p0->>p1: Put(key=1, value=2)\n" in mermaid(picture)
    assert "fields:" not in svg(picture, "") + mermaid(picture)


@pytest.mark.parametrize(("letters", "fits"), [(LONGEST_FIELD, True), (LONGEST_FIELD + 1, False)])
def test_names_that_are_too_long_go_into_the_legend(letters: int, fits: bool) -> None:
    field = "v" * letters
    picture = picture_with(field)
    (message,) = picture.messages
    assert message.text == (f"Put(key=1, {field}=2)" if fits else "Put(1, 2)")
    assert (f"fields:<br>Put(key, {field})" in mermaid(picture)) is not fits


@pytest.mark.parametrize("excess", [0, 1])
def test_a_row_of_the_svg_has_less_space_for_names(excess: int) -> None:
    field = "v" * (LONGEST_NAMED - len("Put(key=1, =2)") + excess)
    drawn = svg(picture_with(field), "")
    assert (">sends Put(1, 2)<" in drawn) is bool(excess)
    assert (f">Put(key, {field})<" in drawn) is bool(excess)
