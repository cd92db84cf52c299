"""The handlers of the Language Server Protocol's requests and notifications.

Requests are answered on the event loop. After an edit, a thread analyses the open files and
instantiates their checks, which may take long; the thread gives up when the next edit arrives.

`ls.workspace` is pygls's record of the documents. `ls.files` is ours: its `buffers` are the open
texts, and `latest` has the last `Analysis` (syntax tree, names and diagnostics) of each file, which
may be stale. `files.analysis(path)` brings it up to date. `Runs` has the subprocesses and the
verdicts that belong to one analysis.
"""

from __future__ import annotations

import asyncio
import os
import shutil
import signal
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import suppress
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any, Final

from lsprotocol import types as lsp
from pygls.exceptions import FeatureNotificationError, JsonRpcException
from pygls.lsp.server import LanguageServer
from pygls.uris import from_fs_path, to_fs_path

from modelcheck.frontends.lsp import positions, rename
from modelcheck.frontends.lsp.completion import complete
from modelcheck.frontends.lsp.hover import hover
from modelcheck.frontends.lsp.index import BOUND, Symbol, declared_by
from modelcheck.frontends.lsp.lifecycle import Lifecycle
from modelcheck.frontends.lsp.runs import ALL, Runs
from modelcheck.frontends.lsp.workspace import Analysis, Workspace, imported
from modelcheck.language.loading import loader
from modelcheck.language.parse import tree
from modelcheck.support.decoding import text_of
from modelcheck.support.diagnostics import Diagnostic, Severity, SpecError
from modelcheck.support.recursion import deep_recursion
from modelcheck.support.source import Source, Span, one_line

RUN = "modelcheck.run"
STOP = "modelcheck.stop"
SHOW = "modelcheck.show"
"""The commands. Each takes the URI of a file and the name of a check or proof, "" for all."""

_PAUSE_SECONDS: Final = 0.02
"""The delay between a keystroke and its analysis, so that a completion request goes first."""

_LONG_PAUSE_SECONDS: Final = 0.15
"""The delay before checks are instantiated, which is expensive and slows down requests."""

_WAKE_SECONDS: Final = 0.5
"""The longest time for which an idle server may overlook a signal."""

_KINDS: Final = {
    kind: (lsp.SymbolKind[symbol], lsp.CompletionItemKind[item])
    for kinds, symbol, item in [
        (["protocol", "group", "instance"], "Module", "Module"),
        (["parameter"], "Constant", "Constant"),
        (["sort", "type"], "Struct", "Struct"),
        (["template", "object"], "Class", "Class"),
        (["variant"], "EnumMember", "EnumMember"),
        (["field", "variable"], "Field", "Field"),
        ([BOUND, "argument"], "Variable", "Variable"),
        (["let", "effect", "operation", "process", "procedure"], "Function", "Function"),
        (["action"], "Event", "Event"),
        (["property", "rule"], "Property", "Property"),
        (["check", "proof"], "Method", "Method"),
        (["keyword"], "Key", "Keyword"),
        (["file"], "File", "File"),
    ]
    for kind in kinds
}


