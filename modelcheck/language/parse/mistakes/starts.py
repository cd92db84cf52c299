"""Diagnoses syntax errors in the keywords of statements, expectations and declarations.

The parser takes an unknown first word, `s.head`, for the start of an update. So in `require n.up`
it stops at the second token (`s.index` is 1), and `s.accepted` has the update operators. The
tables map each of our keywords to the words that people write in its place.
"""

from __future__ import annotations

from itertools import takewhile
from typing import Final

from modelcheck.language.parse.lines import Piece
from modelcheck.language.parse.mistakes.situation import INFIX, UPDATES, Situation, did_you_mean
from modelcheck.language.parse.words import DECLARATIONS, INNER, STATEMENTS
from modelcheck.support.diagnostics import Diagnostic, Label, listing, near, pattern_for
from modelcheck.support.source import Source

_FOREIGN_STATEMENTS: Final = {
    "when": (
        "require",
        "requires",
        "assume",
        "await",
        "guard",
        "pre",
        "where",
        "enabled",
        "unless",
    ),
    "let": ("var", "val", "const", "def", "local"),
    ":=": ("set", "assign", "put"),
    "for": ("foreach", "forall", "while", "loop"),
    "elif": ("elsif", "elseif"),
    "return": ("yield", "ret"),
}


def statements(s: Situation) -> Diagnostic | None:
    """Diagnose an unknown statement keyword, or an expression that is used as a statement."""
    if not s.in_body:
        return None
    known = [w for w, others in _FOREIGN_STATEMENTS.items() if s.head in others]
    known = known or near(s.head, STATEMENTS)
    if s.index == 1 and s.accepted >= UPDATES and (s.word() or s.found in ("(", "{")):
        return s.report(
            "unknown-statement",
            f"unknown statement `{s.head}`",
            at=s.line.first,
            note="a statement is an update or a call of an effect, or starts with one of: "
            + " ".join(sorted(STATEMENTS)),
            help=f"did you mean {listing(known, 'or')}?" if known else "",
        )
    bare = s.accepted >= UPDATES and (s.where == "line end" or s.found in INFIX | {"with"})
    starts = s.index == 0 and "when" in s.accepted and s.where == "token"
    if bare or starts:
        return s.report(
            "expression-as-statement",
            "expected a statement, found an expression",
            at=s.line.first,
            help="start the line with `when` for a guard, or use `:=` for an assignment",
        )
    return None


_OTHER_VERDICTS: Final = {
    "holds": ("true", "ok", "passes", "succeeds", "satisfied", "valid", "proved", "always"),
    "fails": ("violated", "violates", "broken", "breaks", "false", "wrong", "invalid", "never"),
    "blocks": ("stuck", "deadlocks", "deadlocked"),
    "livelocks": ("loops", "cycles", "starves"),
}


def random_runs(s: Situation) -> Diagnostic | None:
    """Diagnose `holds in 100 runs`, and a number of runs that is written as reports write it."""
    if s.declaration != "check" or s.head != "expect":
        return None
    if s.before == "holds" and s.found == "in":
        headline = "random runs cannot show that something holds"
        return s.report("invalid-sampling", headline, help="write `no failure in 50000 runs`")
    if s.found == "," and "runs" in s.accepted:
        return s.report("invalid-sampling", "a number has no commas", help="write `in 50000 runs`")
    return None


