"""The goals about two arbitrary events imply the properties of `Outcome`, on all short lists.

The solver does not show that step. So a search tries each list of writes, with each kind of sink
and each choice of keys. It uses the library's `Outcome`, and goals that are cut from the proof
files. It also compares the two definitions of `last_of_each`.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.core.model.settings import Settings
from modelcheck.core.results.outcome import Verdict
from tests.loading import load
from tests.searching import plain_search

PROOFS = Path(__file__).parents[3] / "specs" / "pipeline" / "proofs"
PROPERTIES = {"NoDuplicates", "NoLoss", "RightValues", "InOrder", "AllArrive"}

HELPERS = (
    *("a_and_b_share_a_key", "a_is_latest_of_its_key", "adds_unit", "as_entries", "has_content"),
    *("has_a_at_most_once", "has_a_before_b", "has_event", "is_chained", "is_in_repeated_batch"),
    *("is_in_view", "reaches_unit", "shows"),
)
"""The `let`s that the goals use. Each gets A, B and UNIT in a further parameter, `chosen`."""

TRIAL = """\
protocol Goals

import "pipeline/outcome.model"

param LONGEST: 1..5
param CONTENT: PromisedContent

type Chosen(a: EventNumber, b: 2..4, unit: 1..4)
type Evidence(has_slipped: bool, unit_owner: 0..3)

let has_totals = CONTENT in {CountedTotals, ChainedTotals}
let last_unit = if CONTENT == ChainedTotals then 4 else 1

state
  trial
    events: EventNumber in EventNumber
    keys: Keys in subset of EventNumber
    key: RowKey in RowKey
    upserts: bool in bool
    holds_all_back: bool in bool
    sent: seq of Record up to LONGEST = []

init
  trial.keys in key_choices(trial.events)
  has_totals implies not trial.holds_all_back and (trial.key == EntityKey or size(trial.keys) < 2)
  has_totals implies trial.key in {EventId, WholeRow, EntityKey}

action send(e in 1..trial.events, value in Value, total in 1..4)
  when len(trial.sent) < LONGEST
  trial.sent += if CONTENT == BareEvents then Event(e)
      elif CONTENT == NoTotals then Random(e, value) else Sum(e, value, total)

stops when true

let accepted: Records = trial.sent
let replaced_by: RowKey = if trial.upserts then trial.key else NoKey
let kept = last_of_each(replaced_by, trial.keys, accepted)
let kept_in_proof = last_in_proof(replaced_by, trial.keys, accepted)
let held: EventNumbers = {e | e in 1..trial.events where trial.holds_all_back}

invariant SameRows
  len(kept) == len(kept_in_proof)
  forall r in kept: (count s in kept: s == r) == (count s in kept_in_proof: s == r)
