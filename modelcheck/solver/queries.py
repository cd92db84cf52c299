"""Runs solver queries in parallel, each with a time limit.

With a `Memory`, a query first goes to a solver that it shares with the other queries about the same
action. That reads the hypotheses and the step only once, and proves most queries in milliseconds.

Every further attempt runs in a Z3 context of its own, so that the solver's state carries nothing
over. An undecided query is retried with other strategies and seeds, because a fresh start often
helps more than more time.

Besides the model, a query has *facts*: quantified axioms about the sizes, majorities and sums of
sets of any size. Too many of them swamp the solver. So they carry labels such as `COSTLY` or `CUT`,
and each strategy leaves some out. "unsat" is then still a proof, but "sat" may be spurious.
"""

from __future__ import annotations

import time
from collections import deque
from collections.abc import Callable, Generator, Iterable, Mapping, Sequence
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import AbstractContextManager
from enum import Enum
from math import ceil
from pathlib import Path
from threading import Event
from typing import Any, Literal, NamedTuple

import z3
from attrs import evolve, field

from modelcheck.lazy_attrs import define, frozen
from modelcheck.model.deadline import Deadline
from modelcheck.model.stopping import OutOfTime, stopping_when
from modelcheck.recursion import (
    deep_recursion,
)
from modelcheck.results.query_subject import Consequence, Subject
from modelcheck.solver import interruptible
from modelcheck.solver.formulas.algebra import Expr, term_of
from modelcheck.solver.formulas.finite_sets import CHANGE, COSTLY, CUT, HALF, SIZE
from modelcheck.solver.formulas.sums import PROLIFIC
from modelcheck.solver.memory import Memory
from modelcheck.solver.order import ordered

TIME_UP = "the time limit was reached"


def _shared(context: z3.Context) -> z3.Context:
    """Let any thread release the context's terms, since Python frees objects in any thread."""
    z3.Z3_enable_concurrent_dec_ref(context.ref())
    return context


_shared(z3.main_ctx())

_OF_MODELS = _shared(z3.Context())
"""The context in which models are read. A copy passes on the counter by which Z3 names its own
constants, so a model in the main context would change the solver's work on all later queries."""


class SolverEffort(Enum):
    """Which of the solver's strategies `ask` tries, by the names of their groups."""

    LITTLE = ("quick",)
    """Together they take under a second when they fail, or a few seconds if the query has a
    filtered sequence."""
    BOUNDED = "quick", "short"
    """Together they take a few seconds when they fail."""
    MORE = "short", "long"
    REST = "short", "long", "last"
    ALL = "quick", "short", "long", "last"


@frozen
class ProofOptions:
    """The options of the prover: time limits, threads, random seed and optional stages.

    seconds      the time limit of each query; None for no limit
    threads      the number of queries that run at a time
    certificate  a directory for the queries, as SMT-LIB 2 files
    deadline     the time limit of all the work
    suggest      whether to explain a failure: to search for a false goal in the instances of the
                 checks and in larger ones, and to look for a lemma. Tests of the encoding switch
                 this off, so that a search cannot answer in place of the solver
    pdr_seconds  the time limit for finding the lemmas of one line `by pdr`
    self_check   whether a proof that goes through is compared with searches of small instances;
                 only tests of the encoding switch this off
    memory       the formulas and answers so far; by default each proof starts with an empty one
    effort       the strategies that a query gets; the prover sets this for each of its rounds
    """

    seconds: float | None = 20.0
    threads: int = 1
    seed: int = 0
    certificate: Path | None = None
    deadline: Deadline = field(factory=Deadline, eq=False)
    suggest: bool = True
    pdr_seconds: float = 120.0
    self_check: bool = True
    memory: Memory | None = field(default=None, eq=False)
    effort: SolverEffort = SolverEffort.ALL

    def within(self, seconds: float | None) -> ProofOptions:
        """Return a copy whose overall deadline is at most `seconds` from now."""
        return evolve(self, deadline=self.deadline.within(seconds))

    def with_time_limit(self, seconds: float | None) -> ProofOptions:
        """Return a copy for a proof that starts now and may take `seconds`; None is no limit.

        The limit also replaces `pdr_seconds`, so that a user who allows more time gets it.
        """
        return self if seconds is None else evolve(self.within(seconds), pdr_seconds=seconds)

    def each_within(self, seconds: float) -> ProofOptions:
        """Return a copy whose time limit per query is at most `seconds`."""
        return evolve(self, seconds=seconds if self.seconds is None else min(self.seconds, seconds))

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


