"""Guesses which hypotheses a hard query needs, from the unsat cores of finite instances.

A query assumes every conjunct of every lemma, and usually needs a few. Each of the others gives the
solver more quantifiers to instantiate. In a finite instance, an unsat core tells which are needed.

Nothing here is trusted: if some assertions of a query contradict one another, so do all. If a
conjunct is missing, the smaller query is only not proved.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable, Iterator, Mapping, Sequence
from contextlib import suppress
from typing import NamedTuple

import z3
from attrs import evolve, field

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Term
from modelcheck.engines.solver.counterexample import (
    BRIEF_WORK,
    LARGEST,
    SMALL,
    Examples,
    sizable,
)
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.options import Z3_UNITS, ProofOptions, WorkCounter
from modelcheck.engines.solver.query import Query
from modelcheck.support.lazy_attrs import define

_WORK = BRIEF_WORK
"""The work for encoding the instances of one query, and as much again for finding their cores."""

_CHECK_WORK = 6_000_000
"""Z3's work for one call."""


class _Key(NamedTuple):
    """A hypothesis in any instance. Each has expressions of its own, but in the same order."""

    number: int
    is_after: bool


class _Refuted(Exception):
    """A finite instance has a counterexample to the whole query."""


@define(eq=False)
class NeededConjuncts:
    """The guesses for the queries of `examples.induction`.

    refuted  the queries that an instance seems to refute. That may be spurious: see `Examples`
    """

    examples: Examples
    refuted: set[Query] = field(factory=set, init=False)
    _of_query: dict[Query, set[_Key]] = field(factory=dict, init=False)
    _of_line: dict[tuple[str, int], set[_Key]] = field(factory=lambda: defaultdict(set), init=False)
    """What a conjunct has needed so far, under any action."""

    def conjuncts(self, query: Query) -> tuple[Term, ...]:
        """Return the other conjuncts that a query has needed in the instances that were tried."""
        assumed = self.examples.induction.assumed_conjuncts
        numbers = {key.number for key in self._of_query.get(query, ())}
        needed = (assumed[number] for number in sorted(numbers))
        return tuple(conjunct for conjunct in needed if conjunct is not query.goal)

    def free_guess(self, query: Query) -> set[int] | None:
        """Return the indices of the assertions that the conjunct has not needed for other actions.

        None if nothing is known of it yet.
        """
        of_line = self._of_line[query.name, query.conjunct]
        return self._left_out(query, of_line) if of_line else None

    def guesses(self, query: Query, options: ProofOptions) -> Iterator[set[int]]:
        """Yield the indices of assertions to leave out, from ever larger instances."""
        of_line = self._of_line[query.name, query.conjunct]
        for needed in self._cores(query, _typical_sizes(self.examples.induction.proof), options):
            yield self._left_out(query, needed)
            yield self._left_out(query, of_line)

    def best_guess(self, query: Query, options: ProofOptions) -> set[int] | None:
        """Return what no instance needs that can be tried in a few seconds; None if none tells."""
        cores = list(self._cores(query, None, options))
        return self._left_out(query, cores[-1]) if cores and query not in self.refuted else None

    def _left_out(self, query: Query, needed: set[_Key]) -> set[int]:
        keys = _keys(query, self.examples.induction.assumed_conjuncts)
        unneeded = (h for h in query.hypotheses if keys[h.at] not in needed)
        return {hypothesis.at for hypothesis in unneeded if not query.is_basic(hypothesis)}

    def _cores(
        self, query: Query, wanted: Iterable[Mapping[str, int]] | None, options: ProofOptions
    ) -> Iterator[set[_Key]]:
        """Yield after each instance what is needed so far: three nodes may need more than two."""
        keys = _keys(query, self.examples.induction.assumed_conjuncts)
        basic = [hypothesis for hypothesis in query.hypotheses if query.is_basic(hypothesis)]
        own = {keys[hypothesis.at] for hypothesis in basic if hypothesis.conjunct is query.goal}
        needed = self._of_query.get(query) or own
        # Every guess keeps the basic hypotheses. Only a report needs to know which of them matter.
        kept = set() if wanted is None else {keys[hypothesis.at] for hypothesis in basic}
        counting = evolve(options, work=_CHECK_WORK, work_done=WorkCounter())
        for sizes, conjuncts, finite in self.examples.finite_queries(query, wanted, options, _WORK):
            try:
                more = _further_hypotheses(finite, conjuncts, needed | kept, counting)
            except _Refuted:
                self.refuted.add(query)
                return
            if more is None:
                return
            self.examples.note_inductive(query, sizes)
            needed = self._of_query[query] = needed | more
            self._of_line[query.name, query.conjunct] |= needed
            yield needed
            if sum(counting.work_done.calls) >= _WORK * Z3_UNITS:
                return


def _typical_sizes(proof: Proof) -> Iterator[dict[str, int]]:
    """Yield sizes at which most lemmas matter. With one epoch, a lemma about two is vacuous."""
    twos = dict.fromkeys(sizable(proof), SMALL) | dict.fromkeys(proof.truths, 1)
    yield twos
    yield twos | dict.fromkeys(proof.truths, 0)
    yield twos | dict.fromkeys(proof.sorts, LARGEST)


def _keys(query: Query, conjuncts: Sequence[Term]) -> dict[int, _Key]:
    """Map the index of each hypothesis among the assertions to its key."""
    numbers = {id(conjunct): number for number, conjunct in enumerate(conjuncts)}
    return {h.at: _Key(numbers[id(h.conjunct)], h.is_after) for h in query.hypotheses}


def _further_hypotheses(
    query: Query, conjuncts: Sequence[Term], given: set[_Key], options: ProofOptions
) -> set[_Key] | None:
    """Find few hypotheses that prove a query with the given ones; None if the solver gives up.

    Raises _Refuted.
    """
    # The hypotheses about the next state are seldom needed, and take most of the time.
    if after := {hypothesis.at for hypothesis in query.hypotheses if hypothesis.is_after}:
        with suppress(_Refuted):
            return _further_hypotheses(query.without(after), conjuncts, given, options)
    solver = Incremental(options, simple=True)
    keys = _keys(query, conjuncts)
    optional = sorted(set(keys.values()) - given)
    switches = {key: z3.Bool(f"conjunct {key.number} {key.is_after}") for key in optional}
    for at, assertion in enumerate(query.assertions):
        switch = switches.get(keys[at]) if at in keys else None
        solver.add(assertion if switch is None else z3.Implies(switch, assertion))

    def check(chosen: Iterable[_Key]) -> z3.CheckSatResult:
        return solver.check(*(switches[key] for key in chosen))

    def last_core() -> list[_Key]:
        used = {switch.get_id() for switch in solver.core()}
        return [key for key in optional if switches[key].get_id() in used]

    if check([]) == z3.unsat:
        return set()
    status = check(optional)
    if status == z3.sat:
        raise _Refuted
    if status != z3.unsat:
        return None
    core = last_core()
    for key in tuple(core):  # Z3's cores are not minimal
        if key in core and check(other for other in core if other != key) == z3.unsat:
            core = last_core()
    return set(core)
