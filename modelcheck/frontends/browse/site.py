"""The routes of `modelcheck browse`. A URL holds the whole state, so every view can be linked.

.                 the index: the records, or else the checks of the user's files, or of all
matrix?file=      its matrix
run?file=&check=  a search, and its counterexample; further keys:
    set, faults   as -D and --faults
    show          an expression to be shown, may be repeated
    property      whose trace is wanted
    then          instead of a search: steps taken by hand, with `|` between them
    start         which initial values these begin with
    seconds       a longer time limit; `matrix` has this key too
    beyond        if they are taken without the limits, a `loop_key`
run?file=&check=proof NAME  a proof; `property` selects one of its counterexamples
run?record=       a recorded run, without a search; with the same further keys
stamp?file=       changes when the file, or one that it imports, is saved; with `record=` when a
                  record or its model is, and without a key when any file of the index is
results?file=     runs the next check of the file, and gives the results so far as JSON; without a
                  key, it does the next piece of work for the index, and gives the index
"""

from __future__ import annotations

import contextlib
import json
from collections.abc import Callable, Mapping, Sequence
from hashlib import sha256
from itertools import chain, islice, product
from pathlib import Path
from urllib.parse import parse_qs, urlencode

from attrs import evolve

from modelcheck.checking.matrix import cells_at, matrix_axes
from modelcheck.core.model.model import Check, Model
from modelcheck.core.model.scenario import scenario_name
from modelcheck.core.model.settings import Settings
from modelcheck.core.model.values import State, show
from modelcheck.core.results.expectations import expected_failures
from modelcheck.core.results.leading_run import FoundRun
from modelcheck.core.results.matrix import Matrix
from modelcheck.core.results.outcome import Outcome, PropertyResult, Verdict, violated_in
from modelcheck.core.results.recorded import Recorded
from modelcheck.core.results.runs.cells import merged_lanes
from modelcheck.core.results.selection import leading_run
from modelcheck.core.results.trace import Trace
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.diagnose.holding_check import restoring_checks
from modelcheck.explaining.diagnose.replay import Departure, open_run
from modelcheck.explaining.runs.traces import explain_trace
from modelcheck.frontends.browse.beyond_limits import limited_scenario, unlimited
from modelcheck.frontends.browse.disabled_steps import why_not_taken
from modelcheck.frontends.browse.documents import (
    diagnostic_documents,
    error_document,
    finding_document,
    found_document,
    matrix_document,
    neighbour_document,
    outdated_document,
    record_document,
    run_document,
    verdict_text,
)
from modelcheck.frontends.browse.gallery import Gallery
from modelcheck.frontends.browse.hints import hints
from modelcheck.frontends.browse.outline import outline, proof_entry
from modelcheck.frontends.browse.page import Document, page
from modelcheck.frontends.browse.proof_pages import PROOF
from modelcheck.frontends.browse.result_page import out_of_time_document, result_document
from modelcheck.frontends.browse.served_files import ServedFiles, Version
from modelcheck.frontends.browse.static_report import entry, index_document
from modelcheck.frontends.browse.stepping import ManualStepper
from modelcheck.frontends.browse.time_limit import TimeLimit, lacked_time
from modelcheck.frontends.browse.verdicts import Examine, Prove, Search, Verdicts
from modelcheck.frontends.running.proof_names import named_proofs
from modelcheck.frontends.running.records import BrokenModel, file_of, read_record
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.language.loading.settings import as_line, read_line, read_options
from modelcheck.report import snippet
from modelcheck.report.checks import words
from modelcheck.report.checks.result_notes import VariantRun, objecting_run, variant_runs
from modelcheck.report.trace.picture.build import drawn_picture_of
from modelcheck.support.callbacks import do_nothing, never
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.stopping import OutOfTime, is_time_up
from modelcheck.support.text import command_line, prose

POLLED = "stamp", "results"
"""The routes that a page asks for by itself. Nobody waits for their answers."""

_MOST_VALUES = 200  # offered for one initial choice
_MOST_STARTS = 100_000  # combinations that are tried for an initial state


