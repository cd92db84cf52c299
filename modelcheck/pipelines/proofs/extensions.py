"""Applies `extend` and `replace` to the syntax tree of one file, which gives its text for proofs.

The result has only ordinary declarations, so the rest of the resolver needs to know nothing of
these. What only checks read is removed: the templates' properties, views and incidents.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from functools import partial
from typing import Any

from attrs import evolve

from modelcheck.language.parse import tree
from modelcheck.language.parse.rewrite import rewritten
from modelcheck.language.resolve.extensions import (
    Declarations,
    add_updates,
    add_variables,
    reject,
    reject_hiding,
)
from modelcheck.support.diagnostics import hint
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span


@frozen
class Added:
    """What all proof files of a pipeline add together.

    fields  the fields and parameters, by the name of their record or template
    states  the `state` blocks
    """

    fields: Mapping[str, Collection[str]]
    states: Sequence[Span]


def extended(file: tree.File, all_added: Added) -> tree.File:
    """Merge `file.for_proofs` into the file's declarations. Raises SpecError."""
    declarations = list(file.declarations)
    extensions: dict[int, tree.Extension] = {}
    for declaration in file.for_proofs:
        match declaration:
            case tree.Replacement():
                _replace(declarations, declaration)
            case tree.Extension(name):
                kinds = tree.Template | tree.DeferredTemplate | tree.Union
                position, _ = _find(declarations, name, kinds, "template or record")
                if extensions.setdefault(position, declaration) is not declaration:
                    reject(f"`{name.name}` is extended twice", name.span, "merge the two blocks")
            case tree.ProofImport() | tree.Extends() | tree.Axiom():
                pass
            case _:
                assert not isinstance(declaration, tree.ForProofs), "only for a design"
                declarations.append(declaration)
    _reject_hiding([d.name for d in file.for_proofs if isinstance(d, tree.Let)], file)
    for position, extension in extensions.items():
        if isinstance(declarations[position], tree.Union):
            _add_fields(declarations, extension)
    for position, declared in enumerate(declarations):
        if isinstance(declared, tree.Template | tree.DeferredTemplate):
            merge = partial(_extended_template, declared, extensions.get(position), all_added)
            is_deferred = isinstance(declared, tree.DeferredTemplate)
            deferred = tree.DeferredTemplate(declared.name, merge, span=declared.span)
            declarations[position] = deferred if is_deferred else merge()
    return evolve(file, declarations=tuple(declarations), for_proofs=())


def _find(among: Sequence[Any], name: tree.Identifier, kinds: Any, noun: str) -> tuple[int, Any]:
    """Return the declaration of a name with its position. Raises SpecError."""
    positions = {d.name.name: i for i, d in enumerate(among) if isinstance(d, kinds)}
    if name.name not in positions:
        headline = f"the extended file or template declares no {noun} `{name.name}`"
        advice = hint(name.name, positions) if positions else "extend the one that declares it"
        reject(headline, name.span, advice)
    return positions[name.name], among[positions[name.name]]


def _reject_hiding(added: Sequence[tree.Identifier], host: tree.Node) -> None:
    """A name that the host binds itself, as the parameter of a template, keeps its meaning."""
    bound = tree.names_bound_in(host)
    reject_hiding((name for name in added if name.name not in bound), host)


def _replace(declarations: Declarations, replacement: tree.Replacement) -> None:
    new = replacement.declared
    kinds = tree.Let | tree.Alias | tree.Union
    position, old = _find(declarations, new.name, kinds, "type or `let`")
    declarations[position] = evolve(new, name=old.name)  # `used(...)` goes by the name's position


def _add_fields(declarations: Declarations, added: tree.Extension) -> None:
    """Add fields to a record, and their values to the file's calls of its constructor."""
    position, record = _find(declarations, added.name, tree.Union, "record")
    if [variant.name for variant in record.variants] != [added.name] or added.additions:
        advice = "a type can be extended only if it is a record, and only by fields"
        reject(f"cannot extend `{added.name.name}` in this way", added.span, advice)
    (variant,) = record.variants
    fields = (tree.FieldDeclaration(f.name, f.type, span=f.span) for f in added.fields)
    longer = evolve(variant, fields=(*variant.fields, *fields))
    declarations[position] = evolve(record, variants=(longer,))

    def with_values(_: tree.Node, node: tree.Node) -> tree.Node:
        if isinstance(node, tree.Make) and node.variant == added.name:
            return evolve(node, arguments=(*node.arguments, *(f.value for f in added.fields)))
        return node

    declarations[:] = rewritten(tuple(declarations), with_values)


