"""The adapter for a Python class: an instance for each run, and a method for each action.

The driver calls `interface` (without a model, `operations`), and may enter `pausing`. Then, for
each run:

    start               cls(*arguments), setup(), start_in(values)
    begin               acquire("c1"), for the step acquire(c1)
    begin_observation   observe()
    close               close()

None of these methods of the user's runs in the driver's thread. Each is wrapped in a `Work`, which
`Threads` runs in a worker thread or an event loop, and a `PythonJob` waits for it.
"""

from __future__ import annotations

import asyncio
import gc
import inspect
import re
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager, suppress
from contextvars import Context
from functools import partial
from operator import itemgetter, methodcaller
from typing import Any

from modelcheck.conformance.drive.adapters import python_declarations as declarations
from modelcheck.conformance.drive.adapters.adapter import (
    AdapterFailure,
    Interface,
    Values,
    invalid_answer,
    values_of_call,
)
from modelcheck.conformance.drive.adapters.python_events import PythonEvents
from modelcheck.conformance.drive.adapters.python_job import AdapterMethod, PythonJob
from modelcheck.conformance.drive.adapters.python_names import RESERVED, method_names
from modelcheck.conformance.drive.adapters.python_values import ObservedValue, observed_value
from modelcheck.conformance.drive.adapters.threads import Threads, Work
from modelcheck.conformance.drive.pausing.activity import Activity, activity_patches
from modelcheck.conformance.drive.pausing.files import file_patches
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.patches import patched
from modelcheck.conformance.drive.pausing.sqlite import sqlite_patches
from modelcheck.conformance.drive.pausing.stage import Stage, closing_new_proxies, staged
from modelcheck.conformance.drive.schedule import Input
from modelcheck.conformance.records.json_lines import RepeatedKey, unique_keys
from modelcheck.conformance.tracking.patterns import SetItems
from modelcheck.core.model.model import Model
from modelcheck.core.model.plain import Record, plain
from modelcheck.support.source import Span

_MOST_NESTED_SETS = 6
"""A snapshot follows every path through sets, and n objects that are all peers have n! paths."""


