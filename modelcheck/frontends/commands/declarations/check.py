"""The arguments and options of `modelcheck check`."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING, Literal

import click

from modelcheck.core.results.phase import SKIPPABLE
from modelcheck.frontends.commands.help import GroupedCommand
from modelcheck.frontends.commands.options import (
    COLOR,
    LIMITS,
    SEARCH,
    SETTINGS,
    STATS,
    Seconds,
    html_report,
    reports,
    selection,
    shared,
    start_from,
)
from modelcheck.support.effort import effort_so_far

if TYPE_CHECKING:
    from collections.abc import Sequence

    from modelcheck.checking.options import CheckOptions, Vacuity
    from modelcheck.frontends.commands.console import Console
    from modelcheck.frontends.commands.file_cache import CachedFile
    from modelcheck.frontends.commands.loader import Selection


_SKIPPABLE = {phase.replace(" ", "-"): phase for phase in SKIPPABLE}


@click.command("check", cls=GroupedCommand)
@click.option(
    "--emit", type=click.Choice(["ir", "layout"]), hidden=True,
    help="Instead of searching, print the LLVM IR of each search, or the memory layout of a state.",
)  # fmt: skip
@click.option(
    "--skip", type=click.Choice(list(_SKIPPABLE)), multiple=True, hidden=True,
    help="For debugging, leave out a phase. A check in which it was due does not pass.",
)  # fmt: skip
@click.option(
    "--before-prove", is_flag=True, hidden=True,
    help="For the GitHub action, which runs `prove` next: skip each file that has only proofs.",
)  # fmt: skip
@click.option(
    "--vacuity", type=click.Choice(["error", "warn", "off"]),
    help="How to report properties that are vacuous (trivially true) and actions that are never "
    "enabled.  [default: a property that no check triggers is undecided; warn of the rest, if "
    "all checks of the file run with their own settings]",
)  # fmt: skip
@click.option(
    "--grow", type=Seconds(min=0), metavar="SECONDS",
    help="After each check that holds, spend up to SECONDS on larger instances (more members, "
    "higher bounds, more faults), and show the smallest one that fails.",
)  # fmt: skip
@click.option(
    "--cache", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Cache verdicts in DIR, and skip the checks that have not changed.",
)  # fmt: skip
@click.option(
    "--base", metavar="REV",
    help="Compare with the merge base of the Git revision REV and HEAD: name the edit that makes a "
    "check fail, and warn if a changed property or check hides a violation.",
)  # fmt: skip
@click.option(
    "--hunt", type=click.Choice(["on", "off"]), default="on", show_default=True,
    help="Whether a long search spends a tenth of its time on random runs, which may find a "
    "violation that the search does not reach.",
)  # fmt: skip
@click.option(
    "--seed", type=click.IntRange(min=0, max=(1 << 64) - 1), metavar="S", default=0,
    show_default=True,
    help="Random seed of the checks that ask for random runs. The same seed gives the same runs.",
)  # fmt: skip
@start_from
@click.option("--watch", is_flag=True, help="Run the checks again whenever a file is saved.")
@html_report
@click.option(
    "--tla", type=click.Path(file_okay=False, path_type=Path), metavar="DIR",
    help="Also write each check into DIR as a TLA+ module, with a configuration for TLC.",
)  # fmt: skip
@reports()
@shared(*SETTINGS, *LIMITS, *SEARCH, STATS, COLOR)
@selection("check")
def run(
    options: CheckOptions,
    out: Console,
    selected: Selection,
    emit: Literal["ir", "layout"] | None,
    skip: tuple[str, ...],
    before_prove: bool,
    vacuity: Vacuity | None,
    grow: float | None,
    cache: Path | None,
    base: str | None,
    hunt: Literal["on", "off"],
    seed: int,
    start: str | None,
    watch: bool,
    tla: Path | None,
) -> None:
    """Run all checks in the files, or only the named ones.

    FILE is a path (`.model` is optional), a directory, or the name of a shipped protocol such as
    fencing/fenced_leader (without `.model`). A directory stands for all *.model files below it,
    except hidden ones and those in `site-packages`, which get a warning.

    A check passes if its verdict is the one that the file expects. The exit code is 0 if all
    checks pass, 1 if one fails, 2 if a file or the command line is invalid, and 3 if a check is
    undecided.
    """
    began = effort_so_far()
    from attrs import evolve

    from modelcheck.engines.native.options import Hunting

    search = evolve(options.search, cache=cache, hunt=Hunting() if hunt == "on" else None)
    options = evolve(options, search=search, vacuity=vacuity, grow=grow, base=base, seed=seed)
    options = evolve(options, skipped=frozenset(_SKIPPABLE[name] for name in skip))
    if (emit or watch) and out.wants_ci:
        raise click.UsageError("`--emit` and `--watch` cannot be combined with reports")
    if emit and tla is not None:
        raise click.UsageError("`--emit` cannot be combined with `--tla`")
    whole_searches = {
        "--base": base,
        "--checkpoint": search.checkpoint,
        "--cluster": search.cluster,
        "--emit": emit,
        "--grow": grow is not None,
        "--tla": tla,
        "--watch": watch,
    }
    for name, is_given in whole_searches.items():
        if start is not None and is_given:
            raise click.UsageError(f"`--from` cannot be combined with `{name}`")
    if watch:
        from modelcheck.frontends.commands.watch import watch_checks

        if emit or out.format != "text":
            raise click.UsageError("`--watch` cannot be combined with `--emit` or `--format`")
        watch_checks(options, out, selected, tla)
        return
    from modelcheck.frontends.commands.check import Checking
    from modelcheck.frontends.commands.loader import Loader
    from modelcheck.language.loading.file import File

    file_cache = None
    # These options write other files, or report on the work of this very run.
    needs_work = emit or tla or grow is not None or options.stats or search.checkpoint
    if cache is not None and selected.has_only_paths and start is None and not needs_work:
        from modelcheck.frontends.commands.file_cache import FileCache

        file_cache = FileCache(cache, options, out)
    files: Sequence[tuple[File | CachedFile, list[str]]]
    if start is None:
        loader = Loader(out, cache=file_cache, before_prove=before_prove)
        files = loader.to_check_or_cached(selected)
    else:
        options, files = Loader(out).to_check_from(selected, start, options)
    checking = Checking(options, out, tla=tla, cache=file_cache)
    if emit is not None:
        for file, names in files:
            assert isinstance(file, File)
            checking.emit(file, names, emit)
    else:
        checking.check_files(files)
        checking.show_effort(began)
