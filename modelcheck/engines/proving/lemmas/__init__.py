"""Automatic lemma discovery: proofs `by inference`, and suggestions after a failed induction.

A lemma counts only after `decision.py` has proved it by induction, so the search is not trusted.

Start at `search.py`. `atoms.py` and `clauses.py` define what a candidate is, and `vocabulary.py`
lists its kinds. `samples.py` collects reachable states, `rows.py` evaluates candidates in them, and
`separate.py` finds one that excludes a bad state. `any_size.py` has the solver prove the result.
Before all that, `quorum/` tries the argument of an election. `partial.py` reports a failed search.

Terms, for the lemma `forall n in Node, m in sent: m.term <= n.term`:

    element  what a `forall` binds: `n` and `m`, at the *positions* 0 and 1. The element of an
             `exists`, a quorum, a count or a sum is the *inner* one
    kind     a number that stands for the domain of an element: `Node` or `sent`
    place    the position and the kind of an element
    operand  a value that is read from elements and from the state: `m.term`
    atom     a condition on operands, here the comparison. It is false where one is undefined
    weight   how unusual an atom is: 0 for what nearly every lemma is made of, more for most
             patterns, for counting, and for `exists` and quorums. Heavier atoms are tried later
    schema   all the atoms, up to a weight, about elements of given kinds
    row      their truth values for one state and one choice of the elements, with a bit for each
    clause   a candidate lemma, which forbids one combination of values in a *part* of a row
    law      a linear equation or inequality that holds in all samples. Its terms are *measures*

A name such as `token_bucket` is that of a protocol in the proof benchmarks.
"""

from __future__ import annotations

import sys
from collections.abc import Callable
from contextlib import suppress
from itertools import count, islice, takewhile

from attrs import evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Proof, ProofStep
from modelcheck.core.results.proof import ProofVerdict, StepResult, Suggestion
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.engines.proving.election import ElectionClaim
from modelcheck.engines.proving.lemmas.instance import Violated
from modelcheck.engines.proving.lemmas.partial import partial_result, without_implied_conjuncts
from modelcheck.engines.proving.lemmas.quorum.prove import by_quorum
from modelcheck.engines.proving.lemmas.search import LemmaSearch
from modelcheck.engines.proving.lemmas.text import declaration
from modelcheck.engines.solver.counterexample import Example
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.no_answer import SolverEnded
from modelcheck.engines.solver.options import Z3_UNITS, ProofOptions, SolverEffort, WorkCounter
from modelcheck.engines.solver.task import Task
from modelcheck.support.stopping import OutOfTime, WorkLimit

__all__ = ["prove_by_inference", "suggest_lemma"]

LEAST_SUGGESTION_WORK = 450_000
"""The work that the search for a suggestion gets even if the table took less, in the units of
`WorkLimit`: about a processor second."""

_PARTIAL_RESULT_SHARE = 0.15
_PARTIAL_RESULT_SECONDS = 10.0
"""The part of a time limit that is kept for the report of a failure, and the most processor time
that its lemmas get."""

_MOST_PROCESSOR_SECONDS = 150
"""Ends a search whose work is counted too low. Z3 counts almost none in nonlinear arithmetic."""

_NO_INSTANCE = (
    "the search for lemmas needs a small instance, and the file allows none; "
    "`modelcheck check` shows the errors of an instance"
)
_VIOLATED = (
    "a run{sizes} violates a goal or a lemma, but no trace of it was found within the limits; "
    "search that instance in a check"
)
_NEEDS_BUDGET = (
    "a goal or a lemma fails if each fault may happen once more than its budget allows, and no "
    "lemma can read a budget; state the assumption as a guard of the fault, such as "
    "`when forall n in Node: n.up`"
)


def prove_by_inference(
    task: Task,
    step: ProofStep,
    known: tuple[Invariant, ...],
    prove_election: Callable[[ElectionClaim], StepResult | None],
) -> StepResult:
    """Prove a proof step `by inference`: find a strengthening lemma, and use it in an induction.

    known           invariants that earlier proof steps have proved
    prove_election  that of `Decision`. The search for a lemma assumes the goals that it proves
    """
    proof = task.proof
    options = task.options
    before = takewhile(lambda other: other != step, proof.steps)
    earlier = sum(other.method == "inference" for other in before)
    name = _unused("Found", proof, earlier)
    unknown = StepResult(step, ProofVerdict.UNKNOWN, ())
    limited, limit = _limits_of_a_search(options)
    search = LemmaSearch(evolve(task, options=limited), step, known)
    claim = by_quorum(search.task, search.samples, search.goals, known)
    election = None if claim is None else prove_election(claim)
    if election is not None:
        rest = tuple(goal for goal in search.goals if goal not in election.proof_step.goals)
        if not rest:
            return evolve(election, proof_step=step)
        known += tuple(goal for goal in election.proof_step.goals if isinstance(goal, Invariant))
        search = LemmaSearch(search.task, ProofStep(rest, (), "inference"), known, search)
        unknown = evolve(unknown, queries=election.queries, quorum=election.quorum)
    try:
        with limit.applied():
            result = search.prove(name)
        # The search has a solver for each finite instance that it could use.
        reason = "no lemmas were found that prove it" if search.solvers else _NO_INSTANCE
    except Violated as violated:
        task.violated_at.append(violated.sizes)
        if violated.beyond_budgets:
            return evolve(unknown, reason=_NEEDS_BUDGET)
        sizes = ", ".join(f"{name} = {size}" for name, size in proof.shown(violated.sizes))
        reason = _VIOLATED.format(sizes=sizes and f" with {sizes}")
        return evolve(unknown, reason=reason, has_seen_violation=True)
    except OutOfTime as error:
        result = None
        reason = _why_cut_short(error, limited, limit)
    except Unsupported as unsupported:
        return evolve(unknown, reason=unsupported.reason)
    if result is None:
        task.on_progress("looking for lemmas: proving those that are inductive")
        brief = evolve(task, options=options.within_processor_time(_PARTIAL_RESULT_SECONDS))
        achieved = partial_result(search, brief, name, _unused("Unproved", proof, earlier))
        if not isinstance(achieved, StepResult):
            return evolve(unknown, reason=reason, partial=achieved)
        result = achieved
    if election is not None:
        result = evolve(result, queries=election.queries + result.queries, quorum=election.quorum)
    # There is no lemma if the goals turned out to be inductive by themselves.
    text = None if result.lemma is None else declaration(result.lemma, proof)
    return evolve(result, proof_step=step, lemma_text=text)


