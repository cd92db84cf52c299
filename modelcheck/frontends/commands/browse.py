"""The `browse` command, which serves an interactive web page until it is interrupted."""

from __future__ import annotations

import webbrowser
from collections.abc import Callable, Sequence
from contextlib import suppress
from functools import partial
from pathlib import Path
from threading import Thread
from time import monotonic
from urllib.parse import urlencode

from attrs import Factory, evolve

from modelcheck.checking.options import CheckOptions
from modelcheck.core.model.model import Check
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Outcome
from modelcheck.core.results.start import Start
from modelcheck.explaining.advisers import Topic
from modelcheck.frontends.browse.documents import error_document
from modelcheck.frontends.browse.first_check import failed_check
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.proof_pages import with_proof_pages
from modelcheck.frontends.browse.server import Server
from modelcheck.frontends.browse.site import POLLED, Website
from modelcheck.frontends.browse.time_limit import DEFAULT_SECONDS, TimeLimit
from modelcheck.frontends.commands.check_reporter import (
    TerminalReporter,
    terminal_runner,
    warnings_for_a_page,
)
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.running.records import names_records, read_record, record_paths
from modelcheck.frontends.running.runner import Runner
from modelcheck.frontends.running.start import start_of
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File, LoadedCheck
from modelcheck.language.loading.loader import load_file
from modelcheck.language.loading.settings import as_line
from modelcheck.report.reports import Report, ReportOptions
from modelcheck.support.deadline import Deadline
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.lazy_attrs import define
from modelcheck.support.limits import Limits
from modelcheck.support.source import real_path
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import command_line

_BETWEEN_LOOKS_SECONDS = 0.2

_STATES_TO_CHOOSE = 100_000
"""The limit for each check while looking for one that fails, if the user has named none."""

_SECONDS_TO_CHOOSE = 5.0
"""The limit for all those searches together. The page opens only after them."""


