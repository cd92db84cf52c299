"""A proof, argument by argument."""

from __future__ import annotations

from collections.abc import Callable

from attrs import evolve

from modelcheck.classes import frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import Argument, Instances, Proof, Query
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import Example, example, scopes
from modelcheck.solver.formulas.algebra import some
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.formulas.system import System
from modelcheck.solver.induction import Induction, after
from modelcheck.solver.queries import Answer, Question, Settings, ask, ask_all, question

ALIVE = "the axioms hold and a step can be taken"

_QUICK = 3.0
"""Seconds for a question, before a small instance is looked at."""


@frozen
class Judged:
    """What the solver has to say of an argument.

    example  a counterexample in a finite instance; what it means is for the search to say
    unknown  why nothing is known, if something was not answered
    """

    argument: Argument
    queries: tuple[Query, ...]
    example: Example | None = None
    unknown: str | None = None
    found: tuple[str, ...] = ()
    scope: tuple[tuple[str, str], ...] | None = None

    @property
    def proved(self) -> bool:
        """Whether every question had the answer that proves the goals."""
        return self.example is None and self.unknown is None


def judge(
    proof: Proof,
    argument: Argument,
    known: tuple[Invariant, ...],
    instances: Instances,
    settings: Settings,
    certificate: Certificate | None = None,
    told: Callable[[str], None] | None = None,
) -> Judged:
    """What comes of one argument by induction or k-induction.

    known        invariants that arguments before have proved
    certificate  takes the questions that were answered as the proof needs them
    told         called with what is being done, in a few words
    """
    lemmas = tuple(each for each in argument.lemmas if each not in known)
    induction = Induction(proof, evolve(argument, lemmas=lemmas), known)
    quick = settings.each_within(_QUICK)
    queries: list[Query] = []
    unknown: str | None = None
    try:
        for asked, answer in ask_all(list(induction.plain_questions()), quick):
            if answer.status == "unsat":
                queries.append(_query(asked, answer, "proved"))
                if certificate is not None:
                    certificate.add(asked, "unsat")
        questions = list(induction.questions({(each.name, each.line) for each in queries}))
    except Unsupported as unsupported:
        reason = f"the encoding has no formula for {unsupported.what}"
        return Judged(argument, (), unknown=reason)
    for asked, answer in ask_all(questions, quick):
        if told is not None:
            told(f"{len(queries)} queries, at {asked.about}")
        if answer.status != "unsat":
            found = _example(induction, asked, known, instances, settings)
            if found is not None:
                queries.append(_query(asked, answer, "counterexample"))
                return Judged(argument, tuple(queries), found)
            answer = ask(asked, settings)
        if answer.status == "unsat":
            queries.append(_query(asked, answer, "proved"))
            if certificate is not None:
                certificate.add(asked, "unsat")
            continue
        queries.append(_query(asked, answer, "unknown"))
        unknown = unknown or _why(queries[-1], answer)
        if settings.late:
            break
    return Judged(argument, tuple(queries), unknown=unknown)


def _query(asked: Question, answer: Answer, word: str) -> Query:
    reason = answer.reason if word == "unknown" else None
    return Query(asked.about, asked.name, asked.line, word, answer.seconds, reason)  # type: ignore[arg-type]


def _why(query: Query, answer: Answer) -> str:
    where = f"`{query.name}` and {query.about}"
    if answer.status == "sat":
        return f"the solver has a counterexample to {where}, and no small instance has one"
    return f"the solver does not know about {where}: {answer.reason}"


def _example(
    induction: Induction,
    asked: Question,
    known: tuple[Invariant, ...],
    instances: Instances,
    settings: Settings,
) -> Example | None:
    steps = next((k for k in range(induction.argument.k) if after(k) == asked.about), None)
    each = next(e for e in induction.judged if e.name == asked.name)
    if steps is not None and not isinstance(each, Invariant):
        return None
    about = (asked.about, asked.name, asked.line)
    return example(induction.proof, induction.argument, known, about, instances, settings, steps)


def alive(
    proof: Proof,
    instances: Instances,
    settings: Settings,
    certificate: Certificate | None = None,
) -> tuple[tuple[str, str], ...] | None:
    """The smallest instance in which the axioms hold and a step can be taken; None if none was."""
    for sizes, instance in scopes(proof, instances):
        if settings.late:
            break
        system = System(instance.model)
        state = system.state("s")
        try:
            initial, _ = system.initial(state)
            steps = some(step.taken for step in system.steps(state))
        except Unsupported:
            continue
        asked = question(ALIVE, "", 0, (system.typed(state), initial, steps))
        if ask(asked, settings).status == "sat":
            if certificate is not None:
                certificate.add(asked, "sat")
            return proof.shown(sizes)
    return None
