"""Finds the alternatives of a property that no check needs.

If `eventually decided or crashed` also holds without `or crashed`, the property promises less than
the protocol does, and a bug that only matters after a crash goes unnoticed. Mutants of the protocol
need not reveal this, because others still violate the weak property. So the property is mutated
instead: one alternative is removed from an `or`, from an `in {...}` or from a `<=`, or a constant
bound is tightened by one, and the stronger property is checked.

An alternative is no weakness if the file's invariants rule it out anyway: next to the invariant
`n <= 1`, the property `done implies n >= 1` says as much as `done implies n == 1`.

This is vacuity detection as in Beer, Ben-David, Eisner and Rodeh, "Efficient Detection of Vacuity
in Temporal Model Checking" (2001). `check` already examines the two sides of `implies`.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from typing import TypeAlias

from attrs import evolve

from modelcheck.auditing.bounds import with_fixed_bounds
from modelcheck.auditing.findings.declarations import finding
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.auditing.searches import decide
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.capacities import AMPLE
from modelcheck.core.model.model import Check, Invariant
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.reasons import NeedsAllInMemory, Stopped
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.language.parse.rewrite import rewritten
from modelcheck.support.acceptances import acceptance_of
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line
from modelcheck.support.stopping import OutOfTime, stopping_when

_Property: TypeAlias = tree.Invariant | tree.Step | tree.AlwaysPossible | tree.Liveness
_UNFINISHED = (Stopped, NeedsAllInMemory)


@frozen(eq=False)
class _Change:
    """A replacement in a property. A finding points at `span`, and ends with `description`."""

    old: tree.Term
    new: tree.Term
    span: Span
    description: str


@frozen(eq=False)
class _Stronger:
    """A copy, under a new name, of the property `weaker` without one alternative."""

    change: _Change
    declaration: _Property
    weaker: _Property

    @property
    def name(self) -> str:
        return self.declaration.name.name

    @property
    def original(self) -> str:
        return self.weaker.name.name


def weak_properties(
    file: File, variants: Variants, targets: Sequence[MutationTarget]
) -> tuple[list[Diagnostic], list[Diagnostic]]:
    """Return a finding for each alternative without which its property holds in all targets.

    The second list has the findings that are neither shown nor ruled out, because a search ran out
    of memory or time. Only the file's own properties are examined, and not the `let`s in them.

    Cost: at most one search of each target, which ends when all stronger properties are violated.
    """
    claimed = frozenset[str]().union(*(target.claims for target in targets))
    holding = list(_candidates(file, claimed))
    if not holding or variants.deadline.is_over():
        return [], []
    if not _is_well_typed(file, holding):
        # Each candidate resolves the file again, and there may be thousands.
        holding = [
            copy
            for copy in holding
            if not variants.deadline.is_over() and _is_well_typed(file, [copy])
        ]
    undecided: set[_Stronger] = set()
    for target in sorted(targets, key=lambda target: target.stored):
        if tried := [copy for copy in holding if copy.original in target.claims]:
            answers = _hold_in(file, variants, target, tried)
            holding = [copy for copy in holding if answers.get(copy) is not False]
            undecided.update(copy for copy in tried if answers[copy] is None)
    implied = {copy: _follows_from_others(file, variants, targets, copy) for copy in holding}
    holding = [copy for copy in holding if not implied[copy]]
    undecided.update(copy for copy in holding if implied[copy] is None)
    return (
        [_finding(copy) for copy in holding if copy not in undecided],
        [_finding(copy) for copy in holding if copy in undecided],
    )


def _candidates(file: File, claimed: frozenset[str]) -> Iterator[_Stronger]:
    for declaration in file.syntax.declarations:
        if not isinstance(declaration, _Property) or declaration.name.name not in claimed:
            continue
        if isinstance(declaration, tree.Invariant) and declaration.lemma:
            continue
        changes = (change for line in declaration.body for change in _strengthenings(line))
        for number, change in enumerate(changes):
            yield _applied(declaration, change, number)


def _applied(declaration: _Property, change: _Change, number: int) -> _Stronger:
    stronger = rewritten(declaration, lambda old, new: change.new if old is change.old else new)
    # No name in a file contains `$`.
    name = evolve(declaration.name, name=f"{declaration.name.name}${number}")
    return _Stronger(change, evolve(stronger, name=name, messages=()), declaration)


def _strengthenings(node: tree.Node) -> Iterator[_Change]:
    """Yield the changes in positive positions, where a stronger part makes the whole stronger."""
    match node:
        case tree.Or(left, right):
            for operand in (left, right):
                if not isinstance(operand, tree.Or):
                    false = tree.BoolLiteral(False, span=operand.span)
                    yield _Change(operand, false, operand.span, "without this alternative")
                yield from _strengthenings(operand)
        case tree.In(_, tree.SetLiteral(items) as listed, negated=False) if len(items) > 1:
            for item in items:
                fewer = evolve(listed, items=tuple(i for i in items if i is not item))
                yield _Change(listed, fewer, item.span, "without this alternative")
        case tree.Compare():
            yield from _tighter(node)
        case tree.And(first, second) | tree.If(_, first, second):
            yield from _strengthenings(first)
            yield from _strengthenings(second)
        case (
            tree.Parenthesized(inner=inner)
            | tree.Implies(right=inner)
            | tree.LeadsTo(conclusion=inner)
            | tree.Modal(body=inner)
            | tree.LetTerm(body=inner)
            | tree.Quantified("forall" | "exists", body=inner)
        ):
            yield from _strengthenings(inner)
        case tree.ForallTemporal(body=formula) | tree.IfTemporal(body=formula):
            yield from _strengthenings(formula)
        case _:
            pass


def _tighter(node: tree.Compare) -> Iterator[_Change]:
    if node.operator in ("<=", ">="):
        yield _Change(node, evolve(node, operator="=="), node.span, "with `==` here")
    # That a variable, a parameter or a lower bound is never reached is what many properties are
    # meant to say. But a number that allows more than ever happens lets a bug pass.
    match node:
        case tree.Compare("<", _, tree.IntLiteral(bound) as literal) if bound > 1:
            lower = evolve(node, right=evolve(literal, value=bound - 1))
            yield _Change(node, lower, node.span, f"with `< {bound - 1}` here")
        case tree.Compare("<=", low, high) if _has_margin(low, high):
            yield _Change(node, evolve(node, operator="<"), node.span, "with `<` here")
        case tree.Compare(">=", high, low) if _has_margin(low, high):
            yield _Change(node, evolve(node, operator=">"), node.span, "with `>` here")
        case _:
            pass


def _has_margin(low: tree.Term, high: tree.Term) -> bool:
    """Return true if a number says how far `low` may go: `a <= 2`, `a <= b + 1` or `a - 1 <= b`.

    A longer formula is an estimate, such as of a queue's length, and need not be tight.
    """
    match low, high:
        case _, tree.IntLiteral():
            return True
        case (_, tree.Binary("+", base, tree.IntLiteral())) | (
            tree.Binary("-", base, tree.IntLiteral()),
            _,
        ):
            return not isinstance(base, tree.Binary)
        case _:
            return False


def _with_copies(file: File, copies: Sequence[_Stronger]) -> File:
    """Resolve the file with the given properties added. Raises SpecError."""
    kept = (
        declaration
        for declaration in file.syntax.declarations
        if not isinstance(declaration, tree.Proof)
    )
    declarations = (*kept, *(copy.declaration for copy in copies))
    return loader.load_parsed(file.resolved.source, evolve(file.syntax, declarations=declarations))


def _is_well_typed(file: File, copies: Sequence[_Stronger]) -> bool:
    """In `x == none or x > 0`, the second operand needs the first."""
    try:
        _with_copies(file, copies)
    except SpecError:
        return False
    return True


def _hold_in(
    file: File, variants: Variants, target: MutationTarget, copies: list[_Stronger]
) -> dict[_Stronger, bool | None]:
    """Whether a check would pass with each property; None if the search lacked memory or time."""
    if variants.deadline.is_over():
        return dict.fromkeys(copies)
    try:
        check = _with_copies(file, copies)[target.check]
        outcome = decide(variants, check, [copy.name for copy in copies])
    except SpecError:
        return dict.fromkeys(copies, False)
    except OutOfTime, MemoryError:
        return dict.fromkeys(copies)
    answers = {
        result.name: None
        if isinstance(result.reason, _UNFINISHED)
        else result.verdict is Verdict.HOLDS
        for result in outcome.results
    }
    return {copy: answers.get(copy.name, False) for copy in copies}


def _follows_from_others(
    file: File, variants: Variants, targets: Sequence[MutationTarget], copy: _Stronger
) -> bool | None:
    """Return true if, in each check, the other invariants make a property imply its stronger copy.

    Both must be needed. If the property suffices, the types rule the alternative out. If the other
    invariants suffice, the property adds nothing to them. Those alternatives are still reported.
    Return None if the audit must end first, or lacks the memory.
    """
    goal = _as_invariant(copy)
    # A finding that a comment accepts is not worth a query.
    if goal is None or acceptance_of("weak-property", one_line(copy.change.span)):
        return False

    def follows_in(target: MutationTarget, check: Check) -> bool:
        from modelcheck.engines.solver.implication import follows  # most audits need no solver

        # The solver assumes the inferred bounds, and their first guesses are tiny.
        model = with_fixed_bounds(check, {b: AMPLE[b.kind] for b in check.model.inferred}).model
        invariants = {prop.name: prop for prop in model.properties if isinstance(prop, Invariant)}
        claimed = [i for i in invariants.values() if i.name in target.claims and not i.lemma]
        own = [invariant for invariant in claimed if invariant.name == copy.original]
        others = [invariant for invariant in claimed if invariant.name != copy.original]
        # `implies(premises)` asks the solver whether these invariants imply the stronger copy.
        # `own` is empty if the original is a liveness property.
        implies = partial(follows, model, invariants[copy.name])
        if not (others and implies(claimed)) or implies(own):
            return False
        return not (own and implies(others))

    try:
        with stopping_when(variants.deadline.is_over):
            extended = _with_copies(file, [evolve(copy, declaration=goal)])
            claiming = (target for target in targets if copy.original in target.claims)
            return all(follows_in(target, extended[target.check]) for target in claiming)
    except SpecError:
        return False
    except OutOfTime, MemoryError:
        return None


def _as_invariant(copy: _Stronger) -> tree.Invariant | None:
    """An invariant under which the original implies its stronger copy; None if there is none."""
    match copy.weaker, copy.declaration:
        case _, tree.Invariant() as stronger:
            return stronger
        case tree.Liveness(body=old), tree.Liveness(name, new):
            return tree.Invariant(
                name, tuple(map(_implication, old, new, strict=False)), span=name.span
            )
        case _:
            return None


def _implication(weak: tree.Temporal, strong: tree.Temporal) -> tree.Term:
    """The condition that the goal of a temporal formula implies that of its stronger copy."""
    match weak, strong:
        case tree.ForallTemporal(binders, first), tree.ForallTemporal(_, second):
            return tree.Quantified("forall", binders, _implication(first, second), span=weak.span)
        case tree.IfTemporal(_, first), tree.IfTemporal(_, second):
            return _implication(first, second)
        case (tree.Modal(_, old), tree.Modal(_, new)) | (
            tree.LeadsTo(_, old),
            tree.LeadsTo(_, new),
        ):
            return tree.Implies(old, new, span=weak.span)
        case _:
            raise AssertionError("a stronger copy has the temporal operators of its original")


def _finding(copy: _Stronger) -> Diagnostic:
    headline = f"`{copy.original}` also holds {copy.change.description}"
    note = "the property permits something that happens in no check"
    help = "strengthen the property, or add a check that needs it as it is"
    found = finding("weak-property", headline, copy.change.span, [note], help)
    return evolve(found, subject=copy.original)
