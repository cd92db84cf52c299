"""The records that `modelcheck browse` serves, as they are on disk at each request.

Loading the models of a large gallery takes many seconds. So the index lists the records at once,
and its page then has them compared with their models, one model at a time. A record is
not compared if its summary is known, which means that it has fitted a model with the same text.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence
from contextlib import suppress
from functools import cache, lru_cache
from hashlib import sha256
from pathlib import Path
from urllib.parse import urlencode

from modelcheck.core.model.model import Check
from modelcheck.core.results.recorded import Recorded
from modelcheck.explaining.diagnose.message import message_of
from modelcheck.explaining.diagnose.replay import Departure, open_run
from modelcheck.frontends.browse.page import Document
from modelcheck.frontends.browse.served_files import ServedFiles
from modelcheck.frontends.browse.static_report import entry, index_document
from modelcheck.frontends.running import summaries
from modelcheck.frontends.running.records import (
    BrokenModel,
    file_of,
    model_of,
    read_record,
    record_paths,
    with_place,
)
from modelcheck.language.loading import import_paths
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.lazy_attrs import frozen
from modelcheck.support.stopping import OutOfTime, is_time_up
from modelcheck.support.text import prose


@frozen
class _Record:
    """A file below a root.

    recorded  its contents, or why it is no record
    stamp     changes when it is saved, or its model
    """

    path: Path
    recorded: Recorded | str
    model: Path | None
    stamp: str


@frozen
class _Comparison:
    """What a record shows in its model. A record that fits has the status `recorded`."""

    status: str = "recorded"
    headlines: tuple[str, ...] = ()


_OUT_OF_TIME = _Comparison(
    "undecided", ("The time limit ended its comparison. Reload this page, or raise `--seconds`.",)
)


class Gallery:
    """The records at some paths, each of which is a record or a directory.

    should_stop  true if the current work is being interrupted
    start_item   restarts the time limit, which applies to each record separately
    """

    def __init__(
        self,
        roots: Sequence[Path],
        files: ServedFiles,
        should_stop: Callable[[], bool],
        start_item: Callable[[], None],
    ) -> None:
        self.roots = roots
        self._files = files
        self._should_stop = should_stop
        self._start_item = start_item
        self._compared: dict[str, _Comparison] = {}  # by the stamp of the record
        self._looked_up: set[str] = set()  # the stamps whose summaries have been looked for

    def paths(self) -> dict[str, Path]:
        """Return the paths of the records, by their names in an address."""
        found: list[Path] = []
        for root in self.roots:
            with suppress(SpecError):  # the directory is empty by now
                found += record_paths(root)
        return {path.as_posix(): path for path in found}

    def stamp(self, name: str = "") -> str:
        """Return a text that changes with a record and its model; without a name, with any."""
        paths = (path for other, path in self.paths().items() if name in ("", other))
        return sha256("".join(record.stamp for record in _records(paths)).encode()).hexdigest()

    def advance(self) -> None:
        """Compare the records of the next model with it."""
        waiting = self._waiting(_records(self.paths().values()))
        for record in (record for record in waiting if record.model == waiting[0].model):
            # Or else a comparison that always crashes would be repeated forever.
            comparison = _Comparison("error", ("see the terminal of `modelcheck browse`",))
            self._start_item()
            try:
                comparison = self._compare(record)
            except OutOfTime:
                comparison = _OUT_OF_TIME
                raise
            finally:
                if not self._should_stop():
                    self._compared[record.stamp] = comparison

    def retry(self) -> None:
        """Have the records compared again whose comparison the time limit has ended."""
        self._compared = {s: c for s, c in self._compared.items() if c is not _OUT_OF_TIME}

    def index(self) -> Document:
        """Build the page data of the index; `pending` says what `advance` has still to do."""
        records = _records(self.paths().values())
        readable = (record.recorded for record in records if isinstance(record.recorded, Recorded))
        left = len(self._waiting(records))
        return index_document("Recorded traces", map(self._entry, records)) | {
            "is_gallery": True,
            "files": {recorded.file: prose(recorded.about) for recorded in readable},
            "pending": f"Comparing the records with their models: {left} left" if left else "",
        }

    def _waiting(self, records: Sequence[_Record]) -> list[_Record]:
        """Return the records that must still be compared, after taking the known summaries."""
        for record in records:
            if record.stamp not in self._looked_up:
                self._looked_up.add(record.stamp)
                key = _key_of(record)
                if key is not None and (headlines := summaries.known(key)) is not None:
                    self._compared[record.stamp] = _Comparison(headlines=tuple(headlines))
        return [record for record in records if record.stamp not in self._compared]

    def _compare(self, record: _Record) -> _Comparison:
        recorded = record.recorded
        if isinstance(recorded, str):
            return _Comparison("error", (recorded,))
        try:
            check = file_of(recorded, record.path, self._files.load)[recorded.check]
        except BrokenModel as broken:
            return _Comparison("error", (str(broken),))
        except SpecError as error:
            return _Comparison("error", (with_place(error),))
        except Departure as departure:
            return _Comparison("outdated", (str(departure),))
        try:
            headlines = headlines_of(recorded, check)
        except Departure as departure:
            return _Comparison("outdated", (str(departure),))
        # A headline is left out once the time is up.
        if not is_time_up() and (key := _key_of(record)) is not None:
            summaries.remember(key, headlines)
        return _Comparison(headlines=tuple(headlines))

    def _entry(self, record: _Record) -> Document:
        name = record.path.as_posix()
        recorded = record.recorded
        if isinstance(recorded, str):
            return entry(name, record.path.stem, "error", recorded)
        comparison = self._compared.get(record.stamp, _Comparison())
        was = "was: " if comparison.status == "outdated" else ""
        links = [
            (was + run.text, f"run?{urlencode({'record': name, 'property': run.name})}")
            for run in recorded.runs
        ]
        return entry(
            recorded.file,
            recorded.check,
            comparison.status,
            next(iter(comparison.headlines), ""),
            title=recorded.title,
            about=recorded.story,
            links=links,
        ) | {"headlines": comparison.headlines}


def headlines_of(recorded: Recorded, check: Check) -> list[str]:
    """Follow each run of a record in a check, and return its message or "". Raises Departure."""
    headlines = []
    for run in recorded.runs:
        opened = open_run(check, run)
        if isinstance(opened.result, Departure):
            raise opened.result
        headlines.append(message_of(opened.check.model, opened.result) or "")
    return headlines


def _key_of(record: _Record) -> str | None:
    """Return the key of a record's summary; None if it has no model, or a file has been saved."""
    if record.model is None:
        return None
    with suppress(OSError):
        key = summaries.key_of(record.model, record.path.read_bytes())
        # Or else the key would be that of other files than those which are compared.
        if _records([record.path])[0].stamp == record.stamp:
            return key
    return None


def _records(paths: Iterable[Path]) -> list[_Record]:
    stamp_of = cache(lambda model: import_paths.stamp([] if model is None else [model]))
    records = []
    for path in paths:
        saved = None
        with suppress(OSError):  # reading it gives the reason
            status = path.stat()
            saved = status.st_ino, status.st_mtime_ns, status.st_size
        recorded = _read(path, saved)
        model = None if isinstance(recorded, str) else model_of(recorded, path)
        records.append(_Record(path, recorded, model, f"{path} {saved} {stamp_of(model)}"))
    return records


@lru_cache(maxsize=4096)
def _read(path: Path, _saved: object) -> Recorded | str:
    """Read a record, or say why it is none. `_saved` tells its versions apart."""
    try:
        return read_record(path)
    except SpecError as error:
        return str(error)
