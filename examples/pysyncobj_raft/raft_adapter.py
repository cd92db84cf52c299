"""Lets PySyncObj lead, and says which steps of `consensus/raft` each of its events amounts to.

PySyncObj starts every log with an entry of its own, so its indexes are one above the model's.
"""

from typing import ClassVar

from examples.pysyncobj_raft.cluster import Cluster
from modelcheck import may_take, must_take, take_if_enabled

TERMS, LENGTH = 8, 12
"""The bounds of the model. Each leader appends one entry, and clients fill a log up to four."""

HANDLERS = ("grant_vote", "count_vote", "accept_entries", "count_ack", "reject")


class RaftAdapter(Cluster):
    """Three nodes. Two switches keep one deviation of an old release from hiding the others.

    restarts     false to leave out restarts
    match_index  false to leave `matchIndex` unobserved
    """

    weights: ClassVar = {"deliver": 12, "tick": 3, "restart": 0.3}
    begin_read = end_read = None  # PySyncObj has no ReadIndex
    early_timeout = None  # in the checks that we follow, `time_out` may come at any moment
    discard = drop = None  # a message that is lost or ignored just stays in the model's network

    def __init__(self, restarts=True, match_index=True, patched=False):
        super().__init__(patched=patched)
        self.restarts, self.match_index = restarts, match_index
        self.sends = []

    def events(self):
        for s in self.names:
            if self.role(s) == "Leader":
                yield "tick", s
                if len(self.log(s)) < LENGTH - TERMS:
                    yield "submit", s
            elif self.get(s, "raftCurrentTerm") < TERMS:
                yield "time_out", s
            if self.restarts:
                yield "restart", s
        for link, messages in self.links.items():
            if messages:
                yield "deliver", *link
                yield "disconnect", *link

    def time_out(self, s):
        self.fire(s, "raftElectionDeadline")
        return [must_take("time_out", s=s), *self.take_sends()]

    def tick(self, s):
        self.fire(s, "newAppendEntriesTime")
        return [may_take("advance_commit_index", s=s), *self.take_sends()]

    def submit(self, s):
        self.nodes[s].put(s)
        return [*self.tick(s), must_take("client_request", s=s)]

    def deliver(self, sender, s):
        message, counterparts = self.links[sender, s].popleft()
        self.receive(sender, s, message)
        for m in counterparts:
            yield may_take("update_term", m=m)  # it ignores the term of a reply, which is safe
            yield from (take_if_enabled(name, m=m) for name in HANDLERS)
        if message["type"] == "response_vote":
            yield take_if_enabled("become_leader", s=s)
            yield may_take("client_request", s=s)  # the no-op entry of a new leader
        yield from self.take_sends()

    def disconnect(self, sender, s):
        self.links[sender, s].clear()
        self.links[s, sender].clear()
        return []

    def restart(self, s):
        self.get(s, "raftLog").onOneSecondTimer()  # the node has had the time to save all it can
        self.nodes[s].destroy()
        for other in self.names:
            self.disconnect(other, s)
        self.start(s)
        return [must_take("restart", s=s)]

    def send(self, s, to, message):
        """Queue a message with its counterparts in the model: one for each entry of a batch."""
        bodies = []
        if message["type"] == "request_vote":
            self.sends.append(must_take("request_vote", s=s, v=to))
            bodies.append("RequestVote")
        elif message["type"] == "response_vote":
            bodies.append({"RequestVoteReply": {"voteGranted": True}})
        elif message["type"] == "append_entries":
            entries = [term for _, _, term in message["entries"]] or [None]
            for index, entry in enumerate(entries, message["prevLogIdx"]):
                arguments = {"s": s, "f": to, "nextIndex": index, "heartbeat": entry is None}
                self.sends.append(must_take("append_entries", **arguments))
                body = {"prevLogIndex": index - 1, "leaderCommit": message["commit_index"] - 1}
                bodies.append({"AppendEntries": body | {"entry": entry}})
        elif message["success"]:
            body = {"success": True, "matchIndex": len(self.log(s))}
            bodies.append({"AppendEntriesReply": body})
        head = {"from": s, "to": to, "term": self.get(s, "raftCurrentTerm")}
        super().send(s, to, (message, [head | {"body": body} for body in bodies]))

    def take_sends(self):
        sends, self.sends = self.sends, []
        return sends

    def log(self, s):
        return [term for _, _, term in self.get(s, "raftLog")[1:]]

    def observe(self):
        seen = {}
        for s in self.names:
            seen[f"{s}.currentTerm"] = self.get(s, "raftCurrentTerm")
            seen[f"{s}.votedFor"] = self.get(s, "votedForNodeId")
            seen[f"{s}.role"] = self.role(s)
            seen[f"{s}.log"] = self.log(s)
            seen[f"{s}.commitIndex"] = self.get(s, "raftCommitIndex") - 1
            if self.match_index and self.role(s) == "Leader":
                known = self.get(s, "raftMatchIndex").items()
                seen[f"{s}.matchIndex"] = {node.id: max(0, index - 1) for node, index in known}
        return seen
