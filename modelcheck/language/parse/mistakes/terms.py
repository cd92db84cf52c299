"""Diagnoses syntax errors in expressions: operators, quantifiers, comparisons, missing words.

A *prefix* is a keyword such as `forall` or `if`, whose expression extends as far to the right as
possible.
"""

from __future__ import annotations

from collections.abc import Container

from modelcheck.language.parse.local_lets import LocalLets
from modelcheck.language.parse.mistakes.situation import (
    INFIX,
    LINE_END,
    LOWER,
    RELATIONS,
    UPDATES,
    Situation,
    examples,
)
from modelcheck.language.parse.tokens import RawToken
from modelcheck.language.parse.words import (
    CLOSERS,
    OPENERS,
    PREFIXES,
    RESERVED,
    STATEMENTS,
    STEPS,
    steps,
)
from modelcheck.support.diagnostics import Diagnostic


def operators(s: Situation) -> Diagnostic | None:
    """Diagnose two operators in a row, or an operator that lacks an operand."""
    infix_found = s.found in INFIX and s.found != "-"
    if s.declaration == "type" and (s.before, s.found) == ("=", "|"):  # as in ML or Quint
        return s.report(
            "missing-operand",
            "unexpected `|` before the first variant",
            help="delete this `|`; it stands only between variants",
        )
    if not s.wants_term:
        return None
    defines = UPDATES | {"="}
    doubled = infix_found and s.before in INFIX | {"not"}
    if doubled or (s.found in defines and s.before in defines | INFIX):
        previous = s.line.tokens[s.index - 1]
        return s.report(
            "doubled-operator",
            f"unexpected `{s.found}` after `{s.before}`",
            labels=[(previous, "")],
            help="remove one of the operators, or add an operand between them",
        )
    ends = s.where in ("line end", "dedent") or s.found in (")", "]", "}", ",", ":", "then", "else")
    if infix_found or (
        ends and s.before in INFIX | UPDATES | {"=", "not", ":", "then", "if", "when"}
    ):
        operator = s.found if infix_found else s.before
        side = "left" if infix_found else "right"
        place = "before" if infix_found else "after"
        return s.report(
            "missing-operand",
            f"missing operand to the {side} of `{operator}`",
            at=None if infix_found or s.where == "token" else s.line.tokens[s.index - 1],
            help=f"add an expression {place} `{operator}`",
        )
    return None


def prefixes(s: Situation) -> Diagnostic | None:
    """Diagnose a quantifier, `if` or `not` that needs parentheses."""
    if s.found in PREFIXES | {"not"} and s.wants_term and s.before:
        return _as_operand(s, s.token, s.before)
    if s.found in PREFIXES and s.declaration == "liveness" and s.index == 0:
        return _around_temporal(s, s.token)
    # These two may also begin a temporal formula, so the parser has failed after them.
    if s.declaration == "liveness" and "eventually" in s.accepted and "~>" not in s.accepted:
        opened = (token for token in s.line.tokens[: s.index] if token.text in ("exists", "if"))
        has_arrow = any(token.text == "~>" for token in s.line.tokens[s.index :])
        if has_arrow and (prefix := next(opened, None)) is not None:
            return _around_temporal(s, prefix)
    return None


def _as_operand(s: Situation, prefix: RawToken, operator: str) -> Diagnostic:
    word = prefix.text
    why = "it extends as far to the right as possible"
    if word == "not":
        why = "`not` has lower precedence than comparisons"
    return s.report(
        "needs-parentheses",
        f"`{word}` needs parentheses after `{operator}`",
        at=prefix,
        note=f"an expression that starts with `{word}` cannot be an operand here, because {why}",
        help=f"put the whole expression `{word} ...` in parentheses",
    )


def _around_temporal(s: Situation, prefix: RawToken) -> Diagnostic:
    return s.report(
        "quantifier-before-temporal",
        f"`{prefix.text}` cannot enclose this temporal formula",
        at=prefix,
        note="only `forall` and an assumption can stand before `p ~> q`",
        help=f"put `({prefix.text} ...)` in parentheses on the left of `~>`",
    )


