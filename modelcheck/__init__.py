"""A model checker that explores all reachable states and shows shortest counterexamples.

    file = modelcheck.load("fencing/fenced_leader")
    outcome = modelcheck.check(file["read_before_fence"])
    print(modelcheck.describe_trace(outcome, "NoLostUpdate"))

Importing the package is cheap: the names below are loaded when they are used.
"""

from __future__ import annotations

import functools
import sys
from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from modelcheck.api import File, check, check_with, load, prove, simulate
    from modelcheck.api.readable import (
        Plain,
        Position,
        Record,
        arguments_as_dict,
        describe_trace,
        state_as_dict,
        violation_message,
        walk,
    )
    from modelcheck.auditing.audit import audit
    from modelcheck.auditing.mutation.result import MutantVerdict
    from modelcheck.auditing.progress import AuditProgress
    from modelcheck.auditing.result import Audit
    from modelcheck.conformance.drive.adapters.events import (
        EventStep,
        may_take,
        must_take,
        take_if_enabled,
    )
    from modelcheck.conformance.drive.library import (
        Mismatch,
        Undecided,
        drive,
        drive_async,
    )
    from modelcheck.conformance.drive.options import DriveOptions
    from modelcheck.conformance.drive.pausing.pauses import Interruption
    from modelcheck.conformance.drive.pausing.stage import pause, through
    from modelcheck.conformance.drive.result import DriveResult
    from modelcheck.conformance.histories.checker import check_history
    from modelcheck.conformance.histories.result import HistoryResult
    from modelcheck.conformance.logs.checker import LogProgress, conform
    from modelcheck.conformance.logs.result import LogResult
    from modelcheck.description import describe
    from modelcheck.diagnostics import Diagnostic, SpecError
    from modelcheck.model.limits import Limits, Stop, StopReason
    from modelcheck.model.model import Check, Model
    from modelcheck.model.settings import Settings
    from modelcheck.native.options import SearchOptions
    from modelcheck.native.simulation.simulate import SimulationOptions
    from modelcheck.report.reasons import reason_text
    from modelcheck.results.caveats import Caveats, Gap
    from modelcheck.results.outcome import Outcome, PropertyResult, Stats, Verdict
    from modelcheck.results.progress import Snapshot
    from modelcheck.results.proof import ProofResult, ProofResults, ProofVerdict
    from modelcheck.results.result import Result, Status
    from modelcheck.results.sample import SimulationResult
    from modelcheck.results.trace import Step, Trace
    from modelcheck.solver.queries import ProofOptions

    __version__: str

__all__ = [
    "Audit",
    "AuditProgress",
    "Caveats",
    "Check",
    "Diagnostic",
    "DriveOptions",
    "DriveResult",
    "EventStep",
    "File",
    "Gap",
    "HistoryResult",
    "Interruption",
    "Limits",
    "LogProgress",
    "LogResult",
    "Mismatch",
    "Model",
    "MutantVerdict",
    "Outcome",
    "Plain",
    "Position",
    "ProofOptions",
    "ProofResult",
    "ProofResults",
    "ProofVerdict",
    "PropertyResult",
    "Record",
    "Result",
    "SearchOptions",
    "Settings",
    "SimulationOptions",
    "SimulationResult",
    "Snapshot",
    "SpecError",
    "Stats",
    "Status",
    "Step",
    "Stop",
    "StopReason",
    "Trace",
    "Undecided",
    "Verdict",
    "arguments_as_dict",
    "audit",
    "check",
    "check_history",
    "check_with",
    "conform",
    "describe",
    "describe_trace",
    "drive",
    "drive_async",
    "load",
    "may_take",
    "must_take",
    "pause",
    "prove",
    "reason_text",
    "simulate",
    "state_as_dict",
    "take_if_enabled",
    "through",
    "violation_message",
    "walk",
]


@functools.cache
def _homes() -> dict[str, str]:
    """Return the module of each public name, as the imports for the type checker give it."""
    import ast
    import inspect

    nodes = ast.walk(ast.parse(inspect.getsource(sys.modules[__name__])))
    imports = (each for each in nodes if isinstance(each, ast.ImportFrom))
    return {alias.name: each.module or "" for each in imports for alias in each.names}


if not TYPE_CHECKING:  # or every misspelt name would have a type

    def __getattr__(name: str) -> Any:
        if name == "__version__":
            from importlib.metadata import PackageNotFoundError, version

            try:
                return version("modelcheck")
            except PackageNotFoundError:  # run from a checkout that is not installed
                return "0+unknown"
        if name not in __all__:
            raise AttributeError(f"module 'modelcheck' has no attribute {name!r}")
        return getattr(import_module(_homes()[name]), name)


def __dir__() -> list[str]:
    return [*globals(), *__all__]
