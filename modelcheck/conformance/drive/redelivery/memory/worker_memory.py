"""Follows the user's variables from run to run, and makes a run lose them."""

from __future__ import annotations

import os
import threading
from collections.abc import Callable, Collection, Hashable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from importlib.machinery import SourceFileLoader
from itertools import pairwise
from types import CodeType, FrameType, ModuleType
from typing import Any, Final, NamedTuple

from attrs import Factory

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.adapters.python_adapter import PythonAdapter
from modelcheck.conformance.drive.pausing.patches import FunctionPatch, MethodPatch, patched
from modelcheck.conformance.drive.pausing.pauses import Contact
from modelcheck.conformance.drive.pausing.stacks import thread_frames
from modelcheck.conformance.drive.pausing.stage import is_in_worker, pause
from modelcheck.conformance.drive.redelivery.memory.mocks import Mocks, Moment, Stretch
from modelcheck.conformance.drive.redelivery.memory.origins import is_users_class, is_users_module
from modelcheck.conformance.drive.redelivery.memory.stores import (
    MISSING,
    Cache,
    Entries,
    Environment,
    Generator,
    Store,
    Variable,
)
from modelcheck.conformance.drive.redelivery.memory.walk import Walk, users_modules
from modelcheck.support.lazy_attrs import define

_OUTWARD = (Contact.SEND, Contact.SQLITE, Contact.WRITE, Contact.PROCESS)


class MemoryChange(NamedTuple):
    """An entry of a store that is not as in a new process, with the value that it has now."""

    store: Store
    key: Hashable
    value: object

    @property
    def variable(self) -> Variable:
        """The variable of the entry."""
        return self.store.variable_of(self.key)

    def undo(self) -> None:
        """Give the entry the value that it has in a new process."""
        self.store.write(self.key, self.store.fresh.get(self.key, MISSING))


@define
class Loss:
    """The names of the variables that a run has lost.

    doubtful  those among them that may belong to a mock
    stuck     those among them that could not be put back
    """

    names: list[str] = Factory(list)
    doubtful: list[str] = Factory(list)
    stuck: list[str] = Factory(list)


def memory_waiver(variable: str) -> str:
    """Return the waiver by which the user says that a variable survives a kill."""
    return f"{variable}.memory"


