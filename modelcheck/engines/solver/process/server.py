"""The program of a solver's process: it serves the requests that arrive on standard input.

The process ends when its parent does, however that happens: its next read or heartbeat fails.
"""

from __future__ import annotations

import gc
import os
import pickle
import sys
import time
import traceback
from collections.abc import Iterable, Mapping, Sequence
from contextlib import suppress
from threading import Event, Lock, Thread
from typing import Any, NoReturn, assert_never

import z3

from modelcheck.engines.solver.process.calls import (
    GREETING,
    Attempt,
    Heartbeat,
    IncrementalCheck,
    Preprocessing,
    Reply,
    Request,
    Rewriting,
    SatStatus,
    Values,
)
from modelcheck.engines.solver.process.script import read
from modelcheck.engines.solver.roles import with_roles
from modelcheck.support.callbacks import never
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.stopping import OutOfTime, WorkLimit

_HEARTBEAT_SECONDS = 0.05

_MOST_TERMS = 40_000
_TERM_WORK = 150
"""The terms that `at_positions` may visit, and the work of Z3 that takes as long as one visit.
A hard query of `streams/kafka_transactions` needs 9,000."""

_STATUSES: dict[int, SatStatus] = {z3.Z3_L_FALSE: "unsat", z3.Z3_L_TRUE: "sat"}


@deep_recursion()
def serve() -> NoReturn:
    """Answer requests until the parent closes the pipe."""
    # The thread of the heartbeats must not free a term while this one is inside Z3.
    gc.disable()
    gc.freeze()
    parent = _Parent()
    solvers: dict[int, _Solver] = {}
    while True:
        try:
            request, unused = pickle.load(sys.stdin.buffer)
        except EOFError, pickle.UnpicklingError:
            os._exit(0)
        parent.is_waiting.set()
        for number in unused:
            solvers.pop(number, None)
        try:
            parent.send(_reply(request, solvers))
        except Exception as error:
            # Under a limit of the system, allocation fails. Z3 cannot be relied on after that.
            if isinstance(error, MemoryError) or "out of memory" in str(error):
                os._exit(1)
            parent.send(traceback.format_exc())
        gc.collect(0)


class _Parent:
    """The pipe to the parent. While that waits for a result, a thread sends it heartbeats."""

    def __init__(self) -> None:
        self.is_waiting = Event()
        self._lock = Lock()
        self._pipe = os.fdopen(os.dup(sys.stdout.fileno()), "wb")
        os.dup2(sys.stderr.fileno(), sys.stdout.fileno())  # Z3 must not print into the pipe
        self._pipe.write(GREETING)
        self._pipe.flush()
        Thread(target=self._beat, daemon=True).start()

    def send(self, result: Reply | str | None) -> None:
        with self._lock:
            if not self.is_waiting.is_set():
                return
            if result is not None:
                self.is_waiting.clear()
            try:
                pickle.dump(Heartbeat(time.process_time(), result), self._pipe)
                self._pipe.flush()
            except OSError:
                os._exit(0)

    def _beat(self) -> None:
        while self.is_waiting.wait():
            time.sleep(_HEARTBEAT_SECONDS)
            self.send(None)


def _reply(request: Request, solvers: dict[int, _Solver]) -> Reply:
    match request:
        case Attempt():
            return _attempt(request)
        case IncrementalCheck():
            if request.solver not in solvers:
                solvers[request.solver] = _Solver(request.preprocessing, request.options)
            return _check(solvers[request.solver], request)
        case Values():
            return Reply(values=solvers[request.solver].values())
        case _:
            assert_never(request)


