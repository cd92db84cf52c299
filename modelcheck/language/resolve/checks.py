"""Validates the `check` blocks of a file, and reads their settings and expectations.

A check sets sorts and parameters (`Node = 2`), removes named rules or properties
(`without fenced`), and says how often each fault may happen (its *budget*). With `like other` it
inherits the settings of another check, but not its expectations.

If `a` has `Node = 2`, `MAX = 1` and `without fenced`, and `b` is `like a` with `Node = 3` and
`with fenced`, the `settings` of `b` are `Node = 3` and `MAX = 1`.
"""

from __future__ import annotations

from collections.abc import Container, Iterable
from functools import cached_property
from typing import assert_never

from attrs import field

from modelcheck.core.model import model as core
from modelcheck.core.model.scenario import scenario_name
from modelcheck.core.model.settings import LINES, WITH, Settings, is_rule
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.module_uses import Named, properties_of
from modelcheck.language.resolve.declarations.processes.step_names import reject_ambiguous_name
from modelcheck.language.resolve.declarations.rules import (
    rules_of,
    validate_rule_name,
    validate_rules,
)
from modelcheck.language.resolve.sampling import runs_of, validate_sampling
from modelcheck.language.resolve.settings import settings_of
from modelcheck.language.resolve.symbols.duplicates import is_new
from modelcheck.language.resolve.symbols.names import ParameterEntity, SortEntity, SymbolTable
from modelcheck.support.diagnostics import Collector, Label, hint
from modelcheck.support.lazy_attrs import define
from modelcheck.support.source import Span


