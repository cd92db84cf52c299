"""Whatever the text, a file is loaded or refused; nothing else is raised."""

from __future__ import annotations

import random
import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.language.loading.shipped import specs_directory
from tests import corpus
from tests.seeds import NewSeeds

from .files import opened

TOKEN = re.compile(r"[A-Za-z_][A-Za-z0-9_]*|\d+|\n[ ]*|[ ]+|[^\sA-Za-z0-9_]")

GOOD = sorted([*corpus.MODELS, *specs_directory().rglob("*.model")])


def tokens(text: str) -> list[str]:
    return TOKEN.findall(text)


def mutated(chooser: random.Random, own: list[str], others: list[str]) -> str:
    """The tokens with one to four of them dropped, doubled, swapped or replaced."""
    changed = list(own)
    for _ in range(chooser.randint(1, 4)):
        at = chooser.randrange(len(changed))
        match chooser.randrange(5):
            case 0:
                del changed[at]
            case 1:
                changed.insert(at, changed[at])
            case 2:
                changed[at] = chooser.choice(changed)
            case 3:
                changed[at] = chooser.choice(others)
            case _:
                other = chooser.randrange(len(changed))
                changed[at], changed[other] = changed[other], changed[at]
    return "".join(changed)


def load_and_close(text: str, path: str) -> str:
    try:
        file = opened(text, path)
    except modelcheck.SpecError as refused:
        assert refused.diagnostics
        return "refused"
    for name in file:
        try:
            file.instance(name)
        except modelcheck.SpecError as refused:
            assert refused.diagnostics
    return "loaded"


def attack(number: int, seed: int) -> set[str]:
    """Load `number` mutated files, and return the outcomes that occurred."""
    chooser = random.Random(seed)
    texts = [tokens(path.read_text("utf-8")) for path in GOOD]
    everything = sorted({token for own in texts for token in own})
    cases, seen = [], set()
    for _ in range(number):
        which = chooser.randrange(len(GOOD))
        cases.append((which, mutated(chooser, texts[which], everything)))
    for which, text in sorted(cases):  # the parser keeps the declarations that it has just read
        try:
            seen.add(load_and_close(text, str(GOOD[which])))
        except Exception as error:
            raise AssertionError(f"{type(error).__name__}: {error}\n{text}") from error
    return seen


@pytest.mark.nightly
@pytest.mark.parametrize("path", corpus.sweep(GOOD))
def test_a_good_file_is_loaded(path: Path) -> None:
    assert load_and_close(path.read_text("utf-8"), str(path)) == "loaded"


@pytest.mark.nightly
def test_a_mutated_file_is_loaded_or_refused() -> None:
    assert attack(200, seed=1) == {"refused", "loaded"}


@pytest.mark.nightly
def test_newly_mutated_files_are_loaded_or_rejected(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        attack(30, seed)
