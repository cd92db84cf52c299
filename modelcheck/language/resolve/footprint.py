"""Makes sure that the lines of a design mean the same after its proof file is merged into it.

Some meanings are inferred from the whole file: the `each` group that a number belongs to, the
connections that a `lose` crashes, and the answer to `used(...)` in a module. So a new group, or a
read in an added line, could change them. The *footprint* of a design has the outcome of all these
choices.
"""

from __future__ import annotations

import re

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.visit import children
from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.protocol import Protocol
from modelcheck.language.resolve.extensions import reject
from modelcheck.language.resolve.symbols.facts import Declared
from modelcheck.support.diagnostics import Label
from modelcheck.support.source import Span, one_line


def validate_footprint(alone: Protocol, merged: Protocol, file: tree.File) -> None:
    """Raise SpecError unless the design has the same footprint with its proof file."""
    added = file.span
    if changed := _footprint(alone, added) ^ _footprint(merged, added):
        place, name = min(changed, key=lambda use: (use[0].source.path, use[0].start, use[1]))
        reject(
            f"the proof file changes whether a line of the design refers to `{name}`",
            added,
            "replace a new `each` group by a map, and read the state of modules only in lemmas",
            Label(one_line(place), "this line"),
        )
    still_unused = _unused(merged)  # added lines can only use more
    for instance, question in _unused(alone):
        if question is not None and (instance, question) not in still_unused:
            reject(
                f"the proof file makes `{question.text}` true in the module `{instance}`",
                _first_mention(question, file),
                "the module would behave differently in the proof than in the design; remove what "
                "depends on this feature from the proof file, or move it to the design",
                Label(question, "false in the design"),
            )


def _unused(protocol: Protocol) -> list[Declared]:
    """Return the places of the `used(...)` that are false, unless a line of a check says more."""
    used = protocol.module.state.facts.common.used
    questions = protocol.terms.notes.usage_questions.items()
    return [question for question, named in questions if used.isdisjoint(named)]


def _first_mention(question: Span, file: tree.File) -> Span:
    """Return where the proof file has a name of a `used(...)`; all of it if the use is indirect."""
    names = set(re.findall(r"\w+", question.text)[1:])
    words = (node for node in tree.nodes(file.for_proofs) if isinstance(node, tree.Identifier))
    return next((word.span for word in words if word.name.split(".")[-1] in names), file.span)


def _footprint(protocol: Protocol, added: Span) -> set[tuple[Span, str]]:
    """Return the variables and `on lose` blocks that steps and properties use, with the places."""
    found: set[tuple[Span | None, str]] = set()
    waiting: list[object] = [*protocol.actions, *protocol.properties]
    seen = set[int]()
    while waiting:
        part = waiting.pop()
        span = getattr(part, "span", None)
        if id(part) in seen or (span is not None and added.contains(span)):
            continue
        seen.add(id(part))
        match part:
            # An added line may make a process keep a local for longer, which changes no step.
            case core.Read(variable) | stmt.Place(variable) if not variable.is_process:
                found.add((span, variable.full_name))
            case stmt.Lose(owner):
                found.add((span, owner.name))
            case stmt.Invoke(effect):
                found.add((span, effect.module or effect.name))
        waiting += children(part)
    return {(span, name) for span, name in found if span is not None}
