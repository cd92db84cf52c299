"""Keeps a check from passing with a property that no check of its file ever triggers.

A check need not trigger every property: one without faults never meets those about recovery. So
if it leaves one untriggered, the checks of its file are searched, as they are written, until one
triggers it. In the last resort each is searched to its end, so the answer does not depend on which
checks were selected, or on their order.
"""

from __future__ import annotations

from collections.abc import Callable, Container, Iterator, Sequence
from math import inf

from attrs import evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.trigger_order import likeliest_first, remember_trigger
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.analysis.antecedent import lines_of
from modelcheck.core.model.model import (
    Check,
    Model,
    Property,
    StepProperty,
    has_only_scenarios,
    is_lemma,
)
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.expectations import should_hold
from modelcheck.core.results.outcome import PASSING, VIOLATED, Coverage, Outcome, Verdict
from modelcheck.core.results.reasons import NotInRuns, UndecidedReason
from modelcheck.core.results.vacuous_lines import places_of, vacuous_lines
from modelcheck.language.loading.file import File, LoadedCheck, check_info
from modelcheck.support.acceptances import acceptance_of
from modelcheck.support.diagnostics import Diagnostic, Severity, listing
from modelcheck.support.identity_cache import cached_by_identity
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.limits import StopReason
from modelcheck.support.source import Span

ROUNDS = (50_000, 1_000_000)
"""The limits on states with which all checks are searched in turn. Most triggers come early."""


@frozen
class _Triggered:
    """The names of the properties that a search of a check has triggered.

    is_finished  false if a limit has stopped the search, which may hide other triggers
    is_sampled   true if it has finished with random runs, which may have missed a trigger
    states       the limit on states up to which no other is triggered
    """

    names: frozenset[str] = frozenset()
    is_finished: bool = False
    states: int = 0
    is_sampled: bool = False


@cached_by_identity
def _known(_file: File) -> dict[str, _Triggered]:
    """Return what each searched check of a file triggers, so that no search is repeated."""
    return {}


@frozen
class TriggerSearch:
    """Looks for triggers in the checks of a file.

    variants  makes the searches of the `ROUNDS`
    whole     searches a check as `modelcheck check` would
    """

    file: File
    variants: Variants
    whole: Callable[[Check], Outcome]

    def find(self, name: str, checks: Sequence[str]) -> str | None:
        """Return one of the checks that triggers the property `name`, or else None."""
        known = _known(self.file)
        most = self.variants.options.limits.states or inf
        for states in (0, *(states for states in ROUNDS if states < most), None):
            for check in checks:
                so_far = known.get(check, _Triggered())
                is_new = states is None or states > so_far.states
                if is_new and not so_far.is_finished and name not in so_far.names:
                    self._search(check, states)
                if check in known and name in known[check].names:
                    return check
        return None

    def _search(self, name: str, states: int | None) -> None:
        if self.variants.deadline.is_over():
            return
        search = self.whole
        if states is not None:
            limits = evolve(self.variants.options.limits, states=states, depth=None)
            variants = self.variants.with_options(limits=limits, keep_going=False, until=())
            search = variants.with_options(traced=()).search
        outcome = self.variants.attempt(lambda: search(self.file[name]))
        if outcome is not None:
            _record(self.file, outcome, states or 0)

    def gap(self, name: str, at: Span, checks: Sequence[str]) -> Gap:
        """Build the gap for a property, at the place where a comment accepts its warning."""
        known = _known(self.file)
        cut_short = [check for check in checks if not known.get(check, _Triggered()).is_finished]
        cut_short += (check for check in checks if known.get(check, _Triggered()).is_sampled)
        description = f"`{name}`, which is never triggered in any check"
        if cut_short:
            description += f" (but {listing(cut_short)} could be searched only in part)"
        elif any(has_only_scenarios(check.expectations) for check in self.file.checks):
            description += " (scenarios do not count)"
        help = (  # the comment comes early, so that it is not wrapped
            "if that is intended, put `# audit(vacuous): REASON` above "
            f"{at.source.path}:{at.line}; otherwise correct the model, "
            "or add a check that triggers the property"
        )
        return Gap(None, description, help, at)


def _record(file: File, outcome: Outcome, states: int) -> None:
    """Remember what a search of a check as it is written has triggered."""
    before = _known(file).get(outcome.check.name, _Triggered())
    is_repeatable = outcome.stop_reasons <= {StopReason.STATES}  # other limits may differ next time
    # The covering search ends a check without knowing what triggers the properties it leaves open.
    is_cut_short = any(
        result.reason is UndecidedReason.DECIDED_BY_COVERING
        or (outcome.stats.covered and result.verdict is Verdict.UNDECIDED)
        for result in outcome.results
    )
    _known(file)[outcome.check.name] = _Triggered(
        before.names | triggered_in(outcome),
        before.is_finished or not (outcome.limits or is_cut_short),
        max(before.states, states if is_repeatable else 0),
        is_sampled=outcome.verdict == "sampled" and not outcome.complete,
    )