def set_timeout(solver: Any, seconds: float | None) -> None:
    """Set the timeout of a Z3 solver in seconds. None leaves the solver as it is."""
    if seconds is not None:
        solver.set("timeout", max(1, ceil(min(1000 * seconds, (1 << 32) - 1))))


@frozen(eq=False)
class Query:
    """A satisfiability query: Z3 assertions, which are unsatisfiable if the goal holds.

    about, name, line  the subject, the property and its line, as in `results/proof.py`
    """

    about: Subject
    name: str
    line: int
    assertions: tuple[Any, ...]

    def text(self) -> str:
        """Return the query as SMT-LIB 2 text."""
        solver = z3.Solver()
        solver.add(*self.assertions)
        text: str = solver.to_smt2()
        return text


@frozen(eq=False)
class _Copy(Query):
    """A query in a Z3 context of its own, for another thread. It has had its `_first_answer`."""

    original: Query


@frozen
class Answer:
    """The solver's answer to a query, with the time that it took.

    status  "unsat" if the assertions contradict one another
    reason  the explanation of an "unknown"
    """

    status: Literal["unsat", "sat", "unknown"]
    seconds: float
    reason: str | None = None


def build_query(about: Subject, name: str, line: int, assertions: Sequence[Expr]) -> Query:
    """Build a `Query` from assertions, converting Python Booleans to Z3 formulas."""
    return Query(about, name, line, tuple(map(term_of, assertions)))


class _Strategy(NamedTuple):
    """A solver configuration for one attempt at a query.

    share    the fraction of the query's time limit that the attempt gets
    order    whether quantified numbers are rewritten to ordered sorts (see `solver/order.py`)
    costly   whether the costly facts about sizes are among the assertions
    bare     whether all background facts, such as those about sizes and sums, are left out. With
             them, Z3 finds no candidate model, and so misses a witness that no pattern matches
    counting whether the facts about sizes and sums that differ in one element replace the prolific
             ones, since both together have too many instances. Such an attempt is skipped if the
             query has no such facts, and only its answer "unsat" counts
    lean     like `counting`, but for any query, and without the facts about the size of a majority.
             With a filtered sequence, it has the same facts as `filters`
    filters  whether the attempt is for a query with a filtered sequence, whose length is a size.
             The facts about sizes name too many of its positions, and are left out. Other queries
             skip the attempt, and only its answer "unsat" counts
    cuts     with `filters`, whether it has the fact about filters that keep a prefix or a suffix
    at_most  an absolute time limit in seconds
    simple   whether Z3's preprocessing tactics are skipped. One of them, `ctx-simplify`, can use
             up the whole `rlimit` on the guard of a large action before the search begins. The
             assertions are the same, so both "unsat" and "sat" mean what they do otherwise
    long     whether the attempt takes a second or two when it fails. It is not spent on a
             `Consequence`, which is only a shortcut and often false
    """

    share: float
    options: dict[str, Any]
    order: bool = False
    costly: bool = False
    bare: bool = False
    counting: bool = False
    lean: bool = False
    filters: bool = False
    cuts: bool = False
    at_most: float | None = None
    simple: bool = False
    long: bool = False

    def seconds(self, options: ProofOptions) -> float | None:
        """Return the time limit of an attempt, apart from the deadline; None for no limit."""
        share = None if options.seconds is None else self.share * options.seconds
        return min((each for each in (share, self.at_most) if each is not None), default=None)


_MATCHING = {"auto_config": False, "mbqi": False}
"""Z3 options that instantiate quantifiers by E-matching only, not from candidate models."""


def _shallow(first: float, last: float, **more: Any) -> dict[str, Any]:
    """Return Z3 options that limit the depth of eager and of lazy quantifier instantiation."""
    return {**_MATCHING, "qi.eager_threshold": first, "qi.lazy_threshold": last, **more}


