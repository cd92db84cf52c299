"""Selects the candidates that make the goals inductive in one finite instance.

This is Houdini, but a candidate is given to the solver only when it excludes a counterexample to
induction. Hundreds hold in the runs, and a dozen are needed.
"""

from __future__ import annotations

from collections.abc import Container, Iterable, Iterator, Sequence
from contextlib import suppress
from typing import Any

from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.interpreter.frame import Failed, Frame
from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import Goal
from modelcheck.core.model.terms import Let, Term
from modelcheck.core.model.types import BOOL
from modelcheck.core.model.values import State
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.quorum.candidates import Candidate
from modelcheck.engines.proving.lemmas.quorum.remembered import CAST, RememberedVotes
from modelcheck.engines.proving.lemmas.solver import Solver
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.stopping import spend

_QUERY_WORK = 2_000
"""What a query counts for a `WorkLimit`."""


class Selection:
    """The candidates that are not refuted, and what each needs. Raises OutOfTime and Unsupported.

    pool  the cheapest first
    """

    def __init__(
        self,
        votes: RememberedVotes,
        instance: FiniteInstance,
        pool: Sequence[Candidate],
        known: tuple[Invariant, ...],
        options: ProofOptions,
    ) -> None:
        self._votes = votes
        self._instance = instance
        self._solver = Solver(instance, (), known, options)
        # With `let`, the votes are encoded once for a lemma, and not for each of its elements.
        self._pool = {
            candidate: Invariant("", (Let(CAST, votes.all_cast, candidate.term, type=BOOL),))
            for candidate in pool
        }
        self._active = set[Candidate]()
        self.needs: dict[Candidate, list[Candidate]] = {}

    def is_inductive(self, candidate: Candidate) -> bool:
        """Find all that a candidate needs, and return false if it is dropped on the way."""
        while candidate in self._pool:
            waiting = (needed for needed in self.closure([candidate]) if needed not in self.needs)
            if (claim := next(waiting, None)) is None:
                return True
            self._active.add(claim)
            core = self._core(self._pool[claim], ())
            if core is None:
                self.drop([claim])
            else:
                self.needs[claim] = core
        return False

    def support(self, goal: Goal, assumed: Sequence[Invariant]) -> list[Candidate] | None:
        """Return inductive candidates under which no step breaks a goal; None if there are none."""
        while (core := self._core(goal, assumed)) is not None:
            if all(map(self.is_inductive, core)):
                return self.closure(core)
        return None

    def closure(self, some: Iterable[Candidate]) -> list[Candidate]:
        """Add to some candidates those that they need, as far as that is known."""
        return list(reachable(some, lambda candidate: self.needs.get(candidate, ())))

    def drop(self, refuted: Iterable[Candidate]) -> None:
        """Remove candidates, and forget what was shown with them."""
        for candidate in refuted:
            self._pool.pop(candidate, None)
        self.needs = {c: core for c, core in self.needs.items() if self._pool.keys() >= {c, *core}}

    def _core(self, goal: Goal, assumed: Sequence[Invariant]) -> list[Candidate] | None:
        """Return few candidates that keep steps from breaking a goal; None if all do not."""
        while (core := self._ask(goal, assumed, self._active)) is None:
            cti = self._solver.cti()
            excluding = None if cti.before is None else next(self._false_in(cti.before), None)
            if excluding is None or excluding in self._active:
                if excluding is None:  # all hold before the step, so these are not inductive
                    self.drop(list(self._false_in(cti.after)))
                return None
            self._active.add(excluding)
        # Each new one needs a proof of its own, so the most costly are left out first.
        for candidate in reversed(list(core)):
            if (
                candidate in core
                and candidate not in self.needs
                and self._pool[candidate] is not goal
            ):
                smaller = self._ask(goal, assumed, {*self.needs, *core} - {candidate})
                core = core if smaller is None else smaller
        return core

    def _ask(
        self, goal: Goal, assumed: Sequence[Invariant], usable: Container[Candidate]
    ) -> list[Candidate] | None:
        spend(_QUERY_WORK)
        chosen = [candidate for candidate in self._pool if candidate in usable]
        core = self._solver.core(goal, [*(self._pool[candidate] for candidate in chosen), *assumed])
        return None if core is None else [chosen[i] for i in sorted(core) if i < len(chosen)]

    def _false_in(self, state: State) -> Iterator[Candidate]:
        votes = self._evaluated(self._votes.all_cast, Frame(state, {}))
        return (c for c in self._pool if not self._evaluated(c.term, Frame(state, {CAST: votes})))

    def _evaluated(self, term: Term, frame: Frame) -> Any:
        with suppress(Failed):
            return self._instance.evaluators.of(self._instance.instantiated(term))(frame)
        return ()
