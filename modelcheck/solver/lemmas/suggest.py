"""A lemma that would rule a counterexample to induction out, found in the file's own atoms."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import islice

from attrs import evolve

from modelcheck.classes import frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import Argument, Proof, Suggestion
from modelcheck.model.values import State
from modelcheck.solver.counterexample import Example, in_instance
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.lemmas.houdini import Relative, TimeUp
from modelcheck.solver.lemmas.mining import Candidates, Clause, FiniteScope, holding, mine_against
from modelcheck.solver.lemmas.text import declaration
from modelcheck.solver.lemmas.vocabulary import shapes
from modelcheck.solver.queries import Settings

NAME = "Suggested"

_MOST = 24
"""So many clauses, the shortest first, are compared with each other."""


@frozen(eq=False)
class Sample:
    """
    sizes   of the instance
    states  reachable ones
    """

    sizes: Mapping[str, int]
    proof: Proof
    states: Sequence[State]


def suggest_lemma(
    proof: Proof,
    argument: Argument,
    known: Sequence[Invariant],
    example: Example,
    seen: Sequence[Sample],
    settings: Settings,
) -> Suggestion | None:
    """A short clause that is false before the step of the example and true in all states seen.

    proof, argument, known  as the example was found with

    Best is a clause that leaves no counterexample to the same line, in the same instance, and that
    is inductive itself. None if the example is a run from an initial state, if no states were seen
    in its instance, or if no clause of few atoms does it.
    """
    sizes = dict(example.sizes)
    first = next((each for each in seen if dict(each.sizes) == sizes), None)
    if example.action is None or first is None:
        return None
    for wide in (False, True):
        found = shapes(proof.model, wide)
        here = FiniteScope(proof, example.proof, sizes, found)
        candidates = Candidates(found, ())
        fitting = (
            clause
            for clause in mine_against(here, first.states, example.states[0])
            if all(_holds(proof, candidates, clause, each) for each in seen)
        )
        clauses = list(islice(fitting, _MOST))
        if clauses:
            best = min(_ranked(here, candidates, clauses, argument, known, example, settings))
            text = declaration(NAME, [candidates.term(clauses[best[-1]])])
            return Suggestion(text, sum(len(each.states) for each in seen))
    return None


def _holds(proof: Proof, candidates: Candidates, clause: Clause, seen: Sample) -> bool:
    shape = candidates.shapes[clause.shape]
    instance = FiniteScope(proof, seen.proof, seen.sizes, (shape,))
    return holding(instance, evolve(clause, shape=0), seen.states)


def _ranked(
    here: FiniteScope,
    candidates: Candidates,
    clauses: list[Clause],
    argument: Argument,
    known: Sequence[Invariant],
    example: Example,
    settings: Settings,
) -> Iterator[tuple[bool, bool, int]]:
    """For each clause whether it leaves a counterexample, or has one itself; and its position."""
    argument = in_instance(argument, here.proof)
    named = (here.model.property(each.name) for each in known)
    proved = tuple(each for each in named if isinstance(each, Invariant))
    names = [each.name for each in (*argument.goals, *argument.lemmas)]
    try:
        relative = Relative(here, candidates, argument, proved, settings)
        wrong = relative.goals_fail()[names.index(example.name)]
        for position, clause in enumerate(clauses):
            leaves = not isinstance(relative.ask(wrong, [clause]), set)
            has = not isinstance(relative.ask(relative.fails(clause), [clause]), set)
            yield leaves, has, position
    except (TimeUp, Unsupported):
        yield True, True, 0
