"""Follows a walk of the covering search in the model itself, and examines the run that it gives.

The variant loses elements at will, and has no steps for that. A real run needs the model's losses.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence
from random import Random
from typing import NamedTuple

from attrs import evolve

from modelcheck.core.analysis.covering.items import Item, Items
from modelcheck.core.analysis.covering.variant import Variant
from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import PropertyResult
from modelcheck.core.results.progress import Exercised
from modelcheck.core.results.reasons import UndecidedReason
from modelcheck.engines.native.covering.walk import Needs
from modelcheck.engines.reference.replay import instance_of
from modelcheck.engines.reference.search import explore
from modelcheck.engines.reference.semantics import ActionInstance, Semantics
from modelcheck.engines.reference.verdicts import Case, find_all
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import polling


class NotReal(Exception):
    """The model cannot follow a walk. `lost` has the variables in which it would need a loss."""

    def __init__(self, lost: Collection[Item] = ()) -> None:
        super().__init__()
        self.lost = {item.slot.position for item in lost}


class Examined(NamedTuple):
    """What the reference engine has seen in some states, and in the steps from them."""

    results: tuple[PropertyResult, ...]
    exercised: Exercised


class RealRuns:
    """The runs of a model that has this variant."""

    def __init__(self, model: Model, variant: Variant) -> None:
        self.semantics = Semantics(model)
        self._variant = variant
        self._items = Items(model, variant.covered)

    def along(self, walk: Needs) -> list[State]:
        """Return the states of a run that follows a walk, or meets a runtime error on the way.

        Raises NotReal.
        """
        run = [walk.initial]
        for need, later in polling(zip(walk.needs, walk.needs[1:], strict=False)):
            for before, step in self._steps_between(need, later):
                if not self._take(run, before, step):
                    return run
        return run

    def with_losses(self, run: Sequence[State], need: State) -> tuple[list[State], set[Item]]:
        """Continue a run by losing all that is not needed. Also return what cannot be lost."""
        longer = list(run)
        kept = self._items.of(need)
        return longer, self._lose(longer, self._items.of(run[-1]) - kept, kept)

    def examined(self, run: Sequence[State]) -> Examined:
        """Search the states of a run. Each trace is a shortest one among them."""
        return _examined(self.semantics, [run])

    def examined_alone(self, states: Sequence[State]) -> Examined:
        """Search some reachable states, without the runs to them. The traces mean nothing."""
        model = evolve(self.semantics.model, start=tuple(sorted(set(states))))
        return _examined(Semantics(model, self.semantics.evaluators), [[s] for s in states])

    def sample(self, initial: Sequence[State], steps: int) -> list[State]:
        """Return the states of some random runs, as the variant would have them."""
        random = Random(0)
        model = self.semantics.model
        states = [random.choice(initial)]
        for _ in polling(range(steps)):
            following = None
            actions = random.sample(model.actions, len(model.actions))
            for action in actions if self.semantics.is_within_constraint(states[-1]) else ():
                instances = self.semantics.steps_of(action.name, states[-1])
                if others := [i.after for i in instances if i.after not in (None, states[-1])]:
                    following = random.choice(others)
                    break
            states.append(following or random.choice(initial))
        unused = {
            loss.counter for loss in self._variant.losses if loss.name in self._variant.omitted
        }
        return [tuple(0 if at in unused else v for at, v in enumerate(s)) for s in states]

    def _steps_between(self, need: State, later: State) -> list[tuple[State, ActionInstance]]:
        """Return steps, each with the state before it, from a need to one that covers the next."""
        items = self._items
        core, wanted = items.only(later), items.of(later)
        path: list[tuple[State, ActionInstance]] = []
        while True:
            steps = [
                (step, step.after, items.of(step.after))
                for step in self.semantics.successors(need)
                if step.after is not None and items.only(step.after) == core
            ]
            if last := next((step for step, _, has in steps if has >= wanted), None):
                return [*path, (need, last)]
            had = items.of(need)
            adding = [(step, after, has) for step, after, has in steps if has > had]
            if items.only(need) != core or not adding:
                raise NotReal
            step, after, _ = max(adding, key=lambda added: len(added[2] & wanted))
            path.append((need, step))
            need = after

    def _take(self, run: list[State], before: State, step: ActionInstance) -> bool:
        """Take a step that `before` allows, after losing what blocks it. False for an error."""
        items = self._items
        assert step.after is not None
        wanted = items.of(step.after)

        def is_taken(state: State) -> bool:
            taken = instance_of(self.semantics, state, step.step)
            return taken is not None and (taken.after is None or items.of(taken.after) >= wanted)

        if not is_taken(run[-1]):
            kept = items.of(before)
            if left := self._lose(run, self._fewest(run[-1], kept, is_taken), kept):
                raise NotReal(left)
        taken = instance_of(self.semantics, run[-1], step.step)
        if taken is None or not self.semantics.is_within_constraint(run[-1]):
            raise NotReal
        if taken.after is not None:
            run.append(taken.after)
        return taken.after is not None

    def _fewest(
        self, state: State, kept: frozenset[Item], is_good: Callable[[State], bool]
    ) -> set[Item]:
        """Return elements that must be lost to make a state good, given that only `kept` is."""
        staying = set(kept)
        others = self._items.of(state) - kept
        for item in sorted(others):
            if is_good(self._items.only(state, staying | {item})):
                staying.add(item)
        return set(others - staying)

    def _lose(self, run: list[State], lost: Collection[Item], kept: frozenset[Item]) -> set[Item]:
        """Append losses of these elements, and of no `kept` one. Return those that are left."""
        left = set(lost)
        while left and self.semantics.is_within_constraint(run[-1]):
            losses = (
                (step.after, self._items.of(step.after))
                for loss in self._variant.losses
                for step in self.semantics.steps_of(loss.name, run[-1])
                if step.after is not None
            )
            found = next(((s, has) for s, has in losses if has >= kept and left - has), None)
            if found is None:
                break
            run.append(found[0])
            left &= found[1]
        return left


def _examined(semantics: Semantics, runs: Sequence[Sequence[State]]) -> Examined:
    searched = explore(semantics, Limits(), lambda _: False, runs=runs)
    results = find_all(Case(searched, UndecidedReason.ONLY_SOME_RUNS))
    coverage = tuple(result.coverage for result in results)
    counts = (*searched.enabled, *searched.at_limits)
    return Examined(results, Exercised(semantics.model, coverage, counts))
