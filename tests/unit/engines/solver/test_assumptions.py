"""`proved` names every fixed parameter and every condition on the sizes, each of them once."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.frontends.running.proof_report import proof_report
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.proving.decide import decide
from modelcheck.report.reports import ReportOptions
from modelcheck.support.diagnostics import SpecError
from tests.searching import plain_search

from .tokens import opened

FILE = """\
protocol Sizes
param N: {n}
param M: int
sort Node
type Slot = 1..N
{declarations}
state
  v
    on: bool = false
    {variables}
action flip
  v.on := not v.on
invariant Goal
  v.on or not v.on
proof Any
  for any N, M, Node
  Goal by induction
check small
  N = 1, M = 1, Node = 1
  expect holds
"""


def model(variables: str, declarations: str = "", n: str = "int") -> str:
    return FILE.format(variables=variables, declarations=declarations, n=n)


def proved(file: File, **settings: int) -> ProofResult:
    (result,) = decide(file, None, ProofOptions(self_check=False), settings=settings)
    assert result, describe(result)
    return result


# The conditions are derived from the text. The test compares them with what `check` accepts.
CONDITIONS = {
    "a range that shrinks": (model("proof spare: 0..3 - N = 0"), ["N <= 3"]),
    "a range that grows": (model("x: 0..N = 0"), ["N >= 0"]),
    "an initial value of 1": (model("x: 0..N = 1"), ["N >= 1"]),
    "only the parameter that needs it": (model("x: 0..N + M * M = 1"), ["N >= 1"]),
    "the stronger of two": (model("x: 0..N = 0\n    y: Slot = 1"), ["N >= 1"]),
    "two parameters": (model("x: M..N + 1 = M"), ["N >= M - 1"]),
    "a factor": (model("x: 0..5 - 2 * N = 0"), ["N <= 2"]),
    "the size of a sort": (model("x: N..size(Node) = N"), ["size(Node) >= N"]),
    "a sort is never empty": (model("x: 1..size(Node) = 1"), []),
    "a choice": (model("x: Slot in Slot"), ["N >= 1"]),
    "a choice from an interval": (model("x: 0..9 in 0..3 - N", n="0..9"), ["N >= 0", "N <= 3"]),
    "a computed value": (model("x: 0..0 = 0\n    y: 0..2 - N = v.x"), ["N <= 2"]),
    "a field": (model("x: R = R(0)", "type R = R(a: 0..2 - N)"), ["N <= 2"]),
    "another variant": (model("x: U = B", "type U = A(a: Slot) | B"), ["N >= 1"]),
    "an option and a set": (model("x: Slot? = none\n    y: set of Slot = {}"), ["N >= 1"]),
    "the entries of a map": (model("x: map Node to 0..2 - N = 0"), ["N <= 2"]),
    "the keys of a map": (model("x: map Slot to Slot = each k in Slot: k"), ["N >= 1"]),
    "a capacity": (model("x: seq of bool up to 2 - N = []"), ["N <= 2"]),
    "the type of a parameter": (model("", n="1..3"), ["N >= 1", "N <= 3"]),
}


@pytest.mark.ci_cases(4)
@pytest.mark.slow
@pytest.mark.parametrize("name", CONDITIONS)
def test_the_verdict_states_the_sizes_that_the_types_allow(name: str) -> None:
    text, conditions = CONDITIONS[name]
    file = opened(text)
    # An initial value that reads another variable is a line of `init`, which may have no solution.
    others = ["an initial state exists"] if name == "a computed value" else []
    assert list(proved(file).caveats.assumptions) == [*conditions, *others]
    for n in range(-1, 5):
        names = {"N": n, "M": 1, "Node": 1, "size": int}
        if all(eval(each, names) for each in conditions):
            assert plain_search(file.instance("small", {"N": n}), engine="reference")


@pytest.mark.parametrize(
    ("axiom", "left"), [("N >= 2", ["N <= 3"]), ("N >= 0 and N <= 2", []), ("N <= 3", ["N >= 0"])]
)
def test_what_follows_from_an_axiom_is_not_repeated(axiom: str, left: list[str]) -> None:
    text = model("x: 0..N = 0\n    y: 0..3 - N = 0", f"axiom Few\n  {axiom}")
    assert list(proved(opened(text)).caveats.assumptions) == [*left, "axiom Few"]


def with_goal(text: str, goal: str) -> File:
    return opened(text.replace("v.on or not v.on", goal))


@pytest.mark.slow
def test_an_instance_with_an_empty_range_is_not_claimed_but_its_check_is_a_gap() -> None:
    text = model("x: set of Spare = {}", "type Spare = 2..N")
    (result,) = decide(with_goal(text, "N >= 2"))  # the self-check would begin with N = 1
    assert result.verdict is ProofVerdict.PROVED and result.caveats.assumptions == ("N >= 2",)
    assert [gap.name for gap in result.caveats.gaps] == ["small"]
    (result,) = decide(with_goal(text, "N >= 3"))
    assert result.verdict is ProofVerdict.VIOLATED


@pytest.mark.slow
@pytest.mark.parametrize(("axiom", "n"), [("N >= 0", "int"), ("0 <= N", "int"), ("M > 0", "0..3")])
def test_a_lower_bound_of_the_users_own_can_allow_an_empty_range(axiom: str, n: str) -> None:
    text = model("x: Slot? = none", f"axiom Sizes\n  {axiom}", n)
    (result,) = decide(with_goal(text, "N != 0"))
    assert result.verdict is ProofVerdict.VIOLATED


def test_a_divisor_must_be_positive_even_where_it_is_never_evaluated() -> None:
    text = model("", "action never\n  when N > 0 and 4 div N > 9\n  v.on := true")
    assert proved(opened(text)).caveats.assumptions == ("N >= 1",)


def test_maps_whose_keys_agree_for_one_size_only_are_rejected() -> None:
    variables = "x: map Slot to bool = false\n    y: map Three to bool = false"
    text = model(variables, "type Three = 1..3\naction copy\n  v.x := v.y")
    with pytest.raises(SpecError) as rejected:
        decide(opened(text))
    assert "the same keys" in describe(rejected.value)
    assert proved(opened(text), N=3)


@pytest.mark.slow
@pytest.mark.parametrize(("domain", "is_stated"), [("1..N", False), ("1..[1, 2][N]", True)])
def test_a_domain_of_liveness_that_may_be_undefined_is_stated(domain: str, is_stated: bool) -> None:
    text = model("", f"liveness On\n  forall i in {domain}: eventually v.on")
    text = text.replace("action flip", "fair action flip")
    result = proved(opened(text.replace("Goal by induction", "On by rank not v.on")))
    assert any("`forall` of On" in each for each in result.caveats.assumptions) is is_stated


@pytest.mark.parametrize("line", ["On by rank not v.on", "Goal by induction"])
def test_only_a_rank_assumes_that_a_fault_with_an_open_budget_stops(line: str) -> None:
    text = model("", "liveness On\n  always eventually v.on")
    text = text.replace("action flip", "fault off at most N\n  v.on := false\nfair action flip")
    result = proved(opened(text.replace("Goal by induction", line)))
    assert ("off eventually stops" in result.caveats.assumptions) is ("rank" in line)


PAYMENT = """\
protocol Payment
param RETRIES: int = 0
param LOUD: bool = false
param MAX: int
param TOP: int = MAX + 1
state
  order
    charges: 0..TOP = 0
