"""Reads the parameters of a user's function."""

from __future__ import annotations

import inspect
from annotationlib import Format
from collections.abc import Callable


def parameters_of(function: Callable[..., object]) -> list[inspect.Parameter]:
    """Return the parameters. Raises TypeError or ValueError as `inspect.signature` does."""
    # By default the annotations are evaluated, and one may name what only a type checker imports.
    return list(inspect.signature(function, annotation_format=Format.STRING).parameters.values())