class Website:
    """The pages that `modelcheck browse` serves.

    search   searches a check, and does not stop at a failure
    records  the paths of recorded traces or of their directories; their models are served too
    run_check  runs a check as `modelcheck check` does, up to its leading run; by default `search`
    start_item  restarts the time limit of the work between searches
    named    those of the `paths` that the user has named, all of whose checks are run
    folder   the directory that they are the models of, if any; it is watched for new ones
    prove    None if proofs are not shown
    examine  finds the warnings about a file, once all its checks have run
    should_stop  true if the current search is being interrupted
    time_limit   that which `search`, `run_check` and `prove` obey
    """

    def __init__(
        self,
        paths: Sequence[Path],
        search: Search,
        records: Sequence[Path] = (),
        run_check: Search | None = None,
        start_item: Callable[[], None] = do_nothing,
        *,
        named: Sequence[Path] = (),
        folder: Path | None = None,
        prove: Prove | None = None,
        examine: Examine = lambda file, _: file.warnings,
        should_stop: Callable[[], bool] = never,
        time_limit: TimeLimit | None = None,
    ) -> None:
        self._files = ServedFiles(paths, named, folder)
        self._gallery = Gallery(records, self._files, should_stop, start_item)
        self._search = search
        self._run_check = run_check or search
        self._start_item = start_item
        self._should_stop = should_stop
        self._time_limit = time_limit or TimeLimit()
        self._verdicts = Verdicts(
            self._files, self._run_check, prove, examine, should_stop, self._time_limit
        )

    def answer(self, route: str, query: str) -> str | None:
        """Return the response body for a route and query string; None if there is no such page."""
        every = parse_qs(query, keep_blank_values=True)
        parameters = {key: values[-1] for key, values in every.items()}
        name = parameters.get("file", "")
        record = parameters.get("record", "")
        if not name:  # the index, or one of its requests
            self._files.look_into_folder()
        if route == "":
            self._gallery.retry()
            return page({"live": self._watching({}), **self._index()})
        # The page of a record takes the model from the record, whatever `file` says.
        if name and name not in self._files.paths and not (record and route == "run"):
            return None
        if route == "stamp":
            return self._stamp(name, record)
        if route == "results":
            return json.dumps(self._more_results(name) if name else self._more_of_index())
        path = self._gallery.paths().get(record) if route == "run" else None
        if route == "run" and record and self._gallery.roots and not (path and path.exists()):
            gone = error_document(record, "This record no longer exists.")
            return page({**gone, "index": ".", "live": self._watching({"record": record})})
        if route not in ("run", "matrix") or not (path or name in self._files.paths):
            return None
        live = self._watching({"record": record} if path else {"file": name})
        try:
            recorded = None
            if path is not None:
                recorded = read_record(path)
                name = shipped.called(file_of(recorded, path, self._files.load).path)
                parameters["check"] = recorded.check
            live["file"] = name
            version = self._files.current(name)
            names = self._verdicts.names_in(version.file)
            if route == "matrix":
                version.file.require_checks()
                document = self._matrix(version, live)
                live |= self._results(name, version)
            else:
                shown = [text for text in every.get("show", ()) if text.strip()]
                check = parameters.get("check") or _first_to_show(version.file) or names[0]
                check = PROOF + check if PROOF + check in names else check
                try:
                    if check.startswith(PROOF):
                        document = self._proof(version, check, parameters, live)
                    else:
                        document = self._run(version, check, parameters, shown, live, recorded)
                finally:  # with the result of this check, and also beside an error in its settings
                    live |= self._results(name, version)
        except BrokenModel as broken:
            document = _diagnostics(f"The model of {record} has an error", broken.error)
        except SpecError as error:
            document = _diagnostics(name or record, error)
        except Departure as departure:
            document = outdated_document(record, departure)
        except OutOfTime:
            self._offer_more_time(live)
            document = out_of_time_document(parameters.get("check") or name or record)
        return page({**document, "index": ".", "live": live})

    def _offer_more_time(self, live: Document) -> None:
        """Give a page the button that goes on. Raises OutOfTime if the work was interrupted."""
        if self._should_stop():
            raise OutOfTime
        live["more_seconds"] = self._time_limit.longer

    def _watching(self, keys: Mapping[str, str]) -> Document:
        """Begin the server's part of a page, with what tells it that it is out of date.

        Call it before anything is read, so that a save in between is not missed.
        """
        stamp = self._stamp(keys.get("file", ""), keys.get("record", ""))
        return {"warnings": [], "watched": urlencode(keys), "stamp": stamp}

    def _stamp(self, name: str, record: str) -> str:
        if record or (self._gallery.roots and not name):
            return self._gallery.stamp(record)
        stamps = "".join(map(self._files.stamp, [name] if name else self._verdicts.followed))
        # `page` would abbreviate a longer word, which then never equals the answer of the route.
        return sha256(stamps.encode()).hexdigest()

    def _results(self, name: str, version: Version) -> Document:
        names = self._verdicts.names_in(version.file)
        has_blocks = len(names) > len(version.file.checks)
        return {
            "checks": self._verdicts.of(name, names),
            "has_blocks": has_blocks,
            "provable": [] if has_blocks else [check.name for check in named_proofs(version.file)],
            "pending": self._verdicts.is_pending(name),
            "diagnostics": diagnostic_documents(self._verdicts.warnings(name)),
            "read_at": version.read_at,
        }

    def _more_results(self, name: str) -> Document:
        self._verdicts.advance(name)
        try:
            return self._results(name, self._files.current(name))
        except SpecError:  # the stamp has changed, so the page will be loaded again
            return {"pending": False}

    def _more_of_index(self) -> Document:
        if self._gallery.roots:
            self._gallery.advance()
        elif name := self._next_pending():
            self._verdicts.advance(name)
        return self._index()

    def _next_pending(self) -> str | None:
        return next(filter(self._verdicts.is_pending, self._verdicts.followed), None)

    def _index(self) -> Document:
        if self._gallery.roots:
            return self._gallery.index()
        outlines = {name: outline(name, path) for name, path in self._files.listed().items()}
        entries = (self._with_results(name, listed) for name, (_, listed) in outlines.items())
        pending = self._next_pending()
        return index_document("Models", chain(*entries)) | {
            "files": {name: about for name, (about, _) in outlines.items()},
            "pending": f"Running the checks of {pending}" if pending else "",
        }

    def _with_results(self, name: str, entries: Sequence[Document]) -> list[Document]:
        """Give the entries of a file's outline the results that are known."""
        if error := self._verdicts.error(name):
            link = "show the error", f"run?{urlencode({'file': name})}"
            return [entry(name, self._files.paths[name].name, "error", error, links=[link])]
        checks = {check["name"]: check for check in entries if check["status"] == "not run"}
        others = [other for other in entries if other["status"] != "not run"]
        for result in self._verdicts.of(name, checks):
            # The text of a design does not have the proofs of its proof file.
            check = checks.setdefault(result["name"], proof_entry(name, result["name"]))
            check.update(status=result["status"], summary=prose(result["summary"]))
        others += [
            entry(name, found["id"], "warning", found["headline"], text=found["text"])
            for found in diagnostic_documents(self._verdicts.warnings(name))
        ]
        return [*checks.values(), *others]

    def _matrix(self, version: Version, live: Document) -> Document:
        file = version.file
        axes = matrix_axes(file)
        places = product(*(axis.values for axis in axes))
        cells = (cell for place in places for cell in cells_at(file, file.checks[0].name, place))
        searched = ((c, self._verdicts.outcome(version, c.check, self._search)) for c in cells)
        matrix = Matrix.of(axes, searched)
        if any(lacked_time(outcome) for _, outcome in matrix.cells):
            self._offer_more_time(live)
        return matrix_document(file, matrix, self._start_item)

    def _proof(
        self, version: Version, name: str, parameters: Mapping[str, str], live: Document
    ) -> Document:
        """Build the page data of a proof's counterexample. Once that is gone, show the overview."""
        settings = _settings(parameters)
        live["has_settings"] = bool(settings)
        pages = self._verdicts.proof(live["file"], version, name, settings).pages
        live["traces"] = [(document["property"], document["title"]) for document in pages]
        if pages[0]["lacked_time"]:
            self._offer_more_time(live)
        wanted = parameters.get("property")
        found = next((document for document in pages if document["property"] == wanted), pages[0])
        return found | {"check": name}  # the default proof has another name than it is asked by

    def _run(
        self,
        version: Version,
        name: str,
        parameters: Mapping[str, str],
        shown: Sequence[str],
        live: Document,
        recorded: Recorded | None,
    ) -> Document:
        """Build the page data for the `run` route, and add the server-only data to `live`."""
        file = version.file
        with contextlib.suppress(SpecError):  # reported below, unless the settings avoid the error
            live["hints"] = hints(file[name].model)
        settings = _settings(parameters)
        check: Check = file.instance(name, settings, shown=shown)
        wanted = parameters.get("property")
        live["has_settings"] = bool(settings)
        live["restoring"] = restoring_checks(file, check)
        if recorded is not None and "then" not in parameters:
            live["traces"] = [(run.name, run.text) for run in recorded.runs]
            run = next((run for run in recorded.runs if run.name == wanted), recorded.runs[0])
            opened = open_run(check, run)
            if opened.result.trace is not None:
                model = opened.check.model
                if not isinstance(opened.result, Departure):
                    model = opened.result.model_of_trace(model)
                live["start"] = _initial_choices(model, opened.result.trace)
            command = _command(settings, parameters["record"], run.name)
            return record_document(file, opened, next_steps=True) | command
        if "then" not in parameters:
            return self._searched(version, check, settings, shown, wanted, live)
        if beyond := parameters.get("beyond"):
            check = unlimited(check, beyond, len(parameters["then"].split("|")))
        stepper = ManualStepper(check.model)
        trace = _by_hand(stepper, parameters, live)
        live["start"] = _initial_choices(check.model, trace)
        if (broken := stepper.finding(trace)) is not None:
            document = finding_document(file, check, broken, next_steps=True)
            document["status"] = "violation"
        else:
            explained = explain_trace(check.model, trace)
            picture = drawn_picture_of(explained, field_names=True)
            document = run_document(file, check, explained, picture, next_steps=True)
            document["status"] = "by hand"
        if beyond:
            document |= {"beyond": beyond, "scenario": limited_scenario(file, check, trace)}
            document["warnings"] = [
                "These steps are taken in the design without its limits, and test no property."
            ]
        if (scenario := document["scenario"]) is None:
            return document | _command(settings, live["file"], name)
        # No command line takes these steps, until their scenario is in the model.
        command = _command(Settings(), live["file"], scenario["name"], scenario_name(0))
        return document | command | {"needs_scenario": True}

    def _searched(
        self,
        version: Version,
        check: Check,
        settings: Settings,
        shown: Sequence[str],
        wanted: str | None,
        live: Document,
    ) -> Document:
        """Search a check, and build the page data of a run, or else of its result."""
        outcome = self._verdicts.outcome(version, check, self._run_check)
        if not settings:
            self._verdicts.note(live["file"], version, outcome)
        undecided = [r.name for r in outcome.results if r.verdict is Verdict.UNDECIDED]
        if wanted in undecided and outcome.as_expected is False:
            # The search has stopped at another failure.
            outcome = self._verdicts.outcome(version, check, self._search)
        if lacked_time(outcome):
            self._offer_more_time(live)
        try:
            if document := _found_page(version.file, outcome, settings, shown, wanted, live):
                if is_time_up():  # it may lack its deciding step, or some notes
                    self._offer_more_time(live)
                return document
        except OutOfTime:
            self._offer_more_time(live)
            self._start_item()
            live["warnings"].append("The time limit was reached while the run was being drawn.")
        live["variants"] = [_variant_link(settings, run) for run in variant_runs(outcome)]
        return result_document(version.file, outcome)


