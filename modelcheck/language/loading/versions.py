"""The earlier versions of a model file and its imports: previous saves, and commits in Git."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import TypeAlias

from modelcheck.language.loading import shipped
from modelcheck.language.loading.git_head import committed
from modelcheck.support.decoding import text_of
from modelcheck.support.lazy_attrs import define, frozen
from modelcheck.support.source import Source

_MOST_SAVES = 5
"""More than one save is kept, so that an edit is still named after a later, unrelated one."""

Texts: TypeAlias = Mapping[str, str]
"""One version of a model: the text of each of its files, by real path."""


@frozen(eq=False)
class Base:
    """The version of a model from which a branch has started.

    commit  the hash of the merge base
    path    the real path of the model's own file in that commit
    texts   of the files that the model has now, by their real path of now, even if they have moved
    """

    commit: str
    path: Path
    texts: Texts

    def has(self, source: Source) -> bool:
        """Return false for a file that the branch has added."""
        return source.real_path in self.texts


@define(eq=False)
class Versions:
    """The history of a model that was read from disk. Git is not asked before `earlier` is read.

    sources  the file and its imports, as they are now
    saves    the versions that this process has loaded before, newest first
    base     the version from which the branch has started; None unless `--base` has found it
    """

    sources: Sequence[Source]
    saves: Sequence[Texts] = ()
    base: Base | None = None

    def followed_by(self, sources: Sequence[Source]) -> Versions:
        """Return the history after the model was loaded again."""
        last = {source.real_path: source.text for source in self.sources}
        older = [save for save in self.saves if save != last]
        return Versions(sources, [last, *older][:_MOST_SAVES])

    @cached_property
    def earlier(self) -> list[Texts]:
        """The saves, newest first, then `HEAD`, then the base. Each may lack some files."""
        of_base = {} if self.base is None else self.base.texts
        return [*self.saves, self.in_commit("HEAD"), of_base]

    def in_commit(self, commit: str, moved: Mapping[Path, Path] | None = None) -> Texts:
        """Read those of the files from Git that a commit has, at their `moved` path if listed."""
        texts: dict[str, str] = {}
        for source in self.sources:
            path = Path(source.real_path)
            earlier_path = (moved or {}).get(path, path)
            if not shipped.is_library(source) and (text := committed_text(earlier_path, commit)):
                texts[source.real_path] = text
        return texts


def committed_text(path: Path, commit: str) -> str:
    """Return the text of a file in a commit, given its real path; "" if Git does not have it."""
    return text_of(committed(path, commit) or b"", "replace")
