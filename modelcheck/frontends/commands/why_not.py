"""The `why-not` command, which explains why an action is disabled and where it is enabled."""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from itertools import islice
from typing import Any

from attrs import evolve

from modelcheck.checking.action_names import action_named
from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Action, Check, Model
from modelcheck.core.model.values import State, show
from modelcheck.core.results.control import Control
from modelcheck.core.results.itf import encode, encode_state
from modelcheck.core.results.runs.cells import step_name
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.attempts import (
    ChoiceAttempt,
    furthest,
    matching_attempts,
)
from modelcheck.engines.reference.replay import Wanted
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.proof_variables import with_proof_variables
from modelcheck.explaining.diagnose.why_not import (
    has_trace,
    no_state_to_ask_about,
    no_such_step,
    traced_result,
    wanted_arguments,
)
from modelcheck.explaining.nearest_enabled import Enabling, first_taken, nearest_from
from modelcheck.explaining.runs.disabled import OUTSIDE_CONSTRAINT, described, obstacle
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.explaining.runs.why_not import explain_attempts, place_of_obstacle
from modelcheck.frontends.commands.check_reporter import terminal_runner
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.events import Answer, ExitCode
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.terminal import (
    NOT_DECIDED,
    line_width,
    progress,
    terminal_width,
)
from modelcheck.language.loading.file import File
from modelcheck.report import json_output
from modelcheck.report.checks import summary
from modelcheck.report.checks.why_not import reasons
from modelcheck.report.reasons import reason_text
from modelcheck.report.trace.table import table
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import plural

_MOST_EXAMINED = 20_000
"""The most states to examine for the reason why an action is never enabled."""

_MOST_FROM_STATE = 20_000
"""The most states to visit when searching onwards from the queried state."""


@frozen
class _Place:
    """The state in which `why-not` examines the action.

    text   where it is: "in the initial state"
    trace  of which property's trace it is a state, None for an initial state by itself
    step   after which step of that trace
    model  set if that trace is a run of the design without limits, which is then this model
    """

    state: State
    text: str
    initial: bool
    trace: str | None = None
    step: int = 0
    model: Model | None = None


