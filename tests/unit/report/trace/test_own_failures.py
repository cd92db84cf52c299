"""The report of a failure that nobody prepared: its rows, who waits, and the state it shows."""

from __future__ import annotations

import pytest

from tests.loading import load
from tests.rendering import report
from tests.searching import plain_search
from tests.unit.report.trace.diagrams import picture_by_hand

HITS = """\
protocol Hits

sort Client

state
  store
    hits: int = 0

process client(c in Client)
  action read
    let seen = store.hits
  action write
    store.hits := seen + 1
  action reply

stops when true

invariant AllCounted
  (forall c in Client: c at end) implies store.hits == size(Client)

check main
  Client = 2
  expect holds
"""

ORDERS = """\
protocol Orders

import "sql.model" (Sql)

type Client = Shop
type Key = Order | Item | Payment
use Sql(Client = Client, Key = Key, Value = bool, initial(k) = none) as db

process shop
  action add_order
    db.insert(Shop, Order, true)
  action add_item
    db.insert(Shop, Item, true)
  action add_payment
    db.insert(Shop, Payment, false)
  action commit
    db.commit(Shop)

process shipper
  action ship
    when db.rows[Payment] == true

stops when shop at end and shipper at end

check main
  faults none
  expect holds
"""

SHARDS = """\
protocol Shards

sort Node

state
  each Node
    shards: set of 1..1 = {}
  registry
    claims: seq of Node up to 2 = []
    has_claimed: map Node to bool = false

action claim(n in Node)
  when empty(n.shards)
  n.shards += 1
  registry.claims := registry.claims ++ [n]
  registry.has_claimed[n] := true

stops when true

let owns(n: Node) = 1 in n.shards
let owners = count n in Node: owns(n)

check main
  Node = 2
  expect holds
"""

GATE = """\
protocol Gate

sort Guest

state
  gate
    is_open: bool = false

process guest(g in Guest)
  fair action knock
  fair action enter
    when gate.is_open

liveness Opens
  eventually gate.is_open

check main
  Guest = 3
  expect holds
"""

SHARED_CONNECTION = """\
protocol SharedConnection

sort User

state
  channel connection
    commands: seq of User up to 2 = []
    replies: seq of User up to 2 = []
  each User
    result: User? = none

process task(u in User)
  action send
    connection.commands += u
  action receive
    when not empty(connection.replies)
    u.result := first(connection.replies)
    connection.replies := rest(connection.replies)

action serve
  when not empty(connection.commands)
  connection.replies += first(connection.commands)
  connection.commands := rest(connection.commands)

check it
  User = 2
  expect holds
"""


def lines_of(text: str, name: str, *, full: bool = False) -> list[str]:
    """Return the report on a property, with single spaces between the columns."""
    outcome = plain_search(load(text).instance("main"), engine="reference", keep_going=True)
    printed = report(outcome, outcome[name], width=200, full=full)
    return [" ".join(line.split()) for line in printed.splitlines()]


def notes_of(text: str, name: str) -> list[str]:
    lines = lines_of(text, name)
    return [line.removeprefix("= note: ") for line in lines if line.startswith("= note: ")]


def test_a_lost_update_shows_both_reads_and_the_write_that_changes_nothing() -> None:
    rows = [line.partition(" ")[2] for line in lines_of(HITS, "AllCounted")[2:9]]
    assert {"read(c1) seen=0", "read(c2) seen=0", "reply(c1)", "reply(c2)"} <= set(rows)
    first, second = (number for number, row in enumerate(rows) if row.startswith("write"))
    assert rows[second].endswith("hits=1 (again)")
    (remark,) = (line for line in lines_of(HITS, "AllCounted") if line.startswith("Stale read"))
    assert remark.startswith(f"Stale read: step {second} uses")
    assert remark.endswith(f"step {first} changed it.")


def test_only_the_full_table_says_where_a_process_goes_next() -> None:
    assert not any("at reply" in line for line in lines_of(HITS, "AllCounted"))
    assert any("at reply" in line for line in lines_of(HITS, "AllCounted", full=True))


def test_a_step_that_changes_nothing_shows_what_it_has_read() -> None:
    guarded = HITS.replace("    store.hits :=", "    if store.hits == seen\n      store.hits :=")
    writes = [line for line in lines_of(guarded, "AllCounted") if " write(" in line]
    assert writes[-1].endswith("read hits=1")


def test_a_reply_that_reaches_the_wrong_user_does_not_come_from_the_right_one() -> None:
    picture = picture_by_hand(SHARED_CONNECTION, "send(u1); send(u2); serve; receive(u2)")
    (reply,) = (each for each in picture.messages if each.sent == 3)
    assert (reply.sender, reply.receiver) == ("connection", "u2")


def test_a_deadlock_names_the_process_that_waits_and_no_idle_action() -> None:
    lines = lines_of(ORDERS, "deadlock")
    assert "1 add_order by shop" in lines
    assert [line.removeprefix("= note: ") for line in lines[-3:]] == [
        "violated[deadlock]: no action can be taken after step 4",
        "shipper waits at `ship`, because `db.rows[Payment] == true` is false "
        "(`db.rows[Payment]` is false)",
        "`stops when` does not hold: `shipper at end` is false (`shipper` is at ship)",
    ]


def test_members_that_wait_for_the_same_share_a_line() -> None:
    assert (
        notes_of(GATE, "deadlock")[0]
        == "g1, g2, g3 wait at `enter`, because `gate.is_open` is false"
    )


def test_a_deadlock_at_the_end_of_all_processes_says_so() -> None:
    text = GATE.replace("when gate", "when not gate")
    text = text.replace("eventually gate", "eventually not gate")  # a pending goal would be a hang
    ended, advice = notes_of(text, "deadlock")
    assert ended == "every process has ended"
    assert "if the protocol may stop here, add this line" in advice


@pytest.mark.parametrize(
    ("line", "note"),
    [
        ("owners <= 1", "`owners` counts {n1, n2}"),
        ("len(registry.claims) < 1", "`len(registry.claims)` counts {n1}"),
        ("owners == 0 or exists a in registry.claims: not owns(a)", "`registry.claims` is [n1]"),
    ],
)
def test_a_violation_shows_the_state_that_makes_it_one(line: str, note: str) -> None:
    assert note in notes_of(f"{SHARDS}\ninvariant Claim\n  {line}\n", "Claim")


@pytest.mark.parametrize("budget", [0, 1])
def test_a_process_that_stands_at_a_fault_has_not_ended(budget: int) -> None:
    text = GATE.replace("fair action enter", f"fault enter at most {budget}")
    first, *_ = notes_of(text, "deadlock")
    assert first == "g1, g2, g3 wait at `enter`, a fault that need not happen"


def test_a_process_that_waits_for_an_action_is_not_said_to_wait_for_a_fault() -> None:
    steps = GATE[GATE.index("process") : GATE.index("liveness")]
    loop = """process porter
  loop
    either
      fault give_up at most 0
    or
      action enter(g in Guest)
        when gate.is_open
"""
    (wait,) = (each for each in notes_of(GATE.replace(steps, loop), "deadlock") if "waits" in each)
    assert wait.startswith("porter waits at `enter`, because")
