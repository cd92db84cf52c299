"""What the driver needs of an adapter, whether that is a Python class or a child process."""

from __future__ import annotations

from collections.abc import Collection, Hashable, Mapping
from typing import Protocol, TypeAlias

from modelcheck.diagnostics import Diagnostic, Label, SpecError, hint, listing
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Action, Model
from modelcheck.model.types import Int, Range, Type
from modelcheck.model.values import Value
from modelcheck.source import Span, one_line

Values: TypeAlias = Mapping[str, tuple[Type, Value]]
"""Model values with their types, by the name of a parameter or variable."""


@frozen
class Interface:
    """How an adapter treats each action of a model.

    inputs           for each action that the driver can trigger, the action whose method it
                     calls. Actions that share a method are one input; the system picks the outcome
    by_itself        the actions that the system may take without being asked
    only_if_enabled  the actions that are never tried while they are disabled
    can_start_in     true if the adapter starts the system in an initial state that it is given
    """

    inputs: Mapping[str, str]
    by_itself: frozenset[str] = frozenset()
    only_if_enabled: frozenset[str] = frozenset()
    can_start_in: bool = False


class AdapterFailure(Exception):
    """Raised when a call of an adapter does not return a usable answer.

    diagnostic  what happened, and where
    invalid     true if the adapter broke the rules for adapters. Otherwise the call raised an
                exception, timed out or ended the process, which may be a bug of the system
    fatal       true if the adapter cannot be used for another run
    """

    def __init__(self, diagnostic: Diagnostic, *, invalid: bool = False, fatal: bool = False):
        super().__init__(diagnostic.headline)
        self.diagnostic = diagnostic
        self.invalid = invalid
        self.fatal = fatal


class Adapter(Protocol):
    """A connection to the system under test. Every method may raise AdapterFailure."""

    def interface(self, model: Model) -> Interface:
        """Return how the adapter treats the model's actions. Raises SpecError."""

    def start(self, initial: Values) -> None:
        """Start a new system. `initial` has the variables that have several initial values."""

    def step(self, action: str, arguments: Values) -> object:
        """Have the system take or refuse a step. Return its reply, as unvalidated data."""

    def observe(self) -> object:
        """Return the variables that are known, by name, as JSON-like data that is not validated."""

    def observation_place(self) -> Span | None:
        """Return the place to show if the last observation is invalid."""

    def wait(self, seconds: float) -> None:
        """Let the system work for a moment."""

    def close(self) -> None:
        """Stop the system of this run. It is called after every `start`, even a failed one."""


def interface_of(
    model: Model,
    methods: Mapping[str, Hashable | None],
    by_itself: Collection[str],
    only_if_enabled: Collection[str],
    *,
    can_start_in: bool,
    help: str,
) -> Interface:
    """Check an adapter's declarations against a model, and combine them. Raises SpecError.

    methods  by action, a value that is equal for actions that share a method; None for an action
             that the adapter leaves out on purpose
    help     how to declare an action in this kind of adapter
    """
    actions = {action.name: action for action in model.actions}
    errors = [
        Diagnostic(
            "invalid-adapter",
            f"the adapter names `{name}`, which is not an action of the model",
            help=(hint(name, actions),),
        )
        for name in (*methods, *by_itself, *only_if_enabled)
        if name not in actions
    ]
    declared = {*methods, *by_itself}
    if missing := [action for action in model.actions if action.name not in declared]:
        errors.append(_missing(missing, help))
    if errors:
        raise SpecError(errors)
    first: dict[Hashable, str] = {}
    inputs = {}
    for action in model.actions:
        if (method := methods.get(action.name)) is not None:
            inputs[action.name] = first.setdefault((method, _signature(action)), action.name)
    return Interface(inputs, frozenset(by_itself), frozenset(only_if_enabled), can_start_in)


def _signature(action: Action) -> Hashable:
    """Return a key that is equal for actions whose equal arguments mean the same."""
    types = (binder.type for binder in action.binders)
    return tuple(int if isinstance(each, Int | Range) else each for each in types)


def _missing(actions: list[Action], help: str) -> Diagnostic:
    span = actions[0].span
    return Diagnostic(
        "invalid-adapter",
        f"the adapter does not handle {listing(action.name for action in actions)}",
        None if span is None else Label(one_line(span)),
        help=(help,),
    )
