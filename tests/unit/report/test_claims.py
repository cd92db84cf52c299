"""No report claims more than was examined, and every view keeps the restrictions of a verdict."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.checking.matrix import cells_at, matrix_axes
from modelcheck.core.results.conclude import all_undecided
from modelcheck.core.results.expectations import with_results
from modelcheck.core.results.fairness import FairnessNeeded, Mark
from modelcheck.core.results.matrix import Matrix
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import NoTimeForTrace, Reason, SolverGaveUp, UndecidedReason
from modelcheck.core.results.result import Status
from modelcheck.frontends.browse.disabled_steps import disabled_steps
from modelcheck.frontends.browse.documents import matrix_document
from modelcheck.frontends.browse.site import Website
from modelcheck.frontends.browse.static_report import report_entry
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.report.checks import bounded, fairness
from modelcheck.report.reports import Report
from modelcheck.support.limits import Limits
from tests import rendering
from tests.command import run
from tests.searching import plain_search

pytestmark = pytest.mark.usefixtures("here")

COUNTER = """\
protocol Counter
axis STRICT: bool = false
state
  counter
    n: 0..9 = 0
action up
  when counter.n < 9
  counter.n += 1
stops when true
invariant Small
  counter.n < (if STRICT then 4 else 5)
check main
  expect Small holds
"""
LIMITED = COUNTER.replace("when counter.n < 9", "limit counter.n < 2")
CONSTRAINED = COUNTER + "constraint counter.n < 2\n"
ABSTRACT = """\
protocol Abstract
state
  world
    n: 0..9 = 0
fault jump at most 1
  when world.n < 9
  world.n += 1
stops when true
"""
REFINING = (
    COUNTER.replace("n < 9", "n < 2").replace("axis", 'import "./abstract.model" (Abstract)\naxis')
    + "refines Abstract with (world.n = counter.n)\n"
)

restrictions = pytest.mark.parametrize(
    ("text", "restriction"),
    [
        pytest.param(LIMITED, "counter.n < 2", id="limit"),
        pytest.param(CONSTRAINED, "within the constraint", id="constraint"),
        pytest.param(REFINING, "Abstract allows any number of faults", id="budget"),
    ],
)


def saved(text: str) -> str:
    Path("abstract.model").write_text(ABSTRACT, "utf-8")
    Path("counter.model").write_text(text, "utf-8")
    return "counter.model"


def searched(text: str) -> Outcome:
    return plain_search(loader.load(saved(text))["main"], engine="reference")


def page_data(page: str | None) -> str:
    assert page is not None
    return page.partition('type="application/json">')[2].partition("</script>")[0]


@pytest.mark.slow
@restrictions
@pytest.mark.parametrize("command", ["check", "trace", "record", "matrix"])
def test_every_command_names_a_restriction(command: str, text: str, restriction: str) -> None:
    ran = run(command, saved(text), "main")
    assert "holds" in ran.out and restriction in ran.out


@pytest.mark.slow
@restrictions
@pytest.mark.parametrize("route", ["run", "matrix"])
def test_the_viewer_names_a_restriction(route: str, text: str, restriction: str) -> None:
    site = Website([Path(saved(text))], lambda check: plain_search(check, engine="reference"))
    data = json.loads(page_data(site.answer(route, "file=counter.model")))
    assert restriction in (data["notes"] if route == "run" else " ".join(data["notes"]))


@pytest.mark.slow
def test_a_matrix_names_the_assumptions_of_a_check_outside_its_table() -> None:
    text = COUNTER.replace("n < 9", "n < MAX").replace("Small holds", "Small fails")
    text += "param MAX: int = 9\nassumption calm\ncheck small\n  MAX = 1\n  expect holds\n"
    assert "assumed: calm" in run("matrix", saved(text)).out


@pytest.mark.slow
@pytest.mark.parametrize("command", ["prove --bounded 6", "check --states 1"])
def test_only_a_complete_search_says_that_the_constraint_excludes_nothing(command: str) -> None:
    out = run(*command.split(), saved(CONSTRAINED)).out
    assert "excluded no state" not in out and "within the constraint" in out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "extent"), [("prove --bounded 2", "up to 2 steps"), ("simulate --runs 3", "3 runs")]
)
def test_the_json_summary_of_a_partial_search_is_its_text(command: str, extent: str) -> None:
    document = json.loads(run(*command.split(), saved(LIMITED), "--format", "json").out)
    assert extent in document["files"][0]["checks"][0]["summary"]


@pytest.mark.parametrize("reason", [UndecidedReason.NO_TIME, SolverGaveUp(0, "it gave up")])
def test_a_property_without_an_answer_has_not_held_so_far(reason: Reason) -> None:
    outcome = searched(LIMITED)
    outcome = with_results(outcome, tuple(all_undecided(outcome.check.model, reason)))
    assert "Small is not decided" in bounded.result_text(outcome, 5)


def test_the_need_for_fairness_is_not_denied_if_it_is_undecided() -> None:
    unknown = PropertyResult("Live", "liveness", Verdict.UNDECIDED, reason=UndecidedReason.NO_TIME)
    without_trace = evolve(unknown, verdict=Verdict.LIVELOCKS, reason=NoTimeForTrace())
    needed = FairnessNeeded("Live", (Mark("up", False, None, unknown),), without_trace)
    headline, _ = fairness.needs([needed])
    assert "needs no" not in headline and "livelocks" in headline


@pytest.mark.parametrize(("states", "has_undecided"), [(100, False), (5, True)])
def test_a_cell_knows_if_a_neighbour_is_undecided(states: int, has_undecided: bool) -> None:
    file = loader.load(saved(COUNTER.replace("4 else 5", "1 else 8")))
    cells = [cell for value in ("false", "true") for cell in cells_at(file, "main", (value,))]
    outcomes = [plain_search(each.check, Limits(states=states), "reference") for each in cells]
    matrix = Matrix.of(matrix_axes(file), zip(cells, outcomes, strict=True))
    strict = matrix_document(file, matrix)["cells"][1]
    assert (strict["repairs"], strict["has_undecided_neighbour"]) == ([], has_undecided)


def test_of_an_action_that_was_not_tried_in_full_only_disabled_steps_are_listed() -> None:
    text = COUNTER + "action again\n  counter.n := 2\n"
    text += "action late(k in 0..999)\n  when k + counter.n > 990\n  counter.n := 1\n"
    stepper = ManualStepper(loader.load(saved(text))["main"].model)
    disabled, has_more = disabled_steps(
        stepper.semantics, next(stepper.semantics.initial_states())[0], 1
    )
    assert has_more and [each["text"] for each in disabled] == ["late(0)"]


def test_an_expected_failure_without_a_page_is_not_listed_as_passed() -> None:
    report = Report("", "main", Status.PASS, "Small fails", is_expected_failure=True)
    assert report_entry(report)["status"] == "expected failure"


@pytest.mark.slow
def test_the_summary_of_a_default_proof_names_the_checks_that_it_does_not_cover() -> None:
    run("prove", saved(LIMITED + "check strict\n  STRICT = true\n  expect holds\n"), "--junit", "x")
    assert "not covered: the settings or fault budgets of `strict`" in Path("x").read_text("utf-8")


@pytest.mark.slow
def test_a_proof_that_succeeds_after_an_early_report_has_its_assumptions() -> None:
    (proved,) = decide(modelcheck.load(saved(LIMITED + "proof P\n  Small by induction\n")))
    early = evolve(proved, goal_results=())
    assert "assumed: limit counter.n < 2" in rendering.rest_of_report(early, proved)
