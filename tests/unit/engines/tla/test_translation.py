"""What is folded, left out and rejected."""

from __future__ import annotations

from unittest.mock import Mock

import pytest

from modelcheck.engines.tla.binders import ranging_expression
from modelcheck.engines.tla.export import TlaExport, export_model
from modelcheck.engines.tla.omissions import Omission, OmissionKind
from modelcheck.support.diagnostics import SpecError
from tests import corpus
from tests.loading import load

from .definitions import body_of

STATE = """\
protocol P
param MS: int = 6000000000
state
  s
    x: 0..3 = 0
    n: int = 0
    q: seq of 0..3 up to 2 = []
"""
RELAY = """\
template Relay(ON: bool)
  state
    relay
      a: bool = false
      b: bool = false
  action second
    when relay.a
    relay.b := true
  action start
    when ON
    relay.a := true
"""


def exported(text: str) -> TlaExport:
    return export_model(load(f"{STATE}{text}\ncheck c\n  expect holds\n").instance("c").model, "P")


def nested(level: str, inner: str, depth: int) -> str:
    for n in range(depth):
        inner = f"({level.format(i=f'i{n}', t=f't{n}', inner=inner)})"
    return inner


def test_type_ok_has_the_declared_bounds_and_not_the_inferred_ones() -> None:
    made = exported("")
    expected = r"/\ s_x \in 0..3 /\ s_n \in Int /\ s_q \in BoundedSeq(0..3, 2)"
    assert body_of("TypeOK", made.module) == expected
    assert made.configuration.invariants == ("TypeOK", "WithinInferredBounds", "NoDeadlock")


@pytest.mark.parametrize(
    ("guard", "expected"),
    [
        ("MS > 5000000000 and s.x < MS div 3000000000", "s_x < 2"),
        ("s.x < (fold t = MS for i in 1..3: 2 * t + i) - 8 * MS", "s_x < 11"),
        ("MS < 0 or not (s.x <= 1)", "s_x > 1"),
        ("s.x - (s.n - 1) == (s.x + 1) * 2", "s_x - (s_n - 1) = (s_x + 1) * 2"),
        ("0 - s.x < 0", "0 - s_x < 0"),
        ("empty(s.q) or first(s.q) == 1", r"(s_q = <<>> \/ Head(s_q) = 1) = TRUE"),
        ("exists i in 1..2: i > s.x", r"(\E i \in 1..2 : i > s_x) = TRUE"),
    ],
)
def test_a_guard_is_folded_and_does_not_branch(guard: str, expected: str) -> None:
    module = exported(f"action go\n  when {guard}\n  s.x := 1").module
    assert body_of("Go", module) == rf"/\ {expected} /\ s_x' = 1 /\ UNCHANGED <<s_n, s_q>>"


def test_a_where_is_tested_before_a_domain_that_needs_it() -> None:
    made = exported("action go(i in 1..2 where i <= len(s.q), v in 0..s.q[i])\n  s.x := v")
    assert body_of("Next", made.module).startswith(r"\E i \in {i \in 1..2 : i <= Len(s_q)} :")


def test_a_variable_of_a_module_is_removed_only_if_no_chain_of_actions_changes_it() -> None:
    module = exported(f"{RELAY}use Relay(ON = true) as lit\nuse Relay(ON = false) as dark").module
    assert body_of("vars", module).count(",") == 4
    assert "lit_a, lit_b" in body_of("vars", module)
    assert "variables that never change: dark.a, dark.b" in module
    assert "disabled actions: dark.second, dark.start" in module


def test_ghost_locals_leave_out_deadlock_and_liveness() -> None:
    made = exported(
        "process p\n  action look\n    let seen = s.x\n  action act\n    s.x := 1\n"
        "invariant Fresh\n  p at act implies p.seen == s.x\n"
        "liveness Ends\n  eventually s.x == 1"
    )
    assert [each.name for each in made.properties] == ["Fresh"]
    left_out = [each.name for each in made.omissions if each.kind is OmissionKind.GHOST_LOCALS]
    assert left_out == ["Ends", "deadlock"]


def test_fairness_for_too_many_arguments_leaves_out_liveness() -> None:
    made = exported(
        "fair action go(v in 0..s.x * 10000)\n  s.x := min(v, 1)\n"
        "liveness Ends\n  eventually s.x == 1"
    )
    assert Omission(OmissionKind.FAIRNESS, "Ends") in made.omissions
    assert made.configuration.properties == ()


def test_a_number_is_rejected_at_its_place_if_it_has_more_than_32_bits() -> None:
    assert "2147483647" in exported("invariant I\n  s.n < 2147483647").module
    with pytest.raises(SpecError) as raised:
        exported("invariant I\n  s.n < 2147483648")
    (error,) = raised.value.diagnostics
    assert error.primary is not None
    assert (error.id, error.primary.span.text) == ("no-tla", "2147483648")


