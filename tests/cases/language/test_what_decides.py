"""What a check is judged by: the same rule for every kind of violation, and in every engine."""

from __future__ import annotations

import re
from collections.abc import Iterable

import pytest

from modelcheck.checking.simulation import run_simulation
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.language.loading.file import File
from modelcheck.proving.bounded_check import run_bounded
from modelcheck.report.checks import summary
from tests.searching import plain_search

from .small import ran, small_protocol

COUNTER = """
protocol Counter

state
  box
    x: 0..3 = 0

{fair} up
  when {guard}
  box.x += 1

stops when box.x == 3 and {stops}

invariant Fine
  box.x <= 3

invariant Small
  box.x < {least_large}

liveness Fills
  eventually box.x == 3
"""
"""Nothing is wrong with it but the flaws that are put in; four states, whatever they are."""

FLAWS = {
    "invariant": {"least_large": "2"},  # after 2 steps
    "error": {"guard": "true"},  # range, after 4
    "deadlock": {"stops": "false"},  # after 3
    "liveness": {"fair": "action"},  # standing still from the start
}

# Columns: whether the check comes out as expected with this flaw, or with several.
TABLE = """
expect                     none  invariant  error  deadlock  liveness  invariant+deadlock+liveness
holds                      yes   no         no     no        no        no
Fine holds                 yes   no         no     no        no        no
distinct 4                 yes   no         no     no        no        no
Fine holds, distinct 4     yes   no         no     no        no        no
Small holds                yes   no         no     no        no        no
Small fails                no    yes        no     no        no        yes
Small fails in 3 steps     no    no         no     no        no        no
Small fails, distinct 4    no    yes        no     no        no        yes
Small fails, Fine holds    no    yes        no     no        no        yes
Small fails, holds         no    yes        no     no        no        no
deadlock                   no    no         no     yes       no        yes
deadlock, Fine holds       no    no         no     yes       no        yes
deadlock, Small holds      no    no         no     yes       no        no
deadlock, holds            no    no         no     yes       no        no
deadlock, Small fails      no    no         no     no        no        yes
range                      no    no         yes    no        no        no
range, holds               no    no         yes    no        no        no
Fills livelocks            no    no         no     no        yes       yes
Fills livelocks, holds     no    no         no     no        yes       no
Fills blocks               no    no         no     no        no        no
"""


def table() -> dict[str, dict[str, bool]]:
    """For each column, what the check lists, and whether it comes out as expected."""
    head, *lines = TABLE.strip().splitlines()
    flaws = head.split()[1:]
    columns: dict[str, dict[str, bool]] = {each: {} for each in flaws}
    for line in lines:
        expected, *answers = re.split(r"  +", line)
        for flaw, answer in zip(flaws, answers, strict=True):
            columns[flaw][expected] = answer == "yes"
    return columns


def counter(flaws: str, expected: Iterable[str]) -> File:
    """The model with these flaws, joined by `+`, and a check for each list of expectations."""
    parts = {"fair": "fair action", "guard": "box.x < 3", "stops": "true", "least_large": "4"}
    for flaw in flaws.split("+"):
        parts |= FLAWS.get(flaw, {})
    checks = (f"check c{i}\n  expect {each}\n" for i, each in enumerate(expected))
    return small_protocol(COUNTER.format(**parts) + "\n" + "\n".join(checks))


def assert_sound(outcome: Outcome) -> None:
    """`holds` beside no violation, and a reason for whatever is not as expected."""
    violated = any(each.verdict in VIOLATED for each in outcome.results)
    assert (outcome.verdict == "violated") == violated
    assert (outcome.as_expected is False) == bool(outcome.unmet_expectations)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["native", "reference"])
@pytest.mark.parametrize(("flaws", "column"), table().items())
def test_a_check_comes_out_as_the_table_says(
    flaws: str, column: dict[str, bool], engine: str
) -> None:
    file = counter(flaws, column)
    came = {}
    for expected, name in zip(column, file, strict=True):
        outcome = plain_search(file[name], engine=engine)
        assert_sound(outcome)
        assert outcome.verdict == ("violated" if flaws != "none" else "holds")
        came[expected] = outcome.as_expected
    assert came == column


@pytest.mark.slow
@pytest.mark.parametrize(("flaws", "column"), table().items())
def test_what_sees_a_part_never_says_the_opposite(flaws: str, column: dict[str, bool]) -> None:
    file = counter(flaws, column)
    for (expected, answer), name in zip(column.items(), file, strict=True):
        sampled = run_simulation(file[name], SimulationOptions(runs=3, steps=10, threads=1))
        for outcome in (sampled.outcome, run_bounded(file[name], 5)):
            assert_sound(outcome)
            assert outcome.verdict != "holds"
            assert outcome.as_expected in (answer, None), expected


def test_what_is_met_beside_the_listed_failure_does_not_count() -> None:
    """`Other` has no value in the state in which `Small` fails."""
    found = ran("""
protocol Counter

state
  box
    x: 0..5 = 0
    s: seq of 0..5 up to 2 = []

action up
  when box.x < 3
  box.x += 1

stops when box.x == 3

invariant Small
  box.x < 2

invariant Other
  box.x < 2 or box.s[1] == 0

check alone
  expect Small fails

check both
  expect Small fails, undefined

check one_of_them
  expect Small fails, holds
""")
    assert {name: summary.result_text(each) for name, each in found.items()} == {
        "alone": "Small fails after 2 steps, as expected; also undefined after 2 steps",
        "both": "undefined after 2 steps, Small fails after 2 steps, as expected",
        "one_of_them": "expected to hold, but there is an undefined-value error after 2 steps; "
        "Other is undecided: it is undefined in some reachable state",
    }
