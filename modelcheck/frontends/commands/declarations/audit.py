"""The arguments and options of `modelcheck audit`."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from modelcheck.frontends.commands import completion
from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.option_groups import LimitsGroup
from modelcheck.frontends.commands.options import (
    COLOR,
    THREADS,
    Seconds,
    option_in,
    reports,
    shared,
)

if TYPE_CHECKING:
    from modelcheck.checking.options import CheckOptions
    from modelcheck.frontends.commands.console import Console


@click.command("audit", cls=GroupedCommand)
@click.argument("file", shell_complete=completion.files)
@click.argument("checks", nargs=-1, metavar="[CHECK]...", shell_complete=completion.checks)
@click.option(
    "--line", "lines", type=click.IntRange(min=1), multiple=True, metavar="N",
    help="Only try the mutants of line N. May be repeated.",
)  # fmt: skip
@click.option(
    "--max-faults", type=click.IntRange(min=0), default=3, show_default=True, metavar="N",
    help="Try each fault budget from 0 to N, besides an unlimited one.",
)  # fmt: skip
@click.option(
    "--larger", type=click.IntRange(min=0, max=8), default=1, show_default=True, metavar="N",
    help="Try the mutants that no check notices with sizes that are larger by up to N in total.",
)  # fmt: skip
@click.option(
    "--strict", is_flag=True,
    help="Also fail for an ordinary line that no property depends on; this searches every mutant.",
)  # fmt: skip
@click.option(
    "--thorough", is_flag=True,
    help="Skip no search to save time, and exit with 3 if a larger instance does not finish.",
)  # fmt: skip
@click.option(
    "--trace", "shown_runs", type=click.IntRange(min=1), multiple=True, metavar="N",
    help="Also show the run that the audit of a pipeline marks with [N]. May be repeated.",
)  # fmt: skip
@option_in(
    LimitsGroup, "--seconds", type=Seconds(min=0), metavar="T",
    help="Stop the audit after T seconds, and report partial results.",
)  # fmt: skip
@option_in(
    LimitsGroup, "--states", type=click.IntRange(min=1), metavar="N",
    help="The unit of the audit's work: it searches a few times N states, besides the checks.  "
    "[default: 200,000]",
)  # fmt: skip
@reports()
@shared(THREADS, COLOR)
def run(
    options: CheckOptions,
    out: Console,
    file: str,
    checks: tuple[str, ...],
    lines: tuple[int, ...],
    max_faults: int,
    larger: int,
    strict: bool,
    thorough: bool,
    shown_runs: tuple[int, ...],
) -> None:
    """Find gaps in the properties, and the fault tolerance.

    The command puts one small bug at a time into the protocol, and sees which property notices it.
    It fails for a property that is trivial or missing, a named rule that nothing depends on, and
    a check that is too small. Then it finds the fewest faults that violate each property. Without
    CHECK, all checks of the file are used.

    For a data pipeline, it tries the incidents of the stages instead, such as a lost disk, and
    proposes one set of changes against them. Each change is a finding. Without CHECK, it uses the
    first check.

    The exit code is 0 if there is no finding or the file accepts each with a comment such as
    `# audit(never-broken): REASON`, 1 if there is one or a check fails, and 3 if the audit did not
    finish.
    """
    from modelcheck.auditing.settings import AuditSettings
    from modelcheck.frontends.commands.audit import audit_file
    from modelcheck.frontends.commands.loader import load_single

    settings = AuditSettings(
        lines=lines,
        max_faults=max_faults,
        larger=larger,
        strict=strict,
        thorough=thorough,
        states=options.limits.states or AuditSettings().states,
        seconds=options.limits.seconds,
        processes=options.search.threads,
    )
    for loaded in load_single(out, file, "`audit` takes a single file"):
        audit_file(options, out, loaded, checks, settings, shown_runs)
