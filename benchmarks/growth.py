"""Times each command, the API, the pytest plugin and the language server at two sizes of input.

    python -m benchmarks.growth                    all rows
    python -m benchmarks.growth conform 'check*'   the rows that match

The second size is ten times the first. Times are processor seconds without start-up: each row first
runs at a tiny size, in the same process. A growth above 15 times is printed in bold.
"""

from __future__ import annotations

import io
import json
import os
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import chdir, contextmanager, redirect_stderr, redirect_stdout
from fnmatch import fnmatchcase
from functools import partial
from pathlib import Path
from typing import Any, NamedTuple
from urllib.request import ProxyHandler, build_opener

import psutil
import pytest

import modelcheck
from benchmarks import growing_inputs as inputs
from benchmarks import report
from benchmarks.cases import Failed
from modelcheck.frontends import cli

MOST_GROWTH = 15
WITHOUT_INPUT = ("new", "tour", "explain")
"""The commands that read nothing of the user's, and so have no row."""

_TINY = 2
_MODEL = "m.model"


class Row(NamedTuple):
    """One job. `write` creates its input of a size, and `run` returns the seconds that it takes."""

    name: str
    unit: str
    usual: int
    write: Callable[[int], object]
    run: Callable[[], float]


def _timed(work: Callable[[], object]) -> float:
    def seconds() -> float:
        times = os.times()
        return time.process_time() + times.children_user + times.children_system

    start = seconds()
    work()
    return seconds() - start


def _succeeding(main: Callable[[], object], expected: int = 0) -> float:
    """Time a function that returns or exits with a code, and hide its output. Raises Failed."""

    def work() -> None:
        with redirect_stdout(output), redirect_stderr(output):
            try:
                code = main()
            except SystemExit as exited:
                code = exited.code
        if code != expected:
            output.seek(0)
            raise Failed(f"exit code {code}:\n{output.read()[-1000:]}")

    output = io.TextIOWrapper(io.BytesIO(), "utf-8")
    return _timed(work)


def _commands(*lines: str) -> Callable[[], float]:
    """Return a function that runs command lines, and times the last."""
    return lambda: [_succeeding(partial(cli.entry_point, line.split())) for line in lines][-1]


def _audit() -> float:
    """Exit code 1 stands for the findings that this model has."""
    return _succeeding(lambda: cli.entry_point(["audit", _MODEL, "-j", "1"]), expected=1)


def _api() -> float:
    return _succeeding(lambda: 0 if modelcheck.check(_MODEL) else 1)


def _plugin() -> float:
    plugin = ("--disable-plugin-autoload", "-p", "modelcheck.frontends.pytest_plugin")
    return _succeeding(lambda: pytest.main(["-q", *plugin, "-p", "no:cacheprovider", "models"]))


@contextmanager
def _server(*arguments: str) -> Iterator[subprocess.Popen[bytes]]:
    command = [sys.executable, "-m", "modelcheck", *arguments]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    with subprocess.Popen(command, **pipes) as server:
        try:
            yield server
        finally:
            server.terminate()


def _spent(server: subprocess.Popen[bytes]) -> float:
    return sum(psutil.Process(server.pid).cpu_times()[:4])


def _browser() -> float:
    """Time the page of a long trace, after that of a short one has loaded the server's code."""
    with _server("browse", _MODEL, "--no-open") as server:
        address = next(w for line in server.stdout for w in line.split() if w.startswith(b"http"))
        root = "/".join(address.decode().split("/")[:4])
        for check in ("short", "long"):
            start = _spent(server)
            url = f"{root}/run?file={_MODEL}&check={check}"
            with build_opener(ProxyHandler({})).open(url) as page:
                if b"Within" not in page.read():
                    raise Failed("the page lacks the violation")
        return _spent(server) - start


def _language_server() -> float:
    """Time what an editor asks for after it has opened a file, once a small file was open."""

    def send(method: str, params: object, **number: int) -> None:
        body = json.dumps({"jsonrpc": "2.0", "method": method, "params": params, **number}).encode()
        server.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        server.stdin.flush()

    def ask(method: str, params: object) -> Any:
        send(method, params, id=1)
        while first := server.stdout.readline():
            while server.stdout.readline().strip():  # the other headers
                pass
            message = json.loads(server.stdout.read(int(first.split()[1])))
            if message.get("id") == 1:
                return message["result"]
        raise Failed("the server has ended")

    with _server("lsp") as server:
        ask("initialize", {"capabilities": {}})
        for name, text in (("small.model", inputs.jobs(_TINY)), (_MODEL, Path(_MODEL).read_text())):
            start = _spent(server)
            file = {"uri": Path(name).absolute().as_uri()}
            opened = {**file, "languageId": "modelcheck", "version": 1, "text": text}
            send("textDocument/didOpen", {"textDocument": opened})
            place = {"textDocument": file, "position": inputs.USE_OF_NEXT}
            place["context"] = {"includeDeclaration": True, "triggerKind": 1}
            place["options"] = {"tabSize": 2, "insertSpaces": True}
            for request in ("documentSymbol", "codeLens", "hover", "completion", "formatting"):
                ask(f"textDocument/{request}", place)
            if not ask("textDocument/references", place):
                raise Failed("no references were found")
        return _spent(server) - start


