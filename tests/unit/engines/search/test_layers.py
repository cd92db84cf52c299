"""Each layer around an engine, with the next layer replaced by one that records its calls."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.progress import NOTHING
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference import engine as reference
from modelcheck.engines.search import dispatch
from modelcheck.engines.search.dispatch import Layers
from modelcheck.support.limits import INTERRUPTION, Limits
from modelcheck.support.stopping import OutOfTime
from tests.loading import load

QUEUE = """\
protocol Queue
state
  s
    items: seq of bool = []
    ghost has_grown: bool = false
action add
  when size(s.items) < 5
  s.items += true
  s.has_grown := true
stops when true
invariant Short
  size(s.items) < 5
check c
  expect holds
"""
REFERENCE = SearchOptions(engine="reference")
Replace = Callable[[str], list[Check]]


@pytest.fixture
def check() -> Check:
    return load(QUEUE)["c"]


@pytest.fixture
def replace(monkeypatch: pytest.MonkeyPatch) -> Replace:
    """Replaces a layer and all inside it by the reference engine; returns the checks it gets."""

    def replace_layer(name: str) -> list[Check]:
        given = []

        def search(_: Layers, check: Check, options: SearchOptions, control: Control) -> Outcome:
            given.append(check)
            return reference.check(check, options.limits, options.keep_going)

        monkeypatch.setattr(Layers, name, search)
        return given

    return replace_layer


def layers_of(check: Check) -> Layers:
    return Layers(check, REFERENCE, Control())


def test_a_search_that_exceeds_an_inferred_bound_is_repeated(
    check: Check, replace: Replace
) -> None:
    given = replace("without_ghosts")
    outcome = layers_of(check).with_inferred_bounds()
    assert len(given) == 2  # five items exceed the first capacity, 3, but not the second, 7
    assert outcome["Short"].steps == 5 and outcome["capacity"].verdict is Verdict.HOLDS


def test_an_unread_ghost_is_not_searched_but_is_in_the_trace(replace: Replace) -> None:
    check = load(QUEUE.replace("seq of bool", "seq of bool up to 5"))["c"]
    given = replace("by_stages")
    outcome = layers_of(check).without_ghosts(check, REFERENCE, Control())
    (searched,) = given
    assert reference.check(searched)["Short"].trace.states[-1][-1] is not True
    assert outcome.check is check and outcome["Short"].trace.states[-1][-1] is True


def test_a_model_that_is_no_pipeline_passes_the_stages_unchanged(
    check: Check, replace: Replace
) -> None:
    """`test_stages.py` has the pipelines."""
    given = replace("cached")
    outcome = layers_of(check).by_stages(check, REFERENCE, Control())
    (searched,) = given
    assert searched is check and not outcome.stats.by_stages


@pytest.mark.parametrize(("limits", "searches"), [(Limits(), 1), (Limits(states=2), 2)])
def test_only_a_finished_search_is_taken_from_the_cache(
    limits: Limits, searches: int, replace: Replace, tmp_path: Path
) -> None:
    check = load(QUEUE.replace("seq of bool", "seq of bool up to 5"))["c"]
    given = replace("by_engine")
    options = evolve(REFERENCE, limits=limits, cache=tmp_path)
    first, second = (layers_of(check).cached(check, options, Control()) for _ in range(2))
    assert len(given) == searches and first.results == second.results


def test_nothing_holds_after_a_layer_has_run_out_of_time(
    check: Check, monkeypatch: pytest.MonkeyPatch
) -> None:
    def slow(layers: Layers) -> Outcome:
        layers.control.forward(evolve(NOTHING, distinct=7))
        raise OutOfTime

    monkeypatch.setattr(Layers, "with_inferred_bounds", slow)
    outcome = dispatch.search(check, REFERENCE)
    assert outcome.limits == (INTERRUPTION,) and outcome.stats.distinct == 7
    assert {result.verdict for result in outcome.results} == {Verdict.UNDECIDED}


def test_the_violations_of_a_changed_check_are_not_reported(check: Check) -> None:
    control = Control()
    control.child().forward(evolve(NOTHING, distinct=7, violated=reference.check(check).results))
    assert control.latest == evolve(NOTHING, distinct=7)
