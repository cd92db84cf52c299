"""Proves the lemmas that the stages of a pipeline bring, in the order of the stages.

Unlike `engines/proving/prove.py`, this infers no lemma and spends no time on counterexamples to
induction, because the user has not written the lemmas. A line ends at its first query that is not
proved. The sinks that need it get a gap, and the lines that only they need are skipped. Nothing
unproved is assumed. Only `Obligations` can say that a line is proved.
"""

from __future__ import annotations

import time
from collections.abc import Callable, Iterable, Mapping, Sequence
from contextlib import closing
from ctypes import ArgumentError

from attrs import Factory, evolve

from modelcheck.core.model.model import Action, Invariant
from modelcheck.core.model.proof import NO_RUNTIME_ERRORS, Instances, Proof, ProofStep
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.model.view import outermost
from modelcheck.core.results.proof import Interrupted, ProofVerdict, QueryResult, StepResult
from modelcheck.core.results.proof_stop import ProofStop
from modelcheck.core.results.query_subject import Consequence
from modelcheck.engines.proving.hints import StrategyHints
from modelcheck.engines.proving.obligations import Obligations
from modelcheck.engines.proving.solver_trace import Disagreement
from modelcheck.engines.solver import engine
from modelcheck.engines.solver.assumed_sizes import assumed_sizes
from modelcheck.engines.solver.certificate import Certificate
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.query import Query
from modelcheck.engines.solver.task import Task
from modelcheck.pipelines.proofs.model import LemmaLine, ProofGap, SinkProof
from modelcheck.pipelines.proofs.random_runs import SampledRuns, sample_runs
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.support.diagnostics import listing
from modelcheck.support.lazy_attrs import define
from modelcheck.support.stopping import OutOfTime


def prove_stages(
    proof: Proof,
    instances: Instances,
    lines: Sequence[LemmaLine],
    sinks: Sequence[SinkProof],
    options: ProofOptions,
    on_progress: Callable[[str], None],
    sample_sizes: Mapping[str, int] | None = None,
) -> PipelineProofResult:
    """Prove what is claimed for the sinks. `lines` correspond to the arguments of the proof.

    sample_sizes  the instance in which the lemmas are tested first

    Raises Interrupted, Disagreement and OSError, as `prove.prove` does.
    """
    hints = StrategyHints(proof, options.seed)
    options = evolve(options, memory=options.memory or options.new_memory(), hints=hints)
    options = options.watching_memory()
    certificate = None
    if options.certificate is not None:
        certificate = Certificate(options.certificate / proof.name, proof.name)
    task = Task(proof, instances, options, on_progress, certificate)
    run = _PipelineRun(task, hints, lines, list(sinks), _untried(task.proof.runtime_errors))
    try:
        with task.options.stopping():
            run.carry_out(sample_sizes or {})
    except OutOfTime as error:
        return run.result(ProofStop(options.why_raised(error)))
    except (KeyboardInterrupt, ArgumentError) as error:
        if "KeyboardInterrupt" not in repr(error):  # ctypes wraps one that meets a call of Z3
            raise
        raise Interrupted(run.result(ProofStop(options.why_raised(error)))) from None
    finally:
        hints.save()
        if task.certificate is not None:
            task.certificate.close()
    return run.result()


def unproved(proof: Proof, sinks: Iterable[SinkProof]) -> PipelineProofResult:
    """Return a result that claims nothing for any sink."""
    without_claims = tuple(evolve(sink, properties=(), covers=(), bounds=()) for sink in sinks)
    return PipelineProofResult(
        proof, (), _untried(proof.runtime_errors), None, sinks=without_claims
    )


def _untried(argument: ProofStep) -> StepResult:
    return StepResult(argument, ProofVerdict.UNKNOWN, ())


