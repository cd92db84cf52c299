"""Evaluates the `extend` blocks of a stage with its arguments: its lemmas and its notes."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import Factory, evolve

from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.message import filled
from modelcheck.core.model.visit import dependence
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.assumptions import with_faults_as_booleans
from modelcheck.language.resolve.declarations.messages import text_of
from modelcheck.language.resolve.declarations.pipeline import stage_name
from modelcheck.language.resolve.declarations.properties import bind_parameters
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.extensions import reject
from modelcheck.language.resolve.symbols.names import SymbolTable, TemplateEntity
from modelcheck.language.resolve.symbols.scope import ExpressionSite, Scope
from modelcheck.support.diagnostics import hint
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span

_CONDITION = ExpressionSite("a condition in an `extend` block", state=False)
_TEXT = evolve(_CONDITION, state=True, ghosts=True)  # for the constant fields of an argument


@frozen
class ChosenLemma:
    """A lemma whose condition is true. Its name and those in `proves` are qualified."""

    name: str
    proves: tuple[str, ...] = ()
    using: tuple[str, ...] = ()
    is_derived: bool = False


@define(eq=False)
class StageProof:
    """What one stage and its inner modules bring to a proof.

    lines   its lemmas in order; those of one line are proved together
    gaps    each reason, with the unqualified names of its properties, or none for all
    covers  for each word after `covers`, whether all its conditions are true
    """

    lines: list[list[ChosenLemma]] = Factory(list)
    gaps: list[tuple[str, tuple[tree.Identifier, ...]]] = Factory(list)
    covers: dict[str, bool] = Factory(dict)
    bounds: list[str] = Factory(list)


def stage_proof(use: tree.Use, protocol: Protocol) -> StageProof:
    """Evaluate the extensions of a `use` of an elaborated protocol. Raises SpecError."""
    reader = _StageReader(protocol, stage_name(use))
    for names in reader.read(use, protocol.module, stage_name(use)):
        if line := [lemma for name in names if (lemma := reader.lemmas[name])]:
            reader.found.lines.append(line)
    return reader.found


@define(eq=False)
class _StageReader:
    """Visits the templates of a stage. In `lemmas`, one whose condition is false is None."""

    protocol: Protocol
    stage: str
    found: StageProof = Factory(StageProof)
    lemmas: dict[str, ChosenLemma | None] = Factory(dict)

    def read(self, use: tree.Use, user: SymbolTable, prefix: str) -> list[list[str]]:
        """Record the notes of a `use`, and return its lines of lemmas, including inner ones."""
        template = user.find_upper(use.template.name)
        assert isinstance(template, TemplateEntity)
        declared = template.declaration
        table = self._table(use, template, user)
        additions = () if declared.extension is None else declared.extension.additions
        added = {a.name.name: a for a in additions if isinstance(a, tree.StageLemma)}
        for addition in additions:
            if isinstance(addition, tree.ProofNote):
                self._note(addition, table)
        lines: list[list[str]] = []
        for inner in (member for member in declared.members if isinstance(member, tree.Use)):
            lines += self.read(
                inner, table, f"{prefix}.{inner.alias.name}" if inner.alias else prefix
            )
        # The lemmas in a module's own text are proved together, as in any other proof.
        plain = [f"{prefix}.{p.name.name}" for p in declared.properties if p.name.name not in added]
        self.lemmas |= {name: ChosenLemma(name) for name in plain}
        lines.append(plain)
        for name, lemma in added.items():
            self.lemmas[f"{prefix}.{name}"] = self._chosen(lemma, table, prefix)
            lines.append([f"{prefix}.{name}"])
        lines.sort(key=self._has_goal)
        order = [line for a in additions if isinstance(a, tree.LemmaOrder) for line in a.lines]
        return list(_reordered(lines, order, prefix))

    def _has_goal(self, line: Sequence[str]) -> bool:
        return any(lemma.proves for name in line if (lemma := self.lemmas[name]))

    def _table(self, use: tree.Use, template: TemplateEntity, user: SymbolTable) -> SymbolTable:
        """Return the symbol table in which the template's parameters have their arguments."""
        if template.declaration.members:
            instance = user.instances[stage_name(use)]()
            assert instance is not None, "an absent stage is not read"
            return instance.table
        table = SymbolTable(user.source, None, template.module, use=user.use)
        parameters = template.declaration.parameters
        terms = self.protocol.terms
        bind_parameters(template.name, parameters, use.bindings, table, user, use.span, terms)
        return table

    def _chosen(
        self, lemma: tree.StageLemma, table: SymbolTable, prefix: str
    ) -> ChosenLemma | None:
        if not self._is_true(lemma.condition, table):
            return None
        return ChosenLemma(
            f"{prefix}.{lemma.name.name}",
            proves=tuple(f"{prefix}.{identifier.name}" for identifier in lemma.proves),
            using=tuple(identifier.name for identifier in lemma.using),
            is_derived=lemma.is_corollary or bool(lemma.proves),
        )

    def _note(self, note: tree.ProofNote, table: SymbolTable) -> None:
        applies = self._is_true(note.condition, table)
        if note.keyword == "covers":
            word = self._text(note, table)
            self.found.covers[word] = self.found.covers.get(word, True) and applies
        elif applies and note.keyword == "gap":
            self.found.gaps.append((self._text(note, table), note.properties))
        elif applies:
            self.found.bounds.append(self._text(note, table))

    def _text(self, note: tree.ProofNote, table: SymbolTable) -> str:
        text = text_of(self.protocol.terms, note.text, Scope(table, _TEXT), self.stage)
        self._require_constant(text, note.span)
        return filled(text, Frame((), {})).strip()

    def _is_true(self, condition: tree.Term | None, table: SymbolTable) -> bool:
        if condition is None:
            return True
        terms = self.protocol.terms
        faults = {action.name: action for action in self.protocol.actions if action.fault}
        written = with_faults_as_booleans(condition, table, faults, terms)
        term = terms.constant_condition(written, Scope(table, _CONDITION))
        self._require_constant(term, condition.span)
        value = terms.constant_value(term)
        terms.collector.raise_if_errors()
        return bool(value)

    def _require_constant(self, part: object, at: Span) -> None:
        self.protocol.terms.collector.raise_if_errors()
        if (name := dependence(part)) is not None:
            headline = f"this depends on `{name}`, which has no fixed value in a proof"
            reject(headline, at, "use only the stage's constant arguments")


def _reordered(
    lines: Sequence[list[str]], order: Sequence[Sequence[tree.Identifier]], prefix: str
) -> Iterator[list[str]]:
    """Yield the lines of an extension's `proof` block, and then those that it does not mention."""
    known = [name.removeprefix(f"{prefix}.") for line in lines for name in line]
    listed = {f"{prefix}.{identifier.name}" for line in order for identifier in line}
    rest = [left for line in lines if (left := [name for name in line if name not in listed])]
    for line in order:
        if len(line) == 1 and any(name.startswith(f"{line[0].name}.") for name in known):
            of_module = [
                other_line
                for other_line in rest
                if other_line[0].startswith(f"{prefix}.{line[0].name}.")
            ]
            rest = [other_line for other_line in rest if other_line not in of_module]
            yield from of_module
            continue
        for identifier in line:
            if identifier.name not in known:
                reject(
                    f"unknown lemma `{identifier.name}`",
                    identifier.span,
                    hint(identifier.name, known),
                )
        yield [f"{prefix}.{identifier.name}" for identifier in line]
    yield from rest
