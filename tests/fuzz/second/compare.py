"""Compares what a drawn protocol does according to its two texts."""

from __future__ import annotations

from functools import cache, lru_cache
from itertools import count
from typing import Any
from unittest.mock import patch

from attrs import field, frozen

from modelcheck import SpecError
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.trace import Trace
from modelcheck.engines.native.compiler import LIGHT
from modelcheck.engines.native.engine import NativeRun
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.search import prepare
from modelcheck.engines.native.tier_up import FOR_LONG_SEARCHES
from modelcheck.engines.search import native as engines
from modelcheck.language.loading import loader
from tests.differential.native.checked import checked
from tests.searching import plain_search

from .protocol import RUNTIME, Protocol, draw

MOST = 8_000
"""A protocol whose search takes more work than this is drawn with less time."""

TRIES, MANY = 3, 12
"""So many protocols are drawn for one, unless one before has so many states."""

_APART = 1_000_000
"""The seeds that are tried for one number lie so far apart, so no two numbers share one."""

SLOWLY = 300
"""Up to so many steps the slow engine has its say too."""

ERRORS = "range", "capacity", "undefined", "two-writes"


@frozen
class Result:
    """What came of a protocol.

    enabled  for each action, how many of its choices were enabled
    found    for each property, error and `deadlock`: "holds", "fails" or "undecided", and the steps
             of the shortest way there
    states   how many steps away each stored one is; the slow engine does not say
    traces   the tool's, by the name of what they show
    search   the Python program's, which knows every step
    """

    distinct: int
    generated: int
    depth: int
    enabled: dict[str, int]
    found: dict[str, tuple[str, int | None]]
    states: dict[Any, int] | None = field(default=None, repr=False)
    traces: dict[str, Trace] = field(factory=dict, repr=False)
    search: Any = field(default=None, repr=False)

    def has_run(self, name: str, trace: Trace) -> bool:
        """Whether the Python program takes these steps, and `name` comes up at their end."""
        steps = zip(trace.states, trace.steps, (*trace.states[1:], None), strict=False)
        return (
            self.search.seen.get(trace.states[0]) == 0
            and all(
                self.search.edges.get((a, s.action.name, s.arguments), 0) == b for a, s, b in steps
            )
            and (name, trace.states[-1]) in self.search.ends
            and len(trace.steps) == self.found[name][1]
        )


def small(number: int) -> tuple[Protocol, Result]:
    """The drawn protocol of this number: one of a few, which has many states."""
    found: list[tuple[Protocol, Result]] = []
    for tried, seed in enumerate(count(number, _APART), start=1):
        for clock in (None, 5, 3, 2, 1):
            protocol = draw(seed, clock)
            result = by_python(protocol)
            if result is not None and not _has_dependent_calls(protocol):
                found.append((protocol, result))
                break
        if found and (found[-1][1].distinct >= MANY or tried >= TRIES):
            break
    return max(found, key=lambda one: one[1].distinct)


def _has_dependent_calls(protocol: Protocol) -> bool:
    """Whether the language rejects the order of its crashes. Any other rejection fails the test."""
    text = protocol.model()
    try:
        if "lose " in text:
            loader.load_source(loader.decode("drawn.model", text.encode()))
    except SpecError as error:
        return all(each.id == "dependent-calls" for each in error.diagnostics)
    return False


def differences(protocol: Protocol, right: Result) -> list[str]:
    """What engines find else than the Python program, by name: `native: undefined`."""
    found, traces = [], []
    for engine in ["native", "reference"][: 1 + (right.generated <= SLOWLY)]:
        try:
            result = by_tool(protocol, engine)
        except Exception as error:
            found.append(f"{engine}: {error!r}")
            continue
        counts = ("distinct", "generated", "depth", "enabled")
        found += [
            f"{engine}: {name}" for name in counts if getattr(result, name) != getattr(right, name)
        ]
        found += [
            f"{engine}: {name}"
            for name in right.found
            if result.found.get(name) != right.found[name]
        ]
        if not (result.states or {}).items() <= (right.states or {}).items():
            found.append(f"{engine}: states")
        wrong = (name for name, trace in result.traces.items() if not right.has_run(name, trace))
        found += [f"{engine}: the trace of {name}" for name in wrong]
        traces.append(result.traces)
    if traces and traces[0] != traces[-1]:
        found.append("the engines' traces")
    return found


@cache
def _runtime() -> Any:
    return compile(RUNTIME.read_text(), str(RUNTIME), "exec")


def by_python(protocol: Protocol, most: float = MOST) -> Result | None:
    """What the Python program finds; None if it takes too many steps."""
    program: dict[str, Any] = {"__name__": "drawn"}
    exec(_runtime(), program)
    exec(compile(protocol.whole.text("plain"), f"seed {protocol.seed}", "exec"), program)
    search = program["Search"](most)
    try:
        search.run()
    except program["TooLong"]:
        return None
    found = {}
    what = {name: what for name, what, _ in program["PROPERTIES"]}
    for name in (*what, "deadlock", *ERRORS):
        steps = search.found.get(name)
        verdict = "fails" if (steps is None) == (what.get(name) == "reachable") else "holds"
        if steps is None and name in search.no_value:
            verdict = "undecided"
        found[name] = verdict, steps
    return Result(
        len(search.seen),
        search.generated,
        search.depth,
        search.enabled,
        found,
        search.seen,
        search=search,
    )


@lru_cache(maxsize=1)
def _check(text: str) -> Check:
    return loader.load_source(loader.decode("drawn.model", text.encode()))["all"]


def tier(protocol: Protocol) -> tuple[int, int]:
    """For which level the code of its search is written, and at which it is compiled.

    No drawn search lasts until better code takes over. So every other one begins with the code
    that is written for long searches; one in sixteen has it optimised, lightly or fully.
    """
    long = FOR_LONG_SEARCHES
    return long * (protocol.seed % 2), {1: long, 17: LIGHT}.get(protocol.seed % 32, 0)


def by_tool(protocol: Protocol, engine: str) -> Result:
    """What the tool finds. Raises SpecError."""
    runs: list[NativeRun] = []

    class Kept(NativeRun):
        def __init__(self, *args: Any) -> None:
            super().__init__(*args)
            runs.append(self)

    written, level = tier(protocol)
    code = patch.multiple(
        prepare, AT_ONCE=level, lower=lambda m, _, sorts: lower(m, written, sorts)
    )
    with checked(), code, patch.object(engines, "NativeRun", Kept):
        outcome = plain_search(_check(protocol.model()), keep_going=True, engine=engine, threads=1)
    words = {Verdict.HOLDS: "holds", Verdict.UNDECIDED: "undecided"}
    found = {each.name: (words.get(each.verdict, "fails"), each.steps) for each in outcome.results}
    stats, states = outcome.stats, None
    for run in runs[-1:]:
        depths = range(stats.depth)
        states = {run.unpack(code): steps for steps in depths for code in run.codes(steps)}
    traces = {each.name: each.trace for each in outcome.results if each.trace is not None}
    counts = stats.distinct, stats.generated, stats.depth, dict(stats.enabled)
    return Result(*counts, found, states, traces)
