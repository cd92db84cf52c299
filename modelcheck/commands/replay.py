"""One call of `replay`: recorded counterexamples are compared with the protocols as they are now.

A recorded run is followed step by step in the semantics. Where it leaves the model, the answer is
the step and what has changed; where it can be followed to its end, whether it still shows what it
was recorded for.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Sequence
from itertools import islice
from pathlib import Path
from typing import Any

from attrs import field

from modelcheck import api, shipped
from modelcheck.classes import define
from modelcheck.commands.check import search
from modelcheck.commands.console import Console
from modelcheck.commands.interruption import interruption
from modelcheck.commands.settings import Options
from modelcheck.commands.terminal import AS_EXPECTED, NOT_AS_EXPECTED, terminal_width
from modelcheck.diagnostics import Diagnostic, Refused
from modelcheck.model.graph import Edge, Graph
from modelcheck.model.model import Action, Check, Liveness, Model
from modelcheck.model.outcome import Found, Outcome, Verdict
from modelcheck.model.trace import Step, Trace
from modelcheck.model.values import State
from modelcheck.referee.lasso import lasso_violates
from modelcheck.referee.safety import Safety
from modelcheck.referee.semantics import Instance, Semantics
from modelcheck.report.itf import encode, encode_state
from modelcheck.report.recorded import Entry, Recorded, Run, Unreadable, read, shown
from modelcheck.report.why_not import reasons
from modelcheck.text import plural, visible
from modelcheck.why.disabled import Attempt, attempts
from modelcheck.why.fair_loop import UnfairLoop, treatment

_MOST_TOLD = 3
"""Variables of which it is said how they differ."""

_MOST_INITIAL = 100_000
"""Initial states that are compared with a recorded one."""


class Departure(Exception):
    """The recorded run is none of the model's.

    step    which one leaves it, 0 for the initial state
    reason  a clause
    more    an excerpt that says more, "" for nothing
    """

    def __init__(self, step: int, reason: str, more: str = "") -> None:
        super().__init__(reason)
        self.step, self.reason, self.more = step, reason, more


@define
class Replay:
    """Reads records and replays them."""

    options: Options
    out: Console
    fitting: int = field(default=0, init=False)
    gone: int = field(default=0, init=False)
    _files: dict[str, api.File] = field(factory=dict, init=False)

    def replay(self, argument: str) -> None:
        """Replay the record at a path, or all below a directory."""
        with self.out.guarded(f"finding {argument}"):
            for path in _records(Path(argument)):
                interruption.leave()
                with self.out.guarded(f"replay of {path.as_posix()}"):
                    self._replay_one(path)

    def close(self) -> None:
        """Say how many there were, if several."""
        total = self.fitting + self.gone
        if total > 1:
            self.out.say_apart(f"{self.fitting} of {plural(total, 'check')} as recorded")

    def _replay_one(self, path: Path) -> None:
        try:
            recorded = read(path.read_text("utf-8"))
        except (Unreadable, UnicodeDecodeError) as error:
            raise Refused([_not_recorded(path, str(error))]) from None
        except OSError as error:
            reason = (error.strerror or type(error).__name__).lower()
            raise Refused([_not_recorded(path, reason)]) from None
        name = f"{recorded.file} {recorded.check}"
        try:
            check = self._check(recorded, path)
            for run in recorded.runs:
                follow(check, run, self._search)
        except Departure as departure:
            self.gone += 1
            self.out.codes.append(NOT_AS_EXPECTED)
            where = f"step {departure.step}: " if departure.step else ""
            self.out.say(visible(f"differs  {name}: {where}{departure.reason}"))
            if departure.more:
                self.out.say_apart(departure.more)
            return
        self.fitting += 1
        self.out.codes.append(AS_EXPECTED)
        steps = ", ".join(run.said for run in recorded.runs)
        self.out.say(visible(f"fits     {name}: {steps}"))

    def _check(self, recorded: Recorded, path: Path) -> Check:
        """The check as the file has it now; `path` is where it was recorded."""
        called = _specification(recorded.file, path)
        # A record may be a stranger's, and a syntax error would quote the file that it names.
        found = shipped.look_up(called)
        if found is not None and not shipped.leads_to_model(found):
            raise Departure(0, f"`{recorded.file}` is not a `{shipped.SUFFIX}` file")
        try:
            if called not in self._files:
                self._files[called] = api.load(called)
            file = self._files[called]
        except Refused as refused:
            first = refused.diagnostics[0]
            where = ", neither above the record nor from here" * (first.id == "no-such-file")
            raise Departure(0, first.headline + where) from None
        if recorded.check not in list(file):
            raise Departure(0, "the file has no such check any more")
        check = file[recorded.check]
        return self._search(check).check if check.model.inferred else check

    def _search(self, check: Check) -> Outcome:
        """What an interruption leaves undecided has not changed."""
        outcome = search(self.options, check, check.name, surprises=True)
        interruption.leave()
        return outcome


def _specification(name: str, record: Path) -> str:
    """The file that a record names: above the record, or else where `check` would find it."""
    for folder in Path(os.path.abspath(record)).parents:
        for each in (folder / f"{name}{shipped.SUFFIX}", folder / name):
            if each.is_file():
                return str(each)
    return name


def _records(path: Path) -> Sequence[Path]:
    """The records that a path stands for. Raises Refused."""
    if path.is_dir():
        found = sorted(path.rglob("*.json"))
        if not found:
            raise Refused([_not_recorded(path, "there is no record in it")])
        return found
    return [path]


def _not_recorded(path: Path, reason: str) -> Diagnostic:
    return Diagnostic(
        "not-recorded",
        f"cannot replay `{path.as_posix()}`: {reason}",
        help=("`modelcheck record FILE` writes what can be replayed",),
    )


# --- following a run -----------------------------------------------------------------


def follow(check: Check, run: Run, search: Callable[[Check], Outcome]) -> None:
    """Take a recorded run again, and judge its end. Raises Departure."""
    semantics = Semantics(check.model)
    if run.trace:
        states = [_begin(semantics, run.trace[0])]
        taken: list[Instance] = []
        for number, entry in enumerate(run.trace[1:], start=1):
            instance = _step(semantics, states[-1], number, entry)
            taken.append(instance)
            if instance.after is not None:
                states.append(instance.after)
        shows = _shows(semantics, states, taken[-1] if taken else None, run)
        if shows:
            return
        if shows is False:
            verb = "reach" if run.is_witness else "violate"
            raise Departure(0, f"its last step does not {verb} `{run.name}` any more")
    found = next((each for each in search(check).found if each.name == run.name), None)
    if found is None:
        raise Departure(0, f"the check does not judge `{run.name}` any more")
    if found.verdict.value != run.verdict:
        raise Departure(0, f"`{run.name}` {found.verdict.value}, and {run.verdict} when recorded")
    if run.trace and run.loop is not None and found.kind == "liveness":
        steps = tuple(Step(e.action, e.arguments, e.process, e.result) for e in taken)
        _require_lasso(semantics, Trace(tuple(states), steps, run.loop), found)


def _require_lasso(semantics: Semantics, trace: Trace, found: Found) -> None:
    """The search may have found another run; this one must still be a counterexample too.

    Raises Departure.
    """
    liveness = semantics.model.property(found.name)
    assert isinstance(liveness, Liveness)
    if not lasso_violates(semantics, trace, liveness):
        raise Departure(0, f"`{found.name}` still {found.verdict.value}, but not on this run")
    if found.verdict is Verdict.LIVELOCKS:
        try:
            treatment(semantics, trace)
        except UnfairLoop:
            raise Departure(0, "its loop is not fair any more") from None


def _begin(semantics: Semantics, entry: Entry) -> State:
    """The initial state that was recorded."""
    model = semantics.model
    first: State | None = None
    for state, failure in islice(semantics.initial_states(), _MOST_INITIAL):
        if failure is None and encode_state(model, state) == entry.state:
            return state
        first = first or state
    if first is None:
        raise Departure(0, "there is no initial state any more")
    difference = _difference(model, first, entry.state)
    raise Departure(0, f"it begins in no initial state any more: {difference}")


def _step(semantics: Semantics, state: State, number: int, entry: Entry) -> Instance:
    """The step that was recorded, taken from a state."""
    model = semantics.model
    action = next((each for each in model.actions if each.name == entry.action), None)
    if action is None:
        raise Departure(number, f"there is no action `{entry.action}` any more")
    name = f"`{entry.step}`"
    if not semantics.is_within_constraint(state):
        raise Departure(number, f"{name} starts in a state that violates the constraint")
    names = [binder.name for binder in action.binders]
    if names[: len(entry.arguments)] != list(entry.arguments):
        raise Departure(number, f"the arguments of `{action.name}` are ({', '.join(names)}) now")
    for each in semantics.successors(state):
        if (
            each.action.name == action.name
            and _arguments(action, each.arguments) == entry.arguments
        ):
            after = None if each.after is None else encode_state(model, each.after)
            if after == entry.state:
                return each
            if after is None or entry.state is None:
                reason = each.failure.reason if each.failure else "and it could not be taken"
                can = "can be taken now" if entry.state is None else "cannot be taken any more"
                raise Departure(number, f"{name} {can}: {reason}")
            difference = _difference(model, each.after or state, entry.state)
            raise Departure(number, f"{name} leads elsewhere: {difference}")
    raise Departure(
        number, f"{name} is not enabled any more", _hindered(semantics, action, state, entry)
    )


def _hindered(semantics: Semantics, action: Action, state: State, entry: Entry) -> str:
    """What keeps the recorded choice from being taken."""

    def fits(attempt: Attempt) -> bool:
        chosen = _arguments(action, attempt.arguments)
        return all(entry.arguments.get(name) == value for name, value in chosen.items())

    tried = [each for each in attempts(semantics, action, state) if fits(each)]
    return reasons(action, state, tried, terminal_width()) if tried else ""


def _arguments(action: Action, values: Sequence[Any]) -> dict[str, Any]:
    pairs = zip(action.binders, values, strict=False)
    return {binder.name: encode(binder.type, value) for binder, value in pairs}


def _difference(model: Model, state: State, recorded: dict[str, Any] | None) -> str:
    """How a state differs from the recorded one, variable by variable."""
    before, now = recorded or {}, encode_state(model, state)
    parts = [f"`{name}` is new" for name in now if name not in before]
    parts += [f"there is no `{name}` any more" for name in before if name not in now]
    parts += [
        f"`{name}` is {shown(now[name])}, and was {shown(before[name])}"
        for name in now
        if name in before and now[name] != before[name]
    ]
    left = len(parts) - _MOST_TOLD
    return "; ".join(parts[:_MOST_TOLD]) + (f"; and {left} more" if left > 0 else "")


def _shows(
    semantics: Semantics, states: list[State], last: Instance | None, run: Run
) -> bool | None:
    """Whether the end of a run decides what is judged state by state; None of anything else."""
    safety, name = Safety(semantics), run.name
    if run.is_witness:
        if name not in safety.witnessed:
            return False
    elif name not in (*safety.violated, "deadlock", *safety.errors.kinds):
        return None
    graph = Graph()
    numbers = [graph.add(state, depth) for depth, state in enumerate(states)]
    safety.see_state(graph, numbers[-1])
    if last is not None:
        position = [each.name for each in semantics.model.actions].index(last.action.name)
        if last.after is None:
            safety.see_failure(graph, numbers[-1], last, position)
        else:
            fault = int(last.action.fault)
            edge = Edge(position, last.arguments, fault, last.process, numbers[-1], last.result)
            safety.see_step(graph, numbers[-2], last.action.name, edge)
    if not safety.see_constraint(graph, numbers[-1]):
        return safety.is_found(name)  # the search does not expand it, so it is no deadlock
    for each in semantics.successors(states[-1]):
        if not each.enabled:  # a runtime error in a guard, which is no step of the trace
            safety.see_failure(graph, numbers[-1], each, semantics.model.actions.index(each.action))
    steps = semantics.successors(states[-1])
    if not any(semantics.prevents_deadlock(states[-1], each) for each in steps):
        safety.see_rest(graph, numbers[-1])
    return safety.is_found(name)
