"""Learns from clean runs which variables stand for something outside the workers.

A variable survives a kill if:

- `observe` depends on it (a list of charges);
- it changes together with such a variable of the same class, which is not the adapter (the keys
  that a mock provider has seen);
- it changes together with such a variable of the adapter, and an operation calls a private method
  that uses both (`self._charge(key)` with `self.keys` and `self.charges`);
- a function changes it between two of its calls of `modelcheck.pause()` (a mock of Redis);
- a function calls `pause()`, and then changes both it and an observed variable (a mock that pauses
  only at its start);
- it changes while the call waits for a reply through the proxy (a server in a thread of the test);
- an `atomic` operation changes it (a clock);
- it holds an object of a library that can be closed or released (a connection, a pool, a client, a
  lock).

A function or a class that itself reaches a database, a server or a file is the worker's, and never
counts as a mock. Any other variable is lost. If that changes the verdict of a run, the result is a
gap if the variable is an attribute of the adapter or of an object that may be a mock, holds such an
object, or changes together with an observed variable. Otherwise it is the verdict without memory.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Set
from types import CodeType, FunctionType
from typing import Final, NamedTuple

from modelcheck.conformance.drive.adapters.python_names import RESERVED
from modelcheck.conformance.drive.pausing.pauses import Contact
from modelcheck.conformance.drive.redelivery.memory.stores import ENVIRONMENT, Variable


class Moment(NamedTuple):
    """A contact of a call, or its start or end.

    pause  the function that has called `pause()` here, and the line
    """

    contact: Contact | None = None
    pause: tuple[CodeType, int] | None = None


class Stretch(NamedTuple):
    """What has changed between two moments of a call."""

    start: Moment
    end: Moment
    changed: Set[Variable]


class Mocks:
    """The evidence of one test.

    observed     the variables on which `observe` depends
    of_atomic    those that an `atomic` operation changes, such as a clock
    worker_code  the functions that were running at a contact with a server, a database or a file
    """

    def __init__(self) -> None:
        self.stretches: Final[list[Stretch]] = []
        self.observed: Final[set[Variable]] = set()
        self.of_atomic: Final[set[Variable]] = set()
        self.worker_code: Final[set[CodeType]] = set()
        self.adapter: type | None = None

    def outside(self) -> set[Variable]:
        """Return the variables that survive a kill."""
        found = self.observed | self.of_atomic
        for stretch in self.stretches:
            found |= {place for place in stretch.changed if self._is_outside(place, stretch)}
        return found

    def may_be_outside(self, variable: Variable) -> bool:
        """Return true for a variable that may belong to a mock which the rules do not recognize."""
        if variable.owner is not None and not self.is_workers_class(variable.owner):
            return True
        return any(
            variable in stretch.changed and not self.observed.isdisjoint(stretch.changed)
            for stretch in self.stretches
        )

    def is_workers_class(self, kind: type) -> bool:
        """Return true if a method of a class has reached the outside, unless it is the adapter."""
        names = {base.__qualname__ for base in kind.__mro__}
        running = (code.co_qualname.rpartition(".")[0] for code in self.worker_code)
        return kind is not self.adapter and not names.isdisjoint(running)

    def _is_outside(self, variable: Variable, stretch: Stretch) -> bool:
        start, end, changed = stretch
        if variable.name.startswith(f"{ENVIRONMENT.name}."):
            return False
        if (start.contact, end.contact) == (Contact.SEND, Contact.RECEIVE):
            return True  # the call was waiting, so a server in this process has changed it
        effects = self.observed & changed
        if start.pause is not None and start.pause[0] not in self.worker_code:
            function, line = start.pause
            if end.pause is not None and end.pause[0] is function and end.pause[1] > line:
                return True
            # Without a second `pause()`, the stretch goes on in the mock's caller.
            if effects and _is_named(variable, function):
                return True
        return self._is_beside(variable, effects)

    def _is_beside(self, variable: Variable, effects: Iterable[Variable]) -> bool:
        """Return true if an effect is recorded by the object to which a variable belongs."""
        owner = variable.owner
        if owner is None or self.is_workers_class(owner):
            return False
        beside = [effect for effect in effects if effect.owner is owner]
        if owner is not self.adapter:
            return bool(beside)
        # The adapter may have a worker's memory too, so the mock is only one of its methods.
        return any(
            _is_named(variable, helper) and _is_named(effect, helper)
            for helper in _helpers(owner)
            if helper not in self.worker_code
            for effect in beside
        )


def _helpers(adapter: type) -> Iterator[CodeType]:
    """Yield the private methods of an adapter that its operations name."""
    methods = {
        name: method.__code__
        for base in reversed(adapter.__mro__)
        for name, method in vars(base).items()
        if type(method) is FunctionType
    }
    private = {name: code for name, code in methods.items() if name.startswith("_")}
    for name in methods.keys() - private.keys() - set(RESERVED):
        yield from (private[used] for used in methods[name].co_names if used in private)


def _is_named(variable: Variable, function: CodeType) -> bool:
    return variable.name.rpartition(".")[2] in (*function.co_names, *function.co_freevars)
