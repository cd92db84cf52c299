"""Lists the conditions of an action, and executes the action with one of them replaced.

A condition is any Boolean expression that a step evaluates. It *decides* a step if the step has
another outcome when the condition is replaced by its opposite value. Only such a step can tell a
system that ignores the condition from one that does not, wherever the model has written it.

A *mutant* is the action with such a replacement. Outcomes are cached by the action's footprint.

Take `if s.up and s.free` in a state in which only `s.up` is true. The step evaluates three
conditions, so `original` returns three mutants: `s.up` false, `s.free` true, and the whole `and`
true. `mutated` shows that the last two take the branch.

A *place* is the index of a condition in `Mutator._conditions`. `names` has the action's arguments
by the names of its parameters.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterator, Mapping
from typing import Any, NamedTuple

from attrs import evolve

from modelcheck.conformance.drive.planning.parameters import is_computed, widened
from modelcheck.core.analysis.shared_calls import is_shared
from modelcheck.core.interpreter.footprints import Footprint
from modelcheck.core.interpreter.frame import Evaluator, Failed, Frame
from modelcheck.core.interpreter.next_state import Written
from modelcheck.core.interpreter.statements import Statements, guard_evaluator
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model import statements, terms, types
from modelcheck.core.model.events import Reply
from modelcheck.core.model.model import Action
from modelcheck.core.model.values import State, Value
from modelcheck.core.model.visit import conjuncts, rebuilt, walk
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.support.source import Span

_WITH_CONDITIONS = (
    terms.Term
    | terms.Domain
    | terms.Binder
    | terms.Function
    | statements.Statement
    | statements.Effect
    | statements.Place
    | statements.AtKey
)

# These have no value of their own to replace: it is constant, or follows from that of one operand.
_TRANSPARENT = terms.Truth | terms.Not | terms.Let | terms.Call

_MOST_CASES = 20_000
"""The outcomes of an action are remembered for this many arguments and values of its footprint."""


class Mutant(NamedTuple):
    """An action in which a condition always has one value.

    places  the numbers of the condition's occurrences that are replaced. A `let` or an effect that
            is called twice has two, and a system can be wrong in either one or in both
    """

    action: str
    places: frozenset[int]
    value: bool


class StepOutcome(NamedTuple):
    """The result of a step. A rejected step leaves the state as it is.

    after  None if the step has a runtime error
    """

    after: State | None
    replies: tuple[Reply, ...] = ()
    enabled: bool = True


class _Case(NamedTuple):
    """An action's outcome in one state, and its mutants with their outcomes as far as known."""

    outcome: StepOutcome
    mutants: list[Mutant]
    mutated: dict[Mutant, StepOutcome]


class _Probes(Evaluators):
    """Evaluators that record the values of conditions, and can replace them.

    seen      each place that was evaluated, with the value that it had
    replaced  the places that have a given value

    The base class compiles each term to a function of a frame, through `_build`. `places` maps the
    `id` of each condition to its place.
    """

    def __init__(self, places: Mapping[int, int]) -> None:
        super().__init__()
        self._places = places
        self.seen: dict[tuple[int, bool], None] = {}
        self.replaced: dict[int, bool] = {}

    def _build(self, term: terms.Term) -> Evaluator:
        evaluate = super()._build(term)
        place = self._places.get(id(term))
        if place is None:
            return evaluate

        def probe(frame: Frame) -> bool:
            if place in self.replaced:
                return self.replaced[place]
            value = bool(evaluate(frame))
            self.seen[place, value] = None
            return value

        return probe


