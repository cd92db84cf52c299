"""A liveness failure shows its cause: the futile loop, weak fairness, or a limit."""

from __future__ import annotations

import json
import re
from pathlib import Path
from unittest.mock import patch

import pytest

from modelcheck.checking.search import ENGINES, search
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.engines.native.options import SearchOptions
from modelcheck.engines.reference.fair_loop import loop_fairness
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.reference.semantics import Semantics
from modelcheck.explaining.explanations import for_readers
from modelcheck.report.caveats import file_notes
from modelcheck.report.trace.picture.svg import svg
from tests.cases.language.small import names, small_protocol
from tests.command import run
from tests.rendering import picture_of_finding, report

# After a restart, the server no longer accepts the epoch with which its client retries.
RETRY = """
protocol Retry
state
  client
    epoch: 1..2 = 1
  server
    epoch: 1..2 = 1
    done: bool = false
  channel net
    requests: set of 1..2 = {}
fair action send
  when not server.done
  net.requests += client.epoch
fair action receive(e in net.requests)
  net.requests -= e
  if e == server.epoch
    server.done := true
fault restart at most 1
  server.epoch := 2
stops when true
liveness P
  eventually server.done
check main
  expect holds
"""
RECEIVE = RETRY[RETRY.index("fair action receive") : RETRY.index("fault restart")]
WRONG_EPOCH = "`e == server.epoch` is false (`e` is 1, `server.epoch` is 2)"

# Two writers can fence each other for ever. Only the limit lets one of them win.
DUEL = """
sort Writer
state
  store
    epoch: 0..7 = 0
    written: bool = false
fair process writer(w in Writer)
  loop
    action fence
      limit store.epoch < 6
      let mine = store.epoch + 1
      store.epoch := mine
    action prepare
      let is_current = store.epoch == mine
    if is_current
      action write
        store.written := true
      break
stops when store.written
liveness P
  eventually store.written
"""

LOCK = """
sort Client
state
  lock
    holder: Client? = none
fair action acquire(c in Client)
  when lock.holder == none
  lock.holder := c
fair action release
  lock.holder := none
liveness P
  forall c in Client: eventually lock.holder == c
"""


def searched(text: str, engine: str = "reference") -> Outcome:
    file = small_protocol(text)
    return for_readers(search(file[next(iter(file))], SearchOptions(engine=engine)))


def told(text: str) -> str:
    """The trace of `P` and its notes, on one line."""
    outcome = searched(text)
    return " ".join(report(outcome, outcome["P"]).split())


def assert_ends_in_a_fair_loop(outcome: Outcome) -> None:
    trace = outcome["P"].trace
    assert trace is not None and trace.loop is not None and trace.loop < len(trace.steps)
    assert replay(outcome.check.model, trace) is None
    evidence = loop_fairness(Semantics(outcome.check.model), trace)
    assert all(each.taken for each in evidence)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("engine", ENGINES)
def test_a_blocked_trace_goes_on_into_its_loop_and_keeps_its_verdict(engine: str) -> None:
    outcome = searched(RETRY, engine)
    assert (outcome["P"].verdict, outcome["P"].steps) == (Verdict.BLOCKS, 1)
    assert names(outcome, "P") == ["restart", "send", "receive"]
    assert_ends_in_a_fair_loop(outcome)


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("fair action send", "action send"),
        ("liveness P\n  eventually", "always possible P\n "),
    ],
)
def test_the_loop_is_found_without_fairness_and_for_other_goals(old: str, new: str) -> None:
    loop = f"2 send + 1 3 receive(1) - 1 {WRONG_EPOCH} loop back to the state after step 1"
    assert loop in told(RETRY.replace(old, new))


def test_a_ghost_that_nothing_reads_does_not_lengthen_the_loop() -> None:
    text = RETRY.replace("done: bool = false", "done: bool = false\n    ghost odd: bool = false")
    text = text.replace("requests -= e", "requests -= e\n  server.odd := not server.odd")
    outcome = searched(text)
    assert names(outcome, "P") == ["restart", "send", "receive"]
    assert_ends_in_a_fair_loop(outcome)


