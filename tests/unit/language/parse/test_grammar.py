"""The grammar: without conflicts, in step with the lists of words, and cached safely."""

from __future__ import annotations

import re
from pathlib import Path

import lark
import pytest
from lark.exceptions import LexError

from modelcheck.language.loading import loader, shipped
from modelcheck.language.parse import parser, stored, tree
from modelcheck.language.parse.words import DECLARATIONS, RESERVED, STATEMENTS

from .helpers import refusal

pytestmark = pytest.mark.slow


@pytest.mark.nightly
def test_the_grammar_has_no_conflicts() -> None:
    pytest.importorskip("interegular")
    assert parser.compose(parser.grammar_text(), strict=True)


def test_only_a_strict_parser_compares_its_terminals(monkeypatch: pytest.MonkeyPatch) -> None:
    interegular = pytest.importorskip("interegular")
    ambiguous = "item: A | B\nA: /a+/\nB: /[ab]+/\n%declare _NL\n"
    with monkeypatch.context() as patch:
        patch.delattr(interegular, "Comparator")
        assert parser.compose(ambiguous)
    with pytest.raises(LexError, match="Collision"):
        parser.compose(ambiguous, strict=True)


def test_the_reserved_words_of_the_grammar_are_the_ones_of_the_word_list() -> None:
    match = re.search(r"^LOWER: /\(\?!\(([a-z|_]+)\)", parser.grammar_text(), re.MULTILINE)
    assert match is not None
    assert set(match[1].split("|")) - {"_"} == RESERVED


def test_the_words_that_begin_declarations_and_statements_are_in_the_grammar() -> None:
    assert parser.keywords() >= DECLARATIONS | STATEMENTS


def test_the_shipped_tables_are_for_this_grammar() -> None:
    header = parser.TABLES.read_bytes().partition(b"\n")[0].decode()
    digest = parser.tables_header().split()[-1]
    assert header.endswith(digest), "run `python -m modelcheck.language.parse.parser`"


@pytest.mark.nightly
def test_the_shipped_tables_are_those_that_lark_composes() -> None:
    """Lark numbers the states differently each time, so they are matched along the shifts."""
    parsers = parser.grammar(), parser.compose(parser.grammar_text())
    one, other = ({(t.name, t.pattern.value, t.priority) for t in e.terminals} for e in parsers)
    assert one == other
    loaded, composed = (each.parser.parser._parse_table for each in parsers)
    waiting = [loaded.start_states["item"]]
    same = {waiting[0]: composed.start_states["item"]}
    for state in waiting:
        expected = composed.states[same[state]]
        assert loaded.states[state].keys() == expected.keys()
        for symbol, (_, target) in loaded.states[state].items():
            wanted = expected[symbol][1]
            if isinstance(target, int):
                waiting += [] if target in same else [target]
                assert same.setdefault(target, wanted) == wanted
            else:
                assert (target, target.alias) == (wanted, wanted.alias)
    assert len(same) == len(composed.states)


def test_the_lexer_of_each_state_finds_the_tokens_that_larks_own_finds() -> None:
    symbols = (each.pattern.value for each in parser.grammar().terminals)
    words = [*sorted(parser.keywords()), *symbols, ":=", "<=", "+", "-", "12", '"a"', "\n ", "é"]
    texts = [lark.TextSlice.cast_from(word + after) for word in words for after in (" x", "_X(")]
    for lexer in set(parser.grammar().parser.lexer.lexer.lexers.values()):
        assert [lexer.match(t, 0) for t in texts] == [lexer.scanner.match(t, 0) for t in texts]
        assert not lexer.callback, "a pattern matches a symbol too, which `_Lexer` ignores"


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


def unload() -> None:
    """Forget the grammar, and the pieces that it has parsed: they would not need it again."""
    parser.grammar.cache_clear()
    parser._raw.cache_clear()


@pytest.mark.nightly
def test_another_version_of_lark_composes_its_tables_once(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, request: pytest.FixtureRequest
) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))
    monkeypatch.setattr(lark, "__version__", "0.0")
    request.addfinalizer(unload)
    unload()
    assert not refusal("sort A\n")
    assert len(list((tmp_path / "modelcheck").iterdir())) == 1
    monkeypatch.delattr(parser, "compose")
    unload()
    assert [d.id for d in refusal("sort a\n")] == ["case-of-name"]
