"""Leaves out each lemma of a file in turn, and times how long `prove` needs to show its table.

    python -m benchmarks.proofs.missing_lemma FILE...

Prints one line of JSON for each file. Every proof runs in a forked process with one thread, and
ends at the table. Its processor time includes that of starting Python and importing the prover.
"""

from __future__ import annotations

import json
import sys
from multiprocessing import get_context
from pathlib import Path
from typing import NamedTuple

import modelcheck.engines.proving.prove  # noqa: F401  (once, before the forks)
from benchmarks.proofs import cpu_clock, hints
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.explaining.runs.proofs import explain_proof
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.report.proofs.text import findings
from modelcheck.support.deadline import processor_time
from modelcheck.support.source import Source

LIMIT_SECONDS = 60


class Measurement(NamedTuple):
    """The time until a proof is reported, and what the report has."""

    seconds: float
    is_proved: bool
    open_pairs: int
    without_answer: int


class _TableIsReady(Exception):
    pass


def measure(path: Path, lemma: str) -> Measurement:
    """Run the first proof of the file that uses the lemma, without it, up to the table."""
    started = processor_time()

    def stop(result: ProofResult) -> None:
        raise _TableIsReady(result)

    text = path.read_text("utf-8")
    file = loader.load_source(Source(str(path), hints.without(text, [lemma])))
    blocks = (block.split() for block in text.split("\nproof ")[1:])
    name = next(words[0] for words in blocks if lemma in hints.lemmas(" ".join(words)))
    try:
        (result,) = decide(file, name, ProofOptions().within(LIMIT_SECONDS), early=stop)
    except _TableIsReady as ready:
        (result,) = ready.args
    findings(explain_proof(result))
    answers = [query.answer for line in result.steps for query in line.queries]
    return Measurement(
        processor_time() - started,
        result.verdict is ProofVerdict.PROVED,
        len(answers) - answers.count("proved"),
        answers.count("unknown"),
    )


def main(paths: list[str]) -> None:
    """Print the figures of each file."""
    cpu_clock.install()
    start_up = processor_time()
    for path in map(Path, paths):
        lemmas = hints.lemmas(path.read_text("utf-8"))
        with get_context("fork").Pool(1, maxtasksperchild=1) as pool:
            every = [pool.apply(measure, (path, each)) for each in lemmas]
        failed = [each for each in every if not each.is_proved]
        figures = {
            "file": path.stem,
            "lemmas": len(lemmas),
            "needed": len(failed),
            "most open pairs": max((each.open_pairs for each in failed), default=0),
            "without answer": sum(each.without_answer for each in failed),
            "slowest table s": start_up + max((each.seconds for each in failed), default=0.0),
        }
        print(json.dumps(figures), flush=True)


if __name__ == "__main__":
    main(sys.argv[1:])
