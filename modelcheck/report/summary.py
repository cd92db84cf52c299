"""Formats the summary line of each check: verdict, name, result and settings.

    holds       fenced             1,080 states, depth 15               Node = 2, MAX = 2
    violated    read_before_fence  NoLostUpdate fails after 9 steps, as expected  Node = 2, ...

Lines are printed as checks end. The columns are therefore laid out before the
first one, from what the file expects; an unexpected result may be misaligned.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Sequence

from modelcheck.analysis.fairness_instances import checks_liveness, promises, shown
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Expectation, ExpectError, ExpectHolds, ExpectProperty
from modelcheck.report.reasons import stopped_by
from modelcheck.report.words import (
    beside,
    finding,
    mismatch,
    relevant_results,
    settings,
    unexpected_violations,
)
from modelcheck.results.expectations import is_listed, wanted
from modelcheck.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.text import plural, visible, wrap

_VERDICT_WIDTH = len("unfinished")
_WIDEST_FINDING = 100
_AS_EXPECTED = ", as expected"
_HANG = " " * (_VERDICT_WIDTH + 2)
_MOST_LISTED = 4  # violated or undecided properties that a line names


@frozen
class Columns:
    """The widths of the name and result columns in the summary lines of one file."""

    name: int
    finding: int

    @classmethod
    def of(
        cls,
        checks: Iterable[tuple[str, Sequence[Expectation]]],
        reachable: Collection[str] = (),
    ) -> Columns:
        """Compute column widths that fit the summary lines if all checks turn out as expected.

        reachable  the names of `reachable` properties
        """
        checks = list(checks)
        foreseen = [_foreseen(expected, reachable) for _, expected in checks]
        return cls(
            max((len(name) for name, _ in checks), default=0),
            min(max(foreseen, default=0), _WIDEST_FINDING),
        )


def _foreseen(expectations: Sequence[Expectation], reachable: Collection[str]) -> int:
    """Predict the length of a check's result text if it turns out as expected."""
    expectations = wanted(expectations)
    phrases = [phrase for each in expectations if (phrase := _predicted_text(each, reachable))]
    counts = len("at least 100 states")
    if not phrases:
        return counts
    if not all(_ends_early(each, reachable) for each in expectations):
        counts = len("1,000 states, depth 10")
    return len(", ".join(phrases)) + len(_AS_EXPECTED) + len("; ") + counts


def _ends_early(expected: Expectation, reachable: Collection[str]) -> bool:
    """Return true if one trace is enough to decide the expectation."""
    match expected:
        case ExpectProperty(name, verdict):
            return verdict == "fails" or name in reachable
        case _:
            return isinstance(expected, ExpectError)


def _predicted_text(expected: Expectation, reachable: Collection[str]) -> str:
    """Predict the result text for an expectation that is met, guessing the number of steps."""
    match expected:
        case ExpectProperty(name, "holds") if name in reachable:
            return f"{name} is reached after 4 steps"
        case ExpectProperty(name, "holds" | "livelocks" as verdict):
            return f"{name} {verdict}"
        case ExpectProperty(name, verdict, steps):
            return f"{name} {verdict} after {steps or 10} steps"
        case ExpectError(kind):
            return f"{kind} after 10 steps"
        case _:
            return ""


def line(outcome: Outcome, columns: Columns, width: int | None = None) -> str:
    """Format the summary line of a check, without a trailing newline.

    width  the column at which to wrap, with the settings on lines of their own; None for no
           wrapping
    """
    head = f"{outcome.verdict.ljust(_VERDICT_WIDTH)}  {outcome.check.name.ljust(columns.name)}"
    finding = visible(result_text(outcome))
    instance = visible(settings(outcome.check.model.settings))
    whole = f"{visible(head)}  {finding.ljust(columns.finding)}  {instance}".rstrip()
    if width is None or len(whole) <= width:
        return whole
    lines = wrap(f"{visible(head)}  {finding}", width, _HANG)
    lines += [_HANG + each for each in wrap(instance, max(width - len(_HANG), 20))]
    return "\n".join(lines).rstrip()


def result_text(outcome: Outcome, *, flagged: bool = True, with_others: bool = True) -> str:
    """Describe a check's result for its summary line: violations, undecided properties, counts.

    flagged      whether an unexpected result begins with `NOT AS EXPECTED`
    with_others  whether violations that do not count for the check are named too
    """
    parts: list[str] = []
    results = relevant_results(outcome)
    mismatches = unexpected(outcome)
    if mismatches:
        parts.append(f"NOT AS EXPECTED: {mismatches}" if flagged else mismatches)
    else:
        text = ", ".join(finding(each) for each in results if _is_reported(each, outcome))
        if text:
            parts.append(text + (_AS_EXPECTED if outcome.as_expected else ""))
    if outcome.complete:
        parts += few([finding(f) for f in results if f.verdict is Verdict.UNDECIDED])
    if with_others:
        parts += also(outcome)
    if outcome.limits:
        parts.append(stopped_by(outcome.limits))
    parts.append(counts(outcome))
    return "; ".join(parts)


def result(outcome: Outcome) -> str:
    """Describe a check's result briefly, ignoring its expectations: `holds in 1,080 states`."""
    results = relevant_results(outcome)
    violated = [each for each in results if each.verdict in VIOLATED]
    if not violated and outcome.verdict == "holds":
        return f"holds in {plural(outcome.stats.distinct, 'state')}"
    if not violated and outcome.as_expected is None:
        return "unfinished"
    return ", ".join(few([finding(each) for each in violated or results]))


