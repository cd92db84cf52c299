"""A proof file cannot change what its design does or claims, and its mistakes are explained."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.engines.solver.queries import ProofOptions
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import Diagnostic
from tests.command import run

from .files import DESIGN, PROOF, append, edit, unlink_proof

NOT_ALLOWED = "not allowed in a proof file"
ONLY_ITS_OWN = "only the variables that it adds"


def rejection(message: str, inside: str = PROOF) -> Diagnostic:
    """Return the first error of loading the proof file, which must lie in the file `inside`."""
    with pytest.raises(modelcheck.SpecError) as raised:
        modelcheck.load(PROOF)
    first = raised.value.diagnostics[0]
    assert message in first.headline
    assert first.primary is not None and first.primary.span.source.path == inside
    assert first.help
    return first


@pytest.mark.parametrize(
    ("added", "message"),
    [
        ("action more\n  past.takes += 1", NOT_ALLOWED),
        ("fault more\n  past.takes += 1", NOT_ALLOWED),
        ("process more\n  action go", NOT_ALLOWED),
        ("init\n  office.issued == 1", NOT_ALLOWED),
        ("constraint office.issued < 1", NOT_ALLOWED),
        ("stops when true", NOT_ALLOWED),
        ("fair one of take", NOT_ALLOWED),
        ("replace let is_issued = true", NOT_ALLOWED),
        ("extend Client(age: int = 0)", NOT_ALLOWED),
        ("param MORE: int = 1", NOT_ALLOWED),
        ("sort More", NOT_ALLOWED),
        ("use Lease() as lease", NOT_ALLOWED),
        ("invariant More\n  true", NOT_ALLOWED),
        ("check more like small\n  expect holds", NOT_ALLOWED),
        ('proof import "./tickets_proof.model"', NOT_ALLOWED),
        ('import "exactly_once.model"', "only `let`s"),
        ("extend take\n  when next < 2", "not allowed inside `extend`"),
        ("extend take\n  limit next < 2", "not allowed inside `extend`"),
        ("extend drop\n  office.issued := 0", ONLY_ITS_OWN),
        ("extend drop\n  if c.ticket > 1\n    office.issued += 1", ONLY_ITS_OWN),
        ("extend take\n  for d in Client where d != c\n    d.ticket := 0", ONLY_ITS_OWN),
        ("extend take\n  for d in Client where d != c\n    hand_over(d, 0)", ONLY_ITS_OWN),
        ("effect reset()\n  office.issued := 0\nextend drop\n  reset()", ONLY_ITS_OWN),
        ("state\n  past\n    more: int = 0", "only `proof` variables"),
        ("state\n  past\n    ghost more: int = 0", "only `proof` variables"),
        ("state\n  past\n    proof more: 0..1 in {0, 1}", "cannot depend on a `proof` variable"),
        ("state\n  office\n    proof issued: int = 0", "`issued`"),
        ("state\n  next\n    proof more: int = 0", "uses `next` already"),
        ("let office = 1", "uses `office` already"),
        ("let next = 1", "uses `next` already"),
        ("effect hand_over()\n  past.drops := 0", "uses `hand_over` already"),
        ("type Client = 0..1", "uses `Client` already"),
        ("type More = LAST | FIRST", "uses `LAST` already"),
        ("extend take\n  let next = 0", "`next` is already defined"),
        ("lemma Unique\n  true", "`Unique`"),
        ("axiom Stuck\n  office.issued == 0", "axiom"),
        ("extend check small\n  without Unique", "not a lemma of this file"),
        ("extend check small\n  without counts", "not a lemma of this file"),
        ("extend check smal\n  without Issued", "no check `smal`"),
        ("extend tak\n  past.drops := 0", "no action or effect `tak`"),
        ("extend effect take\n  past.drops := 0", "no effect `take`"),
        ("extend lease.expire\n  past.drops := 0", "no action or effect `lease.expire`"),
        ("lemma More\n  office.isued > 0", "`office.isued`"),
    ],
)
def test_an_addition_is_rejected_in_the_proof_file(added: str, message: str) -> None:
    append(PROOF, added)
    rejection(message)


@pytest.mark.parametrize(
    ("in_design", "added", "message"),
    [
        (  # an operation that only waits
            "template Gate\n  state\n    gate\n      open: bool = false\n"
            "  operation pass()\n    when gate.open\nuse Gate as gate",
            "extend take\n  gate.pass()",
            ONLY_ITS_OWN,
        ),
        (
            "type Id = fresh",
            "state\n  past\n    proof id: Id? = none\nextend take\n  past.id := fresh(Id)",
            ONLY_ITS_OWN,
        ),
        (
            "template Up\n  state\n    each Client\n      volatile up: bool = true\nuse Up as up",
            "extend take\n  lose c",
            ONLY_ITS_OWN,
        ),
        (  # the design's own lemmas must keep their meaning too
            "template Own\n  state\n    own\n      proof seen: int = 0\nuse Own as own",
            "extend take\n  own.seen := 1",
            ONLY_ITS_OWN,
        ),
        (  # an import without a list lets a file's own names hide it
            'import "./library.model"\ninvariant Few\n  office.issued <= most',
            "let most = 100",
            "uses `most` already",
        ),
        (
            "type Only = Single\nlet only: Only = Single",
            "type Single = 0..1",
            "uses `Single` already",
        ),
        ("assumption careful unless drop", "let drop = true", "uses `drop` already"),
        ("effect take()\n  office.issued := 0", "", "`take` is ambiguous"),
    ],
)
def test_an_addition_cannot_reach_into_the_design(in_design: str, added: str, message: str) -> None:
    Path("library.model").write_text("let most = 1\n", "utf-8")
    append(DESIGN, in_design)
    append(PROOF, added)
    rejection(message)


@pytest.mark.parametrize(
    ("in_design", "group"),
    [
        ("type Seat(row: 0..1)\nlemma Front\n  forall s in Seat: s.row == 0", "Seat"),
        (
            "process job(j in Client)\n  action begin\n    let row = 1\n  action finish\n"
            "lemma Front\n  forall j in Client: j at finish implies j.row == 0",
            "Client",
        ),
        (
            "type Wide = 0..3\ntype Narrow = 0..1\ntemplate Rows\n  state\n    each Wide\n"
            "      row: int = 1\nuse Rows as rows\nlemma Front\n  forall n in Narrow: n.row == 0",
            "Narrow",
        ),
    ],
    ids=["field", "local", "variable"],
)
def test_an_added_variable_cannot_change_what_a_lemma_of_the_design_reads(
    in_design: str, group: str
) -> None:
    append(DESIGN, in_design)
    modelcheck.load(DESIGN)
    append(PROOF, f"state\n  each {group}\n    proof row: int = 0")
    with pytest.raises(modelcheck.SpecError, match="row`") as raised:
        modelcheck.load(PROOF)
    first = raised.value.diagnostics[0]
    assert PROOF in [label.span.source.path for label in (first.primary, *first.labels) if label]


def test_a_new_group_cannot_take_a_crash_away_from_the_design() -> None:
    edit(DESIGN, "  each Client\n", "  each Disk\n    volatile cache: int = 0\n  each Client\n")
    append(DESIGN, "type Disk = 0..1\ntype Slot = 0..1")
    append(DESIGN, "fault crash(s in Slot)\n  lose s\n  office.issued += 0")
    modelcheck.load(PROOF)
    append(PROOF, "state\n  each Slot\n    proof crashes: int = 0")
    with pytest.raises(modelcheck.SpecError):
        modelcheck.load(PROOF)


def test_a_new_group_that_changes_nothing_is_accepted() -> None:
    append(PROOF, "type Number = 0..LAST\nstate\n  each Number\n    proof used: bool = false")
    append(PROOF, "extend take\n  for n in Number where n == next\n    n.used := true")
    assert modelcheck.load(PROOF).is_proof_file


def test_a_parameter_does_not_make_it_the_proof_file_of_a_stage() -> None:
    Path(PROOF).write_text(f'extends "./{DESIGN}"\nparam MORE: int\n', "utf-8")
    rejection(NOT_ALLOWED)


def test_the_design_cannot_use_a_name_of_its_proof_file() -> None:
    append(DESIGN, "invariant Known\n  is_issued(0)")
    rejection("`is_issued`", inside=DESIGN)


@pytest.mark.parametrize(
    ("path", "message"),
    [
        ("./gone.model", "cannot find"),
        ("tickets.model", "cannot find"),
        (f"./{PROOF}", "is a proof file"),
        ("./circle.model", "is a proof file"),
        ("exactly_once.model", "is a library"),
    ],
)
def test_only_a_design_can_be_extended(path: str, message: str) -> None:
    Path("circle.model").write_text(f'extends "./{PROOF}"\n', "utf-8")
    edit(PROOF, f"./{DESIGN}", path)
    rejection(message)


def test_a_proof_file_without_its_first_line_is_told_so() -> None:
    edit(PROOF, f'extends "./{DESIGN}"', "")
    assert "extends" in rejection("only in a proof file").help[0]


def test_a_design_names_one_proof_file() -> None:
    Path("other.model").write_text(Path(PROOF).read_text("utf-8"), "utf-8")
    append(DESIGN, 'proof import "./other.model"')
    with pytest.raises(modelcheck.SpecError, match="only one proof file"):
        modelcheck.prove(DESIGN)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("variable", "update"),
    [
        ("proof trap: 0..5 = 0", "past.trap := next"),
        ("proof trap: seq of int up to 5 = []", "past.trap += next"),
        ("proof trap: seq of int = []", "if next > 5\n    past.drops := past.trap[1]"),
        ("proof trap: int = 0", "past.trap := 5\n  if next > 5\n    past.trap := next"),
    ],
    ids=["range", "capacity", "undefined", "two-writes"],
)
def test_a_runtime_error_that_would_hide_a_violation_proves_nothing(
    variable: str, update: str
) -> None:
    append(DESIGN, "invariant Few\n  office.issued <= 5")
    edit(DESIGN, "expect holds", "expect Unique holds")
    edit(PROOF, "  History by induction", "  History by induction\n  Few by induction")
    edit(PROOF, "proof drops: int = 0", f"proof drops: int = 0\n    {variable}")
    append(PROOF, f"extend take\n  {update}")
    (result,) = decide(modelcheck.load(PROOF), options=ProofOptions(suggest=False, threads=1))
    assert result.verdict.value in ("violated", "not inductive")


def test_an_initial_value_that_does_not_fit_excludes_no_initial_state() -> None:
    edit(DESIGN, "    issued: int = 0", "    issued: int = 0\n    mode: 0..1 in {0, 1}")
    append(DESIGN, "invariant First\n  office.mode == 0")
    edit(DESIGN, "expect holds", "expect Unique holds")
    append(PROOF, "state\n  past\n    proof mode: 0..0 = office.mode")
    edit(PROOF, "  History by induction", "  First by induction")
    assert run("prove", PROOF, "-j", "1").code in (1, 2)


def test_an_axiom_of_the_proof_file_is_in_the_result() -> None:
    append(PROOF, "axiom Several\n  LAST >= 2")
    ran = run("prove", DESIGN, "-j", "1")
    assert ran.code == 0 and "assumed: axiom Several" in ran.out


def gaps() -> list[tuple[str | None, str]]:
    options = ProofOptions(self_check=False, threads=1)
    (result,) = decide(modelcheck.load(PROOF), options=options)
    assert result.verdict.value == "proved"
    return [(gap.name, gap.description) for gap in result.caveats.open]


def test_an_axiom_that_caps_the_parameter_of_a_limit_leaves_that_limit_fixed() -> None:
    append(DESIGN, "invariant Few\n  office.issued <= 5")
    edit(PROOF, "  History by induction", "  Few by induction")
    append(PROOF, "axiom Small\n  LAST <= 5")
    assert gaps() == [("limit", "`Few` beyond the limit `office.issued < LAST`")]


def with_variable(type_and_value: str) -> str:
    return f"state\n  past\n    proof more: {type_and_value}"


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize(
    ("added", "condition"),
    [
        (with_variable("0..3 - LAST = 0"), "LAST <= 3"),
        ("type Slot = 1..LAST\n" + with_variable("Slot? = none"), "LAST >= 1"),
        (with_variable("seq of int up to 3 - LAST = []"), "LAST <= 3"),
        (with_variable("0..LAST = 1"), "LAST >= 1"),
        (
            "type Pair(low: LAST..3, high: int)\n" + with_variable("set of Pair = {}"),
            "LAST <= 3",
        ),
        ("type Slot = LAST..3\nstate\n  each Slot\n    proof seen: bool = false", "LAST <= 3"),
        (
            "let kept(k: LAST..3) = k\nextend drop\n  let more = if LAST < 4 then kept(3) else 0",
            "LAST <= 3",
        ),
    ],
    ids=["range", "option", "capacity", "initial", "field", "group", "parameter"],
)
def test_sizes_that_only_the_proof_file_excludes_are_a_gap(added: str, condition: str) -> None:
    edit(DESIGN, "  limit office", "  when office")
    edit(DESIGN, "issued: int", "issued: 0..LAST")
    append(PROOF, added)
    ((name, description),) = gaps()
    assert name == "sizes" and f"without `{condition}`" in description


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    ("guard", "in_design", "added"),
    [
        ("limit", "", ""),
        ("when", "type Ticket = 1..LAST\nlemma Typed\n  forall t in Ticket: t > 0", ""),
        ("when", "", "axiom Some\n  LAST >= 1"),
    ],
    ids=["a higher limit covers it", "the design has the range", "an axiom says so"],
)
def test_a_range_that_excludes_no_run_is_no_gap(guard: str, in_design: str, added: str) -> None:
    edit(DESIGN, "  limit office", f"  {guard} office")
    append(DESIGN, in_design)
    append(PROOF, f"{added}\n{with_variable('1..LAST = 1')}")
    if in_design:
        edit(PROOF, "  History by", "  History, Typed by")
    assert not gaps()


GATE = """\
template Gate
  state
    gate
      open: bool = false
      level: int = 0
  let is_open = gate.open
  let doubled = 2 * gate.level
  action leak
    when not used(is_open, level)
    gate.open := true