class Server(LanguageServer):
    """The language server, with the state of the open files and of their running checks.

    `uris` maps the path of each open file to its URI, as the client spells it.
    """

    protocol: Lifecycle

    def __init__(self, version: str, folder: str) -> None:
        # pygls would apply parts of edits to lines that end at a form feed too.
        whole_texts = lsp.TextDocumentSyncKind.Full
        super().__init__("modelcheck", version, whole_texts, protocol_cls=Lifecycle)
        self.files = Workspace()
        self.folder = folder
        self.uris: dict[str, str] = {}
        self.runs: dict[str, Runs] = {}
        self._edits = 0
        self._published: dict[str, list[lsp.Diagnostic]] = {}

    def report_server_error(self, error: Exception, source: Any) -> None:
        """Report an internal error; a rejected request has already had its error response."""
        if not isinstance(error, _Failed):
            super().report_server_error(error, source)

    def die(self, number: int, _: object) -> None:
        """Handle a termination signal: stop all runs, remove temporary files, and exit.

        Left to itself, pygls would wait for the next line of input.
        """
        for runs in self.runs.values():
            runs.stop()
        shutil.rmtree(self.folder, ignore_errors=True)
        signal.signal(number, signal.SIG_DFL)
        signal.raise_signal(number)

    # --- places ---------------------------------------------------------------------

    @property
    def encoding(self) -> str:
        """The position encoding that was negotiated with the client; UTF-16 by default."""
        agreed = self.workspace.position_encoding or "utf-16"
        return str(getattr(agreed, "value", agreed))

    def uri(self, path: str) -> str:
        """Return the URI of a path, in the client's spelling if the file is open."""
        return self.uris.get(path) or from_fs_path(path) or path

    def range(self, span: Span) -> lsp.Range:
        """Convert a source span to an LSP range."""
        return positions.range_of(span, self.encoding)

    def location(self, span: Span) -> lsp.Location:
        """Convert a source span to an LSP location (a URI and a range)."""
        return lsp.Location(self.uri(span.source.path), self.range(span))

    def analysis(self, uri: str) -> Analysis:
        """Return the current analysis of a document; fail the request if it is unreadable."""
        try:
            return self.files.analysis(_path(uri))
        except SpecError as error:
            raise _Failed(str(error)) from None

    def pointed(self, params: Any) -> tuple[Analysis, int]:
        """Return the analysis of a request's document, and the offset of its cursor."""
        analysis = self.analysis(params.text_document.uri)
        return analysis, positions.offset_of(analysis.source.text, params.position, self.encoding)

    def symbol(self, params: Any) -> tuple[Analysis, Symbol | None]:
        """Return the analysis of a request's document, and the symbol at its cursor."""
        analysis, offset = self.pointed(params)
        return analysis, analysis.index.at(analysis.source, offset)

    # --- diagnostics ----------------------------------------------------------------

    def changed(self, first: str | None = None) -> None:
        """Handle an edit: drop stale verdicts, and analyse the open files in a thread."""
        for path, runs in list(self.runs.items()):
            if path not in self.uris or not self.files.is_current(runs.analysis):
                self.runs.pop(path).stop()
                self.refresh_lenses()
        self._edits += 1
        paths = sorted(self.uris, key=lambda path: path != first)
        arguments = (asyncio.get_running_loop(), self._edits, paths)
        threading.Thread(target=self._analyse, args=arguments, daemon=True).start()

    def _analyse(self, loop: asyncio.AbstractEventLoop, edit: int, paths: list[str]) -> None:
        """Analyse files in a thread, for as long as `edit` is the number of the latest edit.

        Diagnostics are published in two stages: those of parsing and resolving, and then those that
        `close_checks` adds by instantiating the checks. Only the loop's thread talks to the client.
        """

        def wanted() -> bool:
            return edit == self._edits

        def soon(call: Callable[..., None], *arguments: object) -> None:
            with suppress(RuntimeError):  # the server has ended
                loop.call_soon_threadsafe(call, *arguments)

        time.sleep(_PAUSE_SECONDS)
        try:
            analyses = [self.files.analysis(path) for path in paths if wanted()]
            soon(self.publish)
            time.sleep(_LONG_PAUSE_SECONDS)
            for analysis in analyses:
                if wanted():
                    _ = analysis.index  # ready for the next request
                analysis.close_checks(wanted)
                soon(self.publish)
        except SpecError:
            pass  # the file was closed meanwhile, and is not on disk
        except Exception as error:
            soon(self.report_server_error, error, FeatureNotificationError)

    def publish(self) -> None:
        """Send the client the diagnostics of each file whose diagnostics have changed.

        An error in an import is sent for the imported file, and only once if several open files
        have it. A file that has dropped out of `found` gets an empty list, which clears its
        diagnostics.
        """
        found: dict[str, dict[object, lsp.Diagnostic]] = {path: {} for path in self.uris}
        for path in self.uris:
            if (analysis := self.files.latest.get(path)) is None:
                del found[path]
                continue
            searched = self.runs[path].found() if path in self.runs else ()
            for diagnostic in (*analysis.diagnostics, *searched):
                span = (
                    diagnostic.primary.span if diagnostic.primary else Span(analysis.source, 0, 0)
                )
                known = found.setdefault(span.source.path, {})
                known.setdefault(diagnostic.order, self._diagnostic(diagnostic, span))
        for path in {*found, *self._published}:
            items = list(found.get(path, {}).values())
            if items != self._published.get(path):
                params = lsp.PublishDiagnosticsParams(self.uri(path), items)
                self.text_document_publish_diagnostics(params)
        self._published = {path: list(items.values()) for path, items in found.items()}

    def _diagnostic(self, item: Diagnostic, span: Span) -> lsp.Diagnostic:
        lines = [item.headline, *(f"note: {note}" for note in item.notes)]
        related = (
            lsp.DiagnosticRelatedInformation(self.location(label.span), label.text or "here")
            for label in item.labels
        )
        return lsp.Diagnostic(
            self.range(span),
            "\n".join([*lines, *(f"help: {advice}" for advice in item.help)]),
            lsp.DiagnosticSeverity["Error" if item.severity is Severity.ERROR else "Warning"],
            code=item.id,
            source="modelcheck",
            related_information=list(related) or None,
        )

    # --- runs -----------------------------------------------------------------------

    def runs_of(self, analysis: Analysis) -> Runs:
        """Return the runs of an analysis, stopping those of an older version of the file."""
        path = analysis.source.path
        if path in self.runs and self.runs[path].analysis is not analysis:
            self.runs.pop(path).stop()
        return self.runs.setdefault(path, Runs(analysis, self.folder))

    def offers(self, uri: str) -> Iterator[tuple[Span, lsp.Command]]:
        """Yield the editor commands (run, stop, show) for the file and each check and proof."""
        analysis = self.analysis(uri)
        runs = self.runs_of(analysis)
        file = analysis.parsed
        named = [d for d in file.written if isinstance(d, tree.Check | tree.Proof)]
        places = [(declaration.name.name, declaration.span) for declaration in named]
        if file.protocol and any(isinstance(declaration, tree.Check) for declaration in named):
            places.insert(0, (ALL, file.protocol.span))
        for name, span in places:
            if name == ALL:
                verb = "Run all checks"
            elif name[0].isupper():
                verb = "Prove"
            else:
                verb = "Run"
            if name in runs.running:
                yield span, lsp.Command("Running: stop", STOP, arguments=[uri, name])
            else:
                yield span, lsp.Command(runs.verdicts.get(name, verb), RUN, arguments=[uri, name])
            if name in runs.traced:
                yield span, lsp.Command("Show the picture", SHOW, arguments=[uri, name])

    def refresh_lenses(self) -> None:
        """Ask the client to request the code lenses again, if the client supports that."""
        able = self.client_capabilities.workspace
        is_able = able and able.code_lens and able.code_lens.refresh_support
        if is_able and not self.protocol.is_shut_down:
            self.workspace_code_lens_refresh(None)

    def say(self, text: str, good: bool = False) -> None:
        """Show a message in the editor: as information if `good`, otherwise as a warning."""
        kind = lsp.MessageType.Info if good else lsp.MessageType.Warning
        self.window_show_message(lsp.ShowMessageParams(kind, text))


