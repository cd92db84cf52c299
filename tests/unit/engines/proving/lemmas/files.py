"""What the tests of lemma inference share: small files, their instances, and their proofs."""

from __future__ import annotations

import tempfile
from functools import cache
from pathlib import Path

from benchmarks.proofs.files import FILES
from modelcheck.core.model.proof import Proof
from modelcheck.core.model.values import State
from modelcheck.core.results.proof import ProofVerdict, StepResult
from modelcheck.engines.proving.lemmas.instance import FiniteInstance
from modelcheck.engines.solver.counterexample import sizable
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.proof import open_proof
from modelcheck.language.resolve.proof_model import elaborate_proof
from modelcheck.proving.decide import decide

NO_SELF_CHECK = ProofOptions(self_check=False)
"""The tests know the verdicts, and need no self-check."""

TICKETS = """\
## Tickets are served in turn; a ticket is drawn once.
protocol Tickets

param MAX: int
sort Guest
type Number = 0..MAX
type Ticket(of: Guest, number: Number)
type Stage = Away | Holding(number: Number) | Served(number: Number)

state
  desk
    drawn: Number = 0
    serving: Number = 0
  each Guest
    stage: Stage = Away
  channel hall
    calls: set of Ticket = {}

action draw(g in Guest)
  when g.stage == Away and desk.drawn < MAX
  desk.drawn := desk.drawn + 1
  g.stage    := Holding(desk.drawn + 1)

action call_next(g in Guest)
  when g.stage is Holding(n) and n == desk.serving + 1
  desk.serving := n
  hall.calls   += Ticket(g, n)

action serve(c in hall.calls)
  when c.of.stage == Holding(c.number)
  hall.calls -= c
  c.of.stage := Served(c.number)

invariant OneAtATime
  forall a in Guest, b in Guest:
      a.stage is Served(m) and b.stage is Served(n) and m == n implies a == b

proof AnySize
  for any Guest, MAX
  OneAtATime by inference
"""

# All tickets have the same number, and it is called more than once.
BROKEN_TICKETS = TICKETS.replace("  desk.drawn := desk.drawn + 1\n", "").replace(
    "n == desk.serving + 1", "n >= desk.serving"
)


# Every kind of element, operand and atom; `n` and `s` are names that a lemma cannot bind.
EVERYTHING = """\
protocol Everything

param MAX, SLACK: int
param STRICT: bool
param TRUSTED: set of Node
sort Node
type Round = 0..MAX
type Colour = Red | Green
type Stamp(round: Round, by: Node)
type Role = Idle | Asking(round: Round, best: Stamp?) | Leading(round: Round, heard: set of Node)

state
  s
    colour: Colour? = none
    order: seq of Colour up to 2 = []
    owner: map Colour to Node? = none
  each Node
    role: Role = Idle
    kept: set of Stamp = {}
    seen: map Node to Round = 0
  channel network
    sent: bag of Stamp up to 2 = {}

let n = len(s.order)
let first_is(c: Colour) = s.order is [x, ..] and x == c
let knows(a: Node, b: Node) = exists m in a.kept: m.by == b

action ask(a in TRUSTED, r in Round)
  when a.role == Idle and empty(network.sent) and (STRICT implies r <= a.seen[a] + SLACK)
  a.role       := Asking(r, none)
  network.sent += Stamp(r, a)

action hear(a in Node, m in network.sent)
  when not knows(a, m.by) and m.round <= a.seen[m.by] + 1
  network.sent -= m
  a.kept       += m
  a.seen[m.by] := m.round
  if a.role is Asking(r, _)
    a.role := Asking(r, m)

action lead(a in Node, c in Colour)
  when a.role is Asking(r, _) and majority({b | b in Node where knows(a, b)})
  when n < 2 and not first_is(c)
  a.role     := Leading(r, {m.by | m in a.kept})
  s.order    += c
  s.colour   := c
  s.owner[c] := a

invariant Short
  len(s.order) <= 2

proof AnySize
  for any Node, MAX, SLACK, STRICT, TRUSTED
  Short by induction
"""

