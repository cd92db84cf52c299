"""The files of a measurement: the mistakes, what the survey saw, and the outcomes of the trials."""

from __future__ import annotations

import json
from pathlib import Path

from attrs import asdict, frozen

from .mistakes import Mistake


@frozen
class Surveyed:
    """A run of one test without any mistake."""

    test: str
    passed: bool
    cpu_seconds: float
    executes: list[int]
    """The numbers of the mistakes whose expression the test evaluates."""


@frozen
class Outcome:
    """What became of one mistake."""

    number: int
    caught_by: str | None
    tried: int
    """How many tests were run."""
    executed_by: int
    """How many tests execute its line."""


@frozen
class RecordFile[Record]:
    """A file of JSON lines, to which several processes may append."""

    path: Path
    kind: type[Record]

    def read(self) -> list[Record]:
        lines = self.path.read_text("utf-8").splitlines() if self.path.exists() else []
        return [self.kind(**json.loads(line)) for line in lines]

    def append(self, record: Record) -> None:
        with self.path.open("ab", buffering=0) as file:  # One write, so that lines do not mix.
            file.write(json.dumps(asdict(record)).encode() + b"\n")


class Folder:
    """The three files of a measurement. A mistake's number is its position in the first."""

    def __init__(self, path: Path) -> None:
        self.path = path.resolve()
        self.mistakes = RecordFile(self.path / "mistakes.jsonl", Mistake)
        self.survey = RecordFile(self.path / "survey.jsonl", Surveyed)
        self.outcomes = RecordFile(self.path / "outcomes.jsonl", Outcome)
