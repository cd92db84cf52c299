"""Time limits and signals end work that would take days, wherever in one state it is.

No test measures time. The models cannot finish, so a test that ends at all has been stopped.
"""

from __future__ import annotations

import faulthandler
import json
import os
import signal
import subprocess
import sys
from collections.abc import Callable, Iterator
from itertools import combinations, count
from pathlib import Path

import pytest
from attrs import evolve

from modelcheck.checking.search import ENGINES
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.interpreter.choices import subsets
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import VIOLATED, Outcome, Verdict
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.reasons import NoTimeForTrace
from modelcheck.engines.native import engine as native_engine
from modelcheck.engines.native.cluster import driver
from modelcheck.engines.native.lower import polls
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.reference import engine as reference_engine
from modelcheck.explaining.runs import excerpts
from modelcheck.frontends.commands import console
from modelcheck.frontends.running import runner
from modelcheck.language.loading import loader
from modelcheck.support import stopping
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import OutOfTime, poll, stopping_when
from tests.command import Ran, run
from tests.in_process import InProcess
from tests.searching import plain_search
from tests.system.robustness.endless import (
    AFTER_THE_SEARCH,
    CHOICES,
    CONSTANTS,
    IN_STATES,
    NEVER,
    TRUE,
)

from . import endless

ENDLESS = IN_STATES | AFTER_THE_SEARCH
SHORT = Limits(seconds=0.2)
_GUARD_SECONDS = 120

engines = pytest.mark.parametrize("engine", ENGINES)


@pytest.fixture(autouse=True)
def _guarded(here: Path) -> Iterator[None]:
    """Machine code that is not stopped can only be ended with its process."""
    faulthandler.dump_traceback_later(_GUARD_SECONDS, exit=True, file=sys.__stderr__)
    yield
    faulthandler.cancel_dump_traceback_later()


@pytest.fixture
def no_grace(monkeypatch: pytest.MonkeyPatch) -> None:
    """There is no point in waiting for what cannot finish."""
    for module in (console, runner, native_engine, reference_engine):
        monkeypatch.setattr(module, "TRACE_GRACE_SECONDS", 0.01)
    monkeypatch.setattr(driver, "GRACE_SECONDS", 0.01)


def check_of(text: str) -> Check:
    Path("endless.model").write_text(text, encoding="utf-8")
    return loader.load("endless.model")["it"]


def command(text: str, name: str, *arguments: str) -> Ran:
    Path("endless.model").write_text(text, encoding="utf-8")
    words = [name, "endless.model", *arguments]
    return run(*words)


def once_stored(states: int) -> Callable[[Snapshot], bool]:
    """Ends a search a few reports after it has so many states, however slow the machine is."""
    reports = count()
    return lambda so_far: so_far.distinct >= states and next(reports) >= 2


def assert_unfinished(outcome: Outcome) -> None:
    assert (outcome.verdict, outcome.as_expected) == ("undecided", None)
    assert not [each.name for each in outcome.results if each.verdict in VIOLATED]
    assert all(each.verdict is Verdict.UNDECIDED for each in outcome.results if each.name == "Slow")


# --- searches ---


@pytest.mark.ci_cases(5)
@engines
@pytest.mark.parametrize("text", ENDLESS.values(), ids=ENDLESS)
def test_the_time_limit_ends_a_search_within_a_state(text: str, engine: str, no_grace) -> None:
    assert_unfinished(plain_search(check_of(text), SHORT, engine, threads=2))


@pytest.mark.ci_cases(1)
@engines
@pytest.mark.parametrize("where", ["the mapping", "the abstract model"])
def test_the_time_limit_ends_a_refinement(where: str, engine: str, no_grace) -> None:
    abstract, mapped = endless.ABSTRACT, f"if {TRUE} then s.x else 0"
    if where == "the abstract model":
        abstract, mapped = IN_STATES["choices without a step"].replace("Endless", "Abstract"), "s.x"
    Path("abstract.model").write_text(abstract, encoding="utf-8")
    outcome = plain_search(check_of(endless.refining(mapped)), SHORT, engine)
    assert_unfinished(outcome)
    assert outcome["Abstract"].verdict is Verdict.UNDECIDED


@pytest.mark.ci_cases(1)
@engines
def test_a_state_whose_choices_were_cut_short_is_no_deadlock(engine: str) -> None:
    outcome = plain_search(
        check_of(IN_STATES["the only action"]), None, engine, stop_when=once_stored(1)
    )
    assert_unfinished(outcome)
    assert (outcome.complete, outcome.stats.distinct) == (False, 1)
    assert outcome["deadlock"].verdict is Verdict.UNDECIDED


