"""Diagnoses temporal formulas that are not among the forms that a liveness property can have.

These forms are `p ~> q`, `eventually p`, `always eventually p` and `eventually always p`,
optionally under `forall`. Inside `p` or `q` the parser takes a word such as `eventually` for a
name, and stops only at the next token. The operator is then `s.before`, and not `s.found`.
"""

from __future__ import annotations

from typing import Final

from modelcheck.language.parse.mistakes.situation import Situation
from modelcheck.support.diagnostics import TEMPORAL_FORMS, TEMPORAL_WORDS, Diagnostic, near

_PREFIX_OPERATORS: Final = TEMPORAL_WORDS | {"next", "never"}
_INFIX_OPERATORS: Final = frozenset(["~>", "until", "unless"])


def unsupported_form(s: Situation) -> Diagnostic | None:
    """Diagnose a nested or combined temporal operator, or one that the language does not have."""
    if s.declaration != "liveness" or s.in_header or s.where != "token":
        return None
    words = [token.text for token in s.line.tokens]
    # The parser accepts `and` only after a complete operand.
    after_operand = "and" in s.accepted
    is_field = s.index >= 2 and words[s.index - 2] == "."
    is_bare_always = s.accepted == {"eventually"} and not near(s.found, ["eventually"])
    if after_operand and s.found in _INFIX_OPERATORS:
        at = s.index
    elif s.before in _PREFIX_OPERATORS and not is_field and (after_operand or is_bare_always):
        at = s.index - 1
    else:
        return None
    return s.report(
        "unsupported-temporal",
        f"`{words[at]}` is not supported in this temporal formula",
        at=s.line.tokens[at],
        note=TEMPORAL_FORMS,
        help=_rewrite(words[:at], words[at], words[at + 1 :]),
    )


def _rewrite(before: list[str], operator: str, after: list[str]) -> str:
    """Suggest a supported way to say what `operator` means between the given words."""
    previous = before[-1] if before else ""
    if operator == "eventually" and previous == "~>" and "always" not in after:
        return "remove `eventually`: `p ~> q` already means that `q` eventually follows `p`"
    starts_formula = previous in ("", ":")
    if (operator, previous) == ("eventually", "implies") or (
        operator == "always" and starts_formula and "eventually" in after
    ):
        return 'write `p ~> q` for "whenever p is true, q is eventually true"'
    if operator in TEMPORAL_WORDS and previous == "and" and TEMPORAL_WORDS & set(before):
        return "put each temporal formula on its own line; all lines must hold"
    if operator == "always" and previous == "~>":
        return "write `p ~> q`, and a `step` property `q implies q'` to say that `q` stays true"
    if operator == "never" or (operator == "eventually" and previous == "not"):
        return "if a condition must never be true, declare an `invariant` with its negation"
    if operator == "always" and starts_formula:
        return "for a condition that must be true in every state, write `invariant Name` instead"
    if operator in ("next", "until", "unless"):
        return "to restrict what may happen next, declare a `step` property"
    return ""
