"""A proof shows that no reachable step has a runtime error, by every method and for every kind.

`«a|b»` stands for two protocols: with `a` no step fails, with `b` some step does.
"""

from __future__ import annotations

import json
import re

import pytest
import z3

from modelcheck import describe
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import json_output as proof_json
from tests.rendering import proof_problems

from .tokens import opened

FILE = """\
protocol Errors
param MAX: int
sort Node
type Slot = 1..MAX
{declarations}
axiom Positive
  MAX >= 1
state
  v
    on: bool = false
    {variables}
{actions}
action flip
  v.on := not v.on
invariant Goal
  v.on or not v.on
proof Any
  for any Node, MAX
  Goal by {method}
"""


def file(variables: str, actions: str, declarations: str = "", method: str = "induction") -> str:
    return FILE.format(
        variables=variables, actions=actions, declarations=declarations, method=method
    )


def proved(text: str, *, suggest: bool = False, self_check: bool = True) -> ProofResult:
    (result,) = decide(opened(text), None, ProofOptions(suggest=suggest, self_check=self_check))
    assert describe(result) and json.dumps(proof_json.record(result))
    return result


def either(text: str, safe: bool) -> str:
    return re.sub(r"«(.*?)\|(.*?)»", r"\1" if safe else r"\2", text, flags=re.DOTALL)


UP = "action up\n  when v.x «<|<=» MAX\n  v.x += 1"
NODES = "x: bool = false\n  each Node\n    k: 0..MAX = 0"
PAIRS = {
    "a number": ("range", file("x: 0..MAX = 0", UP)),
    "a ghost": ("range", file("ghost x: 0..MAX = 0", "action up\n  v.x := «MAX|MAX + 1»")),
    "a proof variable": ("range", file("proof x: 0..MAX = 0", "action up\n  v.x := «1|2»")),
    "a fault": ("range", file("x: 0..MAX = 0", UP.replace("action up", "fault up"))),
    "a field": (
        "range",
        file("x: Msg? = none", "action put\n  v.x := Msg(«MAX|0»)", "type Msg(slot: Slot)"),
    ),
    "an argument in a guard": (
        "range",
        file("", "action go\n  when ok(«1|2»)\n  v.on := true", "let ok(s: Slot) = s > 0"),
    ),
    "an element of a set": ("range", file("x: set of Slot = {}", "action put\n  v.x += «1|2»")),
    "an element of a bag": ("range", file("x: bag of Slot = {}", "action put\n  v.x += «1|2»")),
    "an entry of a map": (
        "range",
        file("x: map Slot to Slot = 1", "action put\n  v.x := each s in Slot: s«| + 1»"),
    ),
    "an update in a loop": (
        "range",
        file(NODES, "action all\n  for n in Node where n.k «<|<=» MAX\n    n.k += 1"),
    ),
    "an element that a loop adds": (
        "range",
        file("x: set of Slot = {}", "action all\n  for s in Slot\n    v.x += s«| + 1»"),
    ),
    "a sequence": (
        "capacity",
        file(
            "x: seq of Node up to MAX = []",
            "action put(n in Node)\n  when len(v.x) «<|<=» MAX\n  v.x += n",
        ),
    ),
    "a set over an open sort": (
        "capacity",
        file(
            "x: set of Node up to 2 = {}",
            "action put(n in Node)\n  when size(v.x) «<|<=» 2\n  v.x += n",
        ),
    ),
    "a set of each member": (
        "capacity",
        file(
            "x: map Node to set of Node up to 1 = {}",
            "action put(n in Node, m in Node)\n  v.x[n] «:= {m}|+= m»",
        ),
    ),
    "a sequence inside a set": (
        "capacity",
        file(
            "x: set of Log = {}",
            "action put(n in Node)\n  v.x += {[n«|, n»]}",
            "type Log = seq of Node up to 1",
        ),
    ),
    "an index in a header": (
        "undefined",
        file(
            "x: seq of bool = [true]",
            "action go(i in 1..len(v.x)«| + 1» where v.x[i])\n  v.on := true",
        ),
    ),
    "the domain of a header that is empty": (
        "undefined",
        file("", "action go(b in prefix([[true][«1|2»]], 0))\n  v.on := b"),
    ),
    "a key under a quantifier in a guard": (
        "undefined",
        file(
            "x: map Slot to bool = true",
            "action go\n  when forall s in Slot: v.x[s«| + 1»]\n  v.on := true",
        ),
    ),
    "a key in a loop": (
        "undefined",
        file(
            "x: map Slot to bool = true", "action all\n  for s in «1|0»..MAX\n    v.x[s] := false"
        ),
    ),
    "the largest of none": (
        "undefined",
        file(
            "x: set of Slot = {}",
            "action go\n  when «not empty(v.x)|true»\n  v.on := max(v.x) > 1",
        ),
    ),
    "the first of a sequence whose length was just tested": (
        "undefined",
        file(
            "x: seq of bool up to 1 = []",
            "action go\n  when len(v.x) == «1|0»\n  v.on := first(v.x)",
        ),
    ),
    "a line of init": (
        "undefined",
        file("x: 0..MAX in 0..MAX", "init\n  «v.x == 1 and |»[true][v.x]"),
    ),
    "a computed initial value": ("range", file("x: Slot in Slot\n    y: Slot = v.x«| + 1»", "")),
    "a computed entry at every key": (
        "range",
        file("x: Slot in Slot\n    y: map Node to Slot = v.x«| + 1»", ""),
    ),
    "two members that are one": (
        "two-writes",
        file(NODES, "action set_(n in Node, m in Node« where n != m|»)\n  n.k := 0\n  m.k := 1"),
    ),
    "a loop and another write": (
        "two-writes",
        file(
            NODES,
            "action all(m in Node)\n  m.k := 0\n  for n in Node« where n != m|»\n    n.k := 1",
        ),
    ),
    "two loops": (
        "two-writes",
        file(
            "x: map Slot to bool = true",
            "action all\n  for s in Slot where s «<|<=» 2\n    v.x[s] := true\n"
            "  for t in Slot where t >= 2\n    v.x[t] := false",
        ),
    ),
}


