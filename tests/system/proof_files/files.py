"""A design and its proof file, which the tests write to the working directory and then edit."""

from __future__ import annotations

from pathlib import Path

DESIGN = "tickets.model"
PROOF = "tickets_proof.model"

TEXTS = {
    DESIGN: """\
protocol Tickets

proof import "./tickets_proof.model"

param LAST: int
sort Client

state
  office
    issued: int = 0
  each Client
    ticket: int = 0

effect hand_over(c: Client, number: int)
  c.ticket := number

action take(c in Client)
  limit office.issued < LAST
  let next = office.issued + 1
  counts: office.issued := next
  hand_over(c, next)

fault drop(c in Client) at most 1
  c.ticket := 0

invariant Unique
  forall a in Client, b in Client: a.ticket > 0 and a.ticket == b.ticket implies a == b

check small
  Client = 2, LAST = 2
  expect holds
""",
    PROOF: """\
extends "./tickets.model"

state
  each Client
    proof best: int = 0
  past
    proof takes: int = 0
    proof drops: int = 0

extend take
  let before = past.takes
  if next > office.issued
    counts: past.takes := before + 1

extend hand_over
  c.best := number

extend drop
  past.drops += 1

let is_issued(number: int) = number <= office.issued

lemma Issued
  forall c in Client: is_issued(c.ticket) and office.issued >= 0

lemma History
  past.takes == office.issued and past.drops >= 0
  forall c in Client: c.ticket == c.best or past.drops > 0

proof AnySize
  for any Client, LAST
  Unique by induction using Issued
  History by induction
""",
}


def write_both() -> None:
    for name, text in TEXTS.items():
        Path(name).write_text(text, "utf-8")


def edit(name: str, old: str, new: str) -> None:
    text = Path(name).read_text("utf-8")
    assert text.count(old) == 1
    Path(name).write_text(text.replace(old, new), "utf-8")


def append(name: str, text: str) -> None:
    Path(name).write_text(f"{Path(name).read_text('utf-8')}\n{text}\n", "utf-8")


def unlink_proof() -> None:
    """Remove the line by which the design names its proof file."""
    edit(DESIGN, f'proof import "./{PROOF}"\n', "")
