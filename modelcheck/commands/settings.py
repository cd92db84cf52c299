"""What the command line says about every check. Apart from `options`, which `--help` loads."""

from __future__ import annotations

import sys
import threading
from collections.abc import Mapping
from typing import Any, Literal, TypeAlias

from attrs import evolve, fields_dict

from modelcheck.lazy_attrs import frozen
from modelcheck.model.limits import Limits
from modelcheck.model.settings import option_words
from modelcheck.native.options import SearchOptions
from modelcheck.text import command_line

Vacuity: TypeAlias = Literal["error", "warn", "off"]


@frozen
class Options:
    """What the command line says about every check.

    search    the options of every search
    settings  replaced parameters and sorts, as written: ("Node", "3")
    faults    replaced fault budgets, as written, None if the file's stand
    vacuity   what to do about what never came up in the checks that ran; None: warn, if these are
              all checks of the file as it is written
    shown     terms that traces show beside the state
    grow      seconds for larger instances of each check that holds
    """

    search: SearchOptions
    settings: tuple[tuple[str, str], ...] = ()
    faults: str | None = None
    stats: bool = False
    vacuity: Vacuity | None = None
    explain_fairness: bool = False
    cross_check: bool = False
    grow: float | None = None
    shown: tuple[str, ...] = ()

    @property
    def limits(self) -> Limits:
        """The limits of each search. Proofs and simulations obey the seconds too."""
        return self.search.limits

    @property
    def as_written(self) -> bool:
        """Whether checks run with the settings and faults that the file gives them."""
        return not self.settings and self.faults is None

    @property
    def allows_workers(self) -> bool:
        """Whether this process can fork, and nothing is asked that workers would disturb."""
        limited = {self.limits.seconds, self.limits.memory, self.grow} != {None}
        limited = limited or bool(self.search.checkpoint or self.search.cluster)
        special = (
            self.stats
            or self.explain_fairness
            or self.cross_check
            or self.search.engine != "native"
        )
        return (
            sys.platform == "linux" and threading.active_count() == 1 and not (limited or special)
        )

    @property
    def words(self) -> list[str]:
        """The settings and faults, as on a command line."""
        words = [word for each in self.settings for word in option_words(*each)]
        return words if self.faults is None else [*words, "--faults", self.faults]

    def with_search(self, **changes: Any) -> Options:
        """A copy in which some fields of `search` are replaced."""
        return evolve(self, search=evolve(self.search, **changes))

    def with_sizes(self, sizes: Mapping[str, int]) -> Options:
        """For an instance with other numbers for some sorts, parameters and faults."""
        settings = {name: str(size) for name, size in sizes.items() if name[0].isupper()}
        budgets = [f"{name}={size}" for name, size in sizes.items() if name not in settings]
        return evolve(
            self,
            settings=tuple((dict(self.settings) | settings).items()),
            faults=",".join(filter(None, [self.faults, *budgets])) or None,
        )

    def command(self, path: str, check: str, name: str, verb: str = "trace") -> str:
        """The command that shows a trace again."""
        least = ["--trace", "least"] if self.search.least else []
        return command_line(["modelcheck", verb, path, check, name, *self.words, *least])


def take_fields(kind: type[Any], given: dict[str, Any]) -> dict[str, Any]:
    """Remove from a command's arguments those that are fields of the class."""
    return {name: given.pop(name) for name in fields_dict(kind) if name in given}
