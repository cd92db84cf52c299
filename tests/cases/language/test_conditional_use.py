"""`use ... if`: modules that only some checks have."""

from __future__ import annotations

import pytest

from modelcheck import Settings, Status
from modelcheck.checking.matrix import cells_at
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError

from .small import counts, refused, run, small_protocol, verdicts

COUNTERS = """\
param LARGE: bool = false

template Counter(MAX: int)
  requires MAX < 5 or LARGE otherwise "too large"
  assumption no_reset unless MAX < 5
  state
    counter
      n: 0..MAX = 0
  let value = counter.n
  let plus(more: int) = counter.n + more
  effect clear()
    counter.n := 0
  action add
    when counter.n < MAX
    counter.n += 1
  fault slip at most 0
    clear()
  invariant Low
    counter.n < 5
  stops when counter.n == MAX

use Counter(MAX = 9) as large if LARGE
use Counter(MAX = 2) as small if not LARGE
"""
BOTH = "check few\n  expect holds\ncheck many\n  LARGE = true\n  expect large.Low fails\n"


def test_a_check_has_nothing_of_a_module_whose_condition_is_false() -> None:
    file = small_protocol(COUNTERS + BOTH)
    for name, module in (("few", "small"), ("many", "large"), ("few", "small")):
        model = file.instance(name).model
        assert [each.owner.name for each in model.variables] == [module]
        assert [each.name for each in model.actions] == [f"{module}.add", f"{module}.slip"]
        assert [each.name for each in model.properties] == [f"{module}.Low"]
        assert bool(model.assumptions) == (module == "large")


@pytest.mark.parametrize("read", ["n", "value", "plus(0)"])
def test_an_if_over_the_parameters_reads_the_module_that_is_there(read: str) -> None:
    claim = f"invariant Few\n  (if LARGE then large.{read} else small.{read}) <= 2\n"
    text = COUNTERS + claim + BOTH
    assert verdicts(run(text, "few")) == {"small.Low": "holds", "Few": "holds"}
    assert run(text, "many")["Few"].steps == 3
    assert counts(text, "few")[0] == 3


def test_a_template_of_properties_can_have_a_condition() -> None:
    text = COUNTERS + "template Never\n  invariant Ever\n    false\nuse Never if LARGE\n" + BOTH
    assert "Never.Ever" not in verdicts(run(text, "few"))
    assert verdicts(run(text, "many"))["Never.Ever"] == "fails"


@pytest.mark.parametrize(
    "condition", ["large.n > 0", "small.n > 0", "k > 0", "not LARGE", "LARGE or k > 0"]
)
def test_a_branch_that_may_be_taken_cannot_read_an_absent_module(condition: str) -> None:
    claim = f"invariant Few\n  forall k in 0..1: (if {condition} then large.n else 0) <= 2\n"
    assert set(refused(COUNTERS + claim)) == {"absent-module"}


@pytest.mark.parametrize(
    "lines",
    [
        "invariant Few\n  large.plus(1) < 3\n",
        "fault reset\n  large.clear()\n",
        "fault reset\n  large.n := 0\n",
        "fault reset\n  lose large\n",
        "fair one of large.add\n",
        "step Rises on large.add\n  true\n",
        "check only\n  expect large.Low holds\n",
        "check only\n  scenario\n    large.add\n",
    ],
)
def test_any_other_mention_is_an_error_only_in_a_check_that_lacks_the_module(lines: str) -> None:
    assert refused(COUNTERS + lines)
    if not lines.endswith("lose large\n"):  # it has nothing volatile
        assert not refused(COUNTERS.replace("bool = false", "bool = true") + lines)


def test_the_condition_cannot_read_the_state() -> None:
    assert refused(COUNTERS.replace("if not LARGE", "if large.n == 0"))


# --- settings of an absent module -------------------------------------------------------

