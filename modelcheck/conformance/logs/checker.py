"""Checks whether some run of a model explains the logs of a real system.

1. The survey, a first pass, validates every line. It splits the events into runs, and finds
   the names that set the sizes of the sorts.
2. `check_run` returns a value for each run: explained, rejected or undecided.
3. The verdict is "explained" if every run is, "rejected" if one is, and otherwise "undecided".
4. Further searches add hints to the result, and never change the verdict.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Mapping, Sequence
from contextlib import ExitStack, suppress
from typing import NamedTuple

from attrs import evolve

from modelcheck.conformance.logs.events import EventBeyondBounds
from modelcheck.conformance.logs.formats import LogFormat
from modelcheck.conformance.logs.hints import with_hints
from modelcheck.conformance.logs.index import names_in
from modelcheck.conformance.logs.lifter import BoundLifter
from modelcheck.conformance.logs.monitor import LogMonitor, LogProgress
from modelcheck.conformance.logs.options import LogOptions, validated_options
from modelcheck.conformance.logs.result import LogResult
from modelcheck.conformance.logs.runs import Explained, Unexplained, check_run
from modelcheck.conformance.logs.searcher import Searcher
from modelcheck.conformance.logs.survey import Survey
from modelcheck.conformance.records.json_lines import JsonLines, distinct_files, invalid_event
from modelcheck.conformance.records.mapping import MappingFunction
from modelcheck.conformance.records.times import skew_assumptions
from modelcheck.conformance.tracking.assumptions import (
    gaps_of_disabled,
    gaps_of_growth,
    of_bounds,
    of_members,
    of_properties,
)
from modelcheck.conformance.tracking.bounds import RequestedCheck, WidenedCheck
from modelcheck.conformance.tracking.obstacles import BeyondType, Obstacle, bounds_behind
from modelcheck.conformance.tracking.triggers import property_lines
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Caveats
from modelcheck.language.loading.file import File
from modelcheck.support.limits import Limits
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.stopping import OutOfTime, stopping_when


@deep_recursion()
def check_logs(
    file: File,
    check: str,
    paths: Sequence[str],
    *,
    fields: Mapping[str, str],
    map: MappingFunction | None,
    skew: float,
    unlogged: Sequence[str],
    opaque: Sequence[str],
    unordered: bool,
    require_stop: bool,
    waive: Sequence[str],
    settings: Settings,
    limits: Limits,
    progress: Callable[[LogProgress], None],
    should_stop: Callable[[], bool],
    on_verdict: Callable[[LogResult], object],
) -> LogResult:
    """Check whether a run of a model explains some logs.

    `frontends/api/logs.py` describes the options.

    progress     is called many times a second
    should_stop  once it returns true, the verdict is "undecided"
    on_verdict   is called with the result as soon as its status is known, before it gets its hints
    """
    instance = WidenedCheck(RequestedCheck(file, check, settings, require_stop=require_stop), {})
    format = LogFormat(instance.checked, fields, map, skew)
    with ExitStack() as stack:
        logs = [stack.enter_context(format.open(path)) for path in distinct_files(paths)]
        started = time.monotonic()
        monitor = LogMonitor(limits, progress, should_stop)
        options = validated_options(
            instance, format, unlogged=unlogged, opaque=opaque, unordered=unordered
        )
        lifter = BoundLifter(instance)
        survey, obstacles = _first_pass(logs, options, lifter, monitor)
        searcher = Searcher(survey, options, monitor, limits.states)
        no_runs = Explained(unapplied=property_lines(instance.checked))
        if obstacles:
            findings = _Findings(no_runs, Unexplained(lifter.instance, None, obstacles))
        else:
            findings = _check_runs(no_runs, lifter, searcher, monitor)
        caveats = _caveats(findings, survey, options, lifter, tuple(waive))
        result = _result(findings, lifter.instance, searcher, monitor, caveats, started)
        on_verdict(result)
        if findings.failure is not None:
            # A limit or an interruption only leaves the hints out.
            with suppress(OutOfTime), stopping_when(monitor.must_stop):
                return with_hints(result, findings.failure, logs, options, searcher)
        return result


# --- the first pass --------------------------------------------------------------------


def _first_pass(
    logs: Sequence[JsonLines], options: LogOptions, lifter: BoundLifter, monitor: LogMonitor
) -> tuple[Survey, tuple[Obstacle, ...]]:
    """Survey the logs, and fit the lifter's instance to them.

    Return the survey and what kept it from being completed, if anything did.
    """
    while True:
        surveyed = lifter.instance
        survey = options.new_survey(surveyed)
        try:
            with stopping_when(monitor.must_stop):
                obstacles = _read(survey, logs, options, lifter, monitor)
                # Whether the key of a map fits its type depends on the bounds.
                if obstacles is None or lifter.instance.raised != surveyed.raised:
                    continue
                if not obstacles:
                    lifter.prepare_for_search(survey.largest)
                return survey, obstacles
        except OutOfTime:
            return survey, (monitor.reason,)


def _read(
    survey: Survey,
    logs: Sequence[JsonLines],
    options: LogOptions,
    lifter: BoundLifter,
    monitor: LogMonitor,
) -> tuple[Obstacle, ...] | None:
    """Read the logs and resize the sorts, or lift the bound that a line exceeds.

    Return None after lifting a bound, since the survey is then incomplete. Return the obstacles if
    that bound cannot be lifted.
    """
    try:
        survey.read(logs, monitor.reading)
    except EventBeyondBounds as beyond:
        # A line has a key of a map or group outside its type. Unless a bound determines that type,
        # the line is invalid.
        obstacle = BeyondType(beyond.cause.key, beyond.cause.number)
        if not (bounds := bounds_behind(lifter.instance, [obstacle])):
            raise invalid_event(beyond.line, beyond.cause) from None
        return None if lifter.lift(bounds) else (obstacle, *lifter.advice(bounds))
    options.format.require_events(survey)
    if not options.unordered:
        survey.require_order()
    lifter.resize(lifter.sorts_for(survey.runs.values()))
    return ()


# --- the verdict -----------------------------------------------------------------------


class _Findings(NamedTuple):
    """The explained runs together, and the failure that decides the verdict if there is one."""

    passed: Explained
    failure: Unexplained | None


def _check_runs(
    passed: Explained, lifter: BoundLifter, searcher: Searcher, monitor: LogMonitor
) -> _Findings:
    """Check the run of each key. A rejection ends the check; an undecided run does not."""
    undecided: Unexplained | None = None
    try:
        with stopping_when(monitor.must_stop):
            for run in searcher.survey.runs.values():
                outcome = check_run(run, lifter, searcher, passed.unapplied)
                if isinstance(outcome, Explained):
                    monitor.finish_run(len(run))
                    passed = passed.combined(outcome)
                    continue
                monitor.finish_run(outcome.explained)
                if outcome.is_rejected:
                    return _Findings(passed, outcome)
                undecided = undecided or outcome
            if undecided is not None:
                # The result and its hints start from the bounds that later runs have lifted.
                return _Findings(passed, undecided._replace(instance=lifter.instance))
            gaps = (*gaps_of_growth(lifter.instance), *gaps_of_disabled(passed.disabled_within))
            return _Findings(passed.combined(Explained(passed.unapplied, gaps=gaps)), None)
    except OutOfTime:
        return _Findings(passed, Unexplained(lifter.instance, None, (monitor.reason,)))


# --- the result ------------------------------------------------------------------------


def _caveats(
    findings: _Findings,
    survey: Survey,
    options: LogOptions,
    lifter: BoundLifter,
    waivers: tuple[str, ...],
) -> Caveats:
    passed, failure = findings
    # These doubt the order of the events, so they also apply to a rejection.
    gaps = (*survey.unread.gaps(), *survey.ordering.gaps(unordered=options.unordered))
    if failure is not None:
        # What was lifted or not checked only admits more runs, so a rejection stands.
        # A declared assumption excludes runs, so only a rejection rests on it.
        declared = failure.instance.check.model.assumptions
        return Caveats(gaps, (*failure.assumptions, *declared), waivers)
    assumed = (
        *survey.assumptions(unordered=options.unordered),
        *of_members(lifter.instance, names_in(survey.runs.values())),
        *options.format.assumptions(survey.unread.names),
        *skew_assumptions(options.format.skew),
        *of_bounds(lifter.instance, lifter.literal_limits, passed.raised_alone),
        *of_properties(lifter.instance, passed.unapplied),
    )
    return Caveats((*gaps, *passed.gaps), assumed, waivers)


def _result(
    findings: _Findings,
    lifted: WidenedCheck,
    searcher: Searcher,
    monitor: LogMonitor,
    caveats: Caveats,
    started: float,
) -> LogResult:
    passed, failure = findings
    survey = searcher.survey
    instance = lifted if failure is None else failure.instance
    run = None if failure is None else failure.run
    result = LogResult(
        "explained",
        instance.check,
        survey.events,
        monitor.explained,
        gaps=survey.gaps,
        skipped=survey.skipped,
        no_arguments=survey.has_parameters and not survey.has_arguments,
        no_variables=not survey.has_variables,
        no_properties=not instance.checked.properties,
        no_replies=survey.unknown_replies > 0 and not survey.known_replies,
        runs=len(survey.runs),
        unlogged=passed.unlogged,
        states=searcher.states,
        seconds=time.monotonic() - started,
        removed=instance.removed,
        members=names_in(survey.runs.values() if run is None else [run]),
        key=None if run is None else run.key,
        ordering=survey.ordering,
        caveats=caveats,
    )
    if failure is None:
        return result
    return evolve(
        result,
        verdict="rejected" if failure.is_rejected else "undecided",
        dead_end=failure.dead_end,
        early_end=failure.early_end,
        violation=failure.violation,
        obstacles=failure.obstacles,
    )
