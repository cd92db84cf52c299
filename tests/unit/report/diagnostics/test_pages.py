"""Every diagnostic has a page or a summary, and an example that shows what the tool prints."""

from __future__ import annotations

import ast
import re
import shlex
import tomllib
from collections.abc import Iterator
from pathlib import Path
from typing import get_args

import pytest

from modelcheck.core.results.outcome import PropertyKind
from modelcheck.language.loading.loader import format_source
from modelcheck.report.help import explanations
from modelcheck.support.source import Source
from tests.command import run
from tests.lint import lint
from tests.stopped_clock import without_stopped_time

from .documents import MAIN, PAGES, ROOT, Document, examples, judge, read, spelled, write_files

IDS = list(explanations.summaries())
WITH_PAGE = sorted(page.stem for page in PAGES.glob("*.md"))
EXAMPLES = examples()
WITHOUT_EXAMPLE = ("missing-extra", "unreadable-file", "unwritable-file")
"""Ids that depend on the machine, not on a model. The tests in `system/` provoke them."""
ONLY_NOTES = (
    "after-error",
    "at-limit",
    "idle-fault",
    "maybe-not-shortest",
    "removed-rule",
    "within-constraint",
)
"""Ids of warnings that are printed only as notes below a result, where no id is shown."""


# --- which ids there are -------------------------------------------------------------


def kinds_of_violations() -> set[str]:
    """What stands in `violated[...]`."""
    return {kind.replace(" ", "-") for kind in get_args(PropertyKind)}


def ids_in_the_code() -> set[str]:
    """The first arguments of what makes diagnostics, and the keys of tables of them."""
    found = kinds_of_violations()
    for path in sorted((ROOT / "modelcheck").rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Call) and _makes_diagnostic(node.func):
                found |= set(_slugs(node.args[0]))
    return found


def _makes_diagnostic(function: ast.expr) -> bool:
    name = function.attr if isinstance(function, ast.Attribute) else ast.unparse(function)
    helpers = ("_file_error", "twice", "is_new", "invalid_answer", "warning_at", "finding")
    return name in ("Diagnostic", "note", "error", "report", *helpers)


def _slugs(argument: ast.expr) -> Iterator[str]:
    if isinstance(argument, ast.Subscript) and isinstance(argument.slice, ast.Constant):
        return  # as in `data["id"]`: the string is a key, and the id was made elsewhere
    for node in ast.walk(argument):
        if isinstance(node, ast.Constant) and isinstance(node.value, str):
            yield node.value


@pytest.mark.slow
def test_the_explained_ids_are_those_in_the_code() -> None:
    code = ids_in_the_code()
    assert sorted(code - set(IDS)) == [], "ids without a page or a summary"
    assert sorted(set(IDS) - code) == [], "pages or summaries without an id"


def test_no_id_has_both_a_page_and_a_line_in_the_table() -> None:
    table = tomllib.loads((PAGES / "summaries.toml").read_text("utf-8"))
    assert table.keys() & set(WITH_PAGE) == set()


def test_every_id_has_an_example() -> None:
    assert sorted([*EXAMPLES, *WITHOUT_EXAMPLE]) == IDS


def test_an_id_is_a_slug() -> None:
    for id in IDS:
        assert re.fullmatch(r"[a-z0-9]+(-[a-z0-9]+)*", id)


# --- what a page says ----------------------------------------------------------------


def page(id: str) -> Document:
    return read((PAGES / f"{id}.md").read_text("utf-8"))


def test_the_pages_follow_the_conventions() -> None:
    lint(WITH_PAGE, is_headed_by_its_id)
    lint(WITH_PAGE, explains_and_shows_a_repair)


def explains_and_shows_a_repair(id: str) -> None:
    shown = page(id)
    assert shown.of("model", "good") or shown.of("console")
    assert len("".join(shown.prose[:1]).split()) >= 12


def is_headed_by_its_id(id: str) -> None:
    first, second, third, *_ = (PAGES / f"{id}.md").read_text("utf-8").splitlines()
    assert first.startswith(f"# {id}: "), first
    assert not first.endswith(".")
    assert not second and third
    assert all(len(line) <= 80 for prose in page(id).prose for line in prose.splitlines())


