"""The standard error as it was before pytest captured it.

pytest shows captured output only after a test, so the last words of a process would be lost.
"""

from __future__ import annotations

import os
from collections.abc import Callable

_descriptors = [2]


def stderr_descriptor() -> int:
    """Return the file descriptor for a message that is written just before the process exits."""
    return _descriptors[-1]


def remember_stderr() -> Callable[[], None]:
    """Keep a copy of the present standard error, and return the function that closes the copy."""
    _descriptors.append(os.dup(2))
    return lambda: os.close(_descriptors.pop())
