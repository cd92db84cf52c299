"""Finite instances for the lemma search: instantiates expressions, samples reachable states."""

from __future__ import annotations

from array import array
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import closing, suppress
from functools import cached_property
from itertools import islice, takewhile
from random import Random
from typing import Any

from attrs import evolve

from modelcheck.core.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.integers import needs_window
from modelcheck.core.model.model import Check, Invariant, Model
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.terms import Number, Parameter, Truth
from modelcheck.core.model.types import Bool, Int, Range, Sort
from modelcheck.core.model.values import State
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.core.results.control import Control
from modelcheck.engines.native.engine import NativeRun, NotCompiled, OrderMatters
from modelcheck.engines.native.kernel.abi import KernelStatus
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.simulation.walker import Walker
from modelcheck.engines.native.simulation.walks import compile_walks
from modelcheck.engines.proving.lemmas.atoms import COUNT, Operand, Threshold
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.solver.instances import searchable, with_capacities
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.steps import SLOTS, StepEncoding
from modelcheck.support.limits import Limits
from modelcheck.support.stopping import polling

_MOST_STATES = 2400
_MOST_STEPS = 40_000
"""The size of a sample from random runs, and the total number of steps that these may take."""

_RUNS = 2000
_RUN_STEPS = 100
"""The number of random runs for a sample or for a test of candidates, and the length of each."""

_WEIGHTS = {False: (0.2, 1.0, 1.0, 5.0), True: (0.02, 0.1, 1.0)}
"""The weights of which each of the `runs` draws one for an action, and for a fault."""

_MOST_INITIAL = 100
_MOST_SUCCESSORS = 8
"""The number of initial states, and of successors of one state, that the interpreter looks at."""

_SEARCHED_SIZE = 2
_MOST_SEARCHED = 50_000
"""Random runs miss rare states, so the smallest instances are searched."""

_USUAL_NODES = 700
"""A larger model is searched less far, because each of its states costs more."""

_SEARCHED_BOUNDS = {"capacity": 7, "range": 16}
_BOUNDS = {"capacity": 15, "range": 32}
"""The bounds of `int` and of collections. With smaller ones, runs end too early to show much."""


class Violated(Exception):
    """Raised when a run of the finite instance with these sizes violates a goal of the proof.

    beyond_budgets  whether only runs with more faults than the budgets allow were seen to do so
    """

    def __init__(self, sizes: Mapping[str, int], *, beyond_budgets: bool = False) -> None:
        super().__init__()
        self.sizes = sizes
        self.beyond_budgets = beyond_budgets


