"""Collects what a failed search for lemmas has proved, so that the user can continue by hand.

The result has three parts. The *proved lemmas* are those candidates that are inductive for any size
without assuming the goals. The *unproved* ones are the others that the goals seem to need: they
hold in the sampled states, but may be false. The *open goal* is the query at which the search has
stalled, or else a step that breaks one of the user's goals although the proved lemmas hold.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from random import Random

from attrs import evolve

from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import NoRuntimeErrors, ProofStep
from modelcheck.core.model.terms import Term
from modelcheck.core.results.proof import Counterexample, OpenGoal, PartialProof, Reach, StepResult
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.core.results.trace import Trace
from modelcheck.engines.proving.lemmas.clauses import Clause
from modelcheck.engines.proving.lemmas.search import LemmaSearch, Stall
from modelcheck.engines.proving.lemmas.solver import Cti, Solver
from modelcheck.engines.proving.lemmas.text import declaration
from modelcheck.engines.proving.relevance import variables_of_step
from modelcheck.engines.proving.solver_trace import first_false_conjunct
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.counterexample import BRIEF_WORK
from modelcheck.engines.solver.engine import try_induction
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.task import Task
from modelcheck.support.callbacks import never
from modelcheck.support.deadline import Deadline
from modelcheck.support.stopping import OutOfTime, giving_up_after

_MOST_CANDIDATES = 30
"""An inductive subset is sought among so many relevant candidates, and so many cheap ones."""

_CHEAP_COST = 3
"""The highest cost of the candidates that are proved first: one element and two literals."""

_ENOUGH_PROVED = 5
"""Cheap candidates that no goal is known to need are added until this many lemmas are proved."""

_MOST_UNPROVED = 12
"""The most unproved lemmas that are shown, unless they are all that a stalled proof needs."""

_SAMPLE_STATES = 30
"""The number of reachable states whose values show which variables of a counterexample matter."""

_STEP_WORK = 10_000_000
"""The work of Z3 for a step that breaks a goal."""

_QUERY_WORK = 2_000_000
"""The work of Z3 after which a candidate counts as not proved."""

_CONSEQUENCE_WORK = 100_000
"""The work of Z3 after which a conjunct counts as not implied by the others."""

_GRACE_SECONDS = 2.0
"""The time that each of the last, short steps gets even after the deadline."""


def partial_result(
    search: LemmaSearch, task: Task, proved_name: str, unproved_name: str
) -> StepResult | PartialProof | None:
    """Return what a search that has ended without a proof has achieved; None if nothing.

    That is a whole proof if the lemmas that are proved here turn out to be enough.

    The lemmas that are not proved by the deadline of the task count as unproved. The rest of the
    report is short, and is made after the deadline too.
    """
    stall = search.stall
    wanted = [claim for claim in search.wanted() if isinstance(claim, Clause)]
    needed = list(stall.candidates) if stall else wanted
    relevant = list(dict.fromkeys((*needed, *_relevant(search, wanted))))
    proved: list[Clause] = []
    with suppress(OutOfTime, Unsupported), task.options.stopping():
        for group in _proved_groups(search, relevant, task.options):
            proved += group
    others = [clause for clause in needed if clause not in proved]
    found = without_implied_conjuncts(task, _lemma(search, proved_name, proved), search.known)
    unproved = _lemma(search, unproved_name, others if stall else others[:_MOST_UNPROVED])
    open_goal = None if stall is None else _stalled_query(search, stall, unproved)
    open_goal = open_goal or _breaking_step(search, task, found)
    may_be_enough = bool(found.parts) and (open_goal is None or open_goal.step is None)
    if may_be_enough and (result := _whole_proof(search, task, found)) is not None:
        return result
    known = (*search.known, found)
    if open_goal is not None and open_goal.is_inferred:
        # The report refers to the open conjunct as the first.
        conjuncts = dict.fromkeys((unproved.parts[open_goal.conjunct], *unproved.parts))
        unproved = without_implied_conjuncts(
            task, evolve(unproved, parts=tuple(conjuncts)), known, kept=1
        )
        open_goal = evolve(open_goal, claim=unproved, conjunct=0)
    else:
        unproved = without_implied_conjuncts(task, unproved, known)
    if not (found.parts or unproved.parts or open_goal):
        return None
    proof = task.proof
    return PartialProof(
        proved_name if found.parts else None,
        declaration(found, proof) if found.parts else None,
        declaration(unproved, proof) if unproved.parts else None,
        open_goal,
    )


def without_implied_conjuncts(
    task: Task, lemma: Invariant, known: tuple[Invariant, ...], kept: int = 0
) -> Invariant:
    """Remove each conjunct that follows for any size from the others and the known invariants.

    kept  the number of conjuncts at the beginning that stay in any case

    The last conjunct is tried first. The result is equivalent to the lemma where `known` holds.
    """
    options = evolve(_with_grace(task.options), work=_CONSEQUENCE_WORK)
    conjuncts = list(lemma.parts)
    with suppress(OutOfTime, Unsupported), options.stopping():
        for position in reversed(range(kept, len(conjuncts))):
            options.check_time()
            conjunct = Invariant("#conjunct", (conjuncts[position],))
            others = Invariant("#others", (*conjuncts[:position], *conjuncts[position + 1 :]))
            induction = task.induction(ProofStep((conjunct,), (), "induction"), (*known, others))
            answers = (ask(query, options) for query in induction.corollary_queries())
            if all(answer.status == "unsat" for answer in answers):
                del conjuncts[position]
    return evolve(lemma, parts=tuple(conjuncts))


def _with_grace(options: ProofOptions) -> ProofOptions:
    return evolve(options, deadline=options.deadline.at_least(_GRACE_SECONDS))


def _lemma(search: LemmaSearch, name: str, clauses: Iterable[Clause]) -> Invariant:
    """Return the lemma with a conjunct for each clause, the cheapest first."""
    ordered = sorted(clauses, key=lambda clause: clause.cost)
    return Invariant(name, tuple(search.lemma_of[clause].parts[0] for clause in ordered))


# --- proved lemmas ---------------------------------------------------------------------


def _proved_groups(
    search: LemmaSearch, relevant: Sequence[Clause], options: ProofOptions
) -> Iterator[list[Clause]]:
    """Prove a few candidates at a time, the cheap ones first, so that a limit leaves those.

    Each group is inductive for any size if the earlier groups hold.
    """
    if not search.candidates:
        return
    solver = Solver(search.solvers[0].instance, (), search.known, options)
    first = search.candidates[:_MOST_CANDIDATES]
    everything = list(dict.fromkeys((*relevant[:_MOST_CANDIDATES], *first)))
    cheap = [clause for clause in everything if clause.cost <= _CHEAP_COST]
    proved: list[Clause] = []
    for pool in (cheap, everything):
        needs = _inductive(search, solver, pool)
        failed: set[Clause] = set()
        for clause in (candidate for candidate in pool if candidate in needs):
            if clause in proved or (clause not in relevant and len(proved) >= _ENOUGH_PROVED):
                continue
            group = [c for c in reachable([clause], needs.__getitem__) if c not in proved]
            if failed.isdisjoint(group):
                new = _for_any_size(search, group, proved, options)
                proved += new
                yield new
                if clause not in new:
                    failed.add(clause)


def _inductive(
    search: LemmaSearch, solver: Solver, candidates: Sequence[Clause]
) -> dict[Clause, list[Clause]]:
    """Return the candidates that are inductive in the solver's instance, with those they need.

    This is Houdini: drop a candidate that some step breaks although all are assumed, until there is
    none. The goals are not assumed, because they are not proved.
    """
    pool = list(candidates)
    needs: dict[Clause, list[Clause]] = {}
    while (clause := next((c for c in pool if c not in needs), None)) is not None:
        # The indices of the assumptions that suffice, or None if a step breaks the clause.
        core = solver.core(search.lemma_of[clause], [search.lemma_of[c] for c in pool])
        if core is None:
            pool.remove(clause)
            needs = {candidate: some for candidate, some in needs.items() if clause not in some}
        else:
            needs[clause] = [pool[index] for index in core]
    return needs


def _relevant(search: LemmaSearch, wanted: Sequence[Clause]) -> list[Clause]:
    """List the candidates that the goals need so far, and those made for the open claims."""
    relevant = list(wanted)
    claims = {id(claim) for claim in (*search.goals, *(search.lemma_of[c] for c in wanted))}
    for clause in (candidate for candidate in search.candidates if candidate in search.excluded):
        # The claim that a step broke, and the state before that step, which the clause excludes.
        made_for, state = search.excluded[clause]
        # Two candidates that were made for one state are often the same in other words.
        if id(made_for) in claims and all(map(state.allows, relevant)):
            relevant.append(clause)
    return relevant


def _for_any_size(
    search: LemmaSearch, clauses: list[Clause], proved: Sequence[Clause], options: ProofOptions
) -> list[Clause]:
    """Remove candidates until the solver proves every query of the induction for the rest."""
    known = (*search.known, _lemma(search, "#proved", proved))
    while clauses:
        named = {f"#{number}": clause for number, clause in enumerate(clauses)}
        lemmas = tuple(evolve(search.lemma_of[clause], name=name) for name, clause in named.items())
        failed: set[str] = set()
        induction = search.task.induction(ProofStep((), lemmas, "induction"), known)
        for query in induction.queries():
            options.check_time()
            limited = evolve(options, work=_QUERY_WORK)
            if query.name not in failed and ask(query, limited).status != "unsat":
                failed.add(query.name)
        if not failed:
            break
        clauses = [clause for name, clause in named.items() if name not in failed]
    return clauses


def _whole_proof(search: LemmaSearch, task: Task, lemma: Invariant) -> StepResult | None:
    """Prove the goals with as few conjuncts of a lemma as possible; None if all are not enough.

    The search can overlook such a proof. If each step that breaks a goal exceeds the inferred
    bounds of the small instances, the goal seems to need no lemma there.
    """

    def attempt(conjuncts: Iterable[Term], task: Task) -> StepResult | None:
        shorter = evolve(lemma, parts=tuple(conjuncts), lemma=True)
        whole = evolve(search.proof_step, lemmas=(*search.proof_step.lemmas, shorter))
        with suppress(OutOfTime), task.options.stopping():
            result = try_induction(task, whole, search.known)
            return None if result is None else evolve(result, lemma=shorter)
        return None

    trial = evolve(task, options=_with_grace(task.options), certificate=None)
    conjuncts = list(lemma.parts)
    if attempt(conjuncts, trial) is None:
        return None
    for conjunct in reversed(lemma.parts):
        others = [other for other in conjuncts if other is not conjunct]
        if others and attempt(others, trial) is not None:
            conjuncts = others
    # Shortening may have used up the time, but these queries are known to need little work.
    return attempt(conjuncts, evolve(task, options=evolve(task.options, deadline=Deadline())))


# --- the open goal ---------------------------------------------------------------------


def _stalled_query(search: LemmaSearch, stall: Stall, unproved: Invariant) -> OpenGoal | None:
    """Return the query of a stall, if it is about a goal or a conjunct of the unproved lemma."""
    claim, about = stall.claim, stall.query.about
    action = about.action if isinstance(about, InductiveStep) else None
    if claim in search.goals and not isinstance(claim, NoRuntimeErrors):
        return OpenGoal(claim, stall.query.conjunct, action, None)
    if isinstance(claim, Invariant) and claim.parts[0] in unproved.parts:
        conjunct = unproved.parts.index(claim.parts[0])
        return OpenGoal(unproved, conjunct, action, None, is_inferred=True)
    return None


def _breaking_step(search: LemmaSearch, task: Task, lemma: Invariant) -> OpenGoal | None:
    """Find a step of a small instance that breaks a goal, although the lemma holds."""
    options = evolve(task.options, deadline=Deadline(), work=_STEP_WORK)
    goals = [goal for goal in search.goals if not isinstance(goal, NoRuntimeErrors)]
    small = (search.samples.instance(search.samples.sizes.uniform(size)) for size in (2, 3))
    solved = (solver.instance for solver in search.solvers)
    with giving_up_after(BRIEF_WORK, never):
        for instance in dict.fromkeys(filter(None, (*solved, *small))) if goals else ():
            with suppress(OutOfTime, Unsupported):
                solver = Solver(instance, goals, search.known, options)
                for goal in (goal for goal in goals if solver.core(goal, [lemma]) is None):
                    cti = solver.cti()
                    if (step := _sliced_step(search, cti)) is not None:
                        return OpenGoal(goal, step.conjunct, cti.action, step)
    return None


def _sliced_step(search: LemmaSearch, cti: Cti) -> Counterexample | None:
    """Replay a counterexample; None if it is no step, or the interpreter does not confirm it."""
    before = cti.before
    model = cti.instance.proof.model
    if before is None or cti.action is None:
        return None
    semantics = Semantics(model)
    goal = cti.instance.instantiated(cti.goal)
    for instance in semantics.steps_of(cti.action, before):
        states = before, cti.after
        conjunct = (
            first_false_conjunct(semantics, goal, states, instance)
            if instance.after == cti.after
            else None
        )
        if conjunct is not None:
            sampled = search.samples.states(cti.instance.sizes)
            examples = Random(0).sample(sampled, min(len(sampled), _SAMPLE_STATES))
            variables = variables_of_step(
                model, before, instance.step, goal.parts[conjunct], examples
            )
            shown_sizes = search.task.proof.shown(cti.instance.sizes)
            trace = Trace(states, (instance.step,))
            return Counterexample(
                shown_sizes,
                model,
                trace,
                goal.name,
                conjunct,
                initial=False,
                reach=Reach.UNKNOWN,
                variables=variables,
            )
    return None
