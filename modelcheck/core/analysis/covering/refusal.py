"""Why a set is not covered."""

from __future__ import annotations

from enum import Enum, auto
from typing import NamedTuple

from modelcheck.support.source import Span


class Obstacle(Enum):
    """The ways in which code could notice that a set has more elements than it should."""

    CONSTRAINT = auto()
    LIMIT = auto()
    STEP_PROPERTY = auto()
    MIXED_LINE = auto()
    """More elements can make a line of an invariant both true and false."""
    MIXED_GUARD = auto()
    """More elements can disable a step, and no one largest subset enables it."""
    NO_LOSS = auto()
    """Something needs an element to be absent, but the set has no unlimited loss."""
    BRANCH = auto()
    UPDATE = auto()
    HIDDEN_ERROR = auto()
    NO_REAL_RUN = auto()
    """The search has found something that needs a loss which the model does not allow."""
    TOO_MANY = auto()
    """The search has met more different elements than it can store."""


class Refusal(NamedTuple):
    """The line that keeps the variable `name` from being covered."""

    name: str
    obstacle: Obstacle
    span: Span | None


class Refused(Exception):
    """Raised for a line that breaks a condition."""

    def __init__(self, obstacle: Obstacle, span: Span | None) -> None:
        super().__init__(obstacle)
        self.obstacle = obstacle
        self.span = span
