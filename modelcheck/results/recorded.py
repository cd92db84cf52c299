"""A recorded counterexample or witness as data. `report/recorded.py` reads and writes its file."""

from __future__ import annotations

from typing import Any

from modelcheck.lazy_attrs import frozen


@frozen
class Entry:
    """A step, or the initial state.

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
class Run:
    """What one property's verdict rests on.

    trace  empty if it has no trace
    loop   the position in `trace` to which the run returns; None if it is no lasso
    """

    name: str
    verdict: str
    steps: int | None
    trace: tuple[Entry, ...]
    loop: int | None = None

    @property
    def is_witness(self) -> bool:
        """Whether it leads to what is `reachable`: nothing else that holds has a trace."""
        return self.verdict == "holds"

    @property
    def text(self) -> str:
        """`NoLoss fails`, `TwoHolders is reached`"""
        return f"{self.name} {'is reached' if self.is_witness else self.verdict}"


@frozen
class Recorded:
    """
    file   as `modelcheck check` finds it
    about  the first paragraph of the file's own description, "" without one
    story  what the file says of the check, "" for nothing
    """

    file: str
    about: str
    check: str
    story: str
    runs: tuple[Run, ...]


def shown(data: Any) -> str:
    """An encoded value as the language writes it, as far as that can be told without its type."""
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
