"""Builds the model of a pipeline from one line, such as `Consumer(failures = 0) | JdbcSink`."""

from __future__ import annotations

from modelcheck.core.model.model import Check
from modelcheck.language.loading import loader
from modelcheck.support.source import Source


def text_of(chain: str) -> str:
    """Write a `use` for each stage, whose input is the stage before it. The last is called `sink`.

    Events come first, unless the chain begins with them. A stage that ends in `.batches` passes
    that on instead of its `output`.
    """
    stages = [stage.strip() for stage in chain.split("|")]
    if not stages[0].startswith("Events"):
        stages.insert(0, "Events")
    lines = ["protocol Chain", 'import "pipeline.model"']
    connection = ""
    for number, stage in enumerate(stages, 1):
        module, _, settings = stage.removesuffix(".batches").removesuffix(")").partition("(")
        name = "sink" if number == len(stages) else f"stage_{number}"
        lines.append(f"use {module}({', '.join(filter(None, [connection, settings]))}) as {name}")
        connection = f"input = {name}.{'batches' if stage.endswith('.batches') else 'output'}"
    return "\n".join([*lines, "check only", "  expect holds", ""])


def check_of(chain: str) -> Check:
    """Return the one check of a chain. Raises SpecError."""
    return loader.load_source(Source("chain.model", text_of(chain)))["only"]
