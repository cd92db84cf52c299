"""`show`, `summary` and `setting`: the lanes, verdicts and repairs of modules."""

from __future__ import annotations

import json
from pathlib import Path
from unittest.mock import patch

import pytest
from attrs import evolve

from modelcheck.core.model.model import Check
from modelcheck.core.model.pipeline import Pipeline
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.running.runner import Runner
from modelcheck.report.checks import modules
from modelcheck.support.limits import Limits
from tests import command
from tests.command import run
from tests.forking import run_forking
from tests.rendering import fully_explained, picture_of_finding
from tests.searching import plain_search

from .small import refused, small_protocol

STAGES = """\
protocol Mailing

template Counter(most: int)
  state
    counter
      tried: 0..3 = 0
  action attempt(next in 1..3)
    when next == counter.tried + 1 and next <= most
    counter.tried := next
  stops when counter.tried >= most
  show tried = counter.tried

template Sender(attempts: 0..3 = 2, is_loud: bool = false, is_fast: bool = false,
    crashes: bool = true)
  requires not is_fast otherwise "too fast"
  assumption no_timeouts unless attempts > 1
  use Counter(most = if crashes then attempts else 1) as loop
  let sent = loop.tried
  setting attempts in {1, 2}, is_loud, is_fast

template Promise(copies: int)
  invariant Once
    copies <= 1
    otherwise "duplicates: `{self}` has {copies}"
  invariant Few
    copies <= 5
  summary "at most once"
  show copies = [1 | i in 1..3 where i <= copies]

template Inbox(sent: int, deduplicates: bool = false)
  assumption no_spam
  use Promise(copies = if deduplicates then min(sent, 1) else sent)
  setting deduplicates

use Sender() as mail
use Inbox(sent = mail.sent) as home
use Inbox(sent = mail.sent) as work
use Inbox(sent = mail.sent, deduplicates = true) as phone
"""
CHECK = "check only\n  expect holds\n"


def searched(check: Check, limits: Limits | None = None) -> Outcome:
    return plain_search(check, limits, "reference")


def said(text: str, limits: Limits | None = None) -> list[str]:
    return modules.phrases(fully_explained(searched(small_protocol(text)["only"], limits)))


def printed(folder: Path, *words: str) -> tuple[int, str]:
    (folder / "mailing.model").write_text(STAGES + CHECK, "utf-8")
    ran = command.run(words[0], "mailing.model", *words[1:], cwd=folder)
    return ran.code, ran.out + ran.err


def test_each_module_has_a_verdict_and_each_symptom_one_trace(tmp_path: Path) -> None:
    code, output = printed(tmp_path, "check", "--engine", "reference")
    assert code == 1 and output.splitlines()[:4] == [
        "FAIL  only  expected to hold, but it fails for `home` and `work`",
        "      home   duplicates: `home` has 2",
        "      work   duplicates: `work` has 2",
        "      phone  at most once in the model",
    ]
    assert output.count("violated[") == 1 and "copies <= 1" not in output
    assert "modelcheck matrix mailing.model only" in output
    assert "\nnot modelled: " in output, "the module that holds rests on its assumptions"
    assert "\n  phone  no_spam\n" in printed(tmp_path, "check", "--engine=reference", "--stats")[1]
    assert "warning" not in output


def test_json_and_the_summary_for_ci_have_the_verdicts(tmp_path: Path) -> None:
    options = "--engine", "reference", "--format", "json", "--junit", "out.xml"
    (check,) = json.loads(printed(tmp_path, "check", *options)[1])["files"][0]["checks"]
    assert check["modules"][1:] == [
        {"name": "work", "verdict": "fails", "text": ["duplicates: `work` has 2"]},
        {"name": "phone", "verdict": "holds", "text": ["at most once in the model"]},
    ]
    assert "phone: at most once in the model" in (tmp_path / "out.xml").read_text("utf-8")


@pytest.mark.parametrize(
    "text",
    [
        STAGES.replace("counter.tried >= most", "false"),  # a deadlock
        STAGES.replace("tried: 0..3", "tried: 0..1"),  # a runtime error
        STAGES.replace("copies <= 5", "copies > 7 implies copies <= 5"),  # never triggered
    ],
)
def test_a_module_is_undecided_if_its_properties_hold_for_a_bad_reason(text: str) -> None:
    assert said(text + CHECK)[-1] == "phone: undecided"


def test_the_summary_needs_a_whole_search_and_every_property() -> None:
    assert said(STAGES + CHECK, Limits(depth=2))[-1] == "phone: undecided"
    assert said(f"{STAGES}{CHECK}  without phone.Few\n")[-1] == (
        "phone: no violation in the model, but the check leaves out `phone.Few`"
    )
    assert "at most once" not in said(f"{STAGES}{CHECK}  without phone.Few, phone.Once\n")[-1]


