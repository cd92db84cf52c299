"""Diagnostics: the errors and warnings about a specification, as data.

They are collected here, sorted by place, and worded for people by `report`.
An id is a readable slug; each has a page or a one-line summary in `report/help/explain/`,
and a test compares the ids used in the code with those that are explained.
"""

from __future__ import annotations

from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from enum import Enum

from attrs import Factory, evolve, field

from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Span


class Severity(Enum):
    """The severity of a diagnostic: an error rejects the file, a warning does not."""

    ERROR = "error"
    WARNING = "warning"


@frozen
class Label:
    """A source span that a diagnostic underlines, with an optional short text."""

    span: Span
    text: str = ""


@frozen
class Diagnostic:
    """One error or warning about a specification, with its location, notes and hints.

    id        slug: `unknown-name`, `two-writes`
    headline  a lower-case message that stands alone, with no full stop and no advice
    primary   the smallest span that shows the problem (carets); None if there is no location
    labels    related spans (dashes), such as a declaration or an earlier write
    notes     facts
    help      things to do, only if probably right
    subject   what it is about, as a value, for code that reacts to it: the type that a constant
              does not fit, or the name that is unknown. It is never shown
    instance  the module instance that was being checked, such as `db`; "" if none is known
    """

    id: str
    headline: str
    primary: Label | None = None
    labels: tuple[Label, ...] = ()
    notes: tuple[str, ...] = ()
    help: tuple[str, ...] = ()
    severity: Severity = Severity.ERROR
    subject: object = field(default=None, eq=False, repr=False)
    instance: str = field(default="", eq=False, repr=False)

    @property
    def order(self) -> tuple[str, int, int, str, str]:
        """Sort key: by file, then by place, then by id."""
        if self.primary is None:
            return ("", -1, -1, self.id, self.headline)
        span = self.primary.span
        return (span.source.path, span.start, span.end, self.id, self.headline)


class SpecError(Exception):
    """Raised when a specification is rejected; `diagnostics` has the errors, by position."""

    def __init__(self, diagnostics: Iterable[Diagnostic]) -> None:
        self.diagnostics = tuple(sorted(set(diagnostics), key=lambda d: d.order))
        super().__init__("; ".join(d.headline for d in self.diagnostics))


class CannotRun(SpecError):
    """Raised when the system keeps a valid specification from being searched: it is undecided."""


@define
class Collector:
    """Collects the diagnostics of one compilation stage, dropping duplicates."""

    found: list[Diagnostic] = Factory(list)
    _seen: set[tuple[str, int, int, str, str]] = field(factory=set, init=False)

    @contextmanager
    def inside(self, instance: str) -> Iterator[None]:
        """Open a block whose diagnostics are about one instance of a module."""
        before = len(self.found)
        yield
        self.found[before:] = (
            evolve(diagnostic, instance=instance) for diagnostic in self.found[before:]
        )

    def report(self, diagnostic: Diagnostic) -> None:
        """Add a diagnostic, unless one with the same id, headline and span was added before."""
        if diagnostic.order not in self._seen:
            self._seen.add(diagnostic.order)
            self.found.append(diagnostic)

    def error(
        self,
        id: str,
        headline: str,
        at: Span | None,
        *,
        label: str = "",
        labels: Iterable[Label] = (),
        notes: Iterable[str] = (),
        help: Iterable[str] = (),
        severity: Severity = Severity.ERROR,
        subject: object = None,
    ) -> None:
        """Build a diagnostic at the span `at` and add it; the default severity is error."""
        primary = None if at is None else Label(at, label)
        self.report(
            Diagnostic(
                id, headline, primary, tuple(labels), tuple(notes), tuple(help), severity, subject
            )
        )

    @property
    def errors(self) -> list[Diagnostic]:
        """The errors collected so far, sorted by position."""
        return sorted(
            (d for d in self.found if d.severity is Severity.ERROR), key=lambda d: d.order
        )

    @property
    def warnings(self) -> list[Diagnostic]:
        """The warnings collected so far, sorted by position."""
        return sorted(
            (d for d in self.found if d.severity is Severity.WARNING), key=lambda d: d.order
        )

    def raise_if_errors(self) -> None:
        """Raise `SpecError` if an error was reported."""
        if self.errors:
            raise SpecError(self.errors)


def near(name: str, candidates: Iterable[str]) -> list[str]:
    """At most four of the candidates that resemble `name`, nearest first."""
    from difflib import get_close_matches  # slow to load

    by_lower: dict[str, str] = {}
    for candidate in candidates:
        by_lower.setdefault(candidate.lower(), candidate)
    found = get_close_matches(name.lower(), list(by_lower), n=4, cutoff=0.6)
    return [by_lower[match] for match in found]


def did_you_mean(name: str, candidates: Iterable[str]) -> str:
    """Return a "did you mean ...?" hint with the candidates that resemble `name`, or ""."""
    close = near(name, candidates)
    return f"did you mean {listing(close, 'or')}?" if close else ""


TEMPORAL_FORMS = (
    "each line of a liveness property has one of these forms; `p` and `q` contain no temporal "
    "operators:\n\n"
    "  p ~> q\n"
    "  p ~> always q\n"
    "  eventually q\n"
    "  always eventually q\n"
    "  eventually always q\n"
    "  exists x in S: eventually always q\n\n"
    "it may follow `forall x in S:`, `if eventually always p then` and "
    "`if always eventually p then`"
)
"""A note that lists the supported temporal formulas."""

TEMPORAL_WORDS = frozenset(["always", "eventually"])
"""The temporal keywords. They are not reserved, so in an expression they are parsed as names."""

_PATTERNS = {
    "timeout timer": "model a timeout as a separate action: see `modelcheck explain timeout`",
    "now sleep clock": "there is no built-in time: see `modelcheck explain clock`",
    "send receive recv": "messages are part of the state: see `modelcheck explain network`",
    "unchanged": (
        "omit it: a variable that a step does not write keeps its value; "
        "see `modelcheck explain tla`"
    ),
    "assert": (
        "write a property: `step Name on my_action(x)` for a condition that must hold whenever "
        "that action is taken, or `invariant Name` for every state; the condition goes on the "
        "next line"
    ),
    "chan": "a channel is a queue in the state: see `modelcheck explain fifo`",
    "active proctype goto": (
        "write a `process` with actions and loops: see `modelcheck explain promela`"
    ),
}


def pattern_for(word: str) -> str:
    """Return a modelling hint for a keyword of other languages, such as `send`, or ""."""
    return next((help for words, help in _PATTERNS.items() if word.lower() in words.split()), "")


def hint(name: str, names: Collection[str], if_none: str = "") -> str:
    """Return a hint for an unknown name: similar names, else the known names, else `if_none`."""
    return did_you_mean(name, names) or (there_are(names) if names or not if_none else if_none)


def listing(names: Iterable[str], conjunction: str = "and") -> str:
    """Format names as an English list in backticks: `a`, `b` and `c`."""
    quoted = [f"`{name}`" for name in names]
    if len(quoted) <= 1:
        return "".join(quoted)
    return f"{', '.join(quoted[:-1])} {conjunction} {quoted[-1]}"


def there_are(names: Iterable[str]) -> str:
    """Return a hint that lists at most eight of the known names, or says that there are none."""
    shown = list(names)[:8]
    return f"available: {listing(shown)}" if shown else "none are declared"