def local_names(s: Situation) -> Diagnostic | None:
    """Diagnose a local `let` or a `fold` that is misplaced or incomplete."""
    is_start = s.before in ("let", "fold") and s.word() and s.after in ("=", ":")
    if is_start and s.declaration == "liveness" and "~>" in s.accepted:
        return _around_temporal(s, s.line.tokens[s.index - 1])
    if is_start and s.index > 1 and (operator := s.line.tokens[s.index - 2].text) in INFIX:
        return _as_operand(s, s.line.tokens[s.index - 1], operator)
    ends = s.where != "token" or s.found in (*CLOSERS, ":", ",")
    if ends and "for" in s.accepted and "and" in s.accepted:
        return s.report(
            "missing-word",
            f"expected `for` after `{s.before}`",
            note="a fold is written `fold total = 0 for x in s: total + x`",
            help="add `for`, a name and its domain",
        )
    lets = LocalLets()
    for part in s.line.parts:
        lets.read([token for token in part.code if token in s.line.tokens[: s.index]])
        if part.number in s.line.let_values and part.code[-1] in s.line.tokens[: s.index]:
            lets.begin_body()
    if ends and lets.awaits_body and ":" in s.accepted:
        return s.report(
            "let-without-body",
            "this `let` has no body",
            note="a local `let` is written `let x = value: body`, without `in`",
            help="write the expression that uses the name after a `:`, or on the next line",
        )
    return None


def range_as_value(s: Situation) -> Diagnostic | None:
    """Diagnose a range `a..b` that is used as an expression."""
    if s.found != "..":
        return None
    return s.report(
        "range-as-value",
        "a range cannot be used as a value",
        note="a range can be used as a type, after `in` in a quantifier or parameter, or in a "
        "slice `s[i..j]`",
        help="compare with both ends, or declare the range with `type` and use its name",
    )


def relations(s: Situation) -> Diagnostic | None:
    """Diagnose a chained comparison, or an invalid pattern after `is`."""
    if s.found in RELATIONS and s.found not in s.accepted and s.accepted & {"and", "or"}:
        connectives = ("and", "or", "implies", "not", ":", "then", "when")
        if earlier := _nearest(s, s.index, RELATIONS, connectives):
            return _chained(s, earlier)
    if s.before == "is" or (s.before == "not" and "some" in s.accepted):
        if s.word(LOWER) and "some" in s.accepted and s.found not in RESERVED:
            note = "`is` must be followed by a variant, `some(x)` or `none`; "
            return s.wrong_case(s.token, note, ", or use `==` to compare with a variable")
        found = f"`{s.found}`" if s.found else LINE_END
        return s.report(
            "not-a-pattern",
            f"expected a pattern after `{s.before}`, found {found}",
            note="a pattern is a variant such as `Leading(t, _)`, or `some(x)`, or `none`",
            help="use `==` to compare with a value",
        )
    return None


def _chained(s: Situation, earlier: RawToken) -> Diagnostic:
    """Diagnose `a < b < c`, or `count x in S: a == b <= c` where the count was to be compared."""
    note = "the result of a comparison can only be compared again if it is in parentheses"
    help = "write two comparisons joined by `and`, or use parentheses"
    if aggregate := _nearest(s, s.line.tokens.index(earlier), ("count", "sum", "the"), PREFIXES):
        word = aggregate.text
        whole = " ".join(s.source.text[aggregate.start : s.token.start].split())
        if len(whole) > 60:
            whole = f"{word} ..."
        note = f"the body of `{word}` starts after `:` and extends as far to the right as possible"
        help = f"put the `{word}` in parentheses: `({whole}) {s.found} ...`"
    headline = f"comparisons cannot be chained: `{s.found}` follows `{earlier.text}`"
    return s.report("chained-comparison", headline, labels=[(earlier, "")], note=note, help=help)


def _nearest(
    s: Situation, end: int, wanted: Container[str], stops: Container[str]
) -> RawToken | None:
    """Return the last `wanted` token before index `end`, in the same brackets and after `stops`."""
    depth = 0
    for token in reversed(s.line.tokens[:end]):
        depth += (token.text in CLOSERS) - (token.text in OPENERS)
        if depth == 0 and token.text in wanted:
            return token
        if depth < 0 or (depth == 0 and token.text in stops):
            break
    return None