@define(eq=False)
class CheckTable:
    """The `check` blocks of a file by name, and the properties that they may refer to.

    `validate` must have passed before `settings`, `faults` or `restrictions` follow a `like`. The
    methods that take a collector also serve later, when one check is built with its overrides.

    properties  by qualified name, with the position of the name or of the `use` that brings it.
                The lemmas of templates are left out
    """

    module: SymbolTable
    collector: Collector
    checks: dict[str, tree.Check] = field(factory=dict)
    properties: dict[str, tuple[Named, Span]] = field(factory=dict)

    def __attrs_post_init__(self) -> None:
        seen: dict[str, Span] = {}
        places: dict[str, Span] = {}
        for declaration in self.module.declarations:
            if isinstance(declaration, tree.Check):
                is_new("duplicate-check", declaration.name, seen, self.collector)
                self.checks.setdefault(declaration.name.name, declaration)
            for name, declared in properties_of(declaration, self.module):
                span = declared.name.span
                is_only_for_proofs = False
                if isinstance(declaration, tree.Use):
                    is_only_for_proofs = isinstance(declared, tree.Invariant) and declared.lemma
                    span = (declaration.alias or declaration.template).span
                written = tree.Identifier(name, span=span)
                is_first = is_new("duplicate-property", written, places, self.collector)
                if is_first and not is_only_for_proofs:
                    self.properties[name] = declared, span

    # --- validation -----------------------------------------------------------------

    def validate(self) -> None:
        """Report the errors in the `check` blocks that do not depend on the values they set."""
        circles: set[str] = set()
        validate_rules(self.module, self.rules, self.collector)
        for check in self.checks.values():
            self._validate_like(check, circles)
            self.validate_settings(check.settings)
            self.validate_budgets(check.faults or ())
            for expectation in check.expectations:
                if isinstance(expectation, tree.ExpectProperty):
                    self._validate_expected_property(expectation)
            validate_sampling(check, self.properties, self.collector)
        if not self.collector.errors:
            for check in self.checks.values():
                self.validate_left_out(check, self.settings(check), self.collector)

    def _validate_like(self, check: tree.Check, circles: set[str]) -> None:
        """Report an unknown check or a cycle after `like`; `circles` has the reported checks."""
        seen = [check.name.name]
        while check.like is not None:
            name = check.like.name
            if name not in self.checks:
                others = [name for name in self.checks if name != check.name.name]
                advice = "the file has no other check; remove `like` and set the values here"
                self.collector.error(
                    "unknown-like",
                    f"unknown check `{name}`",
                    check.like.span,
                    help=(hint(name, others, advice),),
                )
                return
            if name in circles:
                return
            if name in seen:
                circles.update(seen)
                self.collector.error(
                    "like-cycle",
                    f"the check `{name}` inherits from itself through `like`",
                    check.like.span,
                    notes=(f"the cycle is {' -> '.join([*seen[seen.index(name) :], name])}",),
                    help=("remove `like` from one of these checks",),
                )
                return
            seen.append(name)
            check = self.checks[name]

    @cached_property
    def rules(self) -> list[str]:
        """The names of the rules that a check can remove with `without`."""
        return rules_of(self.module)

    @cached_property
    def omittable(self) -> list[str]:
        """The properties that `without` can leave out: no rule or setting has their name."""
        others = {*self.rules, *self.settable()}
        return [name for name in self.properties if name not in others]

    def settable(self) -> list[str]:
        """Return the names of the parameters and sorts that a check can set."""
        return [
            name
            for name, entity in self.module.upper.items()
            if isinstance(entity, ParameterEntity | SortEntity)
        ]

    def validate_settings(self, settings: Iterable[tree.Setting]) -> None:
        """Report settings whose name cannot be set, or is set twice."""
        seen: dict[str, Span] = {}
        for setting in settings:
            is_new("set-twice", setting.name, seen, self.collector)
            self.validate_setting(setting, self.collector)

    def validate_budgets(self, budgets: Iterable[tree.Budget]) -> None:
        """Report budgets whose name is no fault, or is set twice."""
        seen: dict[str, Span] = {}
        for budget in budgets:
            is_new("set-twice", budget.fault, seen, self.collector)
            self.validate_fault_name(budget.fault, self.collector)

    def validate_setting(self, setting: tree.Setting, collector: Collector) -> bool:
        """Return true if a setting names something that it can set; otherwise report an error."""
        name = setting.name
        if setting.keyword is None:
            return self.validate_setting_name(name, collector)
        if name.name in self.omittable:
            return True
        if is_rule(name.name) or name.name in LINES:
            return validate_rule_name(name, self.rules, self.module, collector)
        if name.name in self.properties:
            reason = "a parameter or sort has the same name"
            _reject_left_out(name, reason, "rename the property", collector)
        else:
            self._reject_unknown_property(name.name, name.span, collector)
        return False

    def validate_proof_setting(self, setting: tree.Setting, collector: Collector) -> None:
        """Report a setting that cannot override those of a proof."""
        if self.validate_setting(setting, collector) and setting.name.name in self.omittable:
            advice = "name the goals in a `proof` block"
            _reject_left_out(setting.name, "only a check can do so", advice, collector)

    def validate_left_out(
        self, check: tree.Check, settings: dict[str, tree.Setting], collector: Collector
    ) -> None:
        """Report the properties that a check with these settings leaves out, but cannot."""
        left_out = {
            name: setting.name for name, setting in settings.items() if name in self.omittable
        }
        for expected in check.expectations:
            if isinstance(expected, tree.ExpectProperty) and expected.name in left_out:
                _reject_left_out(
                    left_out[expected.name],
                    f"the check `{check.name.name}` expects a verdict for it",
                    f"remove the expectation, or keep the property in this check: "
                    f"`with {expected.name}`",
                    collector,
                    Label(expected.span, "expected here"),
                )
        # `return` does not name its object, so the history has the calls of all objects or of none.
        claims = [
            declaration.name.name
            for declaration in self.module.declarations
            if isinstance(declaration, tree.Claim)
        ]
        kept = [name for name in claims if name not in left_out]
        if kept:
            for name in left_out.keys() & claims:
                reason = f"it shares its history of calls with `{kept[0]}`"
                _reject_left_out(left_out[name], reason, "leave out both, or neither", collector)

    def validate_conditions(
        self, check: tree.Check, present: Container[str], collector: Collector
    ) -> None:
        """Report an expectation about a `refines ... if` or `use ... if` that the check lacks."""
        expected = {e.name: e for e in check.expectations if isinstance(e, tree.ExpectProperty)}
        for declaration in self.module.declarations:
            if (
                not isinstance(declaration, tree.Refines | tree.Use)
                or declaration.condition is None
            ):
                continue
            for name, _ in properties_of(declaration, self.module):
                if name in expected and name not in present:
                    collector.error(
                        "cannot-leave-out",
                        f"this check lacks `{name}`, because its condition is false",
                        expected[name].span,
                        labels=(Label(declaration.condition.span, "the condition"),),
                        help=("choose settings that satisfy it, or remove the expectation",),
                    )

    def validate_setting_name(self, name: tree.Identifier, collector: Collector) -> bool:
        """Return true if a name is a parameter or sort; otherwise report an error."""
        entity = self.module.upper.get(name.name)
        if isinstance(entity, ParameterEntity | SortEntity):
            return True
        names = self.settable()
        collector.error(
            "unknown-setting",
            f"unknown parameter or sort `{name.name}`",
            name.span,
            help=(hint(name.name, names, "the file declares no parameters or sorts"),),
        )
        return False

    def validate_fault_name(self, name: tree.Identifier, collector: Collector) -> bool:
        """Return true if a name denotes a declared fault; otherwise report an error."""
        action = self.module.actions.get(name.name)
        if action is not None and action.fault:
            reject_ambiguous_name(name, self.module, collector)
            return True
        faults = [action_name for action_name, what in self.module.actions.items() if what.fault]
        if action is not None:
            collector.error(
                "budget-of-action",
                f"`{name.name}` is an action, not a fault",
                name.span,
                labels=(Label(action.name.span, "declared here"),),
                notes=("only faults have budgets",),
                help=("declare it as a `fault`, or limit it with a guard and a parameter",),
            )
            return False
        collector.error(
            "unknown-fault",
            f"unknown fault `{name.name}`",
            name.span,
            help=(hint(name.name, faults, "the file declares no faults"),),
        )
        return False

    def _reject_unknown_property(self, name: str, span: Span, collector: Collector) -> None:
        advice = hint(name, self.properties, "the file declares no properties")
        collector.error("unknown-property", f"unknown property `{name}`", span, help=(advice,))

    def _validate_expected_property(self, expected: tree.ExpectProperty) -> None:
        found = self.properties.get(expected.name)
        if found is None:
            written = expected.path[0].span.to(expected.path[-1].span)
            self._reject_unknown_property(expected.name, written, self.collector)
            return
        declared, span = found
        verdict = expected.verdict
        is_safety = not isinstance(declared, tree.Liveness | tree.Refines)
        if is_safety and verdict in ("blocks", "livelocks"):
            self.collector.error(
                "safety-blocks",
                f"`{expected.name}` is not a liveness property, so it cannot block or livelock",
                _verdict(expected),
                labels=(Label(span, "declared here"),),
                help=("write `fails` instead",),
            )
        if (
            isinstance(declared, tree.Reachable)
            and verdict == "fails"
            and expected.steps is not None
        ):
            self.collector.error(
                "unreachable-steps",
                f"a step count cannot be expected for `{expected.name}`",
                _verdict(expected),
                labels=(Label(span, "declared here"),),
                notes=(
                    "a `reachable` property fails if no state satisfies it, so the failure has "
                    "no trace",
                ),
                help=("write `fails` without a number of steps",),
            )

    # --- values ---------------------------------------------------------------------

    def settings(self, check: tree.Check) -> dict[str, tree.Setting]:
        """Return a check's settings by name; its own override those inherited through `like`."""
        inherited = {} if check.like is None else self.settings(self.checks[check.like.name])
        return changed(inherited, check.settings)

    def written_settings(self, check: tree.Check) -> Settings:
        """Return a check's own and inherited settings, fault budgets and restrictions."""
        settings = self.settings(check).values()
        return settings_of(settings, self.faults(check), self.restrictions(check), self.omittable)

    def restrictions(self, check: tree.Check) -> list[tree.Restriction]:
        """Return a check's `init` and `constraint` lines.

        If it has no line of one kind, it inherits the lines of that kind through `like`.
        """
        inherited = [] if check.like is None else self.restrictions(self.checks[check.like.name])
        own = {restriction.word for restriction in check.restrictions}
        return [
            *(restriction for restriction in inherited if restriction.word not in own),
            *check.restrictions,
        ]

    def faults(self, check: tree.Check) -> tuple[tree.Budget, ...] | None:
        """Return a check's own or inherited fault budgets: () for `faults none`, None if unset."""
        if check.faults is not None:
            return check.faults
        return None if check.like is None else self.faults(self.checks[check.like.name])

    def expectations(self, check: tree.Check) -> tuple[core.Expectation, ...]:
        """Return the expectations of a check's `expect` lines, then one for each scenario."""
        scenarios = (core.ExpectScenario(scenario_name(i)) for i in range(len(check.scenarios)))
        return (*map(_expectation, check.expectations), *scenarios)


