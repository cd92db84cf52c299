"""Writes the condition for `stops when` that a state satisfies by meeting its liveness goals.

The condition is pieced together from the source text of the properties, so that it uses the names
that the user wrote. A line of a property is left out if `stops when` could not contain it.
"""

from __future__ import annotations

import re

from modelcheck.core.analysis.dependencies import variables_read
from modelcheck.core.model.model import Liveness, Model, Obligation, Refinement
from modelcheck.core.model.terms import Forall, Implies
from modelcheck.core.model.values import State
from modelcheck.engines.reference.blocked import predicate
from modelcheck.support.source import Span

_BINDS_WEAKLY = re.compile(r"\b(or|implies|if)\b|:")
"""Finds what may make an expression bind more weakly than `and`; a colon begins a body."""

_BINDS_A_NAME = re.compile(r"^[^:]*\bis \w*[(\[][^)\]]*\b[a-z]")
"""Finds a pattern with a name, such as `is some(v)`, outside the body of a quantifier."""


def settled_condition(model: Model, state: State) -> str | None:
    """Return a condition that, as the protocol's own `stops when`, lets it stop in a state.

    No goal may be pending in the state. The condition allows all that the present line allows.
    None if the model has no liveness property, or one with goals that are not known here.
    """
    properties = [prop for prop in model.properties if isinstance(prop, Liveness)]
    if not properties or any(isinstance(p, Refinement) and p.liveness for p in model.properties):
        return None
    goals = [
        text
        for prop in properties
        if "." not in prop.name  # the names in a template mean nothing outside it
        for obligation in prop.obligations
        if (text := _condition(obligation, state)) is not None
    ]
    goals = list(dict.fromkeys(goals))
    own = model.stop_lines.own
    if not goals:
        # The properties still catch every hang, but `true` would discard the user's own line.
        return "true" if own is None else None
    condition = goals[0] if len(goals) == 1 else " and ".join(map(_operand, goals))
    return condition if own is None else f"{_operand(_one_line(own))} or {condition}"


def _condition(obligation: Obligation, state: State) -> str | None:
    """Write a line of a liveness property as a condition on one state.

    None if it reads a ghost, or is false in this state, as the goal of an `eventually` may be.
    """
    premise = obligation.premise
    body = obligation.goal if premise is None else Implies(premise, obligation.goal)
    whole = Forall(obligation.binders, body) if obligation.binders else body
    reads_ghost = any(variable.ghost for variable in variables_read(whole))
    if obligation.span is None or reads_ghost or not predicate([whole], {})(state):
        return None
    text = _one_line(obligation.span)
    if premise is None:
        text = re.sub(rf"\b{obligation.kind}\b ?", "", text, count=1)  # it may follow `exists`
    else:
        left, _, right = text.partition("~>")
        if obligation.kind == "eventually always":
            right = right.strip().removeprefix("always")
        text = f"{_operand(left.strip())} implies {right.strip()}"
    binders = [_one_line(binder.span) for binder in obligation.binders if binder.span is not None]
    return f"forall {', '.join(binders)}: {text}" if binders else text


def _operand(text: str) -> str:
    """Enclose a condition as needed, so that a logical operator can follow it."""
    if _BINDS_A_NAME.search(text):
        # Parentheses alone would let the name reach what follows, which may bind it again.
        return f"not not ({text})"
    return f"({text})" if _BINDS_WEAKLY.search(text) else text


def _one_line(span: Span) -> str:
    return " ".join(re.sub(r"#.*", "", span.text).split())
