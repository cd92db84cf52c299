"""`Incremental`: a solver that keeps its assertions and what it has learnt between checks."""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from itertools import count
from typing import Any, cast
from weakref import finalize

import z3

from modelcheck.core.results.proof_stop import Cutoff
from modelcheck.engines.solver.formulas.algebra import NUMBER, TRUTH, Expr, applied, term_of
from modelcheck.engines.solver.no_answer import NoAnswer, SolverEnded, Unsolved, from_z3
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.process.calls import Change, IncrementalCheck, Reply, Values
from modelcheck.engines.solver.process.client import Ended, current_process
from modelcheck.engines.solver.process.script import written
from modelcheck.support.lost_calls import count_lost_call
from modelcheck.support.stopping import OutOfTime

_NUMBERS = count()

_RESULTS = {"sat": z3.sat, "unsat": z3.unsat, "unknown": z3.unknown}


class Incremental:
    """An incremental Z3 solver in a context of its own, which makes its results reproducible.

    It lives in the solver's process, and gets the changes with the next `check`. If that process
    was killed meanwhile, a new one gets all assertions again.

    status       the result of the last `check`
    reason       after an "unknown", why there is no answer
    has_stalled  whether the last `check` took too long for its work, or its process has died
    work_done    the work of all calls so far, in Z3's units
    """

    def __init__(
        self, options: ProofOptions, z3_options: Mapping[str, Any] = {}, *, simple: bool = False
    ) -> None:
        self.status = z3.unknown
        self.reason: NoAnswer = Unsolved.NOT_TRIED
        self.has_stalled = False
        self.work_done = 0
        self._options = options
        self._z3_options = {"random_seed": options.seed, **z3_options}
        self._is_simple = simple
        self._work = options.finite_work
        self._number = next(_NUMBERS)
        self._process = current_process()
        self._life = self._process.life
        self._scopes: list[list[Any]] = [[]]
        self._unsent: list[Any] = []
        """Formulas, "push" and "pop"."""
        self._assumptions: dict[int, tuple[int, Any]] = {}
        """By its address: the number that an assumption has in the process, and itself."""
        self._core: list[Any] = []
        self._checked: tuple[list[tuple[list[Any], int]], tuple[Any, ...]] = [], ()
        """Of the last `check`: each scope with its length at that time, and the assumptions."""
        finalize(self, self._process.unused.append, self._number)

    def limit_work(self, work: int | None) -> None:
        """Set the limit on work for each later `check`; None is no limit."""
        self._work = work

    def limit(self, options: ProofOptions) -> None:
        """Take the time limits and `work_done` for each later `check` from these options."""
        self._options = options

    def add(self, *assertions: Expr) -> None:
        """Add formulas to the solver's assertions."""
        formulas = list(map(term_of, assertions))
        self._scopes[-1] += formulas
        self._unsent += formulas

    def push(self) -> None:
        """Open a scope whose assertions the next `pop` removes.

        Z3 then instantiates the asserted quantifiers with no limit on work, and may stall. An
        assumption of `check` has no such risk.
        """
        self._scopes.append([])
        self._unsent.append("push")

    def pop(self) -> None:
        """Remove the assertions added since the last `push`."""
        self._scopes.pop()
        self._unsent.append("pop")

    def check(self, *assumptions: Any) -> Any:
        """Check satisfiability under the assumptions; return z3.sat, z3.unsat or z3.unknown.

        Raises KeyboardInterrupt.
        """
        self.status, self._core = z3.unknown, []
        deadline = self._options.deadline.within(self._options.seconds)
        reply: Reply | Ended = Ended.CANCELLED
        if not deadline.has_expired:
            request = partial(self._request, assumptions)
            reply = self._process.call(request, self._work, deadline.is_over)
            if isinstance(reply, Reply):
                self._life = self._process.life
        self._checked = [(scope, len(scope)) for scope in self._scopes], assumptions
        self.has_stalled = isinstance(reply, Ended) and reply is not Ended.CANCELLED
        if isinstance(reply, Ended):
            self.reason = self._options.why_ended(reply)
            return self.status
        self.status, self.reason = _RESULTS[reply.status], from_z3(reply.reason)
        self.work_done += reply.work
        self._options.work_done.add(reply.work)
        by_number = dict(self._assumptions[a.ast.value] for a in assumptions)
        self._core = [by_number[number] for number in reply.core]
        return self.status

    def _request(self, assumptions: tuple[Any, ...]) -> IncrementalCheck:
        # Until the call has a reply, `_life` is None: after a failure, all is sent again.
        if self._life is not self._process.life:
            self._process.unused.append(self._number)
            self._assumptions = {}
            self._unsent = [change for scope in self._scopes for change in ("push", *scope)][1:]
        self._life = None
        # Each formula has a script of its own, which the process may have parsed before.
        changes: list[Change] = [
            cast(Change, c) if isinstance(c, str) else written([c]) for c in self._unsent
        ]
        self._unsent = []
        new = []
        for assumption in assumptions:
            if assumption.ast.value not in self._assumptions:
                self._assumptions[assumption.ast.value] = len(self._assumptions), assumption
                new.append(assumption)
        return IncrementalCheck(
            self._number,
            "simple" if self._is_simple else "full",
            self._z3_options,
            changes,
            written(new) if new else None,
            [self._assumptions[assumption.ast.value][0] for assumption in assumptions],
            self._work or 0,
        )

    def core(self) -> list[Any]:
        """Return the unsat core of the last `check`: assumptions that contradict the assertions."""
        return self._core

    def values(self) -> Mapping[str, int]:
        """Return by name the constants of the last `check`'s model, or of its guess at one.

        If the process has ended since, a new one repeats that check. Raises OutOfTime at the
        deadline, and SolverEnded if that fails too.
        """
        if (values := self._read_values()) is not None:
            return values
        again = Incremental(self._options, self._z3_options, simple=self._is_simple)
        again.limit_work(self._work)
        scopes, assumptions = self._checked
        again.add(*(formula for scope, length in scopes for formula in scope[:length]))
        if again.check(*assumptions) == self.status and not isinstance(again.reason, Cutoff):
            values = again._read_values()
        if values is not None:
            return values
        if self._options.deadline.is_over():
            raise OutOfTime
        count_lost_call()
        raise SolverEnded(Cutoff.DIED)

    def _read_values(self) -> Mapping[str, int] | None:
        """Return the values if the process that has made the last check can still tell them."""
        if self._life is not self._process.life:
            return None
        reply = self._process.call_once(Values(self._number), None, self._options.deadline.is_over)
        return None if isinstance(reply, Ended) else reply.values

    def no_answer(self) -> OutOfTime:
        """Return the exception for a caller that cannot go on after an "unknown"."""
        if self.has_stalled and isinstance(self.reason, Cutoff):
            return SolverEnded(self.reason)
        return OutOfTime()

    def model(self) -> z3.ModelRef:
        """Return the constants of the model that the last `check` found, for a `Decoder`."""
        model = z3.Model()
        for name, value in self.values().items():
            if value:  # a `Decoder` takes the others for zero or false
                sort = TRUTH if isinstance(value, bool) else NUMBER
                model.update_value(applied(name, sort, ()), term_of(value))
        return model
