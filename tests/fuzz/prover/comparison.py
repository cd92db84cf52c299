"""Compares what the prover claims of a drawn protocol with what the oracle finds."""

from __future__ import annotations

import traceback
from collections import Counter
from collections.abc import Callable, Iterator

from attrs import Factory, define

from modelcheck.core.model.proof import NO_RUNTIME_ERRORS
from modelcheck.core.model.size_conditions import SizeCondition
from modelcheck.core.results.proof import ProofResult, ProofVerdict, StepResult
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.parse.parser import parse
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source

from . import oracle, provers
from .protocols import Drawn, draw

WHOLE_PIPELINE_EVERY = 25
MEASURED_EVERY = 5
"""Of every so many protocols all goals are searched, proved or not, to count the false ones."""

_CONFIRMING = Limits(states=2_000)


@define
class Result:
    """
    counts    of protocols and goals, by what became of them
    findings  each is a bug in modelcheck
    """

    counts: Counter[str] = Factory(Counter)
    findings: list[str] = Factory(list)


def failure_text(result: Result, drawn: Drawn) -> str:
    """The findings of a comparison, with the model to save as a case."""
    return "\n".join([*result.findings, f"without {list(drawn.without)}", drawn.text])


def compare_seed(seed: int, *, whole_pipeline: bool = True) -> Result:
    """The result for the protocol of a seed.

    whole_pipeline  whether some seeds go through it; its time limits make the counts vary
    """
    is_whole = whole_pipeline and seed % WHOLE_PIPELINE_EVERY == 0
    prover = provers.whole_pipeline if is_whole else provers.verdicts_only
    return compare(draw(seed), prover, is_measured=seed % MEASURED_EVERY == 0)


def compare(
    drawn: Drawn,
    prover: Callable[[File, Drawn], ProofResult] = provers.verdicts_only,
    *,
    is_measured: bool = False,
) -> Result:
    """The result for one protocol."""
    result = Result()
    try:
        file = load_uncached(drawn.text)
        proved = prover(file, drawn)
    except SpecError:
        result.counts["rejected protocols"] += 1
        return result
    except Exception:
        result.findings.append(f"the prover raised an exception:\n{traceback.format_exc()}")
        return result
    goals = [name for line in proved.goal_results for name in line.proof_step.names]
    claims = set(claims_of(proved))
    wanted = {*goals, NO_RUNTIME_ERRORS.name, *claims} if is_measured else claims
    false = oracle.false_claims(file, drawn, wanted, listed_ranges(proved))
    for name in sorted(claims & false.keys()):
        result.counts["false claims"] += 1
        result.findings.append(f"`{name}` is proved, and false for {false[name]}")
    for line in proved.steps:
        if line.verdict is ProofVerdict.VIOLATED and not _is_confirmed(file, drawn, line):
            result.findings.append(f"{line.proof_step.names} is violated for the prover only")
    result.counts["protocols"] += 1
    result.counts["protocols through the whole pipeline"] += prover is provers.whole_pipeline
    result.counts["goals"] += len(goals)
    for line in proved.goal_results:
        result.counts[f"goals {line.verdict.value}"] += 1
        if line.verdict is ProofVerdict.PROVED:
            result.counts[f"goals proved by {line.proof_step.method}"] += 1
        result.counts["goals with inferred lemmas"] += line.lemma is not None
    if is_measured:
        result.counts["measured goals"] += len(goals)
        wrong = goals if NO_RUNTIME_ERRORS.name in false else false.keys() & goals
        result.counts["measured goals false or erroneous"] += len(wrong)
    return result


def load_uncached(text: str) -> File:
    """As `loader.load_source`, but without filling the user's cache of syntax trees."""
    source = Source("drawn.model", text)
    return loader.load_tree(source, parse(source), loader.import_reader())


def claims_of(proved: ProofResult) -> Iterator[str]:
    """What the prover says is true in every instance.

    A conditional line holds if steps with errors are not taken, and the search does not take them.
    A rank, however, may count on such a step.
    """
    for line in proved.steps:
        if line.verdict in (ProofVerdict.PROVED, ProofVerdict.CONDITIONAL):
            yield from (each.name for each in (*line.proof_step.goals, *line.proof_step.lemmas))
        if line.verdict is ProofVerdict.PROVED:
            yield from (each.name for each in line.proof_step.rankings)


def listed_ranges(proved: ProofResult) -> list[SizeCondition]:
    """The conditions against empty ranges that the result lists. An unlisted one excuses nothing.

    A proof that has ended early has no list yet, and none of its lines is more than conditional.
    """
    listed = set(map(str, proved.size_conditions))
    return [each for each in proved.proof.nonempty_ranges if proved.stopped or str(each) in listed]


def _is_confirmed(file: File, drawn: Drawn, line: StepResult) -> bool:
    """Whether `check` finds the violation too, in the instance that the prover names."""
    if drawn.given:
        return True  # the value of `GIVEN` is part of the run, and a check may be unable to say it
    if line.rejected is not None:
        return oracle.refuted_in(file, drawn, dict(line.rejected.instance), Limits(1)) is None
    runs = [each for each in line.counterexamples if each.initial]
    assert runs
    return all(
        each.name in (oracle.refuted_in(file, drawn, dict(each.instance), _CONFIRMING) or ())
        for each in runs
    )
