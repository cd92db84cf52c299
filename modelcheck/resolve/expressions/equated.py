"""Diagnoses a comparison `v == Variant(t)` where the pattern match `v is Variant(t)` was meant."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.model.types import Union
from modelcheck.parse import tree
from modelcheck.resolve.expressions.constructors import wrong_arguments
from modelcheck.resolve.expressions.context import ElaborationContext, bare, shortened
from modelcheck.resolve.expressions.references import unknown_name
from modelcheck.resolve.symbols.names import FormEntity
from modelcheck.resolve.symbols.scope import Scope


def match_meant(e: ElaborationContext, term: tree.Compare, scope: Scope) -> bool:
    """Report a comparison that only makes sense as a pattern match; return true if it is one."""
    for subject, other in ((term.left, term.right), (term.right, term.left)):
        match bare(other):
            case tree.Upper(name) as form:
                found = _bare_form(e, name, form, subject, term.operator, scope)
            case tree.Make(tree.Identifier(name), arguments) if scope.module.find_upper(name):
                found = _with_unknown(e, name, arguments, subject, term.operator, scope)
            case tree.Call(tree.Identifier("some"), arguments):
                found = _with_unknown(e, "some", arguments, subject, term.operator, scope)
            case _:
                found = False
        if found:
            e.term(subject, scope)
            return True
    return False


def _with_unknown(
    e: ElaborationContext,
    name: str,
    arguments: Sequence[tree.Term],
    subject: tree.Term,
    operator: str,
    scope: Scope,
) -> bool:
    """Report the first constructor argument that is an unknown name; return true if one is."""
    unknown = [each for each in arguments if _is_unknown(each, scope)]
    for each in arguments:
        if unknown and each not in unknown:
            e.term(each, scope)
    if unknown:
        first = unknown[0]
        assert isinstance(first, tree.Name)
        matching = _match(subject, name, arguments, operator, scope)
        unknown_name(e, first.name, first.span, scope, matching)
    return bool(unknown)


def _bare_form(
    e: ElaborationContext,
    name: str,
    at: tree.Upper,
    subject: tree.Term,
    operator: str,
    scope: Scope,
) -> bool:
    """Report a variant that is compared without its fields; return true if it is one."""
    entity = scope.module.find_upper(name)
    if not isinstance(entity, FormEntity):
        return False
    type_ = e.types.declared(entity.type, at.span)
    index = type_.form_index(name) if isinstance(type_, Union) else None
    if not isinstance(type_, Union) or index is None or not type_.forms[index].fields:
        return False
    word = "is" if operator == "==" else "is not"
    help_ = f"to test only the variant, use `{word}`: `{shortened(subject.span)} {word} {name}`"
    wrong_arguments(e, entity.type, type_.forms[index], 0, at.span, help_)
    return True


def _is_unknown(term: tree.Term, scope: Scope) -> bool:
    return (
        isinstance(term, tree.Name)
        and term.name not in scope.names
        and term.name not in scope.module.object_variables
        and scope.module.find_lower(term.name) is None
        and not (term.name == "result" and scope.site.result is not None)
    )


def _match(
    subject: tree.Term, name: str, arguments: Sequence[tree.Term], operator: str, scope: Scope
) -> str:
    """Rewrite a comparison as the source text of a pattern match, for a help message."""
    word = "is" if operator == "==" else "is not"
    taken = {each.name for each in arguments if isinstance(each, tree.Name)} | set(scope.names)
    fresh = iter([each for each in "xyzuvw" if each not in taken])
    parts: list[str] = []
    compared: list[str] = []
    for each in arguments:
        if operator == "!=" and isinstance(each, tree.Name):
            parts.append("_")
        elif _is_unknown(each, scope) or isinstance(
            each, tree.IntLiteral | tree.BoolLiteral | tree.NoneLiteral | tree.Upper
        ):
            parts.append(shortened(each.span))
        else:
            parts.append(next(fresh, "_"))
            compared.append(f" and {parts[-1]} == {shortened(each.span)}")
    if operator == "!=":
        compared = []
    return f"{shortened(subject.span)} {word} {name}({', '.join(parts)}){''.join(compared)}"
