"""What the driver needs of an adapter, whether that is a Python class or a child process.

The word "input" has three related uses. If `grant(c)` and `deny(c)` share a method, they are the
one input "grant". `Interface.inputs` is then `{"grant": "grant", "deny": "grant"}`. An `Input` is
one call of that method, such as `grant(c1)`, with its `action` and its `arguments`.

The driver has one thread, and calls run elsewhere: `begin` returns a `Job` at once. A pause goes
like this:

    job = adapter.begin(release, monitor)
    job.wait(None, lambda: monitor.hold)    # it calls `adapter.wake` once it holds the call
    adapter.begin(acquire, other_monitor).result()
    monitor.resume()
    job.result()
"""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from typing import NamedTuple, Protocol, TypeAlias

from attrs import Factory, evolve

from modelcheck.conformance.drive.adapters.events import EventSource
from modelcheck.conformance.drive.pausing.activity import Activity
from modelcheck.conformance.drive.pausing.monitor import CallMonitor
from modelcheck.conformance.drive.pausing.pauses import CodeLine, Interruption
from modelcheck.conformance.drive.pausing.stage import Stage
from modelcheck.conformance.drive.schedule import Input
from modelcheck.conformance.tracking.replies import returns_a_value
from modelcheck.core.model.model import Action, Model
from modelcheck.core.model.types import Int, Range, Type
from modelcheck.core.model.values import Value
from modelcheck.support.callbacks import never
from modelcheck.support.diagnostics import Diagnostic, Label, SpecError, hint, listing
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line

Values: TypeAlias = Mapping[str, tuple[Type, Value]]
"""Model values with their types, by the name of a parameter or variable."""


class Interrupt(NamedTuple):
    """An interruption that an adapter asks for.

    fault  the fault of the model that follows a kill, such as a crash that loses volatile state
    """

    interruption: Interruption
    fault: str | None = None


class Series(NamedTuple):
    """A method that stands for several actions, as the adapter's `sequences` declare it."""

    name: str
    actions: tuple[str, ...]


@frozen
class Interface:
    """How an adapter treats each action of a model.

    inputs           for each action that the driver can trigger, the action whose method it
                     calls. Actions that share a method are one input; the system picks the outcome
    by_itself        the actions that the system may take without being asked
    only_if_enabled  the actions that are never tried while they are disabled
    can_start_in     true if the adapter starts the system in an initial state that it is given
    shared           true if calls with the same first argument may overlap; None if the adapter
                     does not say
    atomic           the inputs that are never paused
    interrupts       for each input, the ways in which its calls are to be interrupted
    sequences        for each input that takes several steps, its name and its actions
    events           set if the code leads; the driver then triggers no action
    redelivered      the inputs that are messages, in their order, in a test of redelivery
    """

    inputs: Mapping[str, str]
    by_itself: frozenset[str] = frozenset()
    only_if_enabled: frozenset[str] = frozenset()
    can_start_in: bool = False
    shared: bool | None = None
    atomic: frozenset[str] = frozenset()
    interrupts: Mapping[str, tuple[Interrupt, ...]] = Factory(dict)
    sequences: Mapping[str, Series] = Factory(dict)
    events: EventSource | None = None
    redelivered: tuple[str, ...] = ()

    def name_of(self, action: str) -> str:
        """Return the name under which the adapter knows an input."""
        return self.sequences[action].name if action in self.sequences else action

    def later_steps(self, action: str) -> tuple[str, ...]:
        """Return the actions that an input takes after its first one."""
        return self.sequences[action].actions[1:] if action in self.sequences else ()

    def is_later_step(self, action: str) -> bool:
        """Return true if some input takes an action after its first one."""
        return any(action in sequence.actions[1:] for sequence in self.sequences.values())


class AdapterFailure(Exception):
    """Raised when a call of an adapter does not return a usable answer.

    diagnostic  what happened, and where
    invalid     true if the adapter broke the rules for adapters. Otherwise the call raised an
                exception, timed out or ended the process, which may be a bug of the system
    fatal       true if the adapter cannot be used for another run
    aborted     true if the call reports a conflict, which excuses it only during an overlap
    """

    def __init__(
        self,
        diagnostic: Diagnostic,
        *,
        invalid: bool = False,
        fatal: bool = False,
        aborted: bool = False,
    ) -> None:
        super().__init__(diagnostic.headline)
        self.diagnostic = diagnostic
        self.invalid = invalid
        self.fatal = fatal
        self.aborted = aborted

    def replace_help(self, *help: str) -> None:
        """Give the diagnostic other help, from a caller that knows more about the call."""
        self.diagnostic = evolve(self.diagnostic, help=help)


def invalid_answer(id_: str, headline: str, help: str, span: Span | None) -> AdapterFailure:
    """Return the failure for an answer that breaks the rules for adapters."""
    label = None if span is None else Label(span)
    return AdapterFailure(Diagnostic(id_, headline, label, help=(help,)), invalid=True)


