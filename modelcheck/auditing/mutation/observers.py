"""Finds the statements and `let`s of a protocol that only serve its properties."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from typing import TypeGuard

from modelcheck.auditing.mutation.separation import Separated, is_limit, names_in
from modelcheck.core.analysis.reachable import reachable
from modelcheck.core.model.model import Model
from modelcheck.core.model.statements import Assign, Change
from modelcheck.core.model.visit import walk
from modelcheck.language.parse import tree


class Observers:
    """Distinguishes the code that only records something for the properties from the design.

    model  any instance of the file; it tells which variables are ghosts
    """

    def __init__(self, file: Separated, model: Model) -> None:
        self._ordinary = {each.name for each in model.variables if not each.ghost}
        self._ghosts = {each.name for each in model.variables} - self._ordinary
        updates = (each for each in walk(model.actions) if isinstance(each, Assign | Change))
        self._writes_ghost = {each.span: each.place.variable.ghost for each in updates}
        self._effects = {e.name.name: e for e in file.protocol if isinstance(e, tree.Effect)}
        self._procedures = {e.name.name for e in file.protocol if isinstance(e, tree.Procedure)}
        self._ghost_lets = {id(each) for each in self._unneeded_lets(file)}

    def serves_ghosts(self, node: tree.Node) -> bool:
        """Return true for a statement or a `let` on which only ghost variables depend."""
        return id(node) in self._ghost_lets or self._observes(node, histories=False)

    def only_observes(self, node: tree.Node) -> bool:
        """Return true if only ghost variables and histories depend on a node."""
        return id(node) in self._ghost_lets or self._observes(node, histories=True)

    def _observes(self, node: tree.Node, *, histories: bool) -> bool:
        match node:
            case tree.CallMarker() | tree.ReturnMarker() | tree.Abandon():
                return histories
            case tree.Update(place):
                return self._writes_ghost.get(node.span, self._is_named_like_a_ghost(place))
            case tree.IfStatement(branches, otherwise):
                block = [*(e for _, body in branches for e in body), *(otherwise or ())]
                return self._all_observe(block, histories=histories)
            case tree.For(_, body) | tree.Effect(body=body):
                return self._all_observe(body, histories=histories)
            case tree.EffectCall(name) if name.name in self._effects:
                return self._observes(self._effects[name.name], histories=histories)
            case _:
                return False

    def _all_observe(self, block: Sequence[tree.Statement], *, histories: bool) -> bool:
        statements = (each for each in block if not isinstance(each, tree.LocalLet))
        return all(self._observes(each, histories=histories) for each in statements)

    def _is_named_like_a_ghost(self, place: tree.Term) -> bool:
        """Decide by name for an update that is not in the model, such as a removed named rule."""
        while isinstance(place, tree.Get | tree.Index):
            if isinstance(place, tree.Get) and place.field.name in self._ordinary | self._ghosts:
                return place.field.name in self._ghosts
            place = place.subject
        return False

    def _unneeded_lets(self, file: Separated) -> Iterator[tree.Node]:
        """Yield the `let`s, local or not, that no step needs for more than a ghost or a `limit`."""
        # A local of a process can be read from outside, as in `h.k`.
        fields = {e.field.name for e in tree.nodes(file.protocol) if isinstance(e, tree.Get)}
        needed: set[str] = set()
        for declaration in (each for each in file.protocol if not isinstance(each, tree.Let)):
            local_lets = [e for e in tree.nodes(declaration) if self._is_definition(e)]
            read = set(self._read(declaration))
            read |= fields if isinstance(declaration, tree.Process | tree.Procedure) else set()
            read = self._with_definitions(read, local_lets)
            yield from (each for each in local_lets if each.name.name not in read)
            needed |= read
        lets = [each for each in file.protocol if isinstance(each, tree.Let)]
        needed = self._with_definitions(needed, lets)
        yield from (each for each in lets if each.name.name not in needed)

    def _is_definition(self, node: tree.Node) -> TypeGuard[tree.LocalLet]:
        """Return true for a local `let` that only names a value, and does not call a procedure."""
        if not isinstance(node, tree.LocalLet):
            return False
        calls = (each for each in tree.nodes(node.value) if isinstance(each, tree.Call))
        return not any(each.function.name in self._procedures for each in calls)

    def _with_definitions(
        self, names: set[str], lets: Sequence[tree.Let | tree.LocalLet]
    ) -> set[str]:
        """Add the names that the definitions of these names read, directly or not."""

        def read_by(name: str) -> Iterator[str]:
            return (e for let in lets if let.name.name == name for e in self._read(let.value))

        return set(reachable(names, read_by))

    def _read(self, node: tree.Node) -> Iterable[str]:
        """Return the names that a node reads outside of local `let`s, limits and ghost updates."""
        return () if self._is_skipped(node) else names_in(node, self._is_skipped)

    def _is_skipped(self, node: tree.Node) -> bool:
        return is_limit(node) or self._is_definition(node) or self._observes(node, histories=False)
