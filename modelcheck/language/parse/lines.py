"""Splits source text into logical lines, removing comments and joining continuation lines.

The grammar is given a *masked* text: comments, and line ends within a
continued line, are replaced by blanks one for one. So an offset into the
masked text is an offset into the user's text, and every span of the tree is
right without a table of corrections. A line end that separates the value of a
local `let` from its body is replaced by the `:` that it stands for.
"""

from __future__ import annotations

from collections.abc import Container, Iterator, Sequence
from itertools import pairwise

from modelcheck.language.parse.local_lets import LocalLets
from modelcheck.language.parse.tokens import RawToken, scan
from modelcheck.language.parse.words import (
    CLOSERS,
    DECLARATIONS,
    LINE_GOES_ON_AFTER,
    LINE_GOES_ON_BEFORE,
    OPENERS,
    STATEMENTS,
    WITH_STEPS,
)
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source


@frozen
class Comment:
    """A `#` comment. `alone` is true if no code precedes the comment on its line."""

    text: str
    start: int
    alone: bool

    @property
    def doc(self) -> bool:
        """True for a `##` doc comment on its own line. A row of `###` is only decoration."""
        return self.alone and self.text.startswith("##") and not self.text.startswith("###")

    @property
    def doc_text(self) -> str:
        """The text of a doc comment, without `##` and one blank."""
        return self.text[2:].removeprefix(" ").rstrip()


@frozen
class PhysicalLine:
    """One physical line of source text: its code tokens and its trailing comment."""

    number: int
    start: int
    code: tuple[RawToken, ...]
    comment: Comment | None
    newline: RawToken | None

    @property
    def indent(self) -> int:
        """The number of characters before the line's first token."""
        return self.code[0].start - self.start if self.code else 0


@frozen
class LogicalLine:
    """A logical line: a physical line together with its continuation lines.

    let_values  the numbers of the physical lines that end the value of a local `let`
    """

    parts: tuple[PhysicalLine, ...]
    tokens: tuple[RawToken, ...]
    let_values: frozenset[int] = frozenset()

    @property
    def indent(self) -> int:
        """The number of characters before the line's first token."""
        return self.parts[0].indent

    @property
    def first(self) -> RawToken:
        """The first token of the line."""
        return self.tokens[0]


@frozen
class Piece:
    """An unindented line and the indented lines below: normally one top-level declaration."""

    lines: tuple[LogicalLine, ...]
    start: int
    end: int


@frozen
class SourceLayout:
    """A source text split into lines, top-level pieces and doc comments, ready for parsing.

    masked    the text for the grammar; one line end longer than the source
    docs      doc comments, by the offset of the first piece of code of the line below
    head_doc  a doc comment before all code, with a blank line after it
    """

    source: Source
    masked: str
    physical: tuple[PhysicalLine, ...]
    pieces: tuple[Piece, ...]
    docs: dict[int, str]
    head_doc: str | None


def keyword_of(tokens: Sequence[RawToken]) -> str:
    """Return the keyword of a line: its first word, or that after a rule's name or `fair`."""
    match [token.text for token in tokens[:3]]:
        case [_, ":", word] if word in STATEMENTS | {"action", "fault", "fair", "strongly"}:
            return word
        case ["fair", "process", *_] | ["strongly", "fair", "process"]:
            return "process"
    return tokens[0].text


def lay_out(source: Source, names: Container[int] = ()) -> SourceLayout:
    """Split a source text into lines and top-level pieces. Reports no errors.

    names  the offsets of the words that are names rather than keywords, if known
    """
    physical = tuple(_physical_lines(source.text, names))
    lines = _join(physical)
    docs, head_doc = _doc_comments(physical)
    return SourceLayout(
        source,
        _mask(source.text, physical, lines),
        physical,
        tuple(_pieces(lines, len(source.text) + 1)),
        docs,
        head_doc,
    )


def _physical_lines(text: str, names: Container[int]) -> Iterator[PhysicalLine]:
    number = 1
    start = 0
    code: list[RawToken] = []
    comment: Comment | None = None
    for token in scan(text):
        if token.kind == "newline":
            yield PhysicalLine(number, start, tuple(code), comment, token)
            number = number + 1
            start = token.end
            code = []
            comment = None
        elif token.kind == "comment":
            comment = Comment(token.text, token.start, alone=not code)
        else:
            code.append(token._replace(kind="name") if token.start in names else token)
    if code or comment or start < len(text):
        yield PhysicalLine(number, start, tuple(code), comment, None)


