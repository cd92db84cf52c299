"""Builds conditions under which an expression has a value, and which never fail themselves.

Each condition is sufficient: where it is true, the evaluation has no runtime error. For most
expressions it is necessary too. It is false for a few that may fail, such as `the` and `fold`, and
it asks that the body of a quantifier is defined even after the element that decides it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from attrs import evolve

from modelcheck.core.analysis.possible_errors import errors_of, has_own_errors
from modelcheck.core.model import terms as core
from modelcheck.core.model.subtypes import covers
from modelcheck.core.model.terms import Binder, Term
from modelcheck.core.model.types import BOOL, INT, Bag, Map, Option, Range, Seq, Set, Type, Union
from modelcheck.core.model.visit import children
from modelcheck.support.identity_cache import cached_by_identity

TRUE = core.Truth(True)
FALSE = core.Truth(False)


def all_of(*conditions: Term) -> Term:
    """Build a conjunction without constants. The conditions before a `FALSE` must not fail."""
    if FALSE in conditions:
        return FALSE
    kept = tuple(condition for condition in conditions if condition != TRUE)
    return core.And(kept) if len(kept) > 1 else next(iter(kept), TRUE)


def choose(condition: Term, then: Term, otherwise: Term) -> Term:
    """Build an `if` of two conditions, unless they are the same. `condition` must not fail."""
    return then if then == otherwise else core.If(condition, then, otherwise, type=BOOL)


def with_name(name: str, value: Term, body: Term) -> Term:
    """Build the condition that a value is defined, and that `body` holds with the name for it."""
    bound = body if isinstance(body, core.Truth) else core.Let(name, value, body, type=BOOL)
    return all_of(is_defined(value), bound)


def for_every_choice(binders: Sequence[Binder], body: Term) -> Term:
    """Build the condition that the choices are defined, and that `body` holds for each."""
    for binder in reversed(binders):
        for name, value in reversed(binder.lets):
            body = with_name(name, value, body)
        if binder.where is not None:
            body = all_of(is_defined(binder.where), choose(binder.where, body, TRUE))
        if body != TRUE:
            body = core.Forall((evolve(binder, where=None, lets=()),), body)
        body = all_of(is_defined(binder.domain), body)
    return body


def are_arguments(parameters: Sequence[tuple[str, Type]], arguments: Sequence[Term]) -> Term:
    """Build the condition that the arguments of a call are defined, and fit the parameters."""
    pairs = zip(parameters, arguments, strict=True)
    return all_of(*(_is_value_of(type_, argument) for (_, type_), argument in pairs))


def call_of(function: core.Function, arguments: tuple[Term, ...]) -> Term:
    """Build the call of a Boolean function, unless it is constant. The arguments must not fail."""
    is_constant = isinstance(function.body, core.Truth)
    return function.body if is_constant else core.Call(function, arguments, type=BOOL)


def is_defined(part: object) -> Term:
    """Build the condition that an expression, a domain or a tuple of them has a value."""
    if not errors_of(part):
        return TRUE
    if not isinstance(part, Term) or isinstance(part, core.Strict):
        own = _is_applicable(part) if has_own_errors(part) else TRUE
        return all_of(*map(is_defined, children(part)), own)
    match part:
        case core.And(operands):
            return is_defined(core.If(operands[0], core.And(operands[1:]), FALSE))
        case core.Or(operands):
            return is_defined(core.If(operands[0], TRUE, core.Or(operands[1:])))
        case core.Implies(left, right):
            return is_defined(core.If(left, right, TRUE))
        case core.If(condition, then, otherwise):
            branch = choose(condition, is_defined(then), is_defined(otherwise))
            return all_of(is_defined(condition), branch)
        case core.Let(name, value, body):
            return with_name(name, value, is_defined(body))
        case (
            core.Forall(binders, body)
            | core.Exists(binders, body)
            | core.Count(binders, body)
            | core.Sum(binders, body)
            | core.Collect(body, binders)
        ):
            return for_every_choice(binders, is_defined(body))
        case core.MapOf(name, body, type=Map(key)):
            keys = core.Values(core.Universe(key, type=Set(key)))
            return for_every_choice([Binder(name, keys, type=key)], is_defined(body))
        case core.Call(function, arguments):
            has_result = call_of(_has_result(function), arguments)
            return all_of(are_arguments(function.parameters, arguments), has_result)
        case core.The() | core.Fold() | core.MapOf():
            return FALSE
        case _:
            assert_never(part)


@cached_by_identity
def _has_result(function: core.Function) -> core.Function:
    body = _is_value_of(function.result, function.body)
    return core.Function(f"<{function.name} is defined>", function.parameters, BOOL, body)


def _is_applicable(node: object) -> Term:
    """Build the condition that an operation which may fail accepts the values of its operands."""
    match node:
        case core.Item(option):
            return core.IsPresent(option)
        case core.End(_, whole) | core.Rest(whole) | core.Extreme(_, whole):
            return core.Not(core.IsEmpty(whole))
        case core.At(sequence, index):
            return _is_between(core.literal(1), index, _size(sequence))
        case core.Arithmetic(_, _, divisor):
            return core.Compare(">", (divisor,), (core.literal(0),))
        case core.Get(subject):
            numbers = (number for number, place in enumerate(node.places) if place is not None)
            return core.Or(tuple(core.IsVariant(subject, number) for number in numbers))
        case core.Read(variable, index) if index is not None and variable.owner.key is not None:
            return _fits(variable.owner.key, index)
        case core.Lookup(table, key) if isinstance(table.type, Map):
            return _fits(table.type.key, key)
        case core.Make(variant, arguments, type=Union(_, variants)):
            pairs = zip(variants[variant].fields, arguments, strict=True)
            return all_of(*(_fits(field.type, argument) for field, argument in pairs))
        case core.Replace(_, replaced, type=Union(_, (record,))):
            types = {field.name: field.type for field in record.fields}
            return all_of(*(_fits(types[name], value) for name, value in replaced))
        case _:
            return FALSE


def _is_value_of(type_: Type, term: Term) -> Term:
    return all_of(is_defined(term), _fits(type_, term))


def _fits(type_: Type, term: Term) -> Term:
    """Build the condition that the value of a defined expression is within the type's bounds."""
    if covers(type_, term.type):
        return TRUE
    match type_, term.type:
        case Range(low, high), _:
            return _is_between(core.literal(low), term, core.literal(high))
        case Option(wanted), Option(item):
            return choose(core.IsPresent(term), _fits(wanted, core.Item(term, type=item)), TRUE)
        case (
            Set(wanted, most) | Bag(wanted, most) | Seq(wanted, most),
            Set(element) | Bag(element) | Seq(element),
        ):
            name = core.Name(f"<element of {type_}>", type=element)
            binder = Binder(name.name, core.Values(term), type=element)
            each_fits = _fits(wanted, name)
            return all_of(
                TRUE if most is None else core.Compare("<=", (_size(term),), (core.literal(most),)),
                TRUE if each_fits == TRUE else core.Forall((binder,), each_fits),
            )
        case _:
            return FALSE


def _size(collection: Term) -> Term:
    return core.Size(collection, type=INT)


def _is_between(low: Term, number: Term, high: Term) -> Term:
    return core.And((core.Compare("<=", (low,), (number,)), core.Compare("<=", (number,), (high,))))