def _found_page(
    file: File,
    outcome: Outcome,
    settings: Settings,
    shown: Sequence[str],
    wanted: str | None,
    live: Document,
) -> Document | None:
    """Build the page data of the run that an outcome leads with, or `wanted`; None without one."""
    name = outcome.check.name
    neighbour = objecting_run(outcome)
    found = _chosen_run(outcome, neighbour, wanted, live)
    if found is None or found.result.trace is None:
        return None
    if neighbour is not None and found is not neighbour.run:
        neighbour = None
    others = (run for run in variant_runs(outcome) if not neighbour or run.title != neighbour.title)
    variants = [_variant_link(settings, run) for run in others]
    if neighbour is not None:
        settings |= neighbour.change
    # The trace belongs to the model that was searched.
    check = found.outcome.check
    expressions = file.instance(name, settings, shown=shown).model.shown if shown else ()
    check = evolve(check, model=evolve(check.model, shown=expressions))
    result = _showing(found.result, check)
    start = _initial_choices(result.model_of_trace(check.model), found.result.trace)
    found = evolve(found, outcome=evolve(found.outcome, check=check), result=result)
    if neighbour is None:
        document = found_document(file, outcome, found, next_steps=True)
    else:
        document = neighbour_document(file, found, neighbour.title)
        live["settings"] = _keys(settings)  # further steps are taken in the neighbour
    live |= {"start": start, "variants": variants, "verdict": verdict_text(outcome, document)}
    began = () if outcome.began is None else ("--from", outcome.began.name)
    return document | _command(settings, live["file"], name, result.name, *began)