@pytest.mark.slow
@pytest.mark.parametrize("name", PAIRS)
def test_a_protocol_without_the_error_is_proved(name: str) -> None:
    assert proved(either(PAIRS[name][1], safe=True)).verdict is ProofVerdict.PROVED


@pytest.mark.slow
@pytest.mark.parametrize("name", PAIRS)
def test_a_protocol_with_the_error_is_violated(name: str) -> None:
    kind, text = PAIRS[name]
    result = proved(either(text, safe=False), suggest=True, self_check=False)
    assert result.verdict is result.runtime_errors.verdict is ProofVerdict.VIOLATED
    assert [each.verdict for each in result.goal_results] == [ProofVerdict.CONDITIONAL]
    met = result.runtime_errors.counterexample
    assert met is not None and met.failure is not None and met.failure.kind == kind
    assert f"violated[{kind}]" in describe(result)


@pytest.mark.slow
@pytest.mark.parametrize("method", ["induction", "k-induction 2", "k-induction 3", "inference"])
@pytest.mark.parametrize("safe", [True, False])
def test_every_method_excludes_runtime_errors(method: str, safe: bool) -> None:
    result = proved(either(file("x: 0..MAX = 0", UP, method=method), safe), self_check=False)
    assert result.verdict is (ProofVerdict.PROVED if safe else ProofVerdict.VIOLATED)


def test_a_fold_that_appends_numbers_of_a_wide_range_must_keep_its_capacity() -> None:
    appended = "fold r: seq of bool up to 1 = [] for i in v.x: r ++ [v.on]"
    variables = "x: set of 0..5000 up to 2 = {1, 2}\n    slot: Slot = 1"
    text = file(variables, f"action go\n  v.on := len({appended}) > 0")
    assert proved(text, self_check=False).verdict is not ProofVerdict.PROVED


def test_k_induction_sees_an_error_that_only_the_first_step_can_have() -> None:
    once = "action first\n  when not v.x\n  v.x := true\n  v.on := [true][2]"
    text = file("x: bool = false", once, method="k-induction 2")
    text = text.replace("v.on := not v.on", "v.x := true")
    assert proved(text, self_check=False).runtime_errors.verdict is ProofVerdict.VIOLATED


FOLLOWER = file(
    "x: 0..MAX = 0\n    y: 0..MAX = 0", "action up\n  when v.x < MAX\n  v.x += 1\n  v.y += 1"
)
"""Only a lemma says that `y` stays in its range."""


@pytest.mark.nightly
@pytest.mark.slow
def test_a_bound_that_needs_a_lemma_gets_a_counterexample_and_a_suggestion() -> None:
    result = proved(FOLLOWER, suggest=True)
    assert result.verdict is ProofVerdict.NOT_INDUCTIVE
    assert "unproved[range]: `v.y` would become 2, outside 0..1, in up" in describe(result)
    assert result.proof.span is not None
    (problem,) = proof_problems("errors.model", result.proof.span, result, "")
    assert problem.title.startswith("no lemma rules out a runtime error")
    suggestion = result.runtime_errors.suggestion
    assert suggestion is not None and suggestion.proves
    repaired = f"{FOLLOWER}  Suggested by induction\n{suggestion.text}\n"
    assert proved(repaired).verdict is ProofVerdict.PROVED


