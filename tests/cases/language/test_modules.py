"""Operations, modules that are used twice or inside each other, and `lose` in modules.

State counts are derived from the text. `comes_out` also compares the engines and the solver.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck import conform
from modelcheck.core.model.settings import Settings
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from tests.command import run
from tests.searching import plain_search

from .small import beside
from .written import comes_out, formatted_protocol, refusal

POOL = """
template Pool(MAX: int)
  state
    pool
      free: 0..MAX = MAX
  operation take(): 0..MAX
    let left = pool.free - 1
    waits: when left >= 0
    pool.free := max(left, 0)
    returns max(left, 0)
  operation give()
    when pool.free < MAX
    pool.free += 1
  operation peek(): bool?
    if pool.free == 0
      returns none
    elif pool.free == MAX
      returns true
    else
      returns false
use Pool(MAX = 2) as a
use Pool(MAX = 1) as b
state
  user
    last: 0..2 = 2
    steps: 0..3 = 0
"""


@pytest.mark.slow
def test_the_guards_of_an_operation_disable_the_whole_action() -> None:
    comes_out(f"""{POOL}
action go
  when user.steps < 3
  user.steps += 1
  let left = a.take()
  user.last := left
invariant Result
  user.last == a.free
check waits
  expect holds, deadlock, distinct 3
check does_not_wait
  without a.waits
  expect holds, deadlock, distinct 4
""")


def test_a_guard_below_the_call_can_test_the_result() -> None:
    comes_out(f"""{POOL}
action go
  let left = a.take()
  when left == 1
  user.last := left
check c
  expect holds, deadlock, distinct 2
""")


@pytest.mark.slow
def test_a_call_under_if_waits_only_in_its_branch() -> None:
    # The first and the third step need `b`, which has one item, so the third is never taken.
    comes_out(f"""{POOL}
action go
  let seen = a.peek()
  user.steps += 1
  if seen is some(full) and not full
    a.give()
  else
    let left = a.take()
    b.take()
    user.last := left
invariant Result
  user.last == 2 - min(user.steps, 1)
check c
  expect holds, deadlock, distinct 3
""")


def test_a_let_keeps_its_value_when_an_update_above_it_binds_the_same_name() -> None:
    comes_out("""
template Cell
  state
    cell
      value: 0..3 = 0
  operation put(v: 0..3)
    when v != cell.value
    cell.value := v
use Cell as c
state
  user
    seen: set of 0..3 = {}
action go
  for x in 2..3
    user.seen += x
  let x = 1
  c.put(x)
invariant One
  c.value <= 1
check only
  expect holds, deadlock, distinct 2
""")


@pytest.mark.slow
@pytest.mark.parametrize(("most", "expected"), [(1, "holds"), (2, "holds, deadlock")])
def test_a_limit_does_not_hide_that_an_operation_waits(most: int, expected: str) -> None:
    # After two steps the pool is empty. That is a deadlock, although the limit is reached too.
    comes_out(f"""{POOL}
action go
  limit user.steps < {most}
  user.steps += 1
  a.take()
check c
  expect {expected}, distinct {most + 1}
""")


def test_a_limit_protects_an_argument_that_only_the_updates_need() -> None:
    comes_out("""
template Cell
  state
    cell
      value: 0..2 = 0
  operation put(v: 0..2): bool
    when cell.value >= 0
    cell.value := v
    returns v == 2
use Cell as c
action go
  limit c.value < 2
  c.put(c.value + 1)
check only
  expect holds, distinct 3
""")


def test_a_limit_protects_an_argument_that_a_guard_needs() -> None:
    comes_out("""
template Cell
  state
    cell
      value: 0..2 = 0
  operation put(v: 0..2)
    when v != cell.value
    cell.value := v
use Cell as c
action go
  limit c.value < 2
  c.put(c.value + 1)
check only
  expect holds, distinct 3
""")


@pytest.mark.slow
def test_the_limit_of_a_call_protects_the_calls_below_it_but_not_those_above() -> None:
    comes_out("""
template Ids
  state
    ids
      last: 0..2 = 0
  operation next(): 1..2
    limit ids.last < 2
    ids.last += 1
    returns ids.last + 1
template Table
  state
    table
      keys: set of 1..2 = {}
  operation insert(k: 1..2)
    when k not in table.keys
    table.keys += k
use Ids as ids
use Table as t
action go
  if rule below
    let id = ids.next()
    t.insert(id)
  else
    t.insert(ids.last + 1)
    ids.next()
