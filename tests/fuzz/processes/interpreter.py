"""Runs a random program as the language reference describes it, without using `modelcheck`.

Unlike the resolver, it builds no control-flow graph and never discards a local. A process is a list
of the statements that remain, with a dictionary of locals. The lines of an action run one after
the other, and each sees the writes of those above it.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass, replace
from functools import cache
from types import CodeType
from typing import Any

from .program import (
    WORKERS,
    Action,
    Block,
    Either,
    Expression,
    If,
    Jump,
    Let,
    Loop,
    Process,
    Program,
    When,
    Write,
)

Locals = dict[str, Any]


@dataclass(frozen=True)
class Repeat:
    """Marks the end of a loop's body among the remaining statements."""

    loop: Loop


@dataclass(frozen=True)
class Thread:
    """One running process, which waits before an action or an `either`, or has ended."""

    process: Process
    me: str | None
    remaining: tuple[Any, ...]
    values: frozenset[tuple[str, Any]]

    def branches(self) -> tuple[Block, ...]:
        """Return the blocks whose first actions the process can take next."""
        first = self.remaining[:1]
        if first and isinstance(first[0], Either):
            return first[0].branches
        return (first,) if first else ()

    def at(self, *names: str) -> bool:
        """Evaluate `at` for these names."""
        return not set(names).isdisjoint(self.next_actions())

    def next_actions(self) -> tuple[str, ...]:
        """Return the names of the actions that come next, or `end`."""
        firsts = (branch[0] for branch in self.branches())
        return tuple(each.name for each in firsts if isinstance(each, Action)) or ("end",)

    def local(self, name: str) -> Any:
        """Return the value of a local."""
        return dict(self.values)[name]


@dataclass(frozen=True)
class State:
    """The variables of `store`, all processes, and the faults that have happened."""

    threads: tuple[Thread, ...]
    a: int = 0
    b: int = 1
    seen: frozenset[int] = frozenset()
    owner: str | None = None
    spent: frozenset[str] = frozenset()

    def of(self, process: str) -> list[Thread]:
        """Return the threads that run a process."""
        return [each for each in self.threads if each.process.name == process]


@cache
def _compiled(python: str) -> CodeType:
    return compile(python, "<expression>", "eval")


def evaluate(expression: Expression, state: State | None, values: Locals) -> Any:
    """Evaluate an expression; between actions there is no state to read."""
    return eval(_compiled(expression.python), {**values, "s": state})


def _passes(guard: When, state: State | None, values: Locals) -> bool:
    value = evaluate(guard.condition, state, values)
    if guard.binds is None:
        return bool(value)
    if value is not None:
        values[guard.binds] = value
    return value is not None


@dataclass(frozen=True)
class Interpreter:
    """Computes the states and the steps of one program."""

    program: Program

    def initial(self) -> State:
        """Return the initial state."""
        workers = [f"w{number + 1}" for number in range(WORKERS)]
        return State(
            tuple(
                self._started(process, me)
                for process in self.program.processes
                for me in (workers if process.name == "worker" else [None])
            )
        )

    def _started(self, process: Process, me: str | None) -> Thread:
        return self._advanced(process, me, process.body, {"me": me})

    def _advanced(
        self, process: Process, me: str | None, remaining: tuple[Any, ...], values: Locals
    ) -> Thread:
        """Run the statements that take no step."""
        while remaining:
            first, rest = remaining[0], remaining[1:]
            match first:
                case Action(is_optional=True) if self.program.removes:
                    remaining = rest
                case Action() | Either():
                    break
                case Let(name, value):
                    values[name] = evaluate(value, None, values)
                    remaining = rest
                case If(branches, otherwise):
                    chosen = (body for guard, body in branches if _passes(guard, None, values))
                    remaining = (*next(chosen, otherwise), *rest)
                case Loop(condition, body):
                    enters = condition is None or evaluate(condition, None, values)
                    remaining = (*body, Repeat(first), *rest) if enters else rest
                case Repeat(loop):
                    remaining = (loop, *rest)
                case Jump(word):
                    end = next(i for i, each in enumerate(rest) if isinstance(each, Repeat))
                    remaining = rest[end + 1 :] if word == "break" else rest[end:]
        return Thread(process, me, remaining, frozenset(values.items()))

    def successors(self, state: State) -> Iterator[State]:
        """Yield the state after each step."""
        for number, thread in enumerate(state.threads):
            for after, moved in self._steps_of(thread, state):
                threads = (*state.threads[:number], moved, *state.threads[number + 1 :])
                yield replace(after, threads=threads)

    def _steps_of(self, thread: Thread, state: State) -> Iterator[tuple[State, Thread]]:
        process = thread.process
        crash = f"crash_{process.name}"
        if process.can_crash and crash not in state.spent:
            after = replace(state, spent=state.spent | {crash})
            yield after, self._started(process, thread.me)
        if process.guard and not evaluate(process.guard, state, {"me": thread.me}):
            return
        for action, *rest in thread.branches():
            assert isinstance(action, Action)
            if action.name in state.spent or (action.is_optional and self.program.removes):
                continue
            for values in _choices(action, 0, state, dict(thread.values)):
                if (done := _run(action, state, values)) is not None:
                    remaining = (*rest, *thread.remaining[1:])
                    moved = self._advanced(process, thread.me, remaining, values)
                    yield done, moved


def _choices(action: Action, number: int, state: State, values: Locals) -> Iterator[Locals]:
    if number == len(action.parameters):
        yield dict(values)
        return
    parameter = action.parameters[number]
    for value in evaluate(parameter.domain, state, values):
        chosen = {**values, parameter.name: value}
        if parameter.where is None or evaluate(parameter.where, state, chosen):
            yield from _choices(action, number + 1, state, chosen)


def _run(action: Action, state: State, values: Locals) -> State | None:
    """Run the lines of an action in order; return None if a guard is false."""
    for line in action.lines:
        match line:
            case When():
                if not _passes(line, state, values):
                    return None
            case Let(name, value):
                values[name] = evaluate(value, state, values)
            case Write(variable, value, condition):
                if condition is None or evaluate(condition, state, values):
                    state = replace(state, **{variable: evaluate(value, state, values)})
    return replace(state, spent=state.spent | {action.name}) if action.is_fault else state
