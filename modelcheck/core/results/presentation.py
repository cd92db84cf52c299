"""The interface through which a result prints itself, without importing the reports.

Python looks for `__str__` on a result's own class, but the reports are built on top of the results.
So `modelcheck/__init__.py` registers the functions that show them. It runs before any result can
exist, even in a process that only unpickles one.

Every command loads this module, so it must import nothing that is slow to load.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import TYPE_CHECKING, Protocol

if TYPE_CHECKING:
    from modelcheck.core.results.result import Result


class Presenter(Protocol):
    """Shows a result as one line, as its report, or as an SVG picture."""

    def headline(self, result: Result) -> str: ...

    def describe(self, what: Result) -> str: ...

    def picture(self, result: Result) -> str | None: ...


_load_presenter: Callable[[], Presenter]


def register_presenter(load: Callable[[], Presenter]) -> None:
    """Set the function that loads the presenter. It is called only when a result is shown."""
    global _load_presenter
    _load_presenter = load


def presenter() -> Presenter:
    """Return the registered presenter."""
    return _load_presenter()
