"""The grammar: without conflicts, in step with the lists of words, and cached safely."""

from __future__ import annotations

import os
import re
import shutil
from pathlib import Path

import lark
import pytest

from modelcheck.language.loading import loader, shipped
from modelcheck.language.parse import parser, stored, tree
from modelcheck.language.parse.words import DECLARATIONS, RESERVED, STATEMENTS

from .helpers import refusal

pytestmark = pytest.mark.slow


@pytest.mark.nightly
def test_the_grammar_has_no_conflicts() -> None:
    pytest.importorskip("interegular")
    assert parser.build_parser(strict=True)


def test_the_reserved_words_of_the_grammar_are_the_ones_of_the_word_list() -> None:
    match = re.search(r"^LOWER: /\(\?!\(([a-z|_]+)\)", parser.grammar_text(), re.MULTILINE)
    assert match is not None
    assert set(match[1].split("|")) - {"_"} == RESERVED


def test_the_words_that_begin_declarations_and_statements_are_in_the_grammar() -> None:
    assert parser.keywords() >= DECLARATIONS | STATEMENTS


@pytest.mark.parametrize(
    "pattern", ["pipeline/events.model", pytest.param("*.model", marks=pytest.mark.nightly)]
)
def test_deferred_templates_are_those_of_the_whole_file(pattern: str) -> None:
    def described(node: tree.Node) -> object:
        return node, [(each.span, getattr(each, "doc", None)) for each in tree.nodes(node)]

    paths = list(shipped.specs_directory().rglob(pattern))
    assert paths
    for source in map(loader.read_source, paths):
        outline, whole = stored.parse_library(source), stored.parse(source)
        assert outline.doc == whole.doc
        for part, expected in zip(outline.declarations, whole.declarations, strict=True):
            parsed = part.parse() if isinstance(part, tree.DeferredTemplate) else part
            assert described(parsed) == described(expected)


def test_a_template_that_is_not_used_is_not_parsed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(stored, "_parse_template", lambda *_: pytest.fail("it is parsed"))
    text = 'protocol P\nimport "sql.model"\nstate\n  s\n    b: bool = true\n'
    loader.load_source(loader.decode("p.model", f"{text}action a\n  s.b := not s.b\n".encode()))


class Builds:
    """Starts the parser as a new process would, and counts how often it is built."""

    def __init__(self) -> None:
        self.count = 0
        self._built = parser.grammar()  # to build it really would take seconds

    def __call__(self) -> lark.Lark:
        self.count += 1
        return self._built

    def after_a_new_start(self) -> int:
        parser.grammar.cache_clear()
        parser._raw.cache_clear()
        assert not refusal("sort A\n")
        assert [d.id for d in refusal("sort a\n")] == ["case-of-name"]
        return self.count


@pytest.fixture
def builds(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> Builds:
    builds = Builds()
    monkeypatch.setattr(parser, "build_parser", builds)
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    return builds


def test_the_parser_is_built_once_for_each_grammar_and_version_of_lark(
    builds: Builds, monkeypatch: pytest.MonkeyPatch
) -> None:
    assert [builds.after_a_new_start(), builds.after_a_new_start()] == [1, 1]
    monkeypatch.setattr(lark, "__version__", "0.0")
    assert builds.after_a_new_start() == 2
    monkeypatch.setattr(parser, "grammar_text", lambda: "item: LOWER")
    assert builds.after_a_new_start() == 3


@pytest.mark.ci_cases(1)
@pytest.mark.skipif(os.name == "nt", reason="Windows has other permissions")
@pytest.mark.parametrize("fault", ["cut", "writable", "writable folder", "no folder"])
def test_the_parser_is_built_again_if_its_cache_is_unusable(
    builds: Builds, tmp_path: Path, fault: str
) -> None:
    builds.after_a_new_start()
    folder = tmp_path / "modelcheck"
    (entry,) = folder.iterdir()
    match fault:
        case "cut":
            entry.write_bytes(entry.read_bytes()[:1000])
        case "writable":
            entry.chmod(0o666)
        case "writable folder":
            folder.chmod(0o777)
        case "no folder":
            shutil.rmtree(folder)
            folder.touch()
    assert builds.after_a_new_start() == 2