@pytest.mark.slow
def test_inference_finds_the_lemma_that_a_bound_needs() -> None:
    result = proved(FOLLOWER.replace("by induction", "by inference"))
    assert result.verdict is ProofVerdict.PROVED and result.runtime_errors.lemma_text is not None


def test_a_line_that_fails_is_not_followed_by_a_second_counterexample_to_induction() -> None:
    result = proved(FOLLOWER.replace("v.on or not v.on", "v.y < MAX or v.x == MAX"))
    assert result.goal_results[0].verdict is ProofVerdict.NOT_INDUCTIVE
    assert result.runtime_errors.counterexample is None


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variable", "most"),
    [
        ("x: 0..3 = MAX", 3),
        ("x: 0..70 in 0..MAX", 70),
        ("x: map Node to 0..3 = MAX", 3),
        ("x: set of 0..3 = {MAX}", 3),
        ("x: Few? in 0..MAX", 3),
        ("x: set of Slot up to 2 in subset of Slot", 2),
    ],
)
def test_an_initial_value_does_not_restrict_the_parameters(variable: str, most: int) -> None:
    text = file(variable, "", "type Few = 0..3" * ("Few" in variable))
    result = proved(text)
    rejected = result.runtime_errors.rejected
    assert result.verdict is ProofVerdict.VIOLATED and rejected is not None
    assert dict(rejected.instance)["MAX"] == str(most + 1)
    assert "the initial value of `v.x`" in describe(result)
    within = text.replace("MAX >= 1", f"MAX >= 1 and MAX <= {most}")
    assert proved(within).verdict is ProofVerdict.PROVED


def test_the_speed_of_the_machine_does_not_choose_the_instance_that_is_shown(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    """Here every query with a time limit of a few seconds exceeds it."""
    check = Incremental.check

    def slow(solver: Incremental, *assumptions: object) -> object:
        seconds = solver._options.seconds
        return z3.unknown if seconds is not None and seconds <= 2 else check(solver, *assumptions)

    monkeypatch.setattr(Incremental, "check", slow)
    rejected = proved(file("x: 0..70 in 0..MAX", "")).runtime_errors.rejected
    assert rejected is not None and dict(rejected.instance)["MAX"] == "71"


@pytest.mark.slow
@pytest.mark.parametrize(
    "start", ["set of Node up to 1 = SOME", "set of Node up to 1 in subset of SOME"]
)
def test_an_initial_value_does_not_restrict_an_open_set(start: str) -> None:
    text = file(f"x: {start}", "", "param SOME: set of Node").replace("any Node", "any SOME, Node")
    assert proved(text).verdict is ProofVerdict.VIOLATED


def test_the_type_of_a_parameter_is_known_to_the_proof() -> None:
    text = file("x: 0..3 = 0", "action put\n  v.x := MAX").replace("MAX: int", "MAX: 1..«3|4»")
    assert proved(either(text, safe=True)).verdict is ProofVerdict.PROVED
    assert proved(either(text, safe=False)).verdict is ProofVerdict.VIOLATED


def test_the_verdict_names_every_assumption() -> None:
    actions = "action up\n  limit v.x < MAX\n  v.x += 1\nfault reset at most 2\n  v.x := 0"
    result = proved(file("x: 0..MAX = 0", actions))
    expected = ["axiom Positive", "limit v.x < MAX"]
    assert list(result.caveats.assumptions) == expected
    assert describe(result).splitlines()[-1].strip() == f"assumed: {'; '.join(expected)}"


@pytest.mark.slow
@pytest.mark.parametrize("method", ["induction", "k-induction 2", "inference"])
def test_a_violated_line_makes_even_a_vacuous_proof_violated(method: str) -> None:
    text = file("", "", method=method).replace("v.on or not v.on", "v.on")
    result = proved(text.replace("action flip\n", "action flip\n  when v.on\n"))
    assert result.alive is None and result.verdict is ProofVerdict.VIOLATED
    assert "may be vacuous" not in " ".join(describe(result).split())


@pytest.mark.slow
@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("sizes", [None, {"Node": 1, "MAX": 3}], ids=["no sizes", "it fits"])
def test_an_initial_value_is_not_blamed_without_an_instance_that_rejects_it(
    sizes: dict[str, int] | None, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("modelcheck.engines.solver.engine.solvers_sizes", lambda *_: sizes)
    result = proved(file("x: 0..3 = MAX", ""), self_check=False)
    assert result.verdict is ProofVerdict.UNKNOWN
    assert "are not ruled out" in " ".join(describe(result).split())
