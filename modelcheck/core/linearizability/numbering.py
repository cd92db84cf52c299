"""Numbers the histories of calls and returns, so that a state can hold one.

A *history* holds, for each claim, the possible configurations of its object
(`core/linearizability/linearizable.py`). Histories are numbered as they are discovered, so a state
needs only one word for its history. The lowest bits of the number say which claims are violated,
and 0 is the empty history. Numbers depend on the order of the search, so nothing that is printed or
compared may depend on their order.

Cost: an event takes one evaluation per configuration and operation that may take effect in it, and
the result is cached. For linearizability, the number of configurations is at most the object's
states times the possible results of open operations. For sequential consistency, it is further
multiplied by the operations that each caller has pending.
"""

from __future__ import annotations

import threading
from itertools import starmap
from typing import TYPE_CHECKING, Any, NamedTuple, TypeAlias
from weakref import WeakKeyDictionary

from attrs import evolve

from modelcheck.core.analysis.members import Member
from modelcheck.core.interpreter.frame import Failed
from modelcheck.core.model.error_text import NOTHING_OPEN, STILL_OPEN
from modelcheck.core.model.events import Abandoned, Called, Caller, Event, Returned, show_caller
from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Claim, History, Model
from modelcheck.core.model.types import INT, Int, Range, Sort, Type, identity

if TYPE_CHECKING:
    from modelcheck.core.linearizability.linearizable import Possible

BITS = 32
"""The width of a history number. A history takes hundreds of bytes, so memory runs out first."""

BEGIN = 0
"""The number of the empty history."""

_CONFIGURATION_BYTES = 300
_ANSWER_BYTES = 400
"""The measured approximate sizes of a configuration and of a cached result, with overhead."""


class Renaming(NamedTuple):
    """A symmetry permutation: for each of the listed sorts, the new numbers of its members."""

    sorts: tuple[Sort, ...]
    numbers: tuple[Any, ...]

    def name(self, member: Member) -> int:
        """Return a sort member's number after the renaming; unlisted sorts are unchanged."""
        sort, old = member
        return int(self.numbers[self.sorts.index(sort)][old]) if sort in self.sorts else old


HistoryQuery: TypeAlias = tuple[int, Event | Renaming]
"""A request for the successor of a history: its number, and an event or a renaming."""


