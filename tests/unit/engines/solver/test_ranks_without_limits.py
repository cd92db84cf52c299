"""A rank proves liveness of the design without limits, and no violation relies on a limit.

In `EVICTIONS` without its limit, the consumer can be evicted before every commit. So no proof of
`Commits` may succeed, however the bound is brought back in. The verdicts are worked out by hand.
"""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from modelcheck import describe
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.loading import load
from tests.searching import plain_search

from .test_ranks import came

EVICTIONS = """\
protocol Evictions
param MAX: int = 3
state
  group
    generation: 0..MAX = 0
    joined: bool = false
    committed: bool = false
fair action join
  when not group.joined
  group.joined := true
action evict
  when group.joined and not group.committed
  limit group.generation < MAX
  group.generation += 1
  group.joined := false
fair action commit
  when group.joined and not group.committed
  group.committed := true
stops when group.committed
liveness Commits
  eventually group.committed
proof Always
  for any MAX
  Commits by rank (MAX - group.generation, not group.joined)
"""

FAILOVER = """\
protocol Failover
param MAX: int = 3
state
  group
    epoch: 0..MAX = 0
    has_leader: bool = false
fair action elect
  when not group.has_leader
  limit group.epoch < MAX
  group.epoch += 1
  group.has_leader := true
fault crash at most 2
  when group.has_leader
  group.has_leader := false
stops when group.has_leader
liveness Elects
  always eventually group.has_leader
proof Always
  for any MAX
  Elects by rank (if group.has_leader then 0 else 1)
"""

Edit = tuple[str, str]

FIXED: Edit = ("for any MAX", "with MAX = 3")
INT: Edit = ("0..MAX = 0", "int = 0")
LEFT = "MAX - group.generation"


def added(declaration: str) -> Edit:
    return "proof Always", f"{declaration}\nproof Always"


def variable(declaration: str) -> Edit:
    return "  group\n", f"  group\n    {declaration}\n"


def proved(text: str, *edits: Edit) -> ProofResult:
    for old, new in edits:
        assert old in text
        text = text.replace(old, new)
    (result,) = decide(load(text), "Always", ProofOptions(suggest=False, threads=1))
    return result


def reason(result: ProofResult) -> str:
    assert result.verdict is ProofVerdict.UNKNOWN
    return result.goal_results[-1].reason or ""


GENERATION = added("type Generation = 0..MAX")
BOUNDED = added("lemma Bounded\n  group.generation <= 3")
CHOSEN = [
    ("action evict\n", "action evict(next in 0..MAX)\n  when next > group.generation\n"),
    ("group.generation < MAX", "next < MAX"),
    ("group.generation += 1", "group.generation := next"),
]
EXCEEDS = "a step may exceed a type"

SMUGGLED: dict[str, tuple[list[Edit], str]] = {
    "by the rank": ([], "the rank depends on `MAX`"),
    "by a set in the rank": (
        [GENERATION, (LEFT, "{g | g in Generation where g > group.generation}")],
        "the rank depends on `MAX`",
    ),
    "by the keys of a map": (
        [
            GENERATION,
            variable("unused: map Generation to bool = true"),
            ("  group.generation += 1", "  group.generation += 1\n  group.unused[0] := false"),
            (LEFT, "group.unused"),
        ],
        "the rank depends on `MAX`",
    ),
    "by an initial value": (
        [
            ("0..MAX = 0", "0..MAX = MAX"),
            ("group.generation < MAX", "group.generation > 0"),
            ("group.generation += 1", "group.generation -= 1"),
            (LEFT, "group.generation"),
        ],
        EXCEEDS,
    ),
    "by a type with a fixed bound": ([FIXED], EXCEEDS),
    "by an axiom": ([added("axiom Small\n  MAX <= 3"), (LEFT, "3 - group.generation")], EXCEEDS),
    "by the type of the parameter": (
        [("MAX: int", "MAX: 0..3"), (LEFT, "3 - group.generation")],
        EXCEEDS,
    ),
    "by a lemma": (
        [FIXED, INT, BOUNDED, ("not group.joined)", "not group.joined) using Bounded")],
        "`Bounded` cannot be proved",
    ),
    "by the range of an argument": ([FIXED, *CHOSEN], "the range of an argument"),
}


@pytest.mark.slow
@pytest.mark.parametrize("case", SMUGGLED)
def test_a_bound_that_is_brought_back_proves_nothing(case: str) -> None:
    edits, why = SMUGGLED[case]
    text = reason(proved(EVICTIONS, *edits))
    assert why in text and "write `when` and declare an `assumption`" in text


@pytest.mark.slow
def test_a_rank_does_not_assume_an_earlier_goal_that_needs_the_limit() -> None:
    first = ("  Commits by", "  Bounded by induction\n  Commits by")
    result = proved(EVICTIONS, FIXED, INT, BOUNDED, first)
    assert result.goal_results[0].is_proved and came(result) == "negative"


@pytest.mark.slow
def test_a_rank_does_not_assume_the_lemma_of_a_limit() -> None:
    edits = [
        ("generation: 0..MAX = 0", "log: seq of bool = []"),
        ("group.generation += 1", "group.log += true"),
        ("group.generation", "len(group.log)"),
    ]
    assert came(proved(EVICTIONS, FIXED, *edits)) == "negative"


