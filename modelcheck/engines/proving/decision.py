"""Decides which proof steps are proved: by which queries, under which assumptions, in which order.

`decide` in `modelcheck/proving/decide.py` lists the conditions for `proved`. This module enforces
the first four, which need only the proof and not its file, and finds the gaps of limits and sizes.

The other modules of this package choose what to try and with how much work, and explain failures.
They call this one, and never hand it an answer: it asks the solver itself.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from itertools import starmap

from attrs import Factory, evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import CheckModels, Goal, ProofStep
from modelcheck.core.model.rank import RankObligation
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.results.proof import (
    FixedLimits,
    ProofResult,
    ProofVerdict,
    QueryResult,
    StepResult,
)
from modelcheck.core.results.proof_stop import Cutoff, LateStage, Omission, ProofStop
from modelcheck.engines.proving.election import ElectionClaim, proved_queries
from modelcheck.engines.proving.fixed_limits import without_fixed_limits
from modelcheck.engines.proving.non_vacuity import live_instance
from modelcheck.engines.proving.obligations import Obligations
from modelcheck.engines.proving.self_check import self_check
from modelcheck.engines.solver import engine
from modelcheck.engines.solver.assumed_sizes import added_sizes, assumed_sizes
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.queries import ask, ask_by_cases, ask_cheaply
from modelcheck.engines.solver.rank.prover import Prover
from modelcheck.engines.solver.rank.unlimited import ReliesOnLimit, premises_without_limits
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define

_GRACE = 2.0
"""The seconds that a claim of inference gets even after the deadline."""


@define(eq=False)
class Decision:
    """What is proved so far. Its methods try the current proof step, and `advance` ends that.

    Call `find_live_instance`; try each written proof step and `advance`; `prove_initial_values`;
    try the last proof step; `conclude`. If a call is left out, the proof is not `proved`.

    number    that of the current proof step, from 0. The last one rules out runtime errors
    known     the declared invariants that it assumes
    inferred  the lemmas that inference has found. Finite instances lack them, so a proof step
              whose `obligations` get counterexamples does not assume them
    _relied_on  the obligations of the proof steps that later ones assume, whether or not proved
    _elections  for a proof step, the result for those of its goals that an election has proved
    _built_in  the proved lemmas of modules and limits; None until they have been tried
    """

    _task: Task
    number: int = 0
    known: tuple[Invariant, ...] = ()
    inferred: tuple[Invariant, ...] = ()
    _results: dict[int, StepResult] = Factory(dict)
    _obligations: dict[int, Obligations] = Factory(dict)
    _relied_on: dict[int, Obligations] = Factory(dict)
    _elections: dict[int, StepResult] = Factory(dict)
    _election_claims: list[ElectionClaim] = Factory(list)
    _fixed_limits: FixedLimits = FixedLimits()
    _built_in: list[StepResult] | None = None
    _unproved_modules: list[ProofStep] = Factory(list)
    _alive: dict[str, int] | None = None
    _sizes: tuple[SizeCondition, ...] = ()
    _added_sizes: tuple[SizeCondition, ...] = ()
    _initial_values: StepResult | None = None
    _has_begun_self_check: bool = False
    _is_concluded: bool = False

    @property
    def _steps(self) -> tuple[ProofStep, ...]:
        return (*self._task.proof.steps, self._task.proof.runtime_errors)

    @property
    def assumed(self) -> tuple[Invariant, ...]:
        """All invariants that the current proof step may assume."""
        return _with(self.known, self.inferred)

    @property
    def assumes_an_open_step(self) -> bool:
        """True if the current proof step can be no more than `conditional` at present."""
        return not all(obligations.is_proved for obligations in self._relied_on.values())

    def find_live_instance(self) -> None:
        """Look for an instance that shows that the claim is not vacuous."""
        self._alive = live_instance(self._task)

    def prove_built_in_lemmas(self) -> bool:
        """Try the lemmas of modules and limits, once. Return true if more is known afterwards.

        They are proved anew for each protocol, because a protocol can write a module's variables.
        The proof goes on without one that is false or hard: it may not be needed.
        """
        if self._built_in is not None:
            return False
        assert not self.assumes_an_open_step  # their results do not record what they assume
        self._built_in = []
        task = evolve(self._task, options=evolve(self._task.options, effort=SolverEffort.USUAL))
        for step in (*task.proof.module_lemmas, *task.proof.limit_lemmas):
            task.on_progress(f"proving {', '.join(step.names)}")
            # The lemma of a limit is only a guess, and not worth a long attempt.
            solve = ask_by_cases if step in task.proof.module_lemmas else ask_cheaply
            if (result := engine.try_induction(task, step, self.known, solve)) is not None:
                self._built_in.append(result)
                self.known = _with(self.known, step.goals)
            elif step in task.proof.module_lemmas:
                task.options.check_time()
                self._unproved_modules.append(step)
        return bool(self._built_in)

    def prove_initial_values(self) -> bool:
        """Prove that the initial values fit their types, which the last proof step needs."""
        # Degenerate sizes, such as N = 0 for `1..N`, are excluded, and the result says so.
        self._sizes = assumed_sizes(self._task.proof, self._task.options)
        self._initial_values = engine.prove_initial_values(self._task, self._sizes)
        return self._initial_values.is_proved

    def obligations(self) -> Obligations:
        """Begin an induction whose queries the caller may go on asking after `advance`."""
        step = self._steps[self.number]
        self._obligations[self.number] = Obligations(
            self._task, step, self.known, self._earlier_queries()
        )
        return self._obligations[self.number]

    def try_induction(self, *, is_brief: bool = True) -> bool:
        """Try an induction that ends at the first query that is not proved."""
        solve = ask_cheaply if is_brief else ask
        result = engine.try_induction(self._task, self._steps[self.number], self.assumed, solve)
        return result is not None and self._accept(result)

    def prove_election(self, claim: ElectionClaim) -> StepResult | None:
        """Prove some goals of the current proof step; the result's proof step has only these.

        That costs little, because the solver has cached the answers.
        """
        # Another invariant could read the new variable, and would then be assumed without it.
        assert all(goal in self._steps[self.number].claims for goal in claim.goals)
        task = self._with_grace()
        with suppress(Unsupported), task.options.stopping():
            if (queries := proved_queries(task, claim, self.assumed)) is not None:
                step = ProofStep(claim.goals, (), "induction")
                result = StepResult(step, ProofVerdict.PROVED, queries, quorum=claim.description)
                self._elections[self.number] = result
                self._election_claims.append(claim)
                return result
        return None

    def confirm_inference(self, claimed: StepResult) -> bool:
        """Accept a result of inference if an induction with its lemma succeeds here too.

        It leaves out the goals that `prove_election` has proved. Again the answers are cached.
        """
        step = self._steps[self.number]
        election = self._elections.get(self.number)
        elected = () if election is None else election.proof_step.goals
        assumed = _with(self.assumed, elected)
        lemmas = () if claimed.lemma is None else (claimed.lemma,)
        goals = tuple(goal for goal in step.claims if goal not in (*assumed, *elected))
        task = evolve(self._with_grace(), certificate=None)  # inference has written that
        with task.options.stopping():
            result = engine.try_induction(task, ProofStep(goals, lemmas, "induction"), assumed, ask)
        if result is None:
            return False
        self.inferred = _with(self.inferred, lemmas)
        inferred = evolve(step, method="inference", k=1)
        return self._accept(evolve(claimed, proof_step=inferred, verdict=ProofVerdict.PROVED))

    def _with_grace(self) -> Task:
        """Return the task with some extra time, to confirm a lemma found just before the limit."""
        deadline = self._task.options.deadline.at_least(_GRACE)
        return evolve(self._task, options=evolve(self._task.options, deadline=deadline))

    def _accept(self, result: StepResult) -> bool:
        # An induction covers only the lemmas of a proof step `by rank`.
        assert not self._steps[self.number].rankings
        queries = (*self._earlier_queries(), *result.queries)
        self._results[self.number] = evolve(result, queries=queries)
        return True

    def _earlier_queries(self) -> list[QueryResult]:
        """List the queries about the initial values, which the last proof step reports."""
        return [] if self._initial_values is None else list(self._initial_values.queries)

    def prove_rankings(self) -> tuple[Prover, RankObligation | str] | None:
        """Prove liveness by the ranking functions, whose lemmas must have been proved.

        Return None on success. Otherwise return the condition that is not proved, or a message.
        """
        step = self._steps[self.number]
        obligations = self._obligations[self.number]
        assert obligations.is_proved
        queries = tuple(obligations.proved)
        for ranking in step.rankings:
            assumed = _with(self.known, step.lemmas)
            prover = Prover(self._task, ranking, ())
            try:
                premises = premises_without_limits(self._task, ranking, assumed, self.inferred)
                queries += premises.queries
                prover = Prover(self._task, ranking, premises.assumed, premises.unlimited)
                failed: RankObligation | str | None = prover.failed_condition()
            except ReliesOnLimit as reliance:
                failed = str(reliance)
            except Unsupported as unsupported:
                failed = unsupported.reason
            queries += tuple(starmap(self._task.proved, prover.proved()))
            if failed is not None:
                self._results[self.number] = StepResult(step, ProofVerdict.UNKNOWN, queries)
                return prover, failed
        self._results[self.number] = StepResult(step, ProofVerdict.PROVED, queries)
        return None

    def advance(self, *, assume_open: bool) -> None:
        """Go on to the next proof step, which assumes the invariants of this one if it is proved.

        assume_open  assume them even if their obligations are not yet proved. Later proof steps
                     are then `conditional` for as long as that is so
        """
        obligations = self._obligations.get(self.number)
        if obligations is not None and (obligations.is_proved or assume_open):
            self._relied_on[self.number] = obligations
        if self.number in self._relied_on or self._result_of(self.number).is_proved:
            self.known = _with(self.known, self._steps[self.number].claims)
        self.number += 1

    def conclude(self, check_models: CheckModels) -> bool:
        """Make the self-check if everything else is proved; return whether it was.

        Raises Disagreement if a search contradicts the solver.
        """
        if self._alive is None or not all(result.is_proved for result in self.step_results()):
            return False
        self._added_sizes = added_sizes(self._task.proof, self._task.options)
        self._fixed_limits = without_fixed_limits(self._task, self.inferred, self._election_claims)
        if self._task.options.self_check:
            self._has_begun_self_check = True
            built_in = [name for result in self._built_in or () for name in result.proof_step.names]
            self_check(self._task, self._alive, check_models, built_in)
        # The self-check ends early at the deadline.
        self._is_concluded = not self._task.options.deadline.has_expired
        return True

    def _result_of(self, number: int) -> StepResult:
        step = self._steps[number]
        untried = StepResult(step, ProofVerdict.UNKNOWN, ())
        initial_values = self._initial_values or untried
        if number == len(self._steps) - 1 and not initial_values.is_proved:
            return initial_values
        obligations = self._obligations.get(number)
        if obligations is not None and obligations.is_proved and not step.rankings:
            return obligations.result
        return self._results.get(number, untried)

    def step_results(self) -> Iterator[StepResult]:
        """Yield the result of each proof step, as if runtime errors were ruled out."""
        is_conditional = False
        for number in range(len(self._steps)):
            result = self._result_of(number)
            # Where no step can have a runtime error, nothing is asked, and so nothing is assumed.
            is_trivial = number == len(self._steps) - 1 and not result.queries
            yield _conditional(result) if is_conditional and not is_trivial else result
            is_conditional |= number in self._relied_on and not self._relied_on[number].is_proved

    def result(
        self, explain: Callable[[int, StepResult], StepResult], cause: Cutoff | Omission | None
    ) -> ProofResult:
        """Return the result so far.

        explain  adds to the result of a proof step. It is ignored if it reports a success
        cause    the reason if the proof has ended early
        """
        results = []
        for number, decided in enumerate(self.step_results()):
            explained = explain(number, decided)
            is_success = explained.verdict in (ProofVerdict.PROVED, ProofVerdict.CONDITIONAL)
            results.append(decided if is_success else explained)
        *written, errors = results
        built_in = self._built_in or []
        if not errors.is_proved:  # the others cover only the steps that have no runtime error
            written = [*map(_conditional, written)]
            built_in = [*map(_conditional, built_in)]
        stage = LateStage.SELF_CHECK if self._has_begun_self_check else None
        result = ProofResult(
            self._task.proof,
            goal_results=tuple(written),
            runtime_errors=errors,
            alive=None if self._alive is None else self._task.proof.shown(self._alive),
            stopped=None if cause is None else ProofStop(cause, stage),
            size_conditions=self._sizes,
            added_sizes=self._added_sizes,
            fixed_limits=self._fixed_limits,
            module_results=tuple(built_in),
            unproved_module_steps=tuple(self._unproved_modules),
        )
        if result.verdict is ProofVerdict.PROVED and not self._is_concluded:
            return evolve(result, stopped=ProofStop(Omission.NO_SELF_CHECK))
        return result


def _with(known: tuple[Invariant, ...], proved: Iterable[Goal]) -> tuple[Invariant, ...]:
    """Return `known` followed by the invariants among `proved` that it lacks."""
    new = (goal for goal in proved if isinstance(goal, Invariant) and goal not in known)
    return (*known, *new)


def _conditional(result: StepResult) -> StepResult:
    return evolve(result, verdict=ProofVerdict.CONDITIONAL) if result.is_proved else result
