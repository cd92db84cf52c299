"""The pictures of a matrix do not share one time limit, which a large matrix would exceed."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path

import pytest

from modelcheck.frontends.browse.server import Server
from modelcheck.frontends.commands.interruption import interruption
from tests.command import run

MODEL = """\
protocol Counter
axis FAST: bool
state
  box
    x: 0..2 = 0
action add
  box.x := min(box.x + (if FAST then 2 else 1), 2)
invariant Small
  box.x < 2
check main
  FAST = true
  expect Small fails
"""


@pytest.mark.parametrize("command", ["browse --no-open", "matrix --html page.html"])
def test_a_slow_picture_takes_no_time_from_the_next_cell(
    command: str, here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    had_time: list[bool] = []

    def use_all_time(*_: object, **__: object) -> str:
        had_time.append(not interruption.item_is_over())
        interruption.start_item(0)
        return ""

    def serve(server: Server, answer: Callable[[str, str], str], _is_over: object) -> None:
        server.server_close()
        answer("matrix", "file=counter.model")

    monkeypatch.setattr("modelcheck.frontends.browse.documents.svg", use_all_time)
    monkeypatch.setattr(Server, "serve", serve)
    (here / "counter.model").write_text(MODEL, "utf-8")
    run(*command.split(), "counter.model")
    interruption.start_item(None)
    assert had_time == [True, True]
