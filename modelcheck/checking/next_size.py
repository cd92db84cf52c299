"""Tries the next larger sizes of a first draft, since a size that is one too small hides a bug."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.variants.variants import Variants, narrowed_to
from modelcheck.core.model.model import (
    Claim,
    ExpectError,
    ExpectProperty,
    Invariant,
    StepProperty,
    is_lemma,
)
from modelcheck.core.results.outcome import VIOLATED, Outcome
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.language.parse import tree
from modelcheck.language.resolve.sizes import names_in
from modelcheck.report.lint.places import warning_at
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, SpecError, listing
from modelcheck.support.text import plural

MOST_STATES = 50_000
"""For each larger instance. It counts states, so the warning does not depend on the machine."""

_MOST_SECONDS = 10.0
"""Processor time. It only ends the search of a model in which one state is very expensive."""


def too_small(
    file: File, outcomes: Sequence[Outcome], options: CheckOptions, deadline: Deadline
) -> list[Diagnostic]:
    """Return a warning if the largest check violates a safety property with one size raised by 1.

    No fault budget is raised: how many faults a design tolerates is a part of the design.
    Cost: one search of at most `MOST_STATES` states for each size. Can raise OutOfTime.
    """
    holding = [outcome for outcome in outcomes if outcome.verdict == "holds"]
    if not (holding and all(outcome.as_expected for outcome in outcomes) and _is_first_draft(file)):
        return []
    largest = max(holding, key=lambda outcome: outcome.stats.distinct)
    check = largest.check
    assert isinstance(check, LoadedCheck)
    safety = (p for p in check.model.properties if isinstance(p, Invariant | StepProperty | Claim))
    names = [prop.name for prop in safety if not is_lemma(prop)]
    if not names or check.model.pipeline.audited_sinks or largest.stats.distinct > MOST_STATES:
        return []
    variants = Variants(options.search, deadline)
    variants = variants.within(MOST_STATES, _MOST_SECONDS).with_options(until=names)
    growth = check.growth()
    sizes = growth.sizes.excluding_faults().excluding(_bounds_of_faults(file))
    # A quorum that is a plain number may be right only for the sizes of the check.
    unchanged = [f"{listing(growth.left_alone)} did not change"] if growth.left_alone else []
    for name, size in sizes.numbers.items():
        larger = options.with_settings(sizes.changes_to(sizes.numbers | {name: size + 1}))
        try:
            instance = narrowed_to(file.instance(check.name, larger.settings), names)
            outcome = variants.find_violation(instance)
        except SpecError:
            continue  # an axiom or a type excludes this size
        for result in outcome.results:
            if result.name in names and result.verdict in VIOLATED:
                command = larger.command(shipped.called(file.path), check.name, result.name)
                steps = plural(result.steps or 0, "step")
                warning = warning_at(
                    "check-too-small",
                    f"`{check.name}` holds, but fails with {name} = {size + 1}",
                    [check.span],
                    notes=(
                        f"with {name} = {size + 1}, {result.name} fails after {steps}",
                        *unchanged,
                    ),
                    # A parameter may be a setting, such as a timeout that must stay below a lease.
                    help=(f"run `{command}`", "if that setting is not allowed, add an `axiom`"),
                )
                return [warning]
    return []


def _bounds_of_faults(file: File) -> set[str]:
    """Return the names that only faults read: a guard with such a parameter is a fault budget."""
    declared = file.syntax.declarations
    faults = [
        declaration
        for declaration in declared
        if isinstance(declaration, tree.Action) and declaration.fault
    ]
    settings = tree.Parameter | tree.Check | tree.Axiom
    others = [
        declaration
        for declaration in declared
        if not isinstance(declaration, settings) and declaration not in faults
    ]
    return names_in(faults) - names_in(others)


def _is_first_draft(file: File) -> bool:
    """Return false if the author has written a proof, or has seen a check find a bug."""
    expects_failure = any(
        isinstance(expectation, ExpectError)
        or (isinstance(expectation, ExpectProperty) and expectation.verdict != "holds")
        for check in file.checks
        for expectation in check.expectations
    )
    return not (file.proofs or expects_failure)
