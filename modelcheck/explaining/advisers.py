"""Explains the verdict of a user's check: `OF_A_CHECK` lists all that is said after `decide`.

An adviser reads the verdict and returns `Advice`. It never returns an outcome of the check, and
`with_advice` keeps every verdict. So a faulty adviser can mislead, but cannot give a pass.
`file_advisers.py` has those that need all checks of a file.
"""

from __future__ import annotations

from enum import Flag, auto
from threading import Event
from typing import NamedTuple, Protocol

from attrs import Factory, evolve, field

from modelcheck.checking.options import CheckOptions
from modelcheck.checking.too_large import is_too_large, seconds_of_advice
from modelcheck.core.results.advice import Advice, ShownRun, with_advice
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.core.results.selection import unexpected_violations
from modelcheck.explaining import other_sizes
from modelcheck.explaining.adviser_loop import (
    AdviceContext,
    AdviceMonitor,
    Adviser,
    Timing,
    run_advisers,
)
from modelcheck.explaining.explanations import OF_SHOWN_RUNS, for_readers
from modelcheck.explaining.faults.causes import CauseSearch
from modelcheck.explaining.runs.outcomes import explain_runs, keeping_explanations
from modelcheck.language.loading.file import LoadedCheck
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import define


class Topic(Flag):
    """What a front end can ask to have explained. Further searches need a check from a file."""

    RUNS = auto()
    LEADING_RUN = auto()
    SYMPTOMS = auto()
    REPORT = auto()
    """All that a report shows of the runs. It needs the advice on the topics above."""
    FURTHER_SEARCHES = auto()
    """These can take longer than the check, so its verdict is shown first."""


class Latch(Protocol):
    """A Boolean that starts false, like `threading.Event`."""

    def is_set(self) -> bool: ...

    def set(self) -> None: ...


@define
class Explainer:
    """Explains the verdict of one check, in one call of `explain` or in several.

    options         those with which the check was instantiated and searched
    deadline        that of its search
    tried_smaller   set once some check has searched smaller instances
    shown           which runs the report shows
    shows_expected  true for a view that shows an expected violation of a check that has passed
    searching       the time for the advisers that search, from the first `explain` on
    """

    options: CheckOptions
    monitor: AdviceMonitor = Factory(AdviceMonitor)
    deadline: Deadline = Factory(Deadline)
    tried_smaller: Latch = Factory(Event)
    shown: Wanted = Wanted.UNEXPECTED
    shows_expected: bool = False
    searching: Deadline | None = field(default=None, init=False)
    _causes: CauseSearch | None = field(default=None, init=False)

    def explain(self, decided: Outcome, wanted: Topic) -> CheckResult:
        """Return a verdict with the advice on some topics. Without any, it is the same object."""
        check = decided.check
        if decided.began is not None or self.options.search.start is not None:
            wanted &= Topic.RUNS | Topic.REPORT  # the others search from the initial states
        if CheckResult.of(decided).simulation is not None:
            wanted &= ~Topic.LEADING_RUN  # it would search the instance
        path = check.file.path if isinstance(check, LoadedCheck) else ""
        seconds = self.options.limits.seconds
        self.searching = self.searching or Deadline(seconds_of_advice(decided))
        context = AdviceContext(
            check.name, path, self.deadline, seconds, self.monitor, self.searching
        )
        advisers = (adviser for topic, adviser in OF_A_CHECK if topic in wanted)
        return run_advisers(
            advisers, CheckCase(CheckResult.of(decided), self), _joined, context
        ).result

    def causes(self, outcome: Outcome) -> CauseSearch:
        """Return the search for causes. Several advisers continue it, each from the one before."""
        if self._causes is None:
            assert isinstance(outcome.check, LoadedCheck)
            self._causes = CauseSearch(
                outcome.check.file, outcome, self.options, shows_expected=self.shows_expected
            )
        return self._causes


class CheckCase(NamedTuple):
    """What an adviser of a check gets: the result with the advice so far, and the explainer."""

    result: CheckResult
    explainer: Explainer

    @property
    def causes(self) -> CauseSearch:
        """The search for the causes of the check's failure."""
        return self.explainer.causes(self.result)


def _joined(case: CheckCase, advice: Advice) -> CheckCase:
    return CheckCase(with_advice(case.result, advice), case.explainer)


def _for_a_case(adviser: Adviser[Outcome, Advice]) -> Adviser[CheckCase, Advice]:
    """Adapt an adviser that reads only the outcome."""
    return Adviser(
        adviser.name,
        lambda case, deadline: adviser.advise(case.result, deadline),
        lambda case: adviser.applies is None or adviser.applies(case.result),
        adviser.timing,
    )


def _neighbour_runs(case: CheckCase, deadline: Deadline) -> Advice | None:
    """Explain the run of each neighbour that withholds the pass, since the report shows it."""
    runs = {
        position: for_readers(neighbour.outcome, deadline)
        for position, neighbour in enumerate(case.result.neighbours)
        if neighbour.withholds_pass and neighbour.outcome is not None
    }
    return Advice(neighbour_runs=runs) if runs else None


def _runs_without_faults(case: CheckCase, deadline: Deadline) -> Advice | None:
    found = case.causes.without_faults(deadline)
    return None if found is None else Advice(causes=found)


def _causes_of_symptoms(case: CheckCase, deadline: Deadline) -> Advice | None:
    found = case.causes.of_symptoms(deadline)
    return Advice(symptom_causes=found) if found else None


def _has_failed_with_old_reads(case: CheckCase) -> bool:
    check = case.result.check
    is_failed = case.result.as_expected is False
    return is_failed and isinstance(check, LoadedCheck) and bool(check.file.old_reads)


