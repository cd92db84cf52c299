"""What holds and says nothing: each reason, its place, both engines, and what the exit code says.

The expected answers follow from the model: `x` counts 0, 1, 2, 3 and stays; the inbox is always
empty; `never` is never enabled.
"""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from modelcheck.checking.search import ENGINES
from modelcheck.core.results.outcome import Outcome, Vacuity
from modelcheck.explaining.lint.vacuity import file_warnings
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests.command import run
from tests.searching import plain_search

COUNTER = """\
protocol Counter

sort Node

state
  box
    x: 0..4 = 0
  each Node
    n: 0..4 = 0
  channel inbox
    mail: set of 0..4 = {}

fair action up
  when box.x < 3
  box.x := box.x + 1

action never(k in Node)
  when box.x == 4
  k.n := 1

stops when box.x == 3

"""
CHECK = """

check small
  Node = 2
  expect holds
"""

NOTHING, NEVER, ALWAYS = (
    Vacuity.NOTHING_TO_CHOOSE,
    Vacuity.NEVER_TRIGGERED,
    Vacuity.CONDITION_NOT_NEEDED,
)

LINES: list[tuple[str, list[Vacuity | None]]] = [
    ("invariant P\n  box.x < 4", [None]),
    ("invariant P\n  box.x == 4 implies false", [NEVER]),
    ("invariant P\n  box.x == 3 implies box.x > 2", [None]),
    ("invariant P\n  box.x == 3 implies box.x < 4", [ALWAYS]),
    ("invariant P\n  box.x < 4\n  box.x == 4 implies false", [None, NEVER]),
    ("invariant P\n  forall m in inbox.mail: m == 0", [NOTHING]),
    ("invariant P\n  forall m in inbox.mail: m == 0 implies false", [NOTHING]),
    ("invariant P\n  forall k in Node: k.n == 0", [None]),
    ("invariant P\n  forall k in Node where k.n > 0: false", [NOTHING]),
    ("invariant P\n  forall k in Node: k.n > 0 implies false", [NEVER]),
    ("invariant P\n  forall k in Node: k.n == 0 implies box.x < 4", [ALWAYS]),
    ("invariant P\n  forall k in Node: forall m in inbox.mail: m > k.n", [NOTHING]),
    ("invariant P\n  forall i in 1..box.x: i < 4", [None]),
    ("step P on up\n  true", [None]),
    ("step P on never(_)\n  true", [NEVER]),
    ("step P on never(_)\n  box.x == 4 implies false", [NEVER]),
    ("step P on never(_)\n  forall m in inbox.mail: m == 0", [NOTHING]),
    ("step P\n  box.x == 3 implies false", [NEVER]),
    ("step P\n  box.x == 2 implies box.x' == 3", [None]),
    ("step P\n  box.x == 2 implies box.x' > 0", [ALWAYS]),
    ("liveness P\n  box.x == 1 ~> box.x == 3", [None]),
    ("liveness P\n  box.x == 4 ~> box.x == 0", [NEVER]),
    ("liveness P\n  box.x == 1 ~> box.x < 4", [ALWAYS]),
    ("liveness P\n  eventually box.x == 3", [None]),
    ("liveness P\n  always eventually box.x < 4", [ALWAYS]),
    ("liveness P\n  forall k in Node: k.n == 4 ~> box.x == 0", [NEVER]),
    ("liveness P\n  forall i in 2..1: box.x == i ~> box.x == 0", [NOTHING]),
    ("reachable P\n  box.x == 3", []),
    ("always possible P\n  box.x == 3", []),
]


def outcome_of(text: str, engine: str = "native") -> Outcome:
    file = loader.load_source(Source("counter.model", COUNTER + text + CHECK))
    return plain_search(file["small"], engine=engine)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(("text", "expected"), LINES, ids=lambda each: str(each)[:60])
def test_each_line_has_its_reason(text: str, expected: list[Vacuity | None], engine: str) -> None:
    found = outcome_of(text, engine)["P"]
    assert found.verdict.value == "holds"
    assert [each.vacuity for each in found.coverage] == expected
    assert found.triggered is (not expected or any(e in (None, ALWAYS) for e in expected))


@pytest.mark.parametrize("engine", ENGINES)
def test_a_condition_without_which_there_is_no_value_is_needed(engine: str) -> None:
    # At first `box.x` is 0 and the set is empty; elsewhere the right side is true.
    text = "invariant P\n  box.x > 0 implies max({i | i in 1..box.x}) == box.x"
    outcome = outcome_of(text, engine)
    assert outcome["P"].coverage[0].vacuity is None
    assert outcome["undefined"].verdict.value == "holds"


