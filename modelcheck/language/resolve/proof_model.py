"""Builds the model, goals and lemmas of a `proof` block, in general or for a finite instance.

Each line such as `Safe by induction using L` becomes one `ProofStep`: its goals, its lemmas and its
method.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from pathlib import Path

from attrs import evolve

from modelcheck.core.analysis.limit_lemmas import limit_lemmas
from modelcheck.core.model.capacities import SIZES, WINDOW, Inferred
from modelcheck.core.model.integers import has_integer_keys, needs_window
from modelcheck.core.model.model import Invariant, Model, StepProperty
from modelcheck.core.model.proof import Goal, Proof, ProofStep
from modelcheck.core.model.settings import Settings, value_from_text
from modelcheck.core.model.size_conditions import assumed_ranges, implied_conditions
from modelcheck.core.model.terms import Function, Parameter
from modelcheck.core.model.types import Bool, TypeOrigin
from modelcheck.core.model.visit import dependencies, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.absent_modules import requested_names, validate_presence
from modelcheck.language.resolve.budgets import fault_budgets
from modelcheck.language.resolve.declarations.axioms import validate_axioms, validate_choices
from modelcheck.language.resolve.declarations.passes import elaborate_protocol
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.declarations.rank import rankings
from modelcheck.language.resolve.expressions.calls import function_alone
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.instance import enlarge_for_constant
from modelcheck.language.resolve.instantiate import Instantiation
from modelcheck.language.resolve.misused_modules import one_for_each_use
from modelcheck.language.resolve.proof_table import ProofTable, reject_goal_as_lemma
from modelcheck.language.resolve.settings import settings_of
from modelcheck.language.resolve.symbols.names import (
    LetEntity,
    SortEntity,
    SymbolTable,
    TypeEntity,
    VariantEntity,
)
from modelcheck.language.resolve.symbols.types import BoundInference
from modelcheck.language.resolve.window import with_window
from modelcheck.support.diagnostics import Collector, SpecError
from modelcheck.support.lazy_attrs import define

_MOST_CHOICES = 1 << 16
"""The most choices of a temporal `forall` that are enumerated to validate an instance."""


def elaborate_proof(
    table: ProofTable,
    name: str,
    sizes: Mapping[str, int] | None = None,
    others: Sequence[tree.Setting] = (),
    capacities: dict[Inferred, int] | None = None,
    unbounded: frozenset[tuple[str, str]] = frozenset(),
) -> Proof:
    """Build the proof `name`, either in general or as a finite instance.

    Raises SpecError with all its errors, and KeyError if there is no such proof.

    sizes       for an instance, the value of each open sort, number and Boolean; otherwise None
    others      settings that override the proof's; the names that they set are no longer open
    capacities  for an instance, the bounds of types that have none. The defaults are the smallest
                that fit the file's constants. The general proof leaves such types unbounded
    unbounded   for an instance, the locals that are an `int` in the general proof, by process
    """
    module = table.checks.module
    declared = _with_overrides(table.proofs[name], others)
    collector = Collector()
    for setting in others:
        table.checks.validate_proof_setting(setting, collector)
    table.validate_constraint(declared, collector)
    collector.raise_if_errors()
    # For an instance, each type without a bound gets an entry in `used`, unless it has one already.
    used = dict(capacities or {})
    smallest = {kind: kind_sizes[0] for kind, kind_sizes in SIZES.items()}
    instantiation = Instantiation(
        module,
        declared,
        {setting.name.name: setting for setting in declared.settings},
        collector,
        Purpose.PROOF,
        frozenset(identifier.name for identifier in declared.generalised),
        sizes or {},
        inference=None if sizes is None else BoundInference(used, smallest, unbounded),
    )

    def resized(new: dict[Inferred, int]) -> Proof | None:
        try:
            return elaborate_proof(table, name, sizes, others, new, unbounded)
        except SpecError:
            return None

    try:
        proof = _Proving(
            instantiation.module, table, declared, instantiation, sizes is not None
        ).proof()
    except SpecError as error:
        # If a constant does not fit an inferred bound, this raises that bound in `used`.
        if enlarge_for_constant(error.diagnostics[0], used):
            return elaborate_proof(table, name, sizes, others, used, unbounded)
        # A wrong `use` of a module is reported once, without the errors that follow from it.
        blamed = one_for_each_use(error.diagnostics, module)
        raise SpecError(map(instantiation.with_settings, blamed)) from None
    if not used:
        return proof
    return evolve(
        proof, capacities=tuple(used.items()), resized=resized, sampled=instantiation.truncated
    )


def _with_overrides(declared: tree.Proof, others: Sequence[tree.Setting]) -> tree.Proof:
    """Return the proof declaration with `others` overriding its settings and `for any` names."""
    names = {setting.name.name for setting in others}
    kept = tuple(setting for setting in declared.settings if setting.name.name not in names)
    general = tuple(
        identifier for identifier in declared.generalised if identifier.name not in names
    )
    return evolve(declared, settings=(*kept, *others), generalised=general)


@define(eq=False)
class _Proving:
    """Builds one `Proof` from its declaration; `finite` is true for a finite instance."""

    module: SymbolTable
    table: ProofTable
    declared: tree.Proof
    instantiation: Instantiation
    finite: bool

    def proof(self) -> Proof:
        """Elaborate the protocol and the goals, and build the `Proof`. Raises SpecError."""
        # Sizes and values are computed on demand. This computes them all, to report their errors.
        self.instantiation.everything()
        self.instantiation.collector.raise_if_errors()
        budgets, written_budgets = fault_budgets(
            self.table.checks, self.declared.faults, self.table.given_faults, self.instantiation
        )
        self.instantiation.collector.raise_if_errors()
        # The names of the goals, of the lemmas that they use, and of those of modules.
        wanted = self.table.wanted(self.declared)
        protocol = elaborate_protocol(
            self.module,
            self.instantiation.terms,
            budgets=budgets,
            wants=lambda name: name in wanted,
        )
        # Only a default proof, made for a file without a `proof` block, adds axioms of its own.
        for axiom in self.table.added_axioms:
            protocol = protocol.with_axiom(axiom)
        subject = f"the proof `{self.declared.name.name}`"
        mentioned = self._mentioned(written_budgets)
        validate_presence(mentioned, protocol.absent, subject, self.instantiation.collector)
        self.instantiation.collector.raise_if_errors()
        settings = settings_of(self.declared.settings, written_budgets)
        model = self._model(protocol, settings)
        steps = tuple(self._step(goal, model, protocol) for goal in self.declared.goals)
        self.instantiation.collector.raise_if_errors()
        # Inference finds such lemmas itself, where it needs them.
        is_by_hand = any(step.method != "inference" for step in steps)
        bounds = limit_lemmas(model) if is_by_hand else ()
        model = evolve(model, properties=(*model.properties, *bounds))
        general = tuple(identifier.name for identifier in self.declared.generalised)
        numbers = tuple(
            term
            for term in dict.fromkeys(self.instantiation.values.values())
            if isinstance(term, Parameter) and not isinstance(term.type, Bool)
        )
        truths = [
            parameter
            for parameter, value in self.instantiation.values.items()
            if isinstance(value.type, Bool)
        ]
        # The `let`s that the model calls, identified by the positions of their declarations.
        called = {node.span for node in walk(model) if isinstance(node, Function)}
        types = self.instantiation.terms.types
        implied = tuple(implied_conditions(model, numbers))
        axioms = [line for axiom in protocol.axioms for line in axiom.parts]
        added = self.table.added_files
        # First those of the design alone, so that an equal one of its proof file displaces none.
        nonempty_ranges = assumed_ranges(
            (condition for condition in types.open_ranges if not condition.comes_from(added)),
            axioms,
            (condition for condition in implied if not condition.comes_from(added)),
        )
        nonempty_ranges += assumed_ranges(types.open_ranges, axioms, (*implied, *nonempty_ranges))
        proof = Proof(
            name=self.declared.name.name,
            general=general,
            settings=settings,
            model=model,
            axioms=protocol.axioms,
            steps=steps,
            fixed=tuple(variable.position for variable in self.instantiation.fixed),
            sorts=self._sorts_among(general),
            fixed_sorts=self._sorts_among(settings.values),
            truths=tuple(n for n in general if self.module.upper.get(n) in truths),
            numbers=numbers,
            lets=tuple(self._functions(lambda _, let: let.span in called)),
            names=self._names(),
            origins=frozenset(self._origins()),
            process_locals=frozenset(self._process_locals()),
            defaults=self._defaults(),
            size_conditions=(*implied, *nonempty_ranges, *types.size_conditions),
            nonempty_ranges=nonempty_ranges,
            added_files=added,
            module_lemmas=self._module_lemmas(model, steps),
            limit_lemmas=tuple(ProofStep((b,), (), "induction", span=b.span) for b in bounds),
            doc=self.declared.doc,
            span=self.declared.name.span,
        )
        # Last, so that what the proof assumes does not depend on a `let` that it does not use.
        return proof if self.finite else evolve(proof, lets=(*proof.lets, *self._hints(proof)))

    def _sorts_among(self, names: Iterable[str]) -> tuple[str, ...]:
        return tuple(name for name in names if isinstance(self.module.upper.get(name), SortEntity))

    def _mentioned(self, budgets: Sequence[tree.Budget] | None) -> Iterator[tree.Identifier]:
        """Yield the qualified names of the proof's removed rules, enabled faults and goals."""
        yield from requested_names(self.declared.settings, budgets)
        for goal in self.declared.goals:
            for path in goal.names:
                name = ".".join(part.name for part in path)
                yield tree.Identifier(name, span=path[0].span.to(path[-1].span))

    def _functions(self, wanted: Callable[[str, LetEntity], bool]) -> Iterator[Function]:
        """Yield the wanted `let`s, for their declared parameter types, until one has an error.

        What a proof cannot express is no hint for lemma inference, and no error either.
        """
        for name, entity in self.module.lower.items():
            if isinstance(entity, LetEntity) and wanted(name, entity):
                made = function_alone(self.instantiation.terms, entity)
                if self.instantiation.collector.errors:
                    return
                if made is not None:
                    yield evolve(made, name=name)

    def _hints(self, proof: Proof) -> Iterator[Function]:
        """Yield the file's own `let`s that the model does not use, as hints for lemma inference.

        One is left out if it depends on anything but the open names and the model's variables.
        """
        used = {let.name for let in proof.lets}
        available = {*proof.general, *(variable.name for variable in proof.model.variables)}
        others = self._functions(lambda name, let: let.module is self.module and name not in used)
        return (function for function in others if dependencies(function.body) <= available)

    def _module_lemmas(self, model: Model, written: Sequence[ProofStep]) -> tuple[ProofStep, ...]:
        """Return, for each `use` of a module with lemmas, a proof step that proves them together.

        A module is left out if the written proof steps name all its lemmas, and so choose their
        place.
        """
        present = {prop.name: prop for prop in model.properties if isinstance(prop, Invariant)}
        by_module: dict[str, list[Invariant]] = {}
        for name in self.table.template_lemmas:
            if name in present:
                by_module.setdefault(name.rpartition(".")[0], []).append(present[name])
        named = {name for step in written for name in step.names}
        return tuple(
            ProofStep(tuple(lemmas), (), "induction", span=lemmas[0].span)
            for lemmas in by_module.values()
            if any(lemma.name not in named for lemma in lemmas)
        )

    def _defaults(self) -> Settings:
        """Return the parameters that have their default values, those of imported files too."""
        mentioned = self.instantiation.general | self.instantiation.settings.keys()
        texts = {}
        for entity in self.instantiation.values:
            is_own = self.module.upper.get(entity.name) is entity
            if entity.default is None or (is_own and entity.name in mentioned):
                continue
            # Another file may use the same name for a parameter of its own.
            name = entity.name if is_own else f"{Path(entity.span.source.path).stem}.{entity.name}"
            if name in texts:  # a local file may have the name of a shipped one
                name = f"{entity.span.source.path}:{entity.name}"
            texts[name] = " ".join(entity.default.span.text.split())
        return Settings({name: value_from_text(text) for name, text in texts.items()})

    def _names(self) -> frozenset[str]:
        """Return the names that the file defines, which a generated lemma must not declare."""
        claims = (
            declaration.name.name
            for declaration in self.module.declarations
            if isinstance(declaration, tree.Property | tree.Axiom)
        )
        return frozenset((*self.module.lower_names(), *self.module.upper_names(), *claims))

    def _origins(self) -> Iterator[tuple[str, TypeOrigin]]:
        """Yield the file's names of types and variants, each with the declaration of its type."""
        for name in self.module.upper_names():
            entity = self.module.find_upper(name)
            if isinstance(entity, TypeEntity):
                yield name, entity.origin
            elif isinstance(entity, VariantEntity):
                yield from ((name, type_entity.origin) for type_entity in entity.types)

    def _process_locals(self) -> Iterator[tuple[int, str]]:
        """Yield (position of a process's variable in the state, name) for each of its locals."""
        for process in self.module.state.processes:
            if process.variable is not None:
                yield from ((process.variable.position, name) for name in process.locals)

    def _model(self, protocol: Protocol, written: Settings) -> Model:
        """Build the model. For an instance, raise SpecError if an axiom is false at its sizes.

        An axiom about a parameter that has become a variable cannot be evaluated yet, so in an
        instance it restricts the initial states.
        """
        model = protocol.model(Settings(self.instantiation.sizes) | written)
        if not self.finite:
            return model
        axioms_on_variables = validate_axioms(protocol.axioms, self.instantiation.collector)
        validate_choices(protocol.properties, self.instantiation.collector, _MOST_CHOICES)
        self.instantiation.collector.raise_if_errors()
        if needs_window(model.properties) or any(has_integer_keys(v.type) for v in model.variables):
            inference = self.instantiation.terms.inference
            assert inference is not None
            size = inference.capacities.setdefault(WINDOW, inference.first_sizes[WINDOW.kind])
            model = with_window(model, size)
        return evolve(model, init=(*model.init, *axioms_on_variables))

    def _step(self, goal: tree.Goal, model: Model, protocol: Protocol) -> ProofStep:
        """Look up the goals and lemmas of one proof step; report a lemma that is a goal.

        A proof step `by rank` has no `goals`: its liveness properties are in its rankings.
        """
        found = {prop.name: prop for prop in model.properties}
        goals: list[Goal] = []
        if goal.rank is None:
            for path in goal.names:
                prop = found[".".join(part.name for part in path)]
                assert isinstance(prop, Invariant | StepProperty), "validated by the table"
                goals.append(prop)
        lemmas: list[Invariant] = []
        for used in self.table.lemmas(goal):
            lemma = found[used.name]
            assert isinstance(lemma, Invariant), "validated by the table"
            same = [p for p in goals if isinstance(p, Invariant) and p.parts == lemma.parts]
            if not same:
                lemmas.append(lemma)
            elif not self.table.is_default:  # which uses every lemma of the file, unasked
                headline = f"the lemma `{lemma.name}` is the same as the goal `{same[0].name}`"
                advice = "remove it from `using`, or change it to state an additional fact"
                reject_goal_as_lemma(
                    headline, used, same[0].span, advice, self.instantiation.collector
                )
        ranked = tuple(rankings(protocol, goal))
        return ProofStep(
            tuple(goals), tuple(lemmas), goal.method, goal.k or 1, ranked, span=goal.span
        )
