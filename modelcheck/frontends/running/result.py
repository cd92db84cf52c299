"""`FileResult`: the outcomes of a file's checks, and the warnings about all of them together."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.public_result import PublicResult
from modelcheck.core.results.result import Status
from modelcheck.explaining.lint.lint import no_fairness
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import Diagnostic, Severity
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False, repr=False, kw_only=True)
class FileResult(PublicResult):
    """The result of checking a file. It passes if every check does and vacuity is no error.

    outcomes  by the name of the check, in file order; `result[name]` is one of them
    vacuity   the vacuous properties and unused actions, as warnings or as errors
    vacuity_gap  set if vacuity is to be an error, but a limit has prevented its analysis
    gaps      the work that an error or an interruption has prevented
    base_warnings  the claims of the base that the branch has weakened, and that its design violates
    base_notes     lines on the claims of the base that were not tried to the end
    """

    file: File
    options: CheckOptions
    outcomes: Mapping[str, CheckResult]
    vacuity: tuple[Diagnostic, ...]
    vacuity_gap: Gap | None
    gaps: tuple[Gap, ...]
    base_warnings: tuple[Diagnostic, ...] = ()
    base_notes: tuple[str, ...] = ()

    @property
    def warnings(self) -> tuple[Diagnostic, ...]:
        """All that the command warns of: missing fairness, the file's text, its base, vacuity."""
        unfair = (no_fairness(outcome.check) for outcome in self.outcomes.values())
        distinct = {warning.headline: warning for warning in unfair if warning is not None}
        return (*distinct.values(), *self.file.warnings, *self.base_warnings, *self.vacuity)

    @property
    def has_failed_check(self) -> bool:
        """True if some check has failed, as opposed to being undecided or vacuous."""
        return any(outcome.status is Status.FAIL for outcome in self)

    @property
    def caveats(self) -> Caveats:
        """What was not examined, and every assumption of some check."""
        outcomes = self.outcomes.values()
        assumptions = (
            assumption for outcome in outcomes for assumption in outcome.caveats.assumptions
        )
        gaps = self.gaps if self.vacuity_gap is None else (*self.gaps, self.vacuity_gap)
        return Caveats(gaps=gaps, assumptions=tuple(dict.fromkeys(assumptions)))

    def _status_of_verdict(self) -> Status:
        if any(diagnostic.severity is Severity.ERROR for diagnostic in self.vacuity):
            return Status.FAIL
        return Status.worst(outcome.status for outcome in self.outcomes.values())

    def __iter__(self) -> Iterator[CheckResult]:
        """Go through the outcomes. With names instead, `all(result)` would always be true."""
        return iter(self.outcomes.values())

    def __contains__(self, name: str) -> bool:
        """Return true if the check `name` has an outcome."""
        return name in self.outcomes

    def __getitem__(self, name: str) -> CheckResult:
        """Return the outcome of the check `name`. Raises KeyError."""
        return self.outcomes[name]
