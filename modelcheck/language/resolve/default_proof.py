"""Writes the proof that `prove` attempts for a file without a `proof` block.

The settings come from one check that is expected to hold, the *basis*. Its *sizes* are left open.
Sizes are the sorts, and the numbers that bound a type, a `limit` or a quantifier of a goal. Any
other parameter, such as a quorum or a switch, selects a *design* and not an instance, so it keeps
its value unless an axiom mentions it. The result is an ordinary proof:

    proof AnySize
      for any Node, MAX_TERM
      with QUORUM = 2
      OneLeader by inference

The goals are what the checks of that design expect to hold. A *gap* is something that a check
claims but this proof does not cover: another safety property, or a fault that the proof
disables. The gaps are returned in `ChosenScope`, so that the result can state them.
"""

from __future__ import annotations

from collections.abc import Callable, Collection, Iterator, Sequence
from contextlib import suppress
from itertools import count
from math import inf
from typing import TypeAlias

from attrs import evolve

from modelcheck.core.model.model import ExpectHolds, ExpectProperty
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.proof_scope import ChosenScope, ExcessBudget
from modelcheck.core.model.settings import LINES, Settings, is_rule
from modelcheck.core.model.types import Int
from modelcheck.core.results import expectations
from modelcheck.language.parse import tree
from modelcheck.language.resolve.absent_modules import (
    Absent,
    absent_modules,
    applied_settings,
    is_absent,
)
from modelcheck.language.resolve.axes import set_apart
from modelcheck.language.resolve.declarations.module_uses import module_uses
from modelcheck.language.resolve.declarations.passes import REFINES_IF
from modelcheck.language.resolve.expressions.purpose import Purpose
from modelcheck.language.resolve.file import CheckInfo, ResolvedFile, proof_info
from modelcheck.language.resolve.instance import sizes_and_budgets
from modelcheck.language.resolve.instantiate import Instantiation
from modelcheck.language.resolve.proof_model import elaborate_proof
from modelcheck.language.resolve.proof_table import ProofTable
from modelcheck.language.resolve.settings import settings_of
from modelcheck.language.resolve.sizes import names_in, quantifier_bounds, size_names
from modelcheck.language.resolve.symbols.names import ParameterEntity, SortEntity
from modelcheck.language.resolve.symbols.scope import Scope
from modelcheck.support.diagnostics import Collector, SpecError

Parse: TypeAlias = Callable[[str], Sequence[tree.AnyDeclaration]]
"""A callback that parses declarations."""


def with_default_proof(
    file: ResolvedFile, given: Sequence[tree.Setting], parse: Parse
) -> tuple[ResolvedFile, ChosenScope] | None:
    """Add a proof to a file without one; None if it has no invariant or `step` property to prove.

    given  settings that will override the proof's. The names that they set are not left open

    Raises SpecError if the file cannot be proved even with every size fixed.
    Cost: the model is built once, and once more for each size if one of them cannot be open.
    """
    declared_checks = file.checks
    file = evolve(file, checks=tuple(_as_applied(file, check) for check in declared_checks))
    check = _basis(file)
    attempted, unattempted = _goals(file, check, given)
    draft = _Draft(file, check, attempted, given, parse)
    if not draft.goals:
        return None
    wanted, kept = _sizes(file, check, {setting.name.name for setting in given})
    sizes = [name for name in wanted if draft.has_value(name)]
    for name, reason in _sizes_that_break_goals(file, check, sizes, attempted):
        wanted.remove(name)
        kept[name] = reason
    proof = _most_general(draft, wanted, kept)
    numbers = [n.name for n in proof.numbers if isinstance(n.type, Int) and n.type.low is None]
    bounds = tuple(_lower_bounds(file, numbers))
    axiom = _unused_name("Sizes", file)
    lines = "".join(f"  {bound}\n" for bound in bounds)
    axioms = parse(f"axiom {axiom}\n{lines}") if bounds else ()
    added = tuple(declaration for declaration in axioms if isinstance(declaration, tree.Axiom))
    table = evolve(draft.table(proof.general), added_axioms=added)
    gaps = (gap for gap in unattempted.items() if not draft.lacks(gap[0], proof.general))
    alike = [] if check is None else _same_design(file, check, settings_of(given))
    removed = () if check is None else check.settings.removed_rules
    scope = ChosenScope(
        check=None if check is None else check.name,
        axiom=axiom,
        lower_bounds=bounds,
        kept=tuple(kept.items()),
        constants=tuple(_constants(file)),
        unattempted=tuple(gaps),
        other_checks=tuple(_other_checks(file, proof)),
        excess_budgets=_largest_excess_budgets(file, alike, proof),
        restored_rules=tuple(rule for rule in removed if rule not in proof.settings.rules),
    )
    proofs = (proof_info(table.proofs[draft.name]),)
    return evolve(file, checks=declared_checks, proof_table=table, proofs=proofs), scope