@pytest.mark.slow
def test_strong_fairness_forces_nothing_of_ever_new_instances() -> None:
    """Each generation has its own instance of `commit`, which is enabled only once."""
    commit = "strongly fair per g action commit(g in 0..MAX)\n  when g == group.generation\n"
    each = ("fair action commit\n", commit)
    rank = (f"({LEFT}, not group.joined)", "(0, not group.joined)")
    assert proved(EVICTIONS, each, rank).verdict is not ProofVerdict.PROVED
    whole = ("fair action commit", "strongly fair action commit")
    assert proved(EVICTIONS, whole, rank).verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_a_bound_of_the_design_may_be_counted_down_and_its_limit_is_idle() -> None:
    stated = ("  limit", "  when group.generation < MAX\n  limit")
    result = proved(EVICTIONS, stated, added("assumption finitely_many_evictions"))
    assert result.verdict is ProofVerdict.PROVED
    assert list(result.caveats.assumptions) == ["MAX >= 0", "finitely_many_evictions"]


@pytest.mark.slow
@pytest.mark.parametrize("edits", [[], [INT], [FIXED, INT]], ids=["open", "int", "fixed"])
def test_a_live_design_is_proved_although_its_limit_stops_a_fair_action(edits: list[Edit]) -> None:
    result = proved(FAILOVER, *edits)
    assert result.verdict is ProofVerdict.PROVED
    assert "proved without the limits" in describe(result)
    assert not any("limit" in clause for clause in result.caveats.assumptions)


@pytest.mark.slow
def test_a_safety_goal_beside_a_rank_still_assumes_the_limit() -> None:
    goal = added("invariant Low\n  group.epoch <= MAX")
    result = proved(FAILOVER, goal, ("  Elects by", "  Low by induction\n  Elects by"))
    assert "limit group.epoch < MAX" in result.caveats.assumptions


@pytest.mark.slow
def test_a_run_that_uses_up_a_limit_is_no_violation() -> None:
    assert EXCEEDS in reason(proved(FAILOVER, FIXED, ("MAX = 3", "MAX = 1")))
    assert came(proved(FAILOVER, ("then 0 else 1", "then 0 else -1"))) == "negative"


@pytest.mark.slow
def test_a_used_up_limit_hides_no_real_hang() -> None:
    edits = [
        variable("is_broken: bool = false"),
        ("when not group.has_leader", "when not group.has_leader and not group.is_broken"),
        ("  group.has_leader := false", "  group.has_leader := false\n  group.is_broken := true"),
    ]
    result = proved(FAILOVER, *edits)
    run = result.goal_results[-1].counterexample
    assert came(result) == "violated" and run is not None
    assert [step.action.name for step in run.trace.steps] == ["elect", "crash"]


@pytest.mark.slow
@pytest.mark.usefixtures("no_proof_without_limits")
def test_a_check_outside_the_proof_that_uses_up_its_limit_is_no_gap() -> None:
    check = added("check many\n  faults crash = 5\n  expect holds")
    result = proved(FAILOVER, check)
    assert not result.failing_checks and result.unfinished_checks == ("many",)


# --- against a finite twin -----------------------------------------------------------


def random_design(random: Random) -> tuple[str, str]:
    """Return a design with a limited counter that nothing else reads, and its twin without one."""
    head = "protocol T\nparam MAX: int = 2\nstate\n  s\n    at: 0..2 = 0\n"
    lines = [f"    used: {random.choice(['0..MAX', 'int'])} = 0"]
    for number in range(random.randint(2, 4)):
        start, end = (number, number + 1) if number < 2 else random.sample(range(3), 2)
        kind = random.choice(["fair action", "strongly fair action"] * 3 + ["action"])
        lines += [f"{kind} a{number}", f"  when s.at == {start}"]
        if number == 0 or random.random() < 0.6:
            lines += ["  limit s.used < MAX", "  s.used += 1"]
        lines.append(f"  s.at := {end}")
    lines += ["stops when true", "liveness Live", "  always eventually s.at == 2"]
    twin = [line for line in lines if "used" not in line]
    most = random.choice(["MAX", "2"])
    rank = random.choice(["2 - s.at", f"({most} - s.used, 2 - s.at)"])
    scope = random.choice(["for any MAX", "with MAX = 2"])
    lines += ["lemma Low", f"  0 <= s.used and (s.used <= {most} or s.used == 0)"]
    lines += ["proof Always", f"  {scope}", f"  Live by rank {rank}"]
    lines[-1] += " using Low" if "used" in rank else ""
    return head + "\n".join([*lines, ""]), head + "\n".join([*twin, "check c\n  expect holds\n"])


@pytest.mark.nightly
def test_a_verdict_of_a_rank_is_that_of_the_design_without_its_counter() -> None:
    random = Random(0)
    seen: Counter[ProofVerdict] = Counter()
    for _ in range(60):
        text, twin = random_design(random)
        is_live = plain_search(load(twin)["c"], engine="reference")["Live"].verdict is Verdict.HOLDS
        result = proved(text).goal_results[-1]
        is_false = result.verdict is ProofVerdict.VIOLATED
        is_false &= any(run.name == "Live" for run in result.counterexamples)
        assert not (is_false if is_live else result.is_proved), text
        seen[result.verdict] += 1
    assert seen[ProofVerdict.PROVED] >= 5 and seen[ProofVerdict.VIOLATED] >= 5, seen
