"""When the covering search may say that a property holds.

In the model, one message is sent and taken. Then `last` runs, with the lines of each case.
"""

from __future__ import annotations

from textwrap import indent

import pytest

from modelcheck.core.model.model import Check
from modelcheck.core.results.outcome import Verdict
from tests.covering_alone import (
    covered_names,
    covering_search,
    decided_by,
    differences,
    whole_search,
)
from tests.loading import load

MODEL = """protocol P
sort Node
state
  p
    phase: 0..3 = 0
    bad: bool = false
    seen: 0..2 = 0
    ghost noted: bool = false
  each Node
    volatile inbox: set of 1..2 = {{}}
  channel net
    s: {type}
let has(all: set of 1..2, one: 1..2) = one in all
effect spoil(really: bool)
  p.bad := really
action send
  when p.phase == 0
  p.phase := 1
  net.s += 1
  for n in Node
    n.inbox += 1
action take(n in Node, m in net.s, k in n.inbox)
  when p.phase == 1
  p.phase := 2
  {removal}
  n.inbox -= k
action last{parameters}
  when p.phase == 2
{last}
  p.phase := 3
stops when true
{safe}
{more}
check c
  Node = 2
  expect holds
  {settings}
"""


def model(last: str = "", **given: str) -> Check:
    defaults = {
        "type": "set of 1..2 = {}",
        "removal": "net.s -= m",
        "safe": "invariant Safe\n  not p.bad and not p.noted",
    }
    empty = dict.fromkeys(("parameters", "more", "settings"), "")
    return load(MODEL.format(last=indent(last, "  "), **empty | defaults | given))["c"]


def assert_no_false_claim(check: Check) -> None:
    plain = whole_search(check)
    assert plain["Safe"].verdict is Verdict.FAILS
    assert differences(covering_search(check), plain) == []


def said_to_hold(check: Check) -> set[str]:
    """Return the invariants and step properties that the covering search proves."""
    results = decided_by(covering_search(check)).values()
    holding = (result for result in results if result.verdict is Verdict.HOLDS)
    return {result.name for result in holding if result.kind in ("invariant", "step")}


LOSSES = (
    "fault drop(m in net.s)\n  net.s -= m\nfault spill(n in Node, m in n.inbox)\n  n.inbox -= m"
)


@pytest.mark.slow
@pytest.mark.ci_cases(4)
@pytest.mark.parametrize(
    "absent",
    [
        "1 not in net.s",
        "empty(net.s)",
        "net.s == {}",
        "not has(net.s, 1)",
        "size(net.s) < 1",
        "1 > size(net.s)",
        "size(net.s) != 1",
        "1 - size(net.s) >= 1",
        "-1 * size(net.s) >= 0",
        "(size(net.s) + 1) mod 2 > 0",
        "[2, 0, 0][size(net.s) + 1] > 1",
        "(size(net.s), 0) < (1, 0)",
        "size(net.s) in {0}",
        "(count q in net.s: true) <= 0",
        "(sum q in net.s: -1) >= 0",
        "min(net.s union {2}) >= 2",
        "forall q in net.s: q == 2",
        "forall q in 1..2 where q in net.s: q == 2",
        "exists q in {1} minus net.s: true",
        "exists q in size(net.s)..0: true",
        "not exists q in subset of net.s: 1 in q",
        "1 in net.s implies false",
        "(1 in net.s) == false",
        "if 1 in net.s then false else true",
        "0 in {size(net.s) | q in 1..2}",
        "exists n in Node: empty(n.inbox)",
        "not majority({n | n in Node where 1 in n.inbox})",
    ],
)
def test_a_guard_that_sees_a_missing_message_prevents_a_claim(absent: str) -> None:
    assert_no_false_claim(model(f"when {absent}\np.bad := true", more=LOSSES))


