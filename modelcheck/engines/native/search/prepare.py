"""Compiles a model for the native search, and computes its candidate initial states.

`prepare` lowers the model to LLVM IR, and links it with the search kernel. The code is not
optimised, so that the search can start at once: see `native/tier_up.py`.

`combinations` runs the compiled code to list each variable's initial values. The *candidates* are
all combinations of them: two variables with three values each give nine. The search keeps those
that satisfy `init`.
"""

from __future__ import annotations

import ctypes
import time
from collections.abc import Callable, Sequence
from hashlib import sha256

from attrs import evolve

from modelcheck.core.analysis.fingerprint import digest
from modelcheck.core.model.model import Model
from modelcheck.core.model.terms import Values
from modelcheck.core.model.types import Seq
from modelcheck.core.model.values import State
from modelcheck.engines.native import record
from modelcheck.engines.native.compression import add_compression, stored_state
from modelcheck.engines.native.jit import Native, linked_text
from modelcheck.engines.native.kernel_config import KernelConfig, Tuning
from modelcheck.engines.native.layout import WORD, StateLayout, unpack
from modelcheck.engines.native.link import text_for_kernel
from modelcheck.engines.native.lower.context import SearchSteps
from modelcheck.engines.native.lower.program import Program as Lowered
from modelcheck.engines.native.lower.program import lower
from modelcheck.engines.native.search.initial import Choice, Combinations
from modelcheck.engines.native.search.initial_order import transpositions
from modelcheck.engines.native.symmetry import NO_SYMMETRY, Symmetry, symmetry_of
from modelcheck.engines.native.threads import stoppable
from modelcheck.engines.native.tier_up import FOR_LONG_SEARCHES, TieredCode
from modelcheck.support.cache import code_digest
from modelcheck.support.effort import charged_to
from modelcheck.support.lazy_attrs import frozen

AT_ONCE = 0
"""The LLVM optimisation level of the code with which all work begins."""


@frozen(eq=False)
class Prepared:
    """A model compiled for the native search.

    lowered  the model's LLVM IR, with the tables needed to decode its output
    program  the machine code, linked with the search kernel
    seconds  the time that compiling took
    steps    lets later checks, such as liveness, call this search's successor function instead of
             compiling their own; None if the code was not generated for that
    traced   the name of the successor function in `program.first` that traces can call, or None
    """

    lowered: Lowered
    program: TieredCode
    seconds: float
    steps: SearchSteps | None = None
    traced: str | None = None

    @property
    def digest(self) -> str:
        """A machine-independent hash that is equal only if two searches store the same states.

        It names the search's checkpoint. `tuning.listed` is included because it affects which state
        symmetry reduction chooses as a representative.
        """
        inputs = self.lowered.module.text(), self.program.config.tuning.listed
        return model_digest(self.lowered.model) + sha256(repr(inputs).encode()).hexdigest()[:16]


def model_digest(model: Model) -> str:
    """Return the start of `Prepared.digest` that all searches of a model have in common."""
    # What a trace displays has no effect on the states.
    inputs = code_digest(), digest(evolve(model, shown=(), shows_private=False))
    return version_digest() + sha256(repr(inputs).encode()).hexdigest()[:16]


def version_digest() -> str:
    """Return the start of `Prepared.digest` that all searches of this version have in common."""
    return code_digest()[:8]


def text_of(model: Model) -> str:
    """Return the LLVM IR that a long search of the model would compile. Raises Unsupported."""
    lowered = lower(model, FOR_LONG_SEARCHES, symmetry_of(model))
    text = text_for_kernel(lowered.module, _add_compression_if_wide(lowered, config_of(lowered)))
    return linked_text(text, ("search", *lowered.module.parts))


def config_of(
    lowered: Lowered, tuning: Tuning | None = None, *, arrives: bool = False
) -> KernelConfig:
    """Return the sizes and options for which the kernel is specialised for a lowered model.

    arrives  true if the code defines `@arrive`, a hook with which the kernel must complete each new
             state. Liveness uses it to maintain an extra bit that says if a goal is pending
    """
    layout = lowered.layout
    model = lowered.model
    return KernelConfig(
        words=layout.words,
        bits=layout.bits if layout.words == 1 else layout.words * WORD,
        hits=lowered.events.count,
        actions=max(1, len(model.actions) + model.limit_counts),
        constraint=model.constraint is not None,
        arrives=arrives,
        tuning=tuning or Tuning(),
        symmetry=lowered.symmetry,
        limits=model.limit_counts,
    )


