"""Records, forgets and sums up the comparisons with TLC. `__init__.py` has examples."""

from __future__ import annotations

import argparse
import sys
import tempfile
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from fnmatch import fnmatchcase
from pathlib import Path

from .comparison import ComparisonEnd, TlcComparison, TlcDisagrees, compare
from .process import NEEDS_TLC, has_tlc
from .stored import GROUPS, RECORDS, TlcRecord, read_records, write_records
from .subjects import GENERATED, ComparedCheck, all_checks

STATES = 100_000
"""More states than TLC finds in ten seconds, for all but the simplest models."""

STATES_OF_GENERATED = 300


def main(arguments: Sequence[str], folder: Path = RECORDS) -> int:
    """Run a command on the records in `folder`. The exit code is 1 if the tools disagree."""
    parser = argparse.ArgumentParser("python -m tests.differential.tlc", description=__doc__)
    parser.add_argument("command", choices=("record", "forget", "summary"))
    parser.add_argument("patterns", nargs="*", metavar="GROUP/MODEL:CHECK", help="`*` is any text")
    parser.add_argument("--again", action="store_true", help="repeat what is up to date too")
    parser.add_argument("--seconds", type=int, default=10, help="processor time for a run of TLC")
    parser.add_argument("--states", type=int, help="do not start TLC for a larger check")
    parser.add_argument("--keep", type=Path, metavar="DIR", help="leave TLC's last input there")
    options = parser.parse_args(arguments)
    if options.command == "record" and not has_tlc():
        parser.error(f"`record` {NEEDS_TLC}")
    if options.command == "forget" and not options.patterns:
        parser.error("say which records to forget")
    records = read_records(folder)
    known = records if options.command == "forget" else all_checks()
    patterns = options.patterns or ["*"]
    chosen = [each for each in known if any(fnmatchcase(str(each), p) for p in patterns)]
    if not chosen:
        parser.error("no check matches")
    if options.command == "record":
        return _record(chosen, options, folder)
    if options.command == "forget":
        kept = {each: records[each] for each in records.keys() - chosen}
        for group in {each.group for each in chosen}:
            write_records(kept, group, folder)
        return 0
    for group in GROUPS:
        members = {each for each in chosen if each.group == group}
        totals = _totals(records[each].comparison for each in members & records.keys())
        if missing := members - records.keys():
            totals["checks: no record (not run, forgotten, or the tools disagreed)"] = len(missing)
        for what, count in sorted(totals.items()):
            print(f"{group:<10}{count:>12,}  {what}")
    return 0


def _record(chosen: Iterable[ComparedCheck], options: argparse.Namespace, folder: Path) -> int:
    records = read_records(folder)
    code = 0
    for each in chosen:
        fingerprint = each.fingerprint()
        if each in records and records[each].fingerprint == fingerprint and not options.again:
            continue
        records.pop(each, None)
        try:
            with tempfile.TemporaryDirectory() as temporary:
                inputs = options.keep or Path(temporary)
                inputs.mkdir(parents=True, exist_ok=True)
                comparison = compare(
                    each.load(),
                    inputs,
                    states=options.states or _most_states(each, records),
                    seconds=options.seconds,
                    keep_going=each.group == GENERATED,  # its expectations are random
                )
        except TlcDisagrees as disagreement:
            print(f"{each} DISAGREED: {disagreement}", flush=True)
            code = 1
        else:
            print(each, comparison.end.value, flush=True)
            records[each] = TlcRecord(fingerprint, comparison)
        write_records(records, each.group, folder)
    return code


def _most_states(subject: ComparedCheck, records: Mapping[ComparedCheck, TlcRecord]) -> int:
    """TLC is not started for a check that is larger than an unfinished one of the same model."""
    if subject.group == GENERATED:
        return STATES_OF_GENERATED
    others = (e for e in records if (e.group, e.model) == (subject.group, subject.model))
    return min([STATES, *filter(None, (records[each].comparison.states for each in others))])


def _totals(comparisons: Iterable[TlcComparison]) -> Counter[str]:
    totals = Counter[str]()
    for each in comparisons:
        totals[f"checks: {each.end.value}"] += 1
        if (found := each.findings) is None:
            continue
        totals[f"checks: {ComparisonEnd.AGREED.value}, on all states"] += found.within is None
        totals["distinct states"] += found.distinct
        totals["lengths of traces"] += sum(steps is not None for steps in found.shortest.values())
        totals.update(f"liveness: {'holds' if e else 'violated'}" for e in found.liveness.values())
        if each.sees_error is not None:
            totals[f"runtime errors: {'seen' if each.sees_error else 'not seen'} by TLC"] += 1
    return totals


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
