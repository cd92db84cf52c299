"""The parser: turns the text of a model file into a syntax tree, using Lark.

A file is parsed piece by piece, so every declaration with a syntax error is reported, and none
hides the next.

Building the parser from grammar.lark takes longer than a small check, so the wheel has it ready.
With another version of Lark, or in a checkout, it is built on first use and saved in the cache.
"""

from __future__ import annotations

import functools
import io
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any, Final

import lark
from attrs import evolve
from lark import Lark, Token
from lark.exceptions import UnexpectedInput
from lark.lark import PostLex
from lark.lexer import PatternRE, PatternStr, TerminalDef

from modelcheck.language.parse import tree as t
from modelcheck.language.parse.builder import Builder, Item, Protocol
from modelcheck.language.parse.lexical import lexical_errors
from modelcheck.language.parse.lines import Piece, SourceLayout, keyword_of, lay_out
from modelcheck.language.parse.mistakes import diagnose, situation
from modelcheck.language.parse.mistakes.starts import unknown_start
from modelcheck.language.parse.words import DECLARATIONS, DEEPEST_TERM
from modelcheck.support.cache import prebuilt
from modelcheck.support.diagnostics import Collector, Diagnostic, Label
from modelcheck.support.source import Source, Span


def parse(source: Source) -> t.File:
    """Parse a source file into its syntax tree.

    Raises SpecError with all syntax errors, in general at most one for each declaration.
    """
    collector = Collector()
    file = parse_partly(source, collector)
    collector.raise_if_errors()
    return file


def parse_partly(source: Source, collector: Collector) -> t.File:
    """Parse the declarations that have no syntax error, and report errors to `collector`."""
    layout = lay_out(source)
    for diagnostic in lexical_errors(layout):
        collector.report(diagnostic)
    damaged = [d.primary.span.start for d in collector.found if d.primary]
    builder = Builder(source, layout.docs, collector, parse)
    items: list[Item] = []
    unknown_before = False
    for piece in layout.pieces:
        known = keyword_of(piece.lines[0].tokens) in DECLARATIONS
        reported = len(collector.found)
        if any(piece.start <= offset < piece.end for offset in damaged):
            pass
        elif not known:
            # Consecutive unknown lines have one cause, such as a body that is not indented.
            if not unknown_before:
                collector.report(unknown_start(source, piece))
        else:
            item = _parse_piece(layout, piece, builder, collector)
            if item is not None:
                items.append(item)
        # Nor is a body in the first column reported after the header that lacks it.
        headless = any(d.id == "missing-body" for d in collector.found[reported:])
        unknown_before = not known or headless
    if not layout.pieces and not collector.found:
        help = ["start with `protocol Name`, or create a model with `modelcheck new`"]
        collector.error("empty-file", "the file has no declarations", Span(source, 0, 0), help=help)
    _protocol_lines(items, collector)
    wrong = [d.primary.span.start for d in collector.errors if d.primary]
    sound = [i for i in items if not any(i.span.start <= at <= i.span.end for at in wrong)]
    return _file(layout, sound)


def declaration(source: Source) -> t.AnyDeclaration | t.ForProofs | None:
    """Parse a text as one declaration, or return None without diagnosing the error."""
    try:
        _raw(lay_out(source).masked)
    except UnexpectedInput:
        return None
    return next(iter(parse_partly(source, Collector()).written), None)


def _parse_piece(
    layout: SourceLayout, piece: Piece, builder: Builder, collector: Collector
) -> Item | None:
    try:
        raw = _raw(layout.masked[piece.start : piece.end])
    except UnexpectedInput as error:
        stopped = _situation(layout.source, piece, error)
        found = diagnose(stopped)
        if not _already_reported(found, stopped, collector):
            collector.report(found)
        return None
    item = builder.build(raw, piece.start)
    # An expression is no deeper than its line has tokens, so only long lines need this check.
    if max(len(line.tokens) for line in piece.lines) > DEEPEST_TERM // 2:
        too_deep = _too_deep(item)
        if too_deep is not None:
            collector.report(too_deep)
    return item


