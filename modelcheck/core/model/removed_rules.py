"""What a named rule turns into when a check removes it."""

from __future__ import annotations

from typing import Literal, TypeAlias

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span

Replacement: TypeAlias = Literal["nothing", "true", "false", "skipped", "durable", "volatile"]


@frozen
class RemovedRule:
    """One place of a named rule that a check removes with `without`.

    name     the name of the rule
    span     the condition, statement, action or variable that has this name
    becomes  `true` or `false` for a condition; `skipped` for an `if` statement with all its
             branches; `durable` or `volatile` for a variable; else `nothing`
    """

    name: str
    span: Span
    becomes: Replacement
