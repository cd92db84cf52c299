"""Over-approximates, from types alone, the runtime errors an expression or update can raise.

range       a number does not fit its type
capacity    a collection has more elements than its type allows
undefined   an expression has no value, such as `first([])`
two-writes  two writes of one step conflict

For example, passing a `0..4` for a parameter of type `0..3` may raise `range`, whether or not the
value 4 is reachable.
"""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any, TypeAlias, assert_never

from modelcheck.core.analysis.members import is_unordered, member_loops, sorts_in, types_in
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import (
    ERROR_KINDS,
    Action,
    ErrorKind,
    Model,
    Obligation,
    Refinement,
)
from modelcheck.core.model.statements import (
    AbandonOperation,
    Assign,
    AtField,
    AtKey,
    CallOperation,
    Change,
    Effect,
    Invoke,
    Lose,
    Place,
    ReturnOperation,
)
from modelcheck.core.model.subtypes import covers, has_capacity
from modelcheck.core.model.types import INT, Bag, Int, Map, Range, Seq, Set, Type, Union
from modelcheck.core.model.variables import Owner
from modelcheck.core.model.visit import walk
from modelcheck.support.identity_cache import cached_by_identity

_Total: TypeAlias = (
    core.Name | core.Number | core.Truth | core.Absent | core.Parameter | core.Universe | core.Next
    | core.Not | core.And | core.Or | core.Implies | core.If | core.Let | core.Equal | core.Compare
    | core.ExtremeOfTwo | core.Present | core.IsPresent | core.IsVariant | core.SetOf | core.BagOf
    | core.AsBag | core.SeqOf | core.MapOf | core.In | core.Subset | core.Combine | core.Size
    | core.IsEmpty | core.Majority | core.Slice | core.Concat | core.Multiplicity | core.Forall
    | core.Exists | core.Count | core.Sum | core.Collect
)  # fmt: skip
"""The expressions that raise no runtime error unless an operand does."""

_Partial: TypeAlias = (
    core.Item | core.Replace | core.At | core.End | core.Rest | core.Extreme | core.The
    | core.OperationResult
)  # fmt: skip
"""The expressions that may be undefined, whatever the types of their operands are."""

_OrderFree: TypeAlias = core.Strict | core.ShortCircuit | core.Let | core.Call | core.Fold
"""The expressions that do not iterate over a sort. The domain of a `fold` has its own order."""


def errors_of(part: object) -> set[ErrorKind]:
    """Return the kinds of runtime error that evaluating the expressions in a node may raise.

    The node is an expression, a binder or a statement. Errors of storing a value are not included.
    """
    kinds: set[ErrorKind] = set()
    for node in walk(part, called=False):
        kinds.update(_own_errors(node))
        if isinstance(node, core.Call):
            kinds |= _errors_of_called(node.function)
        elif isinstance(node, Invoke):
            kinds |= _errors_of_called(node.effect)
    return kinds


@cached_by_identity
def _errors_of_called(called: core.Function | Effect) -> frozenset[ErrorKind]:
    return frozenset(errors_of(called))


def may_fail(write: Assign | Change) -> bool:
    """Return true if an update may raise a runtime error, ignoring conflicting writes."""
    return bool(errors_of(write) or _write_errors(write)) or may_be_missing(write.place)


def errors_that_hide_each_other(model: Model) -> set[ErrorKind]:
    """Return the error kinds that may mask one another, depending on the order of sort members.

    Only the first of several errors is reported. Whether there is any error never depends on the
    order.
    """
    parts = model.init, model.actions, model.properties, model.stops, model.constraint
    competing = (kinds for node in walk(parts) for kinds in _competing_errors(node))
    return {kind for kinds in competing if len(kinds) > 1 for kind in kinds}


def _competing_errors(node: Any) -> Iterator[set[ErrorKind]]:
    """Yield the sets of error kinds that a node may raise while it iterates over sort members."""
    if _iterates_over_members(node):
        yield errors_of(node)
        if any(may_be_missing(write.place) for write in _writes(node)):
            yield {"undefined", "two-writes"}
    # Places are checked in the order of their first writes.
    if isinstance(node, Action):
        looped = {write.place.variable for loop in member_loops(node) for write in _writes(loop)}
        writes = (write for write in _writes(node) if write.place.variable in looped)
        yield {kind for write in writes for kind in _write_errors(write)}
    if isinstance(node, Refinement):
        yield from (errors_of(term) for member, term in node.mapping if member)
    targets = [target for target, source in _conversions(node) if _misfits(target, source)]
    if isinstance(node, Assign | Change) and _write_errors(node):
        targets.append(node.place.type)
    for type_ in (type_ for target in targets for type_ in types_in(target)):
        match type_:
            case Set(inner) | Bag(inner) | Map(_, inner) if sorts_in(type_):
                yield _misfits(inner, None)


