"""Runs the proofs of a file, or a bounded check, with the solver."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Sequence
from typing import TYPE_CHECKING

from attrs import evolve

from modelcheck.diagnostics import SpecError
from modelcheck.loading.file import File
from modelcheck.loading.loader import load
from modelcheck.loading.long_chains import rejecting_long_chains
from modelcheck.model.deadline import Deadline
from modelcheck.model.limits import Limits
from modelcheck.model.model import Check
from modelcheck.model.settings import Settings, SettingsLike, as_names
from modelcheck.recursion import under_users_limit
from modelcheck.results.outcome import Outcome
from modelcheck.running.search import scenario_results
from modelcheck.source import Source

if TYPE_CHECKING:
    from modelcheck.model.proof_scope import ChosenScope
    from modelcheck.parse import tree
    from modelcheck.results.proof import ProofResult, ProofResults
    from modelcheck.solver.queries import ProofOptions


@rejecting_long_chains()
def run_proofs(
    file: File | str | os.PathLike[str],
    name: str | None = None,
    options: ProofOptions | None = None,
    progress: Callable[[str], None] | None = None,
    settings: SettingsLike = None,
    early: Callable[[ProofResult], None] | None = None,
    *,
    waive: str | Iterable[str] = (),
) -> ProofResults:
    """Run a file's proof `name`, or all its proofs, and return the results.

    The results are a sequence with one item for each proof. It is true only if all are proved.
    For a file without a `proof` block there is one result, of the default proof: the invariants
    and `step` properties that checks expect to hold, `by pdr`, with the sizes left open. A safety
    property that it cannot attempt is a gap, which makes the result undecided.
    `result.proof.uncovered` names the properties that no proof of the file covers.

    Raises SpecError if the file has nothing to prove, no proof of that name, or an invalid one.
    Each solver query may take 20 seconds unless the options set other limits.

    file      a loaded file, a path, or the name of a shipped protocol
    options   the solver's time limits, threads and seed
    settings  as for `File.instance`; a name in the proof's `for any` line is then fixed.
              Fault budgets raise ValueError, because a proof uses those of the file
    progress  called with what is being done, in a few words
    early     called with counterexamples to induction, before lemmas are looked for
    waive     the names of the gaps to accept
    """
    from modelcheck.loading.settings import as_overrides
    from modelcheck.proving.prove import prove
    from modelcheck.resolve.proof import check_models, check_scopes, instances, open_proof
    from modelcheck.results.proof import ProofResults
    from modelcheck.solver.queries import ProofOptions

    progress = under_users_limit(progress)
    early = under_users_limit(early)
    file = file if isinstance(file, File) else load(file)
    overrides = as_overrides(Settings.of(settings))
    if overrides.faults is not None:
        raise ValueError("a proof uses the fault budgets of the file; they cannot be overridden")
    others = overrides.settings
    names = [each.name for each in file.proofs]
    if name is not None and name not in names:
        from modelcheck.report.usage_errors import unknown_proof

        raise SpecError([unknown_proof(name, names)])
    scope = None
    if not names:
        file, scope = _with_default_proof(file, others)
    chosen = [each.name for each in file.proofs] if name is None else [name]
    proofs = (evolve(open_proof(file.resolved, each, others), chosen=scope) for each in chosen)
    results = (
        prove(
            proof,
            instances(file.resolved, proof.name, others),
            check_models(file.resolved, proof, others),
            options or ProofOptions(),
            progress,
            early,
            check_scopes(file.resolved, proof),
        )
        for proof in proofs
    )
    waivers = as_names(waive)
    return ProofResults(tuple(evolve(result, waivers=waivers) for result in results))


def _with_default_proof(file: File, given: Sequence[tree.Setting]) -> tuple[File, ChosenScope]:
    """Add the default proof to a file that has none. Raises SpecError."""
    from modelcheck.parse.parser import parse
    from modelcheck.report.usage_errors import fixed_sizes, no_proofs
    from modelcheck.resolve.default_proof import with_default_proof
    from modelcheck.running.matrix import has_settings

    def declarations(text: str) -> Sequence[tree.AnyDeclaration]:
        return parse(Source("the default proof", text)).declarations

    if has_settings(file) and not any(file.resolved.unset.values()):
        raise SpecError([fixed_sizes(file.path)])
    extended = with_default_proof(file.resolved, given, declarations)
    if extended is None:
        raise SpecError([no_proofs(file.path)])
    resolved, scope = extended
    return File(file.path, resolved), scope


@rejecting_long_chains()
def run_bounded(
    check: Check,
    steps: int,
    options: ProofOptions | None = None,
    progress: Callable[[int, int], None] | None = None,
) -> Outcome:
    """Run bounded model checking to depth `steps` with the solver. Raises SpecError.

    Finding no violation proves nothing, so the outcome is never complete. Every run that the solver
    finds is replayed by the reference engine.
    """
    from modelcheck.checking.capacities import with_enough_capacity
    from modelcheck.diagnose.scenarios import with_scenarios
    from modelcheck.proving import bounded

    def search(sized: Check, most: int | None = None) -> Outcome:
        return bounded.check(sized, steps if most is None else most, options, progress)

    scenarios = scenario_results(
        check, Limits(), Deadline() if options is None else options.deadline
    )
    return with_scenarios(with_enough_capacity(check, search, probe=search), scenarios)
