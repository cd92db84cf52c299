"""A file's name and its doc comments cannot control a terminal, forge a line, or add markup."""

from __future__ import annotations

import os
import re
import subprocess
from pathlib import Path

import pytest
from cmarkgfm import github_flavored_markdown_to_html
from cmarkgfm.cmark import Options

from modelcheck.report import markup
from modelcheck.support.text import command_line
from tests.command import run

pytestmark = pytest.mark.skipif(os.name == "nt", reason="Windows allows no such names")

NAME = "a\x1b]0;TITLE\x07\x9b\u202e\udcff\nFORGED\n```\n<img src=x> ![i](x)\r"
FILE = f"{NAME}/{NAME}.model"

TEXT = """\
## <img src=x onerror=alert(1)> ![i](x) \\`<img src=x>` in `a < b`
protocol Named

axis A: bool

state
  s
    on:   bool = false

action flip
  s.on := not s.on

invariant Off
  not (s.on and A)

reachable On
  s.on

check unmet
  A = true
  expect holds

## <img src=x onerror=alert(2)>
check met
  A = true
  expect Off fails, On holds

proof Wrong
  for any A
  Off by induction
"""


@pytest.fixture(autouse=True)
def _files(here: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("GITHUB_WORKSPACE", raising=False)
    monkeypatch.setenv("GITHUB_STEP_SUMMARY", "summary.md")
    Path(NAME).mkdir()
    Path(FILE).write_text(TEXT, "utf-8")


def output_of(line: str) -> str:
    words = [word.replace("FILE", FILE).replace("NAME", NAME) for word in line.split()]
    result = run(*words)
    assert result.usage_error is None
    assert result.code in (0, 1, 2, 3), result.both
    return result.both


def assert_harmless(text: str) -> None:
    assert not re.search("[\x00-\x08\x0b-\x1f\x7f-\x9f\u202e]", text), text
    assert not re.search(r"(?m)^\s*FORGED", text), text


def rendered(markdown: str) -> str:
    """With raw HTML passed through, as many viewers do."""
    return str(github_flavored_markdown_to_html(markdown, Options.CMARK_OPT_UNSAFE))


def assert_no_markup(markdown: str) -> None:
    assert not re.search('<img src="?x', rendered(markdown)), markdown


@pytest.mark.parametrize(
    "lines",
    [
        "check FILE --stats --markdown out.md --junit out.xml --sarif out.sarif",
        "check FILE --format github",
        "check FILE --format json",
        "check FILE --emit layout",
        "check FILE --states 1",
        "check FILE Off",
        "check FILE.missing",
        "trace FILE met",
        "trace FILE met --format mermaid",
        "trace FILE met --svg NAME.svg --html NAME.html",
        "matrix FILE --html out.html",
        "matrix FILE --format markdown",
        "simulate FILE unmet",
        "why-not FILE met flip",
        "prove FILE --format github",
        "prove FILE --bounded 2",
        "record FILE; replay counterexamples; trace counterexamples",
        "record FILE; trace counterexamples --html NAME.report",
        "check FILE --html NAME.report",
        "list FILE",
        "format --check FILE",
        "new lock NAME.model",
    ],
)
def test_every_output_escapes_them(lines: str) -> None:
    for line in lines.split("; "):
        assert_harmless(output := output_of(line))
        if "--format markdown" in line:
            assert_no_markup(output)
    for path in Path().rglob("*"):
        if path.is_file() and path.suffix != ".model":
            assert_harmless(text := path.read_bytes().decode())
            if path.suffix == ".md":
                assert_no_markup(text)
            elif path.suffix in (".svg", ".xml"):
                assert "<img" not in text


def test_a_record_under_such_a_name_still_fits() -> None:
    output_of("record FILE met")
    assert output_of("replay counterexamples").startswith("PASS")


def test_a_doc_comment_keeps_its_code_and_emphasis() -> None:
    html = rendered(markup.paragraph("*Only* if `a < b`, or c < d & [e]"))
    assert html == "<p><em>Only</em> if <code>a &lt; b</code>, or c &lt; d &amp; [e]</p>\n"


def test_a_shell_reads_a_printed_command_back() -> None:
    words = [FILE, "it's \\ plain", "\t'\\"]
    line = command_line(["printf", "%s|", *words])
    assert line.isprintable()
    echoed = subprocess.run(["bash", "-c", line], capture_output=True, check=True).stdout
    assert os.fsdecode(echoed) == "".join(f"{word}|" for word in words)
