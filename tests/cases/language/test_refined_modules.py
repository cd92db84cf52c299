"""`refines` with a module as its abstract side."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.checking.matrix import cells_at, free_axes
from modelcheck.core.results.matrix import Matrix
from modelcheck.frontends.browse.documents import matrix_document
from modelcheck.proving.decide import decide
from tests import command
from tests.searching import plain_search

from .small import refused, run, small_protocol, verdicts

CLOCK = """\
type Limits(most: 0..4)

template Tally(limits: Limits, step: 1..2 = 1)
  state
    tally
      private value: 0..4 = 0
  fair action add
    when tally.value + step <= limits.most
    tally.value += step
  liveness Full
    eventually tally.value == limits.most

template Meter(limits: Limits, FIRST: bool = false)
  use Tally(limits = limits) as inner
  state
    meter
      is_read: bool = FIRST
  action read
    meter.is_read := true

param MOST: 0..4 = 2

state
  clock
    ticks: 0..4 = 0

fair action tick
  when clock.ticks < 4
  clock.ticks += 1

stops when clock.ticks == 4
"""
HALF = "tally.value = clock.ticks div 2"


@pytest.mark.parametrize(
    ("line", "verdict"),
    [
        (f"Tally(limits = Limits(MOST)) with ({HALF})", "holds"),
        (f"Tally with (limits = Limits(MOST), {HALF})", "holds"),
        (f"Tally(limits = Limits(MOST - 1)) with ({HALF})", "fails"),
        (f"Tally(limits = Limits(4), step = 2) with ({HALF})", "fails"),
        (f"Tally(limits = Limits(2)) with ({HALF}) and its liveness", "holds"),
        (f"Tally(limits = Limits(3)) with ({HALF}) and its liveness", "fails"),
        (
            "Meter(limits = Limits(4)) with (inner.value = clock.ticks, meter.is_read = false)",
            "holds",
        ),
        (
            "Meter(limits = Limits(4), FIRST = true)"
            " with (inner.value = clock.ticks, meter.is_read = false)",
            "fails",
        ),
    ],
)
@pytest.mark.slow
def test_the_arguments_decide_what_a_module_allows(line: str, verdict: str) -> None:
    (found,) = verdicts(run(f"{CLOCK}refines {line}\n")).values()
    assert (found == "holds") == (verdict == "holds")


@pytest.mark.parametrize(
    ("line", "error"),
    [
        (f"Tally with ({HALF})", "missing-argument"),
        (f"Tally(limits = Limits(2), stepp = 1) with ({HALF})", "unknown-argument"),
        (f"Tally(limits = Limits(2)) with (limits = Limits(2), {HALF})", "set-twice"),
        (f"Tally(limits = Limits(clock.ticks)) with ({HALF})", "state-in-constant"),
        (f"Tally(limits = Limits(2), step = 3) with ({HALF})", "setting-range"),
        ("Meter(limits = Limits(2)) with (meter.is_read = false)", "unmapped-variable"),
        (
            "Meter(limits = Limits(2), FIRST = bool) with (meter.is_read = false, inner.value = 0)",
            "argument-kind",
        ),
        ("Tally(limits = Limits(2)) with (tally.valu = 0)", "unknown-abstract-variable"),
        ("Empty\ntemplate Empty\n  let one = 1", "unknown-protocol"),
    ],
)
def test_a_wrong_refinement_of_a_module_is_one_error(line: str, error: str) -> None:
    assert refused(f"{CLOCK}refines {line}\n") == [error]


@pytest.mark.slow
def test_a_protocol_can_use_the_module_that_it_refines() -> None:
    text = """\
template Votes(Voter: type)
  state
    each Voter
      voted: bool = false
  action vote(v in Voter)
    v.voted := true
sort Node
use Votes(Voter = Node) as votes
refines Votes(Voter = Node) with (n.voted = n.voted)
stops when true
"""
    assert verdicts(run(text)) == {"Votes": "holds"}
    assert verdicts(run(text.replace("= n.voted", "= not n.voted"))) != {"Votes": "holds"}


@pytest.mark.slow
def test_a_protocol_that_refines_a_module_keeps_its_proofs() -> None:
    proof = "invariant Few\n  clock.ticks <= 4\nproof All\n  Few by induction\n"
    file = small_protocol(f"{CLOCK}refines Tally(limits = Limits(MOST)) with ({HALF})\n{proof}")
    assert [each.verdict.value for each in decide(file)] == ["proved"]


def test_only_the_checks_that_satisfy_its_condition_have_a_refinement() -> None:
    text = f"{CLOCK}refines Tally(limits = Limits(2)) with ({HALF}) if MOST > 2\n"
    file = small_protocol(text)
    assert file["only"].model.properties == ()
    assert [each.name for each in file.instance("only", {"MOST": 3}).model.properties] == ["Tally"]
    assert refused(f"{text}check claims\n  expect Tally holds\n") == ["cannot-leave-out"]
    assert refused(text.replace("MOST > 2", "clock.ticks > 2")) == ["state-in-constant"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("condition", "settings", "gaps"),
    [("TIED", {}, []), ("TIED", {"TIED": True}, ["Tally"]), ("size(Node) > 2", {}, ["Tally"])],
)
def test_a_refinement_is_no_gap_of_a_default_proof_whose_settings_rule_it_out(
    condition: str, settings: dict[str, bool], gaps: list[str]
) -> None:
    text = f"{CLOCK}sort Node\nparam TIED: bool = false\ninvariant Few\n  clock.ticks <= 4\n"
    text += f"refines Tally(limits = Limits(2)) with ({HALF}) if {condition}\n"
    (result,) = decide(small_protocol(text), settings=settings)
    assert result.proof.chosen is not None
    assert [name for name, _ in result.proof.chosen.unattempted] == gaps
    assert result.proof.uncovered == ("Tally",)


def test_a_cell_that_lacks_the_refinement_is_no_repair_of_it() -> None:
    line = f"refines Tally(limits = Limits(1)) with ({HALF}) if TIED"
    file = small_protocol(f"{CLOCK}axis TIED: bool = false\n{line}\n")
    cells = (cells_at(file, "only", [value])[0] for value in ("false", "true"))
    matrix = Matrix.of(
        free_axes(file), [(e, plain_search(e.check, engine="reference")) for e in cells]
    )
    _, violated = matrix_document(file, matrix)["cells"]
    assert (violated["property"], violated["repairs"]) == ("Tally", [])


def test_json_has_the_mapped_states_of_a_module_with_a_fault_budget(tmp_path: Path) -> None:
    text = CLOCK.replace(
        "  liveness Full", "  fault reset at most 1\n    tally.value := 0\n  liveness Full"
    )
    text += "refines Tally(limits = Limits(0)) with (tally.value = clock.ticks)\n"
    (tmp_path / "a.model").write_text(f"protocol A\n{text}check c\n  expect Tally fails\n")
    ran = command.run("check", "a.model", "--engine", "reference", "--format", "json", cwd=tmp_path)
    assert ran.code == 0, ran.err
    properties = json.loads(ran.out)["files"][0]["checks"][0]["properties"]
    (trace,) = (each["trace"] for each in properties if each["name"] == "Tally")
    assert [list(each["mapped"]) for each in trace] == [["tally.value"]] * 2
