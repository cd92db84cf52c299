"""Small designs with a bounded source, and the attempt to find a trap in them."""

from __future__ import annotations

from modelcheck.checking.hangs.traps.find import FoundTrap, NoTrap, find_trap
from modelcheck.support.deadline import Deadline
from tests.loading import load
from tests.searching import search_without_proofs

COUNT = "fair action tick\n  limit s.n < MAX\n  s.n += 1\n"
WEDGE = "fault wedge at most 1\n  s.wedged := true\n"


def design(
    actions: str,
    *,
    state: str = "n: int = 0",
    goal: str = "liveness L\n  eventually s.done",
    head: str = "param MAX: int = 2",
    check: str = "",
) -> str:
    """Return a file with the property `L` and the check `c`. `;` separates the variables."""
    variables = "".join(f"    {variable.strip()}\n" for variable in state.split(";"))
    return (
        f"protocol P\n{head}\nstate\n  s\n    done: bool = false\n{variables}{actions}"
        f"stops when true\n{goal}\ncheck c\n  {check}\n  expect holds\n"
    )


def finish(condition: str, header: str = "fair action finish") -> str:
    return f"{header}\n  when {condition}\n  s.done := true\n"


def wedged(count: str = COUNT, state: str = "n: int = 0", **parts: str) -> str:
    """Return a design that hangs at every limit, because a fault disables `finish` for ever."""
    actions = count + finish("s.n >= 1 and not s.wedged") + WEDGE
    return design(actions, state=f"{state}; wedged: bool = false", **parts)


def attempt(text: str) -> FoundTrap | NoTrap:
    outcome = search_without_proofs(load(text)["c"])
    assert outcome.complete and outcome["L"].at_limit is not None
    return find_trap(outcome, outcome["L"], Deadline())


def refusal(text: str) -> str:
    """Return the reason why a design has no trap."""
    found = attempt(text)
    assert isinstance(found, NoTrap), found.trap
    return found.reason