class _Solver:
    """A solver in a context of its own, so that no other one affects its choices or its work."""

    def __init__(self, preprocessing: Preprocessing, options: Mapping[str, Any]) -> None:
        self.context = z3.Context()
        self.z3 = _new_solver(preprocessing, self.context)
        for name, value in options.items():
            self.z3.set(name, value)
        self.assumptions: list[Any] = []
        self._work = 0

    def add(self, formulas: Iterable[Any]) -> None:
        for formula in formulas:  # Z3's own method is slow
            z3.Z3_solver_assert(self.context.ref(), self.z3.solver, formula.ast)

    def check(self, numbers: Sequence[int], work: int) -> Reply:
        """Check satisfiability under the assumptions that have these numbers."""
        self.z3.set("rlimit", work)
        array = (z3.Ast * len(numbers))(*(self.assumptions[number].ast for number in numbers))
        found = z3.Z3_solver_check_assumptions(
            self.context.ref(), self.z3.solver, len(array), array
        )
        earlier_work = self._work
        with suppress(z3.Z3Exception):  # Z3 omits a count of zero
            self._work = self.z3.statistics().get_key_value("rlimit count")
        reply = Reply(_STATUSES.get(found, "unknown"), work=self._work - earlier_work)
        if reply.status == "unknown":
            return reply._replace(reason=self.z3.reason_unknown())
        if reply.status == "unsat" and numbers:
            number_of = {self.assumptions[number].ast.value: number for number in numbers}
            return reply._replace(core=[number_of[used.ast.value] for used in self.z3.unsat_core()])
        return reply

    def values(self) -> dict[str, int]:
        """Read the last model; after "unknown", Z3 may have a guess or nothing."""
        try:
            model = self.z3.model()
        except z3.Z3Exception:
            return {}
        context = self.context.ref()
        values: dict[str, int] = {}
        for index in range(z3.Z3_model_get_num_consts(context, model.model)):
            constant = z3.Z3_model_get_const_decl(context, model.model, index)
            name = z3.Z3_get_symbol_string(context, z3.Z3_get_decl_name(context, constant))
            value = z3.Z3_model_get_const_interp(context, model.model, constant)
            if truth := z3.Z3_get_bool_value(context, value):
                values[name] = truth == z3.Z3_L_TRUE
            elif z3.Z3_is_numeral_ast(context, value):
                values[name] = int(z3.Z3_get_numeral_string(context, value))
        return values


def _new_solver(preprocessing: Preprocessing, context: z3.Context) -> Any:
    match preprocessing:
        case "full":
            return z3.Solver(ctx=context)
        case "light":
            return z3.Then("simplify", "propagate-values", "simplify", "smt", ctx=context).solver()
        case "simple":
            return z3.SimpleSolver(ctx=context)
        case "none":
            return z3.Tactic("smt", ctx=context).solver()
        case _:
            assert_never(preprocessing)


def _check(solver: _Solver, check: IncrementalCheck) -> Reply:
    for change in check.changes:
        if change == "push":
            solver.z3.push()
        elif change == "pop":
            solver.z3.pop()
        else:
            solver.add(read(change, solver.context))
    if check.new_assumptions is not None:
        solver.assumptions += read(check.new_assumptions, solver.context)
    return solver.check(check.assumptions, check.work)


def _attempt(attempt: Attempt) -> Reply:
    options = {**attempt.options, **({"unsat_core": True} if attempt.with_core else {})}
    solver = _Solver(attempt.preprocessing, options)
    formulas = read(attempt.script, solver.context, attempt.chosen)
    if attempt.with_core:
        *hypotheses, last = formulas
        solver.assumptions = [z3.Bool(f"use {i}", solver.context) for i in range(len(hypotheses))]
        formulas = [*map(z3.Implies, solver.assumptions, hypotheses, strict=False), last]
    rewritten, work = _rewritten(formulas, attempt.rewriting)
    if rewritten is None and attempt.rewriting == "positions":
        return Reply(work=work)
    solver.add(rewritten or formulas)
    reply = solver.check(range(len(solver.assumptions)), attempt.work)
    core = [*(attempt.chosen[i] for i in reply.core), attempt.chosen[-1]]
    return reply._replace(
        work=reply.work + work,
        core=core if attempt.with_core else attempt.chosen,
        is_rewritten=rewritten is not None,
    )


def _rewritten(formulas: list[Any], rewriting: Rewriting | None) -> tuple[list[Any] | None, int]:
    """Return the new formulas, or None if the rewriting does not apply, and the work it took."""
    match rewriting:
        case None:
            return None, 0
        case "order":
            from modelcheck.engines.solver.order import ordered  # most proofs start without attrs

            return ordered(formulas), 0
        case "roles":
            return with_roles(formulas), 0
        case "positions":
            from modelcheck.engines.solver.positions import at_positions

            rewritten = None
            limit = WorkLimit(never, _MOST_TERMS)
            with suppress(OutOfTime), limit.applied():
                rewritten = at_positions(formulas)
            return rewritten, (_MOST_TERMS - limit.work) * _TERM_WORK
        case _:
            assert_never(rewriting)
