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

import json
from collections.abc import Callable, Mapping, Sequence
from hashlib import sha256
from itertools import chain, product
from pathlib import Path
from urllib.parse import parse_qs, urlencode

from modelcheck.checking.matrix import cells_at, matrix_axes
from modelcheck.core.results.matrix import Matrix
from modelcheck.explaining.diagnose.replay import Departure
from modelcheck.frontends.browse.documents import (
    diagnostic_documents,
    error_document,
    matrix_document,
    outdated_document,
)
from modelcheck.frontends.browse.first_check import usual_check
from modelcheck.frontends.browse.gallery import Gallery
from modelcheck.frontends.browse.outline import outline, proof_entry
from modelcheck.frontends.browse.page import Document, page
from modelcheck.frontends.browse.proof_pages import PROOF
from modelcheck.frontends.browse.result_page import out_of_time_document
from modelcheck.frontends.browse.run_pages import RunPages, settings_in
from modelcheck.frontends.browse.served_files import ServedFiles, Version, name_of
from modelcheck.frontends.browse.static_report import entry, index_document
from modelcheck.frontends.browse.time_limit import TimeLimit, lacked_time
from modelcheck.frontends.browse.verdicts import Examine, Prove, Search, Verdicts
from modelcheck.frontends.running.proof_names import named_proofs
from modelcheck.frontends.running.records import BrokenModel, file_of, read_record
from modelcheck.language.loading import shipped
from modelcheck.language.loading.file import File
from modelcheck.report import snippet
from modelcheck.support.callbacks import do_nothing, never
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.stopping import OutOfTime
from modelcheck.support.text import prose

POLLED = "stamp", "results"
"""The routes that a page asks for by itself. Nobody waits for their answers."""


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
        self._start_item = start_item
        self._should_stop = should_stop
        self._time_limit = time_limit or TimeLimit()
        run_check = run_check or search
        self._verdicts = Verdicts(
            self._files, run_check, prove, examine, should_stop, self._time_limit
        )
        self._runs = RunPages(self._verdicts, run_check, search, start_item, self._offer_more_time)

    def load(self, path: Path) -> File:
        """Load one of the `paths`, which its pages then need not do. Raises SpecError."""
        return self._files.current(name_of(path)).file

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
                check = parameters.get("check") or usual_check(version.file) or names[0]
                check = PROOF + check if PROOF + check in names else check
                try:
                    if check.startswith(PROOF):
                        document = self._proof(version, check, parameters, live)
                    else:
                        document = self._runs.document(
                            version, check, parameters, shown, live, recorded
                        )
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
        settings = settings_in(parameters)
        live["has_settings"] = bool(settings)
        pages = self._verdicts.proof(live["file"], version, name, settings).pages
        live["traces"] = [(document["property"], document["title"]) for document in pages]
        if pages[0]["lacked_time"]:
            self._offer_more_time(live)
        wanted = parameters.get("property")
        found = next((document for document in pages if document["property"] == wanted), pages[0])
        return found | {"check": name}  # the default proof has another name than it is asked by


def _diagnostics(title: str, error: SpecError) -> Document:
    return error_document(title, "\n\n".join(map(snippet.diagnostic, error.diagnostics)))
