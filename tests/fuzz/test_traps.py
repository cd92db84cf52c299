"""A hang at a limit that is called real is one at a far higher limit too.

The oracle is a twin of each random design, whose types all grow with the limit, and whose limit is
above every number in its guards. The run into the trap is replayed there, and all that can follow
is searched. For the limit of an unrelated action, the twin has an endless counter without one.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterable, Sequence
from random import Random
from typing import NamedTuple

import pytest

from modelcheck.checking.hangs.traps.find import FoundTrap, find_trap
from modelcheck.checking.hangs.traps.other_hangs import unrelated_hang
from modelcheck.core.model.model import Model
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.values import State
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.trace import Step
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.blocked import missed_goal
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.language.loading.file import interpreted_instance
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.loading import load
from tests.searching import search_without_proofs

HIGH = 8
MOST_STATES = 4000
OPTIONS = SearchOptions(engine="reference", keep_going=True, limits=Limits(states=3000))

GOALS = (
    "liveness L\n  eventually g.done",
    "liveness L\n  always eventually g.done",
    "liveness L\n  eventually always g.done",
    "liveness L\n  forall w in W: w.pc == 1 ~> w.pc != 1",
    "liveness L\n  g.flag ~> g.done",
    "always possible L\n  g.done",
    "liveness L\n  forall k in 1..2: g.sent >= k ~> g.got >= k",
    "liveness L\n  always eventually empty(g.queue)",
    "liveness L\n  forall k in 1..2: k in g.open ~> k not in g.open",
)
GUARDS = (
    *("g.flag", "not g.flag", "not g.done", "w.pc == 0", "w.pc == 1", "w.pc != 2"),
    *("g.got < g.sent", "g.got == g.sent", "g.sent >= EDGE", "g.sent < EDGE"),
    *("g.sent - g.got >= EDGE", "g.sent mod 3 == 0", "g.lock == none", "g.lock == w"),
    *("len(g.queue) >= EDGE", "not empty(g.queue) and first(g.queue) == 1"),
    *("exists x in g.open: x >= EDGE", "empty(g.open)", "1 not in g.open"),
    "forall v in W: v.pc == w.pc",
)
UPDATES = (
    ("g.flag := true", "g.flag := false", "g.flag := not g.flag"),
    ("g.done := true", "g.done := g.flag", "g.done := false"),
    ("w.pc := 0", "w.pc := 1", "w.pc := 2"),
    ("g.lock := w", "g.lock := none"),
    ("if g.got < g.sent\n    g.got += 1", "g.got := g.sent"),
    ("if not empty(g.queue)\n    g.queue := rest(g.queue)",),
    ("g.open -= 1", "g.open := {}", "g.open -= g.got"),
)
"""An action has at most one update of each row, so that its writes do not conflict."""

SOURCES = ("g.queue += g.sent + 1", "g.open += g.sent + 1", "w.pc := w.pc")
HEAD = """\
protocol P
param MAX: int = 2
sort W
type N = {sent}
state
  g
    done: bool = false
    flag: bool = false
    lock: W? = none
    sent: N = 0
    got: {got} = 0
    queue: seq of N{capacity} = []
    open: set of N = {{}}
  each W
    pc: 0..2 = 0