class _Failed(JsonRpcException):
    """The error response to a request that cannot be carried out, with the reason."""

    CODE = lsp.LSPErrorCodes.RequestFailed.value


def _path(uri: str) -> str:
    """Convert a URI to an absolute path. A buffer that was never saved keeps its URI."""
    path = to_fs_path(uri)
    return uri if path is None else os.path.abspath(path)


# --- notifications ---------------------------------------------------------------------


def _opened(ls: Server, params: lsp.DidOpenTextDocumentParams) -> None:
    ls.uris[_path(params.text_document.uri)] = params.text_document.uri
    _edited(ls, params)


def _edited(ls: Server, params: Any) -> None:
    uri = params.text_document.uri
    # Most editors hide a byte order mark, but some send it.
    data = ls.workspace.get_text_document(uri).source.encode(errors="surrogatepass")
    ls.files.buffers[_path(uri)] = text_of(data, "surrogatepass")
    ls.changed(_path(uri))


def _closed(ls: Server, params: lsp.DidCloseTextDocumentParams) -> None:
    path = _path(params.text_document.uri)
    for table in (ls.uris, ls.files.buffers, ls.files.latest):
        table.pop(path, None)
    ls.changed()


def _saved(ls: Server, _: Any) -> None:
    ls.changed()


# --- requests --------------------------------------------------------------------------


def _hover(ls: Server, params: lsp.HoverParams) -> lsp.Hover | None:
    result = hover(*ls.pointed(params))
    if result is None:
        return None
    span, text = result
    return lsp.Hover(lsp.MarkupContent(lsp.MarkupKind.Markdown, text), ls.range(span))


