"""The `tour` command: a guided tour of protocol mechanisms, each shown by running a command.

The text is docs/tour.toml, from which the tour's pages in docs/generated/ are written too.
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
    """One step of the guided tour: a claim, and the commands that demonstrate it.

    number     the chapter and step, such as `6.2`
    first_try  the design that most people would try first
    run        the command that shows the result of that design, without `modelcheck`
    story      an explanation of that command's output
    change     one thing to change, and the question that this raises
    then       the command that answers the question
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
    """One chapter of the guided tour, with its steps.

    part  the heading of the part of the tour that this chapter begins, or ""
    """

    number: str
    title: str
    stations: tuple[Station, ...]
    part: str = ""


@frozen
class Tour:
    """The chapters of the guided tour in one language.

    phrases  the fixed texts that are printed around the steps
    """

    phrases: dict[str, str]
    chapters: tuple[Chapter, ...]

    @classmethod
    def read(cls, language: str) -> Tour:
        """Load the tour from docs/tour.toml in the language `en` or `zh`."""
        source = _in(language, tomllib.loads(shipped.document("tour.toml").read_text("utf-8")))
        chapters = []
        for number, chapter in enumerate(source["chapter"], start=1):
            stations = enumerate(chapter.pop("station"), start=1)
            here = tuple(Station(f"{number}.{n}", **each) for n, each in stations)
            chapters.append(Chapter(str(number), stations=here, **chapter))
        return cls(source["phrases"], tuple(chapters))

    def contents(self) -> str:
        """Return the tour's table of contents, with a line for each chapter."""
        lines = wrap_prose(self.phrases["about"], terminal_width())
        for each in self.chapters:
            lines += ["", each.part] if each.part else []
            lines.append(f"{each.number:>4}  {each.title}")
        return "\n".join([*lines, "", *wrap_prose(self.phrases["begin"], terminal_width())])

    def stations(self, number: str) -> list[Station]:
        """Return the steps of a chapter (`6`), or the single step with this number (`6.2`)."""
        return [s for c in self.chapters for s in c.stations if number in (c.number, s.number)]

    def visit(self, stations: Sequence[Station], run: Callable[[list[str]], int]) -> int:
        """Print the tour's steps and run their commands; return the most severe exit code.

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
