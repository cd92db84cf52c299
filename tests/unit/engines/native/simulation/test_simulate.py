"""What a simulation says: verdicts, traces, counts."""

from __future__ import annotations

from unittest.mock import Mock

import pytest
from attrs import evolve

from modelcheck import load
from modelcheck.checking.simulation import run_simulation
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.core.results.sample import SimulationResult
from modelcheck.engines.native import threads
from modelcheck.engines.native.simulation import shorten, verdicts
from modelcheck.engines.native.simulation.simulate import SimulationOptions
from modelcheck.engines.reference import engine
from modelcheck.engines.reference.replay import replay
from modelcheck.report.reasons import reason_text, stop_texts
from modelcheck.support import stopping
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from tests import corpus

from . import texts

pytestmark = pytest.mark.slow


def same(one: SimulationResult, other: SimulationResult) -> bool:
    """Whether all but the time it took is equal, the traces too."""

    def told(sampled: SimulationResult) -> object:
        outcome = sampled.outcome
        traces = [
            (f.trace.states, [(s.action.name, s.arguments) for s in f.trace.steps])
            for f in outcome.results
            if f.trace is not None
        ]
        return evolve(sampled, outcome=evolve(outcome, check=one.outcome.check)), traces

    return told(one) == told(other)


def assert_sound(check: Check, *samples: SimulationResult) -> None:
    """Traces are runs, and not longer than the walks; what is said agrees with the referee."""
    whole = engine.check(check, keep_going=True)
    for sampled in samples:
        _assert_sound(check, sampled, whole)


def _assert_sound(check: Check, sampled: SimulationResult, whole: Outcome) -> None:
    for found in sampled.outcome.results:
        if found.verdict is Verdict.UNDECIDED:
            continue
        exact = whole[found.name]
        assert found.verdict is exact.verdict
        if found.trace is not None:
            assert replay(check.model, found.trace) is None
            assert found.steps == len(found.trace.steps)
            assert exact.steps is not None and found.steps >= exact.steps
            met = found.origin
            assert met is not None and found.steps <= met.steps
            if found.failure is not None:
                assert found.failure.kind == found.kind


BROKEN = [
    (corpus.FENCED_LEADER, "read_before_fence", "NoLostUpdate"),
    (corpus.FENCED_LEADER, "reused_token", "NoLostUpdate"),
]


@pytest.mark.nightly
@pytest.mark.parametrize(("path", "name", "broken"), BROKEN)
def test_a_broken_variant_is_found_out(path: str, name: str, broken: str) -> None:
    check = load(path)[name]
    samples = [
        run_simulation(check, SimulationOptions(runs=500_000, seed=seed, steps=60, threads=2))
        for seed in range(3)
    ]
    for sampled in samples:
        assert sampled.outcome.as_expected is True
        assert sampled.outcome[broken].verdict is Verdict.FAILS
    assert_sound(check, *samples)


@pytest.mark.nightly
def test_every_expected_failure_of_a_file_is_found_or_left_open() -> None:
    for path in (corpus.TWO_PHASE, corpus.PAXOS, corpus.ALTERNATING_BIT):
        file = load(path)
        for name in list(file)[:2]:
            check = file[name]
            sampled = run_simulation(check, SimulationOptions(runs=300, steps=60))
            assert sampled.outcome.as_expected is not False
            assert sampled.outcome.verdict != "holds"


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("seed", "threads"), [(0, 2), (1, 3), (2, 7)])
def test_the_threads_do_not_show(seed: int, threads: int) -> None:
    check = load(corpus.FENCED_LEADER)["reused_token"]
    alone = run_simulation(check, SimulationOptions(runs=100_000, seed=seed, steps=60))
    assert same(alone, run_simulation(check, SimulationOptions(100_000, seed, 60, threads=threads)))
    everything = run_simulation(check, SimulationOptions(5000, seed, 80, keep_going=True))
    assert everything.runs == 5000
    assert same(
        everything, run_simulation(check, SimulationOptions(5000, seed, 80, None, threads, True))
    )


def test_the_same_seed_gives_the_same_and_another_something_else() -> None:
    check = texts.check_of(texts.COUNTER)
    one, again = (run_simulation(check, SimulationOptions(seed=5)) for _ in range(2))
    assert same(one, again)
    assert not same(one, run_simulation(check, SimulationOptions(seed=6)))


