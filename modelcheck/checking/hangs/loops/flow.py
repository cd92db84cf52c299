"""Groups the numbers of a model into classes: those that are copied to or compared with each other.

A *slot* names where numbers are stored: a variable's position, or (record, field). Collections and
options are transparent. `("len", slot)` is the length of the sequences in a slot, and `key_slot`
has the keys of the maps and groups with one range of keys.
"""

from __future__ import annotations

from collections.abc import Collection, Hashable, Iterable, Sequence
from math import lcm
from typing import NamedTuple, TypeAlias, assert_never

from modelcheck.core.model import statements as st
from modelcheck.core.model import terms as t
from modelcheck.core.model.model import Liveness, Model
from modelcheck.core.model.types import Map, Range, Seq, Type, Union
from modelcheck.core.model.values import cardinality
from modelcheck.core.model.visit import children, dependence, names_read
from modelcheck.support.source import Span

Slot: TypeAlias = Hashable
_Names: TypeAlias = dict[str, Slot]

_Unclassed: TypeAlias = (
    t.Truth | t.Absent | t.Parameter | t.Next | t.OperationResult | t.IsPresent | t.IsVariant
    | t.IsEmpty | t.Majority | t.Not | t.And | t.Or | t.Implies | t.Number | t.Size | t.Arithmetic
    | t.Get | t.Make | t.Replace | t.Lookup
)  # fmt: skip
"""The expressions that pass on no number of an operand, unless `Flow` has a case for their form."""


class Constant(NamedTuple):
    """A number that the design compares with a class or stores in it.

    source  the expression that gives it; the keys of a map; None for an initial value that is
            never assigned again
    """

    slot: Slot
    value: int
    source: t.Term | Range | None


def key_slot(keys: Range) -> Slot:
    """Return the slot of the keys of a map or an `each` group."""
    return "key", keys, keys.declared and keys.declared.name


