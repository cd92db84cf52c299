"""The wording of evaluation errors, the same for every engine.

One wording for every engine: an engine finds the place and the values.
"""

from __future__ import annotations

from modelcheck.model.failure import Failure, Overflow
from modelcheck.model.types import Bag, Range, Seq, Set, Type
from modelcheck.model.values import Value, show
from modelcheck.source import Span


def overflow_failure(
    place: str, verb: str, whole: Type, part: Type, number: int, span: Span | None = None
) -> Failure:
    """The error of a value that leaves a type: "`store.value` would become 3, outside 0..2".

    place, verb  how the message begins: "`token` of `Write`", "would be"
    whole        the type of the place
    part         the type of what does not fit: `whole` itself, or one inside it
    number       the value that is outside a range; how many elements a collection would have
    """
    assert isinstance(part, Range | Set | Bag | Seq)
    overflow = Overflow(place, whole, part, number)
    if isinstance(part, Range):
        if part is not whole:
            verb = "would hold"
        message = f"{place} {verb} {number}, outside {part.low}..{part.high}"
        return Failure("range", message, span, overflow=overflow)
    message = f"{place} would hold {number} elements, more than {part.bound}"
    return Failure("capacity", message, span, overflow=overflow)


def no_key_message(keys: Type, index: Value, index_type: Type) -> str:
    """Of an index that is none of a map's or group's keys."""
    shown = show(index_type, index)
    if isinstance(keys, Range):
        return f"key {shown} is outside {keys.low}..{keys.high}"
    return f"{shown} is not one of the keys"


def index_failure(position: int, length: int, span: Span | None = None) -> Failure:
    """The error of a position (from 1) that a sequence of this length does not have."""
    message = f"index {position} is outside 1..{length}"
    if not length:
        message = f"index {position} of an empty sequence"
    if position != 0:
        return Failure("undefined", message, span)
    help = "positions count from 1; write `first(...)` or `[1]` for the first element"
    return Failure("undefined", message, span, help=help)


def no_field_message(name: str, form: str) -> str:
    """Of a field that the value's form does not have."""
    return f"field `{name}` of `{form}`"


def division_message(operator: str, divisor: int) -> str:
    """Of a division by a number that is not positive."""
    return f"`{operator}` by {divisor}"


def not_unique_message(count: int, shown: tuple[str, ...]) -> str:
    """Of `the` where not exactly one value fits; `shown` are the first two that do."""
    if not count:
        return "`the` has no value that fits"
    more = ", …" if count > len(shown) else ""
    return f"`the` has {count} values that fit: {', '.join(shown)}{more}"


def empty_message(word: str, noun: str) -> str:
    """Of `first`, `min` and the like of something empty: "a sequence", "a collection"."""
    return f"`{word}` of an empty {noun}"


def twice_message(name: str, other: str) -> str:
    """Of two writes to overlapping places."""
    if name == other:
        return f"`{name}` is written twice"
    return f"`{name}` and, in the same step, `{other}` are written"


RETURNS_TWICE = "the step returns twice"
STILL_OPEN = "{} calls while its operation before is open"
NOTHING_OPEN = "{} returns without an open operation"
NO_ITEM = "the item of `none`"
NO_RESULT = "`result` of a step that returns nothing"
