"""A model checker that explores all reachable states and shows shortest counterexamples.

    outcome = modelcheck.check("fencing/fenced_leader", "read_before_fence")
    print(modelcheck.describe_trace(outcome, "NoLostUpdate"))

Importing the package is cheap: the names below are loaded when they are used.
"""

from __future__ import annotations

import functools
from importlib import import_module
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:  # the public names; `as` tells a type checker that they are exported
    from modelcheck.api.checks import check as check
    from modelcheck.api.checks import prove as prove
    from modelcheck.api.checks import simulate as simulate
    from modelcheck.api.description import describe as describe
    from modelcheck.api.readable import Position as Position
    from modelcheck.api.readable import arguments_as_dict as arguments_as_dict
    from modelcheck.api.readable import describe_trace as describe_trace
    from modelcheck.api.readable import state_as_dict as state_as_dict
    from modelcheck.api.readable import violation_message as violation_message
    from modelcheck.api.readable import walk as walk
    from modelcheck.auditing.audit import audit as audit
    from modelcheck.auditing.mutation.result import MutantVerdict as MutantVerdict
    from modelcheck.auditing.progress import AuditProgress as AuditProgress
    from modelcheck.auditing.result import Audit as Audit
    from modelcheck.conformance.drive.adapters.events import EventStep as EventStep
    from modelcheck.conformance.drive.adapters.events import may_take as may_take
    from modelcheck.conformance.drive.adapters.events import must_take as must_take
    from modelcheck.conformance.drive.adapters.events import take_if_enabled as take_if_enabled
    from modelcheck.conformance.drive.library import Mismatch as Mismatch
    from modelcheck.conformance.drive.library import Undecided as Undecided
    from modelcheck.conformance.drive.library import drive as drive
    from modelcheck.conformance.drive.library import drive_async as drive_async
    from modelcheck.conformance.drive.options import DriveOptions as DriveOptions
    from modelcheck.conformance.drive.pausing.pauses import Interruption as Interruption
    from modelcheck.conformance.drive.pausing.stage import pause as pause
    from modelcheck.conformance.drive.pausing.stage import through as through
    from modelcheck.conformance.drive.result import DriveResult as DriveResult
    from modelcheck.conformance.histories.checker import check_history as check_history
    from modelcheck.conformance.histories.result import HistoryResult as HistoryResult
    from modelcheck.conformance.logs.checker import LogProgress as LogProgress
    from modelcheck.conformance.logs.checker import conform as conform
    from modelcheck.conformance.logs.result import LogResult as LogResult
    from modelcheck.diagnostics import Diagnostic as Diagnostic
    from modelcheck.diagnostics import SpecError as SpecError
    from modelcheck.loading.file import File as File
    from modelcheck.loading.loader import load as load
    from modelcheck.model.limits import Limits as Limits
    from modelcheck.model.limits import Stop as Stop
    from modelcheck.model.limits import StopReason as StopReason
    from modelcheck.model.model import Check as Check
    from modelcheck.model.model import Model as Model
    from modelcheck.model.plain import Plain as Plain
    from modelcheck.model.plain import Record as Record
    from modelcheck.model.settings import Settings as Settings
    from modelcheck.native.simulation.simulate import SimulationOptions as SimulationOptions
    from modelcheck.report.reasons import reason_text as reason_text
    from modelcheck.results.caveats import Caveats as Caveats
    from modelcheck.results.caveats import Gap as Gap
    from modelcheck.results.outcome import Outcome as Outcome
    from modelcheck.results.outcome import PropertyResult as PropertyResult
    from modelcheck.results.outcome import Stats as Stats
    from modelcheck.results.outcome import Verdict as Verdict
    from modelcheck.results.progress import Snapshot as Snapshot
    from modelcheck.results.proof import ProofResult as ProofResult
    from modelcheck.results.proof import ProofResults as ProofResults
    from modelcheck.results.proof import ProofVerdict as ProofVerdict
    from modelcheck.results.result import Result as Result
    from modelcheck.results.result import Status as Status
    from modelcheck.results.sample import SimulationResult as SimulationResult
    from modelcheck.results.trace import Step as Step
    from modelcheck.results.trace import Trace as Trace
    from modelcheck.running.result import FileResult as FileResult
    from modelcheck.solver.queries import ProofOptions as ProofOptions

    __version__: str


@functools.cache
def _homes() -> dict[str, str]:
    """Return the module of each public name, as the imports for the type checker give it."""
    import ast

    with open(__file__, encoding="utf-8") as file:
        nodes = ast.walk(ast.parse(file.read()))
    imports = (each for each in nodes if isinstance(each, ast.ImportFrom))
    return {name.name: each.module or "" for each in imports for name in each.names if name.asname}


if not TYPE_CHECKING:  # or every misspelt name would have a type

    def __getattr__(name: str) -> Any:
        if name == "__version__":
            from importlib.metadata import PackageNotFoundError, version

            try:
                return version("modelcheck")
            except PackageNotFoundError:  # run from a checkout that is not installed
                return "0+unknown"
        if name == "__all__":
            return sorted(_homes())
        if name not in _homes():
            raise AttributeError(f"module 'modelcheck' has no attribute {name!r}")
        return getattr(import_module(_homes()[name]), name)


def __dir__() -> list[str]:
    return [*globals(), *_homes()]
