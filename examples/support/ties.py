"""Describes how a shipped model is tested against the real system that it is named after.

Such a *tie* has two directions. Runs of the system are recorded, and `conform` must explain them.
Counterexamples of the model are predictions, and `drive` must reproduce them on the system.
"""

import json
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, NamedTuple, Protocol

import modelcheck
from modelcheck.conformance.logs import report

_WIDTH = 100

Event = Mapping[str, object]
"""One line of a log, in the format of `modelcheck conform`."""


class Departure(NamedTuple):
    """The step of a counterexample, counted from 1, that a system does not follow."""

    step: int
    action: str


@dataclass(frozen=True)
class Counterexample:
    """A broken check of the model, and a property that fails in it.

    about      the mistake and its consequence, in one sentence
    departure  the first step that shows the mistake, so that the control must depart there;
               None if there is no control
    options    further keywords of `modelcheck.drive`
    """

    check: str
    property: str
    about: str
    departure: Departure | None
    options: Mapping[str, Any] = field(default_factory=dict)


class Engine(Protocol):
    """A real system that is ready for any number of runs."""

    def record(self, seed: int, mistake: str | None) -> Sequence[Event]:
        """Make a run with the faults that the seed selects, up to its end, and return its log.

        With a mistake, the system is configured wrongly, and the run has the faults that expose it.
        """

    def adapter(self, counterexample: str, is_control: bool) -> tuple[type, Sequence[object]]:
        """Return the adapter for `drive`, and its arguments. A control lacks the mistake."""


@dataclass(frozen=True)
class Tie:
    """A model and its system.

    folder           the example's folder; its `recorded/` has logs that were recorded earlier
    release          the system and its version, such as "Flink 2.3.0"
    model, check     the shipped protocol, and the check that has to explain the runs
    proof            the proof that covers that check
    tools            what has to be installed: "java", and perhaps "mvn"
    start            fetches and starts the system, and stops it at the end of `with`
    mistakes         the wrong configurations and planted bugs, each with a sentence about it
    counterexamples  those that can be reproduced, by name
    conform_options  returns further keywords of `modelcheck.conform` for the events of a log
    """

    folder: Path
    release: str
    model: str
    check: str
    proof: str
    tools: tuple[str, ...]
    start: Callable[[], AbstractContextManager[Engine]]
    mistakes: Mapping[str, str]
    counterexamples: Mapping[str, Counterexample]
    conform_options: Callable[[Sequence[Event]], Mapping[str, Any]] = lambda events: {}

    @property
    def recorded_runs(self) -> list[Path]:
        """The logs of the correctly configured system that the repository keeps."""
        return sorted((self.folder / "recorded").glob("seed-*.jsonl"))

    def explain(self, log: Path, *, with_hints: bool = False) -> modelcheck.LogResult:
        """Check that the model explains a log, and that the run has reached its end.

        With hints, a rejection names the broken checks that explain the log.
        """
        options = self.conform_options(read_log(log))
        reporter = None if with_hints else NoHints()
        return modelcheck.conform(
            self.model, self.check, log, require_stop=True, reporter=reporter, **options
        )

    def reproduce(
        self, engine: Engine, name: str, *, is_control: bool = False
    ) -> modelcheck.DriveResult:
        """Take the system through a counterexample, and return the result whatever its status."""
        counterexample = self.counterexamples[name]
        adapter, arguments = engine.adapter(name, is_control)
        options = {"timeout": 300, **counterexample.options, "reproduce": counterexample.property}
        try:
            return modelcheck.drive(
                self.model, counterexample.check, adapter, *arguments, **options
            )
        except (modelcheck.Mismatch, modelcheck.Undecided) as error:
            return error.result


class NoHints(modelcheck.Reporter):
    """Stops one call of `conform` at its verdict.

    Trying all the broken checks of these models takes ten times as long as the verdict.
    """

    _has_verdict = False

    def partial_result(self, result: modelcheck.Result) -> None:
        self._has_verdict = True

    def should_stop(self) -> bool:
        return self._has_verdict


def describe(result: modelcheck.LogResult) -> str:
    """Return the report that `modelcheck conform` prints for a result."""
    return "\n\n".join([report.line(result, _WIDTH), *report.details(result, _WIDTH)])


def log_name(seed: int, mistake: str | None) -> str:
    """Return the name of a run's log file."""
    return f"{mistake}.jsonl" if mistake else f"seed-{seed}.jsonl"


def write_log(log: Path, events: Iterable[Event]) -> None:
    """Write one line of JSON for each event."""
    log.write_text("".join(f"{json.dumps(event)}\n" for event in events), "utf-8")


def read_log(log: Path) -> list[Event]:
    """Return the events of a file that `write_log` has written."""
    return [json.loads(line) for line in log.read_text("utf-8").splitlines()]
