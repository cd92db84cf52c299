"""That MillWheel loses nothing can be proved with `exists`, without a proof variable as witness.

The solver once gave no answer for `NothingIsDropped` after `commit`, although that step adds the
very record that the lemma asks for. The facts about the sizes in the other lemmas distracted it.
"""

from __future__ import annotations

import pytest

from modelcheck.core.model.model import Invariant
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.induction import Induction
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.engines.solver.queries import ask
from modelcheck.language.loading import loader
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from modelcheck.support.source import Source

from .mechanisms import PROTOCOLS

PROOF = """
lemma AtMostOneProduction
  forall r in produced: r.event in backing_store.journal
  forall r in produced, s in produced: r.event == s.event implies r == s

lemma NothingIsDropped
  forall e in backing_store.journal: exists r in produced: r.event == e

invariant NoneMissing
  done implies forall e in Event: exists r in receiver.records: r.event == e

proof WithoutWitness
  for any EVENTS, WORKERS, IDS, NOISE
  FactStable by induction using CachesFollowRow, AckedIsInJournal, AtMostOneProduction,
      NumbersAreBounded, CachedProductionsAreCheckpointed, IdsAreUnique
  ExactlyOnce.OneEffect, AnIdIsLeft by induction
  NothingIsDropped by induction
  NoneMissing by induction
"""


@pytest.mark.nightly
def test_no_loss_follows_from_an_existential_lemma() -> None:
    text = (PROTOCOLS / "streams" / "millwheel.model").read_text("utf-8") + PROOF
    file = loader.load_source(Source("millwheel.model", text))
    (result,) = decide(file, "WithoutWitness", ProofOptions(suggest=False))
    assert result.verdict is ProofVerdict.PROVED, result


@pytest.mark.nightly
def test_a_false_existential_lemma_is_not_proved_without_the_facts_about_sizes() -> None:
    """If the production needs a write of its own, `commit` adds no witness."""
    text = (PROTOCOLS / "streams" / "millwheel.model").read_text("utf-8") + PROOF
    text = text.replace("LATE: Column? = none", "LATE: Column? = Productions")
    proof = open_proof(
        loader.load_source(Source("millwheel.model", text)).resolved, "WithoutWitness"
    )
    counting = proof.model.property("ExactlyOnce.OneEffect")
    assert isinstance(counting, Invariant)
    queries = Induction(proof, proof.steps[2], (counting,)).queries()
    (query,) = (each for each in queries if str(each.about) == "commit")
    assert ask(query, ProofOptions(seconds=1.0)).status != "unsat"
