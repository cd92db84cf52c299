"""The lazy classes compare and hash as those of attrs do."""

from __future__ import annotations

from itertools import product

import attrs
import pytest

from modelcheck.support import lazy_attrs


def samples(frozen):
    @frozen
    class Base:
        number: int
        note: str = attrs.field(default="", eq=False)
        table: dict = attrs.field(factory=dict, hash=False)

    @frozen
    class Derived(Base):
        pass

    @frozen
    class Empty:
        pass

    return [Base(1), Base(1, "x"), Base(2), Base(1, table={1: 2}), Derived(1), Empty(), Empty(), 1]


def test_the_same_objects_are_equal_and_have_equal_hashes():
    ours = product(samples(lazy_attrs.frozen), repeat=2)
    theirs = product(samples(attrs.frozen), repeat=2)
    for (a, b), (c, d) in zip(ours, theirs, strict=True):
        assert (a == b, a != b, hash(a) == hash(b)) == (c == d, c != d, hash(c) == hash(d))


def test_a_class_that_can_change_has_no_hash():
    @lazy_attrs.define
    class Counter:
        value: int

    assert Counter(1) == Counter(1) != Counter(2)
    with pytest.raises(TypeError):
        hash(Counter(1))
