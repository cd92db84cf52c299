"""Converts the outcome of a check to JSON data; docs/reference/json.md describes it.

Keys come in a fixed order, and nothing but `seconds` differs between two runs.
"""

from __future__ import annotations

from collections.abc import Iterable
from typing import Any

from attrs import asdict
from attrs.filters import exclude

from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.core.analysis.fairness_instances import MOST_SHOWN, checks_liveness, promises
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.values import show
from modelcheck.core.results.check_result import (
    Causes,
    CheckResult,
    Covering,
    LargerInstances,
    Proposal,
    SmallerInstances,
)
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.fairness import FairnessNeeded
from modelcheck.core.results.itf import encode
from modelcheck.core.results.outcome import (
    VIOLATED,
    AtLimit,
    Origin,
    Outcome,
    PropertyResult,
    Stats,
    violation_id,
)
from modelcheck.core.results.result import Status
from modelcheck.core.results.runs.timeline import Timeline
from modelcheck.core.results.sample import SimulationResult
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.core.results.start import Began
from modelcheck.core.results.trace import LoopFairness
from modelcheck.core.results.within_limits import WithinLimits
from modelcheck.core.results.without_limits import WithoutLimits
from modelcheck.report.checks import modules, simulation, summary
from modelcheck.report.checks.covering import OBSTACLES
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.neighbours import neighbour_records
from modelcheck.report.checks.recorded import loop_record, trap_record
from modelcheck.report.checks.unfinished import estimate_of
from modelcheck.report.checks.words import expectation, unmet
from modelcheck.report.json_output import place, run_of
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.report.trace import timeline
from modelcheck.report.trace.violation import abstract_of, excerpt_of, explanation_of


def check(outcome: Outcome, fairness: Iterable[FairnessNeeded] | None = None) -> dict[str, Any]:
    """Convert the outcome of a check to JSON data, with the fairness that an audit has examined."""
    outcome = CheckResult.of(outcome)
    model = outcome.check.model
    stats = outcome.stats
    entry = {
        "name": outcome.check.name,
        "status": outcome.status.value,
        "verdict": outcome.verdict,
        "as_expected": None if outcome.status is Status.UNDECIDED else outcome.as_expected,
        "summary": summary.result_text(outcome),
        "unexpected": [_unexpected(result) for result in unexpected_violations(outcome)],
        **({"modules": modules.record(outcome)} if model.summaries else {}),
        "causes": None if outcome.causes is None else [_causes(c) for c in outcome.causes],
        "expected": [expectation(expected) for expected in outcome.check.expectations],
        "unmet_expectations": unmet(outcome),
        "settings": model.settings.written(),
        "without": list(model.settings.removed_rules),
        "from": outcome.began and _began(outcome.began),
        "complete": outcome.complete,
        "distinct": stats.distinct,
        "generated": stats.generated,
        "depth": stats.depth,
        "seconds": round(stats.seconds, 3),
        "cached": stats.cached,
        "stats": _stats(outcome),
        "limits": list(stop_texts(outcome.limits)),
        # The first count is the total; one for each `limit` guard follows.
        "at_limits": dict(zip(model.limits, stats.at_limits[1:], strict=False)),
        "warnings": [warning.headline for warning in outcome.warnings],
        "actions": [{"name": name, "enabled": enabled} for name, enabled in stats.enabled],
        "properties": [
            {
                **_property_result(outcome.check, result),
                "checked": matters(outcome.check, result.name),
            }
            for result in outcome.results
        ],
        "untested_lemmas": [
            {"name": lemma.name, "whole": lemma.is_whole, "lines": list(map(place, lemma.lines))}
            for lemma in outcome.check.untested_lemmas
        ],
        "fairness": None if fairness is None else [_needs(needs) for needs in fairness],
        "fault_budgets": outcome.used_budgets,
        "finite_faults": outcome.finite_faults,
        "neighbours": neighbour_records(outcome),
        "larger_instances": outcome.larger_instances and _grown(outcome.larger_instances),
        "estimate": _estimate(outcome),
        "sample": _sample(outcome),
        "smaller_instances": outcome.smaller_instances and _smaller(outcome.smaller_instances),
        "covering": outcome.covering and _covering(outcome.covering, stats),
    }
    return entry if outcome.simulation is None else simulation.with_runs(entry, outcome.simulation)


def simulated(result: SimulationResult) -> dict[str, Any]:
    """Convert the result of `simulate` to JSON data."""
    outcome = result.outcome
    verdict = "sampled"
    if any(found.verdict in VIOLATED for found in outcome.results):
        verdict = outcome.verdict  # undecided if each violation relies on a `limit`
    entry = check(outcome) | {"verdict": verdict, "summary": simulation.result_text(result)}
    return simulation.with_runs(entry, result)


def _began(began: Began) -> dict[str, Any]:
    return {"name": began.name, "steps": began.steps, "exhausted": began.is_exhausted}


