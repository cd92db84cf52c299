"""Finds the edit or setting on which a counterexample depends, and the steps that depend on it.

The trace is replayed in baselines, which undo these things, in this order:

1. a recent edit of the file or of an import
2. a removed rule, or a difference from the check that it is `like` or from one that holds
3. a setting of a pipeline's stage

An edit is tried only for a violation that the check does not expect: it explains why a check has
stopped passing, and the report of one that passes must not depend on what is committed.

Nothing is guessed. A setting is blamed only if the trace differs without it (`differing_steps.py`),
and if no similar run then has the same violation (`recurrence.py`). For edits, see
`needed_edit.py`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import cache, partial
from itertools import chain, groupby

from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.core.model.related_checks import Baseline
from modelcheck.core.model.settings import Settings, Undone
from modelcheck.core.model.view import outermost
from modelcheck.core.results.expectations import should_hold
from modelcheck.core.results.outcome import VIOLATED, PropertyResult
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.baseline_search import SearchedBaselines
from modelcheck.explaining.diagnose.differing_steps import (
    BaselineReplay,
    Dependence,
    OtherResult,
    replayed_in_baseline,
)
from modelcheck.explaining.diagnose.needed_edit import edit_behind_trace, repairing_edit
from modelcheck.explaining.diagnose.recurrence import holds_in_graph, recurs
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Span
from modelcheck.support.stopping import if_time_allows, polling

_MOST_STAGES = 3
"""A model is built for each setting of a stage."""


def dependence_of(
    check: Check, result: PropertyResult, searched: SearchedBaselines
) -> Dependence | None:
    """Return what a violation's trace depends on; None if that is unknown, or no time is left.

    Cost: for each baseline that is tried, building its model, replaying the trace once and once
    more for each step that differs, and a short search in the reference engine; for an edit, also a
    bounded native search. So call it only for a trace that is shown.
    """
    if result.trace is None or result.verdict not in VIOLATED or result.scenario is not None:
        return None
    if not isinstance(check, LoadedCheck):  # without its file, a check has no baselines
        return None
    return if_time_allows(partial(_first_explanation, check, result, result.trace, searched))


def raised_for(check: Check, result: PropertyResult) -> Settings:
    """Return the parameters of limits that were raised for the recovery run that found a trace."""
    if result.origin is None or result.endless_loop is not None:
        return Settings()
    own, used = check.model.settings.numbers, result.origin.model.settings.numbers
    return Settings({name: number for name, number in used.items() if own.get(name) != number})


def edit_behind_failure(check: Check, searched: SearchedBaselines) -> Undone | None:
    """Return the edits without which a check that has failed without a trace passes, if known."""
    baselines = check.edit_baselines(()) if isinstance(check, LoadedCheck) else ()
    return if_time_allows(partial(repairing_edit, baselines, searched))


def changed_since_base(check: Check) -> list[Span]:
    """Return the lines of the check's files that differ from the base; none without `--base`."""
    return check.changed_since_base() if isinstance(check, LoadedCheck) else []


def has_edits(check: Check) -> bool:
    """Return true if there are recent edits for `dependence_of` to try. It may start Git."""
    return isinstance(check, LoadedCheck) and any(check.edit_baselines(()))


def ignoring_edits(check: Check) -> Check:
    """Return the check whose explanations do not depend on earlier versions of its files."""
    return evolve(check, blames_edits=False) if isinstance(check, LoadedCheck) else check


def _first_explanation(
    check: LoadedCheck, result: PropertyResult, trace: Trace, searched: SearchedBaselines
) -> Dependence | None:
    """Try the baselines in order. One that is merely too small is used only as a last resort."""
    # The baselines need the higher limits of the trace, or these would seem to be the difference.
    if (higher := raised_for(check, result)) and check.settings is not None:
        raised = check.file.instance(check.name, check.settings | higher)
        check = evolve(raised, blames_edits=check.blames_edits, blames_stages=check.blames_stages)
    declared = [b for b in check.declared_baselines(result.name) if b[0].name not in higher.numbers]
    # A pipeline is meant to survive its faults, so a stage's setting says more than a budget.
    stages = check.model.pipeline.stages
    budgets = [baseline for baseline in declared if baseline[0].kind == "faults" and stages]
    others = [baseline for baseline in declared if baseline not in budgets]
    edits = check.edit_baselines([step.action for step in trace.steps])
    is_unexpected = should_hold(check, result.name)
    by_edit = edit_behind_trace(check, result, edits, searched) if is_unexpected else None
    explanations = chain(
        () if by_edit is None else (by_edit,),
        _blamed(check, result, others),
        _by_stages(check, result, trace),
        _blamed(check, result, budgets),
    )
    last_resort = None
    for found in explanations:
        if not found.is_only_a_bound:
            return found
        last_resort = last_resort or found
    return last_resort


def _blamed(
    check: Check, result: PropertyResult, baselines: Iterable[Baseline]
) -> Iterator[Dependence]:
    """Yield the dependence on each baseline that removes the violation."""
    for replay in _replays(check, result, baselines):
        if _removes_violation(replay, result):
            yield replay.found


def _replays(
    check: Check, result: PropertyResult, baselines: Iterable[Baseline]
) -> Iterator[BaselineReplay]:
    """Yield the replay in each baseline in which the trace differs."""
    ours = cache(partial(Semantics, result.model_of_trace(check.model)))
    for undone, build in polling(baselines):
        try:
            if (baseline := build()) is None:
                continue
            replayed = replayed_in_baseline(check, ours(), result, undone, baseline)
        except SpecError:  # the rest of the file may need what was undone
            continue
        if replayed is not None:
            yield replayed


def _removes_violation(replay: BaselineReplay, result: PropertyResult) -> bool:
    """Return true unless a similar run of the baseline has the same violation."""
    if result.at_limit is not None:
        # Many different runs use up a limit. That this one differs in the baseline shows nothing.
        return holds_in_graph(replay.semantics.model, result.name)
    if replay.start is None:
        return True
    # No check says that another setting of a stage is any better, so it needs more evidence.
    is_unchecked = replay.found.setting.kind == "setting"
    again = recurs(replay.semantics, replay.start, result, detours=is_unchecked)
    return not is_unchecked if again is None else not again


def _by_stages(check: LoadedCheck, result: PropertyResult, trace: Trace) -> Iterator[Dependence]:
    """Yield an explanation for each stage that has one, with all its settings for those steps.

    The stages with a fault in the trace come first, then the sink, then the others that act.
    """
    actions = [step.action for step in trace.steps]
    faults = (action.name for action in actions if action.fault)
    names = [*faults, result.name, *(action.name for action in reversed(actions))]
    stages = dict.fromkeys(filter(None, map(outermost, names)))
    for stage in list(stages)[:_MOST_STAGES]:
        baselines = check.stage_baselines(stage)
        for _, same_step in groupby(sorted(_replays(check, result, baselines), key=_rank), _rank):
            found = [replay.found for replay in same_step if _removes_violation(replay, result)]
            if found:
                yield evolve(found[0], others=tuple(dependence.setting for dependence in found[1:]))
                break


def _rank(replay: BaselineReplay) -> tuple[bool, bool, int, list[tuple[int, bool]]]:
    """Prefer the first forbidden step, and else the changed result that is nearest to the harm.

    Settings of equal rank are named in one sentence, so they must agree in all their steps.
    """
    steps = [(step.number, isinstance(step.effect, OtherResult)) for step in replay.found.steps]
    number, is_allowed = steps[0]
    return replay.found.is_only_a_bound, is_allowed, -number if is_allowed else number, steps
