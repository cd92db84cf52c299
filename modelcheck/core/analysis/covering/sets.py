"""`CoveredSets`: how a piece of code depends on the covered sets."""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.analysis.dependencies import positions_read
from modelcheck.core.analysis.monotonicity import Direction, Monotonicity, Names
from modelcheck.core.model.statements import AtKey, Place
from modelcheck.core.model.terms import Binder, Call, Lookup, Read, Term, Values
from modelcheck.core.model.visit import names_read


class CoveredSets(Monotonicity):
    """The directions of expressions, if the variables at the positions `growing` are covered."""

    def read_by(self, part: object) -> set[int]:
        """Return the positions of the covered variables that a node reads."""
        return positions_read(part) & self.growing

    def affect(self, part: object, names: Names) -> bool:
        """Return true if the evaluation of a node may differ in a state with more elements."""
        differing = {name for name, way in names.items() if way is not Direction.SAME}
        return bool(self.read_by(part) or (differing and differing & names_read(part)))

    def place_of(self, term: Term, names: Names) -> Place | None:
        """Return the place that an expression reads, if it is a covered set or a map of them."""
        match term:
            case Call(function, ()) if not names_read(function.body):  # such as `net.ready`
                return self.place_of(function.body, {})
            case Read(variable, index) if variable.position in self.growing:
                return None if self.affect(index, names) else Place(variable, index, type=term.type)
            case Lookup(whole, key) if not self.affect(key, names):
                outer = self.place_of(whole, names)
                return outer and evolve(outer, path=(*outer.path, AtKey(key)), type=term.type)
            case _:
                return None

    def source_of(self, binder: Binder, names: Names) -> Place | None:
        """Return the covered set from which a binder chooses; None if it has another domain."""
        domain = binder.domain
        return self.place_of(domain.term, names) if isinstance(domain, Values) else None
