"""Gives for a time, a random value or a process id one that another process might have."""

from __future__ import annotations

import os
import string
from contextlib import suppress
from datetime import date, datetime, timedelta
from typing import Any, Final
from uuid import UUID

SCALARS: Final = (int, float, str, bytes, date, datetime, UUID)
"""The types that `other_value` takes."""

# All steps are primes, so that a remainder changes too. The first is above every process id: a
# signal to the other id must reach nobody. As seconds, it is more than a month.
_STEP: Final = 4_194_319
_STEP_OF_MILLISECONDS: Final = 4_294_967_311
_STEP_OF_A_HASH: Final = 2**61 - 1

_RUNS = (string.digits, "abcdef", "ABCDEF", string.ascii_lowercase[6:], string.ascii_uppercase[6:])
_NEXT_CHARACTER: Final = str.maketrans("".join(_RUNS), "".join(r[1:] + r[0] for r in _RUNS))
"""It keeps the format of a text: digits stay digits, and hexadecimal ones stay hexadecimal."""


def other_value(value: Any) -> Any:
    """Return another value of the same type and format, which differs in its first digits too.

    >>> other_value("worker-09af"), other_value("2027-01-08"), other_value(0.5), other_value(3)
    ('xpslfs-10ba', '2027-02-25', 0.25, 1)
    """
    match value:
        case UUID():
            return UUID(other_value(value.hex), version=value.version)
        case date():
            return value + timedelta(seconds=_STEP)
        case bytes():
            return bytes(byte ^ 1 for byte in value)
        case str():
            return _other_text(value)
        case int() if abs(value) > 2**32:
            # The sign stays, so that `abs(hash(text)) % n` changes, and the result has 64 bits.
            step = _STEP_OF_A_HASH if value > 0 else -_STEP_OF_A_HASH
            if abs(value) > _STEP_OF_A_HASH:
                return value - step
            return value + (step if abs(value) > 2**53 else _STEP_OF_MILLISECONDS)
        case _ if abs(value) > _STEP or value == os.getpid():
            return value + _STEP
        # A small number may be a delay or an index, so it must not grow.
        case int():
            return value // 2
        case _:
            return value / 2


def _other_text(text: str) -> str:
    for kind in (date, datetime):
        with suppress(ValueError):
            return str(other_value(kind.fromisoformat(text)).isoformat())
    return text.translate(_NEXT_CHARACTER)