# --- what an example shows -----------------------------------------------------------


@pytest.mark.slow
@pytest.mark.parametrize("id", EXAMPLES)
def test_an_example_shows_what_the_tool_prints(id: str, here: Path, accept: bool) -> None:
    shown = EXAMPLES[id].document()
    write_files(shown, here)
    made = shown
    outputs = 0
    for block in shown.blocks:
        if block.info[:2] == ("model", "bad"):
            (here / MAIN).write_text(spelled(block.body), "utf-8", newline="")
        elif block.info[:1] == ("console",):
            outputs += 1
            if "unchecked" not in block.info:
                made = made.replace(block, session(block.body))
        elif block.info == ("text",):
            outputs += 1
            judged = judge()
            assert [each.id for each in judged.diagnostics] == [id]
            made = made.replace(block, judged.text)
    assert outputs
    has_note = " note: " in str(made) or "\nchecked only within the limit" in str(made)
    assert f"[{id}]" in str(made) or (id in ONLY_NOTES and has_note)
    EXAMPLES[id].compare_or_accept(made, accept)


def session(body: str) -> str:
    """What `$` lines print now."""
    lines: list[str] = []
    for line in body.splitlines():
        if not line.startswith("$ "):
            continue
        lines.append(line)
        words = shlex.split(line[2:])
        if words[0] == "mkdir":
            Path(words[1]).mkdir(exist_ok=True)
            continue
        if words[0] == "printf":
            text = words[1].encode().decode("unicode_escape")
            Path(words[3]).write_bytes(text.encode("latin-1"))
            continue
        if words[0] == "truncate":
            with Path(words[3]).open("wb") as file:
                file.truncate(int(words[2]))
            continue
        assert words[0] == "modelcheck"
        result = run(*words[1:])
        assert result.usage_error is None
        lines += without_stopped_time(result.both.rstrip()).splitlines()
    return "".join(f"{line}\n" for line in lines)


@pytest.mark.nightly
@pytest.mark.parametrize("id", EXAMPLES)
def test_a_repaired_example_is_accepted(id: str, here: Path, accept: bool) -> None:
    shown = EXAMPLES[id].document()
    write_files(shown, here)
    for block in shown.of("model", "good"):
        (here / MAIN).write_text(spelled(block.body), "utf-8", newline="")
        assert judge().diagnostics == ()
        formatted = format_source(Source(MAIN, block.body))
        EXAMPLES[id].compare_or_accept(shown.replace(block, formatted), accept)


# --- one matter, one id --------------------------------------------------------------


def helps_in_the_code() -> Iterator[tuple[str, str]]:
    """Each id with the texts of its help, what is filled in left open."""
    for path in sorted((ROOT / "modelcheck").rglob("*.py")):
        for node in ast.walk(ast.parse(path.read_text("utf-8"))):
            if isinstance(node, ast.Call) and _makes_diagnostic(node.func) and node.args:
                for keyword in node.keywords:
                    if keyword.arg == "help":
                        for id in _slugs(node.args[0]):
                            for text in _texts(keyword.value):
                                yield id, text


def _texts(help: ast.expr) -> Iterator[str]:
    match help:
        case ast.Tuple(parts) | ast.List(parts):
            for part in parts:
                yield from _texts(part)
        case ast.IfExp(_, first, second):
            yield from _texts(first)
            yield from _texts(second)
        case ast.Constant(str(text)):
            yield text
        case ast.JoinedStr(parts):
            yield "".join(str(p.value) if isinstance(p, ast.Constant) else "{}" for p in parts)
        case ast.BinOp(left, _, right):
            yield ast.unparse(left) + ast.unparse(right)


@pytest.mark.nightly
def test_no_two_ids_have_the_same_help() -> None:
    owner: dict[str, str] = {}
    for id, text in helps_in_the_code():
        if not _only_lists_names(text):
            assert owner.setdefault(text, id) == id, text
    assert len(owner) > 100


def _only_lists_names(text: str) -> bool:
    """`did you mean ...?` fits wherever a name is wrong."""
    return len(re.sub(r"write|did you mean|available|[^a-z ]", " ", text).split()) == 0