@pytest.mark.parametrize("engine", ENGINES)
def test_a_line_of_a_template_may_be_switched_off(engine: str) -> None:
    template = """
template Agree(Event: type, agrees(e: Event): bool, done: bool)
  invariant Same
    done implies forall e in Event: agrees(e)

use Agree(Event = Node, agrees(e) = {}, done = box.x == 3)
"""
    off = outcome_of(template.replace("{}", "true"), engine)["Agree.Same"]
    assert [each.vacuity for each in off.coverage] == [None]
    on = outcome_of(template.replace("{}", "e.n < 5"), engine)["Agree.Same"]
    assert [each.vacuity for each in on.coverage] == [ALWAYS]


def headlines(*texts: str) -> list[str]:
    return [each.headline for each in file_warnings([outcome_of(text) for text in texts])]


def only(text: str) -> list[str]:
    return [each for each in headlines(text) if "`never`" not in each]


def test_what_is_told_of_each_reason() -> None:
    assert only("invariant P\n  forall m in inbox.mail: m == 0") == [
        "`P` holds only because there is never a `m` to choose"
    ]
    assert only("invariant P\n  box.x == 4 implies false") == [
        "`P` holds only because it is never triggered"
    ]
    assert only("invariant P\n  box.x == 3 implies box.x < 4") == [
        "`P` holds even without its condition"
    ]
    assert only("lemma P\n  box.x < 4" + "\n  box.x == 3 implies box.x < 4" * 2) == [
        "2 lines of `P` hold even without their conditions"
    ]
    assert only("invariant P\n  box.x < 4\n  box.x == 4 implies false") == [
        "a line of `P` holds only because it is never triggered"
    ]


def test_a_step_that_is_never_taken_is_told_as_such() -> None:
    (warning,) = (
        each
        for each in file_warnings([outcome_of("step P on never(_)\n  true")])
        if each.id == "vacuous"
    )
    assert warning.headline == "`P` holds only because it is never triggered"
    assert warning.notes == ("no check takes a step that the property applies to",)
    assert warning.primary is not None and warning.primary.span.text == "P"


def test_the_place_is_the_condition_of_the_line() -> None:
    (warning,) = (
        each
        for each in file_warnings(
            [outcome_of("invariant P\n  box.x < 4\n  box.x == 4 implies false")]
        )
        if each.id == "vacuous"
    )
    assert warning.primary is not None
    assert warning.primary.span.text == "box.x == 4"


def test_a_check_in_which_a_line_says_something_is_enough() -> None:
    text = (
        COUNTER.replace("box.x == 3", "box.x == TOP")
        .replace("< 3", "< TOP")
        .replace("protocol Counter\n", "protocol Counter\nparam TOP: int\n")
    )
    text += "invariant P\n  box.x == 2 implies box.x > 1\n"
    text += "\ncheck low\n  Node = 1, TOP = 1\n  expect holds\n"
    file = loader.load_source(Source("counter.model", text))
    low = plain_search(file["low"])
    high = plain_search(file.instance("low", {"TOP": 3}))
    assert [each.id for each in file_warnings([low]) if "`P`" in each.headline] == ["vacuous"]
    assert not [each for each in file_warnings([low, high]) if "`P`" in each.headline]
    assert not [each for each in file_warnings([high, low]) if "`P`" in each.headline]


# --- searches that end early ------------------------------------------------------------

# `a` breaks `Small` at once. `late` is enabled in a state that is found then, and not gone on from.
EARLY = """\
protocol Hoisted

param SAFE: bool = false

state
  box
    x: 0..4 = 0

action a
  when box.x == 0 and not SAFE
  box.x := 4

action b
  when box.x == 0
  box.x := 1

action late
  when box.x == 1
  box.x := 2

action {}
  when box.x == 3
  box.x := 0

stops when box.x > 0

invariant Small
  box.x < 4

invariant Other
  box.x == 3 implies false

check fails
  expect Small fails in 1 step
"""
SAFE = "\ncheck safe\n  SAFE = true\n  expect Small holds\n"


def of_file(text: str, *, error: bool = False, keep_going: bool = False) -> list[tuple[str, str]]:
    """Severity and headline of what is told of all checks."""
    file = loader.load_source(Source("early.model", text))
    outcomes = [plain_search(file[name], keep_going=keep_going) for name in file]
    assert all(outcome.as_expected for outcome in outcomes)
    return [(each.severity.value, each.headline) for each in file_warnings(outcomes, error=error)]


@pytest.mark.parametrize("error", [False, True])
def test_an_action_is_not_judged_by_a_search_that_ended_before_it(error: bool) -> None:
    assert of_file(EARLY.format("never"), error=error) == []


def test_with_all_states_visited_only_the_one_that_is_never_enabled_is_told() -> None:
    told = of_file(EARLY.format("never"), error=True, keep_going=True)
    assert [each for each in told if "enabled" in each[1]] == [
        ("error", "`never` is not enabled in any reachable state of any check")
    ]


def test_what_a_longer_search_could_refute_is_no_error() -> None:
    """One check has seen all its states, and the other might still come to it."""
    text = EARLY.format("never") + SAFE
    for error in (False, True):
        assert of_file(text, error=error) == [
            ("warning", "`never` is not enabled in any state that was explored"),
            ("warning", "`Other` holds only because it is never triggered"),
        ]
    assert {severity for severity, _ in of_file(text, error=True, keep_going=True)} == {"error"}


