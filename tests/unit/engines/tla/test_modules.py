"""Whole modules. TLC has checked those in `golden/`, with the same verdicts and counts as ours."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.engines.tla.export import TlaExport, export_model
from tests import corpus
from tests.loading import load_once
from tests.searching import plain_search

from .definitions import name_errors, paragraphs

GOLDEN = Path(__file__).with_name("golden")
WITH_GOLDEN = [GOLDEN / f"{name}.model" for name in ("expressions", "names", "updates")]
OF_CORPUS = [
    corpus.ROOT / "tests" / "corpus" / f"{name}.model"
    for name in ("fenced_leader", "raft_membership", "two_phase")
]
STARTERS = sorted((corpus.ROOT / "modelcheck" / "frontends" / "starters").glob("*.model"))


def exported(path: Path) -> TlaExport:
    file = load_once(path)
    return export_model(file.instance(file.checks[0].name).model, path.stem)


@pytest.mark.parametrize("path", WITH_GOLDEN, ids=lambda path: path.stem)
def test_a_module_is_as_reviewed(path: Path, accept: bool) -> None:
    outcome = plain_search(load_once(path).instance("small"), engine="reference")
    assert outcome.verdict == "holds"
    made = export_model(outcome.check.model, path.stem)
    for suffix, text in (".tla", made.module), (".cfg", made.configuration.text()):
        if accept:
            path.with_suffix(suffix).write_text(text, "utf-8")
        assert text == path.with_suffix(suffix).read_text("utf-8")


@pytest.mark.parametrize(
    "path",
    [*WITH_GOLDEN, *OF_CORPUS, *(pytest.param(e, marks=pytest.mark.nightly) for e in STARTERS)],
    ids=lambda path: path.stem,
)
def test_lines_are_short_and_names_are_defined_once_before_their_use(path: Path) -> None:
    made = exported(path)
    assert list(name_errors(made.module)) == []
    assert max(map(len, made.module.splitlines())) <= 100
    defined = {each.split()[0] for each in paragraphs(made.module)}
    assert {"Spec", *made.configuration.invariants, *made.configuration.properties} <= defined


@pytest.mark.parametrize(
    ("module", "error"),
    [
        ("A == B\nB == 1", "B is not defined"),
        ("A == 1\nA == 2", "A is defined twice"),
        ("Len == 1", "Len is defined twice"),
        ("VARIABLES x\nA == \\E x \\in {} : TRUE", "x is defined twice"),
        ("A(x) == x\nB == [f |-> x]", "x is not defined"),
    ],
)
def test_the_test_of_names_finds_a_mistake(module: str, error: str) -> None:
    assert list(name_errors(module)) == [error]


def test_a_doc_comment_cannot_end_a_comment_or_the_module() -> None:
    module = exported(GOLDEN / "names.model").module
    assert "naïve" in module
    assert "(*" not in module and "*)" not in module
    assert len(re.findall(r"(?m)^====", module)) == 1


def test_a_property_gives_way_to_the_standard_names() -> None:
    operators = {each.name: each.operator for each in exported(GOLDEN / "names.model").properties}
    assert (operators["Init"], operators["TypeOK"]) == ("Init_2", "TypeOK_2")
