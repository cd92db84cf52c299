"""Taking a message and answering it is right at every size; the counts are binomial."""

from __future__ import annotations

import pytest

from benchmarks.messages import KINDS, SIZES, check_of
from modelcheck import api
from modelcheck.native.search import breadth_first


@pytest.mark.parametrize("kind", KINDS)
@pytest.mark.parametrize("values", SIZES[1:])
def test_a_message_is_taken_and_answered(kind, values, monkeypatch):
    monkeypatch.setattr(breadth_first, "_LARGE_LEVEL", 8)  # so that the second thread gets work
    check = check_of(kind, values, flying=2)
    for threads in (1, 2):
        assert api.check(check, threads=threads).as_expected
