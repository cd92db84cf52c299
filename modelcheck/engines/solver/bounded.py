"""Bounded model checking: the solver examines all runs of up to k steps.

The violations in a state, in its steps and by deadlock are encoded once, over the constants of one
state. The transition relation is encoded over those of two states. Unrolling only renames these
constants. Each round makes the runs one step longer and asks for all undecided properties at once,
so the first round that finds a run finds a shortest one.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Iterator
from itertools import product
from typing import Any

import z3
from attrs import Factory, field

from modelcheck.core.model.model import (
    ERROR_KINDS,
    Check,
    Invariant,
    Model,
    Reachable,
    StepProperty,
)
from modelcheck.core.model.values import State
from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.engines.solver.formulas.algebra import (
    Expr,
    both,
    either,
    every,
    for_all,
    implied,
    negated,
    some,
    term_of,
)
from modelcheck.engines.solver.formulas.decode import Decoder
from modelcheck.engines.solver.formulas.frame import Frame
from modelcheck.engines.solver.formulas.names import fresh
from modelcheck.engines.solver.formulas.renaming import renamed_expr
from modelcheck.engines.solver.formulas.stuttering import stutters
from modelcheck.engines.solver.formulas.symbols import Sym, Unsupported
from modelcheck.engines.solver.formulas.system import System, Transition, equals, in_order
from modelcheck.engines.solver.incremental import Incremental
from modelcheck.engines.solver.instances import leaves
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.limits import INTERRUPTION, Stop, StopReason
from modelcheck.support.stopping import OutOfTime

CHECKED_KINDS = (Invariant, Reachable, StepProperty)
"""The kinds of property that bounded model checking supports."""

_MOST_SUBSETS = 1 << 8
"""Up to this number of choices of a subset are enumerated instead of quantified over."""


@frozen
class Witness:
    """A shortest run to a violation or a reachability goal, found by bounded model checking.

    steps   the length as the explicit engines count it, including a final step that violates a step
            property or fails
    states  the states of the run, without the target of such a final step
    """

    steps: int
    states: tuple[State, ...]


@frozen
class Bounded:
    """The result of bounded model checking of all runs of up to `steps` steps.

    met       the runs that were found, by the name of a property, `deadlock`, or a kind of error
    unsolved  the names that the solver could not decide, each with the number of steps and the
              reason. Shorter runs have been ruled out
    limits    the limits that ended the search early
    """

    steps: int
    met: dict[str, Witness]
    unsolved: dict[str, tuple[int, str]]
    limits: tuple[Stop, ...] = ()
    seconds: float = 0.0


def search(
    check: Check,
    most: int,
    options: ProofOptions,
    progress: Callable[[int, int], None] | None = None,
    seconds: float | None = None,
) -> Bounded:
    """Run bounded model checking on all runs of up to `most` steps. Raises Unsupported.

    progress  called with the number of steps completed and `most`
    seconds   the time limit of the whole search; `options` has the limit for one query
    """
    began = time.monotonic()
    options = options.within(seconds).watching_memory()

    def limit_reached() -> tuple[Stop, ...]:
        if options.full_memory is not None:
            return (options.full_memory,)
        if seconds is None or options.cutoff is Cutoff.INTERRUPTED:
            return (INTERRUPTION,)
        return (Stop(StopReason.SECONDS, round(seconds, 1)),)

    try:
        with options.stopping():
            formulas = Formulas.of(check.model)
    except OutOfTime:
        return Bounded(-1, {}, {}, limit_reached(), time.monotonic() - began)
    unrolling = _Unrolling(formulas, options)
    try:
        for steps in range(most + 1):
            if not unrolling.open or not unrolling.round(steps):
                break
            if progress is not None:
                progress(steps, most)
    except OutOfTime:  # while a run was being read
        unrolling.late = True
    limits = limit_reached() if unrolling.late else ()
    done = most if not limits else unrolling.steps
    taken = time.monotonic() - began
    return Bounded(done, unrolling.met, unrolling.unsolved, limits, taken)


def checked_names(model: Model) -> list[str]:
    """List all that bounded model checking looks for: properties, `deadlock`, error kinds."""
    names = [prop.name for prop in model.properties if isinstance(prop, CHECKED_KINDS)]
    return [*names, "deadlock", *ERROR_KINDS]


# --- formulas ----------------------------------------------------------------------


@define(eq=False)
class Formulas:
    """The encoding of a model for bounded model checking, over the states `before` and `after`.

    initial    the formula that `before` is an initial state
    inside     the formula that `before` satisfies the state constraint
    step       the transition relation from `before` to `after`
    at_first   by kind, the conditions for a runtime error in `init`
    in_state   by name, the conditions for a finding in `before` itself
    at_rest    by name, the conditions for a deadlock or an error while looking for enabled steps
    in_step    by name, the conditions for a finding in a step from `before`
    """

    model: Model
    before: list[Sym]
    after: list[Sym]
    initial: Expr
    inside: Expr = True
    step: Expr = False
    at_first: dict[str, Expr] = Factory(dict)
    in_state: dict[str, Expr] = Factory(dict)
    at_rest: dict[str, Expr] = Factory(dict)
    in_step: dict[str, Expr] = Factory(dict)

    @classmethod
    def of(cls, model: Model) -> Formulas:
        """Encode a finite model. Raises Unsupported and OutOfTime."""
        if model.history is not None:
            raise Unsupported("properties of calls and returns, such as linearizability")
        system = System(model)
        before, after = system.state("s"), system.state("t")
        initial, failed = system.initial(before)
        formulas = cls(model, before, after, initial, at_first=dict[str, Expr](failed.items()))
        formulas._encode_state_checks(system)
        instances = list(system.steps(before))
        formulas.step = some(
            both(instance.taken, equals(after, instance.after))
            for instance in instances
            if instance.taken is not False
        )
        for instance in instances:
            formulas._encode_step_errors(instance)
        for one in model.properties:
            if isinstance(one, StepProperty):
                for instance in instances:
                    formulas._encode_step_property(system, one, instance)
        formulas._encode_deadlock(system, instances)
        at_rest = formulas.at_rest.items()
        formulas.at_rest = {name: both(formulas.inside, formula) for name, formula in at_rest}
        return formulas

    def _encode_state_checks(self, system: System) -> None:
        if self.model.constraint is not None:
            frame = system.frame(self.before)
            self.inside = both(frame.truth(self.model.constraint), frame.reach.fine())
            _add_errors(self.in_state, frame)
        for prop in self.model.properties:
            if isinstance(prop, Invariant | Reachable):
                frame = system.frame(self.before)
                holds = every(in_order(prop.parts, frame))
                wanted = holds if isinstance(prop, Reachable) else negated(holds)
                self.in_state[prop.name] = both(frame.reach.fine(), wanted)
                _add_errors(self.in_state, frame)

    def _encode_step_errors(self, instance: Transition) -> None:
        """Add a step's errors to `in_step`, or to `at_rest` if they keep it from being enabled."""
        for kind, condition in instance.errors.items():
            _add(self.at_rest, kind, both(condition, negated(instance.enabled)))
            _add(self.in_step, kind, both(condition, instance.enabled))

    def _encode_step_property(
        self, system: System, prop: StepProperty, instance: Transition
    ) -> None:
        for applies, frame in system.events(prop, instance, self.before):
            if (happens := both(instance.taken, applies)) is False:
                continue
            with frame.reach.under(happens):
                holds = every(in_order(prop.parts, frame))
            broken = both(happens, frame.reach.fine(), negated(holds))
            _add(self.in_step, prop.name, broken)
            _add_errors(self.in_step, frame)

    def _encode_deadlock(self, system: System, instances: Iterable[Transition]) -> None:
        """Encode deadlock: a state in which no action, faults aside, changes more than ghosts."""
        rests = every(self._stays(instance) for instance in instances if not instance.action.fault)
        if self.model.stops is None:
            self.at_rest["deadlock"] = rests
            return
        frame = system.frame(self.before)
        with frame.reach.under(rests):
            stops = frame.truth(self.model.stops)
        self.at_rest["deadlock"] = both(rests, frame.reach.fine(), negated(stops))
        _add_errors(self.at_rest, frame)

    def _stays(self, instance: Transition) -> Expr:
        """Build the formula that the step neither fails nor progresses, for any subset argument."""
        stays = both(
            negated(some(instance.errors.values())),
            instance.taken is False
            or implied(instance.taken, stutters(self.model, self.before, instance.after)),
        )
        # A subset argument has a free Boolean for each element. In a deadlock no choice of these
        # makes progress, so they must not be left for the solver to choose.
        known = {leaf.get_id() for leaf in leaves(self.before)}
        chosen = [
            leaf
            for leaf in leaves(instance.arguments)
            if z3.is_const(leaf) and _is_open(leaf) and leaf.get_id() not in known
        ]
        if 1 << len(chosen) > _MOST_SUBSETS:
            return for_all(chosen, stays)
        return every(
            renamed_expr(stays, list(zip(chosen, bits, strict=True)))
            for bits in product((False, True), repeat=len(chosen))
        )


