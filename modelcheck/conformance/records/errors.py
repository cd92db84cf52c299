"""The error for reported data that does not fit the format or the model."""

from __future__ import annotations

from collections.abc import Iterable

from modelcheck.support.diagnostics import did_you_mean, listing


class BadValue(ValueError):
    """Reported data does not fit the names or the types of the model.

    help     how to correct it
    subject  the name or the value that is wrong, as it was reported
    """

    def __init__(self, message: str, help: str, subject: object = None) -> None:
        super().__init__(message)
        self.help = help
        self.subject = subject


def unknown_name(message: str, name: object, known: Iterable[str]) -> BadValue:
    """Build the error for a name that is not among the known ones, with a suggestion."""
    names = list(known)
    others = f"the choices are {listing(names)}" if names else "leave it out"
    return BadValue(message, did_you_mean(str(name), names) or others, name)