class Job(ABC):
    """A call that an adapter has started. `wait` and `result` may raise AdapterFailure.

    The defaults are for a call of which the driver sees only the traffic.
    """

    @abstractmethod
    def wait(self, seconds: float | None, until: Callable[[], object] = never) -> bool:
        """Wait until the call ends, or a condition holds after `wake`. Return true if it has ended.

        seconds  when to return anyway; if None, the timeout applies, which is a failure

        `until` is also tested before waiting. A job may be waited for repeatedly, even after its
        end. An error that the call itself has raised counts as an end, and is left to `result`.
        """

    @abstractmethod
    def result(self) -> object:
        """Wait for the call to end, and return its result as data that is not validated."""

    def stack(self, thread: int | None) -> tuple[CodeLine, ...]:
        """Return the lines at which the call is held, perhaps in a thread that works for it.

        thread  the `ident` of the thread that is held; None at a proxy or an `await`
        """
        return ()

    def interrupt(self, interruption: Interruption) -> None:  # noqa: B027
        """Do the part of an interruption that the call's `CallMonitor` cannot do.

        It is called while the call is held. The monitor cuts connections; a job may cancel tasks.
        """

    def stop(self, *, waits: bool) -> None:  # noqa: B027
        """End the call if it is still in progress and that is possible. Never raises.

        waits  true to give the call a moment to end; false to return at once
        """

    def waits_for_own_lock(self, *, has_sent: bool) -> bool:
        """Return true if a blocked call seems to wait for a lock of the code under test.

        has_sent  true if it has sent a request, so that it may be about to ask for a lock again

        A call is *blocked* if it neither ends nor does anything new while another is paused.
        Waiting for a lock is legitimate. Waiting for a shared connection hides races, and is
        reported.
        """
        return has_sent

    def blocking_lock(self) -> CodeLine | None:
        """Return the line at which a blocked call seems to wait for a lock of its process."""
        return None

    @property
    def activity(self) -> Activity | None:
        """The threads and tasks that the call has started, if they are known."""
        return None


class Adapter(Protocol):
    """A connection to the system under test. Every method may raise AdapterFailure.

    The driver calls `interface` first, and enters `pausing` if calls are to be stopped. Each run is
    then `start`, any number of `begin` and `begin_observation`, and `close`.
    """

    timeout: float
    """The seconds that one call may take."""

    def interface(self, model: Model) -> Interface:
        """Return how the adapter treats the model's actions. Raises SpecError."""

    def pausing(self) -> AbstractContextManager[Stage]:
        """Make it possible to watch and stop calls, within a `with` block around all runs."""

    def start(self, initial: Values) -> None:
        """Start a new system. `initial` has the variables that have several initial values."""

    def begin(self, input_: Input, monitor: CallMonitor | None) -> Job:
        """Start a call in which the system takes or rejects a step. The job's result is its reply.

        This must not wait for the call, and must work while an earlier job is paused.

        monitor  None if the test stops no calls. Otherwise it is already that of the stage
        """

    def begin_observation(self) -> Job:
        """Ask for the variables that are known. The result has them by name."""

    def observation_place(self) -> Span | None:
        """Return the place to show if the last observation is invalid."""

    def wake(self) -> None:
        """Make the job that is being waited for test its condition. Any thread may call this."""

    def close(self) -> None:
        """Stop the system of this run. It is called after every `start`, even a failed one."""


def values_of_call(model: Model, input_: Input) -> Values:
    """Return the arguments of an input by the names of their parameters."""
    action = next(action for action in model.actions if action.name == input_.action)
    return {b.name: (b.type, v) for b, v in zip(action.binders, input_.arguments, strict=True)}


@frozen
class Declarations:
    """Reads the attributes of an adapter's class, or the keys of a child's reply to `hello`.

    get      returns the value of a key, or the given default
    invalid  returns the error to raise for a key, and a phrase that says what is wrong with it
    actions  the actions by the names that the adapter may use in place of their own
    """

    get: Callable[[str, object], object]
    invalid: Callable[[str, str], Exception]
    actions: Mapping[str, str] = Factory(dict)

    def flag(self, key: str) -> bool:
        """Read a Boolean."""
        if not isinstance(value := self.get(key, False), bool):
            raise self.invalid(key, f"has a `{key}` that is neither true nor false")
        return value

    def names(self, key: str) -> list[str]:
        """Read a list or a set of names."""
        value = self.get(key, ())
        return self._listed(key, list(value) if isinstance(value, set | frozenset) else value)

    def table(self, key: str) -> dict[str, list[str]]:
        """Read a `group` for each of some names."""
        table = self.get(key, {})
        if not isinstance(table, Mapping) or not all(isinstance(name, str) for name in table):
            raise self.invalid(key, f"has `{key}`, which does not map actions to names")
        return {self.actions.get(name, name): self.group(key, v) for name, v in table.items()}

    def group(self, key: str, value: object) -> list[str]:
        """Read a part of a key's value that is one name, or a list of names."""
        return self._listed(key, [value] if isinstance(value, str) else value)

    def _listed(self, key: str, value: object) -> list[str]:
        if not isinstance(value, tuple | list) or not all(isinstance(name, str) for name in value):
            raise self.invalid(key, f"has a `{key}` that is not a list of names")
        return [self.actions.get(name, name) for name in value]


