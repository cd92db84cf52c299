"""Finds an update that can be dropped unnoticed, although the design then does nothing of interest.

A safety property holds trivially if its premise is never true, or if the variables that it reads
never change. So these conditions are taken as *goals*, and are checked as `reachable` properties.
If the protocol reaches a goal, and a mutant that passes every check does not, the file lacks that
`reachable`.

For example, `forall n in Node: n.done implies n.paid` has the *premise* `exists n in Node: n.done`.
Its *changes* say that `done`, or `paid`, differs from its initial value somewhere. The mutant
without `n.done := true` satisfies the invariant, but *loses* that premise.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Collection, Iterator, Sequence
from itertools import chain, count

from attrs import evolve

from modelcheck.auditing import guarantees
from modelcheck.auditing.mutation.controls import controls_of
from modelcheck.auditing.mutation.mutants import Mutant, Mutation, code_of
from modelcheck.auditing.mutation.searcher import MutantSearcher
from modelcheck.auditing.mutation.trials import MutantEffort, MutationTarget
from modelcheck.auditing.result import Audit
from modelcheck.auditing.searches import decide
from modelcheck.core.analysis.dependencies import read_by
from modelcheck.core.model.model import ExpectHolds, Property
from modelcheck.core.results.expectations import wanted
from modelcheck.core.results.outcome import Verdict, declared
from modelcheck.language.loading import loader
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source
from modelcheck.support.stopping import OutOfTime


@frozen
class LostEffect:
    """A mutant that passes every check and never reaches a goal, which the protocol does reach.

    condition    the goal, as source text
    declaration  the text of a `reachable` property for it
    """

    mutant: Mutant
    condition: str
    declaration: str


def lost_effect(
    searcher: MutantSearcher, audit: Audit, targets: Sequence[MutationTarget]
) -> LostEffect | None:
    """Return a dropped update that deletes the main effect of the design, or None.

    If no property or scenario demands progress, the loss of any goal counts. Otherwise the mutant
    must make every safety property trivial. That is not searched for if a check expects a failure,
    which would then hardly occur.

    Cost: for each check, a search of the protocol and one of each unnoticed dropped update.
    """
    claimed = (prop for prop in declared(audit.outcomes).values() if prop.name in audit.properties)
    safety = list(filter(guarantees.is_safety, claimed))
    demands_progress = len(safety) < len(audit.properties) or any(t.scenarios for t in targets)
    controls = [control.target for control in controls_of(audit.outcomes)]
    # Without any evidence of progress, the audit's allowance must not hide the finding.
    lacks_evidence = not (demands_progress or controls)
    # The dropped updates that pass the checks, and perhaps those without a verdict (`is_open`).
    dropped = [
        searcher.mutants.index(result.mutant)
        for result in audit.mutants
        if result.mutant.kind is Mutation.UPDATE
        and (result.is_survivor or (result.is_open and lacks_evidence))
    ]
    # A new property has no effect unless some check expects all properties to hold.
    can_be_added = any(ExpectHolds() in wanted(o.check.expectations) for o in audit.outcomes)
    if not (dropped and can_be_added) or (demands_progress and controls):
        return None
    # For each safety property, the pair of its premises and its changes.
    groups = [(list(_premises(audit, prop)), list(_changes(audit, prop))) for prop in safety]
    conditions = [goal for pair in groups for goal in chain(*pair)]
    # `lost` maps the index of a mutant to the texts of the goals that it loses.
    goals, lost = _lost_goals(searcher, targets, dropped, _well_typed(searcher, conditions))
    if demands_progress:
        groups = [([p for p in a if p in goals], [c for c in b if c in goals]) for a, b in groups]
        lost = {
            index: lost_goals
            for index, lost_goals in lost.items()
            if _makes_all_trivial(lost_goals, groups)
        }
    # A check that expects a failure notices a mutant that lacks it. Keep those that lack none.
    for control in controls:
        group = tuple(lost)
        # None means that the search did not finish, and also drops the mutant.
        lost = {i: lost[i] for i in group if searcher.lost_failures(i, control, group) == []}
    if not lost:
        return None
    # The goal that needs the most updates is the end result. Of equal ones, premises say the most.
    needs = Counter(goal for lost_goals in lost.values() for goal in lost_goals)
    premises = {goal for pair in groups for goal in pair[0]}
    goal = max(goals, key=lambda goal: (needs[goal], goal in premises))
    index = max((i for i in lost if goal in lost[i]), key=lambda index: len(lost[index]))
    names = (f"Happens{number if number > 1 else ''}" for number in count(1))
    file = audit.file.resolved
    name = next(n for n in names if not (n in file.table.properties or file.module.find_upper(n)))
    return LostEffect(searcher.mutants[index], goal, f"reachable {name}\n  {goal}")


def _makes_all_trivial(lost: set[str], groups: Sequence[tuple[list[str], list[str]]]) -> bool:
    """Return true if each property that has goals loses all its premises, or all its changes."""
    return all(
        any(goals and lost.issuperset(goals) for goals in pair) for pair in groups if any(pair)
    )


# --- the goals of a property, as source text ------------------------------------------


def _premises(audit: Audit, prop: Property) -> Iterator[str]:
    """Yield `exists x in X: p` for each line `forall x in X: p implies q` of an invariant."""
    for declaration in audit.file.syntax.declarations:
        if not (isinstance(declaration, tree.Invariant) and declaration.name.name == prop.name):
            continue
        for line in declaration.body:
            binders: list[tree.Binder] = []
            while isinstance(line, tree.Quantified) and line.quantifier == "forall":
                binders += line.binders
                line = line.body
            bound = [code_of(binder.span.text) for binder in binders]
            if isinstance(line, tree.Implies):
                yield _exists(bound, code_of(line.left.span.text))
            elif any(binder.where for binder in binders):
                yield _exists(bound, "true")


def _changes(audit: Audit, prop: Property) -> Iterator[str]:
    """Yield, for each variable that a property reads, that it differs from its initial value."""
    model = next(o.check.model for o in audit.outcomes if prop in o.check.model.properties)
    # A negative position stands for the history of operations, which is no variable.
    variables = (model.variables[position] for position in read_by([prop]) if position >= 0)
    read = {(variable.owner.name, variable.name) for variable in variables}
    states = (d for d in audit.file.syntax.declarations if isinstance(d, tree.State))
    for group in (group for state in states for group in state.groups):
        for variable in group.variables:
            if (group.name.name, variable.name.name) in read and variable.initial is not None:
                yield _differs(group, variable, variable.initial)


def _differs(group: tree.Group, variable: tree.Variable, initial: tree.Term) -> str:
    owner = group.name.name
    binders = []
    if group.kind == "each":
        owner = group.member.name if group.member else "member"
        binders.append(f"{owner} in {group.name.name}")
    place = f"{owner}.{variable.name.name}"
    type_ = variable.type
    # One initial value stands for all entries of a map.
    while isinstance(type_, tree.MapType) and not isinstance(initial, tree.Each):
        key = f"key{len(binders) + 1}" if binders else "key"
        binders.append(f"{key} in {type_.key.span.text}")
        place = f"{place}[{key}]"
        type_ = type_.value
    match initial:
        case tree.BoolLiteral(value):
            return _exists(binders, f"not {place}" if value else place)
        case tree.Each() | tree.If() | tree.Compare():
            return _exists(binders, f"{place} != ({code_of(initial.span.text)})")
        case _:
            return _exists(binders, f"{place} != {code_of(initial.span.text)}")


def _exists(binders: Sequence[str], condition: str) -> str:
    return f"exists {', '.join(binders)}: {condition}" if binders else condition


# --- searching -------------------------------------------------------------------------


def _well_typed(searcher: MutantSearcher, conditions: Sequence[str]) -> dict[str, tree.Reachable]:
    """The conditions that the file accepts as `reachable` properties, with these declarations."""
    goals: dict[str, tree.Reachable] = {}
    for number, condition in enumerate(dict.fromkeys(conditions)):
        try:
            (goal,) = parse(Source("a goal", f"reachable Goal\n  {condition}\n")).declarations
            assert isinstance(goal, tree.Reachable)
            # No name in a file contains `$`.
            goal = evolve(goal, name=evolve(goal.name, name=f"Goal${number}"))
            loader.load_parsed(searcher.file.resolved.source, _with_goals(searcher, [goal]))
        except SpecError:  # such as a premise that reads a `let` of its property
            continue
        goals[condition] = goal
    return goals


def _lost_goals(
    searcher: MutantSearcher,
    targets: Sequence[MutationTarget],
    mutants: Sequence[int],
    goals: dict[str, tree.Reachable],
) -> tuple[list[str], dict[int, set[str]]]:
    """Search the protocol and the mutants with these goals, while a mutant may still lose one.

    Return the goals that the protocol reaches in every check and, for each mutant that passes every
    check, those of them that it reaches in none.
    """
    texts = {goal.name.name: text for text, goal in goals.items()}
    extended = searcher.of_tree(_with_goals(searcher, goals.values()))
    reached = list(texts)
    lost = {index: set(texts) for index in mutants if texts}
    for target in sorted(targets, key=lambda target: target.stored):
        if lost and target.claims:
            reached = _reached(extended, target, reached)
        with_goals = evolve(target, claims=target.claims.union(reached if target.claims else ()))
        group = tuple(lost)
        for index in group:
            trial = extended.trial(index, with_goals, group, MutantEffort.ALL)
            if target.claims:
                # A goal is a `reachable`, so it is violated if the mutant never reaches it.
                lost[index] &= {violation.name for violation in trial.violations}
            # Drop a mutant that the check notices or leaves undecided, or that loses no goal.
            if trial.errors or trial.open or not trial.violates_only(texts) or not lost[index]:
                del lost[index]
    return [texts[name] for name in reached], {i: {texts[name] for name in lost[i]} for i in lost}


def _reached(searcher: MutantSearcher, target: MutationTarget, goals: Sequence[str]) -> list[str]:
    """Those of the named goals that the protocol is seen to reach in a check."""
    try:
        outcome = decide(searcher.variants, searcher.check_of(None, target), goals)
    except SpecError, OutOfTime, MemoryError:
        return []
    return [name for name in goals if outcome[name].verdict is Verdict.HOLDS]


def _with_goals(searcher: MutantSearcher, goals: Collection[tree.Reachable]) -> tree.File:
    file = searcher.separated.file
    return evolve(file, declarations=(*file.declarations, *goals))
