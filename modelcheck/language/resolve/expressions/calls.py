"""Type-checks calls of built-in functions and of `let`s, which are specialised by argument type.

`let next(n: int) = n + 1` becomes one function for an argument in `0..3`, with a result in `1..4`,
and another function for an argument in `0..9`.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import assert_never

from modelcheck.core.model import terms as core
from modelcheck.core.model.types import NOTHING, Nothing, Type
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.binders import reject_integers
from modelcheck.language.resolve.expressions.constructors import number_of
from modelcheck.language.resolve.expressions.context import ElaborationContext, shortened
from modelcheck.language.resolve.expressions.fresh import fresh_value
from modelcheck.language.resolve.expressions.let_cache import Reads
from modelcheck.language.resolve.expressions.used import is_used
from modelcheck.language.resolve.symbols.builtins import BUILTINS, Unfit
from modelcheck.language.resolve.symbols.intervals import narrowed
from modelcheck.language.resolve.symbols.names import (
    BoundValue,
    EffectEntity,
    GroupEntity,
    LetEntity,
    OpaqueFunction,
    SymbolTable,
)
from modelcheck.language.resolve.symbols.scope import Bound, ExpressionSite, Scope
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import (
    TEMPORAL_FORMS,
    TEMPORAL_WORDS,
    Collector,
    Label,
    did_you_mean,
    hint,
    pattern_for,
)
from modelcheck.support.source import Span


def call(e: ElaborationContext, term: tree.Call, scope: Scope) -> core.Term:
    """Elaborate a call of a `let`, a template's function parameter or a built-in function."""
    name = term.function.name
    entity = scope.names.get(name) or scope.module.find_lower(name)
    if name in BUILTINS and isinstance(entity, Bound | GroupEntity):
        entity = None  # it cannot be called, and a lowered `for` loop calls `first` and `rest`
    e.uses.add(term.function.span, entity)
    match entity:
        case LetEntity():
            return apply_let(e, entity, term.arguments, term.span, scope)
        case OpaqueFunction():
            return _apply_opaque(e, entity, term, scope)
        case EffectEntity() if entity.is_operation:
            return reject_operation_in_expression(e, name, term.span, entity)
        case EffectEntity():
            return e.error(
                "effect-as-value",
                f"the effect `{name}` does not return a value",
                term.span,
                labels=(Label(entity.span, "declared here"),),
                help=(
                    "call the effect on its own line; to compute a value, declare a function "
                    "with `let`",
                ),
            )
        case Bound() | GroupEntity() | BoundValue():
            return e.error(
                "not-a-function",
                f"`{name}` is not a function",
                term.function.span,
                labels=(Label(entity.span, "declared here"),),
                help=("index a sequence or map with square brackets: `s[i]`, `m[k]`",),
            )
        case None:
            if name in BUILTINS:
                return _apply_builtin(e, name, term, scope)
            # These two take a type or names instead of values, and a file may declare its own.
            if name == "fresh":
                return fresh_value(e, term, scope)
            if name == "used":
                return is_used(e, term, scope)
        case _:
            assert_never(entity)
    if name == "enabled":
        return e.error(
            "unknown-function",
            "an expression cannot ask whether an action is enabled",
            term.span,
            help=("put the action's guard in a `let`, and use that in both places",),
        )
    for argument in term.arguments:
        e.term(argument, scope)
    if name == "some":
        inner = shortened(term.arguments[0].span) if len(term.arguments) == 1 else "..."
        value = "the value without `some`" if inner == "..." else f"`{inner}`"
        return e.error(
            "unknown-function",
            "`some` is not a function",
            term.function.span,
            notes=(
                "`some(x)` is a pattern: after `is`, it binds `x` to the contents of an optional "
                "value",
            ),
            help=(f"write {value}; it is converted to an optional value automatically",),
        )
    if name in TEMPORAL_WORDS:
        # In an expression, `always (p)` is parsed as the call of a function.
        return e.error(
            "unsupported-temporal",
            f"`{name}` is not supported inside an expression",
            term.function.span,
            notes=(TEMPORAL_FORMS,),
            help=("put the operator at the start of a line of a `liveness` property",),
        )
    functions = scope.module.lower_names(LetEntity, OpaqueFunction)
    return e.error(
        "unknown-function",
        f"unknown function `{name}`",
        term.function.span,
        help=(
            instead_of_method(name, term.arguments, scope.module)
            or did_you_mean(name, [*functions, *BUILTINS])
            or pattern_for(name)
            or f"declare it with `let {name}(...) = ...`",
        ),
    )


def reject_operation_in_expression(
    e: ElaborationContext, name: str, span: Span, entity: EffectEntity
) -> core.Term:
    """Report an operation of a module that is used as a part of an expression."""
    return e.error(
        "misplaced-operation",
        f"the operation `{name}` cannot be called in an expression",
        span,
        labels=(Label(entity.span, "declared here"),),
        notes=("an operation can wait and change the state, so its call is a statement",),
        help=(f"call it on its own line of an action: `let result = {name}(...)`",),
    )


