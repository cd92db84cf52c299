"""Searches one check many times, each time with other arguments for its modules.

A search for repairs asks about dozens of such variants, and most of them are small. So each
question gets the cheapest answer that is still exact:

1. A known counterexample is replayed. That can show that a property fails, never that it holds.
2. Constants are folded. A variant that then equals one that was searched shares that outcome.
3. A small model is searched by the interpreter, which ends before it could have been compiled.
   It looks up the steps that it has taken before, in this variant or in another.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator
from itertools import islice
from typing import TypeAlias

from attrs import evolve

from modelcheck.checking.variants.approximate_replay import violated_in_similar_run
from modelcheck.checking.variants.folding import ConstantFolder
from modelcheck.checking.variants.shared_steps import SharedSteps
from modelcheck.checking.variants.variants import Variants, expecting_to_hold
from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.view import Change, Changes
from modelcheck.core.results.outcome import Outcome, holding_in, violated_in
from modelcheck.core.results.trace import Trace
from modelcheck.support.diagnostics import Diagnostic, SpecError

_MOST_INTERPRETED = 3_000
"""The `most_interpreted` of an interpreter that looks most of its steps up."""

_MOST_REPLAYED = 3
"""How many counterexamples of one property are tried before a search."""

_Key: TypeAlias = frozenset[Change]


def merged(changes: Changes) -> Changes:
    """Keep only the last change of each argument."""
    return tuple({(change.module, change.setting): change for change in changes}.values())


def _key(changes: Changes) -> _Key:
    return frozenset(merged(changes))


class ArgumentVariants:
    """One check with other arguments for its modules. Each variant is searched at most once.

    build     builds the check with some changes. Raises SpecError
    variants  makes the searches
    states    the expected size of the first search, which only selects the engine
    build_quickly  as `build`, but its models need not have `module_settings` and assumptions
    """

    def __init__(
        self,
        build: Callable[[Changes], Check],
        variants: Variants,
        states: int = 0,
        build_quickly: Callable[[Changes], Check] | None = None,
    ) -> None:
        self._build = build
        self._build_quickly = build_quickly
        self._undescribed: set[_Key] = set()
        self._states = states
        self._checks: dict[_Key, Check] = {}
        self._folded: dict[_Key, Model] = {}
        self._errors: dict[_Key, Diagnostic] = {}
        self._outcomes: dict[_Key, Outcome] = {}
        self._by_behaviour: dict[str, Outcome] = {}
        self._refuted: dict[_Key, set[str]] = {}
        self._folder = ConstantFolder()
        self._steps = SharedSteps()
        self._variants = evolve(
            variants.with_options(keep_going=True, stop_at_failure=False, until=()),
            interpreter=self._steps.semantics,
            most_interpreted=_MOST_INTERPRETED,
        )

    def check(self, changes: Changes) -> Check | None:
        """Return the check with these changes, which expects `holds`; None if it has an error."""
        key = _key(changes)
        if key not in self._checks and key not in self._errors:
            self._add(changes, self._build_quickly or self._build)
            if self._build_quickly is not None and key in self._checks:
                self._undescribed.add(key)
        return self._checks.get(key)

    def described_check(self, changes: Changes) -> Check | None:
        """As `check`, for a caller that reads the `module_settings` or the assumptions."""
        key = _key(changes)
        if key in self._undescribed or (key not in self._checks and key not in self._errors):
            self._add(changes, self._build)
            self._undescribed.discard(key)
        return self._checks.get(key)

    def _add(self, changes: Changes, build: Callable[[Changes], Check]) -> None:
        key = _key(changes)
        try:
            self._checks[key] = expecting_to_hold(build(merged(changes)))
        except SpecError as error:
            self._errors[key] = error.diagnostics[0]

    def error(self, changes: Changes) -> Diagnostic | None:
        """Return the reason why `check` or `outcome` has returned None."""
        return self._errors.get(_key(changes))

    def outcome(self, changes: Changes) -> Outcome | None:
        """Search all properties of a variant, also past violations. None if it has an error."""
        key = _key(changes)
        check = self.check(changes)
        if check is not None and key not in self._outcomes and key not in self._errors:
            try:
                self._outcomes[key] = self._shared_search(check, key)
            except SpecError as error:
                self._errors[key] = error.diagnostics[0]
        return self._outcomes.get(key)

    def remember(self, changes: Changes, outcome: Outcome) -> None:
        """Take over the outcome of a search with `keep_going` that the caller has made."""
        self._outcomes[_key(changes)] = outcome

    def violated(self, changes: Changes) -> frozenset[str]:
        """Return the names of the properties and errors that a search finds violated."""
        outcome = self.outcome(changes)
        return frozenset() if outcome is None else violated_in(outcome)

    def all_fail(self, changes: Changes, names: Collection[str]) -> bool:
        """Return true if each of these properties has a counterexample."""
        if all(self.is_refuted(changes, name) for name in sorted(names)):
            return True
        return self.violated(changes).issuperset(names)

    def holding(self, changes: Changes, names: Collection[str]) -> frozenset[str]:
        """Return those of the properties that hold in a complete search without errors."""
        outcome = None if self.all_fail(changes, names) else self.outcome(changes)
        return frozenset() if outcome is None else holding_in(outcome).intersection(names)

    def all_hold(self, changes: Changes, names: Collection[str]) -> bool:
        """Return true if all these properties hold in a complete search without errors."""
        if any(self.is_refuted(changes, name) for name in sorted(names)):
            return False
        outcome = self.outcome(changes)
        return outcome is not None and holding_in(outcome).issuperset(names)

    def is_refuted(self, changes: Changes, name: str) -> bool:
        """Return true if a property can be shown to fail without another search."""
        key = _key(changes)
        if key in self._outcomes:
            return name in violated_in(self._outcomes[key])
        refuted = self._refuted.setdefault(key, set())
        check = self.check(changes)
        traces = list(islice(self._counterexamples(key, name), _MOST_REPLAYED))
        if check is not None and traces and name not in refuted:
            semantics = self._steps.semantics(self._folded_model(check, key))
            for trace in traces:
                refuted |= violated_in_similar_run(semantics, trace)
                if name in refuted:
                    break
        return name in refuted

    def _nearest(self, key: _Key) -> list[Outcome]:
        """Return the known outcomes, those with the most similar changes first."""
        keys = sorted(self._outcomes, key=lambda other: len(other ^ key))
        return [self._outcomes[known_key] for known_key in keys]

    def _counterexamples(self, key: _Key, name: str) -> Iterator[Trace]:
        """Yield the known counterexamples of a property that differ in their actions."""
        seen: set[tuple[str, ...]] = set()
        for outcome in self._nearest(key):
            trace = outcome[name].trace if name in violated_in(outcome) else None
            if trace is None:
                continue
            actions = tuple(step.action.name for step in trace.steps)
            if actions not in seen:
                seen.add(actions)
                yield trace

    def _folded_model(self, check: Check, key: _Key) -> Model:
        if key not in self._folded:
            self._folded[key] = self._folder.folded_model(check.model)
        return self._folded[key]

    def _shared_search(self, check: Check, key: _Key) -> Outcome:
        # The states of such a model mean something only with its own bounds and histories.
        if check.model.inferred or check.model.history is not None:
            return self._search(check, key)
        folded = self._folded_model(check, key)
        behaviour = digest(evolve(folded, assumptions=()))
        if behaviour not in self._by_behaviour:
            self._by_behaviour[behaviour] = self._search(evolve(check, model=folded), key)
        return evolve(self._by_behaviour[behaviour], check=check)

    def _search(self, check: Check, key: _Key) -> Outcome:
        nearest = next((outcome.stats.distinct for outcome in self._nearest(key)), self._states)
        # An attempt that fails is wasted, so there must be a margin for a larger variant.
        return self._variants.search(check, likely_states=2 * nearest)
