"""Finds and reads the files that `record` has written, loads their models, and confirms them."""

from __future__ import annotations

import os
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

from modelcheck.checking.hangs.loops.find import confirm_loop
from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.recorded import Recorded, RecordedRun
from modelcheck.core.results.recorded_json import Unreadable, parse_record
from modelcheck.core.results.runs.excerpt import file_and_line
from modelcheck.explaining.diagnose.replay import Departure, follow, open_run
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define

_LARGEST = 100_000_000
"""The most bytes of a record."""


@define(eq=False, kw_only=True)
class BrokenModel(Departure):
    """Raised if a record's model cannot be loaded. The record itself may be as good as ever."""

    error: SpecError


def with_place(error: SpecError) -> str:
    """Format the first error in one line: "unknown variable `fense` (leader.model:9)"."""
    first = error.diagnostics[0]
    place = "" if first.primary is None else f" ({file_and_line(first.primary.span)})"
    return first.headline + place


def names_records(argument: str) -> bool:
    """Return true for a path that ends in `.json`, or a directory with such files and no model."""
    if os.path.isfile(argument + shipped.SUFFIX):
        return False
    path = Path(argument)
    if not os.path.isdir(path):
        return path.suffix == ".json"
    return any(_files_below(path, ".json")) and not any(_files_below(path, shipped.SUFFIX))


def record_paths(path: Path) -> Sequence[Path]:
    """Return a record's path, or the sorted records below a directory. Raises SpecError."""
    found = sorted(_files_below(path, ".json")) if os.path.isdir(path) else [path]
    if not found:
        raise _not_recorded(path, "it contains no recorded traces")
    return found


def _files_below(directory: Path, suffix: str) -> Iterator[Path]:
    """Yield the files with a suffix, except those that `check` would skip, such as hidden ones."""
    for path in directory.rglob(f"*{suffix}"):
        if not any(map(shipped.is_skipped, path.relative_to(directory).parts)):
            yield path


def read_record(path: Path) -> Recorded:
    """Read the record at a path. Raises SpecError if it is missing or damaged."""
    try:
        if path.stat().st_size > _LARGEST:
            raise Unreadable("it is too large")
        if not path.is_file():  # a link to a device or a pipe would be read for ever
            raise Unreadable("it is not a file")
        return parse_record(text_of(path.read_bytes()))
    except (Unreadable, UnicodeDecodeError) as error:
        raise _not_recorded(path, str(error)) from None
    except OSError as error:
        raise _not_recorded(path, (error.strerror or type(error).__name__).lower()) from None


def file_of(recorded: Recorded, path: Path, load: Callable[[str], File]) -> File:
    """Load the model of the record at `path`. Raises Departure if it or the check is gone.

    load  is `loader.load`, with the caller's cache
    """
    called = _model_path(recorded.file, path)
    # A record may be a stranger's, and a syntax error would quote the file that it names.
    found = shipped.look_up(called)
    if found is not None and not shipped.leads_to_model(found):
        raise Departure(0, f"`{recorded.file}` is not a `{shipped.SUFFIX}` file")
    try:
        if recorded.is_local:
            shipped.require_on_disk(called)
        file = load(called)
    except SpecError as error:
        first = error.diagnostics[0]
        if first.id != "no-such-file":
            reason = f"the model has an error: {with_place(error)}"
            raise BrokenModel(0, reason, error=error) from None
        where = "in the record's parent directories or in the current directory"
        raise Departure(0, f"{first.headline} {where}") from None
    if recorded.check not in list(file):
        raise Departure(0, "the file no longer has this check")
    return file


def model_of(recorded: Recorded, path: Path) -> Path | None:
    """Return the model file that `file_of` would load, without reading it; None if it is gone."""
    look_up = shipped.on_disk if recorded.is_local else shipped.look_up
    found = look_up(_model_path(recorded.file, path))
    return found if found is not None and shipped.leads_to_model(found) else None


def confirm_run(check: Check, run: RecordedRun, search: Callable[[Check], Outcome]) -> bool:
    """Check that a recorded run still shows its verdict. Raises Departure.

    Return true if that verdict relies on a `limit`.

    A loop beyond the limits is proved again. Any other run is left to `follow`, with `search`.
    """
    if run.endless_loop is None:
        return follow(check, run, search)
    result = open_run(check, run).result
    if isinstance(result, Departure):
        raise result
    assert result.trace is not None and result.endless_loop is not None
    found = confirm_loop(check, run.name, result.endless_loop, result.trace)
    if found is None or (run.endless_loop.is_proved and not found.loop.is_proved):
        what = "its loop" if result.trace.loops else "it"
        raise Departure(0, f"{what} is no longer proved to miss the goal of `{run.name}` forever")
    return not found.loop.is_proved


def _model_path(name: str, record: Path) -> str:
    """The file that a record names: above the record, or else where `check` would find it."""
    for folder in Path(os.path.abspath(record)).parents:
        for path in (folder / f"{name}{shipped.SUFFIX}", folder / name):
            if os.path.isfile(path):
                return str(path)
    return name


def _not_recorded(path: Path, reason: str) -> SpecError:
    headline = f"cannot replay `{path.as_posix()}`: {reason}"
    help_ = ("record traces first with `modelcheck record FILE`",)
    return SpecError([Diagnostic("not-recorded", headline, help=help_)])
