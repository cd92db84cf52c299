"""Builds the model of a check for the covering search, with bounds that suit its covered sets."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.refusal import Refusal
from modelcheck.core.analysis.covering.variant import Variant, choose, set_in
from modelcheck.core.analysis.members import types_in
from modelcheck.core.analysis.unread_ghosts import UnreadGhosts, unread_ghosts
from modelcheck.core.linearizability.numbering import with_new_history
from modelcheck.core.model.capacities import SIZES, Inferred
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.types import Bag, Range, Seq, Set, Type
from modelcheck.core.model.values import cardinality
from modelcheck.core.results.outcome import whole_graph_properties

LIST_SIZES = (31, 127, 254)
"""The capacities to try for a covered set. From 255 on, machine code does not name a full list."""

_WIDEST_BIT_SETS = (1 << 10, 1 << 13, 1 << 15)
"""For each of them, the possible elements up to which the capacity for all makes a faster search.

A step takes time in proportion to the length of a list, but to the width of a bit set."""


class CoveredInstance(NamedTuple):
    """A check with some sizes of its inferred bounds, and what is searched in its place.

    whole     its model
    model     that without its unread `ghosts`, and with only the properties that can be decided
    variant   None if no set of messages is covered
    """

    whole: Model
    sizes: dict[Inferred, int]
    ghosts: UnreadGhosts
    model: Model
    variant: Variant | None
    refusals: tuple[Refusal, ...]

    @property
    def capacities(self) -> dict[int, Inferred]:
        """The inferred bound of each covered variable, unless its elements have that bound too."""
        covered = self.variant.covered if self.variant else ()
        sets = {p: set_ for p in sorted(covered) if (set_ := set_in(self.model.variables[p].type))}
        return {
            position: set_.inferred
            for position, set_ in sets.items()
            if set_.inferred and set_.inferred not in sizes_in(set_.element)
        }

    @property
    def bounded(self) -> set[int]:
        """The positions of the covered variables that a union may not fit, whatever we raise."""
        others = (self.variant.covered if self.variant else set()) - self.capacities.keys()
        sets = {p: set_ for p in others if (set_ := set_in(self.model.variables[p].type))}
        return {
            p for p, s in sets.items() if s.bound is not None and s.bound < cardinality(s.element)
        }


def sizes_in(*types: Type) -> dict[Inferred, int]:
    """Return the size of each inferred bound that occurs in these types."""
    sizes = {}
    for part in (part for type_ in types for part in types_in(type_)):
        if isinstance(part, Range) and part.inferred:
            sizes[part.inferred] = -part.low
        elif isinstance(part, Set | Bag | Seq) and part.inferred and part.bound is not None:
            sizes[part.inferred] = part.bound
    return sizes


def instance_of(
    check: Check, least: Mapping[Inferred, int], lists: Mapping[int, int], excluded: Collection[int]
) -> CoveredInstance:
    """Build an instance. Raises SpecError.

    least     the sizes that real runs are known to need
    lists     for some covered variables, the position in `LIST_SIZES` of the capacity they need
    excluded  the positions of the variables that must not be covered
    """
    sizes = {bound: SIZES[bound.kind][0] for bound in check.model.inferred} | dict(least)
    first = _sized(check, sizes, excluded)
    larger = {}
    for position, bound in first.capacities.items():
        set_ = set_in(first.model.variables[position].type)
        assert set_ is not None
        count = cardinality(set_.element)
        attempt = lists.get(position, 0)
        size = count if count <= _WIDEST_BIT_SETS[attempt] else LIST_SIZES[attempt]
        larger[bound] = max(size, first.sizes.get(bound, 0))
    # The conditions depend on the types, so they are tested again.
    return _sized(check, first.sizes | larger, excluded) if larger and check.resized else first


def _sized(check: Check, sizes: dict[Inferred, int], excluded: Collection[int]) -> CoveredInstance:
    whole = check.model
    if check.resized is not None and whole.inferred:
        whole, sizes = check.resized(sizes)
    whole = with_new_history(whole)  # those of the plain search are a part of its checkpoints
    others = whole_graph_properties(whole)
    safety = evolve(whole, properties=tuple(p for p in whole.properties if p.name not in others))
    ghosts = unread_ghosts(safety)
    model = ghosts.removed_from(safety)
    return CoveredInstance(whole, sizes, ghosts, model, *choose(model, excluded))
