"""A finding about a test stays a finding, or the test is listed, wherever it is written.

Each random model guards a random update with two tests. A property needs one of them and not the
other, so a mutant that drops both is killed. The audit must not let that hide the unneeded one.
"""

from __future__ import annotations

from collections.abc import Iterable
from random import Random

import pytest

import modelcheck
from modelcheck.support.source import Span

from .models import (
    audited,
)

MODEL = """\
protocol Payments
type Event = 1..{events}
state
  g
    open: bool = false
    seen: set of Event = {{}}
    paid: 0..{events} = 0
    flag: bool in bool
    level: 0..2 in 0..2
action start
  g.open := true
{code}
stops when true
invariant OnlyIfOpen
  g.paid > 0 implies g.open
reachable Paid
  g.paid > 0
check small
  expect holds
"""

PLACES = {
    "when": "action pay(e in Event)\n  when {test}\n{updates}",
    "where": "action pay(e in Event where {test})\n{updates}",
    "let": "let may(e: Event) = {test}\naction pay(e in Event)\n  when may(e)\n{updates}",
    "negated let": (
        "let barred(e: Event) = {negated}\naction pay(e in Event)\n  when not barred(e)\n{updates}"
    ),
    "local let": "action pay(e in Event)\n  let may = {test}\n  when may\n{updates}",
    "domain": "action pay(f in {{e | e in Event where {test}}})\n  let e = f\n{updates}",
    "if": "action pay(e in Event)\n  if {test}\n{nested}",
    "else": "action pay(e in Event)\n  if {negated}\n    g.level := g.level\n  else\n{nested}",
    "effect": "effect book(e: Event)\n  if {test}\n{nested}\naction pay(e in Event)\n  book(e)",
    "argument": (
        "effect book(e: Event, may: bool)\n  if may\n{nested}\n"
        "action pay(e in Event)\n  book(e, {test})"
    ),
    "conditional expression": (
        "action pay(e in Event)\n  g.paid := if {test} then {paid} else g.paid\n"
        "  g.seen := if {test} then g.seen union {{e}} else g.seen"
    ),
    "conditional guard": (
        "action pay(e in Event)\n  when if {negated} then false else true\n{updates}"
    ),
}

UNNEEDED = ["e not in g.seen", "empty(g.seen)", "g.flag", "g.level != 1", "g.level > 0"]
FORMS = [
    ("{a} and {b}", "not ({a}) or not ({b})"),
    ("not (not ({a}) or not ({b}))", "not ({a} and {b})"),
    ("not ({a} implies not ({b}))", "({a} implies not ({b}))"),
    ("[{a}, {b}] == [true, true]", "[{a}, {b}] != [true, true]"),
]
"""Ways to write that `a` and `b` are both true, each with a way to write the opposite."""


def variants(seed: int) -> tuple[str, str, dict[str, str]]:
    """Return the unneeded test, a random model with a plain guard, and a variant per place."""
    random = Random(seed)
    events = random.randint(2, 3)
    unneeded = random.choice(UNNEEDED)
    a, b = random.sample(["g.open", unneeded], 2)
    payments = [f"(g.paid + 1) mod {events + 1}", "e"]
    if "g.seen" in unneeded:  # then the mutant without the test overflows
        payments.append("g.paid + 1")
    paid = random.choice(payments)
    updates = random.sample(["g.seen += e", f"g.paid := {paid}"], 2)

    def model(place: str, form: tuple[str, str]) -> str:
        code = PLACES[place].format(
            test=form[0].format(a=a, b=b),
            negated=form[1].format(a=a, b=b),
            paid=paid,
            updates="\n".join(f"  {each}" for each in updates),
            nested="\n".join(f"    {each}" for each in updates),
        )
        return MODEL.format(events=events, code=code)

    moved = {place: model(place, random.choice(FORMS)) for place in PLACES}
    return unneeded, model("when", FORMS[0]), moved


def mention(spans: Iterable[Span], test: str) -> bool:
    return any(test in each.text for each in spans)


def survivors(audit: modelcheck.Audit) -> list[Span]:
    diagnostics = (each.diagnostic for each in audit.open_findings)
    return [each.primary.span for each in diagnostics if each.id == "survivor"]


def compare_places(seed: int) -> None:
    unneeded, plain, moved = variants(seed)
    assert mention(survivors(audited(plain, larger=0)), unneeded), plain
    for text in moved.values():
        audit = audited(text, larger=0)
        visible = [*survivors(audit), *(each.span for each in audit.unmutated)]
        assert mention(visible, unneeded), f"{text}\n{modelcheck.describe(audit)}"


@pytest.mark.nightly
def test_an_unneeded_test_stays_visible_in_new_random_models(new_seeds):
    for seed in new_seeds:
        compare_places(seed)