def _limits_of_a_search(options: ProofOptions) -> tuple[ProofOptions, WorkLimit]:
    """Return the options for a search that starts now, and the limit that counts its work."""
    if (seconds := options.deadline.remaining()) is not None:
        options = options.within(
            seconds - min(_PARTIAL_RESULT_SHARE * seconds, _PARTIAL_RESULT_SECONDS)
        )
    if options.inference_work is not None:
        options = options.within_processor_time(_MOST_PROCESSOR_SECONDS)
    limit = WorkLimit(options.deadline.is_over, options.inference_work or sys.maxsize)
    return _counted(options, limit), limit


def _counted(options: ProofOptions, limit: WorkLimit) -> ProofOptions:
    """Return options with which the solver's work counts towards the limit."""
    return evolve(options, work_done=WorkCounter(limit))


def _why_cut_short(error: OutOfTime, options: ProofOptions, limit: WorkLimit) -> str:
    """Say what has ended a search. Only a limit on work is the same on every machine."""
    if limit.work < 0 or not (isinstance(error, SolverEnded) or options.deadline.is_over()):
        return "no lemmas were found within the limit on work; allow more with `--seconds`"
    if (cutoff := options.why_raised(error)) is Cutoff.TIME_UP:
        return "no lemmas were found in time; allow more with `--seconds`"
    return f"the search for lemmas has not finished: {cutoff}"


def suggest_lemma(
    task: Task,
    step: ProofStep,
    known: tuple[Invariant, ...],
    example: Example,
    table_work: int,
) -> tuple[Suggestion | None, bool]:
    """Find a lemma that completes a failed induction, or at least excludes its counterexample.

    Either is proved for any size, assuming the `known` invariants. Return the lemma or None,
    and whether the search for the first kind was cut off. It is bounded by its work, so that the
    load of the machine does not change the suggestion.

    table_work  Z3's work for the proof so far. The user waits for this search in every round, and
                it seldom completes a large proof, so it gets that much, or else the small
                `LEAST_SUGGESTION_WORK`
    """
    name = _unused("Suggested", task.proof)

    def suggestion(lemma: Invariant, proves: bool) -> Suggestion:
        return Suggestion(declaration(lemma, task.proof), proves)

    work = max(table_work // Z3_UNITS, LEAST_SUGGESTION_WORK)
    kept_for_fallback = work // 4
    limit = WorkLimit(task.options.deadline.is_over, work - kept_for_fallback)
    options = evolve(_counted(task.options, limit), effort=SolverEffort.LITTLE)
    task = evolve(task, options=options, certificate=None)
    whole = LemmaSearch(task, step, known)
    is_cut_off = False
    try:
        with limit.applied():
            result = whole.prove(name)
        if result is not None and result.lemma is not None:
            # A rank is checked only later.
            return suggestion(result.lemma, not step.rankings), False
    except OutOfTime:
        is_cut_off = True
    except Violated as violated:
        if not violated.beyond_budgets:
            task.violated_at.append(violated.sizes)
        return None, False
    except Unsupported:
        return None, False

    def search(*lemmas: Invariant) -> LemmaSearch:
        return LemmaSearch(task, ProofStep((), lemmas, "induction"), known, whole)

    limit.work = max(limit.work, 0) + kept_for_fallback
    with suppress(Violated, OutOfTime, Unsupported), limit.applied():
        # The fallback leaves the goals aside. It takes a candidate that excludes the first state of
        # the counterexample, and proves that alone, with further lemmas if it needs them.
        for conjunct in search().against(example):
            if (result := search(Invariant("#first", (conjunct,))).prove(name)) is not None:
                conjuncts = (conjunct, *(result.lemma.parts if result.lemma else ()))
                lemma = without_implied_conjuncts(task, Invariant(name, conjuncts), known)
                return suggestion(lemma, proves=False), is_cut_off
    return None, is_cut_off


def _unused(stem: str, proof: Proof, skipped: int = 0) -> str:
    names = (f"{stem}{number if number > 1 else ''}" for number in count(1))
    return next(islice((name for name in names if name not in proof.names), skipped, None))