use Gate as gate
"""


@pytest.mark.parametrize(
    "added",
    [
        "lemma Shut\n  not gate.is_open",
        "let is_shut = not gate.is_open",
        "lemma Even\n  gate.doubled >= 0",
        "extend take\n  past.drops := gate.level",
    ],
    ids=["lemma", "let", "indirect", "update"],
)
def test_an_addition_cannot_switch_a_feature_of_a_module(added: str) -> None:
    append(DESIGN, GATE)
    append(PROOF, added)
    rejection("makes `used(is_open, level)` true")
    append(DESIGN, "invariant Counts\n  gate.level >= 0")
    assert modelcheck.load(PROOF).is_proof_file


@pytest.mark.nightly
def test_a_broken_design_is_not_proved() -> None:
    edit(DESIGN, "hand_over(c, next)", "hand_over(c, 1)")
    (result,) = modelcheck.prove(PROOF, threads=1)
    assert result.verdict.value == "violated"


def test_the_designs_own_proof_does_not_assume_the_axioms_of_a_file_that_it_does_not_name() -> None:
    unlink_proof()
    append(DESIGN, "proof Own\n  for any Client, LAST\n  Unique by inference")
    assert [proof.name for proof in modelcheck.load(DESIGN).proofs] == ["Own"]
    assert [proof.name for proof in modelcheck.load(PROOF).proofs] == ["AnySize"]