def _add_compression_if_wide(lowered: Lowered, config: KernelConfig) -> KernelConfig:
    """If states are wide, add compression code to the module; return the updated config."""
    stored = stored_state(lowered.model, lowered.layout, config.tuning.wide)
    if stored is None:
        return config
    add_compression(lowered.module, stored, config.words)
    return evolve(config, dictionaries=stored.dictionaries)


def prepare(
    model: Model, tuning: Tuning | None = None, symmetry: Symmetry = NO_SYMMETRY
) -> Prepared:
    """Compile a model and the search kernel to machine code. Raises Unsupported."""
    return prepare_code(lambda level: lower(model, level, symmetry), tuning)


@charged_to("compiling")
def prepare_code(
    write: Callable[[int], Lowered], tuning: Tuning | None = None, *, arrives: bool = False
) -> Prepared:
    """Compile a search from the IR that `write` generates for a given optimisation level.

    `arrives` is as for `config_of`. Raises Unsupported.
    """
    began = time.perf_counter()
    lowered = write(AT_ONCE)
    config = _add_compression_if_wide(lowered, config_of(lowered, tuning, arrives=arrives))

    def write_again(level: int) -> Lowered:
        for_long_search = write(level)
        _add_compression_if_wide(for_long_search, config)
        return for_long_search

    module = lowered.module
    search_steps = None
    program = TieredCode("search", config, module, write_again, AT_ONCE)
    if lowered.exports:
        search_steps = SearchSteps(
            program, program.exported_step, config.words, config.hit_words, module.polls
        )
    traced = lowered.traced if AT_ONCE == 0 else None  # the optimiser inlines what traces call
    return Prepared(lowered, program, time.perf_counter() - began, search_steps, traced)


def combinations(lowered: Lowered, native: Native) -> Combinations:
    """Compute the candidate initial states, which `init` then filters. Raises OutOfTime."""
    layout = lowered.layout
    if (start := lowered.model.start) is not None:
        return _one_of(start, layout)
    # `@first` writes the variables that have a single initial value. Buffers need a spare word.
    base = (ctypes.c_uint64 * (layout.words + 1))()
    stoppable(native.function("first", 1), polls=lowered.module.polls)(ctypes.addressof(base))
    code = int.from_bytes(bytes(base)[: layout.words * 8], "little")
    choices: list[Choice] = []
    by_position = dict[int, Sequence[int]]()
    for position in lowered.choices:
        entry = layout.entries[position]
        values = _initial_values(lowered, native, position)
        for copy in range(1 if entry.copies is None else entry.copies):
            offset = entry.offset + copy * entry.stride
            # A variable without bits needs no choice, unless it has no initial value at all: that
            # empty choice leaves no candidate.
            if entry.stride or not values:
                choices.append(Choice(offset, max(1, entry.stride), values))
                by_position[position] = values
    return Combinations(code, tuple(choices), transpositions(lowered, by_position))


def _one_of(states: Sequence[State], layout: StateLayout) -> Combinations:
    """Return given states as the values of a single choice, which covers all their bits."""
    own = evolve(layout, entries=layout.entries[: len(states[0])])  # liveness adds a pending bit
    width = max((entry.offset + entry.bits for entry in own.entries), default=0)
    return Combinations(0, (Choice(0, width, list(map(own.pack, states))),) if width else ())


def _initial_values(lowered: Lowered, native: Native, position: int) -> Sequence[int]:
    """Return a variable's possible initial values, packed, in ascending order of value."""
    type_ = lowered.layout.entries[position].type
    function = stoppable(native.function(f"choice.{position}", 1), polls=lowered.module.polls)
    words = record.words_of(type_)
    # With a null pointer, the function only counts the values.
    count = function(0)
    buffer = (ctypes.c_uint64 * (count * words + 1))()
    function(ctypes.addressof(buffer))
    if words == 1:
        codes = list(buffer[:count])
    else:
        raw = bytes(buffer)
        size = 8 * words
        codes = [int.from_bytes(raw[i * size : (i + 1) * size], "little") for i in range(count)]
    domain = lowered.model.initial[position].choice
    if isinstance(domain, Values) and isinstance(domain.term.type, Seq):
        codes.sort(key=lambda code: unpack(type_, code))  # a sequence has its own order
    return codes