class _Draft:
    """A proof whose goals are chosen, for which several sets of open names can be tried.

    values  the text of what the check sets, without its rules, faults and restrictions
    """

    def __init__(
        self,
        file: ResolvedFile,
        check: CheckInfo | None,
        attempted: Sequence[str],
        given: Sequence[tree.Setting],
        parse: Parse,
    ) -> None:
        self._file = file
        self._given = given
        self._parse = parse
        self.name = _unused_name("AnySize", file)
        self.values = {} if check is None else _values(check)
        self._lemmas = [name for name in attempted if file.proof_table.is_lemma(name)]
        self.goals = [name for name in attempted if name not in self._lemmas]

    def _declaration(self, opened: Sequence[str]) -> tree.Proof:
        """Return the `proof` block that leaves these names open."""
        settings = [f"{name} = {text}" for name, text in self.values.items() if name not in opened]
        using = f" using {', '.join(self._lemmas)}" if self._lemmas else ""
        lines = [f"proof {self.name}"]
        lines += [f"  for any {', '.join(opened)}"] if opened else []
        lines += [f"  with {', '.join(settings)}"] if settings else []
        lines += [f"  {', '.join(self.goals)} by inference{using}", ""]
        (declared,) = self._parse("\n".join(lines))
        assert isinstance(declared, tree.Proof)
        # Errors about the proof as a whole point into the file, since the user never saw this text.
        protocol = self._file.module.file and self._file.module.file.protocol
        assert protocol is not None, "a library has no properties"
        return evolve(declared, name=evolve(declared.name, span=protocol.span))

    def has_value(self, name: str) -> bool:
        """Return true if the check or a default gives the sort or parameter a value."""
        return name in self.values or name not in self._file.unset

    def lacks(self, name: str, opened: Sequence[str]) -> bool:
        """Return true for a `refines ... if` whose condition the fixed settings make false."""
        declared = self._file.proof_table.named[name]
        module = self._file.module
        if not isinstance(declared, tree.Refines) or declared.condition is None:
            return False
        proof = self._declaration(opened)
        settings = {setting.name.name: setting for setting in (*proof.settings, *self._given)}
        instantiation = Instantiation(
            module, proof, settings, Collector(), Purpose.PROOF, frozenset(opened)
        )
        condition = instantiation.terms.constant_condition(
            declared.condition, Scope(instantiation.module, REFINES_IF)
        )
        return not instantiation.collector.errors and instantiation.constant_value(condition) == 0

    def table(self, opened: Sequence[str]) -> ProofTable:
        """Return a table of proofs that has only this one."""
        proofs = {self.name: self._declaration(opened)}
        return evolve(self._file.proof_table, proofs=proofs, is_default=True)

    def proof(self, opened: Sequence[str]) -> Proof:
        """Build the proof that leaves these names open. Raises SpecError."""
        return elaborate_proof(self.table(opened), self.name, None, self._given)


# --- goals ---------------------------------------------------------------------------


def _absent(
    file: ResolvedFile, check: CheckInfo | None, given: Sequence[tree.Setting] = ()
) -> Absent:
    """Return the modules that a check lacks, if the caller's settings override its own."""
    own = {} if check is None else file.table.settings(file.table.checks[check.name])
    return absent_modules(file.module, own | {setting.name.name: setting for setting in given})


