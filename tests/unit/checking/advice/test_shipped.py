"""Advice on real protocols: it finds what is known, and following it keeps every verdict."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck import api
from modelcheck.checking import bisection
from modelcheck.checking.advice import advise
from modelcheck.model.model import ExpectProperty
from modelcheck.model.settings import Settings
from modelcheck.report.advice import advice_as_json
from tests import corpus

from .following import assert_right

PAXOS = corpus.ROOT / "benchmarks" / "models" / "paxos.model"


@pytest.mark.slow
@pytest.mark.parametrize("path", corpus.sweep(corpus.ALL))
def test_following_the_advice_keeps_the_verdicts(
    path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(advise, "MOST_STATES", 6000)
    monkeypatch.setattr(bisection, "MAX_TRIES", 2)
    # Even the smallest gains are reported, so that there is more advice to follow.
    monkeypatch.setattr(advise, "LEAST_FACTOR", 1)
    monkeypatch.setattr(advise, "_LEAST_GAIN", 1.001)
    file = api.load(path)
    failing = (
        each
        for each in file.checks
        if any(isinstance(e, ExpectProperty) and e.verdict != "holds" for e in each.expectations)
    )
    for name in dict.fromkeys([file.checks[0].name, next(failing, file.checks[0]).name]):
        assert_right(file, name, api.advise(file, name))


def edited(path: Path, *replacements: tuple[str, str]) -> api.File:
    text = path.read_text("utf-8")
    for old, new in replacements:
        assert text.count(old) == 1
        text = text.replace(old, new)
    return api.load_source(api.decode(str(path), text.encode()))


@pytest.mark.nightly
def test_paxos_can_forget_the_promises_of_a_ballot_that_has_a_proposal() -> None:
    advice = api.advise(api.load(PAXOS), "a3b4v2")
    (dead,) = advice_as_json(advice)["dead"]
    assert (dead["place"], dead["while"]) == (
        "network.promises[b][a]",
        "network.proposals[b] != none",
    )
    assert advice.sizes == Settings({"BALLOTS": 3}) and advice.factor >= 5
    promise, propose = "network.promises[b][a] := a.last", "network.proposals[b] := v"
    by_hand = edited(
        PAXOS,
        (promise, f"if network.proposals[b] == none\n    {promise}"),
        (propose, f"{propose}\n  network.promises[b] := each a in Acceptor: Silent"),
    )
    outcome = api.check(by_hand["a3b3v2"], keep_going=True)
    assert (outcome.verdict, outcome.stats.distinct) == ("holds", dead["distinct"])


@pytest.mark.nightly
def test_multi_paxos_can_forget_the_votes_once_every_ballot_has_a_leader() -> None:
    path = corpus.PROTOCOLS / "consensus" / "multi_paxos.model"
    advice = api.advise(api.load(path), "majorities")
    (dead,) = advice_as_json(advice)["dead"]
    assert (dead["place"], dead["while"]) == ("a.vote[s]", "forall b in Ballot: b.leads")
    assert advice.factor >= 5
    vote, lead = "a.vote[b.last_slot + 1] := Vote(b, e)", "b.leads := true"
    forget = "for a in Acceptor\n      a.vote := each i in Slot: none"
    by_hand = edited(
        path,
        (vote, f"if exists other in Ballot: not other.leads\n      {vote}"),
        (lead, f"{lead}\n  if forall other in Ballot: other == b or other.leads\n    {forget}"),
    )
    outcome = api.check(by_hand["majorities"], keep_going=True)
    assert (outcome.verdict, outcome.stats.distinct) == ("holds", dead["distinct"])
