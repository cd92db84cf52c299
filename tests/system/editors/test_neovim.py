"""A real editor: Neovim, set up as documented. Its recorded session needs no Neovim."""

from __future__ import annotations

import json
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

import pytest

from tests.system.leader import LEADER

from .test_colours import ROOT, scopes

HERE = Path(__file__).resolve().parent
RECORDED = HERE / "neovim.json"
SERVER = [sys.executable, "-m", "modelcheck", "lsp"]


def messages(stream: IO[bytes]) -> Iterator[dict[str, Any]]:
    length = 0
    while line := stream.readline():
        if line.startswith(b"Content-Length"):
            length = int(line.split()[1])
        elif not line.strip():
            yield json.loads(stream.read(length))


def has_neovim() -> bool:
    if os.name == "nt" or not shutil.which("nvim"):
        return False
    return subprocess.run(["nvim", "--clean", "-es", "+if !has('nvim-0.11') | cq | endif", "+q"],
                          stdin=subprocess.DEVNULL, check=False).returncode == 0  # fmt: skip


def test_a_session_in_neovim(tmp_path: Path, accept: bool) -> None:
    if not has_neovim():
        pytest.skip("needs Neovim 0.11")
    (setup,) = re.findall(
        r"```lua\n(.*?)```", (ROOT / "docs/how-to/editors.md").read_text("utf-8"), re.S
    )
    (tmp_path / "init.lua").write_text(setup.replace("/path/to/modelcheck", str(ROOT)))
    (tmp_path / "leader.model").write_text(LEADER, "utf-8")
    program = tmp_path / "modelcheck"
    program.write_text(f'#!/bin/sh\ntee asked | "{sys.executable}" -m modelcheck "$@" | tee told\n')
    program.chmod(0o700)
    homes = {f"XDG_{each}_HOME": str(tmp_path / each) for each in ("CONFIG", "DATA", "STATE")}
    subprocess.run(
        ["nvim", "--headless", "-n", "-u", "init.lua", "-S", str(HERE / "session.lua")],
        cwd=tmp_path,
        env=os.environ | homes | {"PATH": f"{tmp_path}{os.pathsep}{os.environ['PATH']}"},
        stdin=subprocess.DEVNULL,
        timeout=300,
        check=True,
    )
    seen = json.loads((tmp_path / "seen.json").read_text("utf-8"))
    colours = seen.pop("colours", [])
    verdict, *notes = seen.pop("verdict").split("; note on `fenced`: ")
    assert verdict == "fenced: PASS holds: 1,080 states, depth 15"
    assert notes[0].startswith("checked only within the limit")
    assert seen == {
        "diagnostic": ["unknown-constructor", "Nod"],
        "formatted": "fault suspect(n in Node)",
        "renamed": "let rules",
        "hover": "```model\nlet rules(n: Node): bool\n```",
        "completion": ["fence", "value"],
    }
    lines = [scopes(line) for line in LEADER.split("\n")]
    assert len(colours) > 500
    for row, column, group in colours:
        scope = lines[row - 1][column - 1].removesuffix(".modelcheck")
        assert group == "modelcheck" + re.sub(r"\W", "", scope.title()), (row, column)
    if accept:
        record(tmp_path)


def record(folder: Path) -> None:
    """Each message of the editor, with the server's answer; the checks are not run again."""
    with (folder / "asked").open("rb") as asked, (folder / "told").open("rb") as told:
        answers = {each["id"]: each for each in messages(told) if "method" not in each}
        sent = [
            e for e in messages(asked) if e.get("method") not in (None, "workspace/executeCommand")
        ]
    sent[0]["params"] |= {"processId": None}
    lines = ",\n".join(json.dumps([each, answers.get(each.get("id"))]) for each in sent)
    RECORDED.write_text(f"[\n{lines}\n]\n".replace(folder.as_uri(), "FOLDER"), "utf-8")


@pytest.mark.nightly
def test_the_recorded_session_gets_the_same_answers(tmp_path: Path) -> None:
    session = json.loads(RECORDED.read_text("utf-8").replace("FOLDER", tmp_path.as_uri()))
    with subprocess.Popen(SERVER, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as server:
        assert server.stdin and server.stdout
        answers = (each for each in messages(server.stdout) if "method" not in each)
        for message, wanted in session:
            body = json.dumps(message).encode()
            server.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
            server.stdin.flush()
            if wanted is not None:
                answer = next(answers)
                for each in (answer, wanted) if message["method"] == "initialize" else ():
                    del each["result"]["serverInfo"]["version"]
                assert answer == wanted, message["method"]
        assert server.wait(120) == 0
