"""The kinds of object that hold a program's memory, each of which can be read and written back."""

from __future__ import annotations

import gc
from abc import ABC, abstractmethod
from collections import deque
from collections.abc import Hashable, Iterable, Iterator, MutableMapping
from contextlib import suppress
from functools import lru_cache
from operator import is_
from types import GetSetDescriptorType, MemberDescriptorType
from typing import Any, Final, NamedTuple, TypeAlias

from modelcheck.conformance.drive.redelivery.memory.origins import is_resource, is_users_class

Entries: TypeAlias = dict[Any, Any]

MISSING: Final = object()
"""The value of an entry that does not exist."""

CACHE: Final = type(lru_cache(len))
COLLECTIONS: Final = (list, set, deque, bytearray)


class Variable(NamedTuple):
    """A place in the user's code.

    owner  the class of the instance to which it belongs; None if it belongs to no instance
    """

    name: str
    owner: type | None = None

    def member(self, name: str) -> Variable:
        """Return the variable of a part of this one's value."""
        return self._replace(name=f"{self.name}.{name}" if self.name else name)


ENVIRONMENT: Final = Variable("os.environ")


class Store(ABC):
    """An object with entries that can change.

    fresh  the entries that it would have in a new process
    """

    def __init__(self, subject: Any, variable: Variable) -> None:
        self.subject: Final = subject
        self.variable: Final = variable
        self.fresh: Final = self.read()

    @abstractmethod
    def read(self) -> Entries:
        """Return a shallow copy of the entries."""

    @abstractmethod
    def write(self, key: Any, value: Any) -> None:
        """Set an entry to a value from `read`, or remove it if that is MISSING."""

    def variable_of(self, key: Hashable) -> Variable:
        """Return the variable of an entry."""
        return self.variable

    def values_in(self, value: Any) -> Iterable[object]:
        """Return the objects that a value from `read` stands for."""
        return (value,)

    def can_lose(self, key: Hashable, value: object) -> bool:
        """Return false for an entry that has a connection or the like, or that had one at first."""
        values = (
            version for version in (value, self.fresh.get(key, MISSING)) if version is not MISSING
        )
        return not any(is_resource(part) for version in values for part in self.values_in(version))

    def differences(self, old: Entries, new: Entries) -> Iterator[Hashable]:
        """Yield the keys at which two results of `read` differ."""
        if not (_are_same(old, new) and _are_same(old.values(), new.values())):
            for key in old | new:
                if not self._is_same(old.get(key, MISSING), new.get(key, MISSING)):
                    yield key

    def _is_same(self, one: Any, other: Any) -> bool:
        return one is other  # `==` would run the user's code


class Dictionary(Store):
    """A mapping."""

    def __init__(self, subject: Any, variable: Variable) -> None:
        super().__init__(subject, variable)
        self._fields: Final = frozenset(key for key in self.fresh if type(key) is str)

    def read(self) -> Entries:
        """Return a shallow copy of the entries."""
        return dict(list(_library_class(self.subject).items(self.subject)))

    def write(self, key: Any, value: Any) -> None:
        """Set or remove an entry."""
        kind = _library_class(self.subject)
        if value is MISSING:
            with suppress(KeyError):
                kind.__delitem__(self.subject, key)
        else:
            kind.__setitem__(self.subject, key, value)

    def variable_of(self, key: Hashable) -> Variable:
        """Tell the fields of a dict that serves as a record apart, but not the keys of a table."""
        if type(key) is str and key.isidentifier() and key in self._fields:
            return self.variable.member(key)
        return self.variable


class _Names(Store):
    """A mapping in which each key is the name of a variable."""

    def read(self) -> Entries:
        """Return a shallow copy of the variables."""
        return dict(self.subject)

    def write(self, key: Any, value: Any) -> None:
        """Assign or delete a variable."""
        _write(self.subject, key, value)

    def variable_of(self, key: Hashable) -> Variable:
        """Return the variable with this name."""
        return self.variable.member(str(key))


class Globals(_Names):
    """The dict of a module."""

    def can_lose(self, key: Hashable, value: object) -> bool:
        """Spare the variables of Python itself too."""
        return not _is_special(key) and super().can_lose(key, value)