def _definition(ls: Server, params: lsp.DefinitionParams) -> list[lsp.Location]:
    analysis, offset = ls.pointed(params)
    for declaration in analysis.parsed.written:
        if not isinstance(declaration, tree.Import | tree.ProofImport | tree.Extends):
            continue
        if declaration.path_span.start <= offset < declaration.path_span.end:
            path = imported(analysis.source.path, declaration.path)
            return [ls.location(Span(Source(path, ""), 0, 0))] if path else []
    symbol = analysis.index.at(analysis.source, offset)
    return [ls.location(declared.name) for declared in symbol.declared] if symbol else []


def _references(ls: Server, params: lsp.ReferenceParams) -> list[lsp.Location]:
    analysis, symbol = ls.symbol(params)
    if symbol is None:
        return []
    declared = [] if params.context.include_declaration else [d.name for d in symbol.declared]
    left_out = list(map(ls.location, declared))
    found = map(ls.location, rename.references(_with_folders(ls), analysis, symbol))
    return [location for location in found if location not in left_out]


def _with_folders(ls: Server) -> Workspace:
    uris = [*ls.workspace.folders] or filter(None, [ls.workspace.root_uri])
    ls.files.folders = list(map(_path, uris))
    return ls.files


def _prepare_rename(ls: Server, params: lsp.PrepareRenameParams) -> lsp.Range | None:
    _, symbol = ls.symbol(params)
    if symbol is None:
        return None
    try:
        rename.reject_shipped(symbol, symbol.places)
    except rename.NotRenamed as error:
        raise _Failed(str(error)) from None
    return ls.range(symbol.name)


def _rename(ls: Server, params: lsp.RenameParams) -> lsp.WorkspaceEdit:
    analysis, symbol = ls.symbol(params)
    if symbol is None:
        raise _Failed("there is no name to rename here")
    try:
        spans = rename.rename(_with_folders(ls), analysis, symbol, params.new_name)
    except (rename.NotRenamed, SpecError) as error:
        raise _Failed(str(error)) from None
    edits: dict[str, list[lsp.TextEdit]] = {}
    for location in map(ls.location, spans):
        edits.setdefault(location.uri, []).append(lsp.TextEdit(location.range, params.new_name))
    return lsp.WorkspaceEdit(edits)


def _completion(ls: Server, params: lsp.CompletionParams) -> list[lsp.CompletionItem]:
    source = ls.files.source(_path(params.text_document.uri))
    offset = positions.offset_of(source.text, params.position, ls.encoding)
    start, items = complete(ls.files, source.path, offset)
    typed = ls.range(Span(source, start, offset))
    return [
        lsp.CompletionItem(
            item.text,
            kind=_KINDS[item.kind][1],
            detail=item.type or item.kind,
            # A path is more than the word that an editor replaces by itself.
            text_edit=lsp.TextEdit(typed, item.text) if item.kind == "file" else None,
        )
        for item in items
    ]


def _format(ls: Server, params: lsp.DocumentFormattingParams) -> list[lsp.TextEdit]:
    source = ls.files.source(_path(params.text_document.uri))
    try:
        text = loader.format_source(source)
    except SpecError:
        return []  # its diagnostics say why
    whole = ls.range(Span(source, 0, len(source.text)))
    return [] if text == source.text else [lsp.TextEdit(whole, text)]


def _symbols(ls: Server, params: lsp.DocumentSymbolParams) -> list[lsp.DocumentSymbol]:
    return list(_outline(ls, ls.analysis(params.text_document.uri).parsed.written))


def _outline(ls: Server, nodes: Iterable[tree.Node]) -> Iterator[lsp.DocumentSymbol]:
    """Yield the symbols that nodes declare, each with those of its parts as children.

    `state` has no name, so its groups take its place. The only variant of a record is not repeated.
    """
    for node in sorted(nodes, key=lambda node: node.span.start):
        parts = ("groups", "variables", "variants", "operations", "members", "properties")
        inner = list(_outline(ls, (child for part in parts for child in getattr(node, part, ()))))
        names = [(d.kind, d.name) for d in declared_by(node) if d.kind != "rule"]
        match node:
            case tree.State():
                yield from inner
            case tree.Group(_, name) | tree.Use(name, _, None):
                names = [("group", name.span)]
            case tree.Union(name, [only]) if only.name == name:
                inner = []
        for kind, span in names:
            word = one_line(node.span).text.split()[0] if kind in ("property", "action") else kind
            whole = ls.range(node.span)
            named = ls.range(span)
            yield lsp.DocumentSymbol(span.text, _KINDS[kind][0], whole, named, word, children=inner)


