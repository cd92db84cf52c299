"""Splits the difference from an earlier version of a source into edits, and undoes some of them."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from difflib import SequenceMatcher
from itertools import pairwise, product, zip_longest

from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source, Span

_BEFORE_COMMENT = re.compile(r'(?:[^"#]+|"(?:[^"\\]|\\.)*"?)*')

_TOKEN = re.compile(r"[A-Za-z_]\w*|\S")

_LEAST_SIMILARITY = 0.6  # what difflib calls a close match
_MOST_PAIRS = 100  # of old and new lines; a larger block was rewritten, and is slow to compare


@frozen
class LineEdit:
    """Adjacent lines of a source that were changed, added or deleted.

    lines  their numbers now, from 1; after a deletion, the empty range at which lines are missing
    old    the lines that stood there before, without comments
    only_renames  true if it only replaces names that are gone from the file by new ones
    """

    source: Source
    lines: range
    old: tuple[str, ...]
    only_renames: bool = False

    @property
    def span(self) -> Span:
        """The edited lines. After a deletion it is empty, and starts the line that has moved up."""
        start = self.source.line_start(min(self.lines.start, self.source.line_count))
        if not self.lines:
            return Span(self.source, start, start)
        last = self.lines[-1]
        return Span(self.source, start, self.source.line_start(last) + len(self.source.line(last)))


def edits_since(earlier: str, source: Source) -> Iterator[LineEdit]:
    """Yield the edits that lead from an earlier text to a source, ignoring comments."""
    if earlier == source.text:
        return
    old = code_lines(earlier)
    new = _code(source.text)
    numbers, lines = list(new), list(new.values())
    renamed = _names_in_only_one(old, lines)
    matcher = SequenceMatcher(None, old, lines)
    for tag, old_start, old_end, start, end in matcher.get_opcodes():
        if tag == "equal":
            continue
        for old_count, count in _split(old[old_start:old_end], lines[start:end]):
            if count:
                edited = range(numbers[start], numbers[start + count - 1] + 1)
            else:
                gap = numbers[start - 1] + 1 if start else 1
                edited = range(gap, gap)
            before = tuple(old[old_start : old_start + old_count])
            only_renames = _differ_only_in(renamed, before, lines[start : start + count])
            yield LineEdit(source, edited, before, only_renames)
            old_start += old_count
            start += count


def is_renaming(old: Span, new: Span) -> bool:
    """Return true if an edit only replaces names that are gone from the file by new ones."""
    renamed = _names_in_only_one(code_lines(old.source.text), code_lines(new.source.text))
    return _differ_only_in(renamed, code_lines(old.text), code_lines(new.text))


def code_lines(text: str) -> list[str]:
    """Return the lines that have code, without their comments."""
    return list(_code(text).values())


def _names_in_only_one(old: Sequence[str], new: Sequence[str]) -> set[str]:
    return set(filter(str.isidentifier, {*_tokens(old)} ^ {*_tokens(new)}))


def _tokens(lines: Iterable[str]) -> list[str]:
    return _TOKEN.findall("\n".join(lines))


def _differ_only_in(names: set[str], old: Sequence[str], new: Sequence[str]) -> bool:
    """Return true if the new lines are the old ones with some of the names replaced by others."""
    pairs = zip_longest(_tokens(old), _tokens(new))
    changed = {token for pair in pairs if pair[0] != pair[1] for token in pair}
    return bool(changed) and changed <= names


def _split(old: Sequence[str], new: Sequence[str]) -> Iterator[tuple[int, int]]:
    """Split adjacent changed lines into edits, and yield the numbers of old and new lines of each.

    Neighbouring lines may be unrelated edits, and a report must not name the harmless one.
    """
    if (pair := _most_similar(old, new)) is not None:
        old_index, new_index = pair
        yield from _split(old[:old_index], new[:new_index])
        yield 1, 1
        yield from _split(old[old_index + 1 :], new[new_index + 1 :])
    elif len(old) == len(new):
        yield from [(1, 1)] * len(new)
    elif old:
        yield len(old), len(new)
    else:  # each added statement or declaration, with the lines that are indented below it
        starts = [0]
        for index in range(1, len(new)):
            if _indent(new[index]) <= _indent(new[starts[-1]]):
                starts.append(index)
        yield from ((0, end - start) for start, end in pairwise([*starts, len(new)]))


def _most_similar(old: Sequence[str], new: Sequence[str]) -> tuple[int, int] | None:
    """Return the indices of an old line and of the new one that it has probably become."""
    if len(old) * len(new) > _MOST_PAIRS:
        return None
    similarity = {
        (old_index, new_index): SequenceMatcher(None, before.strip(), after.strip()).ratio()
        for (old_index, before), (new_index, after) in product(enumerate(old), enumerate(new))
        if _indent(before) == _indent(after)
    }
    best = max(similarity, key=similarity.__getitem__, default=None)
    return best if best is not None and similarity[best] >= _LEAST_SIMILARITY else None


def _indent(line: str) -> int:
    return len(line) - len(line.lstrip())


def _code(text: str) -> dict[int, str]:
    """Return the lines that have code, without their comments, by line number."""
    matches = enumerate(map(_BEFORE_COMMENT.match, text.split("\n")), 1)
    return {number: code[0].rstrip() for number, code in matches if code and code[0].strip()}


def without_edits(source: Source, edits: Iterable[LineEdit]) -> Source:
    """Return a source with those of the edits undone that are in it. They must not overlap."""
    own = [edit for edit in edits if edit.source is source]
    if not own:
        return source
    # The doc comment of an added declaration would be left with nothing to describe.
    code = _code(source.text)
    lines = [code.get(number, "") for number in range(1, source.line_count + 1)]
    # A deletion can start at the same line as the change that follows it.
    for edit in sorted(own, key=lambda edit: (edit.lines.start, edit.lines.stop), reverse=True):
        lines[edit.lines.start - 1 : edit.lines.stop - 1] = edit.old
    return Source(source.path, "\n".join(lines))
