"""The kinds of values that a drawn protocol has, written in both languages."""

from __future__ import annotations

from math import comb, inf, log2
from typing import TypeAlias

from attrs import frozen


@frozen
class Num:
    """A range. With a name it is a type of its own, and may have a group for each member."""

    low: int
    high: int
    name: str = ""


@frozen
class Sort:
    """A sort, with so many members."""

    name: str
    size: int


@frozen
class Form:
    name: str
    fields: tuple[tuple[str, Kind], ...] = ()


@frozen
class Forms:
    """An enum, a record or a union."""

    name: str
    forms: tuple[Form, ...]


@frozen
class Truth:
    name: str = "bool"


@frozen
class Maybe:
    """An option."""

    of: Kind


@frozen
class SetOf:
    of: Kind
    most: int | None = None


@frozen
class BagOf:
    of: Kind
    most: int


@frozen
class SeqOf:
    of: Kind
    most: int


@frozen
class MapTo:
    key: Kind
    to: Kind


Kind: TypeAlias = Num | Sort | Forms | Truth | Maybe | SetOf | BagOf | SeqOf | MapTo
TRUTH = Truth()


def written(kind: Kind) -> str:
    """As a type in a `.model` file."""
    match kind:
        case Num(low, high, ""):
            return f"{low}..{high}"
        case Maybe(of):
            return f"{written(of)}?"
        case SetOf(of, None):
            return f"set of {written(of)}"
        case SetOf(of, most):
            return f"set of {written(of)} up to {most}"
        case BagOf(of, most):
            return f"bag of {written(of)} up to {most}"
        case SeqOf(of, most):
            return f"seq of {written(of)} up to {most}"
        case MapTo(key, to):
            return f"map {written(key)} to {written(to)}"
        case _:
            return kind.name


def plain(kind: Kind) -> str:
    """As a tuple in a printed program, or by the name that it has there."""
    match kind:
        case Num(low, high, ""):
            return f'("number", {low}, {high})'
        case Truth():
            return "TRUTH"
        case Maybe(of):
            return f'("option", {plain(of)})'
        case SetOf(of, most):
            return f'("set", {plain(of)}, {"inf" if most is None else most})'
        case BagOf(of, most):
            return f'("bag", {plain(of)}, {most})'
        case SeqOf(of, most):
            return f'("sequence", {plain(of)}, {most})'
        case MapTo(key, to):
            return f'("map", {plain(key)}, {plain(to)})'
        case _:
            return kind.name


def defined(kind: Num | Sort | Forms) -> tuple[str, str]:
    """The lines that declare a named kind, in both languages."""
    match kind:
        case Num(low, high, name):
            return f"type {name} = {low}..{high}", f'{name} = ("number", {low}, {high})'
        case Sort(name, size):
            return f"sort {name}", f'{name} = ("number", 0, {size - 1})'
        case Forms(name, forms):
            texts = [form.name + _fields(form) for form in forms]
            if len(forms) == 1 and forms[0].name == name:
                model = f"type {texts[0]}"
            else:
                model = f"type {name} = {' | '.join(texts)}"
            tuples = [
                "(" + "".join(plain(each) + ", " for _, each in f.fields) + ")" for f in forms
            ]
            return model, f'{name} = ("forms", {", ".join(tuples)})'


def _fields(form: Form) -> str:
    fields = ", ".join(f"{name}: {written(kind)}" for name, kind in form.fields)
    return f"({fields})" if fields else ""


def size(kind: Kind) -> int:
    """How many values there are."""
    match kind:
        case Num(low, high):
            return high - low + 1
        case Sort(_, members):
            return members
        case Truth():
            return 2
        case Maybe(of):
            return 1 + size(of)
        case Forms(_, forms):
            total = 0
            for form in forms:
                values = 1
                for _, each in form.fields:
                    values *= size(each)
                total += values
            return total
        case SetOf(of, None):
            return int(2 ** size(of))
        case SetOf(of, most):
            return sum(comb(size(of), k) for k in range((most or 0) + 1))
        case BagOf(of, most) | SeqOf(of, most):
            return sum(size(of) ** k for k in range(most + 1))
        case MapTo(key, to):
            return int(size(to) ** size(key))


def has_members(kind: Kind) -> bool:
    """Whether it is a sort, an enum or a named range: groups and majorities are of such."""
    match kind:
        case Forms(_, forms):
            return not any(form.fields for form in forms)
        case Num(_, _, name) | Sort(name):
            return name != ""
        case _:
            return False


def has_sort(kind: Kind | None) -> bool:
    """Whether its values may contain members of a sort."""
    match kind:
        case Forms(_, forms):
            return any(has_sort(of) for form in forms for _, of in form.fields)
        case Maybe(of) | SetOf(of) | BagOf(of) | SeqOf(of):
            return has_sort(of)
        case MapTo(key, to):
            return has_sort(key) or has_sort(to)
    return isinstance(kind, Sort)


def length(kind: SetOf | BagOf | SeqOf) -> int:
    """How many elements there are at most."""
    most = inf if kind.most is None else kind.most
    return int(min(size(kind.of), most) if isinstance(kind, SetOf) else most)


def bits(kind: Kind) -> int:
    """About how many bits a value takes."""
    match kind:
        case SetOf(of, None):
            return size(of)
        case SetOf(of, most) | BagOf(of, most) | SeqOf(of, most):
            return (most or 0) * bits(of)
        case MapTo(key, to):
            return size(key) * bits(to)
        case _:
            return max(1, int(log2(size(kind)) + 0.999))
