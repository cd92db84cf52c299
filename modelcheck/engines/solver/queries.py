"""Runs solver queries in parallel, each with a limit on the solver's work.

With a `Memory`, a query first goes to a solver that it shares with the other queries about the same
action. That reads the hypotheses and the step only once, and proves most queries in milliseconds.

Every further attempt runs in a Z3 context of its own, so that the solver's state carries nothing
over. An undecided query is retried with other strategies and seeds, because a fresh start often
helps more than more work. `strategies.py` lists them.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Generator, Iterable, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from threading import Event
from typing import Any

import z3
from attrs import evolve

from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.query_subject import Consequence
from modelcheck.engines.solver.formulas.algebra import operands_of
from modelcheck.engines.solver.formulas.finite_sets import COSTLY, PREFIX
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.memory import FailedAttempt, Memory
from modelcheck.engines.solver.no_answer import NoAnswer, Unsolved, from_z3
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.positional import PositionalNames
from modelcheck.engines.solver.process.calls import Attempt, Reply
from modelcheck.engines.solver.process.client import Ended, borrowing_a_process, current_process
from modelcheck.engines.solver.process.script import Script, written
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.strategies import (
    GROUPS,
    SHARED,
    Strategy,
    assertions_for,
    labels_of,
    shared_assertions,
)
from modelcheck.support.lazy_attrs import define

_MOST_STALLS = 3
"""After so many stalled attempts a query is given up. All strategies could take ten minutes."""

# Python may free a term in any thread, also in a worker of `ask_all`.
z3.Z3_enable_concurrent_dec_ref(z3.main_ctx().ref())


@define(eq=False)
class _CoreFinder:
    """A solver for several queries, which tells on which assertions each "unsat" rests.

    It reads each assertion once, as implied by a switch that only its own queries turn on.
    """

    strategy: Strategy
    was_cut_off: bool = False
    """Whether the last failure was that of the solver's process, and so says nothing."""
    _ready: tuple[Incremental, dict[int, tuple[Any, Any]]] | None = None
    """The solver, and by the address of each assertion that it has read, its switch and itself."""

    def core(self, assertions: Sequence[Any], options: ProofOptions) -> list[int] | None:
        """Return the indices of contradictory assertions, with the last; None if none are found."""
        if self._ready is None:
            limited = evolve(options, work=self.strategy.work)
            self._ready = Incremental(limited, self.strategy.options, simple=True), {}
        # A limit can stop the solver anywhere, so it is used again only after "unsat".
        (solver, known) = self._ready
        self._ready = None
        *hypotheses, last = assertions
        for hypothesis in hypotheses:
            if hypothesis.ast.value not in known:
                switch = z3.Bool(f"hypothesis {len(known)}")
                known[hypothesis.ast.value] = switch, hypothesis
                solver.add(z3.Implies(switch, hypothesis))
        switches = [known[hypothesis.ast.value][0] for hypothesis in hypotheses]
        solver.limit(options)
        solver.push()
        solver.add(last)
        if solver.check(*switches) != z3.unsat:
            self.was_cut_off = solver.reason is Cutoff.DIED
            return None
        used = {switch.ast.value for switch in solver.core()}
        solver.pop()
        self._ready = solver, known
        return [
            *(i for i, switch in enumerate(switches) if switch.ast.value in used),
            len(switches),
        ]


def ask(query: Query, options: ProofOptions) -> Answer:
    """Solve a query, trying several solver strategies in turn; "unknown" when the time is up."""
    return _ask(query, options, _strategies(query, options))


def _strategies(query: Query, options: ProofOptions) -> list[Strategy]:
    is_shortcut = isinstance(query.about, Consequence)
    allowed = options.effort.strategies
    if options.effort is SolverEffort.ALL and options.seconds is not None:
        allowed += GROUPS["overtime"]
    strategies = [strategy for strategy in allowed if not (strategy.long and is_shortcut)]
    # The first is short, and shows most false queries to be false.
    early = [strategy for strategy in options.preferred if strategy in strategies[1:]]
    strategies[1:] = [*early, *(strategy for strategy in strategies[1:] if strategy not in early)]
    hinted = options.hints.strategy_for(query) if options.hints else None
    if strategies and hinted is not None:
        strategies = [hinted, *(strategy for strategy in strategies if strategy != hinted)]
    return strategies