@functools.lru_cache(maxsize=1024)
def _raw(piece: str) -> lark.Tree[Token]:
    """Parse one piece with Lark. Cached, because an edit leaves most pieces unchanged."""
    return grammar().parse(piece)


def _already_reported(
    found: Diagnostic, stopped: situation.Situation, collector: Collector
) -> bool:
    """Return true if the error is a use of a reserved word that has already been reported."""
    words = {d.primary.span.text for d in collector.found if d.id == "reserved-word" and d.primary}
    if found.id == "reserved-word":
        return stopped.found in words
    return stopped.before in words and stopped.accepted == {situation.LOWER}


def _too_deep(item: t.Node) -> Diagnostic | None:
    stack = [(node, 0) for node in (item, *t.messages(item))]
    while stack:
        node, depth = stack.pop()
        if depth > DEEPEST_TERM:
            return Diagnostic(
                "too-deep",
                f"expression nested more than {DEEPEST_TERM} levels deep",
                Label(node.span),
                notes=("each operator in a chain counts as one level",),
                help=("split the expression up with `let`",),
            )
        stack.extend((child, depth + 1) for child in t.children(node))
    return None


def _protocol_lines(items: Iterable[Item], collector: Collector) -> None:
    for number, item in enumerate(items):
        if isinstance(item, Protocol) and number > 0:
            collector.error(
                "protocol-not-first",
                f"`protocol {item.name.name}` must be the first declaration",
                item.span,
                help=["move this line to the top; a file has at most one `protocol` line"],
            )
        elif isinstance(item, t.Extends) and number > 0:
            collector.error(
                "invalid-extension",
                "`extends` must be the first declaration of a proof file",
                item.span,
                help=["to use the names of another file, write `import`"],
            )


def _file(layout: SourceLayout, items: list[Item]) -> t.File:
    span = Span(layout.source, 0, len(layout.source.text))
    declarations = tuple(item for item in items if not isinstance(item, Protocol | t.ForProofs))
    for_proofs = tuple(item for item in items if isinstance(item, t.ForProofs))
    file = t.File(None, declarations, doc=layout.head_doc, for_proofs=for_proofs, span=span)
    match items:
        case [Protocol(name=name) as line, *_]:
            return evolve(file, protocol=name, doc=layout.docs.get(line.span.start))
        case [t.Extends(), *_]:  # its declarations have a meaning only inside the other file
            return evolve(file, declarations=(), for_proofs=(*for_proofs, *declarations))
    return file


# --- what the parser stopped at ------------------------------------------------------


def _situation(source: Source, piece: Piece, error: UnexpectedInput) -> situation.Situation:
    """Locate Lark's error among the logical lines and tokens of a piece.

    For the line `n.up = true`, `where` is "token", `index` is 3, and `accepted` includes `:=`.
    Lark's positions count from the start of the piece, and those of our tokens from that of the
    file. `split` is true if Lark has stopped inside one of our tokens, as after the `:` of `:=`.
    """
    token = getattr(error, "token", None)
    kind = token.type if isinstance(token, Token) else ""
    offset = piece.end if error.pos_in_stream is None else piece.start + error.pos_in_stream
    where: situation.Where = "token"
    if kind in ("_NL", "$END"):
        where = "line end"
    elif kind in ("_INDENT", "_DEDENT"):
        where = "indent" if kind == "_INDENT" else "dedent"
    line = piece.lines[-1]
    for candidate in piece.lines:
        if kind == "$END":
            break
        last = candidate.tokens[-1].end
        # An indent or dedent has the place of the line end before it.
        if offset < last or (where in ("line end", "dedent") and offset <= _end(piece, candidate)):
            line = candidate
            break
    index = len(line.tokens)
    split = False
    if where == "token":
        index = next(i for i, raw in enumerate(line.tokens) if offset < raw.end)
        split = offset > line.tokens[index].start
    stopped: Any = getattr(error, "interactive_parser", None)
    accepted: set[str] = stopped.accepts() if stopped is not None else set()
    texts = frozenset(text for name in accepted for text in _texts()[name])
    return situation.Situation(source, piece, line, index, where, split, texts)


