"""The gallery in counterexamples/: a record and a page for each check that docs/gallery.toml lists.

    python -m tests.protocols.gallery [--search] [FILE...]

replays the records, writes their pages and the index again, and deletes what is not listed. With
`--search`, it first runs the checks and records them again, with their titles. A FILE is a
name such as `consensus/raft`; the default is all of them.
"""

from __future__ import annotations

import os
from collections.abc import Collection
from functools import cache
from itertools import groupby
from pathlib import Path

import click

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.advice import Advice, with_advice
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.explaining.advisers import Topic
from modelcheck.explaining.diagnose.continuation import continued_traces
from modelcheck.explaining.diagnose.holding_check import holding_check
from modelcheck.explaining.diagnose.replay import Departure, open_run
from modelcheck.frontends.commands.record import INDEX, with_preferred_runs, worth_keeping
from modelcheck.frontends.running.runner import Runner
from modelcheck.report.checks import recorded
from modelcheck.report.markup import plain
from tests import rendering

from .gallery_list import FOLDER, Exhibit, exhibits
from .mechanisms import ROOT, claims, outcome, shipped_protocol

# This index has no seal, so `record` refuses to write into the folder.
HEAD = """\
# A gallery of failures

Each page shows a run in which a protocol goes wrong: what happens, the steps that cause
it, and a picture ([how to read one](../docs/how-to/pictures.md)). Most of the runs show why a
system needs one of its rules, by removing that rule from the model. A link "known case" leads to
the bug report, analysis or source code that describes the same failure in the original system.

To step through the runs in a browser, run `modelcheck browse counterexamples` in a clone of this
repository. For a failing check that is not shown here, run `modelcheck trace FILE CHECK`.
"""
FOOT = """\
`python -m tests.protocols.gallery` generates this folder from the list in `docs/gallery.toml`.
"""


def searched_record(exhibit: Exhibit) -> str:
    """Run the check, and return the text of its record."""
    file = shipped_protocol(exhibit.file)
    found = outcome(exhibit.file, exhibit.check)
    found = with_advice(found, Advice(continued_traces=continued_traces(found)))
    found = Runner(CheckOptions()).explain(found, Topic.LEADING_RUN)
    found, shown = with_preferred_runs(file[exhibit.check], found, worth_keeping(file, found))
    assert found.as_expected and shown, f"{exhibit.file} {exhibit.check} has nothing to record"
    return recorded.write(exhibit.file, file.about, found, shown, title=exhibit.title)


def pages(exhibit: Exhibit) -> dict[str, str]:
    """Replay the record, and return its page and pictures by file name. Raises Departure.

    The pages name the model as it is called from the working directory, which should be ROOT.
    """
    file = shipped_protocol(exhibit.file)
    check, results = file[exhibit.check], []
    for run in parse_record(exhibit.record.read_text("utf-8")).runs:
        opened = open_run(check, run)
        if isinstance(opened.result, Departure):
            opened.result.add_note(f"in {exhibit.record}; record it again with --search")
            raise opened.result
        check = opened.check
        results.append(opened.result)
    folder = exhibit.record.parent.relative_to(ROOT).as_posix()
    options = {"title": exhibit.title, "folder": folder, "holding": holding_check(file, check)}
    return rendering.pages(exhibit.file, file.about, check, results, **options)


def index() -> str:
    """The text of counterexamples/README.md."""
    parts = [HEAD.rstrip()]
    for system, group in groupby(exhibits(), lambda each: each.system):
        parts += [f"## {system}", "\n".join(map(_line, group))]
    return "\n\n".join([*parts, FOOT])


def _line(exhibit: Exhibit) -> str:
    link = f"[{plain(exhibit.title)}]({exhibit.file}/{exhibit.check}.md)"
    report = _reports().get((exhibit.file, exhibit.check))
    return f"- {link} · [known case]({report})" if report else f"- {link}"


@cache
def _reports() -> dict[tuple[str, str], str]:
    """The source of each known case, by the file and the check that reproduce it."""
    return {(each.file, each.check): each.source for each in claims() if each.source}


def unlisted() -> list[Path]:
    """The files in the folder that belong to no entry."""
    listed = {each.record.with_suffix("") for each in exhibits()}
    return [
        path
        for path in sorted(FOLDER.rglob("*.*"))
        if path != FOLDER / INDEX and path.with_name(path.name.partition(".")[0]) not in listed
    ]


@click.command(help=__doc__)
@click.option("--search", is_flag=True, help="Run the checks, and record them again.")
@click.argument("files", nargs=-1)
def main(search: bool, files: Collection[str]) -> None:
    os.chdir(ROOT)
    for exhibit in (each for each in exhibits() if not files or each.file in files):
        folder = exhibit.record.parent
        if search or not exhibit.record.exists():
            folder.mkdir(parents=True, exist_ok=True)
            exhibit.record.write_text(searched_record(exhibit), "utf-8")
        made = pages(exhibit)
        for old in folder.glob(f"{exhibit.check}.*svg"):
            old.unlink()
        for name, text in made.items():
            (folder / name).write_text(text, "utf-8")
    for path in unlisted():
        path.unlink()
    (FOLDER / INDEX).write_text(index(), "utf-8")


if __name__ == "__main__":
    main()
