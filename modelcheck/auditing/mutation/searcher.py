"""Builds mutants and searches them. Each process of an audit has one `MutantSearcher`.

To save compilations, a *group* of mutants is put into one model (see `switch.py`). If that model is
rejected, each is built alone.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from functools import lru_cache, partial
from typing import TypeAlias

from attrs import evolve

from modelcheck.auditing.bounds import Bounds, recording, widened, with_fixed_bounds
from modelcheck.auditing.mutation import equivalence
from modelcheck.auditing.mutation.mutants import Mutant, Mutation
from modelcheck.auditing.mutation.result import CheckViolation
from modelcheck.auditing.mutation.separation import Separated
from modelcheck.auditing.mutation.switch import Switched, with_switch
from modelcheck.auditing.mutation.trials import OVERFLOWS, MutantEffort, MutationTarget, Trial
from modelcheck.auditing.searches import decide_all, expecting_failure, without_traces
from modelcheck.checking.allowance import COMPILING, work_of
from modelcheck.checking.empty_check import nothing_to_check
from modelcheck.checking.scenarios import run_scenarios
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import ERROR_KINDS, Check, ExpectHolds, Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.control import ANY_VIOLATION
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.shared_code import SharedCode
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime, stopping_when

_SHORT_SEARCH = 30_000
"""The number of states in which a mutant is searched for all its violations, not just the first."""

Group: TypeAlias = tuple[int, ...]
"""The indexes of mutants that are compiled together."""

type _Work[T] = Callable[[Check, SharedCode | None], T]


class MutantSearcher:
    """Builds and searches the mutants of one file. Mutants are given by their index.

    most_states  a mutant that violates nothing in this many stored states, or in 10 times as many
                 as its check has, is given up
    """

    def __init__(
        self,
        file: File,
        separated: Separated,
        mutants: Sequence[Mutant],
        most_states: int,
        variants: Variants,
    ) -> None:
        self.file = file
        self.variants = variants
        self.mutants = mutants
        self.separated = separated
        self._tree = separated.file
        self._most_states = most_states
        self._resolved = lru_cache(maxsize=256)(self._resolve)
        self._together = lru_cache(maxsize=4)(self._resolve_together)
        self._switched = lru_cache(maxsize=1)(self._switch)
        self._originals: dict[tuple[str, Settings], tuple[equivalence.Original, Bounds]] = {}

    @property
    def deadline(self) -> Deadline:
        """When all work must end."""
        return self.variants.deadline

    # --- building ---

    def of_tree(self, file: tree.File) -> MutantSearcher:
        """Return a searcher of the same mutants in a file that has further declarations."""
        parts = evolve(self.separated, file=file)
        return MutantSearcher(self.file, parts, self.mutants, self._most_states, self.variants)

    def is_well_typed(self, index: int) -> bool:
        """Return true if the resolver accepts a mutant."""
        try:
            self._resolved(index)
        except SpecError:
            return False
        return True

    def check_of(self, index: int | None, target: MutationTarget) -> Check:
        """Instantiate a mutant, or for None the unchanged protocol. Raises SpecError."""
        rule = None if index is None else self.mutants[index].rule
        removed = Settings(rules={rule: False} if rule else {})
        # All named rules are removed from the one unchanged file, which is resolved only once.
        return self._resolved(None if rule else index).instance(
            target.check, target.sizes | removed
        )

    def unshareable(self, group: Group) -> Group | None:
        """Return None if the resolver accepts these mutants behind a switch.

        Otherwise return the likely causes: some of those at whose places it reports errors.
        """
        try:
            self._together(group)
        except SpecError as rejected:
            spans = [
                diagnostic.primary.span for diagnostic in rejected.diagnostics if diagnostic.primary
            ]
            near = [i for i in group if any(self.mutants[i].span.overlaps(at) for at in spans)]
            return tuple([i for i in near if self.mutants[i].may_be_ill_typed] or near)
        return None

    def _resolve_together(self, group: Group) -> File:
        parsed = with_switch(self._tree, [self.mutants[index] for index in group])
        return loader.load_parsed(self.file.resolved.source, parsed)

    def _switch(self, group: Group, check: str, sizes: Settings) -> Switched | None:
        try:
            return Switched(self._together(group).instance(check, sizes))
        except SpecError:  # one of the mutants is rejected at these sizes
            return None

    def _searched[T](self, index: int, target: MutationTarget, group: Group, work: _Work[T]) -> T:
        """Apply `work` to the check of a mutant, with the code of its group if possible."""
        if index in group and len(group) > 1:
            switched = self._switched(group, target.check, target.sizes)
            if switched is not None:
                try:
                    return work(switched.selecting(group.index(index)), switched.code)
                except SpecError as rejected:
                    # Any other error may be due to another mutant of the group.
                    if rejected.diagnostics[0].id == "keeps-growing":
                        raise
        return work(self.check_of(index, target), None)

    def _resolve(self, index: int | None) -> File:
        parsed = self._tree if index is None else self.mutants[index].applied(self._tree)
        return loader.load_parsed(self.file.resolved.source, parsed)

    # --- searching ---

    def _first_violation(
        self, check: Check, target: MutationTarget, states: int, code: SharedCode | None
    ) -> Outcome:
        """Search until a claim is violated, or a new error other than an overflow occurs."""
        required = target.claims | frozenset(ERROR_KINDS) - target.errors - OVERFLOWS
        # All that is not required is declared an expected failure, at which a search does not stop.
        expectations = (ExpectHolds(), *expecting_failure(check.model, required))
        variants = without_traces(self.variants, check, states, code)
        variants = variants.with_options(until=(ANY_VIOLATION,))
        return variants.search(evolve(check, expectations=expectations))

    def trial(
        self, index: int, target: MutationTarget, group: Group, effort: MutantEffort
    ) -> Trial:
        """Search a mutant in a target, and run the target's scenarios.

        group  the mutants that are searched in this target next; it need not contain this one
        """
        unfinished = Trial(open=target.claims | target.scenarios)
        if self.deadline.is_over():
            return unfinished
        if self.mutants[index].kind is Mutation.FAIRNESS and not target.has_liveness:
            return Trial()
        if target.errors & OVERFLOWS:  # the protocol's own error would hide that of a fixed bound
            target = evolve(target, bounds=())
        elif self.mutants[index].rule:  # a mere overflow would be a finding, so widen the bounds
            target = evolve(target, bounds=tuple(widened(dict(target.bounds)).items()))
        try:
            with stopping_when(self.deadline.is_over):
                return self._searched(index, target, group, partial(self._trial, target, effort))
        except SpecError as rejected:
            return evolve(unfinished, errors=(rejected.diagnostics[0].id,), work=COMPILING)
        except OutOfTime, MemoryError:
            return unfinished

    def _trial(
        self, target: MutationTarget, effort: MutantEffort, check: Check, code: SharedCode | None
    ) -> Trial:
        """Search briefly for all violations; if that shows none, search further for the first.

        An overflow alone is not conclusive, so the search goes on after it. Raises SpecError.

        effort  ALL gives the whole limit to the first search. FIRST, BOUNDED and PERSIST differ
                only in their limits
        code    the machine code of the mutant's group; None if it is built alone
        """
        scenarios = run_scenarios(check) if target.scenarios else ()
        if not target.claims:
            return _trial_of(scenarios, target, None)
        check = with_fixed_bounds(check, dict(target.bounds))
        full_limit = 3 * target.states + (_SHORT_SEARCH if effort is MutantEffort.BOUNDED else 5000)
        brief_limit = full_limit if effort is MutantEffort.ALL else min(full_limit, _SHORT_SEARCH)
        if effort in (MutantEffort.BOUNDED, MutantEffort.FIRST) and target.states > _SHORT_SEARCH:
            brief_limit //= 4  # this search can hardly finish, and the next one starts again
        if effort is MutantEffort.PERSIST:  # a limit counts the states before symmetry reduction
            full_limit = max(
                self._most_states * target.states // max(1, target.stored), 10 * target.states
            )
        likely_states = 3 * target.states if code is None else None  # shared code is compiled once
        outcome = decide_all(self.variants, check, brief_limit, code, likely_states)
        trial = _trial_of((*outcome.results, *scenarios), target, outcome)
        work = work_of(outcome, is_shared=code is not None)
        if brief_limit < full_limit and outcome.limits and not trial.is_conclusive:
            outcome = self._first_violation(check, target, full_limit, code)
            trial = _trial_of((*outcome.results, *scenarios), target, outcome)
            work += work_of(outcome, is_shared=code is not None)
        if not trial.is_noticed:  # only then can a loop change whether the check passes
            outcome, seeking = self.variants.with_loops(outcome, target.claims)
            trial = _trial_of((*outcome.results, *scenarios), target, outcome)
            work += seeking
        # `check` rejects a model without an initial state or a step, and so notices this mutant.
        if (nothing := nothing_to_check(outcome)) is not None:
            raise SpecError([nothing])
        return evolve(trial, work=work)

    def lost_failures(
        self, index: int, control: MutationTarget, group: Group
    ) -> list[CheckViolation] | None:
        """Return the failures that a check expects, and that a mutant is shown not to have.

        Returns None if it lost none so far, but the search ended before it had found them all.
        """

        def search_for_failures(check: Check, code: SharedCode | None) -> Outcome:
            check = evolve(check, expectations=tuple(expecting_failure(check.model, ())))
            states = 3 * control.states + _SHORT_SEARCH
            variants = without_traces(self.variants, check, states, code)
            outcome = variants.with_options(until=sorted(control.claims)).search(check)
            return variants.with_loops(outcome, control.claims)[0]

        if self.deadline.is_over():
            return None
        try:
            with stopping_when(self.deadline.is_over):
                outcome = self._searched(index, control, group, search_for_failures)
        except SpecError:
            return []
        except OutOfTime, MemoryError:
            return None
        expected = [result for result in outcome.results if result.name in control.claims]
        lost = [CheckViolation.of(r, control.check) for r in expected if r.verdict is Verdict.HOLDS]
        is_open = any(result.verdict is Verdict.UNDECIDED for result in expected)
        return None if is_open and not lost else lost

    # --- comparing ---

    def has_same_runs(
        self,
        index: int,
        targets: Sequence[MutationTarget],
        trials: dict[str, Trial],
        too_large: Collection[str],
    ) -> bool | None:
        """Return true if a mutant is shown to be equivalent; None if the audit must end.

        An equivalent mutant is no finding, so this must be exact in every check. Neither equal
        numbers of states nor equal runs in smaller checks show that a large check has equal runs.

        trials     its complete trials in all the targets
        too_large  the checks in which it may not be compared state by state
        """
        mutant = self.mutants[index]
        if mutant.kind is Mutation.FAIRNESS:
            return False
        compared = []
        for target in (target for target in targets if target.claims):
            # Another mutant in the same code may have forced the search to store an unread ghost,
            # or to merge stages. Otherwise `counts` has the mutant's `states` and `generated`.
            counts = trials[target.check].counts if target.has_whole_counts else None
            if mutant.adds_steps and counts == (target.states, target.generated):
                continue  # it has all steps of the protocol, and no more
            # A fault that changes no variable still adds states, because it is counted.
            if not mutant.environment and counts is not None and counts[0] != target.states:
                return False
            compared.append(target)
        if any(target.check in too_large for target in compared):
            return False
        try:
            return all(self.is_equivalent(index, target) for target in compared)
        except OutOfTime, MemoryError:
            return None
        except SpecError:
            return False

    def is_equivalent(self, index: int, target: MutationTarget) -> bool:
        """Return true if a mutant has the same runs as the protocol. Raises OutOfTime."""
        # Targets are compared by identity, and a worker gets a new copy with each task.
        key = target.check, target.sizes
        with stopping_when(self.deadline.is_over):
            if key not in self._originals:
                self._originals[key] = self._list_states(target)
            original, bounds = self._originals[key]
            return original.is_equivalent(_with_bounds(self.check_of(index, target), bounds))

    def _list_states(self, target: MutationTarget) -> tuple[equivalence.Original, Bounds]:
        """List the states of the protocol; also return the inferred bounds that they need."""
        sized = original = self.check_of(None, target)
        bounds: Bounds = {}
        if original.model.inferred:
            outcome = decide_all(self.variants, recording(original, bounds), target.states + 1)
            if not outcome.complete:
                raise OutOfTime
            sized = outcome.check
        states = equivalence.reachable_states(sized, self.deadline)
        return equivalence.Original(_with_bounds(original, bounds), sized.model, states), bounds


def _with_bounds(check: Check, bounds: Bounds) -> Model:
    """The model of a check with these sizes of its inferred bounds. Raises SpecError."""
    return check.resized(bounds).model if bounds and check.resized else check.model


def _trial_of(
    results: Sequence[PropertyResult], target: MutationTarget, outcome: Outcome | None
) -> Trial:
    """Compare the results of a mutant with those of the unchanged protocol.

    outcome  None if only scenarios were run
    """
    # `check` does not pass a line whose assumption no run meets, and so notices that mutant too.
    violated = [
        result
        for result in results
        if result.verdict in VIOLATED or result.reason is UndecidedReason.UNMET_ASSUMPTION
    ]
    errors = [r.name for r in violated if r.kind in ERROR_KINDS and r.name not in target.errors]
    required = target.claims | target.scenarios
    violations = []
    for result in (result for result in violated if result.name in required):
        if result.kind == "scenario" and result.failure is not None:
            errors.append(result.failure.kind)
        # A step with a runtime error is not taken, which alone can put a goal out of reach.
        elif not (errors and result.misses_a_goal):
            violations.append(CheckViolation.of(result, target.check))
    holding = {result.name for result in results if result.verdict is Verdict.HOLDS}
    # A runtime error may lie behind the end of a search that has decided all claims.
    unsearched = (
        frozenset(ERROR_KINDS) if outcome is not None and not outcome.complete else frozenset()
    )
    counts = None
    if outcome is not None and outcome.complete:
        counts = outcome.stats.distinct, outcome.stats.generated
    return Trial(
        violations=tuple(violations),
        errors=tuple(dict.fromkeys(errors)),
        open=(required - holding - {violation.name for violation in violations}) | unsearched,
        counts=counts,
        assumptions=() if outcome is None else outcome.caveats.assumptions,
    )
