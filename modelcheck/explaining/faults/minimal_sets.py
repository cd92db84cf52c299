"""Finds the minimal sets of faults with which a violation occurs.

A set of faults is a `Point` of a lattice, with 1 for each fault that keeps its budget and 0 for
each that is disabled. The causes are the lowest points with a violation.

For example, with the faults (crash, lose), a trace that has only crashes puts a violation at (1,
0), and so at (1, 1). If (0, 0) holds and (0, 1) does not, each fault alone is a cause.
"""

from __future__ import annotations

from collections.abc import Sequence
from itertools import compress

from attrs import evolve

from modelcheck.checking.allowance import Allowance
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants, expecting_to_hold
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.check_result import Cause, Causes
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import Evaluated, UndecidedReason, Where
from modelcheck.explaining.explanations import search_and_explain
from modelcheck.explaining.faults.lattice import Lattice, Point, verdicts_of
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline

ALLOWANCE = 600_000
"""The work for all causes of one check, in states."""

_STATES_OF_A_SEARCH = 150_000
_MOST_FAULTS = 12
"""The lattice has a point for each set of faults. Any further faults are disabled."""


def _needed_faults(outcome: Outcome, result: PropertyResult) -> set[str]:
    """Return the faults that a violation needs.

    These are the faults in its trace. A runtime error in the guard of a fault also needs that
    fault, although the trace has no step of it.
    """
    where = result.reason
    call = where.name if isinstance(where, Where) and where.part is Evaluated.GUARD else ""
    faults = {action.name for action in outcome.check.model.actions if action.fault}
    return faults & {*result.faults, call.partition("(")[0]}


class MinimalSets:
    """The search for the minimal sets of faults of some `violations` in a check's `outcome`.

    Call `without_faults` first, and then `with_all` if more is wanted.
    """

    def __init__(
        self,
        file: File,
        outcome: Outcome,
        violations: Sequence[PropertyResult],
        options: CheckOptions,
    ) -> None:
        self._file = file
        self._check_name = outcome.check.name
        self._options = options
        # For a property and a point, a search whose trace needs exactly the faults of that point.
        self._witnesses: dict[tuple[str, Point], Outcome] = {}
        used = {fault for violation in violations for fault in violation.faults}
        faults = [a for a in outcome.check.model.actions if a.fault and a.at_most != 0]
        chosen = sorted(faults, key=lambda fault: fault.name not in used)[:_MOST_FAULTS]
        self._varies_all = len(chosen) == len(faults)
        self._budgets = {fault.name: fault.budget for fault in faults if fault in chosen}
        self._no_faults = (0,) * len(chosen)
        names = tuple(violation.name for violation in violations)
        self._refuted = {violation.name for violation in violations if violation.is_refuted}
        self._lattice = Lattice([2] * len(chosen), names, self._decide)
        search = evolve(options.search, keep_going=False, until=names, traced=names)
        # A loop decides only whether a set of faults causes a failure, not a hang at a limit.
        search = evolve(search, loops_of=tuple(sorted(self._refuted)))
        variants = Variants(search, allowance=Allowance(ALLOWANCE))
        self._variants = variants.within(_STATES_OF_A_SEARCH)
        self._record_traces(outcome)

    def without_faults(self, deadline: Deadline) -> tuple[Causes, ...]:
        """Make one search without faults. Return the causes that it settles."""
        self._variants = evolve(self._variants, deadline=deadline)
        undecided = dict.fromkeys(self._lattice.names, Verdict.UNDECIDED)
        self._lattice.record(self._no_faults, undecided | self._decide(self._no_faults))
        names = [n for n in self._lattice.names if (n, self._no_faults) in self._witnesses]
        return tuple(map(self._causes, names))

    def with_all(self, deadline: Deadline) -> tuple[Causes, ...]:
        """Spend the rest of the allowance. Return the causes of each violation."""
        self._variants = evolve(self._variants, deadline=deadline)
        self._lattice.explore(self._variants.is_exhausted, first=self._no_faults)
        return tuple(map(self._causes, self._lattice.names))

    def _settings(self, point: Point) -> Settings:
        enabled = compress(self._budgets.items(), point)
        return Settings(budgets=dict(enabled), other_faults=False)

    def _search(self, point: Point) -> Outcome:
        options = self._options.with_settings(self._settings(point))
        check = self._file.instance(
            self._check_name, options.settings, shown=options.shown, private=options.private
        )
        return search_and_explain(self._variants, expecting_to_hold(check))

    def _decide(self, point: Point) -> dict[str, Verdict]:
        if self._variants.is_exhausted():
            return {}
        if (outcome := self._variants.attempt(lambda: self._search(point))) is None:
            return {}
        self._record_traces(outcome)
        verdicts = verdicts_of(outcome)
        for result in outcome.results:
            if result.verdict in VIOLATED and not self._is_witness(result):
                # Here HOLDS only means that these faults cause no hang within the limits.
                is_excluded = result.at_limit is not None and result.at_limit.all_rely_on_limit
                verdicts[result.name] = Verdict.HOLDS if is_excluded else Verdict.UNDECIDED
            elif result.reason is UndecidedReason.UNMET_ASSUMPTION:
                verdicts[result.name] = Verdict.HOLDS  # no run with these faults violates it
        return verdicts

    def _is_witness(self, result: PropertyResult) -> bool:
        """A violation counts only with its trace, for which the time may have been too short.

        A run that relies on a `limit` is no cause of a failure that does not.
        """
        return result.trace is not None and (result.is_refuted or result.name not in self._refuted)

    def _record_traces(self, outcome: Outcome) -> None:
        """Enter each violation at the faults that its trace uses, which saves searching there."""
        for result in (outcome[name] for name in self._lattice.names):
            needed = _needed_faults(outcome, result)
            if self._is_witness(result) and needed <= self._budgets.keys():
                point = tuple(int(fault in needed) for fault in self._budgets)
                self._witnesses.setdefault((result.name, point), outcome)
                self._lattice.record(point, {result.name: result.verdict})

    def _causes(self, name: str) -> Causes:
        """Return the causes of a property's violation that are known so far.

        They are complete if all faults were varied and no point is undecided, or if the violation
        needs no fault, which leaves room for no other minimal set.
        """
        found = []
        for point in self._lattice.least_violated(name):
            settings = self._settings(point)
            is_minimal = self._lattice.is_minimal(name, point)
            options = self._options.with_settings(settings)
            command = options.command(shipped.called(self._file.path), self._check_name, name)
            outcome = self._witnesses[name, point]
            found.append(Cause(tuple(settings.budgets), is_minimal, command, outcome, settings))
        is_decided = self._varies_all and not self._lattice.least_undecided(name)
        return Causes(name, tuple(found), is_decided or (name, self._no_faults) in self._witnesses)