def _as_applied(file: ResolvedFile, check: CheckInfo) -> CheckInfo:
    """Return a check that sets nothing in its absent modules, and leaves out their properties."""
    absent = _absent(file, check)
    lacking = {name: False for name in file.proof_table.named if is_absent(name, absent)}
    settings = applied_settings(check.settings, absent) | Settings(properties=lacking)
    return evolve(check, settings=settings)


def _provable(file: ResolvedFile) -> list[str]:
    """The names of the invariants, `step` properties and the file's own lemmas."""
    table = file.proof_table
    named = table.named.items()
    safety = (name for name, prop in named if isinstance(prop, tree.Invariant | tree.Step))
    return [name for name in safety if name not in table.template_lemmas]


def expected_verdict(check: CheckInfo, name: str) -> str | None:
    """Return the verdict that the check expects of a property; None if it expects none."""
    if name in check.settings.left_out:
        return None
    wanted = expectations.wanted(check.expectations)
    listed = {
        expectation.name: expectation.verdict
        for expectation in wanted
        if isinstance(expectation, ExpectProperty)
    }
    return listed.get(name, "holds" if ExpectHolds() in wanted else None)


def _count_expected_to_hold(file: ResolvedFile, check: CheckInfo) -> int:
    """Count the invariants and `step` properties that the check expects to hold."""
    goals = (name for name in _provable(file) if not file.proof_table.is_lemma(name))
    return sum(expected_verdict(check, name) == "holds" for name in goals)


def _basis(file: ResolvedFile) -> CheckInfo | None:
    """Return the check to generalise; None if the file has no checks.

    It is the first of those in which most properties hold. One that removes a rule comes last,
    because a proof is about the protocol with all its rules.
    """

    def suitability(check: CheckInfo) -> tuple[bool, bool, int]:
        held = _count_expected_to_hold(file, check)
        return held > 0, not check.settings.removed_rules, held

    return max(file.checks, key=suitability, default=None)


def _goals(
    file: ResolvedFile, basis: CheckInfo | None, given: Sequence[tree.Setting]
) -> tuple[list[str], dict[str, str]]:
    """Return the goals and lemmas to attempt, and the reason for each gap by its name.

    Every safety property that a check expects to hold is one or the other. In a file without
    checks, all are expected to hold.
    """
    table = file.proof_table
    provable = _provable(file)
    alike = [] if basis is None else _same_design(file, basis, settings_of(given))
    absent = _absent(file, basis, given)
    attempted: list[str] = []
    reasons: dict[str, str] = {}
    for name, declared in table.named.items():
        holding = [check for check in file.checks if expected_verdict(check, name) == "holds"]
        if file.checks and not holding:
            continue
        if is_absent(name, absent) and (basis is None or basis in holding):
            continue  # the defaults or the caller have selected a design without it
        is_expected = basis is None or any(check in alike for check in holding)
        if isinstance(declared, tree.Refines | tree.Claim):
            reasons[name] = f"it is {table.kind(name)}, which `prove` does not support"
        elif name in provable and is_expected and not is_absent(name, absent):
            attempted.append(name)
        elif name in provable:
            others = f"checks with other settings, such as `{holding[0].name}`"
            reasons[name] = f"only {others}, expect it to hold"
    # A goal that is known to be false would end the proof of the others. Without others, or with
    # the caller's settings, its violation is the answer.
    is_overridden = bool(given) or table.given_faults is not None
    refuted = {} if basis is None or is_overridden else _refuted(file, basis, attempted)
    if any(name not in refuted and not table.is_lemma(name) for name in attempted):
        attempted = [name for name in attempted if name not in refuted]
        reasons |= refuted
    return attempted, {name: why for name, why in reasons.items() if not table.is_lemma(name)}


def _same_design(file: ResolvedFile, basis: CheckInfo, given: Settings) -> list[CheckInfo]:
    """Return the checks that differ from `basis` only in sizes, faults and restrictions.

    given  the caller's settings. The checks of the design that they select are returned too
    """
    sizes, _ = _sizes(file, basis, ())
    designs = (basis.settings, basis.settings | given)
    return [
        check
        for check in file.checks
        if any(differences(file, design, check.settings) <= {*sizes, *LINES} for design in designs)
    ]


