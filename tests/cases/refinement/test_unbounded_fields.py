"""A record without bounds, which the abstract protocol only computes with, in both engines."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.checking.search import ENGINES
from modelcheck.core.results.outcome import Verdict
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import SpecError
from tests.searching import plain_search

ABSTRACT = """\
protocol Abstract

type Pair(major: int, minor: int)
type Batch(items: seq of int)

let later(p: Pair) = Pair(p.major + 1, 0)
let weight(p: Pair) = p.major * 1000 + p.minor
let area(p: Pair) = p.major * p.minor

state
  box
    a: 0..2 = 0
{variable}
action up
  when {guard}
  box.a += 1
"""
CONCRETE = """\
protocol Concrete

import "./abstract.model" (Abstract)

state
  box
    a: 0..2 = 0

action up
  when box.a < 2
  box.a += 1

stops when true

refines Abstract with (box.a = box.a)

check small
  expect holds
"""
GUARDS = {
    "a comparison": "Pair(box.a, 0) < Pair({}, 0)",
    "a sum": "later(Pair(box.a, 0)) <= Pair({}, 0)",
    "a large factor": "weight(Pair(box.a, 7)) < 1000 * {}",
    "a product of fields": "area(Pair(box.a, 100000)) < 100000 * {}",
    "a set": "Pair(box.a, 0) in {{Pair(0, 0), Pair({} - 1, 0)}}",
    "a sequence": "Batch([box.a, 1, 2, 3, 4]).items[1] < {}",
    "large numbers": "Pair(box.a + 1700000000000, -5) < Pair({} + 1700000000000, -5)",
}
"""Each means `box.a < k` for k = 1 and k = 2."""


def concrete(folder: Path, guard: str, *, stores_a_pair: bool = False) -> File:
    variable, text = "", CONCRETE
    if stores_a_pair:
        variable = "    p: Pair = Pair(0, 0)\n"
        text = text.replace("(Abstract)", "(Abstract, Pair)")
        text = text.replace("box.a = box.a", "box.a = box.a, box.p = Pair(0, 0)")
    (folder / "abstract.model").write_text(ABSTRACT.format(guard=guard, variable=variable), "utf-8")
    (folder / "concrete.model").write_text(text, "utf-8")
    return loader.load_file(folder / "concrete.model")


@pytest.mark.slow
@pytest.mark.parametrize("name", GUARDS)
def test_the_refinement_holds_exactly_if_the_guard_allows_both_steps(
    name: str, tmp_path: Path
) -> None:
    for bound, verdict in (2, Verdict.HOLDS), (1, Verdict.FAILS):
        check = concrete(tmp_path, GUARDS[name].format(bound))["small"]
        for engine in ENGINES:
            assert plain_search(check, engine=engine)["Abstract"].verdict is verdict, (
                bound,
                engine,
            )


def test_a_variable_of_the_abstract_protocol_still_needs_its_bounds(tmp_path: Path) -> None:
    file = concrete(tmp_path, GUARDS["a comparison"].format(2), stores_a_pair=True)
    with pytest.raises(SpecError) as refused:
        file["small"]
    assert [each.id for each in refused.value.diagnostics] == ["not-finite"]
