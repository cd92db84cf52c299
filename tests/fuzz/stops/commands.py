"""The commands that the tests stop."""

from __future__ import annotations

from pathlib import Path

from attrs import frozen

from tests.command import Ran, run

MODELS = Path(__file__).with_name("models")


@frozen
class Command:
    """A command line for a file in `models/`.

    code   its exit code if nothing stops it
    stage  the module or package in which its time is to run out; by default anywhere
    """

    line: str
    code: int
    stage: str = ""

    def __str__(self) -> str:
        return "-".join(self.line.split()[:2]).removesuffix(".model")

    @property
    def time_limits(self) -> tuple[str, ...]:
        """`--seconds` ends one search. `--total-seconds` interrupts everything, as Ctrl-C does."""
        return ("--seconds",) if self.line.startswith("audit") else ("--seconds", "--total-seconds")

    def run(self, *options: str) -> Ran:
        """Run the command with further options."""
        return run(*self.line.split(), *options, "--format", "json", cwd=MODELS)

    def full_answer(self, *options: str) -> Ran:
        """Run the command with options that do not stop it."""
        ran = self.run(*options)
        assert ran.code == self.code, ran.both
        return ran


_INTERPRETED = "--engine reference"

VACUOUS = Command(f"check idle.model --vacuity error --keep-going {_INTERPRETED}", 1)
NEVER_STOPS = Command(
    f"check endless.model --vacuity error {_INTERPRETED}", 1, "explaining.never_stops"
)
STOPS_RARELY = Command(
    f"check rare_end.model --vacuity error {_INTERPRETED}", 0, "explaining.never_stops"
)
NEIGHBOUR = Command(f"check draft.model {_INTERPRETED}", 3, "checking.neighbours")
UNCOVERED_CHECK = Command("prove uncovered.model", 3, "proving.uncovered_checks")
BY_STAGES = Command(f"check relays.model {_INTERPRETED}", 0, "engines.search.stages")
TWO_CHECKS = Command("check shared_work.model --vacuity error", 0)
ALL_PROPERTIES = Command("check lamp.model --engine native -j1", 0)
LONG_TRACES = Command("check rings.model --engine native -j1", 0)
PIPELINE_AUDIT = Command("audit disks.model -j1", 1)
MATRIX = Command("matrix counter.model -j1", 0)

ALL = (
    NEVER_STOPS,
    NEIGHBOUR,
    UNCOVERED_CHECK,
    BY_STAGES,
    VACUOUS,
    STOPS_RARELY,
    TWO_CHECKS,
    ALL_PROPERTIES,
    PIPELINE_AUDIT,
    MATRIX,
    Command("audit counter.model -j1", 1),
    Command("prove counter.model -D MAX=3", 1),
    Command("conform counter.model small jump.jsonl", 1),
)
