"""A sound property is not called hollow, and a main effect that nothing demands is one finding."""

from __future__ import annotations

from textwrap import dedent

import pytest

import modelcheck
from modelcheck.auditing.findings.weak_properties import weak_properties
from modelcheck.auditing.mutation.mutants import Mutation, constant_mutants
from modelcheck.auditing.mutation.separation import separated
from modelcheck.auditing.mutation.trials import MutationTarget
from modelcheck.checking.variants.variants import Variants
from modelcheck.support.stopping import OutOfTime
from tests.loading import load
from tests.searching import plain_search

from .models import UNCOVERED, VOTES, changed, default, findings

# Only a wrong constant violates `DoneWasRun`, and `AtMostOnce` makes its `>=` an `==`.
JOBS = """\
protocol Jobs

sort Job
type Status = New | Sent | Done | Failed

state
  client
    status: map Job to Status = New
  server
    seen: set of Job = {}
    ghost runs: map Job to int = 0
  channel network
    requests: set of Job = {}
    replies: set of Job = {}

action send(j in Job)
  when client.status[j] in {New, Sent}
  client.status[j] := Sent
  network.requests += j

action serve(j in network.requests)
  network.requests -= j
  if (skips_duplicates: j not in server.seen)
    server.seen    += j
    server.runs[j] += 1
  network.replies += j

action finish(j in network.replies)
  network.replies  -= j
  client.status[j] := Done

action give_up(j in Job)
  when client.status[j] == Sent
  client.status[j] := Failed

stops when forall j in Job: client.status[j] in {Done, Failed}

invariant AtMostOnce
  forall j in Job: server.runs[j] <= 1

invariant DoneWasRun
  forall j in Job: client.status[j] == Done implies server.runs[j] >= 1

check small
  Job = 1
  expect holds
"""

DONE = "exists j in Job: client.status[j] == Done"
CONTROL = "\ncheck twice like small\n  without skips_duplicates\n  expect AtMostOnce fails\n"
IS_SENT = "\nreachable Happens\n  exists j in Job: client.status[j] == Sent\n"


def quick(text: str) -> modelcheck.Audit:
    return default(text, larger=0, max_faults=0)


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "line", "dropped", "goal"),
    [
        (JOBS, 19, "  network.requests += j\n", DONE),
        (JOBS + IS_SENT, 19, "  network.requests += j\n", DONE),
        # Without the request, the control would lose its failure.
        (JOBS + CONTROL, 26, "  network.replies += j\n", DONE),
        (VOTES, 1, "  n.leads := true\n", "exists member in Node: member.leads"),
        (UNCOVERED, 1, "  tank.level += 1\n", "tank.level != 0"),
    ],
    ids=["premise", "an earlier goal", "control", "variable of a group", "no update is needed"],
)
def test_a_deleted_main_effect_is_one_finding_with_a_property_that_notices_it(
    text, line, dropped, goal
):
    audit = quick(text)
    found = [e for e in audit.open_findings if e.diagnostic.id == "missing-property"]
    found = [e for e in found if "reachable" in e.diagnostic.help[0]]
    assert [each.diagnostic.primary.span.line for each in found] == [line]
    assert text is VOTES or len(audit.findings) == 1
    pasted = f"{text}\n{dedent(found[0].diagnostic.help[0].partition(':')[2])}"
    assert f"\n  {goal}\n" in pasted

    def passes(text: str) -> bool:
        file = load(text)
        return all(plain_search(file[name], engine="reference") for name in file)

    # An action must not be empty, so the update is switched off rather than deleted.
    mutation = dropped, f"  if false\n  {dropped}"
    assert passes(changed(text, mutation))
    assert passes(pasted) and not passes(changed(pasted, mutation))


@pytest.mark.slow
def test_a_sound_design_passes_once_it_shows_its_main_effect():
    audit = quick(f"{JOBS}\nreachable Finished\n  {DONE}\n")
    assert (audit.verdict, audit.findings) == ("clean", ())
    assert {each.mutant.kind for each in audit.broken_by("DoneWasRun")} == {Mutation.CONSTANT}
    # The constants that violate nothing are no survivors.
    assert all(each.violations for each in audit.mutants if each.mutant.kind is Mutation.CONSTANT)


@pytest.mark.slow
def test_a_wrong_constant_does_not_excuse_a_property_that_nothing_violates():
    text = changed(JOBS, ("    seen:", "    is_up: bool = true\n    seen:"))
    text += f"\nreachable Finished\n  {DONE}\n\ninvariant Up\n  server.is_up\n"
    assert [id for id, _ in findings(quick(text))] == ["never-broken"]


def test_a_constant_is_replaced_by_those_that_fit_its_place():
    file = load("""\
protocol Constants
type Message = Ack(n: 0..1) | Nack(n: 0..1) | Ping
state
  box
    last: Message = Ping
    is_busy: bool = false
    ghost was_busy: bool = false
action answer
  when box.last == Ping
  box.last     := Ack(0)
  box.is_busy  := true
  box.was_busy := true
check small
  expect holds
""")
    mutants = constant_mutants(separated(file.syntax), file["small"].model)
    assert [e.description for e in mutants] == ["with `Nack` for `Ack`", "with `false` for `true`"]


AT_MOST_ONCE = "invariant AtMostOnce\n  forall j in Job: server.runs[j] <= 1\n"
EVENTUALLY = "\nliveness Runs\n  forall j in Job: j in server.seen ~> server.runs[j] >= 1\n"


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "weak"),
    [
        (JOBS, []),
        (changed(JOBS, ("Job = 1", "Job = 3"), ("<= 1", "< 2")), []),
        (JOBS + EVENTUALLY, []),
        (changed(JOBS, (AT_MOST_ONCE, "")) + EVENTUALLY, ["DoneWasRun", "Runs"]),
        (changed(JOBS, ("invariant AtMostOnce", "lemma AtMostOnce")), ["DoneWasRun"]),
        (changed(JOBS, ("<= 1", "<= 2")), ["AtMostOnce", "DoneWasRun"]),
    ],
    ids=["follows", "other words", "liveness", "no premise", "only a lemma", "too weak a premise"],
)
def test_a_strengthening_that_follows_from_the_invariants_is_no_finding(text, weak):
    file = load(text)
    target = MutationTarget.of(plain_search(file["small"], engine="reference"), {})
    found, undecided = weak_properties(file, Variants(), [target])
    assert ([each.subject for each in found], undecided) == (weak, [])


def test_a_strengthening_is_undecided_if_the_time_ends_before_the_solver_answers(monkeypatch):
    def out_of_time(*_):
        raise OutOfTime

    monkeypatch.setattr("modelcheck.engines.solver.implication.follows", out_of_time)
    file = load(JOBS)
    target = MutationTarget.of(plain_search(file["small"], engine="reference"), {})
    found, undecided = weak_properties(file, Variants(), [target])
    assert (found, [each.subject for each in undecided]) == ([], ["DoneWasRun"])


def test_nothing_follows_from_the_first_guess_of_an_inferred_capacity():
    file = load("""\
protocol Log
state
  disk
    log: seq of bool = []
    written: 0..9 = 0
action write
  when disk.written < 3
  disk.log     += true
  disk.written += 1
stops when true
invariant Counted
  disk.written == len(disk.log)
invariant Few
  disk.written in {0, 1, 2, 7} or len(disk.log) == 3 and disk.written != 9
check small
  expect holds
""")
    target = MutationTarget.of(plain_search(file["small"], engine="reference"), {})
    found, _ = weak_properties(file, Variants(), [target])
    assert [each.primary.span.text for each in found] == ["7"]
