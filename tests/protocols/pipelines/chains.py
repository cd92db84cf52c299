"""Builds the model of a pipeline from one line, such as `Consumer(failures = 0) | JdbcSink`."""

from __future__ import annotations

import re
from functools import cache

from modelcheck.core.model.model import Check
from modelcheck.core.model.view import Change
from modelcheck.language.loading.file import File
from tests.loading import load

_OPTIONAL_ARGUMENT = re.compile(r"(?:, )?\b(?!(?:input|mode|flush_size) )(\w+) = ([^,)]+)")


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
    return load(text_of(chain), "chain.model")["only"]


def check_from_shared_file(chain: str) -> Check:
    """Return the same model as `check_of`, but load only one file for all chains of these stages.

    Loading costs more than most searches. The arguments have no place in that file's text.
    """
    text = text_of(chain)
    changes = [
        Change(line.split()[-1], name, value)
        for line in text.splitlines()
        for name, value in _OPTIONAL_ARGUMENT.findall(line)
    ]
    return _shared_file(_OPTIONAL_ARGUMENT.sub("", text)).instance("only", changes=changes)


@cache
def _shared_file(text: str) -> File:
    return load(text, "chain.model")
