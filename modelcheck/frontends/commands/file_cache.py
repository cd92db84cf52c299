"""The first layer of `check --cache`: all that the command has reported about a file that passed.

The key is the text of the file and its imports, the options and our own code. So a hit needs
neither the parser nor a search. Any other file is loaded, and the second layer
(`engines/search/verdict_cache.py`) still saves the searches that an edit has not affected.

Only a pass is stored. The report of a failure also depends on the commits in Git, and an undecided
result on the speed of the machine.
"""

from __future__ import annotations

import sys
from collections.abc import Mapping, Sequence
from contextlib import suppress
from functools import cache
from pathlib import Path

from attrs import asdict, evolve
from attrs.filters import exclude

from modelcheck.checking.options import CheckOptions
from modelcheck.core.results.neighbour import NeighbourVerdict
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.event_json import Unstorable, from_json, to_json
from modelcheck.frontends.commands.events import Counted, Event, Listed
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.commands.ledger import Ledger
from modelcheck.frontends.commands.terminal import AS_EXPECTED
from modelcheck.frontends.running.result import FileResult
from modelcheck.language.loading import shipped
from modelcheck.language.loading.git_head import GitError, merge_base
from modelcheck.language.loading.import_paths import imported, imports_in, with_imports
from modelcheck.language.loading.loader import decode
from modelcheck.language.loading.versions import committed_text
from modelcheck.support.cache import code_digest, load, store
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.source import Source, Span, real_path


@frozen(eq=False)
class CachedFile:
    """A file that has passed before, and is not loaded.

    checks  the place of each check, by name
    events  those that follow the file's heading
    """

    path: str
    checks: Mapping[str, Span]
    events: Sequence[Event]


class FileCache:
    """The results of whole files in a folder, for the options of one command."""

    def __init__(self, folder: Path, options: CheckOptions, out: Console) -> None:
        self._folder = folder
        self._base = options.base
        self._merge_base = cache(merge_base)
        self._committed_text = cache(committed_text)
        self._missed: dict[str, tuple[list[Source], list[str]]] = {}
        self._options = [
            code_digest(),
            options.search.cache_key(),
            # A file that is as at the base has the same result with and without `--base`.
            repr(asdict(options, recurse=False, filter=exclude("search", "base"))),
            repr(asdict(out.report_options, filter=exclude("errors"))),
            repr((options.limits, sys.stdout.isatty())),
        ]

    def look_up(self, path: Path) -> CachedFile | None:
        """Return the result of a file, if it has passed as it is now."""
        try:
            sources = [decode(found.as_posix(), data) for found, data in with_imports([path])]
            if not sources or not self._is_as_at_base(sources):
                return None
        except SpecError, GitError:  # loading the file reports these
            return None
        key = self._key(sources)
        content = load(self._folder, key)
        if content is None:
            self._missed[path.as_posix()] = sources, key
            return None
        checks, events = from_json(content)
        return CachedFile(path.as_posix(), checks, list(map(_marked, events)))

    def keep(self, result: FileResult, events: Sequence[Event]) -> None:
        """Store the events of a file that `look_up` has missed, if they are a complete pass."""
        file = result.file
        if file.path not in self._missed or not _is_repeatable(result, events):
            return
        if file.is_proof_file:  # only the loaded file tells that a directory's run must skip it
            return
        sources, key = self._missed[file.path]
        # The key must describe what was checked, although a file may have been saved meanwhile.
        texts = {source.real_path: source.text for source in sources}
        if all(texts.get(source.real_path) == source.text for source in file.resolved.sources):
            checks = {check.name: check.span for check in file.checks}
            with suppress(Unstorable):
                store(self._folder, key, to_json([checks, list(events)]).encode())

    def _key(self, sources: Sequence[Source]) -> list[str]:
        """Reports name files as `called` does, which depends on the current directory."""
        files = [(source.path, shipped.called(source.path), source.text) for source in sources]
        parts = (part for file in files for part in file)
        return ["file", *self._options, repr(_import_targets(sources)), *parts]

    def _is_as_at_base(self, sources: Sequence[Source]) -> bool:
        """Return true without `--base`, or if there is no edit to warn of. Raises GitError."""
        if not self._base:
            return True
        commit = self._merge_base(Path(sources[0].real_path).parent, self._base)
        return all(
            shipped.is_library(source)
            or self._committed_text(Path(source.real_path), commit) == source.text
            for source in sources
        )


def _import_targets(sources: Sequence[Source]) -> list[int | None]:
    """Return, for each import, the position of its file among the sources; None if it has none.

    A file is listed once, however many imports lead to it. So the list alone stays the same if a
    symbolic link to one of its files is deleted, or is pointed to another of them.
    """
    positions = {source.real_path: position for position, source in enumerate(sources)}
    targets = (
        imported(source.path, name) for source in sources for name in imports_in(source.text)
    )
    return [None if target is None else positions.get(real_path(target)) for target in targets]


def _is_repeatable(result: FileResult, events: Sequence[Event]) -> bool:
    """Return true if every check has passed, and nothing was cut short on the way."""
    ledger = Ledger()
    ledger.enter(events)
    neighbours = (
        neighbour for outcome in result.outcomes.values() for neighbour in outcome.neighbours
    )
    return (
        bool(result)
        and len(result.outcomes) == len(result.file.checks)
        and ledger.exit_code() == AS_EXPECTED
        and result.file.base_warning is None  # it is about the repository, which the key lacks
        and not interruption.is_requested()
        and not any(outcome.stop_reasons or outcome.lacked_solver for outcome in result)
        and all(neighbour.verdict is not NeighbourVerdict.STOPPED for neighbour in neighbours)
    )


def _marked(event: Event) -> Event:
    """Mark the report of a check as cached, for the summary line and the JSON document."""
    if not isinstance(event, Counted | Listed):
        return event
    data = dict(event.report.data)
    if "checks" in data:
        data["checks"] = [{**check, "cached": True} for check in data["checks"]]
    return evolve(event, report=evolve(event.report, cached=True, data=data))
