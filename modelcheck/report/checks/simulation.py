"""Formats the result of a simulation as a result line and as JSON.

UNDECIDED  fenced  no violation found; 1,000 runs, 998,204 steps, ...  Node = 2, MAX = 2
PASS  read_before_fence  NoLostUpdate fails after 9 steps, as expected; ...
"""

from __future__ import annotations

from typing import Any

from modelcheck.core.model.model import (
    ERROR_KINDS,
    ExpectCount,
    ExpectError,
    ExpectHolds,
    ExpectProperty,
    ExpectScenario,
)
from modelcheck.core.results.expectations import is_listed, wanted
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import (
    NoFormula,
    NotRecovered,
    RecoveryUntested,
    SolverGaveUp,
    UndecidedReason,
)
from modelcheck.core.results.sample import SimulationResult
from modelcheck.core.results.selection import irrelevant_violations, relevant_results
from modelcheck.report.checks.sampled import faults_without_recovery, miss_notes, recovered
from modelcheck.report.checks.summary import also
from modelcheck.report.checks.words import expectation, few, finding, unmet
from modelcheck.report.reasons import reason_text, stopped_by
from modelcheck.report.status import INDENT
from modelcheck.support.text import plural, visible, wrap_values

_NOT_CHECKED = ("always possible", "refines")
_COLUMNS = 80


def action_lines(sampled: SimulationResult) -> list[str]:
    """Format how often each action was taken, the most frequent first, within 80 columns."""
    if not sampled.steps:
        return []
    counts = sorted(sampled.taken, key=lambda pair: -pair[1])
    taken = [f"{visible(name)} {count:,}" for name, count in counts if count]
    never = [visible(name) for name, count in counts if not count]
    later = "" if sampled.outcome.began is None else " after the given steps"
    lists = {f"taken{later}": taken, f"never taken{later}": never}
    texts = [f"{INDENT}{heading}: {', '.join(items)}" for heading, items in lists.items() if items]
    texts += (f"{INDENT}note: {visible(note)}" for note in miss_notes(sampled.outcome))
    is_open = (r.kind == "liveness" and not r.is_refuted for r in sampled.outcome.results)
    if sampled.outcome.began is not None and any(is_open):
        texts.append(f"{INDENT}note: no run after given steps tests that the design recovers")
    return [line for text in texts for line in wrap_values(text, _COLUMNS, f"{INDENT}  ")]


def result_text(sampled: SimulationResult, *, is_brief: bool = False) -> str:
    """Describe the verdict of a simulation, and its extent: `50 runs, 49,011 steps, ...`."""
    runs = plural(sampled.runs, "run")
    steps = plural(sampled.steps, "step")
    extent = "; ".join(
        [f"{runs}, {steps}, at most {sampled.longest:,} in a run", *recovered(sampled)]
    )
    return partial_verdict(sampled.outcome, extent, is_brief=is_brief)


def partial_verdict(outcome: Outcome, extent: str, *, is_brief: bool) -> str:
    """Describe the violations and undecided expectations of a simulation or bounded search.

    extent    the last phrase, which says how much was examined
    is_brief  true after a status word, which already says whether the result is as expected
    """
    parts = [
        *(unmet(outcome) or _met(outcome, is_brief)),
        *few(_left_open(outcome)),
        *also(outcome),
    ]
    if outcome.limits:
        parts.append(stopped_by(outcome.limits))
    return "; ".join([*parts, extent])


def _met(outcome: Outcome, is_brief: bool) -> list[str]:
    """Describe the decided results of a simulation or bounded search, in at most one phrase."""
    about = relevant_results(outcome)
    settled = [f for f in about if f.verdict in VIOLATED]
    settled += [f for f in about if f.verdict is Verdict.HOLDS and is_listed(outcome.check, f.name)]
    text = ", ".join(finding(result) for result in settled)
    if not text:
        return [] if irrelevant_violations(outcome) else ["no violation found"]
    return [text + (", as expected" if outcome.as_expected and not is_brief else "")]


