"""Keeps a proof from passing with a goal that nothing triggers, as `checking/triggers.py` does."""

from __future__ import annotations

from collections.abc import Callable, Iterator

from attrs import evolve

from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.checking.trigger_order import likeliest_first, remember_trigger
from modelcheck.checking.triggers import TriggerSearch, needing_triggers, triggered_in
from modelcheck.checking.variants.variants import Variants
from modelcheck.core.model.model import Check
from modelcheck.core.model.proof import Instances, Proof
from modelcheck.core.results.caveats import Gap
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.proving.proof_search import is_searchable, search_instance
from modelcheck.engines.proving.self_check import BUDGET, small_instances
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import File, check_info
from modelcheck.support.limits import Limits


def untriggered_goals(
    file: File,
    proof: Proof,
    instances: Instances,
    options: ProofOptions,
    progress: Callable[[str], None],
) -> Iterator[Gap]:
    """Yield a gap for each goal that no check triggers. Raises OutOfTime.

    If no check has the goal, the instances of the self-check stand in for the checks.
    """
    checking = CheckOptions(vacuity="off", tries_neighbours=False).with_search(
        threads=options.threads, limits=Limits(memory=options.most_bytes), cache=options.cache
    )

    def whole(check: Check) -> Outcome:
        return decide(check, checking, deadline=options.deadline)

    # The short searches are bounded by their states, as those of the self-check are.
    variants = Variants(checking.search, options.deadline)
    variants = variants.with_options(limits=Limits(), caches_unfinished=True)
    search = TriggerSearch(file, variants, whole)
    goals = {name for step in proof.steps for name in step.names}
    for name, at in needing_triggers(proof.model, goals):
        progress(f"looking for a run that triggers {name}")
        checks = likeliest_first(file, name, at)
        checks = [c for c in checks if name not in check_info(file, c).settings.left_out]
        if (found := search.find(name, checks)) is not None:
            remember_trigger(file, name, found)
        elif checks or not _is_triggered_if_small(proof, instances, name, options):
            options.check_time()
            gap = search.gap(name, at, checks)
            if not checks:
                why = f"`{name}`, which no check has, and no short run of a small instance triggers"
                gap = evolve(gap, description=why)
            yield gap


def _is_triggered_if_small(
    proof: Proof, instances: Instances, name: str, options: ProofOptions
) -> bool:
    for _, instance in small_instances(proof, instances):
        if is_searchable(instance, name):
            outcome = search_instance(instance, [name], options, BUDGET)
            if outcome is not None and name in triggered_in(outcome):
                return True
    return False
