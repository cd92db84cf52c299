"""The sections of the report on fault tolerance and on fairness."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterator

from modelcheck.auditing.phrases import trace_command
from modelcheck.auditing.result import Audit
from modelcheck.auditing.tolerance.result import (
    Budgets,
    BudgetViolation,
    Frontier,
    Tolerance,
    budget_settings,
)
from modelcheck.core.model.model import ERROR_KINDS
from modelcheck.report.checks import fairness
from modelcheck.report.checks.words import finding
from modelcheck.report.status import INDENT
from modelcheck.support.text import clipped, wrap, wrap_values

_MAX_UNKNOWN = 2


def tolerance_sections(audit: Audit, width: int) -> Iterator[str]:
    """Yield a section for each check whose fault budgets were varied."""
    for tolerance in audit.tolerances:
        yield "\n".join(_tolerance(audit, tolerance, width))


def fairness_sections(audit: Audit, width: int) -> Iterator[str]:
    """Yield a section for each check whose fairness was examined."""
    for name, needed in audit.fairness.items():
        if not needed:
            continue
        lines = ("  " + line.removeprefix(INDENT) for line in fairness.needs(needed))
        wrapped = (piece for line in lines for piece in wrap(line, width, " " * 8))
        yield "\n".join([f"Fairness in {name}:", *wrapped])


def _tolerance(audit: Audit, tolerance: Tolerance, width: int) -> Iterator[str]:
    yield f"Fault tolerance of {tolerance.check}:"
    frontiers = _shown_frontiers(tolerance)
    if unlimited := [_title(frontier.name) for frontier in frontiers if _is_unlimited(frontier)]:
        yield from wrap(f"  {', '.join(unlimited)}", width, "  ")
        holds = "holds" if len(unlimited) == 1 else "hold"
        faults = ", ".join(tolerance.faults)
        yield from wrap(f"    {holds} with any number of {faults}", width, " " * 6)
    alike = defaultdict[tuple[str, ...], list[str]](list)
    for frontier in (frontier for frontier in frontiers if not _is_unlimited(frontier)):
        alike[tuple(_frontier(audit, tolerance, frontier, width))].append(_title(frontier.name))
    for lines, names in alike.items():
        yield from wrap(f"  {', '.join(names)}", width, "  ")
        yield from lines
    for clause in occurrence_texts(tolerance):
        yield from wrap(f"  but {clause}", width, " " * 4)
    # Say what was tried, unless all holds with any number of all faults. The `fixed` faults were
    # not varied, because the check has too many.
    if len(unlimited) < len(frontiers) or tolerance.fixed:
        yield from wrap(f"  ({_levels_text(tolerance)})", width, "   ")


def _frontier(audit: Audit, tolerance: Tolerance, frontier: Frontier, width: int) -> Iterator[str]:
    hang = " " * 6
    for budgets in frontier.holds:
        up_to = "up to " if any(budget != 0 for budget in budgets) else ""
        yield from wrap(f"    holds with {up_to}{_faults_text(tolerance, budgets)}", width, hang)
    for budgets in frontier.within_limits:
        up_to = "up to " if any(budget != 0 for budget in budgets) else ""
        faults = _faults_text(tolerance, budgets)
        why = why_cut_off(tolerance)
        yield from wrap(f"    no violation with {up_to}{faults}, but {why}", width, hang)
    for violation in frontier.violations:
        faults = _faults_text(tolerance, violation.budgets)
        yield from wrap(
            f"    with {faults}, it {_budget_violation_text(violation, frontier.name)}", width, hang
        )
        result = violation.result(frontier.name)
        if result is not None and result.trace is not None and result.trace.steps:
            steps = ", ".join(step.action.call(step.arguments) for step in result.trace.steps)
            yield from (hang + line for line in wrap_values(clipped(steps, 400), width - len(hang)))
        options = budget_settings(tolerance.faults, violation.budgets).arguments()
        yield hang + trace_command(audit, tolerance.check, frontier.name, options)
    # If the audit ran out of work, the undecided budgets can be many, and are not worth a list.
    if tolerance.is_cut_short and len(frontier.unknown) > _MAX_UNKNOWN:
        yield "    other budgets were not fully searched"
        return
    for budgets in frontier.unknown:
        faults = _faults_text(tolerance, budgets)
        why = _why_unknown(tolerance, budgets)
        yield from wrap(f"    no result from {faults}: {why}", width, hang)


def _faults_text(tolerance: Tolerance, budgets: Budgets) -> str:
    """Format the budgets that are not 0, as in `crash = 1, suspect = any`; or `no faults`."""
    pairs = zip(tolerance.faults, budgets, strict=True)
    shown = (
        f"{name} = {'any' if budget is None else budget}" for name, budget in pairs if budget != 0
    )
    return ", ".join(shown) or "no faults"


def _is_unlimited(frontier: Frontier) -> bool:
    """Return true if a property holds however often the varied faults happen."""
    return any(set(budgets) == {None} for budgets in frontier.holds)


def why_cut_off(tolerance: Tolerance) -> str:
    """Say why a property without a violation is not said to hold."""
    # These parameters set a budget and are also read elsewhere, where they have kept their values.
    if not tolerance.parameters:
        return "a `limit` or the constraint cuts off runs"
    names = ", ".join(f"`{parameter}`" for parameter in tolerance.parameters)
    return f"the model also reads {names}, which like a `limit` may cut off runs"


def occurrence_texts(tolerance: Tolerance) -> Iterator[str]:
    """Yield clauses that say for which faults "any number" is, or may be, a small number."""
    clauses = (
        f"{name} takes effect at most {'once' if most == 1 else f'{most} times'}"
        if most
        else f"{name} never takes effect"
        for name, most in tolerance.max_occurrences
    )
    if text := ", ".join(clauses):
        yield f"even without a budget, {text} in this model, so more were not examined"
    if names := ", ".join(tolerance.unknown_max_occurrences):
        yield f"it was not determined how often the model lets {names} take effect"


def _why_unknown(tolerance: Tolerance, budgets: Budgets) -> str:
    """Say why a property has no verdict with these budgets."""
    for kind in ERROR_KINDS:
        for violation in tolerance[kind].violations:
            pairs = zip(violation.budgets, budgets, strict=True)
            # The error occurs with at most these budgets, so it also occurs with them.
            if all(most is None or (least is not None and least <= most) for least, most in pairs):
                return f"a runtime error ({kind}) cuts off runs"
    return "the search did not finish"


def _shown_frontiers(tolerance: Tolerance) -> list[Frontier]:
    """The frontiers of the properties and of deadlock, and of the runtime errors that occur."""
    return [
        frontier
        for frontier in tolerance.frontiers
        if frontier.violations or frontier.name not in ERROR_KINDS
    ]


def _title(name: str) -> str:
    """Name what a frontier is about: a property, `no deadlock`, or `no range error`."""
    if name in ERROR_KINDS:
        return f"no {name} error"
    return "no deadlock" if name == "deadlock" else name


def _budget_violation_text(violation: BudgetViolation, name: str) -> str:
    """Say how a property is violated with the budgets of a violation: `blocks after 3 steps`."""
    result = violation.result(name)
    without_trace = "fails, perhaps only at a limit" if violation.may_be_at_limit else "fails"
    text = without_trace if result is None else finding(result).removeprefix(f"{name} ")
    # The phrase for a deadlock or a runtime error has no verb: `deadlock after 3 steps`.
    if result is not None and result.kind == name:
        text = f"fails {text}"
    return text if violation.minimal else f"{text}; fewer faults were not fully searched"


def _levels_text(tolerance: Tolerance) -> str:
    """Say which budgets were tried, and for which faults none were."""
    numbers = [[level for level in levels if level is not None] for levels in tolerance.levels]
    common = set.intersection(*map(set, numbers))
    # The greatest number such that all budgets from 0 to it are listed for every fault.
    most = next(n for n in range(len(common) + 1) if n not in common) - 1
    own = ", the check's own," if any(levels[-1] > most for levels in numbers) else ""
    tried = "only some of these budgets tried" if tolerance.is_cut_short else "budgets tried"
    text = f"{tried} for each fault: {f'0 to {most}' if most else '0'}{own} and any number"
    fixed = f"; {', '.join(tolerance.fixed)} kept the budgets of the check"
    return text + fixed if tolerance.fixed else text
