"""Every command that a document shows is run, and prints what the document shows.

A ```console block holds commands (`$ ...`), each with its output below it. A line `...` in the
output stands for any number of lines; durations may differ, and the summary line may omit its
duration; `$ echo $?` shows the exit code of the command before it, which otherwise must be 0. The
```pycon blocks of a document are one Python session.
`pytest --accept tests/system/documents/test_readme.py` rewrites the outputs that differ.
"""

from __future__ import annotations

import doctest
import os
import re
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

import pytest
from attrs import frozen

from tests.command import run
from tests.markers import nightly_if
from tests.stopped_clock import STOPPED_TIME

from .elision import updated

ROOT = Path(__file__).resolve().parents[3]
DOCUMENTS = [ROOT / "README.md", *sorted((ROOT / "docs").rglob("*.md"))]

ELSEWHERE = ("python3 -m venv ", "bash .ci/run")
"""Installing is tested in `packaging/`; the tests do not run the tests."""

BLOCK = re.compile(r"^```(?P<kind>\w+)\n(?P<text>.*?)^```$", re.MULTILINE | re.DOTALL)
DURATION = re.compile(
    r"\b\d+(\.\d+)? (ms|s|min)\b|(?<=ed in )\d+\.\d+s.*|(?<=by bounded search up to )\d steps"
)
"""How long something took, or how far the solver came in its time."""
SUMMARY = re.compile(r"^(?P<counts>\d[\w ,]*) in \d+\.\d s(?=;|$)")
"""The last line of a run, up to its remarks: `2 passed, 1 failed in 0.6 s`."""
SHELL = frozenset("|&;<>$`*")


@frozen
class Command:
    """One command as a document shows it, with its output and the exit code it is to end with."""

    document: str
    line: int
    text: str
    output: str
    code: int

    @property
    def words(self) -> list[str]:
        words = shlex.split(self.text, comments=True)
        assert not SHELL & set("".join(words)), "no shell is used, so that this runs anywhere"
        match words:
            case ["modelcheck", *rest]:
                return [sys.executable, "-m", "modelcheck", *rest]
            case ["python" | "python3", *rest]:
                return [sys.executable, *rest]
            case ["pytest", *_]:
                return [sys.executable, "-m", *words]
            case _:
                return words


def blocks(kind: str, documents: list[Path] = DOCUMENTS) -> list[tuple[Path, int, str]]:
    """The blocks of one kind: the document, the line of the first character, the text."""
    return [
        (path, text.count("\n", 0, match.start("text")) + 1, match["text"])
        for path in documents
        if path.exists()
        for text in [path.read_text("utf-8")]
        for match in BLOCK.finditer(text)
        if match["kind"] == kind
    ]


def commands(documents: list[Path] = DOCUMENTS) -> list[Command]:
    found: list[Command] = []
    for path, first_line, text in blocks("console", documents):
        if path == ROOT / "README.md" or path.name == "tutorial.md":
            continue  # test_tutorial.py follows these
        name = path.relative_to(ROOT).as_posix()
        assert text.startswith("$ "), f"{name}:{first_line}: a block begins with a command"
        here: list[Command] = []
        for part in re.finditer(r"^\$ (?P<command>.*)\n(?P<output>(?:(?!\$ ).*\n)*)", text, re.M):
            output = part["output"]
            if part["command"] == "echo $?":
                last = here.pop()
                here.append(Command(name, last.line, last.text, last.output, int(output)))
                continue
            line = first_line + text.count("\n", 0, part.start())
            here.append(Command(name, line, part["command"], output, 0))
        found += here
    return found


def execute(command: Command) -> tuple[str, int]:
    match command.words:
        case [_, "-m", "modelcheck", *arguments]:
            ran = run(*arguments, cwd=ROOT, NO_COLOR="1")
            return ran.both, ran.code
        case _:
            return run_in_a_process(command)


def run_in_a_process(command: Command) -> tuple[str, int]:
    environment = {k: v for k, v in os.environ.items() if k not in ("FORCE_COLOR", "PYTHONPATH")}
    environment |= {"NO_COLOR": "1", "COLUMNS": "100", "PYTHONIOENCODING": "utf-8"}
    done = subprocess.run(
        command.words,
        cwd=ROOT,
        env=environment,
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        encoding="utf-8",
        timeout=1500,
        check=False,
    )
    return done.stdout, done.returncode


def same(shown: str, real: str) -> bool:
    """Whether the real output is the shown one, `...` and durations aside."""
    pattern = "".join(
        r"(?:.*\n)*?" if line.strip() == "..." else re.escape(_plain(line)) + r"\n"
        for line in shown.strip("\n").split("\n")
    )
    real = "".join(f"{_plain(line)}\n" for line in real.strip("\n").split("\n"))
    return re.fullmatch(pattern, real) is not None


def _plain(line: str) -> str:
    return DURATION.sub("N s", SUMMARY.sub(r"\g<counts>", line.rstrip()))


def sessions() -> dict[str, list[Command]]:
    """The commands by the id of their test.

    Those of a document that use the folder `build/` depend on each other, so they share a test.
    """
    found: dict[str, list[Command]] = {}
    for command in commands():
        if not command.text.startswith(ELSEWHERE):
            name = "build/" if " build/" in command.text else command.text
            found.setdefault(f"{command.document}: {name}", []).append(command)
    return found