class PythonAdapter:
    """An `Adapter` that creates `cls(*arguments)` for each run, and calls its methods.

    timeout  the seconds that one call may take
    loop     a loop that runs in another thread, in which the adapter is to be called

    Use it in a `with` block, at the end of which its threads and its proxies are ended.
    """

    def __init__(
        self,
        cls: Any,
        arguments: Sequence[object],
        timeout: float,
        loop: asyncio.AbstractEventLoop | None = None,
    ) -> None:
        self.timeout = timeout
        self.can_observe = callable(getattr(cls, "observe", None))
        self._cls = cls
        self._arguments = arguments
        self._threads = Threads(loop, self._note_loop)
        self._at_exit = ExitStack()
        self._after_run = self._at_exit.enter_context(ExitStack())
        self._is_async = loop is not None
        self._stage: Stage | None = None
        self._system: Any = None
        self._model: Model | None = None
        self._method_names: Mapping[str, str] = {}
        self._aborts: tuple[type[BaseException], ...] = ()

    @property
    def instance(self) -> object:
        """The instance of the current run."""
        return self._system

    @property
    def lasting(self) -> tuple[object, ...]:
        """The class and its arguments, which all runs share."""
        return self._cls, *self._arguments

    @property
    def context(self) -> Context:
        """The context variables of the test, with those that an `async` setup has set."""
        return self._threads.context

    def interface(self, model: Model) -> Interface:
        """Read the methods and attributes of the class. Raises SpecError."""
        cls = self._cls
        self._model = model
        sequences = getattr(cls, "sequences", {})
        self._inspect(
            [*method_names(model).values(), *(sequences if type(sequences) is dict else ())]
        )
        if not self.can_observe:
            help = "add `observe(self)`, which returns a dict of the model's variables"
            raise declarations.invalid_adapter(cls, "has no method `observe`", help)
        if hasattr(cls, "events"):
            return Interface({}, events=PythonEvents(cls, model, self._call, _without_records))
        interface, self._method_names = declarations.interface_for(cls, model)
        return interface

    def operations(self) -> tuple[Interface, list[Input]]:
        """Read the class for a test without a model, and list its calls. Raises SpecError."""
        self._inspect(dir(self._cls))
        interface, calls = declarations.operations_of(self._cls)
        self._method_names = interface.inputs
        return interface, calls

    @contextmanager
    def pausing(self) -> Iterator[Stage]:
        """Apply the hooks, and watch the proxies of `through`, within a `with` block."""
        with staged() as self._stage:
            assert self._stage.bypasses is not None
            self._threads.bypasses = self._stage.bypasses
            hooks = [*sqlite_patches(), *file_patches(), *activity_patches()]
            with patched([*hooks, *self._stage.bypasses.patches()]):
                yield self._stage

    def start(self, initial: Values) -> None:
        """Create an instance, and call its `setup` and `start_in` if it has them."""

        def create(_: None) -> None:
            self._system = self._cls(*self._arguments)

        # The collector runs finalizers at any allocation, also while a lock of ours is held. Their
        # contacts would count as those of the running call, and a pause there would never end.
        if gc.isenabled():
            self._after_run.callback(gc.enable)
            gc.disable()
        self._call("__init__", create)
        if hasattr(self._cls, "setup"):
            self._call("setup", lambda system: system.setup())
        if hasattr(self._cls, "start_in"):
            values = {name: plain(*typed_value) for name, typed_value in initial.items()}
            self._call("start_in", lambda system: system.start_in(values))

    def begin(self, input_: Input, monitor: CallMonitor | None) -> PythonJob:
        """Start the method of an input, with positional arguments."""
        name = self._method_names[input_.action]
        # Without a model, the only argument is the name of the caller, if there is one.
        values: Sequence[object] = list(filter(None, [input_.caller]))
        if self._model is not None:
            values = [
                plain(*typed_value) for typed_value in values_of_call(self._model, input_).values()
            ]
        call = partial(getattr(self._system, name), *values)
        activity = None if monitor is None else Activity(monitor)
        work = Work(call, partial(self._reply, name), activity)
        # This selects the thread. Watched calls may be paused, so each caller has its own, and ""
        # is for calls without a caller. None is the thread of `__init__` and `observe`.
        caller = None if monitor is None else input_.caller or ""
        # A plain method that waits in the loop would keep all other calls from running.
        if inspect.iscoroutinefunction(call) or (self._is_async and monitor is None):
            self._threads.start_in_loop(work)
        else:
            self._threads.start(work, caller)
        method = AdapterMethod(self._cls, name)
        return PythonJob(method, work, self._threads, self.timeout, caller, self._aborts)

    def begin_observation(self) -> PythonJob:
        """Start `observe`."""
        return self._begin("observe", methodcaller("observe"), partial(self._data, "observe"))

    def observe_parts(self) -> ObservedValue:
        """Call `observe` in a test without a model, and keep the structure of its result."""
        value = self.begin_observation().result()
        assert isinstance(value, ObservedValue)
        return value

    def retire(self, input_: Input) -> None:
        """Give the caller of an input new threads, as if its process had been restarted."""
        self._threads.retire(input_.caller or "")

    def observation_place(self) -> Span | None:
        """Return the first line of `observe`."""
        return AdapterMethod(self._cls, "observe").definition

    def wake(self) -> None:
        """Make the job that is being waited for test its condition."""
        self._threads.wake()

    def close(self) -> None:
        """Call `close`, if the instance was created and has that method."""
        try:
            if self._system is not None and hasattr(self._cls, "close"):
                self._call("close", lambda system: system.close())
        finally:
            self._system = None
            self._after_run.close()

    def __enter__(self) -> PythonAdapter:
        self._at_exit.callback(self._threads.close)
        self._at_exit.enter_context(closing_new_proxies())
        return self

    def __exit__(self, *_: object) -> None:
        self._at_exit.close()

    def _inspect(self, called: Sequence[str]) -> None:
        """Find out whether a method that is called is `async`. Helpers may use `asyncio.run`."""
        if not isinstance(self._cls, type):
            help = "pass the class, followed by its arguments"
            raise declarations.invalid_adapter(self._cls, "is not a class", help)
        self._aborts = declarations.abort_errors(self._cls)
        members = inspect.getmembers_static(self._cls, inspect.iscoroutinefunction)
        has_events = hasattr(self._cls, "events")  # any method may then be called for an event
        if any(has_events or name in (*called, *RESERVED) for name, _ in members):
            self._is_async = True
            with suppress(RuntimeError):
                asyncio.get_running_loop()  # the driver would block it
                help = "in an async test, write `await modelcheck.drive_async(...)`"
                problem = "is async, and an event loop is already running"
                raise declarations.invalid_adapter(self._cls, problem, help)

    def _note_loop(self, thread: int) -> None:
        if self._stage is not None:
            self._stage.loop_thread = thread

    def _call(self, name: str, function: Callable[[Any], object]) -> object:
        return self._begin(name, function, partial(self._no_generator, name)).result()

    def _begin(
        self, name: str, function: Callable[[Any], object], convert: Callable[[object], object]
    ) -> PythonJob:
        """Start `function(instance)` unwatched. `convert` gets its result, in the same thread."""
        work = Work(partial(function, self._system), convert)
        if self._is_async:
            self._threads.start_in_loop(work)
        else:
            self._threads.start(work, None)
        return PythonJob(AdapterMethod(self._cls, name), work, self._threads, self.timeout)

    def _no_generator(self, name: str, result: object) -> object:
        """Reject a generator, also an async one or one that `contextmanager` has wrapped."""
        found = () if result is None else (result, inspect.getattr_static(result, "gen", None))
        if any(
            inspect.isgenerator(candidate) or inspect.isasyncgen(candidate) for candidate in found
        ):
            problem = "returned a generator, whose code never runs"
            help = "remove `yield`: the method must do all its work before it returns"
            diagnostic = AdapterMethod(self._cls, name).diagnostic("invalid-adapter", problem, help)
            raise AdapterFailure(diagnostic, invalid=True)
        return result

    def _reply(self, name: str, result: object) -> object:
        """Copy the result of an action's method, before the system can change it."""
        if self._model is None:
            return self._data(name, result)
        try:
            return _without_records(self._no_generator(name, result))
        except RepeatedKey, RecursionError:
            return object()  # it equals no reply, and is harmless if the model has none

    def _data(self, name: str, result: object) -> object:
        """Copy a result that is compared in full. Raises AdapterFailure if that is impossible."""
        self._no_generator(name, result)
        try:
            if self._model is None:
                return observed_value(result, lambda part: _snapshot(part, {}))
            return _without_records(result)
        except RepeatedKey as error:
            problem = f"a mapping that has the key `{error}` twice"
            help = "give each key once"
        except RecursionError:
            problem = "a value that contains itself, or is nested too deeply"
            help = "return plain data: numbers, strings, lists and dicts without cycles"
        place = AdapterMethod(self._cls, name).definition
        raise invalid_answer("invalid-observation", f"`{name}` returned {problem}", help, place)


