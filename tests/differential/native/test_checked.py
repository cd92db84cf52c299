"""No update writes outside its room; one that does is noticed.

All comparisons of steps run in the checked build. Here are whole searches in it, and writes that
are one word too far, on purpose.
"""

from __future__ import annotations

import os

import pytest
from attrs import evolve

from modelcheck.engines.native.lower.writes import places
from modelcheck.language.loading import loader
from tests import corpus
from tests.differential.mutation import Mutant, how_noticed
from tests.searching import plain_search

from .agreement import compare
from .checked import checked
from .small import model

UPDATES = {
    "an assignment": ("0..9 = 1", "v.x := k"),
    "a change of a number": ("0..9 = 1", "v.x += k"),
    "a set's member": ("set of 0..9 = {}", "v.x += k"),
    "a wide set's member": ("set of 0..99 = {}", "v.x += k"),
    "an element of a set with a bound": ("set of 0..9999 up to 3 = {}", "v.x += k"),
    "a bag's element": ("bag of 0..9 up to 9 = {}", "v.x += k"),
    "an element at the end": ("seq of 0..9 up to 3 = []", "v.x += k"),
    "an element in the middle": ("seq of 0..9 up to 3 = [1, 1]", "v.x[k] := 2"),
    "a map's value": ("map K to 0..9 = 0", "v.x[k] := 2"),
    "a long map's value": ("map L to 0..9 = 0", "v.x[k + 97] += 2"),
    "a field": ("R = R(0, 0)", "v.x.b := k"),
    "a whole map": ("map L to 0..9 = 0", "v.x := each i in L: 2"),
    "an update in a loop": ("map K to 0..9 = 0", "for i in K\n    v.x[k] := 2"),
    "two updates of a place": ("0..9 = 1", "v.x += k\n  v.x -= 1"),
}


def _one_word_on(old):
    def resolve(self, write, step, missing):
        target = old(self, write, step, missing)
        return target and evolve(target, offset=self.f.add(target.offset, 64))

    return resolve


@pytest.mark.ci_cases(3)
@pytest.mark.skipif(not hasattr(os, "fork"), reason="a write outside its room ends the process")
@pytest.mark.parametrize("update", UPDATES)
def test_a_write_one_word_too_far_is_caught(update):
    type_, statement = UPDATES[update]
    one = model(f"""
type K = 1..2
type L = 0..99
type R(a: 0..9, b: 0..9)
state
  v
    x: {type_}
action write(k in K)
  {statement}
""")
    compare(one, 3)
    mutant = Mutant(places, "resolve_place", _one_word_on, "")
    assert how_noticed(mutant, lambda: compare(one, 3), 20) == "a crash"


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", [corpus.PAXOS, corpus.FENCED_LEADER, corpus.TWO_PHASE])
def test_whole_searches_stay_in_their_room(name):
    file = loader.load(name)
    with checked():
        for check in list(file)[:2]:
            assert plain_search(file[check]).as_expected
