"""Validates `proof` variables: ghost variables that exist only in proofs.

A check drops their updates, each `if` and `for` that reads them, and the lemmas that read them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.model import Invariant, Refinement
from modelcheck.core.model.visit import children, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.support.diagnostics import Collector


def is_for_proofs(part: object) -> bool:
    """Return true if a model node is a lemma that reads a `proof` variable."""
    return isinstance(part, Invariant) and part.lemma and any(_reads(walk(part)))


def is_dropped_by_checks(part: object) -> bool:
    """Return true for a statement or lemma that exists only in proofs."""
    match part:
        case stmt.Assign(place) | stmt.Change(place):
            return place.variable.for_proofs
        case stmt.Choice(control) | stmt.Repeat(control):
            return _changes_only_proof_variables(part) and any(_reads(walk(control)))
    return is_for_proofs(part)


def _changes_only_proof_variables(statement: stmt.Statement) -> bool:
    match statement:
        case stmt.Assign(place) | stmt.Change(place):
            return place.variable.for_proofs
        case stmt.Choice(_, then, otherwise):
            return all(map(_changes_only_proof_variables, (*then, *otherwise)))
        case stmt.Repeat(_, body) | stmt.Invoke(stmt.Effect(body=body)):
            return all(map(_changes_only_proof_variables, body))
    return isinstance(statement, stmt.Bind)


def _reads(nodes: Iterable[object]) -> Iterator[core.Read]:
    return (node for node in nodes if isinstance(node, core.Read) and node.variable.for_proofs)


def validate_proof_ghosts(
    parts: Sequence[object], module: SymbolTable, collector: Collector
) -> None:
    """Report every use that would make a check depend on a `proof` variable."""
    lemmas = [part.name for part in parts if isinstance(part, Invariant) and is_for_proofs(part)]
    spans = [read.span for read in _reads(_in_checks(parts))]
    for node in tree.nodes((module.file,)):
        if isinstance(node, tree.ExpectProperty) and node.name in lemmas:
            spans.append(node.span)
        elif isinstance(node, tree.Variable) and node.modifier == "proof" and node.choice:
            spans.append(node.choice.span)
    for span in spans:
        collector.error(
            "proof-ghost",
            "a check cannot depend on a `proof` variable",
            span,
            notes=(
                "a `proof` variable has a single initial value; only lemmas, updates of `proof` "
                "variables, and an `if` or `for` around nothing but such updates may read it",
            ),
            help=("declare the variable `ghost` instead of `proof`",),
        )


def _in_checks(parts: Sequence[object]) -> Iterator[object]:
    waiting = list(parts)
    seen = set[int]()
    while waiting:
        part = waiting.pop()
        if id(part) not in seen and not is_dropped_by_checks(part):
            seen.add(id(part))
            yield part
            waiting += part.mapping if isinstance(part, Refinement) else children(part)
