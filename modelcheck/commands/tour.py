"""One call of `tour`: claims about mechanisms, each with the command that bears it out.

The text is docs/tour.toml, from which docs/tour.md and docs/tour.zh.md are written too.
"""

from __future__ import annotations

import shlex
import tomllib
from collections.abc import Callable, Sequence
from typing import Any

from modelcheck import shipped
from modelcheck.commands.interruption import interruption
from modelcheck.commands.terminal import Printer, terminal_width, worst
from modelcheck.lazy_attrs import frozen
from modelcheck.text import wrap_prose


@frozen
class Station:
    """
    number     `6.2`
    first_try  what most people would try
    run        the command that shows what comes of it, without `modelcheck`
    story      what that command shows
    change     one thing to change, and the question that this raises
    then       the command that answers it
    """

    number: str
    title: str
    claim: str
    first_try: str
    run: str
    story: str
    change: str
    then: str


@frozen
class Chapter:
    """
    part  the heading of the part that it begins, "" if it begins none
    """

    number: str
    title: str
    stations: tuple[Station, ...]
    part: str = ""


@frozen
class Tour:
    """The tour in one language.

    phrases  what stands between the stations' own words
    """

    phrases: dict[str, str]
    chapters: tuple[Chapter, ...]

    @classmethod
    def read(cls, language: str) -> Tour:
        """In `en` or `zh`."""
        source = _in(language, tomllib.loads(shipped.document("tour.toml").read_text("utf-8")))
        chapters = []
        for number, chapter in enumerate(source["chapter"], start=1):
            stations = enumerate(chapter.pop("station"), start=1)
            here = tuple(Station(f"{number}.{n}", **each) for n, each in stations)
            chapters.append(Chapter(str(number), stations=here, **chapter))
        return cls(source["phrases"], tuple(chapters))

    def contents(self) -> str:
        """A line for each chapter."""
        lines = wrap_prose(self.phrases["about"], terminal_width())
        for each in self.chapters:
            lines += ["", each.part] if each.part else []
            lines.append(f"{each.number:>4}  {each.title}")
        return "\n".join([*lines, "", *wrap_prose(self.phrases["begin"], terminal_width())])

    def stations(self, number: str) -> list[Station]:
        """Those of the chapter with this number, or the one that has it."""
        return [s for c in self.chapters for s in c.stations if number in (c.number, s.number)]

    def visit(self, stations: Sequence[Station], run: Callable[[list[str]], int]) -> int:
        """Show the stations; the worst exit code of their commands.

        run  carries out a command, given as words, and returns its exit code
        """
        printer, codes = Printer("never"), []

        def say(*paragraphs: str) -> None:
            for each in paragraphs:
                printer.show("\n".join([*wrap_prose(each, terminal_width()), ""]))

        for each in stations:
            interruption.leave()
            say(f"== {each.number} {each.title}", each.claim)
            say(f"{self.phrases['first_try']} {each.first_try}")
            printer.show(f"$ modelcheck {each.run}")
            codes.append(run(shlex.split(each.run)))
            printer.show("")
            say(each.story, f"{self.phrases['change']} {each.change}")
            printer.show(f"    modelcheck {each.then}\n")
        return worst(codes)


def _in(language: str, source: Any) -> Any:
    """The source with each table of translations replaced by one of them."""
    if isinstance(source, list):
        return [_in(language, each) for each in source]
    if isinstance(source, dict):
        return source.get(language) or {key: _in(language, each) for key, each in source.items()}
    return source
