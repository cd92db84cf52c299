"""The search for tests that need only verdicts, counts and shortest traces.

`modelcheck.check` also looks for causes, smaller instances and vacuity, which takes more searches.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from typing import Any

from modelcheck.checking.hangs.limit_marks import with_limit_marks
from modelcheck.checking.hangs.real_hangs import with_real_hangs
from modelcheck.checking.search import search
from modelcheck.core.model.model import Check
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.control_groups import processors
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.search import dispatch
from modelcheck.explaining.explanations import explained
from modelcheck.support.limits import INTERRUPTION, Limits

search_with_runs = partial(search, hunts=True)


def stopped_when(condition: Callable[[Snapshot], object] | None) -> Control:
    """Return a control that is interrupted at the first report for which a condition is true."""

    def observe(so_far: Snapshot) -> None:
        if condition is not None and condition(so_far):
            control.stop(INTERRUPTION)

    control = Control(observer=observe)
    return control


def plain_search(
    check: Check,
    limits: Limits | None = None,
    engine: str = "native",
    *,
    threads: int | None = None,
    disk: Path | bool = True,
    stop_when: Callable[[Snapshot], object] | None = None,
    **fields: Any,
) -> Outcome:
    """Search a check once. `fields` are further fields of `SearchOptions`."""
    for folder in ("cache", "checkpoint"):
        if fields.get(folder) is not None:
            fields[folder] = Path(fields[folder])
    options = SearchOptions(
        limits=limits or Limits(),
        engine=engine,
        threads=threads or processors(),
        disk=disk,
        **fields,
    )
    return explained(search_with_runs(check, options, stopped_when(stop_when)))


def search_without_proofs(check: Check, limits: Limits | None = None) -> Outcome:
    """Search with the interpreter, up to the point at which the proofs about hangs begin."""
    options = SearchOptions(engine="reference", keep_going=True, limits=limits or Limits())
    outcome = with_limit_marks(dispatch.search(check, options))
    return with_real_hangs(outcome, options, Control())