def _iterates_over_members(node: object) -> bool:
    """Return true if a node visits the members of a sort in the order of their numbers.

    That order may decide which error comes first. Symmetry reduction is unsound for an expression
    whose value depends on it.
    """
    if not isinstance(node, core.Term):
        binders = () if isinstance(node, Action | Obligation) else getattr(node, "binders", ())
        return any(map(is_unordered, binders))
    if isinstance(node, core.Comprehension):
        return any(map(is_unordered, node.binders))
    if isinstance(node, core.The):
        return is_unordered(node.binder)
    if isinstance(node, core.MapOf):
        return bool(sorts_in(node.type))
    if isinstance(node, _OrderFree):
        return False
    assert_never(node)


def _writes(part: object) -> Iterator[Assign | Change]:
    return (node for node in walk(part, terms=False) if isinstance(node, Assign | Change))


def has_own_errors(node: object) -> bool:
    """Return true if a node may raise a runtime error although its operands raise none."""
    return any(_own_errors(node))


def _own_errors(node: Any) -> Iterator[ErrorKind]:
    if _may_be_undefined(node):
        yield "undefined"
    if isinstance(node, CallOperation | ReturnOperation | AbandonOperation):
        yield from ERROR_KINDS
    for target, source in _conversions(node):
        yield from _misfits(target, source)


def _may_be_undefined(node: object) -> bool:
    if isinstance(node, Place | Lose):
        return _may_lack_member(node.owner if isinstance(node, Lose) else node.variable.owner, node)
    if not isinstance(node, core.Term) or isinstance(node, _Total):
        return False
    if isinstance(node, _Partial):
        return True
    match node:
        case core.Read(variable):
            return _may_lack_member(variable.owner, node)
        case core.Get():
            return None in node.places
        case core.Lookup(map_, key):
            return not isinstance(map_.type, Map) or key.type != map_.type.key
        case core.Arithmetic(operator, _, right):
            return operator in ("div", "mod") and not core.is_positive(right)
        case core.Make() | core.Call() | core.Fold():  # `_conversions` has their errors
            return False
        case _:
            assert_never(node)


def _may_lack_member(owner: Owner, access: core.Read | Place | Lose) -> bool:
    return access.index is not None and access.index.type != owner.key


def may_be_missing(place: Place) -> bool:
    """Return true if a key, position or field on the path to a written place may not exist."""
    type_ = place.variable.type
    for step in place.path:
        match type_, step:
            case Map(key, value), AtKey(index) if covers(key, index.type):
                type_ = value
            case Union(_, (_,)), AtField():
                type_ = step.type
            case _:
                return True
    return False


def _conversions(node: Any) -> Iterator[tuple[Type, Type | None]]:
    """Yield (required type, actual type or None) for each value that the node converts."""
    match node:
        case core.Make(variant, arguments, type=Union(_, variants)):
            wanted = (field.type for field in variants[variant].fields)
            yield from zip(wanted, (argument.type for argument in arguments), strict=True)
        case core.Call(called, arguments) | Invoke(called, arguments):
            wanted = (type_ for _, type_ in called.parameters)
            yield from zip(wanted, (argument.type for argument in arguments), strict=True)
        case core.Function(_, _, result, body):
            yield result, body.type
        case core.Fold(_, initial, _, body):
            yield node.type, initial.type
            yield node.type, body.type
        case core.Replace():
            yield node.type, None


def _write_errors(write: Assign | Change) -> set[ErrorKind]:
    """Return the error kinds that arise if the written value does not fit its place."""
    target = write.place.type
    source = write.value.type
    # The type of a field depends on the variant.
    if any(isinstance(step, AtField) for step in write.place.path):
        return _misfits(write.place.variable.type, None)
    if isinstance(write, Assign):
        return _misfits(target, source)
    if not isinstance(target, Set | Bag | Seq):
        return {"range"}
    added = source if isinstance(target, Seq) else getattr(source, "element", None)
    kinds = _misfits(target.element, added)
    return kinds | {"capacity"} if _is_bounded(target) else kinds


def _misfits(target: Type, source: Type | None) -> set[ErrorKind]:
    """Return the errors of storing a `source` as a `target`; None stands for any source type."""
    if source is not None and covers(target, source):
        return set()
    return {
        "range" if isinstance(type_, Range | Int) else "capacity"
        for type_ in types_in(target)
        if _is_bounded(type_)
    }


def _is_bounded(type_: Type) -> bool:
    """Return true if a number or collection type has a bound, even one that a proof leaves open."""
    return type_ != INT if isinstance(type_, Range | Int) else has_capacity(type_)
