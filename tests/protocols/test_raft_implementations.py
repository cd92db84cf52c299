"""The models of Raft admit what correct implementations do, and still reject what they must not."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest

import modelcheck

from .mechanisms import PROTOCOLS

Line = dict[str, Any]


def step(action: str, after: Line | None = None, **arguments: object) -> Line:
    return {"step": action, "args": arguments, "after": after or {}}


def received(action: str, by: str, after: Line | None = None) -> Line:
    return step(action, after, m={"to": by})


ELECTION = [
    step("time_out", s="a"),
    step("request_vote", s="a", v="b"),
    received("update_term", "b"),
    received("grant_vote", "b"),
    received("count_vote", "a"),
    step("become_leader", s="a"),
]
HEARTBEAT = step("append_entries", s="a", f="b", nextIndex=1, heartbeat=True)
COMMIT = [
    step("client_request", s="a"),
    step("append_entries", s="a", f="b", nextIndex=1, heartbeat=False),
    received("accept_entries", "b"),
    received("count_ack", "a"),
    step("advance_commit_index", s="a", n=1),
]


def explained(folder: Path, lines: list[Line]) -> int:
    """Return how many lines after the election of `a` the model explains."""
    log = folder / "raft.jsonl"
    log.write_text("".join(f"{json.dumps(each)}\n" for each in ELECTION + lines), "utf-8")
    # After a rejection every broken check would be tried too, so those are cut off.
    text = (PROTOCOLS / "consensus" / "raft.model").read_text("utf-8")
    model = folder / "raft.model"
    model.write_text(text[: text.index("## Term 1 has left an entry")], "utf-8")
    result = modelcheck.conform(model, "two_terms", log)
    assert result.verdict != "undecided"
    return result.explained - len(ELECTION)


@pytest.mark.nightly
def test_a_candidate_gives_way_to_a_leader_whose_log_does_not_match(tmp_path: Path) -> None:
    lines = [
        step("time_out", s="c"),
        step("client_request", s="a"),
        step("append_entries", s="a", f="c", nextIndex=2, heartbeat=True),
        received("reject", "c", {"c.role": "Follower"}),
    ]
    assert explained(tmp_path, lines) == len(lines)


@pytest.mark.nightly
def test_two_equal_heartbeats_arrive_twice_but_not_three_times(tmp_path: Path) -> None:
    twice = [HEARTBEAT, received("accept_entries", "b"), received("count_ack", "a")]
    lines = [each for each in twice for _ in range(2)]
    assert explained(tmp_path, [*lines, received("accept_entries", "b")]) == len(lines)


@pytest.mark.nightly
def test_a_restart_may_keep_the_commit_index_but_not_raise_it(tmp_path: Path) -> None:
    lines = [*COMMIT, *(step("restart", {"a.commitIndex": n}, s="a") for n in (1, 0, 1))]
    assert explained(tmp_path, lines) == len(lines) - 1


class Voters:
    """Servers whose logs get longer from s1 to s3, so that nobody votes for s1."""

    def __init__(self) -> None:
        self.term = dict.fromkeys(("s1", "s2", "s3"), 0)
        self.voted_for: dict[str, str | None] = dict.fromkeys(self.term)

    def time_out(self, s: str) -> None:
        self.term[s] += 1
        self.voted_for[s] = s

    def vote(self, s: str, m: modelcheck.Record) -> None:
        term, candidate = m["term"], m["by"]
        if term > self.term[s]:
            self.term[s], self.voted_for[s] = term, None
        if term == self.term[s] and self.voted_for[s] is None and candidate > s:
            self.voted_for[s] = candidate

    update_term = refuse_vote = vote
    count_vote = become_leader = restart = None

    def observe(self) -> dict[str, object]:
        terms = {f"{s}.term": term for s, term in self.term.items()}
        return terms | {f"{s}.voted_for": vote for s, vote in self.voted_for.items()}


def test_a_vote_may_be_refused_because_of_the_log() -> None:
    def driven(adapter: type) -> modelcheck.DriveResult:
        return modelcheck.drive("consensus/raft_election", "one_term", adapter, cover="random")

    class MustGrant(Voters):
        refuse_vote = None

    assert driven(Voters)
    with pytest.raises(modelcheck.Mismatch):
        driven(MustGrant)