def ask_by_cases(query: Query, options: ProofOptions) -> Answer:
    """Solve a query as `ask` does, but with one disjunct of its last assertion at a time.

    An inductive step has a disjunct for each skeleton of the action's arguments. Each can be easy
    although the solver fails at all of them together.
    """
    started = time.monotonic()
    if answer := _first_answer(query, options):
        return answer
    *hypotheses, last = query.assertions
    for case in operands_of(last, z3.Z3_OP_OR):
        answer = ask(evolve(query, assertions=(*hypotheses, case)), options)
        if answer.status != "unsat":
            return answer
    return Answer("unsat", time.monotonic() - started)


def ask_briefly(query: Query, options: ProofOptions) -> Answer:
    """Try to solve a query in one short attempt, bounded by Z3's resource limit."""
    return _ask(query, options, GROUPS["quick"][:1])


def ask_cheaply(query: Query, options: ProofOptions) -> Answer:
    """Try to solve a query in two short attempts, and in a third if it counts elements."""
    return _ask(query, options, GROUPS["cheap"])


def _first_answer(query: Query, options: ProofOptions) -> Answer | None:
    """Prove a query from memory, or with the solver for its subject; None if neither can."""
    memory = options.memory
    started = time.monotonic()
    if memory is None or options.deadline.has_expired:
        return None
    addresses = memory.addresses(query.assertions)
    if memory.was_refuted_earlier(addresses):
        return Answer("unsat", time.monotonic() - started, is_cached=True)
    # No query is needed if these assertions include the unsat core of an earlier one.
    if not memory.refutes(addresses):
        key = addresses, options.seed
        # `done` has the queries at which the shared solver has failed before.
        if (
            key in memory.done
            or (chosen := shared_assertions(SHARED, labels_of(query.assertions))) is None
        ):
            return None
        solver = memory.latest("solver", (query.about, options.seed), lambda: _CoreFinder(SHARED))
        # One numbering serves all shared solvers, so that each formula is renamed only once.
        core = solver.core([memory.names.renamed(query.assertions[i]) for i in chosen], options)
        if core is None:
            if not (options.deadline.is_over() or solver.was_cut_off):
                memory.done.add(key)
            return None
        memory.add_core([addresses[chosen[i]] for i in core])
    return Answer("unsat", time.monotonic() - started)


def _ask(query: Query, options: ProofOptions, strategies: Sequence[Strategy]) -> Answer:
    options = options.within(options.seconds)
    return _first_answer(query, options) or _HardQuery(query, options).answer(strategies)


