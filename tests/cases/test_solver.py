"""On the cases `solver_*` and `field_*` the solver finds what a search finds."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.proving.decide import decide
from tests.searching import plain_search

FILES = sorted(Path(__file__).parent.glob("solver_*.model"))
FILES += sorted(Path(__file__).parent.glob("field_*.model"))


def violations(outcome: Outcome) -> dict[str, int | None]:
    """Those that a bounded search can find, with their numbers of steps."""
    safety = (each for each in outcome.results if each.kind != "liveness")
    return {each.name: each.steps for each in safety if each.verdict in VIOLATED}


@pytest.mark.slow
@pytest.mark.parametrize("path", FILES, ids=lambda path: path.stem)
def test_bounded_search_agrees_and_nothing_false_is_proved(path: Path) -> None:
    file = loader.load_file(path)
    check = file[next(iter(file))]
    searched = plain_search(check, engine="reference", keep_going=True)
    assert violations(run_bounded(check, searched.stats.depth)) == violations(searched)
    for proved in decide(file, options=ProofOptions(suggest=False)) if file.proofs else ():
        assert (proved.verdict is ProofVerdict.PROVED) == (not violations(searched))
