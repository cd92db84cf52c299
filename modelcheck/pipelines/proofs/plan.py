"""Plans the proof of a pipeline for the settings of one check. No solver is needed for that.

1. A sink behind a stage without an `extend` block has a gap.
2. The other stages are elaborated with open sizes, and say which lemmas and gaps apply to them.
3. The stages that lead to a sink with something left to prove make up the model of the proof.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping, Sequence

from attrs import evolve

from modelcheck.core.model import statements as stmt
from modelcheck.core.model.model import Action, Check
from modelcheck.core.model.terms import Not, Parameter
from modelcheck.core.model.view import outermost
from modelcheck.core.model.visit import conjuncts, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.absent_modules import absent_modules, is_absent
from modelcheck.language.resolve.declarations.disabled_faults import is_disabled
from modelcheck.language.resolve.declarations.passes import elaborate_protocol
from modelcheck.language.resolve.declarations.pipeline import stage_name
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.extensions import reject
from modelcheck.language.resolve.file import IsVerified, ResolvedFile
from modelcheck.language.resolve.instantiate import Instantiation
from modelcheck.language.resolve.settings import settings_of
from modelcheck.language.resolve.sizes import names_in
from modelcheck.language.resolve.symbols.names import (
    LetEntity,
    ParameterEntity,
    SymbolTable,
    TemplateEntity,
    TypeEntity,
)
from modelcheck.pipelines.proofs.model import LemmaLine, ProofGap, SinkProof
from modelcheck.pipelines.proofs.proof_text import ProofText
from modelcheck.pipelines.proofs.slices import Slicer
from modelcheck.pipelines.proofs.stages import StageProof, stage_proof
from modelcheck.support.diagnostics import Collector, SpecError, listing
from modelcheck.support.lazy_attrs import frozen

_OPEN_ARGUMENTS = ("events", "failures")
"""The arguments of the library's stages that a proof replaces by any number."""


@frozen
class PipelinePlan:
    """The claims for each sink, and how to prove them.

    file     has one proof, with the name of the check and an argument for each of the `lines`. None
             if gaps leave nothing to prove
    trusted, sample_sizes  see `ProofText`
    """

    sinks: tuple[SinkProof, ...]
    lines: tuple[LemmaLine, ...] = ()
    file: ResolvedFile | None = None
    trusted: tuple[str, ...] = ()
    sample_sizes: Mapping[str, int] | None = None


def plan_proof(
    file: ResolvedFile, text: ProofText, check: Check, given: Sequence[tree.Setting]
) -> PipelinePlan:
    """Plan the proof of the sinks' properties in the model of a check. Raises SpecError.

    given  the settings with which the caller has overridden those of the check

    Cost: the stages are type-checked and elaborated once, and type-checked again after a gap.
    """
    try:
        return _Planner(file, text, check, given).plan()
    except SpecError as error:
        if text.trusted:
            raise
        # The check accepts the file, and the user has written no proof that the usual help fits.
        advice = (
            "for `prove`, give the stages constant settings that do not depend on the number of"
            " events; as the type of a parameter, write `1..3` and not `EventNumber`"
        )
        raise SpecError(
            evolve(diagnostic, help=(advice,)) for diagnostic in error.diagnostics
        ) from None


