"""Each part of a shipped template can be violated alone, and all of them can hold together.

The `.model` files beside this one use the templates of `specs/`. A check that expects `holds`
shows that some protocol satisfies a template; it lists what is violated of the others. Every other
check lists the parts of one template, of which exactly one does not hold. What is expected stands
in the files, where it can be read beside the protocol; here it is seen to come out, and that no
template, no part and no verdict is left out.
"""

from __future__ import annotations

from collections import defaultdict
from functools import cache
from pathlib import Path

import pytest
from attrs import frozen

import modelcheck
from modelcheck.core.model.model import Check, ExpectHolds, ExpectProperty
from modelcheck.core.results.expectations import is_listed
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.support.source import Source
from tests import declared
from tests.loading import load_once
from tests.searching import plain_search

HERE = Path(__file__).parent
SPECS = HERE.parents[2] / "specs"

FILES = sorted(HERE.glob("*.model"))
CHECKS = [
    pytest.param(path, name, id=f"{path.stem}-{name}")
    for path in FILES
    for name in declared.checks(path)
]


@cache
def shipped() -> dict[str, tree.Template]:
    """Those that are shipped, by name."""
    return {
        each.name.name: each
        for path in sorted(SPECS.glob("*.model"))
        for each in parse(Source(path.as_posix(), path.read_text("utf-8"))).declarations
        if isinstance(each, tree.Template)
    }


@pytest.mark.parametrize("path", sorted(SPECS.glob("*.model")), ids=lambda path: path.stem)
def test_a_shipped_library_has_no_error_and_no_warning(path: Path) -> None:
    """A file that imports one does not look for them again."""
    assert modelcheck.load(path).warnings == ()


def test_every_line_of_a_shipped_property_has_a_message() -> None:
    for name, template in shipped().items():
        for each in template.properties:
            if not (isinstance(each, tree.Invariant) and each.lemma):
                assert each.messages and each.messages[-1].after == len(each.body), name


def templates() -> dict[str, tree.Template]:
    """Those that have only properties. The others are in `test_parts.py`."""
    return {name: each for name, each in shipped().items() if not each.members}


def parts(template: str) -> frozenset[str]:
    return frozenset(part.name.name for part in templates()[template].properties)


@frozen
class Row:
    """What a check expects of the parts of one template."""

    template: str
    holding: frozenset[str]
    failing: frozenset[str]


def rows(check: Check) -> list[Row]:
    """One row for each template that the check speaks of."""
    holding: dict[str, set[str]] = defaultdict(set)
    failing: dict[str, set[str]] = defaultdict(set)
    for each in check.expectations:
        match each:
            case ExpectHolds():
                for found in check.model.properties:
                    if not is_listed(check, found.name):
                        template, _, part = found.name.partition(".")
                        holding[template].add(part)
            case ExpectProperty(name, verdict):
                template, _, part = name.partition(".")
                (holding if verdict == "holds" else failing)[template].add(part)
            case _:
                pytest.fail(f"{check.name} expects something else than parts of templates")
    return [
        Row(name, frozenset(holding[name]), frozenset(failing[name]))
        for name in sorted(holding.keys() | failing.keys())
    ]


@cache
def all_rows() -> list[Row]:
    files = [load_once(path) for path in FILES]
    return [row for file in files for name in file for row in rows(file[name])]


@pytest.mark.ci_cases(13)
@pytest.mark.parametrize(("path", "name"), CHECKS)
def test_a_protocol_violates_what_it_says_and_nothing_else(path: Path, name: str) -> None:
    outcome = plain_search(load_once(path)[name])
    assert outcome.as_expected, (outcome.unmet_expectations, outcome.results)


@pytest.mark.parametrize(("path", "name"), CHECKS)
def test_a_check_that_lists_parts_lists_all_of_one_template_and_one_fails_at_most(
    path: Path, name: str
) -> None:
    check = load_once(path)[name]
    found = rows(check)
    for row in found:
        assert row.holding | row.failing == parts(row.template)
    if ExpectHolds() in check.expectations:
        assert any(not row.failing for row in found)
    else:
        assert len(found) == 1 and len(found[0].failing) == 1


def test_every_template_is_satisfied_by_a_protocol() -> None:
    satisfied = {row.template for row in all_rows() if not row.failing}
    assert templates().keys() - satisfied == set()


def test_every_part_is_violated_alone_by_a_protocol() -> None:
    alone = {
        Row(name, parts(name) - {part}, frozenset({part}))
        for name in templates()
        for part in parts(name)
    }
    assert alone - set(all_rows()) == set()


def test_every_template_has_a_cover() -> None:
    for name, template in templates().items():
        assert any(isinstance(part, tree.Reachable) for part in template.properties), name
