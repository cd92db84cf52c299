"""The syntax sheet, the skill for coding agents, and the references that `explain` prints."""

from __future__ import annotations

import re
import tomllib
from pathlib import Path

import pytest
import yaml

import modelcheck
from modelcheck.frontends.cli import program
from modelcheck.language.resolve.symbols.builtins import BUILTINS
from modelcheck.report.help.markdown_source import FENCED
from modelcheck.report.help.reference_pages import BY_SECTION, FOLDERS, WHOLE
from modelcheck.report.help.topics import TOPICS
from tests.command import run

from .test_language_page import ROOT, Chapter, chapters, checked

SYNTAX = ROOT / "docs" / "reference" / "syntax.md"
SKILL = ROOT / "docs" / "SKILL.md"
MISTAKES = [
    (wrong, right.replace("\\|", "|"))
    for wrong, right in re.findall(
        r"^\| `(.+?)` \| `(.+?)` \|",
        SYNTAX.read_text("utf-8").partition("### Wrong and right syntax")[2],
        re.MULTILINE,
    )
]
CORRECT = Path(__file__).with_name("mistakes.model")


def explain(*words: str) -> str:
    result = run("explain", *words)
    assert result.code == 0, result.both
    return result.both


def test_the_skill_is_short_and_stands_alone() -> None:
    text = explain("skill")
    assert text == SKILL.read_text("utf-8")
    _, front_matter, body = text.split("---\n", 2)
    declared = yaml.safe_load(front_matter)
    assert declared["name"] == "modelcheck" and len(declared["description"]) <= 1024
    assert len(body.split()) < 1500
    assert "](" not in body, "it is copied to a place where links lead nowhere"


def test_explain_answers_what_the_skill_asks_it() -> None:
    phrases = re.findall(r"`modelcheck explain ([a-z -]+)`", SKILL.read_text("utf-8"))
    assert len(phrases) > 8
    for phrase in phrases:
        assert explain(*phrase.split())


@pytest.mark.parametrize("word", BY_SECTION)
def test_the_sections_in_the_contents_have_every_code_block_of_a_reference(word: str) -> None:
    headings = [line.strip() for line in explain(word).splitlines()[1:]]
    sections = [explain(word, heading) for heading in headings]
    assert [each.partition("\n")[0] for each in sections] == [f"# {each}" for each in headings]
    page = (ROOT / "docs" / BY_SECTION[word]).read_text("utf-8")
    printed = "".join(sections)
    blocks = FENCED.findall(page[page.index("\n## ") :])
    assert blocks or word != "language"  # the other references link to their examples
    assert [each for each in blocks if each not in printed] == []


def test_a_part_of_a_heading_finds_its_section_and_an_unknown_one_the_contents() -> None:
    assert explain("language", "fresh").startswith("# Fresh types\n")
    assert explain("reference/writing-modules", "modules").startswith("# Modules\n")
    assert explain("language", "monads") == explain("language", "(") == explain("language")


def test_the_wheel_has_every_reference_page_and_the_page_of_every_topic() -> None:
    project = tomllib.loads((ROOT / "pyproject.toml").read_text("utf-8"))
    included = project["tool"]["hatch"]["build"]["targets"]["wheel"]["force-include"]
    for page in (*WHOLE.values(), *BY_SECTION.values(), *FOLDERS, *(each.page for each in TOPICS)):
        name = page.partition("/")[0]
        assert included[f"docs/{name}"] == f"modelcheck/shipped/docs/{name}"


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("chapter", chapters((SYNTAX, SKILL)), ids=lambda each: each.title)
def test_an_example_passes_its_checks(chapter: Chapter, tmp_path: Path) -> None:
    assert checked(chapter, tmp_path)


def test_the_proof_on_the_syntax_sheet_succeeds(tmp_path: Path) -> None:
    (chapter,) = (each for each in chapters((SYNTAX,)) if each.title == "Proofs")
    (path := tmp_path / "example.model").write_text(chapter.text, "utf-8")
    assert run("prove", str(path)).code == 0


def test_the_syntax_sheet_shows_every_keyword_and_built_in_function() -> None:
    grammar = (ROOT / "modelcheck" / "language" / "parse" / "grammar.lark").read_text("utf-8")
    grammar = re.sub(r"^//.*", "", grammar, flags=re.MULTILINE)
    keywords = set(re.findall(r'"([a-z][a-z-]*)"', grammar))
    # The other keywords are regular expressions that begin with their alternatives.
    for alternatives in re.findall(r"^[A-Z]+\.2: /\(?([a-z|]+)", grammar, re.MULTILINE):
        keywords |= set(alternatives.split("|"))
    assert {"protocol", "k-induction", "durable", "limit"} <= keywords

    # The prose of a comment does not count, but code that it quotes does.
    page = SYNTAX.read_text("utf-8")
    code = [re.sub(r"#.*", "", block) for block in FENCED.findall(page)]
    code += re.findall(r"`([^`\n]+)`", page)
    shown = set(re.findall(r"[a-z][a-z_-]*", " ".join(code)))
    assert (keywords | BUILTINS.keys()) - shown == set()


def test_the_table_of_mistakes_is_found() -> None:
    assert len(MISTAKES) > 20


@pytest.mark.parametrize(("wrong", "right"), MISTAKES)
def test_the_correct_code_in_a_row_is_accepted_and_the_wrong_code_is_rejected(
    wrong: str, right: str, tmp_path: Path
) -> None:
    # The formatter aligns consecutive updates, and the table does not.
    text = re.sub(r"(?<=\S) +", " ", CORRECT.read_text("utf-8"))
    (path := tmp_path / "example.model").write_text(text, "utf-8")
    modelcheck.load(path)
    path.write_text(text.replace(right, wrong), "utf-8")
    with pytest.raises(modelcheck.SpecError):
        modelcheck.load(path)


def test_the_commands_and_options_of_the_skill_exist() -> None:
    calls = re.findall(r"`modelcheck ([a-z-]+)([^`]*)`", SKILL.read_text("utf-8"))
    assert calls
    for command, arguments in calls:
        known = {name for each in program.commands[command].params for name in each.opts}
        assert set(re.findall(r"--[a-z-]+", arguments)) <= {*known, "--help"}
