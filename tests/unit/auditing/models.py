"""Small models for the tests of audits, and helpers that audit them."""

from __future__ import annotations

from pathlib import Path

import modelcheck
from tests.loading import load

# The guard and its `<` are needed for `Safe`, and the update for `Filled`.
TANK = """\
protocol Tank

state
  tank
    level: 0..3 = 0

action fill
  when tank.level < 2
  tank.level += 1

stops when true

invariant Safe
  tank.level <= 2

reachable Filled
  tank.level == 2

check small
  expect holds
"""

UNCOVERED = TANK.replace("reachable Filled\n  tank.level == 2\n\n", "")
"""No property needs the update on line 9."""

DRAIN = "  tank.level := 0"
DRAINED = f"{TANK}\naction drain\n{DRAIN}\n"
"""No property needs the update on line 23, but nothing is missing."""

PAYMENTS = """\
protocol Payments

sort Order

state
  bank
    settled: set of Order = {}
    payments: 0..3 = 0

action settle(o in Order)
  when o not in bank.settled
  bank.settled  += o
  bank.payments += 1

stops when true

reachable Pays
  bank.payments > 0

check small
  Order = 2
  expect holds
"""

POLLING = """\
protocol Polling

state
  box
    is_ready: bool in bool
    is_used: bool = false

process client
  let seen = false
  while not seen
    action poll
      let seen = box.is_ready
  action take
    box.is_used := true

stops when true

reachable Used
  box.is_used

check small
  expect holds
"""

SEMAPHORE = """\
protocol Semaphore

sort Node

state
  each Node
    inside: bool = false

action enter(n in Node)
  when (count m in Node: m.inside) < 2
  n.inside := true

stops when true

invariant AtMostTwo
  (count n in Node: n.inside) <= 2

check small
  Node = 2
  expect holds
"""

VOTES = """\
protocol Votes

sort Node

state
  each Node
    vote: Node? = none
    leads: bool = false
    volatile busy: bool = false
    has_crashed: bool = false

action vote(n in Node, m in Node)
  when n.vote == none
  n.vote := m

action lead(n in Node)
  when majority({m | m in Node where m.vote == n})
  n.leads := true

fault crash(n in Node) at most 1
  lose n
  n.has_crashed := true

stops when true

invariant OneLeader
  (count n in Node: n.leads) <= 1

check small
  Node = 3
  expect holds
"""

WIPED = (
    TANK.replace("= 0\n", "= 0\n    volatile hot: bool = false\n")
    .replace("stops when", "fault crash at most 1\n  wipes: lose tank\n\nstops when")
    .replace("  expect", "  without wipes\n  expect")
) + "\ncheck wiping\n  expect holds\n"
"""Only the second check has the `lose`."""

# No property needs the test on line 14, nor the update that it reads.
STORE = """\
protocol Store

state
  client
    token: 0..4 = 0
    is_tired: bool = false
  store
    token: 0..4 = 0
  channel network
    writes: set of 0..4 = {}

action renew
  capped: when client.token < 2
  when not client.is_tired
  limit client.token < 3
  client.token   += 1
  network.writes += client.token + 1

action rest
  client.is_tired := true

action accept(token in network.writes)
  fenced: when token >= store.token
  store.token := token

stops when true

step NoStaleWrite
  store.token' >= store.token

invariant FewTokens
  client.token <= 2

reachable Stored
  store.token == 2

check small
  expect holds
"""

NO_STALE_WRITE = "step NoStaleWrite\n  store.token' >= store.token\n\n"

ONE_LEADER = "  (count n in Node: n.leads) <= 1\n"

SOMEBODY_VOTED = "  forall n in Node: n.leads implies exists m in Node: m.vote == n\n"

DOCS = Path(__file__).resolve().parents[3] / "docs"

DEPOSITS = (DOCS / "examples" / "deposits.model").read_text("utf-8")


def audited(text: str, *checks: str, **settings) -> modelcheck.Audit:
    """Audit strictly, unless the settings say otherwise, so that every survivor is a finding."""
    return modelcheck.audit(load(text), *checks, **{"strict": True} | settings)


def findings(audit: modelcheck.Audit) -> list[tuple[str, int]]:
    """The id and the line of each finding that is not accepted."""
    return [(e.diagnostic.id, e.diagnostic.primary.span.line) for e in audit.open_findings]


def verdicts(audit: modelcheck.Audit) -> list[tuple[int, str]]:
    """The line and the verdict of each mutant."""
    return [(each.mutant.line, each.verdict.value) for each in audit.mutants]


def changed(text: str, *changes: tuple[str, str]) -> str:
    for old, new in changes:
        assert old in text
        text = text.replace(old, new)
    return text


def with_variable(declaration: str, update: str) -> str:
    """Add a variable to the tank, and an update of it to `fill`."""
    return changed(TANK, ("= 0\n", f"= 0\n    {declaration}\n"), ("+= 1\n", f"+= 1\n  {update}\n"))


def default(text: str, **settings) -> modelcheck.Audit:
    return audited(text, strict=False, **settings)


HOLLOW = {
    "no update is needed": (UNCOVERED, "no property depends on any update"),
    "pays twice": (PAYMENTS, "no check requires a safety property"),
    "pays without end": (changed(PAYMENTS, ("0..3", "int")), "no check requires a safety property"),
    "does not wait": (POLLING, "no check requires a safety property"),
    "only an overflow": (changed(TANK, ("0..3", "0..2")), "`Safe` is true for every state"),
    "the property of a rule is missing": (
        changed(STORE, (NO_STALE_WRITE, "")),
        "no property depends on the named rule `fenced`",
    ),
    "the rule is only needed for a lemma": (
        changed(
            TANK, ("  when", "  capped: when"), ("invariant", "lemma"), ("0..3", "0..9")
        ).replace("  tank.level +=", "  limit tank.level < 5\n  tank.level +="),
        "no property depends on the named rule `capped`",
    ),
    "the property of an action is missing": (
        changed(STORE, (NO_STALE_WRITE, ""), ("fenced: ", "")),
        "no safety or liveness property depends on what `accept` does",
    ),
    "no check expects the property": (
        changed(STORE, ("expect holds", "expect FewTokens holds, Idle fails"))
        + "\ninvariant Idle\n  client.token == 0\n",
        "no check expects anything of `NoStaleWrite`",
    ),
    "the property of a ghost is missing": (
        with_variable("ghost was_filled: bool = false", "tank.was_filled := true"),
        "no property depends on `tank.was_filled`",
    ),
    "the bound of a result is missing": (
        changed(
            PAYMENTS,
            ("= 0\n", "= 0\n    is_open: bool in bool\n"),
            ("  when", "  when bank.is_open\n  when"),
            ("reachable", "invariant Closed\n  bank.is_open or empty(bank.settled)\n\nreachable"),
        ),
        "no safety property reads the result `bank.payments`",
    ),
    "the liveness property is missing": (
        changed(TANK, ("action", "fair action")),
        "`fill` is fair, but there is no liveness property",
    ),
    "the property of a majority is missing": (
        changed(VOTES, (ONE_LEADER, SOMEBODY_VOTED)),
        "no property depends on any majority",
    ),
    "the bound is too generous": (
        changed(TANK, ("0..3", "0..5"), ("<= 2", "<= 3")),
        "`Safe` also holds with `<` here",
    ),
    "the check is too small": (SEMAPHORE, "the checks are too small to notice a bug"),
}

"""Models whose audit must fail, each with the beginning of the headline of its finding."""
