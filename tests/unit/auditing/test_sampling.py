"""A larger instance that is too large to search is sampled, and nothing is assumed about it."""

from __future__ import annotations

import shlex

import pytest
from attrs import evolve

import modelcheck
from modelcheck.auditing import queue
from modelcheck.auditing.mutation.result import LargerInstance
from modelcheck.auditing.report.json_output import record
from modelcheck.auditing.report.verdict import verdict_text
from modelcheck.core.model.settings import Settings
from tests.command import run
from tests.reporters import StopWhen

from .models import TANK, audited, changed, default, findings

# Two votes are a majority of three nodes, but not of four. The countdown makes the instance large.
QUORUM = """\
protocol Quorum

sort Node

state
  each Node
    vote: Node? = none
    leads: bool = false
    timer: 0..2 = 2

action tick(n in Node)
  when n.timer > 0
  n.timer -= 1

action cast(n in Node, candidate in Node)
  when n.vote == none
  n.vote := candidate

action win(n in Node)
  when n.timer == 0 and (count m in Node: m.vote == n) >= 2
  n.leads := true

stops when true

invariant OneLeader
  (count n in Node: n.leads) <= 1

reachable Elected
  exists n in Node: n.leads

check three
  Node = 3
  expect holds
"""

SOUND = changed(QUORUM, (">= 2", "> size(Node) div 2"))

FEW_STATES = 2000
"""A larger instance is then searched for 500 stored states, and sampled for 4,000 steps."""


@pytest.mark.nightly
def test_random_runs_find_a_quorum_that_fails_one_size_up(tmp_path):
    path = tmp_path / "quorum.model"
    path.write_text(QUORUM, "utf-8")
    audit = modelcheck.audit(path, states=FEW_STATES, lines=[17])
    assert findings(audit) == [("check-too-small", 31)]
    assert [(each.finished, each.runs) for each in audit.larger] == [(False, 40)]
    (help,) = audit.findings[0].diagnostic.help
    _, *command = shlex.split(help.split("`")[1])
    repeated = run(*command)
    assert (command[0], repeated.code) == ("simulate", 1) and "OneLeader fails" in repeated.out


@pytest.mark.slow
def test_a_size_in_which_random_runs_find_nothing_is_only_called_sampled():
    audit = default(SOUND, states=FEW_STATES, lines=[17])
    report = " ".join(modelcheck.describe(audit).split())
    assert (bool(audit), audit.verdict) == (True, "no findings")
    assert "; larger sizes only sampled" in report
    assert "only sampled: three with Node = 4" in report
    assert "undecided" not in f"{report} {record(audit)}"
    assert not any("Node = 4" in each for each in audit.caveats.assumptions)


@pytest.mark.slow
def test_a_sample_does_not_satisfy_a_thorough_audit():
    audit = default(SOUND, states=100, lines=[17], thorough=True)
    assert (audit.verdict, audit.larger[0].runs) == ("undecided", 2)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("added", "name"),
    [
        ("invariant Few\n  (count n in Node: n.timer == 2) < 4\n", "Few"),
        ("step Few\n  (count n in Node: n.timer' == 0) < 4\n", "Few"),
    ],
    ids=["in the initial state", "step property"],
)
def test_a_single_run_is_enough_and_needs_no_allowance(added, name):
    audit = default(f"{SOUND}\n{added}", states=1, lines=[17])
    assert [each.name for each in audit.larger[0].violations] == [name]
    assert ("check-too-small", 31) in findings(audit)


@pytest.mark.parametrize(("strict", "count"), [(False, 6), (True, 8)])
def test_of_many_instances_the_largest_of_each_size_is_sampled(monkeypatch, strict, count):
    sampled = []
    monkeypatch.setattr(
        queue, "sample_protocol", lambda _, target, __: sampled.append(str(target.sizes))
    )
    text = changed(
        TANK, ("Tank\n\n", "Tank\nsort A, B\n"), ("  expect", "  A = 1, B = 1\n  expect")
    )
    text += "".join(f"\ncheck a{n} like small\n  A = {n}\n  expect holds\n" for n in (3, 5, 7))
    audited(text, strict=strict, states=1)
    assert len(sampled) == count and {"A = 8", "B = 2"} <= set(sampled)


def test_the_verdict_says_sampled_only_if_every_unsearched_size_was():
    audit = default(TANK)

    def verdict(*runs: int) -> str:
        larger = tuple(LargerInstance("small", Settings(), finished=False, runs=n) for n in runs)
        return verdict_text(evolve(audit, larger=larger))

    assert "larger sizes only sampled" in verdict(5, 5)
    assert "larger sizes not fully searched" in verdict(5, 0)


def test_an_audit_that_is_stopped_during_the_random_runs_does_not_pass():
    audit = default(
        SOUND, states=1, lines=[17], reporter=StopWhen(lambda at: at.stage == "random runs")
    )
    assert (audit.verdict, audit.stopped) == ("undecided", True)