@pytest.mark.slow
@pytest.mark.ci_cases(4)
@pytest.mark.parametrize(
    ("last", "given"),
    [
        ("limit size(net.s) < 1\np.bad := true", {}),
        ("let left = net.s\nwhen empty(left)\np.bad := true", {}),
        ("p.bad := true", {"parameters": "(q in 1..1 where q not in net.s)"}),
        ("if 1 in net.s\n  p.seen := 1\nelse\n  p.bad := true", {}),
        ("for q in {1} minus net.s\n  p.bad := true", {}),
        ("spoil(empty(net.s))", {}),
        ("p.noted := empty(net.s)", {}),
        ("p.seen := size(net.s)", {"safe": "invariant Safe\n  p.phase < 3 or p.seen == 1"}),
        ("net.s += {2 | q in {1} minus net.s}", {"safe": "invariant Safe\n  2 not in net.s"}),
        ("net.s := {2 | q in {1} minus net.s}", {"safe": "invariant Safe\n  2 not in net.s"}),
        ("p.bad := true", {"settings": "constraint p.phase != 2 or empty(net.s)"}),
        ("", {"safe": "invariant Safe\n  p.phase > 0 implies 1 in net.s"}),
        ("", {"safe": "invariant Safe\n  p.phase == 0 or size(net.s) == 1"}),
        ("", {"safe": "step Safe\n  size(net.s') >= size(net.s)"}),
        ("net.s += 2\np.bad := true", {"type": "set of 1..2 up to 1 = {}"}),
        ("when empty(net.s)\np.bad := true", {"type": "bag of 1..2 = []"}),
        (
            "when empty(net.s)\np.bad := true",
            {"type": "seq of 1..2 = []", "removal": "net.s := rest(net.s)"},
        ),
        ("when 1 not in net.s or [1, 2][p.seen] > 0\np.bad := true", {}),
        ("when (1 in net.s and [1, 2][p.seen] > 0) or p.seen == 0\np.bad := true", {}),
    ],
    ids=[
        "limit",
        "let",
        "parameter",
        "if",
        "for",
        "effect",
        "ghost",
        "update",
        "addition",
        "assignment",
        "constraint",
        "invariant needs a message",
        "invariant counts",
        "step property",
        "capacity",
        "bag",
        "sequence",
        "short circuit",
        "error only with a message",
    ],
)
def test_another_way_to_see_a_missing_message_prevents_a_claim(
    last: str, given: dict[str, str]
) -> None:
    assert_no_false_claim(model(last, **given))


@pytest.mark.parametrize("on", ["", " on drop(_)"])
def test_a_step_property_still_sees_a_fault_that_only_loses(on: str) -> None:
    fault = "fault drop(m in net.s)\n  net.s -= m\ninvariant Good\n  not p.bad"
    check = model(safe=f"step Safe{on}\n  p.phase' != p.phase", more=fault)
    assert said_to_hold(check) == {"Good"}


@pytest.mark.slow
@pytest.mark.ci_cases(4)
@pytest.mark.parametrize(
    ("last", "given"),
    [
        ("when has(net.s, 2) and 2 * size(net.s) > 1\np.bad := true", {}),
        ("when majority({n | n in Node where 2 in n.inbox})\np.bad := true", {}),
        ("when empty(net.s) implies p.seen == 1\nwhen 2 in net.s\np.bad := true", {}),
        ("net.s -= {q | q in net.s where q < 2}", {}),
        ("net.s := {q | q in net.s where q < 2}", {}),
        ("", {"more": "fault crash(n in Node) at most 1\n  lose n"}),
        ("", {"more": "fault off at most 0\n  p.bad := empty(net.s)"}),
        ("", {"safe": "invariant Safe\n  forall q in net.s: q == 1"}),
        ("", {"safe": "invariant Safe\n  forall q in net.s: 2 in net.s implies [1][p.seen] > 0"}),
        ("", {"safe": "step Safe\n  p.phase' > p.phase"}),
        ("", {"settings": "constraint p.phase < 3"}),
    ],
)
def test_a_model_that_cannot_miss_a_message_is_decided(last: str, given: dict[str, str]) -> None:
    # If the inboxes are not covered, a claim can only come from covering `net.s`.
    blocker = "action idle(n in Node)\n  when empty(n.inbox) and false\n  p.seen := 1"
    if "inbox" not in last and "lose" not in given.get("more", ""):
        given = given | {"more": f"{given.get('more', '')}\n{blocker}"}
    assert said_to_hold(model(last, **given)) == {"Safe"}


@pytest.mark.parametrize(
    "line",
    [
        "not (p.phase < 2 or 1 in net.s or [1, 2][p.seen] > 0) or not p.bad",
        "(exists q in net.s union {2}: q == 1 or p.phase < 2 or [1, 2][p.seen] > 0) implies true",
    ],
)
def test_an_invariant_that_is_undefined_without_a_message_is_not_said_to_hold(line: str) -> None:
    check = model(safe=f"invariant Safe\n  {line}")
    assert whole_search(check)["Safe"].verdict is Verdict.UNDECIDED
    assert said_to_hold(check) == set()


def test_a_message_is_not_taken_twice() -> None:
    check = model("when 1 in net.s\np.bad := true", more="invariant Other\n  p.seen == 0")
    assert said_to_hold(check) == {"Safe", "Other"}


COPIED = """protocol P
state
  p
    ghost seen: set of 1..2 = {}
  channel net
    s: set of 1..2 = {1}
action take(m in net.s)
  p.seen += net.s
  net.s -= m
invariant Safe
  2 not in p.seen
stops when true
check c
  expect holds
"""


def test_the_only_set_of_messages_is_covered_with_the_set_that_it_is_copied_into() -> None:
    assert covered_names(covering_search(load(COPIED)["c"])) == {"net.s", "p.seen"}


def test_no_other_set_is_covered_if_no_set_of_messages_is() -> None:
    text = COPIED.replace("p.seen += net.s", "p.seen += {2} minus net.s")
    search = covering_search(load(text)["c"])
    assert not covered_names(search) and [each.name for each in search.refusals] == ["net.s"]
