"""The `replay` command, which replays recorded traces against the current protocols."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import cache, partial
from pathlib import Path

from attrs import evolve, field

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check, sampling_of
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.recorded import Recorded, RecordedRun
from modelcheck.core.results.result import Status
from modelcheck.explaining.diagnose.replay import Departure, ReplayResult, open_run
from modelcheck.frontends.commands.check_reporter import terminal_runner
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.replay_report import replay_report
from modelcheck.frontends.running.records import confirm_run, file_of, read_record, record_paths
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define


@define
class Replay:
    """The `replay` command: replays recorded traces, and prints a result line for each file."""

    options: CheckOptions
    out: Console
    _load: Callable[[str], File] = field(factory=lambda: cache(loader.load), init=False)

    def replay(self, argument: str) -> None:
        """Replay the record at a path, or all below a directory."""
        with self.out.guarded(f"finding {argument}"):
            for path in record_paths(Path(argument)):
                interruption.leave()
                with self.out.guarded(f"replay of {path.as_posix()}"):
                    self._replay_one(path)

    def _replay_one(self, path: Path) -> None:
        recorded = read_record(path)
        result = self._follow(recorded, path)
        self.out.add(replay_report(result, self.out.report_options, path.as_posix()))

    def _follow(self, recorded: Recorded, path: Path) -> ReplayResult:
        at = None
        at_limit = set[str]()
        unconfirmed = None
        try:
            file = file_of(recorded, path, self._load)
            check = file[recorded.check]
            at = check.span
            sized = self._sized(check)
            for run in recorded.runs:
                try:
                    if self._confirm(file, sized(run), run):
                        at_limit.add(run.name)
                except Departure as departure:
                    if departure.status is Status.FAIL:
                        raise
                    unconfirmed = unconfirmed or departure  # a later run may still fail
        except Departure as departure:
            return ReplayResult(recorded, at, departure)
        return ReplayResult(recorded, at, unconfirmed, frozenset(at_limit))

    def _confirm(self, file: File, check: Check, run: RecordedRun) -> bool:
        """Call `confirm_run`, if necessary again without the faults."""
        search = partial(self._search, traced=(run.name,))  # to compare with the recorded trace
        try:
            return confirm_run(check, run, search)
        except Departure as departure:
            has_faults = any(action.fault for action in check.model.actions)
            if departure.status is Status.UNDECIDED and has_faults:
                # `record` prefers a run without faults, which only a search without them finds.
                with suppress(Departure, SpecError):
                    check = file.instance(check.name, Settings(other_faults=False))
                    return confirm_run(self._sized(check)(run), run, search)
            raise

    def _sized(self, check: Check) -> Callable[[RecordedRun], Check]:
        """Return, for a recorded run, the check with the bounds that its trace needs."""
        if not check.model.inferred:
            return lambda _: check
        if sampling_of(check.expectations) is not None:  # it may be too large for a search
            return lambda run: open_run(check, run).check
        outcome = self._search(check)
        models = {result.name: result.covered_model for result in outcome.results}
        return lambda run: evolve(outcome.check, model=models.get(run.name) or outcome.check.model)

    def _search(self, check: Check, traced: tuple[str, ...] | None = None) -> Outcome:
        """Search a check. Raise on an interrupt, so that it is not taken for a changed verdict."""
        runner = terminal_runner(self.options, self.out)
        outcome = runner.explore(check, unexpected_only=True, traced=traced)
        interruption.leave()
        return outcome
