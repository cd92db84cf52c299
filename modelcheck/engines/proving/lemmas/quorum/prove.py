"""Looks for the argument of an election that proves goals of a proof step `by inference`."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Sequence
from contextlib import suppress

from attrs import evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Goal, ProofStep
from modelcheck.core.model.terms import Majority
from modelcheck.core.model.types import Range
from modelcheck.core.model.visit import dependencies, names_read, walk
from modelcheck.core.results.proof import QuorumArgument, VotePlace
from modelcheck.engines.proving.election import NO_ERRORS, ElectionClaim, only_remembering
from modelcheck.engines.proving.lemmas.atoms import substituted, type_name
from modelcheck.engines.proving.lemmas.instance import FiniteInstance, Violated
from modelcheck.engines.proving.lemmas.quorum.candidates import (
    Candidate,
    candidates,
    lower_bounds,
    one_vote,
)
from modelcheck.engines.proving.lemmas.quorum.remembered import CAST, RememberedVotes
from modelcheck.engines.proving.lemmas.quorum.runs import Runs
from modelcheck.engines.proving.lemmas.quorum.scopes import outermost_scopes
from modelcheck.engines.proving.lemmas.quorum.selection import Selection
from modelcheck.engines.proving.lemmas.quorum.self_check import self_check
from modelcheck.engines.proving.lemmas.quorum.votes import elections, voter_types
from modelcheck.engines.proving.lemmas.samples import Samples
from modelcheck.engines.proving.lemmas.text import place_text
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.queries import ask_by_cases
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.task import Task
from modelcheck.support.stopping import OutOfTime, WorkLimit, spend

_RUNS = {2: 60, 3: 120, 4: 40}
"""The number of random runs for each number of voters. With few voters, more elections succeed."""

_RUN_STEPS = 80

_LAST_ROUND = 2
"""In the instance in which lemmas are selected."""

_MOST_ELECTIONS = 3
_MOST_ATTEMPTS = 4
"""The elections that are tried, and for each the attempts at a proof for any size."""

_WORK = 1_500_000
_SHARE_OF_TIME = 0.7
"""The ordinary search takes over after these units of a `WorkLimit`, or this part of a time
limit that the user has given."""

_FAILED_QUERY_WORK = 80_000


def by_quorum(
    task: Task, samples: Samples, goals: Sequence[Goal], known: tuple[Invariant, ...]
) -> ElectionClaim | None:
    """Return an argument for as many of the goals as possible; None if there is none for any.

    A goal that a random run breaks is left to the ordinary search. Raises Disagreement.
    Cost: none without `voter_types`; otherwise three compilations, and seconds of solving.
    """
    proof = task.proof
    if NO_RUNTIME_ERRORS in goals or not voter_types(proof):
        return None
    seconds = task.options.deadline.remaining()
    task = evolve(task, options=task.options.within(seconds and _SHARE_OF_TIME * seconds))
    limit = WorkLimit(task.options.deadline.is_over, _WORK)
    with suppress(OutOfTime, Unsupported), limit.applied():
        task.on_progress("looking for votes in random runs")
        names = [goal.name for goal in goals]
        counts = Counter[FiniteInstance]()  # with a fixed number of voters, there is only one
        for voters, count in _RUNS.items():
            if instance := samples.instance(samples.sizes.with_members(voters, bounds=4)):
                counts[instance] += count
        sampled = {}
        for instance, count in counts.items():
            task.options.check_time()
            try:
                sampled[instance] = instance.runs(names, count, _RUN_STEPS)
            except Violated as violated:
                task.violated_at.append(violated.sizes)
                return None
        runs = Runs(list(outermost_scopes(proof)), sampled)
        for election in elections(proof, runs)[:_MOST_ELECTIONS]:
            # Of two voters, a majority is all of them, which would make most lemmas redundant.
            sizes = samples.sizes.with_members(
                3, bounds=_LAST_ROUND, only=dependencies(election.voter)
            )
            if (small := samples.instance(sizes)) is None:
                continue
            attempt = _Attempt(task, RememberedVotes(proof, election), small, runs, known)
            if (claim := attempt.prove(goals)) is not None:
                return claim
    return None


class _Attempt:
    """The search with the votes of one election. The solver's memory keeps what it proves."""

    def __init__(
        self,
        task: Task,
        votes: RememberedVotes,
        small: FiniteInstance,
        runs: Runs,
        known: tuple[Invariant, ...],
    ) -> None:
        task = task.about(votes.proof)
        options = evolve(task.options, effort=SolverEffort.BOUNDED)
        self._task = evolve(task, options=options)
        self._votes = votes
        instance = votes.instance(small, Range(runs.least_number, _LAST_ROUND))
        self._known = known
        self._runs = runs
        self._bounds = list(lower_bounds(runs))
        self._one_vote = one_vote(votes)
        pool = [self._one_vote, *candidates(votes, runs)]
        self._selection = Selection(votes, instance, pool, known, options)

    def prove(self, goals: Sequence[Goal]) -> ElectionClaim | None:
        for _ in range(_MOST_ATTEMPTS):
            self._task.on_progress("selecting lemmas about votes")
            if not self._selection.is_inductive(self._one_vote):
                return None
            goals, chosen = self._select(goals)
            if not any(CAST in names_read(candidate.term) for candidate in chosen):
                return None  # whatever is inductive here has another reason
            chosen = self._selection.closure([self._one_vote, *chosen])
            self._task.on_progress("proving the lemmas about votes for any size")
            if (lemmas := self._prove_lemmas(chosen)) is not None:
                return self._prove_goals(goals, lemmas)
        return None

    def _select(self, goals: Sequence[Goal]) -> tuple[Sequence[Goal], list[Candidate]]:
        """Return the goals that are inductive together in the instance, and what they need."""
        assumed = [goal for goal in goals if isinstance(goal, Invariant)]
        chosen: list[Candidate] = []
        for goal in goals:
            if (needed := self._selection.support(goal, assumed)) is None:
                return self._select([other_goal for other_goal in goals if other_goal is not goal])
            chosen += needed
        return goals, chosen

    def _prove_lemmas(self, chosen: Sequence[Candidate]) -> tuple[Invariant, ...] | None:
        """Prove the candidates for any size, or else drop one and return None.

        Those that rest on no majority come first, so that their queries need no facts about sets.
        """
        later = [c for c in chosen if any(map(_has_majority, self._selection.closure([c])))]
        groups = {"votes": [c for c in chosen if c not in later], "winners": later}
        proved: tuple[Invariant, ...] = (self._prove_bounds(),)
        for name, group in groups.items():
            conjuncts = tuple(substituted(c.term, {CAST: self._votes.all_cast}) for c in group)
            lemma = Invariant(f"the lemma about {name}", conjuncts, lemma=True)
            if failed := self._first_unproved(self._induction([lemma], proved).queries()):
                self._selection.drop([group[failed.conjunct]])
                return None
            proved += (lemma,)
        return proved

    def _prove_bounds(self) -> Invariant:
        """Begin an attempt for any size with those lower bounds that are inductive."""
        while True:
            lemma = Invariant("the lemma about bounds", tuple(self._bounds), lemma=True)
            if (failed := self._first_unproved(self._induction([lemma], ()).queries())) is None:
                return lemma
            del self._bounds[failed.conjunct]

    def _prove_goals(
        self, goals: Sequence[Goal], lemmas: tuple[Invariant, ...]
    ) -> ElectionClaim | None:
        """Prove the goals, or else those that are left without each one that fails."""
        votes = self._votes.all_cast
        only_update = only_remembering(self._votes.proof, votes)
        if self._first_unproved(Induction(only_update, NO_ERRORS).queries()):
            return None
        derived = self._consequences(goals, lemmas)
        while failed := self._first_unproved(
            self._induction(goals, lemmas).queries_deriving(derived)
        ):
            goals = [goal for goal in goals if goal.name != failed.name]
        if not goals:
            return None
        if self._task.options.self_check:
            self_check(self._votes, lemmas, self._runs.sampled, self._task.options)
        return ElectionClaim(votes, lemmas, tuple(goals), derived, self._described(goals))

    def _consequences(self, goals: Sequence[Goal], lemmas: tuple[Invariant, ...]) -> frozenset[str]:
        """Name the goals that follow from the lemmas in one state, which is easier to prove."""
        induction = self._induction(goals, lemmas)
        return frozenset(
            goal.name
            for goal in induction.invariants
            if not self._first_unproved(induction.consequence_queries([goal]))
        )

    def _induction(self, goals: Sequence[Goal], lemmas: tuple[Invariant, ...]) -> Induction:
        return self._task.induction(ProofStep(tuple(goals), (), "induction"), self._known + lemmas)

    def _first_unproved(self, queries: Iterable[Query]) -> Query | None:
        for query in queries:
            if ask_by_cases(query, self._task.options).status != "unsat":
                self._task.options.check_time()
                spend(_FAILED_QUERY_WORK)
                return query
        return None

    def _described(self, goals: Sequence[Goal]) -> QuorumArgument:
        election = self._votes.election
        proof = self._votes.proof
        places = (
            VotePlace(*place_text(place.binders, place.premises, place.values, proof))
            for place in election.places
        )
        names = tuple(goal.name for goal in goals)
        return QuorumArgument(names, type_name(election.voter) or "voter", tuple(places))


def _has_majority(candidate: Candidate) -> bool:
    return any(isinstance(node, Majority) for node in walk(candidate.term))
