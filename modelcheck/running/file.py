"""What the runner needs of a loaded file."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Protocol

from modelcheck.diagnostics import Diagnostic
from modelcheck.lazy_attrs import frozen
from modelcheck.model.model import Check
from modelcheck.model.settings import Settings, SettingsLike
from modelcheck.source import Span

if TYPE_CHECKING:
    from modelcheck.resolve.file import CheckInfo


class LoadedFile(Protocol):
    """The members of `api.File` that this package uses. That class documents them."""

    @property
    def path(self) -> str: ...

    @property
    def checks(self) -> Sequence[CheckInfo]: ...

    @property
    def warnings(self) -> tuple[Diagnostic, ...]: ...

    @property
    def reachable(self) -> frozenset[str]: ...

    @property
    def rule_guards(self) -> Mapping[str, Sequence[Span]]: ...

    def instance(
        self,
        name: str,
        settings: SettingsLike = None,
        *,
        shown: Sequence[str] = (),
        private: bool = False,
    ) -> Check: ...


@frozen
class CheckOrigin:
    """The value of `Check.origin`: a check's file, and the settings that override the file's."""

    file: LoadedFile
    settings: Settings


def selected_checks(file: LoadedFile, names: Sequence[str]) -> list[str]:
    """Return the named checks in file order, or all checks if there are no names."""
    return [check.name for check in file.checks if not names or check.name in names]
