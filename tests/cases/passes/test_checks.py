"""`check` points at a slip that hides a bug, and finds the bug once the slip is repaired."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.language.loading.file import File
from modelcheck.support.diagnostics import SpecError
from tests.command import run
from tests.loading import load

from .files import edited, path_of

SLIPS = {
    "condition_reads": ("read-below-write", "(candidate.votes)", "(candidate.votes union {voter})"),
    "quorum_is_counted": ("read-below-write", "where candidate", "where n == voter or candidate"),
    "crash_never_resets": ("never-lost", "n.up := false", "lose n"),
    "counter_that_nothing": ("never-written", "-= 1", "-= 1\n  bank.charges += 1"),
    "message_is_handled": ("never-made", "keys += k", "keys += k\n    net.send(Stored(k))"),
    "limit_of_a_module": ("never-stops", "MAX = 2", "MAX = 3"),
}
"""For each model: its warning, and the edit after which its check fails."""


def checked(file: File, **options: object) -> modelcheck.FileResult:
    return modelcheck.check(file, engine="reference", **options)


def warnings_of(file: File, **options: object) -> list[str]:
    return [each.id for each in checked(file, **options).warnings]


@pytest.mark.slow
@pytest.mark.parametrize("name", SLIPS)
def test_the_pass_has_a_warning_and_hides_a_real_bug(name: str) -> None:
    warning, old, new = SLIPS[name]
    result = checked(edited(name))
    assert result and [each.id for each in result.warnings] == [warning]
    assert not checked(edited(name, old, new))


@pytest.mark.slow
def test_the_command_and_pytest_show_the_warnings(project: pytest.Pytester) -> None:
    names = list(SLIPS)[2:]  # the two elections would take seconds
    for name in names:
        (project.path / f"{name}.model").write_bytes(path_of(name).read_bytes())
    files = [f"{name}.model" for name in names]
    ran = run("check", *files, "--engine", "reference")
    tested = project.runpytest(*files)
    assert ran.code == tested.ret == 0
    for warning, _, _ in map(SLIPS.__getitem__, names):
        assert f"warning[{warning}]" in ran.out
        assert f"warning[{warning}]" in tested.stdout.str()


def test_an_object_that_returns_the_old_value_gets_a_warning() -> None:
    (warning,) = checked(edited("object_returns"))["one"].warnings
    assert warning.id == "read-below-write" and warning.headline.startswith("line 10 reads")


@pytest.mark.parametrize(
    ("name", "note"),
    [
        ("crash_misses", "assumed: no crash of any Conn of `buf` (nothing resets `buf.pending`)"),
        ("limit_of_a_module", "limit `sequence.last_value < MAX` (on `order`, with ids.MAX = 2)"),
        ("without_weakens", "`without quorum` also changes `Durable`"),
        ("holds_only_because", "with Buyer = 3, NotOverbooked fails"),
    ],
)
def test_the_result_says_what_the_pass_does_not_cover(name: str, note: str) -> None:
    assert note in str(checked(edited(name)))
    assert note in run("check", str(path_of(name)), "--engine", "reference").out


def test_a_property_that_does_not_read_the_rule_gets_no_note() -> None:
    file = edited("without_weakens", "implies is_replicated", "implies not empty(log.acks)")
    assert "also changes" not in str(checked(file))


@pytest.mark.parametrize(
    ("name", "error", "old", "new"),
    [
        (
            "crash_resets_what",
            "ambiguous-connection",
            "lose n",
            "lose only n\n  for l in Link where l.from == n\n    lose l",
        ),
        ("new_action", "unknown-action", " on commit", " on worker.commit"),
    ],
)
def test_a_surprising_spelling_is_rejected_and_its_help_shows_the_bug(
    name: str, error: str, old: str, new: str
) -> None:
    with pytest.raises(SpecError) as rejected:
        edited(name)
    assert [each.id for each in rejected.value.diagnostics] == [error]
    assert not checked(edited(name, old, new))


TWO_IDS = "net.requests += fresh(Id)\n  net.requests += fresh(Id)"


@pytest.mark.parametrize(
    "lines",
    [
        TWO_IDS,
        "net.requests += {fresh(Id), fresh(Id)}",
        "net.requests += {fresh(Id) | i in 1..2}",
        "for i in 1..2\n    net.requests += fresh(Id)",
    ],
)
def test_two_fresh_values_in_one_step_are_rejected(lines: str) -> None:
    with pytest.raises(SpecError, match="a second time in one step"):
        edited("two_fresh", TWO_IDS, lines)


def test_each_branch_may_make_a_fresh_value() -> None:
    line = "net.requests += if empty(net.requests) then fresh(Id) else fresh(Id)"
    assert checked(edited("two_fresh", TWO_IDS, line))


@pytest.mark.parametrize(
    "added",
    ["action forge(m in Msg)\n  net.send(m)\n", "param M: Msg\naction forge\n  net.send(M)\n"],
)
def test_a_variant_may_come_from_a_whole_type_or_a_parameter(added: str) -> None:
    assert not edited("message_is_handled", added=added).warnings


def test_vacuity_as_an_error_includes_stopping() -> None:
    assert not checked(edited("limit_of_a_module"), vacuity="error")


def test_an_end_that_only_a_fault_leads_to_is_reached() -> None:
    fault = "fault gift\n  shop.orders += 0\n"
    assert not warnings_of(edited("limit_of_a_module", "<= 2", "<= 3", added=fault))


@pytest.mark.slow
def test_a_full_stream_loses_no_record() -> None:
    outcome = modelcheck.check(edited("retry_pushes"), "larger")
    assert outcome and "limit has_capacity_for(m)" in outcome.caveats.assumptions


LAMP = """\
protocol Lamp
state
  s
    done: bool = false
    lit: bool = false
