"""Type-checks arithmetic, comparisons and the other binary operators."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Literal, assert_never

from attrs import evolve

from modelcheck.core.model import terms as core
from modelcheck.core.model.subtypes import agree, join
from modelcheck.core.model.types import Bag, Nothing, Option, Range, Seq, Set, Sort, Union
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.containers import combine, is_sequence, mixed
from modelcheck.language.resolve.expressions.context import ElaborationContext, bare
from modelcheck.language.resolve.expressions.equated import match_meant
from modelcheck.language.resolve.expressions.fresh import reject_inspection
from modelcheck.language.resolve.symbols import intervals
from modelcheck.language.resolve.symbols.intervals import is_number
from modelcheck.language.resolve.symbols.names import BoundType
from modelcheck.language.resolve.symbols.ordered_enums import is_ordered_enum, position_of
from modelcheck.language.resolve.symbols.scope import Scope
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Span


def negative(
    e: ElaborationContext, term: tree.Negative, operand: tree.Term, scope: Scope
) -> core.Term:
    """Elaborate a unary minus, folding it if the operand is a literal number."""
    literal = bare(operand)
    if isinstance(literal, tree.IntLiteral):
        # Negate the literal directly: -2^63 fits into 64 bits, but 2^63 does not.
        value = -literal.value
        return core.Number(value, type=Range(value, value), span=term.span)
    inner = e.number(operand, scope)
    if isinstance(inner.type, Nothing):
        return inner
    zero = core.Number(0, type=Range(0, 0), span=term.span)
    type_ = intervals.arithmetic("-", zero.type, inner.type)
    if isinstance(inner, core.Number):
        return e.within_64_bits(core.Number(-inner.value, type=type_, span=term.span), term.span)
    return e.within_64_bits(
        core.Arithmetic("-", zero, inner, type=type_, span=term.span), term.span
    )


def binary(e: ElaborationContext, term: tree.Binary, scope: Scope) -> core.Term:
    """Elaborate a binary operator: arithmetic, sequence concatenation or a set operation."""
    operator = term.operator
    match operator:
        case "+" | "-" | "*" | "div" | "mod":
            return _arithmetic(e, operator, term, scope)
        case "++":
            left, right = e.plain_operands(term.left, term.right, scope)
            what = "cannot be concatenated with `++`"
            if not is_sequence(e, left, term.left.span, what):
                return e.wrong(term.span)
            if not is_sequence(e, right, term.right.span, what):
                return e.wrong(term.span)
            joined = join(left.type, right.type)
            if not isinstance(joined, Seq):
                return mixed(e, left.type, right.type, term, operator)
            assert isinstance(left.type, Seq) and isinstance(right.type, Seq)
            a = left.type.bound
            b = right.type.bound
            bound = None if a is None or b is None else a + b
            type_ = Seq(joined.element, bound)
            return core.Concat(left, right, type=type_, span=term.span)
        case "union" | "minus" | "intersect":
            return combine(e, operator, term, scope)
        case _:
            assert_never(operator)


def _arithmetic(
    e: ElaborationContext,
    operator: Literal["+", "-", "*", "div", "mod"],
    term: tree.Binary,
    scope: Scope,
) -> core.Term:
    # Elaborate both sides first, then report only the first operand of a wrong type.
    left = e.plain(term.left, scope)
    divides = operator in ("div", "mod")
    right = _constant(e, term.right, scope) if divides else e.plain(term.right, scope)
    if not _is_operand(e, left, term.left.span, operator, scope):
        return e.wrong(term.span)
    if not _is_operand(e, right, term.right.span, operator, scope):
        return e.wrong(term.span)
    if isinstance(left.type, Nothing) or isinstance(right.type, Nothing):
        return e.wrong(term.span)
    if divides:
        right = _divisor(e, right, term.right.span)
        if isinstance(right.type, Nothing):
            return e.wrong(term.span)
    type_ = intervals.arithmetic(operator, left.type, right.type)
    return e.within_64_bits(
        core.Arithmetic(operator, left, right, type=type_, span=term.span), term.span
    )


def _is_operand(
    e: ElaborationContext, term: core.Term, span: Span, operator: str, scope: Scope
) -> bool:
    """Return true if an expression is a valid arithmetic operand; otherwise report an error."""
    type_ = term.type
    if is_number(type_) or isinstance(type_, Nothing):
        return True
    headline = f"cannot apply `{operator}` to {describe(type_)}"
    if isinstance(type_, Sort):
        e.error(
            "arithmetic-on-sort",
            f"cannot apply `{operator}` to a member of the sort `{type_.name}`",
            span,
            notes=("members of a sort are interchangeable identifiers, not numbers",),
            help=(
                "pass the template or object a function that returns the number: `rank(x: T): int`"
                if isinstance(scope.module.find_upper(type_.name), BoundType)
                else "if the protocol needs numeric ids, declare a range instead: `type "
                f"{type_.name} = 0..N - 1`",
            ),
        )
    elif isinstance(type_, Set | Bag | Seq) and operator in "+-":
        words = {
            "+": {Set: "`union`", Bag: "`+=` in an update", Seq: "`++`"},
            "-": {Set: "`minus`", Bag: "`-=` in an update", Seq: "`rest(s)` or `prefix(s, k)`"},
        }
        help_ = f"use {words[operator][type(type_)]}"
        e.error("arithmetic-on-collection", headline, span, help=(help_,))
    else:
        help_ = "to count, write `if ... then 1 else 0`, or `count x in S: ...`"
        e.error("arithmetic-on-non-number", headline, span, help=(help_,))
    return False


def _constant(e: ElaborationContext, term: tree.Term, scope: Scope) -> core.Term:
    """Elaborate the divisor of `div` or `mod`, which may read no state and no bound name."""
    names = (node for node in tree.nodes(term) if isinstance(node, tree.Name))
    for name in names:
        if name.name in scope.names:
            label = Label(scope.names[name.name].span, "first bound here")
            return _not_constant(e, name.span, f"the local name `{name.name}`", (label,))
    with e.watch() as reads:
        elaborated = e.term(term, Scope(scope.module, evolve(scope.site, ghosts=True)))
    if reads.state is not None and scope.site.state:
        return _not_constant(e, reads.state, "the state")
    return elaborated


def _not_constant(
    e: ElaborationContext, at: Span, what: str, labels: Sequence[Label] = ()
) -> core.Term:
    return e.error(
        "divisor-not-constant",
        f"the divisor must be a constant, but it reads {what}",
        at,
        labels=labels,
        notes=(
            "`div` and `mod` need a positive constant or parameter, which rules out division by "
            "zero",
        ),
        help=(
            "search for the quotient instead: `the q in 0..MAX: q * d <= x and x < (q + 1) * d`",
        ),
    )


def _divisor(e: ElaborationContext, term: core.Term, span: Span) -> core.Term:
    """Report a divisor that is not positive, and give a known one an exact type.

    If a proof leaves its value open, `divisor >= 1` becomes a condition on the sizes.
    """
    value = intervals.constant(term.type)
    if value is None and e.purpose.instantiated:
        value = e.constant_value(term)
    if value is not None and value <= 0:
        return e.error(
            "divisor-not-positive",
            f"the divisor must be positive, but is {value}",
            span,
            help=("divide by a positive constant or parameter",),
        )
    if value is not None and intervals.constant(term.type) is None:
        return core.Number(value, type=Range(value, value), span=span)
    if value is None and e.general:
        e.types.require_divisor(term, span)
    return term


def compare(e: ElaborationContext, term: tree.Compare, scope: Scope) -> core.Term:
    """Elaborate an equality or an order comparison of two values or two tuples.

    `(a, b) == (c, d)` becomes `a == c and b == d`. An order becomes one lexicographic comparison of
    numbers: for records with the fields `round` and `id`, `p < q` is
    `(p.round, p.id) < (q.round, q.id)`.
    """
    lefts = components(term.left)
    rights = components(term.right)
    operator = term.operator
    span = term.span
    if len(lefts) != len(rights):
        return e.error(
            "tuple-lengths",
            "a tuple can only be compared with a tuple of the same length",
            span,
            help=("give both sides the same number of elements: `(a, b) >= (c, d)`",),
        )
    if operator == "==" or operator == "!=":
        if match_meant(e, term, scope):
            return e.wrong(span)
        equals: list[core.Term] = []
        for a, b in zip(lefts, rights, strict=True):
            pair = e.alike(a, b, scope)
            if pair is None:
                return e.wrong(span)
            equals.append(core.Equal(*pair, span=a.span if len(lefts) > 1 else span))
        whole = core.And(tuple(equals), span=span) if len(equals) > 1 else equals[0]
        return core.Not(whole, span=span) if operator == "!=" else whole
    firsts: list[tuple[core.Term, ...]] = []
    seconds: list[tuple[core.Term, ...]] = []
    for a, b in zip(lefts, rights, strict=True):
        first, second = e.plain_operands(a, b, scope)
        if not _have_one_order(first, second) and not (
            is_ordered(e, first, a.span, operator) and is_ordered(e, second, b.span, operator)
        ):
            return e.wrong(span)
        firsts.append(numbers_of(first))
        seconds.append(numbers_of(second))
    if not all(firsts + seconds):  # a component has the type `Nothing`
        return e.wrong(span)
    return core.Compare(operator, sum(firsts, ()), sum(seconds, ()), span=span)


def _have_one_order(first: core.Term, second: core.Term) -> bool:
    """Return true if two expressions are records or enums of the same type, which is ordered."""
    if not isinstance(first.type, Union) or not agree(first.type, second.type):
        return False
    return bool(numbers_of(first) and numbers_of(second))


def numbers_of(term: core.Term) -> tuple[core.Term, ...]:
    """Return the numbers by which a value is ordered lexicographically; () if it has no order.

    These are the value itself for a number, its position for an ordered enum, and the fields,
    recursively, for a record.
    """
    if is_ordered_enum(term.type):
        return (position_of(term),)
    match term.type:
        case Union(_, (variant,)) as record if not record.is_fresh:
            fields = (core.Get(term, f.name, type=f.type, span=term.span) for f in variant.fields)
            parts = list(map(numbers_of, fields))
            return sum(parts, ()) if all(parts) else ()
    return (term,) if is_number(term.type) else ()


def is_ordered(e: ElaborationContext, term: core.Term, span: Span, operator: str) -> bool:
    """Return true if an expression is a number, so that `<` applies; otherwise report an error."""
    type_ = term.type
    if is_number(type_) or isinstance(type_, Nothing):
        return True
    if reject_inspection(e.collector, type_, span):
        return False
    headline = f"cannot apply `{operator}` to {describe(type_)}"
    if isinstance(type_, Sort):
        e.error(
            "order-on-sort",
            f"cannot apply `{operator}` to members of the sort `{type_.name}`",
            span,
            notes=(
                "members of a sort are interchangeable and have no order; only `==` and `!=` "
                "compare them",
            ),
            help=("if the order matters, declare a range instead of a sort",),
        )
    elif isinstance(type_, Set):
        help_ = "use `s subset t` to compare sets, or compare their `size`"
        e.error("order-on-sets", headline, span, help=(help_,))
    elif isinstance(type_, Option):
        help_ = "unwrap the value first with `v is some(x)`, and compare `x`"
        e.error("order-on-option", headline, span, help=(help_,))
    else:
        help_ = "only numbers, ordered enums, and tuples or records of these, are ordered"
        if is_ordered_enum(type_):
            help_ = f"compare it with another value of {describe(type_)}"
        elif isinstance(type_, Union) and type_.is_enum and len(type_.variants) > 1:
            variants = " < ".join(variant.name for variant in type_.variants)
            help_ = f"to order the enum, declare it with `<`: `type {type_.name} = {variants}`"
        e.error("not-ordered", headline, span, help=(help_,))
    return False


def components(term: tree.Term) -> tuple[tree.Term, ...]:
    """Return the elements of a tuple; any other expression is its own only component."""
    inner = bare(term)
    return inner.items if isinstance(inner, tree.TupleTerm) else (term,)
