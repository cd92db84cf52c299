"""Compares the reply that a system reports with the values that a step of the model returns."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.conformance.patterns import BadValue, ValuePatterns, is_value, with_plain_maps
from modelcheck.model.events import Reply
from modelcheck.model.model import Action
from modelcheck.model.statements import ReturnOperation
from modelcheck.model.values import show
from modelcheck.model.visit import walk


def returns_a_value(action: Action) -> bool:
    """Return true if some step of an action may execute `return VALUE by CALLER`."""
    return any(
        isinstance(each, ReturnOperation) and each.value is not None and each.caller is not None
        for each in walk(action.body)
    )


def compare(patterns: ValuePatterns, replies: Sequence[Reply], data: object) -> bool | None:
    """Return whether reported data is what a step returns; None if unknown parts leave that open.

    The data is None for a step that returns no value, and a list for one that returns several.
    """
    if isinstance(data, str) and data == "?":
        return None
    if not replies:
        return data is None
    items = [data] if len(replies) == 1 else data
    if not isinstance(items, list) or len(items) != len(replies):
        return False
    is_complete = True
    for reply, item in zip(replies, items, strict=True):
        try:
            pattern = patterns.pattern(reply.type, item)
        except BadValue:
            return False
        if pattern != reply.value:
            return False
        is_complete = is_complete and is_value(with_plain_maps(pattern))
    return True if is_complete else None


def show_replies(replies: Sequence[Reply]) -> str:
    """Format what a step returns, in the notation of the language."""
    shown = [show(each.type, each.value) for each in replies]
    if len(shown) > 1:
        return f"[{', '.join(shown)}]"
    return shown[0] if shown else "nothing"