action finish
  s.done := true
action pick(n in 0..1)
  s.lit := n == {}
stops when true
invariant Late
  s.lit implies s.done
check c
  expect holds
"""


@pytest.mark.parametrize("lights", [0, 1])
@pytest.mark.parametrize("is_logged", [False, True])
def test_a_log_is_evidence_only_for_what_applies_in_every_run(
    here: Path, lights: int, is_logged: bool
) -> None:
    arguments = f', "args": {{"n": {lights}}}' if is_logged else ""
    (here / "lamp.model").write_text(LAMP.format(lights), "utf-8")
    (here / "log.jsonl").write_text(
        f'{{"step": "finish"}}\n{{"step": "pick"{arguments}}}\n', "utf-8"
    )
    ran = run("conform", "lamp.model", "c", "log.jsonl")
    assert ran.code == 0 and ("Late holds (never applied)" in ran.out) is not is_logged


@pytest.mark.nightly
def test_an_audit_prefers_a_violated_invariant_to_a_deadlock() -> None:
    text = path_of("holds_only_because").read_text("utf-8")
    text = text.replace("sort Buyer", "sort Agent, Buyer").replace(
        "Buyer = 2", "Agent = 1, Buyer = 2"
    )
    file = load(text.replace("stops when", "stops when size(Agent) == 1 and"))
    assert "with Buyer = 3, NotOverbooked fails" in str(modelcheck.audit(file))


def test_an_end_beyond_the_constraint_gets_no_warning() -> None:
    assert not warnings_of(edited("limit_of_a_module", added="constraint size(shop.orders) < 2\n"))


TILL = """\
protocol Shop
type Client = Web | Till
state
  each Client
    volatile is_open: bool = false
action open(c in Client)
  when {}
  c.is_open := true
fault crash(c in Client)
  when c is Web
  lose c
"""


def test_volatile_state_is_compared_by_variant() -> None:
    (warning,) = load(TILL.format("true")).warnings
    assert warning.headline == "no `lose` resets `is_open` of `Till`"
    assert not load(TILL.format("c != Till")).warnings
