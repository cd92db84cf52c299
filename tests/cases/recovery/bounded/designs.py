"""Finds the small designs, and decides their goal."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any
from unittest.mock import patch

from modelcheck.checking.hangs.bounded.search import BoundedSearch
from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns, NotBounded
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import PropertyResult, Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from tests.loading import load_once

HERE = Path(__file__).parent
PATHS = {path.stem: path for path in sorted(HERE.glob("*/*.model"))}


def designs_in(folder: str) -> list[str]:
    return [name for name, path in PATHS.items() if path.parent.name == folder]


def check_of(design: str) -> Check:
    return load_once(PATHS[design])["c"]


@contextmanager
def rules_alone() -> Iterator[None]:
    """Let real states decide only vacuity. Their loop or pass would hide a mistake of the rules."""
    seek_hang = BoundedSearch._seek_hang

    def for_vacuity(search: BoundedSearch, *arguments: Any) -> Iterator[None]:
        return iter(()) if search._lines is None else seek_hang(search, *arguments)

    with patch.object(BoundedSearch, "_seek_hang", for_vacuity):
        yield


def result_of(design: str) -> PropertyResult | NotBounded:
    return BoundedTurns(check_of(design), ["Ends"], SearchOptions()).finish(Deadline())["Ends"]


def passes_by_the_rules(design: str) -> bool:
    with rules_alone():
        return holds(result_of(design))


def holds(result: PropertyResult | NotBounded) -> bool:
    return isinstance(result, PropertyResult) and result.verdict is Verdict.HOLDS


def is_refuted(result: PropertyResult | NotBounded) -> bool:
    return isinstance(result, PropertyResult) and result.is_refuted


def is_triggered(result: PropertyResult | NotBounded) -> bool:
    return isinstance(result, PropertyResult) and all(each.triggered for each in result.coverage)
