"""A proof needs no bounds: `int` is the integers, and a collection without `up to` has any size.

The finite instances that give counterexamples do have bounds. These must hide nothing, and
exceeding one must never be reported as a runtime error.
"""

from __future__ import annotations

import pytest

from modelcheck.core.results.proof import ProofResult, ProofVerdict, Reach
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError
from tests.markers import nightly_after
from tests.searching import plain_search

from .tokens import opened

FILE = """\
protocol Unbounded
sort Node
{declarations}
state
  v
    {variables}
action act(n in Node)
  {updates}
invariant Goal
  {goal}
proof Any
  for any Node
  Goal by {method}
"""


def file(
    variables: str, updates: str, goal: str, declarations: str = "", method: str = "induction"
) -> str:
    return FILE.format(
        variables=variables, updates=updates, goal=goal, declarations=declarations, method=method
    )


def proved(text: str) -> ProofResult:
    (result,) = decide(opened(text), None, ProofOptions(suggest=False))
    return result


TRUE = {
    "a counter": file("x: int = 0", "v.x += 1", "v.x >= 0"),
    "a large constant": file("x: int = 5000", "v.x += 1000", "v.x >= 5000"),
    "a log": file("x: seq of int = []", "v.x += len(v.x)", "forall i in v.x: i < len(v.x)"),
    "a set of numbers": file(
        "x: set of int = {}\n    y: int = 0", "v.x += v.y\n  v.y += 1", "forall i in v.x: i < v.y"
    ),
    "a wide set": file("x: set of 0..999 = {}", "v.x += 1", "0 not in v.x"),
    "a bag": file("x: bag of bool = {}", "v.x += true", "v.x[false] == 0"),
    "messages that carry logs": file(
        "x: set of Msg = {}\n    log: seq of bool = []",
        "v.log += true\n  v.x += Msg(v.log)",
        "forall m in v.x: len(m.log) <= len(v.log)",
        "type Msg(log: seq of bool)",
    ),
    "an open sequence as a parameter": file(
        "x: int = 0",
        "when v.x < len(INPUT)\n  v.x += 1",
        "v.x <= len(INPUT)",
        "param INPUT: seq of bool",
    ).replace("any Node", "any Node, INPUT"),
    "lemmas by inference": file(
        "x: int = 0\n    y: int = 0", "v.x += 1\n  v.y := v.x", "v.y >= 0", method="inference"
    ),
}


@pytest.mark.ci_cases(3)
@pytest.mark.slow
@pytest.mark.parametrize("name", TRUE)
def test_a_true_goal_is_proved_without_bounds(name: str) -> None:
    assert proved(TRUE[name]).verdict is ProofVerdict.PROVED


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("most", nightly_after(6, [2, 3, 4, 15, 16, 1000, 1023, 1024]))
def test_a_counter_passes_every_bound(most: int) -> None:
    result = proved(file("x: int = 0", "v.x += 1", f"v.x <= {most}"))
    assert result.verdict is ProofVerdict.VIOLATED
    assert result.runtime_errors.verdict is ProofVerdict.PROVED


@pytest.mark.slow
@pytest.mark.parametrize("most", [2, 3, 7, 15])
def test_a_sequence_passes_every_length(most: int) -> None:
    result = proved(file("x: seq of bool = []", "v.x += true", f"len(v.x) <= {most}"))
    assert result.verdict is ProofVerdict.VIOLATED
    assert result.runtime_errors.verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_a_goal_that_fails_beyond_all_instances_is_not_proved() -> None:
    assert proved(file("x: int = 0", "v.x += 1", "v.x <= 1000000")).verdict is ProofVerdict.UNKNOWN


def test_a_written_bound_beside_an_unbounded_number_is_still_a_claim() -> None:
    result = proved(file("x: int = 0\n    y: -4..3 = 0", "v.x += 2\n  v.y += 1", "true"))
    met = result.runtime_errors.counterexample
    assert result.verdict is ProofVerdict.VIOLATED and met is not None and met.failure is not None
    assert met.failure.reason.startswith("`v.y` would become 4")


@pytest.mark.slow
def test_a_search_that_is_cut_by_a_bound_does_not_call_a_state_unreachable() -> None:
    result = proved(file("x: int = 0", "v.x += 2", "v.x != 3"))
    (line,) = result.goal_results
    assert line.counterexample is not None and line.counterexample.reach is Reach.UNKNOWN
    assert result.searched and not any(each.complete for each in result.searched)


CHECKED = """\
protocol Checked
param MAX: int
sort Node
state
  each Node
    x: int = 0
action up(n in Node)
  when n.x < MAX
  n.x += 1
stops when true
invariant Goal
  forall n in Node: n.x <= MAX
check small
  Node = 2, MAX = 2
  expect holds
proof Any
  for any Node, MAX
  Goal by induction
"""


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("text", "error"),
    [
        (CHECKED + "constraint forall n in Node: n.x < 5\n", "proof-under-constraint"),
        (
            CHECKED.replace("any Node, MAX", "any Node, MAX, WEAK")
            + "param WEAK: set of Node = {}\n"
            + "fault reset(n in Node) at most size(WEAK)\n  n.x := 0\n",
            "for-any-fault-bound",
        ),
        (CHECKED.replace("any Node, MAX", "any Node"), "unset-in-proof"),
    ],
    ids=lambda each: "" if "\n" in each else each,
)
def test_a_proof_that_is_rejected_leaves_the_checks_alone(text: str, error: str) -> None:
    loaded = opened(text)
    assert plain_search(loaded["small"], engine="reference").as_expected
    with pytest.raises(SpecError) as refused:
        decide(loaded)
    assert [each.id for each in refused.value.diagnostics] == [error]