def _add(to: dict[str, Expr], name: str, condition: Expr) -> None:
    to[name] = either(to.get(name, False), condition)


def _add_errors(to: dict[str, Expr], frame: Frame) -> None:
    for kind, condition in frame.reach.failed.items():
        _add(to, kind, condition)


# --- runs --------------------------------------------------------------------------


@define(eq=False)
class _Unrolling:
    """An incremental solver that holds the transition relation, unrolled step by step.

    open   the names for which no run has been found so far
    steps  the number of steps completed; -1 before the initial states are done
    late   true if the time ran out
    """

    formulas: Formulas
    options: ProofOptions
    open: set[str] = Factory(lambda self: set(checked_names(self.formulas.model)), takes_self=True)
    met: dict[str, Witness] = Factory(dict)
    unsolved: dict[str, tuple[int, str]] = Factory(dict)
    steps: int = -1
    late: bool = False
    _solver: Incremental = field(init=False)
    _names: _Names = Factory(lambda self: _Names(self.formulas), takes_self=True)

    def __attrs_post_init__(self) -> None:
        self._solver = Incremental(self.options)

    def round(self, steps: int) -> bool:
        """Check the runs of exactly `steps` steps. Return false if the time ran out."""
        if steps == 0:
            self._ask(self.formulas.at_first, 0, 0)
            self._require(self.formulas.initial, 0)
        else:
            self._require(self.formulas.inside, steps - 1)
            self._ask(self.formulas.in_step, steps, steps - 1)
            self._require(self.formulas.step, steps - 1)
        self._ask(self.formulas.in_state, steps, steps)
        self._ask(self.formulas.at_rest, steps, steps)
        if not self.late:
            self.steps = steps
        return not self.late

    def _require(self, condition: Expr, position: int) -> None:
        self._solver.add(term_of(self._names.at(condition, position)))

    def _ask(self, conditions: dict[str, Expr], steps: int, last: int) -> None:
        """Record which of the conditions some run satisfies in its state number `last`.

        steps  the length to report: `last`, or one more for a finding in a step from that state
        """
        here = {
            name: term_of(self._names.at(condition, last))
            for name, condition in conditions.items()
            if name in self.open and condition is not False
        }
        while here and not self.late:
            answer, reason = self._any_of(here.values())
            only = next(iter(here)) if len(here) == 1 else None
            # Either the solver gave up, or its model does not show which of the conditions holds.
            if answer is None or (answer and not self._see(here, steps, last, only)):
                self._ask_one_by_one(here, steps, last, reason)
                return
            if not answer:
                return
            here = {name: condition for name, condition in here.items() if name in self.open}

    def _ask_one_by_one(
        self, here: dict[str, z3.BoolRef], steps: int, last: int, reason: str
    ) -> None:
        """Check the conditions separately, because one query for all of them was too hard."""
        for name, condition in here.items():
            if name not in self.open or self.late:
                continue
            answer: bool | None = None
            if len(here) > 1:
                answer, reason = self._any_of([condition])
            if answer is None and not self.late:
                self.unsolved[name] = steps, reason
                self.open.discard(name)
            if answer:
                self._see(here, steps, last, name)

    def _any_of(self, conditions: Iterable[z3.BoolRef]) -> tuple[bool | None, str]:
        """Ask if a run satisfies one of the conditions. If unknown, return None and the reason."""
        switch = fresh(z3.BoolSort(), "asked")
        self._solver.add(z3.Implies(switch, z3.Or(list(conditions))))
        if (status := self._solver.check(switch)) == z3.unknown:
            self.late = self.options.deadline.has_expired
            return None, self._solver.reason
        return status == z3.sat, ""

    def _see(self, here: dict[str, z3.BoolRef], steps: int, last: int, only: str | None) -> bool:
        """Record the run just found for every condition that it satisfies; true if there is one.

        only   the condition, if only one was asked for. It is known to hold, so its quantifiers
               need not be evaluated
        """
        decoder = Decoder(self._solver.model())
        hit = [n for n in here if n in self.open and (n == only or decoder.truth(here[n]))]
        states = tuple(self._names.state(decoder.solution, i) for i in range(last + 1))
        for name in hit:
            self.met[name] = Witness(steps, states)
            self.open.discard(name)
        return bool(hit)