_DEPTHS = (
    _shallow(3.0, 8.0),
    # In `forall a: forall b: P(a, b)`, no term mentions only `a`. Z3 may then choose an arithmetic
    # pattern for the outer quantifier, which never matches. This option merges the two.
    _shallow(4.0, 8.0, pull_nested_quantifiers=True),
    _shallow(3.0, 8.0, relevancy=0),
    _shallow(5.0, 20.0),
    _shallow(4.0, 8.0, mbqi=True),
)


def _for_filters(work: int, **more: Any) -> tuple[_Strategy, _Strategy]:
    """Return the attempts for a query with a filtered sequence: without its positions, and with."""
    plain = _Strategy(1.0, {**_MATCHING, "rlimit": work, **more}, filters=True, simple=True)
    # With this `case_split`, Z3 follows the structure of the formulas, and finds the cut sooner.
    return plain, plain._replace(options={**plain.options, "case_split": 3}, cuts=True)


_FEW_MODELS = {"mbqi": True, "mbqi.max_iterations": 3}
"""Z3 options that try a few candidate models once E-matching has found all that it can."""

_SHARED = _Strategy(0.1, _shallow(5.0, 20.0, **_FEW_MODELS, rlimit=200_000), lean=True)
"""The strategy of the solver that the queries about one action share."""

# Strategies that answer quickly or never are bounded by Z3's deterministic work limit, `rlimit`.
_QUICK = (
    _Strategy(0.1, {"rlimit": 100_000}),
    # The hardest query of `consensus/zab` needs about half of this, and gets more further down.
    *_for_filters(3_000_000),
    _Strategy(0.2, _shallow(5.0, 20.0, rlimit=200_000), simple=True),
    _Strategy(0.2, {**_MATCHING, **_FEW_MODELS, "rlimit": 600_000}, counting=True),
    # Z3 eliminates `x` from `forall x: f(x) and x == t implies ...`. If `t` has an if-then-else, as
    # a local of a process does, `f(t)` is no pattern. This option moves the condition out of it.
    _Strategy(0.2, _shallow(5.0, 20.0, rlimit=600_000) | {"q.lift_ite": 1}, simple=True),
    _Strategy(0.2, _shallow(3.0, 8.0, rlimit=500_000), simple=True),
    *(_Strategy(0.1, {**each, "rlimit": 100_000}) for each in _DEPTHS),
    _Strategy(0.1, {**_MATCHING, "rlimit": 100_000}, costly=True),
    _Strategy(0.1, {"rlimit": 300_000}, bare=True),
)
_SHORT = (
    _Strategy(0.2, {}, order=True, at_most=0.3),
    *(_Strategy(0.2, {**each, "rlimit": 600_000}) for each in (*_DEPTHS, _shallow(7.0, 20.0))),
)
_LONG = (
    # The hardest queries of `consensus/raft` need about half of one of these two limits. The work
    # varies with the seed and with every change of the model: keep a wide margin.
    _Strategy(1.0, {"rlimit": 4_000_000}, long=True),
    _Strategy(1.0, _shallow(3.0, 8.0, rlimit=5_000_000), long=True),
)
_LAST = (
    # With about one seed in twenty, the hardest query of `consensus/raft` exceeds both limits
    # above. This attempt has another seed and no limit on work, so `--query-seconds` helps.
    _Strategy(0.1, _shallow(3.0, 8.0, random_seed=43), long=True),
    _Strategy(0.2, {}, order=True),
    _Strategy(1.0, _shallow(5.0, 20.0, rlimit=2_500_000), long=True),
    *(each._replace(long=True) for each in _for_filters(12_000_000)),
    # With an unlucky seed, more work does not help that query of Zab, but another seed does.
    *(each._replace(long=True) for each in _for_filters(3_000_000, random_seed=43)),
    _Strategy(0.05, _shallow(2.0, 2.0, mbqi=True)),
    _Strategy(0.15, {"random_seed": 17}, costly=True),
    _Strategy(0.15, {"random_seed": 17}, order=True, costly=True),
    _Strategy(0.15, {**_MATCHING, "random_seed": 5, "phase_selection": 0}),
    _Strategy(0.2, {"random_seed": 101, "phase_selection": 5}, costly=True),
)
_STRATEGIES = {"quick": _QUICK, "short": _SHORT, "long": _LONG, "last": _LAST}


