"""`ProofOptions`: the limits and settings of a proof, and which of them has ended it."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import AbstractContextManager
from enum import Enum, auto
from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from attrs import Factory, evolve, field

from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.no_answer import SolverEnded
from modelcheck.engines.solver.process.client import Ended, cannot_start, solvers_bytes
from modelcheck.engines.solver.stored_memory import StoredMemory
from modelcheck.engines.solver.strategies import GROUPS, Strategy
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.limits import Stop, StopReason
from modelcheck.support.memory_watch import MemoryWatch, free_bytes
from modelcheck.support.stopping import OutOfTime, WorkLimit, is_time_up, stopping_when

if TYPE_CHECKING:
    from modelcheck.engines.solver.query import Query

Z3_UNITS = 100
"""So many units of Z3's work take about as long as one unit of `WorkLimit`."""

_MOST_BYTES = 4 << 30
"""The default limit on memory. Unlike a search, a proof that needs more has run away."""

_FINITE_WORK = 100_000_000
"""The default limit on work for a query about a finite instance: about 20 seconds."""


class SolverEffort(Enum):
    """Which of the solver's strategies `ask` tries."""

    LEAST = auto()
    """Only the solver that the queries about one action share."""
    LITTLE = auto()
    """Together they take about a second when they fail, or a few seconds if the query has a
    filtered sequence."""
    BOUNDED = auto()
    """Together they take a few seconds when they fail."""
    FEW = auto()
    """Those for a query that has only the hypotheses that it needs."""
    MORE = auto()
    REST = auto()
    USUAL = auto()
    ALL = auto()
    """Those of `USUAL`, and then further attempts for as long as `ProofOptions.seconds` allows."""

    @property
    def strategies(self) -> list[Strategy]:
        """The strategies, in the order in which they are tried."""
        return [strategy for group in _GROUPS_OF[self] for strategy in GROUPS[group]]


# These are not the values of the members, because members with equal values would be one.
_GROUPS_OF: dict[SolverEffort, tuple[str, ...]] = {
    SolverEffort.LEAST: (),
    SolverEffort.LITTLE: ("quick",),
    SolverEffort.BOUNDED: ("quick", "short"),
    SolverEffort.FEW: ("few",),
    SolverEffort.MORE: ("short",),
    SolverEffort.REST: ("short", "long", "last"),
    SolverEffort.USUAL: ("quick", "short", "long", "last"),
    SolverEffort.ALL: ("quick", "short", "long", "last"),
}


class Hints(Protocol):
    """The strategies that have worked in an earlier run."""

    def strategy_for(self, query: Query) -> Strategy | None: ...