@define(eq=False)
class _Names:
    """Renames the constants of the formulas to those of a given position in a run.

    _later  maps the id of each constant of `after` to the corresponding constant of `before`
    _used   maps the id of each formula to the formula and its constants
    """

    formulas: Formulas
    _before: list[Any] = Factory(lambda self: list(leaves(self.formulas.before)), takes_self=True)
    _later: dict[int, Any] = Factory(dict)
    _used: dict[int, tuple[Any, list[Any]]] = Factory(dict)

    def __attrs_post_init__(self) -> None:
        after = leaves(self.formulas.after)
        self._later = {new.get_id(): old for new, old in zip(after, self._before, strict=True)}

    def at(self, condition: Expr, position: int) -> Expr:
        """Rename the condition so that it is about the run's state or step at `position`."""
        if isinstance(condition, bool | int):
            return condition
        used = self._used.get(condition.get_id())
        if used is None:
            used = condition, list(constants(condition))
            self._used[condition.get_id()] = used
        return renamed_expr(
            condition, [(constant, self._numbered(constant, position)) for constant in used[1]]
        )

    def _numbered(self, constant: Any, position: int) -> Any:
        old = self._later.get(constant.get_id())
        # Constants for a step's arguments are numbered too, so every step chooses anew.
        return _numbered(constant, position) if old is None else _numbered(old, position + 1)

    def state(self, solution: z3.ModelRef, position: int) -> State:
        """Decode the run's state at `position` from the solver's model."""
        renaming = {constant.get_id(): _numbered(constant, position) for constant in self._before}
        return Decoder(solution, renaming=renaming).state(self.formulas.model, self.formulas.before)


def _numbered(constant: Any, number: int) -> Any:
    return z3.Const(f"{constant.decl().name()}@{number}", constant.sort())


def constants(term: Any) -> Iterator[Any]:
    """Yield the uninterpreted constants in a Z3 term, each once."""
    seen: set[int] = set()
    todo = [term]
    while todo:
        node = todo.pop()
        if node.get_id() in seen:
            continue
        seen.add(node.get_id())
        if z3.is_quantifier(node):
            todo.append(node.body())
        elif _is_open(node):
            yield node
        else:
            todo += node.children()


def _is_open(term: Any) -> bool:
    return bool(z3.is_const(term)) and term.decl().kind() == z3.Z3_OP_UNINTERPRETED