class Incremental:
    """An incremental Z3 solver in a context of its own, which makes its results reproducible.

    Z3's choice of model and of unsat core depends on the history of the context. A private context
    makes them independent of the other terms that this process has created.
    """

    def __init__(
        self, options: ProofOptions, z3_options: Mapping[str, Any] = {}, *, simple: bool = False
    ) -> None:
        self._context = _shared(z3.Context())
        make = z3.SimpleSolver if simple else z3.Solver
        self._solver = make(ctx=self._context)
        self.configure({"random_seed": options.seed, **z3_options})
        self._copies: dict[int, Any] = {}
        self._originals: dict[int, Any] = {}
        """Assumptions by the address of their copies, and the other way round in `_copies`."""
        self._options = options
        self._timeout: float | None = None

    def configure(self, z3_options: Mapping[str, Any]) -> None:
        """Set options of Z3, by their names."""
        for name, value in z3_options.items():
            self._solver.set(name, value)

    def limit(self, seconds: float | None, deadline: Deadline) -> None:
        """Set the time limit in seconds for each later `check`, and their common deadline."""
        self._options = evolve(self._options, seconds=seconds, deadline=deadline)

    def add(self, *assertions: Expr) -> None:
        """Add formulas to the solver's assertions."""
        self._solver.add(*(term_of(each).translate(self._context) for each in assertions))

    def push(self) -> None:
        """Open a scope whose assertions the next `pop` removes."""
        self._solver.push()

    def pop(self) -> None:
        """Remove the assertions added since the last `push`."""
        self._solver.pop()

    def check(self, *assumptions: Any) -> Any:
        """Check satisfiability under the assumptions; return z3.sat, z3.unsat or z3.unknown.

        Raises KeyboardInterrupt.
        """
        if self._options.deadline.has_expired:
            return z3.unknown
        seconds = self._options.deadline.remaining(self._options.seconds)
        if seconds != self._timeout:  # setting it costs more than an easy query
            set_timeout(self._solver, seconds)
            self._timeout = seconds
        for each in assumptions:
            if each.ast.value not in self._copies:
                copy = self._copies[each.ast.value] = each.translate(self._context)
                self._originals[copy.ast.value] = each
        copies = (self._copies[each.ast.value] for each in assumptions)
        return interruptible.check(self._solver, *copies, cancelled=self._options.deadline.is_over)

    def core(self) -> list[Any]:
        """Return the unsat core of the last `check`: assumptions that contradict the assertions."""
        return [self._originals[each.ast.value] for each in self._solver.unsat_core()]

    def model(self) -> z3.ModelRef:
        """Return the satisfying model that the last `check` found, for a `Decoder`."""
        return self._solver.model().translate(_OF_MODELS)


@define(eq=False)
class _CoreFinder:
    """A solver for several queries, which tells on which assertions each "unsat" rests.

    It reads each assertion once, as implied by a switch that only its own queries turn on.
    """

    strategy: _Strategy
    _ready: tuple[Incremental, dict[int, tuple[Any, Any]]] | None = None
    """The solver, and by the address of each assertion that it has read, its switch and itself."""

    def core(self, assertions: Sequence[Any], options: ProofOptions) -> list[int] | None:
        """Return the indices of contradictory assertions, with the last; None if none are found."""
        if self._ready is None:
            self._ready = Incremental(options, self.strategy.options, simple=True), {}
        # A limit can stop the solver anywhere, so it is used again only after "unsat".
        (solver, known) = self._ready
        self._ready = None
        *hypotheses, last = assertions
        for each in hypotheses:
            if each.ast.value not in known:
                switch = z3.Bool(f"hypothesis {len(known)}", each.ctx)
                known[each.ast.value] = switch, each
                solver.add(z3.Implies(switch, each))
        switches = [known[each.ast.value][0] for each in hypotheses]
        solver.limit(self.strategy.seconds(options), options.deadline)
        solver.push()
        solver.add(last)
        if solver.check(*switches) != z3.unsat:
            return None
        used = {each.ast.value for each in solver.core()}
        solver.pop()
        self._ready = solver, known
        return [*(i for i, each in enumerate(switches) if each.ast.value in used), len(switches)]


def ask(query: Query, options: ProofOptions, dropped: Event | None = None) -> Answer:
    """Solve a query, trying several solver strategies in turn.

    The answer is "unknown" when the time is up, or soon after `dropped` is set.
    """
    is_shortcut = isinstance(query.about, Consequence)
    allowed = (each for group in options.effort.value for each in _STRATEGIES[group])
    strategies = [each for each in allowed if not (each.long and is_shortcut)]
    return _ask(query, options, strategies, dropped)


