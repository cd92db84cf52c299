"""The names of the kinds of work that decide a check. `checking/decide.py` has their table."""

from __future__ import annotations

from enum import StrEnum
from typing import NamedTuple


class Phase(StrEnum):
    """The value is used in reports, in JSON and for `--skip`."""

    SAMPLING = "sampling"
    SCENARIOS = "scenarios"
    SEARCH = "search"
    RANDOM_RUNS = "random runs"
    COVERING = "covering search"
    REAL_HANGS = "real hangs"
    EXACT_GRAPH = "proof without limits"
    TRAPS = "traps"
    BOUNDED = "bounded liveness"
    LOOPS = "loops"
    RECOVERY = "recovery runs"
    STOPPED_FAULTS = "stopped faults"
    NEIGHBOURS = "neighbours"
    TRIGGERS = "triggers"


SKIPPABLE = tuple(p for p in Phase if p not in (Phase.SAMPLING, Phase.SCENARIOS, Phase.SEARCH))
"""Without one of these a check is only less decided: if it was due, that is a gap."""


class PhaseDone(NamedTuple):
    """The elapsed time of a phase, and a phrase for each thing that it has decided."""

    phase: Phase
    seconds: float
    decided: tuple[str, ...] = ()