RULED = COUNTERS.replace("when counter.n < MAX", "capped: when counter.n < MAX")
REQUESTS = {
    "faults large.slip = 1": Settings(budgets={"large.slip": 1}),
    "faults large.slip = any": Settings(budgets={"large.slip": None}),
    "without large.capped": Settings(rules={"large.capped": False}),
}


@pytest.mark.parametrize("line", REQUESTS)
def test_a_budget_or_rule_of_an_absent_module_is_rejected(line: str) -> None:
    assert refused(f"{RULED}check few\n  {line}\n  expect holds\n") == ["absent-module"]
    file = small_protocol(RULED + BOTH)
    assert line in str(file.instance("many", REQUESTS[line]).model.settings)
    with pytest.raises(SpecError, match="the check `few` lacks `large"):
        file.instance("few", REQUESTS[line])


@pytest.mark.parametrize("line", REQUESTS)
def test_a_setting_that_designs_share_is_shown_only_where_it_applies(line: str) -> None:
    many = f"check many\n  LARGE = true\n  {line}\n  expect holds\n"
    few = "check few like many\n  LARGE = false\n  expect holds\n"
    file = small_protocol(RULED.replace("param LARGE", "axis LARGE") + many + few)
    (cell,) = cells_at(file, "many", ["false"], REQUESTS[line])
    for check in (file["few"], file.instance("many", {"LARGE": False}), cell.check):
        assert str(check.model.settings) == "LARGE = false"
    assert line in str(file["many"].model.settings)


def test_a_fault_of_an_absent_module_can_be_disabled() -> None:
    file = small_protocol(f"{COUNTERS}check few\n  faults large.slip = 0\n  expect holds\n")
    assert not file["few"].model.settings


# --- proofs -----------------------------------------------------------------------------

PROVABLE = RULED.replace("  invariant Low", "  lemma Natural\n    counter.n >= 0\n  invariant Low")
FEW = "invariant Few\n  (if LARGE then large.n else small.n) <= 2\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    "block", ["", "proof All\n  Few by induction\n", "proof All\n  Few by inference\n"]
)
def test_each_of_two_exclusive_designs_gets_its_own_verdict(block: str) -> None:
    file = small_protocol(PROVABLE + FEW + BOTH + block)
    assert decide(file).status is Status.PASS
    (large,) = decide(file, settings={"LARGE": True})
    assert large.verdict.value == "violated"


@pytest.mark.slow
def test_the_property_of_another_design_is_a_gap_of_the_default_proof() -> None:
    file = small_protocol(PROVABLE + BOTH.replace("large.Low fails", "holds"))
    (small,) = decide(file)
    assert small.proof.goal_names == ("small.Low",)
    assert [gap.name for gap in small.caveats.open] == ["large.Low"]
    (large,) = decide(file, settings={"LARGE": True})
    assert large.proof.goal_names == ("large.Low",)


@pytest.mark.parametrize(
    ("lines", "message"),
    [
        ("for any LARGE\n  large.Low by induction", "needs settings that decide the condition"),
        ("large.Low by induction", "the proof `All` lacks `large.Low`"),
    ],
)
def test_a_proof_cannot_be_about_a_module_that_may_be_absent(lines: str, message: str) -> None:
    with pytest.raises(SpecError, match=message):
        decide(small_protocol(f"{PROVABLE}proof All\n  {lines}\n"))


def test_a_proof_cannot_remove_a_rule_of_an_absent_module() -> None:
    with pytest.raises(SpecError, match=r"lacks `large\.capped`"):
        decide(small_protocol(RULED), settings=REQUESTS["without large.capped"])


def test_a_proof_does_not_drop_a_branch_that_an_open_parameter_selects() -> None:
    claim = "param OTHER: bool = false\n" + FEW.replace("LARGE", "OTHER")
    with pytest.raises(SpecError, match="this proof lacks `large`"):
        decide(small_protocol(f"{COUNTERS}{claim}proof All\n  for any OTHER\n  Few by induction\n"))