def ask_briefly(query: Query, options: ProofOptions) -> Answer:
    """Try to solve a query in one short attempt, bounded by Z3's resource limit."""
    return _ask(query, options, _STRATEGIES["quick"][:1], None)


def ask_cheaply(query: Query, options: ProofOptions) -> Answer:
    """Try to solve a query in two short attempts, and in a third if it counts elements."""
    return _ask(query, options, [e for e in _STRATEGIES["quick"] if not e.filters][:3], None)


def _first_answer(query: Query, options: ProofOptions) -> Answer | None:
    """Prove a query from memory, or with the solver for its subject; None if neither can."""
    memory = options.memory
    started = time.monotonic()
    if memory is None or options.deadline.has_expired:
        return None
    addresses = memory.addresses(query.assertions)
    # No query is needed if these assertions include the unsat core of an earlier one.
    if not memory.refutes(addresses):
        key = addresses, options.seed
        # `done` has the queries at which the shared solver has failed before.
        if key in memory.done or (chosen := _assertions_for(_SHARED, _kinds(query))) is None:
            return None
        solver = memory.latest("solver", (query.about, options.seed), lambda: _CoreFinder(_SHARED))
        core = solver.core([query.assertions[i] for i in chosen], options)
        if core is None:
            if not options.deadline.is_over():
                memory.done.add(key)
            return None
        memory.add_core([addresses[chosen[i]] for i in core])
    return Answer("unsat", time.monotonic() - started)


def _ask(
    query: Query, options: ProofOptions, strategies: Sequence[_Strategy], dropped: Event | None
) -> Answer:
    def is_over() -> bool:
        return options.deadline.is_over() or (dropped is not None and dropped.is_set())

    started = time.monotonic()
    if not isinstance(query, _Copy) and (answer := _first_answer(query, options)):
        return answer
    reason = "no solver strategy was tried"
    too_weak: list[_Strategy] = []
    labels = _kinds(query)
    memory = options.memory or Memory()
    addresses = memory.addresses((query.original if isinstance(query, _Copy) else query).assertions)
    for strategy in strategies:
        if is_over():
            reason = TIME_UP
            break
        # Skip a strategy that weakens the query at least as much as one that has found a model.
        if any(
            strategy.order >= each.order and strategy.costly <= each.costly for each in too_weak
        ):
            continue
        if (chosen := _assertions_for(strategy, labels)) is None:
            continue
        assertions = [query.assertions[i] for i in chosen]
        key = addresses, options.seed, repr(strategy)
        outcome = memory.attempts.get(key) or _attempt(strategy, assertions, options, is_over)
        if outcome.status == z3.unsat:
            core = None
            # If the memory outlives an edit, as with `--watch`, a second attempt finds the
            # assertions that were needed. The answer then survives edits of the others.
            if memory.is_kept and not strategy.order:
                core = _CoreFinder(strategy).core(assertions, options)
            memory.add_core([addresses[chosen[i]] for i in core or range(len(chosen))])
            return Answer("unsat", time.monotonic() - started)
        if outcome.is_repeatable:
            memory.attempts[key] = outcome
        if strategy.bare or strategy.counting or strategy.filters:
            continue  # any other answer is about a different query
        if outcome.status != z3.sat:
            reason = outcome.reason
            continue
        has_all = strategy.costly or COSTLY not in labels
        if has_all and not outcome.is_rewritten:
            return Answer("sat", time.monotonic() - started)
        # A model of a weakened query (ordered sorts, or facts left out) may be spurious.
        too_weak.append(strategy._replace(costly=has_all))
    return Answer("unknown", time.monotonic() - started, words(reason))


class _Outcome(NamedTuple):
    """The result of one attempt.

    is_rewritten   whether the assertions were rewritten to ordered sorts
    is_repeatable  whether it ended by itself, so that it would end in the same way again
    """

    status: Any
    reason: str
    is_rewritten: bool
    is_repeatable: bool