class Tracker:
    """Numbers a model's call histories, and caches the transitions between them. It is thread-safe.

    kinds  the types of callers and answers, in the order of their numbers
    """

    def __init__(self, claims: tuple[Claim, ...]) -> None:
        from modelcheck.core.linearizability.linearizable import Orders

        self.claims = claims
        self._orders = [Orders(claim) for claim in claims]
        self.kinds: list[Type] = []
        self._configurations = 0
        self._lock = threading.RLock()
        self._numbers: dict[tuple[Possible, ...], int] = {}
        self._histories: list[tuple[Possible, ...]] = []
        self._known: dict[HistoryQuery, int | Failure] = {}
        self._origins: list[HistoryQuery] = []
        first = tuple(orders.first() for orders in self._orders)
        self._numbers[first] = BEGIN
        self._histories.append(first)

    # --- names ---

    def kind(self, type_: Type) -> int:
        """Return the number that identifies a caller's or result's type in history events.

        Integer types are distinguished by their declared names, not by their bounds.
        """
        if isinstance(type_, Range | Int):
            type_ = evolve(INT, declared=type_.declared)
        with self._lock:
            known = [identity(kind) for kind in self.kinds]
            if identity(type_) not in known:
                self.kinds.append(type_)
                return len(known)
            return known.index(identity(type_))

    def position(self, claim: str, operation: str) -> tuple[int, int]:
        """Return the indices of the named consistency claim and of its named operation."""
        number = next(i for i, candidate in enumerate(self.claims) if candidate.name == claim)
        operations = self.claims[number].object.operations
        return number, next(
            i for i, candidate in enumerate(operations) if candidate.name == operation
        )

    def shown(self, caller: Caller) -> str:
        """Format an operation's caller for display, such as `c1`."""
        return show_caller(self.kinds[caller.kind], caller)

    # --- histories ---

    def history(self, number: int) -> tuple[Possible, ...]:
        """Return the history with the given number: the possible configurations for each claim."""
        return self._histories[number >> len(self.claims)]

    def is_violated(self, number: int, claim: int) -> bool:
        """Return true if the history with the given number violates the consistency claim."""
        return bool(number >> claim & 1)

    def holder(self, number: int, caller: Caller) -> int | None:
        """Return the claim on whose object the caller has an open operation, or None."""
        return _holder(self.history(number), caller)

    @property
    def count(self) -> int:
        """The number of distinct histories discovered so far."""
        return len(self._histories)

    @property
    def queries(self) -> list[HistoryQuery]:
        """The history transitions that have been computed so far, as (number, event) pairs."""
        return list(self._known)

    @property
    def bytes(self) -> int:
        """An estimate of the memory that the histories take, in bytes."""
        return self._configurations * _CONFIGURATION_BYTES + len(self._known) * _ANSWER_BYTES

    def after(self, number: int, event: Event) -> int:
        """Return the number of the history that follows history `number` and `event`.

        Raises Failed.
        """
        known = self.answer(number, event)
        if isinstance(known, Failure):
            raise Failed(known)
        return known

    def answer(self, number: int, event: Event | Renaming) -> int | Failure:
        """Return the number of the history after an event or a renaming, or the runtime error."""
        key = (number, event)
        known = self._known.get(key)
        if known is None:
            with self._lock:
                known = self._known[key] = self._answered(number, event)
                # Every history but the first has an origin. An interruption may have left a gap.
                missing = self.count - 1 - len(self._origins)
                self._origins += [key] * missing
        return known

    def origins(self, start: int) -> list[Any]:
        """Return, as JSON data, the transition that first produced each history.

        The list leaves out the empty history, and the first `start` histories after it.
        """
        return [
            [number, type(event).__name__, _plain(event)] for number, event in self._origins[start:]
        ]

    def repeat(self, origins: list[Any]) -> None:
        """Replay another tracker's `origins`, so that histories get the same numbers here.

        See `with_new_history`.
        """
        for number, name, fields in _tuples(origins):
            count = self.count
            self.answer(number, _event(name, fields))
            assert self.count == count + 1, "equal events lead to equal histories"

    def _answered(self, number: int, event: Event | Renaming) -> int | Failure:
        if isinstance(event, Renaming):
            pairs = zip(self._orders, self.history(number), strict=True)
            return self._numbered(
                tuple(o.renamed(possible, self.kinds, event.name) for o, possible in pairs)
            )
        try:
            return self._numbered(self._after(self.history(number), event))
        except Failed as failed:
            return failed.failure

    def _numbered(self, history: tuple[Possible, ...]) -> int:
        number = self._numbers.get(history)
        if number is None:
            # Bit i is set if claim i is violated. The bits above these are the index in
            # `_histories`.
            violated = sum((not possible.configurations) << i for i, possible in enumerate(history))
            number = len(self._histories) << len(history) | violated
            assert number < 1 << BITS, "there are not so many histories"
            # An interruption between the two wastes a number, and no more.
            self._histories.append(history)
            self._numbers[history] = number
            self._configurations += sum(len(possible.configurations) for possible in history)
        return number

    # --- events ---

    def _after(self, history: tuple[Possible, ...], event: Event) -> tuple[Possible, ...]:
        holder = _holder(history, event.caller)
        after = list(history)
        if isinstance(event, Called):
            if holder is not None:
                raise Failed(Failure("undefined", STILL_OPEN.format(self.shown(event.caller))))
            after[event.claim] = self._orders[event.claim].called(history[event.claim], event)
        elif isinstance(event, Returned):
            if holder is None:
                raise Failed(Failure("undefined", NOTHING_OPEN.format(self.shown(event.caller))))
            type_ = self.kinds[event.kind] if event.kind >= 0 else None
            after[holder] = self._orders[holder].returned(history[holder], event, type_)
        elif holder is not None:
            after[holder] = self._orders[holder].abandoned(history[holder], event)
        return tuple(after)


def _holder(history: tuple[Possible, ...], caller: Caller) -> int | None:
    """Return the position of the claim on whose object the caller has an open operation."""
    return next((i for i, possible in enumerate(history) if possible.has_open(caller)), None)


def _plain(event: Event | Renaming) -> object:
    """Return the fields of an event or a renaming in a form that can be written as JSON."""
    if isinstance(event, Renaming):
        return [(sort.name, sort.size) for sort in event.sorts], event.numbers
    return event


def _event(name: str, fields: tuple[Any, ...]) -> Event | Renaming:
    """The inverse of `_plain`."""
    *others, last = fields
    if name == "Renaming":
        return Renaming(tuple(starmap(Sort, others[0])), last)
    kind: Any = {
        event_class.__name__: event_class for event_class in (Called, Returned, Abandoned)
    }[name]
    event: Event = kind(*others, Caller(*last))
    return event


def _tuples(data: Any) -> Any:
    return tuple(map(_tuples, data)) if isinstance(data, list) else data


def with_new_history(model: Model) -> Model:
    """Return a copy of the model that gets a fresh history tracker.

    Lowering assigns the type numbers, so once the copy has been lowered to the same code, its
    events mean the same as in any other process.
    """
    if model.start is not None:  # these states have the numbers of this tracker
        return model
    return evolve(model, history=model.history and History(model.history.claims))


_TRACKERS: WeakKeyDictionary[History, Tracker] = WeakKeyDictionary()
_TRACKERS_LOCK = threading.Lock()


def tracker_of(history: History) -> Tracker:
    """Return the shared tracker for a model's history, so that all engines agree on numbers."""
    with _TRACKERS_LOCK:
        if history in _TRACKERS:
            return _TRACKERS[history]
    # Not under the lock: this evaluates initial values, during which a hunt's thread may sleep.
    tracker = Tracker(history.claims)
    with _TRACKERS_LOCK:
        return _TRACKERS.setdefault(history, tracker)
