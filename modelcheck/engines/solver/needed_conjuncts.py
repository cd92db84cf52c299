"""Leaves out of a hard query the conjuncts of invariants that finite instances do not need for it.

A query assumes every conjunct of every lemma, and usually needs a few. Each of the others gives the
solver more quantifiers to instantiate. In a finite instance, an unsat core tells which are needed.

Nothing here is trusted: if some assertions of a query contradict one another, so do all. If a
conjunct is missing, the smaller query is only not proved.
"""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import NamedTuple

import z3
from attrs import evolve

from modelcheck.core.model.terms import Term
from modelcheck.engines.solver.counterexample import BRIEF_WORK, Z3_UNITS, Examples
from modelcheck.engines.solver.induction import Situation
from modelcheck.engines.solver.queries import Incremental, ProofOptions, Query

_WORK = BRIEF_WORK // 2
"""The work for encoding the instances of one query, and as much again for finding their cores."""

_CHECK_WORK = 1_000_000
"""Z3's work for one call."""


class Reduced(NamedTuple):
    """The indices of a query's assertions that no instance needs, and the needed conjuncts."""

    left_out: set[int]
    conjuncts: tuple[Term, ...]


class _Refuted(Exception):
    """A finite instance has a counterexample to the whole query."""


def reduced(query: Query, examples: Examples, options: ProofOptions) -> Reduced | None:
    """Reduce a query of `examples.induction`; None if the instances refute it, or decide nothing.

    Cost: a few seconds, bounded by work.
    """
    needed: set[int] | None = None
    work_left = _WORK
    # A larger instance may need more conjuncts, as three nodes may need one that two do not.
    for conjuncts, situation in examples.situations(query, options, _WORK):
        solver = Incremental(evolve(options, work=_CHECK_WORK))
        try:
            more = _further_conjuncts(
                situation, _numbered(situation, conjuncts), needed or set(), solver
            )
        except _Refuted:
            return None
        if more is not None:
            needed = (needed or set()) | more
        work_left -= solver.work_done // Z3_UNITS
        if more is None or work_left <= 0:
            break
    general = examples.induction.situation_of(query.about, query.name, query.conjunct)
    if needed is None or general is None:
        return None
    conjuncts = examples.induction.assumed_conjuncts
    left_out = {
        at for at, conjunct in _numbered(general, conjuncts).items() if conjunct not in needed
    }
    return Reduced(left_out, tuple(conjuncts[conjunct] for conjunct in sorted(needed)))


def _numbered(situation: Situation, conjuncts: Sequence[Term]) -> dict[int, int]:
    """Map the index of each hypothesis of a query to the index of its conjunct in `conjuncts`.

    Every instance has expressions of its own, so only these indices can be compared.
    """
    numbers = {id(conjunct): number for number, conjunct in enumerate(conjuncts)}
    return {at: numbers[id(conjunct)] for at, conjunct in situation.hypotheses}


def _further_conjuncts(
    situation: Situation, conjunct_at: Mapping[int, int], given: set[int], solver: Incremental
) -> set[int] | None:
    """Find few conjuncts that prove a query with the given ones; None if the solver gives up.

    Raises _Refuted.

    solver  a new one
    """
    optional = sorted(set(conjunct_at.values()) - given)
    switches = {conjunct: z3.Bool(f"conjunct {conjunct}") for conjunct in optional}
    for at, assertion in enumerate(situation.query.assertions):
        switch = switches.get(conjunct_at[at]) if at in conjunct_at else None
        solver.add(assertion if switch is None else z3.Implies(switch, assertion))

    def check(conjuncts: Iterable[int]) -> z3.CheckSatResult:
        return solver.check(*(switches[conjunct] for conjunct in conjuncts))

    def last_core() -> list[int]:
        used = {switch.get_id() for switch in solver.core()}
        return [conjunct for conjunct in optional if switches[conjunct].get_id() in used]

    if check([]) == z3.unsat:
        return set()
    status = check(optional)
    if status == z3.sat:
        raise _Refuted
    if status != z3.unsat:
        return None
    core = last_core()
    for conjunct in tuple(core):  # Z3's cores are not minimal
        if conjunct in core and check(other for other in core if other != conjunct) == z3.unsat:
            core = last_core()
    return set(core)
