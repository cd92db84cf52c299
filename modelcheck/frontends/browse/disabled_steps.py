"""Says for the page why steps are disabled, and why a run cannot go on."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from contextlib import suppress
from itertools import islice

from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.model import Action
from modelcheck.core.model.terms import Binder
from modelcheck.core.model.values import State, Value, show
from modelcheck.core.results.runs.cells import call
from modelcheck.core.results.runs.excerpt import quoted
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.attempts import (
    ChoiceAttempt,
    GuardFalse,
    NothingToChoose,
    attempts,
)
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.runs.disabled import OUTSIDE_CONSTRAINT, obstacle
from modelcheck.frontends.browse.page import Document, shortened
from modelcheck.support.diagnostics import listing
from modelcheck.support.text import visible

_MOST_ATTEMPTS = 300
"""The choices of arguments that are tried for each action in a state."""


def disabled_steps(semantics: Semantics, state: State, most: int) -> tuple[list[Document], bool]:
    """List about `most` disabled steps with their reasons, and say if any may be left out.

    The actions share that number. Of each, the steps that pass the most guards come first.
    """
    actions = semantics.model.actions
    if not semantics.is_within_constraint(state):
        return [_entry(action, action.name, OUTSIDE_CONSTRAINT) for action in actions], False
    entries = []
    has_more = False
    for action in actions:
        share = max(1, most // len(actions))
        every = attempts(semantics, action, state, where_is_guard=True)
        tried = list(islice(every, _MOST_ATTEMPTS))
        disabled = [attempt for attempt in tried if not attempt.enabled]
        disabled.sort(key=lambda attempt: -attempt.passed)
        has_more |= len(disabled) > share or next(every, None) is not None
        for attempt in disabled[:share]:
            text = call(action.name, action.binders, attempt.arguments)
            entries.append(_entry(action, text, _reason(attempt, state)))
    return entries, has_more


def _entry(action: Action, text: str, reason: str) -> Document:
    return {"text": text, "fault": action.fault, "detail": reason}


def _reason(attempt: ChoiceAttempt, state: State) -> str:
    is_at_limit = isinstance(attempt.answer, GuardFalse) and attempt.answer.guard.limit
    return f"{'a `limit` stops it: ' if is_at_limit else ''}{obstacle(attempt, state)}"


def why_no_step(semantics: Semantics, state: State) -> str:
    """Say what it means that no step is enabled in a state."""
    if not semantics.is_within_constraint(state):
        return f"No step is enabled: {OUTSIDE_CONSTRAINT}."
    if limits := semantics.limits_at(state):
        return (
            f"The run has reached the limit {listing(sorted(limits))}. "
            "A `limit` only bounds the search: the design could take another step."
        )
    with suppress(Failed):  # the search reports that as a runtime error
        if semantics.model.stops is not None and semantics.evaluate(semantics.model.stops, state):
            return "No step is enabled, and the protocol may stop here."
    return "No step is enabled in this state."


def why_not_taken(semantics: Semantics, trace: Trace, name: str) -> str:
    """Say why a trace cannot go on with the step that is written `name`."""
    state = trace.states[-1]
    if len(trace.steps) == len(trace.states):
        return "the step before it raises a runtime error"
    if not semantics.is_within_constraint(state):
        return OUTSIDE_CONSTRAINT
    action_name = name.partition("(")[0]
    action = next((a for a in semantics.model.actions if shortened(a.name) == action_name), None)
    if action is None:
        return f"there is no action `{action_name}`"
    attempt = _attempt_named(semantics, action, state, name)
    answer = attempt.answer
    is_whole = len(attempt.arguments) == len(action.binders)
    if is_whole and shortened(call(action.name, action.binders, attempt.arguments)) != name:
        return f"`{action.name}` has other parameters now"
    if isinstance(answer, NothingToChoose):
        domain = answer.binder.domain.span
        where = "among its values" if domain is None else f"in {quoted(domain)}"
        return f"its argument for `{answer.binder.name}` is not {where}"
    return _reason(attempt, state)


def _attempt_named(semantics: Semantics, action: Action, state: State, name: str) -> ChoiceAttempt:
    """Try an action with the arguments that are written in `name`, as far as they are offered."""
    # For each parameter, the text from its argument on.
    unread = dict.fromkeys((binder.name for binder in action.binders), name.partition("(")[2])

    def select(binder: Binder, values: Iterable[Value]) -> Iterator[Value]:
        for value in values:
            text = shortened(visible(show(binder.type, value)))
            if unread[binder.name].startswith((f"{text}, ", f"{text})")):
                for later in action.binders[action.binders.index(binder) + 1 :]:
                    unread[later.name] = unread[binder.name][len(text) + len(", ") :]
                yield value
                return

    return next(attempts(semantics, action, state, select, where_is_guard=True))
