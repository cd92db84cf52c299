"""A proof, argument by argument."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping
from contextlib import closing

from attrs import evolve

from modelcheck.classes import frozen
from modelcheck.model.model import Invariant
from modelcheck.model.proof import Argument, Instances, Proof, Query
from modelcheck.model.query_subject import NonVacuity
from modelcheck.solver.certificate import Certificate
from modelcheck.solver.counterexample import Example, example, scopes
from modelcheck.solver.formulas.algebra import some
from modelcheck.solver.formulas.symbols import Unsupported
from modelcheck.solver.formulas.system import System
from modelcheck.solver.induction import Induction
from modelcheck.solver.queries import TIME_UP, Answer, Question, Settings, ask, ask_all, question

_QUICK = 3.0
"""Seconds for a question, before a small instance is looked at."""


@frozen
class Judged:
    """What the solver has to say of an argument.

    example    a counterexample in a finite instance; what it means is for the search to say
    unknown    why nothing is known, if something was not answered
    broken_in  the sizes of instances in which a run was seen to break a goal or a lemma
    """

    argument: Argument
    queries: tuple[Query, ...]
    example: Example | None = None
    unknown: str | None = None
    found: str | None = None
    broken_in: tuple[Mapping[str, int], ...] = ()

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
    tell = told or (lambda _: None)
    quick = settings.each_within(_QUICK)
    queries: list[Query] = []
    open_: dict[Question, Answer] = {}

    def keep(asked: Question, answer: Answer) -> None:
        queries.append(_query(asked, answer, "proved"))
        if certificate is not None:
            certificate.add(asked, "unsat")

    def refuted(questions: Iterable[Question], how: Settings) -> Example | None:
        """The first counterexample. What has neither that nor a proof is left open."""
        with closing(ask_all(questions, how)) as answers:
            for asked, answer in answers:
                open_.pop(asked, None)
                if answer.status == "unsat":
                    keep(asked, answer)
                else:
                    tell(f"looking for a counterexample to {asked.name} and {asked.about}")
                    seconds = None if answer.status == "sat" else how.seconds
                    found = example(induction, asked, instances, settings, seconds)
                    if found is not None:
                        queries.append(_query(asked, answer, "counterexample"))
                        return found
                    open_[asked] = answer
                if settings.late:
                    break
                tell(f"{len(queries)} queries proved, {len(open_)} open, at {asked.about}")
        return None

    try:
        for asked, answer in ask_all(induction.plain_questions(), quick):
            if answer.status == "unsat":
                keep(asked, answer)
        done = {(each.name, each.line) for each in queries}
        # A hard question waits, so that it keeps no counterexample to a later one waiting.
        found = refuted(induction.questions(done), quick)
    except Unsupported as unsupported:
        reason = f"the encoding has no formula for {unsupported.what}"
        return Judged(argument, (), unknown=reason)
    # Past the deadline, questions may have been left out: nothing is proved then.
    unknown = TIME_UP if settings.late else None
    if found is None and unknown is None:
        found = refuted([each for each in open_ if open_[each].status == "unknown"], settings)
    if found is not None:
        return Judged(argument, tuple(queries), found)
    queries += [_query(asked, answer, "unknown") for asked, answer in open_.items()]
    reasons = (_why(asked, answer) for asked, answer in open_.items())
    return Judged(argument, tuple(queries), unknown=unknown or next(reasons, None))


def _query(asked: Question, answer: Answer, word: str) -> Query:
    reason = answer.reason if word == "unknown" else None
    return Query(asked.about, asked.name, asked.line, word, answer.seconds, reason)  # type: ignore[arg-type]


def _why(query: Question, answer: Answer) -> str:
    where = f"`{query.name}` and {query.about}"
    if answer.status == "sat":
        return f"the solver has a counterexample to {where}, and no small instance has one"
    return f"the solver does not know about {where}: {answer.reason}"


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
        asked = question(NonVacuity(), "", 0, (system.typed(state), initial, steps))
        if ask(asked, settings).status == "sat":
            if certificate is not None:
                certificate.add(asked, "sat")
            return proof.shown(sizes)
    return None
