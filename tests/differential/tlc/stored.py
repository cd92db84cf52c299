"""Reads and writes `records/`, which has a file for each group and a line for each check."""

from __future__ import annotations

import json
from collections.abc import Mapping
from pathlib import Path

from attrs import asdict, frozen

from .comparison import ComparisonEnd, TlcComparison
from .findings import TlcFindings
from .subjects import FOLDERS, GENERATED, ComparedCheck

RECORDS = Path(__file__).with_name("records")
GROUPS = (*FOLDERS, GENERATED)


@frozen
class TlcRecord:
    """A comparison, and the fingerprint that the model had at the time."""

    fingerprint: str
    comparison: TlcComparison


def read_records(folder: Path = RECORDS) -> dict[ComparedCheck, TlcRecord]:
    records = {}
    for path in sorted(folder.glob("*.jsonl")):
        for row in map(json.loads, path.read_text("utf-8").splitlines()):
            findings = TlcFindings(**row["findings"]) if "findings" in row else None
            end = ComparisonEnd(row["end"])
            comparison = TlcComparison(end, findings, row.get("sees_error"), row.get("states"))
            subject = ComparedCheck(path.stem, row["model"], row["check"])
            records[subject] = TlcRecord(row["fingerprint"], comparison)
    return records


def write_records(
    records: Mapping[ComparedCheck, TlcRecord], group: str, folder: Path = RECORDS
) -> None:
    """Replace the file of one group, in such a way that an interruption loses nothing."""
    lines = (_line(each, records[each]) for each in sorted(records) if each.group == group)
    draft = folder / f"{group}.new"
    draft.write_text("".join(lines), "utf-8")
    draft.replace(draft.with_suffix(".jsonl"))


def _line(subject: ComparedCheck, record: TlcRecord) -> str:
    row = {"model": subject.model, "check": subject.name, "fingerprint": record.fingerprint}
    row |= {key: value for key, value in asdict(record.comparison).items() if value is not None}
    row["end"] = record.comparison.end.value
    return json.dumps(row, separators=(",", ":")) + "\n"
