"""What a drawn term can read where it stands."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from itertools import count
from random import Random

from attrs import define, field, frozen

from .kinds import BagOf, Form, Forms, Kind, MapTo, Maybe, Num, SeqOf, SetOf, Sort
from .part import Part

Named = Num | Sort | Forms

FEW = 70
"""Passes that a loop may make wherever it stands."""


@frozen
class Variable:
    """A variable of a group; `each` is what the group has a copy for."""

    group: str
    name: str
    kind: Kind
    each: Named | None = None
    volatile: bool = False

    @property
    def key(self) -> str:
        """Its name in a printed program."""
        return f"{self.group}.{self.name}"


@frozen
class Let:
    """A function that terms may call."""

    name: str
    takes: tuple[Kind, ...]
    gives: Kind


def alike(one: Kind | None, other: Kind) -> bool:
    """Whether a term of one kind may stand for one of the other; its numbers may lie outside."""
    match one, other:
        case (Num(), Num()):
            return True
        case (
            (SetOf(a), SetOf(b))
            | (BagOf(a), BagOf(b))
            | (SeqOf(a), SeqOf(b))
            | (Maybe(a), Maybe(b))
        ):
            return alike(a, b)
        case _:
            return one == other


@define
class Scope:
    """The names that are bound at a place, and the state where it can be read.

    room  how many passes loops and quantifiers may still make there
    """

    rnd: Random
    named: list[Named]
    variables: list[Variable] = field(factory=list)
    lets: list[Let] = field(factory=list)
    names: list[Part] = field(factory=list)
    room: int = 3000
    counter: Iterator[int] = field(factory=lambda: count(1))

    def fresh(self) -> str:
        """A name that nothing has."""
        return f"v{next(self.counter)}"

    @contextmanager
    def inside(self) -> Iterator[None]:
        """What is bound in this block is not bound behind it."""
        before, room = len(self.names), self.room
        yield
        del self.names[before:]
        self.room = room

    def reads(self) -> list[Part]:
        """Terms that only look something up, in a few steps."""
        found = list(self.names)
        for each in self.variables:
            if each.each is None:
                found.append(Part(each.key, f's["{each.key}"]', kind=each.kind))
        last = found
        for _ in range(2):
            last = [further for part in last for further in self._further(part)][:40]
            found = found + last
        return found

    def _further(self, part: Part) -> Iterator[Part]:
        """What can be looked up in or for a term."""
        match part.kind:
            case Forms(_, (Form(_, fields),)):
                for place, (name, kind) in enumerate(fields, 1):
                    yield Part(f"$0.{name}", f"$0[{place}]", (part,), kind)
            case MapTo(key, to):
                for each in self.names:
                    if each.kind == key or (alike(each.kind, key) and self.rnd.random() < 0.05):
                        yield Part("$0[$any1]", "under($0, $1)", (part, each), to)
        for variable in self.variables:
            if variable.each is not None and variable.each == part.kind:
                texts = f"$0.{variable.name}", f's["{variable.key}"][$0]'
                yield Part(*texts, (part,), variable.kind)

    def read(self, fits: Callable[[Kind], bool]) -> Part | None:
        """One of them, if there is any of such a kind."""
        found = [each for each in self.reads() if each.kind is not None and fits(each.kind)]
        return self.rnd.choice(found) if found else None