action charge
  when order.charges <= RETRIES and order.charges < TOP
  order.charges += 1
invariant ChargedOnce
  order.charges <= 1
proof Any
  for any MAX
  with LOUD = true
  ChargedOnce by induction
"""


def test_a_default_is_named_once_in_the_text_and_is_in_the_data() -> None:
    result = proved(opened(PAYMENT))
    everything = ["LOUD = true", "RETRIES = 0", "TOP = MAX + 1", "MAX >= -1"]
    assert list(result.caveats.assumptions) == everything
    report = proof_report(result, ReportOptions(data=True), "", None, "")
    assert "proved for any MAX " in report.line
    assert "with LOUD = true, RETRIES = 0, TOP = MAX + 1" in report.line
    for text in (report.text(), report.summary):
        assert [text.count(each) for each in everything] == [1, 1, 1, 1]
    assert report.data["proofs"][0]["settings"]["RETRIES"] == "0"
    assert [each["description"] for each in report.data["assumptions"]] == everything


def test_an_overridden_default_is_not_named() -> None:
    (result,) = decide(opened(PAYMENT), settings={"RETRIES": 1})
    assert not result and "RETRIES = 1" in describe(result)
    assert "RETRIES = 0" not in describe(result)


def test_the_default_of_an_imported_file_is_named(tmp_path: Path) -> None:
    (tmp_path / "policy.model").write_text("param SPARE: int = 0\nlet spare = SPARE\n", "utf-8")
    text = PAYMENT.replace("param RETRIES: int = 0", 'import "./policy.model" (spare)')
    (tmp_path / "payment.model").write_text(text.replace("RETRIES", "spare"), "utf-8")
    assert "policy.SPARE = 0" in proved(loader.load(tmp_path / "payment.model")).caveats.assumptions
