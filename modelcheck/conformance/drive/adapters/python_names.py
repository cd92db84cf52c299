"""The Python names of a model's actions and parameters, for adapters and for their skeleton."""

from __future__ import annotations

import keyword
import re
from collections.abc import Collection, Sequence

from modelcheck.core.model.model import Action, Model

RESERVED = (
    *("observe", "close", "setup", "start_in", "by_itself", "only_if_enabled"),
    *("shared", "atomic", "interrupts", "may_abort", "sequences", "events"),
)
"""The members of an adapter that are not actions."""


def method_names(model: Model) -> dict[str, str]:
    """Return the name of each action's method, by the name of the action."""
    return _identifiers([action.name for action in model.actions], RESERVED)


def parameter_names(action: Action) -> list[str]:
    """Return the names of the parameters of an action's method, without `self`."""
    return list(_identifiers([binder.name for binder in action.binders], ("self",)).values())


def _identifiers(names: Sequence[str], reserved: Collection[str]) -> dict[str, str]:
    """Give each name an identifier of its own. A name that Python allows stays as it is.

    >>> _identifiers(["db.wait", "db_wait", "pass", "__init__", "close"], ["close"]).values()
    dict_values(['db_wait_', 'db_wait', 'pass_', '_init__', 'close_'])
    """
    taken = {*reserved, *keyword.kwlist}
    unchanged = {name for name in names if name == _spelled(name) and name not in taken}
    taken |= unchanged
    identifiers = {}
    for name in names:
        identifier = _spelled(name)
        while name not in unchanged and identifier in taken:
            identifier += "_"
        taken.add(identifier)
        identifiers[name] = identifier
    return identifiers


def _spelled(name: str) -> str:
    # In a class, Python renames what starts with two underscores, or gives it a special meaning.
    return re.sub(r"^__+", "_", re.sub(r"\W", "_", name))
