"""`Task`: the unit of parallel work, which is one check or one cell of a matrix."""

from __future__ import annotations

from collections.abc import Callable

from modelcheck.frontends.commands.console import Console
from modelcheck.language.loading.file import File
from modelcheck.support.lazy_attrs import frozen


@frozen(eq=False)
class Task[T]:
    """Work that has no effect but its output and its result, so that it can be started again.

    name      what it is, for error messages: "check small"
    file      the file that its result refers to
    run       does the work, and prints to the given console; returns None if there is no result
    on_death  reports in the main process that the worker has died; it is given the cause
    """

    name: str
    file: File
    run: Callable[[Console], T | None]
    on_death: Callable[[str], None]

    @property
    def stage(self) -> str:
        """The task and its file in words, as `Console.guarded` takes them."""
        return f"{self.name} of {self.file.path}"
