"""Predicts what happens when two declarations get the same spelling.

This is the tests' own statement of the scoping rules. Two names clash only if they are declared in
one scope, if a bound name shadows a visible one, or if a use has two visible candidates.
"""

from __future__ import annotations

import re
from enum import IntEnum

from .declarations import Declaration, Kind, Scope
from .outline import Outline, Visibility
from .project import words


class Relation(IntEnum):
    """The effect of giving two declarations one spelling."""

    INDEPENDENT = 0
    """The results must stay equal."""
    CLASH = 1
    """The file may be rejected. If it is accepted, the results must stay equal."""
    CAPTURE = 2
    """The language gives the file another meaning, so there is nothing to compare."""


LEXICAL = frozenset(
    {Kind.TYPE, Kind.SORT, Kind.VARIANT, Kind.PARAMETER, Kind.TEMPLATE, Kind.ARGUMENT}
    | {Kind.GROUP, Kind.INSTANCE, Kind.LET, Kind.EFFECT, Kind.PROCEDURE, Kind.PROCESS}
)
"""The names that an expression or a statement can use without a dot, apart from the bound ones."""

BOUND = frozenset({Kind.BOUND, Kind.LOCAL})

OF_MEMBER = frozenset(
    {Kind.MEMBER_VARIABLE, Kind.MEMBER_PROCESS, Kind.LOCAL, Kind.FIELD, Kind.INSTANCE}
)
"""What `x` can be in `member.x`."""

_OF_INSTANCE = frozenset({Kind.LET, Kind.EFFECT, Kind.INSTANCE})
"""What `x` can be in `instance.x`, apart from a variable."""

_IN_STEP_PATH = frozenset({Kind.PROCESS, Kind.MEMBER_PROCESS, Kind.PROCEDURE, Kind.INSTANCE})
_SET_BY_CHECK = frozenset({Kind.PARAMETER, Kind.SORT})


def relation(outline: Outline, one: Declaration, other: Declaration) -> Relation:
    """Return the effect of giving two declarations the same spelling."""
    rules = (_lexical, _bound, _of_member, _in_one_scope, _in_checks)
    return max(rule(outline, a, b) for rule in rules for a, b in ((one, other), (other, one)))


def _clash_if(condition: object) -> Relation:
    return Relation.CLASH if condition else Relation.INDEPENDENT


def _hiding(hidden: Declaration, text: str) -> Relation:
    """A name may hide an outer one, which matters only if the text mentions the outer one."""
    return Relation.CAPTURE if hidden.name in words(text) else Relation.INDEPENDENT


def _lexical(outline: Outline, a: Declaration, b: Declaration) -> Relation:
    if not {a.kind, b.kind} <= LEXICAL:
        return Relation.INDEPENDENT
    is_visible = a.scope == b.scope or outline.visibility(b, a.scope.file)
    if is_visible and a.block == f"type {a.parent} = {a.name}\n":
        return Relation.CAPTURE  # `type T = A` is an alias if `A` is known.
    if a.scope == b.scope:
        if (a.kind, b.kind) == (Kind.PROCESS, Kind.GROUP):
            return Relation.CAPTURE  # A single process belongs to the group of its name.
        return Relation.CLASH
    if a.scope.template and is_visible:
        return _hiding(b, a.scope.text)
    return max(_in_file(outline, a, b, file) for file in outline.texts)


def _in_file(outline: Outline, a: Declaration, b: Declaration, file: str) -> Relation:
    of_a = outline.visibility(a, file)
    of_b = outline.visibility(b, file)
    if not of_b or of_a < of_b:
        return Relation.INDEPENDENT
    if of_a == of_b:
        return Relation.CLASH
    # A setting of a check would have two candidates.
    return max(_hiding(b, outline.texts[file]), _clash_if({a.kind, b.kind} <= _SET_BY_CHECK))


def _bound(outline: Outline, a: Declaration, b: Declaration) -> Relation:
    if a.kind not in BOUND:
        return Relation.INDEPENDENT
    if b.kind in BOUND and (a.scope, a.block) == (b.scope, b.block):
        # In a process, a second `let` replaces the value of the first.
        return Relation.CAPTURE if a.kind is Kind.LOCAL else Relation.CLASH
    if b.kind not in LEXICAL:
        return Relation.INDEPENDENT
    visibility = outline.visibility(b, a.scope.file)
    if visibility is Visibility.UNLISTED:
        return _hiding(b, a.block)
    return _clash_if(visibility or a.scope == b.scope)


