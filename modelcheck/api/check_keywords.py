"""The keyword arguments of `modelcheck.check`, and the runner that they select."""

from __future__ import annotations

import os
from contextlib import AbstractContextManager, nullcontext
from pathlib import Path
from typing import TypedDict, get_args

from attrs import evolve

from modelcheck.lazy_attrs import frozen
from modelcheck.model.limits import Limits
from modelcheck.model.settings import Settings, SettingsLike
from modelcheck.native.options import SearchOptions, default_search_options
from modelcheck.recursion import (
    under_users_limit,
)
from modelcheck.results.progress import Progress
from modelcheck.results.trace import TraceOrder
from modelcheck.running.options import CheckOptions, Vacuity
from modelcheck.running.reporter import Reporter
from modelcheck.running.runner import Runner


class CheckKeywords(TypedDict, total=False):
    """The options of `modelcheck check` as keywords. docs/reference/api.md describes them."""

    settings: SettingsLike
    states: int | None
    depth: int | None
    seconds: float | None
    memory: int | None
    disk: str | os.PathLike[str] | bool
    threads: int | None
    keep_going: bool
    hunt: bool
    grow: float | None
    vacuity: Vacuity | None
    cache: str | os.PathLike[str] | None
    checkpoint: str | os.PathLike[str] | None
    cluster: str | None
    engine: str
    symmetry: bool
    trace_order: TraceOrder
    progress: Progress | None


def runner_for(keywords: CheckKeywords) -> Runner:
    """Build the runner. Raises TypeError for an unknown keyword, and ValueError for a bad value."""
    _validate(keywords)
    options = CheckOptions(
        search=_search_options(keywords),
        settings=Settings.of(keywords.get("settings")),
        vacuity=keywords.get("vacuity"),
        grow=keywords.get("grow"),
    )
    return Runner(options, _ProgressReporter(keywords.get("progress")))


def _validate(keywords: CheckKeywords) -> None:
    choices = {
        "vacuity": (*get_args(Vacuity), None),
        "trace_order": get_args(TraceOrder),
        # The command's spelling, "off", would be true.
        "hunt": (True, False),
        "symmetry": (True, False),
    }
    for name, value in keywords.items():
        if name not in CheckKeywords.__annotations__:
            raise TypeError(f"check() got an unexpected keyword argument {name!r}")
        if name in choices and value not in choices[name]:
            raise ValueError(f"`{name}` must be one of {choices[name]}, not {value!r}")


def _search_options(keywords: CheckKeywords) -> SearchOptions:
    default = default_search_options()
    disk = keywords.get("disk", default.disk)
    return evolve(
        default,
        limits=Limits(
            states=keywords.get("states"),
            depth=keywords.get("depth"),
            seconds=keywords.get("seconds"),
            memory=keywords.get("memory"),
        ),
        disk=disk if isinstance(disk, bool) else Path(disk),
        threads=keywords.get("threads") or default.threads,
        keep_going=keywords.get("keep_going", default.keep_going),
        hunt=default.hunt if keywords.get("hunt", True) else None,
        cache=_folder(keywords.get("cache")),
        checkpoint=_folder(keywords.get("checkpoint")),
        cluster=keywords.get("cluster"),
        engine=keywords.get("engine", default.engine),
        symmetry=keywords.get("symmetry", default.symmetry),
        trace_order=keywords.get("trace_order", "fewest-switches"),
    )


def _folder(path: str | os.PathLike[str] | None) -> Path | None:
    return None if path is None else Path(path)


@frozen
class _ProgressReporter(Reporter):
    """Passes the progress of each search to the caller's function."""

    progress: Progress | None

    def searching(
        self, label: str, seconds: float | None
    ) -> AbstractContextManager[Progress | None]:
        return nullcontext(under_users_limit(self.progress))
