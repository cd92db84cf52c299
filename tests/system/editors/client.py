"""An editor for tests: pygls' client, with `modelcheck lsp` at its other end."""

from __future__ import annotations

import asyncio
import re
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from lsprotocol import types as lsp
from pygls.lsp.client import LanguageClient

PATIENCE_SECONDS = 120


class Editor:
    """Every call waits for its answer."""

    def __init__(self, loop: asyncio.AbstractEventLoop) -> None:
        self.loop, self.client = loop, LanguageClient("test", "0")
        self.texts: dict[Path, str] = {}
        self.diagnostics: dict[str, list[lsp.Diagnostic]] = {}
        self.messages: list[str] = []
        self.shown: list[str] = []
        self.refreshes = 0
        feature = self.client.feature

        @feature(lsp.TEXT_DOCUMENT_PUBLISH_DIAGNOSTICS)
        def published(params: lsp.PublishDiagnosticsParams) -> None:
            self.diagnostics[params.uri] = list(params.diagnostics)

        @feature(lsp.WINDOW_SHOW_MESSAGE)
        def said(params: lsp.ShowMessageParams) -> None:
            self.messages.append(params.message)

        @feature(lsp.WINDOW_SHOW_DOCUMENT)
        def show(params: lsp.ShowDocumentParams) -> lsp.ShowDocumentResult:
            self.shown.append(params.uri)
            return lsp.ShowDocumentResult(True)

        @feature(lsp.WORKSPACE_CODE_LENS_REFRESH)
        def refresh(*_: object) -> None:
            self.refreshes += 1

    def wait(self, awaited: Any) -> Any:
        return self.loop.run_until_complete(asyncio.wait_for(awaited, PATIENCE_SECONDS))

    def until(self, holds: Callable[[], object]) -> None:
        async def poll() -> None:
            while not holds():
                await asyncio.sleep(0.002)

        try:
            self.wait(poll())
        except TimeoutError:
            raise AssertionError(f"in vain: {self.diagnostics}, {self.messages}") from None

    def tell(self, method: str, params: object) -> None:
        async def send() -> None:
            self.client.protocol.notify(method, params)

        self.wait(send())

    def begin(self, method: str, params: object, id_: str | None = None) -> asyncio.Future[Any]:
        """Send a request; `wait` gives its answer."""

        async def send() -> asyncio.Future[Any]:
            return self.client.protocol.send_request_async(method, params, id_)

        return self.wait(send())

    def write(self, path: Path, text: str) -> None:
        """Open the file with this text, or change it to that. Nothing is saved."""
        if path in self.texts:
            file = lsp.VersionedTextDocumentIdentifier(1, path.as_uri())
            change = lsp.TextDocumentContentChangeWholeDocument(text)
            self.tell("textDocument/didChange", lsp.DidChangeTextDocumentParams(file, [change]))
        else:
            item = lsp.TextDocumentItem(path.as_uri(), "modelcheck", 0, text)
            self.tell("textDocument/didOpen", lsp.DidOpenTextDocumentParams(item))
        self.texts[path] = text

    def close(self, path: Path) -> None:
        del self.texts[path]
        file = lsp.TextDocumentIdentifier(path.as_uri())
        self.tell("textDocument/didClose", lsp.DidCloseTextDocumentParams(file))

    def ask(self, method: str, path: Path, at: str | None = None, **more: Any) -> Any:
        """A request about the file. `at` is a piece of its text, with `^` at the cursor."""
        method = f"textDocument/{method}"
        if at is not None:
            text = self.texts[path]
            more["position"] = position(text, text.index(at.replace("^", "")) + at.index("^"))
        file = lsp.TextDocumentIdentifier(path.as_uri())
        return self.wait(
            self.begin(method, lsp.METHOD_TO_TYPES[method][2](text_document=file, **more))
        )

    def click(self, command: lsp.Command, id_: str | None = None) -> asyncio.Future[Any]:
        params = lsp.ExecuteCommandParams(command.command, command.arguments)
        return self.begin("workspace/executeCommand", params, id_)

    def ids(self, path: Path) -> list[object] | None:
        """Of the diagnostics that the file shows."""
        found = self.diagnostics.get(path.as_uri())
        return None if found is None else [each.code for each in found]


def position(text: str, offset: int) -> lsp.Position:
    lines = re.split(r"\r\n|\r|\n", text[:offset])
    return lsp.Position(len(lines) - 1, len(lines[-1].encode("utf-16-le")) // 2)


@contextmanager
def started(
    root: Path, program: Sequence[str] = (sys.executable, "-m", "modelcheck")
) -> Iterator[Editor]:
    loop = asyncio.new_event_loop()
    editor = Editor(loop)
    editor.wait(editor.client.start_io(*program, "lsp"))
    able = lsp.ClientCapabilities(
        lsp.WorkspaceClientCapabilities(code_lens=lsp.CodeLensWorkspaceClientCapabilities(True)),
        window=lsp.WindowClientCapabilities(show_document=lsp.ShowDocumentClientCapabilities(True)),
    )
    try:
        editor.wait(editor.begin("initialize", lsp.InitializeParams(able, root_uri=root.as_uri())))
        editor.tell("initialized", lsp.InitializedParams())
        yield editor
    finally:
        editor.wait(editor.begin("shutdown", None))
        editor.tell("exit", None)
        editor.wait(editor.client.stop())
        loop.close()