check protected
  expect holds, distinct 3
check unprotected
  without below
  expect range
""")


@pytest.mark.slow
def test_a_process_keeps_a_result_and_a_fault_can_call_an_operation() -> None:
    comes_out(f"""{POOL}
process client
  action first
    let left = a.take()
  while left > 0
    action again
      let left = a.take()
  action report
    user.last := left
fault steal at most 1
  a.take()
stops when client at end
invariant Drained
  client at end implies user.last == 0
check alone
  faults none
  expect holds, distinct 4
check robbed
  expect holds, deadlock
""")


def test_why_not_shows_the_guard_inside_the_operation(tmp_path) -> None:
    path = tmp_path / "t.model"
    path.write_text(f"protocol T\n{POOL}\naction go\n  a.give()\ncheck c\n  expect deadlock\n")
    shown = run("why-not", str(path), "c", "go").out
    assert "pool.free < MAX" in shown and "#" not in shown


SESSIONS = """
import "crashes.model" (Crashes)
template Session(Client: type)
  state
    server
      orphans: set of Client = {}
    each Client
      volatile open: bool = false
  operation connect(c: Client)
    when not c.open
    c.open := true
  operation close(c: Client)
    when c.open
    lose c
  on lose c
    if c.open
      server.orphans += c
  invariant Clean
    empty(server.orphans)
template Proxy(Client: type)
  use Session(Client = Client) as inner
  operation connect(c: Client)
    inner.connect(c)
  fault reset(c in Client) at most 0
    lose c
sort Client
use Session(Client = Client) as db
use Proxy(Client = Client) as proxy
use Crashes(Member = Client) as clients
state
  each Client
    volatile busy: bool = false
action start(c in Client)
  db.connect(c)
  c.busy := true
action close(c in Client)
  db.close(c)
action tunnel(c in Client)
  proxy.connect(c)
"""


@pytest.mark.slow
def test_lose_in_a_module_resets_only_its_own_variables() -> None:
    comes_out(f"""{SESSIONS}
step OnlyItsOwn on close(c)
  not c.db.open' and c.busy' and c.proxy.inner.open' == c.proxy.inner.open
step NestedToo on proxy.reset(c)
  not c.proxy.inner.open' and c.db.open' == c.db.open and c.busy' == c.busy
