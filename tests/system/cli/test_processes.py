"""Every command and interface shows a process in the words of the file: `at charge (k=k1)`."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

import modelcheck
from modelcheck.frontends.browse.documents import source_lines
from modelcheck.frontends.browse.hints import hints
from modelcheck.frontends.lsp.completion import complete
from modelcheck.frontends.lsp.workspace import Workspace
from tests.command import run

TEXT = """\
protocol Jobs

sort Worker, Job

process worker(w in Worker)
  action take(j in queue.jobs)
    queue.jobs -= j
    let tries = 0
    let tries = tries + 1
  action send(box in {tries})
    when tries == 1
    network.boxes[box] += j

process auditor
  action choose(box in 0..1)
  action audit(job in network.boxes[box])
    let box = 1 - box
    when box == 0
    network.boxes[1] -= job

state
  queue
    jobs: set of Job = Job
  channel network
    boxes: map 0..1 to set of Job = {}

stops when true

invariant NeverAudited
  not auditor at end

check small
  Worker = 1, Job = 1
  expect NeverAudited fails
"""


@pytest.fixture(autouse=True)
def _files(here: Path) -> None:
    Path("jobs.model").write_text(TEXT, "utf-8")


def test_a_trace_shows_the_stored_locals() -> None:
    out = run("trace", "jobs.model", "small").out
    assert "j=j1, tries=1" in out and "box=1" in out
    assert "at send" not in out and "#" not in out


def test_a_full_trace_also_shows_the_next_action() -> None:
    out = run("trace", "jobs.model", "small", "--full").out
    assert "at send" in out and "tries=1)" in out
    assert "at audit" in out and "(box=1)" in out
    assert "at end" in out
    assert "#" not in out


def test_a_picture_draws_a_message_whose_mailbox_is_chosen_by_a_local() -> None:
    out = run("trace", "jobs.model", "small", "--format", "mermaid").out
    assert any(">>" in line and "j1" in line for line in out.splitlines()), out
    assert run("trace", "jobs.model", "small", "--svg", "jobs.svg").code == 0
    assert "boxes j1: sent in step 2, received in step 4" in Path("jobs.svg").read_text("utf-8")


def test_json_shows_a_process_as_a_variant_with_its_locals() -> None:
    out = run("trace", "jobs.model", "small", "--format", "json").out
    compact = json.dumps(json.loads(out))
    assert '["w1", {"tag": "at send", "value": {"j": "j1", "tries": 1}}]' in compact
    assert '"auditor.process": {"tag": "at audit", "value": {"box": 1}}' in compact


@pytest.mark.parametrize(
    ("action", "reason"), [("send", "w1 is at take"), ("audit", "auditor is at choose")]
)
def test_why_not_says_where_the_process_is(action: str, reason: str) -> None:
    out = run("why-not", "jobs.model", "small", action).out
    assert reason in out
    assert "#" not in out


def test_a_displayed_expression_can_read_only_the_stored_locals() -> None:
    shown = run("trace", "jobs.model", "small", "--show", "w1 at send and w1.tries == 1")
    assert shown.code == 0
    dead = run("trace", "jobs.model", "small", "--show", "w1 at end and w1.tries == 1")
    assert "the local `tries` is not stored at end" in dead.out + dead.err


def test_the_browser_suggests_an_expression_that_is_accepted() -> None:
    Path("alone.model").write_text(
        "protocol Alone\nprocess main\n  action go\ncheck small\n  expect deadlock\n", "utf-8"
    )
    file = modelcheck.load("alone.model")
    assert hints(file["small"].model)["show"] == "main at go"
    file.instance("small", shown=["main at go"])


@pytest.mark.parametrize(("tries", "code"), [(1, 0), (0, 1)])
def test_a_log_may_say_where_a_process_is(tries: int, code: int) -> None:
    after = {"ash.worker": {"at send": {"tries": tries}}}
    events = [
        {"step": "take", "args": {"w": "ash"}, "after": after},
        {"step": "send", "args": {"w": "ash", "box": 1}, "after": {"ash.worker": "at end"}},
    ]
    Path("run.jsonl").write_text("".join(f"{json.dumps(each)}\n" for each in events), "utf-8")
    ran = run("conform", "jobs.model", "small", "run.jsonl")
    assert ran.code == code, ran.out + ran.err
    assert code == 0 or "at send (j=_, tries=0)" in ran.out


class Door:
    """An adapter for `DOOR`; with `forgets`, the door never moves on after it has opened."""

    atomic = True

    def __init__(self, forgets: bool) -> None:
        self.forgets = forgets
        self.state: object = "at open"

    def open(self, width: int) -> None:
        if self.state == "at open":
            self.state = {"at shut": {"width": width}}

    def shut(self) -> None:
        if not self.forgets:
            self.state = "at open"

    def observe(self) -> dict[str, object]:
        return {"door.process": self.state}


DOOR = """\
protocol Door

process door
  loop
    action open(width in 1..2)
    action shut
      when width > 0

check small
  expect holds
"""


def test_an_adapter_may_observe_a_process() -> None:
    Path("door.model").write_text(DOOR, "utf-8")
    modelcheck.drive("door.model", "small", Door, False, steps=200)
    with pytest.raises(modelcheck.Mismatch) as raised:
        modelcheck.drive("door.model", "small", Door, True, steps=200)
    [difference] = raised.value.result.failure.differences
    assert (difference.model, difference.system) == ("at open", "at shut (width=1)")


class EagerDoor(Door):
    """An adapter for `DOOR` that opens again while it is open."""

    def open(self, width: int) -> None:
        self.state = {"at shut": {"width": width}}


def test_a_step_out_of_turn_is_explained_by_at() -> None:
    Path("door.model").write_text(DOOR, "utf-8")
    with pytest.raises(modelcheck.Mismatch) as raised:
        modelcheck.drive("door.model", "small", EagerDoor, False, steps=200)
    assert raised.value.result.failure.false_guard.endswith("is disabled by `at open`")


def test_the_browser_shows_the_lines_of_one_action_of_a_process() -> None:
    file = modelcheck.load("jobs.model")
    take = file["small"].model.actions[0]
    assert source_lines(take.span) == ("jobs.model", 6, 9)


def test_an_editor_completes_the_actions_after_at() -> None:
    path = str(Path("jobs.model").resolve())
    workspace = Workspace({path: TEXT})
    workspace.analysis(path)
    _, items = complete(workspace, path, TEXT.index("at end") + len("at "))
    assert {each.text for each in items} == {"take", "send", "choose", "audit", "end"}
