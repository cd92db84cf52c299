"""The lazy classes construct, compare and hash as those of attrs do."""

from __future__ import annotations

import os
import subprocess
import sys
from itertools import product
from typing import ClassVar
from unittest.mock import Mock

import attrs
import pytest

from modelcheck.support import lazy_attrs, plain_classes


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


def constructed(define, frozen):
    @frozen
    class Base:
        first: int
        moved: int = 2
        tag: str = attrs.field(default="t", kw_only=True)
        SHARED: ClassVar[int] = 0

    @define
    class Derived(Base):
        items: list = attrs.Factory(list)
        moved: int = attrs.Factory(lambda self: self.first + 1, takes_self=True)
        _private: int = 5

    @define(kw_only=True)
    class Counter:
        start: int
        fixed: int = attrs.field(default=7, init=False)
        seen: set = attrs.field(factory=set, init=False)
        late: int = attrs.field(init=False)

        def __attrs_post_init__(self):
            self.late = self.start + self.fixed

    changed = attrs.evolve(Derived(1), first=3, private=6)
    return [Base(1), Derived(1), Derived(1, [2], 3, 4, tag="u"), changed, Counter(start=1)]


def test_objects_get_the_same_values():
    ours = constructed(lazy_attrs.define, lazy_attrs.frozen)
    theirs = constructed(attrs.define, attrs.frozen)
    assert list(map(attrs.asdict, ours)) == list(map(attrs.asdict, theirs))
    assert ours[1].items is not constructed(lazy_attrs.define, lazy_attrs.frozen)[1].items
    for frozen in ours[:2]:
        with pytest.raises(attrs.exceptions.FrozenInstanceError):
            frozen.first = 2


def test_a_class_keeps_its_defaults_if_its_making_is_interrupted(monkeypatch):
    @lazy_attrs.frozen
    class Point:
        x: int = 1

    with monkeypatch.context() as patch:
        patch.setattr(plain_classes, "_init", Mock(side_effect=KeyboardInterrupt))
        with pytest.raises(KeyboardInterrupt):
            Point()
    assert Point().x == 1


_DESCRIBE_CLASSES = """
import contextlib, importlib, inspect, pkgutil, sys, attrs, modelcheck
from modelcheck.support import lazy_attrs

if sys.argv[1] == "attrs":
    lazy_attrs._generate = lambda owner, options: attrs.define(
        owner, slots=False, auto_detect=False, repr=False, **options
    )
for found in pkgutil.walk_packages(modelcheck.__path__, "modelcheck."):
    with contextlib.suppress(ImportError):  # an optional library
        for kind in list(vars(importlib.import_module(found.name)).values()):
            if isinstance(kind, type) and kind.__module__ == found.name and attrs.has(kind):
                parameters = inspect.signature(kind.__init__).parameters.values()
                print(kind, [(p.name, p.kind, p.default is p.empty) for p in parameters])
                print(kind.__match_args__, kind.__setattr__.__name__, kind.__hash__ is None)
                for f in attrs.fields(kind):
                    print(f.name, f.alias, f.type, type(f.default), f.inherited, f.kw_only, f.init)
                    print(f.repr, f.eq, f.eq_key, f.hash, f.metadata, f.on_setattr)
"""


@pytest.mark.slow
def test_every_class_of_the_package_is_as_attrs_makes_it():
    environment = {**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)}
    ours, theirs = (
        subprocess.check_output([sys.executable, "-c", _DESCRIBE_CLASSES, maker], env=environment)
        for maker in ("lazy_attrs", "attrs")
    )
    assert b"SearchOptions" in ours
    assert ours.splitlines() == theirs.splitlines()
