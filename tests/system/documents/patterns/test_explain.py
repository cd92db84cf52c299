"""`modelcheck explain` answers a question, and diagnostics lead there."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.report.help import explanations, glossary
from modelcheck.report.help.reference_pages import BY_SECTION, WHOLE
from modelcheck.report.help.topics import TOPICS, Topic, find, section
from tests.command import run
from tests.system.documents.test_language_page import ROOT, chapters

HEADINGS = {each.name: f"# {each.heading}\n" for each in TOPICS}


def explain(phrase: str, code: int = 0) -> str:
    result = run("explain", *phrase.split(), COLUMNS="100")
    assert result.code == code, result.both
    return result.both


@pytest.mark.parametrize(
    ("phrase", "topic"),
    [
        ("time-out", "timeout"),
        ("Time outs", "timeout"),
        ("crash with disk", "crash"),
        ("lossy network", "network"),
        ("network partition", "partition"),
        ("how do I model a majority?", "quorum"),
        ("leases", "lease"),
        ("bound", "bounds"),
        ("it does not finish", "does-not-finish"),
        ("UNDECIDED", "undecided"),
        ("TLA+", "tla"),
        ("GitHub Actions", "ci"),
    ],
)
def test_a_guess_finds_its_topic(phrase: str, topic: str) -> None:
    assert explain(phrase).startswith(HEADINGS[topic])


@pytest.mark.parametrize(
    ("topic", "command"), [("races", "modelcheck.drive("), ("pipeline", "modelcheck matrix ")]
)
def test_a_topic_that_the_skill_sends_agents_to_says_what_to_run(topic: str, command: str) -> None:
    assert command in explain(topic)


def test_no_word_of_a_topic_is_taken_by_another_or_by_a_diagnostic() -> None:
    for topic in TOPICS:
        for word in (topic.name, *topic.words.split(",")):
            assert explain(word).startswith(HEADINGS[topic.name]), word


def test_every_term_of_the_glossary_leads_somewhere() -> None:
    terms = glossary.terms((ROOT / "docs" / glossary.PAGE).read_text("utf-8"))
    assert {"deciding step", "blocks", "livelocks", "deadlock", "holds", "trace"} <= set(terms)
    for term in terms:
        assert "](" not in explain(term), term


@pytest.mark.parametrize("term", ["Lanes", "blocks", "livelock", "deciding step"])
def test_a_word_of_a_report_finds_its_definition(term: str) -> None:
    assert explain(term).startswith(f"# {term.lower().removesuffix('s')}")


def test_the_models_in_the_terminal_are_those_of_the_page() -> None:
    names = {each.heading: each.name for each in TOPICS}
    for chapter in chapters((ROOT / "docs" / "how-to" / "patterns.md",)):
        shown = explain(names[chapter.title])
        assert "\n".join(re.findall(r"^```model\n(.*?)^```", shown, re.M | re.S)) == chapter.text


def test_every_pattern_fits_the_terminal_and_has_no_raw_link() -> None:
    for shown in (explain(each.name) for each in TOPICS if each.page == "how-to/patterns.md"):
        assert "](" not in shown
        assert max(map(len, shown.splitlines())) <= 100


def test_a_section_is_set_for_a_terminal() -> None:
    page = (
        "## Before\n\nNo.\n\n## This\n\n"
        "See **all** of [that](tla.md#the-notes), `a b c`\nand [it](#how-do-i-choose-bounds).\n\n"
        "```model\n## A doc comment.\n\n[a](b)\n```\n\n"
        "![A terminal cannot show this](picture.svg)\n\n"
        "1. One that is too long for a line.\n2. Two.\n\n"
        "| a | b |\n|---|---|\n| `x \\| y` | z |\n\n## After\n\nNo.\n"
    )
    assert section(Topic("this", "This", ""), page, 30) == (
        "# This\n\n"
        "See all of that\n(docs/how-to/tla.md), `a b c`\nand it\n"
        "(`modelcheck explain bounds`).\n\n"
        "```model\n## A doc comment.\n\n[a](b)\n```\n\n"
        "1. One that is too long for a\n   line.\n2. Two.\n\n"
        "a        b\n-        -\n`x | y`  z"
    )


def test_the_topics_are_listed_first() -> None:
    for call in ("", "--list"):
        first_words = [line.partition(" ")[0] for line in explain(call).splitlines()]
        assert first_words[: len(TOPICS)] == list(HEADINGS)
        assert (set(explanations.summaries()) <= set(first_words)) == (call == "--list")


def test_an_id_is_explained_and_a_slip_gets_near_names() -> None:
    assert explain("two writes").startswith("# two-writes: ")
    assert "did you mean `quorum`" in explain("qorum", 2)
    assert "did you mean `unknown-name`" in explain("unknown-nme", 2)
    assert "lists the topics" in explain("zzz", 2)


def test_an_id_without_a_page_is_explained_in_one_line() -> None:
    assert explanations.page("semicolon") is None
    assert explain("semicolon").startswith("# semicolon: a line has a semicolon\n")
    assert "did you mean `semicolon`" in explain("semicolom", 2)


def test_whatever_names_a_page_names_one_that_exists() -> None:
    files = [*(ROOT / "modelcheck").rglob("*.py"), *(ROOT / "modelcheck").rglob("*.md")]
    text = "".join(each.read_text("utf-8") for each in [*files, *(ROOT / "docs").rglob("*.md")])
    named = set(re.findall(r"`modelcheck explain ([a-z-]+)`", text))
    terms = glossary.terms((ROOT / "docs" / glossary.PAGE).read_text("utf-8"))
    # An id without a page does not count: the reader would learn nothing from its summary.
    pages = filter(explanations.page, explanations.summaries())
    assert named and [e for e in named - {*WHOLE, *BY_SECTION, *pages, *terms} if not find(e)] == []


@pytest.mark.parametrize(
    ("line", "topic"),
    [
        ("  when timeout", "timeout"),
        ("  when now() > 1", "clock"),
        ("  sleep(5)", "clock"),
        ("  sleep 5", "clock"),
        ("  send(1)", "network"),
        ("  UNCHANGED box.x", "tla"),
        ("chan c = [2] of { byte }", "fifo"),
        ("active proctype A()", "promela"),
        ("  when timer", None),  # the file has a variable of that name
    ],
)
def test_a_word_that_the_language_lacks_leads_to_its_pattern(
    line: str, topic: str | None, tmp_path: Path
) -> None:
    text = f"protocol A\nstate\n  box\n    timer: bool = true\naction a\n  when true\n{line}\n"
    (path := tmp_path / "example.model").write_text(text, "utf-8")
    with pytest.raises(modelcheck.SpecError) as refused:
        modelcheck.load(path)
    (diagnostic,) = refused.value.diagnostics
    named = re.findall(r"`modelcheck explain (\S+)`", "".join(diagnostic.help))
    assert named == ([topic] if topic else [])


def test_a_link_leads_to_a_topic_only_if_it_names_the_page_of_that_topic() -> None:
    clock = "how-do-i-model-a-clock"
    page = f"## Title\n\n[ours](patterns.md#{clock}), [other](x.md#{clock})"
    text = section(Topic("title", "Title", "", page="how-to/scale.md"), page, 200)
    assert text.endswith("ours (`modelcheck explain clock`), other (docs/how-to/x.md)")
