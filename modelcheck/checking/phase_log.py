"""`PhaseLog`: the time that each phase of a check has taken, and what it has decided."""

from __future__ import annotations

from collections.abc import Iterator

from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.phase import Phase, PhaseDone


class PhaseLog:
    """The turns of one check. `gaps` has one for each phase that was due, but is switched off."""

    def __init__(self) -> None:
        self.gaps: dict[Phase, Gap] = {}
        self._done: dict[Phase, PhaseDone] = {}
        self._findings: set[tuple[str, str]] = set()

    def note_turn(
        self, phase: Phase, seconds: float, result: CheckResult | None, *, may_hold: bool
    ) -> None:
        """Note a turn, and what the result after it says that it did not say before."""
        findings = list(_findings(result))
        new = [finding for finding in findings if finding not in self._findings]
        self._findings = set(findings)
        assert may_hold or not any(what == "holds" for _, what in new), f"{phase} cannot prove"
        # What the covering search decides joins the result only when the other search has ended.
        covered = result.covering.decided if result is not None and result.covering else ()
        earlier = dict.fromkeys(covered, Phase.COVERING)
        for goal in (r for r in (() if result is None else result.results) if r.kind == "liveness"):
            # A bounded claim joins it only when the loops and the runs have not refuted the goal.
            is_claim = goal.verdict is Verdict.HOLDS and goal.within_limits is not None
            is_joined = earlier.pop(goal.name, None) and phase in (Phase.SEARCH, Phase.COVERING)
            if is_joined or (is_claim and Phase.BOUNDED in self._done):
                earlier[goal.name] = Phase.BOUNDED
        self._add(phase, seconds, [])
        for finding in new:
            self._add(earlier.get(finding[0], phase), 0.0, [finding])

    def note_skip(self, phase: Phase) -> None:
        """Note that a phase was due, but is switched off."""
        self.gaps[phase] = Gap(None, f"the phase `{phase}`, which `--skip` names")

    def phases(self, result: CheckResult, random_seconds: float | None) -> Iterator[PhaseDone]:
        """Yield what each phase has done.

        random_seconds  those of the random runs, which have had a thread and not a turn; None if
                        they have not begun
        """
        has_hunted = random_seconds is not None
        hunted = (r for r in result.results if r.origin and not r.origin.is_of_search)
        found = tuple(f"{r.name} fails" for r in hunted if has_hunted)
        for done in self._done.values():
            if done.phase is not Phase.RANDOM_RUNS:
                yield done._replace(decided=tuple(d for d in done.decided if d not in found))
            elif random_seconds is not None:
                yield PhaseDone(done.phase, random_seconds, found)

    def _add(self, phase: Phase, seconds: float, findings: list[tuple[str, str]]) -> None:
        earlier = self._done.get(phase, PhaseDone(phase, 0.0))
        decided = (*earlier.decided, *(f"{subject} {what}" for subject, what in findings))
        self._done[phase] = PhaseDone(phase, earlier.seconds + seconds, decided)


def _findings(result: CheckResult | None) -> Iterator[tuple[str, str]]:
    """Yield the subject and the predicate of each statement that a result makes."""
    if result is None:
        return
    own = {prop.name for prop in result.check.model.properties}
    for found in result.results:
        if found.is_refuted:
            yield found.name, "fails"
        elif found.verdict is Verdict.HOLDS and found.name in own:
            yield found.name, "holds"
        elif found.verdict is Verdict.SAMPLED:
            yield found.name, "is sampled"
    if result.stopped_faults:
        yield "a fault", "is stopped by a limit"
    yield from ((str(n.change), "fails") for n in result.neighbours if n.violation is not None)
    if result.untriggered:
        yield "a property", "is never triggered"