def unexpected(outcome: Outcome) -> str:
    """Describe each unmet expectation of a check with the actual result; "" if there is none."""
    unlisted = [
        each for each in unexpected_violations(outcome) if not is_listed(outcome.check, each.name)
    ]
    broken = ", ".join(few([finding(each) for each in unlisted]))
    return "; ".join(
        mismatch(expected, broken if isinstance(expected, ExpectHolds) else came)
        for expected, came in outcome.unmet_expectations
    )


def also(outcome: Outcome) -> list[str]:
    """Return the phrase `also ...` for violations that do not matter to the check; [] if none."""
    broken = few([finding(each) for each in beside(outcome)])
    return [f"also {', '.join(broken)}"] if broken else []


def few(phrases: Sequence[str]) -> list[str]:
    """Shorten a long list of phrases to the first few, followed by `and N more`."""
    if len(phrases) <= _MOST_LISTED:
        return list(phrases)
    kept = _MOST_LISTED - 1
    return [*phrases[:kept], f"and {len(phrases) - kept} more"]


def _is_reported(result: PropertyResult, outcome: Outcome) -> bool:
    listed = is_listed(outcome.check, result.name) and result.verdict is not Verdict.UNDECIDED
    return listed or result.verdict in VIOLATED


def counts(outcome: Outcome) -> str:
    """Format a search's size: `1,080 states, depth 15`, with `at least` if it ended early."""
    stats = outcome.stats
    states = plural(stats.distinct, "state")
    if outcome.complete:
        if stats.measured is not None and stats.measured.stored < stats.distinct:
            states += f" ({stats.measured.stored:,} up to renaming)"
        return f"{states}, depth {stats.depth}"
    if outcome.limits:
        return f"at least {states}, depth at least {stats.depth}"
    return f"at least {states}"


def remarks(outcome: Outcome, known: Collection[str] = ()) -> list[str]:
    """Format the warnings of an outcome as `note:` lines, to print below its summary line.

    known  the ids of warnings that have been shown already
    """
    return [
        f"            note: {visible(warning.headline)}"
        for warning in outcome.warnings
        if warning.id not in known
    ]


def measured(outcome: Outcome) -> list[str]:
    """Format the time and memory statistics of a search, to print below its summary line."""
    stats = outcome.stats
    cost = outcome.stats.measured
    cached = ", in an earlier run" if stats.cached else ""
    lines = [
        f"            {stats.generated:,} generated in {stats.seconds:.2f} s: "
        f"{stats.per_second(stats.distinct):,} states/s, "
        f"{stats.per_second(stats.generated):,} steps/s{cached}"
    ]
    if cost is not None:
        each = cost.bytes / max(1, cost.stored)
        lines += [
            f"            {cost.bits} bits a state, in {plural(cost.words, 'word')}; "
            f"{cost.bytes / (1 << 20):,.1f} MiB allocated, {each:.1f} bytes a state; "
            f"table {cost.load:.0%} full",
            f"            {plural(cost.threads, 'thread')}; {plural(stats.depth, 'level')}; "
            f"compiled in {cost.compile:.2f} s",
        ]
        if (machines := cost.machines) is not None:
            lines += [
                f"            {plural(machines.count, 'machine')} with "
                f"{plural(machines.threads, 'thread')}, started in {machines.starting:.2f} s; "
                f"waiting {machines.waiting:.0%} of the time",
                f"            {machines.sent / max(1, cost.stored):.1f} bytes sent a state; the "
                f"fullest has {machines.uneven:.2f} times its share",
            ]
        if cost.checking:
            late = "liveness, `refines` and `always possible`"
            lines.append(f"            {late} judged in {cost.checking:.2f} s")
    fair_actions = promises(outcome.check.model)
    if fair_actions and checks_liveness(outcome.check.model):
        total = shown(sum(each.count for each in fair_actions))
        parts = ", ".join(f"{each.action.name} {shown(each.count)}" for each in fair_actions)
        lines.append(f"            fairness is asked for {total} choices: {parts}")
    return lines


def spent(outcomes: Sequence[Outcome]) -> str:
    """Format the total time for a file's checks: `compiled in 1.05 s, searched in 0.42 s`.

    The time to check properties after the searches is added, if there was any.
    """
    costs = [o.stats.measured for o in outcomes if o.stats.measured is not None]
    compiled = sum(c.compile for c in costs)
    checking = sum(c.checking for c in costs)
    searched = sum(outcome.stats.seconds for outcome in outcomes)
    text = f"compiled in {compiled:.2f} s, searched in {searched:.2f} s"
    return f"{text}, judged in {checking:.2f} s" if checking else text


def closing(
    path: str,
    total: int,
    results: Sequence[bool | None],
    vacuous: int = 0,
    interrupted: bool = False,
) -> str:
    """Format the last line of a file's report: how many of its checks were as expected.

    results      `Outcome.as_expected` of each check that ran
    vacuous      the number of warnings that `--vacuity error` turned into errors
    interrupted  true if the remaining checks were not started because of an interruption
    """
    met = results.count(True)
    unmet = results.count(False)
    undecided = results.count(None)
    missing = total - len(results)
    parts = [f"{met} of {plural(total, 'check')} as expected"]
    if unmet:
        parts.append(f"{unmet} not as expected")
    if undecided:
        parts.append(f"{undecided} not decided")
    if missing:
        parts.append(f"{missing} {'not run' if interrupted else 'could not be run'}")
    if vacuous:
        parts.append(f"{plural(vacuous, 'error')} of vacuity")
    return f"{visible(path)}: {', '.join(parts)}"
