"""Turns the parser's errors into messages that explain the mistake in terms of the language.

The parser stops at one token and knows what it could have accepted there. A `Situation` holds both.
`RULES` are tried in order, and the first that recognises the mistake writes the message. The others
return None. Rules that use more evidence than the position come first.

For `n.up = true` in an action, the parser stops at `s.found`, which is `=`. The tokens around it
are `s.before` and `s.after`, the line's first word is `s.head`, and `s.accepted` includes `:=`.
"""

from __future__ import annotations

from typing import Final

from modelcheck.language.parse.mistakes import (
    blocks,
    foreign,
    processes,
    signs,
    starts,
    temporal,
    terms,
)
from modelcheck.language.parse.mistakes.situation import DEDENT, Rule, Situation, examples
from modelcheck.language.parse.mistakes.tuple_types import nested_type, tuple_type
from modelcheck.support.diagnostics import Diagnostic

RULES: Final[tuple[Rule, ...]] = (
    blocks.unexpected_indent,
    blocks.missing_body,
    blocks.message,
    tuple_type,
    nested_type,
    terms.local_names,
    temporal.unsupported_form,
    foreign.foreign,
    blocks.lone_else,
    processes.incomplete_either,
    processes.misplaced_line,
    blocks.indented_declaration,
    starts.random_runs,
    blocks.trailing,
    terms.temporal,
    blocks.body_on_header_line,
    signs.each_basic,
    signs.second_on_line,
    signs.lower_constructor,
    signs.equals,
    signs.colons,
    signs.element_types,
    terms.range_as_value,
    terms.relations,
    terms.prefixes,
    terms.operators,
    starts.statements,
    starts.expectations,
    starts.order_in_proof,
    signs.names,
    terms.shared_domain,
    terms.missing_words,
)


def diagnose(situation: Situation) -> Diagnostic:
    """Return the most specific diagnostic for a syntax error."""
    for rule in RULES:
        found = rule(situation)
        if found is not None:
            return found
    return _not_understood(situation)


def _not_understood(s: Situation) -> Diagnostic:
    place = f"`{s.found}`" if s.found else "end of line"
    wanted = sorted(s.accepted - {DEDENT})
    statement = s.head if s.in_body and s.head not in ("operation", "state") else ""
    note = examples(s.declaration, statement)
    if 0 < len(wanted) <= 4:
        shown = [w if " " in w else f"`{w}`" for w in wanted]
        note = f"expected {' or '.join(shown)}\n\n{note}"
    after = f" after `{s.before}`" if s.before else ""
    return s.report("syntax", f"unexpected {place}{after}", note=note)
