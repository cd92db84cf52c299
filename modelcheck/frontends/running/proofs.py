"""Runs the proofs of a file, or a bounded check, with the solver."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from attrs import evolve

from modelcheck.checking.scenarios import with_scenarios
from modelcheck.checking.search import scenario_results
from modelcheck.core.model.model import Check
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.proof_scope import ChosenScope
from modelcheck.core.model.settings import Settings, SettingsLike, as_names
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.proof import ProofResult, ProofResults
from modelcheck.engines.proving import bounded
from modelcheck.engines.proving.prove import prove
from modelcheck.engines.proving.query_filter import selectable
from modelcheck.engines.search.capacities import with_enough_capacity
from modelcheck.engines.solver.main_context import holding_main_context
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.frontends.running.uncovered_checks import with_uncovered_checks
from modelcheck.language.loading.file import File
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.language.resolve.default_proof import with_default_proof
from modelcheck.language.resolve.proof import (
    check_models,
    check_scopes,
    instances,
    open_proof,
    with_faults,
)
from modelcheck.pipelines.proofs.claims import is_proved_by_stages
from modelcheck.pipelines.proofs.run import prove_pipeline
from modelcheck.pipelines.proofs.usage_errors import no_proofs, unknown_proof, unknown_selection
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source


@holding_main_context()
@rejecting_long_chains()
def run_proofs(
    file: File,
    name: str | None = None,
    options: ProofOptions | None = None,
    progress: Callable[[str], None] | None = None,
    settings: SettingsLike = None,
    early: Callable[[ProofResult], None] | None = None,
    *,
    waive: str | Iterable[str] = (),
) -> ProofResults:
    """Run a file's proof `name`, or all its proofs, and return the results.

    A file without a `proof` block gets the default proof, or if it is a pipeline, the proofs of
    `pipelines/proofs/run.py`, which are named after its checks.

    Raises SpecError if the file has nothing to prove, no proof of that name, or an invalid one.
    Each solver query gets a fixed amount of work unless the options set other limits.

    options   the solver's time limits, threads and seed
    settings  as for `File.instance`; a name in the proof's `for any` line is then fixed
    progress  called with what is being done, in a few words
    early     called with counterexamples to induction, before lemmas are looked for; for a
              pipeline, with its declared gaps
    waive     the names of the gaps to accept
    """
    file = file.for_proofs
    waivers = as_names(waive)
    options = options or ProofOptions()
    progress = progress or (lambda _: None)
    if is_proved_by_stages(file.resolved):
        _require_selectable(options.only, ())
        found = prove_pipeline(file, name, options, progress, settings, early)
        return ProofResults(tuple(evolve(result, waivers=waivers) for result in found))
    given = Settings.of(settings)
    overrides = as_overrides(given)
    if overrides.faults is not None:
        file = File(file.path, with_faults(file.resolved, overrides.faults))
    others = overrides.settings
    names = [proof.name for proof in file.proofs]
    if name is not None and name not in names:
        raise SpecError([unknown_proof(name, names)])
    scope = None
    if not names:
        file, scope = _with_default_proof(file, others)
    chosen = [proof.name for proof in file.proofs] if name is None else [name]
    _require_selectable(
        options.only, (open_proof(file.resolved, p.name, others) for p in file.proofs)
    )
    proofs = (
        evolve(open_proof(file.resolved, proof_name, others), chosen=scope) for proof_name in chosen
    )
    results = []
    for proof in proofs:
        finite = instances(file.resolved, proof.name, others)
        models = check_models(file.resolved, proof, others)
        scopes = check_scopes(file.resolved, proof)
        result = prove(proof, finite, models, options, progress, early, scopes)
        results.append(with_uncovered_checks(file, result, finite, given, options, progress))
    return ProofResults(tuple(evolve(result, waivers=waivers) for result in results))


def _require_selectable(only: Sequence[str], proofs: Iterable[Proof]) -> None:
    """Raise SpecError if no proof of the file has one of the names."""
    known: list[str] = []
    remaining = iter(proofs)
    for name in only:
        while name not in known:
            if (proof := next(remaining, None)) is None:
                raise SpecError([unknown_selection(name, list(dict.fromkeys(known)))])
            known += selectable(proof)


def _with_default_proof(file: File, given: Sequence[tree.Setting]) -> tuple[File, ChosenScope]:
    """Add the default proof to a file that has none. Raises SpecError."""

    def declarations(text: str) -> Sequence[tree.AnyDeclaration]:
        return parse(Source("the default proof", text)).declarations

    extended = with_default_proof(file.resolved, given, declarations)
    if extended is None:
        raise SpecError([no_proofs(file.path)])
    resolved, scope = extended
    return File(file.path, resolved), scope


@holding_main_context()
@rejecting_long_chains()
def run_bounded(
    check: Check,
    steps: int,
    options: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Outcome:
    """Run bounded model checking for `steps` steps with the solver. Raises SpecError.

    Finding no violation proves nothing, so the outcome is never complete. Every run that the solver
    finds is replayed by the reference engine.
    """

    def search(sized: Check, most: int | None = None) -> Outcome:
        return bounded.check(sized, steps if most is None else most, options, progress)

    scenarios = scenario_results(
        check, Limits(), Deadline() if options is None else options.deadline
    )
    return with_scenarios(with_enough_capacity(check, search, probe=search), scenarios)