@define
class WhyNot:
    """The `why-not` command: explains why an action is disabled in a state.

    at     the step of the trace after which the state is examined; None for its last state
    trace  the property whose trace is used; None for the first violation
    """

    options: CheckOptions
    out: Console
    at: int | None
    trace: str | None

    def ask(self, file: File, name: str, action_name: str, arguments: Sequence[str]) -> None:
        """Print why an action of the check `name` is disabled.

        arguments  as the user wrote them, `_` for any value; empty for all choices
        """
        with self.out.guarded(f"why-not of {name} of {file.path}"):
            self.out.start_item()
            check: Check = file.instance(name, self.options.settings, private=self.options.private)
            if check.model.inferred:  # only a whole search knows the capacities
                plain = evolve(self.options, needs_real_states=True)
                whole = terminal_runner(plain, self.out).explore(
                    check, keep_going=True, unexpected_only=True
                )
                if not whole.complete:
                    self.out.emit(ExitCode(NOT_DECIDED))
                    self.out.say(summary.stopped_line(whole, line_width()))
                    self.out.say(
                        "not decided: the bounds could not be inferred; declare them in the types"
                    )
                    return
                check = whole.check
            action = action_named(check, action_name)
            wanted = wanted_arguments(action, arguments)
            if (place := self._place(file, check)) is not None:
                self._answer(check, action, wanted, place)

    # --- where ---

    def _place(self, file: File, check: Check) -> _Place | None:
        """The state that is asked about; None if a limit came first, which has been reported."""
        if self.at is None and self.trace is None:
            states = Semantics(check.model).initial_states()
            first = next((state for state, failure in states if failure is None), None)
            if first is None:
                terminal_runner(self.options, self.out).explore(
                    check
                )  # raises if `init` is false everywhere
                raise SpecError([no_state_to_ask_about(check)])
            more = next((True for _, failure in states if failure is None), False)
            heading = "in the first of the initial states" if more else "in the initial state"
            return _Place(first, heading, initial=True)
        # Not `run`: whether the check comes out as expected is not what is asked.
        outcome = terminal_runner(self.options, self.out).explore(check)
        if interruption.acknowledge():
            self.out.say(summary.stopped_line(outcome, line_width()))
            interruption.leave()
        # The trace may exist beyond the limits that stopped the search.
        if outcome.limits and not has_trace(outcome, self.trace):
            self.out.emit(ExitCode(NOT_DECIDED))
            self.out.say(summary.stopped_line(outcome, line_width()))
            self.out.say("not decided: a limit stopped the search before it found the trace")
            return None
        result = traced_result(outcome, self.trace)
        assert result.trace is not None
        last = len(result.trace.states) - 1
        at = last if self.at is None else self.at
        if at > last:
            raise SpecError([no_such_step(result, at, last)])
        heading = (
            f"after step {at} of the trace of `{result.name}`" if at else "in the initial state"
        )
        unlimited = None if result.endless_loop is None else result.endless_loop.model
        return _Place(result.trace.states[at], heading, at == 0, result.name, at, unlimited)

    # --- the answer ---

    def _answer(self, check: Check, action: Action, wanted: Wanted, place: _Place) -> None:
        semantics = Semantics(place.model or check.model)
        is_within = semantics.is_within_constraint(place.state)
        tried = matching_attempts(semantics, action.name, place.state, wanted) if is_within else []
        name = _shown(action, wanted)
        enabled = [attempt for attempt in tried if attempt.enabled]
        word = "can be taken" if enabled else "cannot be taken"
        answer = {
            "check": check.name,
            "action": action.name,
            "trace": place.trace,
            "step": place.step,
            "state": encode_state(semantics.model, place.state),
            "within_constraint": is_within,
            "enabled": bool(enabled),
            "attempts": [_attempt_record(action, place.state, attempt) for attempt in tried],
            "from_there": None,
            "from_start": None,
            "closest": None,
            "undecided": None,
        }
        self.out.emit(Answer("why_not", answer))
        self.out.say(f"{name} {word} {place.text}")
        if tried:
            self.out.say_apart(
                reasons(explain_attempts(action, place.state, enabled or tried), terminal_width())
            )
        else:
            self.out.say_apart(OUTSIDE_CONSTRAINT)
        if not enabled:
            self._nearest(check, semantics, action, wanted, place, name)

    def _nearest(
        self,
        check: Check,
        semantics: Semantics,
        action: Action,
        wanted: Wanted,
        place: _Place,
        name: str,
    ) -> None:
        limits = self.options.limits
        threads = self.options.search.threads
        self.out.start_item()
        with progress(check.name) as advance:
            control = Control(Deadline().interrupted_by(interruption.acknowledged_stop), advance)
            enabling = first_taken(check, action, wanted, limits, threads, control)
        if enabling.trace is None:
            self._never(Semantics(check.model), action, wanted, enabling, name)
            return
        if not place.initial:
            after, sure = nearest_from(semantics, place.state, action, wanted, _MOST_FROM_STATE)
            if after is not None:
                self._record("from_there", json_output.run_of(semantics.model, after))
                steps = plural(len(after.steps) - 1, "step")
                self._show_path(semantics.model, after, f"after {steps} from there", "there")
            elif sure:
                self.out.say_apart("from that state on, it can never be taken")
            else:
                first = f"the first {_MOST_FROM_STATE:,} states"
                self.out.say_apart(f"from that state on, it cannot be taken in any of {first}")
        shown = with_proof_variables(check.model, enabling.trace)
        self._record("from_start", json_output.run_of(*shown))
        count = len(enabling.trace.steps) - 1
        where = f"after {plural(count, 'step')} from the start" if count else "at the start"
        self._show_path(check.model, enabling.trace, where, "init")

    def _record(self, key: str, value: Any) -> None:
        so_far = self.out.ledger.answer()["why_not"]
        self.out.emit(Answer("why_not", so_far | {key: value}))

    def _show_path(self, model: Model, trace: Trace, where: str, start: str) -> None:
        self.out.say_apart(f"{step_name(trace.steps[-1])} can be taken {where}:")
        self.out.say_apart(table(explain_trace(model, trace), width=terminal_width(), start=start))

    def _never(
        self, semantics: Semantics, action: Action, wanted: Wanted, enabling: Enabling, name: str
    ) -> None:
        if enabling.why_open is not None:
            self.out.emit(ExitCode(NOT_DECIDED))
            heading = (
                f"{name} cannot be taken in any visited state: {reason_text(enabling.why_open)}"
            )
        else:
            heading = f"{name} cannot be taken in any reachable state"
        self._record("undecided", reason_text(enabling.why_open) or None)
        lines = [heading]
        tried: list[tuple[ChoiceAttempt, State]] = []
        with suppress(OutOfTime):
            for state in islice(enabling.states, _MOST_EXAMINED):
                if semantics.is_within_constraint(state):
                    best = furthest(matching_attempts(semantics, action.name, state, wanted))
                    tried.append((best, state))
        if tried:
            attempt, state = max(tried, key=lambda pair: pair[0].passed)
            self._record("closest", _attempt_record(action, state, attempt))
            among = plural(len(tried), "state")
            lines.append(f"  the closest attempt in {among} is {described(action, attempt, state)}")
        self.out.say_apart("\n".join(lines))


def _shown(action: Action, wanted: Wanted) -> str:
    """Format an action with the wanted arguments: `send(n1, _)`, or only its name."""
    if all(value is None for value in wanted):
        return action.name
    pairs = zip(action.binders, wanted, strict=True)
    shown = ["_" if value is None else show(binder.type, value) for binder, value in pairs]
    return f"{action.name}({', '.join(shown)})"


def _attempt_record(action: Action, state: State, attempt: ChoiceAttempt) -> dict[str, Any]:
    """Convert an attempt to take an action to JSON data: its arguments, result and location."""
    pairs = zip(action.binders, attempt.arguments, strict=False)
    span = place_of_obstacle(attempt, state)
    return {
        "arguments": {binder.name: encode(binder.type, value) for binder, value in pairs},
        "enabled": attempt.enabled,
        "reason": obstacle(attempt, state),
        "place": None if span is None else json_output.place(span),
    }
