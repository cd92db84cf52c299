"""Draws the updates of an action, as lines of text."""

from __future__ import annotations

from contextlib import suppress

from attrs import Factory, define

from modelcheck.core.model.model import ErrorKind

from .expressions import (
    Impossible,
    Scope,
    Typed,
    binder_in,
    comparison,
    condition,
    number,
    other_than,
    parts,
    pattern,
    roots,
    value,
)
from .types import INT, Collection, Map, Number, Type, is_enumerable


def indented(lines: list[str]) -> list[str]:
    return [f"  {each}" for each in lines]


def _one(scope: Scope, type_: Collection) -> str:
    """An element to add or remove. A collection by itself would stand for all of its elements."""
    item = value(scope, type_.element, 1)
    return f"{{{item}}}" if isinstance(type_.element, Collection) and type_.kind != "seq" else item


@define
class Updates:
    """Draws the updates of one action. It writes the variables whose names begin with `w`.

    written   the variables that it has written; to write one again risks `two-writes`
    assigned  the place and the value of each assignment outside of blocks
    """

    written: set[str] = Factory(set)
    assigned: list[tuple[str, str]] = Factory(list)

    def statement(self, scope: Scope) -> list[str]:
        """An update, or a block with one. Raises Impossible."""
        if not self.written:
            with suppress(Impossible):
                return self._aimed_at_risk(scope)
        return scope.one_of(
            lambda: self._update(scope, self._place(scope), is_outermost=True),
            lambda: self._update(scope, self._place(scope), is_outermost=True),
            lambda: self._choice(scope),
            lambda: self._loop_over_keys(scope),
            lambda: self._loop(scope),
        )

    def _aimed_at_risk(self, scope: Scope) -> list[str]:
        """An update that may well have the scope's kind of error. Few others do."""

        def is_at_risk(type_: Type) -> bool:
            if scope.risk == "capacity":
                return isinstance(type_, Collection) and type_.capacity is not None
            inner = type_.element if isinstance(type_, Collection) else type_
            return scope.risk == "range" and isinstance(inner, Number) and inner != INT

        if scope.risk == "two-writes":
            return self._loop_over_keys(scope)
        if scope.risk == "undefined":
            test = comparison(scope, 1)
            return [f"if {test}", *indented(self._update(scope, self._place(scope)))]
        places = [(v, p) for v in roots(scope) for p in parts(scope, v) if is_at_risk(p.type)]
        variable, place = scope.pick(places)
        self._variable(scope, [variable])
        match place.type:
            case Collection(_, "set", of) if is_enumerable(of) and scope.chance(0.5):
                name, inner = scope.binding(of)
                return [f"for {name} in {of.name}", f"  {place.text} += {value(inner, of, 0)}"]
        return self._update(scope, place)

    def _variable(self, scope: Scope, among: list[Typed]) -> Typed:
        def name(variable: Typed) -> str:
            return variable.text.rpartition(".")[2]

        writable = [each for each in among if name(each).startswith("w")]
        again = [each for each in writable if name(each) in self.written]
        if again and scope.risks("two-writes"):
            return scope.pick(again)
        writable = [each for each in writable if each not in again]
        variable = scope.pick(writable)
        self.written.add(name(variable))
        return variable

    def _place(self, scope: Scope) -> Typed:
        return scope.pick(list(parts(scope, self._variable(scope, roots(scope)))))

    def _choice(self, scope: Scope) -> list[str]:
        test, inner = scope.one_of(lambda: pattern(scope), lambda: (condition(scope, 1), scope))
        lines = [f"if {test}", *indented(self._update(inner, self._place(inner)))]
        if scope.chance(0.3):
            lines += ["else", *indented(self._update(scope, self._place(scope)))]
        return lines

    def _loop_over_keys(self, scope: Scope) -> list[str]:
        """Each iteration has a member or an entry of its own, which at a risk is written twice."""
        maps = [each for each in scope.variables if isinstance(each.type, Map)]
        keys = [each.type.key for each in maps if isinstance(each.type, Map)]
        keys += [key for key, _ in scope.members]
        key = scope.pick(keys)
        name, inner = scope.binding(key)
        own = [Typed(f"{name}.{v.text}", v.type) for of, v in scope.members if of == key]
        own += [each for each in maps if isinstance(each.type, Map) and each.type.key == key]
        variable = self._variable(scope, own)

        def update_at(at: str, there: Scope) -> list[str]:
            if variable in maps:
                assert isinstance(variable.type, Map)
                whole = Typed(f"{variable.text}[{at}]", variable.type.value)
            else:
                whole = Typed(variable.text.replace(name, at, 1), variable.type)
            return self._update(there, scope.pick(list(parts(there, whole))))

        where = f" where {condition(inner, 0)}" if scope.chance(0.4) else ""
        body = update_at(name, inner)
        if scope.risks("two-writes"):
            body += [f"if {condition(inner, 0)}", *indented(update_at(name, inner))]
        lines = [f"for {name} in {key.name}{where}", *indented(body)]
        others = [each.text for each in (*scope.bound, *scope.variables) if each.type == key]
        others += ["1"] * (variable in maps and isinstance(key, Number))
        if others and scope.risk == "two-writes":
            lines += update_at(scope.pick(others), scope)
        return lines

    def _loop(self, scope: Scope) -> list[str]:
        """All iterations change one set, bag or number; at a risk, any place."""
        binder, inner = binder_in(scope, 1)
        if scope.risks("two-writes") and scope.chance(0.3):
            return [f"for {binder}", *indented(self._update(inner, self._place(inner)))]

        def adds_up(type_: Type) -> bool:
            return type_ == INT or (isinstance(type_, Collection) and type_.kind != "seq")

        text, type_ = self._variable(scope, [each for each in roots(inner) if adds_up(each.type)])
        if type_ == INT:
            return [f"for {binder}", f"  {text} {scope.pick(('+=', '-='))} {number(inner, 0)}"]
        assert isinstance(type_, Collection)
        may_grow = type_.capacity is None or scope.risks("capacity")
        operator = scope.pick(("-=", *("+=", "+=") * may_grow))
        return [f"for {binder}", f"  {text} {operator} {_one(inner, type_)}"]

    def _update(self, scope: Scope, place: Typed, *, is_outermost: bool = False) -> list[str]:
        text, type_ = place

        def guarded(kind: ErrorKind, guard: str, update: str) -> list[str]:
            return [update] if scope.risks(kind) else [f"if {guard}", f"  {update}"]

        if isinstance(type_, Number) and scope.chance(0.5):
            operator = scope.pick(("+=", "-="))
            if type_.high is None:
                return [f"{text} {operator} {number(scope, 0)}"]
            room = f"{text} < {type_.high}" if operator == "+=" else f"{text} > {type_.low}"
            return guarded("range", room, f"{text} {operator} 1")
        if isinstance(type_, Collection) and scope.chance(0.7):
            item = _one(scope, type_)
            if type_.kind == "seq" and scope.chance(0.3):
                at = number(scope, 0)
                return guarded(
                    "undefined", f"1 <= {at} and {at} <= len({text})", f"{text}[{at}] := {item}"
                )
            if type_.kind != "seq" and scope.chance(0.3):
                return [f"{text} -= {item}"]
            if type_.capacity is None:
                return [f"{text} += {item}"]
            return guarded("capacity", f"size({text}) < {type_.capacity}", f"{text} += {item}")
        new = other_than(text, lambda: value(scope, type_, 2))
        if is_outermost:
            self.assigned.append((text, new))
        return [f"{text} := {new}"]
