"""The examples on the page of patterns do what its text says, and its tables are valid code."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.frontends.cli import program
from modelcheck.language.loading.loader import format_source
from modelcheck.report.help.topics import TOPICS
from modelcheck.support.source import Source
from tests.searching import plain_search
from tests.system.documents.test_language_page import ROOT, chapters, checked, read_page

PAGE = ROOT / "docs" / "how-to" / "patterns.md"
TEXT = PAGE.read_text("utf-8")
SCALE = PAGE.with_name("scale.md").read_text("utf-8")
NAMES = {each.heading: each.name for each in TOPICS if each.page == "how-to/patterns.md"}
PATTERNS = {NAMES[each.title]: each for each in chapters((PAGE,))}
SPECIAL_CASES = {"Links": "Partition"}
"""A module of a pattern, and the cheaper one that its section says the full example uses."""


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize("topic", PATTERNS)
def test_the_checks_of_a_pattern_come_out_as_expected(topic: str, tmp_path: Path) -> None:
    text = PATTERNS[topic].text
    assert format_source(Source("example.model", text)) == text
    assert len(checked(PATTERNS[topic], tmp_path)) >= 2


@pytest.mark.ci_cases(5)
@pytest.mark.parametrize(
    ("topic", "right", "wrong", "check", "expected"),
    [
        ("timeout", "the server\n", "\n  when not server.up\n", "late_answer", "Final holds"),
        ("timeout", "fair action time_out", "fault time_out", "correct", "deadlock"),
        (
            "clock",
            "= TIMEOUT\n\nfair action tick\n  on_time: when leader.next_beat > 0\n",
            "= TIMEOUT\n    now: 0..50 = 0\n\n"
            "fair action tick\n  on_time: when leader.next_beat > 0\n  follower.now += 1\n",
            "patient",
            "range",
        ),
        ("lease", "n.writing := true", "n.writing := false", "perfect_clocks", "holds"),
        (
            "crash",
            "n.in_memory := true",
            "n.in_memory := true\n  n.on_disk := true",
            "acknowledges_early",
            "holds",
        ),
        (
            "partition",
            "without needs_majority",
            "without needs_majority\n  faults none",
            "split_brain",
            "holds",
        ),
        ("retry", "strongly fair", "fair", "correct", "AtLeastOnce livelocks"),
        ("fairness", "strongly fair", "fair", "correct", "EveryoneGetsIt livelocks"),
        ("bounds", "limit service", "when service", "large_enough", "deadlock"),
        (
            "bounds",
            "fresh\n",
            "fresh\n  Node = 1\n",
            "reused_token",
            "Unique holds, Takeover fails",
        ),
    ],
)
def test_a_mistake_has_the_effect_that_the_text_warns_of(
    topic: str, right: str, wrong: str, check: str, expected: str, tmp_path: Path
) -> None:
    text = PATTERNS[topic].text
    assert text.count(right) == 1
    text = text.replace(right, wrong) + f"\ncheck mistaken like {check}\n  expect {expected}\n"
    (path := tmp_path / "example.model").write_text(text, "utf-8")
    file = modelcheck.load(path)
    assert plain_search(file["mistaken"]).as_expected
    assert not plain_search(file[check]).as_expected


@pytest.mark.nightly
def test_the_election_holds_after_any_faults_that_end_within_its_limit(tmp_path: Path) -> None:
    (path := tmp_path / "example.model").write_text(PATTERNS["election"].text, "utf-8")
    result = modelcheck.check(path, "correct")
    assert result and result.verdict == "holds" and result["Elects"].within_limits.is_established
    assert result.finite_faults == ["early_timeout", "drop"]


@pytest.mark.parametrize(("terms", "timeouts"), [(2, 1), (4, 3)])
def test_too_few_terms_for_the_budgets_still_pass(
    terms: int, timeouts: int, tmp_path: Path
) -> None:
    text = PATTERNS["election"].text
    assert text.count("MAX = 3 ") == 1
    budgets = f"faults early_timeout = {timeouts}, drop = 1\n  MAX = {terms} "
    (path := tmp_path / "example.model").write_text(text.replace("MAX = 3 ", budgets), "utf-8")
    outcome = plain_search(modelcheck.load(path)["correct"])
    assert outcome.as_expected and outcome["Elects"].without_limits.is_proved


@pytest.mark.parametrize(
    ("right", "wrong"),
    [
        ("fair action time_out", "strongly fair action time_out"),
        ("not standby.heard and ", ""),  # the pattern for a deadline
    ],
)
def test_the_timer_that_traffic_resets_shows_a_hang_that_a_mistake_hides(
    right: str, wrong: str, tmp_path: Path
) -> None:
    text = PATTERNS["watchdog"].text
    assert len(checked(PATTERNS["watchdog"], tmp_path)) == 2
    assert text.count(right) == 1
    (path := tmp_path / "mistaken.model").write_text(text.replace(right, wrong), "utf-8")
    assert plain_search(modelcheck.load(path)["stalled_but_talking"]).verdict == "holds"


@pytest.mark.nightly
def test_a_fair_source_with_a_limit_always_fills_the_last_batch(tmp_path: Path) -> None:
    text = PATTERNS["workload"].text.replace("when source.sent <", "limit source.sent <")
    (path := tmp_path / "example.model").write_text(text, "utf-8")
    result = modelcheck.check(path, "no_timer")["Written"]
    assert result.verdict.value == "holds" and result.without_limits.is_proved


@pytest.mark.nightly
def test_the_pattern_with_links_passes_its_audit(tmp_path: Path) -> None:
    (path := tmp_path / "example.model").write_text(PATTERNS["partition"].text, "utf-8")
    audit = modelcheck.audit(path)
    assert audit and not audit.findings, modelcheck.describe(audit)


def test_a_pattern_has_5_to_15_lines_below_its_name() -> None:
    for title, blocks in read_page(PAGE):
        for _, text in blocks[:1]:
            assert 5 <= len([line for line in text.splitlines()[1:] if line]) <= 15, title


def test_every_section_has_a_mistake_and_a_shipped_protocol() -> None:
    for section in re.split(r"^## ", TEXT, flags=re.M)[1:]:
        assert "**The usual mistake**" in section
        links = re.findall(r"\[([^\]]+)\]\(\.\./\.\./protocols/(\S+)\.model\)", section)
        assert links and all(text == name for text, name in links)
        for used in re.findall(r"^use (\w+)\(", section, re.M):
            part = SPECIAL_CASES.get(used, used)
            assert f"\nuse {part}(" in (ROOT / f"protocols/{links[0][1]}.model").read_text("utf-8")


def test_the_options_on_the_page_are_options_of_check() -> None:
    known = {name for each in program.commands["check"].params for name in each.opts}
    assert set() < set(re.findall(r"`(--[a-z-]+|-[A-Z])", TEXT)) <= known


def test_the_code_in_the_tables_is_part_of_a_file_that_is_accepted() -> None:
    path = Path(__file__).with_name("translations.model")
    assert modelcheck.load(path).warnings == ()
    accepted = re.sub(r"#.*", "", path.read_text("utf-8"))
    cells = re.findall(r"^\| .* \| (.*) \|$", TEXT.partition("\n## ")[2], re.M)
    pieces = [each.replace("\\|", "|") for cell in cells for each in re.findall("`(.+?)`", cell)]
    assert len(pieces) > 60
    missing = [p for p in pieces if not re.search(rf"(?<!\w){re.escape(p)}(?!\w)", accepted)]
    assert missing == []


def stored_states(text: str, name: str, tmp_path: Path, **sizes: int) -> int:
    """The states that a check stores, which must pass."""
    (path := tmp_path / "example.model").write_text(text, "utf-8")
    outcome = plain_search(modelcheck.load(path).instance(name, sizes))
    assert outcome.verdict == "holds" and outcome.stats.measured is not None
    return outcome.stats.measured.stored


PAXOS = (ROOT / "protocols/consensus/paxos.model").read_text("utf-8")


@pytest.mark.nightly
def test_paxos_without_its_dead_promises_has_the_stated_size(tmp_path: Path) -> None:
    text = PAXOS
    for hunk in SCALE.partition("```diff\n")[2].partition("```")[0].split("...\n"):
        lines = hunk.splitlines(keepends=True)
        old = "".join(line[1:] for line in lines if line[0] != "+")
        assert text.count(old) == 1
        text = text.replace(old, "".join(line[1:] for line in lines if line[0] != "-"))
    assert f"leave {stored_states(text, 'larger', tmp_path, Acceptor=5):,} stored states" in SCALE


@pytest.mark.release
def test_the_remedies_have_the_stated_effects(tmp_path: Path) -> None:
    five = stored_states(PAXOS, "larger", tmp_path, Acceptor=5)
    assert f"stored states of {five:,}" in SCALE