def _old_reads(case: CheckCase, deadline: Deadline) -> Advice:
    from modelcheck.explaining.old_reads.symptoms import behind_failure  # slow to load

    return Advice(notes=behind_failure(case.result, case.explainer.options, deadline))


def _report(case: CheckCase, _: Deadline) -> Advice | None:
    """Compute all that a report shows of the wanted runs, also of the other searches."""
    shown = explain_runs(case.result, case.explainer.shown)
    if shown is case.result:
        return None
    larger = shown.larger_instances
    return Advice(
        shown_runs={result.name: ShownRun.of(result) for result in shown.results},
        edits=shown.edits,
        shown_neighbours={
            position: ShownRun.of(neighbour.violation)
            for position, neighbour in enumerate(shown.neighbours)
            if neighbour.violation is not None
        },
        causes=shown.causes,
        smaller_instances=shown.smaller_instances,
        shown_larger=larger.failed[1] if larger and larger.failed else None,
    )


def _causes(case: CheckCase, deadline: Deadline) -> Advice:
    searched = evolve(case.result, causes=case.causes.with_all_sets(deadline))
    return Advice(causes=keeping_explanations(case.result, searched).causes)


def _has_sets_to_try(case: CheckCase) -> bool:
    return case.causes.has_sets_to_try


def _has_other_sizes(case: CheckCase) -> bool:
    return bool(case.result.smaller_instances or case.result.larger_instances)


def _needs_smaller_instances(case: CheckCase) -> bool:
    explainer = case.explainer
    # Smaller instances take seconds, so only the first unfinished check of a run gets them.
    if not is_too_large(case.result) or case.result.smaller_instances is not None:
        return False
    if case.result.simulation is not None:
        return False
    # This comes last, because a worker waits in `is_set` until all earlier checks have ended.
    return not (explainer.monitor.should_stop() or explainer.tried_smaller.is_set())


def _smaller_instances(case: CheckCase, _: Deadline) -> Advice | None:
    explainer = case.explainer
    seconds = None if explainer.searching is None else explainer.searching.remaining()
    found = other_sizes.smaller(case.result, explainer.options, explainer.monitor, seconds)
    if found is None:
        return None
    explainer.tried_smaller.set()
    return Advice(smaller_instances=found)


def _has_failed_in_its_runs(case: CheckCase) -> bool:
    result = case.result
    is_failed = result.simulation is not None and result.as_expected is False
    return is_failed and bool(unexpected_violations(result))


def _runs_with_fewer_members(case: CheckCase, deadline: Deadline) -> Advice | None:
    from modelcheck.explaining.smaller_sample import shorter_with_fewer_members  # loads LLVM

    found = shorter_with_fewer_members(case.result, case.explainer.options, deadline)
    return None if found is None else Advice(smaller_instances=found)


def _needs_larger_instances(case: CheckCase) -> bool:
    return case.explainer.options.grow is not None and case.result.passes_search


def _larger_instances(case: CheckCase, _: Deadline) -> Advice:
    options = case.explainer.options
    assert options.grow is not None
    found = other_sizes.larger(case.result, options, options.grow, case.explainer.monitor)
    return Advice(larger_instances=found)


OF_A_CHECK: tuple[tuple[Topic, Adviser[CheckCase, Advice]], ...] = (
    *((Topic.RUNS, _for_a_case(adviser)) for adviser in OF_SHOWN_RUNS),
    (
        Topic.RUNS,
        Adviser("runs of the neighbours", _neighbour_runs, lambda case: case.result.neighbours),
    ),
    (
        Topic.LEADING_RUN,
        Adviser(
            "runs without faults",
            _runs_without_faults,
            lambda case: case.causes.has_runs_with_faults,
            Timing.SEARCHING,
        ),
    ),
    (
        Topic.SYMPTOMS,
        Adviser(
            "causes of the symptoms",
            _causes_of_symptoms,
            lambda case: case.result.simulation is None and case.causes.has_symptoms,
            Timing.SEARCHING,
        ),
    ),
    (
        Topic.SYMPTOMS,
        Adviser("old reads", _old_reads, _has_failed_with_old_reads, Timing.SEARCHING),
    ),
    (Topic.REPORT, Adviser("report", _report, None, Timing.REPORTING)),
    (Topic.FURTHER_SEARCHES, Adviser("causes", _causes, _has_sets_to_try, Timing.SEARCHING)),
    (
        Topic.FURTHER_SEARCHES,
        Adviser("report on the causes", _report, _has_sets_to_try, Timing.REPORTING),
    ),
    (
        Topic.FURTHER_SEARCHES,
        Adviser(
            "smaller instances",
            _smaller_instances,
            _needs_smaller_instances,
            Timing.LIMIT_PER_SEARCH,
        ),
    ),
    (
        Topic.FURTHER_SEARCHES,
        Adviser(
            "runs with fewer members",
            _runs_with_fewer_members,
            _has_failed_in_its_runs,
            Timing.SEARCHING,
        ),
    ),
    (
        Topic.FURTHER_SEARCHES,
        Adviser(
            "larger instances",
            _larger_instances,
            _needs_larger_instances,
            Timing.LIMIT_PER_SEARCH,
            can_object=True,
        ),
    ),
    # Each of those searches has had a time limit of its own.
    (
        Topic.FURTHER_SEARCHES,
        Adviser("report on other sizes", _report, _has_other_sizes, Timing.OWN_LIMIT),
    ),
)
"""The advisers of a check in the order in which they run, each with its topic."""
