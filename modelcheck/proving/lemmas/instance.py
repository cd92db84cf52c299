"""Finite instances for the lemma search: instantiates expressions, samples reachable states."""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import closing, suppress
from itertools import islice, takewhile
from random import Random
from typing import Any

from attrs import evolve

from modelcheck.interpreter.frame import Evaluator, Frame
from modelcheck.interpreter.terms import Evaluators
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check, Model
from modelcheck.model.proof import Proof
from modelcheck.model.terms import Number, Parameter, Truth
from modelcheck.model.types import Bool, Int, Range, Sort
from modelcheck.model.values import State
from modelcheck.model.variables import Variable
from modelcheck.model.visit import rebuilt
from modelcheck.native.engine import NotCompiled, OrderMatters, Run
from modelcheck.native.layout import Unsupported
from modelcheck.native.options import SearchOptions
from modelcheck.native.simulation.walker import Walker
from modelcheck.native.simulation.walks import compile_walks
from modelcheck.proving.lemmas.vocabulary import Atom
from modelcheck.solver.instances import searchable
from modelcheck.solver.queries import ProofOptions

_MOST_STATES = 4000
_RUNS = 2000
_RUN_STEPS = 100

_SEARCHED_SIZE, _MOST_SEARCHED = 2, 100_000
"""Random runs miss rare states, so the smallest instances are searched."""


class Violated(Exception):
    """Raised when a run of the finite instance with these sizes violates a goal of the proof."""

    def __init__(self, sizes: Mapping[str, int]) -> None:
        super().__init__()
        self.sizes = sizes


class Instance:
    """A finite instance of a proof, in which candidate lemmas are evaluated.

    sizes  the sizes and values of the generalised sorts and parameters
    proof  the proof with these sizes set
    """

    def __init__(self, sizes: Mapping[str, int], proof: Proof) -> None:
        self.sizes = dict(sizes)
        self.proof = proof
        self.evaluators = Evaluators()
        self._closed: dict[int, tuple[Any, Any]] = {}
        self._evaluators: dict[int, list[Evaluator]] = {}

    def closed(self, part: Any) -> Any:
        """Substitute this instance's sizes into an expression, binder or property of the proof."""
        known = self._closed.get(id(part))
        if known is None:
            known = self._closed[id(part)] = part, self._close(part)
        return known[1]

    def _close(self, part: Any) -> Any:
        match part:
            case Variable():
                return self.proof.model.variables[part.position]
            case Parameter(name, type=Bool()):
                return Truth(bool(self.sizes[name]))
            case Parameter(name):
                return Number(self.sizes[name], type=Range(self.sizes[name], self.sizes[name]))
            case Sort(name, None):
                return evolve(part, size=self.sizes[name])
            case Int(low, high) if low is not None and high is not None:
                nowhere = Frame((), {})
                return Range(
                    *(self.evaluators.of(self.closed(end))(nowhere) for end in (low, high))
                )
            case _:
                return rebuilt(part, self.closed)

    def evaluators_of(self, atoms: list[Atom]) -> list[Evaluator]:
        """Return the interpreter's evaluator for each atom in this instance.

        The result is cached by the identity of the list, so pass a list that the vocabulary keeps.
        """
        if id(atoms) not in self._evaluators:
            self._evaluators[id(atoms)] = [self.evaluators.of(self.closed(e.term)) for e in atoms]
        return self._evaluators[id(atoms)]

    def reachable(self, claims: Collection[str], settings: ProofOptions) -> list[State]:
        """Return a deterministic sample of some thousands of reachable states, or all if few.

        claims  the names of properties. Raises Violated if one of them is seen to fail

        The result is empty if the model has no machine code, or hardly any initial state.
        Cost: to compile the model, and a fraction of a second.
        """
        proof = searchable(self.proof)
        if proof is None:
            return []
        wanted = tuple(each for each in proof.model.properties if each.name in claims)
        model = evolve(proof.model, properties=wanted, history=None)
        states: list[State] = []
        with suppress(Unsupported, NotCompiled, OrderMatters):
            if max(self.sizes.values(), default=0) <= _SEARCHED_SIZE:
                states, complete = _searched(model, self.sizes, not proof.sampled, settings)
                if complete:
                    return states
            if not settings.deadline.has_expired:
                states += _walked(model, self.sizes, settings)
        return states


def _searched(
    model: Model, sizes: Mapping[str, int], symmetry: bool, settings: ProofOptions
) -> tuple[list[State], bool]:
    """Return states near the initial ones, after symmetry reduction, and if the search finished."""
    limits = Limits(states=_MOST_SEARCHED, seconds=settings.deadline.remaining())
    options = SearchOptions(limits=limits, symmetry=symmetry, keep_going=True)
    with closing(Run(Check("lemmas", model, ()), options)) as run:
        if any(run.is_seen(each.name) for each in model.properties):
            raise Violated(sizes)
        levels = range(len(run.explored.levels))
        every = (code for depth in levels for code in run.codes(depth))  # a level has no limit
        codes = list(_in_time(islice(every, 3 * _MOST_SEARCHED), settings))
        some = _in_time(_some(codes, 3 * _MOST_STATES), settings)
        return list(map(run.unpack, some)), run.explored.complete


def _walked(model: Model, sizes: Mapping[str, int], settings: ProofOptions) -> list[State]:
    """Return a sample of the states that random runs visit."""
    walks = compile_walks(model)
    if walks.tables is None:
        return []
    walker = Walker(walks, 0, _RUN_STEPS)
    last_new = 0
    seen: dict[bytes, None] = {}
    for run in _in_time(range(_RUNS), settings):
        states = walker.states_of(run)
        before = len(seen)
        if any(walker.hits[: len(model.properties)]):
            raise Violated(sizes)
        seen.update(dict.fromkeys(states))
        if len(seen) > before:
            last_new = run
        if not states or run > 2 * last_new + 30 or len(seen) > 5 * _MOST_STATES:
            break
    codes = [int.from_bytes(each, "little") for each in seen]
    return list(map(walks.program.layout.unpack, _in_time(_some(codes, _MOST_STATES), settings)))


def _in_time(numbers: Iterable[int], settings: ProofOptions) -> Iterator[int]:
    return takewhile(lambda _: not settings.deadline.has_expired, numbers)


def _some(codes: list[int], most: int) -> list[int]:
    return codes if len(codes) <= most else Random(0).sample(codes, most)