class Attributes(Store):
    """A class, a function or an instance."""

    def read(self) -> Entries:
        """Return a shallow copy of the attributes, without those of Python itself."""
        entries = dict(attributes_of(self.subject))
        for name, slot in self._slots().items():
            with suppress(AttributeError):
                entries[name] = slot.__get__(self.subject)
        return {name: value for name, value in entries.items() if not _is_special(name)}

    def write(self, key: Any, value: Any) -> None:
        """Set or remove an attribute, without running a `__setattr__` or a property."""
        subject = self.subject
        if issubclass(type(subject), type):
            if value is MISSING:
                type.__delattr__(subject, key)
            else:
                type.__setattr__(subject, key, value)
        elif slot := self._slots().get(key):
            if value is MISSING:
                slot.__delete__(subject)
            else:
                slot.__set__(subject, value)
        else:
            _write(attributes_of(subject), key, value)

    def variable_of(self, key: Hashable) -> Variable:
        """Return the variable of an attribute."""
        return self.variable.member(str(key))

    def _slots(self) -> dict[str, MemberDescriptorType]:
        return {
            name: member
            for kind in type(self.subject).__mro__
            if "__slots__" in vars(kind)
            for name, member in vars(kind).items()
            if type(member) is MemberDescriptorType
        }


class Function(Attributes):
    """A function, whose default arguments count among its attributes."""

    def read(self) -> Entries:
        """Return a shallow copy of the attributes and the defaults."""
        return super().read() | self._positional() | self._keywords()

    def write(self, key: Any, value: Any) -> None:
        """Set or remove an attribute, or set a default."""
        if key in (positional := self._positional()):
            self.subject.__defaults__ = tuple((positional | {key: value}).values())
        elif key in (keywords := self._keywords()):
            self.subject.__kwdefaults__ = keywords | {key: value}
        else:
            super().write(key, value)

    def _positional(self) -> Entries:
        code, defaults = self.subject.__code__, self.subject.__defaults__ or ()
        names = code.co_varnames[code.co_argcount - len(defaults) : code.co_argcount]
        return dict(zip(names, defaults, strict=False))

    def _keywords(self) -> Entries:
        return self.subject.__kwdefaults__ or {}


class Environment(_Names):
    """`os.environ`."""

    def _is_same(self, one: Any, other: Any) -> bool:
        return bool(one == other)  # each read decodes the texts anew


class Collection(Store):
    """One of `COLLECTIONS`. Its only entry has all elements."""

    def read(self) -> Entries:
        """Return the elements as one entry."""
        return {None: tuple(_library_class(self.subject).__iter__(self.subject))}

    def write(self, key: Any, value: Any) -> None:
        """Replace the elements."""
        kind = _library_class(self.subject)
        kind.clear(self.subject)
        (kind.update if issubclass(kind, set) else kind.extend)(self.subject, value)

    def values_in(self, value: Any) -> Iterable[object]:
        """Return the elements."""
        return tuple(value)

    def _is_same(self, one: Any, other: Any) -> bool:
        return _are_same(one, other)


class Closure(Store):
    """A variable of an enclosing function."""

    def read(self) -> Entries:
        """Return the value as one entry."""
        try:
            return {None: self.subject.cell_contents}
        except ValueError:  # it has not been assigned yet
            return {}

    def write(self, key: Any, value: Any) -> None:
        """Assign or delete the variable."""
        if value is MISSING:
            del self.subject.cell_contents
        else:
            self.subject.cell_contents = value


class ThreadLocal(Store):
    """A `threading.local`. A kill ends the worker's own thread, but no event loop and no pool."""

    def read(self) -> Entries:
        """Return the attributes of all threads, by the `id` of the thread's dict and their name."""
        return {
            (number, name): value
            for number, attributes in self._threads().items()
            for name, value in list(attributes.items())
        }

    def write(self, key: Any, value: Any) -> None:
        """Set or remove an attribute, unless its thread has ended."""
        number, name = key
        _write(self._threads().get(number, {}), name, value)

    def variable_of(self, key: Any) -> Variable:
        """Return the variable of an attribute, which is the same for all threads."""
        return self.variable.member(key[1])

    def can_lose(self, key: Any, value: object) -> bool:
        """Spare what a subclass has set up for a thread: its `__init__` will not run again."""
        setup = getattr(type(self.subject).__init__, "__code__", None)
        is_set_up = setup is not None and key[1] in setup.co_names and key not in self.fresh
        return not is_set_up and super().can_lose(key, value)

    def _threads(self) -> dict[int, dict[str, Any]]:
        # Python shows a thread only its own attributes. The collector sees the table of all.
        tables = [referent for referent in gc.get_referents(self.subject) if type(referent) is dict]
        found = (entry for table in tables[-1:] for entry in list(table.values()))
        return {id(entry): entry for entry in found if type(entry) is dict}