def _refuted(file: ResolvedFile, basis: CheckInfo, names: Sequence[str]) -> dict[str, str]:
    """Return, with a reason, the properties expected to fail in runs that the proof must cover."""
    return {
        name: f"the check `{check.name}` expects it to fail, and the proof includes its runs"
        for check in file.checks
        if differences(file, basis.settings, check.settings) <= {*LINES}
        and not (check.settings.removed_rules or _has_more_faults(file, check))
        for name in names
        if expected_verdict(check, name) == "fails"
    }


# --- sizes ---------------------------------------------------------------------------


def _values(check: CheckInfo) -> dict[str, str]:
    written = check.settings.excluding_properties().written().items()
    return {name: text for name, text in written if name not in LINES and not is_rule(name)}


def _sizes(
    file: ResolvedFile, check: CheckInfo | None, given: Collection[str]
) -> tuple[list[str], dict[str, str]]:
    """Return the names to leave open, and for each of the others the reason to keep its value.

    The names in `given` are in neither result. Nor is a parameter that is computed from others,
    unless an axiom mentions it.
    """
    settings = {} if check is None else file.table.settings(file.table.checks[check.name])
    upper = file.module.upper
    settable = [name for name in file.table.settable() if name not in given]
    written: dict[str, tree.Term] = {}
    for name in settable:
        if name in settings:
            written[name] = settings[name].value
        elif isinstance(entity := upper[name], ParameterEntity) and entity.default is not None:
            written[name] = entity.default
    # A parameter such as `TOP = MAX + 1` follows `MAX`. Leaving it open would break that relation.
    sources = {name: names_in([term]) & {*settable, *given} for name, term in written.items()}
    bounds = size_names(file.module, ranges=True, all_types=True) | quantifier_bounds(file.module)
    while more := {source for name in bounds for source in sources.get(name, ())} - bounds:
        bounds |= more
    described = names_in(list(file.proof_table.axioms.values()))
    wanted: list[str] = []
    kept: dict[str, str] = {}
    for name in settable:
        if isinstance(upper[name], SortEntity) or name not in written or name in described:
            wanted.append(name)
        elif sources[name]:
            continue
        elif name in bounds and isinstance(written[name], tree.IntLiteral):
            wanted.append(name)
        else:
            kept[name] = "it is not a number that bounds a type, a `limit` or a goal's quantifier"
    return wanted, kept


def _sizes_that_break_goals(
    file: ResolvedFile, check: CheckInfo | None, sizes: Collection[str], goals: Sequence[str]
) -> Iterator[tuple[str, str]]:
    """Yield the sizes whose change alone makes a check expect a goal to fail, with that reason.

    A size that an axiom describes is not among them, because the axiom says what is claimed.
    """
    if check is None:
        return
    seen = set(names_in(list(file.proof_table.axioms.values())))
    for other in file.checks:
        failing = [name for name in goals if expected_verdict(other, name) == "fails"]
        changed = differences(file, check.settings, other.settings)
        if failing and changed.issubset(sizes):
            for name in sorted(changed - seen):
                yield (
                    name,
                    f"the check `{other.name}` changes it and expects `{failing[0]}` to fail",
                )
            seen |= changed


def differences(file: ResolvedFile, one: Settings, other: Settings) -> set[str]:
    """Return the names whose settings differ as text. To set a default is no difference.

    Besides sorts, parameters and rules, they can be the `LINES`: "faults", "init", "constraint".
    """
    return {name for name, _ in set_apart(file, one) ^ set_apart(file, other)}


def _most_general(draft: _Draft, wanted: Sequence[str], kept: dict[str, str]) -> Proof:
    """Build the proof with the wanted names that can be open. The others are added to `kept`."""
    with suppress(SpecError):
        return draft.proof(wanted)
    # A name without a value has to be open, whatever error that causes.
    opened = [name for name in wanted if not draft.has_value(name)]
    proof = draft.proof(opened)
    for name in filter(draft.has_value, wanted):
        try:
            proof = draft.proof(
                [wanted_name for wanted_name in wanted if wanted_name in (*proof.general, name)]
            )
        except SpecError as error:
            kept[name] = f"a proof cannot leave it open: {error.diagnostics[0].headline}"
    return proof


