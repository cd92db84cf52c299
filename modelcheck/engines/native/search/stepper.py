"""Lists the steps of one state, with their arguments and failures.

The search only counts steps. This module identifies each step's action, arguments and process, and
the reason for a failure. It is used for traces, and by tests that compare engines step by step. The
cost is Python work in proportion to the size of a state's successors.

For this the model is compiled in detailed mode. If only steps are needed, the code of a search can
write their records instead. The kernel collects the records in a list, whose entries have three
parts:

    the record     as in `native/record.py`
    the successor  packed
    violations     a byte for each property: its first false line, from 1, or else 0
"""

from __future__ import annotations

import builtins
import ctypes
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from functools import lru_cache, partial

from attrs import evolve, field

from modelcheck.core.model.failure import Failure
from modelcheck.core.model.model import Model
from modelcheck.core.model.values import State, Value
from modelcheck.core.results.reasons import (
    IN_CONSTRAINT,
    IN_INIT,
    IN_STOPS,
    Evaluated,
    Where,
    in_property,
)
from modelcheck.core.results.trace import Process, Step
from modelcheck.engines.native import record
from modelcheck.engines.native.histories import histories_of
from modelcheck.engines.native.kernel.abi import Struct, struct
from modelcheck.engines.native.kernel_config import KernelConfig
from modelcheck.engines.native.layout import StateLayout
from modelcheck.engines.native.link import with_adapter
from modelcheck.engines.native.lower.program import Program, lower, lower_without_quotes
from modelcheck.engines.native.memory import as_bytes
from modelcheck.engines.native.record import joined, value_at
from modelcheck.engines.native.search.imported_steps import adapter_for
from modelcheck.engines.native.search.prepare import Prepared, config_of
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import TieredCode
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import polling

_WORD_BYTES = 8
_MOST_KNOWN = 1 << 14
_PLACES = {record.CONSTRAINT: IN_CONSTRAINT, record.STOPS: IN_STOPS, record.INIT: IN_INIT}


@frozen(eq=False)
class StepRecord:
    """A decoded report from native code about one step, or one runtime error, in a state.

    what      the kind of record, one of the constants in `engines/native/record.py`
    number    the action's position, or the property's for STATE_PROPERTY
    property  for STEP_PROPERTY, the property's position
    code      the packed state after a step that was taken
    lines     for each property that was violated since the record before, by position: its first
              line that does not hold, from 1
    """

    what: int
    number: int
    arguments: tuple[Value, ...]
    process: Process
    code: int | None
    result: tuple[Value, ...]
    failure: Failure | None
    property: int | None
    lines: Mapping[int, int] = field(factory=dict)
    _layout: StateLayout | None = None

    @builtins.property
    def after(self) -> State | None:
        """The unpacked state after the step, or None if no step was taken."""
        if self.code is None or self._layout is None:
            return None
        return self._layout.unpack(self.code)


