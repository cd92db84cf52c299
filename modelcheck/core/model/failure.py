"""Runtime errors as values: the kind of error, its place, and the bound that was exceeded."""

from __future__ import annotations

from attrs import field

from modelcheck.core.model.capacities import WINDOW, Inferred
from modelcheck.core.model.model import ErrorKind
from modelcheck.core.model.types import Bag, Range, Seq, Set, Type
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class Overflow:
    """A value that exceeds a bound: the details of a `range` or `capacity` error.

    place       where the value was to go, as the message names it
    place_type  the type of that place
    type        the range or collection type whose bound is exceeded: `place_type` or a part of it
    number      the value outside the range, or the number of elements
    """

    place: str
    place_type: Type
    type: Range | Set | Bag | Seq
    number: int

    @property
    def inferred(self) -> Inferred | None:
        """The variable or field for which the bound was inferred; None if the file writes it."""
        return self.type.inferred


@frozen
class Failure:
    """A runtime error: an evaluation that has no value, or a step that cannot be taken.

    kind      range, capacity, undefined, two-writes
    reason    the message, only for display: "`store.value` would become 3, outside 0..2"
    overflow  the details of a `range` or `capacity` error; None for the other kinds
    outgrown  the keys of a map or a group, if the error is a key above all of them
    help      advice for a common mistake; "" if there is none
    """

    kind: ErrorKind
    reason: str
    span: Span | None = field(default=None, eq=False)
    other: Span | None = field(default=None, eq=False)
    overflow: Overflow | None = field(default=None, eq=False, repr=False)
    help: str = field(default="", repr=False)
    outgrown: Range | None = field(default=None, eq=False, repr=False)

    @property
    def exceeds_inferred_bound(self) -> bool:
        """True if the exceeded bound was inferred by the tool, not written in the file."""
        return self.overflow is not None and self.overflow.inferred is not None

    @property
    def leaves_window(self) -> bool:
        """True if a finite instance of a proof has met an integer outside its window."""
        return self.overflow is not None and self.overflow.inferred == WINDOW
