"""Finds a deadlock that `stops when true` hides.

That line is right for a protocol that simply ends, so it is no finding by itself. But a protocol
that can return to its initial state is meant to go on, as a lock service is. If it can also get
stuck without any fault, and no property demands progress, then nothing would notice that it hangs.
"""

from __future__ import annotations

from itertools import islice

from attrs import evolve

from modelcheck.auditing.findings.declarations import finding
from modelcheck.auditing.mutation.separation import separated
from modelcheck.auditing.result import Audit
from modelcheck.checking.variants.variants import Variants, expecting_to_hold
from modelcheck.core.model.model import AlwaysPossible, Liveness, Model, Refinement
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.stuttering import is_stuttering
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Outcome, PropertyResult, declared
from modelcheck.core.results.reasons import Stopped
from modelcheck.engines.reference.nearby import Nearby
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.explaining.lint.tautology import is_tautology
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError
from modelcheck.support.source import one_line
from modelcheck.support.stopping import OutOfTime, stopping_when
from modelcheck.support.text import clipped

_MOST_STATES = 1_000
"""A return to the initial state is looked for in this many of the nearest states."""


def ignores_deadlock(audit: Audit) -> bool:
    """Return true if every state is one in which the protocol may stop, and may stop for good."""
    properties = declared(audit.outcomes)
    demands = Liveness | AlwaysPossible | Refinement
    if any(isinstance(properties[name], demands) for name in audit.properties):
        return False
    models = [outcome.check.model for outcome in _audited(audit)]
    return bool(models) and all(m.stops is not None and is_tautology([m.stops], m) for m in models)


def hidden_deadlock(variants: Variants, audit: Audit) -> tuple[list[Diagnostic], list[Diagnostic]]:
    """Return at most one finding `missing-property`, at the `stops when` line.

    It is in the second list if it is neither shown nor ruled out, because a search ran out of
    memory or time.

    Cost: nothing unless `ignores_deadlock`; then at most one search of each check without faults.
    """
    parsed = audit.file.syntax
    stops = next(
        (
            declaration
            for declaration in parsed.declarations
            if isinstance(declaration, tree.StopsWhen)
        ),
        None,
    )
    if stops is None or not ignores_deadlock(audit):
        return [], []
    protocol = separated(parsed).file
    kept = tuple(declaration for declaration in protocol.declarations if declaration is not stops)
    without_stops = evolve(protocol, declarations=kept)
    label = Label(one_line(stops.span))
    headline = "`stops when` hides a deadlock"
    is_undecided = False
    for outcome in sorted(_audited(audit), key=lambda outcome: outcome.stats.distinct):
        name = outcome.check.name
        model = outcome.check.model
        try:
            with stopping_when(variants.deadline.is_over):
                # A design that lacks one of its rules is not expected to work.
                if model.settings.removed_rules or not _can_start_over(model):
                    continue
                file = loader.load_parsed(audit.file.resolved.source, without_stops)
                result = _deadlock(variants, file, name)
        except SpecError:
            continue
        except OutOfTime, MemoryError:
            is_undecided = True
            continue
        if result.trace is None:
            is_undecided |= isinstance(result.reason, Stopped)
            continue
        steps = ", ".join(step.action.call(step.arguments) for step in result.trace.steps)
        notes = (
            "the protocol can return to its initial state, so it seems meant to go on",
            f"in `{name}`, it is stuck without any fault after {clipped(steps, 400)}",
        )
        help = "remove this line to see the deadlock, or say in it which states are final"
        headline += ", and no property demands progress"
        return [finding("missing-property", headline, stops.span, notes, help)], []
    return [], [Diagnostic("missing-property", headline, label)] if is_undecided else []


def _audited(audit: Audit) -> list[Outcome]:
    return [outcome for outcome in audit.outcomes if outcome.check.name in audit.audited]


def _can_start_over(model: Model) -> bool:
    """Return true if steps other than faults lead back to the first initial state."""
    semantics = Semantics(model)
    first = list(islice((s for s, error in semantics.initial_states() if error is None), 1))

    def steps_from(state: State) -> list[ActionInstance]:
        steps = semantics.progress_steps(state) if semantics.is_within_constraint(state) else ()
        return [step for step in steps if not step.action.fault]

    return any(
        step.after is not None and is_stuttering(model, first[0], step.after)
        for _, steps in islice(Nearby(first, steps_from), _MOST_STATES)
        for step in steps
    )


def _deadlock(variants: Variants, file: File, name: str) -> PropertyResult:
    """Search for a deadlock without faults. A `limit` still excuses one."""
    check = expecting_to_hold(file.instance(name, Settings(other_faults=False)))
    return variants.with_options(until=("deadlock",)).search(check)["deadlock"]
