"""Runs a command under its shared options: builds its `CheckOptions` and its `Console`."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import closing

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.settings import Settings
from modelcheck.engines.native.control_groups import processors
from modelcheck.engines.native.options import HAND_OVER, SearchOptions
from modelcheck.frontends.commands.console import HTML_REPORT, Console
from modelcheck.frontends.commands.events import ExitCode
from modelcheck.frontends.commands.interruption import TimeUp, interruption
from modelcheck.frontends.commands.option_groups import (
    LimitsGroup,
    OutputGroup,
    SearchGroup,
    SettingsGroup,
)
from modelcheck.frontends.commands.terminal import NOT_DECIDED, Printer, complain
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits


def invoke(
    command: Callable[[CheckOptions, Console], object],
    *,
    name: str,
    settings: SettingsGroup,
    limits: LimitsGroup,
    search: SearchGroup,
    output: OutputGroup,
) -> int:
    """Run a command within `--total-seconds`, write its reports, and return its exit code."""
    options = CheckOptions(search=_search_options(search, limits), stats=output.stats)
    out = _console(name, output, limits)
    out.start_item()
    try:
        with interruption.within(limits.total_seconds), closing(out):
            # If a report file cannot be written, that is reported now and the command does not run.
            if out.empty_ci_files():
                overrides = _read_settings(settings, out)
                if overrides is not None:
                    command(options.with_settings(overrides), out)
    except TimeUp as stopped:
        complain(str(stopped))
        out.emit(ExitCode(NOT_DECIDED))
    return out.ledger.exit_code()


def _search_options(search: SearchGroup, limits: LimitsGroup) -> SearchOptions:
    return SearchOptions(
        limits=Limits(
            states=limits.states, depth=limits.depth, seconds=limits.seconds, memory=limits.memory
        ),
        disk=search.disk,
        threads=search.threads or processors(),
        checkpoint=search.checkpoint,
        cluster=search.cluster,
        hand_over=search.hand_over or HAND_OVER,
        keep_going=search.keep_going,
        engine=search.engine,
        symmetry=search.symmetry == "on",
    )


def _console(command: str, output: OutputGroup, limits: LimitsGroup) -> Console:
    if output.format_ == "text":
        printer = Printer(output.color)
    else:
        printer = Printer("never", verbatim=True)
    paths = {
        "junit": output.junit,
        "sarif": output.sarif,
        "markdown": output.markdown,
        HTML_REPORT: output.html_report,
    }
    ci_files = {name: path for name, path in paths.items() if path is not None}
    return Console(
        printer,
        output.format_,
        ci_files,
        seconds=limits.seconds,
        appends_html=output.appends_html,
        command=command,
    )


def _read_settings(settings: SettingsGroup, out: Console) -> Settings | None:
    """Read `-D`, `--without` and `--faults`. Report an error in them, and return None then."""
    # This loads the front end, which takes a while. By now stale reports have been emptied, and
    # `--total-seconds` is running.
    from modelcheck.language.loading.settings import read_options

    removed = ((rule, "without") for rule in settings.without)
    try:
        return read_options((*settings.definitions, *removed), settings.faults)
    except SpecError:
        with out.guarded("reading the options"):  # so that JSON output has the diagnostics too
            raise
        return None