@engines
def test_with_few_choices_that_state_is_a_deadlock(engine: str) -> None:
    check = check_of(IN_STATES["the only action"].replace("1..16", "1..2"))
    assert plain_search(check, Limits(seconds=1000), engine)["deadlock"].verdict is Verdict.FAILS


@pytest.mark.ci_cases(1)
@engines
def test_a_state_whose_invariant_was_cut_short_is_not_counted(engine: str, no_grace) -> None:
    check = check_of(IN_STATES["an invariant of a later state"])
    outcome = plain_search(check, None, engine, stop_when=once_stored(2))
    assert_unfinished(outcome)
    assert (outcome.stats.distinct, outcome.stats.depth, outcome.outside) == (2, 2, 0)


@pytest.mark.ci_cases(1)
@engines
def test_a_violation_in_a_state_that_was_cut_short_is_reported(engine: str, no_grace) -> None:
    text = endless.protocol(f"invariant Low\n  s.x < 2\n\ninvariant Slow\n  s.x < 2 or {TRUE}")
    outcome = plain_search(check_of(text), None, engine, stop_when=once_stored(2))
    assert (outcome["Low"].verdict, outcome["Low"].steps) == (Verdict.FAILS, 2)
    assert outcome["Slow"].verdict is Verdict.UNDECIDED


@pytest.mark.nightly
def test_a_violation_is_reported_without_a_trace_that_takes_too_long(no_grace) -> None:
    outcome = plain_search(check_of(endless.SLOW_TRACE), stop_when=once_stored(2))
    found = outcome["Low"]
    assert (found.verdict, found.steps, found.trace) == (Verdict.FAILS, 1, None)
    assert found.reason == NoTimeForTrace()


@pytest.mark.nightly
def test_a_checkpoint_has_no_level_that_was_cut_short(tmp_path: Path) -> None:
    """If it had, the second search would read that level and call the model correct."""
    slow = f"action slow({CHOICES})\n  when s.x == 3\n  when {NEVER}\n  s.x := 0"
    check = check_of(endless.protocol(slow))
    for _ in range(2):
        outcome = plain_search(check, checkpoint=tmp_path / "kept", stop_when=once_stored(4))
        assert_unfinished(outcome)
        assert (outcome.complete, outcome.stats.distinct) == (False, 4)


@pytest.mark.parametrize("name", ["the only action", "an invariant of a later state"])
def test_a_search_in_parts_is_ended_within_a_state(name: str, no_grace) -> None:
    outcome = plain_search(check_of(IN_STATES[name]), SHORT, cluster=InProcess(2), hand_over=1)
    assert_unfinished(outcome)


def test_a_search_after_a_stopped_one_is_not_disturbed() -> None:
    assert_unfinished(plain_search(check_of(IN_STATES["a guard"]), stop_when=once_stored(1)))
    check = check_of(IN_STATES["a guard"].replace("1..16", "1..6"))
    assert lower(check.model, 0).module.polls
    assert plain_search(check).verdict == "holds"


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("text", IN_STATES.values(), ids=IN_STATES)
def test_the_time_limit_ends_a_simulation_within_a_state(text: str) -> None:
    sampled = run_simulation(check_of(text), SimulationOptions(seconds=0.1, threads=2))
    assert_unfinished(sampled.outcome)
    assert (sampled.runs, sampled.empty) == (0, False)


# --- what polls ---


@pytest.mark.parametrize(("members", "wanted"), [(3, False), (6, True)])
def test_only_long_loops_poll(members: int, wanted: bool) -> None:
    check = check_of(IN_STATES["choices with steps"].replace("1..16", f"1..{members}"))
    assert ("@POLL" in lower(check.model, 2).module.text()) == wanted


@pytest.mark.parametrize(("members", "wanted"), [(2, False), (1000, True)])
def test_computing_the_initial_values_of_a_large_group_polls(members: int, wanted: bool) -> None:
    text = endless.protocol(
        "init\n  forall k in Key: k.on == (exists n in 1..1000: n * n == k + s.x)"
    ).replace("state\n", f"type Key = 1..{members}\n\nstate\n  each Key\n    on: bool in bool\n", 1)
    model = check_of(text).model
    assert model.equations
    # Without the predicates, only the equations are left to poll.
    assert lower(evolve(model, init=()), 2).module.polls == wanted


@pytest.mark.parametrize("name", ["commit/two_phase", "fencing/fenced_leader"])
def test_ordinary_models_do_not_poll(name: str) -> None:
    file = loader.load(name)
    assert not lower(file[next(iter(file))].model, 2).module.polls


