"""Diagnoses temporal formulas that are not among the forms that a liveness property can have.

Inside a condition the parser takes a word such as `eventually` for a name, and stops only at the
next token. The operator is then `s.before`, and not `s.found`.

The help depends on the *outline* of the line: its operators without the conditions between them.
That of `always (p implies eventually q)` is "always implies eventually".
"""

from __future__ import annotations

import re
from itertools import accumulate
from typing import Final

from modelcheck.language.parse.mistakes.situation import Situation
from modelcheck.support.diagnostics import TEMPORAL_FORMS, TEMPORAL_WORDS, Diagnostic, near

_PREFIX_OPERATORS: Final = TEMPORAL_WORDS | {"next", "never"}
_INFIX_OPERATORS: Final = frozenset(["~>", "until", "unless"])

_FOR_GOOD: Final = "(always eventually|eventually always)"
_FORM: Final = f"({_FOR_GOOD}|eventually|~>|~> always|exists eventually always)"
_SEEN: Final = "let a `ghost` variable `seen` record that `p` has been true, and write"
_IF_IT_STARTS: Final = 'for "if the run starts with p", add the line `init p` to the check'

_HELP: Final = {
    "~> eventually": (
        "remove `eventually`: `p ~> q` already means that `q` eventually follows `p`"
    ),
    "(~>|always implies) eventually always": "write `p ~> always q`, which means the same",
    "(~>|always implies) always eventually": f"{_SEEN} `always eventually (seen implies q)`",
    "always implies eventually": 'write `p ~> q` for "whenever p is true, q is eventually true"',
    "implies eventually": (
        f'{_IF_IT_STARTS}, and write `eventually q`; for "whenever p is true", write `p ~> q`'
    ),
    f"implies {_FORM}": f"{_IF_IT_STARTS}, and keep only what follows `implies`",
    f"{_FOR_GOOD} implies {_FORM}": (
        "write the assumption with `if` and `then`: `if eventually always p then eventually q`"
    ),
    "(eventually implies|if eventually then) eventually": (
        f"{_SEEN} `seen ~> reached`, where `reached` records the same of `q`"
    ),
    r"eventually \(and\) eventually": f"{_SEEN} `eventually (seen and q)`",
    f"{_FORM}( and {_FORM})+": "put each temporal formula on its own line; all lines must hold",
    "eventually or eventually": "write `eventually (p or q)`, which means the same",
    "always eventually or always eventually": (
        "write `always eventually (p or q)`, which means the same"
    ),
    "eventually always or eventually always": (
        "write `exists first in bool: eventually always (if first then p else q)`"
    ),
    "not eventually always": "write `always eventually not p`, which means the same",
    "not always eventually": "write `eventually always not p`, which means the same",
    "not always": "write `eventually not p`, which means the same",
    "never|not eventually": (
        "if a condition must never be true, declare an `invariant` with its negation"
    ),
    "always": "for a condition that must be true in every state, write `invariant Name` instead",
    "exists (always )?eventually": (
        "put `exists` after `eventually`, which means the same: `eventually exists n in Node: p`"
    ),
    "eventually exists always": "write `exists n in Node: eventually always p`",
    ".*(next|until|unless).*": "to restrict what may happen next, declare a `step` property",
    _FORM: "remove the parentheses around the temporal operator",
}
"""For the outlines that match a pattern, how to say the same. The first that matches counts."""

_OTHERWISE: Final = (
    "to check any other formula, export the model with `check --tla`, and add it there"
)


def unsupported_form(s: Situation) -> Diagnostic | None:
    """Diagnose a nested or combined temporal operator, or one that the language does not have."""
    if s.declaration != "liveness" or s.in_header or s.where != "token":
        return None
    words = [token.text for token in s.line.tokens]
    outline = _outline(words)
    if (at := _misplaced(s, words, outline)) is None:
        return None
    helps = (
        text
        for pattern, text in _HELP.items()
        if re.fullmatch(pattern, outline) and (pattern != _FORM or _is_whole_formula(words, at))
    )
    return s.report(
        "unsupported-temporal",
        f"`{words[at]}` is not supported in this temporal formula",
        at=s.line.tokens[at],
        note=TEMPORAL_FORMS,
        help=next(helps, _OTHERWISE),
    )


def _is_whole_formula(words: list[str], at: int) -> bool:
    """Return false if an operator's parentheses are an operand, as in `p == (eventually q)`."""
    depths = list(accumulate((word == "(") - (word == ")") for word in words))
    start = max((n for n in range(at) if depths[n] < depths[at]), default=-1)
    before = [word for word in words[: start + 1] if word != "("]
    end = next((n for n in range(at, len(words)) if depths[n] < depths[at]), len(words))
    return before[-1:] in ([], [":"], ["~>"], ["always"], ["eventually"]) and {*words[end:]} <= {
        ")"
    }


def _misplaced(s: Situation, words: list[str], outline: str) -> int | None:
    """Return the position of the operator at which the parser has failed, if it is one."""
    # The parser accepts `and` only after a complete operand.
    after_operand = "and" in s.accepted
    is_field = s.index >= 2 and words[s.index - 2] == "."
    is_bare_always = s.accepted == {"eventually"} and not near(s.found, ["eventually"])
    if after_operand and s.found in _INFIX_OPERATORS:
        return s.index
    if s.found == "implies" and outline.startswith("implies"):
        return s.index
    if s.before in _PREFIX_OPERATORS and not is_field and (after_operand or is_bare_always):
        return s.index - 1
    is_other_word = s.accepted <= {"always", "eventually", "forall"} and not near(
        s.found, s.accepted
    )
    if is_other_word and outline.startswith(("exists", "if")):
        return words.index(outline.split()[0])
    return None


def _outline(words: list[str]) -> str:
    """Return the temporal operators of a line, and the words that have one as an operand."""
    kept: list[str] = []
    depth = 0
    for at, word in enumerate(words):
        depth += (word == "(") - (word == ")")
        rest = [later for later in words[at + 1 :] if later not in ("(", "not")]
        if word == "exists" and ":" in rest:
            rest = rest[rest.index(":") + 1 :]
        is_before_operator = bool(rest) and rest[0] in TEMPORAL_WORDS
        if word == "implies" and kept and "~>" in rest:
            is_before_operator = True
        if word in _PREFIX_OPERATORS | _INFIX_OPERATORS:
            kept += [] if words[at - 1 : at] == ["."] else [word]
        elif word in ("and", "or") and is_before_operator:
            kept.append(f"({word})" if depth else word)  # in parentheses it is part of a goal
        elif word in ("implies", "not", "exists", "if", "then") and is_before_operator:
            kept.append(word)
    return " ".join(kept)
