"""Runs the native engine, and completes its findings with the interpreter.

Invariants, step properties, `reachable`, deadlock and runtime errors come from
the native search, `always possible`, `refines` and liveness from native passes
over the states that it has found.
"""

from __future__ import annotations

import gc
from collections.abc import Iterator, Sequence
from contextlib import closing, contextmanager
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.core.interpreter.choices import choices
from modelcheck.core.interpreter.frame import Frame
from modelcheck.core.interpreter.memo import MemoizingEvaluators
from modelcheck.core.linearizability.numbering import with_new_history
from modelcheck.core.model.model import ERROR_KINDS, Check, Obligation, Refinement
from modelcheck.core.model.values import Binding, State
from modelcheck.core.results.conclude import broken_off, conclude, outgrown
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome, PropertyResult
from modelcheck.core.results.progress import NOTHING
from modelcheck.core.results.reasons import NoTimeForTrace, NotInitial
from modelcheck.engines.native.budget import OutOfMemory
from modelcheck.engines.native.cluster.exchange import NoCluster
from modelcheck.engines.native.engine import Answer, NativeRun, NotCompiled, OrderMatters
from modelcheck.engines.native.jit import ExecutionForbidden
from modelcheck.engines.native.layout import Unsupported
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.native.search.checkpoint import NoCheckpoint
from modelcheck.engines.native.symmetry import symmetry_of
from modelcheck.engines.reference.replay import with_own_histories
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.engines.search.spot_check import spot_check
from modelcheck.support.diagnostics import CannotRun, Diagnostic, Label, SpecError
from modelcheck.support.effort import charged_to, count_one

if TYPE_CHECKING:
    from modelcheck.engines.native.graph.properties import GraphChecker
    from modelcheck.engines.native.lower.claims import Names

_MANY_BYTES = 1 << 25


@contextmanager
def rejecting_uncompiled() -> Iterator[None]:
    """Turn the native engine's exceptions into SpecError (cannot compile) or MemoryError."""
    try:
        yield
    except OutOfMemory as error:  # where no limit of the search applies: in a trace
        raise MemoryError(str(error)) from None
    except ExecutionForbidden:
        forbidden = Diagnostic(
            "not-native",
            "this system forbids executable memory, which the native engine needs",
            notes=("SELinux and systemd's `MemoryDenyWriteExecute` can do so",),
            help=("allow it, or use `modelcheck check --engine reference`, which is much slower",),
        )
        raise CannotRun([forbidden]) from None
    except Unsupported as unsupported:
        span = unsupported.span
        diagnostic = Diagnostic(
            "not-native",
            f"the native engine does not support {unsupported.what}",
            None if span is None else Label(span),
            help=("use `modelcheck check --engine reference`, which is much slower",),
        )
        raise SpecError([diagnostic]) from None


@rejecting_uncompiled()
def native(check: Check, options: SearchOptions, control: Control | None = None) -> Outcome:
    """Search a check with the native engine, within the time of `control`. Raises SpecError."""
    control = control or Control()
    try:
        return _freed(_search(check, options, control))
    except OrderMatters, Unsupported:  # perhaps only symmetry reduction is unsupported
        if not (options.symmetry and symmetry_of(check.model)):
            raise
    # A member's position can decide which of two runtime errors a step meets first, so one state
    # cannot always stand for its renamings. The search is then repeated on all of them.
    gc.collect()
    plain = evolve(options, symmetry=False)
    return _freed(_search(check, plain, control))


def _freed(outcome: Outcome) -> Outcome:
    """Collect garbage after a large search, whose states are held by reference cycles."""
    if outcome.stats.measured is not None and outcome.stats.measured.bytes > _MANY_BYTES:
        gc.collect()
    return outcome


