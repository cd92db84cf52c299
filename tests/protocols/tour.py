"""The pages of the tour: `python -m tests.protocols.tour` writes them anew, with their pictures.

docs/tour.toml has the words. Pictures, tables and answers come from running its commands.
"""

from __future__ import annotations

import re
import shlex
import tempfile
from functools import cache
from itertools import product
from pathlib import Path

from modelcheck.checking.matrix import cells_at, matrix_axes
from modelcheck.frontends.commands.tour import Section, Tour
from tests.command import run

from .gallery_list import linked
from .mechanisms import ROOT, said, shipped_protocol

DOCS = ROOT / "docs" / "generated"
PAGES = {"en": "tour.md", "zh": "tour.zh.md"}
PICTURES = DOCS / "tour"
VERDICT = re.compile(r"(?<=\| )(holds|[\w.]+ (fails|blocks|livelocks)[^|]*)(?= \|)")


def output(command: str, *more: str) -> str:
    """What a command prints. It must end with 0."""
    words = [*shlex.split(command), *more]
    result = run(*words)
    assert result.code == 0, result.both
    return result.both


def picture_name(section: Section) -> str:
    """After file, check and property, so that a new section renames no other picture."""
    _, file, check, name, *_ = shlex.split(section.run)
    return f"{PICTURES.name}/{Path(file).name}.{check}.{name}.svg"


@cache
def picture(command: str) -> tuple[str, str]:
    """What a `trace` command draws, and what became of its property."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "run.svg"
        caption = output(command, "--svg", str(path)).rpartition("run.svg: ")[2].strip()
        return path.read_text("utf-8"), caption


@cache
def table(command: str) -> str:
    """What a `matrix` command prints; a cell that fails links to its page, if it has one."""
    name = shlex.split(command)[1]
    file = shipped_protocol(name)
    places = product(*(axis.values for axis in matrix_axes(file)))

    def with_link(cell: re.Match[str]) -> str:
        check = cells_at(file, file.checks[0].name, next(places))[0]
        return linked(cell[0], name, check.check.name) if check.named else cell[0]

    rows = [row for row in output(command, "--format", "markdown").splitlines() if row[:1] == "|"]
    return VERDICT.sub(with_link, "\n".join(rows))


@cache
def proof_report(command: str) -> str:
    """What a `prove` command prints, without its times and its summary line."""
    report = output(command).strip().rpartition("\n")[0]
    return re.sub(r"  \([\d.]+ s\)", "", report)


def paragraphs(section: Section, phrases: dict[str, str]) -> list[str]:
    """The text of a section on the page. Runs both of its commands."""
    verb, file, *_ = shlex.split(section.run)
    if verb == "matrix":
        shown = table(section.run)
    elif verb == "prove":
        shown = f"```text\n{proof_report(section.run)}\n```"
    else:
        shown = f"![{picture(section.run)[1]}]({picture_name(section)})"
    source = f"[{file}](../../protocols/{file}.model)"
    answer = said(*shlex.split(section.then)[1:3])
    return [
        f"#### {section.number} {section.title}",
        f"**{section.claim}**",
        f"<i>{phrases['first_try']}</i> {section.first_try} ({source})",
        f"```sh\nmodelcheck {section.run}\n```",
        shown,
        section.story,
        f"<i>{phrases['change']}</i> {section.change}",
        f"<details><summary><code>modelcheck {section.then}</code></summary>{answer}</details>",
    ]


def anchor(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading).lower().replace(" ", "-")


def page(tour: Tour) -> str:
    """The document in the tour's language."""
    phrases = tour.phrases
    parts = [f"# {phrases['title']}", phrases["about"], phrases["credit"], phrases["page"]]
    headings = {each.number: f"{each.number} {each.title}" for each in tour.chapters}
    parts.append(" ·\n".join(f"[{each}](#{anchor(each)})" for each in headings.values()))
    for chapter in tour.chapters:
        parts += [f"## {chapter.part}"] if chapter.part else []
        parts.append(f"### {headings[chapter.number]}")
        parts += [f"<i>{phrases['sources']}</i> {chapter.sources}"] if chapter.sources else []
        parts += [line for each in chapter.sections for line in paragraphs(each, phrases)]
    return "\n\n".join(parts) + "\n"


def documents() -> dict[str, str]:
    """By their names below docs/generated/: both pages and all pictures."""
    sections = [each for chapter in Tour.read("en").chapters for each in chapter.sections]
    drawn = {picture_name(s): picture(s.run)[0] for s in sections if s.run.startswith("trace ")}
    return drawn | {name: page(Tour.read(language)) for language, name in PAGES.items()}


if __name__ == "__main__":
    made = documents()
    PICTURES.mkdir(exist_ok=True)
    for old in PICTURES.glob("*.svg"):
        old.unlink()
    for name, text in made.items():
        (DOCS / name).write_text(text, encoding="utf-8")