# Expressions that only a file's own text brings into the vocabulary.
PATTERNS = """\
protocol Patterns

param QUORUM, DELAY: int
sort Node
type Side = Left | Right
type Key = Row(id: Node) | Index(id: Node)
type Entry(by: Node, time: int)

state
  s
    now: int = 0
    rows: map Key to bool = false
    log: seq of Entry up to 2 = []
    times: set of int = {}
    hits: bag of Side up to 2 = {}
  each Side
    open: bool = false
  each Node
    copy: seq of Entry up to 2 = []
    voters: set of Node = {}

action tick
  limit s.now < 2
  s.now   += 1
  s.times += s.now

action write(n in Node, peer in Node)
  when len(s.log) < 2 and not s.rows[Row(n)] and (s.now + s.now) mod 3 != 1
  when peer in n.voters and peer.copy == s.log and peer != n
  s.log            += Entry(n, s.now + DELAY)
  s.rows[Index(n)] := true

action vote(n in Node, m in Node)
  when (len(m.copy), size(m.voters)) <= (len(n.copy), size(n.voters))
  when empty(s.times) or max(s.times) < s.now
  n.voters  += m
  Left.open := size(n.voters) >= QUORUM

action fetch(n in Node, side in Side)
  when not empty(s.log) and last(s.log).by != n and size(s.hits) < 2 and s.hits[side] == 0
  when (count e in s.log: e.by == n) <= (sum t in s.times: min(t, 1))
  when n.copy != (if empty(n.copy) then prefix(s.log, len(n.copy) + 1) else rest(n.copy))
  n.copy := s.log
  s.hits += side

invariant Short
  forall n in Node: len(n.copy) <= 2

proof AnySize
  for any Node, QUORUM, DELAY
  Short by induction
"""

PROCESSES = """\
protocol Processes

sort Node, Key

state
  store
    done: set of Key = {}
  each Node
    tries: 0..1 = 0

process writer(n in Node)
  action pick(k in Key, peer in Node)
    let tries = n.tries
  either
    action write
      store.done += k
      peer.tries := 1 - tries
  or
    action skip

process reader(n in Node)
  action look(peer in Node)
    let seen = store.done
  action report
    when seen subset store.done and peer != n

process cleaner
  loop
    action find(old in store.done)
    action remove
      store.done -= old

invariant Few
  forall n in Node: n.tries <= 1

proof AnySize
  for any Node, Key
  Few by induction
"""
"""Two processes of one sort that both end, and locals whose names `n.x` cannot denote."""

MODULES = """\
protocol Modules

param LAST: int
sort Node
type Slot = 0..LAST
type Task = Fence | Split | Assign

template Store(Key: type, Value: type)
  state
    table
      rows: map Key to Value? = none
      used: set of Key = {}
  let has(key: Key) = table.rows[key] != none
  effect put(key: Key, value: Value)
    table.rows[key] := value
    table.used      += key

use Store(Key = Slot, Value = Node) as db

state
  master
    tasks: seq of Task up to 3 = [Fence, Split, Assign]
  each Slot
    done: set of Task = {}

let is_next(task: Task) = not empty(master.tasks) and first(master.tasks) == task
let between(a: Slot, b: Slot, c: Slot) = a < b and b < c

action claim(n in Node, slot in Slot)
  when not db.has(slot) and not between(0, slot, LAST)
  db.put(slot, n)

action work(slot in Slot, task in Task)
  when is_next(task) and db.has(slot)
  master.tasks := rest(master.tasks)
  slot.done    += task

invariant Short
  len(master.tasks) <= 3

proof AnySize
  for any Node, LAST
  Short by induction
"""
"""The variables and `let`s of a module, a group of numbers, and `let`s with several arguments."""


def alarm(when: str, state: str = "", more: str = "", general: str = "") -> str:
    """A file whose goal holds because a condition never does."""
    return f"""\
protocol Alarm
state
  s
    rung: bool = false
    armed: bool = false
    ticked: bool = false
{state}
action tick
  s.ticked := true
action ring
  when {when}
  s.rung := true
invariant Quiet
  not s.rung
{more}
proof Always
{f"  for any {general}" if general else ""}
  Quiet by inference
"""


@cache
def file_with(text: str) -> File:
    """A file with this text."""
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch) / "file.model"
        path.write_text(text, "utf-8")
        return loader.load_file(path)


def benchmark(name: str) -> str:
    """The text of a protocol of the proof benchmarks."""
    return FILES[name].read_text("utf-8")


@cache
def small(text: str, run: bool = True) -> tuple[Proof, FiniteInstance, list[State]]:
    """A file's last proof, its instance with two of everything, and reachable states."""
    file = file_with(text)
    name = file.proofs[-1].name
    proof = open_proof(file.resolved, name)
    sizes = {each: 1 if each in proof.truths else 2 for each in sizable(proof)}
    instance = FiniteInstance(sizes, elaborate_proof(file.resolved.proof_table, name, sizes))
    return proof, instance, instance.reachable((), ProofOptions()) if run else []


@cache
def line(text: str, options: ProofOptions = NO_SELF_CHECK) -> StepResult:
    """The result of the last line of a file's only proof."""
    (proved,) = decide(file_with(text), options=options)
    return proved.goal_results[-1]


def is_found(text: str) -> None:
    """Assert that inference finds a lemma, which proves the goal when pasted into the file."""
    found = line(text)
    assert found.verdict is ProofVerdict.PROVED, found
    assert found.lemma_text is not None
    pasted = text.replace("by inference", "by induction using Found") + f"\n{found.lemma_text}\n"
    assert line(pasted).verdict is ProofVerdict.PROVED