"""


class Design(NamedTuple):
    text: str
    twin: str
    has_literal_bound: bool


def random_action(number: int, random: Random) -> str:
    """The first action is the source, which has the limit."""
    is_source = number == 0
    guards = random.sample(GUARDS, random.choice((0, 0, 1) if is_source else (1, 1, 2)))
    lines = [f"when {guard}" for guard in guards]
    if is_source:
        lines += ["limit g.sent < BOUND", "g.sent += 1", random.choice(SOURCES)]
        rows = random.sample(UPDATES[:2], random.choice((0, 0, 1)))
    else:
        rows = random.sample(UPDATES, random.choice((1, 2, 2)))
    lines += map(random.choice, rows)
    kinds = [*5 * ["fair action"], "strongly fair action", "action", *["fault"] * (not is_source)]
    kind = random.choice(kinds)
    budget = " at most 1" if kind == "fault" else ""
    return f"{kind} a{number}(w in W){budget}\n" + "".join(f"  {line}\n" for line in lines)


def random_design(seed: int) -> Design:
    random = Random(seed)
    edge = random.choice((1, 3, 4, 6))
    body = "".join(random_action(number, random) for number in range(random.randint(4, 6)))
    body = body.replace("EDGE", str(edge))
    body += f"stops when true\n{random.choice(GOALS)}\n"
    body += f"check c\n  W = {random.choice((1, 1, 2))}\n  expect holds\n"
    sent = random.choice(("0..MAX", "0..MAX", "0..MAX", "0..2"))
    bound = random.choice((*4 * ["MAX"], "2"))
    got = random.choice(("N", "int", "int", "0..2"))
    capacity = random.choice(("", " up to MAX", " up to MAX", " up to 2"))
    text = HEAD.format(sent=sent, got=got, capacity=capacity) + body.replace("BOUND", bound)
    if sent == "0..MAX" and random.random() < 0.4:
        text = text.replace("sent: N", "sent: int").replace("of N", "of int")
    twin = HEAD.format(sent="0..MAX", got="N", capacity=" up to MAX") + body.replace("BOUND", "MAX")
    return Design(text, twin, any(word.endswith("2") for word in (sent, bound, got, capacity)))


def searched(text: str) -> Outcome:
    return search_without_proofs(load(text)["c"], OPTIONS.limits)


def can_escape(
    twin: Model, is_goal: Callable[[State], bool], run: Sequence[Step], *, only_fair: bool
) -> bool | None:
    """Replay a run in the twin. Return true if the goal can follow; None if in doubt."""
    semantics = Semantics(twin)
    state = semantics.initial_state(())
    for taken in run:
        steps = semantics.steps_of(taken.action.name, state)
        (state,) = (step.after for step in steps if step.arguments == taken.arguments)
    actions = [a for a in twin.actions if (a.fairness is not None if only_fair else not a.fault)]
    states, seen = [state], {state}
    for state in states:
        if is_goal(state):
            return True
        new = {step.after for a in actions for step in semantics.steps_of(a.name, state)} - seen
        seen |= new
        states += new
        if len(states) > MOST_STATES:
            return None
    return False


def examine(seed: int) -> tuple[str, ...]:
    """Assert that a trap is true. Return the kind of bounds, the truth, and the finding."""
    design = random_design(seed)
    try:
        outcome = searched(design.text)
    except SpecError:  # such as writes that always conflict
        return ("rejected",)
    result = outcome["L"]
    if result.at_limit is None or not outcome.complete:
        return ("no hang at a limit",)
    twin = interpreted_instance(load(design.twin), "c", Settings({"MAX": HIGH}), {}).model
    is_goal = missed_goal(outcome.check.model, result)
    found = find_trap(outcome, result, Deadline())
    if isinstance(found, FoundTrap):
        run = found.trace.steps[: found.since]
        escapes = can_escape(twin, is_goal, run, only_fair=bool(found.trap.unfair))
        assert not escapes, f"seed {seed}: a higher limit ends the hang\n{design.text}"
    else:
        escapes = can_escape(twin, is_goal, result.trace.steps, only_fair=result.kind == "liveness")
    return (
        "literal" if design.has_literal_bound else "open",
        {True: "escapes", False: "hangs", None: "in doubt"}[escapes],
        "proved" if isinstance(found, FoundTrap) else "undecided",
    )


def share_proved(counts: Counter[tuple[str, ...]], bounds: str) -> float:
    proved = counts[bounds, "hangs", "proved"]
    return proved / (proved + counts[bounds, "hangs", "undecided"])


def test_the_traps_of_a_few_random_designs_are_true() -> None:
    counts = Counter(map(examine, range(20)))
    assert counts["literal", "hangs", "proved"] and counts["open", "hangs", "proved"]
    assert counts["literal", "escapes", "undecided"] + counts["open", "escapes", "undecided"]


@pytest.mark.release
def test_nine_in_ten_hangs_of_500_random_designs_are_proved() -> None:
    counts = Counter(map(examine, range(500)))
    assert share_proved(counts, "literal") >= 0.9 and share_proved(counts, "open") >= 0.9


# --- unrelated actions ---------------------------------------------------------------

MONITOR = "  m\n    beats: 0..4 = 0\n    odd: bool = false\n    alarm: bool = false\n"
BEAT = "{kind} beat\n  when {guard}\n{count}  m.odd := not m.odd\n"
COUPLINGS = (
    "",
    "fair action watch\n  when m.beats >= 3\n  m.alarm := true\n",
    "fair action watch\n  when m.beats >= 3\n  g.done := true\n",
    "fair action watch\n  when m.beats >= 3\n  m.alarm := true\n"
    "fair action act\n  when m.alarm\n  g.flag := not g.flag\n  g.done := true\n",
    "fair action rewind\n  m.beats := 0\n  g.flag := true\n",
    "fault rewind at most 1\n  when m.beats >= 1\n  g.flag := true\n",
)


def examine_unrelated(seed: int) -> bool:
    """Assert that a hang beside a bounded counter is one beside an endless counter."""
    random = Random(-seed)
    # The source keeps its bound as a part of the design, so that the twin is finite.
    text = random_design(seed).twin.replace("limit g.sent", "when g.sent")
    text = text.replace("  each W\n", MONITOR + "  each W\n") + random.choice(COUPLINGS)
    kind = random.choice(("fair action", "strongly fair action", "action"))
    guard = random.choice(("true", "true", "g.flag", "not g.done"))

    def counting(count: str) -> str:
        return text + BEAT.format(kind=kind, guard=guard, count=count)

    try:
        outcome = searched(counting("  limit m.beats < 2\n  m.beats += 1\n"))
    except SpecError:
        return False
    if outcome["L"].at_limit is None or not outcome.complete:
        return False
    if (hang := unrelated_hang(outcome, outcome["L"], OPTIONS, Deadline())) is None:
        return False
    twin = searched(counting("  m.beats := min(m.beats + 1, 4)\n"))
    assert not twin.complete or twin["L"].verdict is hang.verdict, f"seed {seed}\n{counting('')}"
    return twin.complete


def test_a_few_random_hangs_beside_an_unrelated_action_are_true() -> None:
    assert sum(map(examine_unrelated, range(15))) >= 3


def test_new_random_designs_get_only_true_hangs(new_seeds: Iterable[int]) -> None:
    for seed in new_seeds:
        examine(seed)
        examine_unrelated(seed)
