"""Finds lemmas that are inductive together with the goals.

The solver shows a step that breaks a goal in a small instance. The shortest clauses that exclude
the state before the step, and no reachable one, become candidates. When no step breaks the goal
any more, the candidates that prevent it become goals in their turn. If no clause excludes a state,
the state after the step must be allowed too, and candidates that are false there are dropped.
This is Houdini (Flanagan and Leino, 2001), with candidates that are made when they are needed.

Many short clauses are true and useless, so the search is directed in two ways. Clauses about the
variables that the broken lemma and the action read come first (`slices.py`). And a clause that is
inductive relative to the others is preferred to one that needs more lemmas, as in IC3.

What is inductive in small instances is tried for any size. If it fails, a larger one is added.

The *cost* of a clause is the number of its elements and literals, plus the weights of these. The
*core* of a claim is a set of candidates under which no step breaks it. *Seeds* are candidates of
one literal that hold in all sampled states, with which the search begins.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Sequence
from functools import cached_property, partial
from itertools import chain, islice, product
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Goal, ProofStep
from modelcheck.core.model.terms import Term
from modelcheck.core.model.values import State
from modelcheck.core.results.proof import StepResult
from modelcheck.engines.proving.lemmas.any_size import AnySize
from modelcheck.engines.proving.lemmas.atoms import HEAVIEST
from modelcheck.engines.proving.lemmas.clauses import Clause
from modelcheck.engines.proving.lemmas.instance import FiniteInstance, size_of
from modelcheck.engines.proving.lemmas.rows import Rows
from modelcheck.engines.proving.lemmas.samples import Samples
from modelcheck.engines.proving.lemmas.separate import ALL_VARIABLES, Separator
from modelcheck.engines.proving.lemmas.sizes import Sizes
from modelcheck.engines.proving.lemmas.slices import slice_of
from modelcheck.engines.proving.lemmas.solver import Cti, Solver
from modelcheck.engines.proving.lemmas.text import term_of
from modelcheck.engines.solver.counterexample import Example, scopes
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import spend

_MOST_COST = 7
"""The maximum cost of a clause: for example three quantified elements and four literals."""

_HIGHEST_LEVEL = _MOST_COST + HEAVIEST + 1
"""Clauses are tried by *level*, their cost plus penalties: see `LemmaSearch._excluding`."""

_COMPARED = 24
_TESTED = 3
_TAKEN = 2
"""Of the cheapest clauses against a state, how many are compared, how many of those are tested for
relative inductiveness, and how many are kept if none has it."""

_LOOK_AHEAD_LEVEL = 5
"""The highest level that is searched although a cheaper clause excludes the state."""

_CHEAP_LEVEL = 6
"""If no clause up to this level excludes a state, the candidates are tested on random runs."""

_REMEMBERED = 20
"""The number of recent counterexamples to induction by which clauses are compared."""

_CANDIDATES_PER_SAMPLE = 15
"""One more instance is sampled whenever so many more candidates have been made."""

_FEWEST_TESTED = 6
_NODES = 40
"""Candidates are tested on random runs once there are so many new ones, and one more for every so
many nodes of the actions. A test compiles the model, which takes longer for a larger one."""

_QUERY_WORK = 200
_RUN_WORK = 100
_ATTEMPT_WORK = 300
"""For a `WorkLimit`: the units for a query about an instance, plus one for each node of the
actions. Then the cost, in such queries, of running an instance, and of an attempt for any size."""

Claim: TypeAlias = int | Clause
"""A goal or a given lemma, by its number, or a candidate."""


@frozen
class Stall:
    """Candidates that are inductive in the small instances, and a query that was not proved.

    claim  the goal, or the lemma of one of the candidates, that the query is about
    """

    candidates: tuple[Clause, ...]
    claim: Goal
    query: Query


class LemmaSearch:
    """The search for lemmas that make the goals of one proof step inductive.

    Raises OutOfTime at the deadline of the options, and if the solver gives no answer.

    known        invariants that were proved before
    earlier      a search in the same proof, whose atoms and reachable states are used again

    After a failure, these tell how far it got:

    lemma_of     each candidate as a lemma of one conjunct
    candidates   those that are not refuted, the cheapest first
    excluded     for each candidate but the seeds: the claim that it was made for, and the bad state
    stall        the first attempt for any size whose failure no instance explains, if the
                 samples have refuted none of its candidates

    `proof_step` omits what is already proved. `goals` also has the lemmas that the user gave.
    `solvers` has one solver for each finite instance in which candidates must be inductive.
    """

    def __init__(
        self,
        task: Task,
        step: ProofStep,
        known: tuple[Invariant, ...],
        earlier: LemmaSearch | None = None,
    ) -> None:
        self.task = task
        proof = task.proof
        self.known = known
        self.proof_step = evolve(step.without(known), k=1)
        self.goals = self.proof_step.claims
        # A `limit` in one step may be what keeps a later step from leaving a range.
        with_limits = NO_RUNTIME_ERRORS in self.goals
        self.samples: Samples = (
            earlier.samples if earlier else Samples(proof, task.instances, with_limits=with_limits)
        )
        self.solvers: list[Solver] = []
        self.lemma_of: dict[Clause, Invariant] = {}
        self.candidates: list[Clause] = []
        self.excluded: dict[Clause, tuple[Goal, Rows]] = {}
        self.stall: Stall | None = None
        self._actions = {action.name: action for action in proof.model.actions}
        self._unsupported: Unsupported | None = None
        """Why the last instance that could not be encoded was left out."""
        self._dropped: set[Clause] = set()
        self._tested: set[Clause] = set()
        self._test_interval = _FEWEST_TESTED + size_of(proof.model) // _NODES
        self._query_work = _QUERY_WORK + size_of(proof.model)
        self._needs: dict[Claim, list[Clause]] = {}
        """The candidates that keep steps from breaking a claim."""
        self._bad_states: deque[Rows] = deque(maxlen=_REMEMBERED)

    def prove(self, name: str) -> StepResult | None:
        """Prove the proof step for any size with a lemma of this name; None if no clauses do.

        Raises Unsupported and Violated.
        """
        self._start()
        any_size = AnySize(self.task, self.samples, self.proof_step, self.known)
        small = (sizes for sizes, _ in scopes(self.task.proof, self.task.instances))
        # Begin with size 2 throughout, or else with the first small instance that can be encoded.
        first = chain([self.samples.sizes.uniform(2)], small)
        if not any(self._solve_in(self.samples.instance(sizes)) for sizes in first):
            if self._unsupported is not None:
                raise self._unsupported
            return None
        self._solve_in(self.samples.instance(self.samples.sizes.uniform(1)))
        # Without these, each counterexample would be excluded for some value that never occurs.
        self.candidates = sorted(self._separator.seeds(), key=lambda clause: clause.cost)
        for clause in self.candidates:
            self._lemma(clause)
        while (chosen := self._inductive()) is not None:
            self.task.on_progress("looking for lemmas: trying them for any size")
            lemmas = [self.lemma_of[clause] for clause in chosen]
            solved = [solver.instance for solver in self.solvers]
            refute = partial(self._refuted_by_samples, chosen)
            outcome = any_size.attempt(name, lemmas, solved, refute)
            if isinstance(outcome, StepResult):
                return outcome
            self.task.options.check_time()
            if outcome.instance in (None, *solved) and set(self.candidates).issuperset(chosen):
                # Later attempts only try substitutes, which are less plain than the first choice.
                self.stall = self.stall or Stall(tuple(chosen), outcome.goal, outcome.query)
            spend(_ATTEMPT_WORK * self._query_work)
            # Go on if there is a new instance with a counterexample (`outcome.instance` is None if
            # none was found), or if `refute` has dropped a chosen clause during the attempt.
            if self._solve_in(outcome.instance) or not set(self.candidates).issuperset(chosen):
                continue
            if not chosen:
                break
            # The solver cannot decide, or all instances are too small: drop the likeliest cause.
            suspect = next((c for c in chosen if self.lemma_of[c] is outcome.goal), chosen[-1])
            self._dropped.add(suspect)
            self._keep(lambda clause: clause not in self._dropped)
        return None

    def against(self, example: Example) -> list[Term]:
        """Return a few candidate lemmas that exclude a counterexample's first state.

        Raises Violated.
        """
        self._start()
        self._sample([dict(example.sizes)])
        instance = self.samples.instance(dict(example.sizes))
        if instance is None or example.initial:
            return []
        bad = self.rows(instance, example.states[0])
        _, clauses = self._excluding(bad, ALL_VARIABLES, range(_HIGHEST_LEVEL + 1))
        return [self._lemma(clause).parts[0] for clause in clauses[:_TESTED]]

    def wanted(self) -> list[Claim]:
        """List the goals, the candidates that they need, those that these need, and so on."""
        goals: list[Claim] = list(range(len(self.goals)))
        return list(reachable(goals, lambda claim: self._needs.get(claim, ())))

    def rows(self, instance: FiniteInstance, state: State) -> Rows:
        """Prepare a state for the evaluation of candidates."""
        return Rows(self.samples.vocabulary, instance, state)

    # --- instances ---

    def _start(self) -> None:
        for sizes in self.samples.sizes.first():
            self._add_sample(sizes)

    @cached_property
    def _separator(self) -> Separator:
        """Created on first use, after `_start`, because the first samples shape the vocabulary."""
        return Separator(self.samples.vocabulary, self.samples.all())

    def _add_sample(self, sizes: Sizes) -> bool:
        """Sample an instance; return false if that was done before or the sizes are rejected."""
        self.task.options.check_time()
        self.task.on_progress("looking for lemmas: running small instances")
        is_new = self.samples.add(sizes, [goal.name for goal in self.goals], self.task.options)
        spend(_RUN_WORK * self._query_work * is_new)
        return is_new

    def _sample(self, wanted: Iterable[Sizes]) -> None:
        """Sample more instances, and drop the candidates that they refute."""
        for sizes in wanted:
            if self._add_sample(sizes):
                # `all()` also appends the new sample to the list that the separator shares.
                self._refute(self.samples.all()[-1].allows)

    def _refuted_by_runs(self, sizes: Sizes) -> bool:
        """Test the new candidates on many random runs. Return true if one is false.

        A sample misses rare states, and to support a false candidate is the most costly failure.
        """
        untested = self._untested()
        if not untested:
            return False
        self._tested.update(untested)
        self.task.on_progress("looking for lemmas: testing them on random runs")
        spend(_RUN_WORK * self._query_work)
        lemmas = [self._lemma(clause) for clause in untested]
        before = len(self.candidates)
        for instance in filter(None, map(self.samples.instance, self.samples.sizes.tested(sizes))):
            for state in instance.violations(lemmas, self.task.options):
                rows = self.rows(instance, state)
                # From now on, no clause that excludes this state is proposed.
                self._separator.assumed.append(rows)
                self._refute(rows.allows)
        return len(self.candidates) < before

    def _untested(self) -> list[Clause]:
        """List the candidates, other than seeds, that have not been tested on random runs."""
        return [c for c in self.excluded if c in self.candidates and c not in self._tested]

    def _refuted_by_samples(self, chosen: Sequence[Clause]) -> bool:
        """Look at more reachable states until one of the clauses is refuted; false if none is."""
        if chosen:
            for sizes in self.samples.sizes.additional:
                self._sample([sizes])
                if not set(self.candidates).issuperset(chosen):
                    return True
        return False

    def _solve_in(self, instance: FiniteInstance | None) -> bool:
        """Add a solver for this instance's steps. Return false if it exists or is impossible."""
        if instance is None or any(instance is solver.instance for solver in self.solvers):
            return False
        try:
            self.solvers.append(Solver(instance, self.goals, self.known, self.task.options))
        except Unsupported as unsupported:
            self._unsupported = unsupported
            return False
        self._sample([instance.sizes])
        self._needs.clear()
        return True

    # --- in the instances ---

    def _inductive(self) -> list[Clause] | None:
        """Find a minimal set of candidates that is inductive with the goals; None on failure."""
        # Invariant: in the instance of every solver, a claim in `_needs` is inductive relative to
        # the goals and to the candidates listed for it (as in IC3: Bradley, "SAT-based model
        # checking without unrolling", 2011). `_keep` deletes an entry when one of these candidates
        # is dropped, and `_solve_in` deletes all when an instance is added.
        while True:
            if rounds := len(self.excluded) // _CANDIDATES_PER_SAMPLE:
                self._sample(self.samples.sizes.additional[:rounds])
            if len(self._untested()) >= self._test_interval:
                self._refuted_by_runs(self.solvers[-1].instance.sizes)
            wanted = self.wanted()
            among = set(wanted)
            chosen = [clause for clause in self.candidates if clause in among]
            claim = next((claim for claim in wanted if claim not in self._needs), None)
            if claim is None:
                # `wanted` is closed under `_needs`, so its conjunction is inductive. Cycles do no
                # harm, because each claim assumes the others only before the step. This is not yet
                # a proof: `prove` has the lemmas checked again, for any size.
                return self._minimised(chosen)
            self.task.on_progress(
                f"looking for lemmas: {len(chosen)} of {len(self.lemma_of)} seem needed"
            )
            if not self._support(claim, chosen):
                return None

    def _support(self, claim: Claim, chosen: list[Clause]) -> bool:
        """Find the candidates that the claim needs, or make one more, or drop the claim.

        Return false if it is a goal, and no clause helps.

        chosen  the candidates that are needed already, and so are preferred in the core
        """
        core = self._core(claim, self.candidates)
        if isinstance(core, Solver):
            cti = core.cti()
            return self._learn(cti) or self._give_up(claim, cti)
        needed = set(chosen)
        if not needed.issuperset(core):
            smaller = self._core(claim, chosen)
            core = core if isinstance(smaller, Solver) else smaller
        # Shrink the core. A candidate that is known to be inductive is the last one to be removed.
        new = sorted((c for c in reversed(core) if c not in needed), key=self._needs.__contains__)
        for removed in new:
            if removed in core:
                kept = needed.union(core) - {removed}
                smaller = self._core(claim, [c for c in self.candidates if c in kept])
                core = core if isinstance(smaller, Solver) else smaller
        self._needs[claim] = core
        return True

    def _give_up(self, claim: Claim, cti: Cti) -> bool:
        """Drop a candidate that no clause supports, and all that are false after the same step."""
        if not isinstance(claim, Clause):
            return False
        after = self.rows(cti.instance, cti.after)
        self._separator.assumed.append(after)
        self._dropped.add(claim)
        self._keep(lambda clause: clause != claim and after.allows(clause))
        self._sample(self.samples.sizes.additional)
        return True

    def _core(self, claim: Claim, assumed: Sequence[Clause]) -> list[Clause] | Solver:
        """Return the assumed clauses that keep steps from violating the claim.

        If they do not, return the solver that has such a step.
        """
        self.task.options.check_time()
        spend(self._query_work * len(self.solvers))
        goal = self._lemma(claim) if isinstance(claim, Clause) else self.goals[claim]
        lemmas = [self._lemma(clause) for clause in assumed]
        used: set[int] = set()
        for solver in self.solvers:
            # Indices into `lemmas`, or None if a step breaks the goal. The goals are assumed too.
            core = solver.core(goal, lemmas)
            if core is None:
                return solver
            used.update(core)
        return [assumed[number] for number in sorted(used)]

    def _lemma(self, clause: Clause) -> Invariant:
        """Return the clause as a nameless lemma of one conjunct, and record it in `lemma_of`."""
        if clause not in self.lemma_of:
            term = term_of(clause, self.samples.vocabulary, self.task.proof.names)
            self.lemma_of[clause] = Invariant("", (term,), lemma=True)
        return self.lemma_of[clause]

    def _learn(self, cti: Cti) -> bool:
        """Add candidates that exclude the state before the step. Return true on progress.

        If short ones do not, a false candidate may be the cause. It is dropped instead.
        """
        if cti.before is None:
            return False
        bad = self.rows(cti.instance, cti.before)
        variables = slice_of(self._actions[cti.action], cti.goal) if cti.action else ALL_VARIABLES
        level, ranked = self._excluding(bad, variables, range(_CHEAP_LEVEL + 1))
        if not ranked and self._refuted_by_runs(cti.instance.sizes):
            return True
        if not ranked:
            higher = range(_CHEAP_LEVEL + 1, _HIGHEST_LEVEL + 1)
            level, ranked = self._excluding(bad, variables, higher)
        self._bad_states.append(bad)
        taken = self._first_inductive(ranked)
        if ranked and not taken and level < _LOOK_AHEAD_LEVEL:
            # A clause that needs no further lemma is worth one more literal.
            taken = self._first_inductive(self._excluding(bad, variables, [level + 1], ranked)[1])
        # Different clauses can have the same expression.
        taken = taken or list({self._lemma(c).parts: c for c in ranked[:_TAKEN]}.values())
        self.excluded.update((clause, (cti.goal, bad)) for clause in taken)
        self.candidates = sorted([*self.candidates, *taken], key=lambda clause: clause.cost)
        return bool(taken)

    def _first_inductive(self, ranked: Sequence[Clause]) -> list[Clause]:
        """Return [c] for the best clause c that is inductive relative to the candidates, or [].

        Only the first `_TESTED` clauses are tried.
        """
        for clause in ranked[:_TESTED]:
            if not isinstance(self._core(clause, [*self.candidates, clause]), Solver):
                return [clause]
        return []

    def _excluding(
        self, bad: Rows, variables: int, levels: Iterable[int], known: Sequence[Clause] = ()
    ) -> tuple[int, list[Clause]]:
        """Return the first level that has new clauses against the state, and these, the best first.

        variables  the slice (what the broken claim and the action read), as bits
        levels     the level of a clause is its cost with the weight counted twice, and one more if
                   it reads variables outside the slice
        known      clauses that are not new either
        """
        old = self._dropped.union(self.candidates, known)
        # If the slice has all variables, this has one entry and no clause is outside.
        penalty = {ALL_VARIABLES: 1, variables: 0}
        for level in levels:
            for weight, readable in product(range(HEAVIEST + 1), reversed(penalty)):
                cost = level - weight - penalty[readable]
                if cost <= _MOST_COST:
                    clauses = self._separator.clauses(bad, cost, weight, readable)
                    # A clause that quantifies over an element which it never reads adds next to
                    # nothing to a shorter one.
                    new = (c for c in clauses if c not in old and not c.has_unread_element)
                    if found := dict.fromkeys(islice(new, _COMPARED)):
                        return level, sorted(found, key=self._preference)
        return _HIGHEST_LEVEL, []

    def _preference(self, clause: Clause) -> tuple[int, int]:
        """Prefer general clauses, and then those that exclude many recent bad states."""
        return clause.narrowness, sum(bad_state.allows(clause) for bad_state in self._bad_states)

    def _keep(self, is_kept: Callable[[Clause], bool]) -> None:
        """Remove the other candidates, and forget the unsat cores that have one of those."""
        self.candidates = list(filter(is_kept, self.candidates))
        left = set(self.candidates)
        self._needs = {claim: some for claim, some in self._needs.items() if left.issuperset(some)}

    def _refute(self, allows: Callable[[Clause], bool]) -> None:
        """Remove the candidates that some reachable states refute, and the stall if it has one."""
        # The stall is set aside meanwhile, because a limit may end the evaluation.
        stall, self.stall = self.stall, None
        self._keep(allows)
        if stall is not None and all(map(allows, stall.candidates)):
            self.stall = stall

    def _minimised(self, chosen: list[Clause]) -> list[Clause]:
        """Remove the candidates that induction does not need, the most costly first."""
        waiting = list(chosen)
        while waiting:
            redundant = waiting.pop()
            rest = [clause for clause in chosen if clause != redundant]
            claims: list[Claim] = [*range(len(self.goals)), *rest]
            for claim in (claim for claim in claims if redundant in self._needs[claim]):
                core = self._core(claim, rest)
                if isinstance(core, Solver):
                    break
                self._needs[claim] = core
            else:
                chosen = rest
                # What only the removed one has needed is redundant too.
                waiting += (c for c in self._needs[redundant] if c in chosen and c not in waiting)
        return chosen
