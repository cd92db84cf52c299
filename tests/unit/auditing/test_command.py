"""The exit codes of `modelcheck audit`, its JSON, and its reports for CI."""

from __future__ import annotations

import json
import re

import pytest

import modelcheck
from modelcheck.auditing.report.json_output import record
from modelcheck.auditing.report.verdict import notes, verdict_text
from tests.command import run
from tests.reporters import StopWhen

from .models import (
    DEPOSITS,
    DOCS,
    DRAINED,
    TANK,
    UNCOVERED,
    audited,
)


@pytest.fixture
def audit(tmp_path):
    def run_audit(text: str, *options: str):
        (tmp_path / "example.model").write_text(text, "utf-8")
        return run("audit", "example.model", "-j", "1", *options, cwd=tmp_path)

    return run_audit


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "options", "code", "shown"),
    [
        (TANK, [], 0, "3 mutants: 3 killed"),
        (UNCOVERED, [], 1, "error[missing-property]"),
        (DRAINED, [], 0, "clean, 1 remark"),
        (DRAINED, ["--strict"], 1, "error[survivor]"),
        (DRAINED[:-1] + "  # audit(survivor): fine\n", ["--strict"], 0, "clean, 1 accepted"),
        (TANK.replace("level < 2", "level < 3"), [], 1, "not audited"),
        (TANK, ["--line", "1"], 2, "error[nothing-to-audit]"),
        (TANK, ["missing"], 2, "error[unknown-check]"),
        (TANK, ["--seconds", "0"], 3, "UNDECIDED"),
    ],
    ids=[
        "clean",
        "finding",
        "remark",
        "strict",
        "accepted",
        "check fails",
        "no mutant",
        "no such check",
        "no time",
    ],
)
def test_the_exit_code(audit, text, options, code, shown):
    ran = audit(text, *options)
    assert ran.code == code, ran
    assert shown in ran.out + ran.err


@pytest.mark.slow
def test_the_json_has_the_results_and_only_documented_keys(audit):
    (file,) = json.loads(audit(DEPOSITS, "--format", "json").out)["files"]
    found = file["audit"]
    assert (found["verdict"], found["stopped"]) == ("clean", False)
    assert (found["findings"], {each["id"] for each in found["remarks"]}) == ([], {"survivor"})
    (tolerance,) = found["tolerance"]
    arrives = next(each for each in tolerance["properties"] if each["name"] == "Arrives")
    (fails,) = arrives["fails"]
    # Both requests are sent and lost.
    assert (arrives["holds"], fails["faults"], fails["steps"]) == ([{"drop": 1}], {"drop": 2}, 4)
    page = (DOCS / "reference" / "json.md").read_text("utf-8")
    section = page.partition("## Audit\n")[2].partition("\n## ")[0]
    keys = {*found, *tolerance, *arrives, *fails, *found["mutants"][0]}
    assert keys | {*found["larger_instances"][0]} <= set(re.findall(r"`(\w+)`", section))


@pytest.mark.slow
def test_the_example_passes_a_strict_audit_with_the_property_from_the_guide(audit):
    guide = (DOCS / "how-to" / "audit.md").read_text("utf-8")
    text = DEPOSITS + "\n" + guide.partition("```model\n")[2].partition("```")[0]
    text += "# audit(survivor) `network.request := false`: just another duplicate\n"
    text += "# audit(survivor) `client.attempts < 2`: more retries are safe\n"
    assert audit(text, "--strict").code == 0


def test_the_markdown_summary_has_the_findings(audit, tmp_path):
    assert audit(UNCOVERED, "--markdown", "summary.md").code == 1
    summary = (tmp_path / "summary.md").read_text("utf-8")
    assert "audit in example.model" in summary.replace("\\", "")
    assert "no property depends on any update" in summary


COUNTER = """\
protocol Counter
sort Node
state
  each Node
    done: bool = false
  box
    n: 0..2 = 0
action go(x in Node)
  when not x.done
  x.done := true
  box.n += 1
stops when true
invariant Sum
  box.n == (count x in Node: x.done)
check two
  Node = 2
  expect holds
"""


def test_a_larger_instance_in_which_the_protocol_has_a_runtime_error_is_not_claimed():
    audit = audited(COUNTER, lines=[11])
    assert audit.verdict == "no findings"
    assert record(audit)["larger_instances"][0]["errors"] == ["range"]
    why = "has a runtime error in the protocol itself (range)"
    text = " ".join(modelcheck.describe(audit).split())
    assert f"note: two with Node = 3 {why}" in text and "nothing fails in" not in text
    assert "larger instances tried" not in text
    assert "no findings; larger sizes not fully searched" in verdict_text(audit)
    thorough = audited(COUNTER, lines=[11], thorough=True)
    assert (thorough.verdict, bool(thorough)) == ("undecided", False)
    assert [each.description for each in thorough.caveats.open] == [f"two with Node = 3 {why}"]


@pytest.mark.parametrize(
    ("settings", "cause"),
    [
        ({"seconds": 0}, "seconds: 0"),
        ({"seconds": 60, "reporter": StopWhen(lambda _: True)}, "an interruption"),
    ],
    ids=["time limit", "interruption"],
)
def test_a_check_that_is_stopped_names_the_cause(settings, cause):
    text = TANK.replace("0..3", "0..9999999").replace("< 2", "< 9999999").replace("<= 2", ">= 0")
    audit = audited(text, **settings)
    assert f"stopped by {cause}" in modelcheck.describe(audit)
    assert len(audit.outcomes[0].stop_reasons) == 1


def test_an_audit_of_some_checks_says_what_it_did_not_examine():
    text = TANK + "\ncheck again\n  expect holds\n"
    assert "`redundant-control` were not examined" in notes(audited(text, "small"))[0]
    assert not any("not examined" in each for each in notes(audited(TANK, "small")))


def test_an_audit_of_a_failing_protocol_does_not_blame_the_selection_for_what_it_left_out():
    text = TANK.replace("<= 2", "<= 1")
    assert not any("need all checks" in each for each in notes(audited(text, lines=[8])))


def test_the_junit_file_has_the_duration(audit, tmp_path):
    assert audit(TANK, "--junit", "out.xml").code == 0
    times = re.findall(r'<testcase [^>]*time="([^"]+)"', (tmp_path / "out.xml").read_text("utf-8"))
    assert float(times[0]) > 0
