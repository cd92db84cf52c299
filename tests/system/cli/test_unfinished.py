"""What `check` adds when a limit has stopped a search: an estimate, and a smaller instance."""

from __future__ import annotations

import json
import shlex
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.checking import too_large
from modelcheck.checking.too_large import LEAST_SECONDS_OF_ADVICE, is_too_large
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import Proposal
from modelcheck.core.results.outcome import Outcome
from modelcheck.explaining import smaller_instances
from modelcheck.language.loading import loader
from modelcheck.support.limits import INTERRUPTION, Limits
from tests.command import run
from tests.searching import plain_search

pytestmark = pytest.mark.usefixtures("here")

SWITCHES = """protocol Switches
sort Node
state
  each Node
    on: bool = false
let lit = count n in Node: n.on
action flip(n in Node)
  n.on := not n.on
{more}
check c
  Node = 8
  expect {expect}
"""
"""It has 2^Node states."""


def call(*words: str) -> tuple[int, str]:
    done = run(*words)
    return done.code, done.out


def check(*options: str, more: str = "", expect: str = "holds") -> str:
    """The output of a call that stays undecided."""
    Path("s.model").write_text(SWITCHES.format(more=more, expect=expect))
    code, out = call("check", "s.model", *options)
    assert code == 3, out
    return out


def test_the_largest_instance_within_the_limit_is_proposed_and_its_command_works() -> None:
    first, proposal, command, *_ = check("--states", "100").splitlines()
    assert first.startswith("UNDECIDED")
    assert proposal.endswith("holds, with Node = 6: 64 states, depth 7")
    code, out = call(*shlex.split(command)[1:], "--states", "100")
    assert code == 0 and "64 states" in out


def test_json_has_the_same() -> None:
    (said,) = json.loads(check("--states", "100", "--format", "json"))["files"][0]["checks"]
    fits = said["smaller_instances"]["fits"]
    assert said["verdict"] == "undecided" and said["smaller_instances"]["fails"] is None
    assert (fits["sizes"], fits["check"]["distinct"]) == ({"Node": 6}, 64)
    assert fits["command"] == "modelcheck check s.model c -D Node=6"


def test_a_violation_in_a_smaller_instance_is_told_and_leaves_the_exit_code() -> None:
    out = check("--states", "100", more="invariant SomeOff\n  exists n in Node: not n.on")
    assert "a smaller instance fails, with Node = 3: SomeOff fails after 3 steps" in out
    assert "the design may need the larger size" in out
    assert "instance holds" not in out


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "more",
    [
        "action rest\n  when (count n in Node: true) >= 7\n  for n in Node\n    n.on := false",
        "invariant Many\n  (count n in Node: true) >= 7 implies lit >= 0",
        "reachable Seven\n  lit == 7",
        "liveness Quorum\n  eventually size(Node) >= 7",
    ],
    ids=["an action is lost", "a condition is lost", "a goal is lost", "a quorum is lost"],
)
def test_an_instance_that_is_too_small_is_not_proposed(more: str) -> None:
    out = check("--states", "100", more=more)
    assert "no smaller instance to propose" in out and "instance fails" not in out


def test_a_property_that_never_came_up_is_named() -> None:
    out = check("--states", "100", more="invariant Late\n  lit == 8 implies lit > 0")
    assert "with Node = 6" in out and "it does not test Late" in out


def test_an_expected_failure_has_to_come_in_the_smaller_instance() -> None:
    more, expect = "invariant Few\n  lit < {}", "Few fails"
    out = check("--states", "100", more=more.format(6), expect=expect)
    assert "a smaller instance fails as expected, with Node = " in out
    assert "no smaller instance" in check("--states", "100", more=more.format(8), expect=expect)


def test_expected_counts_do_not_bar_a_smaller_instance() -> None:
    out = check("--states", "100", expect="holds, distinct 256")
    assert "with Node = 6" in out and "that command will fail" in out


def test_a_bound_that_must_stay_is_not_lowered() -> None:
    text = SWITCHES.replace("state\n", "param ROOM: int\nstate\n  s\n    x: 0..ROOM = 40\n")
    Path("s.model").write_text(text.format(more="", expect="holds").replace("8", "8, ROOM = 40"))
    assert "holds, with Node = 6:" in call("check", "s.model", "--states", "100")[1]


def test_only_the_first_check_of_a_call_gets_the_extra_time() -> None:
    out = check("--states", "100", more="check d like c\n  expect holds")
    assert (out.count("UNDECIDED"), out.count("a smaller instance")) == (2, 1)


def test_a_limit_of_depth_is_no_reason_to_shrink() -> None:
    assert len(check("--depth", "3").splitlines()) == 2


def test_a_large_search_has_an_estimate() -> None:
    out = check("-D", "Node=16", "--depth", "10", "--symmetry", "off")
    about = out.split("estimate: about ")[1].split()[0]
    assert 2**15 <= int(about.replace(",", "")) <= 2**17


def test_sizes_fall_evenly_to_two_members_and_one_fault() -> None:
    given = Settings({"Node": 3, "MAX": 4, "Key": 1}, budgets={"crash": 2})
    row = list(smaller_instances.candidates(given))
    assert row[:2] == [Settings({"MAX": 3}), Settings({"MAX": 2})]
    assert row[-2:] == [
        Settings({"MAX": 2}, budgets={"crash": 1}),
        Settings({"Node": 2, "MAX": 2}, budgets={"crash": 1}),
    ]


@pytest.fixture
def stopped() -> Outcome:
    Path("s.model").write_text(SWITCHES.format(more="", expect="holds"))
    return plain_search(loader.load("s.model")["c"], Limits(states=100))


def test_an_interruption_is_no_reason_to_shrink(stopped: Outcome) -> None:
    assert is_too_large(stopped)
    assert not is_too_large(evolve(stopped, limits=(INTERRUPTION,)))


@pytest.mark.parametrize(("took", "most"), [(2, 3), (100, 20)])
def test_the_extra_time_is_bounded(
    stopped: Outcome, took: int, most: int, monkeypatch: pytest.MonkeyPatch
) -> None:
    """By a clock that each try moves as far as it may."""
    monkeypatch.setattr(too_large, "LEAST_SECONDS_OF_ADVICE", LEAST_SECONDS_OF_ADVICE)
    spent: list[float] = []

    def search(sizes: Settings, given: Limits) -> Proposal:
        assert given.seconds is not None and given.memory == limits.memory
        spent.append(given.seconds)
        return Proposal(sizes, "", stopped)

    first = evolve(stopped, stats=evolve(stopped.stats, seconds=took, effort=None))
    limits = Limits(memory=99, seconds=too_large.seconds_of_advice(first))
    smaller, _ = smaller_instances.largest_that_fits(
        first, first.check, limits, search, clock=lambda: sum(spent)
    )
    assert smaller.fits is None
    assert most / 2 < sum(spent) <= most + 0.01
