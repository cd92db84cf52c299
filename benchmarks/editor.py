"""Measures how long an editor waits for the language server, on the largest shipped file.

    python -m benchmarks.editor

Times are those of a client on the standard streams, from sending to having read the answer.
"""

from __future__ import annotations

import re
import time
from collections.abc import Callable
from functools import partial
from statistics import median

from lsprotocol import types as lsp

from modelcheck import shipped
from tests.system.editors.client import started

ROUNDS = 7
REST_SECONDS = 1.0
"""Enough for the server to close all checks."""


def main() -> None:
    path = max(shipped.protocols_directory().rglob("*.model"), key=lambda e: e.stat().st_size)
    text = path.read_text("utf-8")
    group, variable = re.findall(r"^  (\w+)\.(\w+) +:=", text, re.MULTILINE)[0]
    at = f"  {group}.^{variable} "
    times: dict[str, list[float]] = {}

    def timed(what: str, do: Callable[[], object]) -> None:
        begun = time.perf_counter()
        do()
        times.setdefault(what, []).append(1000 * (time.perf_counter() - begun))

    with started(shipped.protocols_directory().parent) as editor:
        ask = partial(editor.ask, path=path)
        requests = {
            "hover": partial(ask, "hover", at=at),
            "definition": partial(ask, "definition", at=at),
            "references": partial(ask, "references", at=at, context=lsp.ReferenceContext(True)),
            "completion": partial(ask, "completion", at=at),
            "outline": partial(ask, "documentSymbol"),
            "lenses": partial(ask, "codeLens"),
            "format": partial(ask, "formatting", options=lsp.FormattingOptions(2, True)),
            "rename": partial(ask, "rename", at=at, new_name="other_name"),
        }

        def edit(line: str, then: Callable[[], object]) -> None:
            editor.write(path, text.replace("\nstate\n", f"\n{line}\nstate\n"))
            then()

        def shows(*ids: str) -> Callable[[], None]:
            return partial(editor.until, lambda: editor.ids(path) == list(ids))

        for each in range(ROUNDS + 1):
            if each == 1:
                times.clear()  # the first round has loaded everything
            wrong, unused = f"let x{each} = y", f"let x{each} = 1"
            timed("keystroke, then diagnostics", partial(edit, wrong, shows("unknown-name")))
            edit(unused, shows("unused-name"))
            time.sleep(REST_SECONDS)
            for what, request in requests.items():
                timed(what, request)
            for what in ("completion", "hover"):
                timed(f"keystroke, then {what}", partial(edit, f"# {what}", requests[what]))
    print(
        f"{path.name}, {text.count(chr(10))} lines\n\n| | median, ms | slowest, ms |\n|---|--:|--:|"
    )
    for what, taken in sorted(times.items(), key=lambda each: each[0].startswith("key")):
        print(f"| {what} | {median(taken):.0f} | {max(taken):.0f} |")


if __name__ == "__main__":
    main()
