"""Every verdict of the shipped protocols, and what must be so of all of them.

`faultless.toml` lists the failures that need no fault of the environment, with the reason: all the
others must be gone when faults are taken away, or the model fails for another reason than it says.
"""

from __future__ import annotations

import tomllib
from pathlib import Path

import pytest

from modelcheck import api
from modelcheck.model.model import ExpectError, ExpectHolds, ExpectProperty
from modelcheck.model.settings import Settings
from modelcheck.results.outcome import VIOLATED
from tests import corpus, declared

from .mechanisms import load, outcome

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

FILES = [corpus.short_name(path) for path in corpus.ALL]
FAULTLESS = {
    (each["file"], each["check"], each["property"]): each["why"]
    for each in tomllib.loads(Path(__file__).with_name("faultless.toml").read_text("utf-8"))[
        "faultless"
    ]
}


def failures(file: str) -> list[tuple[str, str]]:
    """What the file's checks expect to fail: the check, and the property or error."""
    found = []
    for check in load(file).checks:
        for each in check.expectations:
            match each:
                case ExpectProperty(name, verdict) if verdict != "holds":
                    found.append((check.name, name))
                case ExpectError(kind):
                    found.append((check.name, str(kind)))
                case _:
                    pass
    return found


@pytest.mark.parametrize("file", corpus.sweep_names(FILES))
def test_every_check_comes_out_as_the_file_expects(file: str) -> None:
    names = [name for name in load(file) if name != "larger"]
    assert {name for name in names if outcome(file, name).as_expected is not True} == set()


@pytest.mark.nightly
@pytest.mark.parametrize(
    "file", [corpus.short_name(path) for path in corpus.ALL if "larger" in declared.checks(path)]
)
def test_the_larger_instance_comes_out_as_the_file_expects(file: str) -> None:
    assert outcome(file, "larger").as_expected is True


@pytest.mark.parametrize("file", corpus.sweep_names(FILES))
def test_without_faults_nothing_fails_but_what_is_listed_with_a_reason(file: str) -> None:
    failing = set()
    for check, name in failures(file):
        found = api.check(load(file).instance(check, Settings(other_faults=False)))[name]
        if found.verdict in VIOLATED:
            failing.add((file, check, name))
    assert failing == {each for each in FAULTLESS if each[0] == file}


WITHOUT = ("consensus/", "detect/", "registers/", "zoo/", "fencing/fenced_leader")
"""Where not every file has a larger instance: bugs, protocols still to grow, and the example with
which everybody begins, which answers at once."""


@pytest.mark.nightly
@pytest.mark.parametrize("file", [file for file in FILES if not file.startswith(WITHOUT)])
def test_a_protocol_that_holds_has_a_larger_instance(file: str) -> None:
    holding = [c.name for c in load(file).checks if ExpectHolds() in c.expectations]
    if holding:  # else there is nothing that could hold in a larger one
        assert holding[0] != "larger"
        assert 100_000 <= outcome(file, "larger").stats.distinct <= 10_000_000
