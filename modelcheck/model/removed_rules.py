"""What a named rule turns into when a check removes it, where that is not simply nothing."""

from __future__ import annotations

from typing import Literal, TypeAlias

from modelcheck.lazy_attrs import frozen
from modelcheck.source import Span

Replacement: TypeAlias = Literal["true", "false", "skipped", "durable", "volatile"]


@frozen
class RemovedRule:
    """One place where `without` has an effect that its name may not suggest.

    name     the name of the rule
    span     the condition, `if` statement or variable that has this name
    becomes  `true` or `false` for a condition; `skipped` for an `if` statement with all its
             branches; `durable` or `volatile` for a variable
    """

    name: str
    span: Span
    becomes: Replacement