# --- the command line ------------------------------------------------------------------


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    text = COUNTER + "invariant P\n  box.x == 4 implies false" + CHECK
    text += "\ncheck other like small\n  expect P holds\n"
    Path("counter.model").write_text(text, "utf-8")


def call(*arguments: str) -> tuple[int, str]:
    result = run("check", *arguments)
    assert result.usage_error is None
    return result.code, result.both


@pytest.mark.parametrize(("options", "expected"), [((), 3), (("--vacuity", "warn"), 0)])
def test_a_property_that_is_never_triggered_passes_only_on_demand(
    here: Path, options: tuple[str, ...], expected: int
) -> None:
    code, out = call("counter.model", *options)
    assert code == expected
    assert "warning[vacuous]: `P`" in out and "warning[always-disabled]: `never`" in out


def test_an_imported_module_may_have_actions_that_a_protocol_does_not_need(here: Path) -> None:
    module = """template Gate(OPENS: bool)
  state
    gate
      stage: 0..2 = 0
  action open
    when gate.stage == 0 and (OPENS or gate.stage == 1)
    gate.stage := 1
  action close
    when gate.stage == 2
    gate.stage := 0
  fault jam
    when gate.stage == 2
    gate.stage := 0
"""
    rest = """use Gate(OPENS = true) as used
use Gate(OPENS = false) as idle
state
  clock
    odd: bool = false
action tick
  clock.odd := not clock.odd
check small
  expect holds
"""
    Path("gate.model").write_text(module)
    Path("imports.model").write_text(f'protocol P\nimport "./gate.model" (Gate)\n{rest}')
    Path("declares.model").write_text(f"protocol P\n{module}{rest}")

    def warned(file: str) -> set[str]:
        return set(re.findall(r"always-disabled\]: `(.*?)`", call(file)[1]))

    assert warned("imports.model") == {"idle.open", "idle.close"}
    assert warned("declares.model") - warned("imports.model") == {
        "used.close",
        "used.jam",
        "idle.jam",
    }


def test_an_error_is_as_a_verdict_that_is_not_as_expected(here: Path) -> None:
    code, out = call("counter.model", "--vacuity", "error")
    assert code == 1
    assert "error[vacuous]: `P`" in out
    assert out.splitlines()[-4:] == [
        "FAIL  counter.model  2 vacuity errors (`--vacuity error`)",
        "",
        "FAILED counter.model: vacuity",
        "1 failed, 2 passed in 0.0 s",
    ]


def test_a_fault_without_a_budget_is_not_said_to_lack_an_update(here: Path) -> None:
    Path("m.model").write_text(
        "protocol P\nstate\n  n\n    up: bool = true\naction restart\n  n.up := true\n"
        "fault crash\n  n.up := false\nfault stall\n  n.up := false\nstops when n.up\n"
        "check c\n  faults only crash = 1\n  expect holds\n"
    )
    out = call("m.model")[1]
    assert "no search has a budget for the fault `stall` (m.model:9)" in out and "help" not in out


def test_only_a_strict_run_questions_the_condition_of_a_lemma(here: Path) -> None:
    Path("m.model").write_text(
        "protocol P\nstate\n  box\n    x: 0..4 = 0\naction go\n  box.x := 3 - box.x\n"
        "lemma L\n  box.x == 3 implies box.x < 4\ncheck c\n  expect holds\n"
    )
    assert "condition-not-needed" not in call("m.model")[1]
    assert "condition-not-needed" in call("m.model", "--vacuity", "error")[1]


def test_off_says_nothing(here: Path) -> None:
    code, out = call("counter.model", "--vacuity", "off")
    assert code == 0 and "vacuous" not in out and "always-disabled" not in out


def test_a_check_alone_gets_the_warnings_only_on_demand(here: Path) -> None:
    assert "warning[vacuous]" not in call("counter.model", "small")[1]
    assert "warning[vacuous]" in call("counter.model", "small", "--vacuity", "warn")[1]
    code, out = call("counter.model", "small", "--vacuity", "error")
    assert code == 1 and "2 vacuity errors" in out and "1 failed, 1 passed" in out


def test_a_limit_leaves_it_open(here: Path) -> None:
    code, out = call("counter.model", "--vacuity", "error", "--depth", "2")
    assert code == 3 and "vacuous" not in out


def test_json_has_the_lines(here: Path) -> None:
    _, out = call("counter.model", "small", "--format", "json")
    (check,) = json.loads(out)["files"][0]["checks"]
    (found,) = (each for each in check["properties"] if each["name"] == "P")
    (line,) = found["vacuous"]
    assert (line["line"], line["reason"]) == (1, "never triggered")
    assert (line["place"]["line"], found["triggered"]) == (24, False)
