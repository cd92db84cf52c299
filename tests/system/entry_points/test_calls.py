"""All public functions are called alike, report alike, and return results that can be read."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from pathlib import Path
from xml.etree import ElementTree

import pytest

import modelcheck
from modelcheck import Result, Status
from tests.reporters import Recorder, StopWhen

MODEL = """\
protocol Counter
param MAX: int = 2
state
  counter
    value: 0..3 = 0
action up
  when counter.value < MAX
  counter.value += 1
stops when true
invariant Low
  counter.value < 3
check small
  expect holds
check large
  MAX = 3
  expect Low fails
proof First
  with MAX = 2
  Low by induction
proof Second
  with MAX = 2
  Low by induction
"""
FILE = "counter.model"
TOO_HIGH = {"MAX": 3}


class Counter:
    atomic = True

    def __init__(self) -> None:
        self.value = 0

    def up(self) -> None:
        self.value = min(self.value + 1, 2)

    def observe(self) -> dict[str, int]:
        return {"counter.value": self.value}


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    Path(FILE).write_text(MODEL, "utf-8")
    Path("log.jsonl").write_text('{"step": "up"}\n' * 2, "utf-8")


def drive(**keywords: object) -> Result:
    try:
        return modelcheck.drive(modelcheck.load(FILE), "small", Counter, steps=20, **keywords)
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result


PASSING: dict[str, Callable[..., Result]] = {
    "file": partial(modelcheck.check, FILE),
    "check": partial(modelcheck.check, FILE, "small"),
    "prove": partial(modelcheck.prove, FILE),
    "audit": partial(modelcheck.audit, FILE, lines=[7], larger=0),
    "conform": partial(modelcheck.conform, FILE, "small", "log.jsonl"),
    "drive": drive,
}

FAILING: dict[str, Callable[..., Result]] = {
    "file": partial(modelcheck.check, FILE, settings=TOO_HIGH),
    "check": partial(modelcheck.check, FILE, "small", settings=TOO_HIGH),
    "simulate": partial(modelcheck.simulate, FILE, "small", settings=TOO_HIGH),
    "drive": partial(drive, settings={"MAX": 1}),
}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("opened", [Path, modelcheck.load])
def test_the_same_arguments_fit_every_function(opened: Callable[[str], object]) -> None:
    for function, name in [
        (modelcheck.check, "small"),
        (modelcheck.simulate, "large"),
        (modelcheck.prove, "First"),
        (partial(modelcheck.audit, lines=[7], larger=0), "small"),
    ]:
        assert function(opened(FILE), name, seconds=600, threads=1)


def test_a_simulation_needs_the_name_of_one_of_several_checks() -> None:
    with pytest.raises(ValueError, match="say which check: small, large"):
        modelcheck.simulate(FILE)


def test_a_simulation_without_an_initial_state_is_an_error_as_in_the_command() -> None:
    Path(FILE).write_text(MODEL + "init\n  counter.value == 1\n", "utf-8")
    with pytest.raises(modelcheck.SpecError, match="no initial state"):
        modelcheck.simulate(FILE, "small")


@pytest.mark.nightly
@pytest.mark.parametrize(("function", "name"), [("simulate", "small"), ("prove", "First")])
def test_the_time_limit_ends_the_evaluation_of_a_constant(function: str, name: str) -> None:
    endless = "forall a in 0..999, b in 0..999, c in 0..999, d in 0..999: a + b + c + d >= 0"
    Path(FILE).write_text(MODEL.replace("state\n", "param SLOW: bool = true\nstate\n"), "utf-8")
    with pytest.raises(TimeoutError):
        getattr(modelcheck, function)(FILE, name, settings={"SLOW": endless}, seconds=0)


@pytest.mark.parametrize(
    ("function", "keyword", "value"),
    [
        ("check", "states", 1e6),
        ("check", "memory", 1e9),
        ("check", "depth", 1.5),
        ("check", "threads", 2.0),
        ("check", "name", ["small"]),
        ("simulate", "runs", 1e3),
        ("simulate", "seed", None),
        ("simulate", "weights", ["up=2"]),
        ("prove", "seed", None),
        ("audit", "states", 1e6),
    ],
)
def test_an_argument_of_the_wrong_type_is_named(function: str, keyword: str, value: object) -> None:
    with pytest.raises(TypeError, match=f"`{keyword}`"):
        getattr(modelcheck, function)(FILE, **{keyword: value})


def test_fields_are_not_spelled_as_in_the_command() -> None:
    with pytest.raises(TypeError, match="`fields` must be a dictionary"):
        PASSING["conform"](fields=["time=at"])


def test_an_audit_takes_no_list_of_checks() -> None:
    with pytest.raises(TypeError, match="`checks` takes a string"):
        modelcheck.audit(FILE, ["small"])


def test_an_audit_keeps_the_lines_of_an_iterator() -> None:
    with pytest.raises(modelcheck.SpecError, match="line 999"):
        modelcheck.audit(FILE, lines=iter([999]))


def test_a_proof_takes_settings() -> None:
    assert modelcheck.prove(FILE, "First", settings=TOO_HIGH).status is Status.FAIL


# --- reading a result ----------------------------------------------------------------


@pytest.mark.parametrize(
    ("kind", "verdict"),
    [
        ("file", "counter.model: PASS small; PASS large"),
        ("check", "small: holds"),
        ("prove", "; Second: proved"),
        ("audit", "clean"),
        ("conform", "2 events"),
        ("drive", "small: "),
    ],
)
def test_repr_is_the_verdict_and_str_is_the_report(kind: str, verdict: str) -> None:
    result = PASSING[kind]()
    (line,) = repr(result).splitlines()
    assert line.startswith("<PASS ")
    assert verdict in line
    assert str(result).split() == modelcheck.describe(result).split()
    assert result._repr_svg_() is None


@pytest.mark.parametrize("kind", FAILING)
def test_a_notebook_shows_the_counterexample(kind: str) -> None:
    result = FAILING[kind]()
    assert repr(result).startswith("<FAIL ")
    assert ElementTree.fromstring(result._repr_svg_()).tag.endswith("svg")


def test_a_notebook_shows_the_expected_counterexample_of_one_check() -> None:
    assert "Low" in modelcheck.check(FILE, "large")._repr_svg_()


def test_repr_names_the_larger_instance_that_fails() -> None:
    outcome = modelcheck.check(FILE, "small", grow=500, engine="reference")
    assert repr(outcome) == "<FAIL small: expected to hold, but Low fails after 3 steps; MAX = 3>"


def test_the_result_of_a_file_is_a_collection_of_outcomes() -> None:
    result = FAILING["file"](engine="reference")
    assert [each.status for each in result] == [Status.FAIL, Status.PASS]
    assert "small" in result
    assert "other" not in result


def test_a_failed_assertion_names_the_property() -> None:
    with pytest.raises(AssertionError, match=r"FAIL small: .*Low fails after 3 steps"):
        assert modelcheck.check(FILE, settings=TOO_HIGH)


# --- the reporter --------------------------------------------------------------------


@pytest.mark.parametrize("kind", PASSING)
def test_work_that_the_reporter_stops_is_undecided(
    kind: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    # Otherwise timing decides whether so little work reports any progress.
    monkeypatch.setattr("modelcheck.support.stopping._BETWEEN_CHECKS_SECONDS", -1)
    reporter = StopWhen(lambda _: True)
    result = PASSING[kind](reporter=reporter)
    assert repr(result).startswith("<UNDECIDED ")
    assert len(reporter.calls) == 1


def test_a_stop_keeps_the_finished_checks_and_proofs() -> None:
    reporter = StopWhen(lambda _: reporter.results)
    outcomes = modelcheck.check(FILE, reporter=reporter).outcomes.values()
    assert [each.status for each in outcomes] == [Status.PASS, Status.UNDECIDED]
    reporter.results.clear()
    proofs = modelcheck.prove(FILE, reporter=reporter)
    assert [each.status for each in proofs] == [Status.PASS, Status.UNDECIDED]


def test_the_reporter_stops_a_simulation() -> None:
    result = modelcheck.simulate(FILE, "small", runs=2**40, reporter=StopWhen(lambda at: at.done))
    assert result.status is Status.UNDECIDED
    assert result.runs > 0


@pytest.mark.parametrize(
    "call", [partial(modelcheck.simulate, FILE, "small", runs=2**40), PASSING["prove"]]
)
def test_ctrl_c_reaches_the_caller_after_the_partial_result(call: Callable[..., Result]) -> None:
    def interrupt(_: object) -> None:
        raise KeyboardInterrupt

    reporter = StopWhen(interrupt)
    with pytest.raises(KeyboardInterrupt):
        call(reporter=reporter)
    assert [each.status for each in reporter.results] == [Status.UNDECIDED]


def test_an_audit_does_not_pass_before_its_end() -> None:
    reporter = Recorder()
    assert PASSING["audit"](reporter=reporter)
    assert reporter.results
    assert all("UNDECIDED" in str(each) and not each for each in reporter.results)


def test_a_function_is_no_reporter() -> None:
    with pytest.raises(TypeError, match=r"must be a modelcheck\.Reporter"):
        modelcheck.check(FILE, reporter=print)
