"""Records which queries of an induction the solver has proved, and so whether all of them are.

It builds the queries and asks the solver itself. A caller only chooses their order and their work.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Generator, Iterable, Iterator
from contextlib import closing
from functools import cached_property

from attrs import Factory, astuple

from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, ProofStep
from modelcheck.core.results.proof import ProofVerdict, QueryResult, StepResult
from modelcheck.core.results.query_subject import (
    BaseCase,
    BaseStep,
    Consequence,
    InductiveStep,
    Subject,
)
from modelcheck.engines.solver.by_parts import ask_by_parts
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask, ask_all, ask_by_cases
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define

_SUBJECTS: dict[str, Callable[..., Subject]] = {
    kind.__name__: kind for kind in (BaseCase, BaseStep, InductiveStep, Consequence)
}
"""Those of the queries of an induction. Each has one field."""


@define(eq=False)
class Obligations:
    """The queries of one proof step by induction, which a caller may ask in any order and often.

    A query is *pending* from when it is built until it is proved or its conjunct is *derived*: a
    conjunct that follows from other invariants in every state needs no induction.

    _known  the invariants that the induction assumes
    """

    _task: Task
    _step: ProofStep
    _known: tuple[Invariant, ...]
    proved: list[QueryResult] = Factory(list)
    _pending: set[Query] = Factory(set)
    _has_all_queries: bool = False
    _consequences: set[Query] = Factory(set)
    _derived_conjuncts: set[tuple[str, int]] = Factory(set)
    _derived_invariants: set[str] = Factory(set)

    @cached_property
    def induction(self) -> Induction:
        """What builds the queries."""
        return self._task.induction(self._step, self._known)

    @property
    def is_proved(self) -> bool:
        """True if every query has been built, and none is pending."""
        return self._has_all_queries and not self._pending

    @property
    def result(self) -> StepResult:
        """The verdict so far, with the queries that are proved."""
        verdict = ProofVerdict.PROVED if self.is_proved else ProofVerdict.UNKNOWN
        return StepResult(self._step, verdict, tuple(self.proved))

    def recall(self) -> bool:
        """Replace `queries` if an earlier run has proved this very induction; true if it has.

        That saves encoding it, which takes longer than looking up the answers.
        """
        memory = self._task.options.memory
        if memory is None or self._task.certificate is not None:
            return False
        if (kept := memory.recall(self._key)) is None:
            return False
        for kind, detail, name, conjunct in kept:
            about = _SUBJECTS[kind](detail)
            self.proved.append(QueryResult(about, name, conjunct, "proved", is_cached=True))
        self._has_all_queries = True
        return True

    def keep(self) -> None:
        """Let later runs `recall` this induction if it is proved, after `queries` and no others."""
        if self.is_proved and (memory := self._task.options.memory) is not None:
            own = (query for query in self.proved if type(query.about).__name__ in _SUBJECTS)
            rows = [(type(q.about).__name__, *astuple(q.about), q.name, q.conjunct) for q in own]
            memory.keep(self._key, rows)

    @property
    def _key(self) -> tuple[str, str]:
        return "induction", self.induction.fingerprint

    def is_pending(self, query: Query) -> bool:
        """Return true if the proof step still needs this query."""
        return query in self._pending

    def queries(self) -> Iterator[Query]:
        """Build the queries lazily, so that a conjunct which is derived meanwhile gets no more."""
        return self._needing(self.induction.queries(self._derived_conjuncts))

    def queries_deriving(self, names: Container[str]) -> Iterator[Query]:
        """Replace `queries`: the named invariants must follow from the known ones in any state."""
        return self._needing(self.induction.queries_deriving(names))

    def queries_about_errors(self, actions: Iterable[Action]) -> Iterator[Query]:
        """Replace `queries`, to rule out runtime errors only in `init` and in these actions."""
        # For an invariant, the hypothesis of the induction would rest on the other actions too.
        assert self._step.claims == (NO_RUNTIME_ERRORS,)
        return self._needing(self.induction.queries(actions=actions))

    def _needing(self, queries: Iterable[Query]) -> Iterator[Query]:
        for query in queries:
            self._pending.add(query)
            yield query
        self._has_all_queries = True

    def consequences(self, name: str) -> Iterator[Query]:
        """Build the queries that derive each conjunct of an invariant from earlier proof steps."""
        named = [invariant for invariant in self.induction.invariants if invariant.name == name]
        for query in self.induction.consequence_queries(named):
            self._consequences.add(query)
            yield query

    def ask(
        self, queries: Iterable[Query], options: ProofOptions
    ) -> Generator[tuple[Query, Answer]]:
        """Ask `queries` or `consequences`. Yield each that was still needed, with its answer."""
        with closing(ask_all(queries, options)) as answers:
            for query, answer in answers:
                if query in self._pending or query in self._consequences:
                    if answer.status == "unsat":
                        self._record(query, answer, derives=query in self._consequences)
                    yield query, answer

    def ask_by_cases(self, queries: Iterable[Query], options: ProofOptions) -> None:
        """Ask pending queries one case at a time, until one is not proved."""
        for query in queries:
            if (answer := ask_by_cases(query, options)).status != "unsat":
                return
            self._record(query, answer, derives=False)

    def ask_by_parts(self, query: Query, options: ProofOptions) -> Answer:
        """Ask a pending query with its goal split into parts."""
        if (answer := ask_by_parts(query, options)).status == "unsat":
            self._record(query, answer, derives=False)
        return answer

    def ask_without(self, query: Query, left_out: Container[int], options: ProofOptions) -> None:
        """Ask a query without the assertions at these indices. That can only make it harder."""
        smaller = query.without(left_out)
        if (answer := ask(smaller, options)).status == "unsat":
            self._pending.remove(query)
            self.proved.append(self._task.proved(smaller, answer))

    def derive(self, name: str, options: ProofOptions) -> list[tuple[Query, Answer]]:
        """Derive a whole invariant from the others of this proof step; [] if that fails."""
        answered = []
        # An invariant that was derived before is not assumed, or two could prove each other.
        for query in self.induction.derivation_queries(name, self._derived_invariants):
            if (answer := ask(query, options)).status != "unsat":
                return []
            answered.append((query, answer))
        for query, answer in answered:
            self._record(query, answer, derives=True)
            self._derived_invariants.add(name)
        return answered

    def _record(self, query: Query, answer: Answer, *, derives: bool) -> None:
        self.proved.append(self._task.proved(query, answer))
        self._pending.discard(query)
        if derives:
            conjunct = query.name, query.conjunct
            self._derived_conjuncts.add(conjunct)
            self._pending = {q for q in self._pending if (q.name, q.conjunct) != conjunct}
