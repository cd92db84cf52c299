"""A run is explained once, before `check` returns. Every view only formats that explanation."""

from __future__ import annotations

import json
import shutil
import subprocess
from pathlib import Path
from unittest.mock import Mock

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.results.outcome import Verdict
from modelcheck.core.results.runs.wanted import Wanted
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.runs import outcomes, results
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.static_report import with_pages
from modelcheck.report.checks import markdown
from modelcheck.report.checks.report import check_report
from modelcheck.report.ci import github
from modelcheck.report.ci.junit import junit
from modelcheck.report.ci.sarif import sarif
from modelcheck.report.reports import ReportOptions
from tests.command import run

from .repository import commit, edited

ELECTION = """protocol Election
sort Node
state
  each Node
    durable voted_for: Node? = none
    volatile votes: set of Node = {}
action vote(voter in Node, candidate in Node)
  when voter.voted_for == none
  voter.voted_for := candidate
  candidate.votes += voter
fault crash(n in Node)
  lose n
stops when forall n in Node: n.voted_for != none
invariant OneLeader
  forall a in Node, b in Node: majority(a.votes) and majority(b.votes) implies a == b
check three_nodes
  Node = 3
  expect holds
"""
FORGETFUL = ELECTION.replace("durable voted_for", "volatile voted_for")
BLAME = "only since your edit (m.model:5)"

SHORTCUT = """protocol Shortcut
state
  counter
    n: 0..3 = 0
action add
  when counter.n < 3
  counter.n += 1
fault jump
  counter.n := 3
fault leap
  when counter.n == 1
  counter.n := 3
stops when true
invariant Small
  counter.n < 3
check main
  expect holds
"""
"""The shortest trace has a fault, and hides a longer one without any."""


def forbid_evaluation(monkeypatch) -> None:
    raising = Mock(side_effect=AssertionError("a renderer has evaluated something"))
    monkeypatch.setattr(Evaluators, "of", raising)
    monkeypatch.setattr(Semantics, "__init__", raising)
    monkeypatch.setattr(subprocess, "Popen", raising)


def test_a_report_does_not_depend_on_when_it_is_printed(tmp_path: Path) -> None:
    path = edited(tmp_path, ELECTION, FORGETFUL)
    first = modelcheck.check(path, "three_nodes")
    second = modelcheck.check(path, "three_nodes")
    before = str(first)
    commit(path, FORGETFUL)
    assert BLAME in before
    assert str(first) == before
    # The result lines have the seconds of their searches.
    assert str(second).splitlines()[1:] == before.splitlines()[1:]


def test_the_api_shows_a_failure_without_git_and_the_interpreter(tmp_path, monkeypatch) -> None:
    whole = modelcheck.check(edited(tmp_path, ELECTION, FORGETFUL))
    result = whole["three_nodes"]
    shutil.rmtree(tmp_path)
    forbid_evaluation(monkeypatch)
    assert "OneLeader fails" in repr(result)
    for text in str(whole), str(result), modelcheck.describe_trace(result, "OneLeader", full=True):
        assert BLAME in text
    assert "your edit" in result._repr_svg_()


def test_every_format_is_made_without_git_and_the_interpreter(tmp_path, monkeypatch) -> None:
    path = edited(tmp_path, ELECTION, FORGETFUL)
    file = modelcheck.load(path)
    outcome = outcomes.explain_runs(modelcheck.check(file, "three_nodes"), Wanted.PAGES)
    shutil.rmtree(tmp_path)
    forbid_evaluation(monkeypatch)
    options = ReportOptions(problems=True, data=True, pages=True)
    report = check_report(outcome, options, file.path, lambda _: "again")
    (document,) = with_pages(report, file, outcome, lambda _: "again").pages
    texts = [
        report.text(),
        json.dumps(report.data),
        sarif([report], tmp_path, "1"),
        junit([report]),
        github.markdown([report]),
        "".join(github.annotate([report], tmp_path)),
        page(document),
        *markdown.pages("m", "", outcome.check, [outcome["OneLeader"]]).values(),
    ]
    assert ["your edit" in text for text in texts] == [True] * len(texts)
    assert any(step.get("guards") for step in document["steps"])


@pytest.mark.parametrize(("model", "runs"), [(FORGETFUL, 1), (SHORTCUT, 2)], ids=["one", "hidden"])
def test_json_sarif_and_pages_share_one_explanation(tmp_path, monkeypatch, model, runs) -> None:
    spies = {
        name: Mock(wraps=getattr(results, name))
        for name in ("explain_trace", "dependence_of", "violation_excerpt")
    }
    for name, spy in spies.items():
        monkeypatch.setattr(results, name, spy)
    (tmp_path / "m.model").write_text(model, "utf-8")
    formats = "--format=json", "--sarif=out.sarif", "--html=pages"
    ran = run("check", "m.model", "-j1", *formats, cwd=tmp_path)
    assert ran.code == 1
    assert len(list((tmp_path / "pages" / "traces").iterdir())) == runs
    traces = [call.args[1] for call in spies["explain_trace"].call_args_list]
    assert len(traces) == len(set(map(id, traces))) == runs
    assert {spy.call_count for spy in spies.values()} == {runs}


def test_an_explanation_that_claims_success_changes_no_verdict(tmp_path, monkeypatch) -> None:
    def holds(_check, result, **_):
        return evolve(result, verdict=Verdict.HOLDS, trace=None)

    monkeypatch.setattr("modelcheck.explaining.runs.results.explain_result", holds)
    monkeypatch.setattr("modelcheck.explaining.runs.results.with_short_message", holds)
    (tmp_path / "m.model").write_text(FORGETFUL, "utf-8")
    ran = run("check", "m.model", "-j1", cwd=tmp_path)
    assert ran.code == 1
    assert "OneLeader fails" in ran.out
    assert "crash(" in ran.out