def _settings(parameters: Mapping[str, str]) -> Settings:
    faults = read_options((), parameters.get("faults") or None)
    return read_line(parameters.get("set", "")) | faults


def _variant_link(own: Settings, variant: VariantRun) -> tuple[str, dict[str, str]]:
    """Return the title of a run with other settings than the page's, and the keys that open it."""
    return variant.title, _keys(own | variant.change) | {"property": variant.run.result.name}


def _keys(settings: Settings) -> dict[str, str]:
    return {"set": as_line(settings), "faults": settings.faults_argument}


def _command(settings: Settings, *arguments: str) -> Document:
    """The command that opens a run again, which its page shows once it is saved."""
    return {"command": command_line(["modelcheck", "browse", *arguments, *settings.arguments()])}


def _diagnostics(title: str, error: SpecError) -> Document:
    return error_document(title, "\n\n".join(map(snippet.diagnostic, error.diagnostics)))


def _showing(result: PropertyResult, check: Check) -> PropertyResult:
    """Give the model of a loop the expressions that the page shows, as the check has them."""
    result = evolve(result, explanation=None)  # it has the values of other expressions
    if (loop := result.endless_loop) is None:
        return result
    model = evolve(loop.model, shown=check.model.shown)
    return evolve(result, endless_loop=evolve(loop, model=model))


