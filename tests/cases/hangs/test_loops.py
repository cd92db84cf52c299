"""A retry that goes on for ever without its limit fails, in every way of running a check."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.checking.hangs import hang_proofs
from modelcheck.checking.search import ENGINES, search
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.limits import StopReason
from tests.command import run
from tests.loading import load

HERE = Path(__file__).parent
REFERENCE = SearchOptions(engine="reference")


def path_of(name):
    return str(HERE / f"{name}.model")


def text_of(name):
    return Path(path_of(name)).read_text()


def flat(text):
    return " ".join(text.split())


def expecting(expectation, name="endless_writes"):
    """Search the last check of a file, with another expectation."""
    text = text_of(name).removesuffix("expect holds\n") + f"expect {expectation}\n"
    file = load(text)
    return search(file[list(file)[-1]], REFERENCE)


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(
    ("name", "goal", "shift", "action"),
    [
        ("endless_retry", "Commits", "`i3.epoch` 3 higher each time", "register"),
        ("endless_writes", "Settles", "`controller.seen` 1 higher each time", "write_status"),
    ],
)
def test_the_bug_fails_and_its_repair_passes(name, goal, shift, action, engine):
    ran = run("check", path_of(name), "--engine", engine)
    out = flat(ran.out)
    assert ran.code == 1
    assert "PASS repaired" in out and f"FAIL bug expected to hold, but {goal} livelocks" in out
    assert "repeat forever, with" in out and shift in out
    assert f"add an `assumption` that `{action}` stops" in out


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_a_limit_does_not_meet_an_expected_hang(engine):
    ran = run("check", path_of("expected_hang_at_a_limit"), "--engine", engine)
    assert ran.code == 1 and "expected Elects to block, but it holds" in ran.out


@pytest.mark.slow
def test_pytest_passes_only_the_repairs(project):
    names = ("endless_retry", "endless_writes", "expected_hang_at_a_limit")
    for name in names:
        (project.path / f"{name}.model").write_text(text_of(name))
    tested = project.runpytest(*(f"{name}.model" for name in names), "-rp")
    tested.assert_outcomes(passed=2, failed=3)
    tested.stdout.fnmatch_lines(["PASSED endless_retry*repaired", "PASSED endless_writes*repaired"])
    assert "repeat forever" in flat(tested.stdout.str())


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "statuses"),
    [
        ("endless_retry", ["pass", "fail"]),
        ("endless_writes", ["pass", "fail"]),
        ("expected_hang_at_a_limit", ["fail"]),
    ],
)
def test_the_api_gives_the_same_verdicts(name, statuses):
    result = modelcheck.check(path_of(name), engine="reference")
    assert [outcome.status.value for outcome in result.outcomes.values()] == statuses


@pytest.mark.parametrize(
    ("expectation", "is_met"),
    [
        ("Settles fails", True),
        ("Settles livelocks", True),
        ("Settles blocks", True),
        ("Settles holds", False),
        ("Settles fails in 7 steps", None),  # no shortest trace is known beyond the limits
    ],
)
def test_a_proved_loop_meets_an_expected_hang(expectation, is_met):
    assert expecting(expectation).as_expected is is_met


@pytest.mark.slow
@pytest.mark.parametrize("expectation", ["holds", "Decides livelocks"])
def test_a_loop_that_is_not_proved_decides_nothing(expectation):
    outcome = expecting(expectation, "unproved_loop")
    result = outcome["Decides"]
    assert (outcome.as_expected, outcome.verdict) == (None, "undecided")
    assert result.trace.loops and not result.endless_loop.is_proved


def test_a_run_that_ends_beyond_the_limit_blocks():
    result = expecting("holds", "gives_up_beyond_the_limit")["Succeeds"]
    assert result.is_refuted and (result.verdict, result.steps) == (Verdict.BLOCKS, 5)


def test_no_property_holds_if_the_search_for_its_loop_is_interrupted(monkeypatch):
    deadline = Deadline()
    prove = hang_proofs.BeyondLimits.prove

    def interrupted(*arguments, **named):
        deadline.cancel()
        return prove(*arguments, **named)

    monkeypatch.setattr(hang_proofs.BeyondLimits, "prove", interrupted)
    outcome = search(load(text_of("endless_retry"))["bug"], REFERENCE, Control(deadline))
    assert outcome.as_expected is None and outcome["Commits"].verdict is Verdict.UNDECIDED
    assert outcome.stop_reasons == {StopReason.INTERRUPTED}


@pytest.mark.slow
def test_a_cached_search_still_fails(tmp_path):
    for is_cached in (False, True):
        outcome = modelcheck.check(path_of("endless_writes"), "bug", cache=tmp_path)
        assert outcome.stats.cached == is_cached
        assert outcome["Settles"].verdict is Verdict.LIVELOCKS and outcome.as_expected is False


@pytest.mark.parametrize("check", ["unbudgeted", "budgeted"])
def test_a_limit_does_not_end_a_fault_without_a_budget(check):
    ran = run("check", path_of("fault_ends_at_its_limit"), check, "--engine", "reference")
    is_endless = check == "unbudgeted"
    assert (ran.code, "Commits livelocks" in ran.out) == (1 if is_endless else 3, is_endless)
    assert is_endless or "not examined: `abort = 3`, because the limit" in ran.out
