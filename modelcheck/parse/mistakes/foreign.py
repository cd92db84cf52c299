"""Diagnoses syntax that belongs to other languages, and suggests the equivalent in ours."""

from __future__ import annotations

from modelcheck.diagnostics import Diagnostic, near, pattern_for
from modelcheck.parse.mistakes.situation import UPDATES, UPPER, Situation

_CHOOSE = "choose in the head, `action a(x in S)`; `the x in S: P` is the only one with P"
_WITH_BINDINGS = ("type", "use", "template", "object", "linearizable", "sequentially")
_BINDERS = {
    "choose": _CHOOSE,
    "pick": _CHOOSE,
    "any": "write `exists x in S: P`; to take any one, choose it in the head: `action a(x in S)`",
    "all": "write `forall x in S: P`",
}


def foreign(s: Situation) -> Diagnostic | None:
    """Diagnose a construct from another language, such as `x++`, `|S|` or `else if`."""
    words = [token.text for token in s.line.tokens]
    opener = s.line.tokens.index(s.enclosing) if s.enclosing and s.enclosing.text == "(" else 0
    called = words[opener - 1] if opener else ""
    if s.before in _BINDERS and s.word() and s.after == "in":
        return _answer(s, s.index - 1, f"`{s.before}`", _BINDERS[s.before])
    if called in _BINDERS and s.found == "for":
        return _answer(s, opener - 1, f"`{called}(...)`", _BINDERS[called])
    if (
        words[0] == "always"
        and s.index == 1
        and not s.word(UPPER)
        and not near(s.found, ["possible", "eventually"])
    ):
        return _answer(s, 0, "`always P`", "write `invariant Name`, and P alone on the line below")
    is_field = words[s.index - 2 : s.index - 1] in (["("], [","]) and s.before[:1].islower()
    if (
        called[:1].isupper()
        and is_field
        and s.found in ("=", ":")
        and s.declaration not in _WITH_BINDINGS
    ):
        advice = (
            f"give the fields of `{called}` in their order; `r with ({s.before} = ...)` changes one"
        )
        return _answer(s, s.index - 1, "a named argument", advice)
    if s.found == "|" and s.wants_term and "|" in words[s.index + 2 :] and s.declaration != "type":
        return _answer(s, s.index, "`|S|`", "write `size(S)`")
    if s.found == "++" and s.accepted >= UPDATES:
        return _answer(s, s.index, "`x++`", "write `+= 1`")
    is_statement = s.in_body and s.index == 1 and s.accepted >= UPDATES
    if is_statement and (s.word() or s.found.isdigit()) and pattern_for(s.head):
        return _answer(s, 0, f"`{s.head}`", pattern_for(s.head))
    if s.found in ("subseteq", "issubset") and "subset" in s.accepted:
        return _answer(s, s.index, f"`{s.found}`", "write `subset`; it allows equal sets")
    if s.declaration == "proof" and s.before == "without" and s.word():
        advice = f"leave the rule out for one call: `modelcheck prove FILE --without {s.found}`"
        return _answer(s, s.index - 1, "`without` in a proof", advice)
    if (s.before, s.found) == ("else", "if"):
        return _answer(s, s.index - 1, "`else if`", "write `elif`")
    return None


def _answer(s: Situation, at: int, what: str, ours: str) -> Diagnostic:
    return s.report(
        "other-language", f"{what} is written otherwise here", at=s.line.tokens[at], help=ours
    )
