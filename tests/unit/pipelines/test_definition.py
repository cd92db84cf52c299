"""What a pipeline is, and that no count, cause or verdict depends on how it is displayed."""

from __future__ import annotations

import re
from collections.abc import Callable
from functools import cache, partial
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.results.outcome import violated_in
from modelcheck.pipelines.incidents import search
from modelcheck.pipelines.incidents.single_failure import SINGLE_FAILURE, with_single_failure
from tests.loading import load
from tests.searching import plain_search

RELAY = """\
protocol Relays

template Relay(input: int, is_ready: bool, crashes: bool = true, repeats: bool = false)
  assumption stays_up unless crashes
    failure crash "{self} crashes"
      with crashes = true
      by crash
  state
    relay
      phase: 0..3 = 0
      copies: 0..9 = 0
  let is_done = relay.phase == 3
  action start
    when relay.phase == 0 and is_ready
    relay.phase := 1
    relay.copies := input
  action wait
    when relay.phase == 1
    relay.phase := 2
  action finish
    when relay.phase == 2
    relay.phase := 3
    relay.copies += if repeats then 1 else 0
  fault crash at most 1
    when crashes and relay.phase == 1
    relay.copies += 1
  stops when is_done
  show copies = relay.copies
  setting repeats

template Inbox(input: int)
  invariant Once
    input <= 1
  invariant AtMostTwice
    input <= 2
  summary "at most once"
  show copies = input

check only
  expect holds

use Relay(input = 1, is_ready = true) as a
"""
CHAIN = f"""{RELAY}\
use Relay(input = a.copies, is_ready = a.is_done) as b
use Inbox(input = b.copies) as home
"""
WITHOUT_INCIDENTS = re.sub(r"    failure .*\n.*\n.*\n", "", CHAIN)
STORE = Path(__file__).with_name("store.model").read_text("utf-8")
MODELS = {
    "chain": CHAIN,
    "failure without faults": WITHOUT_INCIDENTS.replace("a.is_done", "a.is_done, repeats = true"),
    "no links": f"{RELAY}use Relay(input = 1, is_ready = true) as b\n",
    "one stage": STORE.replace("Store()", "Store(has_key = false)"),
}


def without(keywords: str, text: str) -> str:
    return re.sub(rf"(?m)^  ({keywords}) .*\n(    .*\n)*", "", text)


CHANGES: dict[str, Callable[[str], str]] = {
    **{e: partial(without, e) for e in ("show", "summary", "setting", "show|summary|setting")},
    "renamed": partial(re.sub, r"\b(input|is_ready|crashes|has_key)\b", r"own_\1"),
}


@cache
def observed(text: str) -> object:
    (outcome,) = modelcheck.check(load(text), engine="reference")
    assert outcome.complete
    results = [
        (e.name, e.verdict, e.steps, outcome.cause_without_faults(e.name) is None)
        for e in outcome.results
    ]
    # The edit that a cause proposes has to follow the name of the argument.
    causes = repr(outcome.symptom_causes).replace("setting='own_", "setting='")
    return outcome.status, outcome.stats, results, causes


@pytest.mark.ci_cases(5)
@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.slow
def test_verdicts_counts_and_causes_do_not_depend_on_presentation(model: str, change: str) -> None:
    assert observed(CHANGES[change](MODELS[model])) == observed(MODELS[model])


def test_a_summary_does_not_hide_that_a_failure_needs_no_fault() -> None:
    outcomes = modelcheck.check(load(MODELS["failure without faults"]), engine="reference")
    assert "home  home.Once fails after 6 steps with no fault" in modelcheck.describe(outcomes)


def test_only_reduced_counts_are_marked() -> None:
    linked = CHAIN.replace("use Inbox", "# use Inbox")
    for text in (linked, MODELS["no links"]):
        report = modelcheck.describe(modelcheck.check(load(text), engine="reference"))
        assert ("states by stages" in report) == (text == linked)


@pytest.mark.slow
def test_a_sink_without_a_summary_is_audited() -> None:
    (pipeline,) = modelcheck.audit(load(without("summary", STORE))).pipelines
    assert [each.settings[0].name for each in pipeline.proposals] == ["copies"]


def stages(text: str) -> dict[str, tuple[str, ...]]:
    return {each.name: each.inputs for each in load(text)["only"].model.pipeline.stages}


def test_a_link_can_go_through_a_definition() -> None:
    text = WITHOUT_INCIDENTS.replace("input = b.copies", "input = more(0)")
    text += "let more(n: int) = a.copies + b.copies + n\n"
    assert stages(text) == {"a": (), "b": ("a",), "home": ("b",)}


def test_a_module_that_the_protocol_calls_is_no_stage() -> None:
    text = WITHOUT_INCIDENTS.replace("  stops", "  effect clear()\n    relay.copies := 0\n  stops")
    assert not stages(f"{text}action clear\n  b.clear()\n")


def test_a_single_failure_can_be_that_of_either_stage_but_not_of_both() -> None:
    check = load(CHAIN)["only"]
    both = plain_search(check, engine="reference")
    single = plain_search(evolve(check, model=with_single_failure(check.model)), engine="reference")
    assert violated_in(both) - violated_in(single) == {"home.AtMostTwice"}
    assert single.stats.by_stages and all(count for _, count in single.stats.enabled)


@pytest.mark.parametrize("is_thorough", [False, True])
def test_the_audit_of_a_large_pipeline_states_its_bound_on_failures(
    is_thorough: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(search, "_STATES_WITH_ALL_FAILURES", 1)
    incident = '    incident again "{self} repeats"\n      with repeats = true\n  state'
    text = re.sub(r"input <= \d", "input <= 3", CHAIN.replace("  state", incident))
    audit = modelcheck.audit(load(text), thorough=is_thorough)
    assert bool(audit.runs) == is_thorough, "only the incident with both crashes does harm"
    report = modelcheck.describe(audit)
    assert (SINGLE_FAILURE in report) != is_thorough and "clean" not in report


def test_the_causes_of_a_symptom_stay_beside_those_of_another_violation() -> None:
    (outcome,) = modelcheck.check(
        load(f"{CHAIN}invariant Own\n  b.copies <= 1\n"), engine="reference"
    )
    assert [each.name for each in outcome.causes or ()] == ["Own"]
    assert "home.Once" in [each.name for each in outcome.symptom_causes]
