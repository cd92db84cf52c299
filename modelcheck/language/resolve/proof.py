"""Entry points that build a file's proofs: the general proof, and finite instances of it."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from functools import cache
from typing import Any

from attrs import evolve

from modelcheck.core.analysis.rising import becomes_true
from modelcheck.core.model.model import ExpectProperty, Model
from modelcheck.core.model.open_model import LimitPart, limit_parts
from modelcheck.core.model.proof import CheckModels, CheckScope, Instances, Proof
from modelcheck.core.model.settings import LINES, WITH, Settings, value_text
from modelcheck.core.model.terms import Number, Parameter, Term
from modelcheck.core.model.types import INT, Option, Type, Union
from modelcheck.core.model.variables import Variable
from modelcheck.core.model.visit import rebuilt, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.file import CheckInfo, ResolvedFile
from modelcheck.language.resolve.instance import model_with, sizes_and_budgets
from modelcheck.language.resolve.proof_model import elaborate_proof
from modelcheck.language.resolve.symbols.names import ParameterEntity
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source, Span


def with_faults(file: ResolvedFile, budgets: tuple[tree.Budget, ...]) -> ResolvedFile:
    """Return the file with budgets that override those of its proofs; empty for `faults none`."""
    return evolve(file, proof_table=evolve(file.proof_table, given_faults=budgets))


def open_proof(file: ResolvedFile, name: str, others: Sequence[tree.Setting] = ()) -> Proof:
    """Build the proof `name` with its `for any` sorts and parameters left symbolic.

    Raises KeyError if the file has no such proof, and SpecError if the proof has errors.

    others  settings that override the proof's; the names that they set are no longer left open
    """
    proof = elaborate_proof(file.proof_table, name, None, others)
    checked = (tuple(check.settings.excluding_faults().numbers.items()) for check in file.checks)
    return evolve(
        proof,
        checked=tuple(dict.fromkeys(checked)),
        uncovered=file.proof_table.uncovered(),
        set_limits=frozenset(_set_limits(file, proof, others)),
    )


def _set_limits(
    file: ResolvedFile, proof: Proof, others: Sequence[tree.Setting]
) -> Iterator[LimitPart]:
    """Yield the parts of limits that raising a setting of the proof would remove.

    Names cannot decide this: a module may call a setting by another name, or have a parameter with
    the name of an unrelated one. So the proof is built again for each setting whose value occurs
    in a limit.
    """
    before = dict(limit_parts(proof.model.actions))
    in_limits = {number.value for number in _numbers(tuple(before.values()))}
    for name, value in proof.fixed_settings.excluding_faults().numbers.items():
        if value not in in_limits:
            continue
        rest = [setting for setting in others if setting.name.name != name]
        for change in 1, -1:  # the type of the parameter may reject the first
            with suppress(SpecError):
                changed = (*rest, _setting(name, value + change, is_boolean=False))
                varied = elaborate_proof(file.proof_table, proof.name, None, changed)
                for part, after in limit_parts(varied.model.actions):
                    if part in before and _is_lifted(before[part], after, change):
                        yield part
                break


def _is_lifted(limit: Term, varied: Term, change: int) -> bool:
    """Return true if a limit becomes true as the numbers rise that have followed a setting.

    varied  the limit after `change` has been added to the setting
    """
    pairs = zip(_numbers(limit), _numbers(varied), strict=False)
    moved = {id(old) for old, new in pairs if (new.value - old.value) * change > 0}
    setting = Parameter("<setting>", type=INT)
    done: dict[int, Any] = {}

    def opened(part: Any) -> Any:
        if isinstance(part, Variable | Type):
            return part
        if id(part) not in done:
            done[id(part)] = setting if id(part) in moved else rebuilt(part, opened)
        return done[id(part)]

    return bool(moved) and becomes_true(opened(limit), {setting.name})


def _numbers(part: object) -> list[Number]:
    return [node for node in walk(part) if isinstance(node, Number)]


def check_scopes(file: ResolvedFile, proof: Proof) -> list[CheckScope]:
    """Return the sizes and fault budgets of the file's checks, for a search of the proof's goals.

    The checks whose other settings differ least from the proof's come first. A check with invalid
    settings is left out.
    """
    # A size that the command line fixes does not make another variant of the protocol.
    open_names = {identifier.name for identifier in file.proof_table.proofs[proof.name].generalised}
    defaults = {
        name: entity.default.span.text
        for name, entity in file.module.upper.items()
        if isinstance(entity, ParameterEntity) and entity.default is not None
    }

    def variant(settings: Settings) -> set[tuple[str, str]]:
        """Return the settings, as (name, text), that distinguish variants of the protocol."""
        values = (defaults | settings.excluding_properties().written()).items()
        return {(n, text) for n, text in values if n not in (*open_names, *LINES) and text != WITH}

    def differences(check: CheckInfo) -> int:
        return len(variant(check.settings) ^ variant(proof.settings))

    removed = set(proof.settings.removed_rules)
    scopes = []
    for check in sorted(file.checks, key=differences):
        try:
            values, budgets = sizes_and_budgets(file, check.name)
        except SpecError:
            continue
        # A check's expected failures carry over if it has the proof's variant of the protocol, or
        # at least removes the same rules.
        is_alike = not differences(check) or (
            removed and removed == set(check.settings.removed_rules)
        )
        expected = (
            expectation
            for expectation in check.expectations
            if isinstance(expectation, ExpectProperty)
        )
        failures = frozenset(
            expectation.name
            for expectation in expected
            if is_alike and expectation.verdict == "fails"
        )
        sizes = {name: values[name] for name in proof.general if name in values}
        scopes.append(CheckScope(sizes, budgets, failures))
    return scopes


def check_models(
    file: ResolvedFile, proof: Proof, others: Sequence[tree.Setting] = ()
) -> CheckModels:
    """Return a function from sizes to the model that `check` builds for that instance of a proof.

    A check needs a value for each open set or map. They are taken from the first check of the file
    whose values the axioms allow, or else from the defaults.
    """
    declared = file.proof_table.proofs[proof.name]
    open_values = {proof.model.variables[position].name for position in proof.fixed}
    in_checks = (file.table.settings(check) for check in file.table.checks.values() if open_values)
    samples = [[settings[name] for name in open_values & settings.keys()] for settings in in_checks]

    def model(sizes: Mapping[str, int]) -> Model | None:
        sized = [_setting(name, size, name in proof.truths) for name, size in sizes.items()]
        for sample in (*samples, []):
            with suppress(SpecError):
                settings = (*declared.settings, *others, *sized, *sample)
                return model_with(file, declared, settings)
        return None

    return model


def _setting(name: str, size: int, is_boolean: bool) -> tree.Setting:
    text = value_text(bool(size) if is_boolean else size)
    span = Span(Source(name, text), 0, len(text))
    value = (
        tree.BoolLiteral(bool(size), span=span) if is_boolean else tree.IntLiteral(size, span=span)
    )
    return tree.Setting(tree.Identifier(name, span=span), value, span=span)


def instances(file: ResolvedFile, name: str, others: Sequence[tree.Setting] = ()) -> Instances:
    """Return a memoised function from sizes to the finite instance of the proof `name`.

    A Boolean is given as 0 or 1. Parameters that are sets or maps remain variables that no step
    writes. The function returns None for sizes that are rejected, or that the proof excludes.
    """

    @cache
    def general() -> Proof:
        return open_proof(file, name, others)

    @cache
    def instance(sizes: tuple[tuple[str, int], ...]) -> Proof | None:
        try:
            if not all(
                nonempty_range.is_met(dict(sizes)) for nonempty_range in general().nonempty_ranges
            ):
                return None
            unbounded = _unbounded_locals(general().model)
            return elaborate_proof(file.proof_table, name, dict(sizes), others, None, unbounded)
        except SpecError:
            return None

    return lambda sizes: instance(tuple(sizes.items()))


def _unbounded_locals(model: Model) -> frozenset[tuple[str, str]]:
    """Return the locals that are an `int` at every action of their process, with that process.

    After `let x = N`, an instance would give `x` the type `N..N`. It would then lack the
    counterexamples to induction that the proof for any `N` has.
    """
    is_int: dict[tuple[str, str], bool] = {}
    for variable in model.variables:
        if variable.is_process and isinstance(variable.type, Union):
            process = variable.owner.name if variable.owner.key is None else variable.name
            for local in (field for variant in variable.type.variants for field in variant.fields):
                key = process, local.name
                is_int[key] = is_int.get(key, True) and local.type in (INT, Option(INT))
    return frozenset(filter(is_int.__getitem__, is_int))