def _lower_bounds(file: ResolvedFile, numbers: Sequence[str]) -> Iterator[str]:
    """Yield `N >= 1` for each open number of which no axiom speaks: nobody means a negative size.

    An axiom applies to the checks too, so the bound is lower if one of them needs that. Without
    checks, the default is the only value that the file names, and the proof must cover it.
    """
    described = names_in(list(file.proof_table.axioms.values()))
    least = {name: 1 for name in numbers if name not in described}
    if not file.checks:
        for name in least:
            match file.module.upper.get(name):
                case ParameterEntity(default=tree.IntLiteral(value)):
                    least[name] = min(1, value)
    if least:
        for check in file.checks:
            with suppress(SpecError):
                values, _ = sizes_and_budgets(file, check.name)
                least = {name: min(bound, values[name]) for name, bound in least.items()}
    return (f"{name} >= {bound}" for name, bound in least.items())


def _constants(file: ResolvedFile) -> Iterator[str]:
    """Yield the range types and the numeric arguments of modules that are literals."""
    for declaration in file.module.declarations:
        match declaration:
            case tree.Alias(type=tree.RangeType(tree.IntLiteral(low), tree.IntLiteral(high))):
                yield f"{declaration.name.name} = {low}..{high}"
    for module_use in module_uses(file.module):
        for binding in (*module_use.use.bindings, *module_use.defaults):
            if isinstance(binding.value, tree.IntLiteral) and binding.name.name.isupper():
                yield f"{module_use.name.name}.{binding.name.name} = {binding.value.value}"


def _other_checks(file: ResolvedFile, proof: Proof) -> Iterator[str]:
    """Yield the checks that hold with other values of what the proof fixes, or with more faults.

    The check that was generalised is one of them if it removes a rule, or the caller overrides it.
    """
    for check in file.checks:
        changed = differences(file, proof.settings, check.settings) - {*proof.general, *LINES}
        if _count_expected_to_hold(file, check) and (
            changed or any(_excess_budgets(file, check, proof))
        ):
            yield check.name


def _largest_excess_budgets(
    file: ResolvedFile, checks: Sequence[CheckInfo], proof: Proof
) -> tuple[ExcessBudget, ...]:
    """Return for each fault the largest uncovered budget under which a goal is expected to hold."""
    found: list[ExcessBudget] = []
    for check in checks:
        if any(expected_verdict(check, name) == "holds" for name in proof.goal_names):
            found += _excess_budgets(file, check, proof)
    found.sort(key=lambda budget: inf if budget.wanted is None else budget.wanted)
    largest = {budget.fault: budget for budget in found}
    return tuple(largest[fault] for fault in sorted(largest))


def _excess_budgets(file: ResolvedFile, check: CheckInfo, proof: Proof) -> Iterator[ExcessBudget]:
    """Yield a check's budgets for the faults that the proof disables. Raises SpecError."""
    for fault in proof.assumed_budgets:  # all are 0, because a default proof is a plain induction
        # A number, the text of an expression, or None for unlimited. If the check does not set the
        # budget, 0 stands for "no excess".
        wanted = check.settings.budgets.get(fault.name, 0)
        if isinstance(wanted, str):
            _, evaluated = sizes_and_budgets(file, check.name)
            wanted = evaluated[fault.name]
        if wanted != 0:
            yield ExcessBudget(check.name, fault.name, wanted)


def _has_more_faults(file: ResolvedFile, check: CheckInfo) -> bool:
    """Return true if the check may allow a fault more often than its declaration does."""
    for name, budget in check.settings.budgets.items():
        match file.module.actions[name].at_most:
            case None | tree.Finite():
                pass
            case tree.IntLiteral(most) if isinstance(budget, int) and budget <= most:
                pass
            case _ if budget != 0:
                return True
    return False


def _unused_name(stem: str, file: ResolvedFile) -> str:
    table = file.proof_table
    taken = {*file.module.upper_names(), *table.named, *table.axioms, *table.proofs}
    names = (f"{stem}{number if number > 1 else ''}" for number in count(1))
    return next(name for name in names if name not in taken)
