"""`PublicResult`: a result that the user can print, and that a notebook can draw."""

from __future__ import annotations

from modelcheck.core.results.presentation import presenter
from modelcheck.core.results.result import Result


class PublicResult(Result):
    """A result of a public function. `repr` is its verdict in one line, and `str` is its report.

    A subclass must be declared with `repr=False`, and needs a case in
    `frontends/api/description.py`.
    """

    def __repr__(self) -> str:
        return f"<{self.status.name} {presenter().headline(self)}>"

    def __str__(self) -> str:
        return presenter().describe(self)

    def _repr_svg_(self) -> str | None:
        """Return the picture that a notebook shows. With None, it shows `repr` instead."""
        return presenter().picture(self)