def _attempt(
    strategy: _Strategy,
    assertions: Sequence[Any],
    options: ProofOptions,
    is_over: Callable[[], bool],
) -> _Outcome:
    copies = _copied(assertions)
    rewritten = ordered(copies) if strategy.order else None
    solver = (z3.SimpleSolver if strategy.simple else z3.Solver)(ctx=copies[0].ctx)
    seconds = options.deadline.remaining(strategy.seconds(options))
    started = time.monotonic()
    set_timeout(solver, seconds)
    solver.set("random_seed", options.seed + strategy.options.get("random_seed", 0))
    for name, value in strategy.options.items():
        if name != "random_seed":
            solver.set(name, value)
    for each in rewritten or copies:
        z3.Z3_solver_assert(solver.ctx.ref(), solver.solver, each.ast)  # `add` is slow
    status = interruptible.check(solver, cancelled=is_over)
    is_late = seconds is not None and time.monotonic() - started >= 0.9 * seconds
    is_repeatable = not (is_late or is_over())
    reason = solver.reason_unknown()
    if is_repeatable and ("canceled" in reason or "resource limit" in reason):
        reason = "the solver has reached its limit on work"  # Z3 has both words for `rlimit`
    return _Outcome(status, reason, rewritten is not None, is_repeatable)


def _copied(assertions: Sequence[Any]) -> list[Any]:
    """Copy formulas into a new Z3 context. No other thread may work in theirs meanwhile."""
    vector = z3.AstVector(ctx=assertions[0].ctx)
    for each in assertions:
        vector.push(each)
    return list(vector.translate(_shared(z3.Context())))


def _assertions_for(strategy: _Strategy, labels: Sequence[str | None]) -> list[int] | None:
    """Return the indices of the assertions that an attempt gets; None to skip the attempt.

    Leaving out assertions is sound: if the others contradict each other, so do all.
    """
    left_out = {CHANGE} if strategy.costly else {CHANGE, COSTLY}
    if strategy.lean:
        left_out = {COSTLY, PROLIFIC, HALF}
    if strategy.counting:
        left_out = {COSTLY, PROLIFIC}
    if strategy.filters or (strategy.lean and CUT in labels):
        left_out = {CHANGE, COSTLY, PROLIFIC, SIZE}
    if not strategy.cuts:
        left_out.add(CUT)
    if strategy.bare:
        left_out = {each for each in labels if each is not None}
    if not left_out or (strategy.counting and CHANGE not in labels):
        return None
    if strategy.filters and CUT not in labels:
        return None
    return [i for i, each in enumerate(labels) if each not in left_out] or None


def _kinds(query: Query) -> list[str | None]:
    """List the name of each assertion that is an axiom of the encoding, and None for the others.

    Only the axioms have instantiation patterns.
    """
    return [
        each.qid() if isinstance(each, z3.QuantifierRef) and each.num_patterns() > 0 else None
        for each in query.assertions
    ]


def words(reason: str) -> str:
    """Translate Z3's reason for an "unknown" answer into a message for the user."""
    if "timeout" in reason or "canceled" in reason:
        return TIME_UP
    if "incomplete" in reason:
        return "the formula is outside the logic that the solver can decide"
    return reason


def ask_all(
    queries: Iterable[Query], options: ProofOptions
) -> Generator[tuple[Query, Answer], None, None]:
    """Solve queries in parallel, and yield each with its answer in the original order.

    Only a few queries are started ahead; closing the generator cancels them. The caller may create
    Z3 terms meanwhile, because the other threads work on copies.
    """
    if options.threads <= 1:
        yield from ((each, ask(each, options)) for each in queries)
        return
    dropped = Event()
    ahead: deque[tuple[Query, Future[Answer]]] = deque()
    with ThreadPoolExecutor(options.threads) as pool:
        try:
            for each in queries:
                future: Future[Answer] = Future()
                if first := _first_answer(each, options):
                    future.set_result(first)
                else:
                    copy = _Copy(
                        each.about, each.name, each.line, (*_copied(each.assertions),), each
                    )
                    future = pool.submit(deep_recursion()(ask), copy, options, dropped)
                ahead.append((each, future))
                while ahead and (ahead[0][1].done() or len(ahead) > 4 * options.threads):
                    query, answer = ahead.popleft()
                    yield query, answer.result()
            yield from ((query, answer.result()) for query, answer in ahead)
        finally:
            dropped.set()