def _model(text: Callable[[int], str]) -> Callable[[int], object]:
    return lambda size: Path(_MODEL).write_text(text(size), "utf-8")


def _log(events: int) -> None:
    Path(_MODEL).write_text(inputs.PINGS, "utf-8")
    Path("log.jsonl").write_text(inputs.pings(events), "utf-8")


def _adapter(actions: int) -> None:
    Path(_MODEL).write_text(inputs.jobs(actions), "utf-8")
    Path("adapter.py").write_text(inputs.WORKER.replace("JOBS", str(actions)), "utf-8")


_JOBS = _model(inputs.jobs)
_LIVE_JOBS = _model(partial(inputs.jobs, with_liveness=True))
_CLIMB = _model(inputs.climb)
_CHECK_FOLDER = "check models -j 1 --cache cache"
_RECORD = f"record {_MODEL} long -j 1"

ROWS = (
    Row("check", "actions", 40, _JOBS, _commands(f"check {_MODEL} -j 1")),
    Row("check, liveness", "properties", 40, _LIVE_JOBS, _commands(f"check {_MODEL} -j 1")),
    Row("check, folder", "files", 5, inputs.write_folder, _commands(_CHECK_FOLDER)),
    Row("check, cached", "files", 5, inputs.write_folder, _commands(_CHECK_FOLDER, _CHECK_FOLDER)),
    Row("trace", "steps", 100, _CLIMB, _commands(f"trace {_MODEL} long --full -j 1")),
    Row("browse", "steps", 100, _CLIMB, _browser),
    Row("why-not", "steps", 100, _CLIMB, _commands(f"why-not {_MODEL} long rest --trace Within")),
    Row("record", "steps", 100, _CLIMB, _commands(_RECORD)),
    Row("replay", "steps", 100, _CLIMB, _commands(_RECORD, "replay counterexamples")),
    Row("simulate", "steps", 100, _CLIMB, _commands(f"simulate {_MODEL} long --steps 2000 -j 1")),
    Row("matrix", "cells", 4, _model(inputs.axis), _commands(f"matrix {_MODEL} -j 1")),
    Row("prove", "actions", 10, _JOBS, _commands(f"prove {_MODEL} -j 1")),
    Row("audit", "actions", 3, _LIVE_JOBS, _audit),
    Row("drive", "actions", 10, _adapter,
        _commands(f"drive {_MODEL} main -- {sys.executable} adapter.py")),
    Row("conform", "events", 4_500, _log, _commands(f"conform {_MODEL} main log.jsonl")),
    Row("format", "actions", 40, _JOBS, _commands(f"format {_MODEL}")),
    Row("list", "actions", 40, _JOBS, _commands(f"list {_MODEL}")),
    Row("lsp", "actions", 40, _JOBS, _language_server),
    Row("API", "actions", 40, _JOBS, _api),
    Row("pytest", "files", 5, inputs.write_folder, _plugin),
)  # fmt: skip


def measure(row: Row, size: int) -> float:
    """Return the seconds of a row at a size, in a new directory. Raises Failed."""
    with tempfile.TemporaryDirectory(prefix="benchmark-") as scratch, chdir(scratch):
        row.write(size)
        return row.run()


def main(patterns: Sequence[str]) -> int:
    """Print the table of the rows that match, or of all, and return the exit code."""
    rows = [row for row in ROWS if any(fnmatchcase(row.name, each) for each in patterns or ["*"])]
    if not rows:
        sys.exit(__doc__)
    # No row may profit from what another has compiled, or start a compiler that is not counted.
    os.environ.update(MODELCHECK_CACHE="off", MODELCHECK_BACKGROUND_COMPILE="off")
    print(f"{report.machine()}.\n\n| job | usual size | CPU s | at ten times | growth |")
    print("|---|---|--:|--:|--:|")
    code = 0
    for row in rows:
        try:
            _, usual, large = (measure(row, n) for n in (_TINY, row.usual, 10 * row.usual))
        except Failed as failure:
            print(f"Failed: {row.name}: {failure}")
            code = 1
            continue
        growth = large / usual
        factor = f"**{growth:.1f}**" if growth > MOST_GROWTH else f"{growth:.1f}"
        cells = f"{row.usual:,} {row.unit} | {usual:.2f} | {large:.2f} | {factor}"
        print(f"| {row.name} | {cells} |", flush=True)
    return code


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
