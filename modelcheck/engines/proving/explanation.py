"""Explains a proof that has failed, in the order of what that costs.

First every proof step has its table of open queries (`table.py`), and one short search tests the
lemmas (`violations.py`). That is reported at once. Only then are the unanswered queries retried, a
lemma suggested, and larger instances searched.

An explanation can turn a result into a failure, but never into a success: see `Decision.result`.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping

from attrs import Factory, evolve

from modelcheck.core.model.rank import RankObligation
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.core.results.proof_stop import Cutoff, Omission
from modelcheck.engines.proving.decision import Decision
from modelcheck.engines.proving.lemmas import suggest_lemma
from modelcheck.engines.proving.rank import explained_failure
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.proving.table import Table
from modelcheck.engines.proving.violations import Violations
from modelcheck.engines.solver.counterexample import SMALL, Example, scopes
from modelcheck.engines.solver.options import SolverEffort
from modelcheck.engines.solver.rank.prover import Prover
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import define


@define(eq=False)
class Explanation:
    """All that is known about the proof steps that are not proved, by their numbers.

    failures  the results of other methods than induction, and of a table with a suggestion
    """

    task: Task
    decision: Decision
    violations: Violations
    tables: dict[int, Table] = Factory(dict)
    failures: dict[int, StepResult] = Factory(dict)
    started: float = Factory(time.monotonic)

    def result(self, cause: Cutoff | Omission | None = None) -> ProofResult:
        """Return the result so far. `cause` is the reason if the proof ended early."""
        result = self.decision.result(self._explained, cause)
        seconds = time.monotonic() - self.started
        searched = tuple(self.violations.searched)
        return evolve(result, seconds=seconds, searched=searched, only=self.task.options.only)

    def _explained(self, number: int, result: StepResult) -> StepResult:
        """Add to a result its counterexamples, and the runs that violate it, goals first."""
        table = self.tables.get(number)
        if result.verdict is ProofVerdict.UNKNOWN:
            result = self.failures.get(number) or (result if table is None else table.result())
        # The induction lacks the lemmas of earlier proof steps, which report their own runs.
        claims = (result if table is None else table.obligations.induction).proof_step.claims
        found = sorted(self.violations.found.values(), key=lambda run: run.conjunct)
        runs = [run for claim in claims for run in found if run.name == claim.name]
        if not runs:
            return result
        # A run replaces the counterexamples to induction of the same conjunct.
        steps = (
            s for s in result.counterexamples if (s.name, s.conjunct) not in self.violations.found
        )
        counterexamples = (*runs, *steps)
        return StepResult(
            result.proof_step,
            ProofVerdict.VIOLATED,
            result.queries,
            counterexamples,
            result.unasked,
        )

    def check_agreement(self) -> None:
        """Raise Disagreement if a search has violated what the solver has proved."""
        for number, result in enumerate(self.decision.step_results()):
            run = self._explained(number, result).counterexample
            if result.is_proved and run is not None:
                raise Disagreement(f"the solver proves `{run.name}`, but a search violates it")

    def explain_ranking(self, prover: Prover, failed: RankObligation | str) -> None:
        """Explain the current proof step, in which a condition of a ranking function has failed."""
        result = list(self.decision.step_results())[self.decision.number]
        self.failures[self.decision.number] = explained_failure(result, prover, failed)

    def explain_inference(self, result: StepResult) -> None:
        """Look for a false goal, which spares the later proof steps their searches for lemmas."""
        self.failures[self.decision.number] = result
        self._search_small_instances()
        self._search_larger_instances([])

    def explain_failure(self, early: Callable[[ProofResult], None] | None) -> None:
        """Report the open queries, then look for a violating run or a lemma that explains them."""
        tables = [table for table in self.tables.values() if table.open_queries]
        if self.task.options.suggest and tables:
            self.violations.search_briefly()
            if early is not None:
                early(self.result())
            for table in tables:
                table.go_on(SolverEffort.REST)
        if not tables and all(map(_is_settled, self.result().steps)):
            return
        self._search_small_instances()
        is_completed = self.task.options.suggest and not self.violations.found and self._suggest()
        # If a proved lemma completes the only open table, no larger instance can violate it.
        # `suspected_sizes` are those of a counterexample of the solver that is not yet confirmed.
        if not (is_completed and len(tables) == 1):
            self._search_larger_instances(filter(None, map(Table.suspected_sizes, tables)))

    def _first_broken(self) -> tuple[int, Example] | None:
        """Return the first counterexample to induction, with the number of its proof step."""
        every = ((n, e) for n, table in self.tables.items() for e, _ in table.broken.values())
        return next(every, None)

    def _search_small_instances(self) -> None:
        """Search the small instances, that of the first counterexample, and those of the checks."""
        small = list(scopes(self.task.proof, self.task.instances, SMALL))
        if (first := self._first_broken()) is not None:
            _, example = first
            small.insert(0, (dict(example.sizes), example.proof))
        self.violations.search_instances(sorted(small, key=lambda scope: sum(scope[0].values())))
        self.violations.search_checks()
        self.check_agreement()

    def _search_larger_instances(self, also: Iterable[Mapping[str, int]]) -> None:
        """Search beyond the small instances, and at the sizes in `also`, if no run is known yet."""
        first = self._first_broken()
        if self.violations.found or (first is not None and not self.task.options.suggest):
            return
        if first is not None:
            _, example = first
            # A counterexample to induction may become reachable when every size is one larger.
            also = [*also, {name: size + 1 for name, size in example.sizes}]
        larger = scopes(self.task.proof, self.task.instances, also=[*also, *self.task.violated_at])
        self.violations.search_instances(larger)
        self.violations.repeat_random_runs()
        self.check_agreement()

    def _suggest(self) -> bool:
        """Look for a lemma for the first table with a counterexample; true if it completes it."""
        if (first := self._first_broken()) is None:
            return False
        self.task.options.check_time()
        number, example = first
        table = self.tables[number]
        known = table.obligations.induction.known
        work = sum(self.task.options.work_done.calls)
        found, is_cut_off = suggest_lemma(self.task, table.proof_step, known, example, work)
        # The lemma's proof assumes what the proof step does, and that includes open ones.
        earlier = (table.obligations for at, table in self.tables.items() if at < number)
        if found is not None and not all(obligations.is_proved for obligations in earlier):
            found = evolve(found, conditional=True)
        self.failures[number] = evolve(
            table.result(),
            suggestion=found,
            suggestion_cut_off=is_cut_off,
            has_seen_violation=bool(self.task.violated_at),
        )
        return found is not None and found.proves


def _is_settled(result: StepResult) -> bool:
    """Return true if searches can add nothing to a proof step. One `by rank` makes its own."""
    return result.verdict is not ProofVerdict.UNKNOWN or bool(result.proof_step.rankings)
