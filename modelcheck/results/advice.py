"""Advice on how to shrink a state space, as data. `report/advice.py` turns it into text.

An *entry* of a variable is its value for one member of its group and one key of each of its nested
maps. These are the entry's *indexes*. A variable without group and map has a single entry.
"""

from __future__ import annotations

from enum import Enum, auto

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Model
from modelcheck.model.settings import Settings
from modelcheck.model.types import Map, Type
from modelcheck.model.values import Value
from modelcheck.model.variables import Variable

LEAST_FACTOR = 2
"""A smaller reduction of the number of states is not worth reporting."""


class Predicate(Enum):
    """The tests that a `Condition` can apply to an entry."""

    TRUE = auto()
    NONE = auto()
    EMPTY = auto()
    MAXIMUM = auto()
    MINIMUM = auto()
    VARIANT = auto()
    """The entry is the variant whose number is the operand."""
    EQUALS_INDEX = auto()
    """This test and the following ones compare with the dead entry's index number `operand`."""
    ABOVE_INDEX = auto()
    BELOW_INDEX = auto()
    CONTAINS_INDEX = auto()


@frozen
class Condition:
    """A test of another variable that says when an entry is dead. It means the same at any size.

    position  the position of the tested variable in the model
    indexes   for each index of that variable, the number of the dead entry's index that it
              equals, or None if it is quantified
    for_all   whether the quantifier is `forall` or `exists`
    negated   whether the test, inside the quantifier, is negated
    """

    position: int
    indexes: tuple[int | None, ...]
    for_all: bool
    predicate: Predicate
    operand: int | None
    negated: bool


@frozen
class DeadData:
    """The finding that the entries of a variable are never read while a condition holds.

    condition  None if they are never read at all
    states     the number of states that are left if the entries have their initial value while the
               condition holds, and the earlier findings of the same `Advice` are applied too
    """

    variable: Variable
    condition: Condition | None
    initial: Value = field(repr=False)
    """The initial value of the variable, for one member if it belongs to a group."""
    states: int


@frozen
class Multiplier:
    """The factor by which one variable multiplies the number of states.

    factor  the number of states, divided by the number that differ in something else
    """

    variable: Variable
    factor: float
    read_by_property: bool


@frozen
class Advice:
    """The result of analysing the states of a check, or of a smaller instance of it.

    model        the analysed instance; None if none was small enough, or the time was up
    sizes        the sorts, parameters and fault budgets in which it differs from the check
    states       its number of states, before symmetry reduction
    multipliers  one for each variable that takes several values, the largest factor first
    dead         the most effective first; empty unless together they halve the number of states
    """

    model: Model | None = field(default=None, repr=False)
    sizes: Settings = field(factory=Settings)
    states: int = 0
    multipliers: tuple[Multiplier, ...] = ()
    dead: tuple[DeadData, ...] = ()

    @property
    def factor(self) -> float:
        """The factor by which clearing all dead data reduces the number of states; 1 if none."""
        return self.states / self.dead[-1].states if self.dead else 1.0


def index_types(variable: Variable) -> tuple[Type, ...]:
    """Return the types of the indexes of a variable's entries, the outermost first."""
    found = [] if variable.owner.key is None else [variable.owner.key]
    type_ = variable.type
    while isinstance(type_, Map):
        found.append(type_.key)
        type_ = type_.value
    return tuple(found)


def entry_type(variable: Variable) -> Type:
    """Return the type of a variable's entries."""
    type_ = variable.type
    while isinstance(type_, Map):
        type_ = type_.value
    return type_
