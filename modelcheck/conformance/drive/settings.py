"""The options of `drive`."""

from __future__ import annotations

from typing import Literal, TypeAlias, get_args

from modelcheck.lazy_attrs import frozen

Cover: TypeAlias = Literal["guards", "pairs", "transitions", "random"]

DEFAULT_STEPS = 5000
DEFAULT_SECONDS = 20.0
"""Without a budget, the optional goals are given up after this many steps or seconds in total."""


@frozen
class Settings:
    """What to cover, and for how long. docs/reference/drive.md describes each field."""

    cover: Cover = "guards"
    steps: int | None = None
    seconds: float | None = None
    seed: int = 0
    patience: float = 2.0
    timeout: float = 30.0

    def validate(self) -> None:
        """Raise ValueError if a field is out of range."""
        if self.cover not in get_args(Cover):
            raise ValueError(f"`cover` must be one of {get_args(Cover)}, not {self.cover!r}")
        for name in ("steps", "seconds", "patience", "timeout"):
            value = getattr(self, name)
            if value is not None and not value > 0:
                raise ValueError(f"`{name}` must be positive, not {value!r}")