def _chosen_run(
    outcome: Outcome, neighbour: VariantRun | None, wanted: str | None, live: Document
) -> FoundRun | None:
    """Return the trace of `wanted`, or else the leading run. Add the menu of traces to `live`."""
    runs = {r.name: FoundRun(outcome, r) for r in outcome.results if r.trace is not None}
    leading = leading_run(outcome) if violated_in(outcome) else None
    if leading is not None and leading.cause is not None:
        runs = {"": leading, **runs}  # its property's name stands for the shortest trace
        live["trace"] = wanted if wanted in runs else ""
    live["traces"] = [(name, words.run_title(run)) for name, run in runs.items()]
    if leading is None and neighbour is not None:
        leading = neighbour.run
        live["traces"].insert(0, ("", neighbour.title))
        live["trace"] = wanted if wanted in runs else ""
    return runs.get(wanted or "", leading)


def _first_to_show(file: File) -> str | None:
    """The name of the first check that expects a counterexample, or else of the first check."""
    # There is no trace of something that is never reached.
    failing = (c for c in file.checks if set(expected_failures(c.expectations)) - file.reachable)
    return next((check.name for check in chain(failing, file.checks)), None)


def _by_hand(stepper: ManualStepper, parameters: Mapping[str, str], live: Document) -> Trace:
    """Build the trace of the steps in the query; problems are added to the warnings in `live`."""
    steps = [name for name in parameters.get("then", "").split("|") if name]
    trace = stepper.follow(_start(stepper.semantics, parameters.get("start", ""), live), steps)
    taken = len(trace.steps)
    earlier = (Trace(trace.states[: n + 1], trace.steps[:n]) for n in range(taken))
    if result := next((result for part in earlier for result in stepper.broken(part)), None):
        live["warnings"].append(f"Earlier in this trace: {words.finding(result)}.")
    if taken < len(steps):
        why = why_not_taken(stepper.semantics, trace, steps[taken])
        live["warnings"].append(f"Step {taken + 1}, `{steps[taken]}`, cannot be taken: {why}.")
    return trace


def _start(semantics: Semantics, written: str, live: Document) -> State:
    """The initial state with these choices, or else the first. Raises SpecError."""
    with contextlib.suppress(ValueError):
        if (state := semantics.initial_state(list(map(int, written.split("."))))) is not None:
            return state
        live["warnings"].append("No initial state has these values. Another one is shown.")
    for candidate in islice(semantics.combinations(), _MOST_STARTS):
        if semantics.initial_state(semantics.choices_in(candidate)) is not None:
            return candidate
    raise SpecError([Diagnostic("no-initial-state", "no initial state was found")])


def _initial_choices(model: Model, trace: Trace) -> list[Document]:
    """List each nondeterministic initial value: its name, its options, and the chosen index."""
    semantics = Semantics(model)
    heads = {(s.variable, s.member): lane.head for lane in merged_lanes(model) for s in lane.slots}
    pairs = zip(semantics.choices(), semantics.choices_in(trace.states[0]), strict=True)
    return [
        {
            "name": f"{heads.get((variable, member), variable.owner.name)}.{variable.name}",
            "values": [show(variable.type, value) for value in values[: max(_MOST_VALUES, at + 1)]],
            "chosen": at,
        }
        for (variable, member, values), at in pairs
    ]
