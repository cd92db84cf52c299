"""Finds the arguments that switch off the default faults for which a sink of a pipeline fails.

A stage crashes unless the file says otherwise, so its author may not know which argument does that.
The changed check is searched, and the arguments are only named if the sink then has no violation.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.incident import IncidentKind
from modelcheck.core.model.model import Model
from modelcheck.core.model.view import Change, Changes, outermost
from modelcheck.core.results.expectations import expected_failures, should_hold
from modelcheck.core.results.outcome import Outcome, holding_in, violated_in
from modelcheck.core.results.symptom_causes import SymptomCause
from modelcheck.explaining.faults.elimination import smaller_variants
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline

_MOST_SEARCHES = 4
"""For one sink. Each has fewer faults than the one before."""


def arguments_against_defaults(
    file: File,
    outcome: Outcome,
    causes: Sequence[SymptomCause],
    options: CheckOptions,
    deadline: Deadline,
) -> dict[str, Changes]:
    """Return for each sink with a symptom the changes with which it holds; none if not found."""
    variants = smaller_variants(file, outcome, options, deadline)

    expected = violated_in(outcome).intersection(expected_failures(outcome.check.expectations))

    def of_sink(sink: str) -> Changes:
        names = [r.name for r in outcome.results_of(sink) if should_hold(outcome.check, r.name)]
        runs = [run for cause in causes if cause.name in names for run in cause.runs]
        changes: Changes = ()
        for _ in range(_MOST_SEARCHES):
            # Every violating run needs a change. One that is made already may stop it too.
            before = changes
            for faults in runs:
                switches = list(_switches(outcome.check.model, faults))
                if not switches:
                    return ()
                if not any(switch in changes[len(before) :] for switch in switches):
                    changes += tuple(s for s in switches if s not in changes)[:1]
            if changes == before or deadline.is_over():
                break
            if (changed := variants.outcome(changes)) is None:
                break
            if not expected <= violated_in(changed):
                break  # the edit would make the check fail for another reason
            if holding_in(changed).issuperset(names):
                return changes
            runs = [r.faults for r in changed.results if r.name in names and r.trace is not None]
        return ()

    return {sink: of_sink(sink) for sink in dict.fromkeys(outermost(c.name) for c in causes)}


def _switches(model: Model, faults: Iterable[str]) -> Iterator[Change]:
    """Yield the changes that each end one of these faults, unless the file has asked for it."""
    stages = model.pipeline.stages
    asked = {(stage.name, name) for stage in stages for name, _ in stage.fault_arguments}
    for fault in faults:
        for incident in model.pipeline.incidents:
            if not incident.is_switched_on or fault not in incident.steps:
                continue
            for name, value in incident.arguments:
                # The numbers of the other incidents are durations and sizes, which no default has.
                is_count = incident.kind is IncidentKind.FAILURE and value.isdigit()
                if (value == "true" or is_count) and (incident.stage, name) not in asked:
                    yield Change(incident.stage, name, "0" if is_count else "false")