def _left_open(outcome: Outcome) -> list[str]:
    """Return a phrase for each expectation that a simulation or bounded search left undecided.

    A violation that was found may still leave its expectation open. One run cannot tell `blocks`
    from `livelocks`. A trace of 9 or more steps does not decide `fails in 9 steps`, because a
    shorter one may exist.
    """
    phrases: list[str] = []
    named = {result.name: result for result in outcome.results}
    for expected in wanted(outcome.check.expectations):
        match expected:
            case ExpectHolds():
                phrases += [
                    _undecided(result)
                    for result in outcome.results
                    if result.kind in (*_NOT_CHECKED, "liveness", "reachable")
                    and result.verdict is Verdict.UNDECIDED
                    and not is_listed(outcome.check, result.name)
                ]
            case ExpectCount():
                phrases.append(f"{expectation(expected)} is not decided")
            case ExpectScenario(name) if named[name].verdict is Verdict.UNDECIDED:
                phrases.append(f"{name} is not decided")
            case ExpectProperty(name) | ExpectError(name) if (
                named[name].verdict is Verdict.UNDECIDED
            ):
                phrases.append(_undecided(named[name]))
            case ExpectProperty(name, verdict, steps):
                if verdict in ("blocks", "livelocks") and named[name].verdict is Verdict.FAILS:
                    phrases.append(f"whether {name} {verdict} is not decided")
                elif steps is not None and (named[name].steps or 0) >= steps:
                    phrases.append(f"{expectation(expected)}: the number of steps is not decided")
    return phrases


def _undecided(result: PropertyResult) -> str:
    skipped = (UndecidedReason.BEYOND_BOUNDED, UndecidedReason.NEEDS_GIVEN_STEPS)
    if result.kind in _NOT_CHECKED or result.reason in skipped:
        return f"{result.name} is not checked"
    if isinstance(result.reason, NotRecovered | RecoveryUntested):
        return f"{result.name}: {reason_text(result.reason)}"
    has_no_answer = isinstance(result.reason, SolverGaveUp | NoFormula)
    if has_no_answer or result.reason is UndecidedReason.NO_TIME:
        return f"{result.name} is not decided"
    if result.kind == "reachable":
        return f"{result.name} was not reached"
    if result.kind == "deadlock" or result.kind in ERROR_KINDS:
        return f"{result.name} did not occur"
    return f"{result.name} held so far"


def origin(result: PropertyResult) -> list[str]:
    """Return a note on which random run found a violation, and if its trace was shortened."""
    found_in = result.origin
    if found_in is None or result.steps is None:
        return []
    run = "recovery run" if found_in.after else "run"
    where = f"found in {run} {found_in.run + 1}, after {plural(found_in.steps, 'step')}"
    if result.steps < found_in.steps:
        where += "; shortened, but may not be the shortest"
    elif found_in.steps:
        where += "; a shorter trace may exist"
    end = result.faults_end
    return [f"no fault happens after step {end}", where] if end else [where]


def with_runs(entry: dict[str, Any], sampled: SimulationResult) -> dict[str, Any]:
    """Return the JSON data of a check with the counts of its runs; see docs/reference/json.md."""
    taken = dict(sampled.taken)
    return {key: value for key, value in entry.items() if key != "stats"} | {
        "distinct": None,  # a simulation does not count distinct states
        "depth": None,
        "actions": [action | {"taken": taken[action["name"]]} for action in entry["actions"]],
        "properties": [prop | {"found_in": prop.get("found_in")} for prop in entry["properties"]],
        "sample": {
            "seed": sampled.seed,
            "wanted": sampled.wanted,
            "most_steps": sampled.most_steps,
            "runs": sampled.runs,
            "steps": sampled.steps,
            "longest": sampled.longest,
            "lost": sampled.lost,
            "restarts": sampled.restarts,
            "outgrown": sampled.outgrown,
            "weights": dict(sampled.weights),
            "recovery": _recovery(sampled),
        },
    }


def _recovery(sampled: SimulationResult) -> dict[str, Any] | None:
    if (counts := sampled.recoveries) is None:
        return None
    return {
        "recovered": counts.recovered,
        "slowest": counts.slowest,
        "excused": counts.excused,
        "cut": counts.cut,
        "goals": list(counts.goals),
        "untested_faults": faults_without_recovery(sampled),
        "raised": list(counts.raised),
    }
