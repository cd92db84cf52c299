"""Text helpers for terminal output: escaping, display widths, wrapping and plurals.

A specification may hold anything. Control characters, and those that reorder
or hide their neighbours, are shown as escapes, so that what is read is what
the file says.
"""

from __future__ import annotations

import os
import re
import shlex
import textwrap
import unicodedata
from collections.abc import Iterable, Sequence

from rich.cells import cell_len

from modelcheck.support.lazy_attrs import frozen

TAB_STOP = 4
WIDTH = 100
"""The output width in columns when there is no terminal."""

# Cf holds the bidirectional overrides and the joiners; Zl and Zp break lines.
_HIDDEN = frozenset({"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"})
_SIGNS = (" + ", " - ", " ++ ")  # a line does not end between a sign and its element
_WORD = r"(?:[“（]*[\u4e00-\u9fff]|[^\s\u4e00-\u9fff]+)[，。；：？！、”）]*\s*"  # slow to compile


def _shown(character: str) -> str:
    if unicodedata.category(character) in _HIDDEN:
        code = ord(character)
        return f"\\x{code:02x}" if code < 0x100 else f"\\u{{{code:x}}}"
    return character


def visible(text: str) -> str:
    """Replace control and format characters, including line breaks, with escapes."""
    if text.isprintable():
        return text
    return "".join(map(_shown, text))


def command_line(words: Iterable[str]) -> str:
    """The words as one printable line that a shell reads back as the same words.

    A word with control characters is written as `$'...'`, which bash and zsh understand.
    """
    return " ".join(shlex.quote(word) if word.isprintable() else _ansi_c(word) for word in words)


def _ansi_c(word: str) -> str:
    pieces = (
        chr(byte) if 0x20 <= byte < 0x7F and byte not in b"'\\" else f"\\x{byte:02x}"
        for byte in os.fsencode(word)
    )
    return f"$'{''.join(pieces)}'"


def visible_lines(text: str) -> list[str]:
    """Split a text into lines, expanding tabs and escaping control characters."""
    return [visible(line.expandtabs(TAB_STOP)) for line in text.split("\n")]


@frozen
class ShownLine:
    """A source line prepared for display, with the display column of each character.

    pieces   for each character what is printed for it
    columns  for each character the display column at which it starts, then the line's width
    """

    pieces: tuple[str, ...]
    columns: tuple[int, ...]

    @classmethod
    def of(cls, line: str) -> ShownLine:
        """Prepare a source line for display, expanding tabs and escaping hidden characters."""
        pieces: list[str] = []
        columns = [0]
        for character in line:
            if character == "\t":
                piece = " " * (TAB_STOP - columns[-1] % TAB_STOP)
            else:
                piece = _shown(character)
            pieces.append(piece)
            columns.append(columns[-1] + cell_len(piece))
        return cls(tuple(pieces), tuple(columns))

    @property
    def width(self) -> int:
        """The display width of the whole line."""
        return self.columns[-1]

    def column(self, index: int) -> int:
        """The display column of character `index`; past the end, just after the line."""
        if index < len(self.columns):
            return self.columns[index]
        return self.width + index - len(self.pieces)

    def window(self, low: int, high: int) -> tuple[str, int]:
        """The characters that lie in the display columns `low` to `high`, and where they start."""
        inside = [
            i
            for i in range(len(self.pieces))
            if self.columns[i] >= low and self.columns[i + 1] <= high
        ]
        if not inside:
            return "", low
        return "".join(self.pieces[i] for i in inside), self.columns[inside[0]]


def wrap(text: str, width: int, hang: str = "") -> list[str]:
    """Wrap a text into lines of at most `width`, with the hanging indent `hang`.

    A word that is longer than a line is broken: nothing is left out.
    """
    if len(text) <= width:
        return [text]
    return textwrap.wrap(
        text,
        max(width, len(hang) + 1),
        subsequent_indent=hang,
        break_long_words=True,
        break_on_hyphens=False,
    )


def wrap_notes(notes: Iterable[tuple[str, str]], width: int) -> str:
    """Format sentences, each with its kind, as lines such as `help: ...` with a hanging indent."""
    wrapped = (wrap(f"{kind}: {visible(s)}", width, " " * len(f"{kind}: ")) for kind, s in notes)
    return "\n".join(line.rstrip() for lines in wrapped for line in lines)


def wrap_prose(text: str, width: int) -> list[str]:
    """Wrap an English or Chinese paragraph into lines of at most `width` display columns.

    Chinese may break after any character, but not before punctuation. A word that is longer than a
    line stays whole.
    """
    lines = [""]
    for word in re.findall(_WORD, text):
        if lines[-1] and cell_len((lines[-1] + word).rstrip()) > width:
            lines.append("")
        lines[-1] += word
    return [line.rstrip() for line in lines]