_METHODS = {
    "add append insert push": "{0} += {1}",
    "remove discard delete": "{0} -= {1}",
    "contains has": "{1} in {0}",
    "size len length": "size({0})",
    "head first": "first({0})",
    "tail rest": "rest({0})",
    "get": "{0}[{1}]",
}


def instead_of_method(name: str, arguments: Sequence[tree.Term], module: SymbolTable) -> str | None:
    """Return a hint on what to write for a method call such as `s.add(x)`; None without a dot."""
    subject, _, method = name.rpartition(".")
    if offered := [
        lower_name for lower_name in module.lower_names() if lower_name.startswith(f"{subject}.")
    ]:
        return hint(name, offered)
    argument = shortened(arguments[0].span) if arguments else "x"
    ours = (text for names, text in _METHODS.items() if method in names.split())
    text = next(ours, method + "({0}, ...)").format(subject, argument)
    return f"there are no methods; write `{text}`" if subject else None


def _apply_builtin(e: ElaborationContext, name: str, term: tree.Call, scope: Scope) -> core.Term:
    arguments = tuple(e.plain(argument, scope) for argument in term.arguments)
    example = f"for example `{BUILTINS[name].example}`"
    counts = tuple(map(len, BUILTINS[name].takes))
    if len(arguments) not in counts:
        wanted = " or ".join(str(count) for count in counts)
        return e.error(
            "builtin-arguments",
            f"`{name}` takes {wanted} argument{'s' if counts != (1,) else ''}, "
            f"not {len(arguments)}",
            term.span,
            help=(example,),
        )
    if any(isinstance(argument.type, Nothing) for argument in arguments):
        return e.wrong(term.span)
    applied = BUILTINS[name].apply(arguments, term.span)
    if isinstance(applied, Unfit):
        argument = arguments[applied.position]
        return e.error(
            "builtin-type",
            f"cannot apply `{name}` to {describe(argument.type)}",
            term.arguments[applied.position].span,
            notes=(f"`{name}` takes {applied.wanted}",),
            help=(applied.help or f"pass a value of that type, {example}",),
        )
    return e.within_64_bits(applied, term.span)


def wrong_count(
    e: ElaborationContext, name: str, span: Span, declared: Span, given: int, wanted: int | None
) -> None:
    """Report a call with the wrong number of arguments; `wanted` None omits the right number."""
    takes = "arguments" if wanted is None else number_of(wanted, "argument")
    e.error(
        "function-arguments",
        f"`{name}` takes {takes}, not {given}",
        span,
        labels=(Label(declared, "declared here"),),
        help=("pass one argument for each parameter of the function",),
    )


def _apply_opaque(
    e: ElaborationContext, entity: OpaqueFunction, term: tree.Call, scope: Scope
) -> core.Term:
    """Type-check a call of a function parameter, in a template that is checked on its own."""
    parameters = entity.declaration.parameters
    if len(parameters) != len(term.arguments):
        wrong_count(e, entity.name, term.span, entity.span, len(term.arguments), len(parameters))
    for argument, parameter in zip(term.arguments, parameters, strict=False):
        if isinstance(parameter, tree.ValueParameter):
            e.wanted(argument, scope, e.types.of(parameter.type, entity.module))
    type_ = e.types.of(entity.declaration.type, entity.module)
    e.note(Reads(state=term.span))
    return core.Parameter(entity.name, type=type_, span=term.span)


def apply_let(
    e: ElaborationContext,
    entity: LetEntity,
    arguments: tuple[tree.Term, ...],
    span: Span,
    scope: Scope,
) -> core.Term:
    """Type-check the arguments of a `let` and build the call of its specialised function.

    `narrowed` replaces each `int` in a parameter's type by the interval of the argument. The body
    is elaborated once for all places of use, so whether this place may read the state or a ghost
    variable is tested here, from the body's `reads`.
    """
    if len(arguments) != len(entity.parameters):
        wrong_count(e, entity.name, span, entity.span, len(arguments), len(entity.parameters))
        for argument in arguments:
            e.term(argument, scope)
        return e.wrong(span)
    signature = entity.signature or entity.module
    declared = parameter_types(e, entity.parameters, signature)
    elaborated = tuple(
        e.wanted(argument, scope, type_)
        for argument, type_ in zip(arguments, declared, strict=True)
    )
    if any(
        isinstance(argument.type, Nothing) and not isinstance(type_, Nothing)
        for argument, type_ in zip(elaborated, declared, strict=True)
    ):
        return e.wrong(span)
    specialised = function(
        e,
        entity,
        tuple(narrowed(t, argument.type) for t, argument in zip(declared, elaborated, strict=True)),
        span,
    )
    if specialised is None:
        return e.wrong(span)
    made, reads = specialised
    if scope.site.object and reads.state is not None:
        return _reject_in_object(e, entity, reads.state, span)
    if reads.state is not None:
        what = f"`{entity.name}` reads the state, which is not allowed"
        e.state_read(span, scope, what, (Label(reads.state, "read here"),))
    if reads.ghost is not None:
        what = f"`{entity.name}` reads a ghost variable"
        e.ghost_read(span, scope, what, (Label(reads.ghost, "read here"),))
    if reads.integers is not None:
        e.note(Reads(integers=span))
        if not scope.site.integers:
            return reject_integers(e, span, Label(reads.integers, "iterates over them here"))
    if isinstance(made.result, Nothing):
        return e.wrong(span)
    return core.Call(made, elaborated, type=made.result, span=span)