def test_the_loop_is_found_behind_more_interleavings_than_are_explored() -> None:
    text = RETRY.replace("  channel net", "    flushed: set of 1..12 = {}\n  channel net").replace(
        "fault restart", "fair action flush(k in 1..12)\n  server.flushed += k\nfault restart"
    )
    assert_ends_in_a_fair_loop(searched(text, "native"))


@pytest.mark.parametrize(
    ("receiver", "reason"),
    [
        (RECEIVE, f"receive(1) - 1 {WRONG_EPOCH}"),
        (
            RECEIVE.replace("if e == server.epoch", "let fits = e == server.epoch\n  if fits"),
            f"receive(1) - 1 {WRONG_EPOCH}",
        ),
        (
            "fair action discard(e in net.requests)\n  when e < server.epoch\n  net.requests -= e\n"
            "fair action serve(e in net.requests)\n"
            "  when e == server.epoch\n  server.done := true\n",
            "discard(1) - 1 `e < server.epoch` is true (`e` is 1, `server.epoch` is 2)",
        ),
    ],
)
def test_a_message_without_effect_has_its_reason(receiver: str, reason: str) -> None:
    assert reason in told(RETRY.replace(RECEIVE, receiver))


@pytest.mark.parametrize(
    "condition", [")\n  when e == server.epoch", " where e == server.epoch)"], ids=["when", "where"]
)
def test_a_message_that_nobody_can_receive_has_its_reason(condition: str) -> None:
    receiver = (
        f"fair action receive(e in net.requests{condition}\n"
        "  net.requests -= e\n  client.epoch := 2\n"
        "fair action finish\n  when client.epoch == 2\n  server.done := true\n"
    )
    text = told(RETRY.replace(RECEIVE, receiver))
    assert f"`receive(1)` has a message, but stays disabled: {WRONG_EPOCH}" in text
    assert "`finish` would reach the goal, but stays disabled: `client.epoch == 2` is false" in text


def test_a_message_that_stays_in_its_channel_and_is_ignored_has_its_reason() -> None:
    text = told(RETRY.replace("  net.requests -= e\n", ""))
    assert f"`receive(1)` has a message, but changes nothing: {WRONG_EPOCH}" in text


def test_a_parameter_that_only_mentions_a_channel_is_no_message() -> None:
    other = "action skip(e in {1, 2} minus net.requests)\n  when server.done\n  client.epoch := e\n"
    assert "has a message" not in told(RETRY.replace("fault restart", f"{other}fault restart"))


def test_the_loop_takes_an_action_without_fairness_for_each_message() -> None:
    text = RETRY.replace("fair ", "").replace("+= client.epoch", "+= {1, 2}")
    text = text.replace("if e == server.epoch", "if e == server.epoch and e == client.epoch")
    assert "receive(1)" in told(text) and "receive(2)" in told(text)


def test_a_step_that_is_enabled_somewhere_on_the_loop_is_not_called_disabled() -> None:
    assert "stays disabled" not in told(LOCK)


def test_the_picture_marks_the_blocking_step_and_shows_the_same_loop() -> None:
    outcome = searched(RETRY)
    drawn = svg(picture_of_finding(outcome.check, outcome["P"]), "", "light")
    text = re.sub("<[^>]*>", "", drawn)
    assert "goal out of reach" in text and "repeats from step 2" in text
    assert "e == server.epoch is false" in text


def test_the_picture_of_a_block_without_an_ending_does_not_claim_that_the_run_stays() -> None:
    with patch("modelcheck.explaining.diagnose.continuation._ending", return_value=None):
        outcome = searched(RETRY)
    assert names(outcome, "P") == ["restart"]
    assert "stays forever" not in svg(picture_of_finding(outcome.check, outcome["P"]), "", "light")


@pytest.mark.slow
def test_the_terminal_the_page_and_json_have_the_same_loop(here: Path) -> None:
    (here / "retry.model").write_text(RETRY, "utf-8")
    assert "loop back to the state after step 1" in run("check", "retry.model").out
    run("trace", "retry.model", "main", "--html", "page.html")
    assert re.search(r'"loop": ?1\b', (here / "page.html").read_text("utf-8"))
    document = json.dumps(json.loads(run("check", "retry.model", "--format", "json").out))
    assert '"loop": 1' in document and WRONG_EPOCH in document


