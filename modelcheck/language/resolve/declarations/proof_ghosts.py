"""Validates `proof` variables: ghost variables that exist only in proofs.

A check drops their updates, each `if` and `for` that reads them, and the lines of lemmas that read
them or that range over `int`. It also drops the block that an `extend` line has added to an action
or effect.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve, field

from modelcheck.core.model import statements as stmt
from modelcheck.core.model import terms as core
from modelcheck.core.model.integers import has_integer_keys, is_over_integers
from modelcheck.core.model.message import ViolationMessage
from modelcheck.core.model.model import Invariant, Property, Refinement, UntestedLemma
from modelcheck.core.model.visit import children, names_read, walk
from modelcheck.language.parse import tree
from modelcheck.language.resolve.expressions.fresh import is_placeholder
from modelcheck.language.resolve.symbols.names import SymbolTable
from modelcheck.support.diagnostics import Collector
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Span, one_line


@frozen
class AddedBlock(tree.IfStatement):
    """The lines of an `extend` block inside what they extend. Its condition is `true`.

    extended  the name after `extend`
    states    the `state` blocks whose variables the lines may write
    """

    extended: tree.Identifier
    states: tuple[Span, ...] = field(eq=False, repr=False)


def is_for_proofs(part: object) -> bool:
    """Return true if a model node is a lemma with a line that only `prove` reads."""
    return isinstance(part, Invariant) and part.lemma and _needs_proof(part)


def _needs_proof(part: object) -> bool:
    """Return true if a model node reads a `proof` variable, or quantifies over `int`."""
    nodes = list(walk(part))
    return any(_reads(nodes)) or any(map(is_over_integers, nodes))


def is_dropped_by_checks(part: object) -> bool:
    """Return true for a statement that exists only in proofs, or a lemma with such a line."""
    match part:
        case stmt.Assign(place) | stmt.Change(place):
            return place.variable.for_proofs
        case stmt.Choice() if is_added_block(part):
            return True
        case stmt.Choice(control) | stmt.Repeat(control):
            return _changes_only_proof_variables(part) and any(_reads(walk(control)))
    return is_for_proofs(part)


def is_added_block(part: object) -> bool:
    """Return true for the lines that the proof file of a design has added to a body."""
    match part:
        case stmt.Choice(core.Truth(True)):
            return _changes_only_proof_variables(part)
    return False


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


def as_tested(prop: Property) -> Property | None:
    """Return a property without the lines that only `prove` reads; None if none remains."""
    if not (isinstance(prop, Invariant) and is_for_proofs(prop)):
        return prop
    tested = (_tested(part, []) for part in prop.parts)
    parts = {line: part for line, part in enumerate(tested) if part is not None}
    messages = (
        evolve(_without_untested_lines(message), line=list(parts).index(message.line))
        for message in prop.messages
        if message.line in parts
    )
    shown = tuple(message for message in messages if not _needs_proof(message))
    return evolve(prop, parts=tuple(parts.values()), messages=shown) if parts else None


def untested_lemmas(properties: Iterable[Property]) -> Iterator[UntestedLemma]:
    """Yield what `as_tested` leaves out of each lemma."""
    for prop in properties:
        if isinstance(prop, Invariant) and is_for_proofs(prop):
            dropped: list[Span | None] = []
            tested = [_tested(part, dropped) for part in prop.parts]
            lines = tuple(filter(None, dropped))
            yield UntestedLemma(prop.name, lines, is_whole=all(part is None for part in tested))


def _tested(
    claim: core.Term, dropped: list[Span | None], unknown: frozenset[str] = frozenset()
) -> core.Term | None:
    """Return a consequence of a claim that a check can test; None if there is none.

    It consists of the claim's conjuncts, also those below a `forall`, an `implies` or a `let`. A
    conjunct may be undefined where a dropped one before it is false, but then the lemma is false.

    dropped  receives the places of the conjuncts that are left out
    unknown  the local names whose values come from a `proof` variable
    """

    def is_known(part: object) -> bool:
        return not _needs_proof(part) and unknown.isdisjoint(names_read(part))

    if is_known(claim):
        return claim
    match claim:
        case core.And(operands):
            tested = (_tested(operand, dropped, unknown) for operand in operands)
            remaining = tuple(operand for operand in tested if operand is not None)
            return evolve(claim, operands=remaining) if remaining else None
        case core.Let(name, value, body) if not is_known(value):
            return _tested(body, dropped, unknown | {name})
        case core.Let(_, head, body) | core.Forall(head, body) if is_known(head):
            inner = _tested(body, dropped, unknown)
            return None if inner is None else evolve(claim, body=inner)
        case core.Implies(left, right) if is_known(left):
            inner = _tested(right, dropped, unknown)
            return None if inner is None else evolve(claim, right=inner)
    dropped.append(claim.span)
    return None


def _without_untested_lines(message: ViolationMessage) -> ViolationMessage:
    """Remove the untested lines from a message's condition, which repeats those above its own."""
    assert isinstance(message.applies, core.And)
    *above, own = message.applies.operands
    tested = (_tested(line, []) for line in above)
    return evolve(message, applies=core.And((*(line for line in tested if line is not None), own)))


