"""Finds the proofs that a call names: those that a file has written, or its default proof."""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence

from attrs import evolve

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.proof_scope import ChosenScope
from modelcheck.core.model.settings import Settings
from modelcheck.engines.proving.query_filter import selectable
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_overrides
from modelcheck.language.parse import tree
from modelcheck.language.parse.parser import parse
from modelcheck.language.resolve.default_proof import with_default_proof
from modelcheck.language.resolve.proof import (
    open_proof,
    with_faults,
)
from modelcheck.pipelines.proofs.usage_errors import no_proofs, unknown_proof, unknown_selection
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.source import Source


def selected_proofs(
    file: File, name: str | None, settings: Settings, only: Sequence[str]
) -> tuple[File, Iterator[Proof]]:
    """Return the proof `name` or all proofs, and the file that has them. Raises SpecError.

    That file has the faults of the settings, and the default proof if it has no written one. Each
    proof is built when its turn comes, and may raise SpecError then.
    """
    overrides = as_overrides(settings)
    if overrides.faults is not None:
        file = File(file.path, with_faults(file.resolved, overrides.faults))
    others = overrides.settings
    names = [proof.name for proof in file.proofs]
    if name is not None and name not in names:
        raise SpecError([unknown_proof(name, names)])
    scope = None
    if not names:
        file, scope = _with_default_proof(file, others)
    require_selectable(only, (open_proof(file.resolved, p.name, others) for p in file.proofs))
    chosen = [proof.name for proof in file.proofs] if name is None else [name]
    return file, (
        evolve(open_proof(file.resolved, proof, others), chosen=scope) for proof in chosen
    )


def require_selectable(only: Sequence[str], proofs: Iterable[Proof]) -> None:
    """Raise SpecError if no proof of the file has one of the names."""
    known: list[str] = []
    remaining = iter(proofs)
    for name in only:
        while name not in known:
            if (proof := next(remaining, None)) is None:
                raise SpecError([unknown_selection(name, list(dict.fromkeys(known)))])
            known += selectable(proof)


def _with_default_proof(file: File, given: Sequence[tree.Setting]) -> tuple[File, ChosenScope]:
    """Add the default proof to a file that has none. Raises SpecError."""

    def declarations(text: str) -> Sequence[tree.AnyDeclaration]:
        return parse(Source("the default proof", text)).declarations

    extended = with_default_proof(file.resolved, given, declarations)
    if extended is None:
        raise SpecError([no_proofs(file.path)])
    resolved, scope = extended
    return File(file.path, resolved), scope
