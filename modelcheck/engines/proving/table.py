"""Chooses the order and the work for the queries of one proof step, and explains the open ones.

Only `Obligations` (`obligations.py`) can record that a query is proved.

There is a query for each conjunct of a goal or lemma, in the initial states and for each
action. One that is not proved is *open*. An open query may also be:

    refuted  the solver has a counterexample for any size, which may be spurious
    broken   a finite instance has a counterexample to induction, which may be unreachable
    false    a run from an initial state violates its conjunct

The solver proves a true query quickly or not at all, and seldom shows that one is false. A small
instance shows that at once. So the work is done in rounds, and the table is reported as soon
as the third has shown that the proof fails. All proof steps get a round before any gets the
next, except that one `by inference` or `by rank` begins only after all rounds of those above it.

1. `SolverEffort.LEAST`: every query goes to the shared solver, whole and then split once. It also
   gets the strategy that has proved it in an earlier run.
2. `SolverEffort.LITTLE`: the open ones are asked with little work.
3. `SolverEffort.MORE`: they get counterexamples from small instances, a little more work, attempts
   with only the hypotheses that typical instances need, or are split as far as needed.
4. `SolverEffort.REST`: what has no answer gets the same from further instances, and the solver's
   other strategies.
5. `SolverEffort.ALL`: the rest gets the largest instances, and the time of `--query-seconds`.

Every limit here counts work, not time. The shared solver gets its queries in one order, however
many threads make the other attempts, because its answers depend on what it was asked before.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Mapping
from contextlib import closing
from itertools import groupby
from math import inf

from attrs import Factory, evolve, field

from modelcheck.core.model.proof import ProofStep
from modelcheck.core.results.proof import (
    Counterexample,
    OpenPart,
    ProofVerdict,
    QueryResult,
    StepResult,
)
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.core.results.query_subject import BaseCase, InductiveStep, Subject
from modelcheck.engines.proving.hints import StrategyHints
from modelcheck.engines.proving.obligations import Obligations
from modelcheck.engines.proving.query_filter import QueryFilter
from modelcheck.engines.proving.relevance import variables_that_matter
from modelcheck.engines.proving.solver_trace import Disagreement, replayed
from modelcheck.engines.proving.violations import Violations
from modelcheck.engines.solver.counterexample import (
    BRIEF_WORK,
    FULL_WORK,
    Example,
    Examples,
    solvers_sizes,
)
from modelcheck.engines.solver.engine import open_result
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.needed_conjuncts import NeededConjuncts
from modelcheck.engines.solver.no_answer import Unsolved
from modelcheck.engines.solver.open_part import open_part
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.steps import SLOTS
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define

_QUICK_TEST_WORK = BRIEF_WORK // 15
"""The work for small instances before the solver gets more: all of them only in a small model."""

_SHORTCUT_WORK = 300_000
"""Z3's work for an early attempt to derive a conjunct of a `lemma` from earlier proof steps."""


