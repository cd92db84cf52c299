"""The server as an editor sees it."""

from __future__ import annotations

import importlib
import json
import os
import re
import signal
import subprocess
import sys
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import psutil
import pytest
from lsprotocol import types as lsp
from pygls.exceptions import JsonRpcException, JsonRpcRequestCancelled
from pygls.uris import to_fs_path

from modelcheck.language.loading import loader, shipped
from modelcheck.support.diagnostics import SpecError
from tests.command import run
from tests.markers import release_after
from tests.system.leader import LEADER
from tests.unit.report.diagnostics.documents import MAIN, examples, spelled, write_files

from .client import Editor, position

pytestmark = pytest.mark.xdist_group("editor")

LIBRARY = "## Twice as much.\nlet double(x: int) = x + x\n"
USER = """\
protocol User
import "./library.model" (double)
state
  store
    value: 0..4 = double(1)
action add
  store.value := 2
check small
  expect holds
"""


def saved(editor: Editor, path: Path, text: str) -> Path:
    path.write_text(text, "utf-8", newline="")
    editor.write(path, text)
    return path


@pytest.fixture
def leader(editor: Editor, tmp_path: Path) -> Path:
    return saved(editor, tmp_path / "leader.model", LEADER)


def lenses(editor: Editor, path: Path, name: str) -> list[lsp.Command]:
    commands = (each.command for each in editor.ask("codeLens", path))
    return [each for each in commands if each.arguments[1] == name]


# --- diagnostics ---------------------------------------------------------------------


def test_a_byte_order_mark_in_a_buffer_is_no_error(editor: Editor, tmp_path: Path) -> None:
    path = saved(editor, tmp_path / "marked.model", "\ufeff" + LEADER.replace("check ", "chek ", 1))
    editor.until(lambda: editor.ids(path))
    editor.write(path, "\ufeff" + LEADER)
    editor.until(lambda: editor.ids(path) == [])


DOCUMENTS = {id: example.document() for id, example in examples().items()}

WITHOUT_SEARCH = (
    "invisible-character",  # from the lexer, at a character that is not ASCII
    "missing-operand",  # from the parser
    "empty-file",  # with no text to point at
    "unknown-name",  # from the resolver
    "two-writes",  # with a second place
    "import-cycle",  # in another file
    "unused-name",  # a warning
    "initial-range",  # only with the settings of a check
    "unknown-goal",  # in a proof
    "for-any-fold",  # in the model of a proof
)
"""Diagnostics that reach the editor in different ways. `unit/report/diagnostics` tests them all."""

WITH_SEARCH = [
    id
    for id, document in DOCUMENTS.items()
    if document.of("model", "bad")
    and any(
        e.body.startswith("$ modelcheck check example.model\n") for e in document.of("console")[:1]
    )
]
NOTES = {
    "after-error",
    "at-limit",
    "idle-fault",
    "maybe-not-shortest",
    "removed-rule",
    "within-constraint",
}
"""The ids of `WITH_SEARCH` that stand for a note below a result line, and not for a diagnostic."""


def bad_example(id: str, folder: Path) -> str:
    """Write the files that the bad example of an id imports, and return its own text."""
    write_files(DOCUMENTS[id], folder)
    return spelled(DOCUMENTS[id].of("model", "bad")[0].body)


def shown(editor: Editor, folder: Path) -> set[tuple[Any, ...]]:
    return {
        (uri, each.code, each.message.split("\n")[0], repr(each.range), each.severity)
        for uri, found in editor.diagnostics.items()
        for each in found
        if uri.startswith(f"{folder.as_uri()}/")
    }


def told(path: Path, command: str = "check") -> set[tuple[Any, ...]]:
    """The diagnostics of the command line, in the same form."""
    result = run(command, str(path), "--format", "json")
    found = set()
    for each in json.loads(result.out)["diagnostics"]:
        start = {"line": 1, "column": 1}
        place = each["primary"] or {"file": path, **start, "end": start}
        source = loader.read_source(file := Path(place["file"]).absolute())
        offsets = (source.line_start(at["line"]) + at["column"] - 1 for at in (place, place["end"]))
        range_ = lsp.Range(*(position(source.text, at) for at in offsets))
        severity = 1 if each["severity"] == "error" else 2
        found.add((file.as_uri(), each["id"], each["headline"], repr(range_), severity))
    return found


