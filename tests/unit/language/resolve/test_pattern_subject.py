"""A pattern must not bind a name that its subject binds: each variable evaluates the subject."""

import pytest

from modelcheck import SpecError
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.searching import plain_search

TEXT = """\
protocol Subject
type P = Pair(a: 0..3, b: 0..3)
state
  s
    x: 0..1 = 0
action flip
  s.x := 1 - s.x
invariant Matches
  (if exists m in {Pair(2, 2)} where m is Pair(INNER, _): INNER == 2 \
then Pair(1, 3) else Pair(0, 0)) is Pair(u, v) and u == 1 and v == 3
check c
  expect holds
"""


def test_a_name_of_a_pattern_inside_the_subject_is_rejected() -> None:
    """Reading `v` would overwrite `u`, and the engines would disagree about the verdict."""
    with pytest.raises(SpecError) as rejected:
        loader.load_source(Source("subject.model", TEXT.replace("INNER", "u")))
    assert [diagnostic.id for diagnostic in rejected.value.diagnostics] == ["shadowed-name"]


def test_another_name_inside_the_subject_is_accepted() -> None:
    file = loader.load_source(Source("subject.model", TEXT.replace("INNER", "w")))
    assert plain_search(file["c"], engine="reference").verdict == "holds"