def test_polls_change_no_result(monkeypatch: pytest.MonkeyPatch) -> None:
    check = loader.load("fencing/fenced_leader")["read_before_fence"]
    plain = plain_search(check, keep_going=True)
    monkeypatch.setattr(polls, "LONG", 0)
    assert lower(check.model, 0).module.polls
    polled = plain_search(check, keep_going=True)
    assert (polled.results, polled.stats.distinct) == (plain.results, plain.stats.distinct)


@pytest.mark.parametrize("size", range(6))
def test_subsets_come_in_canonical_order(size: int) -> None:
    members = tuple(range(size))
    every = (each for k in range(size + 1) for each in combinations(members, k))
    assert list(subsets(members)) == sorted(every)


def test_work_gets_its_grace_and_no_more(monkeypatch: pytest.MonkeyPatch) -> None:
    class Clock:
        now = 0.0

        def monotonic(self) -> float:
            return self.now

    monkeypatch.setattr(stopping, "time", clock := Clock())
    with stopping_when(lambda: clock.now >= 5, grace=2):
        for clock.now in (1, 5, 6.9):
            poll()
        clock.now = 7
        with pytest.raises(OutOfTime):
            poll()
    poll()


# --- commands ---

FLIP = endless.protocol(
    f"action flip({CHOICES})\n  when size(a union b) == size(c) + 1\n  s.x := 3 - s.x"
)


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("limit", ["--seconds", "--total-seconds"])
@pytest.mark.parametrize(
    "words",
    [
        "check",
        "check --engine reference",
        "trace it",
        "simulate it",
        "record",
        "matrix",
        "why-not it flip",
        "why-not it go --at 0",
    ],
)
def test_every_command_ends_undecided(words: str, limit: str, no_grace) -> None:
    text = FLIP.replace("\nstate\n", "\naxis ON: bool\n\nstate\n") + "  ON = true\n"
    assert command(text, *words.split(), limit, "0.2").code == 3


@pytest.mark.parametrize("limit", ["--seconds", "--total-seconds"])
@pytest.mark.parametrize("text", CONSTANTS.values(), ids=CONSTANTS)
def test_a_limit_ends_the_evaluation_of_constants(text: str, limit: str, no_grace) -> None:
    result = command(text, "check", limit, "0.1")
    assert result.code == 3
    assert f"stopped by {limit}" in result.both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("format_", ["text", "json"])
def test_a_violation_is_reported_without_an_explanation_that_takes_too_long(
    format_: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    slow = check_of(IN_STATES["an invariant"]).model.properties[0].parts[0]
    real = excerpts.blame
    monkeypatch.setattr(excerpts, "blame", lambda _, frame: real(slow, frame))
    text = endless.protocol("invariant Low\n  s.x > 0")
    result = command(text, "check", "--engine=reference", "--seconds=0.5", "--format", format_)
    assert result.code == 1
    assert "no time was left to explain it" in result.both
    assert format_ == "text" or json.loads(result.out)


@pytest.mark.nightly
def test_a_record_is_kept_if_there_is_no_time_for_the_trace(no_grace) -> None:
    text = endless.SLOW_TRACE.replace("expect holds", "expect Low fails")
    assert command(text.replace("1..16", "1..2"), "record").code == 0
    before = {path: path.read_bytes() for path in Path("counterexamples").rglob("it.*")}
    assert before and "not recorded: it" in command(text, "record", "--seconds", "0.3").both
    assert {path: path.read_bytes() for path in before} == before


_SIGNALLED = """
import os, sys, threading
from modelcheck.frontends import cli
from modelcheck.engines.native.cancellation import Cancellation

real = Cancellation.call

def call(self, function, *arguments):
    global timer
    timer.cancel()  # the signal is for the call that does not return
    timer = threading.Timer(0.3, os.kill, (os.getpid(), int(sys.argv[1])))
    timer.start()
    return real(self, function, *arguments)

timer, Cancellation.call = threading.Timer(0, bool), call
cli.entry_point(sys.argv[2:])
"""


@pytest.mark.nightly
@pytest.mark.skipif(os.name == "nt", reason="signals as POSIX has them")
@pytest.mark.parametrize(
    ("number", "words"),
    [(signal.SIGINT, "check"), (signal.SIGTERM, "check"), (signal.SIGTERM, "simulate")],
)
def test_one_signal_ends_a_state(number: int, words: str, interruptible) -> None:
    Path("endless.model").write_text(FLIP, encoding="utf-8")
    ended = subprocess.run(
        [sys.executable, "-c", _SIGNALLED, str(int(number)), words, "endless.model", "-j1"],
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        capture_output=True,
        timeout=_GUARD_SECONDS / 2,
        check=False,
    )
    assert ended.returncode == 128 + number