@define
class Browsing:
    """The `browse` command: a local web server for the user's files and shipped protocols."""

    options: CheckOptions
    out: Console
    _starts: dict[tuple[str, str], Start] = Factory(dict)  # of `--from`, by file and check
    _time_limit: TimeLimit = Factory(
        lambda self: TimeLimit(_or_default(self.options.limits.seconds)), takes_self=True
    )

    def browse(
        self,
        file: str | None,
        check: str | None,
        name: str | None,
        at: int | None,
        port: int,
        opens: bool,
        start: str | None = None,
    ) -> None:
        """Start the server, and open the given trace step or else the index."""
        self._start_item()
        with self.out.guarded("browse"):
            records = list[Path]()
            own = list[Path]()
            folder = None
            keys = dict[str, str | None]()
            if file is not None and names_records(file):
                records = list(record_paths(Path(file)))
            elif file is not None:
                own = shipped.files(file)
                folder = found if (found := shipped.find(file)).is_dir() else None
            if start is not None:
                if len(own) != 1:
                    raise SpecError([Diagnostic("bad-option", "`--from` needs a single model")])
                loaded = load_file(own[0])
                begun, check = start_of(start, loaded, [check] if check else [])
                self._starts[real_path(loaded.path), check] = begun
            site = self.website(own, [Path(file)] if file and records else [], folder)
            if len(records) == 1:
                read_record(records[0])  # a damaged one gets a diagnostic, not a server
                keys = {"record": records[0].as_posix(), "property": name or check}
            elif len(own) == 1:
                check = check or self._first_failed_check(site, own[0])
                self._start_item()  # those searches may have used up their time
                keys = {"file": shipped.called(own[0].as_posix()), "check": check, "property": name}
            server = _listening(port)
            address = server.address
            if keys:
                keys["set"] = as_line(self.options.settings)
                keys["faults"] = self.options.settings.faults_argument
                address += f"run?{urlencode({key: value for key, value in keys.items() if value})}"
                address += "" if at is None else f"#{at}"
            self.out.say(f"{address}\nPress Ctrl-C to stop the server.")
            if opens:
                Thread(target=webbrowser.open, args=(address,), daemon=True).start()
            server.serve(partial(self._answer, site, server), interruption.acknowledge)

    def website(
        self, own: Sequence[Path], records: Sequence[Path] = (), folder: Path | None = None
    ) -> Website:
        """Return the pages of the user's models and records, and of the shipped protocols."""
        return Website(
            [*own, *shipped.protocols()],
            self._search,
            records,
            self._run_check,
            self._start_item,
            named=own,
            folder=folder,
            prove=self._prove,
            examine=self._examine,
            should_stop=interruption.is_requested,
            time_limit=self._time_limit,
        )

    def _first_failed_check(self, site: Website, path: Path) -> str | None:
        """Return the first check of a user's file that fails in a short search, or None."""
        if path.resolve() in (protocol.resolve() for protocol in shipped.protocols()):
            return None
        end = monotonic() + _SECONDS_TO_CHOOSE
        interruption.start_item(_SECONDS_TO_CHOOSE)
        with suppress(SpecError, OutOfTime):  # the page shows the error, and has its own time
            file = site.load(path)
            return failed_check(file, partial(self._fails_by, end, file))
        return None

    def _fails_by(self, end: float, file: File, name: str) -> bool:
        interruption.leave()
        if (seconds := end - monotonic()) <= 0:
            return False
        limits = evolve(self.options.limits, states=_STATES_TO_CHOOSE, seconds=seconds)
        # Neighbours and triggers can leave a check undecided, but cannot fail it.
        options = evolve(self.options, vacuity="off", tries_neighbours=False)
        outcome = terminal_runner(options, self.out).decide(
            file.instance(name, options.settings), limits=limits, stop_at_failure=True
        )
        return outcome.as_expected is False

    def _start_item(self) -> None:
        # In processor time, so that a busy machine does not cost a result its page.
        deadline = Deadline().within_processor_time(self._time_limit.around_searches)
        interruption.start_item(None, deadline)

    def _answer(self, site: Website, server: Server, route: str, query: str) -> str | None:
        self._time_limit.choose(query)
        self._start_item()
        stamp = site.answer("stamp", query) if route == "results" else None

        def is_needless() -> bool:
            if route != "results":
                return server.is_abandoned()
            # Work that runs unasked gives way to a page, and to a save of its file.
            is_wanted = any(other not in POLLED for other in server.waiting_routes())
            return is_wanted or site.answer("stamp", query) != stamp

        needless = _Watched(is_needless)
        try:
            with interruption.also(needless.is_true):
                return self._page(site, route, query)
        except KeyboardInterrupt:
            if route != "results" and not needless.was_true:
                raise
        return "{}"  # a page that is still open asks again, unless Ctrl-C has ended the server

    def _page(self, site: Website, route: str, query: str) -> str | None:
        with self.out.guarded(f"page {route}?{query}"):
            return site.answer(route, query)
        text = "The request failed. See the terminal in which `modelcheck browse` is running."
        return page(error_document("Error", text) | {"index": ".", "live": {}})

    def _run_check(self, check: Check) -> Outcome:
        assert isinstance(check, LoadedCheck) and check.settings is not None
        options = evolve(self.options, settings=check.settings)  # the page may have others
        browsing = evolve(self, options=options)
        outcome = browsing._search(check, stop_at_failure=True)
        topics = Topic.LEADING_RUN | Topic.SYMPTOMS | Topic.FURTHER_SEARCHES
        options = options.with_search(limits=self._limits())  # for its further searches
        outcome = Runner(options, TerminalReporter(options, self.out)).explain(outcome, topics)
        self._start_item()  # each of them has had a limit of its own
        return outcome

    def _examine(self, file: File, outcomes: Sequence[Outcome]) -> Sequence[Diagnostic]:
        # The results of a file are those with its own settings.
        options = evolve(self.options, settings=Settings()).with_search(limits=self._limits())
        return warnings_for_a_page(file, outcomes, options, self.out)

    def _limits(self) -> Limits:
        return evolve(self.options.limits, seconds=self._time_limit.seconds)

    def _prove(self, file: File, name: str, settings: Settings) -> Report:
        # These load Z3.
        from modelcheck.engines.solver.options import ProofOptions
        from modelcheck.frontends.running.proof_names import named_proofs
        from modelcheck.frontends.running.proof_report import proof_report
        from modelcheck.proving.decide import decide

        interruption.leave()
        limits = self._limits()
        deadline = interruption.deadline.interrupted_by(interruption.acknowledged_stop)
        solving = ProofOptions(
            deadline=deadline, threads=self.options.search.threads, most_bytes=limits.memory
        ).with_time_limit(limits.seconds)
        # Under the name of a check, the default proof would seem to cover that check.
        names = [] if name == "default" and not named_proofs(file) else [name]
        (result,) = decide(file, next(iter(names), None), solving, settings=settings)
        self._start_item()  # a proof that has used up its time still gets its pages
        options = evolve(self.options, settings=settings)
        called = shipped.called(file.path)
        again = command_line(["modelcheck", "prove", called, *names, *options.words])
        layout = ReportOptions(pages=True)
        report = proof_report(result, layout, file.path, None, again)
        return with_proof_pages(report, file, result, options, layout)

    def _search(self, check: Check, *, stop_at_failure: bool = False) -> Outcome:
        interruption.leave()
        start = None
        if isinstance(check, LoadedCheck):
            start = self._starts.get((real_path(check.file.path), check.name))
        outcome = terminal_runner(self.options, self.out).decide(
            check,
            limits=self._limits(),
            stop_at_failure=stop_at_failure,
            samples_states=True,  # for the warnings about the file
            start=start,
        )
        self._start_item()  # a search that has used up its time still gets its page
        return outcome


class _Watched:
    """A reason to stop the work for a request. It is looked at now and then, and stays true."""

    def __init__(self, reason: Callable[[], bool]) -> None:
        self._reason = reason
        self._next_look = 0.0
        self.was_true = False

    def is_true(self) -> bool:
        """Return true from the moment at which the work must stop."""
        if not self.was_true and monotonic() >= self._next_look:
            self._next_look = monotonic() + _BETWEEN_LOOKS_SECONDS
            self.was_true = self._reason()
        return self.was_true


def _or_default(seconds: float | None) -> float:
    return DEFAULT_SECONDS if seconds is None else seconds


def _listening(port: int) -> Server:
    try:
        return Server(port)
    except OSError as error:
        headline = f"cannot listen on port {port}: {(error.strerror or str(error)).lower()}"
        help_ = ("omit `--port` to use any free port",)
        raise SpecError([Diagnostic("bad-option", headline, help=help_)]) from None