def _search(check: Check, options: SearchOptions, control: Control) -> Outcome:
    # A state refers to its history of operations by a number. A checkpoint or a cluster shares
    # these numbers with other processes, so the search starts a new numbering, and its outcome is
    # converted back at the end.
    renumbers = check.model.history is not None and (options.checkpoint or options.cluster)
    searched = evolve(check, model=with_new_history(check.model)) if renumbers else check
    count_one("searches")
    try:
        with (
            charged_to("searching"),
            closing(NativeRun(searched, options, control)) as run,
        ):
            outcome = _outcome(run)
            if options.is_reported:
                with charged_to("concluding"):
                    spot_check(run, outcome, control.deadline)
    except NotCompiled as stopped:
        # A limit or an interruption has ended the compilation, so nothing is decided.
        outcome = broken_off(searched, NOTHING, stopped.limit)
    except NoCheckpoint as error:
        help = ("try again, give `--checkpoint` another directory, or omit the option",)
        raise SpecError([Diagnostic("no-checkpoint", str(error), help=help)]) from None
    except NoCluster as error:
        raise SpecError([Diagnostic("no-cluster", error.reason, help=error.help)]) from None
    return with_own_histories(evolve(outcome, check=check)) if renumbers else outcome


@charged_to("concluding")
def _outcome(run: NativeRun) -> Outcome:
    """Build the outcome of a finished search, which includes its traces and graph passes.

    `run.trace_cut` is read last, because building a trace may set it.
    """
    if run.exceeded:
        return outgrown(run.check, run.stats, run.explored.limits, run.exceeded)
    answers = run.property_results()
    # None stands for a property that needs a pass over the whole state graph.
    checker = None
    if None in answers:
        from modelcheck.engines.native.graph import properties  # slow to load

        checker = properties.GraphChecker(run, liveness_choices)
    results = tuple(_all_results(run, answers, checker))
    explored = run.explored
    stats = run.stats
    assert stats.measured is not None
    seconds = 0.0 if checker is None else checker.seconds
    return conclude(
        run.check,
        results,
        evolve(stats, measured=evolve(stats.measured, checking=seconds, spread=run.spread())),
        complete=explored.complete,
        limits=explored.limits or run.trace_cut,
        outside=explored.counts.outside,
    )


def _all_results(
    run: NativeRun, answers: Sequence[Answer], checker: GraphChecker | None
) -> Iterator[PropertyResult]:
    """Yield the result of every property, then of deadlock, then of each runtime error."""
    for prop, answer in zip(run.model.properties, answers, strict=True):
        if answer is None:
            assert checker is not None
            answer = checker.results[prop.name]
            if isinstance(prop, Refinement):
                answer = _with_abstract_states(run, prop, answer)
        yield answer
    yield run.deadlock()
    for kind in ERROR_KINDS:
        yield run.error(kind) if checker is None else checker.error(kind)


def liveness_choices(obligation: Obligation, outer: Names) -> Iterator[tuple[Binding, Names]]:
    """Yield each combination of values for the `forall` variables of a liveness obligation.

    The binding is for reports, and has a (name, type, value) for each variable. The names are for
    the compiler, and include those that patterns bind. The domains read no state, so the frame has
    none; `choices` overwrites its names for each combination.
    """
    nowhere = Frame((), {name: value for name, (_, value) in outer.items()})
    types = {name: type_ for name, (type_, _) in outer.items()}
    types |= {b.name: b.type for b in obligation.binders}
    types |= {name: term.type for b in obligation.binders for name, term in b.lets}
    for _ in choices(obligation.binders, MemoizingEvaluators().of)(nowhere):
        names = {name: (type_, nowhere.names[name]) for name, type_ in types.items()}
        yield tuple((b.name, b.type, nowhere.names[b.name]) for b in obligation.binders), names


def _with_abstract_states(
    run: NativeRun, refinement: Refinement, result: PropertyResult
) -> PropertyResult:
    """Add to a refinement violation its abstract states, and the reason why the last is wrong."""
    if result.trace is None:
        return result
    states = result.trace.states

    from modelcheck.engines.reference.refinement import map_state, mapped_misfit

    def map_states() -> tuple[State, ...]:
        semantics = Semantics(run.model)
        return tuple(map_state(semantics, refinement, state) for state in states)

    if (mapped := run.in_time(map_states)) is None:
        return evolve(result, trace=None, reason=NoTimeForTrace())
    result = evolve(result, trace=evolve(result.trace, mapped=mapped))
    # A mapped state may fail to be initial because it does not even fit the abstract model's types,
    # which is the more useful reason.
    if isinstance(result.reason, NotInitial):
        return evolve(
            result, reason=mapped_misfit(refinement.abstract, mapped[-1]) or result.reason
        )
    return result
