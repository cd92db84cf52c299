"""The context of a syntax error, and helpers for writing its message."""

from __future__ import annotations

import textwrap
from collections.abc import Callable, Iterable
from typing import Final, Literal, TypeAlias

from modelcheck.language.parse.examples import EXAMPLES, STATEMENT_EXAMPLES
from modelcheck.language.parse.lines import LogicalLine, Piece, keyword_of
from modelcheck.language.parse.tokens import RawToken
from modelcheck.language.parse.words import INFIX_SYMBOLS, INFIX_WORDS, OPENERS, WITH_STEPS
from modelcheck.support.diagnostics import Diagnostic, Label, listing
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source, Span

LOWER: Final = "a lower-case name"
UPPER: Final = "an upper-case name"
NUMBER: Final = "a number"
LINE_END: Final = "the end of the line"
INDENT: Final = "an indented line"
DEDENT: Final = "the end of the block"

COMPARISONS: Final = frozenset(["==", "!=", "<", "<=", ">", ">="])
RELATIONS: Final = COMPARISONS | {"is", "in", "subset"}
UPDATES: Final = frozenset([":=", "+=", "-="])
INFIX: Final = (INFIX_WORDS | INFIX_SYMBOLS | {"."}) - UPDATES
BODIES: Final = WITH_STEPS | {"action", "fault", "fair", "strongly", "effect", "object"}

Where: TypeAlias = Literal["token", "line end", "indent", "dedent"]


@frozen
class Situation:
    """The context of a syntax error: where the parser stopped, and what it expected there.

    where     at a token, at the end of a line, or at the start or end of a block
    line      the logical line
    index     the token's index in the line; the number of tokens at the line's end
    split     true if the parser consumed a part of the token, such as the `:` of `:=`
    accepted  the expected keywords and symbols, and token classes such as `LOWER`
    """

    source: Source
    piece: Piece
    line: LogicalLine
    index: int
    where: Where
    split: bool
    accepted: frozenset[str]

    @property
    def found(self) -> str:
        """The text of the unexpected token; empty if the parser did not stop at a token."""
        return self.line.tokens[self.index].text if self.where == "token" else ""

    @property
    def token(self) -> RawToken:
        """The unexpected token, or the line's last token if the parser stopped at its end."""
        return self.line.tokens[min(self.index, len(self.line.tokens) - 1)]

    @property
    def before(self) -> str:
        """The text of the token before the error on its line, or the empty string."""
        return self.line.tokens[self.index - 1].text if self.index > 0 else ""

    @property
    def after(self) -> str:
        """The text of the token after the error on its line, or the empty string."""
        following = self.line.tokens[self.index + 1 : self.index + 2]
        return following[0].text if following else ""

    @property
    def declaration(self) -> str:
        """The keyword of the declaration that contains the error."""
        return keyword_of(self.piece.lines[0].tokens)

    @property
    def head(self) -> str:
        """The first word of the line that contains the error."""
        return self.line.first.text

    @property
    def in_header(self) -> bool:
        """True if the error is in the first line of its declaration."""
        return self.line is self.piece.lines[0]

    @property
    def in_body(self) -> bool:
        """True if the error is in the body of an action, fault, effect, object or process."""
        return self.declaration in BODIES and not self.in_header

    @property
    def wants_term(self) -> bool:
        """True if the parser would have accepted the start of an expression."""
        return {"(", NUMBER, "none"} <= self.accepted

    @property
    def enclosing(self) -> RawToken | None:
        """The innermost bracket that is open at the error, if any."""
        stack: list[RawToken] = []
        for token in self.line.tokens[: self.index]:
            if token.text in OPENERS:
                stack.append(token)
            elif token.text in OPENERS.values():
                stack.pop()
        return stack[-1] if stack else None

    def word(self, kind: str = "") -> bool:
        """Return true if the unexpected token is a word, of the case `kind` if that is given."""
        letter = self.found[:1]
        if kind == LOWER:
            return letter.islower()
        if kind == UPPER:
            return letter.isupper()
        return letter.isalpha() or letter == "_"

    def report(
        self,
        id: str,
        headline: str,
        *,
        at: RawToken | None = None,
        label: str = "",
        labels: Iterable[tuple[RawToken, str]] = (),
        note: str = "",
        help: str = "",
    ) -> Diagnostic:
        """Build a diagnostic at `at`, or by default at the position of the syntax error."""
        token = at or self.token
        span = token.span(self.source)
        if at is None and self.where != "token":
            span = Span(self.source, span.end, span.end)
        return Diagnostic(
            id,
            headline,
            Label(span, label),
            tuple(Label(t.span(self.source), text) for t, text in labels),
            (note,) if note else (),
            (help,) if help else (),
        )

    def wrong_case(self, name: RawToken, note: str = "", more: str = "") -> Diagnostic:
        """Build the diagnostic for a name whose first letter has the wrong case.

        note, more  what to say before the usual note, and after the usual help
        """
        case = "an upper"
        things = UPPER_THINGS
        other = upper_case(name.text)
        if name.text[0].isupper():
            case = "a lower"
            things = LOWER_THINGS
            other = lower_case(name.text)
        headline = f"`{name.text}` must start with {case}-case letter"
        help = f"write `{other}`{more}"
        return self.report("case-of-name", headline, at=name, note=note + things, help=help)


Rule: TypeAlias = Callable[[Situation], Diagnostic | None]
"""A function that returns the diagnostic for a mistake that it recognises, and otherwise None."""


LOWER_THINGS: Final = (
    "names of groups, variables, fields, `let`s, actions, effects and checks start with a "
    "lower-case letter"
)
UPPER_THINGS: Final = (
    "names of types, variants, parameters, sorts, properties, templates, objects and proofs "
    "start with an upper-case letter"
)


def examples(declaration: str, statement: str = "") -> str:
    """Return a note that shows a correct example of a declaration or statement."""
    statement = {"elif": "if", "else": "if"}.get(statement, statement)
    if statement and declaration in BODIES:
        example = STATEMENT_EXAMPLES.get(statement, STATEMENT_EXAMPLES["update"])
        return f"for example:\n\n{indented(example)}"
    example = EXAMPLES.get(declaration, "")
    word = {
        "fair": "action",
        "strongly": "action",
        "always": "always possible",
        "sequentially": "sequentially consistent",
    }.get(declaration, declaration)
    return f"example of `{word}`:\n\n{indented(example)}" if example else ""


def indented(text: str) -> str:
    """Indent every line of a text by two spaces."""
    return textwrap.indent(text, "  ")


def did_you_mean(words: list[str]) -> str:
    """Return a "did you mean ...?" hint, or the empty string if there are no suggestions."""
    return f"did you mean {listing(words, 'or')}?" if words else ""


def lower_case(name: str) -> str:
    """Convert a name to snake_case."""
    letters = [
        ("_" if i and c.isupper() and not name[i - 1].isupper() and name[i - 1] != "_" else "") + c
        for i, c in enumerate(name)
    ]
    return "".join(letters).lower()


def upper_case(name: str) -> str:
    """Convert a name to UpperCamelCase."""
    return "".join(part[:1].upper() + part[1:] for part in name.split("_") if part) or "X"
