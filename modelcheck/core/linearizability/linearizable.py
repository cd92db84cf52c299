"""Decides linearizability by subset construction over the orders of operations.

A *configuration* is one possible explanation of the history: the object's state, which operations
have taken effect and with what result, and which abandoned ones have not. `Possible` is the set of
all configurations that agree with the calls and returns so far. This follows Lowe, "Testing for
linearizability", 2017, but tracks all orders at once, as a subset construction. A call adds an
operation that has not taken effect. If no configuration explains all returns, the operations so far
cannot be put in a sequential order.

The two claims differ in how they treat a return. Linearizability keeps the configurations in which
the caller's operation has taken effect with the returned result. Sequential consistency also keeps
those in which it has not: there it must still take effect with that result, in its caller's program
order. Each caller therefore has a queue of operations; for linearizability, the queue holds only
the open operation.

An abandoned operation comes after its caller's earlier operations, and nothing has to come after
it: that caller is gone, and the next caller of the same name is a different one.

Three reductions merge sets that have the same future. First, the arguments of an operation that has
taken effect in every configuration are dropped. Second, a configuration with a spare abandoned
operation subsumes the same configuration without it. Third, a configuration in which some returned
read-only operations have taken effect subsumes one in which they are still pending. Subsumed
configurations are removed.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence
from functools import cache, partial
from typing import NamedTuple, TypeAlias

from modelcheck.core.analysis.members import Member, renamed
from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.linearizability.sequential import Sequential
from modelcheck.core.model.events import Abandoned, Answer, Called, Caller, Returned
from modelcheck.core.model.model import Claim, Linearizable
from modelcheck.core.model.subtypes import agree
from modelcheck.core.model.types import Bag, Option, Set, Type
from modelcheck.core.model.values import State, Value

_NO_ANSWER: Answer = (0, 0)
"""A result that no operation can return."""


class QueuedCall(NamedTuple):
    """One called operation in a caller's queue, with its arguments and result.

    arguments  None when it has taken effect in every configuration
    answer     its result; None if it has not returned, or was abandoned
    """

    operation: int
    arguments: tuple[Value, ...] | None
    answer: Answer | None = None


class Lane(NamedTuple):
    """One caller's queue of operations, in call order, that may still have to take effect.

    queue    empty if no configuration is left
    is_open  true if the last operation has not returned. It also serves as the number of open
             operations, 0 or 1: if `left` operations have yet to take effect, `left > is_open`
             means that one of them has already returned
    """

    caller: Caller
    queue: tuple[QueuedCall, ...]
    is_open: bool


Progress: TypeAlias = "int | Answer"
"""How far one lane has got in one configuration.

