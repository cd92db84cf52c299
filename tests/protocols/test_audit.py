"""The starters and the systems of docs/generated/systems.md pass `modelcheck audit`.

So no property is hollow or missing, each named rule is needed, and no check is seen to be too
small, unless a comment in the file gives a reason. An audit takes from a second to minutes, so CI
runs it only on one starter, and the nightly run adds the small starters and the smallest system.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests import corpus
from tests.markers import release_if

from .catalog import SYSTEMS

STARTERS = sorted((corpus.ROOT / "modelcheck" / "frontends" / "starters").glob("*.model"))
LARGE_STARTERS = ("migration", "outbox", "payment", "pipeline", "reconcile")
"""The audit of each takes 20 seconds or more."""


@pytest.mark.nightly
@pytest.mark.timeout(1800)
@pytest.mark.sample(1)
@pytest.mark.parametrize("name", release_if(lambda name: name != "fencing/tas_epoch", SYSTEMS))
def test_a_system_passes_its_audit(name: str) -> None:
    audit = modelcheck.audit(name, max_faults=0)
    assert audit and not audit.warnings, modelcheck.describe(audit)


@pytest.mark.nightly
def test_the_sink_of_the_readme_passes_its_audit_without_a_waiver() -> None:
    audit = modelcheck.audit("exactly_once/two_phase_sink")
    assert audit and not audit.findings, modelcheck.describe(audit)


@pytest.mark.sample(2)
@pytest.mark.parametrize(
    "path",
    release_if(
        lambda case: case.id in LARGE_STARTERS,
        [
            pytest.param(
                path, id=path.stem, marks=[] if path.stem == "lease" else pytest.mark.nightly
            )
            for path in STARTERS
        ],
    ),
)
def test_a_starter_passes_its_audit_without_a_waiver(path: Path) -> None:
    audit = modelcheck.audit(path)
    assert audit and not audit.findings, modelcheck.describe(audit)


def test_a_protocol_that_only_shows_failures_is_not_audited() -> None:
    with pytest.raises(modelcheck.SpecError, match="no selected check requires a property"):
        modelcheck.audit("streams/batch_latency")