def _sample(outcome: Outcome) -> dict[str, Any] | None:
    """Convert what makes an unfinished search large to JSON data; None if it was not sampled."""
    measured = outcome.stats.measured
    if measured is None or measured.spread is None:
        return None
    states, variables = measured.spread
    return {"states": states, "variables": [variable._asdict() for variable in variables]}


def _unexpected(result: PropertyResult) -> dict[str, Any]:
    """Convert an unexpected violation to JSON data: its headline, location and notes."""
    explanation = excerpt_of(result)
    marked = (mark.span for mark in explanation.marks if mark.primary)
    at = explanation.use or explanation.at or next(marked, None)
    id_ = violation_id(result)
    return {
        "id": id_,
        "message": explanation.title.removeprefix(f"violated[{id_}]: "),
        "headline": explanation.title,
        "place": at and place(at),
        "notes": list(explanation.all_notes),
    }


def _causes(causes: Causes) -> dict[str, Any]:
    """Convert the causes of a violation to JSON data, each with the result that shows it."""
    return {
        "property": causes.name,
        "complete": causes.is_complete,
        "found": [
            {
                "faults": list(cause.faults),
                "minimal": cause.is_minimal,
                "command": cause.command,
                "result": _property_result(cause.outcome.check, cause.outcome[causes.name]),
            }
            for cause in causes.found
        ],
    }


def _needs(needs: FairnessNeeded) -> dict[str, Any]:
    """Convert the fairness that a liveness property needs to JSON data."""
    return {
        "property": needs.name,
        "marks": [
            {
                "action": mark.action,
                "strong": mark.strong,
                "needed": mark.needed,
                "weakened": None if mark.weakened is None else mark.weakened.verdict.value,
                "dropped": None if mark.dropped is None else mark.dropped.verdict.value,
            }
            for mark in needs.marks
        ],
        "without_any": None if needs.without_any is None else needs.without_any.verdict.value,
    }


def _stats(outcome: Outcome) -> dict[str, Any]:
    """Convert the cost of a search to JSON data; null for what the engine does not measure."""
    stats = outcome.stats
    cost = outcome.stats.measured
    seconds = stats.seconds
    return {
        "distinct": stats.distinct,
        "generated": stats.generated,
        "depth": stats.depth,
        "seconds": round(seconds, 6),
        "states_per_second": stats.per_second(stats.distinct) if seconds > 0 else None,
        "representatives": None if cost is None else cost.stored,
        "threads": None if cost is None else cost.threads,
        "compile_seconds": None if cost is None else round(cost.compile, 6),
        "liveness_seconds": None if cost is None else round(cost.checking, 6),
        "bits_per_state": None if cost is None else cost.bits,
        "words_per_state": None if cost is None else cost.words,
        "bytes": None if cost is None else cost.bytes,
        "bytes_per_state": (None if cost is None else round(cost.bytes / max(1, cost.stored), 3)),
        "table_load": None if cost is None else round(cost.load, 4),
        "fairness_instances": _fairness_instances(outcome.check.model),
        "machines": None if cost is None or cost.machines is None else asdict(cost.machines),
        "effort": stats.effort and {k: round(n, 6) for k, n in stats.effort._asdict().items()},
        "phases": [
            {
                "name": done.phase.value,
                "seconds": round(done.seconds, 6),
                "decided": [*done.decided],
            }
            for done in CheckResult.of(outcome).phases
        ],
        "disk": None if cost is None or cost.disk is None else asdict(cost.disk),
    }


def _fairness_instances(model: Model) -> int | None:
    """Return the number of fairness instances; None if no liveness property is checked."""
    if not checks_liveness(model):
        return None
    return min(MOST_SHOWN, sum(fair_action.count for fair_action in promises(model)))


def _property_result(check: Check, result: PropertyResult) -> dict[str, Any]:
    model = result.model_of_trace(check.model)
    trace = result.trace
    explanation = explanation_of(model, result)
    shown = explanation.trace
    abstract = abstract_of(model, result.name)
    failure = result.failure
    return {
        "name": result.name,
        "kind": result.kind,
        "verdict": result.verdict.value,
        "triggered": result.triggered,
        "vacuous": _vacuous(model, result),
        "steps": result.steps,
        "at_limit": at_limit_record(result.at_limit),
        "beyond_limits": result.is_beyond_limits,
        "without_limits": _without_limits(result.without_limits),
        "within_limits": _within_limits(result.within_limits),
        "trap": result.trap and trap_record(result.trap),
        "endless_loop": result.endless_loop and loop_record(result.endless_loop),
        "message": result.message,
        "reason": (reason_text(result.reason) or None) if failure is None else failure.reason,
        "place": None if failure is None or failure.span is None else place(failure.span),
        "binding": {name: show(type_, value) for name, type_, value in result.binding},
        "trace": shown and run_of(shown.model, shown.trace, abstract),
        "loop": None if trace is None else trace.loop,
        **_operations(explanation.timeline),
        "loop_fairness": [_loop_fairness(fairness) for fairness in result.loop_fairness],
        "picture": _picture(check, result) if shown and shown.is_evaluated else None,
        **({} if result.origin is None else {"found_in": _origin(result.origin)}),
    }