class Mutator:
    """Executes one action and its mutants. A system knows no `limit`, so these are left out."""

    def __init__(self, action: Action, semantics: Semantics, *, with_conjuncts: bool) -> None:
        """Find the conditions of an action.

        with_conjuncts  if false, the conjuncts of the guards themselves get no mutants
        """
        self._semantics = semantics
        guards = _explicit(
            tuple(guard for guard in action.guards if not getattr(guard, "limit", None)), {}
        )
        updates = _explicit(action.updates, {})
        skipped = set() if with_conjuncts else set(map(id, _conjuncts_of(guards)))
        # The guards of a fault describe the environment, so the system cannot get them wrong.
        tested = updates if action.fault else (guards, updates)
        self._conditions = [
            condition for condition in _conditions(tested) if id(condition) not in skipped
        ]
        self._probes = _Probes({id(condition): n for n, condition in enumerate(self._conditions)})
        self._guards = [guard_evaluator(guard, self._probes) for guard in guards]
        self._updates = Statements(self._probes, semantics.tracker).block(updates)
        self._name = action.name
        self._footprint = Footprint(semantics.model, [action])
        self._cases: dict[Hashable, _Case] = {}
        self._update_statements = updates
        # The places that come from one expression in the source, which are also replaced together.
        copies: dict[tuple[Span | int, type], set[int]] = {}
        for place, condition in enumerate(self._conditions):
            copies.setdefault((condition.span or place, type(condition)), set()).add(place)
        self._copies = {place: frozenset(group) for group in copies.values() for place in group}

    @property
    def has_conditions(self) -> bool:
        """True if the action has any mutant."""
        return bool(self._conditions)

    def span(self, mutant: Mutant) -> Span | None:
        """Return the place of a mutant's condition in the model."""
        return self._conditions[min(mutant.places)].span

    def update_spans(self) -> list[Span]:
        """Return the places of the outermost conditions in the action's updates."""
        conditions = list(_conditions(self._update_statements))
        inner = {
            id(part)
            for condition in conditions
            for part in _conditions(condition)
            if part is not condition
        }
        return list(dict.fromkeys(c.span for c in conditions if c.span and id(c) not in inner))

    def original(
        self, state: State, names: Mapping[str, Value]
    ) -> tuple[StepOutcome, list[Mutant]]:
        """Execute the action. Also return the mutants that may have another outcome."""
        case = self._case(state, names)
        return self._in_state(case.outcome, state), case.mutants

    def mutated(self, mutant: Mutant, state: State, names: Mapping[str, Value]) -> StepOutcome:
        """Execute a mutant."""
        known = self._case(state, names).mutated
        if mutant not in known:
            self._probes.replaced = dict.fromkeys(mutant.places, mutant.value)
            known[mutant] = self._execute(state, names)
        return self._in_state(known[mutant], state)

    def _case(self, state: State, names: Mapping[str, Value]) -> _Case:
        key = self._footprint.of(state), *names.items()
        if (case := self._cases.get(key)) is not None:
            return case
        if len(self._cases) >= _MOST_CASES:
            self._cases.clear()
        self._probes.seen = {}
        self._probes.replaced = {}
        outcome = self._execute(state, names)
        mutants = (
            Mutant(self._name, places, not value)
            for place, value in self._probes.seen
            for places in (frozenset([place]), self._copies[place])
        )
        case = self._cases[key] = _Case(outcome, list(dict.fromkeys(mutants)), {})
        return case

    def _in_state(self, outcome: StepOutcome, state: State) -> StepOutcome:
        """Move an outcome to a state that agrees with its own on the action's footprint."""
        if outcome.after is None:
            return outcome
        after = self._footprint.applied(outcome.after, state) if outcome.enabled else state
        return StepOutcome(after, outcome.replies, outcome.enabled)

    def _execute(self, state: State, names: Mapping[str, Value]) -> StepOutcome:
        frame = Frame(state, dict(names))
        written = Written()
        try:
            if not all(guard(frame) for guard in self._guards):
                return StepOutcome(state, enabled=False)
            self._updates(frame, written)
            return StepOutcome(self._semantics.after(state, written), tuple(written.replies))
        except Failed, KeyError:  # KeyError: it reads a name that a replaced condition binds
            return StepOutcome(None)


def _conditions(part: Any) -> Iterator[terms.Term]:
    for node in walk(part):
        is_boolean = isinstance(node, terms.Term) and isinstance(node.type, types.Bool)
        if is_boolean and not isinstance(node, _TRANSPARENT):
            yield node


def _conjuncts_of(guards: tuple[statements.Statement, ...]) -> Iterator[terms.Term]:
    conditions = (guard.condition for guard in guards if isinstance(guard, statements.Guard))
    for conjunct in conjuncts(*conditions, called=True):
        yield conjunct.operand if isinstance(conjunct, terms.Not) else conjunct


def _explicit(node: Any, shared: dict[int, terms.Function]) -> Any:
    """Copy statements so that each choice in them is a Boolean expression of its own.

    Each call gets its own copy of the `let` or effect, unless the copies could grow exponentially.

    `min(a, b)` becomes `if a < b then a else b`. `shared` collects the copies that all calls use,
    by the `id` of the original.
    """
    if not isinstance(node, tuple) and not isinstance(node, _WITH_CONDITIONS):
        return node
    if isinstance(node, terms.Function) and id(node) in shared:
        return shared[id(node)]
    copy = rebuilt(node, lambda child: _explicit(child, shared))
    match copy:
        case terms.Function() if isinstance(node, terms.Function) and is_shared(node):
            shared[id(node)] = copy
        case terms.ExtremeOfTwo(which, left, right):
            test = terms.Compare("<" if which == "min" else ">", (left,), (right,), span=copy.span)
            return terms.If(test, left, right, type=copy.type, span=copy.span)
        case terms.Binder():
            return _with_filter(copy)
    return copy


def _with_filter(binder: terms.Binder) -> terms.Binder:
    """Rewrite `x in g.members` as `x in Node where x in g.members`, if the type is small."""
    match binder.domain:
        case terms.Values(collection) if not isinstance(collection.type, types.Set):
            return binder  # the order and the duplicates matter
    # A constant domain, or the messages of a channel, is no condition that a system could ignore.
    if not is_computed(binder) or (wide := widened(binder)) is None:
        return binder
    binder, test = wide
    return evolve(binder, where=test if binder.where is None else terms.And((test, binder.where)))