SESSIONS = sessions()

EXPENSIVE = re.compile(
    r"pipelines\.md|(pictures|ci|counterexamples|tla)\.md: build/|BALLOTS=5|epoch_log|pytest "
    r"|terms\.model|kafka_transactions"
)
"""The ids of the sessions that take more than two seconds."""


@pytest.mark.usefixtures("as_in_a_terminal")
@pytest.mark.parametrize(
    "session",
    nightly_if(
        lambda case: bool(EXPENSIVE.search(case.id)),
        [pytest.param(session, id=name) for name, session in SESSIONS.items()],
    ),
)
def test_a_command_prints_what_the_document_shows(session: list[Command], accept: bool) -> None:
    # What an earlier run has left there, such as a checkpoint, would change the output.
    for command in session:
        for path in (ROOT / word for word in command.words if word.startswith("build/")):
            if path.is_dir():
                shutil.rmtree(path)
    for command in session:
        output, code = execute(command)
        place = f"{command.document}:{command.line}"
        assert code == command.code, f"{place}\n{output}"
        if same(command.output, output):
            continue
        if accept:
            rewrite(command, updated(command.output, output))
        else:
            assert output == command.output, place


def rewrite(command: Command, output: str) -> None:
    """Replace the output that a document shows for a command."""
    path = ROOT / command.document
    prompt = f"$ {command.text}\n"
    text = path.read_text("utf-8")
    path.write_text(text.replace(prompt + command.output, prompt + output, 1), "utf-8")


def test_accepting_an_output_keeps_what_is_left_out() -> None:
    shown = "holds  a\n...\nstep 2 of 2\n  old note\n...\n1 of 1 check\n"
    real = "PASS  a\nstep 1\nstep 2 of 2\n  new note\n  help\n\n1 check passed\n"
    assert updated(shown, real) == "PASS  a\n...\nstep 2 of 2\n  new note\n...\n1 check passed\n"


def test_a_summary_line_is_accepted_and_compared_without_the_stopped_time() -> None:
    real = "2 passed in 0.0 s; 1 from the cache\n"
    shown = updated("1 passed in 0.4 s\n", real)
    assert shown == "2 passed; 1 from the cache\n"
    assert same(shown, real)
    assert not same("1 passed; 1 from the cache\n", real)
    assert not same("2 passed\n", real)


def test_no_document_shows_the_stopped_clock_of_the_tests() -> None:
    folders = ("docs", "examples", "modelcheck", "specs", "benchmarks", "counterexamples")
    pages = [
        *ROOT.glob("*.md"),
        *(page for name in folders for page in (ROOT / name).rglob("*.md")),
    ]
    assert [page for page in pages if STOPPED_TIME in page.read_text("utf-8")] == []


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "path", list(dict.fromkeys(path for path, _, _ in blocks("pycon"))), ids=lambda path: path.name
)
def test_a_python_session_runs_as_shown(path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(ROOT)
    names: dict[str, object] = {}
    for _, line, session in blocks("pycon", [path]):
        test = doctest.DocTestParser().get_doctest(session, names, path.name, str(path), line - 1)
        report: list[str] = []
        runner = doctest.DocTestRunner(optionflags=doctest.ELLIPSIS)
        failed, tried = runner.run(test, out=report.append, clear_globs=False)
        names = test.globs
        assert tried
        assert not failed, "".join(report)


def test_every_link_leads_somewhere() -> None:
    examples = [*(ROOT / "examples").glob("**/README.md"), ROOT / "examples" / "bugs-found.md"]
    others = [
        *ROOT.glob("[A-Z]*.md"),
        *(ROOT / name / "README.md" for name in ("tests", "specs", "protocols")),
    ]
    for path in [*DOCUMENTS, *examples, *others]:
        text = path.read_text("utf-8")
        for target in re.findall(r"\]\(([^)\s]+)\)", text):
            file, _, anchor = target.partition("#")
            if "://" in file:
                continue
            other = (path.parent / file) if file else path
            assert other.exists(), f"{path.name}: {target}"
            if anchor:
                assert anchor in anchors(other.read_text("utf-8")), f"{path.name}: {target}"


def test_the_index_lists_every_page_of_docs() -> None:
    index = ROOT / "docs" / "README.md"
    listed = re.findall(r"^- \[.+?\]\((.+?)\)", index.read_text("utf-8"), re.MULTILINE)
    pages = {path.relative_to(index.parent).as_posix() for path in index.parent.rglob("*.md")}
    assert pages - set(listed) == {index.name}


def test_the_readme_of_the_library_links_to_each_of_its_files() -> None:
    linked = re.findall(r"\]\((\w+\.model)\)", (ROOT / "specs" / "README.md").read_text("utf-8"))
    assert sorted(linked) == sorted(path.name for path in (ROOT / "specs").glob("*.model"))


def anchors(text: str) -> set[str]:
    """The anchors that headings get where documents are read."""
    headings = re.findall(r"^#+ (.*)$", text, re.MULTILINE)
    return {re.sub(r"[^\w\- ]", "", h).lower().replace(" ", "-") for h in headings}
