"""A call may be several steps of the model, and an interruption may leave any prefix of them."""

from __future__ import annotations

import sqlite3

import pytest

from modelcheck import SpecError, Status

from .test_races import has_overlapped, is_race

pytestmark = pytest.mark.slow

WORKER = """\
protocol Jobs
sort Worker
type Status = Ready | Running | Done | Pruned
state
  job
    status: Status = Ready
    owner: Worker? = none
action claim(w in Worker)
  when job.status == Ready
  job.status := Running
  job.owner := w
action finish(w in Worker)
  when job.status == Running and job.owner == w
  job.status := Done
  job.owner := none
action rescue
  when job.status == Running
  job.status := Ready
  job.owner := none
action prune
  when job.status == Done
  job.status := Pruned
action cancel
  when job.status == Ready or job.status == Running
  job.status := Pruned
  job.owner := none
stops when true
check correct
  Worker = 2
  expect holds
"""


class Jobs:
    sequences = {"work": ("claim", "finish")}

    def __init__(self, bug=None):
        self.bug = bug
        self.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table job as select 'Ready' status, null owner")

    def change(self, status, owner, condition):
        update = f"update job set status = ?, owner = ? where {condition}"
        return self.db.execute(update, [status, owner]).rowcount

    def work(self, w):
        if not self.change("Running", w, "status = 'Ready'"):
            return None
        if self.bug == "clears_owner_first":
            self.change("Running", None, f"owner = '{w}'")
            return self.change("Done", None, "status = 'Running' and owner is null")
        if self.bug != "never_finishes":
            return self.change("Done", None, self.bug == "finishes_blindly" or f"owner = '{w}'")
        return None

    def rescue(self):
        self.change("Ready", None, self.bug != "never_rescues" and "status = 'Running'")

    def prune(self):
        self.change("Pruned", None, "status = 'Done'")

    def cancel(self):
        self.change("Pruned", None, "status in ('Ready', 'Running')")

    def observe(self):
        (row,) = self.db.execute("select * from job").fetchall()
        return dict(zip(("job.status", "job.owner"), row, strict=True))

    def close(self):
        self.db.close()


class Killed(Jobs):
    interrupts = {"work": "kill"}
    atomic = True


def test_other_calls_may_come_between_the_steps_of_a_call(drive):
    result = drive(WORKER, Jobs)
    assert result and has_overlapped(result) and not result.never_taken, result
    assert not result.left_out


def test_a_counterexample_counts_as_followed_if_it_splits_no_call(drive):
    text = WORKER.replace("when job.status == Done", "done: when job.status == Done")
    text += "step OnlyDone on prune\n  job.status == Done\n"
    text += "check eager\n  Worker = 2\n  without done\n  expect OnlyDone fails\n"
    assert drive(text, Jobs).counterexamples == 1


def test_each_step_must_still_be_taken_and_be_atomic(drive):
    assert drive(WORKER, Jobs, "never_finishes").failure.schedule == ("work(w1)",)
    result = drive(WORKER, Jobs, "finishes_blindly")
    assert is_race(result) and result.failure.schedule == ("work(w1) [pause 2] cancel",)
    assert "`claim` of work(w1), then cancel, then `finish` of" in " ".join(str(result).split())


def test_a_kill_may_leave_a_prefix_but_nothing_else(drive):
    assert drive(WORKER, Killed)
    assert drive(WORKER, Killed, "clears_owner_first").failure.schedule == ("work(w1) [kill 3]",)


def test_the_recovery_from_a_prefix_is_tested(drive):
    assert drive(WORKER, Killed, "never_rescues").failure.schedule == (
        "work(w1) [kill 2]",
        "rescue",
    )


def test_the_invariants_judge_a_prefix(drive):
    model = WORKER.replace("stops", "invariant Idle\n  job.status != Running\nstops")
    assert drive(model, Killed).failure.violated == "Idle"


def test_a_step_that_only_a_prefix_enables_is_a_gap_without_overlaps(drive):
    result = drive(WORKER, Jobs, overlap=False)
    assert result.status is Status.UNDECIDED and result.never_taken == ("rescue",)


def test_the_reply_is_that_of_the_step_that_returns(drive):
    model = WORKER.replace("  job.status := Done\n", "  job.status := Done\n  return 1 by w\n")

    class Replying(Jobs):
        def work(self, w):
            return super().work(w) or None

    class Boasting(Jobs):
        def work(self, w):
            return None if super().work(w) is None else 1

    assert drive(model, Replying)
    assert is_race(drive(model, Boasting))
    assert drive(
        model, type("Silent", (Jobs,), {"work": lambda s, w: Jobs.work(s, w) and None})
    ).failure.reply


@pytest.mark.parametrize(
    ("attributes", "problem"),
    [
        ({"sequences": ("claim", "finish")}, "does not map"),
        ({"sequences": {"work": ("claim", "finnish")}}, "`finnish`"),
        ({"sequences": {"labour": ("claim", "finish")}}, "no method `labour`"),
        ({"sequences": {"work": ("claim", "finish"), "observe": ()}}, "one or more actions"),
        ({"claim": Jobs.work}, "another method begins too"),
    ],
)
def test_an_invalid_declaration_is_an_error(drive, attributes, problem):
    with pytest.raises(SpecError, match=problem):
        drive(WORKER, type("Adapter", (Jobs,), attributes))