class FiniteInstance:
    """A finite instance of a proof, in which candidate lemmas are evaluated.

    sizes  the sizes and values of the generalised sorts and parameters
    proof  the proof with these sizes set
    slots  the most elements that the solver gives a set or bag of large messages
    """

    def __init__(self, sizes: Mapping[str, int], proof: Proof, slots: int = SLOTS) -> None:
        self.sizes = dict(sizes)
        self.proof = proof
        self._slots = slots
        self.evaluators = Evaluators()
        self._instantiated: dict[int, tuple[Any, Any]] = {}
        self._operands: dict[Operand, Evaluator] = {}
        self._meets: dict[tuple[Threshold, int], bool] = {}

    def instantiated(self, part: Any) -> Any:
        """Substitute this instance's sizes into an expression, binder or property of the proof."""
        known = self._instantiated.get(id(part))
        if known is None:
            known = self._instantiated[id(part)] = part, self._instantiate(part)
        return known[1]

    def replace(self, part: object, finite: object) -> None:
        """Make `instantiated` replace this very object, wherever it occurs."""
        self._instantiated[id(part)] = part, finite

    def _instantiate(self, part: Any) -> Any:
        match part:
            case Variable():
                return self.proof.model.variables[part.position]
            case Invariant(name) if needs_window(part):  # a lemma of the file, never a candidate
                return self.proof.model.property(name)
            case Parameter(name, type=Bool()):
                return Truth(bool(self.sizes[name]))
            case Parameter(name):
                return Number(self.sizes[name], type=Range(self.sizes[name], self.sizes[name]))
            case Sort(name, None):
                return evolve(part, size=self.sizes[name])
            case Int(low, high) if low is not None and high is not None:
                nowhere = Frame((), {})
                return Range(
                    *(self.evaluators.of(self.instantiated(end))(nowhere) for end in (low, high))
                )
            case str() | int() | None:
                return part
            case _:
                return rebuilt(part, self.instantiated)

    @cached_property
    def encoding(self) -> StepEncoding:
        """The formulas that all solvers for this instance share. Raises Unsupported."""
        return StepEncoding(self.proof.model, self._slots)

    def evaluator(self, operand: Operand) -> Evaluator:
        """Return the evaluator of an operand. It gives None where the operand is undefined."""
        if operand not in self._operands:
            guards = [self.evaluators.of(self.instantiated(guard)) for guard in operand.guards]
            value = self.evaluators.of(self.instantiated(operand.term))

            def guarded(frame: Frame) -> Any:
                try:
                    for guard in guards:
                        if not guard(frame):
                            return None
                    return value(frame)
                except Failed:
                    return None

            self._operands[operand] = guarded
        return self._operands[operand]

    def meets(self, threshold: Threshold | None, count: int) -> bool:
        """Return true if so many members meet the threshold, which by default is one."""
        if threshold is None:
            return count > 0
        if (threshold, count) not in self._meets:
            condition = self.evaluator(Operand(threshold.condition))
            self._meets[threshold, count] = bool(condition(Frame((), {COUNT: count})))
        return self._meets[threshold, count]

    def reachable(self, claims: Collection[str], options: ProofOptions) -> list[State]:
        """Return a deterministic sample of some thousands of reachable states, or all if few.

        claims  the names of properties. Raises Violated if one of them is seen to fail

        Each fault may happen once more than its budget allows: see `_with_more_faults`.
        The result is empty if the model has no machine code, or hardly any initial state.
        Cost: to compile the model, and a fraction of a second.
        """
        if (proof := self._sampled) is None:
            return []
        wanted = tuple(prop for prop in proof.model.properties if prop.name in claims)
        declared = evolve(proof, model=evolve(proof.model, properties=wanted, history=None))
        generous = _with_more_faults(declared)
        try:
            return self._reachable(generous, options)
        except Violated:
            if generous is declared:
                raise
        # This raises the plain `Violated` if a claim also fails within the declared budgets.
        self._reachable(declared, options)
        raise Violated(self.sizes, beyond_budgets=True)

    def runs(self, claims: Collection[str], count: int, steps: int) -> list[list[State]]:
        """Return so many random runs of at most so many steps; none if there is no machine code.

        Raises Violated if a run breaks a named property, perhaps beyond the budgets of faults.
        """
        if (proof := self._sampled) is None:
            return []
        wanted = tuple(prop for prop in proof.model.properties if prop.name in claims)
        model = evolve(_with_more_faults(proof).model, properties=wanted, history=None)
        random = Random(0)
        runs: list[list[State]] = []
        with suppress(Unsupported, NotCompiled, OrderMatters):
            walks = compile_walks(model)
            for number in polling(range(0 if walks.tables is None else count)):
                # With equal weights, crashes and timeouts would seldom let a protocol get far.
                weights = {a.name: random.choice(_WEIGHTS[a.fault]) for a in model.actions}
                walker = Walker(walks, 0, steps, weights)
                codes = [
                    int.from_bytes(packed, "little")
                    for packed in dict.fromkeys(walker.states_of(number))
                ]
                if any(walker.hits[: len(wanted)]):
                    raise Violated(self.sizes)
                runs.append(list(map(walks.program.layout.unpack, codes)))
        return runs

    @property
    def _is_searched(self) -> bool:
        return max(self.sizes.values(), default=0) <= _SEARCHED_SIZE

    @cached_property
    def _sampled(self) -> Proof | None:
        """The instance with the bounds that its samples have."""
        bounds = _SEARCHED_BOUNDS if self._is_searched else _BOUNDS
        return searchable(with_capacities(self.proof, bounds))

    def _reachable(self, proof: Proof, options: ProofOptions) -> list[State]:
        """Sample by a search if the sizes are small, otherwise by random runs. Raises Violated.

        A proof without open sizes has only this instance, so it gets both if the search is cut off.
        """
        model = proof.model
        states: list[State] = []
        with suppress(Unsupported, NotCompiled, OrderMatters):
            if self._is_searched:
                # A `sampled` instance has only some values of its open sets and maps, and so need
                # not be symmetric.
                states, complete = _searched(model, self.sizes, not proof.sampled, options)
                if complete or self.sizes:  # larger instances have the long runs
                    return states
            if not options.deadline.has_expired:
                states += _walked(model, self.sizes, options)
        return states

    @cached_property
    def _semantics(self) -> Semantics:
        assert self._sampled is not None, "only for an instance that has a sample"
        return Semantics(evolve(_with_more_faults(self._sampled).model, history=None))

    def some_initial_states(self) -> list[State]:
        """List the initial states among the first candidates. The instance must have a sample."""
        found = []
        for state in islice(self._semantics.combinations(), _MOST_INITIAL):
            with suppress(Failed):
                if self._semantics.is_initial(state):
                    found.append(state)
        return found

    def successors(self, action: str, state: State) -> list[State]:
        """List the states to which an action leads from a sampled state."""
        steps = islice(self._semantics.steps_of(action, state), _MOST_SUCCESSORS)
        return [step.after for step in steps if step.after is not None]

    def violations(self, lemmas: Sequence[Invariant], options: ProofOptions) -> list[State]:
        """Return reachable states that violate some of the lemmas, if random runs meet any.

        The lemmas are compiled, so this looks at a hundred times as many states as a sample has.
        """
        proof = searchable(with_capacities(self.proof, _BOUNDS))
        if proof is None:
            return []
        proof = _with_more_faults(proof)
        instantiated = FiniteInstance(self.sizes, proof).instantiated
        named = tuple(evolve(instantiated(lemma), name=f"#{n}") for n, lemma in enumerate(lemmas))
        found: list[State] = []
        with suppress(Unsupported, NotCompiled, OrderMatters):
            walks = compile_walks(evolve(proof.model, properties=named, history=None))
            if walks.tables is None:  # some variable has no initial value
                return []
            walker = Walker(walks, 1, _RUN_STEPS)
            # No initial states to fall back on: a run whose random start fails `init` is lost.
            walker.use_starts(array("q"))
            # Event i is the violation of lemma i. `walk` pauses at any event that is not ignored,
            # and `news` lists these, so each lemma gives at most one state.
            walker.ignore(range(len(named), walks.config.hits))
            walker.begin(0, _RUNS)
            while walker.walk() is not KernelStatus.DONE:
                if violated := walker.new_events():
                    code = int.from_bytes(walker.state, "little")
                    found.append(walks.program.layout.unpack(code))
                    walker.ignore(violated)
        return found


