"""Warns of properties, named rules and negative checks that cannot show anything.

None of these warnings needs a search of its own, so both `check` and `audit` report them.

- A *tautology* is a property that is true for all values of its variables, reachable or not.
- A named rule is *idle* if it is a guard that is never false.
- A *control* is a check that removes rules and expects a failure, to show that they are needed. It
  is *redundant* if the same failure occurs in a check that keeps them.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence

from modelcheck.core.model.model import (
    AlwaysPossible,
    ExpectCount,
    Invariant,
    Model,
    Reachable,
    StepProperty,
    has_only_scenarios,
)
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.statements import Guard
from modelcheck.core.model.terms import Term
from modelcheck.core.results.expectations import matters
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict, declared
from modelcheck.explaining.lint.places import warning_at
from modelcheck.explaining.lint.tautology import is_tautology
from modelcheck.support.diagnostics import Diagnostic, Label, Severity, listing
from modelcheck.support.source import Span


def triviality_warnings(
    outcomes: Sequence[Outcome], guards: Mapping[str, Sequence[Span]], known: Sequence[Diagnostic]
) -> list[Diagnostic]:
    """Return the tautologies, idle rules and redundant controls of a file, accepted or not.

    outcomes  those of the file's checks; nothing is reported if a limit stopped one of them
    guards    for each named rule that consists only of `when` lines, these lines
    known     the other warnings about the file; a vacuous property is not named again
    """
    searched = [
        outcome for outcome in outcomes if not has_only_scenarios(outcome.check.expectations)
    ]
    if not searched or any(outcome.limits for outcome in searched):
        return []
    named = {
        warning.subject for warning in known if warning.id in ("vacuous", "condition-not-needed")
    }
    return [
        *(warning for warning in _tautologies(searched) if warning.subject not in named),
        *_idle_rules(searched, guards),
        *_redundant_controls(searched),
    ]


def _tautologies(outcomes: Sequence[Outcome]) -> Iterator[Diagnostic]:
    """Yield a warning for each property that no state could violate, at the sizes of any check.

    Lemmas and the properties of templates are skipped: they are often trivial on purpose.
    """
    for prop in declared(outcomes).values():
        if not isinstance(prop, Invariant | StepProperty | Reachable | AlwaysPossible):
            continue
        if prop.span is None or "." in prop.name or (isinstance(prop, Invariant) and prop.lemma):
            continue
        if any(r.verdict in VIOLATED for o in outcomes for r in o.results if r.name == prop.name):
            continue
        keeping = [o for o in outcomes if prop.name not in o.check.model.settings.left_out]
        if all(_cannot_fail(prop.name, outcome.check.model) for outcome in keeping):
            what = "step" if isinstance(prop, StepProperty) else "state"
            yield warning_at(
                "tautology",
                f"`{prop.name}` is true for every {what} that the types allow",
                [prop.span],
                notes=(_why_it_cannot_fail(keeping),),
                help=("state what the protocol must prevent, or add a larger check",),
                subject=prop.name,
            )


def _cannot_fail(name: str, model: Model) -> bool:
    prop = next((prop for prop in model.properties if prop.name == name), None)
    if not isinstance(prop, Invariant | StepProperty | Reachable | AlwaysPossible):
        return False
    return all(is_tautology([line], model) for line in prop.parts)


def _why_it_cannot_fail(outcomes: Sequence[Outcome]) -> str:
    models = (outcome.check.model for outcome in outcomes)
    sizes = dict.fromkeys(str(Settings(model.settings.values)) for model in models)
    if not any(sizes):
        return "no protocol could violate it"
    shown = "; ".join(list(sizes)[:3]) + ("; ..." if len(sizes) > 3 else "")
    return f"no check is large enough for it to fail ({shown}), or it cannot fail at any size"


def _idle_rules(
    outcomes: Sequence[Outcome], guards: Mapping[str, Sequence[Span]]
) -> Iterator[Diagnostic]:
    """Yield a warning for each named rule whose guards are true in every state of their types."""
    for name, lines in guards.items():
        models = [
            outcome.check.model
            for outcome in outcomes
            if name not in outcome.check.model.settings.removed_rules
        ]
        if models and all(_is_never_false(line, model) for model in models for line in lines):
            yield idle_rule(
                name, lines[0], "its condition is true in every state that the types allow"
            )


def idle_rule(name: str, at: Span, why: str) -> Diagnostic:
    """Build the warning that removing a named rule changes nothing, with `why` as its note."""
    return warning_at(
        "idle-rule",
        f"the named rule `{name}` has no effect in any check",
        [at],
        notes=(why,),
        help=("correct or remove the rule, or add a check in which it matters",),
        subject=name,
    )


def _is_never_false(line: Span, model: Model) -> bool:
    # A `when` line with patterns becomes several guards, and one of a process becomes one per step.
    conditions: list[Term] = [
        statement.condition
        for action in model.actions
        for statement in action.body
        if isinstance(statement, Guard)
        and statement.span is not None
        and _is_inside(statement.span, line)
    ]
    return bool(conditions) and all(is_tautology([condition], model) for condition in conditions)


def _is_inside(span: Span, outer: Span) -> bool:
    return span.source is outer.source and outer.start <= span.start < outer.end


def _redundant_controls(outcomes: Sequence[Outcome]) -> Iterator[Diagnostic]:
    """Yield a warning for each check with `without` whose results occur with the rules too."""
    for control in outcomes:
        removed = set(control.check.model.settings.removed_rules)
        # If `base` has failed, that is the problem to report, and the control is not to blame.
        for base in (outcome for outcome in outcomes if outcome.as_expected is not False):
            # The rules that `base` removes too. It keeps those in `removed - kept`.
            kept = set(base.check.model.settings.removed_rules)
            is_base = kept < removed and _other_settings(base) == _other_settings(control)
            if is_base and (failures := _shared_failures(control, base)):
                rules = listing(sorted(removed - kept))
                yield Diagnostic(
                    "redundant-control",
                    f"the check `{control.check.name}` does not show the need for {rules}",
                    Label(control.check.span) if control.check.span else None,
                    notes=(
                        f"the same failure of {listing(failures)} occurs in "
                        f"`{base.check.name}`, which keeps {rules}",
                    ),
                    help=("expect a failure that occurs only without the rule",),
                    severity=Severity.WARNING,
                )
                break


def _other_settings(outcome: Outcome) -> Settings:
    """The settings of a check apart from its named rules and properties."""
    settings = outcome.check.model.settings
    return settings.excluding(settings.rules).excluding_properties()


def _shared_failures(control: Outcome, base: Outcome) -> list[str]:
    """The failures that a check expects, if all that it expects is also so in `base`; else []."""
    if not control.as_expected or any(
        isinstance(expectation, ExpectCount) for expectation in control.check.expectations
    ):
        return []
    in_base = {_as_reported(result) for result in base.results if result.kind != "scenario"}
    expected = [result for result in control.results if matters(control.check, result.name)]
    if any(r.verdict is Verdict.UNDECIDED or _as_reported(r) not in in_base for r in expected):
        return []
    return [result.name for result in expected if result.verdict in VIOLATED]


def _as_reported(result: PropertyResult) -> tuple[str, Verdict, int | None]:
    """What a result line says. A livelock has no length there, and may lack its shortest loop."""
    steps = None if result.verdict is Verdict.LIVELOCKS else result.steps
    return result.name, result.verdict, steps