class WorkerMemory:
    """The memory of one test. Enclose the test in `watching`, and each run in `following`.

    atomic    the operations that stand for the environment, such as an expiry
    survived  the names of the variables that were kept at a kill, unless `observe` shows them
    on_loss   is called when a worker dies, before its memory is lost
    """

    def __init__(
        self, adapter: PythonAdapter, atomic: Collection[str], waivers: Collection[str]
    ) -> None:
        self.survived: Final[set[str]] = set()
        self.on_loss: Callable[[], None] = lambda: None
        self._adapter: Final = adapter
        self._atomic: Final = atomic
        self._waivers: Final = waivers
        self._mocks: Final = Mocks()
        self._stores: Mapping[int, Store] = {}
        self._left: dict[Store, Entries] = {}
        # The modules in which a clean run changes something that the adapter does not reach.
        self._modules: list[ModuleType] = []
        self._late_modules: Final[list[ModuleType]] = []
        # While a clean run is studied: the stores that it has changed, the latest moment, and the
        # entries that all stores had then.
        self._used: Final[set[Store]] = set()
        self._latest: tuple[Moment, dict[Store, Entries]] | None = None
        self._lock: Final = threading.RLock()
        self._exported_by_imports: Final[set[str]] = set()

    @contextmanager
    def watching(self) -> Iterator[None]:
        """Enclose a test, to see the imports that its calls make."""
        putenv = os.putenv
        execute = SourceFileLoader.exec_module

        def load(loader: SourceFileLoader, module: ModuleType) -> None:
            execute(loader, module)
            if is_users_module(module.__name__):
                self._add_module(module)

        def export(name: Any, value: Any) -> None:
            # A new process would import the module again, and so have the variable too.
            if any(code.co_name == "<module>" for code in _running_code()) and is_in_worker():
                self._exported_by_imports.add(os.fsdecode(name))
            putenv(name, value)

        imports = MethodPatch(SourceFileLoader, "exec_module", load)
        with patched([imports, FunctionPatch(putenv, export)]):
            yield

    def _add_module(self, module: ModuleType) -> None:
        """Follow a module from the end of its import: only now is it as in a new process."""
        with self._lock:
            walk = Walk(self._stores, self._adapter.context)
            walk.explore(module)
            self._stores = {**self._stores, **walk.stores}
            self._modules = [*self._modules, module]
            self._late_modules.append(module)

    @contextmanager
    def following(self) -> Iterator[None]:
        """Enclose the calls of a run."""
        # `__init__` may not reset all that an earlier run has changed. What it does set is fresh.
        for store, left in self._left.items():
            now = store.read()
            for key in store.differences(left, now):
                store.fresh.pop(key, None)
                store.fresh.update({key: now[key]} if key in now else {})
        self._left = {}
        lasting = self._stores
        try:
            yield
        finally:
            if self._stores is not lasting:
                self._forget_run()
            self._left = self._read()

    def find_stores(self) -> None:
        """Look at the adapter of a new run. Call this before its first call, if it has a kill."""
        walk = Walk(self._stores, self._adapter.context)
        for root in (self._adapter.instance, *self._modules):
            walk.explore(root)
        self._stores = walk.stores

    def _forget_run(self) -> None:
        """Keep only the changed stores that the next run has too.

        The others must be freed with the adapter, since that may close a file or release a lock.
        """
        changed = {change.store for change in self._changes()}
        walk = Walk(self._stores, self._adapter.context)
        if changed:
            for root in (*self._adapter.lasting, *self._modules):
                walk.explore(root)
        self._stores = {key: store for key, store in walk.stores.items() if store in changed}

    def _read(self) -> dict[Store, Entries]:
        return {store: store.read() for store in self._stores.values()}

    # --- the clean run ---

    @contextmanager
    def studying(self) -> Iterator[None]:
        """Enclose the calls of a clean run, to learn where its memory is, and what is a mock's."""
        self._mocks.adapter = type(self._adapter.instance)
        known = self._modules
        self._modules = users_modules()
        self.find_stores()
        self._latest = Moment(), self._read()
        try:
            yield
        finally:
            with self._lock:
                self._latest = None
        self._find_observed(self._changes())
        # Searching all modules in every run would take too long in a large program.
        walk = Walk(self._stores, self._adapter.context)
        for root in (*self._adapter.lasting, *known):
            walk.explore(root)
        further = [
            module for module in self._modules if not self._used.isdisjoint(walk.explore(module))
        ]
        self._modules = list(dict.fromkeys((*known, *further, *self._late_modules)))
        self._used.clear()

    @property
    def is_studying(self) -> bool:
        """True while `observe` wants to hear of each moment."""
        return self._latest is not None

    def observe(
        self, action: str, contact: Contact | None, frames: Sequence[FrameType] = ()
    ) -> None:
        """Record what has changed up to a contact of a call, or up to its start or end."""
        with self._lock:
            if self._latest is None:
                return
            start, before = self._latest
            self._latest = end, after = Moment(contact, _caller_of_pause(frames)), self._read()
            changed = self._changed_between(before, after)
            self._mocks.stretches.append(Stretch(start, end, changed))
            if action in self._atomic:
                self._mocks.of_atomic.update(changed)
            if contact in _OUTWARD:
                self._mocks.worker_code.update(frame.f_code for frame in frames)

    def _changed_between(
        self, before: Mapping[Store, Entries], after: Mapping[Store, Entries]
    ) -> set[Variable]:
        changed = set()
        for store, entries in after.items():
            for key in store.differences(before.get(store, store.fresh), entries):
                changed.add(store.variable_of(key))
                if self.is_studying:
                    self._used.add(store)
        return changed

    # --- a kill ---

    @property
    def is_used(self) -> bool:
        """True if a new process may differ from one that has made a clean run."""
        outside = self._mocks.outside()
        return any(stretch.changed - outside for stretch in self._mocks.stretches)

    @property
    def has_sets(self) -> bool:
        """True if a run starts with a set that has several elements. It needs `find_stores`."""
        values = (value for store in self._stores.values() for value in store.fresh.values())
        found = (*values, *(store.subject for store in self._stores.values()))
        return any(type(value) in (set, frozenset) and len(value) > 1 for value in found)

    def of_mocks(self) -> list[MemoryChange]:
        """Return what this run has changed outside the workers. It needs `find_stores`."""
        changes = self._changes()
        lost = {change.variable for change in self._of_workers(changes)}
        return [change for change in changes if change.variable not in lost]

    def all_stores(self) -> list[Store]:
        """Return the stores of all the user's modules and of the adapter."""
        walk = Walk(self._stores, self._adapter.context)
        for root in (self._adapter.instance, *users_modules()):
            walk.explore(root)
        return list(walk.stores.values())

    @contextmanager
    def lost(self, kept: Collection[str]) -> Iterator[Loss]:
        """Give the `with` block the memory of a new process, except the variables with these names.

        Afterwards the values are put back, for the test's own counters and for `close`.
        """
        self.on_loss()
        changes = [change for change in self._changes() if change.variable.name not in kept]
        # `observe` may show a variable now that it did not show at the end of the clean run.
        self._find_observed(self._of_workers(changes))
        lost = self._of_workers(changes)
        names = _names(lost)
        unobserved = (change for change in changes if change.variable not in self._mocks.observed)
        self.survived.update(set(_names(unobserved)) - set(names))
        doubtful = _names(filter(self._is_doubtful, lost))
        stuck = _names(change for change in lost if isinstance(change.store, Generator))
        with _undone(lost):
            yield Loss(names, doubtful, stuck)

    def reset(self, names: Collection[str]) -> None:
        """Lose some variables for good."""
        for change in self._changes():
            if change.variable.name in names:
                change.undo()

    def _changes(self) -> list[MemoryChange]:
        changes = (
            MemoryChange(store, key, entries.get(key, MISSING))
            for store, entries in self._read().items()
            for key in store.differences(store.fresh, entries)
            if not (isinstance(store, Environment) and key in self._exported_by_imports)
        )
        return [change for change in changes if change.store.can_lose(change.key, change.value)]

    def _of_workers(self, changes: Iterable[MemoryChange]) -> list[MemoryChange]:
        outside = self._mocks.outside()
        return [
            change
            for change in changes
            if change.variable not in outside
            and memory_waiver(change.variable.name) not in self._waivers
        ]

    def _is_doubtful(self, change: MemoryChange) -> bool:
        """Return true if an entry may be a mock's or the test's, or may hold a mock."""
        kinds = map(type, change.store.values_in(change.value))
        return self._mocks.may_be_outside(change.variable) or any(
            is_users_class(kind) and not self._mocks.is_workers_class(kind) for kind in kinds
        )

    def _find_observed(self, changes: Sequence[MemoryChange]) -> None:
        """Learn which of some changes `observe` depends on, by undoing them for a moment."""
        if not changes:
            return
        before = self._read()
        state = self._observe() or self._observe()  # the first may meet a cut connection
        # This finds the caches that it uses, which cannot be emptied for only a moment.
        self._mocks.observed.update(self._changed_between(before, self._read()))
        changes = [change for change in changes if not isinstance(change.store, Cache)]

        def is_shown(part: Sequence[MemoryChange]) -> bool:
            with _undone(part):
                return self._observe() != state

        if changes and is_shown(changes):
            variables = dict.fromkeys(change.variable for change in changes)
            shown = [v for v in variables if is_shown([c for c in changes if c.variable == v])]
            # If it takes several together, there is no telling which.
            self._mocks.observed.update(shown or variables)

    def _observe(self) -> object:
        """Return the observation, or None if `observe` raises, as it may without its variables."""
        try:
            return self._adapter.observe_parts()
        except AdapterFailure as failure:
            if failure.fatal:
                raise
            return None


@contextmanager
def _undone(changes: Sequence[MemoryChange]) -> Iterator[None]:
    for change in changes:
        change.undo()
    try:
        yield
    finally:
        for store, key, value in changes:
            if not isinstance(store, Cache):
                store.write(key, value)


def _names(changes: Iterable[MemoryChange]) -> list[str]:
    return sorted({change.variable.name for change in changes})


def _running_code() -> list[CodeType]:
    return [frame.f_code for frame in thread_frames(threading.get_ident())]


def _caller_of_pause(frames: Sequence[FrameType]) -> tuple[CodeType, int] | None:
    for outer, inner in pairwise(frames):
        if inner.f_code is pause.__code__:
            return outer.f_code, outer.f_lineno
    return None
