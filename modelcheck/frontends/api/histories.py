"""`modelcheck.check_history`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from functools import partial
from pathlib import Path

from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.conformance.histories.report import picture
from modelcheck.conformance.histories.result import HistoryResult
from modelcheck.conformance.records.mapping import MappingFunction
from modelcheck.core.model.settings import as_names
from modelcheck.frontends.api.arguments import (
    StrPath,
    as_file,
    as_limits,
    as_paths,
    require_mapping,
    require_string,
)
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.language.loading.file import File
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.writing import write_named


@deep_recursion()
def check_history(
    logs: StrPath | Iterable[StrPath],
    object: str,
    *,
    file: File | StrPath | None = None,
    fields: Mapping[str, str] | None = None,
    map: MappingFunction | None = None,
    skew: float = 0,
    waive: str | Iterable[str] = (),
    states: int | None = None,
    seconds: float | None = None,
    memory: int | None = None,
    svg: StrPath | None = None,
    reporter: Reporter | None = None,
) -> HistoryResult:
    """Check whether a recorded history is linearizable, as `modelcheck conform --object` does.

    logs      files of JSON lines, or Jepsen's histories in EDN or JSON. Several files must have
              timestamps, which order their events
    object    a sequential object with its arguments: "Register(Value = int, first = 0)"
    file      a model file that declares the object or its types; by default the library's object
    fields, map, skew  as for `conform`; `fields` can name those for "key" and "time", and `map`
              may also return operations of Jepsen
    waive     the names of the gaps to accept
    states    the limit of the search for each key; by default 2,000,000
    seconds, memory  the limits of the whole call; memory is in bytes
    svg       a file to which the timeline of a violation is written
    reporter  gets the number of operations that are explained

    Raises SpecError if the object or a line is invalid, or if there is no call, and ValueError for
    an invalid limit. The problem is NP-complete (Gibbons and Korach, 1997). The time is linear in
    the length of the history, and at worst exponential in the number of concurrent and abandoned
    writes to one key.

    >>> register = "Register(Value = int, first = 0)"
    >>> check_history("docs/examples/logs/stale_read.jsonl", register).verdict
    'not linearizable'
    """
    require_string("object", object)
    require_mapping("fields", fields)
    limits = as_limits(states=states, seconds=seconds, memory=memory)
    relay = Relay(reporter)
    deadline = Deadline(seconds)
    paths = as_paths(logs)
    claim = load_object(object, None if file is None else as_file(file))
    checker = HistoryChecker(claim, limits, as_names(waive), skew)
    reading = deadline.interrupted_by(partial(relay.progress, "reading"))
    if reading.is_over():  # a short history is decided before the deadline is polled again
        return checker.unread(paths, reading)
    try:
        with checker.within(reading):
            histories = checker.read(paths, fields=fields, map=map)
    except OutOfTime:
        return checker.unread(paths, reading)
    if len(histories) != 1:
        headline = f"expected the files of one history, found {len(histories)} histories"
        advice = "give one file, or several whose events have a `time`"
        raise SpecError([Diagnostic("unordered-histories", headline, help=(advice,))])
    result = checker.check(histories[0], lambda so_far: relay.progress(*so_far), deadline)
    if svg is not None and result.violation is not None:
        write_named(Path(svg), picture(result))
    return result
