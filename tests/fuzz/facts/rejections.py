"""The documented limits that a fact may exceed. Any other rejection is a failure."""

from __future__ import annotations

from modelcheck.engines.solver.formulas.scalars import Unsupported
from modelcheck.support.diagnostics import Severity, SpecError

_ERRORS = ("number-too-large", "for-any-fold", "for-any-setting")
"""`modelcheck explain` describes each. The first is for arithmetic that may overflow."""

_NOT_ENCODED = "this many possible values"
"""See "Supported features" in `docs/reference/proofs.md`."""


def is_documented(error: Exception) -> bool:
    """Return true if a model was rejected only for exceeding documented limits."""
    if isinstance(error, Unsupported):
        return _NOT_ENCODED in str(error)
    return isinstance(error, SpecError) and all(
        each.id in _ERRORS for each in error.diagnostics if each.severity is Severity.ERROR
    )