@pytest.mark.parametrize("id", WITHOUT_SEARCH)
def test_a_diagnostic_of_the_command_line_is_at_the_same_place(
    id: str, editor: Editor, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    text = bad_example(id, tmp_path)
    path = saved(editor, tmp_path / MAIN, text)
    # A module that is first imported during the patch would keep `_no_search` for later tests.
    importlib.import_module("modelcheck.frontends.commands.prove")
    monkeypatch.setattr("modelcheck.engines.search.dispatch.search", _no_search)
    wanted = {each for each in told(path) if each[1] != "no-checks"}
    if "\nproof " in text and id not in {each[1] for each in wanted}:
        wanted |= told(path, "prove")  # only `prove` rejects what is wrong with a proof's model
    assert id in {each[1] for each in wanted}
    editor.until(lambda: shown(editor, tmp_path) == wanted)
    editor.ask("hover", path, "^")  # names are looked for in a wrong file too


def _no_search(*_: object, **__: object) -> None:
    raise SpecError([])


@pytest.mark.ci_cases(1)
@pytest.mark.sample(5)
@pytest.mark.parametrize("id", release_after(12, WITH_SEARCH))
def test_what_takes_a_search_is_at_the_same_place_after_a_run(
    id: str, editor: Editor, tmp_path: Path
) -> None:
    text = bad_example(id, tmp_path)
    path = saved(editor, tmp_path / MAIN, text)
    command = lsp.Command("", "modelcheck.run", arguments=[path.as_uri(), ""])
    editor.wait(editor.click(command))
    report = run("check", str(path), "--stats").both  # with the notes on limits
    # The editor marks every violation. The report explains one, and `trace` each of the others.
    document = json.loads(run("check", str(path), "--format", "json").out)
    others = [
        run("trace", str(path), check["name"], result["name"]).both
        for file in document["files"]
        for check in file.get("checks", ())
        if len(check["unexpected"]) > 1
        for result in check["properties"]
        if result["verdict"] in ("fails", "blocks", "livelocks")
    ]
    explained = "\n".join([report, *others])
    wanted = re.findall(r"^\w+\[([\w-]+)\].*\n(?: *--> .*:(\d+):(\d+))?", explained, re.MULTILINE)
    found = [
        (each.code, str(each.range.start.line + 1), str(each.range.start.character + 1))
        for each in editor.diagnostics[path.as_uri()]
    ]
    # A note below a result line has no place in the file, so it is in the message after the run.
    notes = re.findall(r"^ +note: (.*)", report, re.MULTILINE)
    assert [note for note in notes if note not in editor.messages[-1]] == []
    assert notes if id in NOTES else id in [code for code, _, _ in found]
    assert {code for code, _, _ in found} == {code for code, _, _ in wanted}
    assert {each for each in wanted if each[1]} <= set(found)
    brief = re.findall(r"^warning\[([\w-]+)\].*:(\d+)\)$", explained, re.MULTILINE)
    assert set(brief) <= {(code, line) for code, line, _ in found}


def test_columns_count_utf16_units_whatever_ends_a_line(editor: Editor, tmp_path: Path) -> None:
    path = tmp_path / "wide.model"
    (tmp_path / "😀.model").write_text(LIBRARY, "utf-8")
    editor.write(path, '# é😀\r\n\r\nimport "./😀.model" (double, nothing)\r\n')
    editor.until(lambda: editor.ids(path))
    (found,) = editor.diagnostics[path.as_uri()]
    assert (found.code, repr(found.range)) == ("unknown-import", "2:29-2:36")
    assert repr(editor.ask("hover", path, "(^double").range) == "2:21-2:27"


def test_an_import_counts_as_the_editor_has_it(editor: Editor, tmp_path: Path) -> None:
    (library := tmp_path / "library.model").write_text(LIBRARY.replace("x + x", "x + y"))
    editor.write(user := tmp_path / "user.model", USER)
    editor.until(lambda: editor.ids(library) == ["unknown-name"])
    editor.write(library, LIBRARY.replace("x + x", "9 * x"))
    editor.until(lambda: (editor.ids(library), editor.ids(user)) == ([], ["initial-range"]))
    editor.close(library)
    editor.until(lambda: (editor.ids(library), editor.ids(user)) == (["unknown-name"], []))
    editor.close(user)
    editor.until(lambda: editor.ids(library) == [])


# --- names ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("at", "parts"),
    [
        (
            "store.^fence := t",
            ["fence: Token = 0", "writes with a lower token", "- `0..2` in `fenced`, `"],
        ),
        ("and ^t >= store", ["t: Token", "`0..2`"]),
        ("^leads(a)", ["let leads(n: Node): bool"]),
        ("expect ^NoLostUpdate", ["step NoLostUpdate on accept(w)", "Every accepted write"]),
        ("not ^FRESH_TOKENS", ["bool = true", "`FRESH_TOKENS = false` in `reused_token`"]),
        ("without ^fence_on", ["fence_on_takeover: store.fence := t"]),
    ],
)
def test_hover_has_type_range_and_comment(
    editor: Editor, leader: Path, at: str, parts: list[str]
) -> None:
    for _ in range(10_000):  # the ranges come when the checks are closed
        said = editor.ask("hover", leader, at).contents.value
        if all(part in said for part in parts):
            return
    pytest.fail(said)


