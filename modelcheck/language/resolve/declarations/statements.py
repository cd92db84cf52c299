"""Type-checks the bodies of actions, effects and operations, and builds model statements.

An *effect* is a named block of updates. An *operation* of a module can also have guards and a
result. Both are elaborated once for each combination of argument types and ghost arguments.

Ghost variables must not affect behaviour. So `scope.site` says whether an expression may read them,
and inside an `if` or `for` that has read one (`under_ghost`), only ghosts may be written.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Final, Literal, assert_never

from attrs import Factory, evolve

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.types import Bag, Nothing, Option, Seq, Set, Type
from modelcheck.core.model.variables import Variable
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.lose import Crash, Losing
from modelcheck.language.resolve.declarations.markers import Markers
from modelcheck.language.resolve.declarations.operations import (
    ModuleOperation,
    split_operation,
    validate_returns,
)
from modelcheck.language.resolve.declarations.privacy import validate_call, validate_write
from modelcheck.language.resolve.declarations.proof_ghosts import (
    AddedBlock,
    is_added_block,
    is_dropped_by_checks,
    validate_added_block,
)
from modelcheck.language.resolve.declarations.rebinding import reject_rebinding
from modelcheck.language.resolve.declarations.sequential import validate_order
from modelcheck.language.resolve.declarations.simultaneous import reject_double_writes
from modelcheck.language.resolve.expressions.binders import bind
from modelcheck.language.resolve.expressions.calls import instead_of_method, parameter_types
from modelcheck.language.resolve.expressions.constructors import number_of
from modelcheck.language.resolve.expressions.context import bare, between, shortened
from modelcheck.language.resolve.expressions.terms import Elaborator
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.language.resolve.symbols.intervals import changed, fits_64_bits, is_number, narrowed
from modelcheck.language.resolve.symbols.names import EffectEntity, LetEntity
from modelcheck.language.resolve.symbols.scope import ExpressionSite, Scope
from modelcheck.language.resolve.symbols.types import describe
from modelcheck.support.diagnostics import Label, did_you_mean, pattern_for
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span

ACTION: Final = ExpressionSite("an action", operations=True, fresh="step")


@define
class BodyWrites:
    """A record of the writes and returned values found while elaborating a body.

    real     the first write of an ordinary variable
    returns  the types of the returned values
    calls    the calls of operations of modules
    result   in an operation, its declared result type
    own      in an action of a process, elaborates its jumps and the `let`s of its locals; it
             returns None for any other statement
    """

    real: Span | None = None
    returns: list[Type] = Factory(list)
    calls: list[Span] = Factory(list)
    result: Type | None = None
    own: Callable[[tree.Statement, Scope], tuple[list[stmt.Statement], Scope] | None] | None = None


@define(eq=False)
class Statements:
    """Elaborates the statements of actions, effects and operations.

    markers  elaborates `call`, `return` and `abandon`; None inside an operation of an object
    written  output: the writes and returned values of the body that is being elaborated
    reactions  the `on lose` blocks of all modules, each as an effect that takes the member
    crashes  output: the `lose` statements of all bodies
    """

    terms: Elaborator
    markers: Markers | None
    written: BodyWrites = Factory(BodyWrites)
    reactions: list[EffectEntity] = Factory(list)
    crashes: dict[Declared, Crash] = Factory(dict)
    _effects: dict[object, tuple[ModuleOperation, BodyWrites]] = Factory(dict)
    _open_effects: list[EffectEntity] = Factory(list)

    def forget_effects(self) -> None:
        """Make later calls elaborate their effects and operations again."""
        self._effects.clear()

    def body(
        self, statements: Sequence[tree.Statement], scope: Scope, written: BodyWrites
    ) -> tuple[stmt.Statement, ...]:
        """Elaborate a whole body, and record in `written` what it writes and returns."""
        body, _ = evolve(self, written=written).sequence(statements, scope)
        return body

    def sequence(
        self, statements: Sequence[tree.Statement], scope: Scope
    ) -> tuple[tuple[stmt.Statement, ...], Scope]:
        """Elaborate in order each statement that the check keeps; also return the final scope."""
        done: list[stmt.Statement] = []
        for statement in statements:
            if self.terms.leaves_out(statement, scope.module):
                if isinstance(statement, tree.IfStatement):
                    self.terms.notes.add_removed(statement, "skipped")
                continue
            more, after = self.statement(statement, scope, statements)
            if statement.rule is None:
                scope = after
            elif isinstance(statement, tree.When):
                # A check may remove a named rule, so it binds no names: keep only the guard.
                more = more[:1]
            done += more
        reject_double_writes(done, self.terms.collector)
        return tuple(done), scope

    def statement(
        self, statement: tree.Statement, scope: Scope, beside: Sequence[tree.Statement] = ()
    ) -> tuple[list[stmt.Statement], Scope]:
        """Elaborate one statement; return its model statements and the scope that follows it.

        beside  the statements of its block
        """
        span = statement.span
        if isinstance(statement, tree.Jump):
            self._reject_under_ghost("the next step depends", span, scope)
        if self.written.own is not None and (made_here := self.written.own(statement, scope)):
            return made_here
        match statement:
            case tree.Jump():
                raise AssertionError("the parser accepts jumps only in processes and procedures")
            case tree.When():
                return self._guard(statement, scope)
            case tree.LocalLet() if call := _operation_call(statement.value, scope):
                return self._let_result(statement, call, scope)
            case tree.LocalLet(name):
                with self.terms.watch() as reads:
                    site = _site(scope, "a `let`", ghosts=True)
                    bound = self.terms.let_value(statement, scope.at(site))
                inner = self.terms.declare(name, bound.type, scope, reads.ghost is not None)
                return [stmt.Bind(name.name, bound, span=span)], inner
            case tree.Update():
                return self._update(statement, scope), scope
            case AddedBlock():
                return self._added(statement, scope), scope
            case tree.IfStatement():
                return self._if(statement, scope), scope
            case tree.For(binders, block):
                with self.terms.watch() as reads:
                    made, inner = bind(
                        self.terms, binders, scope.at(_site(scope, "a `for`", ghosts=True))
                    )
                ghost = scope.site.under_ghost or reads.ghost
                inside = inner.at(evolve(scope.site, operations=False, under_ghost=ghost))
                self._reject_rebinding("for", block, scope)
                body, _ = self.sequence(block, inside)
                return self._unless_for_proofs(stmt.Repeat(made, body, span=span)), scope
            case tree.Lose():
                written = (s for s in beside if not isinstance(s, tree.Jump | AddedBlock))
                spans = [span, *(sibling.span for sibling in written)]
                lines = Span(span.source, min(s.start for s in spans), max(s.end for s in spans))
                losing = Losing(
                    self.terms,
                    scope,
                    block=lines,
                    crashes=self.crashes,
                    reactions=self.reactions,
                    note_write=self._note_write,
                    call=self._call,
                )
                return losing.elaborate(statement), scope
            case tree.EffectCall():
                return self._invoke(statement, scope)[0], scope
            case tree.CallMarker() | tree.ReturnMarker() | tree.Abandon():
                if self.markers is None:
                    self._reject_marker(statement)
                    return [], scope
                result = scope.at(_site(scope, "a result", ghosts=True))
                marker = self.markers.marker(statement, scope, result)
                if isinstance(marker, stmt.ReturnOperation) and marker.value is not None:
                    self.written.returns.append(marker.value.type)
                return [marker], scope
            case tree.Returns(value):
                return self._returns(value, span, scope), scope
            case _:
                assert_never(statement)

    def _guard(self, guard: tree.When, scope: Scope) -> tuple[list[stmt.Statement], Scope]:
        """Elaborate a `when`, or a `limit`, which is not part of the design and may read ghosts."""
        tested = guard.condition
        span = guard.span
        site = _site(scope, "a guard", ghosts=guard.limit)
        with self.terms.watch(aside=guard.limit) as reads:
            condition = self.terms.condition(tested, scope.at(site))
        inner = self.terms.after(condition, scope, tested.span)
        # What a pattern takes from a ghost must not reach the updates of ordinary variables.
        if guard.limit and reads.ghost:
            for name, _ in condition.lets:
                inner = inner.bind(name, evolve(inner.names[name], ghost=True))
        binds = [stmt.Bind(name, value, span=span) for name, value in condition.lets]
        limit = guard.text if guard.limit else None
        return [stmt.Guard(condition.term, limit, span=span), *binds], inner

    def _reject_marker(self, statement: tree.Statement) -> None:
        word = statement.span.text.split()[0]
        self.terms.error(
            "marker-in-operation",
            f"`{word}` is not allowed in an operation",
            Span(statement.span.source, statement.span.start, statement.span.start + len(word)),
            notes=(f"`{word}` belongs in an action, where it records a client's use of an object",),
            help=("use `returns value` for the result; an operation cannot call other operations",),
        )

    def _returns(self, value: tree.Term, span: Span, scope: Scope) -> list[stmt.Statement]:
        """Elaborate `returns value`, which only an operation with a result type may contain."""
        if (type_ := self.written.result) is not None:
            self._reject_under_ghost("the result depends", span, scope)
            result = self.terms.wanted(value, scope.at(_site(scope, "a result")), type_)
            return [stmt.ReturnOperation(result, None, span=span)]
        in_operation = bool(self._open_effects) and self._open_effects[-1].is_operation
        if self.markers is not None and not in_operation:
            self.terms.error(
                "returns-outside-operation",
                "`returns` is not allowed in an action",
                Span(span.source, span.start, span.start + len("returns")),
                notes=("`returns` gives the result of an operation in an object or a module",),
                help=("in an action, write `return value by caller`",),
            )
        else:
            self.terms.error(
                "undeclared-result",
                "the operation returns a value but has no result type",
                span,
                help=("add the result type to the signature: `operation read(): Value`",),
            )
        return []

    # --- places ---------------------------------------------------------------------

    def place(self, term: tree.Term, scope: Scope) -> stmt.Place | None:
        """Elaborate the target on the left side of an update; return None after an error."""
        anywhere = scope.at(_site(scope, "the target of an update", ghosts=True))
        value = self.terms.term(term, anywhere)
        if isinstance(value.type, Nothing):
            return None
        union = _of_several_types(value)
        if union is not None:
            self.terms.error(
                "field-types-differ",
                f"cannot assign to `{' '.join(term.span.text.split())}`: it is optional in only "
                "some variants",
                term.span,
                help=(f"match the variant first: `if {shortened(union)} is ...`",),
            )
            return None
        place = _as_place(value)
        if place is None:
            self.terms.error(
                "not-assignable",
                f"cannot assign to `{' '.join(term.span.text.split())}`: it is not a state "
                "variable",
                term.span,
                help=(
                    "assign to a variable, an entry of a map or sequence, or a field: `n.role`, "
                    "`m[k]`, `n.role.seen`",
                ),
            )
            return None
        return evolve(place, span=term.span)

    def _update(self, update: tree.Update, scope: Scope) -> list[stmt.Statement]:
        """Elaborate `:=`, `+=` or `-=` to one statement.

        There is none for an invalid target or operator, or in a check for a variable that only
        proofs use. One element that is added to a set or bag, or removed, is wrapped in a literal.
        """
        with self.terms.watch() as reads:
            place = self.place(update.place, scope)
        if place is None:
            self.terms.term(update.value, scope.at(_site(scope, "an update", ghosts=True)))
            return []
        validate_write(place.variable, update.place.span, scope.module, self.terms.collector)
        if place.variable.for_proofs and self.terms.purpose.is_check:
            return []
        self._note_write(place.variable, update.place.span, scope)
        # Under a condition that reads a ghost, the whole update has been reported already.
        ghosts = place.variable.ghost or scope.site.under_ghost is not None
        reading = scope.at(_site(scope, "an update of a non-ghost variable", ghosts=ghosts))
        if not ghosts and reads.ghost is not None:  # in an index or a key
            what = f"the ghost variable `{shortened(reads.ghost)}` is read"
            self.terms.ghost_read(
                reads.ghost, scope.at(_site(scope, "the target of an update")), what
            )
        span = update.span
        if update.operator == ":=":
            value = self.terms.wanted(update.value, reading, place.type)
            return [stmt.Assign(place, value, span=span)]
        operator = update.operator
        type_ = place.type
        match type_:
            case Set(element) | Bag(element):
                # If the elements are sequences, `[a, b]` is one element and not a bag.
                item = element.item if isinstance(element, Option) else element
                hint = Set(element) if isinstance(item, Seq) else type_
                value = self.terms.term(update.value, reading, hint)
                if isinstance(value.type, (Set, Nothing, type(type_))):
                    value = self.terms.fit(value, type_, update.value.span)
                else:
                    one = self.terms.fit(value, element, update.value.span)
                    literal = core.SetOf if isinstance(type_, Set) else core.BagOf
                    value = literal((one,), type=type(type_)(one.type), span=value.span)
            case Seq(element):
                if operator == "-=":
                    self.terms.error(
                        "remove-from-sequence",
                        "cannot apply `-=` to a sequence",
                        between(update.place.span, update.value.span),
                        help=(
                            "assign the remaining elements: `s := rest(s)` or `s := prefix(s, k)`",
                        ),
                    )
                    return []
                value = self.terms.term(update.value, reading, element)
                if isinstance(value.type, Seq) and not isinstance(element, Seq):
                    self.terms.error(
                        "append-sequence",
                        "`+=` appends one element, but this is a sequence",
                        update.value.span,
                        help=("to concatenate sequences, write `s := s ++ t`",),
                    )
                    return []
                value = self.terms.fit(value, element, update.value.span)
            case _ if is_number(type_):
                value = self.terms.number(update.value, reading)
                # Only native code is limited to 64 bits, and an `interpreted` model has none.
                if not (self.terms.types.interpreted or fits_64_bits(changed(type_, value.type))):
                    self.terms.error(
                        "number-too-large",
                        "the sum of these changes may overflow 64 bits",
                        update.value.span,
                        notes=(
                            "one step may run this update several times, and the changes add up",
                        ),
                        help=("add or subtract smaller numbers; up to 2^30 is always accepted",),
                    )
            case _:
                self.terms.error(
                    "compound-assignment-type",
                    f"cannot apply `{operator}` to {describe(type_)}",
                    between(update.place.span, update.value.span),
                    notes=(
                        "`+=` and `-=` work on numbers, sets and bags; `+=` also appends to a "
                        "sequence",
                    ),
                    help=("assign the new value with `:=`",),
                )
                self.terms.term(update.value, reading)
                return []
        rule = "" if update.rule is None else scope.module.qualified(update.rule.name)
        return [stmt.Change(place, operator, value, rule=rule, span=span)]

    def _note_write(self, variable: Variable, span: Span, scope: Scope) -> None:
        """Record a write; report it if the variable is ordinary and a condition reads a ghost."""
        if not variable.ghost:
            self.written.real = self.written.real or span
            self._reject_under_ghost(f"the update of `{variable.full_name}` depends", span, scope)

    def _reject_under_ghost(self, what: str, span: Span, scope: Scope) -> None:
        if (ghost := scope.site.under_ghost) is None:
            return
        self.terms.error(
            "ghost-condition",
            f"{what} on a ghost variable",
            span,
            labels=(Label(ghost, "ghost variable read here"),),
            notes=(
                "a ghost variable records history for properties; it must not affect behaviour",
            ),
            help=("move the update out of the block, or remove `ghost` from the variable",),
        )

    # --- blocks ---------------------------------------------------------------------

    def _reject_rebinding(
        self, keyword: Literal["if", "for"], block: Sequence[tree.Statement], scope: Scope
    ) -> None:
        in_process = self.written.own is not None
        reject_rebinding(keyword, block, scope, self.terms.collector, in_process=in_process)

    def _if(self, statement: tree.IfStatement, scope: Scope) -> list[stmt.Statement]:
        (tested, block), *more = statement.branches
        with self.terms.watch() as reads:
            condition = self.terms.condition(tested, scope.at(_site(scope, "an `if`", ghosts=True)))
        scope = scope.at(evolve(scope.site, under_ghost=scope.site.under_ghost or reads.ghost))
        inner = self.terms.after(condition, scope, tested.span)
        binds = tuple(stmt.Bind(name, value, span=tested.span) for name, value in condition.lets)
        self._reject_rebinding("if", (*block, *(statement.otherwise or ())), scope)
        then = binds + self.sequence(block, inner)[0]
        outer = scope.know(condition.when_false)
        otherwise: tuple[stmt.Statement, ...] = ()
        if more:
            rest = evolve(statement, branches=tuple(more))
            otherwise = tuple(self._if(rest, outer))
        elif statement.otherwise is not None:
            otherwise, _ = self.sequence(statement.otherwise, outer)
        choice = stmt.Choice(condition.term, then, otherwise, span=statement.span)
        return self._unless_for_proofs(choice)

    def _added(self, added: AddedBlock, scope: Scope) -> list[stmt.Statement]:
        """Elaborate the lines of an `extend` block."""
        ((_, lines),) = added.branches
        self._reject_rebinding("if", lines, scope)
        body, _ = self.sequence(lines, scope)
        validate_added_block(body, added, self.terms.collector)
        block = stmt.Choice(core.Truth(True, span=added.extended.span), body, (), span=added.span)
        # A check drops the block as a whole. The variables of a stage are no ghosts, and stay.
        return self._unless_for_proofs(block) if is_added_block(block) else list(body)

    def _unless_for_proofs(self, statement: stmt.Statement) -> list[stmt.Statement]:
        """Leave out of a check an `if` or `for` that reads a `proof` variable.

        The check does not update the variable, so the condition could have a false runtime error.
        """
        is_dropped = self.terms.purpose.is_check and is_dropped_by_checks(statement)
        return [] if is_dropped else [statement]

    # --- effects and operations -----------------------------------------------------

    def _let_result(
        self, let: tree.LocalLet, call: tree.EffectCall, scope: Scope
    ) -> tuple[list[stmt.Statement], Scope]:
        """Elaborate `let x = operation(...)`; return its statements and the scope that has `x`."""
        made, result = self._invoke(call, scope)
        if result is None and made:
            self.terms.error(
                "operation-without-result",
                f"`{call.effect.name}` does not return a value",
                call.span,
                help=("call the operation without `let`",),
            )
        value = result or self.terms.wrong(call.span)
        if let.type is not None:
            declared = self.terms.types.of(let.type, scope.module)
            value = self.terms.checked(let, self.terms.fit(value, declared, call.span), declared)
        # The result is computed from the same state as the updates, so it stands above them.
        # `made` has the guards of the call, and last the statement with its updates.
        bind = stmt.Bind(let.name.name, value, span=call.span)
        return [*made[:-1], bind, *made[-1:]], self.terms.declare(let.name, value.type, scope)

    def _invoke(
        self, call: tree.EffectCall, scope: Scope
    ) -> tuple[list[stmt.Statement], core.Term | None]:
        """Look up the effect or operation that a statement names, and elaborate the call."""
        name = call.effect.name
        entity = scope.module.find_lower(name)
        self.terms.uses.add(call.effect.span, entity)
        if isinstance(entity, EffectEntity):
            validate_call(entity, call.effect, scope.module, self.terms.collector)
            return self._call(entity, call, scope)
        for argument in call.arguments:
            self.terms.term(argument, scope)
        effects = scope.module.lower_names(EffectEntity)
        self.terms.error(
            "unknown-effect",
            f"unknown effect `{name}`",
            call.effect.span,
            help=(
                instead_of_method(name, call.arguments, scope.module)
                or did_you_mean(name, effects)
                or (
                    f"`{name}` is a `let`, so it can only be used in an expression"
                    if isinstance(entity, LetEntity)
                    else pattern_for(name)
                    or f"declare it with `effect {name}(...)`, followed by its updates"
                ),
            ),
        )
        return [], None

    def _call(
        self, entity: EffectEntity, call: tree.EffectCall, scope: Scope
    ) -> tuple[list[stmt.Statement], core.Term | None]:
        """Return the guards of a call followed by its `Invoke`, and its result if it has one.

        After an error, there are no statements.
        """
        name = entity.name if entity in self.reactions else call.effect.name
        parameters = entity.declaration.parameters
        if len(parameters) != len(call.arguments):
            self.terms.error(
                "effect-arguments",
                f"`{name}` takes {number_of(len(parameters), 'argument')}, "
                f"not {len(call.arguments)}",
                call.span,
                labels=(Label(entity.span, "declared here"),),
                help=(f"pass one argument for each parameter of the {entity.kind}",),
            )
            return [], None
        declared = parameter_types(self.terms, parameters, entity.module)
        site = _site(scope, f"an {entity.kind}", ghosts=True)
        arguments: list[core.Term] = []
        ghosts: list[bool] = []
        for argument, type_ in zip(call.arguments, declared, strict=True):
            with self.terms.watch() as reads:
                arguments.append(self.terms.wanted(argument, scope.at(site), type_))
            ghosts.append(reads.ghost is not None)
        types = tuple(
            narrowed(t, argument.type) for t, argument in zip(declared, arguments, strict=True)
        )
        called = self._effect(entity, types, tuple(ghosts), call.span)
        if called is None or not self._is_allowed(entity, call, scope):
            return [], None
        operation, inside = called
        # The call affects behaviour if it writes an ordinary variable or can block the step.
        if inside.real is not None or operation.guards:
            self.written.real = self.written.real or call.span
            what = "updates" if inside.real else "guards"
            self._reject_under_ghost(f"the {what} of `{name}` depend", call.span, scope)
        self.written.returns += inside.returns
        if entity.is_operation:
            self.written.calls.append(call.span)
        return operation.called_with(tuple(arguments), call.span)

    def _is_allowed(self, entity: EffectEntity, call: tree.EffectCall, scope: Scope) -> bool:
        """Return true if the effect or operation may be called here; otherwise report an error."""
        name = call.effect.name
        if self.markers is None:
            self.terms.error(
                "state-in-object",
                f"an operation cannot use the {entity.kind} `{name}`, which changes the protocol's "
                "state",
                call.span,
                labels=(Label(entity.span, "declared here"),),
                notes=("an operation can change only the variables of its own object",),
                help=("update the object's variables directly in the operation",),
            )
            return False
        if entity.is_operation and not scope.site.operations:
            in_effect = bool(self._open_effects) and not self._open_effects[-1].is_operation
            self.terms.error(
                "misplaced-operation",
                f"the operation `{name}` cannot be called in "
                + ("an effect or in `on lose`" if in_effect else "a `for` block"),
                call.span,
                labels=(Label(entity.span, "declared here"),),
                notes=(
                    "an operation can wait, but these updates cannot"
                    if in_effect
                    else "the iterations are simultaneous, so no call would see the others",
                ),
                help=(
                    "call it in an action, or in another operation"
                    if in_effect
                    else "make one call in each step, for example in a `while` loop of a process",
                ),
            )
            return False
        return True

    def _effect(
        self, entity: EffectEntity, types: tuple[Type, ...], ghosts: tuple[bool, ...], span: Span
    ) -> tuple[ModuleOperation, BodyWrites] | None:
        """Elaborate the body of an effect or operation, with memoisation; None after an error.

        ghosts  for each argument, whether it depends on a ghost variable
        """
        key = (entity, types, ghosts)
        if key in self._effects:
            return self._effects[key]
        declared = entity.declaration
        if entity in self._open_effects:
            what = "`on lose`" if entity in self.reactions else f"the {entity.kind} `{entity.name}`"
            self.terms.error(
                "recursive-effect",
                f"{what} is recursive",
                span,
                labels=(Label(entity.span, "declared here"),),
                help=("to repeat updates for several values, use `for x in S`",),
            )
            return None
        site = ExpressionSite(f"an {entity.kind}", operations=entity.is_operation, fresh="step")
        scope = Scope(entity.module, site)
        names = [parameter.name.name for parameter in declared.parameters]
        for parameter, type_, ghost in zip(declared.parameters, types, ghosts, strict=True):
            scope = self.terms.declare(parameter.name, type_, scope, ghost)
        written = BodyWrites()
        if isinstance(declared, tree.Operation) and declared.result is not None:
            if not validate_returns(declared, self.terms.collector):
                return None
            written.result = self.terms.types.of(declared.result, entity.module)
        self._open_effects.append(entity)
        body = self.body(declared.body, scope, written)
        self._open_effects.pop()
        validate_order(body, (), entity.module, self.terms, written.calls)
        effect = stmt.Effect(
            entity.name,
            tuple(zip(names, types, strict=True)),
            body,
            module=entity.module.instance,
            is_on_lose=entity in self.reactions,
            span=entity.span,
        )
        operation = ModuleOperation(effect)
        if entity.is_operation:
            operation = split_operation(effect, written.result, declared.doc)
        self._effects[key] = operation, written
        return self._effects[key]

    def effect_alone(self, entity: EffectEntity) -> tuple[stmt.Effect, ...]:
        """Elaborate an effect or operation for its declared parameter types, even if it is unused.

        Return a tuple of its updates as one effect, or () after an error.
        """
        types = parameter_types(self.terms, entity.declaration.parameters, entity.module)
        called = self._effect(entity, types, tuple(False for _ in types), entity.span)
        return () if called is None else (called[0].updates,)


def _operation_call(value: tree.Term, scope: Scope) -> tree.EffectCall | None:
    """Convert the value of a `let` to a statement if it is a call of an operation."""
    call = bare(value)
    if isinstance(call, tree.Call):
        entity = scope.module.find_lower(call.function.name)
        if isinstance(entity, EffectEntity) and entity.is_operation:
            return tree.EffectCall(call.function, call.arguments, span=call.span)
    return None


def _as_place(value: core.Term) -> stmt.Place | None:
    """Convert an expression that reads a variable, or a part of one, to an update target."""
    step: stmt.AtKey | stmt.AtField
    match value:
        case core.Read(variable, index):
            return stmt.Place(variable, index, (), type=value.type)
        case core.Lookup(inner, key) | core.At(inner, key):
            step = stmt.AtKey(key)
        case core.Get(inner, name):
            step = stmt.AtField(name, type=value.type)
        case _:
            return None
    outer = _as_place(inner)
    return outer and evolve(outer, path=(*outer.path, step), type=value.type)


def _of_several_types(value: core.Term) -> Span | None:
    """Return the span of an accessed union whose field only some variants make optional."""
    while isinstance(value, core.Get | core.Lookup | core.At):
        match value:
            case core.Get(inner, _) | core.Lookup(inner, _) | core.At(inner, _):
                value = inner
    if isinstance(value, core.If) and isinstance(value.condition, core.IsVariant):
        return value.condition.subject.span
    return None


def _site(scope: Scope, word: str, ghosts: bool = False) -> ExpressionSite:
    """Return the scope's site, called `word` in messages. `ghosts` allows it to read ghosts."""
    return evolve(scope.site, word=word, ghosts=ghosts or scope.site.ghosts)
