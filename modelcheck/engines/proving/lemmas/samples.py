"""Collects reachable states of finite instances, for the search for lemmas.

The states refute false candidates. They also shape the vocabulary: it does not compare variables
that never change, and it has the laws that the states suggest.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from functools import cached_property
from itertools import chain, islice
from random import Random
from typing import Any

from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.model.proof import Instances, Proof
from modelcheck.core.model.types import Map, Type
from modelcheck.core.model.values import State
from modelcheck.engines.proving.lemmas.atoms import Operand, Place
from modelcheck.engines.proving.lemmas.equations import Point
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.proving.lemmas.next_values import with_next_values
from modelcheck.engines.proving.lemmas.rows import Rows, Sample
from modelcheck.engines.proving.lemmas.sizes import InstanceSizes, Sizes
from modelcheck.engines.proving.lemmas.slices import read_mask
from modelcheck.engines.proving.lemmas.vocabulary import Vocabulary
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.stopping import poll

_OBSERVED = 80
"""The number of states of each instance from which linear laws are guessed."""

_STEPS = 20
"""The number of steps of each action from which inequalities are guessed."""


class Samples:
    """The sampled instances of one proof. Several searches can share them.

    with_limits  whether candidates may compare numbers with the bounds in `limit` lines
    """

    def __init__(self, proof: Proof, instances: Instances, *, with_limits: bool) -> None:
        self.sizes = InstanceSizes(proof, instances)
        self.proof = proof
        self.instances = instances
        self._with_limits = with_limits
        self._made: dict[frozenset[tuple[str, int]], FiniteInstance | None] = {}
        self._states: dict[FiniteInstance, list[State]] = {}
        self._samples: list[Sample] = []

    def instance(self, sizes: Sizes) -> FiniteInstance | None:
        """Return the instance with these sizes; None if the file rejects them."""
        key = frozenset(sizes.items())
        if key not in self._made:
            proof = self.instances(sizes)
            self._made[key] = None if proof is None else FiniteInstance(sizes, proof)
        return self._made[key]

    def add(self, sizes: Sizes, claims: Collection[str], options: ProofOptions) -> bool:
        """Sample an instance. Return false if that is done or impossible. Raises Violated."""
        instance = self.instance(sizes)
        if instance is None or instance in self._states:
            return False
        self._states[instance] = instance.reachable(claims, options)
        return True

    def states(self, sizes: Sizes) -> list[State]:
        """Return the states that were sampled at these sizes, if any."""
        instance = self.instance(sizes)
        return [] if instance is None else self._states.get(instance, [])

    def all(self) -> list[Sample]:
        """Return the samples. The list is always the same object, and is brought up to date."""
        for instance, states in list(self._states.items())[len(self._samples) :]:
            self._samples.append(Sample(self.vocabulary, instance, states))
        return self._samples

    @cached_property
    def vocabulary(self) -> Vocabulary:
        """The vocabulary, for which the instances that are sampled by now have been looked at."""
        proof = with_next_values(self.proof)
        return Vocabulary(proof, self._static(), self, with_limits=self._with_limits)

    def _static(self) -> int:
        """Return the variables that have one value in all samples, for all members, as bits.

        The unused features of a module leave many such variables.
        """
        static = 0
        for variable in self.proof.model.variables:
            type_ = variable.whole_type
            values = (state[variable.position] for state in chain(*self._states.values()))
            entries = (entry for value in set(values) for entry in _entries(type_, value))
            if len(set(entries)) == 1 and variable.position not in self.proof.fixed:
                static |= 1 << variable.position
        return static

    # --- the `Observer` of the vocabulary ---

    def in_states(self, places: tuple[Place, ...], numbers: Sequence[Operand]) -> Iterator[Point]:
        """Evaluate the numbers in some sampled states, for one choice of the elements in each."""
        random = Random(0)
        for instance, states in self._states.items():
            for state in random.sample(states, min(len(states), _OBSERVED)):
                if choices := self._choices(places, instance, state):
                    names = random.choice(choices)
                    if (point := _point(numbers, instance, state, names)) is not None:
                        yield point

    def at_start(self, places: tuple[Place, ...], numbers: Sequence[Operand]) -> Iterator[Point]:
        """Evaluate the numbers in some initial states of each sampled instance."""
        for instance in (instance for instance, states in self._states.items() if states):
            for state in instance.some_initial_states():
                for names in self._choices(places, instance, state):
                    if (point := _point(numbers, instance, state, names)) is not None:
                        yield point

    def in_steps(
        self, places: tuple[Place, ...], numbers: Sequence[Operand]
    ) -> Iterator[tuple[Point, Point]]:
        """Evaluate the numbers before and after some steps that write what they read."""
        read = read_mask(tuple(number.term for number in numbers))
        for instance, before, after in self._steps:
            if any(old != after[at] for at, old in enumerate(before) if read >> at & 1):
                for names in self._choices(places, instance, before):
                    first, second = (_point(numbers, instance, s, names) for s in (before, after))
                    if first is not None and second is not None:
                        yield first, second

    @cached_property
    def _steps(self) -> list[tuple[FiniteInstance, State, State]]:
        """Some steps from sampled states: equally many of each action, if it is often enabled."""
        random = Random(0)
        starts = [
            (instance, state)
            for instance, states in self._states.items()
            for state in random.sample(states, min(len(states), _OBSERVED))
        ]
        random.shuffle(starts)
        found: list[tuple[FiniteInstance, State, State]] = []
        for action in self.proof.model.actions:
            steps = (
                (instance, state, random.choice(successors))
                for instance, state in starts
                if (successors := instance.successors(action.name, state))
            )
            found += islice(steps, _STEPS)
        return found

    def _choices(
        self, places: tuple[Place, ...], instance: FiniteInstance, state: State
    ) -> list[dict[str, Any]]:
        """List the choices of the elements in a state, each as the values of their names."""
        poll()
        names = self.vocabulary.names(places)
        choices = Rows(self.vocabulary, instance, state).choices([kind for _, kind in places])
        return [dict(zip(names, chain(*choice), strict=True)) for choice in choices]


def _point(
    numbers: Sequence[Operand], instance: FiniteInstance, state: State, names: dict[str, Any]
) -> Point | None:
    frame = Frame(state, dict(names))
    point = tuple(instance.evaluator(number)(frame) for number in numbers)
    return None if None in point else point


def _entries(type_: Type, value: Any) -> Iterator[Any]:
    if isinstance(type_, Map):
        return (entry for map_value in value for entry in _entries(type_.value, map_value))
    return iter((value,))
