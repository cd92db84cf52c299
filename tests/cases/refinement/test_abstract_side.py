"""A refinement respects the abstract axioms, and `and its liveness` always checks something."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import SpecError
from tests.cases.language.small import beside, refused
from tests.searching import plain_search

COUNTER = """\
sort Node
param N: int
state
  w
    a: 0..3 = 0
fair action up
  when w.a < N
  w.a += 1
stops when true
"""
AXIOM = "axiom Small\n  N == 1\n  size(Node) <= 2\n"
LIVENESS = "template Ends(done: bool)\n  liveness Soon\n    eventually done\n"


def refining(folder: Path, abstract: str, mapping: str) -> File:
    main = (
        f'protocol Impl\nimport "./spec.model" (Spec)\n{COUNTER}refines Spec with {mapping}\n'
        "check small\n  N = 1, Node = 2\n  expect holds\n"
    )
    return loader.load(beside(folder, spec=f"protocol Spec\n{COUNTER}{abstract}", main=main))


@pytest.mark.parametrize("settings", [{"N": 3}, {"Node": 3}])
def test_an_instance_that_an_abstract_axiom_excludes_is_rejected(
    tmp_path: Path, settings: dict[str, int]
) -> None:
    file = refining(tmp_path, AXIOM, "(w.a = w.a)")
    assert plain_search(file["small"]).verdict == "holds"
    with pytest.raises(SpecError, match="the axiom `Small` of `Spec` is false"):
        file.instance("small", settings)


def test_the_axiom_is_about_the_mapped_value(tmp_path: Path) -> None:
    file = refining(tmp_path, AXIOM, "(N = N - 1, w.a = w.a div 2)")
    assert plain_search(file.instance("small", {"N": 2})).verdict == "holds"
    with pytest.raises(SpecError, match="the axiom `Small` of `Spec` is false"):
        file.instance("small")


def test_the_axiom_does_not_restrict_a_check_that_lacks_the_refinement(tmp_path: Path) -> None:
    file = refining(tmp_path, AXIOM, "(w.a = w.a) if N == 1")
    assert file.instance("small", {"N": 3}).model.properties == ()


@pytest.mark.parametrize("abstract", ["", "reachable Top\n  w.a == N\n"])
def test_the_liveness_of_a_protocol_without_any_is_rejected(tmp_path: Path, abstract: str) -> None:
    with pytest.raises(SpecError, match="`Spec` has no liveness property"):
        refining(tmp_path, abstract, "(w.a = w.a) and its liveness")


def test_a_check_whose_settings_remove_the_abstract_liveness_is_rejected(tmp_path: Path) -> None:
    abstract = f"{LIVENESS}use Ends(done = w.a == N) if N == 1\n"
    file = refining(tmp_path, abstract, "(w.a = w.a) and its liveness")
    assert plain_search(file["small"]).verdict == "holds"
    with pytest.raises(SpecError, match="`Spec` has no liveness property"):
        file.instance("small", {"N": 2})


def test_a_fair_action_of_a_module_is_no_liveness_property() -> None:
    module = "template Spec\n  state\n    s\n      f: 0..1 = 0\n  fair action go\n    s.f := 1\n"
    claim = "refines Spec with (s.f = 0) and its liveness\n"
    assert refused(COUNTER + module + claim) == ["no-abstract-liveness"]


@pytest.mark.parametrize(
    ("bounds", "is_accepted"), [("1..2", True), ("0..1", False), ("1..3", False)]
)
def test_a_mapped_map_needs_the_same_records_as_keys(
    tmp_path: Path, bounds: str, is_accepted: bool
) -> None:
    """Entries were matched by position, so `Key(0)` passed for the abstract `Key(1)`."""
    body = "state\n  w\n    m: map Key to bool = false\naction mark(k in Key)\n  w.m[k] := true\n"
    spec = f"protocol Spec\ntype Key(n: 1..2)\n{body}"
    main = (
        f'protocol Impl\nimport "./spec.model" (Spec)\ntype Key(n: {bounds})\n{body}'
        "stops when true\nrefines Spec with (w.m = w.m)\ncheck small\n  expect Spec holds\n"
    )
    path = beside(tmp_path, spec=spec, main=main)
    if is_accepted:
        assert plain_search(loader.load(path)["small"], engine="reference").as_expected
    else:
        with pytest.raises(SpecError) as rejected:
            loader.load(path)["small"]
        assert "the same keys" in rejected.value.diagnostics[0].help[0]


@pytest.mark.parametrize(("high", "errors"), [(1, []), (3, ["type-mismatch"])])
def test_a_map_copied_between_modules_needs_the_same_keys(high: int, errors: list[str]) -> None:
    text = (
        "template Table(HIGH: int)\n  type Key = Row(n: 0..HIGH) | Header\n"
        "  state\n    table\n      m: map Key? to bool = false\n"
        f"use Table(HIGH = 1) as a\nuse Table(HIGH = {high}) as b\naction copy\n  b.m := a.m\n"
    )
    assert refused(text) == errors
