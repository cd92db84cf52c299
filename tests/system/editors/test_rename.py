"""A rename reaches every use of a name and nothing else, or is refused."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import attrs
import pytest

from modelcheck.frontends.lsp.index import WORD
from modelcheck.frontends.lsp.rename import NotRenamed, rename
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.parse import tree
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from tests import corpus

PROCESSES = Path(__file__).parents[2] / "differential" / "processes"
PROCEDURES = Path(__file__).parents[2] / "cases" / "procedures_and_jumps.model"
WITH_PROCESSES = [
    pytest.param(PROCESSES / "reconcile.model", id="reconcile"),
    pytest.param(PROCEDURES, id="procedures"),
]


def assert_alike(old: Any, new: Any, seen: set[tuple[int, int]]) -> None:
    """That two models are equal, but for the endings of names."""
    if isinstance(old, str):
        assert old == re.sub(r"_renamed\d+", "", new)
    elif isinstance(old, tuple):
        for pair in zip(old, new, strict=True):
            assert_alike(*pair, seen)
    elif isinstance(old, dict):
        assert_alike(tuple(old.items()), tuple(new.items()), seen)
    elif not attrs.has(type(old)):
        assert old == new
    elif (id(old), id(new)) not in seen:
        seen.add((id(old), id(new)))
        assert type(old) is type(new)
        for name in (
            each.name for each in attrs.fields(type(old)) if each.eq or each.name == "type"
        ):
            assert_alike(getattr(old, name), getattr(new, name), seen)


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("path", [*corpus.sweep(), *WITH_PROCESSES])
def test_a_file_means_the_same_with_all_its_names_renamed(path: Path) -> None:
    old = Workspace().analysis(str(path))
    source, named = old.source, (tree.Identifier, tree.Name, tree.Upper, tree.NamedType)
    # Types of two protocols agree by the names of their forms and fields; `rename` refuses those.
    refines = any(isinstance(each, tree.Refines) for each in old.parsed.declarations)
    scenarios = [each.span for each in tree.nodes(old.parsed) if isinstance(each, tree.Scenario)]
    endings: dict[int, str] = {}
    for node in (each for each in tree.nodes(old.parsed) if isinstance(each, named)):
        for word in WORD.finditer(source.text, node.span.start, node.span.end):
            symbol = old.index.at(source, word.start())
            if symbol is None:
                assert word[0] in (*BUILTINS, "_", "end", "with", "without", "result"), (
                    node.span.line
                )
                continue
            first = symbol.declared[0]
            if type(first.node) is tree.Node and any(
                each.start <= word.start() < each.end for each in scenarios
            ):
                continue  # a member such as `c1` takes its name from its sort; `rename` refuses it
            agrees = first.kind in ("variant", "field") or isinstance(first.node, tree.Union)
            if {file for file, _ in symbol.places} == {source.path} and not (refines and agrees):
                ending = f"_renamed{min(symbol.places)[1]}"
                endings |= {at + len(word[0]): ending for _, at in symbol.places}
    assert len(endings) > 10
    text = "".join(endings.get(at, "") + each for at, each in enumerate(source.text))
    new = Workspace({source.path: text}).analysis(source.path)
    assert old.file and new.file, new.errors
    for before, after in list(zip(old.file, new.file, strict=True))[:2]:
        assert_alike(old.file[before], new.file[after], set())


TEXT = """\
protocol P
import "./abstract.model" (Abstract)
param LIMIT: int = 2
param OTHER: int = 3
type Msg = Ask(n: 0..1) | Tell(n: 0..1) | Done(m: 0..1)
type Ack(n: 0..1)
type Mode = On | Off
state
  a
    n: Msg = Ask(0)
    mode: Mode = On
  b
    n: Ack = Ack(0)
let zero = 0
effect reset(to: 0..1)
  b.n := Ack(to)
fair per k action one(k in 0..LIMIT)
  when a.n is Ask(x) or a.n is Tell(x)
  early: when x == k and a.n.n < OTHER
  late: reset(zero)
action two(k in 0..1)
  when (exists j in 0..1: a.n is Ask(x) and x == j) and a.n is Done(x) and x == k
  early: b.n := b.n with (n = k)
step S on one(k), two(k)
  k >= b.n.n
refines Abstract with (s.mode = a.mode)
check c
  without early
  expect S holds
"""
ABSTRACT = """\
protocol Abstract
param LIMIT: int = 1
param SPARE: int = 1
type Mode = On | Off
state
  s
    mode: Mode = On
