"""The formulas say of single states what the referee says: steps, failures, what is judged.

Of states that the encoding is given, and of any state, read off where the solver
has fixed it: see `agreement`.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.model.capacities import SIZES
from modelcheck.core.model.model import Check, Model
from modelcheck.language.loading import loader
from tests.corpus import expensive_sweep
from tests.differential.native.small import model
from tests.differential.sharing import every_let_shared
from tests.fuzz.generate.drawn import draft
from tests.markers import nightly_after
from tests.seeds import NewSeeds

from .agreement import Disagreement, Specimen, walked
from .corpus import FILES, SOURCES, specimen

WITH_HISTORY = {"quorum_register"}
"""The files that are not compared, because the solver does not encode histories of calls."""

WIDE_COUNTS = {"name_by_stamps"}
"""With the default range of an `int`, these files count among more values than the solver encodes.

They are compared with the smallest ranges, with which a bounded search begins.
"""


def compare(made: Model, most: int) -> None:
    assert made.history is None
    walked(made, most).compare()


def compare_file(path: Path, checks: int, most: int) -> None:
    """Compare the first checks of a file, or assert the reason for which it is an exception."""
    file = loader.load(path)
    chosen = [file[name] for name in list(file)[:checks]]
    assert any(each.model.history is not None for each in chosen) == (path.stem in WITH_HISTORY)
    for each in chosen:
        if each.model.history is None:
            compare(narrowed(each) if path.stem in WIDE_COUNTS else each.model, most)


def narrowed(check: Check) -> Model:
    assert check.resized is not None
    return check.resized({each: SIZES[each.kind][0] for each in check.model.inferred}).model


def of_draft(seed: int, most: int) -> bool:
    """Compare the model of this seed; False if there is none, or if it has a history."""
    made = draft(seed)
    if made is None or made.history is not None:
        return False
    try:
        compare(made, most)
    except Disagreement as different:
        raise Disagreement(f"seed {seed}: {different}") from different
    return True


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize("name", SOURCES)
def test_every_operation(name: str) -> None:
    specimen(name).compare()


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("path", FILES)
def test_the_first_check_of_a_file(path: Path) -> None:
    compare_file(path, checks=1, most=4)


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.parametrize("path", expensive_sweep())
def test_the_first_checks_of_a_file(path: Path) -> None:
    compare_file(path, checks=3, most=12)


@pytest.mark.parametrize("first", nightly_after(1, range(1, 26, 5)))
def test_generated_models(first: int) -> None:
    """Of five seeds, the first that gives a model without a history is compared."""
    assert any(of_draft(seed, 6) for seed in range(first, first + 5))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("first", [1, 6])
def test_generated_models_if_no_let_is_inlined(first: int) -> None:
    with every_let_shared():
        assert any(of_draft(seed, 6) for seed in range(first, first + 5))


def test_new_generated_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        of_draft(seed, 12)


def test_two_writes_into_an_empty_literal_are_no_crash() -> None:
    made = model(
        """
        state
          v
            q: seq of 0..1 up to 2 = [1]
            n: 0..2 = 0
        action shorten(i in 1..2)
          v.q := if v.n == 1 then [v.n] else []
          v.q[i] := 0
        action go_on
          v.n := (v.n + 1) mod 3
        """
    )
    compare(made, 10)


def test_a_write_into_what_a_crash_has_emptied_is_a_failure() -> None:
    made = model(
        """
        state
          v
            volatile q: seq of 0..1 up to 2 = []
        action put
          when len(v.q) < 2
          v.q += 1
        action crash
          lose v
          v.q[1] := 0
        """
    )
    compare(made, 10)


def test_a_loop_over_a_sequence_takes_each_value_once() -> None:
    made = model(
        """
        state
          v
            q: seq of 0..1 up to 3 = [1, 1, 0]
            n: 0..9 = 0
        action add
          when v.n < 6
          for x in v.q
            v.n += x + 1
        action turn
          v.q := rest(v.q) ++ [first(v.q)]
        """
    )
    compare(made, 10)


def test_a_set_stands_for_a_bag() -> None:
    made = model(
        """
        type Number = 0..2
        state
          box
            numbers: bag of Number up to 3 = {}
            few: set of Number = {1, 2}
            none_twice: bool = true
        action add_computed
          box.numbers += {n | n in Number where n < 2}
        action add_all
          box.numbers += box.few
        action remove_all
          box.numbers -= box.few
        action take_over
          box.numbers := if box.few == {0} then {0, 0} else box.few
        action turn
          box.few        := if box.few == {0} then {1, 2} else {0}
          box.none_twice := box.numbers == box.few
        """
    )
    compare(made, 10)


def test_a_missing_write_is_noticed(monkeypatch: pytest.MonkeyPatch) -> None:
    made = specimen("rest")
    assert isinstance(made, Specimen)
    monkeypatch.setattr(
        "modelcheck.engines.solver.formulas.next_state._put", lambda old, *rest: old
    )
    with pytest.raises(Disagreement):
        made.compare()
