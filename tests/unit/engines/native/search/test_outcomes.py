"""The two engines come to the same outcome: verdicts, counts, traces, reasons, warnings.

Whole outcomes are compared, with every way to end a search: when all that a check
lists is decided, at a number of states, at a depth, and never; for
one thread, two, and more than there are processors.
"""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from modelcheck.core.model.model import Check
from modelcheck.language.loading import loader
from modelcheck.support.limits import Limits
from tests import corpus, declared
from tests.fuzz.generate import generate
from tests.fuzz.generate.loading import resolve_files
from tests.fuzz.generate.size import begins
from tests.markers import release_after
from tests.outcomes import EARLY, NEVER, End, compare
from tests.searching import plain_search
from tests.seeds import NewSeeds

ROOT = Path(__file__).resolve().parents[5]
FILES = [*corpus.MODELS, *sorted(ROOT.glob("tests/differential/calibration/*.model"))]
LARGE = frozenset(
    {
        "two_phase_classic-rm5",
        "voting-a3v2b2",
        "raft_membership-changes_at_once_small",
        "raft_membership-correct",
        "fenced_leader-fenced",
        "paxos-correct",
        "quorum_register-written_back",
        "quorum_register-one_replica",
        "multi_paxos-all_promise",
        "multi_paxos-all_vote",
    }
)
"""Checks that take the reference engine more than a few seconds."""

LARGE_MARKS = [pytest.mark.release, pytest.mark.timeout(3600)]

TOO_LARGE = frozenset({"rm8", "rm9", "rm11", "larger"})
"""Checks that take the reference engine hours, or more memory than there is."""

QUICK_MODELS = 20
FAR: tuple[End, ...] = (({}, Limits(states=300)), ({"keep_going": True}, Limits(states=300)))
"""How far a generated model is searched, of which nobody knows how large it is."""
MOST_CHECKS, MOST_STATES = 6, 3_000


def checks(most: int) -> Iterator[Any]:
    """The first `most` checks of each file. CI runs the last of these, unless it takes long."""
    for path in FILES:
        names = [name for name in declared.checks(path) if name not in TOO_LARGE][:most]
        for name in names:
            row = f"{path.stem}-{name}"
            marks = [pytest.mark.nightly] if name != names[-1] else []
            marks = LARGE_MARKS if row in LARGE else marks
            yield pytest.param(path, name, id=row, marks=marks)


@pytest.mark.ci_cases(2)
@pytest.mark.slow
@pytest.mark.sample(2)
@pytest.mark.parametrize(("path", "name"), list(checks(2)))
def test_files_of_the_repository(path: Path, name: str) -> None:
    compare(loader.load(path)[name], *EARLY)


@pytest.mark.nightly
@pytest.mark.sample(2)
@pytest.mark.parametrize("path", corpus.expensive_sweep())
def test_more_checks_of_each_file_searched_further(path: Path) -> None:
    """To the end where that is near, else as far as the referee comes in a few seconds."""
    file = loader.load(path)
    for name in list(file)[:MOST_CHECKS]:
        compare(file[name], ({"keep_going": True}, Limits(states=MOST_STATES)), threads=(2,))


def test_an_initial_state_outside_the_constraint_triggers_an_invariant(tmp_path: Path) -> None:
    """The state is checked, although it is not counted as distinct."""
    path = tmp_path / "outside.model"
    path.write_text(
        "protocol Outside\n"
        "state\n  store\n    n: 0..2 = 1\n"
        "action reset\n  store.n := 0\n"
        "constraint store.n == 0\n"
        "invariant Even\n  store.n > 0 implies store.n == 2\n"
        "check small\n  expect Even fails\n",
        "utf-8",
    )
    check = loader.load(path)["small"]
    assert plain_search(check)["Even"].triggered
    compare(check, NEVER)


def drawn(seed: int) -> list[Check]:
    """The checks of a generated model that have something to search."""
    return [check for check in resolve_files(generate(seed).files).checks() if begins(check.model)]


@pytest.mark.nightly
@pytest.mark.sample(5)
@pytest.mark.parametrize(
    "seed",
    release_after(7, range(1, 1 + QUICK_MODELS)),
)
def test_generated_models(seed: int) -> None:
    for check in drawn(seed):
        compare(check, *EARLY[1:], *FAR, threads=(1, 2))


@pytest.mark.slow
def test_new_generated_models(new_seeds: NewSeeds) -> None:
    for seed in new_seeds:
        for check in drawn(seed):
            compare(check, *FAR, threads=(1 + seed % 2,))


WITHOUT_VALUE = """\
protocol The

sort Node
type Place = 0..2
type Item = Small(at: Place) | Large(at: Place, to: Place) | Huge(by: Node)

state
  shelf
    items: set of Item = {Small(1)}
    last: Item? = none

action take(n in Node)
  let found = the i in shelf.items: i is Huge(m) and m == n
  shelf.last := found

action put(i in Item)
  when size(shelf.items) < 3
  shelf.items += i

action empty_it(b in bool)
  shelf.items := if b then {} else {Large(0, 1), Large(1, 1)}

check small
  Node = 2
  expect undefined
"""


@pytest.mark.slow
def test_a_the_that_nothing_fits_shows_no_value(tmp_path: Path) -> None:
    path = tmp_path / "the.model"
    path.write_text(WITHOUT_VALUE, "utf-8")
    compare(loader.load(path)["small"], *EARLY, NEVER, threads=(1, 2))