"""


def renamed(folder: Path, at: str, new: str, text: str = TEXT) -> list[str]:
    """The lines that change, with `@` for the name."""
    (folder / "abstract.model").write_text(ABSTRACT)
    workspace = Workspace({(path := str(folder / "p.model")): text})
    analysis = workspace.analysis(path)
    symbol = analysis.index.at(analysis.source, text.index(at.replace("^", "")) + at.index("^"))
    assert symbol is not None
    lines: dict[tuple[str, int], str] = {}
    for span in reversed(rename(workspace, analysis, symbol, new)):
        line, column = span.source.position(span.start)
        old = lines.get((span.source.path, line), span.source.line(line))
        lines[span.source.path, line] = f"{old[: column - 1]}@{old[column - 1 + len(span.text) :]}"
    return [line.strip() for line in reversed(lines.values())]


@pytest.mark.parametrize(
    ("at", "lines"),
    [
        ("Tell(^x)", ["when a.n is Ask(@) or a.n is Tell(@)",
                      "early: when @ == k and a.n.n < OTHER"]),
        ("Done(^x)", ["when (exists j in 0..1: a.n is Ask(x) and x == j) "
                      "and a.n is Done(@) and @ == k"]),
        ("per ^k", ["fair per @ action one(@ in 0..LIMIT)",
                    "early: when x == @ and a.n.n < OTHER"]),
        ("^k >=", ["step S on one(@), two(@)", "@ >= b.n.n"]),
        ("Ack(^n", ["type Ack(@: 0..1)", "early: b.n := b.n with (@ = k)", "k >= b.n.@"]),
        ("a.n.^n", ["type Msg = Ask(@: 0..1) | Tell(@: 0..1) | Done(m: 0..1)",
                    "early: when x == k and a.n.@ < OTHER"]),
        ("out ^early", ["@: when x == k and a.n.n < OTHER",
                        "@: b.n := b.n with (n = k)", "without @"]),
        ("..^LIMIT", ["param @: int = 1", "param @: int = 2", "fair per k action one(k in 0..@)"]),
    ],
)  # fmt: skip
def test_a_rename_changes_exactly_these_lines(tmp_path: Path, at: str, lines: list[str]) -> None:
    assert renamed(tmp_path, at, "Fresh" if "LIMIT" in at else "fresh") == lines


def test_a_rename_follows_a_property_into_a_check_that_leaves_it_out(tmp_path: Path) -> None:
    text = TEXT + "invariant Low\n  b.n.n < 2\ncheck d\n  without Low\n  expect holds\n"
    assert renamed(tmp_path, "out ^Low", "Small", text) == ["invariant @", "without @"]


@pytest.mark.parametrize(
    ("at", "new", "reason"),
    [
        ("Tell(^x)", "k", "is already defined"),
        ("^late", "early", "is already defined"),  # no error: `without early` would take both
        ("^OTHER", "SPARE", "is already defined"),  # nor here: it would set the abstract one
        ("Done(^m", "n", "is already defined"),
        ("^reset", "lose", "in p.model"),
        ("^zero", "size", "a built-in function"),
        ("^Off", "Out", "a different type of the same name"),
        ("^zero", "Zero", "lower-case"),
        ("^zero", "forall", "cannot be a name"),
        ("^zero", "a b", "cannot be a name"),
    ],
)
def test_a_rename_that_would_change_the_meaning_is_refused(
    tmp_path: Path, at: str, new: str, reason: str
) -> None:
    with pytest.raises(NotRenamed, match=reason):
        renamed(tmp_path, at, new)


def test_nothing_is_renamed_while_a_use_may_hide_in_a_syntax_error(tmp_path: Path) -> None:
    with pytest.raises(NotRenamed, match="has errors"):
        renamed(tmp_path, "^zero", "nought", f"{TEXT}let more = zero +\n")


def test_a_rename_that_only_a_setting_makes_wrong_is_refused(tmp_path: Path) -> None:
    text = (
        "protocol P\nparam S: set of 0..2\nlet z = 1\nstate\n  v\n    n: 0..2 = z\n"
        "check c\n  S = {x | x in 0..1}\n  expect holds\n"
    )
    with pytest.raises(NotRenamed, match="is already defined"):
        renamed(tmp_path, "{^x", "z", text)


def test_every_importer_is_found_and_no_file_is_edited_by_two_names(tmp_path: Path) -> None:
    (library := tmp_path / "lib.model").write_text("let one = 1\n")
    (tmp_path / "_x").mkdir()
    (tmp_path / "_x" / "u.model").write_text('import"../lib.model" (one)\nlet two = one + 1\n')
    workspace = Workspace(folders=[str(tmp_path)])
    analysis = workspace.analysis(str(library))
    symbol = analysis.index.at(analysis.source, 5)
    assert len(rename(workspace, analysis, symbol, "unit")) == 3
    (tmp_path / "_x" / "alias.model").symlink_to("u.model")
    with pytest.raises(NotRenamed, match="cannot follow links"):
        rename(workspace, analysis, symbol, "unit")


def test_a_parameter_that_is_mapped_by_name_is_renamed_apart_from_its_namesake(
    tmp_path: Path,
) -> None:
    text = TEXT.replace("with (s.mode", "with (LIMIT = OTHER, s.mode")
    assert renamed(tmp_path, "param ^LIMIT", "MOST", text) == [
        "param @: int = 2",
        "fair per k action one(k in 0..@)",
    ]
