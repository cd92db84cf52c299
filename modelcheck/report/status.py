"""The status word that begins every result line, the layout of that line, and the summary line.

    PASS   correct   holds: 289 states, depth 15       Node = 2
    XFAIL  unfenced  NoStaleWrite fails after 8 steps  without fenced
    FAIL   renewing  expected to hold, but OneLeader fails after 2 steps  RENEWS = true
    1 failed, 1 passed, 1 failed as expected in 0.6 s

The status says whether a result is the expected one, as in a test runner. The verdict that follows
it says what was found. XFAIL is how the text spells the PASS of a check that expects a failure,
and SAMPLED that of a check whose random runs, for all or some of its properties, have found none.
"""

from __future__ import annotations

import re
from collections.abc import Mapping, Sequence

from attrs import field

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.result import Status
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.text import plural, visible, wrap, wrap_values

INDENT = " " * len("PASS  ")
"""The margin of the notes below a result line."""

XFAIL = "XFAIL"
SAMPLED = "SAMPLED"

_NARROWEST_TEXT = 44
"""Continuation lines are aligned with the verdict only if that leaves them so many columns."""


@frozen
class Columns:
    """What the result lines of a file have in common.

    name, verdict, status  the widths to which these are padded
    inherited  for each check that is `like` another one with a line, the settings of that one
    """

    name: int = 0
    verdict: int = 0
    status: int = 0
    inherited: Mapping[str, Settings] = field(factory=dict, hash=False)


UNALIGNED = Columns()
"""The columns of a result line that stands alone."""


def result_line(
    status: Status,
    name: str,
    verdict: str,
    settings: str = "",
    columns: Columns = UNALIGNED,
    width: int | None = None,
    *,
    is_expected_failure: bool = False,
    is_sampled: bool = False,
) -> str:
    """Format a result line, without a trailing newline. Control characters are escaped.

    width  the column at which to wrap; None for a single line. Settings that do not fit beside the
           verdict go on lines of their own.
    """
    word = XFAIL if is_expected_failure else SAMPLED if is_sampled else status.name
    head = f"{word.ljust(columns.status)}  {visible(name).ljust(columns.name)}  "
    verdict = visible(verdict)
    settings = visible(settings)
    whole = f"{head}{verdict.ljust(columns.verdict)}  {settings}".rstrip()
    if width is None or len(whole) <= width:
        return whole
    if len(unpadded := f"{head}{verdict}  {settings}") <= width:
        return unpadded
    if width - len(head) < _NARROWEST_TEXT:  # the verdict needs the space more than the alignment
        head = f"{head.rstrip()}  "
    hang = " " * len(head) if width - len(head) >= _NARROWEST_TEXT else INDENT
    first, *others = re.split(r"(?<=;) ", verdict)
    lines = wrap(head + first, width, hang)
    for clause in others:  # a clause begins a new line rather than being split
        if len(f"{lines[-1]} {clause}") <= width:
            lines[-1] += f" {clause}"
        else:
            lines += wrap(hang + clause, width, hang)
    if settings:
        lines += [hang + line for line in wrap_values(settings, width - len(hang))]
    return "\n".join(line.rstrip() for line in lines)


def summary_line(
    statuses: Sequence[Status],
    seconds: float,
    *,
    expected_failures: int = 0,
    sampled: int = 0,
    errors: int = 0,
    not_run: int = 0,
    incomplete: bool = False,
    remarks: Sequence[str] = (),
) -> str:
    """Format the last line of a run: `1 failed, 2 passed in 0.6 s`.

    expected_failures  how many of the results that have passed are XFAIL
    sampled     how many of them are SAMPLED
    errors      the number of errors in files, on the command line, or in modelcheck itself
    not_run     the number of selected checks or proofs that have no result
    incomplete  true if the run ended early although the counts do not show it
    remarks     phrases to append, such as `2 from the cache`
    """
    counts = [
        (statuses.count(Status.FAIL), "failed"),
        (statuses.count(Status.PASS) - expected_failures - sampled, "passed"),
        (sampled, "sampled"),
        (expected_failures, "failed as expected"),
        (statuses.count(Status.UNDECIDED), "undecided"),
        (not_run, "not run"),
    ]
    parts = [f"{count:,} {word}" for count, word in counts if count]
    if errors:
        parts.append(plural(errors, "error"))
    if incomplete:
        parts.append("stopped early")
    return "; ".join([f"{', '.join(parts) or 'no checks'} in {seconds:.1f} s", *remarks])
