"""Proves a query by proving each of the cases into which `splitting.py` divides its goal."""

from __future__ import annotations

import time

from attrs import Factory, evolve

from modelcheck.engines.solver.no_answer import Unsolved
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.queries import ask
from modelcheck.engines.solver.query import Answer, Query
from modelcheck.engines.solver.splitting import Case
from modelcheck.engines.solver.strategies import Strategy
from modelcheck.support.lazy_attrs import define

_WORK_BEFORE_SPLITTING = 1_000_000
"""Z3's work for a case that can be split further. One attempt costs less than many small cases."""

_MOST_WORK = {SolverEffort.BOUNDED: 20_000_000, SolverEffort.USUAL: 60_000_000}
"""Z3's work for all cases of a query, after which no further one is begun."""


def ask_by_parts(query: Query, options: ProofOptions) -> Answer:
    """Try to prove a query that has had no answer as a whole. The result is never "sat".

    It ends at the first case that is not proved. With the effort `LEAST` the goal is split once,
    and only the shared solver is asked. With `BOUNDED` or `USUAL`, a case that is not proved soon
    is split again, and one that cannot be split gets the strategies of that effort.
    """
    started = time.monotonic()
    work = _SplitGoal(query, options.within(options.seconds), len(options.work_done.calls))
    cases = Case(query.assertions[-1]).split()
    if not (cases and all(map(work.prove, cases))):
        return evolve(work.failure, seconds=time.monotonic() - started)
    if options.memory is not None:
        options.memory.add_core(options.memory.addresses(query.assertions))
    is_cached = all(answer.is_cached for _, answer in work.proved)
    seconds = time.monotonic() - started
    return Answer("unsat", seconds, is_cached=is_cached, parts=tuple(work.proved))


@define(eq=False)
class _SplitGoal:
    """The work on the cases of one query.

    earlier_calls  the number of calls that `options.work_done` had before
    winners        the strategies that have proved a case, the latest first
    """

    query: Query
    options: ProofOptions
    earlier_calls: int
    proved: list[tuple[Query, Answer]] = Factory(list)
    failure: Answer = Answer("unknown", 0.0, Unsolved.NOT_TRIED)
    winners: list[Strategy] = Factory(list)

    def prove(self, case: Case) -> bool:
        """Return true if a case is proved, as a whole or by its own cases."""
        options = self.options
        if options.effort is SolverEffort.LEAST:
            return self._ask(case, options)
        if sum(options.work_done.calls[self.earlier_calls :]) > _MOST_WORK[options.effort]:
            return False
        preferred = [*self.winners, *(s for s in options.preferred if s not in self.winners)]
        options = evolve(options, preferred=preferred, hints=None)
        if self._ask(case, evolve(options, work=_WORK_BEFORE_SPLITTING)):
            return True
        if options.deadline.is_over():
            return False
        if cases := case.split():
            return all(map(self.prove, cases))
        if self._ask(case, options):
            return True
        if not options.deadline.is_over():
            self.failure = evolve(self.failure, open_case=case.path)
        return False

    def _ask(self, case: Case, options: ProofOptions) -> bool:
        part = evolve(self.query, assertions=(*self.query.assertions[:-1], case.formula()))
        answer = ask(part, options)
        if answer.status != "unsat":
            return False
        self.proved.append((part, answer))
        if (strategy := answer.strategy) is not None:
            self.winners = [strategy, *(other for other in self.winners if other != strategy)]
        return True
