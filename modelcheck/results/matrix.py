"""The matrix of a file: an instance for each combination of what its axes can be."""

from __future__ import annotations

from collections.abc import Iterable

from attrs import field

from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Check
from modelcheck.results.outcome import Outcome

_WORST_FIRST = (False, None, True)
"""Values of `Outcome.as_expected`."""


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
    others  the checks that were run but are not in the table: further checks of a cell, and those
            whose settings are those of no cell
    """

    axes: tuple[Axis, ...]
    cells: tuple[tuple[Cell, Outcome], ...] = field(repr=False)
    others: tuple[Outcome, ...] = field(default=(), repr=False)

    @classmethod
    def of(
        cls,
        axes: tuple[Axis, ...],
        searched: Iterable[tuple[Cell, Outcome]],
        others: Iterable[Outcome] = (),
    ) -> Matrix:
        """Of several checks for one place, the table gets the first with the worst result."""
        by_place: dict[tuple[str, ...], list[tuple[Cell, Outcome]]] = {}
        for cell, outcome in searched:
            by_place.setdefault(cell.place, []).append((cell, outcome))
        cells, further = [], list[Outcome]()
        for alike in by_place.values():
            worst, *rest = sorted(alike, key=lambda each: _WORST_FIRST.index(each[1].as_expected))
            cells.append(worst)
            further += (outcome for _, outcome in rest)
        return cls(axes, tuple(cells), (*further, *others))

    @property
    def checked(self) -> list[Outcome]:
        """The outcomes of all checks of the file that were run."""
        return [*(outcome for cell, outcome in self.cells if cell.named), *self.others]

    @property
    def common(self) -> tuple[tuple[str, str], ...]:
        """What is set alike in all cells."""
        names = {axis.name for axis in self.axes}
        return tuple(each for each in self.cells[0][0].check.model.settings if each[0] not in names)