An `int` is the number of operations at the end of the queue that have yet to take effect, so the
next one is `queue[-left]`. An `Answer`, which is `(value,)` or `()`, means that all have taken
effect, and is the result that the open operation has to return.
"""


class Configuration(NamedTuple):
    """One possible explanation of a history: the object's state and each caller's progress.

    progress  one entry per lane; the first operation that is left has returned or is open
    detached  abandoned operations that may take effect at any time, ascending, with repeats
    """

    state: State
    progress: tuple[Progress, ...]
    detached: tuple[tuple[int, tuple[Value, ...]], ...]


class Possible(NamedTuple):
    """All configurations of one object that are consistent with the calls and returns so far.

    `lanes` is sorted by caller.
    """

    lanes: tuple[Lane, ...]
    configurations: frozenset[Configuration]

    def has_open(self, caller: Caller) -> bool:
        """Return true if the caller has an operation on this object that has not returned."""
        return any(lane.is_open and lane.caller == caller for lane in self.lanes)

    def explaining(self) -> Iterator[Configuration]:
        """Yield the configurations in which every returned operation has taken effect."""
        return (
            configuration
            for configuration in self.configurations
            if _explains(self.lanes, configuration)
        )


class Orders:
    """Tracks the possible sequential orders of one object's operations, event by event.

    Each event must be legal for its caller: a return, for example, needs an open operation.
    """

    def __init__(self, claim: Claim) -> None:
        self.object = claim.object
        self._sequential = Sequential(claim)
        self.in_time = isinstance(claim, Linearizable)
        """True for linearizability, where operations must take effect before they return."""

    def first(self) -> Possible:
        """Return the object's possible configurations before any operation is called."""
        states = self._sequential.first()
        return Possible((), frozenset(Configuration(state, (), ()) for state in states))

    # --- events ---

    def called(self, before: Possible, event: Called) -> Possible:
        """Return the possible configurations after an operation is called.

        Raises Failed if evaluating an operation raises a runtime error.
        """
        caller = event.caller
        call = QueuedCall(event.operation, event.arguments)
        callers = [lane.caller for lane in before.lanes]
        # The slice `at:after` is the caller's lane; for a new caller, the empty place to insert it.
        if caller in callers:
            at = callers.index(caller)
            lane = before.lanes[at]
            after = at + 1
        else:
            at = after = sum(other_caller < caller for other_caller in callers)
            lane = Lane(caller, (), is_open=False)
        lane = Lane(caller, (*lane.queue, call), is_open=True)
        found = []
        for configuration in before.configurations:
            left = sum(map(_left, configuration.progress[at:after]))
            progress = (*configuration.progress[:at], left + 1, *configuration.progress[after:])
            found.append(Configuration(configuration.state, progress, configuration.detached))
        return self._closed((*before.lanes[:at], lane, *before.lanes[after:]), found)

    def returned(self, before: Possible, event: Returned, type_: Type | None) -> Possible:
        """Return the possible configurations after an operation returns.

        `type_` is the type of the returned value, if there is one.
        """
        at = _lane_index(before, event.caller)
        lane = before.lanes[at]
        if not before.configurations:
            return Possible(_without(before.lanes, at), frozenset())
        wanted = self._as_answer(lane.queue[-1], event.answer, type_)
        # `called` has already let the operation take effect at every possible moment, and stored
        # its result in `progress`. So a return only has to filter. The set stays closed, because
        # the successors of a configuration that is kept have the same stored result.
        if self.in_time:
            kept = [
                Configuration(
                    configuration.state,
                    _without(configuration.progress, at),
                    configuration.detached,
                )
                for configuration in before.configurations
                if configuration.progress[at] == wanted
            ]
            return self._normalised(_without(before.lanes, at), kept)
        last = lane.queue[-1]._replace(answer=wanted)
        lane = Lane(lane.caller, (*lane.queue[:-1], last), is_open=False)
        kept = []
        for configuration in before.configurations:
            progress = configuration.progress[at]
            if progress == wanted:
                kept.append(configuration._replace(progress=_put(configuration.progress, at, 0)))
            elif isinstance(progress, int):
                # Sequential consistency lets it take effect after its return. `_successors` then
                # demands the result that is now in the queue.
                kept.append(configuration)
        return self._normalised((*before.lanes[:at], lane, *before.lanes[at + 1 :]), kept)

    def _as_answer(self, call: QueuedCall, answer: Answer, type_: Type | None) -> Answer:
        """Convert a returned value to the operation's result type: T to T?, or a set to a bag."""
        result = self.object.operations[call.operation].result
        if result is None or type_ is None or agree(result, type_):
            return answer
        if isinstance(type_, Set) and agree(result, Bag(type_.element)):
            return answer
        return (answer,) if agree(result, Option(type_)) else _NO_ANSWER

    def abandoned(self, before: Possible, event: Abandoned) -> Possible:
        """Return the possible configurations after a caller abandons its open operation.

        The operation may then take effect at any time after the caller's earlier ones, or never.
        """
        at = _lane_index(before, event.caller)
        lane = before.lanes[at]
        if not before.configurations:
            return Possible(_without(before.lanes, at), frozenset())
        # An abandoned read-only operation has no observable effect, so it can be dropped.
        matters = self._sequential.writes[lane.queue[-1].operation]
        lane = Lane(lane.caller, lane.queue if matters else lane.queue[:-1], is_open=False)

        def without(configuration: Configuration) -> Configuration:
            left = _left(configuration.progress[at])
            if not matters and left:
                left -= 1
            return _released(lane, at, left, configuration)

        lanes = (*before.lanes[:at], lane, *before.lanes[at + 1 :])
        return self._normalised(lanes, map(without, before.configurations))

    def renamed(
        self, old: Possible, kinds: Sequence[Type], name: Callable[[Member], int]
    ) -> Possible:
        """Apply a symmetry renaming of sort members to a set of possible configurations.

        kinds  the types of callers
        """
        operations = self.object.operations
        variables = self.object.variables

        value = cache(partial(renamed, name=name))

        def arguments(operation: int, given: tuple[Value, ...]) -> tuple[Value, ...]:
            return tuple(
                map(value, (t for _, t in operations[operation].parameters), given, strict=False)
            )

        def answer(call: QueuedCall, given: Answer) -> Answer:
            result = operations[call.operation].result
            return (value(result, given[0]),) if result and given else given

        def lane(old_lane: Lane) -> Lane:
            queue = (
                QueuedCall(
                    call.operation,
                    call.arguments and arguments(call.operation, call.arguments),
                    call.answer and answer(call, call.answer),
                )
                for call in old_lane.queue
            )
            kind, who = old_lane.caller
            return Lane(Caller(kind, value(kinds[kind], who)), tuple(queue), old_lane.is_open)

        lanes = sorted((lane(old_lane), at) for at, old_lane in enumerate(old.lanes))

        def configuration(old_configuration: Configuration) -> Configuration:
            progress = ((new.queue, old_configuration.progress[at]) for new, at in lanes)
            return Configuration(
                tuple(
                    map(
                        value,
                        (variable.type for variable in variables),
                        old_configuration.state,
                        strict=False,
                    )
                ),
                tuple(p if isinstance(p, int) else answer(queue[-1], p) for queue, p in progress),
                tuple(
                    sorted(
                        (number, arguments(number, given))
                        for number, given in old_configuration.detached
                    )
                ),
            )

        configurations = frozenset(map(configuration, old.configurations))
        return Possible(tuple(new for new, _ in lanes), configurations)

    # --- operations take effect ---

    def _closed(self, lanes: tuple[Lane, ...], configurations: Iterable[Configuration]) -> Possible:
        """Return the closure of the configurations under operations taking effect."""
        found = reachable(configurations, lambda here: self._successors(lanes, here))
        return self._normalised(lanes, found)

    def _successors(self, lanes: tuple[Lane, ...], here: Configuration) -> Iterator[Configuration]:
        """Yield the configurations in which one more queued or detached operation takes effect."""
        for at, left in enumerate(here.progress):
            if not isinstance(left, int) or not left:
                continue
            lane = lanes[at]
            call = lane.queue[-left]
            assert call.arguments is not None, "what has to take effect has its arguments"
            effect = self._sequential.effect(call.operation, call.arguments, here.state)
            if effect is None:
                continue
            state, answer = effect
            if left <= lane.is_open:
                yield Configuration(state, _put(here.progress, at, answer), here.detached)
            elif answer == call.answer:
                yield _released(lane, at, left - 1, here._replace(state=state))
        for at, (operation, arguments) in enumerate(here.detached):
            effect = self._sequential.effect(operation, arguments, here.state)
            if effect is not None:
                yield Configuration(effect[0], here.progress, _without(here.detached, at))

    # --- normalisation ---

    def _normalised(
        self, lanes: tuple[Lane, ...], configurations: Iterable[Configuration]
    ) -> Possible:
        """Normalise a set of configurations by the reductions in the module's docstring."""
        kept = self._undominated(lanes, frozenset(configurations))
        if not any(_explains(lanes, configuration) for configuration in kept):
            # A history without an explanation stays a violation, whatever events follow.
            open_ = tuple(Lane(lane.caller, (), is_open=True) for lane in lanes if lane.is_open)
            return Possible(open_, frozenset())
        kept_positions = []
        kept_lanes = []
        columns = zip(*(configuration.progress for configuration in kept), strict=True)
        for at, (lane, column) in enumerate(zip(lanes, columns, strict=True)):
            is_done = not any(left for left in column if isinstance(left, int))
            if is_done and not lane.is_open:
                continue
            kept_positions.append(at)
            if is_done:
                lane = lane._replace(queue=(lane.queue[-1]._replace(arguments=None),))
            kept_lanes.append(lane)
        if len(kept_positions) < len(lanes):
            kept = frozenset(
                configuration._replace(
                    progress=tuple(configuration.progress[at] for at in kept_positions)
                )
                for configuration in kept
            )
        return Possible(tuple(kept_lanes), kept)

    def _undominated(
        self, lanes: tuple[Lane, ...], configurations: frozenset[Configuration]
    ) -> frozenset[Configuration]:
        """Remove the configurations that another one subsumes."""
        if not any(
            configuration.detached or self._has_pending_returns(lanes, configuration)
            for configuration in configurations
        ):
            return configurations
        # A configuration may be removed if another explains every future that it explains. Within a
        # group, the states are equal and the queues differ only by leading returned reads. Such a
        # read changes nothing and can only fail, so it is better to be past it. An abandoned
        # operation need never take effect, so it is better to have it to spare.
        alike: dict[tuple[object, object], list[Configuration]] = {}
        for configuration in configurations:
            alike.setdefault(
                (configuration.state, self._progress_after_reads(lanes, configuration)), []
            ).append(configuration)
        # Subsumption is a partial order, so each removed configuration is below one that stays.
        return frozenset(
            configuration
            for group in alike.values()
            for configuration in group
            if not any(
                other is not configuration and _subsumes(other, configuration) for other in group
            )
        )

    def _has_pending_returns(self, lanes: tuple[Lane, ...], here: Configuration) -> bool:
        return not self.in_time and not _explains(lanes, here)

    def _progress_after_reads(
        self, lanes: tuple[Lane, ...], here: Configuration
    ) -> tuple[Progress, ...]:
        """Return the progress after skipping each queue's leading returned read-only operations."""
        if not self._has_pending_returns(lanes, here):
            return here.progress
        after = []
        for lane, progress in zip(lanes, here.progress, strict=True):
            left = _left(progress)
            while left > lane.is_open:
                call = lane.queue[-left]
                if call.answer is None or self._sequential.writes[call.operation]:
                    break
                left -= 1
            after.append(left if isinstance(progress, int) else progress)
        return tuple(after)


