"""The deciding step of a counterexample. Each expected sentence was worked out from its model."""

from __future__ import annotations

import pytest

from modelcheck.core.model.settings import Settings
from modelcheck.language.loading import loader
from modelcheck.report.checks import words
from modelcheck.report.trace.deciding import deciding_of
from modelcheck.report.trace.picture.data import Deciding
from tests.searching import plain_search

SHOP = """protocol Shop
param MOST: int = 2
param SAFE: bool = true
state
  shop
    sold: {type} = 0
    log: seq of bool = []
{actions}
stops when true
invariant Enough
  shop.sold <= 2
check correct
  expect holds
check it like correct
  {setting}
  expect Enough fails
"""
SELL = "  limit shop.sold < 4\n  shop.sold += 1"


def deciding(text: str, settings: Settings | None = None, name: str = "it") -> Deciding | None:
    check = loader.load_source(loader.decode("m.model", text.encode())).instance(name, settings)
    outcome = plain_search(check, engine="reference")
    return deciding_of(outcome.check, words.most_relevant(outcome)[0])


def said(text: str, settings: Settings | None = None, name: str = "it") -> str:
    found = deciding(text, settings, name)
    assert found is not None
    return f"{found.headline} {found.detail}"


def shop(actions: str, setting: str = "without stock", type_: str = "int") -> str:
    return SHOP.format(actions=actions, setting=setting, type=type_)


@pytest.mark.parametrize("type_", ["int", "0..5"])
def test_a_removed_guard_is_named_with_its_values(type_):
    assert deciding(shop(f"action sell\n  stock: when shop.sold < 2\n{SELL}", type_=type_)) == (
        Deciding(
            3,
            False,
            "rule",
            "stock",
            "m.model",
            9,
            "Step 3, `sell`, is possible only without `stock` (m.model:9).",
            "With the rule, `shop.sold < 2` is false (`shop.sold` is 2).",
        )
    )


FITS = "let fits(n: int) = n >= 0 and (stock: shop.sold + n <= 2)\n"


@pytest.mark.parametrize(
    "action",
    [
        "action sell(k in 1..1 where fits(k))",
        "action sell(k in {j | j in 1..1 where fits(j)})",
        "action sell\n  when exists k in 1..1: fits(k)",
        "action sell\n  when size({k | k in 1..1 where fits(k)}) == 1",
        "action sell\n  when shop.sold < 0 or forall k in 0..1: fits(k)",
    ],
)
def test_a_rule_is_found_inside_a_definition_wherever_that_is_used(action):
    assert said(shop(f"{FITS}{action}\n{SELL}")) == (
        "Step 3, `sell`, is possible only without `stock` (m.model:8). "
        "With the rule, `shop.sold + n <= 2` is false (`shop.sold + n` is 3) for n = 1."
    )


def test_a_condition_in_an_effect_gives_another_result():
    effect = "effect note()\n  if (stock: shop.sold < 2)\n    shop.sold += 1\n"
    assert said(shop(f"{effect}action sell\n  limit shop.sold < 4\n  note()")) == (
        "Step 3, `sell`, has this result only without `stock` (m.model:9). With the rule, "
        "`shop.sold < 2` is false (`shop.sold` is 2), so `shop.sold` would be 2 instead of 3."
    )


def test_a_removed_update_names_the_later_step_that_it_would_prevent():
    action = f"action sell\n  when len(shop.log) < 2\n{SELL}\n  stock: shop.log += true"
    assert said(shop(action)) == (
        "Step 1, `sell`, has this result only without `stock` (m.model:12). With the rule "
        "(`shop.log += true`), `shop.log` would be [true] instead of []. "
        "Step 3, `sell`, would then be impossible."
    )


def test_of_several_removed_rules_the_one_that_matters_is_named():
    action = f"action sell\n  idle: when shop.sold >= 0\n  stock: when shop.sold < 2\n{SELL}"
    assert deciding(shop(action, "without idle, stock")).setting == "stock"


def test_a_rule_that_is_an_assumption_is_named():
    text = shop(f"assumption stock\naction sell\n  stock: when shop.sold < 2\n{SELL}")
    assert said(text).startswith("Step 3, `sell`, is possible only without `stock` (m.model:10)")


def test_numbers_beyond_the_first_inferred_range_are_compared():
    action = "action sell\n  stock: when shop.sold == 0\n  limit shop.sold > -9000\n"
    text = shop(f"{action}  shop.sold := if shop.sold == 0 then -5000 else 3")
    assert "Step 2" in said(text) and "(`shop.sold` is -5000)" in said(text)


def test_a_parameter_is_compared_with_the_check_that_it_is_like():
    text = shop(f"action sell\n  when shop.sold < MOST\n{SELL}", "MOST = 3")
    expected = (
        "Step 3, `sell`, is possible only with `MOST = 3` (m.model:9). "
        "With `MOST = 2`, `shop.sold < MOST` is false (`shop.sold` is 2)."
    )
    assert said(text) == expected
    assert said(text, Settings({"MOST": 3}), "correct") == expected


def test_a_parameter_that_only_raises_a_limit_comes_last():
    action = "action sell\n  when not SAFE or shop.sold < 2\n  limit shop.sold < MOST + 0\n"
    text = shop(f"{action}  shop.sold += 1", "MOST = 4, SAFE = false")
    assert deciding(text).setting == "SAFE = false"


