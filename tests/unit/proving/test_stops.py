"""A proof that ends early names the true cause."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from modelcheck.core.results.proof import Interrupted, ProofResult, ProofVerdict
from modelcheck.core.results.proof_stop import Cutoff, LateStage, ProofStop
from modelcheck.engines.proving import obligations
from modelcheck.engines.proving.table import Table
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.no_answer import SolverEnded, Unsolved, Z3Words, from_stored
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.process.client import Ended, SolverProcess, current_process
from modelcheck.engines.solver.query import Answer
from modelcheck.language.loading.loader import load_source
from modelcheck.proving.decide import decide
from modelcheck.support.deadline import Deadline
from modelcheck.support.source import Source

MODEL = """\
protocol Swap
state
  v
    x: 0..3 = 0
    y: 0..3 = 0
action swap
  v.x := v.y
  v.y := 0
invariant Goal
  {goal}
check small
  expect holds
proof Any
  Goal by {method}
"""


class Ending:
    """The ways in which a front end ends a proof."""

    def __init__(self) -> None:
        self.now = 0.0
        self.deadline = Deadline(3600, clock=lambda: self.now)

    def seconds(self) -> None:
        self.now = 3600

    def total_seconds(self) -> None:
        self.seconds()
        raise KeyboardInterrupt

    def ctrl_c(self) -> None:
        raise KeyboardInterrupt

    def should_stop(self) -> None:
        self.deadline.cancel()


def stopped_at(
    stage: str, end: Callable[[Ending], None], goal: str, method: str = "induction"
) -> ProofResult:
    ending = Ending()

    def progress(text: str) -> None:
        if stage in text:
            end(ending)

    file = load_source(Source("swap.model", MODEL.format(goal=goal, method=method)))
    try:
        return decide(file, None, ProofOptions(deadline=ending.deadline), progress)[0]
    except Interrupted as interrupted:
        return interrupted.proof_result


@pytest.mark.parametrize(
    ("stage", "late"),
    [
        ("queries proved", None),
        ("against small instances", LateStage.SELF_CHECK),
        ("triggers", LateStage.CHECKS),
    ],
)
@pytest.mark.parametrize(
    ("end", "cause"),
    [
        (Ending.seconds, Cutoff.TIME_UP),
        (Ending.total_seconds, Cutoff.TIME_UP),
        (Ending.ctrl_c, Cutoff.INTERRUPTED),
        (Ending.should_stop, Cutoff.INTERRUPTED),
    ],
)
def test_the_cause_and_the_stage_are_named(
    stage: str, late: LateStage | None, end: Callable[[Ending], None], cause: Cutoff
) -> None:
    result = stopped_at(stage, end, "v.y == 0 implies v.x <= 3")
    assert (result.verdict, result.stopped) == (ProofVerdict.UNKNOWN, ProofStop(cause, late))


def test_an_interrupted_inference_blames_no_time_limit() -> None:
    result = stopped_at("running small instances", Ending.should_stop, "v.x == 0", "inference")
    reason = "the search for lemmas has not finished: it was interrupted"
    assert result.goal_results[0].reason == reason


def test_a_query_that_ctrl_c_keeps_from_its_turn_has_not_used_up_its_work(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    gave_up = Answer("unknown", 0, Unsolved.OUT_OF_WORK)
    monkeypatch.setattr(obligations, "ask_all", lambda asked, _: ((q, gave_up) for q in asked))
    monkeypatch.setattr(Table, "_examine", lambda *_: None)
    monkeypatch.setattr(Table, "_retry", lambda _: Ending().ctrl_c())
    result = stopped_at("never", Ending.ctrl_c, "v.y == 0")
    assert {query.reason for query in result.goal_results[0].queries} == {Unsolved.SHORT_TRY}


def test_a_lost_process_is_no_time_limit(monkeypatch: pytest.MonkeyPatch) -> None:
    options = ProofOptions()
    solver = Incremental(options)
    solver.check()
    current_process().kill()
    monkeypatch.setattr(SolverProcess, "call_once", lambda *_: Ended.DIED)
    with pytest.raises(SolverEnded) as raised:
        solver.values()
    assert options.why_raised(raised.value) is Cutoff.DIED


def test_a_stored_reason_gets_its_type_back() -> None:
    assert from_stored(str(Unsolved.OUT_OF_WORK)) is Unsolved.OUT_OF_WORK
    assert isinstance(from_stored("max. iterations"), Z3Words)
