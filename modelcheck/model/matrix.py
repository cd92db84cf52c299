"""The matrix of a file: an instance for each combination of what its axes can be."""

from __future__ import annotations

from attrs import field

from modelcheck.classes import frozen
from modelcheck.model.model import Check
from modelcheck.model.outcome import Outcome


@frozen
class Axis:
    """A parameter that spans the matrix, with its values as the file writes them."""

    name: str
    values: tuple[str, ...]


@frozen
class Cell:
    """One combination.

    place  a value for each axis, in their order
    check  as the file has it for these values; where it has none, one that expects that all holds
    named  whether the file has it
    """

    place: tuple[str, ...]
    check: Check = field(repr=False)
    named: bool


@frozen
class Matrix:
    """What became of the cells.

    cells   in the order of the axes' values, the last axis changing fastest; without those that
            could not be run
    """

    axes: tuple[Axis, ...]
    cells: tuple[tuple[Cell, Outcome], ...] = field(repr=False)

    @property
    def common(self) -> tuple[tuple[str, str], ...]:
        """What is set alike in all cells."""
        names = {axis.name for axis in self.axes}
        return tuple(each for each in self.cells[0][0].check.model.settings if each[0] not in names)
