"""What type-checking a file finds out for the models of its checks and proofs.

The models of checks and proofs need answers that depend on the whole file, such as which locals of
a process must be stored because a property reads them. Type checking writes these answers into
`FileFacts`. Nothing else passes from one elaboration to another.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from attrs import Factory, evolve

from modelcheck.language.resolve.symbols.value_patterns import OwnedConnection
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span


class Declared(NamedTuple):
    """Identifies a declaration or statement in a model.

    instance  the module instance that has it, such as `orders.rpc`; "" for a file
    span      the position of the declared name, or of the statement
    """

    instance: str
    span: Span | None


@frozen(eq=False)
class Observations:
    """What some lines of a file read, and so what a model with these lines must keep.

    locals          the locals that are read from outside their process, as in `h.k`: the positions
                    of the reads of each (process, control point, local)
    decisive_reads  the reads that can affect the protocol, and not only its ghosts and properties
    used            the declarations of modules for which `used(...)` is true
    """

    locals: dict[tuple[str, int, str], set[Span]] = Factory(dict)
    decisive_reads: set[Span] = Factory(set)
    used: set[Declared] = Factory(set)

    def add_read(self, local: tuple[str, int, str], at: Span) -> None:
        """Record that a (process, control point, local) is read from outside."""
        self.locals.setdefault(local, set()).add(at)

    def add(self, other: Observations) -> None:
        """Add the observations of other lines."""
        for local, reads in other.locals.items():
            self.locals.setdefault(local, set()).update(reads)
        self.decisive_reads.update(other.decisive_reads)
        self.used.update(other.used)


@define(eq=False)
class FileFacts:
    """The results of type-checking one file.

    common       what the file observes outside its `check` blocks
    of_lines     what each `init`, `constraint` and `scenario` of a check observes, by its position
    rules        the name of each named rule outside modules that the file reaches, by its position
    connections  for each `lose` of a process, the connections that follow from its calls
    """

    common: Observations = Factory(Observations)
    of_lines: dict[Span, Observations] = Factory(dict)
    rules: dict[Span, str] = Factory(dict)
    connections: dict[Declared, list[OwnedConnection]] = Factory(dict)

    def add_rule(self, name: str, at: Span) -> None:
        """Record a named rule outside modules."""
        self.rules[at] = name

    def add_connections(self, found: Mapping[Declared, list[OwnedConnection]]) -> None:
        """Record the connections of some `lose` statements."""
        self.connections.update(found)

    def set_observations(self, common: Observations, of_lines: dict[Span, Observations]) -> None:
        """Record what the file and the lines of its checks observe."""
        self.common = common
        self.of_lines = of_lines

    def set_used(self, used: set[Declared]) -> None:
        """Replace the declarations for which `used(...)` is true in every model of the file."""
        self.common = evolve(self.common, used=used)

    def observations(self, check: Iterable[Span]) -> Observations:
        """Return the observations of a model that has the lines of checks within these spans."""
        merged = Observations()
        merged.add(self.common)
        for span in check:
            for line, observed in self.of_lines.items():
                if span.contains(line):
                    merged.add(observed)
        return merged