class Cache(Store):
    """A function with `functools.cache` or `lru_cache`, which can be emptied but not refilled."""

    def read(self) -> Entries:
        """Return the counters, which show whether the cache was used."""
        info = self.subject.cache_info()
        return {"hits": info.hits, "misses": info.misses}

    def write(self, key: Any, value: Any) -> None:
        """Empty the cache if the value is the fresh one."""
        if value == self.fresh[key]:
            self.subject.cache_clear()
            self.fresh.update(self.read())

    def values_in(self, value: Any) -> Iterable[object]:
        """Return the results in the cache."""
        # The collector sees the key and the result of each link of a bounded cache, and then the
        # table, which has the results themselves if there is no bound.
        referents = gc.get_referents(self.subject)
        own = attributes_of(self.subject)
        table = max(
            n for n, entry in enumerate(referents) if type(entry) is dict and entry is not own
        )
        if self.subject.cache_info().maxsize is None:
            return list(referents[table].values())
        return referents[2:table:2]

    def can_lose(self, key: Hashable, value: object) -> bool:
        """Spare objects that the calls have only fetched: the test may have configured them."""
        is_fetched = key == "hits" and any(map(_is_mutable, self.values_in(value)))
        return not is_fetched and super().can_lose(key, value)

    def _is_same(self, one: Any, other: Any) -> bool:
        return bool(one == other)


class Generator(Store):
    """A suspended generator. A change can be seen, but not undone."""

    def read(self) -> Entries:
        """Return its line and its local variables as one entry."""
        frame = self.subject.gi_frame
        return {None: (frame.f_lineno, *frame.f_locals.values()) if frame else (0,)}

    def write(self, key: Any, value: Any) -> None:
        """Do nothing."""

    def values_in(self, value: Any) -> Iterable[object]:
        """Return the local variables."""
        return tuple(value[1:])

    def _is_same(self, one: Any, other: Any) -> bool:
        return one[0] == other[0] and _are_same(one[1:], other[1:])


def attributes_of(subject: object) -> Entries:
    """Return the `__dict__` of an object, if it has one, without waking a lazy proxy."""
    for kind in type(subject).__mro__:
        descriptor = vars(kind).get("__dict__")
        if isinstance(descriptor, GetSetDescriptorType | MemberDescriptorType):
            attributes: Entries = descriptor.__get__(subject)
            return attributes
    return {}


def is_dictionary(kind: type) -> bool:
    """Return true for a mapping in memory. Other mappings may be views of a server or a file."""
    if issubclass(kind, dict):
        return True
    packages = (str(base.__module__).partition(".")[0] for base in kind.__mro__)
    return "cachetools" in packages and issubclass(kind, MutableMapping)


def _is_mutable(value: object) -> bool:
    kind = type(value)
    return issubclass(kind, (dict, *COLLECTIONS)) or is_users_class(kind)


def _library_class(container: object) -> Any:
    """Return the class whose methods to use. Those of the user's subclass may have effects."""
    kinds = type(container).__mro__
    return next(kind for kind in kinds if not is_users_class(kind) and hasattr(kind, "clear"))


def _is_special(name: object) -> bool:
    return type(name) is not str or (name.startswith("__") and name.endswith("__"))


def _write(entries: Entries, key: Hashable, value: object) -> None:
    if value is MISSING:
        entries.pop(key, None)
    else:
        entries[key] = value


def _are_same(one: Any, other: Any) -> bool:
    return len(one) == len(other) and all(map(is_, one, other, strict=False))
