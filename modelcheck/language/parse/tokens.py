"""A context-free scanner that splits text into words, numbers, symbols and comments.

Lark's lexer depends on the parser's state and stops at the first error. This scanner never fails,
so it serves the code that needs all of a text, valid or not: line joining, syntax error messages,
and the formatter.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from typing import Final, Literal, NamedTuple, TypeAlias

from modelcheck.language.parse.words import words
from modelcheck.support.source import Source, Span

Kind: TypeAlias = Literal[
    "word", "name", "number", "string", "symbol", "foreign", "comment", "newline", "other"
]

SYMBOLS: Final = words("""( ) [ ] { } , : . .. ' ? = == != < <= > >= + - * ++ ~> := += -= |""")

FOREIGN: Final = words(
    r"""&& || & ! ~ /\ \/ -> => ==> <=> <-> =< /= === !== <> % / // /* */ ; ** ^
    ... ..= :: *= |-> |=> << \ @ $ `"""
)
"""Symbols of other languages. None is a sequence of ours: `<-` is `<` and `-`, and not here."""


class RawToken(NamedTuple):
    """A token from `scan`; `start` and `end` are character offsets into the source text.

    A word may be a keyword in one place and a name in another, so `scan` calls none a "name".
    """

    kind: Kind
    text: str
    start: int
    end: int

    def span(self, source: Source) -> Span:
        """Return the token's span in `source`."""
        return Span(source, self.start, self.end)


def _longest_first(symbols: Iterable[str]) -> str:
    return "|".join(re.escape(symbol) for symbol in sorted(symbols, key=lambda s: (-len(s), s)))


# Foreign symbols are tried first, but only where none of ours is longer.
_PATTERN: Final = re.compile(
    rf"""
      (?P<newline> \r?\n)
    | (?P<comment> \#[^\r\n]*)
    | (?P<string>  "[^"\r\n]*")
    | (?P<word>    (?:two-writes|k-induction)(?![A-Za-z0-9_]) | [A-Za-z_][A-Za-z0-9_]*)
    | (?P<number>  [0-9][A-Za-z0-9_]*)
    | (?P<symbol>  !=(?!=) | ~>)
    | (?P<foreign> {_longest_first(FOREIGN).replace("#", r"[#]")})
    | (?P<symbol2> {_longest_first(SYMBOLS)})
    | (?P<space>   [ \t]+)
    | (?P<other>   .)
    """,
    re.VERBOSE | re.DOTALL,
)


def scan(text: str) -> Iterator[RawToken]:
    """Yield the tokens of `text` in order, skipping spaces."""
    for match in _PATTERN.finditer(text):
        kind = match.lastgroup
        if kind == "space":
            continue
        if kind == "symbol2":
            kind = "symbol"
        yield RawToken(kind, match[0], match.start(), match.end())  # type: ignore[arg-type]