class _HardQuery:
    """A query without a `_first_answer`. After `write_script`, any thread may `answer` it."""

    def __init__(self, query: Query, options: ProofOptions) -> None:
        self._query = query
        self._options = options
        self._memory = options.memory or Memory()
        self._script: Script | None = None
        self._labels = labels_of(query.assertions)
        self._addresses = self._memory.addresses(query.assertions)
        self._left_out = {
            "all": frozenset[int](),
            "before": frozenset(h.at for h in query.hypotheses if h.is_after),
            "basic": frozenset(h.at for h in query.hypotheses if not query.is_basic(h)),
        }

    def write_script(self) -> Script:
        """Return the assertions with positional names. Only the first call uses Z3."""
        if self._script is None:
            self._script = written(list(map(PositionalNames().renamed, self._query.assertions)))
        return self._script

    def answer(self, strategies: Sequence[Strategy]) -> Answer:
        """Try the strategies in turn."""
        options = self._options.within(self._options.seconds)
        started = time.monotonic()
        reason: NoAnswer = Unsolved.NOT_TRIED
        too_weak: list[tuple[bool, bool]] = []
        failures: list[FailedAttempt] = []
        for strategy in strategies:
            if options.deadline.is_over() or _are_enough(failures, options):
                break
            # Skip a strategy that weakens the query at least as much as one that has found a model.
            # The fact about prefixes is in no other attempt, so that model may violate it.
            is_costly = COSTLY in strategy.facts
            is_ordered = strategy.rewriting == "order"
            if PREFIX not in strategy.facts and any(
                is_ordered >= was_ordered and is_costly <= had_all
                for was_ordered, had_all in too_weak
            ):
                continue
            if (chosen := assertions_for(strategy, self._labels)) is None:
                continue
            left_out = self._left_out[strategy.hypotheses]
            chosen = [index for index in chosen if index not in left_out]
            if (failure := self._failure_of(strategy, chosen, options)) is None:
                seconds = time.monotonic() - started
                return Answer("unsat", seconds, strategy=strategy, left_out=left_out)
            failures.append(failure)
            if strategy.only_proves:
                continue
            if failure.status != "sat":
                reason = failure.reason
                continue
            has_all = is_costly or COSTLY not in self._labels
            if has_all and not failure.is_rewritten:
                return Answer("sat", time.monotonic() - started)
            # A model of a weakened query (ordered sorts, or facts left out) may be spurious.
            too_weak.append((is_ordered, has_all))
        # If a clock has ended any attempt, the answer may differ on another machine. It says so.
        reason = next((failure.reason for failure in failures if failure.has_stalled), reason)
        if options.deadline.is_over():
            reason = options.cutoff
        return Answer("unknown", time.monotonic() - started, reason)

    def _failure_of(
        self, strategy: Strategy, chosen: Sequence[int], options: ProofOptions
    ) -> FailedAttempt | None:
        """Make an attempt, unless it has failed before; None if it proves the query."""
        key = f"{options.seed} {strategy!r}"
        if (failure := self._memory.failure(self._addresses, key)) is not None:
            return failure
        reply = self._attempt(strategy, chosen, options)
        if isinstance(reply, Ended):
            has_stalled = reply is not Ended.CANCELLED
            failure = FailedAttempt("unknown", options.why_ended(reply), has_stalled=has_stalled)
        else:
            options.work_done.add(reply.work)
            if reply.status == "unsat":
                self._remember(strategy, chosen, options)
                return None
            failure = FailedAttempt(
                reply.status, from_z3(reply.reason), reply.work, reply.is_rewritten
            )
        if not (options.deadline.is_over() or failure.reason is Cutoff.DIED):
            self._memory.add_failure(self._addresses, key, failure)
        return failure

    def _remember(self, strategy: Strategy, chosen: Sequence[int], options: ProofOptions) -> None:
        """Record that the chosen assertions contradict one another."""
        # If the memory outlives an edit, a second attempt finds the assertions that were needed.
        # The answer then survives edits of the others.
        if self._memory.is_kept and strategy.rewriting != "positions":
            again = self._attempt(strategy, chosen, options, with_core=True)
            if isinstance(again, Reply) and again.status == "unsat":
                chosen = sorted(again.core)
        self._memory.add_core([self._addresses[index] for index in chosen])

    def _attempt(
        self,
        strategy: Strategy,
        chosen: Sequence[int],
        options: ProofOptions,
        *,
        with_core: bool = False,
    ) -> Reply | Ended:
        seed = options.seed + strategy.options.get("random_seed", 0)
        attempt = Attempt(
            self.write_script(),
            chosen,
            strategy.preprocessing,
            strategy.rewriting,
            {**strategy.options, "random_seed": seed},
            strategy.work,
            with_core,
        )
        # The attempts that an explicit time limit has added end at that limit, and cannot stall.
        work = None if strategy in GROUPS["overtime"] else strategy.work
        return current_process().call(lambda: attempt, work, options.deadline.is_over)


def _are_enough(failures: Sequence[FailedAttempt], options: ProofOptions) -> bool:
    """Return true if no further attempt is begun after these."""
    if options.work and sum(failure.work for failure in failures) >= options.work:
        return True
    stalls = sum(failure.has_stalled for failure in failures)
    return options.seconds is None and stalls >= _MOST_STALLS


def ask_all(queries: Iterable[Query], options: ProofOptions) -> Generator[tuple[Query, Answer]]:
    """Solve queries in parallel, and yield each with its answer in the original order.

    Only a few queries are started ahead; closing the generator cancels them. The caller may create
    Z3 terms meanwhile, because the other threads have their queries as text.
    """
    if options.threads <= 1:
        yield from ((query, ask(query, options)) for query in queries)
        return
    dropped = Event()
    cancellable = evolve(options, deadline=options.deadline.interrupted_by(dropped.is_set))
    ahead: deque[tuple[Query, Answer | Future[Answer]]] = deque()

    def oldest() -> tuple[Query, Answer]:
        query, answer = ahead.popleft()
        return query, answer if isinstance(answer, Answer) else answer.result()

    with ThreadPoolExecutor(options.threads) as pool:
        try:
            for query in queries:
                if first := _first_answer(query, options):
                    ahead.append((query, first))
                elif not (strategies := _strategies(query, options)):
                    ahead.append((query, _HardQuery(query, options).answer(())))
                else:
                    hard = _HardQuery(query, cancellable)
                    hard.write_script()  # only this thread may use Z3's main context
                    answer = borrowing_a_process()(hard.answer)
                    ahead.append((query, pool.submit(answer, strategies)))
                # How far this runs ahead must not depend on when a thread finishes: the shared
                # solver would have seen other queries by the time that the caller stops.
                while ahead and (
                    isinstance(ahead[0][1], Answer) or len(ahead) > 4 * options.threads
                ):
                    yield oldest()
            while ahead:
                yield oldest()
        finally:
            dropped.set()