def test_a_raised_budget_names_the_first_fault_too_many():
    text = shop("fault steal at most 2\n  shop.sold += 1", "faults steal = 3")
    assert said(text) == (
        "Step 3, `steal`, is possible only with `faults steal = 3` (m.model:8). "
        "With the original budgets, it can happen at most 2 times."
    )


def test_with_nothing_to_compare_nothing_is_said():
    text = shop(f"action sell\n  idle: when shop.sold >= 0\n{SELL}", "without idle")
    assert deciding(text) is None
    assert deciding(text, name="correct") is None


DOOR = """protocol Door
state
  door
    kept: durable knocks: 0..2 = 0
    open: bool = false
{actions}
stops when true
liveness Opens
  eventually door.open
check it
  without {rule}
  expect Opens {verdict}
"""
OPENS = "opens: fair action open\n  when door.knocks == {n}\n  door.open := true\n"


def test_a_removed_action_is_the_missing_exit_from_a_loop():
    actions = OPENS.format(n=1) + "fair action knock\n  door.knocks := (door.knocks + 1) mod 2\n"
    actions += "action luck\n  when door.knocks == 1\n  door.open := true"
    assert said(DOOR.format(actions=actions, rule="opens", verdict="livelocks")) == (
        "The exit from the loop is missing without `opens` (m.model:6). "
        "With the rule, `open` can be taken after step 1."
    )


def test_the_missing_step_is_found_behind_the_end_of_a_trace_that_blocks():
    actions = OPENS.format(n=2) + "fair action knock\n  when door.knocks < 2\n  door.knocks += 1"
    found = deciding(DOOR.format(actions=actions, rule="opens", verdict="blocks"))
    assert (found.is_exit, found.setting, found.line) == (True, "opens", 6)
    assert "`open` can be taken" in found.detail


def test_a_variable_that_is_no_longer_durable_decides_at_the_crash():
    actions = "action knock\n  when not door.open\n  door.knocks := 1\n  door.open := true\n"
    actions += "fault crash\n  lose door\ninvariant Heard\n  door.open implies door.knocks == 1"
    text = DOOR.format(actions=actions, rule="kept", verdict="fails").replace("Opens f", "Heard f")
    assert said(text).startswith("Step 2, `crash`, has this result only without `kept` (m.model:4)")
    assert said(text).endswith("`door.knocks` would be 1 instead of 0.")


def test_a_rule_with_which_the_same_steps_violate_the_invariant_too_is_not_named():
    action = f"action sell\n  stock: when shop.sold < 2\n{SELL}\n  audit: shop.log += true"
    assert deciding(shop(action, "without audit, stock")).setting == "stock"
    assert deciding(shop(action.replace("stock: when shop.sold < 2", ""), "without audit")) is None


@pytest.mark.nightly
def test_a_rule_that_only_changes_what_a_sink_shows_decides_where_that_differs():
    text = """protocol Calls
import "pipeline.model"
use Events() as orders
use Flink(input = orders.output, enable_checkpointing = true) as job
use HttpCall(input = job.output, idempotency_key = if rule keyed then EventId else NoKey) as pay
check it
  without keyed
  expect pay.NoDuplicates fails
"""
    assert "`job.process`, has this result only without `keyed` (m.model:5)" in said(text)
    assert "`pay.rows` would be [1] instead of [1, 1]" in said(text)


def test_an_action_that_the_other_check_lacks_is_impossible_there():
    text = """protocol Shop
param OPEN: bool = false
state
  shop
    sold: 0..1 = 0
template Thief(is_near: bool)
  action steal
    when is_near
use Thief(is_near = true) as thief if OPEN
action idle
  when shop.sold > 0
stops when true
step Quiet
  shop.sold' != shop.sold
check correct
  expect holds
check it like correct
  OPEN = true
  expect Quiet fails
"""
    assert said(text).startswith("Step 1, `thief.steal`, is possible only with `OPEN = true`")


def test_a_rule_that_only_puts_the_steps_into_another_order_is_not_named() -> None:
    note = "action note\n  tidy: when shop.sold > 0\n  when shop.log == []\n  shop.log += true\n"
    sell = "action sell\n  stock: when shop.sold < 2\n  when shop.log != [] or shop.sold == 0\n"
    text = shop(note + sell + SELL, "without tidy, stock")
    for expected in ("Enough fails", "holds"):
        sentence = said(text.replace("Enough fails", expected))
        assert sentence.startswith("Step 4, `sell`, is possible only without `stock`")


def test_a_check_that_holds_and_differs_in_one_parameter_needs_no_like() -> None:
    text = shop(f"action sell\n  when shop.sold < MOST\n{SELL}", "MOST = 3")
    text = text.replace(" like correct", "")
    assert said(text).startswith("Step 3, `sell`, is possible only with `MOST = 3` (m.model:9).")
    assert deciding(text.replace("MOST = 3", "MOST = 3, SAFE = false")) is None
    assert deciding(text.replace("expect holds", "expect Enough fails")) is None


def test_a_check_that_holds_with_other_budgets_is_named() -> None:
    text = shop(f"fault steal at most 2\n{SELL}", "faults steal = 3").replace(" like correct", "")
    assert said(text).endswith("In the check `correct`, it can happen at most 2 times.")


def test_two_rules_of_which_neither_is_enough_are_named_together() -> None:
    action = f"action sell(k in 1..2)\n  one: when k != 1\n  two: when k != 2\n{SELL}"
    assert said(shop(action, "without two, one")).startswith(
        "Step 1, `sell`, is possible only without `one` (m.model:9). With this rule and `two`, "
    )