@define(eq=False)
class WorkCounter:
    """The work of each call of Z3, in its own units. Several threads may add to it.

    limit  is charged for that work too
    """

    limit: WorkLimit | None = None
    calls: list[int] = Factory(list)

    def add(self, work: int) -> None:
        """Count one call. Raises OutOfTime if the limit is used up."""
        self.calls.append(work)
        if self.limit is not None:
            self.limit.spend(work // Z3_UNITS)


@frozen
class ProofOptions:
    """The options of the prover: time limits, threads, random seed and optional stages.

    seconds      the time limit of each query, which may then exceed the usual limits on work.
                 With None, only those limits apply, so the machine's load changes no answer
    threads      the number of queries that run at a time
    certificate  a directory for the queries, as SMT-LIB 2 files
    deadline     the time limit of all the work
    suggest      whether to explain a failure: to search for a false goal in the instances of the
                 checks and in larger ones, and to look for a lemma. Tests of the encoding switch
                 this off, so that a search cannot answer in place of the solver
    inference_work  the limit for finding the lemmas of one proof step `by inference`, in the units
                 of `WorkLimit`: one to two processor minutes. With None, only the deadline ends it
    self_check   whether a proof that goes through is compared with searches of small instances;
                 only tests of the encoding switch this off
    checks_first  whether the proof of a pipeline begins with its check; only tests switch this off
    memory       the formulas and answers so far; by default each proof starts with an empty one
    effort       the strategies that a query gets; the prover sets this for each of its rounds
    work         a lower limit on Z3's work for each query, after which no attempt is begun
    hints        have the strategy that `ask` tries first at a query, with any effort but `LEAST`
    preferred    the strategies that it tries early, as far as the effort has them
    work_done    gets the work that Z3 has counted, after each call
    only         if not empty, the goals, lemmas and actions to work on. The proof cannot pass
    cache        a directory that keeps the solver's answers for later runs
    most_bytes   by how much this process and the solver's may grow; see `watching_memory`
    """

    seconds: float | None = None
    threads: int = 1
    seed: int = 0
    certificate: Path | None = None
    deadline: Deadline = field(factory=Deadline, eq=False)
    suggest: bool = True
    inference_work: int | None = 10_000_000
    self_check: bool = True
    checks_first: bool = field(default=True, kw_only=True)
    memory: Memory | None = field(default=None, eq=False)
    effort: SolverEffort = SolverEffort.ALL
    work: int | None = None
    hints: Hints | None = field(default=None, eq=False)
    preferred: Sequence[Strategy] = field(default=(), eq=False)
    work_done: WorkCounter = field(factory=WorkCounter, eq=False)
    only: tuple[str, ...] = ()
    cache: Path | None = None
    most_bytes: int | None = None
    _memory_watch: MemoryWatch | None = field(default=None, eq=False)

    def within(self, seconds: float | None) -> ProofOptions:
        """Return a copy whose overall deadline is at most `seconds` from now."""
        return evolve(self, deadline=self.deadline.within(seconds))

    def within_processor_time(self, seconds: float) -> ProofOptions:
        """Return a copy whose deadline also comes after `seconds` of processor time."""
        return evolve(self, deadline=self.deadline.within_processor_time(seconds))

    def with_time_limit(self, seconds: float | None) -> ProofOptions:
        """Return a copy for a proof that starts now and may take `seconds`; None is no limit.

        The limit also replaces `inference_work`, so that a user who allows more time gets it.
        """
        return self if seconds is None else evolve(self.within(seconds), inference_work=None)

    def new_memory(self, *, is_kept: bool = False) -> Memory:
        """Create a memory that knows nothing but what is in the `cache`."""
        return Memory(is_kept) if self.cache is None else StoredMemory(folder=self.cache)

    def watching_memory(self) -> ProofOptions:
        """Return a copy for work that starts now, whose deadline also comes when memory is full.

        It also comes if the solver's process cannot be started.
        """
        default = min(_MOST_BYTES, free_bytes() * 4 // 5)
        watch = MemoryWatch(self.most_bytes or default, children=solvers_bytes)
        deadline = self.deadline.interrupted_by(watch.was_exceeded).interrupted_by(cannot_start)
        return evolve(self, deadline=deadline, memory_watch=watch)

    @property
    def full_memory(self) -> Stop | None:
        """The limit on memory, if that has ended the work."""
        return None if self._memory_watch is None else self._memory_watch.reached

    @property
    def cutoff(self) -> Cutoff:
        """The reason to give for work that the deadline has ended."""
        # Full memory interrupts the deadline too, and so may a caller with a time limit of its own.
        is_interrupted = self.deadline.is_interrupted()
        if self.full_memory is not None:
            return Cutoff.OUT_OF_MEMORY
        if cannot_start():
            return Cutoff.NOT_STARTED
        if is_interrupted and self.deadline.reason.reason is not StopReason.SECONDS:
            return Cutoff.INTERRUPTED
        return Cutoff.TIME_UP

    def why_raised(self, error: BaseException) -> Cutoff:
        """Return the reason to give for work that OutOfTime or Ctrl-C has ended."""
        if isinstance(error, SolverEnded):
            return error.cause
        # `--total-seconds` raises KeyboardInterrupt too, but only once the deadline has passed.
        if isinstance(error, OutOfTime) or self.deadline.has_expired:
            return self.cutoff
        return Cutoff.INTERRUPTED

    def why_ended(self, ended: Ended) -> Cutoff:
        """Return the reason to give for a call of the solver that has no reply."""
        match ended:
            case Ended.STALLED:
                return Cutoff.STALLED
            case Ended.DIED:
                return Cutoff.DIED
            case Ended.NOT_STARTED:
                return Cutoff.NOT_STARTED
            case Ended.CANCELLED:
                return self.cutoff

    @property
    def finite_work(self) -> int | None:
        """The limit on work for a query about a finite instance; None if `seconds` replaces it."""
        return self.work or (_FINITE_WORK if self.seconds is None else None)

    def check_time(self) -> None:
        """Raise OutOfTime if the deadline has passed."""
        if self.deadline.has_expired:
            raise OutOfTime

    def stopping(self) -> AbstractContextManager[None]:
        """Open a block in which encoding and evaluation raise OutOfTime at the deadline.

        Building a formula can take far longer than solving it: three nested quantifiers over a
        table of 216 rows make ten million subformulas.
        """
        return stopping_when(self.deadline.is_over)


def enclosing_limits() -> ProofOptions:
    """Return default options for work that learns of its time limit only through `poll`."""
    return ProofOptions(deadline=Deadline().interrupted_by(is_time_up))
