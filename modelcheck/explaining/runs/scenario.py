"""Puts into words why a scenario fails: the line, and the guard or condition that is false."""

from __future__ import annotations

from typing import assert_never

from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.model import Action
from modelcheck.core.model.scenario import Cannot, NoSuchMember, Take, Then
from modelcheck.core.model.values import Value
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.runs.excerpt import quoted
from modelcheck.core.results.scenario import Cause, ScenarioEnd
from modelcheck.engines.reference.attempts import (
    ChoiceAttempt,
    GuardFalse,
    furthest,
    matching_attempts,
)
from modelcheck.engines.reference.semantics import Semantics, without_budgets
from modelcheck.explaining.diagnose.blame import Blame, blame, blame_message
from modelcheck.support.diagnostics import listing
from modelcheck.support.stopping import if_time_allows
from modelcheck.support.text import plural

NO_TIME = "no time was left to explain it"


def why_it_fails(result: PropertyResult) -> str:
    """Describe in one phrase why a scenario fails, given its result.

    Example: `claim(h1)` is disabled: `h.up` is false
    """
    return if_time_allows(lambda: _why(result)) or NO_TIME


def false_condition(result: PropertyResult) -> Blame | None:
    """Return the false part of the guard or `then` at which a scenario fails; None if neither."""
    end = result.scenario
    if end is None or result.trace is None:
        return None
    state = result.trace.states[-1]
    if end.cause is Cause.FALSE:
        assert isinstance(end.line, Then)
        return blame(end.line.condition, Frame(state, {}))
    if end.cause in (Cause.DISABLED, Cause.ONLY_A_LIMIT):
        answer = _closest_attempt(result, end).answer
        if isinstance(answer, GuardFalse):
            return blame(answer.guard.condition, Frame(state, dict(answer.names)))
    return None


def violation_in(result: PropertyResult) -> PropertyResult | None:
    """Return the violation of a property at which a scenario fails; None for any other result."""
    end = result.scenario
    return result.violations[0] if end is not None and end.cause is Cause.VIOLATION else None


def _why(result: PropertyResult) -> str:
    end = result.scenario
    assert end is not None and end.cause is not None
    line = quoted(end.line.span) if end.line and end.line.span else "`init`"
    match end.cause:
        case Cause.NO_INITIAL_STATE:
            return "there is no initial state"
        case Cause.NO_SUCH_MEMBER:
            assert isinstance(end.line, NoSuchMember)
            sort = end.line.sort
            return f"there is no {line}: `{sort.name}` has {plural(sort.size or 0, 'member')}"
        case Cause.RUNTIME_ERROR:
            assert result.failure is not None
            return f"{line} raises a runtime error: {result.failure.reason}"
        case Cause.NOT_A_VALUE:
            return f"{line} has an argument that is not in the type of its parameter"
        case Cause.OUTSIDE_CONSTRAINT:
            from modelcheck.explaining.runs.disabled import OUTSIDE_CONSTRAINT

            return f"{line} is not taken: {OUTSIDE_CONSTRAINT}"
        case Cause.DISABLED:
            return f"{line} is disabled: {_obstacle(result, end)}"
        case Cause.FALSE:
            why = false_condition(result)
            assert why is not None
            return blame_message(why)
        case Cause.VIOLATION:
            return f"it violates {listing(violation.name for violation in result.violations)}"
        case Cause.ENABLED:
            return f"`{_action(end).call(_chosen(end))}` is enabled"
        case Cause.ONLY_A_BUDGET:
            return f"`{_action(end).call(_chosen(end))}` is disabled only by its fault budget"
        case Cause.ONLY_A_LIMIT:
            step = _action(end).call(_chosen(end))
            return f"`{step}` is disabled only by a `limit`: {_obstacle(result, end)}"
        case _:
            assert_never(end.cause)


def _action(end: ScenarioEnd) -> Action:
    assert isinstance(end.line, Take | Cannot)
    return next(action for action in end.model.actions if action.name == end.line.action)


def _chosen(end: ScenarioEnd) -> list[Value]:
    """Return the arguments with which a `cannot` fails; they contain no wildcard."""
    return [argument for argument in end.arguments if argument is not None]


def _closest_attempt(result: PropertyResult, end: ScenarioEnd) -> ChoiceAttempt:
    """Return the attempt at the failing line's step that passes the most guards."""
    assert result.trace is not None
    semantics = Semantics(without_budgets(end.model) if isinstance(end.line, Cannot) else end.model)
    state = result.trace.states[-1]
    return furthest(matching_attempts(semantics, _action(end).name, state, end.arguments))


def _obstacle(result: PropertyResult, end: ScenarioEnd) -> str:
    """Describe what stops the step of the failing line."""
    assert result.trace is not None
    from modelcheck.explaining.runs.disabled import obstacle

    return obstacle(_closest_attempt(result, end), result.trace.states[-1])