@define(eq=False)
class Table:
    """The queries of one proof step, with what is known about each at any time.

    The rounds raise OutOfTime at the deadline, and pass on what `Violations` raises.

    proof_step   the proof step as it is written. That of the induction lacks the known lemmas
    broken       the open queries that have a counterexample to induction
    """

    task: Task
    proof_step: ProofStep
    obligations: Obligations
    violations: Violations
    hints: StrategyHints
    broken: dict[Query, tuple[Example, Counterexample]] = Factory(dict)
    _answers: dict[Query, Answer] = field(factory=dict, init=False)
    _asking: Subject | None = field(default=BaseCase(), init=False)
    """The subject of the latest query of the first round; None once all have been asked."""
    _unsupported: str | None = field(default=None, init=False)
    _tried: set[tuple[str, SolverEffort]] = field(factory=set, init=False)
    _searched: set[Query] = field(factory=set, init=False)
    """The open queries for which the search of the small instances has found nothing."""
    _fully_tried: set[Query] = field(factory=set, init=False)
    """The queries on which the solver has tried all its usual strategies."""
    _listed: Examples = field(init=False)
    """Finds counterexamples quickly, by giving large sets only a few elements."""
    _exact: Examples = field(init=False)
    _needed: NeededConjuncts = field(init=False)
    _few_have_helped: bool = field(default=False, init=False)
    """Whether the last query that the round `MORE` has proved had hypotheses left out."""
    _open_parts: dict[Query, OpenPart | None] = field(factory=dict, init=False)
    _rounds: set[SolverEffort] = field(factory=set, init=False)

    def __attrs_post_init__(self) -> None:
        self._listed = Examples(self.obligations.induction, self.task.instances, SLOTS)
        self._exact = Examples(self.obligations.induction, self.task.instances)
        self._needed = NeededConjuncts(self._listed)

    @property
    def open_queries(self) -> dict[Query, Answer]:
        """The queries that were asked and are not proved, with the solver's last answer."""
        answers = () if self._unsupported is not None else self._answers.items()
        return {query: answer for query, answer in answers if self.obligations.is_pending(query)}

    @property
    def fails(self) -> bool:
        """True if the proof step is known not to go through, however much time the solver gets."""
        return bool(self.broken) or any(map(self._is_false, self.open_queries))

    def result(self) -> StepResult:
        """Return what is known so far about a proof step that is not proved."""
        if self._unsupported is not None:
            return StepResult(self.proof_step, ProofVerdict.UNKNOWN, (), reason=self._unsupported)
        steps = [met for query, (_, met) in self.broken.items() if not self._is_false(query)]
        verdict = ProofVerdict.NOT_INDUCTIVE if steps else ProofVerdict.UNKNOWN
        rest = (self._open_result(query, answer) for query, answer in self.open_queries.items())
        met = tuple(evolve(step, reach=self.violations.reach(step)) for step in steps)
        queries = (*self.obligations.proved, *rest)
        return StepResult(self.proof_step, verdict, queries, met, self._unasked())

    def _open_result(self, query: Query, answer: Answer) -> QueryResult:
        # Until a query has had its turn in the round `REST`, the solver's reason would sound more
        # final than it is. After Ctrl-C, it would blame a limit on work that was never reached.
        options = self.task.options
        is_final = answer.reason is None or isinstance(answer.reason, Cutoff)
        if query not in self._fully_tried and not is_final:
            why = options.cutoff if options.deadline.has_expired else Unsolved.SHORT_TRY
            answer = evolve(answer, reason=why)
        result = open_result(
            query, answer, is_refuted=query in self.broken or self._is_false(query)
        )
        if result.answer == "unknown" and (obstacle := self._obstacle(query)) is not None:
            reason = answer.reason or "the solver has a counterexample"
            return evolve(
                result, reason=f"{reason}; no small instance could be encoded: {obstacle}"
            )
        return evolve(
            result,
            was_searched=query in self._searched,
            part=self._open_parts.get(query) if result.answer == "unknown" else None,
            needs=self._needed.conjuncts(query),
            inductive_at=self._inductive_at(query) if result.answer == "unknown" else (),
        )

    def _inductive_at(self, query: Query) -> tuple[tuple[tuple[str, str], ...], ...]:
        """Return the instances in which a query is proved, without those that another exceeds."""
        proof = self.task.proof
        every = [s for of in (self._listed, self._exact) for s in of.inductive_at.get(query, ())]

        def exceeds(one: Mapping[str, int], other: Mapping[str, int]) -> bool:
            is_alike = all(one[name] == other[name] for name in proof.truths)
            return is_alike and one != other and all(one[name] >= other[name] for name in one)

        largest = (sizes for sizes in every if not any(exceeds(other, sizes) for other in every))
        return tuple(dict.fromkeys(map(proof.shown, largest)))

    def _obstacle(self, query: Query) -> str | None:
        """Return why no finite instance could be searched for a counterexample, if none could."""
        if query in self._listed.examined or query in self._exact.examined:
            return None
        return self._listed.unsupported.get(query) or self._exact.unsupported.get(query)

    def _unasked(self) -> tuple[str, ...]:
        """Name the actions, and the base case, that the first round has not finished."""
        names = [action.name for action in self.task.proof.model.actions]
        if isinstance(self._asking, InductiveStep):
            return tuple(names[names.index(self._asking.action) :])
        return () if self._asking is None else (str(BaseCase()), *names)

    # --- the rounds ---

    def fill(self, selected: QueryFilter) -> None:
        """Give every selected query the attempts that take a fraction of a second."""
        if not selected.is_partial and self.obligations.recall():
            self._asking = None
            return
        wanted = (q for q in self.obligations.queries() if selected.has_query(self.proof_step, q))
        try:
            self._try_consequences()
            for query in wanted:
                self._ask_cheaply(query)
        except Unsupported as unsupported:
            self._unsupported = unsupported.reason  # later rounds would meet the same construct
        else:
            self.task.options.check_time()
            self._asking = None

    def _ask_cheaply(self, query: Query) -> None:
        if self._is_proved_with(query, SolverEffort.LEAST):
            return
        if self.hints.strategy_for(query) is not None:
            one_attempt = evolve(self._options_for(SolverEffort.LITTLE), work=1, threads=1)
            if not list(self._unproved([query], one_attempt)):
                return
        self._is_proved_by_parts(query, SolverEffort.LEAST)

    def _ask_with_little_work(self) -> None:
        goals = {goal.name for goal in self.proof_step.goals}
        for is_goal, queries in groupby(self._unanswered(), lambda query: query.name in goals):
            if is_goal:
                for query in queries:
                    self._ask_about_goal(query)
            else:
                list(self._unproved(queries, self._options_for(SolverEffort.LITTLE)))

    def _ask_about_goal(self, query: Query) -> None:
        """Ask a hard query. Also try to derive its goal, which spares the other queries."""
        options = self._options_for(SolverEffort.LITTLE)
        if any(i.lemma and i.name == query.name for i in self.obligations.induction.invariants):
            options = evolve(options, work=_SHORTCUT_WORK)  # lemmas seldom follow from earlier ones
        self._derive_from_known(query.name, {query.conjunct}, options)
        if query in self.open_queries and not self._is_proved_with(query, SolverEffort.LITTLE):
            self._derive(query.name, SolverEffort.LITTLE)

    def go_on(self, effort: SolverEffort, proof_fails: bool = False) -> None:
        """Do the round that has this effort, unless it is done.

        proof_fails  whether another proof step is known to fail
        """
        if effort not in self._rounds:
            self._rounds.add(effort)
            if effort is SolverEffort.LITTLE:
                self._ask_with_little_work()
            elif effort is SolverEffort.MORE:
                self._examine(proof_fails)
            elif effort is SolverEffort.REST:
                self._retry()
            else:
                self._finish()

    def _examine(self, proof_fails: bool) -> None:
        """Decide the open queries as far as that takes little more work.

        The solver needs seconds to give up on a false query, and the instances of a large model
        need seconds to find nothing wrong with a true one. So the solver's turn comes after the
        cheapest instances; or before them, once more work has proved another query.
        """
        has_helped = False
        for query in self._undecided():
            is_hopeful = not (proof_fails or self.fails or self._is_refuted(query))
            if is_hopeful and not has_helped and self._find_small_example(query, _QUICK_TEST_WORK):
                continue
            if is_hopeful and self._is_proved_with_more(query):
                has_helped = True
            elif self._find_small_example(query, inf):
                continue
            elif self._is_refuted(query):
                self._find_example(query, BRIEF_WORK)
            else:
                self.task.options.check_time()  # the deadline may have ended that search
                self._searched.add(query)
                if is_hopeful and not self._is_proved_by_parts(query, SolverEffort.BOUNDED):
                    self._derive(query.name, SolverEffort.LITTLE)

    def _retry(self) -> None:
        """Try larger instances and the remaining strategies on the queries without an answer."""
        for query in self._undecided():
            if self._is_refuted(query):
                self._find_example(query, inf)
            elif not self._is_proved_with_needed_conjuncts(query):
                self._find_example(query, BRIEF_WORK)
        for query in self._unproved(self._unanswered(), self._options_for(SolverEffort.REST)):
            self.violations.search_briefly()  # this is how the solver answers for a false goal
            self._derive(query.name, SolverEffort.REST)
        for query in self._unanswered():
            self._is_proved_by_parts(query, SolverEffort.USUAL)

    def _finish(self) -> None:
        """Give the queries without an answer all strategies, and more instances."""
        for query in self._unproved(self._unanswered(), self._options_for(SolverEffort.ALL)):
            if self._find_example(query, FULL_WORK):
                return
            self._derive(query.name, SolverEffort.ALL)

    def _try_consequences(self) -> None:
        """Try briefly to derive each conjunct from earlier proof steps, which saves its induction.

        That seldom succeeds. So only the shared solver is asked, an invariant is given up at its
        first conjunct that does not follow, and a failure is not repeated after those proof steps
        are edited.
        """
        memory = self.task.options.memory or Memory()
        premises = tuple(invariant.name for invariant in self.obligations.induction.known)
        options = evolve(self._options_for(SolverEffort.LEAST), threads=1)
        for invariant in self.obligations.induction.invariants:
            for query in self.obligations.consequences(invariant.name):
                # The last assertion says that the conjunct fails, so it identifies the formula.
                attempt = premises, memory.addresses(query.assertions[-1:])
                if attempt in memory.done:
                    break
                ((_, answer),) = self.obligations.ask([query], options)
                if answer.status != "unsat":
                    if not options.deadline.is_over():
                        memory.done.add(attempt)
                    break

    # --- the solver ---

    def _unproved(self, queries: Iterable[Query], options: ProofOptions) -> Iterator[Query]:
        """Ask the queries, record the answers, and yield the queries that are still open."""
        with closing(self.obligations.ask(queries, options)) as answers:
            for query, answer in answers:
                if self._asking is not None:
                    self._asking = query.about
                self.hints.record(query, answer)
                if answer.status != "unsat":
                    self._answers[query] = answer
                    if options.effort in (SolverEffort.REST, SolverEffort.ALL):
                        self._fully_tried.add(query)
                self.task.options.check_time()
                proved = f"{len(self.obligations.proved)} queries proved"
                self.task.on_progress(f"{proved}, {len(self.open_queries)} open, at {query.about}")
                if answer.status != "unsat":
                    yield query

    def _is_proved_with_more(self, query: Query) -> bool:
        """Try more work, and fewer hypotheses; first whichever has proved the last query."""
        if self._few_have_helped and self._is_proved_with_few_hypotheses(query):
            return True
        if query not in self._needed.refuted and self._is_proved_with(query, SolverEffort.MORE):
            self._few_have_helped = False
            return True
        if self._few_have_helped:
            return False
        self._few_have_helped = self._is_proved_with_few_hypotheses(query)
        return self._few_have_helped

    def _is_proved_by_parts(self, query: Query, effort: SolverEffort) -> bool:
        """Split the goal of a query. If a part gets no answer, keep its name for the report."""
        if effort is not SolverEffort.LEAST:
            self.task.on_progress(f"trying {query.name} part by part ({query.about})")
        answer = self.obligations.ask_by_parts(query, self._options_for(effort))
        self._open_parts[query] = None
        if answer.open_case is not None:
            self._open_parts[query] = open_part(self.obligations.induction, query, answer.open_case)
        return answer.status == "unsat"

    def _is_proved_with_few_hypotheses(self, query: Query) -> bool:
        """Ask a query with several guesses at the hypotheses that it needs, the cheapest first."""
        options = evolve(self.task.options, effort=SolverEffort.FEW)
        guess = self._needed.free_guess(query)
        one_attempt = evolve(options, work=1)
        if guess is not None and self._is_proved_without(query, guess, one_attempt):
            return True
        guesses = self._needed.guesses(query, self.task.options)
        return any(self._is_proved_without(query, guess, options) for guess in guesses)

    def _is_proved_with_needed_conjuncts(self, query: Query) -> bool:
        """Ask a query with only the hypotheses that finite instances of many sizes need."""
        guess = self._needed.best_guess(query, self.task.options)
        return guess is not None and any(
            self._is_proved_without(query, guess, evolve(self.task.options, effort=effort))
            for effort in (SolverEffort.FEW, SolverEffort.BOUNDED)
        )

    def _is_proved_without(self, query: Query, left_out: set[int], options: ProofOptions) -> bool:
        options.check_time()
        self.task.on_progress(f"trying {query.name} with fewer hypotheses ({query.about})")
        self.obligations.ask_without(query, left_out, options)
        return not self.obligations.is_pending(query)

    def _is_proved_with(self, query: Query, effort: SolverEffort) -> bool:
        return not list(self._unproved([query], evolve(self._options_for(effort), threads=1)))

    def _options_for(self, effort: SolverEffort) -> ProofOptions:
        # The preferences stay fixed while threads work on a batch, so `-j` changes no attempt.
        options = evolve(self.task.options, effort=effort, preferred=self.hints.preferred())
        return evolve(options, hints=self.hints)

    def _derive(self, name: str, effort: SolverEffort) -> None:
        """Try to derive the undecided conjuncts of an invariant from other invariants."""
        own = [query for query in self.open_queries if query.name == name]
        if (name, effort) in self._tried or any(q in self.broken or self._is_false(q) for q in own):
            return
        self._tried.add((name, effort))
        options = self._options_for(effort)
        if effort is SolverEffort.REST:
            # The first strategies may not have been tried on these queries.
            options = evolve(options, effort=SolverEffort.USUAL)
        self._derive_from_known(name, {query.conjunct for query in own}, options)
        if any(query in self.open_queries for query in own):
            for query, answer in self.obligations.derive(name, options):
                self.hints.record(query, answer)

    def _derive_from_known(self, name: str, conjuncts: set[int], options: ProofOptions) -> None:
        """Try to derive these conjuncts of an invariant from earlier proof steps."""
        queries = (q for q in self.obligations.consequences(name) if q.conjunct in conjuncts)
        for query, answer in self.obligations.ask(queries, options):
            if answer.status == "unsat":
                self.hints.record(query, answer)

    # --- counterexamples ---

    def _find_small_example(self, query: Query, work: float) -> bool:
        """Look quickly for a counterexample in the smallest instances; true if there is one."""
        self.task.on_progress(f"looking for a counterexample to {query.name} ({query.about})")
        return self._record_listed(query, self._listed.small(query, self.task.options, work))

    def _find_example(self, query: Query, work: float) -> bool:
        """Look for a counterexample in any instance that can be begun within the work."""
        self.task.on_progress(f"looking for a counterexample to {query.name} ({query.about})")
        if self._record(query, self._exact.find(query, self.task.options, work)):
            return True
        # A set of large records has no exact encoding at any size, or one that takes too long.
        if query in self._exact.unsupported or self._is_refuted(query):
            return self._record_listed(query, self._listed.find(query, self.task.options, work))
        return False

    def _record_listed(self, query: Query, example: Example | None) -> bool:
        """Do as `_record` for an example with listed sets, which may be spurious."""
        try:
            return self._record(query, example)
        except Disagreement:  # a listed set may be too short for a value that a conjunct computes
            return False

    def _record(self, query: Query, example: Example | None) -> bool:
        """Confirm and keep a counterexample; false if there is none. Raises Disagreement."""
        if example is None:
            return False
        confirmed = replayed(self.task.proof, example)
        # An example that begins in an initial state is a real run, so its conjunct is false.
        if confirmed.initial:
            self.violations.add([confirmed])
        else:
            self.broken[query] = (
                example,
                evolve(confirmed, variables=variables_that_matter(confirmed)),
            )
        self.violations.search_briefly(example)
        return True

    def suspected_sizes(self) -> dict[str, int] | None:
        """Return the sizes of a counterexample of the solver that no instance has confirmed."""
        query = next(filter(self._is_refuted, self._undecided()), None)
        return None if query is None else solvers_sizes(self.task.proof, query, self.task.options)

    def _is_refuted(self, query: Query) -> bool:
        """Return true if the solver has a counterexample for any size, which may be spurious."""
        return self.open_queries[query].status == "sat"

    def _is_false(self, query: Query) -> bool:
        return (query.name, query.conjunct) in self.violations.found

    def _undecided(self) -> Iterator[Query]:
        """Yield the open queries that have no counterexample by the time that it is their turn."""
        for query in list(self.open_queries):
            self.task.options.check_time()
            if query in self.open_queries and not (query in self.broken or self._is_false(query)):
                yield query

    def _unanswered(self) -> Iterator[Query]:
        return (query for query in self._undecided() if not self._is_refuted(query))