def test_effects_whose_calls_multiply_are_rejected() -> None:
    chain = "".join(f"effect e{n + 1}()\n  e{n}()\n  e{n}()\n" for n in range(9))
    with pytest.raises(SpecError, match="calls effects more than"):
        exported(f"effect e0()\n  s.n += 1\n{chain}action go\n  e9()")


@pytest.mark.parametrize(
    "level",
    [
        "sum {i} in s.q ++ [{inner}]: {i} mod 2",
        "count {i} in s.q ++ [{inner}]: {i} > 1",
        "fold {t} = {inner} for {i} in 1..2: s.x + {t}",
        "fold {t} = 0 for {i} in 1..min({inner}, 3): {i}",
    ],
)
def test_nesting_does_not_multiply_the_work_or_the_text(
    level: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    translate = Mock(wraps=ranging_expression)
    monkeypatch.setattr("modelcheck.engines.tla.expressions.ranging_expression", translate)
    module = exported(f"invariant I\n  {nested(level, 's.x', depth=6)} < 99").module
    assert translate.call_count == 6
    assert body_of("I", module).count("s_x") <= 6 + 1


@pytest.mark.slow
def test_nested_constant_folds_are_left_to_tlc_if_their_rounds_multiply() -> None:
    level = "fold {t} = 0 for {i} in 1..30: ({t} + {i} + {inner}) mod 7"
    module = exported(f"invariant I\n  {nested(level, '1', depth=3)} < s.x").module
    assert "FoldRange" in body_of("I", module)


def test_a_heavy_fold_takes_no_rounds_from_a_later_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.tla.binders._MOST_FOLDED_ROUNDS_IN_ALL", 20)
    heavy = nested("fold {t} = 0 for {i} in 1..5: ({t} + {i} + {inner}) mod 7", "1", depth=2)
    light = "(fold t = 0 for i in 1..3: t + MS) div MS"  # MS is too large for TLC
    module = exported(f"invariant A\n  {heavy} < s.x\ninvariant B\n  {light} > s.x").module
    assert "FoldRange" in body_of("A", module)
    assert body_of("B", module) == "3 > s_x"


def test_nested_folds_share_their_rounds_even_if_left_to_tlc(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    rounds, depth = 20, 6
    translate = Mock(wraps=ranging_expression)
    monkeypatch.setattr("modelcheck.engines.tla.expressions.ranging_expression", translate)
    monkeypatch.setattr("modelcheck.engines.tla.binders._MOST_FOLDED_ROUNDS_IN_ALL", rounds)
    level = "fold {t} = 0 for {i} in 1..2: (s.x + {t} + {inner}) mod 3"
    exported(f"invariant I\n  {nested(level, 's.x', depth=depth)} < 99")
    assert translate.call_count <= 2 * rounds + depth


def test_the_guide_has_every_kind_of_omission() -> None:
    guide = (corpus.ROOT / "docs" / "how-to" / "tla.md").read_text("utf-8")
    assert [each for each in OmissionKind if f"| `{each.value}` |" not in guide] == []


def test_a_state_outside_the_constraint_is_no_deadlock() -> None:
    made = exported("action up\n  when s.x < 2\n  s.x += 1\nconstraint s.x < 2")
    assert body_of("NoDeadlock", made.module).startswith("Constraint => ")


@pytest.mark.parametrize(("domain", "is_padded"), [("1..2 where i > 2", True), ("1..2", False)])
def test_liveness_over_an_empty_domain_leaves_tlc_a_formula(domain: str, is_padded: bool) -> None:
    made = exported(f"liveness L\n  forall i in {domain}: eventually s.x == i")
    assert ("TRUE =>" in body_of("L", made.module)) == is_padded
    assert ("<>(vars = vars)" in body_of("L", made.module)) == is_padded


@pytest.mark.parametrize(
    ("fair", "values", "is_exported"),
    [
        ("strongly fair", "1..20", True),
        ("strongly fair", "1..21", False),
        ("strongly fair", "0..s.x * 7", False),
        ("strongly fair", "{1, 100}", True),
        ("fair", "1..21", True),
    ],
)
def test_too_much_strong_fairness_leaves_out_liveness(
    fair: str, values: str, is_exported: bool
) -> None:
    action = f"{fair} action go(v in {values})\n  s.x := min(v, 1)\n"
    made = exported(f"{action}liveness Ends\n  eventually s.x == 1")
    assert made.configuration.properties == (("Ends",) if is_exported else ())
