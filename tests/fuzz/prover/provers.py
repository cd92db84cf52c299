"""Ways to run the prover on a drawn protocol. All switch its self-check off."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from typing import Any
from unittest.mock import patch

from modelcheck.core.model.proof import ProofStep
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.engines.proving import explanation, non_vacuity, prove, rank, table, violations
from modelcheck.engines.solver import by_parts, engine, queries, strategies
from modelcheck.engines.solver.counterexample import Examples
from modelcheck.engines.solver.options import ProofOptions, SolverEffort
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.rank import prover
from modelcheck.engines.solver.splitting import Case
from modelcheck.engines.solver.strategies import GROUPS, SHARED, Strategy
from modelcheck.language.loading.file import File
from modelcheck.proving.decide import decide

from .protocols import Drawn

_STRATEGIES = (
    Strategy(20_000, {}, strategies._WITH_COSTLY),
    Strategy(20_000, {}, rewriting="order"),
    Strategy(20_000, strategies._shallow(5.0, 20.0), preprocessing="simple"),
    strategies._by_roles(20_000, 6.0, strategies._USUAL, "before"),
    strategies._COUNTING._replace(work=20_000, options=strategies._MATCHING),
    *strategies._for_filters(20_000),
)

_SHARED = SHARED._replace(work=40_000)


def whole_pipeline(file: File, drawn: Drawn) -> ProofResult:
    """As `modelcheck prove` does it, with counterexamples and searches, for a few seconds."""
    options = ProofOptions(0.5, suggest=False, self_check=False, inference_work=100_000)
    return _prove(file, drawn, options.within(3.0))


def verdicts_only(file: File, drawn: Drawn) -> ProofResult:
    """The same queries about any size, but no work in finite instances: many times faster.

    A line that does not go through is `unknown`, and so is the proof as a whole.
    """
    with _without_instances():
        return _prove(
            file, drawn, ProofOptions(2.0, suggest=False, self_check=False, inference_work=50_000)
        )


def with_inference(file: File, drawn: Drawn) -> ProofResult:
    """Make a short search for lemmas for each line `by inference`, even if it is inductive."""
    options = ProofOptions(suggest=False, self_check=False, inference_work=250_000)
    with patch.object(prove._Run, "_is_proved_without_inference", lambda *_: False):
        return _prove(file, drawn, options)


def without_inference(file: File, drawn: Drawn) -> ProofResult:
    """As `verdicts_only`, but repeatable: `by inference` gets only the lemmas of modules."""
    with _without_instances(), patch.object(prove, "prove_by_inference", _nothing_found):
        return _prove(file, drawn, ProofOptions(suggest=False, self_check=False))


@contextmanager
def tried_first(rewriting: str) -> Iterator[None]:
    """Make `verdicts_only` try a rewriting on every query, before any other attempt."""
    strategy = next(s for s in GROUPS["short"] if s.rewriting == rewriting)
    first = (strategy._replace(work=100_000), *_STRATEGIES)
    with patch.dict(globals(), _STRATEGIES=first, _SHARED=SHARED._replace(work=1)):
        yield


@contextmanager
def always_split() -> Iterator[None]:
    """Make every query of an induction be split as far as it can be, before it is asked whole."""
    ask_part = by_parts._SplitGoal._ask

    def ask_if_smallest(parts: Any, case: Case, options: ProofOptions) -> bool:
        return not case.split() and ask_part(parts, case, options)

    def ask_cheaply(self: table.Table, query: Query) -> None:
        if not self._is_proved_by_parts(query, SolverEffort.BOUNDED):
            self._is_proved_with(query, SolverEffort.LEAST)

    with (
        patch.object(by_parts._SplitGoal, "_ask", ask_if_smallest),
        patch.object(table.Table, "_ask_cheaply", ask_cheaply),
    ):
        yield


def _nothing_found(_task: object, argument: ProofStep, *_: object) -> StepResult:
    return StepResult(argument, ProofVerdict.UNKNOWN, (), reason="no lemmas were looked for")


def _prove(file: File, drawn: Drawn, options: ProofOptions) -> ProofResult:
    without = Settings(rules=dict.fromkeys(drawn.without, False))
    (proved,) = decide(file, None, options, settings=without)
    return proved


@contextmanager
def _without_instances() -> Iterator[None]:
    with ExitStack() as stack:
        stack.enter_context(
            patch.dict(GROUPS, dict.fromkeys(GROUPS, ()), cheap=_STRATEGIES[:3], quick=_STRATEGIES)
        )
        stack.enter_context(patch.object(queries, "SHARED", _SHARED))
        for module in (explanation, rank, prover, non_vacuity, violations):
            stack.enter_context(patch.object(module, "scopes", lambda *_, **__: iter(())))
        for module in (engine, prover, table):
            stack.enter_context(patch.object(module, "solvers_sizes", lambda *_: None))
        stack.enter_context(patch.object(Examples, "finite_queries", lambda *_: iter(())))
        for method in ("small", "find"):
            stack.enter_context(patch.object(Examples, method, lambda *_: None))
        yield
