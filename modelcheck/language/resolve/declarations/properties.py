"""Elaborates properties from syntax trees into a model, and binds template parameters.

`use Template(...)` gets a symbol table of its own, called `instance` here, in which each
parameter stands for its argument. The arguments are resolved in the table `user`, which contains
the `use`. To check a template without any use, its parameters are left *open*: they are bound to
placeholders that have a type but no value.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import PurePath
from typing import TypeAlias, assert_never

from attrs import Factory, evolve

from modelcheck.core.model import terms as core
from modelcheck.core.model.model import AlwaysPossible as CoreAlwaysPossible
from modelcheck.core.model.model import (
    EventPattern,
    Invariant,
    Liveness,
    Obligation,
    Property,
    Reachable,
    StepProperty,
)
from modelcheck.core.model.subtypes import agree, join
from modelcheck.core.model.types import BOOL, INT, NOTHING, Range, Sort, Type
from modelcheck.core.model.visit import hygienic
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.messages import messages_of
from modelcheck.language.resolve.declarations.views import Views
from modelcheck.language.resolve.expressions.binders import bind
from modelcheck.language.resolve.expressions.calls import function_alone
from modelcheck.language.resolve.expressions.constructors import number_of
from modelcheck.language.resolve.expressions.terms import Elaborator
from modelcheck.language.resolve.symbols.duplicates import is_new, twice
from modelcheck.language.resolve.symbols.intervals import constant
from modelcheck.language.resolve.symbols.names import (
    ArgumentEntity,
    BoundType,
    BoundValue,
    LetEntity,
    OpaqueFunction,
    ProtocolEntity,
    SymbolTable,
    TemplateEntity,
)
from modelcheck.language.resolve.symbols.scope import Bound, ExpressionSite, Scope, TypedCondition
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import Collector, Label, did_you_mean, hint, listing
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

ARGUMENT = ExpressionSite("an argument", ghosts=True)
PROPERTY = ExpressionSite("a property", ghosts=True)
STEP = ExpressionSite("a `step` property", ghosts=True, next=True)

Lines: TypeAlias = dict[int, tuple[Scope, TypedCondition | None]]


@define(eq=False)
class Properties:
    """Type-checks property declarations and builds the model's properties.

    arguments  the names and types of each action's arguments
    returns    the types of the values that each action returns
    lines      the scope and the premise of each liveness obligation so far, by its `id`
    """

    terms: Elaborator
    arguments: Mapping[str, tuple[tuple[str, Type], ...]]
    returns: Mapping[str, Sequence[Type]]
    lines: Lines = Factory(dict)

    def property(self, declared: tree.Property, module: SymbolTable, prefix: str = "") -> Property:
        """Elaborate one property declaration; `prefix` qualifies the name of one in a template."""
        name = prefix + declared.name.name
        scope = Scope(module, PROPERTY)
        made: Invariant | Reachable | CoreAlwaysPossible | StepProperty | Liveness
        match declared:
            case tree.Invariant():
                scope = scope.at(evolve(PROPERTY, integers=declared.lemma))
                parts, _ = self.terms.conjunction(declared.body, scope)
                made = Invariant(name, parts, declared.lemma)
            case tree.Reachable():
                made = Reachable(name, self.terms.conjunction(declared.body, scope)[0])
            case tree.AlwaysPossible():
                made = CoreAlwaysPossible(name, self.terms.conjunction(declared.body, scope)[0])
            case tree.Step():
                made, scope = self._step(declared, name, scope)
            case tree.Liveness():
                made = Liveness(name, tuple(self._obligation(f, scope, ()) for f in declared.body))
            case _:
                assert_never(declared)
        user = name.partition(".")[0] if "." in name else None
        messages = messages_of(self.terms, declared, scope, user)
        return evolve(made, messages=messages, doc=declared.doc, span=declared.name.span)

    # --- steps ----------------------------------------------------------------------

    def _step(self, declared: tree.Step, name: str, scope: Scope) -> tuple[StepProperty, Scope]:
        """Elaborate a step property; also return the scope of its messages.

        The *events* are the actions after `on`, as in `on send(n, _), retry(n)`; None means every
        step. All must bind the same names, here `n`. `result` gets the common type of what these
        actions return.
        """
        events: tuple[EventPattern, ...] | None = None
        returned = [type_ for types in self.returns.values() for type_ in types]
        if declared.events is not None:
            made: list[EventPattern] = []
            returned = []
            bound: dict[str, Bound] = {}
            for position, event in enumerate(declared.events):
                pattern, names = self._event(event)
                if pattern is not None:
                    made.append(pattern)
                    returned += self.returns.get(pattern.action, ())
                if position == 0:
                    bound = names
                    continue
                bound = self._same_names(bound, names, declared.events[0], event)
            events = tuple(made)
            for each_name, what in bound.items():
                self.terms.reject_shadowing(each_name, what.span, scope)
                scope = scope.bind(each_name, what)
        result = _common_type(returned) if returned else None
        differ = bool(returned) and result is None
        step_site = evolve(STEP, result=NOTHING if differ else result)
        with self.terms.watch() as reads:
            parts, _ = self.terms.conjunction(declared.body, scope.at(step_site))
        if differ and reads.result is not None:
            self.terms.error(
                "type-mismatch",
                "`result` has more than one possible type here",
                reads.result,
                notes=(
                    "the actions return " + " or ".join(dict.fromkeys(map(describe, returned))),
                ),
                help=("after `on`, list only actions that return the same type",),
            )
        # Only a property that reads `result` is limited to the steps that have one.
        made_step = StepProperty(name, events, parts, reads.result is not None)
        return made_step, scope.at(step_site if made_step.reads_result else STEP)

    def _event(self, event: tree.Event) -> tuple[EventPattern | None, dict[str, Bound]]:
        """Elaborate an event after `on` (None after an error) and the names that it binds."""
        action = event.action.name
        written = event.names or ()
        seen: dict[str, Span] = {}
        for identifier in written:
            if identifier.name != "_":
                is_new("repeated-binding", identifier, seen, self.terms.collector)
        names = {name: Bound(NOTHING, span) for name, span in seen.items()}
        if action not in self.arguments:
            self.terms.error(
                "unknown-action",
                f"unknown action or fault `{action}`",
                event.action.span,
                help=(hint(action, self.arguments),),
            )
            return None, names
        arguments = self.arguments[action]
        if event.names is None:
            return EventPattern(action, tuple(None for _ in arguments)), {}
        if len(event.names) != len(arguments):
            self.terms.error(
                "event-arguments",
                f"`{action}` takes {number_of(len(arguments), 'argument')}, not {len(event.names)}",
                event.span,
                help=(
                    f"write `{action}({', '.join((name for name, _ in arguments))})`; use `_` to "
                    "ignore an argument",
                ),
            )
            return None, names
        for identifier, (_, type_) in zip(written, arguments, strict=True):
            if identifier.name != "_":
                names[identifier.name] = Bound(type_, identifier.span)
        return EventPattern(
            action, tuple(n.name if n.name != "_" else None for n in written)
        ), names

    def _same_names(
        self,
        first: dict[str, Bound],
        second: dict[str, Bound],
        first_event: tree.Event,
        event: tree.Event,
    ) -> dict[str, Bound]:
        """Merge the names that two events after `on` bind; report it if they differ."""
        joined: dict[str, Bound] = {}
        same = set(first) == set(second)
        for name, bound in {**second, **first}.items():
            type_: Type | None = NOTHING
            if name in first and name in second:
                type_ = _common_type([first[name].type, second[name].type])
            same = same and type_ is not None
            joined[name] = evolve(bound, type=type_ or NOTHING)
        if not same:
            self.terms.error(
                "event-names",
                "the actions after `on` bind different names",
                event.span,
                labels=(Label(first_event.span, "the first action"),),
                notes=(
                    "the property is evaluated with the arguments of whichever action takes the "
                    "step",
                ),
                help=(
                    "bind the same names, with the same types, for every action; use `_` for "
                    "other arguments",
                ),
            )
        return joined

    # --- liveness -------------------------------------------------------------------

    def _obligation(
        self,
        line: tree.Temporal,
        scope: Scope,
        outer: tuple[core.Binder, ...],
        assumed: tuple[Obligation, ...] = (),
    ) -> Obligation:
        """Elaborate one line of a liveness property.

        `forall n in Node: P ~> Q` has the binder `n`, the premise `P` and the goal `Q`. A `Modal`,
        such as `eventually Q`, has no premise.

        outer, assumed  what the `forall`s and `if`s around the line have added
        """
        made = partial(Obligation, binders=outer, assumed=assumed, span=line.span)
        condition = None
        match line:
            case tree.ForallTemporal(binders, body):
                chosen, inner = self._chosen_once("forall", binders, scope)
                return self._obligation(body, inner, outer + chosen, assumed)
            case tree.IfTemporal(conditions, body):
                more = tuple(self._obligation(condition, scope, ()) for condition in conditions)
                return self._obligation(body, scope, outer, assumed + more)
            case tree.ExistsTemporal(binders, tree.Modal(body=body)):
                chosen, inner = self._chosen_once("exists", binders, scope)
                stays = self.terms.condition(body, inner).term
                obligation = made(
                    "eventually always",
                    premise=None,
                    goal=core.Exists(chosen, stays, span=stays.span),
                    unstable=Obligation("always eventually", chosen, None, core.Not(stays)),
                )
            case tree.LeadsTo(premise, conclusion):
                condition = self.terms.condition(premise, scope)
                # Names bound in the premise belong to the state in which it is true, not to the
                # later one in which the goal is.
                goal = self.terms.condition(conclusion, scope).term
                obligation = made(
                    "eventually always" if line.stays else "leads to",
                    premise=condition.term,
                    goal=goal,
                )
            case tree.Modal(operator, body):
                goal = self.terms.condition(body, scope).term
                obligation = made(operator, premise=None, goal=goal)
            case _:
                assert_never(line)
        self.lines[id(obligation)] = scope, condition
        return obligation

    def _chosen_once(
        self, word: str, binders: tuple[tree.Binder, ...], scope: Scope
    ) -> tuple[tuple[core.Binder, ...], Scope]:
        """Bind the variables of a quantifier around a temporal formula."""
        with self.terms.watch() as reads:
            bound = bind(self.terms, binders, scope)
        if reads.state is not None:
            place = "on the left of `~>`: `forall m in Msg: m in net ~> ...`"
            if word == "exists":
                place = "in the goal: `exists n in Node: eventually always (n in alive and ...)`"
            self.terms.error(
                "temporal-domain",
                f"the `{word}` of a liveness property cannot range over the state",
                reads.state,
                notes=("its values are chosen once, for the whole run",),
                help=(f"range over a type, and put the condition {place}",),
            )
        return bound

    # --- templates ------------------------------------------------------------------

    def use(
        self, use: tree.Use, module: SymbolTable, wants: Callable[[str], bool], views: Views
    ) -> list[Property]:
        """Instantiate a template and elaborate the properties whose names `wants` accepts.

        They are named `Instance.Property`. The template's view is added to `views`.
        """
        entity = module.find_upper(use.template.name)
        if not isinstance(entity, TemplateEntity):
            self._reject_use(use.template, module)
            return []
        instance = SymbolTable(module.source, parent=entity.module, use=module.use)
        bind_parameters(
            entity.name,
            entity.declaration.parameters,
            use.bindings,
            instance,
            module,
            use.template.span,
            self.terms,
        )
        prefix = (use.alias or use.template).name + "."
        views.add(entity.declaration, instance, prefix[:-1])
        return [
            self.property(prop, instance, prefix)
            for prop in entity.declaration.properties
            if wants(prefix + prop.name.name)
        ]

    def _reject_use(self, name: tree.Identifier, module: SymbolTable) -> None:
        """Report a `use` of something that is not a template."""
        headline = f"unknown template `{name.name}`"
        help_ = (
            did_you_mean(name.name, module.names_of(TemplateEntity))
            or 'import it: `import "exactly_once.model" (ExactlyOnce)`'
        )
        if isinstance(entity := module.find_upper(name.name), ProtocolEntity):
            headline = f"`{name.name}` is a protocol, and `use` needs a module"
            help_ = f"to compare this protocol with it, write `refines {name.name} with (...)`"
            for declaration in entity.module.declarations:
                refined = declaration.protocol.name if isinstance(declaration, tree.Refines) else ""
                if isinstance(template := entity.module.find_upper(refined), TemplateEntity):
                    file = PurePath(template.module.source.path).name
                    help_ = f"use the module that it refines: `{refined}`, of `{file}`"
        self.terms.error("unknown-template", headline, name.span, subject=name.name, help=(help_,))

    def template_alone(self, entity: TemplateEntity) -> None:
        """Type-check a template with opaque parameters, so that unused ones are checked too."""
        instance = SymbolTable(entity.module.source, parent=entity.module)
        open_parameters(entity.declaration.parameters, instance, self.terms)
        Views(self.terms).add(entity.declaration, instance, entity.name)
        for prop in entity.declaration.properties:
            self.property(prop, instance, f"{entity.name}.")


def _common_type(types: Sequence[Type]) -> Type | None:
    """Return a type that holds the values of all `types` without conversion, or None.

    `T` and `T?` have no such type.
    """
    common: Type | None = NOTHING
    for type_ in types:
        common = join(common, type_) if common and agree(common, type_) else None
    return common


def open_parameters(
    parameters: Sequence[tree.FormalParameter], instance: SymbolTable, terms: Elaborator
) -> None:
    """Bind the parameters of a template or object to opaque placeholders in `instance`.

    Their defaults are type-checked, so that an error in one is found even if no use needs it.
    """
    _reject_duplicates(parameters, instance, terms.collector)
    for position, parameter in enumerate(parameters):
        if default := default_argument(parameter):
            header = _header(instance, parameters[:position])
            # The default is bound in a copy of the table, which is then thrown away.
            trial = evolve(instance, upper=dict(instance.upper), lower={})
            argument = _argument(parameter, default, trial, header, terms, ARGUMENT)
            trial.bind(argument)
            if isinstance(argument, LetEntity):
                function_alone(terms, argument)
        instance.bind(_placeholder(parameter, instance, terms))


def _reject_duplicates(
    parameters: Sequence[tree.FormalParameter], instance: SymbolTable, collector: Collector
) -> None:
    """Report the parameters that share a name with each other or with a declaration in the body."""
    seen: dict[str, Span] = {}
    for name in (parameter.name for parameter in parameters):
        is_new("duplicate-name", name, seen, collector)
        if other := instance.upper.get(name.name) or instance.lower.get(name.name):
            twice("duplicate-name", name.name, other.span, name.span, collector)


def default_argument(parameter: tree.FormalParameter) -> tree.Binding | None:
    """Return the default of a parameter as the argument that a use would write, or None."""
    name = parameter.name
    value = parameter.default
    span = parameter.span
    if value is None:
        return None
    if isinstance(value, tree.BasicType) or name.name[0].isupper():
        return tree.TypeBinding(name, value, span=span)
    if isinstance(parameter, tree.FunctionParameter):
        names = tuple(inner_parameter.name for inner_parameter in parameter.parameters)
        return tree.ValueBinding(name, names, value, span=span)
    return tree.ValueBinding(name, None, value, span=span)


def _header(instance: SymbolTable, earlier: Sequence[tree.FormalParameter]) -> SymbolTable:
    """Return the symbol table in which the default of a parameter is resolved.

    It has the `earlier` parameters, the template's types and the names of its file. It lacks the
    template's state and `let`s, which depend on the parameters.
    """
    names = {parameter.name.name for parameter in earlier}
    lower = {name: entity for name, entity in instance.lower.items() if name in names}
    upper = dict(instance.upper)
    return SymbolTable(
        instance.source, parent=instance.parent, is_header=True, upper=upper, lower=lower
    )


def _placeholder(
    parameter: tree.FormalParameter, instance: SymbolTable, terms: Elaborator
) -> ArgumentEntity:
    name = parameter.name.name
    span = parameter.name.span
    match parameter:
        case tree.TypeParameter():
            return BoundType(name, span, Sort(name))
        case tree.FunctionParameter():
            return OpaqueFunction(name, span, instance, parameter)
        case tree.ValueParameter(_, type_):
            term = core.Parameter(name, type=terms.types.of(type_, instance), span=span)
            return BoundValue(name, span, term)
        case tree.UpperParameter(_, type_):
            term = core.Parameter(name, type=terms.types.of(type_, instance), span=span)
            return BoundValue(name, span, term)
        case _:
            assert_never(parameter)


def bind_parameters(
    what: str,
    parameters: Sequence[tree.FormalParameter],
    bindings: Sequence[tree.Binding],
    instance: SymbolTable,
    user: SymbolTable,
    at: Span,
    terms: Elaborator,
    site: ExpressionSite = ARGUMENT,
) -> None:
    """Bind the parameters of a template or object to their arguments in the table `instance`.

    A parameter without an argument gets its default. Unknown, repeated, missing and ill-typed
    arguments are reported.

    what  the name of the template or object, for messages
    user  the symbol table in which the arguments are resolved
    at    where a missing argument is reported
    """
    collector = terms.collector
    _reject_duplicates(parameters, instance, collector)
    given = {binding.name.name: binding for binding in bindings}
    known = [parameter.name.name for parameter in parameters]
    for binding in bindings:
        if (last := given[binding.name.name]) is not binding:
            twice("set-twice", last.name.name, last.name.span, binding.name.span, collector)
        elif binding.name.name not in known:
            collector.error(
                "unknown-argument",
                f"`{what}` has no parameter `{binding.name.name}`",
                binding.name.span,
                help=(
                    did_you_mean(binding.name.name, known)
                    or (
                        f"its parameters are {listing(known)}" if known else "it has no parameters"
                    ),
                ),
            )
    for position, parameter in enumerate(parameters):
        name = parameter.name.name
        if found := given.get(name):
            terms.uses.add(found.name.span, parameter.name.span)
            instance.bind(_argument(parameter, found, instance, user, terms, site))
        elif default := default_argument(parameter):
            header = _header(instance, parameters[:position])
            instance.bind(_argument(parameter, default, instance, header, terms, site))
        else:
            collector.error(
                "missing-argument",
                f"missing argument `{name}` for `{what}`",
                at,
                labels=(Label(parameter.span, "declared here"),),
                help=(f"add `{_signature(parameter)} = ...` in the parentheses",),
            )
            instance.bind(_placeholder(parameter, instance, terms))


def _argument(
    parameter: tree.FormalParameter,
    binding: tree.Binding,
    instance: SymbolTable,
    user: SymbolTable,
    terms: Elaborator,
    site: ExpressionSite,
) -> ArgumentEntity:
    """Return the entry for one argument in the table `instance`.

        Client = Node          TypeParameter       a `BoundType`
        MAX = 2                UpperParameter      a `BoundValue`, elaborated now at `site`
        done = db.closed       ValueParameter      a `let`, elaborated when it is read
        inside(c) = c.holds    FunctionParameter   a `let` with parameters

    The body of such a `let` is resolved in `user`, and its declared types in `instance`.
    """
    name = parameter.name.name
    span = binding.span
    match parameter, binding:
        case tree.TypeParameter(), _:
            return BoundType(name, span, _bound_type(binding, user, terms))
        case tree.UpperParameter(_, ref), _ if not isinstance(binding.value, tree.BasicType):
            type_ = terms.types.of(ref, instance)
            value = terms.wanted(binding.value, Scope(user, site), type_)
            # The finite instances of a proof try any small value for a number that is open.
            if not terms.purpose.is_proof:
                _validate_range(name, parameter.span, type_, value, span, terms.collector)
            elif terms.general and isinstance(type_, Range):
                terms.types.require_argument(value, type_)
            return BoundValue(name, span, hygienic(value, name))
        case tree.ValueParameter(_, ref), tree.ValueBinding(_, None, body):
            return LetEntity(
                name, span, module=user, parameters=(), result=ref, value=body, signature=instance
            )
        case tree.FunctionParameter(_, own, ref), tree.ValueBinding(_, names, body) if (
            names is not None and len(names) == len(own)
        ):
            return LetEntity(
                name,
                span,
                module=user,
                parameters=own,
                result=ref,
                value=body,
                renamed=names,
                signature=instance,
            )
        case _:
            _reject_kind(parameter, binding, terms.collector)
            return _placeholder(parameter, instance, terms)


def _reject_kind(
    parameter: tree.FormalParameter, binding: tree.Binding, collector: Collector
) -> None:
    is_function = isinstance(binding, tree.ValueBinding) and binding.parameters is not None
    wanted = "a value"
    given = "a function" if is_function else "a type"
    if isinstance(parameter, tree.FunctionParameter):
        wanted = "a function"
        given = "a function with different parameters" if is_function else "a value"
    collector.error(
        "argument-kind",
        f"expected {wanted} for `{binding.name.name}`, found {given}",
        binding.span,
        labels=(Label(parameter.span, "declared here"),),
        help=(f"write `{_signature(parameter)} = ...`, with an expression after `=`",),
    )


def validate_values(instance: SymbolTable, terms: Elaborator) -> None:
    """Type-check the value arguments of a module instance, even those that nothing has read."""
    for name, let in instance.lower.items():
        # An argument has the instance as its `signature`, unlike a `let` of the module itself.
        if not isinstance(let, LetEntity) or let.signature is not instance or let.parameters:
            continue
        if let.result and (made := function_alone(terms, let)):
            type_ = terms.types.of(let.result, instance)
            _validate_range(name, let.result.span, type_, made.body, let.span, terms.collector)


def _validate_range(
    name: str, declared: Span, type_: Type, value: core.Term, span: Span, collector: Collector
) -> None:
    """Report a constant argument that is known to lie outside the range of its parameter."""
    number = constant(value.type)
    if isinstance(type_, Range) and number is not None and not type_.low <= number <= type_.high:
        collector.error(
            "setting-range",
            f"`{name}` is set to {number}, outside {type_.low}..{type_.high}",
            span,
            labels=(Label(declared, "declared here"),),
            help=("choose a value within the parameter's type",),
        )


def _signature(parameter: tree.FormalParameter) -> str:
    """Format the left side of an argument for the parameter, such as `inside(c)` or `done`."""
    if not isinstance(parameter, tree.FunctionParameter):
        return parameter.name.name
    return f"{parameter.name.name}({', '.join(p.name.name for p in parameter.parameters)})"


def _bound_type(binding: tree.Binding, user: SymbolTable, terms: Elaborator) -> Type:
    value = binding.value
    if isinstance(value, tree.BasicType):
        return BOOL if value.name == "bool" else INT
    if isinstance(value, tree.Upper):
        return terms.types.named(value.name, value.span, user)
    advice = "write the name of a type or sort, or `bool`"
    if isinstance(value, tree.TupleTerm):
        advice = (
            "a tuple is not a type: declare a record, `type Pair(a: A, b: B)`, and use its name"
        )
    terms.error(
        "not-a-type-argument",
        f"expected a type for `{binding.name.name}`, found an expression",
        value.span,
        help=(advice,),
    )
    return NOTHING