def _without_limits(known: WithoutLimits | None) -> dict[str, Any] | None:
    if known is None:
        return None
    where = None if known.span is None else place(known.span)
    return {"proved": known.is_proved, "reason": known.reason, "place": where}


def _within_limits(known: WithinLimits | None) -> dict[str, Any] | None:
    if known is None:
        return None
    return {
        "established": known.is_established,
        "reason": known.reason,
        "run": list(known.run),
        "parameters": dict(known.parameters),
        "recovered": known.recovered,
    }


def at_limit_record(at_limit: AtLimit | None) -> dict[str, Any] | None:
    """Convert the mark of a counterexample that relies on a `limit` to JSON data."""
    if at_limit is None:
        return None
    return {
        "limits": list(at_limit.limits),
        "action": at_limit.action,
        "all_rely_on_limit": at_limit.all_rely_on_limit,
        "no_trap": at_limit.no_trap,
    }


def _origin(origin: Origin) -> dict[str, int]:
    """Convert the random run that found a trace to JSON data. Runs count from 1."""
    return {
        "run": origin.run + 1,
        "steps": origin.steps,
        "seed": origin.seed,
        "most_steps": origin.most_steps,
    }


def _picture(check: Check, result: PropertyResult) -> dict[str, Any]:
    return asdict(
        picture_of_finding(check, result, summarised=False),
        filter=exclude("summary", "arguments"),  # only other formats fill these
        value_serializer=_listed,
    )


def _listed(_: object, __: object, value: Any) -> Any:
    """Turn tuples into lists for `attrs.asdict`, which also passes the object and the field."""
    return list(value) if isinstance(value, tuple) else value


def _vacuous(model: Model, result: PropertyResult) -> list[dict[str, Any]]:
    """List the vacuous lines of a property in this check as JSON data, numbered from 1."""
    prop = model.find_property(result.name)
    lines = () if prop is None else lines_of(prop)
    return [
        {
            "line": number,
            "reason": coverage.vacuity.value,
            "place": None if line.span is None else place(line.span),
        }
        for number, (line, coverage) in enumerate(
            zip(lines, result.coverage, strict=False), start=1
        )
        if coverage.vacuity is not None
    ]


def _loop_fairness(loop_fairness: LoopFairness) -> dict[str, Any]:
    """Convert a `LoopFairness` to JSON data; exactly one of `taken` and `disabled` is a number."""
    action = loop_fairness.action
    assert action.fairness is not None
    binders = [action.binders[position] for position in action.fairness.per]
    pairs = zip(binders, loop_fairness.arguments, strict=True)
    return {
        "action": " or ".join(action.fair_with),
        "arguments": {binder.name: encode(binder.type, value) for binder, value in pairs},
        "strong": action.fairness.strong,
        "taken": loop_fairness.taken,
        "disabled": loop_fairness.disabled,
    }


def _operations(line: Timeline | None) -> dict[str, Any]:
    """Return the `operations` key for a violated consistency property; {} for other results."""
    return {} if line is None else {"operations": timeline.record(line)}


def _grown(grown: LargerInstances) -> dict[str, Any]:
    """Convert the results of `--grow` to JSON data: maximal instances, and the failing check."""
    return {
        "holds": [dict(zip(grown.names, sizes, strict=True)) for sizes in grown.frontier],
        "only_within_limits": list(grown.unexamined),
        "fails": grown.failed and check(grown.failed[1]),
        "not_increased": list(grown.left_alone),
    }


def _estimate(outcome: Outcome) -> dict[str, Any] | None:
    if (guess := estimate_of(outcome)) is None:
        return None
    return {"distinct": guess.states(outcome.stats.distinct), "early": guess.early}


def _covering(covering: Covering, stats: Stats) -> dict[str, Any]:
    own = covering.stats
    return {
        "sets": [] if own is None else list(own.covered),
        "distinct": None if own is None else own.distinct,
        "decided": list(covering.decided),
        "gave_counts": bool(stats.covered),
        "not_covered": [
            {"name": name, "reason": OBSTACLES[obstacle], "at": span and place(span)}
            for name, obstacle, span in covering.refusals
        ],
    }


def _smaller(smaller: SmallerInstances) -> dict[str, Any]:
    def proposed(proposal: Proposal | None) -> dict[str, Any] | None:
        if proposal is None:
            return None
        return {
            "sizes": proposal.sizes.numbers,
            "command": proposal.command,
            "check": check(proposal.outcome),
        }

    return {
        "tried": smaller.tried,
        "fits": proposed(smaller.fits),
        "fails": proposed(smaller.failed),
        "untried": smaller.untried,
    }
