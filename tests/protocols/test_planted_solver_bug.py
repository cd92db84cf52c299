"""A solver that ignores every step proves no broken variant of the two guarantees."""

from __future__ import annotations

import pytest

from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver.induction import Induction
from modelcheck.proving.decide import decide
from tests.corpus import ROOT
from tests.loading import load_once
from tests.unit.engines.solver.proof_checks import SETTINGS, broken_variants


@pytest.mark.nightly
@pytest.mark.parametrize("name", ["fencing/tas_epoch", "exactly_once/two_phase_sink"])
def test_the_self_check_contradicts_it(name: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(Induction, "situation", lambda *_: None)
    path = ROOT / "protocols" / f"{name}.model"
    variants = broken_variants(path)
    assert variants
    for variant in variants:
        # With these options, no search that a check suggests can come before the self-check.
        with pytest.raises(Disagreement, match="the solver proves it, but"):
            decide(load_once(path), variant.proof, SETTINGS, settings=variant.switches)
