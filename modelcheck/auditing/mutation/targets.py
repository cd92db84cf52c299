"""Sorts the checks of a file by how the audit uses them for its mutants."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.auditing.mutation.controls import NegativeControl, controls_of
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.core.results.outcome import Outcome
from modelcheck.support.lazy_attrs import frozen

MOST_COMPARED = 200_000
"""Mutants are compared with the protocol in checks with at most this many stored states."""
LARGE = 20_000
"""A check with more stored states than this takes seconds for all the mutants that reach it."""


@frozen(eq=False)
class Targets:
    """The checks in which mutants are searched, each kind in ascending order of size.

    main      each mutant is searched in these until one notices it
    large     large checks that add no claim, action or scenario to the main ones. A mutant is only
              searched in them if a finding depends on it
    controls  the checks that expect a failure
    lemmas    the names of the lemmas
    """

    main: Sequence[MutationTarget]
    large: Sequence[MutationTarget]
    controls: Sequence[NegativeControl]
    lemmas: frozenset[str]

    @classmethod
    def of(
        cls, targets: Sequence[MutationTarget], outcomes: Sequence[Outcome], *, all_main: bool
    ) -> Targets:
        """Sort the targets of the checks with these outcomes. With `all_main`, none is large."""
        main: list[MutationTarget] = []
        large: list[MutationTarget] = []
        for target in sorted(targets, key=lambda target: target.stored):
            claims = frozenset[str]().union(*(smaller.claims for smaller in main))
            actions = frozenset[str]().union(*(smaller.actions for smaller in main))
            adds_nothing = (
                target.claims <= claims and target.actions <= actions and not target.scenarios
            )
            is_large = target.stored > LARGE and adds_nothing and not all_main
            (large if is_large else main).append(target)
        lemmas = frozenset[str]().union(*(target.lemmas for target in targets))
        return cls(main, large, controls_of(outcomes), lemmas)

    @property
    def checks(self) -> list[MutationTarget]:
        """The main targets, and then the large ones."""
        return [*self.main, *self.large]

    def too_large_to_compare(self, *, needs_a_verdict: bool) -> list[str]:
        """Return the main checks with too many states to compare a mutant with the protocol."""
        most = MOST_COMPARED if needs_a_verdict else min(LARGE, MOST_COMPARED)
        large = (target for target in self.main if target.stored > most or target.is_by_stages)
        return [target.check for target in large if target.claims]
