"""The shipped protocols and the starters pass `modelcheck audit`.

So no property is hollow or missing, each named rule is needed, and no check is seen to be too
small, unless a comment in the file gives a reason. An audit takes from a second to minutes, so CI
runs it only on two small protocols and one starter, and the nightly run on all.
"""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from tests import corpus

SAMPLE = ("registers/processor_caches", "zoo/marker_expiry")

NOTHING_TO_AUDIT = {"streams/batch_latency"}
"""Each check of these expects a failure, and requires nothing to hold."""

STARTERS = sorted((corpus.ROOT / "modelcheck" / "starters").glob("*.model"))


def case(path: Path):
    name = corpus.short_name(path)
    # An audit tests the protocol and not the tool, so no protocol stands in for the others.
    marks = [] if name in SAMPLE else [pytest.mark.nightly, pytest.mark.timeout(1800)]
    return pytest.param(path, id=path.stem, marks=marks)


@pytest.mark.parametrize(
    "path", [case(e) for e in corpus.ALL if corpus.short_name(e) not in NOTHING_TO_AUDIT]
)
def test_a_protocol_passes_its_audit(path: Path) -> None:
    audit = modelcheck.audit(path, max_faults=0)
    assert audit and not audit.warnings, modelcheck.describe(audit)


@pytest.mark.parametrize(
    "path",
    [
        pytest.param(path, id=path.stem, marks=[] if path.stem == "lease" else pytest.mark.nightly)
        for path in STARTERS
    ],
)
def test_a_starter_passes_its_audit_without_a_waiver(path: Path) -> None:
    audit = modelcheck.audit(path)
    assert audit and not audit.findings, modelcheck.describe(audit)


@pytest.mark.parametrize("name", sorted(NOTHING_TO_AUDIT))
def test_a_protocol_that_only_shows_failures_is_not_audited(name: str) -> None:
    with pytest.raises(modelcheck.SpecError, match="no selected check requires a property"):
        modelcheck.audit(name)
