"""Resolves the arguments of `modelcheck why-not`: the action, its arguments, and the trace."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.core.model.model import Action, Check
from modelcheck.core.model.types import Type
from modelcheck.core.model.values import MOST, Value, cardinality, show, values_of
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.support.diagnostics import Diagnostic, SpecError, did_you_mean, listing
from modelcheck.support.text import plural

_MOST_NAMED = 8
"""The maximum number of valid values that an error message lists."""


_MOST_VALUES = 100_000
"""The maximum number of values of a type that are compared with an argument's text."""


def no_state_to_ask_about(check: Check) -> Diagnostic:
    """Build the error for `why-not` on a check that has no initial state."""
    return Diagnostic(
        "no-initial-state",
        f"`{check.name}` has no initial state",
        notes=("`init` is false or undefined for every combination of initial values",),
        help=("`modelcheck check` shows where it is undefined",),
    )


def wanted_arguments(action: Action, written: Sequence[str]) -> tuple[Value | None, ...]:
    """Parse an action's arguments from the command line; None means any. Raises SpecError."""
    if not written:
        return tuple(None for _ in action.binders)
    if len(written) != len(action.binders):
        names = ", ".join(binder.name for binder in action.binders)
        has = plural(len(action.binders), "argument")
        given = len(written)
        error = Diagnostic(
            "why-not-arguments",
            f"`{action.name}` has {has}, but {given} {'is' if given == 1 else 'are'} given",
            notes=(f"they are ({names})",) if names else (),
            help=("write `_` to allow any value for an argument",) if names else (),
        )
        raise SpecError([error])
    pairs = zip(action.binders, written, strict=True)
    return tuple(
        None if text == "_" else _value(binder.name, binder.type, text) for binder, text in pairs
    )


def _value(name: str, type_: Type, text: str) -> Value:
    """Return the value of the type that prints as `text`. Raises SpecError."""
    count = min(cardinality(type_), MOST)
    plain = "".join(text.split())
    shown: list[str] = []
    if count <= _MOST_VALUES:
        for value in values_of(type_):
            shown.append(show(type_, value))
            if "".join(shown[-1].split()) == plain:
                return value
    help = (close,) if (close := did_you_mean(text, shown)) else ()
    note = f"`{name}` has {count:,} values"
    if not shown:
        note += ", too many to search"
    elif count <= _MOST_NAMED:
        note = f"`{name}` is {listing(shown, 'or')}"
    message = f"`{text}` is not a value of `{name}`"
    raise SpecError([Diagnostic("why-not-arguments", message, notes=(note,), help=help)])


def has_trace(outcome: Outcome, name: str | None) -> bool:
    """Return true if `traced_result` would return a trace, or reject `name` as unknown."""
    if name is None:
        return any(result.trace for result in outcome.results if result.verdict in VIOLATED)
    return all(result.trace for result in outcome.results if result.name == name)


def traced_result(outcome: Outcome, name: str | None) -> PropertyResult:
    """Return the result of property `name`, or else the first violation that has a trace.

    Raises SpecError if the property is unknown or there is no trace.
    """
    if name is None:
        results = [result for result in outcome.results if result.verdict in VIOLATED]
        headline = f"`{outcome.check.name}` has no violation, so there is no trace"
    elif results := [result for result in outcome.results if result.name == name]:
        verdict = results[0].verdict
        is_adjective = verdict in (Verdict.UNDECIDED, Verdict.SAMPLED)
        came = f"is {verdict.value}" if is_adjective else verdict.value
        headline = f"`{name}` has no trace in `{outcome.check.name}`: it {came}"
    else:
        raise SpecError([unknown_property(outcome, name)])
    if traced := [result for result in results if result.trace is not None]:
        return traced[0]
    help = ("omit `--at` and `--trace` to ask about the initial state",)
    raise SpecError([Diagnostic("no-trace", headline, help=help)])


def no_such_step(result: PropertyResult, at: int, last: int) -> Diagnostic:
    """Build the error for a step number `at` that lies outside the trace."""
    return Diagnostic(
        "no-trace",
        f"there is no state after step {at} of the trace of `{result.name}`",
        notes=(f"its last state is the one after step {last}",),
    )


def unknown_property(outcome: Outcome, name: str) -> Diagnostic:
    """Build the error for a name that has no result in an outcome, with suggestions."""
    if name in outcome.check.model.settings.left_out:
        headline = f"the check `{outcome.check.name}` leaves `{name}` out"
        return Diagnostic("unknown-property", headline, help=(f"`-D {name}=with` restores it",))
    close = did_you_mean(name, [result.name for result in outcome.results])
    help = (close,) if close else ()
    return Diagnostic("unknown-property", f"no property `{name}`", help=help)
