"""`conform --object`, which checks recorded histories for linearizability."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from pathlib import Path

from modelcheck import api
from modelcheck.commands.console import Console, write_file
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import stages
from modelcheck.conformance.histories import report
from modelcheck.conformance.histories.checker import HistoryChecker
from modelcheck.conformance.histories.objects import load_object
from modelcheck.conformance.records.mapping import load_function
from modelcheck.text import visible


def check_histories(
    options: Options,
    out: Console,
    object: str,
    file: api.File | None,
    logs: Sequence[str],
    svg: Path | None,
    *,
    separately: bool,
    fields: Mapping[str, str],
    map: str | None,
    skew: float,
    waivers: Sequence[str],
) -> None:
    """Check histories and print the results. Raises KeyboardInterrupt after an interruption.

    svg         where to draw the first violation
    separately  true if each file is a history of its own
    map         the mapping function, as `FILE:FUNCTION`
    """
    out.answer["histories"] = []
    histories = []
    with out.guarded("reading the histories"):
        checker = HistoryChecker(load_object(object, file), options.limits, waivers, skew)
        function = None if map is None else load_function(map)
        histories = checker.read(logs, separately=separately, fields=fields, map=function)
    for files in histories:
        with out.guarded(f"the history {files[0].path}"):
            out.start_item()
            with stages(files[0].path, "events") as bar:
                result = checker.check(files, lambda so_far: bar.show(*so_far))
            out.start_item()  # the report gets its own time, even if the search has used up its own
            out.add(report.history_report(result, out.report_options))
            if svg is not None and result.violation is not None:
                write_file(svg, report.picture(result))
                out.say(f"wrote {visible(svg.as_posix())}")
                svg = None
        interruption.leave()
