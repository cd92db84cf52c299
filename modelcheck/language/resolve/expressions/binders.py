"""Type-checks binders, their domains, and the quantifiers, including `count`, `sum` and `the`.

A *binder* is `x in D where P`: it gives `x` each value of the *domain* `D` that satisfies `P`.

With `a` in `0..2` and `b` in `1..5`, `x in a..b` has the type `0..5`, and a `count` over it `0..6`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from attrs import evolve

from modelcheck.core.analysis.collection_sizes import most_of_type
from modelcheck.core.model import terms as core
from modelcheck.core.model.integers import ALL_INTEGERS
from modelcheck.core.model.types import (
    INT,
    NOTHING,
    Bag,
    Nothing,
    Range,
    Seq,
    Set,
    Sort,
    Type,
    Union,
)
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.constructors import (
    LARGEST_DOMAIN,
    big,
    may_be_wide,
    too_wide,
    universe,
)
from modelcheck.language.resolve.expressions.context import ElaborationContext
from modelcheck.language.resolve.expressions.let_cache import Reads
from modelcheck.language.resolve.symbols import intervals
from modelcheck.language.resolve.symbols.builtins import (
    element_type,
    number_of_values,
    size_interval,
)
from modelcheck.language.resolve.symbols.ordered_enums import is_ordered_enum, variants_between
from modelcheck.language.resolve.symbols.scope import Bound, Lets, Scope
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Span

LARGEST_SUBSET_BASE = 16
"""The maximum size of a set whose subsets a binder may enumerate."""

ANY_IN_INSTANCE = Range(-500, 500)
"""The type of `x in int` in a finite instance. It has the window and its margins: `window.py`."""


def bind(
    e: ElaborationContext,
    binders: Sequence[tree.Binder],
    scope: Scope,
    *,
    rebinds: bool = False,
    is_logical: bool = False,
) -> tuple[tuple[core.Binder, ...], Scope]:
    """Elaborate binders such as `x in S where P` in order; return them and the extended scope.

    rebinds     whether the binders replace locals of a process, which is not shadowing
    is_logical  whether they belong to a `forall` or `exists`. Nothing else may range over `int`,
                because the solver assumes that all sets, counts and sums are finite
    """
    done: list[core.Binder] = []
    for binder in binders:
        name = binder.name.name
        with e.watch() as reads:
            if is_logical and scope.site.integers and _is_int(e, binder.domain, scope):
                domain, type_ = _all_integers(e, binder.domain.span)
            else:
                domain, type_ = domain_of(e, binder.domain, scope)
        if not rebinds:
            e.reject_shadowing(name, binder.name.span, scope)
        # Where ghosts may not be read, the read has been reported already. Do not report each use
        # of the bound name as well.
        ghost = reads.ghost is not None and scope.site.ghosts
        scope = scope.bind(name, Bound(type_, binder.name.span, ghost))
        e.uses.add(binder.name.span, scope.names[name])
        where: core.Term | None = None
        lets: Lets = ()
        if binder.where is not None:
            condition = e.condition(binder.where, scope)
            where = condition.term
            lets = condition.lets
            scope = e.after(condition, scope, binder.where.span)
        done.append(core.Binder(name, domain, where, lets, type=type_, span=binder.span))
    return tuple(done), scope


def domain_of(e: ElaborationContext, domain: tree.Domain, scope: Scope) -> tuple[core.Domain, Type]:
    """Elaborate the domain that a binder ranges over; return it and its element type."""
    match domain:
        case tree.InTerm(term):
            collection = e.plain(term, scope)
            type_ = collection.type
            if not isinstance(type_, Set | Bag | Seq | Nothing):
                e.error(
                    "not-a-domain",
                    f"cannot iterate over {describe(type_)}",
                    term.span,
                    help=(
                        "after `in`, write a type, a set, a bag, a sequence, `1..len(s)` or "
                        "`subset of D`",
                    ),
                )
                type_ = NOTHING
            return core.Values(collection, span=domain.span), element_type(type_)
        case tree.InRange(low, high):
            lowest, highest = e.plain_operands(low, high, scope)
            if is_ordered_enum(lowest.type):
                highest = e.fit(highest, lowest.type, high.span)
                if isinstance(highest.type, Nothing):
                    return core.Values(highest, span=domain.span), NOTHING
                variants = variants_between(lowest, highest, domain.span)
                return core.Values(variants, span=domain.span), lowest.type
            lowest, highest = e.as_number(lowest, low.span), e.as_number(highest, high.span)
            return (
                core.Interval(lowest, highest, span=domain.span),
                _interval_type(e, lowest.type, highest.type, domain.span, may_be_wide(e, scope)),
            )
        case tree.InSubsets():
            return _subsets(e, domain, scope)
        case tree.InType(tree.BasicType("int")):
            return core.Values(reject_integers(e, domain.span), span=domain.span), NOTHING
        case tree.InType(written):
            values = universe(e, e.types.of(written, scope.module), domain.span)
            return core.Values(values, span=domain.span), element_type(values.type)
        case _:
            assert_never(domain)


def _is_int(e: ElaborationContext, domain: tree.Domain, scope: Scope) -> bool:
    match domain:
        case tree.InType(written):
            return e.types.is_int(written, scope.module)
        case tree.InTerm(tree.Upper(name)):
            named = tree.NamedType(name, optional=False, span=domain.span)
            return e.types.is_int(named, scope.module)
    return False


def _all_integers(e: ElaborationContext, span: Span) -> tuple[core.Domain, Type]:
    e.note(Reads(integers=span))
    values = core.Universe(ALL_INTEGERS, type=Set(INT), span=span)
    return core.Values(values, span=span), INT if e.inference is None else ANY_IN_INSTANCE


def reject_integers(e: ElaborationContext, span: Span, *labels: Label) -> core.Term:
    """Report an iteration over `int`, or the call of a `let` with one, where it is not allowed."""
    return e.error(
        "integers-as-domain",
        "cannot iterate over all integers",
        span,
        labels=labels,
        notes=("only `forall` and `exists` in a `lemma` can; `prove` alone reads such a line",),
        help=("use a range with two ends: `x in 0..MAX`",),
    )


def _interval_type(e: ElaborationContext, low: Type, high: Type, span: Span, wide: bool) -> Type:
    """Return the type of `x in low..high`; unless `wide`, report a range too large to enumerate."""
    if not isinstance(low, Range) or not isinstance(high, Range):
        return INT
    if e.purpose.instantiated and not wide and high.high - low.low >= LARGEST_DOMAIN:
        too_wide(e, span, f"range too large: up to {big(high.high - low.low + 1)} values")
        return NOTHING
    return Range(low.low, high.high)


def subsets_of(element: Type, span: Span) -> core.Subsets:
    """Build the domain of all sets of values of a type."""
    return core.Subsets(core.Universe(element, type=Set(element), span=span), span=span)


def _subsets(
    e: ElaborationContext, domain: tree.InSubsets, scope: Scope
) -> tuple[core.Domain, Type]:
    """Elaborate `subset of D`; return the domain and the type of one subset.

    All 2^n subsets are enumerated, so n must be small: either the element type has few values, or
    `D` is known to hold only few of them at a time.
    """
    of, element = domain_of(e, domain.of, scope)
    whole = as_set(of, element)
    values = number_of_values(element)
    if values is None or values <= LARGEST_SUBSET_BASE:
        return core.Subsets(whole, span=domain.span), Set(element)
    if (
        not e.purpose.instantiated
        and isinstance(of, core.Values)
        and not isinstance(of.term, core.Universe)
    ):
        # The capacity may be a parameter, or be inferred. Each check decides.
        return core.Subsets(whole, span=domain.span), Set(element)
    most = _most_elements(whole)
    count = values if most is None else min(values, most)
    if count > LARGEST_SUBSET_BASE:
        e.error(
            "too-many-subsets",
            f"too many subsets: the set has up to {big(count)} elements",
            domain.of.span,
            notes=(f"`subset of` supports sets of at most {LARGEST_SUBSET_BASE} elements",),
            help=(
                *_choosing_members(element),
                "choose one element at a time, or give the set a smaller capacity (`up to`)",
            ),
        )
        return core.Subsets(e.wrong(domain.span), span=domain.span), NOTHING
    # The capacity lets the native engine store these sets as short lists.
    type_ = Set(element, count)
    # If the set's own type allows more elements, copy it as `{x | x in D}`, which can be given the
    # smaller type.
    if not isinstance(whole, core.Collect) and count < most_of_type(whole.type):
        whole = _collected(core.Values(whole, span=whole.span), element)
    if isinstance(whole, core.Collect):
        whole = evolve(whole, type=type_)
    return core.Subsets(whole, span=domain.span), type_


def _most_elements(whole: core.Term) -> int | None:
    """Return an upper bound on the size of a set expression; None if it is unknown."""
    if isinstance(whole, core.Collect):
        return most_choices(whole.binders)
    sizes = size_interval(whole)
    return sizes.high if isinstance(sizes, Range) else None


def as_set(domain: core.Domain, element: Type) -> core.Term:
    """Convert a domain to an expression for the set of its values."""
    if isinstance(domain, core.Values) and isinstance(domain.term.type, Set | Nothing):
        return domain.term
    return _collected(domain, element)


def _collected(domain: core.Domain, element: Type) -> core.Term:
    """Build `{x | x in domain}`."""
    # This name cannot be written in a file, so it captures no user's name.
    binder = core.Binder("<member>", domain, type=element, span=domain.span)
    member = core.Name(binder.name, type=element, span=domain.span)
    return core.Collect(member, (binder,), type=Set(element), span=domain.span)


def quantified(e: ElaborationContext, term: tree.Quantified, scope: Scope) -> core.Term:
    """Elaborate a `forall`, `exists`, `count`, `sum` or `the` expression."""
    is_logical = term.quantifier in ("forall", "exists")
    binders, inner = bind(e, term.binders, scope, is_logical=is_logical)
    span = term.span
    match term.quantifier:
        case "forall":
            return core.Forall(binders, e.condition(term.body, inner).term, span=span)
        case "exists":
            return core.Exists(binders, e.condition(term.body, inner).term, span=span)
        case "count":
            body = e.condition(term.body, inner).term
            most = most_choices(binders)
            type_: Type = INT if most is None else Range(0, most)
            return e.within_64_bits(core.Count(binders, body, type=type_, span=span), span)
        case "sum":
            body = e.number(term.body, inner)
            if isinstance(body.type, Nothing):
                # The sum is empty, or an error has been reported already.
                return core.Sum(binders, body, type=Range(0, 0), span=span)
            type_ = intervals.times(most_choices(binders), body.type)
            return e.within_64_bits(core.Sum(binders, body, type=type_, span=span), span)
        case "the":
            body = e.condition(term.body, inner).term
            if len(binders) != 1:
                return e.error(
                    "the-with-several-names",
                    "`the` can bind only one name",
                    term.binders[1].span,
                    help=("bind one name, and use `exists` in the body for the others",),
                )
            return core.The(binders[0], body, type=binders[0].type, span=span)
        case _:
            assert_never(term.quantifier)


def most_choices(binders: Sequence[core.Binder]) -> int | None:
    """Return an upper bound on the number of bindings of the binders; None if it is unknown."""
    total = 1
    for binder in binders:
        count: int | None
        match binder.domain:
            case core.Values(term):
                interval = size_interval(term)
                count = interval.high if isinstance(interval, Range) else None
            case core.Interval():
                count = number_of_values(binder.type)
            case core.Subsets(of):
                members = number_of_values(element_type(of.type))
                if members is not None and members > LARGEST_SUBSET_BASE:
                    # `_subsets` has accepted the set because of its capacity, or leaves it open.
                    members = binder.type.bound if isinstance(binder.type, Set) else None
                count = None if members is None else 1 << members
            case _:
                assert_never(binder.domain)
        if count is None:
            return None
        total *= count
    return total


def _choosing_members(element: Type) -> list[str]:
    """Suggest a subset of senders for a subset of their messages, if a record names a sender."""
    if not isinstance(element, Union) or len(element.variants) != 1:
        return []
    suggestions = [
        f"if each `{field.type.name}` has at most one element, choose `q in subset of "
        f"{field.type.name}`, and use the elements `m` with `m.{field.name} in q`"
        for field in element.variants[0].fields
        if isinstance(field.type, Sort) and (field.type.size or 0) <= LARGEST_SUBSET_BASE
    ]
    return suggestions[:1]
