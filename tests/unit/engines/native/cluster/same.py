"""What must not depend on checkpoints and machines, and the models on which that is tried."""

from __future__ import annotations

from functools import cache
from pathlib import Path
from typing import Any

from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.language.loading import loader
from modelcheck.report.checks import json_output
from modelcheck.report.trace.violation import report
from tests import corpus

ROOT = Path(__file__).resolve().parents[5]

KINDS = {
    "one word": ("benchmarks/search/models/twophase.model", "n5"),
    "violated": ("benchmarks/search/models/twophase.model", "n5_bug"),
    "two words": ("benchmarks/search/models/kafka.model", "p2r1e3t2l3_bug"),
    "liveness": (corpus.TWO_PHASE, "never_recovers"),
    "histories": (corpus.QUORUM_REGISTER, "returned_at_once"),
    "compressed": ("tests/corpus/raft_membership.model", "overlapping_changes"),
}


@cache
def check_of(kind: str) -> Check:
    path, name = KINDS[kind]
    return loader.load(ROOT / path)[name]


def timeless(check: dict[str, Any]) -> dict[str, Any]:
    """The JSON of a check without what was measured."""
    return {key: value for key, value in check.items() if key not in ("seconds", "stats")}


def said(outcome: Outcome) -> dict[str, Any]:
    """Verdicts, counts and traces, as JSON and as text.

    The traces are not explained: that depends only on them, and takes longer than the search.
    """
    traced = (each for each in outcome.results if each.trace is not None)
    texts = [report(outcome, each, width=100) for each in traced]
    return timeless(json_output.check(outcome)) | {"texts": texts}
