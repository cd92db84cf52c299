"""Finds the reads below a write that are behind a failed check, or behind code that never runs."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from functools import partial
from typing import Any

from attrs import evolve

from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants, in_memory, narrowed_to
from modelcheck.core.interpreter.frame import Evaluator, Frame
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Check, Model, has_only_scenarios
from modelcheck.core.model.old_reads import OldRead
from modelcheck.core.model.types import BOOL, Option
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.core.results.after_error import unexpected_errors
from modelcheck.core.results.notes import note
from modelcheck.core.results.outcome import Outcome, violated_in
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.lint.random_runs import in_a_random_run
from modelcheck.explaining.old_reads.new_values import (
    Block,
    NoExpression,
    is_at,
    with_bodies,
    with_new_values,
)
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.source import Span
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import listed

_MOST_STATES = 1_000_000  # of each search
_PROCESSOR_SECONDS = 10.0  # of all searches for one check, or for one file
_SHOWN_BY_THEIR_RUNS = ("invariant", "step", "liveness")


def behind_failure(
    failed: Outcome, options: CheckOptions, deadline: Deadline
) -> tuple[Diagnostic, ...]:
    """Return a note on the first reads with whose new values a failed check passes; () if none."""
    check = failed.check
    assert isinstance(check, LoadedCheck)
    deadline = deadline.within_processor_time(_PROCESSOR_SECONDS)
    states = min(_MOST_STATES, options.limits.states or _MOST_STATES)
    search = evolve(in_memory(options.search), limits=evolve(options.limits, states=states))
    options = evolve(options, search=search, vacuity="off", tries_neighbours=False)
    for reads in _groups(check.file.old_reads):
        if deadline.is_over():
            break
        with suppress(NoExpression, SpecError):
            changed = _reading_new_values(check, reads)
            if _has_same_failure(changed.model, failed):
                continue
            variant = decide(changed, options, deadline=deadline)
            # With the new value, a design may pass only because it no longer does its work.
            if variant.as_expected and _enabled(failed) <= _enabled(variant):
                return (note("read-below-write", _passes_with(reads)),)
    return ()


def _has_same_failure(changed: Model, failed: Outcome) -> bool:
    """Return true if an unexpected run is also one of the changed model, which spares a search."""
    # The run to a deadlock or to an error stays a run if only the step after it changes.
    runs = (r.trace for r in unexpected_violations(failed) if r.kind in _SHOWN_BY_THEIR_RUNS)
    return any(trace is not None and replay(changed, trace) is None for trace in runs)


def _enabled(outcome: Outcome) -> set[str]:
    return {name for name, count in outcome.stats.enabled if count}


def _passes_with(reads: Sequence[OldRead]) -> str:
    numbers = dict.fromkeys(str(read.line.line) for read in reads)
    lines = listed(numbers)
    subject = f"line {lines} reads" if len(numbers) == 1 else f"lines {lines} read"
    return (
        f"{subject} `{reads[0].variable}` from before the write in line {reads[0].written.line}; "
        "with the new value, this check passes (`modelcheck explain read-below-write`)"
    )


def _groups(reads: Iterable[OldRead]) -> Iterator[Sequence[OldRead]]:
    """Yield each read alone, and then those of one write together.

    A slip is often repeated, and one in a template is in each of its instances.
    """
    by_write = defaultdict[object, list[OldRead]](list)
    for read in reads:
        by_write[read.written].append(read)
        yield [read]
    yield from (group for group in by_write.values() if len(group) > 1)


def _reading_new_values(check: Check, reads: Sequence[OldRead]) -> Check:
    for variable in dict.fromkeys(read.variable for read in reads):
        own = [read for read in reads if read.variable == variable]
        check = check.with_model(partial(with_new_values, reads=own))
    return check


# --- code that never runs ------------------------------------------------------------


def behind_dead_code(
    file: File, outcomes: Sequence[Outcome], found: Sequence[Diagnostic], variants: Variants
) -> list[Diagnostic]:
    """Return the warnings of the reads that keep a branch or an action from ever being taken.

    outcomes  of all checks of the file, which have passed
    found     the file's other warnings
    """
    searched = [o for o in outcomes if not has_only_scenarios(o.check.expectations)]
    checks = [outcome.check for outcome in sorted(searched, key=lambda o: o.stats.distinct)]
    if not any(o.complete for o in searched) or any(o.limits for o in searched):
        return []
    deadline = variants.deadline.within_processor_time(_PROCESSOR_SECONDS)
    variants = evolve(variants.within(_MOST_STATES), deadline=deadline).with_options(traced=())
    disabled = [str(warning.subject) for warning in found if warning.id == "always-disabled"]
    warnings: dict[Span, Diagnostic] = {}  # one for all instances of a template
    for read, warning in file.old_reads.items():
        with suppress(NoExpression, SpecError, OutOfTime):
            symptom = _constant_condition(read, checks, variants)
            if symptom := symptom or _disabled_action(read, disabled, checks, variants):
                warnings.setdefault(read.line, evolve(warning, notes=(symptom,)))
    return list(warnings.values())


def _constant_condition(read: OldRead, checks: Sequence[Check], variants: Variants) -> str | None:
    """Say so if the read is in an `if` that has only one value, but not with the new value."""
    checks = [check for check in checks if _conditions(check.model, read.line)]
    if any(_is_limited(check.model, read.variable) for check in checks):
        return None  # the other value may lie beyond the limit
    for value in (True, False):
        has_value = partial(_has_value, line=read.line, value=value, variants=variants)
        if any(map(has_value, checks)):
            continue
        changed = (_reading_new_values(check, [read]) for check in checks)
        if any(has_value(c) for c in changed if _without_errors(c, variants) is not None):
            word = "true" if value else "false"
            return f"its condition is never {word} in any check; with the new value, it can be"
    return None


def _is_limited(model: Model, variable: str) -> bool:
    guards = (guard for action in model.actions for guard in action.guards)
    limits = tuple(guard for guard in guards if isinstance(guard, stmt.Guard) and guard.limit)
    return any(isinstance(n, core.Read) and n.variable.full_name == variable for n in walk(limits))


def _without_errors(check: Check, variants: Variants) -> Outcome | None:
    """Search a variant; None after a runtime error, which shows that the old value was meant."""
    outcome = variants.search(narrowed_to(check, ()))
    return None if unexpected_errors(outcome) else outcome


def _conditions(model: Model, line: Span) -> list[core.Term]:
    choices = (node for node in walk(model.actions, terms=False) if isinstance(node, stmt.Choice))
    return [choice.condition for choice in choices if is_at(choice, line)]


def _has_value(check: Check, line: Span, value: bool, variants: Variants) -> bool:
    """Return true if some step gives the `if` at a line this value. Raises OutOfTime."""
    watcher = _ConditionWatcher(_conditions(check.model, line))
    semantics = Semantics(check.model, watcher)
    if in_a_random_run(semantics, lambda _: value in watcher.values, variants.deadline):
        return True
    # The engines record no branches. So the branch gets a runtime error, which they do report.
    probe = partial(with_bodies, change=partial(_with_error_in_branch, line=line, value=value))
    probed = narrowed_to(check, ()).with_model(probe)
    outcome = variants.with_options(until=("undefined",)).search(probed)
    if "undefined" in violated_in(outcome):
        return True
    if not outcome.complete:
        raise OutOfTime
    return False


def _with_error_in_branch(block: Block, line: Span, value: bool) -> Block:
    undefined = core.Item(core.Absent(type=Option(BOOL)), type=BOOL, span=line)

    def put(node: Any) -> Any:
        if not isinstance(node, tuple | stmt.Choice | stmt.Repeat):
            return node
        made = rebuilt(node, put)
        if isinstance(node, stmt.Choice) and is_at(node, line):
            branches = (undefined, core.Truth(False)) if value else (core.Truth(True), undefined)
            return evolve(made, condition=core.If(node.condition, *branches, type=BOOL))
        return made

    probed: Block = put(block)
    return probed


class _ConditionWatcher(MemoizingEvaluators):
    """Evaluators that collect the values of some conditions."""

    def __init__(self, conditions: Sequence[core.Term]) -> None:
        super().__init__()
        self._watched = set(map(id, conditions))
        self.values: set[bool] = set()

    def of(self, term: core.Term) -> Evaluator:
        evaluate = super().of(term)

        def watching(frame: Frame) -> bool:
            value = bool(evaluate(frame))
            self.values.add(value)
            return value

        return watching if id(term) in self._watched else evaluate


def _disabled_action(
    read: OldRead, disabled: Sequence[str], checks: Sequence[Check], variants: Variants
) -> str | None:
    """Name an action that no check enables, but some check does with the new value."""
    for check in checks if disabled else ():
        outcome = _without_errors(_reading_new_values(check, [read]), variants)
        for name, count in () if outcome is None else outcome.stats.enabled:
            if count and name in disabled:
                return f"`{name}` is never enabled; with the new value, it is"
    return None
