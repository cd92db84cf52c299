"""The messages of runtime errors.

All engines share this wording. An engine supplies only the place and the values.
"""

from __future__ import annotations

from modelcheck.core.model.failure import Failure, Overflow
from modelcheck.core.model.terms import The
from modelcheck.core.model.types import Bag, Range, Seq, Set, Type
from modelcheck.core.model.values import Value, show
from modelcheck.support.source import Span


def overflow_failure(
    place: str, verb: str, whole: Type, part: Type, number: int, span: Span | None = None
) -> Failure:
    """Build the runtime error for a value that exceeds a range or a capacity.

    An example of its message: "`store.value` would become 3, outside 0..2".

    place, verb  how the message begins: "`token` of `Write`", "would be"
    whole        the type of the place
    part         the type whose bound is exceeded: `whole` itself, or a type inside it
    number       the value that is out of range, or the number of elements of the collection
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


def no_key_failure(keys: Type, index: Value, index_type: Type) -> Failure:
    """Return the error for an index that is not a key of a map or group, without its place."""
    shown = show(index_type, index)
    if not isinstance(keys, Range):
        return Failure("undefined", f"{shown} is not one of the keys")
    outgrown = keys if isinstance(index, int) and index > keys.high else None
    message = f"key {shown} is outside {keys.low}..{keys.high}"
    return Failure("undefined", message, outgrown=outgrown)


def index_failure(position: int, length: int, span: Span | None = None) -> Failure:
    """Build the runtime error for a sequence index (from 1) that is out of bounds."""
    message = f"index {position} is outside 1..{length}"
    if not length:
        message = f"index {position} of an empty sequence"
    if position != 0:
        return Failure("undefined", message, span)
    help = "indexes start at 1; write `first(...)` or `[1]` for the first element"
    return Failure("undefined", message, span, help=help)


def no_field_message(name: str, variant: str) -> str:
    """Return the error message for reading a field that the value's variant lacks."""
    return f"the variant `{variant}` has no field `{name}`"


def division_message(operator: str, divisor: int) -> str:
    """Return the error message for a division by a number that is not positive."""
    return f"`{operator}` by {divisor}"


def not_unique_failure(term: The, count: int, shown: tuple[str, ...] = ()) -> Failure:
    """Build the runtime error for a `the`, `max ... by` or `min ... by` without a unique value.

    count  how many values match: none, or more than one
    shown  the first two matching values, as text
    """
    name = term.binder.name
    values = ", ".join(shown) + (", …" if count > len(shown) else "")
    if term.extreme is None and not count:
        message = "`the` matches no value"
        help = "test with `exists` first that a value matches"
    elif term.extreme is None:
        message = f"`the` matches {count} values: {values}"
        help = f"to allow any of them, make `{name}` a parameter of the action"
    elif not count:
        message = f"`{term.extreme} ... by` has no value to choose from"
        help = "test with `exists` first that there is a value"
    else:
        better = "greater" if term.extreme == "max" else "smaller"
        message = f"`{term.extreme} ... by` has a tie between {count} values: {values}"
        help = (
            f"to allow any of them, make `{name}` a parameter of the action, with a guard that "
            f"no other key is {better}; if you only need the key, take `{term.extreme}` of the "
            "set of keys"
        )
    return Failure("undefined", message, term.span, help=help)


def empty_message(word: str, noun: str) -> str:
    """Return the error message for `first`, `min` or the like of an empty collection.

    word  the name of the function
    noun  the kind of collection, such as "sequence"
    """
    return f"`{word}` of an empty {noun}"


def twice_message(name: str, other: str) -> str:
    """Return the error message for two conflicting writes to overlapping places."""
    if name == other:
        return f"`{name}` is written twice"
    return f"`{name}` and `{other}` overlap, and both are written"


RETURNS_TWICE = "the step returns twice"
STILL_OPEN = "{} calls an operation while its previous one is still pending"
NOTHING_OPEN = "{} returns without a pending operation"
NO_ITEM = "the optional value is `none`"
NO_RESULT = "`result` of a step that returns nothing"
