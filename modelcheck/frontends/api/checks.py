"""`modelcheck.check`."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, nullcontext
from pathlib import Path
from typing import Concatenate, Literal, Protocol, cast, get_args, overload

from attrs import evolve

from modelcheck.checking.options import CheckOptions, Vacuity
from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings, SettingsLike
from modelcheck.core.results.check_result import CheckResult
from modelcheck.core.results.control import Control
from modelcheck.core.results.progress import Snapshot
from modelcheck.engines.native.options import default_search_options
from modelcheck.frontends.api.arguments import (
    StrPath,
    as_file,
    as_limits,
    as_path,
    require_choice,
    require_integer,
    require_range,
    require_string,
    thread_count,
)
from modelcheck.frontends.api.reporter import Relay, Reporter
from modelcheck.frontends.running.reporter import RunReporter
from modelcheck.frontends.running.result import FileResult
from modelcheck.frontends.running.runner import Runner
from modelcheck.frontends.running.start import start_of, starting_at
from modelcheck.language.loading.base_revision import with_base
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.language.loading.long_chains import rejecting_long_chains
from modelcheck.support.deadline import Deadline
from modelcheck.support.lazy_attrs import frozen


class _CheckFunction[**P](Protocol):
    """The type of `check`, whose result depends on its first two arguments. `P` is its keywords."""

    @overload
    def __call__(
        self, file: File | StrPath, name: None = None, *args: P.args, **keywords: P.kwargs
    ) -> FileResult: ...

    @overload
    def __call__(
        self, file: File | StrPath, name: str, *args: P.args, **keywords: P.kwargs
    ) -> CheckResult: ...

    @overload
    def __call__(self, file: Check, *args: P.args, **keywords: P.kwargs) -> CheckResult: ...


def _overloaded[**P](function: Callable[Concatenate[File, str, P], object]) -> _CheckFunction[P]:
    """Give `check` its type. Ordinary overloads would each have to repeat all its keywords."""
    return cast("_CheckFunction[P]", function)


@_overloaded
@rejecting_long_chains()
def check(
    file: File | StrPath | Check,
    name: str | None = None,
    *,
    settings: SettingsLike = None,
    states: int | None = None,
    depth: int | None = None,
    seconds: float | None = None,
    memory: int | None = None,
    disk: StrPath | bool = True,
    threads: int | None = None,
    keep_going: bool = False,
    hunt: bool = True,
    seed: int = 0,
    start: str | None = None,
    grow: float | None = None,
    vacuity: Vacuity | None = None,
    cache: StrPath | None = None,
    base: str | None = None,
    checkpoint: StrPath | None = None,
    cluster: str | None = None,
    engine: Literal["native", "reference"] = "native",
    symmetry: bool = True,
    reporter: Reporter | None = None,
) -> FileResult | CheckResult:
    """Do what `modelcheck check` does, for all checks of a file or for one.

    file         a path, the name of a shipped protocol, a loaded file, or a check of such a file
    name         the check to run. Without it, the result for a file is a `FileResult`
    settings     sizes and parameters by name, or `Settings`, which also has rules and fault budgets
    states, depth, seconds  the limits of each check's search
    memory       the bytes for stored states; by default 80% of the free memory
    disk         where a search continues when memory is full: a directory, true for a temporary
                 one, or false to stop
    threads      by default one per processor. The checks run one after another, in this process
    keep_going   search all states, even after the check has failed or is decided
    hunt         whether random runs are made beside a long search
    seed         selects the runs of the checks that ask for random runs
    start        as `--from`: the scenario ("scenario-1") or record at whose end one check begins
    grow         the seconds to spend on larger instances of each check that holds
    vacuity      how to report vacuous properties and unused actions. By default, a property that no
                 check triggers makes the result undecided. The rest are warnings, if all checks of
                 the file run with their own settings
    cache        a directory for verdicts, so that unchanged checks are skipped
    base         a Git revision; a failure names the edit since the merge base that caused it, and
                 a claim of the merge base that the design now violates gets a warning
    checkpoint   a directory in which a search saves its progress, and from which it resumes
    cluster      the address of a Ray cluster, or "auto", to which a large search moves
    engine       "reference" is the slow interpreter against which the native engine is tested
    symmetry     whether to use symmetry reduction
    reporter     gets the number of states, and each outcome as soon as its verdict is known

    Raises SpecError if the file is invalid or has nothing to check, ValueError for an invalid
    option, and TimeoutError if `seconds` ends work that has no partial result, such as the
    evaluation of constants. A search that a limit stops has an outcome, which is never a success:

    >>> outcome = check("fencing/fenced_leader", "fenced", depth=3)
    >>> outcome.verdict, outcome.as_expected, outcome.limits[0].reason.name
    ('undecided', None, 'DEPTH')

    Cost: time and memory grow with the number of reachable states, and no time limit is set unless
    you give one.
    """
    if name is not None:
        require_string("name", name)
    if base is not None:
        require_string("base", base)
    if start is not None:
        require_string("start", start)
        if base or checkpoint or cluster or grow is not None:
            raise ValueError("`start` cannot be combined with base, checkpoint, cluster or grow")
    require_integer("seed", seed, 0, 2**64 - 1)
    require_range("grow", grow, 0)
    require_choice("vacuity", vacuity, (*get_args(Vacuity), None))
    # The command's spelling, "off", would count as true.
    require_choice("hunt", hunt, (True, False))
    require_choice("symmetry", symmetry, (True, False))
    default = default_search_options()
    search = evolve(
        default,
        limits=as_limits(states=states, depth=depth, seconds=seconds, memory=memory),
        disk=_as_disk(disk),
        threads=thread_count(threads),
        keep_going=keep_going,
        hunt=default.hunt if hunt else None,
        cache=as_path(cache),
        checkpoint=as_path(checkpoint),
        cluster=cluster,
        engine=engine,
        symmetry=symmetry,
    )
    options = CheckOptions(
        search=search,
        settings=Settings.of(settings),
        vacuity=vacuity,
        grow=grow,
        base=base,
        seed=seed,
    )
    runner = Runner(options, _RelayingReporter(Relay(reporter)))
    if isinstance(file, Check):
        if name is not None or settings is not None:
            raise TypeError("a check has its name and settings; pass its file to choose others")
        return _run_instance(runner, file, start)
    loaded = _with_base(as_file(file), base)
    loaded.require_checks()
    names = [] if name is None else [name]
    if start is not None:
        begun, chosen = start_of(start, loaded, names)
        runner.options, names = starting_at(begun, options), [chosen]
    if name is None:
        return runner.run_file(loaded, names)
    result = runner.run_check(loaded, name)
    assert result is not None  # this runner's reporter swallows no error
    return runner.with_file_warnings(loaded, result)


def _as_disk(disk: StrPath | bool) -> Path | bool:
    if isinstance(disk, bool):
        return disk
    if not Path(disk).is_dir():  # the search would notice only once memory is full
        raise ValueError(f"`disk` must be a directory, True or False, not {disk!r}")
    return Path(disk)


def _with_base(file: File, base: str | None) -> File:
    return with_base([file], base)[0] if base else file


def _run_instance(runner: Runner, instance: Check, start: str | None) -> CheckResult:
    if not isinstance(instance, LoadedCheck) or instance.settings is None:
        raise TypeError("the check must come from `file[name]` or `file.instance`")
    if start is not None:
        begun, _ = start_of(start, instance.file, [instance.name])
        runner.options = starting_at(begun, runner.options)
    # Later stages instantiate the check again, with other fault budgets or sizes.
    runner.options = evolve(runner.options, settings=instance.settings)
    instance = evolve(instance, file=_with_base(instance.file, runner.options.base))
    result = runner.run_instance(instance.file, instance)
    assert result is not None
    return runner.with_file_warnings(instance.file, result)


@frozen
class _RelayingReporter(RunReporter):
    """Passes the runner's events on to the user.

    A request to stop ends only searches, which have partial results. Each later check is still
    instantiated, so that it gets an outcome.
    """

    relay: Relay

    @contextmanager
    def searching(self, label: str, seconds: float | None, deadline: Deadline) -> Iterator[Control]:
        def advance(so_far: Snapshot) -> None:
            self.relay.progress(label, so_far.distinct)

        self.relay.progress(label)  # compiling comes first, and reports nothing
        yield Control(deadline.interrupted_by(self.relay.should_stop), advance)

    def verdict(self, file: File, outcome: CheckResult) -> None:
        self.relay.partial_result(outcome)

    def finding_causes(self, name: str, deadline: Deadline) -> AbstractContextManager[Deadline]:
        self.relay.progress(f"causes of {name}")
        return nullcontext(deadline.interrupted_by(self.relay.should_stop))
