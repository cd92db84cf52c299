"""Writes and proves a pipeline in the current directory, which has the two stages."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import modelcheck
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.pipelines.proofs.result import PipelineProofResult
from modelcheck.proving.decide import decide

HOLDS = "check correct\n  expect holds\n"
SECOND = "use Sender() as second\nuse Table(input = second.output) as other\n"
"""A second pipeline in the same file, which is correct."""


def write(sender: str = "", table: str = "", more: str = "", checks: str = HOLDS) -> str:
    """Save a pipeline whose stages have these arguments, and return its path."""
    arguments = ", ".join(filter(None, ["input = source.output", table]))
    stages = f"use Sender({sender}) as source\nuse Table({arguments}) as table\n"
    text = f'protocol Mine\nimport "./stages.model"\n{stages}{more}{checks}'
    Path("mine.model").write_text(text, "utf-8")
    return "mine.model"


def edit(name: str, old: str, new: str) -> None:
    """Change one place of `stages` or `lemmas`."""
    path = Path(f"{name}.model")
    assert path.read_text("utf-8").count(old) == 1
    path.write_text(path.read_text("utf-8").replace(old, new), "utf-8")


def prove(path: str, **options: Any) -> PipelineProofResult:
    """Run the only proof of a file, without the check, which would need a compilation."""
    (result,) = decide(modelcheck.load(path), None, ProofOptions(checks_first=False, **options))
    assert isinstance(result, PipelineProofResult)
    return result


def proved(result: PipelineProofResult) -> set[str]:
    """Return the names of the properties that are proved."""
    return {name for sink in result.sinks for name in sink.properties}


def lemmas(result: PipelineProofResult) -> list[str]:
    """Return the names of the lemmas that have a result, in order."""
    return [name for line in result.goal_results for name in line.proof_step.names]
