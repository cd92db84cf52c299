"""The formulas say of single states what the referee says: steps, failures, what is judged.

Of states that the encoding is given, and of any state, read off where the solver
has fixed it: see `agreement`.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck import api
from modelcheck.model.model import Model
from modelcheck.solver.formulas.symbols import Unsupported
from tests.differential.native.small import model
from tests.fuzz.generate.drawn import draft

from .agreement import Disagreement, Specimen, walked
from .corpus import FILES, SOURCES, specimen

FIRST = 1
QUICK_MODELS, FULL_MODELS, IN_A_TEST = 5, 200, 10


def compare(made: Model, most: int) -> None:
    if made.history is None:
        walked(made, most).compare()


def of_draft(seed: int, most: int) -> None:
    """Compare the model of this seed, as it was drafted."""
    made = draft(seed)
    try:
        if made is not None:
            compare(made, most)
    except Disagreement as different:
        raise Disagreement(f"seed {seed}: {different}") from different


@pytest.mark.parametrize("name", SOURCES)
def test_every_operation(name: str) -> None:
    specimen(name).compare()


@pytest.mark.slow
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_the_first_check_of_a_file(path: Path) -> None:
    file = api.load(path)
    for name in list(file)[:1]:
        try:
            compare(file[name].model, 4)
        except Unsupported as unsupported:
            pytest.skip(f"no formula for {unsupported.what}")


@pytest.mark.full
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_the_first_checks_of_a_file(path: Path) -> None:
    file = api.load(path)
    for name in list(file)[:3]:
        try:
            compare(file[name].model, 12)
        except Unsupported:
            continue


@pytest.mark.parametrize("seed", range(FIRST, FIRST + QUICK_MODELS))
def test_generated_models(seed: int) -> None:
    of_draft(seed, 6)


@pytest.mark.full
@pytest.mark.parametrize("first", range(FIRST, FIRST + FULL_MODELS, IN_A_TEST))
def test_many_generated_models(first: int) -> None:
    for seed in range(first, first + IN_A_TEST):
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
    monkeypatch.setattr("modelcheck.solver.formulas.next_state._put", lambda old, *rest: old)
    with pytest.raises(Disagreement):
        made.compare()
