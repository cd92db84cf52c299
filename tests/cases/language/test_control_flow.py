"""Procedures, `for`, jumps, `fair process` and the names of steps, on very small models."""

from __future__ import annotations

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide

from .small import refused
from .written import comes_out, formatted_protocol

STORE = """
state
  store
    n: 0..9 = 0
    log: seq of 0..9 up to 6 = []
"""

INCREMENT = """
procedure increment
  action read
    let seen = store.n
  action write
    store.n := seen + 1
"""


def logs(process: str, expected: str) -> None:
    """The process `main` always ends, and has then written this sequence."""
    comes_out(f"""{STORE}{process}
stops when main at end
invariant Logged
  main at end implies store.log == {expected}
liveness Ends
  eventually main at end
check c
  expect holds
""")


@pytest.mark.slow
def test_two_processes_that_share_a_procedure_can_lose_an_update() -> None:
    comes_out(f"""{STORE}{INCREMENT}
fair process one
  increment
fair process two
  increment
stops when one at end and two at end
invariant Counted
  one at end and two at end implies store.n == 2
liveness Ends
  eventually one at end and two at end
check c
  expect holds, Counted fails in 4 steps
  scenario
    one.increment.read, two.increment.read
    then one at write and two at increment.write and two.seen == 0
""")


def test_a_step_has_its_own_name_unless_another_action_has_it_too() -> None:
    file = formatted_protocol(f"""{STORE}{INCREMENT}
process main
  action start
  increment
  increment
  action read
action start
  when false
check c
  expect deadlock
""")
    model = file["c"].model
    calls = [f"main.increment_{n}.{step}" for n in (1, 2) for step in ("read", "write")]
    assert [each.name for each in model.actions] == ["main.start", *calls, "main.read", "start"]


def test_at_is_true_in_every_copy_of_a_procedure() -> None:
    comes_out(f"""{STORE}{INCREMENT}
process main
  increment
  increment
stops when main at end
invariant Either
  (main at write) == (main at increment_1.write or main at increment_2.write)
  main at increment_2.write implies main.seen == 1
check c
  expect holds, distinct 5
""")


@pytest.mark.slow
def test_a_procedure_has_its_own_locals_and_gives_its_result_to_the_caller() -> None:
    logs(
        """
procedure double(k: 0..4): 0..8
  action note
    when forall x in 0..1: x <= k
    store.log += k
  let k = 0
  action finish
    if len(store.log) > 0
      return 2 * last(store.log) + k
    return 0
procedure quadruple(k: 0..2): int
  let x = double(k)
  return double(x)
fair process main
  let k = 1
  let x = 7
  let result = quadruple(k + 1)
  for value in [k, x, result]
    action report
      store.log += value
""",
        "[2, 4, 1, 7, 8]",
    )


@pytest.mark.slow
def test_a_loop_over_a_range_of_an_enum_visits_it_as_a_set() -> None:
    comes_out(f"""{STORE}
type Stage = Old < Dual < New
process main
  for stage in Dual..New
    action visit
      store.log += if stage == New then 2 else 1
stops when main at end
invariant Visited
  main at end implies store.log in {{[1, 2], [2, 1]}}
reachable Backwards
  store.log == [2, 1]
check c
  expect holds
""")


def test_a_parameter_that_gets_the_member_is_not_stored() -> None:
    text = """
sort Node
state
  each Node
    asked: bool = false
procedure ask(c: Node, n: Node)
  fair per c action prepare
  fair action send
    when c != n
    n.asked := true
process node(n in Node)
  action pick(m in Node where m != n)
  ask(n, m)
stops when forall n in Node: n at end
invariant Asked
  forall n in Node, m in Node where m != n: n at end implies m.asked
check c
  Node = 2
  expect holds, distinct 16
"""
    comes_out(text)
    variants = formatted_protocol(text)["c"].model.variables[-1].type.variants  # type: ignore[union-attr]
    assert [[each.name for each in variant.fields] for variant in variants] == [
        [],
        ["ask_n"],
        ["ask_n"],
        [],
    ]