def size_of(model: Model) -> int:
    """Count the nodes of the actions, as a measure of the cost of compiling and running them."""
    return sum(1 for _ in walk(model.actions))


def _with_more_faults(proof: Proof) -> Proof:
    """Raise each fault budget by one; return the proof itself if that changes nothing.

    A lemma cannot read a budget, so what is inductive holds after any number of faults. Within the
    budgets, samples would support clauses such as "at most one node is down", which lead nowhere.
    Only k-induction can rely on a budget, and later lines may assume what it has proved.
    """
    actions = proof.model.actions
    if not any(a.at_most for a in actions) or any(step.k > 1 for step in proof.steps):
        return proof
    raised = (
        evolve(action, at_most=action.at_most + 1) if action.at_most else action
        for action in actions
    )
    return evolve(proof, model=evolve(proof.model, actions=tuple(raised)))


def _searched(
    model: Model, sizes: Mapping[str, int], symmetry: bool, options: ProofOptions
) -> tuple[list[State], bool]:
    """Return states near the initial ones, after symmetry reduction, and if the search finished."""
    share = min(1.0, _USUAL_NODES / max(1, size_of(model)))
    most = int(share * _MOST_SEARCHED)
    search_options = SearchOptions(
        limits=Limits(states=most), symmetry=symmetry, keep_going=True, is_reported=False
    )
    check = Check("lemmas", model, ())
    with closing(NativeRun(check, search_options, Control(options.deadline))) as run:
        if any(run.is_seen(prop.name) for prop in model.properties):
            raise Violated(sizes)
        levels = range(len(run.explored.levels))
        every = (code for depth in levels for code in run.codes(depth))  # a level has no limit
        codes = list(_in_time(islice(every, 3 * most), options))
        some = _in_time(_some(codes, int(share * 2 * _MOST_STATES)), options)
        return list(map(run.unpack, some)), run.explored.complete


def _walked(model: Model, sizes: Mapping[str, int], options: ProofOptions) -> list[State]:
    """Return a sample of the states that random runs visit."""
    walks = compile_walks(model)
    if walks.tables is None:  # some variable has no initial value
        return []
    walker = Walker(walks, 0, _RUN_STEPS)
    last_new = steps = 0
    seen: dict[bytes, None] = {}
    for run in _in_time(range(_RUNS), options):
        states = walker.states_of(run)
        before = len(seen)
        # The first entries of `hits` say which of the properties the run has violated.
        if any(walker.hits[: len(model.properties)]):
            raise Violated(sizes)
        seen.update(dict.fromkeys(states))
        steps += len(states)
        if len(seen) > before:
            last_new = run
        # Stop when more than half of the runs have passed since the last new state.
        if not states or run > 2 * last_new + 30 or steps > _MOST_STEPS:
            break
    codes = [int.from_bytes(packed, "little") for packed in seen]
    return list(map(walks.program.layout.unpack, _in_time(_some(codes, _MOST_STATES), options)))


def _in_time(numbers: Iterable[int], options: ProofOptions) -> Iterator[int]:
    return takewhile(lambda _: not options.deadline.has_expired, numbers)


def _some(codes: list[int], most: int) -> list[int]:
    return codes if len(codes) <= most else Random(0).sample(codes, most)