def changed(old: dict[str, tree.Setting], new: Iterable[tree.Setting]) -> dict[str, tree.Setting]:
    """Return the settings `old` overridden by `new`, by name.

    Settings that keep a named rule or a property are dropped, because that is the default.
    """
    both = old | {setting.name.name: setting for setting in new}
    return {name: setting for name, setting in both.items() if setting.keyword != WITH}


def _reject_left_out(
    name: tree.Identifier, reason: str, advice: str, collector: Collector, *labels: Label
) -> None:
    headline = f"cannot leave out `{name.name}`: {reason}"
    collector.error("cannot-leave-out", headline, name.span, labels=labels, help=(advice,))


def _verdict(expected: tree.ExpectProperty) -> Span:
    """Return the span of the expected verdict after the property's name: `fails in 3 steps`."""
    after = Span(expected.span.source, expected.path[-1].span.end, expected.span.end)
    return Span(after.source, after.end - len(after.text.lstrip()), after.end)


def _expectation(expectation: tree.Expectation) -> core.Expectation:
    match expectation:
        case tree.ExpectHolds():
            return core.ExpectHolds(runs_of(expectation))
        case tree.ExpectProperty(verdict=verdict, steps=steps):
            return core.ExpectProperty(expectation.name, verdict, steps, runs_of(expectation))
        case tree.ExpectError(kind):
            return core.ExpectError(kind, runs_of(expectation))
        case tree.ExpectCount(kind, count):
            return core.ExpectCount(kind, count)
        case _:
            assert_never(expectation)