def triggered_in(outcome: Outcome) -> frozenset[str]:
    """Return the names of the properties that a search has triggered or violated."""
    return frozenset(
        result.name
        for result in outcome.results
        if result.verdict in VIOLATED or any(line.triggered for line in result.coverage)
    )


def _needs_triggers(result: CheckResult, options: CheckOptions) -> bool:
    is_loaded = isinstance(result.check, LoadedCheck)
    return options.vacuity is None and bool(result.as_expected) and is_loaded


def lacks_triggers(result: CheckResult, options: CheckOptions) -> bool:
    """Return true if a check has passed, and `with_untriggered` has a property to look for."""
    return _needs_triggers(result, options) and any(never_triggered(result))


def note_triggers(result: CheckResult, options: CheckOptions) -> None:
    """Remember what a check that has passed triggers, so that no other check searches it again."""
    check = result.check
    if not (_needs_triggers(result, options) and isinstance(check, LoadedCheck)):
        return
    # Only a search that `whole` would repeat may count, so that the selection changes no verdict.
    is_usual = not (options.search.keep_going or options.search.until or options.search.start)
    is_exhaustive = result.complete and not has_only_scenarios(check.expectations)
    if is_usual and is_exhaustive and check.settings == Settings():
        _record(check.file, result, 0)


def with_untriggered(
    result: CheckResult,
    options: CheckOptions,
    variants: Variants,
    whole: Callable[[Check], Outcome],
) -> CheckResult:
    """Add to a check that `lacks_triggers` a gap for each property that nothing triggers."""
    check = result.check
    assert isinstance(check, LoadedCheck)
    file = check.file
    note_triggers(result, options)
    # With overrides, the check as it is written is one more check that may trigger a property.
    own = [check.name] if check.model.settings != check_info(file, check.name).settings else []
    search = TriggerSearch(file, variants, whole)
    gaps = []
    notes: list[Diagnostic] = []
    for name, at in never_triggered(result):
        if own and search.find(name, own):
            notes.append(_lost_by_overrides(name))
            continue
        others = likeliest_first(file, name, at, check.name)
        if (found := search.find(name, others)) is None:
            gaps.append(search.gap(name, at, [*own, *others]))
        else:
            remember_trigger(file, name, found)
    if not (gaps or notes):
        return result
    return evolve(result, untriggered=tuple(gaps), warnings=(*result.warnings, *notes))


def never_triggered(outcome: Outcome) -> Iterator[tuple[str, Span]]:
    """Yield the name and place of each property that a check needs to hold, but never triggers."""
    model = outcome.check.model
    for prop in model.properties:
        result = outcome[prop.name]
        is_unviolated = result.verdict in PASSING or isinstance(result.reason, NotInRuns)
        is_vacuous = is_unviolated and not result.triggered
        if not (is_vacuous and should_hold(outcome.check, prop.name)):
            continue
        if (at := _place_of_trigger(model, prop, result.coverage)) is not None:
            yield prop.name, at


def needing_triggers(model: Model, names: Container[str]) -> Iterator[tuple[str, Span]]:
    """Yield those of the named properties that may be vacuous, each with the place to blame."""
    for prop in (prop for prop in model.properties if prop.name in names):
        lines = lines_of(prop)
        is_unconditional = any(line.chosen is None and line.triggered is None for line in lines)
        if is_unconditional and not isinstance(prop, StepProperty):
            continue
        # `check` asks for its comment at the condition, or at a quantifier if that has no values.
        empty = Coverage(chosen=False, triggered=False, needed=True)
        at_conditions = [evolve(empty, chosen=line.triggered is not None) for line in lines]
        at = _place_of_trigger(model, prop, at_conditions)
        if at is not None and _place_of_trigger(model, prop, [empty] * len(lines)) is not None:
            yield prop.name, at


def _place_of_trigger(model: Model, prop: Property, coverage: Sequence[Coverage]) -> Span | None:
    """Return the place to blame for an untriggered property; None if it needs no trigger.

    It needs none if a comment accepts that, or if it is a lemma. Nor does that of an imported
    module with actions, which has properties for cases that some of its users never meet. But a
    template without actions is used for nothing other than its properties.
    """
    groups = vacuous_lines(prop, coverage).items()
    places = [at for why, lines in groups for at in places_of(prop, lines, why)]
    if not places or is_lemma(prop):
        return None
    use = model.use_of(prop.name)
    if use is not None and use.source is not places[0].source:
        if any(model.use_of(action.name) == use for action in model.actions):
            return None
        places = [use]
    return None if any(acceptance_of("vacuous", at) for at in places) else places[0]


def _lost_by_overrides(name: str) -> Diagnostic:
    headline = f"`{name}` is never triggered with these settings, but is with those of the file"
    return Diagnostic("vacuous", headline, severity=Severity.WARNING, subject=name)
