"""A variant of a check does not depend on which ones were built before it."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.terms import Function
from modelcheck.core.model.view import Change
from modelcheck.core.model.visit import walk
from modelcheck.language.loading.file import File, instance_for_verdicts
from modelcheck.language.loading.loader import load_file

LIBRARY = """\
{}
template Counter(stride: 0..2 = 1)
  state
    counter
      x: 0..9 = 0
  let next = counter.x + stride
  action count_up
    when is_low(next)
    counter.x := next
"""

PROTOCOL = """\
protocol Counting
import "./library.model"
use Counter() as c
check one
  {}
  expect holds
check other
  {}
  expect holds
"""


def file_with(folder: Path, declarations: str, one: str = "", other: str = "") -> File:
    (folder / "library.model").write_text(LIBRARY.format(declarations), "utf-8")
    (folder / "main.model").write_text(PROTOCOL.format(one, other), "utf-8")
    return load_file(folder / "main.model")


def variant(file: File, check: str, stride: int) -> Model:
    """Build a variant, and compare it with one that is built from nothing."""
    changes = [Change("c", "stride", str(stride))]
    model = instance_for_verdicts(file, check, Settings(), changes).model
    assert digest(model) == digest(file.instance(check, changes=changes).model)
    return model


def test_variants_share_the_lets_of_a_library_but_not_those_of_its_modules(tmp_path: Path) -> None:
    file = file_with(tmp_path, "let is_low(n: 0..11) = n < 3")
    first, second = variant(file, "one", 1), variant(file, "one", 2)
    known = set(map(id, walk(first)))
    assert [e.name for e in walk(second) if isinstance(e, Function) and id(e) in known] == [
        "is_low"
    ]


@pytest.mark.parametrize(
    ("declaration", "body", "one", "other"),
    [
        ("param MAX: int = 3", "n < MAX", "", "MAX = 4"),
        ("sort Node", "n < size(Node)", "Node = 2", "Node = 3"),
        ("", "(bounded: n < 3)", "", "without bounded"),
        ("", "(bounded: n < 3)", "without bounded", ""),
        ("type Box(number: int)", "Box(n).number < 3", "", ""),
    ],
)
def test_nothing_is_shared_that_depends_on_the_check(
    tmp_path: Path, declaration: str, body: str, one: str, other: str
) -> None:
    file = file_with(tmp_path, f"{declaration}\nlet is_low(n: 0..11) = {body}", one, other)
    variant(file, "one", 1)
    variant(file, "other", 1)
