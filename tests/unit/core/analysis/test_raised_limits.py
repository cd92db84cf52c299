"""Which parts of limits the parameters of a proof remove. The variants are model-written."""

from __future__ import annotations

import pytest

from modelcheck.core.analysis.raised_limits import unraised_limits
from modelcheck.language.resolve.proof import open_proof
from tests.loading import load

pytestmark = pytest.mark.slow

DESIGN = """\
protocol Limited
sort Node
param MAX, MORE: int
param FIXED: int = 3
param SWITCH: bool
state
  each Node
    k: int = 0
  s
    n: int = 0
    q: set of Node = {{}}
    flag: bool = false
let below(k: int, most: int) = k < most
let has_room(c: Node) = empty(s.q) and c.k < MAX
let is_set(c: Node) = empty(s.q) and c.k < FIXED
{more}
action go(c in Node)
  limit {limit}
  s.n += 1
  c.k += 1
  s.q += c
  s.flag := true
invariant Goal
  {goal}
proof All
  for any Node, MAX, MORE, SWITCH
  Goal by induction
"""


def unraised(limit: str, more: str = "", goal: str = "s.n >= 0") -> tuple[list[int], list[int]]:
    """Return the positions of the fixed parts, and those of the shared ones."""
    file = load(DESIGN.format(limit=limit, more=more, goal=goal))
    fixed, shared = unraised_limits(open_proof(file.resolved, "All"))
    return sorted(part.position for part in fixed), sorted(part.position for part in shared)


@pytest.mark.parametrize(
    "limit",
    [
        "MAX - s.n > 0",
        "s.n != MAX",
        "not (s.n >= MAX)",
        "s.n > 0 - MAX",
        "s.n < min(MAX, MORE)",
        "s.n < max(MAX, 3)",
        "s.n + MAX < MORE",
        "s.n < MAX * MORE",
        "s.n < MAX * size(Node)",
        "s.n < 2 * MAX - 5",
        "below(s.n, MAX)",
        "empty(s.q) or s.n < MAX",
        "s.flag implies s.n < MAX",
        "if s.flag then s.n < MAX else s.n < MORE",
        "forall d in Node: d.k < MAX",
        "forall i in 0..s.n: i < MAX",
        "not exists d in Node: d.k >= MAX",
        "(sum d in Node: d.k) < MAX",
        "(count i in 1..MORE: i < s.n) < MAX",
        "s.n < FIXED",
        "below(s.n, FIXED + 1)",
    ],
)
def test_a_limit_that_becomes_true_is_raised(limit: str) -> None:
    assert unraised(limit) == ([], [])


@pytest.mark.parametrize(
    "limit",
    [
        "not s.flag",
        "c not in s.q",
        "s.q != Node",
        "s.n < size(Node)",
        "SWITCH or s.n < 3",
        "s.n < min(MAX, 3)",
        "s.n < MAX - MAX + 3",
        "s.n < 10 - MAX",
        "s.n > MAX",
        "s.n == MAX",
        "s.n < MAX * c.k",
        "below(MAX, s.n)",
        "empty(s.q) or MAX < 2",
        "if s.flag then s.n < MAX else s.n < 3",
        "if MAX > 5 then s.n < 3 else s.n < MAX",
        "forall i in 1..MAX: i + s.n < MAX + 2",
        "exists d in s.q: d.k < MAX",
        "not exists d in s.q: d.k < MAX",
        "not forall d in s.q: d.k > MAX",
        "not exists i in 1..MAX: i + s.n >= MAX",
        "(count i in 1..MAX: i + s.n > 2) < MAX",
        "empty(s.q) or FIXED < 2",
        "s.n < 10 - FIXED",
    ],
)
def test_any_other_limit_is_fixed(limit: str) -> None:
    assert unraised(limit) == ([0], [])


@pytest.mark.parametrize(
    "limit",
    [
        "empty(s.q) and s.n < MAX",
        "has_room(c)",
        "is_set(c)",
        "forall d in Node: has_room(d)",
        "s.flag implies has_room(c)",
    ],
)
def test_each_conjunct_counts_alone(limit: str) -> None:
    assert unraised(limit) == ([0], [])


@pytest.mark.parametrize("high", ["MAX", "FIXED"])
def test_only_the_lower_end_of_a_range_type_is_fixed(high: str) -> None:
    assert unraised("s.n + 1 in Token", f"type Token = 0..{high}") == ([0], [])


def test_the_limit_of_an_operation_in_a_branch_is_split_too() -> None:
    module = (
        "template Queue(MOST: int)\n  state\n    queue\n"
        "      n: int = 0\n      busy: bool = false\n"
        "  operation put()\n    limit queue.n < MOST and not queue.busy\n"
        "    queue.n += 1\n    queue.busy := true\n"
        "use Queue(MOST = MORE) as jobs\naction submit\n  if s.flag\n    jobs.put()"
    )
    assert unraised("s.n < MAX", module) == ([1], [])


def test_a_long_chain_of_lets_is_not_unfolded() -> None:
    chain = "let f0(k: int) = k < MAX\n"
    chain += "".join(f"let f{i + 1}(k: int) = f{i}(k) and f{i}(k + 1)\n" for i in range(40))
    assert unraised("f40(s.n)", chain) == ([], [])


@pytest.mark.parametrize(
    ("axioms", "limit", "fixed"),
    [
        ("MAX >= 2", "s.n < MAX", []),
        ("MAX <= MORE", "s.n < MAX", []),
        ("MAX <= 9", "s.n < MAX", [0]),
        ("MAX <= MORE\n  MORE <= 9", "s.n < MAX", [0]),
        ("MAX <= size(Node)", "s.n < MAX", [0]),
        ("MORE <= MAX + 2", "s.n + MAX < MORE", [0]),
    ],
)
def test_the_axioms_must_let_the_parameter_rise(axioms: str, limit: str, fixed: list[int]) -> None:
    assert unraised(limit, f"axiom Sizes\n  {axioms}") == (fixed, [])


def test_two_limits_cannot_each_need_the_higher_parameter() -> None:
    fixed, _ = unraised("s.n + MAX < MORE and s.n + MORE < MAX + 9")
    assert len(fixed) == 1


@pytest.mark.parametrize(
    ("more", "shared"),
    [
        ("action wrap\n  when s.n >= MAX\n  s.n := 0", [0]),
        ("action jump\n  s.n := MAX", [0]),
        ("action pick(i in 1..MAX)\n  s.n := i", []),
        ("action tally\n  s.n := count i in 1..MAX: i < s.n", []),
    ],
)
def test_a_limit_is_shared_if_the_design_computes_with_it(more: str, shared: list[int]) -> None:
    assert unraised("s.n < MAX", more) == ([], shared)


def test_a_goal_that_gets_weaker_with_the_parameter_keeps_it_from_rising() -> None:
    assert unraised("s.n < MAX", goal="s.n <= MAX") == ([0], [])
    assert unraised("s.n < MAX", goal="forall i in 1..MAX: s.n + i > 0") == ([], [])


def test_to_lose_a_member_is_not_to_compute_with_the_key_type() -> None:
    more = "type Try = 0..MAX\naction stop(a in Try)\n  lose a"
    text = DESIGN.format(limit="s.n < MAX", more=more, goal="s.n >= 0")
    text = text.replace("state\n", "state\n  each Try\n    volatile up: bool = false\n")
    assert not any(unraised_limits(open_proof(load(text).resolved, "All")))