def _join(physical: tuple[PhysicalLine, ...]) -> list[LogicalLine]:
    """Join physical lines into logical lines, by the language's continuation rules.

    `parts` is the logical line so far. The next physical line does one of three things:

        when a and            It continues the line: that is unfinished, or has an open bracket.
            b
        when let x = f(a)     It begins the body of a local `let`: the value is finished, and the
            x > 0             line is indented further or in brackets. `_mask` puts a `:` between.
        when a                Otherwise it begins a new logical line.
        s.x := 1

    A line is *unfinished* if it ends in an infix operator, `:`, `,`, `=` or `then`, or if the next
    begins with a token such as `and`, or with the `else` of its conditional expression. `lets` has
    read the tokens of `parts`, and `awaits_body` while they end inside the value of a local `let`.
    """
    lines: list[LogicalLine] = []
    parts: list[PhysicalLine] = []
    open_brackets = 0
    in_process = False
    in_check = False
    after_branch_header = False
    lets = LocalLets()
    let_values: set[int] = set()

    def finish() -> None:
        if parts:
            tokens = tuple(t for part in parts for t in part.code)
            lines.append(LogicalLine(tuple(parts), tokens, frozenset(let_values)))

    for part in physical:
        if not part.code:
            continue
        first = part.code[0]
        # A declaration ends whatever came before it, or one missing bracket
        # would swallow the rest of the file.
        declares = part.indent == 0 and keyword_of(part.code) in DECLARATIONS
        if declares:
            in_process = keyword_of(part.code) in WITH_STEPS
            in_check = first.text == "check"
        # In a check, `then` begins a line of a scenario, unless an `if` is waiting for it.
        is_assertion = in_check and first.text == "then" and not _lacks_then(parts)
        # In a process, an `or` alone on its line begins a branch of `either`.
        is_lone_or = [token.text for token in part.code] == ["or"]
        is_branch_header = in_process and is_lone_or and open_brackets == 0
        may_go_on = bool(parts) and not (declares or is_branch_header or after_branch_header)
        is_unfinished = may_go_on and (
            parts[-1].code[-1].text in LINE_GOES_ON_AFTER
            or (first.text in LINE_GOES_ON_BEFORE and not is_assertion)
            or _is_record_update(part)
            or (first.text in ("else", "elif") and _lacks_else(parts))
            or (first.text in ("if", "for") and _is_proof_note(parts[0]))
        )
        is_inside = may_go_on and (open_brackets > 0 or part.indent > parts[0].indent)
        if is_inside and not is_unfinished and lets.awaits_body and first.text not in CLOSERS:
            lets.begin_body()
            let_values.add(parts[-1].number)
        elif not (is_unfinished or (may_go_on and open_brackets > 0)):
            finish()
            parts = []
            open_brackets = 0
            lets = LocalLets()
            let_values.clear()
        lets.read(part.code)
        parts.append(part)
        after_branch_header = is_branch_header
        for token in part.code:
            if token.text in OPENERS:
                open_brackets += 1
            elif token.text in CLOSERS:
                open_brackets = max(0, open_brackets - 1)
    finish()
    return lines


def _is_record_update(line: PhysicalLine) -> bool:
    """Return true for `with (a = 1)`. A line of a check, or a call, may begin with `with` too."""
    texts = [token.text for token in line.code[:4]]
    return texts[:2] == ["with", "("] and (len(texts) == 2 or texts[3:] == ["="])


def _is_proof_note(line: PhysicalLine) -> bool:
    """Return true for a line such as `gap "..."`, whose `for` and `if` may begin the next line."""
    keyword, *rest = (token.text for token in line.code[:2])
    return keyword in ("gap", "bound", "covers") and any(text.startswith('"') for text in rest)


def _lacks_else(parts: Sequence[PhysicalLine]) -> bool:
    """Return true if the line has a `then` that no `else` or `elif` has followed yet."""
    words = _inner_words(parts)
    return words.count("then") > words.count("else") + words.count("elif")


def _lacks_then(parts: Sequence[PhysicalLine]) -> bool:
    """Return true if the line has a conditional expression whose `then` is still to come."""
    words = _inner_words(parts)
    return words.count("if") + words.count("elif") > words.count("then")


def _inner_words(parts: Sequence[PhysicalLine]) -> list[str]:
    """Return a line's tokens, except field names, and an `elif` or `then` that begins the line.

    A first `elif` begins a statement, and a first `then` a line of a scenario.
    """
    texts = ["", *(token.text for part in parts for token in part.code)]
    return [
        text
        for before, text in pairwise(texts)
        if before != "." and (before or text not in ("elif", "then"))
    ]


def _mask(text: str, physical: tuple[PhysicalLine, ...], lines: list[LogicalLine]) -> str:
    """Return the masked text. `joined` has the numbers of the lines whose line end is replaced."""
    joined = {
        number for line in lines for number in range(line.parts[0].number, line.parts[-1].number)
    }
    let_values = {number for line in lines for number in line.let_values}
    masked: list[str] = []
    for part in physical:
        end = part.newline.start if part.newline else len(text)
        if part.comment is None:
            masked.append(text[part.start : end])
        else:
            masked.append(text[part.start : part.comment.start])
            masked.append(" " * (end - part.comment.start))
        if part.newline:
            blanks = " " * (len(part.newline.text) - 1)
            joint = ":" if part.number in let_values else " "
            masked.append(blanks + (joint if part.number in joined else "\n"))
    masked.append("\n")
    return "".join(masked)


def _pieces(lines: list[LogicalLine], end: int) -> Iterator[Piece]:
    starts = [i for i, line in enumerate(lines) if line.indent == 0 or i == 0]
    for start, stop in pairwise([*starts, len(lines)]):
        following = lines[stop].parts[0].start if stop < len(lines) else end
        yield Piece(tuple(lines[start:stop]), lines[start].parts[0].start, following)


def _doc_comments(physical: tuple[PhysicalLine, ...]) -> tuple[dict[int, str], str | None]:
    """Return `SourceLayout.docs` and `SourceLayout.head_doc`."""
    docs: dict[int, str] = {}
    head: str | None = None
    block: list[str] = []
    seen_code = in_acceptance = False
    for part in physical:
        if part.comment is not None and part.comment.doc:
            block.append(part.comment.doc_text)
            in_acceptance = False
            continue
        # `# audit(...)` is written directly above its line, so it must not detach a doc comment.
        comment = part.comment.text if part.comment is not None and not part.code else ""
        in_acceptance = bool(comment) and (in_acceptance or comment.lstrip("# ")[:6] == "audit(")
        if in_acceptance:
            continue
        if block and part.code:
            docs[part.code[0].start] = "\n".join(block)
        elif block and not seen_code and head is None and part.comment is None:
            head = "\n".join(block)
        seen_code = seen_code or bool(part.code)
        block = []
    if block and not seen_code and head is None:
        head = "\n".join(block)
    return docs, head
