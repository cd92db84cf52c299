"""Makes a proof by rank one of the design without limits, in which a retry may go on for ever.

`core/analysis/search_bounds.py` defines search bounds and liftable limits. In the design without
limits, a type has no upper bound where the file has a search bound. Each limit is one of these:

*Liftable.* It stays. NOTE(sound): any finite part of a run without limits is a run of the model
once the search bounds are high enough, and the proof covers all their values. So the types and
lemmas hold along it, and each of its states and steps meets the conditions of the rank. The rank
must not depend on the search bounds: it is then the same rank for the whole infinite run. The
bounds may even be taken so high that no limit stops a fair action in a given state, if that has
finitely many steps there. This is the *headroom*.

*Idle.* The lemmas imply that it never stops a step, so it is removed.

*Any other.* It is removed too, but then lemmas and types may be false. So the whole proof is
repeated without it, and the rank may assume only the invariants that are proved again. A type that
stopped the step in the limit's place would be a runtime error, so those are ruled out again too.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from itertools import starmap
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.limits import stopped, without_limits
from modelcheck.core.analysis.search_bounds import (
    has_finitely_many_steps,
    liftable_limits,
    limits_on_arguments,
    parameters_of_rank,
    search_bounds,
)
from modelcheck.core.model.model import Action, Invariant, Model
from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.model.rank import Ranking
from modelcheck.core.model.terms import Not, Term
from modelcheck.core.results.proof import QueryResult
from modelcheck.engines.solver.engine import try_induction
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import frozen

_IF_FINITE = "if the real system stops there, write `when` and declare an `assumption`"


class ReliesOnLimit(Exception):
    """The proof may hold only within the limits. The message says why, and what to do."""


@frozen
class Unlimited:
    """How the conditions of one rank treat the limits of the proof, and of its instances.

    bounds     the search bounds
    removed    the texts of the limits that are not liftable
    with_headroom  the names of the fair actions that have headroom
    """

    bounds: frozenset[str] = frozenset()
    removed: frozenset[str] = frozenset()
    with_headroom: frozenset[str] = frozenset()

    def applied_to(self, proof: Proof) -> Proof:
        """Return the proof, or an instance of it, with only its liftable limits."""
        if not self.removed:
            return proof
        return evolve(proof, model=without_limits(proof.model, self.removed))

    def headroom(self, model: Model) -> Invariant:
        """Return the headroom of a model that has only liftable limits, as an invariant."""
        actions = (action for action in model.actions if action.name in self.with_headroom)
        return Invariant("headroom", tuple(_never_stopped(actions, model.limits)))


@frozen
class Premises:
    """What the conditions of a rank may assume, with the further queries that this rests on."""

    unlimited: Unlimited
    assumed: tuple[Invariant, ...]
    queries: tuple[QueryResult, ...] = ()


def premises_without_limits(
    task: Task, ranking: Ranking, assumed: tuple[Invariant, ...], inferred: Sequence[Invariant]
) -> Premises:
    """Find what a rank may assume of the design without limits. Raises ReliesOnLimit, Unsupported.

    assumed   the invariants that are proved within the limits
    inferred  the lemmas that inference has found for them

    Cost: no query if all limits are liftable, and one for each action with an idle limit.
    """
    proof = task.proof
    bounds = search_bounds(proof, ranking.obligation)
    if read := sorted(bounds & parameters_of_rank(ranking)):
        raise ReliesOnLimit(
            f"the rank depends on {_quoted(read)}, which only bounds the search, and a rank must "
            f"hold without the limits; {_IF_FINITE}"
        )
    liftable = liftable_limits(proof, bounds)
    removed = [text for text in proof.model.limits if text not in liftable]
    fair = (action for action in proof.model.actions if action.fairness is not None)
    with_headroom = (action.name for action in fair if has_finitely_many_steps(action, bounds))
    unlimited = Unlimited(bounds, frozenset(removed), frozenset(with_headroom))
    idle = {text: _proof_of_idleness(task, text, assumed) for text in removed}
    if active := [text for text, queries in idle.items() if queries is None]:
        return _proved_again(task, ranking, Premises(unlimited, assumed), inferred, active)
    return Premises(unlimited, assumed, tuple(q for found in idle.values() for q in found or ()))


def _never_stopped(actions: Iterable[Action], limits: Sequence[str]) -> Iterator[Term]:
    for action in actions:
        if action.at_most != 0 and (is_stopped := stopped(action, limits)) is not None:
            yield Not(is_stopped)


def _proof_of_idleness(
    task: Task, limit: str, assumed: tuple[Invariant, ...]
) -> tuple[QueryResult, ...] | None:
    """Prove that the invariants imply that a limit stops no step; None if that fails."""
    lines = tuple(_never_stopped(task.proof.model.actions, [limit]))
    claim = Invariant(f"limit {limit}", lines)
    options = evolve(task.options, effort=SolverEffort.USUAL)
    answered = []
    for query in task.induction(ProofStep((claim,), (), "induction"), assumed).corollary_queries():
        if (answer := ask(query, options)).status != "unsat":
            return None
        answered.append((query, answer))
    return tuple(starmap(task.proved, answered))


def _proved_again(
    task: Task,
    ranking: Ranking,
    limited: Premises,
    inferred: Sequence[Invariant],
    active: Sequence[str],
) -> Premises:
    """Repeat the inductions of the proof without the limits that are not liftable.

    active  those of these limits that may stop a step
    """
    without = f"a rank must hold without the limit {_quoted(active)}"
    advice = f"{_IF_FINITE}; otherwise bound the search with a parameter that only limits and "
    advice += "types read, and name it after `for any`"
    if not limits_on_arguments(task.proof).isdisjoint(active):
        raise ReliesOnLimit(f"{without}, but the range of an argument takes its place; {advice}")
    proof = limited.unlimited.applied_to(task.proof)
    task = evolve(task, proof=proof, options=evolve(task.options, effort=SolverEffort.USUAL))
    task.on_progress(f"{ranking.name}: proving the lemmas without the limits")
    known, queries, failed = repeated_inductions(task, inferred)
    for step in failed:
        if ranking in step.rankings:
            lemmas = _quoted([lemma.name for lemma in step.lemmas])
            raise ReliesOnLimit(f"{without}, but then {lemmas} cannot be proved; {advice}")
    if (result := try_induction(task, proof.runtime_errors, known, ask)) is None:
        raise ReliesOnLimit(
            f"{without}, but then a step may exceed a type or have another runtime error; {advice}"
        )
    assumed = tuple(invariant for invariant in limited.assumed if invariant in known)
    return Premises(limited.unlimited, assumed, (*queries, *result.queries))


class Repeated(NamedTuple):
    """The invariants that are proved again, their queries, and the proof steps that have failed."""

    known: tuple[Invariant, ...]
    queries: tuple[QueryResult, ...]
    failed: tuple[ProofStep, ...]


def repeated_inductions(
    task: Task, inferred: Sequence[Invariant], known: tuple[Invariant, ...] = ()
) -> Repeated:
    """Try each induction of a finished proof for the task's model, which has fewer limits.

    known  the invariants that are proved of that model already
    """
    proof = task.proof
    queries: tuple[QueryResult, ...] = ()
    failed = []
    for step in (*proof.module_lemmas, *proof.limit_lemmas, *proof.steps):
        if step.method == "inference":
            goals = tuple(claim for claim in step.claims if claim not in known)
            step = ProofStep(goals, tuple(inferred), "induction")
        if (result := try_induction(task, step, known, ask)) is None:
            failed.append(step)
        else:
            known += tuple(c for c in step.claims if isinstance(c, Invariant) and c not in known)
            queries += result.queries
    return Repeated(known, queries, tuple(failed))


def _quoted(names: Iterable[str]) -> str:
    return " and ".join(f"`{name}`" for name in names)