def test_definition_leads_into_shipped_files(editor: Editor) -> None:
    text = 'protocol P\nimport "network.model" (Network)\nuse Network(Message = bool) as votes\n'
    editor.write(
        path := Path("/nowhere/p.model").absolute(), text + "action a\n  votes.send(true)\n"
    )
    network = shipped.specs_directory() / "network.model"
    (found,) = editor.ask("definition", path, "votes.^send")
    line = network.read_text("utf-8").split("\n")[found.range.start.line]
    assert (found.uri, line) == (network.as_uri(), "  effect send(m: Message)")
    assert repr(editor.ask("definition", path, "^votes.send")[0].range) == "2:31-2:36"
    assert editor.ask("definition", path, '"net^work')[0].uri == network.as_uri()
    with pytest.raises(JsonRpcException, match="belongs to the shipped file network"):
        editor.ask("rename", path, "votes.^send", new_name="post")


def test_names_are_found_beside_a_syntax_error(editor: Editor, leader: Path) -> None:
    editor.write(leader, LEADER.replace("when not n.up", "when not ("))
    (found,) = editor.ask("definition", leader, "^leads(a)")
    assert LEADER.split("\n")[found.range.start.line].startswith("let leads")


def test_references_and_rename_reach_files_that_are_not_open(
    editor: Editor, tmp_path: Path
) -> None:
    (user := tmp_path / "user.model").write_text(USER)
    (tmp_path / "other.model").write_text(LIBRARY)
    library = saved(editor, tmp_path / "library.model", LIBRARY)
    uses = editor.ask("references", library, "^double", context=lsp.ReferenceContext(False))
    assert [(e.uri, e.range.start.line) for e in uses] == [(user.as_uri(), 1), (user.as_uri(), 4)]
    edits = editor.ask("rename", library, "^double", new_name="twice").changes
    assert {uri: len(each) for uri, each in edits.items()} == {
        library.as_uri(): 1,
        user.as_uri(): 2,
    }
    with pytest.raises(
        JsonRpcException, match=r"in user\.model: `store` is both imported and declared"
    ):
        editor.ask("rename", library, "^double", new_name="store")


