"""Runs a proof: chooses what to try for each proof step, and in which order.

`decision.py` decides what is proved, and `modelcheck/proving/decide.py` lists all the work. The
choices here only affect how soon the user has an answer:

- Every proof step by induction first gets a table in which each query has had cheap attempts
  (`table.py`). Open queries are retried afterwards, and only while the proof may still succeed.
- So that one failure does not cause many more, a proof step assumes the earlier inductions even if
  they are open. It is then `conditional` at best.
- Inference and ranking functions take long, so they are skipped if they would assume an open one.
- A false goal ends the proof, because no lemma can help it. `explanation.py` has the rest of what
  follows a failure.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from ctypes import ArgumentError

from attrs import evolve

from modelcheck.core.model.model import Invariant
from modelcheck.core.model.proof import CheckModels, CheckScope, Instances, Proof, ProofStep
from modelcheck.core.results.proof import Interrupted, ProofResult, ProofVerdict, StepResult
from modelcheck.core.results.proof_stop import Omission
from modelcheck.engines.proving.decision import Decision
from modelcheck.engines.proving.explanation import Explanation
from modelcheck.engines.proving.hints import StrategyHints
from modelcheck.engines.proving.lemmas import prove_by_inference
from modelcheck.engines.proving.query_filter import QueryFilter
from modelcheck.engines.proving.table import Table
from modelcheck.engines.proving.violations import FalseGoal, Violations
from modelcheck.engines.solver.certificate import Certificate
from modelcheck.engines.solver.options import ProofOptions, SolverEffort, WorkCounter
from modelcheck.engines.solver.task import Task
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import OutOfTime

_NOT_CONFIRMED = "a lemma was found, but a second induction with it has not succeeded"


def prove(
    proof: Proof,
    instances: Instances,
    check_models: CheckModels,
    options: ProofOptions,
    on_progress: Callable[[str], None] | None = None,
    early: Callable[[ProofResult], None] | None = None,
    checks: Sequence[CheckScope] = (),
) -> ProofResult:
    """Run a proof and return its result, which is partial at a limit on time or memory.

    check_models  builds the models for the self-check
    on_progress  called with what is being done, in a few words
    early        called with the result so far as soon as it has the table of open queries, if there
                 are any, before larger instances are searched and lemmas are looked for
    checks       the sizes and fault budgets with which to search for violations

    Raises Interrupted at Ctrl-C, Disagreement if the solver and a search contradict each other,
    and OSError where a certificate is wanted and cannot be written.
    """
    options = evolve(
        options, memory=options.memory or options.new_memory(), work_done=WorkCounter()
    )
    options = options.watching_memory()
    certificate = None
    if options.certificate is not None:
        certificate = Certificate(options.certificate / proof.name, proof.name)
    task = Task(proof, instances, options, on_progress or (lambda _: None), certificate)
    decision = Decision(task)
    violations = Violations(task, checks if options.suggest else ())
    explanation = Explanation(task, decision, violations)
    selected = QueryFilter.of(proof, options.only)
    run = _Run(task, decision, explanation, StrategyHints(proof, options.seed), selected)
    try:
        with options.stopping():
            run.try_every_step()
            if selected.is_partial:
                steps = (*proof.steps, proof.runtime_errors)
                has_any = any(map(selected.has_step, steps))
                return explanation.result(
                    Omission.FILTERED if has_any else Omission.NOTHING_SELECTED
                )
            if not decision.conclude(check_models):
                explanation.explain_failure(early)
    except FalseGoal:
        explanation.check_agreement()
        return explanation.result(Omission.FALSE_GOAL)
    except OutOfTime as error:
        return explanation.result(options.why_raised(error))
    except (KeyboardInterrupt, ArgumentError) as error:
        if "KeyboardInterrupt" not in repr(error):  # ctypes wraps one that meets a call of Z3
            raise
        raise Interrupted(explanation.result(options.why_raised(error))) from None
    finally:
        run.hints.save()
        for table in explanation.tables.values():
            table.obligations.keep()
        if certificate is not None:
            certificate.close()
    return explanation.result(options.cutoff if options.deadline.has_expired else None)


@frozen(eq=False)
class _Run:
    """The attempts at the proof steps of one proof."""

    task: Task
    decision: Decision
    explanation: Explanation
    hints: StrategyHints
    selected: QueryFilter

    def try_every_step(self) -> None:
        """Try the written proof steps, and then the absence of runtime errors."""
        # If a check expects a goal to fail, a search may end the proof before the solver starts.
        self.explanation.violations.search_expected()
        self.decision.find_live_instance()
        for step in self.task.proof.steps:
            self.task.options.check_time()
            if not self.selected.has_step(step):
                self.decision.prove_built_in_lemmas()
                self.decision.obligations()  # they stay pending, and later proof steps assume them
            elif step.method == "inference":
                self._try_inference(step)
            else:
                self._try_induction(step)
            self.decision.advance(assume_open=self.task.options.suggest)
        self.task.options.check_time()
        is_selected = self.selected.has_step(self.task.proof.runtime_errors)
        if is_selected and self.decision.prove_initial_values():
            self._rule_out_runtime_errors()
        self._retry_open_queries()
        self.task.options.check_time()
        self.explanation.check_agreement()

    def _try_induction(self, step: ProofStep) -> None:
        self.decision.prove_built_in_lemmas()
        table = self._fill_table(step)
        may_rank = step.rankings and self._assumptions_are_proved() and table.obligations.is_proved
        if may_rank and (failure := self.decision.prove_rankings()) is not None:
            self.explanation.explain_ranking(*failure)

    def _fill_table(self, step: ProofStep) -> Table:
        """Create the table of the current proof step, and give each query its cheap attempts."""
        violations = self.explanation.violations
        table = Table(self.task, step, self.decision.obligations(), violations, self.hints)
        self.explanation.tables[self.decision.number] = table
        table.fill(self.selected)
        if not self.task.options.suggest:  # later proof steps will assume it only if it is proved
            self._retry([table], has_run=lambda: False)
        return table

    def _retry_open_queries(self) -> None:
        tables = list(self.explanation.tables.values())
        self._retry(tables, has_run=lambda: bool(self.explanation.violations.found))

    def _retry(self, tables: Sequence[Table], has_run: Callable[[], bool]) -> None:
        """Examine the open queries, and then give them more work while the proof may succeed."""
        always = SolverEffort.LITTLE, SolverEffort.MORE
        for effort in (*always, SolverEffort.REST, SolverEffort.ALL):
            for table in tables:
                fails = has_run() or any(other.fails for other in tables)
                if effort in always or not fails:
                    table.go_on(effort, fails)

    def _assumptions_are_proved(self) -> bool:
        """Retry the open queries; return false if the current proof step assumes one."""
        self._retry_open_queries()
        if self.selected.is_partial:  # what it leaves out is assumed, and the result says so
            return not any(table.open_queries for table in self.explanation.tables.values())
        return not self.decision.assumes_an_open_step

    def _try_inference(self, step: ProofStep) -> None:
        if not self._assumptions_are_proved() or self._is_proved_without_inference():
            return
        result = self._infer(step)
        if result.is_proved:
            if self.decision.confirm_inference(result):
                return
            result = StepResult(step, ProofVerdict.UNKNOWN, (), reason=_NOT_CONFIRMED)
        self.explanation.explain_inference(result)

    def _infer(self, step: ProofStep) -> StepResult:
        decision = self.decision
        return prove_by_inference(self.task, step, decision.assumed, decision.prove_election)

    def _is_proved_without_inference(self) -> bool:
        """Try a plain induction, and then one with the lemmas of the modules.

        The search for lemmas first compiles and runs several instances, which takes seconds.
        """
        self.task.on_progress("trying a plain induction")
        if self.decision.try_induction():
            return True
        return self.decision.prove_built_in_lemmas() and self.decision.try_induction()

    def _rule_out_runtime_errors(self) -> None:
        decision = self.decision
        written = self.task.proof.steps
        # Lemmas are inferred here only if the file asks for that in some other proof step.
        may_infer = any(s.method == "inference" for s in written) and self._assumptions_are_proved()
        invariants = (c for step in written for c in step.claims if isinstance(c, Invariant))
        lacks_an_invariant = any(invariant not in decision.known for invariant in invariants)
        if may_infer and self._is_proved_without_inference():
            return
        # A table's counterexamples would mislead here: the instances lack the inferred lemmas, and
        # the proof step that has failed may be just what is missing.
        if (decision.inferred or lacks_an_invariant) and decision.try_induction(is_brief=False):
            return
        if lacks_an_invariant:
            return
        step = self.task.proof.runtime_errors
        table = self._fill_table(step)
        self._retry_open_queries()
        if may_infer and table.broken and not self.explanation.violations.found:
            step = evolve(step, method="inference", k=1)
            result = self._infer(step)
            if result.is_proved and decision.confirm_inference(result):
                del self.explanation.tables[decision.number]  # it only lacked the inferred lemmas