@define(eq=False)
class _PipelineRun:
    """One running proof. `sinks` have what is still claimed, and `known` the proved lemmas."""

    task: Task
    hints: StrategyHints
    lines: Sequence[LemmaLine]
    sinks: list[SinkProof]
    errors: StepResult
    results: list[StepResult] = Factory(list)
    known: dict[str, Invariant] = Factory(dict)
    sizes: tuple[SizeCondition, ...] = ()
    sampled: SampledRuns | None = None
    started: float = Factory(time.monotonic)

    def carry_out(self, sample_sizes: Mapping[str, int]) -> None:
        """Test the lemmas, and then prove them and the absence of runtime errors."""
        if self.task.options.self_check:
            self._test_lemmas(sample_sizes)
        for line, argument in zip(self.lines, self.task.proof.steps, strict=True):
            if self._is_needed(line):
                self._prove_line(line, argument)
        if any(sink.properties for sink in self.sinks):
            self._prove_no_runtime_errors()
        proved = {stage for sink in self.sinks if sink.properties for stage in sink.stages}
        if self.sampled is not None and self.sampled.erring & proved:
            raise Disagreement("the solver rules out runtime errors, but a random run has one")

    def _test_lemmas(self, sizes: Mapping[str, int]) -> None:
        self.task.on_progress("testing the lemmas on random runs")
        self.sampled = sampled = sample_runs(self.task, self.lines, sizes)
        false_lemmas = {} if sampled is None else sampled.false_lemmas
        for line, argument in zip(self.lines, self.task.proof.steps, strict=True):
            for name in line.lemmas:
                if name in false_lemmas and self._is_needed(line):
                    number, actions = false_lemmas[name]
                    reason = f"line {number + 1} of the lemma `{name}` is false"
                    when = f"after {', '.join(actions)}" if actions else "initially"
                    self.results.append(evolve(_untried(argument), reason=f"{reason} {when}"))
                    self._give_up(line.stage, f"{reason} for this pipeline", line.proves)
        for sink in self.sinks:
            if sampled is None or sink.name in sampled.unreached:
                self._give_up(sink.name, "no run was seen to reach it, so a proof may be vacuous")

    def result(self, stopped: ProofStop | None = None) -> PipelineProofResult:
        """Return the result. Until runtime errors are ruled out, the lemmas show nothing."""
        nothing = unproved(self.task.proof, self.sinks)
        pairs = zip(self.sinks, nothing.sinks, strict=True)
        return evolve(
            nothing,
            sinks=tuple(sink if sink.properties and not stopped else bare for sink, bare in pairs),
            goal_results=tuple(self.results),
            runtime_errors=self.errors,
            alive=None if self.sampled is None else self.task.proof.shown(self.sampled.sizes),
            size_conditions=self.sizes,
            stopped=stopped,
            seconds=time.monotonic() - self.started,
        )

    def _is_needed(self, line: LemmaLine) -> bool:
        return any(sink.needs(line) for sink in self.sinks)

    def _give_up(self, stage: str, reason: str, properties: tuple[str, ...] = ()) -> None:
        gap = ProofGap(stage, reason, properties, is_declared=False)
        self.sinks = [sink.with_gap(gap) for sink in self.sinks]

    def _proved(self, names: Iterable[str]) -> tuple[Invariant, ...]:
        return tuple(self.known[name] for name in names if name in self.known)

    def _prove_line(self, line: LemmaLine, argument: ProofStep) -> None:
        obligations = Obligations(self.task, argument, self._proved(line.premises))
        derived = line.lemmas if line.is_derived else ()
        result = self._result_of(obligations, obligations.queries_deriving(derived))
        self.results.append(result)
        if result.is_proved:
            self.known |= {lemma.name: lemma for lemma in obligations.induction.invariants}
        else:
            self._give_up(line.stage, _failure(result), line.proves)

    def _prove_no_runtime_errors(self) -> None:
        """Prove it for the steps of each stage that is still needed, from the inductive lemmas.

        The lemmas hold in the runs without an error, so no stage can be the first to have one.
        """
        proof = self.task.proof
        self.sizes = assumed_sizes(proof, self.task.options)
        lemmas = (name for line in self.lines if not line.is_derived for name in line.lemmas)
        known = self._proved(lemmas)

        def no_errors_in(actions: Iterable[Action]) -> StepResult:
            obligations = Obligations(self.task, proof.runtime_errors, known)
            return self._result_of(obligations, obligations.queries_about_errors(actions))

        results = [engine.prove_initial_values(self.task, self.sizes), no_errors_in(())]
        self.task.options.check_time()
        for failed in (result for result in results if not result.is_proved):
            for sink in self.sinks:
                self._give_up(sink.name, _failure(failed))
        for stage in dict.fromkeys(outermost(action.name) for action in proof.model.actions):
            if any(sink.properties and stage in sink.stages for sink in self.sinks):
                actions = (
                    action for action in proof.model.actions if outermost(action.name) == stage
                )
                results.append(no_errors_in(actions))
                if not results[-1].is_proved:
                    self._give_up(stage, _failure(results[-1]))
        worst = min(results, key=lambda result: result.is_proved)
        self.errors = evolve(worst, queries=tuple(query for r in results for query in r.queries))

    def _result_of(self, obligations: Obligations, queries: Iterable[Query]) -> StepResult:
        """Ask queries until one is not proved, which is then the last of the result."""
        try:
            failed = self._first_unproved(obligations, queries)
        except Unsupported as unsupported:
            return evolve(obligations.result, reason=unsupported.reason)
        if failed is not None:
            return evolve(obligations.result, queries=(*obligations.proved, failed))
        self.task.options.check_time()  # at the deadline, some queries may not have been asked
        return obligations.result

    def _first_unproved(
        self, obligations: Obligations, queries: Iterable[Query]
    ) -> QueryResult | None:
        with closing(obligations.ask(queries, self.task.options)) as answers:
            for query, answer in answers:
                self.task.options.check_time()
                self.hints.record(query, answer)
                self.task.on_progress(f"proving {query.name}")
                if answer.status != "unsat":
                    reason = answer.reason or "the solver has a counterexample to the query"
                    result = engine.open_result(query, answer, is_refuted=False)
                    return evolve(result, reason=reason)
        return None


def _failure(result: StepResult) -> str:
    if result.reason is not None:
        return f"the solver has not proved {listing(result.proof_step.names)}: {result.reason}"
    query = result.queries[-1]
    if query.name == NO_RUNTIME_ERRORS.name:
        return f"the solver has not proved that there are no runtime errors in {query.about}"
    step = "" if isinstance(query.about, Consequence) else f" for {query.about}"
    return f"the solver has not proved line {query.conjunct + 1} of the lemma `{query.name}`{step}"
