"""Lists the baselines of a check in which recent edits of its files are undone.

Edits are undone one at a time, so that a harmless edit is not blamed together with a harmful one.
Then come combinations, for edits that belong together, such as the two halves of a moved line.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterator, Sequence
from functools import cache, partial
from itertools import combinations, groupby

from modelcheck.core.model.model import Action, Check
from modelcheck.core.model.related_checks import Baseline
from modelcheck.core.model.settings import Undone
from modelcheck.core.model.visit import walk
from modelcheck.language.loading import import_paths, shipped
from modelcheck.language.loading.edits import LineEdit, edits_since, without_edits
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.language.loading.versions import Texts, Versions
from modelcheck.language.parse.stored import parse, parse_library
from modelcheck.language.resolve.baselines import use_at
from modelcheck.language.resolve.file import Parsed, ResolvedFile
from modelcheck.language.resolve.instance import Overrides, instantiate
from modelcheck.language.resolve.proof_file import resolve_any
from modelcheck.support.source import Spanned, real_path

_MOST_BASELINES = 16
"""Each costs as much as loading the file. This is enough for every combination of four edits."""


def edit_baselines(
    file: ResolvedFile,
    versions: Versions,
    name: str,
    overrides: Overrides,
    actions: Sequence[Action],
    build_once: Callable[[Hashable, Callable[[], Check | None]], Check | None],
) -> Iterator[list[Baseline]]:
    """Yield the baselines of the check `name` that undo one edit, then two, and so on.

    In each list, the newest version comes first.

    actions     those of the trace. The edits in their code are tried before the others
    build_once  calls a function that builds a baseline, unless it has the result for that key
    """
    spans = (node.span for node in walk(tuple(actions)) if isinstance(node, Spanned))
    executed = {(span.source, span.line) for span in spans if span is not None}

    def is_elsewhere(edit: LineEdit) -> bool:
        nearby = range(edit.lines.start - 1, edit.lines.stop + 1)
        return executed.isdisjoint((edit.source, line) for line in nearby)

    by_version = [sorted(edits_of(file, old), key=is_elsewhere) for old in versions.earlier]

    def baseline(edits: tuple[LineEdit, ...]) -> Baseline:
        build = partial(_check_without, file, edits, name, overrides)
        return _undone(file, edits), partial(build_once, frozenset(edits), build)

    for _, same_size in groupby(_combinations(by_version), key=len):
        yield list(map(baseline, same_size))


def _undone(file: ResolvedFile, edits: Sequence[LineEdit]) -> Undone:
    """Describe edits. One that only renames may be undone so that the file loads, without blame."""
    named = [edit for edit in edits if not edit.only_renames] or edits
    places = tuple(edit.span for edit in named)
    before = " ".join(line.strip() for edit in named for line in edit.old)
    return Undone("edit", "edit", before=before, places=places, stage=use_at(file.module, places))


def edits_of(file: ResolvedFile, earlier: Texts) -> Iterator[LineEdit]:
    """Yield the edits of a file and its imports. A file that `earlier` lacks has none."""
    for source in file.sources:
        yield from edits_since(earlier.get(source.real_path, source.text), source)


def _combinations(by_version: Sequence[Sequence[LineEdit]]) -> list[tuple[LineEdit, ...]]:
    """List the sets of edits to undo. Those of different versions may overlap, and do not mix."""
    found: list[tuple[LineEdit, ...]] = []
    for size in range(1, max(map(len, by_version)) + 1):
        for edits in (
            combination for version in by_version for combination in combinations(version, size)
        ):
            if edits not in found:
                found.append(edits)
            if len(found) == _MOST_BASELINES:
                return found
    return found


@rejecting_long_chains()
def _check_without(
    file: ResolvedFile, edits: Sequence[LineEdit], name: str, overrides: Overrides
) -> Check | None:
    """Build a check with edits undone; None if they have added it. Raises SpecError."""
    earlier = resolve_without(file, edits)
    return instantiate(earlier, name, overrides) if name in earlier.table.checks else None


@rejecting_long_chains()
def resolve_without(file: ResolvedFile, edits: Sequence[LineEdit]) -> ResolvedFile:
    """Resolve a file with edits undone, from only the files that it has now. Raises SpecError."""
    sources = {source.real_path: source for source in file.sources}

    @cache
    def parsed(path: str) -> Parsed:
        source = without_edits(sources[path], edits)
        return source, (parse_library if shipped.is_library(source) else parse)(source)

    def read(importing: str, path: str) -> Parsed | None:
        found = import_paths.find_import(importing, path)
        return parsed(real_path(found)) if found and real_path(found) in sources else None

    return resolve_any(*parsed(file.source.real_path), read, is_verified=shipped.is_library)
