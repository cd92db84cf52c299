"""Names the constructs of unanswered queries that are known to defeat the solver.

Many queries with such a construct are answered all the same, so each is only a suspicion.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from pathlib import PurePath
from typing import Any

from modelcheck.core.model.proof import NoRuntimeErrors
from modelcheck.core.model.terms import (
    At,
    Count,
    Exists,
    Forall,
    Implies,
    Interval,
    Not,
    Sum,
    Term,
    Values,
)
from modelcheck.core.model.types import Seq
from modelcheck.core.model.visit import children, walk
from modelcheck.core.results.proof import ProofResult
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.support.text import visible

_MOST_PLACES = 3

_TOTAL = (
    "the `count` or `sum` over a sequence at {places} may be why the solver has no answer; use a "
    "position instead, such as the `max` of those that match, or keep the total in a variable"
)
_INNER_EXISTS = (
    "the `exists` below a `forall` at {places} may be why the solver has no answer; record its "
    "witness in a `proof` variable, and state the line about that variable"
)


def suspicions(proof_result: ProofResult) -> Iterator[str]:
    """Yield a note for each kind of hard construct in the lines and actions without an answer."""
    actions = {action.name: action for action in proof_result.proof.model.actions}
    lines: list[Term] = []
    steps = []
    for goal_result in proof_result.lines:
        claims = {claim.name: claim for claim in goal_result.argument.claims}
        for query in (query for query in goal_result.queries if query.answer == "unknown"):
            claim = claims.get(query.name)
            if claim is not None and not isinstance(claim, NoRuntimeErrors):
                lines.append(claim.parts[query.line])
            if isinstance(query.about, InductiveStep):
                steps.append(actions[query.about.action])
    counts = [node for node in walk((*lines, *steps)) if _is_total_over_sequence(node)]
    for found, note in ((counts, _TOTAL), (_inner_exists(lines), _INNER_EXISTS)):
        if places := _places(found):
            yield note.format(places=", ".join(places))


def _is_total_over_sequence(node: object) -> bool:
    if not isinstance(node, Count | Sum):
        return False
    for binder in node.binders:
        if isinstance(binder.domain, Values) and isinstance(binder.domain.term.type, Seq):
            return True
        if isinstance(binder.domain, Interval) and any(isinstance(n, At) for n in walk(node)):
            return True
    return False


def _inner_exists(lines: list[Term]) -> list[Term]:
    """List each `exists` that a line asserts below a `forall`.

    One in a premise, or below a `not`, amounts to another `forall`, and does no harm.
    """
    found: list[Term] = []
    seen = set()
    waiting: list[tuple[Any, bool, bool]] = [(line, True, False) for line in lines]
    while waiting:
        node, is_asserted, is_below = waiting.pop()
        # The body of a `let` is shared by its calls, whose paths could be very many.
        if (id(node), is_asserted, is_below) in seen:
            continue
        seen.add((id(node), is_asserted, is_below))
        if isinstance(node, Exists) and is_asserted and is_below:
            found.append(node)
        is_below |= isinstance(node, Forall) and is_asserted
        for child in children(node):
            is_premise = isinstance(node, Implies) and child is node.left
            is_filter = isinstance(node, Forall) and child is not node.body
            is_negated = isinstance(node, Not) or is_premise or is_filter
            waiting.append((child, is_asserted != is_negated, is_below))
    return found


def _places(terms: Sequence[Term]) -> list[str]:
    """Name the first few places of some expressions, as in `log.model:40`."""
    spans = (term.span for term in terms if term.span is not None)
    places = sorted({(PurePath(span.source.path).name, span.line) for span in spans})
    return [visible(f"{name}:{line}") for name, line in places[:_MOST_PLACES]]
