"""Compares the default proof of a drawn protocol, whose `proof` block is removed, with the oracle.

The oracle believes only what a user is told. It searches the file with the printed block pasted in,
so that the added axiom and the lemmas apply, at the values that the result calls fixed.
"""

from __future__ import annotations

import re
import traceback
from random import Random

from attrs import evolve

from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.report.proofs.default_proof import block
from modelcheck.support.diagnostics import SpecError

from . import oracle, provers
from .comparison import Result, claims_of, listed_ranges, load_uncached
from .protocols import CHECK, Drawn, draw

_MODULE_LEMMAS = (
    "box.newest is some(item) implies item in box.items",
    "empty(box.items) implies box.newest == none",
    "empty(box.items)",
    "forall item in box.items: box.newest == item",
)
"""Two true lemmas for the module `Store`, and two that most protocols violate."""

_END_OF_MODULE = "    lose box\n"


def without_block(seed: int) -> Drawn:
    """The protocol of this seed, with a check that expects one of its goals to hold."""
    drawn, random = draw(seed), Random(seed)
    # A goal that needs k-induction would only use up the time for finding lemmas.
    inductive = re.findall(r"(Goal\d) by (?:induction|inference)", drawn.text)
    goal = random.choice(inductive or ["Goal0"])
    text = re.sub(r"(?m)^proof .*\n(?:  .*\n)+", "", drawn.text)
    # A check that expects no failure would expect all the other goals to hold too.
    expect = f"expect {goal} holds, deadlock"
    text = text.replace("expect holds", expect)
    lemma = f"  lemma Inside\n    {random.choice(_MODULE_LEMMAS)}\n"
    text = text.replace(_END_OF_MODULE, _END_OF_MODULE + lemma)
    if random.random() < 0.6:  # the prover then adds an axiom of its own
        text = re.sub(r"axiom Sizes\n(?:  .*\n)+", "", text)
    if random.random() < 0.3:
        text += f"check least like {CHECK}\n  N = 0\n  {expect}\n"
    if random.random() < 0.3:  # this keeps the size fixed
        size = random.choice(("Node", "N", "M"))
        text += f"check larger like {CHECK}\n  {size} = 3\n  expect {goal} fails\n"
    return evolve(drawn, text=text)


def compare_default(seed: int, *, whole_pipeline: bool) -> Result:
    """The result for the default proof of a seed's protocol."""
    drawn, result = without_block(seed), Result()
    prover = provers.whole_pipeline if whole_pipeline else provers.without_inference
    try:
        proved = prover(load_uncached(drawn.text), drawn)
    except SpecError:
        result.counts["default proofs rejected"] += 1
        return result
    except Exception:
        result.findings.append(f"the default proof raised an exception:\n{traceback.format_exc()}")
        return result
    claims = set(claims_of(proved))
    claims |= {line.lemma_name for line in proved.steps if line.lemma_name}
    result.counts["default proofs"] += 1
    result.counts["default proofs with claims"] += bool(claims)
    result.counts["default proofs with module lemmas"] += bool(proved.module_results)
    result.counts["default proofs with a fixed size"] += len(proved.proof.general) < 3
    if claims:
        result.findings += _findings(drawn, proved, claims)
    return result


def _findings(drawn: Drawn, proved: ProofResult, claims: set[str]) -> list[str]:
    text = drawn.text + block(proved)
    try:
        # A check ignores the lemmas of modules, but not their invariants.
        searched = load_uncached(text.replace("  lemma Inside", "  invariant Inside"))
    except SpecError as error:
        return [f"the block of the default proof is rejected: {error}"]
    fixed = {name: str(value) for name, value in proved.proof.fixed_settings.values.items()}
    false = oracle.false_claims(searched, drawn, claims, listed_ranges(proved), fixed)
    found = [f"`{name}` has a default proof, and is false for {at}" for name, at in false.items()]
    if proved.verdict is ProofVerdict.PROVED:
        again = provers.whole_pipeline(load_uncached(text), drawn)
        if again.verdict in (ProofVerdict.NOT_INDUCTIVE, ProofVerdict.VIOLATED):
            found.append(f"the block of the default proof is {again.verdict.value}")
    return found