@pytest.mark.parametrize(
    ("typed", "offered"),
    [
        ("action a(m in Node)\n  when m.^", "up role"),
        ("action a\n  store.f^", "fence value"),
        ("action a(w in network.writes)\n  if not (w.by.^", "up role"),
        ("action a(w in network.^", "writes"),
        ("invariant I\n  (forall v in network.writes where v.^", "by token value"),
        ("invariant I\n  empty({k.^ | k in Node})", "up role"),
        ("step S on accept(x)\n  x.^", "by token value"),
        ("action a(m in Node)\n  when m.role is ^", "Idle Elected Leading Waiting some none not"),
        ("action a(m in Node)\n  when m.role is Elected(e) and ^", "m e store leads size ..."),
        ("let f(k: ^", "Token bool ..."),
        ("check c\n  without ^", "fence_on_takeover NoLostUpdate ..."),
        ("check c\n  faults ^", "suspect crash none only"),
        ("check c\n  expect No^", "NoLostUpdate holds ..."),
        ("check c like ^", "fenced read_before_fence reused_token"),
        ('import "network.model" (^', "Network Fifo"),
        ('import "net^', "network.model ..."),
        ("inv^", "invariant action ..."),
        ("# store.^", ""),
    ],
)
def test_completion_works_in_a_line_that_does_not_parse(
    editor: Editor, leader: Path, typed: str, offered: str
) -> None:
    editor.ask("documentSymbol", leader)
    editor.write(leader, LEADER.replace("stops when", f"{typed.replace('^', '')}\n\nstops when"))
    labels = {each.label for each in editor.ask("completion", leader, f"{typed}\n\nstops")}
    wanted = set(offered.split())
    assert labels >= wanted - {"..."} if "..." in wanted else labels == wanted
    assert not labels & {"t", "w", "seen"}, "bound elsewhere"


def test_format_keeps_line_ends_and_leaves_alone_what_does_not_parse(
    editor: Editor, leader: Path
) -> None:
    options = lsp.FormattingOptions(2, True)
    assert not editor.ask("formatting", leader, options=options)
    editor.write(leader, "sort   A\r\nlet x=1\r\n")
    (edit,) = editor.ask("formatting", leader, options=options)
    assert (repr(edit.range), edit.new_text) == ("0:0-2:0", "sort A\r\nlet x = 1\r\n")
    editor.write(leader, "sort   A\nlet x=\n")
    assert not editor.ask("formatting", leader, options=options)


def test_the_outline_has_declarations_with_their_parts(editor: Editor, leader: Path) -> None:
    outline = {each.name: each for each in editor.ask("documentSymbol", leader)}
    assert [each.name for each in outline["Node"].children] == ["up", "role"]
    assert len(outline["Role"].children) == 4 and not outline["Write"].children
    assert [outline[name].detail for name in ("crash", "fenced")] == ["fault", "check"]


# --- runs ----------------------------------------------------------------------------


def test_a_lens_shows_verdict_and_picture_until_the_next_edit(editor: Editor, leader: Path) -> None:
    text = LEADER.replace("when w.token >= store.fence", "when true")
    editor.write(leader, text)
    (command,) = lenses(editor, leader, "fenced")
    editor.wait(editor.click(command))
    assert editor.messages == ["save leader.model first: a check reads the file from disk"]
    leader.write_text(text, "utf-8")
    editor.wait(editor.click(command))
    verdict, picture = lenses(editor, leader, "fenced")
    assert verdict.title.startswith("FAIL expected to hold, but")
    assert "step" in editor.ids(leader)
    editor.wait(editor.click(picture))
    editor.until(lambda: editor.shown)
    assert "accept(Write(" in Path(to_fs_path(editor.shown.pop())).read_text("utf-8")
    editor.write(leader, LEADER)
    assert [each.title for each in lenses(editor, leader, "fenced")] == ["Run"]
    editor.until(lambda: editor.ids(leader) == [])


@pytest.mark.parametrize(("most", "verdict"), [(2, "PASS proved"), (1, "FAIL violated")])
def test_a_lens_proves(editor: Editor, tmp_path: Path, most: int, verdict: str) -> None:
    (tmp_path / "library.model").write_text(LIBRARY)
    proof = f"invariant Low\n  store.value <= {most}\nproof Always\n  Low by induction\n"
    path = saved(editor, tmp_path / "user.model", USER + proof)
    editor.wait(editor.click(*lenses(editor, path, "Always")))
    assert [each.title for each in lenses(editor, path, "Always")] == [verdict]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("by", ["lens", "edit"])
def test_a_run_blocks_nothing_and_is_never_green_if_stopped(
    editor: Editor, tmp_path: Path, by: str
) -> None:
    endless = USER.replace("0..4", "0..1000000000000").replace(":= 2", "+= 1")
    (tmp_path / "library.model").write_text(LIBRARY)
    path = saved(editor, tmp_path / "user.model", endless)
    (command,) = lenses(editor, path, "small")
    refreshes, answer = editor.refreshes, editor.click(command)
    editor.until(lambda: editor.refreshes > refreshes)
    (stop,) = lenses(editor, path, "small")
    assert stop.title == "Running: stop" and not answer.done()
    if by == "lens":
        editor.wait(editor.click(stop))
    else:
        editor.write(path, f"{endless}\n")
    editor.wait(answer)
    assert lenses(editor, path, "small")[0].title[0] in "R?"
    assert not [e for e in psutil.Process().children(recursive=True) if str(path) in e.cmdline()]


