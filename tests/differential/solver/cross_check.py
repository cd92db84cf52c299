"""Cross-checks an explicit search against bounded model checking and against proofs.

The three share the model but not the code that evaluates it, so a disagreement is a bug in
modelcheck.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from attrs import frozen

from modelcheck.core.model.model import ERROR_KINDS, Model
from modelcheck.core.model.proof import Proof
from modelcheck.core.results.outcome import VIOLATED, Outcome, PropertyResult, Verdict
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.core.results.reasons import Evaluated, NoFormula, Stopped, UndecidedReason, Where
from modelcheck.engines.proving import bounded as bounding
from modelcheck.engines.solver import bounded
from modelcheck.engines.solver.bounded import Bounded
from modelcheck.engines.solver.formulas.symbols import Unsupported
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.support.limits import StopReason

MOST_STEPS = 6
"""The default depth of the bounded search."""


@frozen
class Agreement:
    """The result of a cross-check in which search, bounded search and proofs did not conflict.

    steps   the depth that the bounded search reached; -1 if it checked nothing
    reason  why the bounded search went no deeper
    open    the names of the properties that the solver left undecided
    proofs  the names of the proofs of which the check is an instance
    """

    steps: int
    reason: Stopped | NoFormula | None = None
    open: tuple[str, ...] = ()
    proofs: tuple[str, ...] = ()


@frozen
class Disagreement:
    """Two engines' conflicting results for one property, which means a bug in modelcheck.

    name    the property, `deadlock`, or a kind of runtime error
    search  the result of the search, as a phrase
    other   the result of the bounded search or the proof, as a phrase
    """

    name: str
    search: str
    other: str

    def __str__(self) -> str:
        return f"the search says that `{self.name}` {self.search}; {self.other}"


def cross_check(
    outcome: Outcome, proof_results: Sequence[ProofResult] = (), most: int = MOST_STEPS
) -> Agreement | Disagreement:
    """Compare a search's outcome with bounded model checking and with proof results.

    proof_results  the results of the file's proofs; those that do not cover this check are ignored
    most           steps that the bounded search looks ahead; where the search went less far, fewer
    """
    about = [each for each in proof_results if _is_instance(outcome.check.model, each.proof)]
    for each in about:
        for wrong in _against_proof(outcome, each):
            return wrong
    agreed = _against_bounded(outcome, most)
    if isinstance(agreed, Disagreement):
        return agreed
    names = tuple(each.proof.name for each in about if any(_proved(each)))
    return Agreement(agreed.steps, agreed.reason, agreed.open, names)


# --- proofs --------------------------------------------------------------------------


def _is_instance(model: Model, proof: Proof) -> bool:
    """Return true if the model is one of the instances that the proof covers."""
    own = model.settings.excluding(proof.general).excluding_faults()
    others = proof.settings.excluding(proof.general)
    return own == others and happens_no_more_often(model, proof.model)


def happens_no_more_often(model: Model, other: Model) -> bool:
    """Return true if every fault budget of `model` is within that of `other`."""
    most = {action.name: action.at_most for action in other.actions if action.fault}
    faults = [action for action in model.actions if action.fault]
    return all(each.name in most and _is_within(each.at_most, most[each.name]) for each in faults)


def _is_within(budget: int | None, other: int | None) -> bool:
    return other is None or (budget is not None and budget <= other)


def _proved(proof_result: ProofResult) -> Iterator[str]:
    """Yield the names of the goals and lemmas that a proof has established."""
    if proof_result.alive is None:
        return
    for each in proof_result.goal_results:
        if each.verdict in (ProofVerdict.PROVED, ProofVerdict.CONDITIONAL):
            yield from (*each.proof_step.names, *(lemma.name for lemma in each.proof_step.lemmas))


def _against_proof(outcome: Outcome, proof_result: ProofResult) -> Iterator[Disagreement]:
    for name in _proved(proof_result):
        for each in outcome.results:
            if each.name == name and each.verdict in VIOLATED:
                proof = f"the proof `{proof_result.proof.name}` proves it for any size"
                yield Disagreement(name, _verdict_text(each), proof)


# --- bounded search ------------------------------------------------------------------


def _against_bounded(outcome: Outcome, most: int) -> Agreement | Disagreement:
    most = min(most, max(0, outcome.stats.depth - 1)) if not outcome.complete else most
    try:
        found = bounded.search(outcome.check, most, ProofOptions())
    except Unsupported as unsupported:
        return Agreement(-1, NoFormula(unsupported.what))
    try:
        bounding.retraced(outcome.check.model, found.met)
    except bounding.NotARun as wrong:
        steps = found.met[wrong.name].steps
        other = f"the bounded search has a run of {_steps(steps)} that {wrong.reason}"
        return Disagreement(wrong.name, _verdict_text_of(outcome, wrong.name), other)
    for each in outcome.results:
        if each.name in bounded.checked_names(outcome.check.model):
            differ = _differ(outcome, each, found)
            if differ is not None:
                return differ
    reason = Stopped(found.limits) if found.limits else None
    return Agreement(found.steps, reason, tuple(found.unsolved))


def _differ(outcome: Outcome, each: PropertyResult, found: Bounded) -> Disagreement | None:
    """Return a disagreement if the two searches reach a result at different depths.

    Only the depths that both have covered are compared.
    """
    met = found.met.get(each.name)
    theirs, ours = each.steps, None if met is None else met.steps
    looked, seen = found.steps, _looked(outcome, each)
    if each.name in found.unsolved:
        looked = min(looked, found.unsolved[each.name][0] - 1)
    if theirs is not None and theirs <= looked and not _is_late(outcome, each):
        agree = ours == theirs if theirs <= seen else ours is not None and ours <= theirs
    elif ours is not None and ours <= seen:
        agree = theirs is not None and theirs <= ours
    else:
        agree = True
    if agree:
        return None
    says = f"finds it after {_steps(ours)}" if ours is not None else "does not find it"
    return Disagreement(
        each.name, _verdict_text(each), f"the bounded search {says} ({looked} steps)"
    )


def _looked(outcome: Outcome, each: PropertyResult) -> int:
    """Return the depth up to which the explicit search was exhaustive for this result."""
    if outcome.complete:
        return 1 << 62
    # The last level was not expanded; where something stopped the search within a level, the one
    # before it may not have been either.
    last = outcome.stats.depth - 1
    by_runs = any(result.reason is UndecidedReason.DECIDED_BY_RUNS for result in outcome.results)
    if by_runs or any(limit.reason is not StopReason.DEPTH for limit in outcome.limits):
        last -= 2
    return last - 1 if each.kind == "deadlock" or each.kind in ERROR_KINDS else last


def _is_late(outcome: Outcome, each: PropertyResult) -> bool:
    """Return true if a runtime error is in a property that bounded search does not check."""
    where = each.reason
    if not isinstance(where, Where) or where.part not in (Evaluated.PROPERTY, Evaluated.MAPPING):
        return False
    return where.name not in bounded.checked_names(outcome.check.model)


def _verdict_text_of(outcome: Outcome, name: str) -> str:
    return next(
        (_verdict_text(each) for each in outcome.results if each.name == name), "is not checked"
    )


def _verdict_text(each: PropertyResult) -> str:
    """Describe a result in words that complete "the search says that `Name` ..."."""
    after = "" if each.steps is None else f" after {_steps(each.steps)}"
    if each.kind == "deadlock" or each.kind in ERROR_KINDS:
        return f"occurs{after}" if each.verdict in VIOLATED else "does not occur"
    return (
        f"{each.verdict.value}{after}" if each.verdict is not Verdict.UNDECIDED else "is undecided"
    )


def _steps(number: int) -> str:
    return "1 step" if number == 1 else f"{number} steps"