class _Planner:
    """The steps of `plan_proof`, each of which may add gaps to `_sinks`."""

    def __init__(
        self, file: ResolvedFile, text: ProofText, check: Check, given: Sequence[tree.Setting]
    ) -> None:
        self._file = file
        self._text = text
        self._model = check.model
        declared = file.table.checks[check.name]
        written = file.table.settings(declared) | {setting.name.name: setting for setting in given}
        absent = absent_modules(file.module, written)
        design = settings_of(written.values()).excluding_properties().names
        settings = tuple(written[name] for name in design if not is_absent(name, absent))
        self._proof = tree.Proof(declared.name, text.open_names, settings, (), span=declared.span)
        lines = (restriction.span for restriction in file.table.restrictions(declared))
        self._used = file.module.state.facts.observations([declared.span, *lines]).used
        self._slicer = Slicer(text.root, settings)
        uses = (
            declaration
            for declaration in text.root.declarations
            if isinstance(declaration, tree.Use)
        )
        self._uses = {stage_name(use): use for use in uses if stage_name(use) not in absent}
        sinks = (self._sink(n, check.model.summaries[n]) for n in check.model.pipeline.sinks)
        self._sinks = [sink for sink in sinks if sink.properties]

    def plan(self) -> PipelinePlan:
        """Carry out the three steps that the module's docstring lists."""
        self._find_stages_without_lemmas()
        self._find_settings_that_follow_a_size()
        if not (names := self._needed_stages()):
            return PipelinePlan(tuple(self._sinks))
        resolved = self._resolve(names)
        stages = self._evaluate(resolved, names)
        self._add_declared_gaps(stages)
        sinks = tuple(_with_scope(sink, stages) for sink in self._sinks)
        if not (needed := self._needed_stages()):
            return PipelinePlan(sinks)
        if needed != names:
            resolved = self._resolve(needed)
        lines = tuple(self._lines({name: stages[name] for name in needed}))
        return PipelinePlan(
            sinks,
            lines,
            self._with_proof(resolved, lines),
            self._text.trusted,
            self._text.sample_sizes,
        )

    def _resolve(self, stages: Sequence[str]) -> ResolvedFile:
        resolved = self._text.resolve(self._slicer.file_up_to(stages))
        # A module may ask whether a definition is `used`. It must get the same answer as in the
        # check, although lemmas have been added, and properties and stages removed.
        resolved.module.state.facts.set_used(self._used)
        return resolved

    def _sink(self, name: str, summary: str) -> SinkProof:
        table = self._file.proof_table
        own = [prop for prop in table.named if outermost(prop) == name and not table.is_lemma(prop)]
        own = [prop for prop in own if not isinstance(table.named[prop], tree.Reachable)]
        claimed = {prop.name for prop in self._model.properties}
        return SinkProof(
            name,
            summary,
            stages=self._stages_up_to([name]),
            properties=tuple(prop for prop in own if prop in claimed),
            left_out=tuple(prop for prop in own if prop not in claimed),
        )

    def _stages_up_to(self, names: Sequence[str]) -> tuple[str, ...]:
        return tuple(stage for stage in self._slicer.stages_up_to(names) if stage in self._uses)

    def _needed_stages(self) -> tuple[str, ...]:
        sinks = [sink.name for sink in self._sinks if sink.properties]
        return self._stages_up_to(sinks) if sinks else ()

    # --- gaps ---

    def _add_gap(self, stage: str, reason: str, properties: Collection[str] = ()) -> None:
        gap = ProofGap(stage, reason, tuple(properties), at=self._uses[stage].span)
        self._sinks = [sink.with_gap(gap) for sink in self._sinks]

    def _find_stages_without_lemmas(self) -> None:
        # Such a step could change what a stage reads, and would be cut out of the proof's model.
        if foreign := next(filter(_reaches_outside, self._model.actions), None):
            for sink in self._sinks:
                self._add_gap(sink.name, f"no lemmas for the step `{foreign.name}`")
        for name, use in self._uses.items():
            template = self._file.module.find_upper(use.template.name)
            assert isinstance(template, TemplateEntity)
            if (template.module.source.real_path, template.name) not in self._text.extended:
                self._add_gap(name, f"no lemmas for the stage `{template.name}`")
            # The stages declare their gaps for the records that stages pass on, not for any value.
            elif record := next(self._records_built_by(use), None):
                self._add_gap(name, f"no lemmas for a `{record}` that is built or changed by hand")

    def _find_settings_that_follow_a_size(self) -> None:
        """Add a gap where the proof would open a number in one argument and keep it in another."""
        bindings = (binding for use in self._uses.values() for binding in use.bindings)
        sizes = {
            source: binding.name.name
            for binding in bindings
            if binding.name.name in _OPEN_ARGUMENTS
            for source in self._sources(binding.value)
        }
        for stage, use in self._uses.items():
            for binding in use.bindings:
                shared = sorted(self._sources(binding.value) & sizes.keys())
                if shared and binding.name.name not in _OPEN_ARGUMENTS:
                    size = f"{shared[0]}, which also sets the number of {sizes[shared[0]]}"
                    self._add_gap(stage, f"{binding.name.name} depends on {size}")

    def _sources(self, argument: tree.Node) -> set[str]:
        """Return the file's parameters and `let`s on which an argument depends, at any depth."""
        module = self._file.module
        settings = {setting.name.name: setting.value for setting in self._proof.settings}
        found = set[str]()
        waiting: list[tree.Node] = [argument]
        while waiting:
            for name in names_in([waiting.pop()]) - found:
                match module.upper.get(name) or module.lower.get(name):
                    case ParameterEntity(default=value) | LetEntity(value=value):
                        found.add(name)
                        waiting += filter(None, [settings.get(name, value)])
                    case TypeEntity(declaration=tree.Alias(type=bounds)):
                        waiting.append(bounds)
        return found

    def _records_built_by(self, use: tree.Use) -> Iterator[str]:
        """Yield the extended records that the arguments, or their `let`s, construct or change."""
        records = self._text.records
        seen = set[LetEntity]()
        waiting: list[tuple[tree.Node, SymbolTable]] = [(use, self._file.module)]
        while waiting:
            text, table = waiting.pop()
            for node in tree.nodes(text):
                match node:
                    case tree.Make(tree.Identifier(name)) if name in records:
                        yield name
                    case tree.With(_, changes):
                        changed = {field.name for field, _ in changes}
                        yield from (r for r, own in records.items() if changed.issubset(own))
                    case tree.Name(name) | tree.Call(tree.Identifier(name)):
                        if isinstance(let := table.lower.get(name), LetEntity) and let not in seen:
                            seen.add(let)
                            waiting.append((let.value, let.module))

    def _add_declared_gaps(self, stages: Mapping[str, StageProof]) -> None:
        for name, stage in stages.items():
            for reason, listed in stage.gaps:
                self._add_gap(name, reason, [prop for i in listed for prop in self._named(i)])
        lemmas = (lemma for stage in stages.values() for line in stage.lines for lemma in line)
        with_goal = {name for lemma in lemmas for name in lemma.proves}
        for sink in self._sinks:
            if lacking := [prop for prop in sink.properties if prop not in with_goal]:
                self._add_gap(sink.name, "no lemmas for these settings", lacking)

    def _named(self, name: tree.Identifier) -> list[str]:
        """Return the qualified names that a property has in the sinks. Raises SpecError."""
        found = [prop for prop in self._file.proof_table.named if prop.endswith(f".{name.name}")]
        if not found:
            advice = "after `for`, name properties of the sinks' templates"
            reject(f"the sinks have no property `{name.name}`", name.span, advice)
        return found

    # --- lemmas ---

    def _budgets(self, resolved: ResolvedFile) -> dict[str, int | None]:
        """Allow each fault any number of times, unless the check has disabled it."""
        faults = (a for a in self._model.actions if a.fault and a.name in resolved.module.actions)
        return {fault.name: 0 if fault.at_most == 0 else None for fault in faults}

    def _evaluate(self, resolved: ResolvedFile, names: Sequence[str]) -> dict[str, StageProof]:
        collector = Collector()
        settings = {setting.name.name: setting for setting in self._proof.settings}
        general = frozenset(identifier.name for identifier in self._proof.generalised)
        made = Instantiation(
            resolved.module, self._proof, settings, collector, Purpose.PROOF, general
        )
        budgets = self._budgets(resolved)
        made.everything()
        protocol = elaborate_protocol(
            made.module, made.terms, budgets=budgets, wants=lambda _: False
        )
        collector.raise_if_errors()
        stages = {name: stage_proof(self._uses[name], protocol) for name in names}
        for name, stage in stages.items():
            actions = [action for action in protocol.actions if outermost(action.name) == name]
            _add_bounds(stage, actions, self._text.is_shipped)
        return stages

    def _lines(self, stages: Mapping[str, StageProof]) -> list[LemmaLine]:
        """Order the lemmas, and give each line few premises: every one slows the solver down."""
        lines: list[LemmaLine] = []
        for name, stage in stages.items():
            before = self._stages_up_to([name])
            earlier = [line for line in lines if line.stage in before]
            for lemmas in stage.lines:
                using = {word for lemma in lemmas for word in lemma.using}
                assumed = [line for line in earlier if "all" in using and not line.is_derived]
                assumed += earlier[-1:] if "input" in using else []
                assumed += [line for line in lines if line.stage == name]
                are_goals = all(lemma.proves for lemma in lemmas)
                line = LemmaLine(
                    name,
                    lemmas=tuple(lemma.name for lemma in lemmas),
                    premises=tuple(
                        dict.fromkeys(
                            lemma for assumed_line in assumed for lemma in assumed_line.lemmas
                        )
                    ),
                    is_derived=all(lemma.is_derived for lemma in lemmas),
                    proves=tuple(prop for lemma in lemmas for prop in lemma.proves if are_goals),
                )
                if any(sink.needs(line) for sink in self._sinks):
                    lines.append(line)
        return lines

    def _with_proof(self, resolved: ResolvedFile, lines: Sequence[LemmaLine]) -> ResolvedFile:
        """Add the `proof` block that a user would have had to write."""
        at = self._proof.name.span
        paths = (
            tuple((tree.Identifier(lemma, span=at),) for lemma in line.lemmas) for line in lines
        )
        goals = tuple(tree.Goal(line_paths, "induction", None, (), span=at) for line_paths in paths)
        faults = tuple(
            tree.Budget(
                tree.Identifier(name, span=at),
                None if most is None else tree.IntLiteral(most, span=at),
                span=at,
            )
            for name, most in self._budgets(resolved).items()
        )
        proofs = {self._proof.name.name: evolve(self._proof, goals=goals, faults=faults or None)}
        table = evolve(resolved.proof_table, proofs=proofs, added_axioms=self._text.axioms)
        # The lemmas that were not chosen may be false, and must not be part of the model.
        table.named = {name: table.named[name] for line in lines for name in line.lemmas}
        return evolve(resolved, proof_table=table)


