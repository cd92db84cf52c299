"""Measures what the attempt with kept messages costs a long search on one thread. Prints JSON.

    python -m benchmarks.search.attempt FILE CHECK [--no-symmetry]

The search is stopped as soon as the attempt has ended. Times are processor seconds.
"""

from __future__ import annotations

import argparse
import json
import os

from benchmarks.cases import Figure, Figures
from modelcheck.checking.long_search import KeptMessagesAttempt
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading import loader
from modelcheck.support.limits import INTERRUPTION

_TWO_MINUTES = 120


def measure(check: Check, options: SearchOptions) -> Figures:
    """Return when the attempt began, how long it took, and whether it has decided the check."""
    attempt = KeptMessagesAttempt(check, CheckOptions(search=options), Control())
    figures: dict[str, Figure] = {}
    began = _processor_seconds()

    def report(so_far: Snapshot) -> None:
        if attempt.is_due(so_far):
            before = _processor_seconds()
            attempt.make(so_far)
            figures["before s"] = before - began
            figures["attempt s"] = seconds = _processor_seconds() - before
            figures["of two minutes"] = seconds / _TWO_MINUTES
        if attempt.result is not None:
            control.stop(INTERRUPTION)

    control = Control(observer=report)
    search(check, options, control)
    if attempt.result is None:
        raise SystemExit("the search has ended without an attempt")
    return figures | {"decided": "all" if attempt.has_decided_all_but_goals() else "not all"}


def _processor_seconds() -> float:
    """Include the optimiser, which is a process of its own."""
    times = os.times()
    return times.user + times.system + times.children_user + times.children_system


def main() -> None:
    """Measure the check that the command line names."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file")
    parser.add_argument("check")
    parser.add_argument("--no-symmetry", action="store_true")
    given = parser.parse_args()
    check = loader.load(given.file)[given.check]
    print(json.dumps(measure(check, SearchOptions(symmetry=not given.no_symmetry))))


if __name__ == "__main__":
    main()
