"""Formats the line that reports how a search was cross-checked."""

from __future__ import annotations

from modelcheck.report.reasons import reason_text, stopped_by
from modelcheck.results.agreement import Agreement
from modelcheck.results.reasons import Stopped
from modelcheck.text import plural


def remark(agreement: Agreement) -> str:
    """Describe the bounded search and the proofs that a search was cross-checked against.

    Example: `cross-checked by bounded search up to 6 steps and by the proof AnySize`.
    """
    parts = [f"by the proof {name}" for name in agreement.proofs]
    if agreement.steps >= 0:
        parts.insert(0, f"by bounded search up to {plural(agreement.steps, 'step')}")
    text = f"cross-checked {' and '.join(parts)}" if parts else "not cross-checked"
    if agreement.reason is not None:
        text += f"; bounded search: {why_no_further(agreement)}"
    if agreement.open:
        text += f"; the solver could not decide {', '.join(agreement.open)}"
    return text


def why_no_further(agreement: Agreement) -> str:
    """Explain why a cross-check's bounded search ended before its bound; "" if it did not."""
    if isinstance(agreement.reason, Stopped):
        return stopped_by(agreement.reason.stops)
    return reason_text(agreement.reason)