"""

IN_TRIAL = {
    r"\bA\b": "chosen.a",
    r"\bB\b": "chosen.b",
    r"\bUNIT\b": "chosen.unit",
    r"\bEVENTS\b": "trial.events",
    r"in EventNumber": "in 1..trial.events",
    r"KEY\[([\w.]+)\]": r"key_of(trial.keys, \1)",
    r"\bkey\b": "trial.key",
    r"\brows\b|rows_with\(input.keys\)": "kept_in_proof",
    r"writes\(input.keys\)": "accepted",
    r"input.is_complete": "true",
    r"input.evidence": "Evidence(false, owner)",
    r"input.keys_repeat": "size(trial.keys) < trial.events",
    r"promise.content": "CONTENT",
    rf"\b({'|'.join(HELPERS)})\(": r"\1(chosen, ",
    rf"\b({'|'.join(HELPERS)})\b(?!\()": r"\1(chosen)",
    r"(let \w+\(chosen)": r"\1: Chosen",
}
"""What stands in the trial for the names that only a proof has."""

FOR_ALL_CHOICES = (
    "forall unit in 1..last_unit: exists owner in 0..last_unit - 1: "
    "forall a in 1..trial.events, b in a + 1..trial.events + 1: let chosen = Chosen(a, b, unit):"
)
"""The owner of a unit is part of the run, so it does not depend on A and B."""


def proof_files() -> str:
    return "".join((PROOFS / f"{name}.model").read_text("utf-8") for name in ("stream", "outcome"))


def declaration(start: str) -> str:
    (found,) = re.findall(rf"(?m)^(?:replace )?({start}\b.*\n(?: .*\n)*)", proof_files())
    return str(found)


def goals() -> dict[str, str]:
    """Return the goal of each property, as one expression."""
    found = {}
    pattern = r"(?m)^  lemma \w+ proves (\w+(?:, \w+)*).*\n((?:    .*\n)+)"
    for names, body in re.findall(pattern, proof_files()):
        lines = [" ".join(line.split()) for line in re.split(r"\n    (?=\S)", body)]
        for name in names.split(", "):
            assert name not in found
            found[name] = " and ".join(f"({line})" for line in lines)
    return found


def in_trial(text: str) -> str:
    for pattern, replacement in IN_TRIAL.items():
        text = re.sub(pattern, replacement, text)
    return text


def sink(name: str, is_complete: str) -> str:
    """Return an `Outcome` whose properties are tested only if `is_complete`."""
    stream = f"stream_of(trial.events) with (keys = trial.keys, is_complete = {is_complete})"
    rest = "rows = kept, waiting = held, key = trial.key, writes(_) = accepted"
    return f"use Outcome(input = {stream}, {rest}) as {name}"


def trial_text(content: str, longest: int) -> str:
    parts = [TRIAL, declaration("type PromisedContent"), declaration("type EntryView")]
    parts.append(declaration("let last_of_each").replace("last_of_each", "last_in_proof"))
    parts += (in_trial(declaration(f"let {name}")) for name in HELPERS)
    for name, goal in goals().items():
        holds = f"goal_{name.lower()}"
        parts.append(f"let {holds} = {FOR_ALL_CHOICES} {in_trial(goal)}")
        parts.append(sink(f"if_{name.lower()}", holds))
        parts.append(f"invariant Never{name}\n  len(kept) < 3 or not {holds}")
    parts.append(sink("anyhow", "true"))
    parts.append(f"check all\n  CONTENT = {content}, LONGEST = {longest}\n  expect holds\n")
    return "\n".join(parts)


def test_each_property_has_a_goal() -> None:
    assert set(goals()) == PROPERTIES


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("content", "longest", "properties"),
    [
        ("BareEvents", 5, PROPERTIES),
        pytest.param("NoTotals", 4, PROPERTIES, marks=pytest.mark.nightly),
        pytest.param(
            "CountedTotals", 3, {"RightValues", "NoDuplicates"}, marks=pytest.mark.nightly
        ),
        pytest.param("ChainedTotals", 3, {"RightValues"}, marks=pytest.mark.nightly),
    ],
)
def test_a_property_holds_if_its_goal_holds_for_all_choices(
    content: str, longest: int, properties: set[str]
) -> None:
    holding = {"SameRows", *(f"if_{name.lower()}.{name}" for name in properties)}
    # The comparison is not vacuous: each goal can hold, and without it the property can fail.
    failing = {f"{prefix}{name}" for prefix in ("Never", "anyhow.") for name in properties}
    if content in ("BareEvents", "NoTotals"):
        failing.remove("anyhow.RightValues")
    file = load(trial_text(content, longest))
    others = dict.fromkeys(set(file.properties) - holding - failing, False)
    check = file.instance("all", Settings(properties=others))
    outcome = plain_search(check, threads=1, keep_going=True)
    print(f"\n{outcome.stats.distinct:,} cases")
    assert {each.name for each in outcome.results if each.verdict == Verdict.HOLDS} >= holding
    assert {each.name for each in outcome.results if each.trace} == failing
