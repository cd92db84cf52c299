"""The pages that exist only on the site: commands, diagnostics, models and counterexamples.

They are made from files of the repository. Nothing is searched.
"""

from __future__ import annotations

import re
from functools import cache
from html import escape
from itertools import groupby
from pathlib import Path

import click
from attrs import frozen

from modelcheck.explaining.diagnose.replay import Departure, open_run
from modelcheck.explaining.runs.results import explain_result
from modelcheck.frontends.browse.page import Document, page
from modelcheck.frontends.browse.static_report import INDEX, record_entry, record_pages, rendered
from modelcheck.frontends.cli import program
from modelcheck.frontends.commands.assumption_pages import module_page
from modelcheck.frontends.commands.record import known
from modelcheck.frontends.running.records import file_of
from modelcheck.language.loading import loader
from modelcheck.report.checks.finding_picture import picture_of_finding
from modelcheck.report.checks.replay import record_notes
from modelcheck.report.help import explanations
from modelcheck.report.trace.picture.svg import svg

ROOT = Path(__file__).resolve().parents[2]

_REPORT = "counterexamples/report"
_NOT_SEARCHED = "---\nsearch:\n  exclude: true\n---"


def pages() -> dict[str, str]:
    """Markdown, by its path on the site."""
    return {
        "reference/commands.md": _commands(),
        "reference/diagnostics.md": _diagnostics(),
        "reference/stages.md": _stages(),
        "counterexamples/gallery.md": gallery_page(gallery()),
    }


def file_page(name: str) -> str:
    """A page that shows a file of the repository."""
    path = ROOT / name
    parts = [_NOT_SEARCHED, f"# {path.name}", f"`{name}`"]
    file = name.removeprefix("protocols/").removesuffix(".model")
    if any(run["file"] == file for run, _ in gallery().runs):
        anchor = file.replace("/", "")
        parts[-1] += f" · [its counterexamples](../../counterexamples/gallery.md#{anchor})"
    parts.append(f"````{path.suffix[1:]}\n{path.read_text('utf-8').rstrip()}\n````")
    return "\n\n".join(parts)


def _table(*rows: tuple[str, ...]) -> str:
    head, *body = (f"| {' | '.join(row)} |" for row in rows)
    return "\n".join([head, "|---" * len(rows[0]) + "|", *body])


# --- reference -----------------------------------------------------------------------


def _commands() -> str:
    top = click.Context(program, info_name="modelcheck")
    commands = sorted((name, each) for name, each in program.commands.items() if not each.hidden)
    rows = [(f"[`{name}`](#{name})", each.get_short_help_str(100)) for name, each in commands]
    parts = ["# Commands", "This page lists every command and its options."]
    parts.append("`modelcheck COMMAND --help` prints the same text in a terminal.")
    parts.append("The [debugging options](../docs/reference/debugging.md) have their own page.")
    parts.append(_table(("command", "purpose"), *rows))
    for name, command in commands:
        context = click.Context(command, top, name)
        usage = " ".join([context.command_path, *command.collect_usage_pieces(context)])
        parts += [f"## {name}", f"```text\n{usage}\n```"]
        parts += [_text(each) for each in (command.help or "").split("\n\n")]
        for title, options in command.option_groups(context).items():
            rows = [(f"`{flags}`", _text(description)) for flags, description in options]
            parts.append(_table((title, ""), *rows))
    return "\n\n".join(parts)


def _text(help: str) -> str:
    """Text for a terminal as one line of Markdown."""
    line = " ".join(help.replace("\b", "").split())
    return re.sub(r"(`[^`]*`)|[*<|\[]", lambda found: found[1] or f"&#{ord(found[0])};", line)


def _diagnostics() -> str:
    rows = []
    for id, summary in explanations.summaries().items():
        link = f"[`{id}`](../modelcheck/report/help/explain/{id}.md)"
        rows.append((link if explanations.page(id) else f"`{id}`", _text(summary)))
    about = "Every error and warning has an id, shown in brackets on its first line. "
    about += "An id with a link has a page that says more than the message. "
    about += "`modelcheck explain ID` prints the same page in a terminal."
    return "\n\n".join(["# Diagnostics", about, _table(("id", "meaning"), *rows)])


def _stages() -> str:
    """What `modelcheck explain` says about each stage that the guide to pipelines lists."""
    guide = (ROOT / "docs" / "how-to" / "pipelines.md").read_text("utf-8")
    cells = re.findall(r"(?m)^\| ([^|]*) \|", guide.partition("## The stages")[2])
    parts = ["# Stages of a pipeline", "The settings, defaults and assumptions of each stage."]
    for name in re.findall(r"`(\w+)`", " ".join(cells)):
        parts += [f"## {name}", f"```text\n{module_page(name)}\n```"]
    return "\n\n".join(parts)


# --- counterexamples -----------------------------------------------------------------


@frozen
class Gallery:
    """The recorded counterexamples on the site.

    files  the pages and the pictures, by their paths on the site
    runs   for each run its page data, and the path of its page; its picture ends in `.svg` instead
    """

    files: dict[str, str]
    runs: list[tuple[Document, str]]


@cache
def gallery() -> Gallery:
    """Replay every record, and make its picture and its page as `check --html` does."""
    load, entries, pictures = cache(loader.load), [], {}
    for path, recorded in known(ROOT / "counterexamples"):
        file = file_of(recorded, path, load)
        check = file[recorded.check]
        name = path.relative_to(ROOT).as_posix()
        entries.append(record_entry(recorded, record_pages(file, check, recorded, name)))
        for run in recorded.runs:
            opened = open_run(check, run)
            if isinstance(opened.result, Departure):
                raise ValueError(f"{name} no longer fits its model: {opened.result}")
            picture = picture_of_finding(opened.check, explain_result(opened.check, opened.result))
            pictures[recorded.file, check.name, run.name] = svg(
                picture, f"{recorded.file} {check.name}", notes=record_notes(opened.result)
            )
    files, runs = {}, []
    for name, document in rendered("Counterexamples", entries):
        place = f"{_REPORT}/{name}"
        files[place] = page(document)
        if document["kind"] == "run":
            runs.append((document, place))
            files[_picture(place)] = pictures[
                document["file"], document["check"], document["property"]
            ]
    return Gallery(files, runs)


def page_of_record(name: str) -> str | None:
    """The path on the site of the first run of the record `counterexamples/FILE/CHECK.json`."""
    runs = gallery().runs
    return next(
        (at for run, at in runs if name == f"counterexamples/{run['file']}/{run['check']}.json"),
        None,
    )


def _picture(place: str) -> str:
    return f"{place.removesuffix('.html')}.svg"


def gallery_page(made: Gallery) -> str:
    """The page with a picture of each run, which links to its interactive page."""
    parts = [
        "---\nhide: [toc]\n---",
        "# A gallery of counterexamples",
        "Each picture shows a run that modelcheck found in one of the shipped models "
        "([how to read one](../docs/how-to/pictures.md)). Select one to step through it, "
        f"or [filter the list](../{_REPORT}/{INDEX}).",
    ]
    for file, runs in groupby(made.runs, lambda each: each[0]["file"]):
        cards = [
            f'<a href="../{place}"><img loading="lazy" alt="" src="../{_picture(place)}">'
            f"<b>{run['check']}</b> {escape(run['title'])}</a>"
            for run, place in runs
        ]
        parts += [f"## {file}", f'<div class="gallery">{"".join(cards)}</div>']
    return "\n\n".join(parts)