def _end(piece: Piece, line: Any) -> int:
    """Return the last offset before the first token of the next line, or the end of the piece."""
    number = piece.lines.index(line) + 1
    return piece.lines[number].first.start - 1 if number < len(piece.lines) else piece.end


_CLASSES: Final[dict[str, tuple[str, ...]]] = {
    "LOWER": (situation.LOWER,),
    "UPPER": (situation.UPPER,),
    "INT": (situation.NUMBER,),
    "STRING": ("text in quotes",),
    "_NL": (situation.LINE_END,),
    "_INDENT": (situation.INDENT,),
    "_DEDENT": (situation.DEDENT,),
    "$END": (),
}
"""Terminals that stand for a class of tokens, in words of the language."""


@functools.cache
def _texts() -> dict[str, tuple[str, ...]]:
    """Return the keywords or symbols that each terminal matches, or the name of its class."""
    texts: dict[str, tuple[str, ...]] = {}
    for terminal in grammar().terminals:
        text = terminal.pattern.value
        texts[terminal.name] = (text,)
        if isinstance(terminal.pattern, PatternRE):  # alternatives, and perhaps a lookahead
            alternatives = text.removesuffix(r"\b").partition("(?")[0].strip("()").replace("\\", "")
            texts[terminal.name] = tuple(alternatives.split("|"))
    return texts | _CLASSES


def keywords() -> frozenset[str]:
    """Return all keywords of the grammar. Most of them may be used as names elsewhere."""
    texts = (text for alternatives in _texts().values() for text in alternatives)
    return frozenset(text for text in texts if re.fullmatch("[a-z][a-z-]+", text))


# --- the grammar ---------------------------------------------------------------------


class Blocks(PostLex):
    """A Lark post-lexer that turns indentation into _INDENT and _DEDENT tokens.

    A dedent to a column where no block began has already been rejected by `lexical_errors`.
    """

    always_accept = ("_NL",)

    def process(self, stream: Iterator[Token]) -> Iterator[Token]:
        """Yield the tokens of one top-level declaration, with indents and dedents inserted."""
        columns = [0]
        for token in stream:
            yield token
            if token.type != "_NL":
                continue
            column = len(token) - token.rindex("\n") - 1
            if column > columns[-1]:
                columns.append(column)
                yield Token.new_borrow_pos("_INDENT", "", token)
            while column < columns[-1]:
                columns.pop()
                yield Token.new_borrow_pos("_DEDENT", "", token)


def is_code(child: object) -> bool:
    """Return true if a Lark token or subtree counts towards the span of its parent."""
    return not (isinstance(child, Token) and child.type.startswith("_"))


def whole_words(terminal: TerminalDef) -> None:
    """Make a keyword of the grammar match whole words only, and rank it above names."""
    if isinstance(terminal.pattern, PatternStr) and re.fullmatch(
        "[a-z][a-z-]*", terminal.pattern.value
    ):
        terminal.pattern = PatternRE(terminal.pattern.value + r"\b")
        terminal.priority = 1


def grammar_text() -> str:
    """The text of grammar.lark."""
    return Path(__file__).with_name("grammar.lark").read_text(encoding="utf-8")


def build_parser(*, strict: bool = False) -> Lark:
    """Build the parser from the grammar. With `strict`, a conflict in the grammar is an error."""
    return Lark(
        grammar_text(),
        start="item",
        parser="lalr",
        postlex=Blocks(),
        edit_terminals=whole_words,
        propagate_positions=is_code,
        strict=strict,
    )


@functools.cache
def grammar() -> Lark:
    """Return the Lark parser of the language."""

    def saved() -> bytes:
        build_parser().save(written := io.BytesIO())
        return written.getvalue()

    # Lark's option `cache` would unpickle a file that may be half written, or another user's.
    key = [lark.__version__, grammar_text(), Path(__file__).read_text("utf-8")]
    return Lark.load(io.BytesIO(prebuilt(key, saved)))
