"""`--base`: adds the version from which a branch has started to the history of loaded files."""

from __future__ import annotations

from collections.abc import Sequence
from functools import cache
from pathlib import Path

from attrs import evolve

from modelcheck.language.loading import shipped
from modelcheck.language.loading.edit_baselines import edits_of, resolve_without
from modelcheck.language.loading.file import File
from modelcheck.language.loading.git_head import merge_base, moved_since
from modelcheck.language.loading.versions import Base, Texts
from modelcheck.support.diagnostics import Diagnostic, Severity, SpecError

_CONSEQUENCE = (
    "no verdict depends on this, but the claims of the base are not tried, and a failure may not "
    "name the edit that caused it"
)


def with_base(files: Sequence[File], revision: str) -> list[File]:
    """Return the files with their texts at the merge base of a revision and `HEAD`.

    Only the first file whose base is missing or does not load gets a warning.
    """
    commit_for = cache(lambda directory: merge_base(directory, revision))
    moved_in = cache(moved_since)
    compared: list[File] = []
    has_warned = False
    for file in files:
        if (versions := file.versions) is not None:
            path = Path(file.resolved.source.real_path)
            base = None
            if (commit := commit_for(path.parent)) is not None:
                moved = moved_in(path.parent, commit)
                base = Base(commit, moved.get(path, path), versions.in_commit(commit, moved))
            file = evolve(file, versions=evolve(versions, base=base))
            if not has_warned:
                warning = _not_loading(file, base.texts, revision) if base else _missing(revision)
                file = evolve(file, base_warning=warning)
                has_warned = warning is not None
        compared.append(file)
    return compared


def _missing(revision: str) -> Diagnostic:
    return Diagnostic(
        "no-base",
        f"Git finds no merge base of `{revision}` and `HEAD`",
        notes=(_CONSEQUENCE,),
        help=("check the name; in a shallow clone, fetch that revision and more of the history",),
        severity=Severity.WARNING,
    )


def _not_loading(file: File, base: Texts, revision: str) -> Diagnostic | None:
    try:
        if edits := list(edits_of(file.resolved, base)):
            resolve_without(file.resolved, edits)
    except SpecError as error:
        # An import that the branch has removed was not read, so the base may well be valid.
        if not any(found.id == "no-such-import" for found in error.diagnostics):
            return Diagnostic(
                "no-base",
                f"`{shipped.called(file.path)}` does not load at the merge base with `{revision}`",
                notes=(f"its first error is: {error.diagnostics[0].headline}", _CONSEQUENCE),
                severity=Severity.WARNING,
            )
    return None
