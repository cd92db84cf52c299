"""Runs the checks of a project. This is the only file of the package that calls modelcheck."""

from __future__ import annotations

from collections.abc import Callable, Mapping, Sequence
from contextlib import chdir
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import TypeAlias

from attrs import evolve, field, frozen

import modelcheck
from modelcheck.language.loading import loader, shipped
from modelcheck.language.loading.file import File
from modelcheck.language.parse.parser import keywords
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from modelcheck.support.diagnostics import Severity, SpecError
from modelcheck.support.limits import Limits
from tests.searching import plain_search

from .project import Project

LIBRARY = shipped.specs_directory()
STARTERS = Path(modelcheck.__file__).with_name("frontends") / "starters"

LIMITS = Limits(states=30)
"""A search ends after a whole level, so its counts do not depend on the order of the actions."""


def reserved_words() -> set[str]:
    """Return the words that have a meaning of their own in some places."""
    return {*keywords(), *BUILTINS, "end", "self", "used"}


@frozen
class Rejection:
    """The ids of the errors for which a file or a check was rejected."""

    ids: frozenset[str]
    message: str = field(eq=False)


@frozen
class Results:
    """What a search has found, without anything that depends on the order of declarations.

    verdicts  the name of each property, its verdict, and the length of its shortest trace
    counts    the distinct and generated states, and the depth
    enabled   how often each action was enabled, in ascending order
    """

    verdicts: list[tuple[str, str]]
    counts: tuple[int, int, int]
    enabled: list[int]
    assumptions: frozenset[str]
    as_expected: bool | None

    def renamed(self, new_name: Callable[[str], str]) -> Results:
        """Translate the names of the properties and assumptions."""
        verdicts = sorted((new_name(name), verdict) for name, verdict in self.verdicts)
        assumptions = frozenset(map(new_name, self.assumptions))
        return evolve(self, verdicts=verdicts, assumptions=assumptions)


Observation: TypeAlias = Mapping[str, Results | Rejection] | Rejection
"""The results by check, or the rejection of the whole file."""


def observe(project: Project, checks: Sequence[str]) -> Observation:
    """Load a project from disk once, and run these checks in order."""
    with TemporaryDirectory() as folder:
        root = Path(folder)
        project.write(root)
        with chdir(root / project.directory):
            try:
                file = loader.load(project.argument(root))
            except SpecError as error:
                return _rejection(error)
            return {name: _run(file, name) for name in checks}


def _run(file: File, name: str) -> Results | Rejection:
    try:
        outcome = plain_search(file[name], LIMITS, "reference", keep_going=True)
    except SpecError as error:
        return _rejection(error)
    stats = outcome.stats
    return Results(
        sorted((each.name, f"{each.verdict.value} {each.steps}") for each in outcome.results),
        (stats.distinct, stats.generated, stats.depth),
        sorted(count for _, count in stats.enabled),
        frozenset(map(str, outcome.check.model.assumptions)),
        outcome.as_expected,
    )


def _rejection(error: SpecError) -> Rejection:
    errors = [each for each in error.diagnostics if each.severity is Severity.ERROR]
    return Rejection(frozenset(each.id for each in errors), str(error))
