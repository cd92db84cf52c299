"""Type-checks the messages of a property: its `otherwise` lines.

The placeholders of a message may read *witnesses*: the values of bound names for which the property
is false. A *way* is one case in which a line is false, written as a condition that binds them. For
example, `forall n in Node: n.up implies n.ok` has the way `exists n in Node: n.up and not n.ok`, so
its message can show `{n}`. An `and` or an `if` can have several ways. Each way that binds all the
names which the message needs becomes one `ViolationMessage`.

A message must not change the model, so it is elaborated by a copy of the type checker. Its errors
are reported once for the file. An error that only the settings of a check cause must not reject
that check: the placeholder then has no value.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TypeAlias

from modelcheck.core.model import terms as core
from modelcheck.core.model.message import Alternative, Text, ViolationMessage
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.binders import bind
from modelcheck.language.resolve.expressions.context import ElaborationContext, bare
from modelcheck.language.resolve.symbols.scope import (
    ExpressionSite,
    Lets,
    Scope,
    TypedCondition,
    wrap,
)

_UNREACHED = ExpressionSite("the message of a `reachable` property", state=False)
_TRUE = core.Truth(True)
_WITH_WITNESS = {False: "forall", True: "exists"}

_Way: TypeAlias = tuple[core.Term, Scope]
"""A condition that binds some witnesses, and the scope that has their names."""


def messages_of(
    e: ElaborationContext, declared: tree.Property, scope: Scope, user: str | None
) -> tuple[ViolationMessage, ...]:
    """Elaborate the messages of a property, in the order in which they are to be tried.

    scope  the scope of the property's first line
    user   the value of `{self}`: the name of the outermost `use`; None outside a template
    """
    if not e.purpose.needs_messages:
        return ()
    made: list[ViolationMessage] = []
    start = 0
    for message in declared.messages:
        # `after` counts the property's lines above the message. It applies to those since the
        # previous message, but may read names that any of them binds.
        covered = declared.body[: message.after]
        mentioned = {node.name for node in tree.nodes(message) if isinstance(node, tree.Name)}
        needed = (mentioned - tree.names_bound_in(message)) & tree.names_bound_in(covered)
        message_context = e.for_message()
        ways = list(_ways(message_context, declared, range(start, message.after), scope, needed))
        complete = [
            (line, (applies, inner))
            for line, (applies, inner) in ways
            if needed <= inner.names.keys()
        ]
        # Without a complete way, the last one gives the error about the missing name.
        for line, (applies, inner) in complete or ways[-1:]:
            if not (e.purpose.instantiated and message_context.collector.errors):
                made.append(
                    ViolationMessage(
                        line, applies, text_of(message_context, message.text, inner, user)
                    )
                )
        start = message.after
    return tuple(made)


def _ways(
    e: ElaborationContext, declared: tree.Property, covered: range, scope: Scope, needed: set[str]
) -> Iterator[tuple[int, _Way]]:
    """Yield the ways in which the `covered` lines can be violated, each with its line's index."""
    if isinstance(declared, tree.Reachable):
        yield 0, (_TRUE, scope.at(_UNREACHED))
    elif isinstance(declared, tree.Liveness):
        for number in covered:
            formula = declared.body[number]
            inner = scope
            matched: Lets = ()
            while isinstance(formula, tree.ForallTemporal | tree.IfTemporal):
                if isinstance(formula, tree.ForallTemporal):
                    binders, inner = bind(e, formula.binders, inner)
                    matched += tuple(let for binder in binders for let in binder.lets)
                formula = formula.body
            yield number, (wrap(matched, _TRUE), inner)
    else:
        # A line is the violated one only if those above it hold. They also bind names for it.
        above: list[core.Term] = []
        lets: Lets = ()
        for number, line in enumerate(declared.body[: covered.stop]):
            if isinstance(line, tree.LocalLet):
                value, scope = e.local(line, scope)
                lets = (*lets, (line.name.name, value))
                continue
            if number in covered:
                for term, inner in _ways_to_have(e, line, value=False, scope=scope, needed=needed):
                    yield len(above), (core.And((*above, wrap(lets, term))), inner)
            if number + 1 < covered.stop:
                condition = e.condition(line, scope)
                above.append(wrap(lets, condition.term))
                scope = e.after(condition, scope, line.span)
                lets = lets + condition.lets