@pytest.mark.parametrize("has_sinks", [False, True])
def test_a_failure_does_not_end_the_search_for_other_sinks(has_sinks: bool) -> None:
    check = small_protocol(STAGES.replace("Sender()", "Sender(attempts = 3)") + CHECK)["only"]
    if not has_sinks:
        check = evolve(check, model=evolve(check.model, pipeline=Pipeline()))
    with patch("modelcheck.engines.reference.engine.STATES_OF_A_FAILED_CHECK", 1):
        assert searched(check).complete == has_sinks


def test_a_module_is_one_lane_with_what_it_shows() -> None:
    check = small_protocol(STAGES + CHECK)["only"]
    result = searched(check)["home.Once"]
    picture = picture_of_finding(check, result)
    assert [lane.name for lane in picture.lanes] == ["mail", "home", "work", "phone"]
    last = picture.rows[-1]
    assert (last.text, last.actor, picture.rows[0].cells) == ("mail.attempt", "mail", {})
    assert list(last.named.values()) == ["tried 2", "copies 1, 1", "copies 1, 1", "copies 1"]
    assert [lane.variables for lane in picture.lanes[:2]] == [("Sender",), ("Inbox",)]
    assert [e.name for e in picture_of_finding(check, result, only=["home"]).lanes] == ["home"]
    whole = picture_of_finding(check, result, full=True)
    assert [lane.name for lane in whole.lanes] == ["mail.loop"]
    assert whole.rows[-1].text.startswith("mail.loop.attempt(")


@pytest.mark.slow
def test_each_change_has_the_whole_time_limit(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    limits = list[float | None]()
    monkeypatch.setattr(
        type(interruption), "start_item", lambda _, limit, *__: limits.append(limit)
    )
    _, output = printed(tmp_path, "matrix", "--seconds", "500")
    assert "Tried 6 settings" in output and limits.count(500) > 6


@pytest.mark.slow
def test_matrix_prints_the_repairs_and_keeps_the_status_of_the_check(tmp_path: Path) -> None:
    code, output = printed(tmp_path, "matrix", "--format", "json")
    (entry,) = json.loads(output)["files"][0]["repairs"]
    _, work = entry["modules"]
    holding = [change["setting"] for each in work["repairs"] for change in each["changes"]]
    assert work["repairs"][0]["assumes"] == ["no_timeouts"]
    assert code == 1 and holding == ["attempts", "deduplicates"]


def test_an_interrupted_matrix_names_the_assumptions_of_its_verdicts(tmp_path: Path) -> None:
    text = (
        STAGES.replace("Sender()", "Sender(attempts = 1)") + CHECK + CHECK.replace("only", "late")
    )
    (tmp_path / "mailing.model").write_text(text, "utf-8")
    first = searched(small_protocol(text)["only"])
    with patch.object(Runner, "decide", side_effect=[first, KeyboardInterrupt]):
        ran = command.run("matrix", "mailing.model", cwd=tmp_path)
    assert ran.code == 130
    assert "PASS  only" in ran.out and "not modelled: " in ran.out


def test_stages_without_proof_files_get_the_default_proof(tmp_path: Path) -> None:
    code, output = printed(tmp_path, "prove")
    assert code == 1 and "violated[invariant]: home.Once" in output


@pytest.mark.parametrize(
    ("line", "error"),
    [
        ("setting nothing", "unknown-argument"),
        ("setting sent", "axis-values"),
        ("setting deduplicates in {1}", "type-mismatch"),
        ("show rows = nothing", "unknown-name"),
    ],
)
def test_a_wrong_line_is_rejected(line: str, error: str) -> None:
    assert set(refused(STAGES.replace("setting deduplicates", line) + CHECK)) == {error}


def test_a_view_changes_no_verdict() -> None:
    undefined = STAGES.replace("= counter.tried\n", "= [1][counter.tried]\n")
    outcome = searched(small_protocol(undefined + CHECK)["only"])
    assert outcome.verdict_of("phone") is Verdict.HOLDS and outcome.stats.distinct == 3
    rows = picture_of_finding(outcome.check, outcome["home.Once"]).rows
    assert [row.named.get("mail") for row in rows] == [None, "tried 1", None]


@pytest.mark.nightly
def test_workers_find_the_same_repairs(here: Path) -> None:
    printed(here, "check")
    (path,) = (each for each in here.glob("*.model") if CHECK in each.read_text("utf-8"))
    path.write_text(path.read_text("utf-8") + CHECK.replace("only", "again"), "utf-8")
    ran = run_forking("matrix", path.name, "-j2")
    assert ran.out.count("Tried 6 settings") == 2
    assert ran.out == run("matrix", path.name).out
