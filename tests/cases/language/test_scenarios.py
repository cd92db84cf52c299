"""Scenarios: hand-written runs in a check, with `then` and `cannot`."""

from __future__ import annotations

from textwrap import indent

import pytest

from modelcheck import describe
from modelcheck.checking.search import ENGINES
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.scenario import Cause
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.searching import plain_search

from .small import refused, small_protocol

LOCK = """protocol Lock

sort Client

state
  server
    holder: Client? = none
    grants: int = 0
    coin: bool in bool
    log: seq of 0..1 up to 1 = []
    proof steps: int = 0

action acquire(c in Client)
  when server.holder == none
  limit server.grants < 2
  server.holder := c
  server.grants += 1

action release(c in Client where c == server.holder)
  server.holder := none

action heads
  when server.coin
  server.grants := 90000

action note(k in 0..1)
  server.log += k

action peek
  when server.log[1] == 0
  server.coin := false

fault expire at most 1
  when server.holder != none
  server.holder := none
"""


def text_of(lines: str, more: str = "") -> str:
    return f"{LOCK}\ncheck c\n  Client = 2\n{more}  scenario\n{indent(lines, '    ')}\n"


def run(lines: str, more: str = "") -> Outcome:
    return plain_search(small_protocol(text_of(lines, more))["c"])


@pytest.mark.slow
@pytest.mark.parametrize(
    "lines",
    [
        "acquire(c1), release(c1)\nacquire(c2)\nthen server.holder == c2 and server.grants == 2",
        "acquire(_)\nthen server.holder != none\ncannot acquire\nrelease(c2)",
        "acquire(c1)\ncannot release(c2)\nrelease(the c in Client: c == server.holder)",
        "heads\nthen server.coin and server.grants == 90000",  # drops a run, and widens the `int`
        "acquire(c1), expire\ncannot expire",  # the guard is false too, not only the budget spent
        "then if server.coin\n  then true\n  elif false\n  then false\n  else true\nthen true",
    ],
)
def test_a_scenario_holds(lines: str) -> None:
    outcome = run(lines)
    assert outcome.as_expected is True
    assert outcome.verdict != "holds", "nothing was searched"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "cause", "steps", "shown"),
    [
        ("acquire(c1), acquire(c2)", Cause.DISABLED, 1, "`server.holder == none` is false"),
        ("acquire(c1), release(c2)", Cause.DISABLED, 1, "`c2` does not satisfy the `where`"),
        ("note(2)", Cause.DISABLED, 0, "`2` is not in `0..1`"),
        ("acquire, expire, acquire, expire", Cause.DISABLED, 3, "budget of 1 is used up"),
        ("acquire(_)\nthen server.holder == c1", Cause.FALSE, 1, "`server.holder` is c2"),
        ("then server.coin", Cause.FALSE, 0, "`server.coin` is false"),
        ("then not server.coin", Cause.FALSE, 0, "`server.coin` is true"),
        ("heads\nthen server.grants < 9", Cause.FALSE, 1, "is 90000"),
        ("cannot heads", Cause.ENABLED, 0, "`heads` is enabled"),
        ("acquire(c2)\ncannot release(_)", Cause.ENABLED, 1, "`release(c2)` is enabled"),
        ("note(0)\ncannot note(1)", Cause.ENABLED, 1, "`note(1)` is enabled"),
        ("acquire, expire, acquire\ncannot expire", Cause.ONLY_A_BUDGET, 3, "its fault budget"),
        ("acquire, release, acquire, release\ncannot acquire", Cause.ONLY_A_LIMIT, 4, "`limit`"),
        ("cannot note(2)", Cause.NOT_A_VALUE, 0, "not in the type"),
        ("cannot release(c3)", Cause.NO_SUCH_MEMBER, 0, "there is no `c3`"),
        ("cannot peek", Cause.RUNTIME_ERROR, 0, "`peek` raises a runtime error"),
        ("peek", Cause.RUNTIME_ERROR, 1, "`peek` raises a runtime error"),
        ("note(0), note(_)", Cause.RUNTIME_ERROR, 2, "violated[capacity]"),
        ("then server.log[1] == 0", Cause.RUNTIME_ERROR, 0, "violated[undefined]"),
    ],
)
def test_a_scenario_fails(lines: str, cause: Cause, steps: int, shown: str) -> None:
    outcome = run(lines)
    result = outcome["scenario-1"]
    assert (outcome.as_expected, outcome.verdict) == (False, "violated")
    assert (result.scenario.cause, result.steps) == (cause, steps)
    assert shown in " ".join(describe(outcome, width=400).split())


def test_a_constraint_ends_a_run_but_does_not_satisfy_cannot() -> None:
    cut = "  constraint server.grants == 0\n"
    assert run("acquire, release", cut)["scenario-1"].scenario.cause is Cause.OUTSIDE_CONSTRAINT
    assert run("acquire\ncannot release", cut)["scenario-1"].scenario.cause is Cause.ENABLED


@pytest.mark.parametrize(
    ("lines", "error"),
    [
        ("cannot aquire(c1)", "unknown-action"),
        ("cannot acquire(c1, c2)", "scenario-arguments"),
        ("cannot acquire(d1)", "unknown-name"),
        ("cannot acquire(1)", "type-mismatch"),
        ("then server.grants", "not-a-condition"),
        ("then server.steps == 0", "proof-ghost"),
    ],
)
def test_a_mistake_is_rejected(lines: str, error: str) -> None:
    assert refused(text_of(lines)) == [error]


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_check_needs_both_its_scenarios_and_its_expectations(engine: str) -> None:
    def as_expected(condition: str, steps: int) -> bool | None:
        text = text_of(f"acquire\nthen {condition}", f"  expect Free fails in {steps} step\n")
        text += "invariant Free\n  server.holder == none\n"
        text = text.replace("90000", "1")
        return plain_search(small_protocol(text)["c"], engine=engine).as_expected

    assert as_expected("true", 1) is True
    assert as_expected("false", 1) is False
    assert as_expected("true", 0) is False


def test_scenarios_are_independent_and_not_inherited() -> None:
    text = text_of("acquire(c1)") + "  scenario\n    release(c1)\n"
    file = small_protocol(text + "check d like c\n  scenario\n    acquire(c2)\n")
    outcome = plain_search(file["c"])
    assert [outcome[f"scenario-{n}"].verdict.value for n in (1, 2)] == ["holds", "fails"]
    assert plain_search(file["d"]).as_expected is True


def test_the_formatter_lays_out_a_scenario() -> None:
    tidy = text_of("acquire(c1), note(_)\nthen -1 < server.grants\ncannot acquire(_)")
    untidy = text_of("  acquire (c1),note( _ )\n  then - 1<server.grants\n  cannot  acquire(_)")
    assert loader.format_source(Source("lock.model", untidy)) == tidy
