"""Scopes for type checking: bound names, facts from pattern matches, and what may be read.

In `m is Vote(t) and t > 0`, the left operand is a `TypedCondition`. It binds `t` to the field of
`m` (its `lets`), and establishes the *fact* that `m` has the variant `Vote` (its `when_true`). The
right operand is checked in a `Scope` that has both.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, TypeAlias

from attrs import field

from modelcheck.core.model.terms import Let, Name, Term
from modelcheck.core.model.types import Type
from modelcheck.core.model.visit import walk
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

Facts: TypeAlias = Mapping[Term, frozenset[int]]
"""For each expression of a union type, the indices of the variants that it may have here.

An option has an entry, `PRESENT`, only if it is known not to be `none`.
"""

PRESENT = frozenset({1})
"""The fact that an option has a value."""

Lets: TypeAlias = tuple[tuple[str, Term], ...]
"""Names bound by matching, with the matched parts, in order; later ones may use earlier ones."""


@frozen
class Bound:
    """A local name, bound by a binder, pattern, parameter or `let`, with its type.

    ghost   whether its value comes from a ghost variable
    places  the positions of the name itself, if `span` does not begin with it
    alias   its name in the model, if that differs because a process binds the name several times
    """

    type: Type
    span: Span = field(repr=False)
    ghost: bool = False
    places: tuple[Span, ...] = field(default=(), repr=False)
    alias: str | None = None


@frozen
class Unavailable:
    """A local of a process that cannot be read at some place: where it is bound, and why not."""

    span: Span = field(repr=False)
    reason: Literal["some paths", "different types", "ghost", "named rule", "ended"]


@frozen
class ExpressionSite:
    """The kind of place where an expression occurs, which determines what it may read.

    word    the name of the place in diagnostics, such as "an initial value"
    state   whether state variables may be read
    ghosts  whether ghost variables may be read too
    next    whether `x'` may be used
    result  the type of `result`; None where it is not available
    object  whether only an object's own variables may be read, even through a `let`
    unnamed_member  in an initial value of `each K`, whose header does not name the member: `K`
    operations      whether a statement may call an operation of a module
    fresh           what makes the value of `fresh(T)`; None where it is not available
    under_ghost     where an enclosing `if` or `for` reads a ghost; then only ghosts may be written
    integers        whether `forall` and `exists` may range over `int`
    """

    word: str
    state: bool = True
    ghosts: bool = False
    next: bool = False
    result: Type | None = None
    object: bool = False
    unnamed_member: str | None = None
    operations: bool = False
    fresh: Literal["step", "initial"] | None = None
    under_ghost: Span | None = None
    integers: bool = False


@frozen
class Scope:
    """The environment of an expression: symbol table, site, local names and known variants.

    unavailable  inside a process, its locals that are not among `names`
    """

    module: SymbolTable = field(repr=False)
    site: ExpressionSite
    names: Mapping[str, Bound] = field(factory=dict)
    facts: Facts = field(factory=dict)
    unavailable: Mapping[str, Unavailable] = field(factory=dict)

    def bind(self, name: str, bound: Bound) -> Scope:
        """Return a copy of the scope with one more local name."""
        names = {**self.names, name: bound}
        return Scope(self.module, self.site, names, self.facts, self.unavailable)

    def know(self, facts: Facts) -> Scope:
        """Return a copy of the scope with added facts about which variants expressions have."""
        if not facts:
            return self
        return Scope(self.module, self.site, self.names, both(self.facts, facts), self.unavailable)

    def at(self, site: ExpressionSite) -> Scope:
        """Return a copy of the scope with another site, which changes what may be read."""
        return Scope(self.module, site, self.names, self.facts, self.unavailable)


def both(left: Facts, right: Facts) -> Facts:
    """Combine two sets of variant facts that both hold, by intersecting the possible variants."""
    merged = dict(left)
    for term, variants in right.items():
        merged[term] = merged[term] & variants if term in merged else variants
    return merged


def either(left: Facts, right: Facts) -> Facts:
    """Combine two sets of variant facts of which at least one holds, by uniting the variants."""
    return {term: left[term] | right[term] for term in left if term in right}


def outside(lets: Lets, facts: Facts) -> Facts:
    """Drop the facts that mention a name in `lets`, for use where these names are out of scope.

    Such a name may be bound again, to another value.
    """
    names = dict(lets)
    return {
        term: variants
        for term, variants in facts.items()
        if not any(isinstance(n, Name) and n.name in names for n in walk(term, called=False))
    }


@frozen
class TypedCondition:
    """A type-checked Boolean expression, with the names and facts that its patterns establish.

    lets                   the names that it binds, with their values
    when_true, when_false  the variants that expressions may have in either case
    places                 the source positions at which the names are bound
    """

    term: Term
    lets: Lets = ()
    when_true: Facts = field(factory=dict)
    when_false: Facts = field(factory=dict)
    places: tuple[Span, ...] = ()


def wrap(lets: Lets, body: Term) -> Term:
    """Wrap `body` in nested `Let` expressions that bind the names in `lets`."""
    for name, value in reversed(lets):
        body = Let(name, value, body, type=body.type, span=body.span)
    return body
