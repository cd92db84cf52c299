"""The requests that a solver's process serves, and its replies. They are pickled."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any, Literal, NamedTuple, TypeAlias

from modelcheck.engines.solver.process.script import Script

GREETING = b"modelcheck solver\n"
"""A process writes this before its first reply. A `sitecustomize` may have printed other text."""

SatStatus: TypeAlias = Literal["unsat", "sat", "unknown"]

Preprocessing: TypeAlias = Literal["full", "light", "simple", "none"]
"""The tactics that Z3 applies before its search. One of the "full" set, `ctx-simplify`, can use up
all work on the guard of a large action, so "light" has only the cheap ones. "simple" is Z3's simple
solver, which ignores the depth of eager instantiation and uses 10; "none" obeys it."""

Rewriting: TypeAlias = Literal["order", "positions", "roles"]
"""The module of `engines/solver` that rewrites a query. Only "unsat" carries over from it."""


class Attempt(NamedTuple):
    """Solve some formulas of a script in a new context.

    chosen     their indices
    work       the limit on Z3's work
    with_core  whether to find out on which of them an "unsat" rests, which makes that harder
    """

    script: Script
    chosen: Sequence[int]
    preprocessing: Preprocessing
    rewriting: Rewriting | None
    options: Mapping[str, Any]
    work: int
    with_core: bool = False


Change: TypeAlias = Script | Literal["push", "pop"]
"""Formulas to assert, or the start or end of a scope."""


class IncrementalCheck(NamedTuple):
    """Change the incremental solver that has this number, or a new one, and check it.

    new_assumptions  these get the next numbers
    assumptions      the numbers of the formulas to assume in this call
    work             the limit on Z3's work; 0 is no limit
    """

    solver: int
    preprocessing: Preprocessing
    options: Mapping[str, Any]
    changes: Sequence[Change]
    new_assumptions: Script | None
    assumptions: Sequence[int]
    work: int


class Values(NamedTuple):
    """Read the model that the last `IncrementalCheck` of an incremental solver has found."""

    solver: int


Request: TypeAlias = Attempt | IncrementalCheck | Values


class Reply(NamedTuple):
    """The result of a request.

    reason        Z3's own words for an "unknown"
    work          what Z3 has counted during the request
    core          after "unsat", the indices of the formulas or the numbers of the assumptions that
                  it rests on, if they were asked for
    values        by name, those of the Boolean and integer constants
    is_rewritten  whether the `Rewriting` has applied
    """

    status: SatStatus = "unknown"
    reason: str = ""
    work: int = 0
    core: Sequence[int] = ()
    values: Mapping[str, int] = {}
    is_rewritten: bool = False


class Heartbeat(NamedTuple):
    """What a busy process sends 20 times a second, and once more when it has finished.

    seconds  the processor time that it has used since it was started
    result   in the last one, the reply, or the traceback of a bug
    """

    seconds: float
    result: Reply | str | None = None
