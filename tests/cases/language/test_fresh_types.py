"""Fresh types, and `used`. tests/fuzz/test_fresh_values.py hides values in random types."""

from __future__ import annotations

import pytest

from modelcheck import describe
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.proving.decide import decide
from tests.searching import plain_search

from .small import counts, refused, run, small_protocol, verdicts

CELL = """
type Id = fresh
state
  cell
    id: Id = fresh(Id)
action write
  cell.id := fresh(Id)
"""


def test_a_value_that_nothing_holds_is_used_again() -> None:
    distinct, _, _ = counts(CELL)
    assert distinct == 3  # the initial value, and two that alternate


HOLDERS = {
    "a local": """
process reader
  loop
    action read
      let seen = cell.id
      watcher.is_changed := false
    action compare
      watcher.is_fooled := watcher.is_changed and seen == cell.id
""",
    "a ghost": """
action read
  watcher.seen       := cell.id
  watcher.is_changed := false
invariant Differs
  watcher.is_changed implies watcher.seen != cell.id
""",
    "an initial value": """
action forget
  watcher.first := none
invariant Differs
  watcher.is_changed implies watcher.first != cell.id
""",
}


@pytest.mark.parametrize("holder", HOLDERS)
def test_a_value_that_can_still_be_compared_is_not_used_again(holder: str) -> None:
    text = """
type Id = fresh
state
  cell
    id: Id = fresh(Id)
  watcher
    is_changed: bool = false
    is_fooled: bool = false
    first: Id? = fresh(Id)
    ghost seen: Id? = none
action write
  cell.id            := fresh(Id)
  watcher.is_changed := true
invariant NeverFooled
  not watcher.is_fooled
"""
    assert set(verdicts(run(text + HOLDERS[holder])).values()) == {"holds"}


def test_more_values_can_be_held_than_the_first_inferred_range_has() -> None:
    text = """
type Id = fresh
state
  box
    ids: set of Id = {}
action add
  when size(box.ids) < 20
  box.ids += fresh(Id)
stops when size(box.ids) == 20
"""
    assert counts(text)[0] == 21


@pytest.mark.slow
def test_a_proof_knows_that_a_fresh_value_differs_from_those_of_all_members() -> None:
    text = """
sort Node
type Id = fresh
state
  each Node
    id: Id? = none
action draw(n in Node)
  n.id := fresh(Id)
invariant Unique
  forall a in Node, b in Node where a != b: a.id == none or a.id != b.id
proof AnySize
  for any Node
  Unique by induction
"""
    (result,) = decide(small_protocol(text))
    assert result.verdict is ProofVerdict.PROVED
    shared = "let new = fresh(Id)\n  for m in Node\n    m.id := new"
    (result,) = decide(small_protocol(text.replace("n.id := fresh(Id)", shared)))
    assert result.verdict is ProofVerdict.VIOLATED


HISTORY = """
import "register.model" (Register)
sort Client
action start(c in Client)
  call reg.write(cell.id) by c
linearizable reg: Register(Value = Id?, first = none)
"""


@pytest.mark.parametrize(
    ("text", "id"),
    [
        ("invariant I\n  cell.id <= cell.id", "fresh-is-opaque"),
        ("invariant I\n  (1, cell.id) <= (1, cell.id)", "fresh-is-opaque"),
        ("invariant I\n  cell.id == (max x in {cell.id} by x)", "fresh-is-opaque"),
        ("invariant I\n  cell.id != Id(1)", "fresh-is-opaque"),
        ("invariant I\n  cell.id is Id(n) and n > 0", "fresh-is-opaque"),
        ("invariant I\n  cell.id.number > 0", "fresh-is-opaque"),
        ("invariant I\n  cell.id with (number = 1) == cell.id", "fresh-is-opaque"),
        ("type Box(id: Id)\ninvariant I\n  Box(cell.id) <= Box(cell.id)", "not-ordered"),
        ("invariant I\n  len([x | x in {cell.id}]) == 1", "seq-domain"),
        ("invariant I\n  forall x in Id: x == x", "infinite-domain"),
        ("invariant I\n  cell.id != fresh(Id)", "misplaced-fresh"),
        ("action a\n  cell.id := fresh(cell.id)", "fresh-argument"),
        ("action a\n  cell.id := fresh()", "fresh-argument"),
        ("strongly fair action a(x in {cell.id})\n  cell.id := x", "fresh-outside-state"),
        (HISTORY.replace("Id?", "Maybe") + "type Maybe = Id?", "fresh-outside-state"),
        ("liveness L\n  forall x in {cell.id}: eventually cell.id != x", "temporal-domain"),
        ("invariant I\n  used(cell)", "used-argument"),
    ],
)
def test_what_could_observe_the_reuse_is_rejected(text: str, id: str) -> None:
    assert set(refused(f"{CELL}{text}\n")) == {id}


def test_a_crash_cannot_restore_a_fresh_value() -> None:
    """A session id that is declared like this would be the same after each restart."""
    assert refused(CELL.replace("    id:", "    volatile id:")) == ["misplaced-fresh"]