def temporal(s: Situation) -> Diagnostic | None:
    """Diagnose a temporal operator outside `liveness`, or a malformed liveness property."""
    temporal = s.found == "~>" or (
        s.before in ("always", "eventually") and s.where == "token" and LINE_END in s.accepted
    )
    if temporal and s.declaration not in ("liveness", "always"):
        return s.report(
            "temporal-outside-liveness",
            f"`{s.found if s.found == '~>' else s.before}` cannot be used in `{s.declaration}`",
            at=None if s.found == "~>" else s.line.tokens[s.index - 1],
            note="temporal operators describe whole runs; an `invariant` describes one state, "
            "and a `step` property one step",
            help="declare a `liveness` property instead",
        )
    if s.declaration != "liveness" or s.in_header or "~>" not in s.accepted:
        return None
    if s.found == "implies":
        return s.report(
            "implies-before-leads-to",
            "`implies` needs parentheses in a liveness property",
            note="the left side of `~>` cannot contain `implies` outside parentheses",
            help='write `p ~> q` for "whenever p is true, q is eventually true", or put the '
            "implication in parentheses",
        )
    if s.where == "line end":
        return s.report(
            "not-temporal",
            "liveness property without a temporal operator",
            at=s.line.first,
            note=examples("liveness"),
            help="add `~>`, `eventually` or `always eventually`; if the condition must be true "
            "in every state, declare an `invariant`",
        )
    return None


def shared_domain(s: Situation) -> Diagnostic | None:
    """Diagnose several bound names that share one domain, as in `forall n, m in Node: ...`."""
    if s.found != "," or s.accepted != {"in"}:
        return None
    names = [s.before]
    rest = list(s.line.tokens[s.index :])
    while len(rest) > 2 and rest[0].text == "," and rest[1].text.isidentifier():
        names.append(rest[1].text)
        rest = rest[2:]
    help = "give each name its own `in`: `n in Node, m in Node`"
    if len(rest) > 1 and rest[0].text == "in" and len(names) <= 4:
        domain = rest[1].text
        help = "write `" + ", ".join(f"{name} in {domain}" for name in names) + "`"
        if len(rest) > 2 and rest[2].text not in (":", ",", ")", "where", "|"):
            help = "write `" + ", ".join(f"{name} in ..." for name in names) + "`"
    return s.report(
        "missing-word",
        f"expected `in` after `{s.before}`",
        note="each name needs its own `in`",
        help=help,
    )


def missing_words(s: Situation) -> Diagnostic | None:
    """Diagnose a missing keyword, parenthesis, comma or operator."""
    if "then" in s.accepted and s.found != "then" and "if" in {t.text for t in s.line.tokens}:
        return s.report(
            "missing-then",
            "`if` expression without `then`",
            note="an `if` expression is written `if a then b else c`",
            help="add `then` after the condition",
        )
    if (
        "(" in s.accepted
        and "." not in s.accepted
        and not s.wants_term
        and s.in_header
        and (s.accepted == {"("} or (s.word() and s.found not in STATEMENTS))
    ):
        return s.report(
            "missing-bracket",
            f"expected `(` after `{s.before}`",
            note=examples(s.declaration),
            help="put the parameters or arguments in parentheses; write `()` if there are none",
        )
    begins_term = s.word() or s.found[:1].isdigit() or s.found in OPENERS or s.found in PREFIXES
    ended = s.before[:1].isalnum() or s.before in (")", "]", "}", "'", "?", "_")
    if s.where == "token" and begins_term and ended and {"and", "+", "."} & s.accepted:
        opener = s.enclosing
        if opener is not None and "," in s.accepted:
            return s.report(
                "missing-comma",
                f"missing comma between `{s.before}` and `{s.found}`",
                labels=[(opener, "inside these brackets")],
                help="separate them with a comma, or join them with an operator",
            )
        return s.report(
            "missing-operator",
            f"missing operator between `{s.before}` and `{s.found}`",
            help="add an operator between them, or start a new line",
        )
    # After `P fails in 3`, the likelier of the two units is proposed.
    accepted = {steps(s.before)} if s.accepted - {"runs"} == STEPS else s.accepted
    if accepted == {"elif", "else"}:  # a conditional expression needs `else` in any case
        accepted = {"else"}
    words = [a for a in accepted if a.isidentifier()]
    if len(accepted) == 1 and len(words) == 1:
        return s.report(
            "missing-word",
            f"expected `{words[0]}` after `{s.before}`",
            note="write `x in S`, optionally followed by `where` and a condition"
            if words == ["in"]
            else examples(s.declaration),
            help=f"add `{words[0]}`",
        )
    return None
