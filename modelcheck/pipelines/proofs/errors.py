"""Type-checks the `extend` blocks of one file without any settings, for editors."""

from __future__ import annotations

from modelcheck.language.parse import tree
from modelcheck.language.resolve.declarations.pipeline import stage_name
from modelcheck.language.resolve.extensions import read_named
from modelcheck.language.resolve.file import IsVerified, Read
from modelcheck.pipelines.proofs.proof_text import proof_text
from modelcheck.pipelines.proofs.slices import Slicer
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.source import Source


def extension_errors(
    source: Source, file: tree.File, read: Read, is_shipped: IsVerified
) -> tuple[Diagnostic, ...]:
    """Return the errors in what only proofs read of a file. `prove` finds those in conditions."""
    if all(isinstance(declaration, tree.ProofImport) for declaration in file.for_proofs):
        return ()
    try:
        if file.extends is not None:
            source, file = read_named(file.extends, read)
        text = proof_text(source, file, read, is_shipped)
        stages = [
            stage_name(declaration)
            for declaration in file.declarations
            if isinstance(declaration, tree.Use)
        ]
        text.resolve(Slicer(text.root, ()).file_up_to(stages) if stages else text.root)
    except SpecError as error:
        return error.diagnostics
    return ()