def test_what_holds_is_never_said_to_hold() -> None:
    for path, name in ((corpus.FENCED_LEADER, "fenced"), (corpus.TWO_PHASE, "correct")):
        check = load(path)[name]
        sampled = run_simulation(check, SimulationOptions(runs=50, keep_going=True))
        outcome = sampled.outcome
        assert outcome.as_expected is None
        assert not outcome.complete
        assert all(f.verdict is Verdict.UNDECIDED or f.kind == "reachable" for f in outcome.results)


def test_a_violation_that_is_not_expected_ends_it() -> None:
    check = texts.check_of(texts.COUNTER.replace("Low fails", "holds"))
    sampled = run_simulation(check, SimulationOptions())
    assert sampled.outcome.as_expected is False
    assert sampled.runs < 20
    assert_sound(check, sampled)
    assert sampled.outcome["Low"].steps == 4


def test_a_number_of_steps_is_refuted_but_not_confirmed() -> None:
    for steps, expected in ((3, None), (4, None), (5, False)):
        text = texts.COUNTER.replace("Low fails", f"Low fails in {steps} steps")
        sampled = run_simulation(texts.check_of(text))
        assert sampled.outcome["Low"].steps == 4
        assert sampled.outcome.as_expected is expected


def test_counts_are_not_decided() -> None:
    sampled = run_simulation(texts.check_of(texts.CHOICES), SimulationOptions(20))
    assert sampled.outcome.as_expected is None
    assert sampled.runs == 20


def test_what_is_reachable_is_confirmed_when_it_is_met_and_else_left_open() -> None:
    reached = run_simulation(texts.check_of(texts.ENDS)).outcome
    assert reached["Top"].verdict is Verdict.HOLDS and reached.as_expected is None
    text = texts.ENDS.replace("expect holds", "expect Top fails")
    assert run_simulation(texts.check_of(text)).outcome.as_expected is False
    assert (
        run_simulation(texts.check_of(text), SimulationOptions(steps=2)).outcome.as_expected is None
    )


def test_states_outside_the_constraint_are_checked_but_not_expanded() -> None:
    sampled = run_simulation(texts.check_of(texts.INSIDE), SimulationOptions(10, keep_going=True))
    assert sampled.outcome["Outside"].verdict is Verdict.HOLDS
    assert sampled.outcome["Beyond"].verdict is Verdict.UNDECIDED
    assert sampled.longest == 3
    assert sampled.outcome.warnings


ERRORS = [
    ("GUARD", "undefined", "in a guard of `guarded(1)`"),
    ("STEP", "range", None),
    ("TWICE", "two-writes", None),
    ("INIT", "undefined", "in `init`"),
    ("JUDGE", "undefined", "in `Judged`"),
    ("LIST", "capacity", None),
    ("STUCK", "deadlock", None),
]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("setting", "kind", "where"), ERRORS)
def test_errors_and_deadlocks_are_met(setting: str, kind: str, where: str | None) -> None:
    check = texts.check_of(texts.ERRORS, **{setting: "true"})
    sampled = run_simulation(check, SimulationOptions(200))
    found = sampled.outcome[kind]
    assert sampled.outcome.as_expected is False
    assert found.verdict is Verdict.FAILS
    assert reason_text(found.reason) == (where or "")
    exact = engine.check(check, keep_going=True)[kind]
    if setting == "INIT":
        assert found.trace is not None and not found.trace.steps
    else:
        assert_sound(check, sampled)
        assert found.steps == exact.steps
    if exact.failure is not None:
        assert found.failure is not None
        assert (found.failure.kind, found.failure.span) == (exact.failure.kind, exact.failure.span)


