"""Entry points that build a file's proofs: the general proof, and finite instances of it."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cache

from attrs import evolve

from modelcheck.diagnostics import SpecError
from modelcheck.model.proof import Instances, Proof
from modelcheck.parse import tree
from modelcheck.resolve.file import ResolvedFile
from modelcheck.resolve.proof_model import elaborate_proof


def open_proof(file: ResolvedFile, name: str, others: Sequence[tree.Setting] = ()) -> Proof:
    """Build the proof `name` with its `for any` sorts and parameters left symbolic.

    Raises KeyError if the file has no such proof, and SpecError if the proof has errors.

    others  settings that override the proof's; the names that they set are no longer left open
    """
    proof = elaborate_proof(file.module, file.proof_table, name, None, others)
    checked = (
        tuple((key, int(text)) for key, text in each.settings if text.removeprefix("-").isdecimal())
        for each in file.checks
    )
    return evolve(proof, checked=tuple(dict.fromkeys(checked)))


def proof_instance(
    file: ResolvedFile, name: str, sizes: Mapping[str, int], others: Sequence[tree.Setting] = ()
) -> Proof:
    """Build a finite instance of the proof `name`, with `sizes` for the names it leaves open.

    A Boolean is given as 0 or 1. Parameters that are sets or maps remain variables that no step
    writes.

    Raises SpecError if the sizes are rejected, or if an axiom is false for them.
    """
    return elaborate_proof(file.module, file.proof_table, name, sizes, others)


def instances(file: ResolvedFile, name: str, others: Sequence[tree.Setting] = ()) -> Instances:
    """Return a memoised function from sizes to the finite instance of the proof `name`.

    The function returns None for sizes that are rejected.
    """

    @cache
    def instance(sizes: tuple[tuple[str, int], ...]) -> Proof | None:
        try:
            return proof_instance(file, name, dict(sizes), others)
        except SpecError:
            return None

    return lambda sizes: instance(tuple(sizes.items()))
