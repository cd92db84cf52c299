"""The benchmarks' protocols from the literature are proved, and their broken variants are not.

A variant lacks one guard or one update. It is broken if a search of a small instance finds a
run to a state in which a goal or a lemma is false: the proof claims both.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import chain, islice
from pathlib import Path

import pytest
from attrs import evolve, frozen

from benchmarks.proofs.files import WITH_LEMMAS
from benchmarks.proofs.hints import without_lemmas
from modelcheck.auditing.mutation.mutants import Mutation, mutants_of
from modelcheck.auditing.mutation.separation import separated
from modelcheck.core.model.model import Check, Invariant
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.core.results.query_subject import InductiveStep
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from tests.markers import nightly_after
from tests.protocols import catalog
from tests.samples import Sample
from tests.searching import plain_search

PROOF = "AnySize"
SETTINGS = ProofOptions(suggest=False)
LIMITS = Limits(states=20_000)
SAMPLE = ("decentralized_lock", "toy_consensus_epr")
FIRST = ("hbase_region", "insert_registry", "locks_in_doubt", "lost_assignment", "stateful_set")
"""Of the shipped protocols these give the most broken variants for the time."""


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("name", nightly_after(2, WITH_LEMMAS))
def test_a_protocol_holds_in_its_check_and_is_proved_with_its_lemmas(name: str) -> None:
    file = loader.load_file(WITH_LEMMAS[name])
    assert plain_search(file["small"], threads=1).as_expected
    (proved,) = decide(file, PROOF, SETTINGS)
    assert proved.verdict is ProofVerdict.PROVED, proved


@pytest.mark.nightly
@pytest.mark.parametrize("name", WITH_LEMMAS)
def test_without_its_lemmas_a_file_has_the_same_goal_and_no_hint(name: str) -> None:
    text = without_lemmas(WITH_LEMMAS[name].read_text("utf-8"))
    bare = loader.load_source(loader.decode("bare.model", text.encode()))
    (after,) = open_proof(bare.resolved, PROOF).steps
    (before,) = open_proof(loader.load_file(WITH_LEMMAS[name]).resolved, PROOF).steps
    assert after.method == "inference"
    assert [each.name for each in after.goals] == [each.name for each in before.goals]
    assert "\nlemma " not in text
    assert not re.search(r"(?s)\ninvariant .*\nlet ", text)


# --- broken variants -------------------------------------------------------------------


@frozen
class Broken:
    """A variant, and the last step of the shortest run that breaks a goal or a lemma.

    name   the file, the line, and what it lacks
    claim  what the step breaks, in `line`; all claims hold before it
    """

    name: str
    file: File
    action: str
    claim: str
    line: int


def claims_of(proof: Proof) -> tuple[Invariant, ...]:
    named = {e.name: e for line in proof.steps for e in (*line.goals, *line.lemmas)}
    return tuple(each for each in named.values() if isinstance(each, Invariant))


def broken_variants(path: Path) -> Iterator[Broken]:
    """Of the file's first proof, in the sizes of its first check."""
    source, original = loader.read_source(path), loader.load_file(path)
    proof = original.proofs[0]
    values = original.checks[0].settings.values
    general = Settings({name: value for name, value in values.items() if name in proof.general})
    sizes = as_overrides(general).settings
    parsed = parse(source)
    protocol = separated(parsed)
    proofs = [each for each in parsed.declarations if isinstance(each, tree.Proof)]
    for mutant in mutants_of(protocol, original[original.checks[0].name].model):
        if mutant.kind not in (Mutation.CONDITION, Mutation.UPDATE):
            continue
        mutated = mutant.applied(protocol.file)
        try:
            file = loader.load_parsed(
                source, evolve(mutated, declarations=(*mutated.declarations, *proofs))
            )
        except SpecError:  # the guard has bound a name
            continue
        instance = open_proof(file.resolved, proof.name, sizes)
        claims = {each.name: each for each in claims_of(instance)}
        model = evolve(instance.model, properties=tuple(claims.values()), history=None)
        outcome = plain_search(Check("variant", model, ()), LIMITS, until=list(claims), threads=1)
        failing = [outcome[each] for each in claims if outcome[each].verdict is Verdict.FAILS]
        if failing:
            first = min(failing, key=lambda each: each.steps or 0)
            assert first.trace is not None
            action, parts = first.trace.steps[-1].action.name, claims[first.name].parts
            line = 0 if first.part is None else [p is first.part for p in parts].index(True)
            yield Broken(
                f"{path.stem}:{mutant.line} {mutant.description}", file, action, first.name, line
            )


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize("name", SAMPLE)
def test_a_broken_variant_is_not_proved(name: str) -> None:
    variants = list(broken_variants(WITH_LEMMAS[name]))
    assert variants
    for each in variants:
        (proved,) = decide(each.file, PROOF, SETTINGS)
        assert proved.verdict is not ProofVerdict.PROVED, each.name


@pytest.mark.nightly
def test_the_false_step_of_a_broken_ring_election_is_not_proved() -> None:
    """The whole proofs of its variants would take the solver more than a minute to give up."""
    variants = list(broken_variants(WITH_LEMMAS["ring_election"]))
    assert variants
    assert [each.name for each in variants if last_step_is_proved(each)] == []
    unbroken = evolve(variants[0], file=loader.load_file(WITH_LEMMAS["ring_election"]))
    assert last_step_is_proved(unbroken, seconds=20)


@pytest.mark.release
def test_of_200_broken_variants_none_is_proved(sample: Sample) -> None:
    """These files have too few, so shipped protocols make up the number."""
    paths = [
        *sample(WITH_LEMMAS.values(), 8),
        *sorted(catalog.PROVED, key=lambda path: path.stem not in FIRST),
    ]
    wanted = len(sample(range(200), 50))
    variants = list(islice(chain.from_iterable(map(broken_variants, paths)), wanted))
    assert len(variants) == wanted
    assert [each.name for each in variants if last_step_is_proved(each)] == []


def test_the_same_step_is_proved_where_nothing_is_left_out() -> None:
    path = WITH_LEMMAS["decentralized_lock"]
    broken = next(broken_variants(path))
    assert not last_step_is_proved(broken)
    assert last_step_is_proved(evolve(broken, file=loader.load_file(path)), seconds=20)


def last_step_is_proved(broken: Broken, seconds: float = 1) -> bool:
    """The search has shown which query is false. No proof does without it: only it is asked."""
    proof = open_proof(broken.file.resolved, broken.file.proofs[0].name)
    argument = evolve(proof.steps[0], goals=claims_of(proof), lemmas=(), k=1)
    lines = {(each.name, line) for each in argument.goals for line in range(len(each.parts))}
    questions = Induction(proof, argument).queries(done=lines - {(broken.claim, broken.line)})
    about = InductiveStep(broken.action)
    asked = next((each for each in questions if each.about == about), None)
    return asked is None or ask(asked, SETTINGS.within(seconds)).status == "unsat"