def _lenses(ls: Server, params: lsp.CodeLensParams) -> list[lsp.CodeLens]:
    offers = ls.offers(params.text_document.uri)
    return [lsp.CodeLens(ls.range(one_line(span)), command) for span, command in offers]


def _actions(ls: Server, params: lsp.CodeActionParams) -> list[lsp.Command]:
    """Return the code lenses at the cursor as code actions, for editors without lenses."""
    line = params.range.start.line
    offers = [(ls.range(span), command) for span, command in ls.offers(params.text_document.uri)]
    return [command for at, command in offers if at.start.line <= line <= at.end.line]


async def _run(ls: Server, uri: str, name: str) -> None:
    runs = ls.runs_of(ls.analysis(uri))
    if unsaved := runs.unsaved():
        ls.say(f"save {Path(unsaved[0]).name} first: a check reads the file from disk")
    elif name not in runs.running:
        try:
            with ls.protocol.cancellable():
                good, line = await runs.run(name, ls.refresh_lenses)
        except asyncio.CancelledError:
            ls.refresh_lenses()
            raise
        if ls.runs.get(_path(uri)) is runs:
            ls.publish()
            ls.say(line, good)
        ls.refresh_lenses()


def _stop(ls: Server, uri: str, name: str) -> None:
    ls.runs_of(ls.analysis(uri)).stop(name)


async def _show(ls: Server, uri: str, name: str) -> None:
    if name not in ls.runs_of(ls.analysis(uri)).pages:
        await _run(ls, uri, name)
    if page := ls.runs_of(ls.analysis(uri)).pages.get(name):
        able = ls.client_capabilities.window
        if able and able.show_document and able.show_document.support:
            ls.window_show_document(lsp.ShowDocumentParams(page.as_uri(), external=True))
        else:
            ls.say(f"open {page.as_uri()}", good=True)


def _wake_regularly(*_: object) -> None:
    """Keep the event loop from sleeping for long, so that no signal stays unhandled.

    Python runs a signal's handler in the main thread, between two instructions. A signal that
    reaches another thread, or arrives just before the loop waits, does not end that wait.
    """
    asyncio.get_running_loop().call_later(_WAKE_SECONDS, _wake_regularly)


_FEATURES: Final[dict[str, Any]] = {
    lsp.INITIALIZE: _wake_regularly,
    lsp.TEXT_DOCUMENT_DID_OPEN: _opened,
    lsp.TEXT_DOCUMENT_DID_CHANGE: _edited,
    lsp.TEXT_DOCUMENT_DID_CLOSE: _closed,
    lsp.TEXT_DOCUMENT_DID_SAVE: _saved,
    lsp.WORKSPACE_DID_CHANGE_WATCHED_FILES: _saved,
    lsp.TEXT_DOCUMENT_HOVER: _hover,
    lsp.TEXT_DOCUMENT_DEFINITION: _definition,
    lsp.TEXT_DOCUMENT_REFERENCES: _references,
    lsp.TEXT_DOCUMENT_PREPARE_RENAME: _prepare_rename,
    lsp.TEXT_DOCUMENT_RENAME: _rename,
    lsp.TEXT_DOCUMENT_COMPLETION: _completion,
    lsp.TEXT_DOCUMENT_FORMATTING: _format,
    lsp.TEXT_DOCUMENT_DOCUMENT_SYMBOL: _symbols,
    lsp.TEXT_DOCUMENT_CODE_LENS: _lenses,
    lsp.TEXT_DOCUMENT_CODE_ACTION: _actions,
}


@deep_recursion()
def serve(version: str) -> int:
    """Run the language server on standard input and output, and return its exit code."""
    threading.stack_size(64 << 20)  # as deep as the main thread, on any system
    with TemporaryDirectory(prefix="modelcheck-", ignore_cleanup_errors=True) as folder:
        server = Server(version, folder)
        options = {lsp.TEXT_DOCUMENT_COMPLETION: lsp.CompletionOptions([".", '"'])}
        for method, handler in _FEATURES.items():
            server.feature(method, options.get(method))(handler)
        server.command(RUN)(_run)
        server.command(STOP)(_stop)
        server.command(SHOW)(_show)
        for number in (signal.SIGINT, signal.SIGTERM, getattr(signal, "SIGHUP", signal.SIGTERM)):
            signal.signal(number, server.die)
        server.start_io()
        return server.protocol.exit_code
