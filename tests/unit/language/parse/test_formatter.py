"""The canonical layout."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.language.parse.formatter import format_text
from modelcheck.language.parse.parser import grammar_text
from modelcheck.language.parse.words import RESERVED
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source
from tests.lint import lint

from .helpers import CONSTRUCTS, ROOT, tree_of

CANONICAL = [
    CONSTRUCTS,
    *sorted((ROOT / "specs").rglob("*.model")),
    *sorted((ROOT / "protocols").rglob("*.model")),
]
"""The files that must be formatted. That implies all that is tested of the others."""
OTHERS = sorted(
    path
    for folder in ("benchmarks", "docs", "modelcheck", "tests")
    for path in (ROOT / folder).rglob("*.model")
    if path not in CANONICAL
)


def formatted(text: str) -> str:
    return format_text(Source("test.model", text))


@pytest.mark.nightly
def test_the_files_of_the_library_are_in_canonical_layout() -> None:
    lint(CANONICAL, is_formatted)


def is_formatted(path: Path) -> None:
    text = path.read_text("utf-8")
    assert formatted(text) == text


@pytest.mark.nightly
@pytest.mark.parametrize("path", OTHERS, ids=lambda path: path.name)
def test_formatting_keeps_the_tree_and_is_done_after_once(path: Path) -> None:
    text = path.read_text("utf-8")
    once = formatted(text)
    assert once == text or (tree_of(once) == tree_of(text) and formatted(once) == once)


@pytest.mark.slow
def test_formatting_restores_a_squeezed_and_a_stretched_file() -> None:
    text = CONSTRUCTS.read_text("utf-8")
    stretched = "".join(
        (" " * (len(line) - len(line.lstrip())) + line).rstrip() + "   \n\n"
        if line and not line.startswith(("#", " " * 10 + "|"))
        else line + "\n"
        for line in text.splitlines()
    )
    assert tree_of(formatted(stretched)) == tree_of(stretched)
    assert formatted(text.replace("\n", "\r\n")) == text
    assert formatted(text.rstrip()) == text


CASES = {
    "blanks around signs": ("let a=f( b,c )+-1*d.e'\n", "let a = f(b, c) + -1 * d.e'\n"),
    "no blanks in ranges": ("let a = s[ 1 .. 2 ]\n", "let a = s[1..2]\n"),
    "a blank after a sum in an open slice": (
        "let a = s[i+1..] ++ s[i ..]\n",
        "let a = s[i + 1 ..] ++ s[i..]\n",
    ),
    "a minus of its own": (
        "let a = if b then - 1 else c - - 1\n",
        "let a = if b then -1 else c - -1\n",
    ),
    "colons": ("param A ,B:int= 3\n", "param A, B: int = 3\n"),
    "options": ("type T = map A to B ?\n", "type T = map A to B?\n"),
    "braces": ("let a = { b|b in c }\n", "let a = {b | b in c}\n"),
    "brackets after words": (
        "let a = not(b) and (c)in d and e [1] in [2]\n",
        "let a = not (b) and (c) in d and e[1] in [2]\n",
    ),
    "names that are keywords elsewhere": (
        "let to (x: A) = to (x)[1] with(a=1)\n",
        "let to(x: A) = to(x)[1] with (a = 1)\n",
    ),
    "two levels": (
        "action a\n      if b.c\n         b.c:=1\n",
        "action a\n  if b.c\n    b.c := 1\n",
    ),
    "a line that goes on": (
        "action a\n  when b.c and\n   b.d\n     or b.e\n  b.c := 1\n",
        "action a\n  when b.c and\n      b.d\n      or b.e\n  b.c := 1\n",
    ),
    "alternatives under the sign": (
        "type Role = Idle\n  | Busy\n  # gone\n  | Gone\n",
        "type Role = Idle\n          | Busy\n          # gone\n          | Gone\n",
    ),
    "updates in a run": (
        "action a\n  b.c := 1\n  b.long += 2\n  b.d -= 3\n\n  b.e := 4\n",
        "action a\n  b.c    := 1\n  b.long += 2\n  b.d    -= 3\n\n  b.e := 4\n",
    ),
    "updates of a block apart": (
        "action a\n  b.long := 1\n  if b.c\n    b.c := 1\n  b.d := 2\n",
        "action a\n  b.long := 1\n  if b.c\n    b.c := 1\n  b.d := 2\n",
    ),
    "comments in one column": (
        "sort A # a\nsort Bcd # b\n",
        f"sort A{' ' * 38}# a\nsort Bcd{' ' * 36}# b\n",
    ),
    "comments in the user's column": (
        "sort A      # a\nsort Bcd    # b\nsort C # c\n",
        "sort A      # a\nsort Bcd    # b\nsort C      # c\n",
    ),
    "comments after long code": (
        f"let a = {'b' * 50} # a\nlet a = c # b\n",
        f"let a = {'b' * 50}    # a\nlet a = c{' ' * 53}# b\n",
    ),
    "empty lines at the ends": ("\n\nsort A\n\n\n", "sort A\n"),
    "one empty line at most": (
        "action a\n\n  when b.c\n\n\n  b.c := 1\n",
        "action a\n  when b.c\n\n  b.c := 1\n",
    ),
    "one empty line around bodies": (
        "sort A\naction a\n  when true\naction b\n  when true\nsort B\n",
        "sort A\n\naction a\n  when true\n\naction b\n  when true\n\nsort B\n",
    ),
    "short lines together or apart": ("sort A\nsort B\n\n\nsort C\n", "sort A\nsort B\n\nsort C\n"),
    "an empty line after the protocol": ("protocol P\nsort A\n", "protocol P\n\nsort A\n"),
    "comments stay with what is below": (
        "sort A\n## Doc.\naction a\n  when true\n    # in a\n# of b\naction b\n  when true\n",
        "sort A\n\n## Doc.\naction a\n  when true\n  # in a\n\n# of b\naction b\n  when true\n",
    ),
    "words with a hyphen": (
        "check a\n  expect two-writes\n\nproof P\n  Q by k-induction   2\n",
        "check a\n  expect two-writes\n\nproof P\n  Q by k-induction 2\n",
    ),
    "one step": (
        "check a\n  expect P fails in 1 steps, Q blocks in 2 step, R fails in 1 step\n",
        "check a\n  expect P fails in 1 step, Q blocks in 2 steps, R fails in 1 step\n",
    ),
    "no blanks at line ends": ("sort A   \n#  b   \n", "sort A\n#  b\n"),
}


@pytest.mark.parametrize(("text", "expected"), CASES.values(), ids=CASES)
def test_layout(text: str, expected: str) -> None:
    assert formatted(text) == expected
    assert formatted(expected) == expected


KEYWORDS = sorted(set(re.findall(r'"([a-z]+)"', grammar_text())) - RESERVED)


@pytest.mark.slow
@pytest.mark.parametrize("word", KEYWORDS)
def test_a_name_is_laid_out_alike_whatever_it_is(word: str) -> None:
    """All words of the grammar that are not reserved may name a `let`."""
    text = (
        "let name(a: int) = name(a - 1)[name(a)..name(2)] with (name = name - 1)\n\n"
        "fault go(name in S where name(name) and name - 1 in name[1]) at most name(1)\n"
        "  when not name(b.n) or (name(1)) == -name(1) - name[1]\n"
        "  let name = name(1)\n"
        "  b.name[1] := if name(1) then name(1) else name - 1\n"
        "  call o.name(name(1)) by name(1)\n"
        "  abandon name(1)\n\n"
        "stops when name(1)\n"
        "constraint name(1)\n\n"
        "liveness L\n"
        "  forall x in name(1): always eventually name(x)\n"
        "  b.n == 1 ~> always name(1)\n"
        "  b.n == 1 ~> not name(1)\n"
    )
    text = re.sub(r"\bname\b", word, text)
    assert formatted(text) == text


def test_a_text_that_does_not_parse_is_refused() -> None:
    with pytest.raises(SpecError):
        formatted("sort a\n")