def test_an_argument_outside_its_type_is_a_runtime_error() -> None:
    comes_out(f"""{STORE}
procedure put(k: 0..1)
  action write
    store.n := k
process main
  action pick(i in 0..2)
  put(i)
stops when true
check c
  expect range
""")


@pytest.mark.slow
def test_for_visits_a_range_and_a_sequence_in_order_and_computes_them_once() -> None:
    logs(
        """
fair process main
  let high = 2
  for i in 1..high
    action count_up
      store.log += i
    let high = 5
  for i in 3..2
    action never
      store.log += 0
  for x in [7, 4, 7, 5] where x > 4
    action visit
      store.log += x
""",
        "[1, 2, 7, 7, 5]",
    )


def test_for_skips_the_numbers_of_a_range_that_its_condition_excludes() -> None:
    logs(
        """
fair process main
  for i in 1..3 where i != 2
    action visit
      store.log += i
""",
        "[1, 3]",
    )


def test_for_visits_a_set_in_every_order() -> None:
    # One state for each sequence without repetitions: 1 + 3 + 6 + 6.
    comes_out("""
sort Node
state
  store
    order: seq of Node up to 3 = []
fair process main
  for n in Node
    action visit
      store.order += n
stops when main at end and len(store.order) == size(Node)
check c
  Node = 3
  expect holds, distinct 16
""")


@pytest.mark.slow
def test_break_and_continue_can_name_an_outer_loop_from_inside_an_action() -> None:
    logs(
        """
fair process main
  for i in 1..4 as rows
    for j in 1..3
      action visit
        if i == 3
          break rows
        elif j > i
          continue rows
        store.log += i + j
""",
        "[2, 3, 4]",
    )


@pytest.mark.slow
def test_an_empty_for_that_would_leave_its_loop_without_a_step_is_a_runtime_error() -> None:
    comes_out("""
param N: int
process main
  loop
    action poll
    for i in 1..2
      for j in 1..N
        action visit
check some
  N = 2
  expect holds, distinct 5
check empty
  N = 0
  expect undefined
""")


@pytest.mark.slow
def test_goto_leads_forwards_and_backwards() -> None:
    logs(
        """
fair process main
  let tries = 0
  action attempt
    store.log += tries
    if tries == 2
      goto finish
    let tries = tries + 1
  action back_off
    goto attempt
  action finish
    store.log += 9
    if tries == 2
      goto end
  action never
    store.log += 8
""",
        "[0, 1, 2, 9]",
    )


def test_a_jump_narrows_an_option_and_can_depend_on_a_call_in_a_block() -> None:
    comes_out("""
template Stack
  state
    stack
      size: 0..2 = 2
  operation pop(): Item?
    if stack.size > 0
      stack.size -= 1
    returns if stack.size > 0 then stack.size else none
type Item = 1..2
use Stack as s
state
  store
    total: 0..3 = 0
process main
  loop
    action take
      let item = s.pop()
      if item == none
        break
    action add
      store.total += item
  action again
    if store.total == 3
      let more = s.pop()
      if more == none
        goto end
  action never
stops when main at end
check c
  expect holds, distinct 7
""")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("fairness", "moves"),
    [("", "Moves livelocks"), ("fair ", "Moves holds")],
    ids=["unfair", "fair"],
)
def test_a_fair_process_moves_but_need_not_be_fair_to_a_branch(fairness: str, moves: str) -> None:
    comes_out(f"""
sort Node
{fairness}process node(n in Node)
  loop
    action think
    either
      action retry
    or
      action give_up
      break
stops when true
liveness Moves
  forall n in Node: n at think ~> not n at think
liveness Ends
  forall n in Node: eventually n at end
check c
  Node = 2
  expect {moves}, Ends livelocks
""")


@pytest.mark.slow
def test_a_strongly_fair_process_takes_a_step_that_is_enabled_again_and_again() -> None:
    for fairness, verdict in (("fair", "Ends livelocks"), ("strongly fair", "holds")):
        comes_out(f"""{STORE}
fair action toggle
  store.n := 1 - store.n
{fairness} process main
  either
    action pass
      when store.n == 1
  or
    fault fail at most 0
liveness Ends
  eventually main at end
check c
  expect {verdict}
""")


