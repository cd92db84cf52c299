"""`PublicResult`: a result that the user can print, and that a notebook can draw."""

from __future__ import annotations

from importlib import import_module
from typing import Protocol, cast

from modelcheck.results.result import Result


class PublicResult(Result):
    """A result of a public function. `repr` is its verdict in one line, and `str` is its report.

    A subclass must be declared with `repr=False`, and needs a case in `api/description.py`.
    """

    def __repr__(self) -> str:
        return f"<{self.status.name} {_description().headline(self)}>"

    def __str__(self) -> str:
        return _description().describe(self)

    def _repr_svg_(self) -> str | None:
        """Return the picture that a notebook shows. With None, it shows `repr` instead."""
        return _description().picture(self)


class _Description(Protocol):
    """The functions of `api/description.py`."""

    def headline(self, result: Result) -> str: ...

    def describe(self, what: Result) -> str: ...

    def picture(self, result: Result) -> str | None: ...


def _description() -> _Description:
    # This is the only reference from a lower layer to a higher one. Python looks for the three
    # methods on the result's class, but the reports are built on top of the results. Our own code
    # builds a `Report` instead of printing a result, so only the user's call leads here.
    return cast(_Description, import_module("modelcheck.api.description"))
