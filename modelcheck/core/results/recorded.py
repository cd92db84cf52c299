"""A recorded counterexample or witness as data. `report/checks/recorded.py` has its file format.

Values are *encoded*: they are JSON data in the Informal Trace Format (ITF), such as `{"#set":
["n1"]}`. So a record can be read without the model that it came from.
"""

from __future__ import annotations

from typing import Any

from modelcheck.core.results.outcome import AtLimit
from modelcheck.core.results.trace import Growth
from modelcheck.core.results.trap import Trap
from modelcheck.support.lazy_attrs import frozen


@frozen
class Entry:
    """One entry of a recorded trace: a step with the state after it, or the initial state.

    step       as a trace shows it
    action     None for the initial state
    arguments  by name, encoded
    state      every variable after the step, encoded; None if the step was not taken
    """

    step: str
    action: str | None
    arguments: dict[str, Any]
    state: dict[str, Any] | None


@frozen
class RecordedLoop:
    """What a record says about a loop beyond the limits; the fields are those of `EndlessLoop`."""

    growth: tuple[Growth, ...]
    limited: tuple[str, ...]
    is_proved: bool
    highest: int | None = None


@frozen
class RecordedRun:
    """The recorded verdict for one property, with its counterexample or witness trace.

    trace  empty if it has no trace
    loop   the position in `trace` to which the run returns; None if it is no lasso
    at_limit  set if the violation relies on a `limit`
    trap, is_beyond_limits  as in `PropertyResult`
    endless_loop  set if the trace is a run of the design without limits
    is_free_of_limits  true if the record says that the missed goal relies on no `limit`. A record
        of 0.1.0 may say neither this nor the opposite.
    """

    name: str
    verdict: str
    steps: int | None
    trace: tuple[Entry, ...]
    loop: int | None = None
    at_limit: AtLimit | None = None
    trap: Trap | None = None
    is_beyond_limits: bool = False
    endless_loop: RecordedLoop | None = None
    is_free_of_limits: bool = False

    @property
    def is_witness(self) -> bool:
        """True if the run is a witness of a `reachable` property, rather than a counterexample."""
        return self.verdict == "holds"

    @property
    def text(self) -> str:
        """A short description of the verdict: `NoLoss fails`, `TwoHolders is reached`."""
        return f"{self.name} {'is reached' if self.is_witness else self.verdict}"


@frozen
class Recorded:
    """The contents of a file written by `modelcheck record`: the saved traces of one check.

    file   the specification's name, as `modelcheck check` accepts it
    about  the first paragraph of the specification's description, or ""
    story  the doc comment of the check, or ""
    title  a heading for the record in an index, or ""

    `is_local` is true if the model is the user's own, so that no shipped file may stand in for it.
    """

    file: str
    about: str
    check: str
    story: str
    runs: tuple[RecordedRun, ...]
    is_local: bool = False
    title: str = ""


def shown(data: Any) -> str:
    """Format an ITF-encoded value in the language's syntax, as far as possible without its type."""
    match data:
        case bool():
            return "true" if data else "false"
        case {"tag": "None", **rest} if len(rest) == 1:
            return "none"
        case {"tag": "Some", "value": value}:
            return shown(value)
        case {"tag": name, "value": fields}:
            return f"{name}({', '.join(map(shown, fields.values()))})" if fields else str(name)
        case {"#set": items}:
            return "{" + ", ".join(map(shown, items)) + "}"
        case {"#map": pairs}:
            return "{" + ", ".join(f"{shown(key)}: {shown(value)}" for key, value in pairs) + "}"
        case {"#bigint": digits}:
            return str(digits)
        case dict():
            return "(" + ", ".join(map(shown, data.values())) + ")"
        case list():
            return "[" + ", ".join(map(shown, data)) + "]"
        case _:
            return str(data)
