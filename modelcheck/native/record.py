"""The record that detailed code writes for each step and each failure.

WHAT      one of the kinds below
INDEX     the number of the action, or of the property
KIND      of the failure, a position in ERROR_KINDS; -1 where there is none
SITE      the number of the site of the failure
PROCESS   who acts: a position in `processes`
BOUND     how many arguments are there
RESULT    0 the step returned nothing, 1 it returned without a value, 2 with one
PROPERTY  of a step property that has no value for a step
ARGUMENTS the arguments, each in a whole number of words; then the result, then the values
          that the failure shows

`kernel/stepper.c` reads it as `struct record`.
"""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.model.model import Model
from modelcheck.model.types import Int, Range, Type
from modelcheck.model.values import Value, cardinality, values_of
from modelcheck.native import record
from modelcheck.native.ir import MASK
from modelcheck.native.layout import WORD, unpack, width
from modelcheck.results.trace import Process

WHAT, INDEX, KIND, SITE, PROCESS, BOUND, RESULT, PROPERTY, ARGUMENTS = range(9)

TAKEN, NOT_TAKEN, STEP_PROPERTY, GUARD, STATE_PROPERTY, STOPS, CONSTRAINT, INIT = range(8)


def words_of(type_: Type) -> int:
    """How many words a value takes in a record; a number takes one, as it is."""
    if isinstance(type_, Int | Range):
        return 1
    return max(1, -(-width(type_) // WORD))


def processes(model: Model) -> tuple[Process, ...]:
    """Everybody who may act: each owner by itself, followed by its members."""
    found = list[Process]()
    for owner in model.owners:
        found.append(Process(owner.name))
        if owner.key is not None:
            found += [Process(owner.name, member) for member in values_of(owner.key)]
    return tuple(found) or (Process(""),)


def first_processes(model: Model) -> dict[str, int]:
    """For each owner its position in `processes`; its members follow, by their positions."""
    first, at = dict[str, int](), 0
    for owner in model.owners:
        first[owner.name] = at
        at += 1 + (0 if owner.key is None else cardinality(owner.key))
    return first


def value_at(type_: Type, words: Sequence[int], at: int) -> Value:
    """The value whose words begin at `at`."""
    if isinstance(type_, Int | Range):
        return words[at]
    return unpack(type_, joined(words[at : at + record.words_of(type_)]))


def joined(words: Sequence[int]) -> int:
    """One integer, the first word lowest."""
    return sum((word & MASK) << (WORD * i) for i, word in enumerate(words))
