"""The symbol index: which names in a file and its imports refer to the same declaration.

The resolver records what the names in expressions and types refer to
(`language/resolve/symbols/uses.py`). This module adds the declarations, and the names that are only
looked up in a table: those in checks, proofs and the headers of declarations.

A *symbol* is a set of places. `Index.join` merges the set of a use with that of its declaration,
as in union-find, and does nothing if the two names are spelled differently.

In the name `link.drop`, `link` is joined to the alias in `use Link(...) as link`, and `drop` to the
fault in the template `Link`.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator, Sequence
from typing import Any, Final, TypeAlias

from attrs import Factory

from modelcheck.core.model.settings import is_rule
from modelcheck.core.model.types import Type
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.assumptions import dotted_name
from modelcheck.language.resolve.declarations.proof_ghosts import AddedBlock
from modelcheck.language.resolve.file import open_elaborator
from modelcheck.language.resolve.instantiate import SETTING
from modelcheck.language.resolve.symbols.names import (
    ObjectEntity,
    ProtocolEntity,
    SymbolTable,
    TemplateEntity,
)
from modelcheck.language.resolve.symbols.scope import Scope
from modelcheck.language.resolve.symbols.uses import Uses
from modelcheck.support.diagnostics import Collector
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Source, Span

Place: TypeAlias = tuple[str, int]
"""The position at which a name begins: a file path and a character offset."""

WORD: Final = re.compile(r"[A-Za-z_][A-Za-z0-9_]*")
BOUND: Final = "bound name"

_KINDS: Final[dict[type, str]] = {
    tree.Alias: "type",
    tree.Union: "type",
    tree.Variant: "variant",
    tree.FieldDeclaration: "field",
    tree.Variable: "variable",
    tree.Let: "let",
    tree.Action: "action",
    tree.Process: "process",
    tree.Procedure: "procedure",
    tree.Effect: "effect",
    tree.Operation: "operation",
    tree.Object: "object",
    tree.Template: "template",
    tree.Check: "check",
    tree.Proof: "proof",
    tree.Assumption: "rule",  # it shares its name with the rule that it may stand for
    **dict.fromkeys([tree.Binder, tree.LocalLet, tree.LetTerm, tree.Fold, tree.OnLose], BOUND),
    **dict.fromkeys([*tree.FormalParameter.__args__], "argument"),
    **dict.fromkeys([*tree.Property.__args__, *tree.Claim.__args__, tree.Axiom], "property"),
}
"""The kind of symbol that is declared by each node class with a single `name` field."""


@frozen
class Declared:
    """The declaration of a name: its kind, its span, and the syntax node that declares it."""

    kind: str
    name: Span
    node: tree.Node


def declared_by(node: Any) -> Iterator[Declared]:
    """Yield the names that a syntax node itself declares, ignoring its children."""
    names: Iterable[tree.Node | None]
    match node:
        case _ if type(node) in _KINDS:
            kind = _KINDS[type(node)]
            names = [node.name]
        case tree.File():
            kind = "protocol"
            names = [node.protocol]
        case tree.Parameter():
            kind = "parameter"
            names = node.names
        case tree.Sort():
            kind = "sort"
            names = node.names
        case tree.Group():
            kind, names = (BOUND, [node.member]) if node.kind == "each" else ("group", [node.name])
        case tree.Use():
            kind = "instance"
            names = [node.alias]
        case tree.Loop() | tree.ForLoop():
            kind = BOUND
            names = [node.name]
        case tree.BindPattern():
            kind = BOUND
            names = [node]
        case tree.Event(_, bound) | tree.ValueBinding(_, bound):
            kind = BOUND
            names = bound or ()
        case _:
            kind = ""
            names = ()
    yield from (Declared(kind, name.span, node) for name in names if name and name.span.text != "_")
    if isinstance(node, tree.MayBeRule) and node.rule:
        yield Declared("rule", node.rule.span, node)


@frozen
class Symbol:
    """An occurrence of a name, with its declarations and all other occurrences of the symbol.

    declared  more than one for a named rule, a field of several variants, or a name that both
              sides of `or` bind
    type      the type before parameters are set; None if the symbol has no type
    """

    name: Span
    places: frozenset[Place]
    declared: tuple[Declared, ...]
    type: Type | None


@define
class Index:
    """The symbol index of a file and its imports, keyed by the position of each name.

    `same` maps each occurrence to all occurrences of its symbol, itself included.
    """

    same: dict[Place, set[Place]] = Factory(dict)
    declared: dict[Place, Declared] = Factory(dict)
    types: dict[Place, Type] = Factory(dict)

    def at(self, source: Source, offset: int) -> Symbol | None:
        """Return the symbol at a character offset, or None if no resolved name is there."""
        name = word_at(source, offset)
        if name is None or (here := (source.path, name.start)) not in self.same:
            return None
        places = sorted(self.same[here], key=lambda place: (place[0] != source.path, place))
        declared = tuple(self.declared[place] for place in places if place in self.declared)
        types = (self.types[place] for place in (here, *places) if place in self.types)
        return Symbol(name, frozenset(places), declared, next(types, None))

    def join(self, use: Span, declared: Span | None, type_: Type | None = None) -> None:
        """Record that the last name in the span `use` refers to the first name in `declared`."""
        name = None if declared is None else WORD.match(declared.source.text, declared.start)
        if declared is None or name is None:
            return
        # The resolver also records implicit lookups, whose names do not occur in the text.
        if (written := word_at(use.source, use.end - use.text.endswith("?"))) is None:
            return
        if written.text != name[0]:
            return
        one = (use.source.path, written.start)
        other = (declared.source.path, declared.start)
        fewer, more = sorted((self.same.setdefault(p, {p}) for p in (one, other)), key=len)
        if fewer is not more:
            more |= fewer
            self.same.update(dict.fromkeys(fewer, more))
        if type_ is not None:
            self.types.setdefault(one, type_)


def word_at(source: Source, offset: int) -> Span | None:
    """Return the span of the identifier that contains or touches an offset, if any."""
    start = offset
    text = source.text
    while start > 0 and (text[start - 1].isalnum() or text[start - 1] == "_"):
        start -= 1
    word = WORD.match(text, start)
    return word and Span(source, start, word.end())


def index_of(uses: Uses) -> Index:
    """Build the symbol index of all files that the resolver has read."""
    index = Index()
    for module in uses.modules.values():
        _Tables(index, module, uses).read()
    # `found` has (use, declaration, type), repeated for code that was resolved more than once.
    once = {
        (id(at.source), at.end, id(to.source), to.start): (at, to, t) for at, to, t in uses.found
    }
    for at, declared, type_ in once.values():
        index.join(at, declared, type_)
        if at is declared and (place := (at.source.path, at.start)) not in index.declared:
            # No syntax node declares the `A` of `type T = A`, or the `n` of a mapping `n.x = ...`.
            kind = "variant" if at.text[0].isupper() else BOUND
            index.declared[place] = Declared(kind, at, tree.Node(span=at))
    return index


@define
class _Tables:
    """Adds to the index the declarations of one file, and their uses outside expressions."""

    index: Index
    module: SymbolTable
    uses: Uses
    _scope: Sequence[tree.AnyDeclaration] = ()
    """The declarations of the file or of the module that is being read."""

    def read(self) -> None:
        """Add the file's declarations and references to the index."""
        file = self.module.file
        assert file is not None
        self._declare([file])
        parts = [d for d in file.declarations if isinstance(d, tree.Template) and d.members]
        own = tuple(d for d in file.declarations if not any(d is part for part in parts))
        # A module (a template with state) has its own actions, rules and variants.
        for root, self._scope in ((own, own), *(((part,), part.members) for part in parts)):
            nodes = list(tree.nodes((root, tree.messages(root))))
            names = self._declare(nodes)
            for node in nodes:
                self._refer(node, names)

    def _declare(self, nodes: Iterable[tree.Node]) -> dict[tuple[str, str], Declared]:
        """Index the nodes' declarations, and return the first one of each kind and name."""
        names: dict[tuple[str, str], Declared] = {}
        for declared in (declared for node in nodes for declared in declared_by(node)):
            first = names.setdefault((declared.kind, declared.name.text), declared)
            self.index.declared.setdefault(
                (declared.name.source.path, declared.name.start), declared
            )
            # Actions of one name count as one symbol, because `at` can refer to several of them.
            is_shared = declared.kind in ("rule", "variant", "action")
            self.index.join(declared.name, first.name if is_shared else declared.name)
        return names

    def _refer(self, node: tree.Node, names: dict[tuple[str, str], Declared]) -> None:
        """Join the names that a node mentions to their declarations; `names` is by (kind, name)."""
        match node:
            case tree.Identifier(name) if "." in name:
                words = WORD.finditer(node.span.source.text, node.span.start, node.span.end)
                instances = self._instances(name.split(".")[:-1])
                for word, (called, _) in zip(words, instances, strict=False):
                    self._join(Span(node.span.source, *word.span()), called.span)
                self._path_of_step(node, names)
            case tree.ProcedureCall(name) | tree.Call(name) if ("procedure", name.name) in names:
                self._named(name, "procedure", names)
            case tree.Goto(target):
                self._named(target, "action", names)
            case tree.Loop(name=name, body=body) | tree.ForLoop(name=name, body=body) if name:
                for jump in tree.nodes(body):
                    if isinstance(jump, tree.Break | tree.Continue) and jump.loop:
                        self._among(jump.loop, [name])
            case tree.Import(_, imported):
                self._upper(*imported)
                for imported_name in imported:
                    self._join(
                        imported_name.span,
                        getattr(self.module.lower.get(imported_name.name), "span", None),
                    )
            case tree.Use(name) | tree.Refines(name):
                self._upper(name)
            case tree.Linearizable(_, name) | tree.SequentiallyConsistent(_, name):
                self._upper(name)
            case tree.CallMarker(name, operation):
                claim = self._named(name, "property", names)
                entity = isinstance(claim, tree.Claim) and self.module.upper.get(claim.object.name)
                if isinstance(entity, ObjectEntity):
                    self._among(
                        operation, (declared.name for declared in entity.declaration.operations)
                    )
            case tree.Process(name, None):
                self._join(name.span, getattr(self.module.lower.get(name.name), "span", None))
            case tree.Process(_, tree.Binder() as member):
                for fairness in (action.fairness for action in node.actions if action.fairness):
                    for per_name in fairness.per or ():
                        self._among(per_name, [member.name])
                # As the argument of a procedure, the member is replaced before it is resolved.
                for read in tree.nodes(node.body):
                    if isinstance(read, tree.Name) and read.name == member.name.name:
                        self._join(read.span, member.name.span)
            case tree.At(_, actions):
                for action_name in actions:
                    self._named(action_name, "action", names)
            case tree.Action(fairness=tree.Fairness(per=per)):
                for per_name in per or ():
                    self._among(per_name, (binder.name for binder in node.binders))
            case tree.FairGroup(fairness, actions):
                for action in (
                    self._named(action_name, "action", names) for action_name in actions
                ):
                    if isinstance(action, tree.Action):
                        for per_name in fairness.per or ():
                            self._among(per_name, (b.name for b in getattr(action, "binders", ())))
            case tree.Step(_, events):
                bound = [bound_name for event in events or () for bound_name in event.names or ()]
                for bound_name in bound:
                    self._among(bound_name, bound if bound_name.name != "_" else ())
            case tree.Event(action) | tree.Budget(action) | tree.ScenarioStep(action):
                self._named(action, "action", names)
            case tree.Assumption(_, unless) if unless:
                for part in filter(dotted_name, tree.nodes(unless)):
                    fault = tree.Identifier(dotted_name(part), span=part.span)
                    self._refer(fault, names)
                    self._named(fault, "action", names)
            case tree.Incident(steps=steps):
                for step_name in steps:
                    self._named(step_name, "action", names)
            case AddedBlock(extended=name):
                last = _words(name)[-1]
                if self._named(last, "action", names) is None:
                    self._named(last, "effect", names)
            case tree.Symptom(name):
                self._named(name, "property", names)
            case tree.RuleAxis(rules):
                for rule_name in rules:
                    self._named(rule_name, "rule", names)
            case tree.Check(_, tree.Identifier() as like):
                self._named(like, "check", names)
            case tree.Setting(name, keyword=None):
                self._upper(name)
            case tree.Setting(name) if is_rule(name.name):
                if self._named(name, "rule", names) is None:
                    self._named(name, "property", names)
            case tree.Setting(name):
                self._property(_words(name))
            case tree.Proof(_, general):
                self._upper(*general)
            case tree.ExpectProperty(path):
                self._property(path)
            case tree.Goal(paths, using=using):
                for path in (*paths, *((used_name,) for used_name in using)):
                    self._property(path)
        self._value(node)

    def _path_of_step(self, name: tree.Identifier, names: dict[tuple[str, str], Declared]) -> None:
        """Index the process and the procedures in the name of a step: `worker.put.commit`."""
        for word in _words(name)[:-1]:
            if found := names.get(("process", word.name)) or names.get(("procedure", word.name)):
                self._join(word.span, found.name)

    def _value(self, node: tree.Node) -> None:
        """Resolve the value of a setting or budget, to index the names in it.

        The resolver itself reads these values only when it instantiates the check.
        """
        value: tree.Term | None = None
        if isinstance(node, tree.Setting) and node.keyword is None:
            value = node.value
        elif isinstance(node, tree.Budget) and not isinstance(node.bound, tree.Finite):
            value = node.bound
        if value is not None and not isinstance(value, tree.IntLiteral | tree.BoolLiteral):
            open_elaborator(Collector(), self.uses).term(value, Scope(self.module, SETTING))

    def _join(self, use: Span | None, declared: Span | None) -> None:
        if use is not None:
            self.index.join(use, declared)

    def _among(self, name: tree.Identifier, declared: Iterable[tree.Identifier]) -> None:
        """Join a name to those of the declared ones that have the same spelling."""
        for candidate in declared:
            self.index.join(name.span, candidate.span)

    def _upper(self, *names: tree.Identifier) -> None:
        """Join upper-case names, such as those of types and templates, to their declarations."""
        for name in names:
            entity = self.module.upper.get(name.name)
            if isinstance(entity, ProtocolEntity) and entity.module.file:
                self._among(name, filter(None, [entity.module.file.protocol]))
            elif entity is not None:
                self.index.join(name.span, entity.span)

    def _named(
        self, name: tree.Identifier, kind: str, names: dict[tuple[str, str], Declared]
    ) -> tree.Node | None:
        """Index a use of `name` or `module.name`, and return the node that declares it."""
        *path, last = name.name.split(".")
        found = [names.get((kind, last))]
        if path and any(self._instances(path)):
            # Only the template at the end of the path; none if the path cannot be followed that
            # far.
            templates = tuple(template for _, template in self._instances(path))[len(path) - 1 :]
            found = [declared for node in tree.nodes(templates) for declared in declared_by(node)]
        for declared in found:
            if declared and (declared.kind, declared.name.text) == (kind, last):
                self.index.join(name.span, declared.name)
                return declared.node
        return None

    def _instances(self, path: Sequence[str]) -> Iterator[tuple[tree.Identifier, tree.Template]]:
        """Yield the name and the template of each instance on a path such as `link.wire`."""
        declarations = self._scope
        module = self.module
        for name in path:
            uses = (
                declaration for declaration in declarations if isinstance(declaration, tree.Use)
            )
            use = next((use for use in uses if (use.alias or use.template).name == name), None)
            entity = use and module.upper.get(use.template.name)
            if use is None or not isinstance(entity, TemplateEntity):
                return
            yield use.alias or use.template, entity.declaration
            declarations = entity.declaration.members
            module = entity.module

    def _property(self, path: tuple[tree.Identifier, ...]) -> None:
        """Index a reference to a property: `Name` in this file, or `Instance.Name`."""
        if len(path) > 1:
            instances = self._instances([part.name for part in path[:-1]])
            for written, (called, template) in zip(path, instances, strict=False):
                self._among(written, [called])
                if written is path[-2]:
                    self._among(path[-1], (prop.name for prop in template.properties))
            return
        if self.module.file:
            for declaration in self.module.file.declarations:
                if isinstance(declaration, tree.Refines):
                    self._among(path[0], [declaration.protocol])
                elif isinstance(declaration, tree.Property | tree.Claim | tree.Axiom):
                    self._among(path[0], [declaration.name])


def _words(name: tree.Identifier) -> tuple[tree.Identifier, ...]:
    """Split a dotted name such as `link.wire.NoLoss` into its parts."""
    source = name.span.source
    words = WORD.finditer(source.text, name.span.start, name.span.end)
    return tuple(tree.Identifier(word[0], span=Span(source, *word.span())) for word in words)
