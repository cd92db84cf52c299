"""Reads the attributes and methods with which a Python adapter says how it is to be called."""

from __future__ import annotations

import inspect
from collections.abc import Mapping
from difflib import get_close_matches

from attrs import evolve

from modelcheck.conformance.drive.adapters.adapter import (
    Declarations,
    Interface,
    interface_of,
    with_overlap_rules,
)
from modelcheck.conformance.drive.adapters.python_names import RESERVED, method_names
from modelcheck.conformance.drive.schedule import Input
from modelcheck.core.model.model import Model
from modelcheck.support.diagnostics import Diagnostic, SpecError, hint
from modelcheck.support.signatures import parameters_of

_SIMILARITY = 0.85

_EXAMPLES = {
    "shared": "write `shared = True`",
    "sequences": 'write `sequences = {"work": ("claim", "finish")}`',
    "interrupts": 'write `interrupts = {"release": ("lost connection", "lost reply")}`',
}


def invalid_adapter(cls: object, problem: str, help: str) -> SpecError:
    """Return the error for an adapter class that breaks a rule."""
    name = getattr(cls, "__name__", type(cls).__name__)
    headline = f"the adapter `{name}` {problem}"
    return SpecError([Diagnostic("invalid-adapter", headline, help=(help,))])


def interface_for(cls: type, model: Model) -> tuple[Interface, dict[str, str]]:
    """Return how a class treats a model's actions, and their methods' names. Raises SpecError."""
    names = method_names(model)
    if hasattr(cls, "redelivered") and "redelivered" not in names.values():
        help = f"call `modelcheck.drive({cls.__name__})`, or make redelivery an action of the model"
        raise invalid_adapter(cls, "has `redelivered`, which is for a test without a model", help)
    declared = _declarations(cls, {name: action for action, name in names.items()})
    methods: dict[str, int | None] = {}
    for action, name in names.items():
        if name in dir(cls):  # `hasattr` would also find `register` of `abc.ABCMeta`
            method = inspect.getattr_static(cls, name)
            if method is not None and not callable(getattr(cls, name)):
                raise invalid_adapter(cls, f"has a `{name}` that is not a method", "rename it")
            methods[action] = None if method is None else id(method)
    renamed = (
        f"; the Python name of `{action}` is `{name}`"
        for action, name in names.items()
        if name != action and action not in (*methods, *declared.names("by_itself"))
    )
    advice = "give each action a method, list it in `by_itself`, or write `NAME = None`"
    advice += "".join(renamed)
    interface = interface_of(
        model, methods, declared, can_start_in=hasattr(cls, "start_in"), help=advice
    )
    for first, (name, _) in interface.sequences.items():
        names[first] = names.get(name, name)
        if not callable(getattr(cls, names[first], None)):
            raise invalid_adapter(cls, f"has no method `{name}` for its `sequences`", "add it")
    return interface, names


def operations_of(cls: type) -> tuple[Interface, list[Input]]:
    """Return the public methods of a class as inputs, for two callers. Raises SpecError."""
    for name in ("start_in", "by_itself", "only_if_enabled", "sequences", "events"):
        if hasattr(cls, name):
            raise invalid_adapter(cls, f"has `{name}`, which needs a model", "give `drive` one")
    members = dict.fromkeys(name for base in reversed(cls.__mro__) for name in vars(base))
    calls: list[Input] = []
    initial = ""
    for name in members:
        method = inspect.getattr_static(cls, name)
        # A decorator may have made a method into an object that is no function.
        is_method = hasattr(type(method), "__get__") and callable(getattr(cls, name, None))
        if name.startswith("_") or name in RESERVED or not is_method:
            continue
        parameters = parameters_of(getattr(cls, name))
        if not isinstance(method, staticmethod | classmethod):
            del parameters[:1]
        required = [
            parameter.name for parameter in parameters if parameter.default is parameter.empty
        ]
        if len(required) > 1:
            help = "an operation takes its caller, or nothing; begin a helper's name with `_`"
            raise invalid_adapter(cls, f"has a method `{name}` with several parameters", help)
        initial = initial or "".join(required)[:1]
        callers = [f"{initial}1", f"{initial}2"] if required else []
        calls += [Input(name, (), f"{name}({c})", c) for c in callers] or [Input(name, (), name)]
    if not calls:
        raise invalid_adapter(cls, "has no operation", "add a public method for each operation")
    interface = Interface({call.action: call.action for call in calls})
    declared = _declarations(cls, {})
    interface = evolve(interface, redelivered=_messages(cls, declared, interface.inputs))
    return with_overlap_rules((), interface, declared), calls


def _messages(cls: type, declared: Declarations, operations: Mapping[str, str]) -> tuple[str, ...]:
    """Read `redelivered`. Raises SpecError."""
    if not hasattr(cls, "redelivered") or "redelivered" in operations:
        # If it were misspelled, a test for races would run in its place, and might pass.
        for name in get_close_matches("redelivered", dir(cls), cutoff=0.75):
            value = getattr(cls, name, None)
            values = value if isinstance(value, tuple | list) else [value]
            if any(isinstance(element, str) and element in operations for element in values):
                problem = f"has `{name}`, which `drive` does not know"
                raise invalid_adapter(cls, problem, "write `redelivered`")
        return ()
    names = declared.names("redelivered")
    is_unordered = isinstance(cls.redelivered, set | frozenset) and len(names) > 1
    if not names or is_unordered or len(set(names)) < len(names):
        raise declared.invalid(
            "redelivered", "must list each message once in `redelivered`, in order"
        )
    for name in names:
        if name not in operations:
            problem = f"has `{name}` in `redelivered`, but no such operation"
            raise invalid_adapter(cls, problem, hint(name, operations))
    if not callable(getattr(cls, "observe", None)):
        help = "add `observe(self)`, which returns the effects that must happen once"
        raise invalid_adapter(cls, "has `redelivered`, but no method `observe`", help)
    return tuple(names)


def abort_errors(cls: type) -> tuple[type[BaseException], ...]:
    """Read `may_abort`. Raises SpecError."""
    errors = getattr(cls, "may_abort", ())
    errors = tuple(errors) if isinstance(errors, tuple | list) else (errors,)
    if not all(isinstance(error, type) and issubclass(error, Exception) for error in errors):
        help = "write `may_abort = (SerializationFailure,)`"
        raise invalid_adapter(
            cls, "has a `may_abort` that is not a tuple of exception classes", help
        )
    return errors


def _declarations(cls: type, actions: Mapping[str, str]) -> Declarations:
    """Return the reader of a class's attributes. Raises SpecError for one such as `interupts`."""

    def invalid(key: str, problem: str) -> SpecError:
        help = _EXAMPLES.get(key, f'write `{key} = ("name",)`, with the comma')
        return invalid_adapter(cls, problem, help)

    # If this one were misspelled, nothing would show that no interruption was tested.
    for name in get_close_matches("interrupts", dir(cls), cutoff=_SIMILARITY):
        value = getattr(cls, name, None)
        if isinstance(value, Mapping) and value and not hasattr(cls, "interrupts"):
            help = "write `interrupts`; if it is something else, add `interrupts = {}`"
            raise invalid_adapter(cls, f"has `{name}`, which `drive` does not know", help)
    return Declarations(lambda key, default: getattr(cls, key, default), invalid, actions)
