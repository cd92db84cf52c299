"""Offers the next value of a goal's sequence as an operand of lemmas.

If a step assigns `file ++ buffer` to a variable that a goal reads, the goal usually holds of that
concatenation already, while it says nothing simple about the buffer alone.
"""

from __future__ import annotations

from attrs import evolve

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.statements import Assign
from modelcheck.core.model.terms import Concat, Function, SeqOf
from modelcheck.core.model.visit import free_names, walk
from modelcheck.engines.proving.lemmas.patterns import is_copyable, key_types
from modelcheck.engines.proving.lemmas.slices import read_mask


def with_next_values(proof: Proof) -> Proof:
    """Add a `let` for each such concatenation. The text of a lemma has its body in its place."""
    of_goals = read_mask(tuple(step.claims for step in proof.steps))
    lets = list(proof.lets)
    for node in walk(proof.model.actions):
        match node:
            case Assign(place, Concat(_, added) as value) if (
                of_goals >> place.variable.position & 1
            ):
                parameters = {name.name: name.type for name in free_names(value)}
                is_of_members = all(type_ in key_types(proof) for type_ in parameters.values())
                is_new = not isinstance(added, SeqOf) and all(value != let.body for let in lets)
                if is_new and is_of_members and is_copyable(value):
                    name = f"#next{len(lets)}"
                    lets.append(Function(name, tuple(parameters.items()), value.type, value))
    return evolve(proof, lets=tuple(lets))
