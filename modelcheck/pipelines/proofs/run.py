"""Proves a pipeline: for each check, the search first, and then the lemmas of the stages."""

from __future__ import annotations

import time
from collections.abc import Callable, Iterator, Sequence

from attrs import evolve

from modelcheck.checking.search import search
from modelcheck.core.analysis.raised_limits import unraised_limits
from modelcheck.core.model.model import Check, ExpectHolds, Model
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings, SettingsLike
from modelcheck.core.model.view import outermost
from modelcheck.core.results.control import Control
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.progress import Snapshot
from modelcheck.core.results.proof import FixedLimits, ProofResult
from modelcheck.core.results.result import Status
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.explaining.explanations import explained
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, check_info
from modelcheck.language.loading.loader import import_reader, load_parsed
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.parse import tree
from modelcheck.language.resolve.proof import instances, open_proof
from modelcheck.pipelines.proofs.claims import checks_to_prove, claimed_properties
from modelcheck.pipelines.proofs.model import SinkProof
from modelcheck.pipelines.proofs.plan import PipelinePlan, plan_proof
from modelcheck.pipelines.proofs.proof_text import proof_text
from modelcheck.pipelines.proofs.prove import prove_stages, unproved
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.pipelines.proofs.usage_errors import unknown_proof
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import INTERRUPTION, Limits

_MOST_STATES = 5_000_000
"""Of the search before a proof. One that is larger takes longer than the proof would."""


def prove_pipeline(
    file: File,
    name: str | None,
    options: ProofOptions,
    progress: Callable[[str], None] | None,
    settings: SettingsLike,
    early: Callable[[ProofResult], None] | None = None,
) -> Iterator[PipelineProofResult]:
    """Yield the proof for the check `name`, or for each that gets one. Raises SpecError.

    early  called with the declared gaps, if there are any, before the solver works on the rest
    """
    if not file.checks:
        file = _with_a_check(file)
    names = [check.name for check in checks_to_prove(file.resolved)]
    if name is not None and name not in names:
        raise SpecError([unknown_proof(name, names)])
    for check_name in names if name is None else [name]:
        started = time.monotonic()
        result = _prove_check(
            file, check_name, options, progress or (lambda _: None), settings, early
        )
        yield evolve(result, seconds=time.monotonic() - started)


def _with_a_check(file: File) -> File:
    assert file.syntax.protocol is not None, "a library has no sinks"
    at = file.syntax.protocol.span
    name = tree.Identifier("pipeline", span=at)
    check = tree.Check(name, None, (), None, (tree.ExpectHolds(span=at),), span=at)
    syntax = evolve(file.syntax, declarations=(*file.syntax.declarations, check))
    return load_parsed(file.resolved.source, syntax)


def claimed_check(file: File, name: str, settings: SettingsLike = None) -> Check:
    """Return a check that has only the properties to prove, and expects them to hold."""
    claimed = claimed_properties(file.resolved, check_info(file, name))

    def narrowed(model: Model) -> Model:
        properties = tuple(prop for prop in model.properties if prop.name in claimed)
        return evolve(model, properties=properties, scenarios=())

    return evolve(file.instance(name, settings).with_model(narrowed), expectations=(ExpectHolds(),))


def pipeline_plan(file: File, check: Check, settings: SettingsLike = None) -> PipelinePlan:
    """Read the proof files, and choose the lemmas for a `claimed_check`. Raises SpecError."""
    read = import_reader(file.resolved.sources)
    text = proof_text(file.resolved.source, file.syntax, read, shipped.is_library)
    return plan_proof(file.resolved, text, check, as_overrides(Settings.of(settings)).settings)


def _prove_check(
    file: File,
    name: str,
    options: ProofOptions,
    progress: Callable[[str], None],
    settings: SettingsLike,
    early: Callable[[ProofResult], None] | None,
) -> PipelineProofResult:
    check = claimed_check(file, name, settings)
    # The proof covers the runs that `init` and `constraint` exclude, and any number of each fault.
    design = evolve(check.model.settings.excluding_faults(), restrictions={})
    empty = Proof(name, (), design, check.model, (), (), span=check.span)
    outcome = _search(check, options, progress) if options.checks_first else None
    if outcome is not None and outcome.status is Status.FAIL:
        sinks = (SinkProof(s, check.model.summaries[s], (), ()) for s in check.model.pipeline.sinks)
        return evolve(unproved(empty, sinks), outcome=outcome)
    progress("choosing the lemmas")
    plan = pipeline_plan(file, check, settings)
    claimed = [prop.name for prop in check.model.properties]
    unattempted = tuple(
        property_name
        for property_name in claimed
        if outermost(property_name) not in check.model.pipeline.sinks
    )
    result = evolve(unproved(empty, plan.sinks), unattempted=unattempted)
    if plan.file is not None:
        if early is not None and result.caveats.gaps:
            early(result)
        proof = evolve(open_proof(plan.file, name), settings=design)
        finite = instances(plan.file, name)
        result = prove_stages(
            proof, finite, plan.lines, plan.sinks, options, progress, plan.sample_sizes
        )
        result = evolve(result, fixed_limits=_unraised_bounds(proof, result.sinks))
    uncovered = tuple(
        property_name
        for property_name in file.resolved.proof_table.uncovered()
        if property_name not in claimed
    )
    return evolve(
        result,
        proof=evolve(result.proof, uncovered=uncovered),
        outcome=outcome,
        unattempted=unattempted,
        trusted=plan.trusted,
    )


def _unraised_bounds(proof: Proof, sinks: Sequence[SinkProof]) -> FixedLimits:
    """Return the sinks that are proved only below a `limit` which no open size raises."""
    bounded = [sink for sink in sinks if sink.properties and sink.bounds]
    if not bounded:
        return FixedLimits()
    # A shared limit stays a mere bound: the library computes with the capacity of a stream too.
    fixed = unraised_limits(proof).fixed
    unraised = {(outermost(part.action), f"limit {part.limit}"): part for part in fixed}
    found = [
        (sink.name, unraised[bound].limit)
        for sink in bounded
        for bound in sink.bounds
        if bound in unraised
    ]
    return FixedLimits(
        limits=tuple(dict.fromkeys(limit for _, limit in found)),
        goals=tuple(dict.fromkeys(name for name, _ in found)),
    )


def _search(check: Check, options: ProofOptions, progress: Callable[[str], None]) -> Outcome:
    """Look for a violation. The proof does not rest on this search, so it need not be complete."""

    def advance(so_far: Snapshot) -> None:
        progress(f"checking, {so_far.distinct:,} states")

    limits = Limits(states=_MOST_STATES, memory=options.most_bytes)
    limited = SearchOptions(limits=limits, threads=options.threads)
    outcome = search(check, limited, Control(options.deadline, advance))
    if INTERRUPTION in outcome.limits and not options.deadline.is_over():
        raise KeyboardInterrupt
    return explained(outcome, options.deadline)