def expectations(s: Situation) -> Diagnostic | None:
    """Diagnose an unknown or missing verdict, or a missing property, in an `expect` line."""
    if s.declaration != "check" or s.head != "expect" or not s.accepted >= _OTHER_VERDICTS.keys():
        return None
    if s.before == "expect" or s.before == ",":
        return None
    if s.word():
        known = [verdict for verdict, others in _OTHER_VERDICTS.items() if s.found in others]
        return s.report(
            "unknown-verdict",
            f"unknown verdict `{s.found}`",
            note="the verdicts are `holds`, `fails`, `blocks` and `livelocks`",
            help=did_you_mean(known or near(s.found, _OTHER_VERDICTS)),
        )
    alone = [v for v, others in _OTHER_VERDICTS.items() if s.before in (v, *others)]
    if alone:
        return s.report(
            "missing-name",
            f"expected a property name before `{s.before}`",
            at=s.line.tokens[s.index - 1],
            help=f"name the property: `P {alone[0]}`",
        )
    return s.report(
        "missing-verdict",
        f"expected a verdict after `{s.before}`",
        at=s.line.tokens[s.index - 1],
        note="in an `expect` line, each property name is followed by its expected verdict",
        help=f"write `{s.before} holds`, `{s.before} fails`, `{s.before} blocks` or "
        f"`{s.before} livelocks`",
    )


_FOREIGN_DECLARATIONS: Final = {
    "protocol": ("module", "spec", "model", "system", "machine", "package"),
    "import": ("include", "using", "extends", "from", "require"),
    "param": ("const", "constant", "constants", "parameter", "params"),
    "state": ("var", "variable", "variables", "vars", "volatile", "ghost", "each", "channel"),
    "type": ("enum", "struct", "record", "datatype", "union"),
    "let": ("def", "define", "fun", "function", "val", "pure", "operator", "macro", "predicate"),
    "action": ("rule", "transition", "event", "next", "method"),
    "process": ("proc", "thread", "task", "actor"),
    "invariant": ("property", "safety", "theorem", "inv", "always"),
    "liveness": ("temporal", "eventually", "fairness", "ltl"),
    "check": ("test", "run", "scenario", "config", "instance"),
    "assumption": ("assume", "assumes", "assumed", "assuming"),
    "stops": ("terminates", "stop", "done"),
}


def unknown_start(source: Source, piece: Piece) -> Diagnostic:
    """Diagnose an unindented line that does not begin with a declaration keyword."""
    line = piece.lines[0]
    word = line.first.text
    at = Label(line.first.span(source))
    texts = [token.text for token in line.tokens]
    if word in STATEMENTS | INNER and word not in ("volatile", "ghost", "each", "channel"):
        return Diagnostic(
            "misplaced-keyword",
            f"`{word}` is not allowed at the top level",
            at,
            notes=(f"`{word}` can only be used inside a declaration",),
            help=("indent the line to make it part of the declaration above",),
        )
    if UPDATES & set(texts) or (len(texts) > 1 and texts[1] == "."):
        return Diagnostic(
            "statement-in-first-column",
            "statement outside an action",
            at,
            notes=("only declarations start in the first column",),
            help=("indent the statement by two spaces to make it part of the action above",),
        )
    if pattern := pattern_for(word):
        return Diagnostic("other-language", f"`{word}` is not supported", at, help=(pattern,))
    known = [w for w, others in _FOREIGN_DECLARATIONS.items() if word.lower() in others]
    known = known or near(word, DECLARATIONS)
    shown = word if len(word) <= 30 else word[:27] + "..."
    return Diagnostic(
        "unknown-keyword",
        f"expected a declaration, found `{shown}`",
        at,
        notes=()
        if known
        else ("a declaration starts with one of: " + " ".join(sorted(DECLARATIONS)),),
        help=(did_you_mean(known[:4]),) if known else (),
    )


def order_in_proof(s: Situation) -> Diagnostic | None:
    """Diagnose a `for any`, `with` or `faults` line that comes too late in a `proof` block."""
    headers = ["for", "with", "faults"]
    if s.declaration != "proof" or s.head not in headers or s.index > 1:
        return None
    earlier = takewhile(lambda line: line is not s.line, s.piece.lines[1:])
    if all(line.first.text in headers[: headers.index(s.head)] for line in earlier):
        return None
    return s.report(
        "syntax",
        f"misplaced `{s.head}` line in a proof",
        at=s.line.first,
        help="the order is `for any`, `with`, `faults`, each at most once, and then the goals",
    )
