"""No collection that the interpreter computes in a generated protocol exceeds its static bound."""

from __future__ import annotations

from collections import Counter
from contextlib import suppress
from functools import partial
from typing import Any

import pytest

from modelcheck.core.analysis.collection_sizes import UNKNOWN, CollectionSizes, most_of_type
from modelcheck.core.interpreter.frame import Evaluator, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.terms import Term
from modelcheck.core.model.types import Bag, Seq, Set
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.fuzz.generate.loading import resolve_files
from tests.fuzz.generate.population import model
from tests.samples import Sample
from tests.searching import plain_search


def length_in(frame: Frame, name: str) -> int:
    """The tightest bound that a caller could know for a name."""
    value = frame.names.get(name)
    return len(value) if isinstance(value, tuple) else UNKNOWN


@pytest.mark.parametrize(
    "seeds", [range(15), pytest.param(range(15, 300), marks=pytest.mark.release)], ids=len
)
def test_no_collection_exceeds_its_bound(
    seeds: range, sample: Sample, monkeypatch: pytest.MonkeyPatch
) -> None:
    build, sizes, tighter = Evaluators._build, CollectionSizes(), Counter[str]()

    def checking(evaluators: Evaluators, term: Term) -> Evaluator:
        evaluator = build(evaluators, term)

        def checked(frame: Frame) -> Any:
            most = sizes.most_elements(term, partial(length_in, frame))
            value = evaluator(frame)
            assert len(value) <= most, term
            tighter[type(term).__name__] += most < most_of_type(term.type)
            return value

        return checked if isinstance(term.type, Set | Bag | Seq) else evaluator

    monkeypatch.setattr(Evaluators, "_build", checking)
    for seed in sample(seeds, 80):
        with suppress(SpecError):  # it has no initial state, or grows for ever
            check = resolve_files(model(seed).files).checks()[0]
            plain_search(check, Limits(states=20), "reference", keep_going=True)
    assert tighter["Collect"] and tighter["Combine"], tighter
