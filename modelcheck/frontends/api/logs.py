"""`modelcheck.conform`."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from modelcheck.conformance.logs.checker import check_logs
from modelcheck.conformance.logs.result import LogResult
from modelcheck.conformance.records.mapping import MappingFunction
from modelcheck.core.model.settings import Settings, SettingsLike, as_names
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


def conform(
    file: File | StrPath,
    name: str,
    logs: StrPath | Iterable[StrPath],
    *,
    settings: SettingsLike = None,
    fields: Mapping[str, str] | None = None,
    map: MappingFunction | None = None,
    skew: float = 0,
    unlogged: str | Iterable[str] = (),
    opaque: str | Iterable[str] = (),
    unordered: bool = False,
    require_stop: bool = False,
    waive: str | Iterable[str] = (),
    states: int | None = None,
    seconds: float | None = None,
    memory: int | None = None,
    reporter: Reporter | None = None,
) -> LogResult:
    """Check whether a run of a model explains the logs of a real system.

    file      a loaded file, a path, or the name of a shipped protocol
    name      the check that gives the parameters; its bounds are lifted
    logs      files of JSON lines, each in the order in which its events took effect
    fields    the names of the records' own fields for "step", "process", "key" and "time". Nested
              fields have dotted names
    map       maps a record to None, an event, or several. It is called once for each, in order
    skew      the largest difference between two clocks: in seconds for ISO 8601 times, and else in
              the unit of the times
    unlogged  the actions that may happen without a line; "all" stands for every action
    opaque    the number types whose values the system picks, so that only their order is compared
    unordered  accept files that no times relate, whose events may then interleave in any order
    require_stop  each run has to end in a state in which the model's `stops when` is true
    waive     the names of the gaps to accept
    settings  as for `check`. These parameters and sorts are not lifted. A fault's budget
              must be 0 or unlimited
    states    how many states may be held at once; by default 100,000
    seconds, memory  the limits of the whole call; memory is in bytes
    reporter  gets the number of events that are read or explained, and the result as soon as its
              status is known, before the search for hints

    Raises SpecError if the file, an option or a line of a log is invalid, or if the logs have no
    events. The logs are read twice. Time is linear in their length if the model's state stays small
    and few runs fit them; memory is about 32 bytes for each event, plus the states.

    >>> conform("fencing/fenced_leader", "fenced", "docs/examples/logs/store.jsonl").verdict
    'explained'
    """
    require_string("name", name)
    require_mapping("fields", fields)
    relay = Relay(reporter)
    return check_logs(
        as_file(file),
        name,
        as_paths(logs),
        fields=fields or {},
        map=map,
        skew=skew,
        unlogged=as_names(unlogged),
        opaque=as_names(opaque),
        unordered=unordered,
        require_stop=require_stop,
        waive=as_names(waive),
        settings=Settings.of(settings),
        limits=as_limits(states=states, seconds=seconds, memory=memory),
        progress=lambda so_far: relay.progress(*so_far),
        should_stop=relay.should_stop,
        on_verdict=relay.partial_result,
    )