def searches_of(path: Path) -> list[psutil.Process]:
    found = []
    for child in psutil.Process().children(recursive=True):
        with suppress(psutil.NoSuchProcess):
            found += [child] if str(path) in child.cmdline() else []
    return found


@pytest.mark.nightly
def test_a_cancelled_request_ends_its_search(editor: Editor, tmp_path: Path) -> None:
    endless = USER.replace("0..4", "0..1000000000000").replace(":= 2", "+= 1")
    (tmp_path / "library.model").write_text(LIBRARY)
    path = saved(editor, tmp_path / "user.model", endless)
    (command,) = lenses(editor, path, "small")
    refreshes, answer = editor.refreshes, editor.click(command, "the run")
    editor.until(lambda: editor.refreshes > refreshes)
    assert searches_of(path)
    editor.tell("$/cancelRequest", lsp.CancelParams("the run"))
    with pytest.raises(JsonRpcRequestCancelled):
        editor.wait(answer)
    editor.until(lambda: editor.refreshes > refreshes + 1 and not searches_of(path))
    assert [lens.title for lens in lenses(editor, path, "small")] == ["Run"]


@pytest.mark.nightly
@pytest.mark.parametrize("shuts_down", [True, False])
def test_the_server_follows_the_protocol_on_shutdown_and_exit(shuts_down: bool) -> None:
    messages = [{"id": 1, "method": "initialize", "params": {"capabilities": {}}}]
    if shuts_down:
        late = {"textDocument": {"uri": "untitled:a"}}
        messages.append({"id": 2, "method": "shutdown"})
        messages.append({"id": 3, "method": "textDocument/codeLens", "params": late})
    messages.append({"method": "exit"})
    bodies = [json.dumps({"jsonrpc": "2.0", **message}).encode() for message in messages]
    sent = b"".join(b"Content-Length: %d\r\n\r\n%b" % (len(body), body) for body in bodies)
    command = [sys.executable, "-m", "modelcheck", "lsp"]
    done = subprocess.run(command, input=sent, capture_output=True, check=False)
    assert done.returncode == (0 if shuts_down else 1) and b"Traceback" not in done.stderr
    if shuts_down:
        last = json.loads(done.stdout.rpartition(b"\r\n\r\n")[2])
        assert (last["id"], last["error"]["code"]) == (3, lsp.ErrorCodes.InvalidRequest)


@pytest.mark.nightly
@pytest.mark.parametrize("to_main_thread", [True, False])
def test_a_signal_ends_the_server_while_its_input_is_open(to_main_thread: bool) -> None:
    if not to_main_thread and sys.platform != "linux":
        pytest.skip("only Linux lets `kill` choose a thread")
    command = [sys.executable, "-m", "modelcheck", "lsp"]
    body = b'{"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": {"capabilities": {}}}'
    with subprocess.Popen(
        command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0
    ) as server:
        server.stdin.write(b"Content-Length: %d\r\n\r\n%b" % (len(body), body))
        server.stdout.readline()
        if to_main_thread:
            server.terminate()
        else:
            process = psutil.Process(server.pid)
            time.sleep(0.5)  # for the event loop to become idle, which is the hard case
            reader = next(thread for thread in process.threads() if thread.id != server.pid)
            os.kill(reader.id, signal.SIGTERM)
        assert server.wait(120) != 0


@pytest.mark.nightly
def test_without_pygls_the_command_says_what_to_install() -> None:
    code = (
        "import sys; sys.modules['pygls'] = None\n"
        "from modelcheck.frontends.cli import entry_point; entry_point(['lsp'])"
    )
    done = subprocess.run([sys.executable, "-c", code], capture_output=True, text=True, check=False)
    assert (done.returncode, done.stdout) == (2, "")
    assert "error[missing-extra]: the language server needs pygls" in done.stderr
    assert "pip install '.[lsp]'" in " ".join(done.stderr.split())
