"""After random edits, the code that reuses cached fragments is the code of a fresh compilation.

The two are compared as text, which is stronger than comparing the results of their searches.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator
from pathlib import Path
from random import Random
from typing import Any

import pytest
from attrs import evolve, fields, has

from modelcheck.core.analysis import fingerprint
from modelcheck.core.model.model import Model
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.lower import fragments
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.symmetry import symmetry_of
from modelcheck.support.diagnostics import SpecError
from tests.fuzz.generate.drawn import generate
from tests.fuzz.generate.generated import MAIN
from tests.fuzz.generate.loading import resolve_files
from tests.seeds import NewSeeds
from tests.uncached import cached, uncached

FILES = {
    MAIN: """\
protocol P
import "./library.model"
sort Node
param TOP: int = 2
type Level = 0..3
type Mail = Ping(level: Level) | Pong
use Counter(STEP = 1) as counter
state
  s
    flag: bool = false
    x: Level = 0
    y: int = 0
    box: seq of Mail up to 2 = []
  each Node
    volatile up: bool = true
let is_low(k: Level) = k < TOP and (count j in Level: j + k > s.x) >= 1
fair action go(n in Node)
  when n.up and is_low(s.x)
  limit s.y < 2
  s.x += 1
  s.y := twice(s.x)
  s.box += Ping(s.x)
action take
  when len(s.box) > 0
  s.flag := true
  counter.bump()
fault crash(n in Node) at most 1
  lose n
invariant Low
  forall n in Node: n.up implies is_low(s.x) or counter.value < 2
step Grows
  s.x' >= s.x
check c
  Node = 2
  expect holds
""",
    "library.model": """\
let twice(k: int) = 2 * k + 0
template Counter(STEP: 0..2)
  state
    tally
      n: 0..3 = 0
  let value = tally.n
  operation bump()
    when tally.n < 3
    tally.n += STEP
""",
}
"""A model with a constant, a size, types, `let`s, a budget and an imported module to edit."""

SWAPS = {"<": "<=", "<=": "<", ">": ">=", ">=": "==", "==": "!=", "and": "or", "or": "and"}
SWAPS |= {"+": "-", "*": "+", "+=": "-=", "true": "false", "false": "true", "seq": "bag"}
SWAPS |= {"fault": "action", "fair": "", "volatile": "", "limit": "when", "forall": "exists"}
SWAPS |= {"invariant": "reachable", "implies": "and", "set": "bag", "ghost": "", "not": ""}


def edits_of(files: dict[str, str]) -> Iterator[dict[str, str]]:
    """The files after each change of one number, operator or keyword."""
    for path, text in files.items():
        for word in re.finditer(r"[<>+=]=?|\*|\w+", text):
            new = str(int(word[0]) + 1) if word[0].isdigit() else SWAPS.get(word[0])
            if new is not None:
                rest = text[word.end() :] if new else text[word.end() :].lstrip(" ")
                yield files | {path: text[: word.start()] + new + rest}


def models_of(files: dict[str, str]) -> list[Model]:
    try:
        return [each.model for each in resolve_files(files).checks()]
    except SpecError:
        return []


def code_of(model: Model, level: int, detailed: bool) -> object:
    try:
        made = lower(model, level, symmetry_of(model), detailed=detailed)
    except Unsupported as error:
        return error.what
    module = made.module
    return module.text(), module.addresses, module.polls, made.record_words, made.may_meet


def assert_fresh(files: dict[str, str], level: int = 0, detailed: bool = False) -> bool:
    """Compare the code of every check; return false if the files have an error."""
    models = models_of(files)
    for model in models:
        with cached():
            shared = code_of(model, level, detailed)
        with uncached():
            assert shared == code_of(model, level, detailed), files
    return bool(models)


def edit_at_random(files: dict[str, str], seed: int, count: int) -> None:
    """Make `count` edits, of which half build on the one before."""
    dice = Random(seed)
    how = dice.choice([0, 0, 2]), dice.random() < 0.3
    assert_fresh(files, *how)
    for _ in range(count):
        edited = dice.choice(list(edits_of(files)))
        if assert_fresh(edited, *how) and dice.random() < 0.5:
            files = edited


@pytest.fixture(autouse=True)
def empty_cache(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path))


@pytest.mark.slow
def test_some_edits_of_a_small_model() -> None:
    assert assert_fresh(FILES)
    edit_at_random(FILES, 0, 15)


@pytest.mark.nightly
@pytest.mark.parametrize(("level", "detailed"), [(0, False), (0, True), (2, False)])
def test_every_edit_of_a_small_model(level: int, detailed: bool) -> None:
    assert sum(assert_fresh(each, level, detailed) for each in (FILES, *edits_of(FILES))) > 40


def test_random_edits_of_random_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        edit_at_random(generate(seed).files, seed, 8)


def _without_field(name: str) -> Callable[[object], str]:
    """A `digest` that cannot see the fields with this name."""

    def blanked(part: Any) -> object:
        if isinstance(part, tuple):
            return tuple(map(blanked, part))
        if not has(type(part)) or type(part).__name__ in ("Span", "Settings"):
            return part
        names = (each.name for each in fields(type(part)) if each.init)
        return evolve(part, **{e: None if e == name else blanked(getattr(part, e)) for e in names})

    return lambda part: fingerprint.digest(blanked(part))


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("field", ["operator", "function", "effect"])
def test_a_key_that_lacks_something_is_noticed(field: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(fragments, "digest", _without_field(field))
    with pytest.raises(AssertionError, match="protocol P"):
        test_every_edit_of_a_small_model(0, False)
