"""Elaborates the ranking function after `by rank`, in the scope of a liveness property's line.

A ranking function proves `P ~> Q` by measuring the work that is left until `Q` holds. A tuple is
ordered lexicographically. The function may read the names of the line's `forall`, and those that
the patterns of `P` bind. If the goal has a condition of its own that lasts until `Q`
(`goal.lasting`), the patterns of that condition take the place of those of `P`.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Liveness, Obligation
from modelcheck.core.model.rank import Ranking, is_rank
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.properties import PROPERTY
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.expressions.context import bare
from modelcheck.language.resolve.expressions.terms import Elaborator
from modelcheck.language.resolve.symbols.scope import Scope, TypedCondition, wrap
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import Label


def rankings(protocol: Protocol, goal: tree.Goal) -> Iterator[Ranking]:
    """Yield a ranking function for each line of each liveness property that a proof goal names.

    Yield nothing if the goal has no `by rank`.
    """
    if goal.rank is None:
        return
    terms = protocol.terms
    items = _items(goal.rank)
    found = {prop.name: prop for prop in protocol.properties if isinstance(prop, Liveness)}
    for name in (".".join(part.name for part in path) for path in goal.names):
        if name not in found:
            continue
        for line, obligation in enumerate(found[name].obligations):
            if (form := _unsupported_form(obligation)) is not None:
                terms.collector.error(
                    "unsupported-temporal",
                    f"a rank cannot prove `{name}`, since it has {form}",
                    obligation.span or goal.span,
                    labels=(Label(goal.rank.span, "the rank"),),
                    help=(f"leave `{name}` to `modelcheck check`, and remove it from the proof",),
                )
                continue
            scope, known = protocol.formulas.lines[id(obligation)]
            scope = evolve(scope, module=protocol.module, site=PROPERTY)
            lasting = None
            if goal.lasting is not None:
                known = terms.condition(goal.lasting, scope)
                lasting = known.term
            known = known or TypedCondition(core.Truth(True))
            scope = terms.after(known, scope, goal.span)
            parts = tuple(wrap(known.lets, _part(terms, item, scope)) for item in items)
            yield Ranking(name, line, obligation, parts, lasting, span=goal.rank.span)


def _unsupported_form(line: Obligation) -> str | None:
    if line.assumed:
        return "an assumption after `if`"
    if line.unstable is not None:
        return "`exists` before `eventually always`"
    return "`~> always`" if line.premise and line.kind == "eventually always" else None


def _items(rank: tree.Term) -> list[tree.Term]:
    """Flatten nested tuples into their components, which keeps the lexicographic order."""
    if isinstance(written := bare(rank), tree.TupleTerm):
        return [component for item in written.items for component in _items(item)]
    return [written]


def _part(terms: Elaborator, item: tree.Term, scope: Scope) -> core.Term:
    part = evolve(terms.term(item, scope), span=item.span)
    if not is_rank(part.type):
        terms.collector.error(
            "not-a-rank",
            f"expected a ranking function, found {describe(part.type)}",
            item.span,
            notes=(
                "a ranking function is a number, a condition, a set, a bag, a map of these, or "
                "a tuple",
            ),
            help=("count the remaining work: `if x is Variant then 1 else 0`, `len(s)`",),
        )
    return part