def _snapshot(value: object, shown: dict[int, tuple[int, object]], sets: int = 0) -> str:
    """Format a value so that equal ones look the same in every run. Raises RecursionError.

    shown  the objects so far by their `id`, each with the number by which a repetition refers to it
    sets   the number of sets and keys that the value is inside

    A list that has the same `Node` twice becomes `[Node({'size': 1}), Node#1]`.
    """

    def unordered(member: object) -> str:
        """Format an element or a key. Their order may change, so it must not affect numbers."""
        if not _may_contain_objects(member):  # copying `shown` for each would take quadratic time
            return _snapshot(member, {})
        if sets == _MOST_NESTED_SETS:
            raise RecursionError
        return _snapshot(member, dict(shown), sets + 1)

    if isinstance(value, Mapping):
        keyed = sorted(((unordered(k), v) for k, v in value.items()), key=itemgetter(0))
        entries = (f"{key}: {_snapshot(mapped, shown, sets)}" for key, mapped in keyed)
        return f"{{{', '.join(entries)}}}"
    if isinstance(value, set | frozenset):
        return f"{{{', '.join(sorted(map(unordered, value)))}}}"
    if isinstance(value, list | tuple):
        return f"[{', '.join(_snapshot(element, shown, sets) for element in value)}]"
    kind: Any = type(value)
    if kind.__repr__ is not object.__repr__:  # that shows only an address, which hides the contents
        return re.sub(r" at 0x[0-9a-fA-F]+", "", repr(value))
    if id(value) in shown:
        return f"{kind.__name__}#{shown[id(value)][0]}"
    shown[id(value)] = len(shown) + 1, value
    fields = object.__getstate__(value) or {}  # with the `__slots__`
    return f"{kind.__name__}({_snapshot(fields, shown, sets)})"


def _may_contain_objects(member: object) -> bool:
    """Return false for a key or an element that `_snapshot` formats without numbering objects."""
    if isinstance(member, tuple | frozenset):
        return any(map(_may_contain_objects, member))
    kind: Any = type(member)
    return isinstance(member, Mapping | list | set) or kind.__repr__ is object.__repr__


def _without_records(value: object) -> object:
    """Replace each `Record` by the dict that stands for it, so that arguments can be observed."""
    if isinstance(value, Record):
        return {value.name: _without_records(value.fields)}
    if isinstance(value, Mapping):
        return unique_keys(
            [(_key(key), _without_records(entry_value)) for key, entry_value in value.items()]
        )
    if isinstance(value, list | tuple):
        return [_without_records(element) for element in value]
    if isinstance(value, set | frozenset):
        return SetItems(map(_without_records, value))
    return value


def _key(key: object) -> Any:
    return repr(key) if isinstance(key, Record) else key
