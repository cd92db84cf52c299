"""Lowers each action, property and outlined `let` as a fragment, which later modules can reuse.

The checks of a file, its mutants and its versions differ in a few declarations, so most of their
code is the same. Reusing the wrong code would give a wrong verdict. That is ruled out by
construction: a fragment is written by a plain function, in a new `Context` that holds only what is
in the fragment's key. Whether it was written or found, it is then added to the module in one way.

The *key* is a digest of that function's name and arguments, the state layout, the numbering of
events, the `Target`, the fields `_IN_KEY`, and the model's *outline*: the model without the code of
its actions and state properties. So editing one guard leaves the other actions' keys unchanged.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, Concatenate

from attrs import astuple

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Action, Claim, Invariant, Model, StepProperty
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Truth
from modelcheck.engines.native.cancellation import poll_address
from modelcheck.engines.native.ir import FunctionBuilder
from modelcheck.engines.native.lower.context import Context, FragmentOutput
from modelcheck.engines.native.lower.stored import Fragment, first_site

_IN_KEY = ("at_limits", "argument_words", "result_words")
"""The fields of a `Context` that a fragment inherits besides its target. They are in its key."""

_HELPERS = ("evaluate", "branch_on", "weights", "sizes", "depth", "histories")
"""The inherited fields that are not in the key: two functions, two memos of pure functions, and a
count that can only end the lowering. A fragment that asks `histories` for a number is not kept."""


def outline_of(model: Model) -> Model:
    """Return the part of a model that any fragment may read. It has no code but step properties."""

    def without_code(action: Action) -> Action:
        limits = (
            statement.limit
            for statement in action.body
            if isinstance(statement, Guard) and statement.limit
        )
        body = tuple(Guard(Truth(True), limit) for limit in limits)
        return Action(action.name, action.fault, (), body, counter=action.counter)

    properties = (
        prop if isinstance(prop, StepProperty | Claim) else Invariant(prop.name, ())
        for prop in model.properties
    )
    return Model(
        name=model.name,
        settings=Settings(),
        owners=model.owners,
        variables=model.variables,
        initial=model.initial,
        init=(),
        actions=tuple(map(without_code, model.actions)),
        properties=tuple(properties),
        history=model.history,
        probed=model.probed,
    )


def paste[**P](
    c: Context,
    write: Callable[Concatenate[Context, int, P], None],
    number: int,
    *inputs: P.args,
    **_: P.kwargs,
) -> None:
    """Emit into the current function what `write` emits for the action or property `number`."""
    c.f.paste(_fragment(c, f"{number}_", write, (number, *inputs)).blocks)


def define[**P, T](
    c: Context, write: Callable[Concatenate[Context, P], T], *inputs: P.args, **_: P.kwargs
) -> T:
    """Add to the module the functions that `write` generates, and return its result."""
    result: T = _fragment(c, "", write, inputs).result
    return result


def _fragment(
    c: Context, prefix: str, write: Callable[..., object], inputs: tuple[object, ...]
) -> Fragment:
    """Find or write a fragment, and add all but its blocks to `c`. Raises Unsupported."""
    name = f"{write.__module__}.{write.__qualname__}"
    assert "<" not in name, "a closure could read something that is not in the key"
    options: dict[str, Any] = {field: getattr(c, field) for field in _IN_KEY}
    outline = c.outline
    layout = c.layout.without_counters
    events = c.events
    store = c.fragments
    target = c.target
    switches = astuple(target, recurse=False)
    key = digest((name, inputs, outline, layout, events.numbering, *switches, *options.values()))
    options |= {field: getattr(c, field) for field in _HELPERS}

    def lower() -> Fragment:
        output = FragmentOutput(first_site(key))
        inner = Context(outline, outline, layout, events, store, target, output=output, **options)
        f = FunctionBuilder(inner.module, name, prefix)
        inner.resume_function(f)
        f.begin(f.label("fragment"))
        result = write(inner, *inputs)
        made = Fragment(
            result=result,
            blocks=f.blocks(),
            definitions=inner.module.definitions,
            may_meet=frozenset(output.may_meet),
            payload_words=output.payload_words,
        )
        store.add_sites(output.first_site, output.sites)
        if not output.has_markers:
            store.add(key, made)
        return made

    fragment = store.find(key, lower) or lower()
    c.module.include(fragment.definitions)
    if "POLL" in fragment.definitions:
        c.module.address("POLL", poll_address())
        c.module.polls = True
    c.output.may_meet |= fragment.may_meet
    c.output.need_payload(fragment.payload_words)
    return fragment