class Flow:
    """The classes of numbers in a model's actions and in one liveness property (union-find).

    domains  each `t in Term`, and each `t in 0..2` by its upper end, with the slot of its numbers
    sizes    each `size(Node)` outside of limits, with its slot
    keys     the ranges that are the keys of a map or a group, with their slots
    computed  the places of the expressions that may stand for a constant, as `3 * k` stands for 6,
              with their slots; None for an offset, which is not of the class that it is added to
    outgrown  ranges of keys that count as limited, since a run without limits leaves them
    """

    def __init__(self, model: Model, liveness: Liveness, outgrown: Collection[Range] = ()) -> None:
        self.outgrown = outgrown
        self._parent: dict[Slot, Slot] = {}
        self._constants: list[Constant] = []
        self._moduli: list[tuple[Slot, int]] = []
        self._lengths: list[Slot] = []
        self._limited = list(map(key_slot, outgrown))
        self._tested: list[Slot] = []
        self._operands: list[tuple[t.Term, Slot]] = []
        self._called: set[int] = set()
        self._is_in_limit = False
        self.domains: list[tuple[t.Term, Slot]] = []
        self.sizes: list[tuple[t.Size, Slot]] = []
        self.keys: dict[Slot, Range] = {}
        self.computed: dict[Span, Slot] = {}
        for variable, first in zip(model.variables, model.initial, strict=True):
            known = len(self._constants)
            self._join(variable.position, self._of(first.value or first.choice, {}))
            if not variable.volatile:
                self._constants[known:] = [c._replace(source=None) for c in self._constants[known:]]
        for action in model.actions:
            self._block(action.body, self._bind(action.binders, {}))
        for line in liveness.obligations:
            names = self._bind(line.binders, {})
            self._of(line.goal, names)
            self._of(line.premise, names)
            for condition in line.on_loop:
                self._of(condition.goal, self._bind(condition.binders, names))
        for slot in self._lengths:  # a copy of a sequence has its length
            self._join(("len", slot), ("len", self.find(slot)))
        for term, slot in self._operands:
            if term.span and (dependence(term) is None or not self.is_limited(slot)):
                self.computed.setdefault(term.span, None)

    def find(self, slot: Slot) -> Slot:
        """Return the slot that represents a class."""
        while slot in self._parent:
            slot = self._parent[slot]
        return slot

    def length_of(self, slot: Slot) -> Slot:
        """Return the class of the lengths of the sequences in a slot."""
        return self.find(("len", self.find(slot)))

    def constants(self, root: Slot) -> list[Constant]:
        """List the constants of a class."""
        return [constant for constant in self._constants if self.find(constant.slot) == root]

    @property
    def all_constants(self) -> Sequence[Constant]:
        """The constants of all classes."""
        return self._constants

    def stride(self, root: Slot) -> int:
        """Return the least shift of a class that changes no `mod`."""
        return lcm(*(value for slot, value in self._moduli if self.find(slot) == root))

    def is_limited(self, slot: Slot) -> bool:
        """Return true if a `limit` compares the numbers of a slot's class."""
        return any(self.find(limited) == self.find(slot) for limited in self._limited)

    def is_tested(self, slot: Slot) -> bool:
        """Return true if anything but a `limit` compares the numbers of a slot's class."""
        return any(self.find(tested) == self.find(slot) for tested in self._tested)

    def _compared(self, *slots: Slot) -> None:
        (self._limited if self._is_in_limit else self._tested).extend(slots)

    def _join(self, *slots: Slot) -> Slot:
        first, *others = [slot for slot in slots if slot is not None] or [None]
        for other in others:
            if self.find(other) != self.find(first):
                self._parent[self.find(other)] = self.find(first)
        return first

    def _constant(self, value: int, source: t.Term) -> Slot:
        slot = object()
        if not self._is_in_limit:
            self._constants.append(Constant(slot, value, source))
        return slot

    def _computed(self, term: t.Term) -> Slot:
        if term.span is None or self._is_in_limit:
            return None
        if self.computed.get(term.span) is None:
            self.computed[term.span] = object()
        return self.computed[term.span]

    def _operand(self, term: t.Term, names: _Names) -> Slot:
        """Return the slot of a term of a sum, and note that it may be an offset."""
        slot = self._of(term, names)
        if not (self._is_in_limit or isinstance(term, t.Number)):
            self._operands.append((term, slot))
        return slot

    def _key(self, keys: Type | None, used: Slot) -> None:
        if isinstance(keys, Range):
            if (slot := key_slot(keys)) not in self.keys:
                self.keys[slot] = keys
                self._constants.append(Constant(slot, keys.high, keys))
            self._join(slot, used)

    def _length(self, slot: Slot) -> Slot:
        if slot is None:
            return None
        self._lengths.append(slot)
        return "len", slot

    def _bind(self, binders: Iterable[t.Binder], names: _Names) -> _Names:
        names = dict(names)
        for binder in binders:
            names[binder.name] = self._of(binder.domain, names)
            for name, value in binder.lets:
                names[name] = self._of(value, names)
            self._of(binder.where, names)
        return names

    def _call(self, called: t.Function | st.Effect, given: Sequence[t.Term], names: _Names) -> Slot:
        # A function is visited once for the design, and once for the limits.
        key = id(called) + self._is_in_limit
        inner: _Names = {name: (key, name) for name, _ in called.parameters}
        for slot, argument in zip(inner.values(), given, strict=True):
            self._join(slot, self._of(argument, names))
        if key not in self._called:
            self._called.add(key)
            if isinstance(called, t.Function):
                self._join((key, ""), self._of(called.body, inner))
            else:
                self._block(called.body, inner)
        return key, ""

    def _block(self, block: Iterable[st.Statement], names: _Names) -> None:
        names = dict(names)
        for line in block:
            match line:
                case st.Guard(condition, limit):
                    self._is_in_limit = bool(limit)
                    self._of(condition, names)
                    self._is_in_limit = False
                case st.Bind(name, value):
                    names[name] = self._of(value, names)
                case st.Change(place, _, value) if isinstance(place.type, Range):
                    self._operand(value, names)  # a difference is not of the class of the sum
                case st.Assign(place, value) | st.Change(place, _, value):
                    self._join(self._place(place, names), self._of(value, names))
                case st.Choice(condition, then, otherwise):
                    self._of(condition, names)
                    self._block(then, names)
                    self._block(otherwise, names)
                case st.Repeat(binders, body):
                    self._block(body, self._bind(binders, names))
                case st.Invoke(effect, arguments):
                    self._call(effect, arguments, names)

    def _place(self, place: st.Place, names: _Names) -> Slot:
        slot: Slot = place.variable.position
        type_: Type = place.variable.type
        self._key(place.variable.owner.key, self._of(place.index, names))
        for step in place.path:
            if isinstance(step, st.AtField):
                assert isinstance(type_, Union)
                slot, type_ = (type_.name, step.name), step.type
            else:
                assert isinstance(type_, Map | Seq)
                self._key(type_.key if isinstance(type_, Map) else None, self._of(step.key, names))
                type_ = type_.value if isinstance(type_, Map) else type_.element
        return slot

    def _of(self, term: t.Term | t.Domain | None, names: _Names) -> Slot:
        """Return the slot of the numbers that are directly in a value; None if it has none."""

        def joined(*parts: t.Term | None) -> Slot:
            return self._join(*(self._of(part, names) for part in parts))

        match term:
            case t.Number(value) if isinstance(term.type, Range):
                return self._constant(value, term)
            case t.Size(t.Universe(of)):
                slot = self._constant(cardinality(of), term)
                self.sizes += [] if self._is_in_limit else [(term, slot)]
                return slot
            case t.Universe(of):
                slot = self._constant(of.high, term) if isinstance(of, Range) else None
                variants = of.variants if isinstance(of, Union) else ()
                fields = [(getattr(of, "name", ""), f.name) for v in variants for f in v.fields]
                self.domains += [(term, inner) for inner in (slot, *fields) if inner is not None]
                return slot
            case t.Interval(low, high):
                slot = joined(low, high)
                self.domains += [(high, slot)] if _is_constant(high) else []
                return slot
            case t.Name(name):
                return names.get(name)
            case t.Read(variable, index):
                self._key(variable.owner.key, joined(index))
                return variable.position
            case t.Get(t.Typed(type=Union(record)) as subject, field):
                joined(subject)
                return record, field
            case t.Make(variant, arguments, type=Union(record, variants)):
                for made, argument in zip(variants[variant].fields, arguments, strict=True):
                    self._join((record, made.name), joined(argument))
            case t.Replace(subject, replaced, type=Union(record)):
                joined(subject)
                for name, argument in replaced:
                    self._join((record, name), joined(argument))
            case t.Arithmetic("mod", left, t.Number(value)) if value > 0:
                self._moduli.append((joined(left), value))
            case t.Arithmetic("+" | "-", part, t.Number()) | t.Arithmetic("+", t.Number(), part):
                return joined(part)
            case t.Arithmetic("-", left, right):
                self._join(self._operand(left, names), self._operand(right, names))
            case t.Arithmetic("+", left, right):
                self._operand(right, names)
                return self._operand(left, names)
            case t.Arithmetic("*" | "div", left, right):
                joined(left)
                joined(right)
                return self._computed(term)
            case t.Compare(_, lefts, rights):
                self._compared(*(joined(*pair) for pair in zip(lefts, rights, strict=True)))
            case t.Equal(a, b) | t.In(a, b) | t.Subset(a, b) | t.Multiplicity(a, b):
                self._compared(joined(a, b))
            case t.Combine(_, a, b) | t.ExtremeOfTwo(_, a, b) | t.Concat(a, b):
                return joined(a, b)
            case t.If(condition, a, b):
                joined(condition)
                return joined(a, b)
            case t.SetOf(items) | t.BagOf(items) | t.SeqOf(items):
                return joined(*items)
            case t.Let(name, bound, body):
                return self._of(body, {**names, name: joined(bound)})
            case t.Call(function, arguments):
                return self._call(function, arguments, names)
            case t.Collect(head, binders):
                return self._of(head, self._bind(binders, names))
            case t.Forall() | t.Exists() | t.Count() | t.Sum():
                self._of(term.body, self._bind(term.binders, names))
                return self._computed(term) if isinstance(term, t.Count | t.Sum) else None
            case t.The(binder, body):
                self._of(body, inner := self._bind([binder], names))
                return inner[binder.name]
            case t.Fold(name, initial, binder, body):
                slot = self._join(object(), joined(initial))
                return self._join(slot, self._of(body, self._bind([binder], {**names, name: slot})))
            case t.Size(whole) if isinstance(whole.type, Seq):
                return self._length(joined(whole))
            case t.At(whole) | t.Slice(whole):
                slot = joined(whole)
                self._join(self._length(slot), joined(*children(term)[1:]))
                return slot
            case t.Lookup(t.Typed(type=Map(keys)) as whole, key):
                self._key(keys, joined(key))
                return joined(whole)
            case (
                t.Present(part) | t.Item(part) | t.AsBag(part) | t.Values(part) | t.Subsets(part)
                | t.Extreme(_, part) | t.End(_, part) | t.Rest(part) | t.MapOf(_, part)
            ):  # fmt: skip
                return joined(part)
            case _:
                if isinstance(term, t.Term) and not isinstance(term, _Unclassed):
                    assert_never(term)
                for child in children(term):
                    joined(child)
        return None


def _is_constant(term: t.Term) -> bool:
    return dependence(term) is None and not names_read(term)