def validate_added_block(
    body: Sequence[stmt.Statement], written: AddedBlock, collector: Collector
) -> None:
    """Report each line of an `extend` block that could change the runs of what it extends."""

    def is_harmless(node: object) -> bool:
        if isinstance(node, stmt.Assign | stmt.Change):
            declared = node.place.variable.span
            return declared is not None and any(s.contains(declared) for s in written.states)
        if isinstance(node, stmt.Statement):
            return isinstance(node, stmt.Bind | stmt.Choice | stmt.Repeat | stmt.Invoke)
        return not is_placeholder(node)  # a step waits until a fresh value is available

    for line in body:
        if isinstance(line, stmt.Choice):
            validate_added_block((*line.then, *line.otherwise), written, collector)
            harmless = all(map(is_harmless, walk(line.condition)))
        else:
            harmless = all(map(is_harmless, walk(line)))
        if not harmless:
            is_inside = line.span is not None and written.span.contains(line.span)
            collector.error(
                "invalid-extension",
                "`extend` can update only the variables that it adds",
                one_line(line.span if line.span and is_inside else written.span),
                notes=(
                    "a proof must have the same steps as a check, so added lines cannot write "
                    "other variables, wait, or make a fresh value",
                ),
                help=("record the value in a `proof` variable, or change the extended text",),
            )


def validate_proof_ghosts(
    parts: Sequence[object], module: SymbolTable, collector: Collector
) -> None:
    """Report every use that would make a check depend on a `proof` variable, or on all integers."""
    _reject_whole_maps(parts, collector)
    declared = {part.name: part for part in parts if isinstance(part, Invariant)}
    lemmas = {untested.name: untested for untested in untested_lemmas(declared.values())}
    spans = [read.span for read in _reads(_in_checks(parts))]
    for node in tree.nodes((module.file,)):
        if isinstance(node, tree.ExpectProperty) and node.name in lemmas:
            # The tested lines can show that a lemma fails, but not that it holds.
            if not lemmas[node.name].is_whole and node.verdict == "fails":
                continue
            if any(_reads(walk(declared[node.name]))):
                spans.append(node.span)
            else:
                collector.error(
                    "integers-as-domain",
                    f"a check cannot test `{node.name}`, which iterates over all integers",
                    node.span,
                    notes=("`prove` alone reads such a line of a lemma",),
                    help=("remove this `expect`, or use a range with two ends: `x in 0..MAX`",),
                )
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


def _reject_whole_maps(parts: Sequence[object], collector: Collector) -> None:
    """Report each use of a map with `int` keys other than reading or writing one of its entries.

    A finite instance relies on it that all entries which no step has written are the initial one.
    """
    nodes = list(walk(tuple(parts)))
    indexed = {id(node.map) for node in nodes if isinstance(node, core.Lookup)}
    for node in nodes:
        is_access = isinstance(node, core.Read | core.Lookup | stmt.Place)
        if is_access and has_integer_keys(node.type) and id(node) not in indexed:
            collector.error(
                "not-finite",
                "a map with `int` keys cannot be used as a whole",
                node.span,
                help=(
                    "read or assign one entry, `m[k]`; to compare two maps in a lemma, write "
                    "`forall k in int: a[k] == b[k]`",
                ),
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