def wrap_values(text: str, width: int, hang: str = "") -> list[str]:
    """Wrap a list of values like `wrap`, but keep a value such as `log=[1, 2]` on one line.

    One that is longer than a line is broken inside its brackets, at a comma if there is one.
    """
    if len(text) <= width:
        return [text]
    lines: list[str] = []
    for piece in _pieces(text, max(width - len(hang), 1)):
        if lines and len((lines[-1] + piece).rstrip()) <= width:
            lines[-1] += piece
        else:
            lines[-1:] = [line.rstrip() for line in lines[-1:]]
            lines += wrap(f"{hang if lines else ''}{piece}", width, hang)
    return lines


def wrap_call(call: str, width: int, hang: str) -> list[str]:
    """Wrap a call such as `db.commit() -> true`, and keep the arrow with the result."""
    request, arrow, result = call.partition(" -> ")
    *lines, last = wrap_values(request, width, hang)
    if not arrow or len(last + arrow + result) <= width:
        return [*lines, last + arrow + result]
    first, *rest = wrap_values(result, max(width - len(f"{hang}-> "), 1))
    return [*lines, last, f"{hang}-> {first}", *(f"{hang}   {line}" for line in rest)]


def _pieces(text: str, width: int) -> list[str]:
    """Split a text at commas, spaces or brackets into pieces that fit `width` if possible.

    A piece keeps the blank behind it, and an opening bracket stays with what it opens.
    """
    if len(text.rstrip()) <= width:
        return [text]
    commas, blanks, bracket = _pauses(text)
    if commas:
        return [piece for part in _cut(text, commas) for piece in _pieces(part, width)]
    if blanks and (not bracket or len(text[blanks[-1] :].rstrip()) <= width):
        return _cut(text, blanks)
    if not bracket:
        return [text]
    head = text[:bracket]
    inside = text[bracket:]
    parts = _cut(inside, _pauses(inside)[0])
    first, *rest = [piece for part in parts for piece in _pieces(part, width)]
    if len((head + first).rstrip()) <= width or not first.strip(")]}, "):
        return [head + first, *rest]
    return [head, first, *rest]


def _pauses(text: str) -> tuple[list[int], list[int], int]:
    """Return the offsets after top-level commas, other top-level spaces, and the first bracket."""
    commas: list[int] = []
    blanks: list[int] = []
    depth = bracket = 0
    for index, character in enumerate(text[:-1], start=1):
        if character in "([{":
            depth += 1
            bracket = bracket or index
        elif character in ")]}":
            depth -= 1
        elif character == " " and depth <= 0 and not text.endswith(_SIGNS, 0, index):
            (commas if text[index - 2] == "," else blanks).append(index)
    return commas, blanks, bracket


def _cut(text: str, at: list[int]) -> list[str]:
    return [text[i:j] for i, j in zip([0, *at], [*at, len(text)], strict=True)]


def clipped(text: str, most: int) -> str:
    """Shorten a text to at most `most` characters by replacing its middle with an ellipsis."""
    tail = most // 4
    return text if len(text) <= most else f"{text[: most - tail - 1]}…{text[-tail:]}"


def truncated(text: str, most: int) -> str:
    """Shorten a list of values to at most `most` characters, after the last whole one that fits.

    >>> truncated("term=1, log=[1, 2, 3], up=true", 20)
    'term=1, …'
    """
    if len(text) <= most:
        return text
    kept = text[: most - 1]
    commas, _, _ = _pauses(text[:most])
    end = commas[-1] if commas else kept.rfind(" ") + 1
    return f"{kept[:end] or kept}…"


def prose(doc: str | None) -> str:
    """Join the lines of a doc comment into one printable paragraph."""
    return " ".join(visible((doc or "").replace("\n", " ")).split())


def plural(count: int, noun: str) -> str:
    """Format a count with its noun in the singular or plural: `1 step`, `1,080 states`."""
    return f"{count:,} {noun}" if count == 1 else f"{count:,} {noun}s"


def listed(phrases: Iterable[str], conjunction: str = "and") -> str:
    """Join phrases to an English list: `a, b and c`. Without any, the result is empty."""
    *others, last = list(phrases) or [""]
    return f"{', '.join(others)} {conjunction} {last}" if others else last


def first_of(names: Sequence[str], most: int) -> str:
    """List at most `most` names, and count the others: `a, b and 4 more`."""
    shown = ", ".join(names[:most])
    return f"{shown} and {len(names) - most:,} more" if len(names) > most else shown


def size_text(size: int) -> str:
    """Format a number of bytes as `--memory` takes it: `50M`."""
    for unit, exponent in (("G", 30), ("M", 20), ("K", 10)):
        if size >= 1 << exponent:
            return f"{size / (1 << exponent):.1f}".removesuffix(".0") + unit
    return str(size)


def parse_size(text: str) -> int | None:
    """Parse a positive number of bytes with an optional binary unit; None if it is not one.

    >>> parse_size("1.5K"), parse_size("8 apples")
    (1536, None)
    """
    match = re.fullmatch(r"(\d+(?:\.\d+)?)([KMGT]?)(?:i?B)?", text.strip(), re.IGNORECASE)
    if match is None or len(match[1]) >= 16:
        return None
    exponent = {"": 0, "K": 10, "M": 20, "G": 30, "T": 40}[match[2].upper()]
    size = int(float(match[1]) * (1 << exponent))
    return size if 0 < size < 1 << 60 else None