def _reject_in_object(
    e: ElaborationContext, entity: LetEntity, read: Span, span: Span
) -> core.Term:
    """Report that an object's operation reads the protocol's state by way of a `let`."""
    argument = entity.signature is not None
    return e.error(
        "state-in-object",
        f"the argument `{entity.name}` of an object cannot read the protocol's state"
        if argument
        else f"an operation cannot use `{entity.name}`, which reads the protocol's state",
        read if argument else span,
        labels=(Label(span, "used here") if argument else Label(read, "read here"),),
        notes=("an operation can read only its arguments and the state of its own object",),
        help=("pass the value to the operation as an argument",),
    )


def parameter_types(
    e: ElaborationContext, parameters: Sequence[tree.FormalParameter], module: SymbolTable
) -> tuple[Type, ...]:
    """Resolve the parameter types of a `let`, effect or operation; report non-value parameters."""
    types: list[Type] = []
    for parameter in parameters:
        if isinstance(parameter, tree.ValueParameter):
            types.append(e.types.of(parameter.type, module))
        else:
            reject_parameter_kind(parameter, e.collector)
            types.append(NOTHING)
    return tuple(types)


def reject_parameter_kind(parameter: tree.FormalParameter, collector: Collector) -> None:
    """Report a type, constant or function parameter where only values can be passed."""
    collector.error(
        "parameter-kind",
        f"`{parameter.name.name}` must be a value parameter",
        parameter.span,
        notes=("only objects and templates can take types and functions as parameters",),
        help=("write a lower-case name and a type: `n: Node`",),
    )


def function_alone(e: ElaborationContext, entity: LetEntity) -> core.Function | None:
    """Elaborate a `let` for its declared parameter types; None after an error."""
    types = parameter_types(e, entity.parameters, entity.signature or entity.module)
    made = function(e, entity, types, entity.span)
    return None if made is None else made[0]


def function(
    e: ElaborationContext, entity: LetEntity, types: tuple[Type, ...], span: Span
) -> tuple[core.Function, Reads] | None:
    """Specialise a `let` for the given argument types, with memoisation.

    Return the function and what its body reads, or None after an error.
    """
    key = (entity, types)
    if known := e.lets.find(key, for_message=e.is_for_message):
        return known
    if e.lets.is_open(entity):
        e.error(
            "recursive-let",
            f"`{entity.name}` is recursive",
            span,
            labels=(Label(entity.span, "declared here"),),
            notes=("a `let` cannot refer to itself, directly or indirectly",),
            help=("iterate with `fold`, `reach`, a quantifier, `sum` or a comprehension instead",),
        )
        return None
    if not all(isinstance(parameter, tree.ValueParameter) for parameter in entity.parameters):
        # `parameter_types` has reported this.
        return None
    written = entity.renamed or tuple(p.name for p in entity.parameters)
    names = tuple(identifier.name for identifier in written)
    scope = Scope(entity.module, ExpressionSite("a `let`", ghosts=True, integers=True))
    spans = [p.span for p in entity.parameters]
    for identifier, type_, where in zip(written, types, spans, strict=True):
        e.reject_shadowing(identifier.name, where, scope)
        scope = scope.bind(identifier.name, Bound(type_, where, places=(identifier.span,)))
    with e.lets.opened(entity), e.watch(aside=True) as reads:
        if entity.result is None:
            body = e.term(entity.value, scope)
            result = body.type
        else:
            result = e.types.of(entity.result, entity.signature or entity.module)
            body = e.wanted(entity.value, scope, result)
            result = narrowed(result, body.type)
    e.uses.add(entity.span, entity, result)
    made = core.Function(
        entity.name,
        tuple(zip(names, types, strict=True)),
        result,
        body,
        module=entity.module.instance,
        span=entity.span,
    )
    # Each message has its own errors, so the next one must find an error in this `let` again.
    is_shared = e.is_for_message and e.purpose.instantiated and not e.collector.errors
    e.lets.add(key, (made, reads), for_messages=is_shared)
    return made, reads