def test_a_file_can_define_fresh_and_used_itself() -> None:
    text = "let fresh(n: int) = n\nlet used(n: int) = n\ninvariant I\n  fresh(1) == used(1)\n"
    assert refused(text + "state\n  box\n    b: bool = false\naction a\n  box.b := true\n") == []


METER = """
template Meter(MAX: int)
  state
    meter
      ticks: 0..MAX = 0
  let total = meter.ticks
  action tick
    when used(total, ticks, tick) and total < MAX
    meter.ticks += 1
template Wrapper(MAX: int)
  use Meter(MAX = MAX) as inner
  let is_full = inner.total == MAX
state
  box
    is_on: bool = false
action switch
  box.is_on := not box.is_on
"""


@pytest.mark.parametrize(
    ("text", "distinct"),
    [
        ("use Meter(MAX = 2) as m", 2),
        ("use Meter(MAX = 2) as m\ninvariant I\n  m.total <= 2", 6),
        ("use Meter(MAX = 2) as m\ninvariant I\n  m.ticks <= 2", 6),
        ("use Wrapper(MAX = 2) as w", 2),
        ("use Wrapper(MAX = 2) as w\ninvariant I\n  w.is_full or not w.is_full", 6),
        (
            "use Meter(MAX = 2) as m\ntemplate Low(N: int)\n  invariant I\n    m.total <= N\n"
            "use Low(N = 2)",
            6,
        ),
        ("use Meter(MAX = 2) as m\nstep S on m.tick\n  box.is_on' == box.is_on", 6),
    ],
)
def test_used_is_true_if_a_user_of_the_module_depends_on_a_name(text: str, distinct: int) -> None:
    check = small_protocol(f"{METER}{text}\n")["only"]
    assert plain_search(check, engine="reference").stats.distinct == distinct


def test_a_trace_shows_the_fresh_result_of_an_operation() -> None:
    text = """
type Id = fresh
template Desk(MAX: int)
  state
    desk
      is_open: bool = false
  operation open(): Id
    desk.is_open := true
    returns fresh(Id)
use Desk(MAX = 1) as desk
action start
  desk.open()
invariant Closed
  not desk.is_open
"""
    assert "desk.open() -> Id(1)" in describe(run(text))


SESSIONS = """
type Id = fresh
type Tag = fresh
sort Client
template Server(N: int)
  state
    table
      open: set of Id = {}
  effect connect()
    table.open += fresh(Id)
  effect add(id: Id)
    table.open += id
  operation issue(): Id
    returns fresh(Id)
  operation admit(id: Id): Id
    when id not in table.open
    returns id
  on lose c in Client
    connect()
template Proxy(N: int)
  use Server(N = 1) as inner
  effect connect()
    inner.connect()
use Server(N = 1) as server
use Proxy(N = 1) as proxy
state
  each Client
    volatile id: Id? = none
    tag: Tag? = none
effect label(c: Client)
  c.tag := fresh(Tag)
effect renew(c: Client)
  c.id := fresh(Id)
"""


def in_one_step(lines: str) -> list[str]:
    """The errors of an action with these lines, which `;` separates."""
    body = "".join(f"  {line}\n" for line in lines.split(";"))
    text = SESSIONS.replace("  on lose c in Client\n    connect()\n", "")
    return refused(f"{text}action a(c in Client, d in Client where c != d)\n{body}")


@pytest.mark.parametrize(
    "lines",
    [
        "server.connect();server.connect()",
        "server.connect();proxy.connect()",
        "server.connect();c.id := fresh(Id)",
        "let id = fresh(Id);server.connect();c.id := id",
        "server.add(fresh(Id));server.add(fresh(Id))",
        "let x = server.issue();let y = server.issue();c.id := x;d.id := y",
        "for each_one in Client;  server.connect()",
        "renew(c);renew(d)",
        "if c.id == none;  renew(c);server.connect()",
    ],
)
def test_a_call_cannot_share_its_fresh_value(lines: str) -> None:
    assert in_one_step(lines) == ["dependent-calls"]


@pytest.mark.parametrize(
    "lines",
    [
        "server.connect();label(c)",
        "if c.id == none;  server.connect();else;  proxy.connect()",
        "let id = fresh(Id);server.add(id);c.id := id",
        "let id = server.admit(fresh(Id));c.id := id",
        "let id = server.issue();server.add(id);c.id := id",
    ],
)
def test_a_step_can_make_one_value_of_each_type(lines: str) -> None:
    assert in_one_step(lines) == []


@pytest.mark.parametrize(
    "more",
    [
        "process pool\n  action warm_up\n    server.connect()\n    server.connect()",
        "procedure two\n  action both\n    server.connect()\n    proxy.connect()\nprocess p\n  two",
        "effect two()\n  server.connect()\n  server.connect()",
        "effect put(id: Id)\n  server.add(id)\n  proxy.connect()\naction a\n  put(fresh(Id))",
        "fault crash(c in Client)\n  lose c",  # `on lose` of `server` and of `proxy.inner`
    ],
)
def test_no_other_kind_of_body_shares_a_fresh_value(more: str) -> None:
    assert set(refused(f"{SESSIONS}{more}\n")) == {"dependent-calls"}