def test_initial_states_that_are_rare_are_listed(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.native.simulation.walker.TRIES", 3)
    check = texts.check_of(texts.RARE, Node="2")
    outcomes = [
        run_simulation(check, SimulationOptions(20, threads=n, keep_going=True)) for n in (1, 3)
    ]
    assert same(*outcomes)
    assert outcomes[0].runs == 20
    assert outcomes[0].lost == 0
    assert_sound(check, *outcomes)


def test_a_listed_initial_state_is_as_likely_as_the_others(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    from collections import Counter

    from modelcheck.engines.native.simulation.walker import Leg, Walker
    from modelcheck.engines.native.simulation.walks import compile_walks

    monkeypatch.setattr("modelcheck.engines.native.simulation.walker.TRIES", 1)
    text = texts.RARE.replace("n.mark in {7}", "n.mark < 2")
    walker = Walker(compile_walks(texts.check_of(text, Node="2").model), 0, 0)
    starts = list(walker.list_starts())[-1]
    assert len(starts) == 4
    walker.use_starts(starts)
    seen = Counter(walker.retrace([Leg(run, 0)])[0][1] for run in range(1000))
    assert len(seen) == 4
    assert all(190 < times < 310 for times in seen.values())


def test_runs_without_an_initial_state_are_no_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("modelcheck.engines.native.simulation.walker.TRIES", 3)
    sampled = run_simulation(texts.check_of(texts.RARE, Node="20"), SimulationOptions(20))
    assert (sampled.runs, sampled.lost) == (0, 20)
    assert sampled.outcome.as_expected is None
    assert "20 runs found no combination" in sampled.outcome.warnings[0].headline


PLACES = """\
protocol Places

sort Node

state
  each Node
    place: 1..size(Node) in 1..size(Node)
    active: bool = true

init
  forall a in Node, b in Node: a.place == b.place implies a == b

fair action rest(n in Node)
  when n.active
  n.active := false

stops when true

invariant Placed
  forall k in 1..size(Node): exists n in Node: n.place == k

liveness Rests
  eventually forall n in Node: not n.active

check c
  Node = 8
  expect holds
"""


@pytest.mark.parametrize("nodes", ["8", "9", "64"])  # 8^8 is the most that is listed
def test_a_rejected_candidate_is_repaired_if_there_are_too_many_to_list(nodes: str) -> None:
    check = texts.check_of(PLACES, Node=nodes)
    one, other = (run_simulation(check, SimulationOptions(20, steps=2, threads=n)) for n in (1, 3))
    assert same(one, other)
    assert (one.runs, one.lost, one.outcome.verdict) == (20, 0, "undecided")


def test_a_repair_starts_again_if_no_value_fits_the_earlier_ones() -> None:
    in_order = "a.place == b.place implies a == b\n  exists n in Node: n.place == 40"
    text = PLACES.replace("a.place == b.place implies a == b", in_order)
    text = text.replace("1..size(Node) in 1..size(Node)", "1..40 in 1..40")
    sampled = run_simulation(
        texts.check_of(text, Node="30"), SimulationOptions(20, steps=0, keep_going=True)
    )
    assert (sampled.runs, sampled.lost) == (20, 0)
    trace = sampled.outcome["Placed"].trace
    assert trace is not None
    assert len(set(trace.states[0][0])) == 30 and 40 in trace.states[0][0]


def test_no_initial_state_is_noticed() -> None:
    text = texts.RARE.replace("n.mark in {7}", "n.mark > 200")
    sampled = run_simulation(texts.check_of(text), SimulationOptions(20))
    assert sampled.empty
    assert sampled.runs == 0
    assert sampled.outcome.as_expected is None


@pytest.mark.nightly
def test_an_instance_that_nobody_could_exhaust() -> None:
    check = texts.check_of(texts.HUGE)
    sampled = run_simulation(check, SimulationOptions(100, steps=2000, threads=2))
    found = sampled.outcome["FewKnow"]
    assert sampled.outcome.as_expected is True
    assert found.trace is not None
    assert replay(check.model, found.trace) is None
    # Three nodes each learn after four flags.
    assert found.steps == 15


@pytest.mark.nightly
def test_a_state_with_a_million_successors() -> None:
    check = texts.check_of(texts.WIDE, MAX="999999")
    sampled = run_simulation(check, SimulationOptions(1, keep_going=True))
    assert (sampled.runs, sampled.steps) == (1, 3)
    assert dict(sampled.outcome.stats.enabled) == {"jump": 3_000_000}
    broken = texts.WIDE.replace("store.value < 2", "store.value == 2")
    sampled = run_simulation(texts.check_of(broken, MAX="999999"), SimulationOptions(2))
    found = sampled.outcome["Small"]
    assert found.trace is not None
    assert len(found.trace.steps) == 3


def test_time_is_a_limit() -> None:
    check = load(corpus.FENCED_LEADER)["fenced"]
    sampled = run_simulation(check, SimulationOptions(seconds=0.5, threads=2))
    assert stop_texts(sampled.outcome.limits) == ("seconds: 0.5",)
    assert sampled.runs > 0
    assert sampled.wanted is None
    assert sampled.outcome.as_expected is None


def test_a_model_that_has_no_native_code_is_refused() -> None:
    wide = "value: 0..3 = 0\n    list: seq of 0..255 up to 200000 = []"
    text = texts.ENDS.replace("value: 0..3 = 0", wide)
    with pytest.raises(SpecError) as refused:
        run_simulation(texts.check_of(text))
    assert [each.id for each in refused.value.diagnostics] == ["not-native"]


def test_an_interruption_ends_it_and_nothing_is_lost() -> None:
    check = load(corpus.FENCED_LEADER)["fenced"]
    calls: list[int] = []

    def interrupt(runs: int, steps: int) -> None:
        calls.append(runs)
        if runs > 1000:
            raise KeyboardInterrupt

    sampled = run_simulation(check, SimulationOptions(1 << 40, threads=2), interrupt)
    assert sampled.interrupted
    assert sampled.runs > 1000
    assert sampled.steps >= sampled.runs
    assert stop_texts(sampled.outcome.limits) == ("an interruption",)
    assert sampled.outcome.as_expected is None


def test_the_failure_of_a_step_is_the_one_that_happened() -> None:
    # The guard's loop is written out or not, depending on how much the code is optimised.
    model = """protocol Cells

state
  v
    q: seq of 0..9 up to 20 = [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]
    x: 0..3 = 0

action add
  when forall i in 1..12: v.q[i] == 0
  v.x += 1

action never
  when v.x > 5 and v.q[1] == 1 and v.q[2] == 1
  v.x := 0

check c
  expect range
"""
    sampled = run_simulation(texts.check_of(model))
    failure = sampled.outcome["range"].failure
    assert failure is not None
    assert failure.reason == "`v.x` would become 4, outside 0..3"


@pytest.mark.nightly
def test_shortening_a_trace_starts_no_thread_for_each_state(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(threads, "start_threads", started := Mock(wraps=threads.start_threads))
    check = load(corpus.PAXOS).instance("forgets", {"Acceptor": 5, "BALLOTS": 4})
    assert (
        run_simulation(check, SimulationOptions(steps=250)).outcome["Agreement"].trace is not None
    )
    assert 0 < started.call_count < 1000  # the search for shortcuts expands over 10,000 states


LADDER = """protocol Ladder

state
  v
    n: 0..200 = 0

action climb
  when v.n < 200
  v.n += 1

action jump
  when v.n == 0
  v.n := 3

invariant Low
  v.n < 200

check c
  expect Low fails
"""
NO_JUMPS = SimulationOptions(runs=1, weights=(("jump", 0),))


def test_a_shortcut_to_a_later_state_keeps_the_rest_of_the_run(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    # The search for shortcuts must not get as far as the violation.
    monkeypatch.setattr(shorten, "_SHORTCUT_WORK", 50)
    monkeypatch.setattr(shorten, "_FROM_INITIAL_WORK", 50)
    check = texts.check_of(LADDER)
    sampled = run_simulation(check, NO_JUMPS)
    assert sampled.outcome["Low"].steps == 1 + 197
    assert_sound(check, sampled)


def test_the_time_limit_ends_the_shortening_of_a_trace(monkeypatch: pytest.MonkeyPatch) -> None:
    finished = []

    def too_late(_work: object) -> None:
        monkeypatch.setattr(Deadline, "is_over", lambda _: True)
        stopping.poll()
        finished.append(True)

    monkeypatch.setattr(stopping, "_BETWEEN_CHECKS_SECONDS", 0)
    monkeypatch.setattr(verdicts, "NOTE_GRACE_SECONDS", 0)
    monkeypatch.setattr(verdicts, "TRACE_GRACE_SECONDS", 1000)
    monkeypatch.setattr(verdicts, "in_cancellable_thread", too_late)
    sampled = run_simulation(texts.check_of(LADDER), evolve(NO_JUMPS, seconds=1000))
    assert (finished, sampled.outcome["Low"].steps) == ([], 200)


@pytest.mark.parametrize(("name", "value"), [("runs", -1), ("steps", -1), ("threads", 0)])
def test_an_option_that_is_too_small_is_rejected(name, value):
    with pytest.raises(ValueError, match=f"`{name}` must be at least"):
        SimulationOptions(**{name: value})
