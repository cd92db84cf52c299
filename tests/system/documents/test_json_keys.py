"""Every key that `check --format json` prints is described in its section of json.md."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests import corpus
from tests.command import run

PAGE = corpus.ROOT / "docs" / "reference" / "json.md"

TOP = "JSON output"
CHECK = "Files and checks"
SIZES = "Larger and smaller instances"
PICTURE = "The picture"

SECTIONS = {
    "diagnostics": "Diagnostics",
    "place": "Diagnostics",
    "files": CHECK,
    "check": CHECK,
    "properties": "Property results",
    "result": "Property results",
    "trace": "Traces",
    "loop_fairness": "Why a loop is fair",
    "operations": "Operations",
    "neighbours": SIZES,
    "larger_instances": SIZES,
    "smaller_instances": SIZES,
    "covering": SIZES,
    "estimate": SIZES,
    "causes": "Causes",
    "tla": "Exported modules",
    "stats": "Statistics",
    "assumptions": "Assumptions of checks",
    "picture": PICTURE,
}
"""The heading under which the content of a key is described, if not under that of its parent."""

NAMED_BY_THE_MODEL = {
    *("settings", "fault_budgets", "at_limits", "binding", "arguments", "state", "mapped"),
    *("holds", "sizes", "initial", "fields", "cells", "named", "parameters"),
}
"""The objects whose keys are names from the model."""

MODEL = """\
protocol Counter
param TOP: int
state
  s
    x: 0..TOP = 0
    unused: bool = false
fair action add
  when s.x < TOP
  s.x += 1
fault jump
  s.x := TOP
stops when true
invariant Small
  s.x < 3 or TOP > 100
check small
  TOP = 2
  expect holds
check failing
  TOP = 3
  expect holds
check large
  TOP = 100000
  expect holds
"""


def keys_of(value: object, section: str = TOP, parent: str = "") -> Iterator[tuple[str, str]]:
    """Yield each key in a JSON value, after the heading of the section that must describe it."""
    if isinstance(value, list):
        for item in value:
            yield from keys_of(item, section, parent)
    elif isinstance(value, dict) and parent not in NAMED_BY_THE_MODEL:
        for key, content in value.items():
            yield section, key
            if section == PICTURE:
                yield from keys_of(content, PICTURE, key)
            elif (parent, key) == ("larger_instances", "fails"):
                yield from keys_of(content, CHECK, key)
            else:
                yield from keys_of(content, SECTIONS.get(key, section), key)


def printed_keys(*arguments: str) -> set[tuple[str, str]]:
    ran = run("check", *arguments, "--format", "json")
    assert ran.code in (0, 1, 3), ran.both
    return set(keys_of(json.loads(ran.out)))


def documented_keys() -> set[tuple[str, str]]:
    sections = re.split(r"(?m)^#+ ", PAGE.read_text("utf-8"))[1:]
    return {
        (section.partition("\n")[0], key)
        for section in sections
        for key in re.findall(r'[`"](\w+)[`"]', section)
    }


def test_the_keys_of_each_status_are_documented(here: Path) -> None:
    (here / "counter.model").write_text(MODEL, "utf-8")
    printed = printed_keys("counter.model", "--states", "20000", "--grow", "500", "--tla", "tla")
    expected = {
        (SIZES, "not_increased"),
        (SIZES, "tried"),
        ("Causes", "minimal"),
        (PICTURE, "rows"),
    }
    assert expected <= printed
    assert printed - documented_keys() == set()


@pytest.mark.nightly
def test_the_keys_of_loops_histories_and_modules_are_documented() -> None:
    pipeline = corpus.ROOT / "modelcheck" / "frontends" / "starters" / "pipeline.model"
    files = (corpus.ALTERNATING_BIT, corpus.QUORUM_REGISTER, str(pipeline))
    printed = printed_keys(*files, "--states", "50000")
    sections = {section for section, _ in printed}
    assert {"Why a loop is fair", "Operations", "Assumptions of checks"} <= sections
    assert (CHECK, "modules") in printed
    assert printed - documented_keys() == set()
