"""The metamorphic tests notice a change of meaning, and excuse only the clashes they predict."""

from __future__ import annotations

from random import Random

import pytest

from . import campaign
from .clashes import Relation
from .comparison import Status, compare
from .observation import observe
from .outline import Outline
from .project import Project, Variant
from .rename import predict
from .test_metamorphic import assert_no_difference

PROJECT = Project.of("""
protocol Small
import "object_store.model" (ObjectStore)
import "lease.model" (Lease)
assumption no_crashes
sort Writer
type Name = Only
use ObjectStore(Client = Writer, Key = Name, Value = bool) as s3
use Lease(Holder = Writer, TERM = 1) as timer
let is_empty = s3.get(Only) == none
process writer(me in Writer)
  action look
    let seen = is_empty
  action write
    careful: when seen
    s3.put(me, Only, true)
invariant Seen
  forall other in Writer: other at write implies other.seen
check small
  Writer = 1
  expect holds
""")


@pytest.mark.parametrize(
    ("old", "new", "expected"),
    [
        ("seen", "status", Relation.INDEPENDENT),  # a private variable of a module
        ("seen", "ticks", Relation.CLASH),  # a public one
        ("Writer", "Write", Relation.INDEPENDENT),  # a module's own type
        ("Writer", "S3Status", Relation.INDEPENDENT),  # not imported
        ("Writer", "Lease", Relation.CLASH),
        ("is_empty", "w", Relation.INDEPENDENT),  # bound in a module
        ("is_empty", "other", Relation.CLASH),
        ("is_empty", "look", Relation.INDEPENDENT),
        ("careful", "no_lifecycle", Relation.INDEPENDENT),
        ("careful", "no_crashes", Relation.CAPTURE),
        ("Only", "Writer", Relation.CAPTURE),
    ],
)
def test_a_clash_is_predicted_from_the_scopes(old: str, new: str, expected: Relation) -> None:
    assert predict(Outline(PROJECT), old, new) is expected


@pytest.mark.parametrize(
    ("old", "new", "may_clash", "expected"),
    [
        ("other", "another", False, Status.EQUAL),
        ("other", "is_empty", True, Status.CLASH),
        ("other", "is_empty", False, Status.DIFFERENT),
        ("when seen", "when unknown", True, Status.DIFFERENT),
        ("other.seen", "not other.seen", True, Status.DIFFERENT),
        ("when seen", "when not seen", True, Status.DIFFERENT),
        ("assumption no_crashes\n", "", True, Status.DIFFERENT),
    ],
)
def test_only_a_predicted_clash_excuses_a_difference(
    old: str, new: str, may_clash: bool, expected: Status
) -> None:
    edited = PROJECT.with_text(PROJECT.text.replace(old, new))
    variant = Variant(edited, "edit", may_clash=may_clash)
    assert compare(observe(PROJECT, ["small"]), variant, ["small"]).status is expected


def test_a_failure_shows_both_models(monkeypatch: pytest.MonkeyPatch) -> None:
    def assume_more(outline: Outline, _: Random) -> Variant:
        return Variant(outline.project.with_text(f"{outline.project.text}assumption more\n"), "")

    monkeypatch.setattr(campaign, "generate", lambda _: PROJECT)
    wrong = campaign.Transformation("assume more", assume_more, 1)
    monkeypatch.setattr(campaign, "TRANSFORMATIONS", (wrong,))
    with pytest.raises(AssertionError, match=r"(?s)# original: .*# variant: .*assumption more"):
        assert_no_difference(campaign.trials_of_seed(0))