step Everything on clients.crash(c)
  not (c.db.open' or c.proxy.inner.open' or c.busy')
  (c in db.orphans') == c.db.open and (c in proxy.inner.orphans') == c.proxy.inner.open
check no_faults
  Client = 2
  faults none
  expect holds, distinct 36
check reset like no_faults
  faults only proxy.reset = 1
  expect holds, proxy.inner.Clean fails in 2 steps
check crash like no_faults
  faults only clients.crash = 1
  expect holds, db.Clean fails in 2 steps, proxy.inner.Clean fails in 2 steps
""")


def test_only_variables_that_share_a_name_are_qualified() -> None:
    model = formatted_protocol(f"{SESSIONS}check c\n  Client = 1\n  expect holds\n")["c"].model
    assert [each.full_name for each in model.variables] == [
        *("db.orphans", "Client.db.open", "proxy.inner.orphans", "Client.proxy.inner.open"),
        *("Client.up", "Client.busy"),
    ]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("variable", "value"),
    [("db.open", True), ("proxy.inner.open", False), ("up", True), ("clients.up", True)],
)
def test_a_log_can_name_a_variable_with_its_module(
    tmp_path: Path, variable: str, value: bool
) -> None:
    # The second client is never mentioned, so a misread name could be taken for it.
    model = beside(tmp_path, t=f"protocol T\n{SESSIONS}check c\n  Client = 2\n  expect holds\n")
    log = tmp_path / "log.jsonl"
    for logged in (value, not value):
        event = {"step": "start", "args": {"c": "web.1"}, "after": {f"web.1.{variable}": logged}}
        log.write_text(json.dumps(event), "utf-8")
        assert bool(conform(model, "c", log)) == (logged == value)


FLAGS = """
template Flag(Member: type)
  state
    each Member
      marked: bool = false
  action mark(m in Member)
    m.marked := true
"""


def test_a_log_does_not_take_the_name_of_a_module_for_a_part_of_a_member(tmp_path: Path) -> None:
    uses = "sort Node\nuse Flag(Member = Node) as a\ncheck c\n  Node = 2\n  expect holds\n"
    model, log = beside(tmp_path, t=f"protocol T\n{FLAGS}{uses}"), tmp_path / "log.jsonl"
    for logged in (True, False):
        event = {"step": "a.mark", "args": {"m": "oak"}, "after": {"oak.a.marked": logged}}
        log.write_text(json.dumps(event), "utf-8")
        assert bool(conform(model, "c", log)) == logged


@pytest.mark.parametrize(
    ("instances", "mapping", "verdict"),
    [
        ("ab", "n.a.marked = n.done, n.b.marked = false", "holds"),
        ("ab", "n.a.marked = n.done, n.b.marked = n.done", "fails in 1 steps"),
        ("a", "n.marked = n.done", "holds"),
        ("a", "n.a.marked = n.done", "holds"),
    ],
)
def test_a_refinement_mapping_can_name_a_variable_with_its_module(
    tmp_path: Path, instances: str, mapping: str, verdict: str
) -> None:
    uses = "".join(f"use Flag(Member = Node) as {each}\n" for each in instances)
    concrete = f"""protocol Concrete
import "./abstract.model" (Abstract)
sort Node
state
  each Node
    done: bool = false
action finish(n in Node)
  n.done := true
stops when true
refines Abstract with ({mapping})
check c
  Node = 2
  expect Abstract {verdict}
"""
    abstract = f"protocol Abstract\nsort Node\n{FLAGS}{uses}"
    file = loader.load(beside(tmp_path, abstract=abstract, concrete=concrete))
    assert plain_search(file["c"], engine="reference").as_expected


@pytest.mark.slow
def test_the_prover_sees_guards_results_and_the_scope_of_lose() -> None:
    file = formatted_protocol(f"""{SESSIONS}
invariant OpenIsBusy
  forall c in Client: c.db.open implies c.busy
invariant BusyIsOpen
  forall c in Client: c.busy implies c.db.open
proof Right
  for any Client
  OpenIsBusy by induction
proof Wrong
  for any Client
  BusyIsOpen by induction
""")
    right, wrong = (each.verdict.value for each in decide(file))
    assert right == "proved" != wrong


def test_an_explicit_write_wins_over_lose_in_a_module() -> None:
    comes_out("""
template Pair(Member: type)
  state
    each Member
      volatile x: bool = false
      volatile y: bool = false
  action both(m in Member)
    m.x := true
    m.y := true
  action one(m in Member)
    m.x := true
    lose m
type Slot = 1..1
use Pair(Member = Slot) as p
check c
  expect holds, distinct 3
""")


def test_on_lose_needs_no_volatile_variable() -> None:
    comes_out("""
template Lock(Client: type)
  state
    lock
      holder: Client? = none
  action take(c in Client)
    when lock.holder == none
    lock.holder := c
  on lose c in Client
    if lock.holder == c
      lock.holder := none
sort Node, Other
use Lock(Client = Node) as mutex
use Lock(Client = Other) as other
action evict
  when mutex.holder != none
  lose mutex.holder
check c
  Node = 2, Other = 1
  expect holds, distinct 6
""")


NESTED = """
import "network.model" (Network)
template Bounded(value: int, MAX: int)
  invariant Small
    value <= MAX
template Link(Message: type, MAX: int)
  use Network(Message = Message) as wire
  use Bounded(value = size(wire.sent), MAX = MAX) as Load
  effect send(m: Message)
    wire.send(m)
sort Node
use Link(Message = Node, MAX = 1) as link
action ping(n in Node)
  link.send(n)
action hear(n in link.wire.ready)
  link.wire.take(n)
"""


@pytest.mark.slow
def test_the_names_of_nested_modules_nest() -> None:
    comes_out(f"""{NESTED}
check reliable
  Node = 2
  faults link.wire.lose = 0
  expect holds, link.Load.Small fails in 2 steps, distinct 4
check redelivered like reliable
  without link.wire.at_most_once
  expect deadlock
check scripted like reliable
  faults link.wire.lose = 1
  scenario
    ping(n1), link.wire.lose(n1)
    then empty(link.wire.sent)
""")


def test_grow_finds_a_bound_through_nested_modules() -> None:
    file = formatted_protocol("""
import "fresh.model" (Fresh)
template Ids(MOST: int)
  use Fresh(MAX = MOST) as supply
  action take
    limit supply.available
    supply.take()
param N: int
use Ids(MOST = N) as ids
check c
  N = 2
  expect holds
""")
    assert file["c"].growth().sizes == Settings({"N": 2})
    assert plain_search(file["c"]).as_expected


def _module(members: str) -> str:
    head = "template M(C: type)\n  state\n    m\n      n: 0..3 = 0\n      ghost g: bool = false\n"
    return f"{head}{members}\nsort S\nuse M(C = S) as m\n"


WAIT = "  operation wait()\n    when m.n > 0\n"


@pytest.mark.slow
@pytest.mark.parametrize(
    ("text", "error"),
    [
        (f"{POOL}action go\n  user.last := a.take()", "misplaced-operation"),
        (f"{POOL}action go\n  when a.take() > 0", "misplaced-operation"),
        (f"{POOL}action go\n  let x = a.take", "misplaced-operation"),
        (f"{POOL}action go\n  for i in 1..2\n    a.take()", "misplaced-operation"),
        (f"{POOL}effect e()\n  a.take()", "misplaced-operation"),
        (f"{POOL}process p\n  let x = a.take()\n  action go", "misplaced-operation"),
        (f"{POOL}action go\n  let x = a.give()", "operation-without-result"),
        (f"{POOL}action go\n  let x: bool = a.take()", "type-mismatch"),
        (f"{POOL}action go\n  a.take(1)", "effect-arguments"),
        (f"{POOL}action go\n  a.take()\n  let x = a.take()", "read-below-write"),
        (f"{POOL}action go\n  a.free := 1\n  if true\n    a.give()", "dependent-calls"),
        (
            f"{POOL}process p\n  action go\n    a.take()\n    user.last := a.free",
            "read-below-write",
        ),
        (
            _module("  operation f()\n    limit m.n < 2\n  action a\n    m.n := 2\n    f()"),
            "read-below-write",
        ),
        (_module("  operation f(): bool\n    m.n := 1"), "operation-without-result"),
        (_module("  operation f(): bool\n    r: returns true"), "operation-without-result"),
        (
            _module("  operation f(): int\n    if m.n > 0\n      returns 1\n    returns 2"),
            "operation-without-result",
        ),
        (
            _module("  operation f(): int\n    for i in 1..2\n      returns i"),
            "operation-without-result",
        ),
        (_module("  operation f()\n    returns true"), "undeclared-result"),
        (_module("  operation f(): bool\n    returns m.g"), "ghost-read"),
        (
            _module("  operation f(): int\n    if m.g\n      returns 1\n    else\n      returns 2"),
            "ghost-condition",
        ),
        (_module(f"{WAIT}  action a\n    if m.g\n      wait()"), "ghost-condition"),
        (_module("  operation f(x: bool)\n    when x\n  action a\n    f(m.g)"), "ghost-read"),
        (_module("  operation f()\n    f()"), "recursive-effect"),
        (_module("  on lose c in C\n    lose all c"), "recursive-effect"),
        (_module(f"{WAIT}  on lose c in C\n    wait()"), "misplaced-operation"),
        (_module("  on lose c in C\n    when true"), "guard-in-block"),
        (_module("  on lose c\n    m.n := 0"), "on-lose-type"),
        (_module("    each C\n      d: bool = true\n  fault f(c in C)\n    lose c"), "nothing-to"),
        (_module("  use M(C = C) as again"), "recursive-module"),
        (_module("  use N as n\ntemplate N\n  use M(C = bool) as m"), "recursive-module"),
        (_module("  use N\ntemplate N\n  let x = 1"), "unnamed-module"),
        (_module("  use N as m\ntemplate N\n  let x = 1"), "duplicate-name"),
        (_module("  use Missing as x"), "unknown-template"),
        (f"{SESSIONS}invariant I\n  forall c in Client: c.open", "ambiguous-variable"),
        (f"{SESSIONS}invariant I\n  forall c in Client: c.db.opn", "unknown-field"),
        (SESSIONS.replace("busy", "up"), "duplicate-variable"),
    ],
)
def test_a_mistake_is_reported(text: str, error: str) -> None:
    assert refusal(f"{text}\n").startswith(error)


@pytest.mark.parametrize(("levels", "is_accepted"), [(5, True), (6, False), (60, False)])
def test_nesting_cannot_create_too_many_instances(levels: int, is_accepted: bool) -> None:
    # Level k has 2 ** (k + 1) - 1 instances.
    text = "template T0\n  state\n    t\n      x: bool = false\n"
    for k in range(levels):
        text += f"template T{k + 1}\n  use T{k} as a\n  use T{k} as b\n"
    text += f"use T{levels} as top\n"
    if is_accepted:
        formatted_protocol(text)
    else:
        assert refusal(text).startswith("too-deep")