def test_weak_fairness_is_named_and_its_remedy_works() -> None:
    assert "`acquire(c1)` is enabled again and again but never taken" in told(LOCK)
    assert searched(LOCK.replace("fair action acquire", "strongly fair action acquire"))


def test_retries_up_to_a_limit_show_why_they_are_futile() -> None:
    reset = "      break\n    action reset\n      store.epoch := min(store.epoch + 1, 7)\n"
    text = DUEL.replace("      break\n", reset)
    assert "repeat forever" in told(text)
    assert "prepare(w1) `store.epoch == mine` is false (`store.epoch` is 2," in told(text)


def test_a_limit_after_the_blocking_step_is_named() -> None:
    text = RETRY.replace("    epoch: 1..2 = 1", "    epoch: 1..2 = 1\n    tries: 0..3 = 0", 1)
    send = "when not server.done\n  limit client.tries < 3\n  client.tries += 1"
    text = text.replace("when not server.done", send)
    assert "whatever the limits, every action keeps this true: `client.epoch <= 1`" in told(text)
    without_a_trap = text + "\nconstraint client.tries <= 3\n"
    assert "`send` is stopped only by the limit `client.tries < 3`" in told(without_a_trap)


def test_a_limit_on_other_work_does_not_excuse_a_futile_loop() -> None:
    work = "action write\n  limit client.writes < 2\n  client.writes += 1\n"
    text = RETRY.replace("    epoch: 1..2 = 1", "    epoch: 1..2 = 1\n    writes: 0..2 = 0", 1)
    text = text.replace(
        "fault restart at most 1", f"{work}action restart\n  when client.writes == 2"
    )
    assert searched(text).verdict == "violated" and "limit" not in told(text)


@pytest.mark.usefixtures("no_proof_without_limits")
def test_a_limit_on_the_number_of_members_is_named() -> None:
    text = """
sort Node
state
  registry
    members: set of Node = {}
fair action join(n in Node)
  limit size(registry.members) < 2
  registry.members += n
stops when true
liveness P
  eventually registry.members == Node
check three
  Node = 3
  expect holds
"""
    assert ")` is stopped only by the limit `size(registry.members) < 2`" in told(text)


@pytest.mark.usefixtures("no_proof_without_limits")
def test_a_limit_that_faults_have_used_up_decides_nothing() -> None:
    text = """
state
  cluster
    term: 0..2 = 0
    has_leader: bool = false
fair action elect
  when not cluster.has_leader
  limit cluster.term < 2
  cluster.term += 1
  cluster.has_leader := true
fault crash
  cluster.has_leader := false
stops when true
liveness P
  always eventually cluster.has_leader
"""
    assert searched(text).verdict == "undecided" and "may not be a bug in the design" in told(text)


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.usefixtures("no_proof_without_limits")
def test_only_a_goal_that_waits_at_a_limit_is_pending_there(engine: str) -> None:
    others = """
liveness Begins
  eventually store.epoch > 0
liveness NotTriggeredThere
  store.epoch == 1 ~> store.epoch != 1 or store.written
"""
    # Beyond the limit every attempt succeeds, so there is no loop to find.
    duel = DUEL.replace("store.epoch == mine", "store.epoch == mine or mine > 6")
    outcome = searched(duel + others, engine)
    why = "the proof needs more than its budget of work"
    assert outcome and file_notes([outcome]) == (
        "checked only within the limit `store.epoch < 6`",
        f"`P`, `Begins` and `NotTriggeredThere` are not proved beyond the limit, since {why}",
    )
    assert [result.name for result in outcome.results if result.is_pending_at_limit] == ["P"]


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.usefixtures("no_proof_without_limits")
def test_a_limit_of_a_fault_ends_no_retries(engine: str) -> None:
    text = RETRY.replace("server.epoch := 2", "limit server.epoch > 1\n  server.epoch := 2")
    outcome = searched(text, engine)
    assert outcome and any(outcome.stats.at_limits) and not outcome["P"].is_pending_at_limit
