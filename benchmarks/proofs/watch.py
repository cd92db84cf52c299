"""Times the rounds of `modelcheck prove --watch` after edits of one lemma.

    python -m benchmarks.proofs.watch PROTOCOL PROOF OLD NEW

It proves a copy of a shipped protocol or proof file, replaces the text OLD by NEW, and proves it
again with the memory of the first round. It prints the figures as JSON, in processor seconds.
"""

from __future__ import annotations

import json
import sys

from benchmarks import ROOT
from benchmarks.proofs import cpu_clock
from modelcheck.engines.solver.memory import Memory
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.deadline import processor_time
from modelcheck.support.source import Source


def measure(protocol: str, proof: str, old: str, new: str) -> dict[str, float | str]:
    """Return the times of the whole proof and of the round after the edit, with its verdict."""
    path = ROOT / "protocols" / f"{protocol}.model"
    text = path.read_text("utf-8")
    assert text.count(old) == 1, "the edit must apply in exactly one place"
    options = ProofOptions(memory=Memory(is_kept=True))
    seconds = []
    for version in (text, text.replace(old, new)):
        began = processor_time()
        (result,) = decide(loader.load_source(Source(str(path), version)), proof, options)
        seconds.append(processor_time() - began)
    whole, again = seconds
    return {"verdict": result.verdict.value, "whole proof s": whole, "after the edit s": again}


if __name__ == "__main__":
    cpu_clock.install()
    print(json.dumps(measure(*sys.argv[1:])))
