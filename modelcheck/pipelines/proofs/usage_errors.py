"""Diagnostics for a proof that is asked for, but that the file does not have."""

from __future__ import annotations

from collections.abc import Sequence

from modelcheck.support.diagnostics import Diagnostic, hint


def no_proofs(path: str) -> Diagnostic:
    """Build the error for a file that has no proofs, and no goals for the default proof."""
    return Diagnostic(
        "no-proofs",
        f"`{path}` has nothing to prove",
        notes=(
            "it has no `proof` block, and no invariant or `step` property that holds in a check",
        ),
        help=("add an invariant and a check with `expect holds`, or write a `proof` block",),
    )


def unknown_proof(name: str, names: Sequence[str]) -> Diagnostic:
    """Build the error for an unknown proof name, with a hint from the known `names`."""
    help = hint(name, names)
    return Diagnostic("unknown-proof", f"no proof `{name}`", help=(help,) if names else ())


def unknown_selection(name: str, names: Sequence[str]) -> Diagnostic:
    """Build the error for a name after `--only`, with a hint from the `names` that it accepts."""
    pipeline = "the proof of a pipeline always runs as a whole; remove `--only`"
    return Diagnostic(
        "unknown-selection",
        f"`--only {name}` names no goal, lemma or action of a proof",
        help=(hint(name, names, if_none=pipeline),),
    )
