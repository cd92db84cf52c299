"""The user of a library gets no warning that only its author could act on."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.language.loading.loader import load_file
from tests.command import run

LIBRARY = """\
template Stage(RETRIES: bool, done: bool)
  state
    own
      sent: 0..2 = 0
  fair action send(k in 1..2)
    when own.sent < k
    own.sent := k
  action retry
    when own.sent == 2 and RETRIES
    own.sent := 1
  invariant Small
    own.sent == 2 implies own.sent < 3
  invariant AllSent
    done implies own.sent == 2
"""
USES = """\
use Stage(RETRIES = false, done = false) as job
stops when true
check only
  expect holds
"""
FOR_THE_AUTHOR = {"fairness-per-choice", "always-disabled", "condition-not-needed"}


def warnings(folder: Path, name: str) -> dict[str, str]:
    """The first place of each warning, by its id."""
    ran = run("check", name, cwd=folder)
    place = r"^warning\[(.*?)\].*?(?: \(|\n *--> )(\w+\.model:\d+)"
    return dict(re.findall(place, ran.out + ran.err, re.M))


@pytest.mark.parametrize("is_own", [False, True])
def test_only_a_files_own_property_is_tried_without_its_condition(
    is_own: bool, tmp_path: Path
) -> None:
    (tmp_path / "stage.model").write_text(LIBRARY, "utf-8")
    template = LIBRARY if is_own else 'import "./stage.model" (Stage)\n'
    (tmp_path / "p.model").write_text(f"protocol P\n{template}{USES}", "utf-8")
    small, _ = load_file(tmp_path / "p.model")["only"].model.properties
    (line,) = lines_of(small)
    assert line.triggered is not None
    assert (line.stronger is not None) == is_own


@pytest.mark.slow
def test_only_vacuity_is_left_and_it_points_at_the_use(tmp_path: Path) -> None:
    (tmp_path / "stage.model").write_text(LIBRARY, "utf-8")
    user = f'protocol P\nimport "./stage.model" (Stage)\n{USES}'
    (tmp_path / "user.model").write_text(user, "utf-8")
    (tmp_path / "author.model").write_text(f"protocol P\n{LIBRARY}{USES}", "utf-8")
    assert warnings(tmp_path, "user.model") == {"vacuous": "user.model:3"}
    assert warnings(tmp_path, "author.model").keys() == {*FOR_THE_AUTHOR, "vacuous"}
    assert warnings(tmp_path, "stage.model") == {"fairness-per-choice": "stage.model:5"}