def _of_member(outline: Outline, a: Declaration, b: Declaration) -> Relation:
    if a.kind is not Kind.MEMBER_VARIABLE or b.kind not in OF_MEMBER:
        return Relation.INDEPENDENT
    if b.kind is Kind.MEMBER_VARIABLE and not _may_share_members(outline, a, b):
        return Relation.INDEPENDENT
    # A scope cannot declare for a member what it, or one of its modules, already offers there.
    if b.kind in (Kind.MEMBER_VARIABLE, Kind.MEMBER_PROCESS) and _is_candidate(outline, a, b.scope):
        return Relation.CLASH
    return _clash_if(
        any(
            _is_candidate(outline, a, scope) and _is_candidate(outline, b, scope)
            for scope in outline.scopes
            if re.search(rf"\.({a.name}|{b.name})\b", scope.text)
        )
    )


def _may_share_members(outline: Outline, a: Declaration, b: Declaration) -> bool:
    """Return false if two `each` groups have different types, whatever the arguments are."""
    if a.scope == b.scope:
        return a.parent == b.parent
    return any(
        f"{inner.parent}: type" in inner.scope.text
        and (f"{outer.parent}: type" in outer.scope.text or _is_passed(outline, outer))
        for inner, outer in ((a, b), (b, a))
    )


def _is_passed(outline: Outline, variable: Declaration) -> bool:
    return any(variable.parent in words(each.line) for each in outline.uses(variable.scope))


def _is_candidate(outline: Outline, declared: Declaration, scope: Scope) -> bool:
    """Return true if `member.name` in a scope can mean the declaration."""
    if declared.scope == scope:
        return True
    if declared.kind is Kind.FIELD:
        return not declared.scope.template and declared.parent in words(scope.text)
    is_offered = declared.kind is Kind.MEMBER_VARIABLE and not declared.is_private
    return is_offered and declared.scope in outline.modules_in(scope)


def _in_one_scope(outline: Outline, a: Declaration, b: Declaration) -> Relation:
    if a.scope != b.scope:
        return Relation.INDEPENDENT
    asked = words(" ".join(re.findall(r"\bused\((.*?)\)", a.scope.text)))
    if a.name in asked and b.kind in (Kind.ACTION, Kind.MEMBER_VARIABLE):
        return Relation.CAPTURE  # `used` asks about all that the module offers under a name.
    if a.kind is b.kind is Kind.ACTION and a.block != b.block and _is_step_named(a):
        return Relation.CAPTURE  # A step that shares its name must be called by its whole path.
    if a.kind is b.kind and a.kind not in BOUND:
        return _clash_if(a.parent == b.parent)
    if a.kind is Kind.VARIABLE:
        return _clash_if(a.scope.template and b.kind in _OF_INSTANCE)
    if a.kind is Kind.ACTION and b.kind in LEXICAL:
        return _clash_if(re.search(rf"unless .*\b({a.name}|{b.name})\b", a.scope.text))
    return _clash_if({a.kind, b.kind} <= _IN_STEP_PATH)


def _is_step_named(action: Declaration) -> bool:
    return bool(re.search(rf" (on|at) {action.name}\b", action.scope.text))


def _in_checks(outline: Outline, a: Declaration, b: Declaration) -> Relation:
    if a.kind is b.kind is Kind.RULE and a.scope.template == b.scope.template:
        return Relation.CAPTURE  # Lines with one label are one rule, also in an imported `let`.
    if a.kind is Kind.PROPERTY and b.kind in _SET_BY_CHECK:
        # A check's settings are one scope, and `without` puts a property among them.
        is_left_out = f"without {a.name}\n" in a.scope.text
        return _clash_if(is_left_out and outline.visibility(b, a.scope.file))
    # A refinement is a property with the name of its template.
    is_refined = b.kind is Kind.TEMPLATE and f"refines {b.name}(" in a.scope.text
    return _clash_if(a.kind is Kind.PROPERTY and is_refined)