def _extended_template(
    written: tree.Template | tree.DeferredTemplate,
    extension: tree.Extension | None,
    all_added: Added,
) -> tree.Template:
    template = written if isinstance(written, tree.Template) else written.parse()
    additions = () if extension is None else extension.additions
    fields = () if extension is None else extension.fields
    parameters = (tree.ValueParameter(f.name, f.type, f.value, span=f.span) for f in fields)
    definitions = (
        addition for addition in additions if isinstance(addition, tree.Let | tree.Effect)
    )
    _reject_hiding([f.name for f in fields] + [d.name for d in definitions], template)
    members: Declarations = [
        evolve(member, incidents=()) if isinstance(member, tree.Assumption) else member
        for member in template.members
    ]
    for addition in additions:
        _add(members, addition, all_added)
    if members and not template.members:
        headline = f"`{template.name.name}` has only properties, so it can get only lemmas"
        reject(headline, members[0].span, "move this declaration out of the `extend` block")
    return evolve(
        template,
        parameters=(*template.parameters, *parameters),
        properties=tuple(_lemmas(template, additions)),
        members=tuple(members),
        presentation=(),
        extension=extension,
    )


def _lemmas(template: tree.Template, additions: Iterable[tree.Addition]) -> Iterator[tree.Property]:
    yield from (p for p in template.properties if isinstance(p, tree.Invariant) and p.lemma)
    taken = {prop.name for prop in template.properties}
    for addition in additions:
        if isinstance(addition, tree.StageLemma):
            if addition.name in taken:
                reject(
                    f"`{addition.name.name}` is declared twice",
                    addition.name.span,
                    "rename this lemma",
                )
            taken.add(addition.name)
            for name in addition.proves:
                _find(template.properties, name, tree.Invariant, "invariant")
            for name in addition.using:
                if name.name not in ("input", "all"):
                    reject(f"unknown premises `{name.name}`", name.span, "write `input` or `all`")
            yield tree.Invariant(
                addition.name, addition.body, lemma=True, doc=addition.doc, span=addition.span
            )


def _add(members: Declarations, addition: tree.Addition, all_added: Added) -> None:
    """Apply one declaration of an `extend` block to the members of its template."""
    match addition:
        case tree.Let() | tree.Effect() | tree.Assumption():
            members.append(addition)
        case tree.Replacement():
            _replace(members, addition)
        case tree.State(groups):
            for group in groups:
                # The template's own text cannot name them, so they need not be ghosts. As ghosts
                # they could not be in an added field of a record whose other fields a guard reads,
                # nor in a replacement.
                add_variables(members, group, as_ghosts=False)
        case tree.AddedUpdates():
            add_updates(members, addition, all_added.states)
        case tree.AddedArguments():
            _add_arguments(members, addition, all_added.fields)
        case tree.AddedValues(name, fields):
            for field, _ in fields:
                if not any(field.name in field_names for field_names in all_added.fields.values()):
                    advice = "set only fields that an `extend` has added to the record"
                    reject(f"a proof cannot change the field `{field.name}`", field.span, advice)
            position, old = _find(members, name, tree.Let, "`let`")
            members[position] = evolve(old, value=tree.With(old.value, fields, span=addition.span))
        case tree.Lifts(name, condition):
            position, old = _find(members, name, tree.Assumption, "assumption")
            unless = condition or tree.BoolLiteral(True, span=addition.span)
            if condition is not None and old.unless is not None:
                unless = tree.Or(condition, old.unless, span=addition.span)
            members[position] = evolve(old, unless=unless)


def _add_arguments(
    members: Declarations, added: tree.AddedArguments, parameters: Mapping[str, Collection[str]]
) -> None:
    for position, use in enumerate(members):
        if isinstance(use, tree.Use) and (use.alias or use.template) == added.name:
            for name in (binding.name for binding in added.bindings):
                if name.name not in parameters.get(use.template.name, ()):
                    advice = "pass only parameters that an `extend` has added to the template"
                    reject(f"a proof cannot change the argument `{name.name}`", name.span, advice)
            members[position] = evolve(use, bindings=(*use.bindings, *added.bindings))
            return
    advice = "write the name after `as`, or that of the template if there is none"
    reject(f"the extended template has no `use` named `{added.name.name}`", added.name.span, advice)
