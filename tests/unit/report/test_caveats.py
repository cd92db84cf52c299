"""A gap makes any kind of result undecided, and every kind of report shows it."""

from __future__ import annotations

import pytest
from attrs import frozen

from modelcheck import Result, Status
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.report.caveats import MOST_GAPS_SHOWN
from modelcheck.report.reports import Report, ReportOptions, assemble

RETRY = Gap("Retry", "the action `Retry` was never taken", "raise the number of steps")
TIME = Gap(None, "what was left when the time was up")


@frozen
class Given(Result):
    """A kind of result that does nothing to enforce the rule."""

    verdict: Status
    given: Caveats

    @property
    def caveats(self) -> Caveats:
        return self.given

    def _status_of_verdict(self) -> Status:
        return self.verdict


def report(verdict: Status, caveats: Caveats) -> Report:
    return assemble(
        Given(verdict, caveats),
        ReportOptions(problems=True, data=True),
        path="a.model",
        name="small",
        at=None,
        summary="agrees",
        line="the line",
        details=tuple,
        data=dict,
    )


@pytest.mark.parametrize(
    ("verdict", "caveats", "status"),
    [
        (Status.PASS, Caveats(), Status.PASS),
        (Status.PASS, Caveats(assumptions=("NOISE = 0",)), Status.PASS),
        (Status.PASS, Caveats((RETRY,)), Status.UNDECIDED),
        (Status.PASS, Caveats((RETRY,), waivers=("Retry",)), Status.PASS),
        (Status.PASS, Caveats((RETRY,), waivers=("Rtry",)), Status.UNDECIDED),
        (Status.PASS, Caveats((RETRY, TIME), waivers=("Retry", "None")), Status.UNDECIDED),
        (Status.FAIL, Caveats((RETRY,)), Status.FAIL),
        (Status.FAIL, Caveats((RETRY,), waivers=("Retry",)), Status.FAIL),
        (Status.UNDECIDED, Caveats((RETRY,), waivers=("Retry",)), Status.UNDECIDED),
    ],
)
def test_a_gap_that_is_not_waived_prevents_a_pass(
    verdict: Status, caveats: Caveats, status: Status
) -> None:
    assert bool(Given(verdict, caveats)) == (status is Status.PASS)
    assert report(verdict, caveats).status is status


def test_a_result_without_caveats_says_nothing_about_them() -> None:
    passed = report(Status.PASS, Caveats())
    assert (passed.text(), passed.summary, passed.data) == ("the line", "agrees", {})


def test_a_gap_is_named_in_the_text_the_ci_problem_and_the_data() -> None:
    undecided = report(Status.PASS, Caveats((RETRY,), waivers=("Rtry",)))
    assert [line.strip() for line in undecided.text().splitlines()] == [
        "the line",
        "not examined: the action `Retry` was never taken",
        "help: raise the number of steps",
        "help: to accept the result nevertheless, add `--waive Retry`",
        "waivers that match nothing: Rtry",
    ]
    assert RETRY.description in undecided.problems[0].message
    assert undecided.data["gaps"] == [
        {"result": "small", "name": "Retry", "description": RETRY.description, "waived": False}
    ]


def test_a_pass_shows_what_was_waived_and_assumed() -> None:
    passed = report(Status.PASS, Caveats((RETRY,), ("NOISE = 0",), ("Retry",)))
    assert passed.summary == "agrees; waived: Retry; assumed: NOISE = 0"
    assert passed.data["assumptions"] == [{"result": "small", "description": "NOISE = 0"}]


def test_many_gaps_are_counted_in_the_text_and_listed_in_the_data() -> None:
    gaps = tuple(Gap(f"A{n}", f"action {n}") for n in range(MOST_GAPS_SHOWN + 3))
    undecided = report(Status.PASS, Caveats(gaps))
    assert "not examined: 3 more" in undecided.text()
    assert len(undecided.data["gaps"]) == len(gaps)
    assert undecided.summary.endswith("not examined: 3 more")
    assert "to accept the result" not in undecided.text()


def test_a_waiver_is_not_said_to_be_enough_if_another_gap_cannot_be_waived() -> None:
    text = report(Status.PASS, Caveats((RETRY, TIME))).text()
    assert "`--waive Retry` would accept only some" in text and "to accept the result" not in text