def _reaches_outside(action: Action) -> bool:
    """Return true if a step belongs to no stage, or may write the variables of another one."""
    stage = outermost(action.name)
    for node in walk(action.body, terms=False):
        match node:
            case stmt.Assign(place) | stmt.Change(place):
                if place.variable.module.partition(".")[0] != stage:
                    return True
            case stmt.Lose(owner) if (node.module or owner.name).partition(".")[0] != stage:
                return True
    return not stage


def _add_bounds(stage: StageProof, actions: Sequence[Action], is_shipped: IsVerified) -> None:
    """Record what keeps a step from happening at will, whatever the stage's extension claims."""
    bounds = [f"limit {limit}" for action in actions for limit in _fixed_limits(action, is_shipped)]
    without_budget = (evolve(action, at_most=None) for action in actions if action.at_most == 0)
    if disabled := [action.name for action in without_budget if not is_disabled(action)]:
        bounds.append(f"no {listing(disabled, 'or')}")
    if bounds:
        stage.bounds += bounds
        stage.covers = dict.fromkeys(stage.covers, False)


def _fixed_limits(action: Action, is_shipped: IsVerified) -> Iterator[str]:
    """Yield the text of each `limit` that may block a step for all values of the open sizes."""
    for position, line in enumerate(action.body):
        if not (isinstance(line, stmt.Guard) and line.limit):
            continue
        # In the library, an open size in a `limit` is a capacity. That excludes no run, because the
        # proof covers a larger one too. A user's `limit len(input.entries) < 5` also has one.
        is_library = line.span is not None and is_shipped(line.span.source)
        for condition in conjuncts(line.condition):
            is_open = is_library and any(isinstance(node, Parameter) for node in walk(condition))
            blocked = list(action.body)
            blocked[position] = stmt.Guard(Not(condition))
            if not (is_open or is_disabled(evolve(action, body=tuple(blocked)))):
                yield line.limit


def _with_scope(sink: SinkProof, stages: Mapping[str, StageProof]) -> SinkProof:
    """Add what the stages up to a sink cover, and the bounds that they keep."""
    own = {name: stages[name] for name in sink.stages if sink.properties}
    words = dict.fromkeys(word for stage in own.values() for word in stage.covers)
    covers = (word for word in words if all(stage.covers.get(word, True) for stage in own.values()))
    bounds = dict.fromkeys((name, text) for name, stage in own.items() for text in stage.bounds)
    return evolve(sink, covers=tuple(covers), bounds=tuple(bounds))
