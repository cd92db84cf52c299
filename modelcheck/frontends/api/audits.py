"""`modelcheck.audit`."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.auditing.audit import run_audit
from modelcheck.auditing.result import Audit
from modelcheck.auditing.settings import AuditSettings
from modelcheck.core.results.caveats import Caveats, Gap
from modelcheck.frontends.api.arguments import (
    StrPath,
    as_file,
    require_integer,
    require_optional_integer,
    require_range,
    require_string,
    thread_count,
)
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.language.loading.file import File


def audit(
    file: File | StrPath,
    *checks: str,
    lines: Sequence[int] = (),
    max_faults: int = 3,
    larger: int = 1,
    strict: bool = False,
    thorough: bool = False,
    states: int | None = None,
    seconds: float | None = None,
    threads: int | None = None,
    reporter: Reporter | None = None,
) -> Audit:
    """Find whether the checks of a protocol would notice a bug, and which faults it tolerates.

    For a data pipeline, find which incidents it survives and what to change: see `Audit.pipelines`.
    That takes a few searches for each incident, each of at most 10 times `states`. Without
    `checks`, the first check is audited.

    file        a path, the name of a shipped protocol, or a loaded file
    checks      the checks to audit; all if none is given. Fault tolerance and fairness are examined
                for each one that is given, or else for the first one that requires the most
                properties to hold, preferring checks that remove no named rule
    lines       if given, try only the mutants of these lines
    max_faults  try each fault budget from 0 to this number, besides an unlimited one
    larger      try the mutants that no check notices with sizes that are larger by up to this total
    strict      also fail for an ordinary line that no property depends on
    thorough    skip no search to save time, and do not pass if a larger instance does not finish
    states      the unit of the audit's work; by default 200,000
    seconds     the time limit of the whole audit
    threads     how many processes search mutants. Unlike the command, this function forks only if
                it is given more than 1, and then only on Linux and if there is no other thread
    reporter    gets the items of each stage, and the audit so far after each of its sections

    Raises SpecError if the file is invalid, a check is unknown, or there is nothing to audit, and
    ValueError for an invalid option.

    Cost: by default about 6 times `states` plus 10 times the states of the checks, and a search
    for each named rule that no check removes. It is more if a property seems never to fail, and
    with `strict`: up to one search per check for each of about two mutants per line of an action,
    and about 10 times `states` more in the larger instances.
    """
    for name in checks:
        require_string("checks", name)
    require_integer("max_faults", max_faults, 0)
    require_optional_integer("states", states, 1)
    lines = tuple(lines)  # the loop would use up an iterator, and no lines means the whole file
    for line in lines:
        require_integer("lines", line, 1)
    require_integer("larger", larger, 0, 8)
    require_range("seconds", seconds, 0)
    options = AuditSettings(
        lines=lines,
        max_faults=max_faults,
        larger=larger,
        strict=strict,
        thorough=thorough,
        states=AuditSettings().states if states is None else states,
        seconds=seconds,
        processes=1 if threads is None else thread_count(threads),
    )
    relay = Relay(reporter)
    return run_audit(
        as_file(file),
        checks,
        options,
        progress=lambda so_far: relay.progress(so_far.stage, so_far.done, so_far.total),
        should_stop=relay.should_stop,
        on_section=lambda so_far, _section: relay.partial_result(_still_running(so_far)),
    )


def _still_running(so_far: Audit) -> Audit:
    """Add a gap, because an audit that has found nothing yet must not count as passed."""
    return evolve(so_far, left_out=Caveats(gaps=(Gap(None, "the audit is still running"),)))