def _ways_to_have(
    e: ElaborationContext, term: tree.Term, value: bool, scope: Scope, needed: set[str]
) -> Iterator[_Way]:
    """Yield the ways in which a condition can have the truth value `value`.

    `A and (forall n in Node: P)` is false by `not A`, or by `A and (exists n in Node: not P)`. Only
    the second way binds `n`.

    needed  the names that the message reads and the property binds
    """

    def given(premise: tree.Term, truth: bool, rest: tree.Term) -> Iterator[_Way]:
        """Yield the ways in which `premise` has the value `truth`, and `rest` has `value`."""
        first, known = _whole(e, premise, truth, scope)
        for second, inner in _ways_to_have(e, rest, value, known, needed):
            yield core.And((first, second)), inner

    # Splitting a condition changes which witness is found first, so do it only to reach a name.
    binds_missing_name = bool(needed - scope.names.keys()) and not needed.isdisjoint(
        tree.names_bound_in(term)
    )
    match term := bare(term):
        case tree.Quantified(word, binders, body) if word == _WITH_WITNESS[value]:
            made, bound = bind(e, binders, scope, is_logical=True)
            for condition, inner in _ways_to_have(e, body, value, bound, needed):
                yield core.Exists(made, condition), inner
        case tree.LetTerm():
            named, bound = e.local(term, scope)
            for condition, inner in _ways_to_have(e, term.body, value, bound, needed):
                yield wrap(((term.name.name, named),), condition), inner
        case tree.Implies(left, right) if not value:
            yield from given(left, truth=True, rest=right)
        case tree.Not(operand):
            yield from _ways_to_have(e, operand, not value, scope, needed)
        case tree.Or(left, right) if binds_missing_name and not value:
            yield from given(left, truth=False, rest=right)
        case tree.And(left, right) if binds_missing_name and not value:
            yield from _ways_to_have(e, left, value=False, scope=scope, needed=needed)
            yield from given(left, truth=True, rest=right)
        case tree.If(test, then, otherwise) if binds_missing_name:
            yield from given(test, truth=True, rest=then)
            yield from given(test, truth=False, rest=otherwise)
        case _:
            yield _whole(e, term, value, scope)


def _whole(e: ElaborationContext, term: tree.Term, value: bool, scope: Scope) -> _Way:
    """Return the one way in which a condition has a truth value, without looking into it."""
    condition = e.condition(term, scope)
    if value:
        return _binding(condition), e.after(condition, scope, term.span)
    return core.Not(condition.term), scope.know(condition.when_false)


def _binding(condition: TypedCondition) -> core.Term:
    """Return a condition that, if it is true, leaves the names of its patterns bound."""
    return core.And((condition.term, wrap(condition.lets, _TRUE)))


def text_of(
    e: ElaborationContext, pieces: Sequence[tree.TextPiece], scope: Scope, user: str | None
) -> Text:
    """Elaborate the pieces of a text; `user` is the value of `{self}`, or None if it has none."""
    return tuple(_piece(e, piece, scope, user) for piece in pieces)


def _piece(
    e: ElaborationContext, piece: tree.TextPiece, scope: Scope, user: str | None
) -> str | core.Term | Alternative:
    if isinstance(piece, tree.Words):
        return piece.text
    e = e.for_message()  # an error in one placeholder must not hide the others
    made: core.Term | Alternative
    match piece:
        case tree.Name("self") if user and not (
            "self" in scope.names or scope.module.find_lower("self")
        ):
            return user
        case tree.TextIf(test, then, otherwise):
            condition = e.condition(test, scope)
            if_true = text_of(e, then, e.after(condition, scope, test.span), user)
            if_false = text_of(e, otherwise, scope.know(condition.when_false), user)
            made = Alternative(_binding(condition), if_true, if_false)
        case _:
            made = e.term(piece, scope)
    return "?" if e.purpose.instantiated and e.collector.errors else made