def interface_of(
    model: Model,
    methods: Mapping[str, Hashable | None],
    declared: Declarations,
    *,
    can_start_in: bool,
    help: str,
) -> Interface:
    """Check an adapter's declarations against a model, and combine them. Raises SpecError.

    methods  by action, a value that is equal for actions that share a method; None for an action
             that the adapter leaves out on purpose
    help     how to declare an action in this kind of adapter

    `sequences = {"put": ["prepare", "commit"]}` declares one method for two steps. It becomes the
    input "prepare", with `Series("put", ("prepare", "commit"))`.
    """
    by_itself = declared.names("by_itself")
    only_if_enabled = declared.names("only_if_enabled")
    sequences = declared.table("sequences")
    steps = [name for names in sequences.values() for name in names]
    actions = {action.name: action for action in model.actions}
    errors = [
        _error(f"the adapter names `{n}`, which is not an action of the model", hint(n, actions))
        for n in (*methods, *by_itself, *only_if_enabled, *steps)
        if n not in actions
    ]
    handled = {*methods, *by_itself, *steps}
    if missing := [action for action in model.actions if action.name not in handled]:
        headline = f"the adapter does not handle {listing(action.name for action in missing)}"
        errors.append(_error(headline, help, at=missing[0].span))
    if errors:
        raise SpecError(errors)
    methods = dict(methods)
    series = {}
    for name, names in sequences.items():
        # The method may have the name of one of its actions, which then has no other method.
        methods.pop(name, None)
        if problem := _problem_of_sequence([actions[name] for name in names], methods):
            raise SpecError([_error(f"`{name}` in `sequences` {problem}")])
        methods[names[0]] = name
        series[names[0]] = Series(name, tuple(names))
    # Actions with the same method and the same parameter types map to the first of them.
    first: dict[Hashable, str] = {}
    inputs = {}
    for action in model.actions:
        if (method := methods.get(action.name)) is not None:
            inputs[action.name] = first.setdefault((method, _signature(action)), action.name)
    own = frozenset(by_itself)
    exempt = frozenset(only_if_enabled)
    interface = Interface(inputs, own, exempt, can_start_in, sequences=series)
    return with_overlap_rules(model.actions, interface, declared)


def _problem_of_sequence(actions: Sequence[Action], methods: Mapping[str, Hashable | None]) -> str:
    """Say why one method cannot stand for these actions; "" if it can."""
    if not actions or any(action.fault for action in actions):
        return "must list one or more actions, and no fault"
    if methods.get(actions[0].name) is not None:
        return f"begins with `{actions[0].name}`, with which another method begins too"
    if sum(map(returns_a_value, actions)) > 1:
        return "has several actions that return a value, but a call has one reply"
    return ""


def with_overlap_rules(
    actions: Iterable[Action], interface: Interface, declared: Declarations
) -> Interface:
    """Check an adapter's declarations about overlaps, and add them. Raises SpecError.

    `atomic` is True or a list of actions. `interrupts` maps an action to names, each that of an
    `Interruption` or of a fault. `{"put": "crash"}` kills `put` and then calls the fault `crash`.
    """
    unset = object()
    shared = None if declared.get("shared", unset) is unset else declared.flag("shared")
    interrupts = declared.table("interrupts")
    inputs = {**interface.inputs, **{s.name: first for first, s in interface.sequences.items()}}
    faults = [action.name for action in actions if action.fault and action.name in inputs]
    requests = [name for name in inputs if name not in faults]
    atomic = requests if declared.get("atomic", ()) is True else declared.names("atomic")
    known = {interruption.value: Interrupt(interruption) for interruption in Interruption}
    known |= {name: Interrupt(Interruption.KILL, name) for name in faults}
    errors = []
    for attribute, names in (("atomic", atomic), ("interrupts", interrupts)):
        for name in set(names).difference(requests):
            headline = f"`{attribute}` names `{name}`, which is not an action with a method"
            errors.append(_error(headline, hint(name, requests)))
    for name in {name for names in interrupts.values() for name in names}.difference(known):
        headline = f"`interrupts` names `{name}`, which is neither an interruption nor a fault"
        errors.append(_error(headline, f"choose from {listing(known)}"))
    if errors:
        raise SpecError(errors)
    by_input: dict[str, tuple[Interrupt, ...]] = {}
    for action, kinds in interrupts.items():
        wanted = (*by_input.get(inputs[action], ()), *(known[name] for name in kinds))
        by_input[inputs[action]] = tuple(dict.fromkeys(wanted))
    atomic_inputs = frozenset(inputs[name] for name in atomic)
    return evolve(interface, shared=shared, atomic=atomic_inputs, interrupts=by_input)


def _signature(action: Action) -> Hashable:
    """Return a key that is equal for actions whose equal arguments mean the same."""
    types = (binder.type for binder in action.binders)
    return tuple(int if isinstance(type_, Int | Range) else type_ for type_ in types)


def _error(headline: str, *help: str, at: Span | None = None) -> Diagnostic:
    label = None if at is None else Label(one_line(at))
    return Diagnostic("invalid-adapter", headline, label, help=help)