def test_a_loop_over_a_sort_in_a_procedure_is_proved_for_any_size() -> None:
    file = formatted_protocol("""
sort Node
state
  each Node
    told: bool = false
procedure broadcast
  for n in Node
    action tell
      n.told := true
process main
  broadcast
lemma Told
  main at tell implies forall n in Node: n.told or n in main.remaining_n
invariant AllTold
  main at end implies forall n in Node: n.told
proof All
  for any Node
  AllTold by induction using Told
""")
    (proof,) = decide(file, "All", ProofOptions(suggest=False))
    assert {each.verdict for each in proof.goal_results} == {ProofVerdict.PROVED}


CALLED = """
state
  store
    n: 0..3 = 0
    ghost seen: bool = false
procedure get(k: int): int
  action read
  return k
procedure rest_a_while
  action sleep
"""


@pytest.mark.slow
@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ("process p; sleep", "invalid-procedure-call"),
        ("process p; get", "invalid-procedure-call"),
        ("process p; let x = rest_a_while()", "invalid-procedure-call"),
        ("process p; let x = 1 + get(1)", "invalid-procedure-call"),
        ("process p; action a;   rest_a_while()", "invalid-procedure-call"),
        ("procedure q; action a; r\nprocedure r; q", "invalid-procedure-call"),
        ("process p; get(true)", "type-mismatch"),
        ("process p; get(store.n)", "state-between-actions"),
        ("procedure q; action a;   when x\nprocess p; let x = true; q", "unknown-name"),
        (
            "procedure q; action a(x in bool)\nprocess p; q; action b;   when x",
            "local-without-value",
        ),
        ("procedure q; action a;   store.n := true", "type-mismatch"),
        ("procedure q(T: type); action a", "parameter-kind"),
        ("procedure store; action a", "duplicate-name"),
        ("procedure loop; action a", "keyword-as-name"),
        ("procedure q: int; action a", "invalid-jump"),
        ("procedure q: int; return", "invalid-jump"),
        ("procedure q; return 1", "invalid-jump"),
        ("procedure q; goto end", "invalid-jump"),
        ("procedure q; break\nprocess p; loop;   action a;   q", "jump-outside-loop"),
        ("process p; return", "invalid-jump"),
        ("process p; action a; goto sleep", "invalid-jump"),
        ("process p; loop;   action a;   break outer", "invalid-jump"),
        ("process p; action a; goto c; while true;   action c", "invalid-jump"),
        ("process p; action a;   goto a;   store.n := 1", "invalid-jump"),
        ("process p; action a;   for i in 1..2;     goto a", "invalid-jump"),
        ("process p; action a;   again: goto a", "invalid-named-rule"),
        ("process p; action a;   if store.seen;     goto a", "ghost-condition"),
        ("process p; action a;   store.n := 1;   if store.n == 1;     goto a", "read-below-write"),
        ("process p; action a;   goto a; action b", "unreachable-statement"),
        ("process p; loop as a;   loop as a;     action b", "shadowed-name"),
        ("process p; for i in 1..2;   action a(i in 1..2)", "shadowed-name"),
        ("process p; for i in 1..store.n;   action a", "state-between-actions"),
        ("process p; for i in {store.n};   action a", "state-between-actions"),
        ("process p; for i in {1, 2};   get(i)", "unordered-for"),
        ("process p; for i in 1..2;   for j in 2..i;     action a", "loop-without-action"),
        ("process p; for i in 3;   action a", "not-a-domain"),
        ("process p; for i in 1..2;   action a; action b;   when i > 0", "local-without-value"),
        ("fair per x process p; action a", "unknown-per"),
        # These assumed that `b` is taken, although the process can repeat `a` forever.
        ("fair process p; loop;   either;     fair action a;   or;     action b", "mixed-fairness"),
        ("fair process p; either;   action a; or;   action b\nfair one of a", "mixed-fairness"),
        ("strongly fair process p; loop;   fair action a;   action b", "mixed-fairness"),
    ],
)
def test_a_mistake_has_one_diagnostic(lines: str, expected: str) -> None:
    assert set(refused(CALLED + lines.replace("; ", "\n  ") + "\n")) == {expected}