def _left(progress: Progress) -> int:
    """Return the number of a queue's operations that have not taken effect."""
    return progress if isinstance(progress, int) else 0


def _explains(lanes: tuple[Lane, ...], here: Configuration) -> bool:
    """Return true if every returned operation has taken effect in the configuration."""
    for lane, left in zip(lanes, here.progress, strict=True):
        if isinstance(left, int) and left > lane.is_open:
            return False
    return True


def _without[T](items: tuple[T, ...], at: int) -> tuple[T, ...]:
    return (*items[:at], *items[at + 1 :])


def _put(progress: tuple[Progress, ...], at: int, new: Progress) -> tuple[Progress, ...]:
    return (*progress[:at], new, *progress[at + 1 :])


def _lane_index(possible: Possible, caller: Caller) -> int:
    return next(i for i, lane in enumerate(possible.lanes) if lane.caller == caller)


def _released(lane: Lane, at: int, left: int, here: Configuration) -> Configuration:
    """Move abandoned operations whose predecessors have all taken effect to `detached`."""
    detached = here.detached
    while left > lane.is_open and lane.queue[-left].answer is None:
        operation, arguments, _ = lane.queue[-left]
        assert arguments is not None, "what may take effect has its arguments"
        detached = tuple(sorted([*detached, (operation, arguments)]))
        left -= 1
    return Configuration(here.state, _put(here.progress, at, left), detached)


def _subsumes(one: Configuration, other: Configuration) -> bool:
    """Return true if `one` subsumes `other`, given equal states and equal pending writes."""
    if not _has_all(one.detached, other.detached):
        return False
    return one.progress == other.progress or all(
        _left(mine) <= _left(its) for mine, its in zip(one.progress, other.progress, strict=True)
    )


def _has_all(many: tuple[object, ...], few: tuple[object, ...]) -> bool:
    """Return true if the multiset `many` includes the multiset `few`."""
    return len(few) <= len(many) and all(
        few.count(element) <= many.count(element) for element in few
    )