class Stepper:
    """Compiled code that lists the steps and runtime errors of a single state in detail.

    The constructor raises Unsupported, and the methods raise OutOfTime.

    config  the config of a search's store, if the stepper is also to mark paths through that store
    write  generates the detailed code for an optimisation level, if it is not that of the model
    search exports its code, so that the model is not compiled. No runtime error is then listed
    tiers  the code for work on many states. Optimised code numbers its failures differently, so
           records that are decoded come from `native`
    """

    def __init__(
        self,
        model: Model,
        config: KernelConfig | None = None,
        write: Callable[[int], Program] | None = None,
        level: int = 0,
        search: Prepared | None = None,
    ) -> None:
        self._search = search  # keeps its code loaded
        self._write: Callable[[int], Program]
        if search is None:
            self._write = write or partial(lower, model, detailed=True)
            program = self._write(level)
        else:
            self._write = partial(lower_without_quotes, model)
            program = search.lowered
        self.program = program
        self.model = program.model
        self._histories = None if model.history is None else histories_of(model.history)
        self.processes = record.processes(model)
        own = config_of(program)
        config = evolve(config or own, hits=own.hits)
        properties = len(self.model.properties)
        self.entry_words = program.record_words + config.words + -(-properties // _WORD_BYTES)
        constants = {"RECORD_WORDS": program.record_words, "ENTRY_WORDS": self.entry_words}
        constants |= {"PROPERTIES": properties, "PROCESSES": len(self.processes) + 1}
        first = None
        if search is not None:
            assert search.traced is not None
            adapter = adapter_for(search.program.first, search.traced)
            first = with_adapter("stepper", adapter, config, **constants)
        self.tiers = TieredCode(
            "stepper", config, program.module, self._again, level, constants, first
        )
        self.native = self.tiers.first
        self._config = own
        self.c = self.new_struct()
        self.hits, self.counts = own.allocate_reports(self.c)
        self._state = as_bytes(self.c.allocate("state", config.words + 1))[: 8 * config.words]
        # An action takes few arguments, each in many states.
        self._decode_arguments = lru_cache(_MOST_KNOWN)(partial(_decode_arguments, self.model))
        self.ensure_capacity(64)

    def _again(self, level: int) -> Program:
        program = self._write(level)
        assert program.record_words <= self.program.record_words, "unrolling adds no failure"
        return program

    def new_struct(self) -> Struct:
        """Allocate a kernel `Stepper` struct without a record list; each thread needs its own."""
        c = struct("Stepper")
        self._config.allocate_reports(c)
        for field_ in ("state", "out"):
            c.allocate(field_, self._config.words + 1)
        c.allocate("record", self.program.record_words + 1)
        return c

    def ensure_capacity(self, entries: int) -> None:
        """Replace the record list by an empty one with capacity for `entries` records."""
        self.entries = self.c.allocate("list", entries * self.entry_words + 1)
        self.c.capacity = entries

    def call(self, name: str, state: State | int | bytes, *arguments: int) -> int:
        """Clear all records and counters, then run a function of `kernel/stepper.c` on a state."""
        if isinstance(state, tuple):
            state = self.program.layout.pack(state)
        if isinstance(state, int):
            state = state.to_bytes(len(self._state), "little")
        self._state[:] = state
        self.hits[:] = bytes(len(self.hits))
        self.c.count = 0
        ctypes.memset(self.counts, 0, ctypes.sizeof(self.counts))
        function = self.native.function(name, 1 + len(arguments))
        return stoppable(function, polls=self.program.module.polls)(self.c.address, *arguments)

    def steps(self, state: State | int) -> list[StepRecord]:
        """Return the records of all steps from a state, in the order of the model's actions.

        Afterwards `hits` holds the events seen, and `counts` the numbers of enabled instances.
        """
        return self._collect("list_steps", state)[1]

    def taken(
        self, state: State | int, action: int, arguments: tuple[Value, ...]
    ) -> StepRecord | None:
        """Return the record of one step; None if it is not taken. No other record is decoded."""
        self._list("list_steps", state)
        for start in range(0, self.c.count * self.entry_words, self.entry_words):
            words = self.entries[start : start + self.entry_words]
            is_of_action = words[record.WHAT] == record.TAKEN and words[record.INDEX] == action
            if is_of_action and self._arguments(action, words) == arguments:
                return self.decode(words)
        return None

    def successors(self, codes: Iterable[int]) -> Iterator[set[bytes] | None]:
        """For each packed state, yield the other states that its steps lead to, as their bytes.

        None stands for a state with a runtime error. This is much faster than `steps`, because it
        decodes no record. The model must not have a history.
        """
        assert self._histories is None
        function = self.native.function("list_steps", 1)
        list_steps = stoppable(function, polls=self.program.module.polls)
        address = self.c.address
        size = len(self._state)
        stride = _WORD_BYTES * self.entry_words
        start = _WORD_BYTES * self.program.record_words
        listed = as_bytes(self.entries)
        for code in codes:
            self._state[:] = before = code.to_bytes(size, "little")
            self.c.count = 0
            list_steps(address)
            count = self.c.count
            if count > self.c.capacity:
                self.ensure_capacity(2 * count)
                listed = as_bytes(self.entries)
                self.call("list_steps", before)
            kinds = self.entries[record.WHAT : count * self.entry_words : self.entry_words]
            if kinds.count(record.TAKEN) < count:
                yield None
                continue
            after = {bytes(listed[at : at + size]) for at in range(start, count * stride, stride)}
            after.discard(before)
            yield after

    def check(self, state: State | int) -> list[StepRecord]:
        """Evaluate the state properties in a state, and return the records of runtime errors.

        Afterwards `hits` shows which properties hold.
        """
        return self._collect("list_checked", state)[1]

    @property
    def code(self) -> int:
        """The packed state of the last call; after `accept`, with its `init` equations solved."""
        return int.from_bytes(self._state, "little")

    def accept(self, state: State | int) -> tuple[bool, list[StepRecord]]:
        """Return true if a state satisfies `init`, and the record of any runtime error."""
        return self._collect("list_init", state)

    def inside(self, state: State | int | bytes) -> bool:
        """Return true if the state satisfies the model's constraint. `hits` is left unchanged."""
        hits = bytes(self.hits)
        inside = self.call("is_inside", state)
        self.hits[:] = hits
        return bool(inside)

    def raise_if_broken(self) -> None:
        """Raise the exception, if any, that the history tracker has met in a native call."""
        if self._histories is not None:
            self._histories.raise_if_broken()

    def _collect(self, name: str, state: State | int) -> tuple[bool, list[StepRecord]]:
        """Run a kernel function; return its result and records."""
        answer = self._list(name, state)
        return answer, list(self._read(self.c.count))

    def _list(self, name: str, state: State | int) -> bool:
        """Run a kernel function, enlarging the list until all its records fit."""
        while True:
            answer = self.call(name, state)
            self.raise_if_broken()
            # The kernel also counts the records for which the list had no space.
            if self.c.count <= self.c.capacity:
                return bool(answer)
            self.ensure_capacity(2 * self.c.count)

    def _read(self, count: int) -> Iterator[StepRecord]:
        before: Mapping[int, int] = {}
        for number in polling(range(count)):
            start = number * self.entry_words
            words = self.entries[start : start + self.entry_words]
            seen = self.decode(words)
            if before:
                seen = evolve(seen, lines={**before, **seen.lines})
            # A step's violations may be in the STEP_PROPERTY records that precede its own record.
            before = seen.lines if seen.what == record.STEP_PROPERTY else {}
            for number_hit, line in seen.lines.items():
                self.hits[number_hit] = line
            yield seen

    # --- decoding ---

    def decode(self, words: Sequence[int]) -> StepRecord:
        """Decode an entry of the kernel's step list: a record, the next state, and violations."""
        program = self.program
        what = words[record.WHAT]
        number = words[record.INDEX]
        failure = None
        # The kind of runtime error, or -1 if there is none.
        if words[record.KIND] >= 0:
            failure = self._failure(words)
        state = slice(program.record_words, program.record_words + program.layout.words)
        lines: dict[int, int] = {}
        if any(words[state.stop :]):
            hit = joined(words[state.stop :])
            bytes_ = ((i, hit >> 8 * i & 0xFF) for i in range(len(self.model.properties)))
            lines = {i: byte for i, byte in bytes_ if byte}
        if what in (record.STATE_PROPERTY, record.STOPS, record.CONSTRAINT, record.INIT):
            nobody = Process("")
            return StepRecord(
                what=what,
                number=number,
                arguments=(),
                process=nobody,
                code=None,
                result=(),
                failure=failure,
                property=None,
                lines=lines,
            )
        arguments = self._arguments(number, words)
        code = None
        if what in (record.TAKEN, record.STEP_PROPERTY):
            code = joined(words[state])
        return StepRecord(
            what=what,
            number=number,
            arguments=arguments,
            process=self.processes[words[record.PROCESS]],
            code=code,
            result=self._result(number, words),
            failure=failure,
            property=words[record.PROPERTY] if what == record.STEP_PROPERTY else None,
            lines=lines,
            layout=program.layout,
        )

    def step_of(self, seen: StepRecord) -> Step:
        """Convert the record of a step to a step of a trace."""
        return Step(self.model.actions[seen.number], seen.arguments, seen.process, seen.result)

    def where(self, seen: StepRecord) -> Where | None:
        """Return the place of a record's runtime error; None for the updates of a step."""
        if seen.what == record.GUARD:
            return Where(Evaluated.GUARD, self.model.actions[seen.number].call(seen.arguments))
        number = seen.number if seen.what == record.STATE_PROPERTY else seen.property
        if number is not None:
            return in_property(self.model.properties[number].name)
        return _PLACES.get(seen.what)

    def _failure(self, words: Sequence[int]) -> Failure:
        site = self.program.site(words[record.SITE])
        at = record.ARGUMENTS + self.program.argument_words + self.program.result_words
        return site.failure(list(record.values_at(site.shown, words, at)))

    def _arguments(self, number: int, words: Sequence[int]) -> tuple[Value, ...]:
        own = words[record.ARGUMENTS : record.ARGUMENTS + self.program.argument_words]
        # BOUND is the number of arguments chosen: a runtime error may come before the last.
        return self._decode_arguments(number, words[record.BOUND], *own)

    def _result(self, number: int, words: Sequence[int]) -> tuple[Value, ...]:
        # 0 means that the step has not returned, and 1 that it has returned without a value.
        if words[record.RESULT] != 2:
            return ()
        at = record.ARGUMENTS + self.program.argument_words
        return (value_at(self.program.result_types[number], words, at),)


def _decode_arguments(model: Model, action: int, bound: int, *words: int) -> tuple[Value, ...]:
    return record.arguments_at(model.actions[action].binders[:bound], words, 0)
