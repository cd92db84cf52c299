"""A file without a `proof` block: what is proved, what stays fixed, and the block to paste."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.core.model.proof import Proof
from modelcheck.core.model.settings import Settings
from modelcheck.core.results.proof import ProofResult, ProofVerdict
from modelcheck.engines.proving import explanation, prove
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from modelcheck.report.proofs import default_proof
from modelcheck.support.diagnostics import SpecError
from tests.command import run
from tests.loading import load

COUNTER = """\
protocol Counter
sort Node
param MAX: int = 2
param STEP: int = 1
param TOP: int = MAX + 1
state
  each Node
    n: int = 0
action add(node in Node)
  bounded: when node.n + STEP <= TOP
  limit node.n < TOP
  node.n += STEP
fault reset(node in Node) at most 1
  node.n := 0
stops when true
invariant Bounded
  forall node in Node: node.n <= TOP
invariant Zero
  forall node in Node: node.n == 0
liveness Rises
  eventually exists node in Node: node.n > 0
"""

EXPECT = "  expect Bounded holds, Zero fails\n"
SMALL = f"check small\n  Node = 2\n{EXPECT}"


def proved(text: str, settings: Settings | None = None) -> ProofResult:
    (result,) = decide(load(text), options=ProofOptions(self_check=False), settings=settings)
    return result


def chosen(text: str, settings: Settings | None = None) -> Proof:
    """The default proof, which is not run."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(prove._Run, "try_every_step", lambda *_: None)
        patch.setattr(explanation.Explanation, "explain_failure", lambda *_: None)
        return proved(text, settings).proof


def notes(proof: Proof) -> str:
    return "\n".join(default_proof.scope_notes(proof))


def test_sizes_are_open_and_other_parameters_are_fixed_or_follow_them() -> None:
    proof = chosen(COUNTER + SMALL)
    assert proof.general == ("Node", "MAX")
    assert proof.fixed_settings.values == {"STEP": 1, "TOP": "MAX + 1"}
    assert proof.goal_names == ("Bounded",)
    assert "axiom Sizes was added: MAX >= 1" in notes(proof)
    assert "kept fixed: STEP = 1 (" in notes(proof)
    assert proof.uncovered == ("Zero", "Rises")


COPIER = """\
protocol Copier
param EVENTS: int = 2
state
  sink
    offset: int = 0
    rows: set of int = {{}}
action copy
  when sink.offset < EVENTS and sink.offset < 2
  sink.rows   += sink.offset + 1
  sink.offset += 1
let missing = count e in 1..EVENTS: e not in sink.rows
let is_complete = missing == 0
invariant Positive
  sink.offset >= 0
{}
"""


@pytest.mark.parametrize(
    ("declaration", "is_open"),
    [
        (
            "invariant NoLoss\n  forall e in 1..EVENTS: e <= sink.offset implies e in sink.rows",
            True,
        ),
        ("invariant NoLoss\n  sink.offset == EVENTS implies is_complete", True),
        ("step Keeps\n  forall e in 0..EVENTS - 1: e in sink.rows implies e in sink.rows'", True),
        ("invariant Bounded\n  forall e in sink.rows: e <= EVENTS", False),
        ("invariant Beyond\n  forall e in EVENTS..5: e + 1 not in sink.rows", False),
        ("reachable Done\n  is_complete", False),
        ("let top = EVENTS + 1\ninvariant Few\n  exists e in 1..top: e not in sink.rows", True),
        # Like a quorum in a commit index, the number is only a threshold on which the end depends.
        (
            "let safe = if size(sink.rows) >= EVENTS then 2 else 0\nlet top = safe\n"
            "invariant NoLoss\n  forall e in 1..top: e in sink.rows",
            False,
        ),
    ],
)
def test_a_number_that_bounds_a_quantifier_of_a_goal_is_open(
    declaration: str, is_open: bool
) -> None:
    assert chosen(COPIER.format(declaration)).general == (("EVENTS",) if is_open else ())


@pytest.mark.slow
def test_a_goal_that_holds_only_for_two_events_is_violated() -> None:
    goal = "invariant NoLoss\n  forall e in 1..EVENTS: sink.offset == 2 implies e in sink.rows"
    assert proved(COPIER.format(goal)).verdict is ProofVerdict.VIOLATED


def test_the_check_is_one_that_holds_with_all_rules() -> None:
    others = (
        "check broken\n  Node = 1, STEP = 3\n  expect Zero fails\n"
        "check lax\n  Node = 1, STEP = 4\n  without bounded\n  expect holds\n"
    )
    proof = chosen(COUNTER + others + SMALL)
    assert proof.fixed_settings.values["STEP"] == 1 and not proof.settings.rules
    assert "the settings or fault budgets of `lax`" in notes(proof)


@pytest.mark.parametrize(("declared", "uncovered"), [(0, ("more",)), (1, ())])
def test_a_check_with_more_faults_is_covered_unless_the_fault_is_disabled(
    declared: int, uncovered: tuple[str, ...]
) -> None:
    more = f"check more like small\n  faults reset = 2\n{EXPECT}"
    fewer = f"check fewer like small\n  faults none\n{EXPECT}"
    scope = chosen(
        COUNTER.replace("at most 1", f"at most {declared}") + SMALL + more + fewer
    ).chosen
    assert scope is not None and scope.other_checks == uncovered


@pytest.mark.parametrize(
    ("line", "settings"),
    [
        ("  without bounded\n", None),
        ("", Settings({"STEP": 2})),
        ("", Settings(rules={"bounded": False})),
    ],
)
def test_the_generalised_check_is_not_covered_if_the_proof_differs_from_it(
    line: str, settings: Settings | None
) -> None:
    scope = chosen(COUNTER + SMALL.replace("  expect", f"{line}  expect"), settings).chosen
    assert scope is not None and scope.other_checks == ("small",)


def test_a_size_at_which_a_check_expects_a_failure_stays_fixed() -> None:
    proof = chosen(COUNTER + SMALL + "check big like small\n  Node = 5\n  expect Bounded fails\n")
    assert proof.general == ("MAX",)
    assert "Node = 2 (the check `big` changes it" in notes(proof)


def test_a_size_that_cannot_be_open_stays_fixed() -> None:
    folded = "when (fold total = node.n for i in 1..MAX: total - i) < TOP"
    proof = chosen(COUNTER.replace("limit node.n", f"{folded}\n  limit node.n") + SMALL)
    assert proof.general == ("Node",)
    assert "MAX = 2 (a proof cannot leave it open: a proof cannot use `fold`" in notes(proof)


def test_a_parameter_that_an_axiom_describes_is_open_and_gets_no_other_axiom() -> None:
    proof = chosen(COUNTER + "axiom Sizes\n  STEP >= 0\n" + SMALL)
    assert proof.general == ("Node", "MAX", "STEP")
    assert "axiom Sizes2 was added: MAX >= 1" in notes(proof).splitlines()


def test_the_added_axiom_allows_every_check() -> None:
    zero = f"check zero like small\n  MAX = 0\n{EXPECT}"
    assert "MAX >= 0" in notes(chosen(COUNTER + SMALL + zero))


def test_without_checks_the_added_axiom_allows_the_default() -> None:
    assert "MAX >= 0" in notes(chosen(COUNTER.replace("MAX: int = 2", "MAX: int = 0")))


def test_what_the_caller_sets_is_fixed() -> None:
    proof = chosen(COUNTER + SMALL, Settings({"MAX": 0}))
    assert (proof.general, proof.axioms) == (("Node",), ())


def test_without_checks_every_invariant_is_a_goal() -> None:
    assert chosen(COUNTER).goal_names == ("Bounded", "Zero")


def test_a_lemma_that_repeats_a_goal_is_left_out() -> None:
    again = "lemma Again\n  forall node in Node: node.n <= TOP\n"
    other = "lemma Other\n  forall node in Node: node.n >= 0\n"
    check = SMALL.replace("Bounded holds", "Bounded holds, Again holds, Other holds")
    (line,) = chosen(COUNTER + again + other + check).steps
    assert (line.names, [each.name for each in line.lemmas]) == (("Bounded",), ["Other"])


def test_a_file_whose_checks_all_fail_has_nothing_to_prove() -> None:
    with pytest.raises(SpecError, match="nothing to prove"):
        chosen(COUNTER + "check broken\n  Node = 1\n  expect Zero fails\n")


@pytest.mark.slow
def test_the_command_prints_a_block_that_proves_the_same(tmp_path: Path) -> None:
    path = tmp_path / "counter.model"
    path.write_text(COUNTER + SMALL, "utf-8")
    ran = run("prove", str(path), "--format", "json")
    (first,) = json.loads(ran.out)["files"][0]["proofs"]
    assert (ran.code, first["verdict"]) == (0, "proved")
    again = proved(COUNTER + SMALL + first["default"]["block"])
    assert again and again.proof.chosen is None
    assert [each.method for each in again.proof.steps] == ["induction"]
    assert list(again.proof.general) == first["for_any"]
    assert again.proof.fixed_settings.written() == first["settings"]


@pytest.mark.slow
def test_a_goal_that_holds_only_at_the_size_of_the_check_is_violated() -> None:
    few = "invariant Few\n  (count node in Node: node.n > 0) <= 2\n"
    result = proved(COUNTER + few + SMALL.replace("Bounded", "Few"))
    assert result.verdict is ProofVerdict.VIOLATED
    (met,) = [each.counterexample for each in result.steps if each.counterexample]
    assert int(dict(met.instance)["Node"]) >= 3


# --- the lemmas of modules -------------------------------------------------------------

BOX = """\
protocol Boxed
sort Item
template Box(Thing: type)
  state
    box
      items: set of Thing = {}
      newest: Thing? = none
  effect put(thing: Thing)
    box.items  += thing
    box.newest := thing
  lemma NewestIsInside
    box.newest is some(thing) implies thing in box.items
use Box(Thing = Item) as store
state
  reader
    seen: set of Item = {}
action put(item in Item)
  store.put(item)
action look
  when store.newest is some(item)
  reader.seen += item
stops when true
invariant SeenIsStored
  reader.seen subset store.items
check small
  Item = 2
  expect holds
"""


def test_a_check_does_not_have_the_lemmas_of_a_module() -> None:
    file = load(BOX)
    assert file.properties == {"SeenIsStored"}
    assert [each.name for each in file["small"].model.properties] == ["SeenIsStored"]


@pytest.mark.slow
def test_the_lemmas_of_a_module_are_proved_and_then_used() -> None:
    (result,) = decide(load(BOX))
    (line,) = result.module_results
    assert result and line.queries and result.goal_results[0].lemma_text is None
    block = default_proof.block(result)
    assert "  for any Item\n  SeenIsStored by induction\n" in block
    assert proved(BOX + block)


@pytest.mark.slow
def test_a_lemma_that_the_protocol_breaks_is_not_assumed() -> None:
    # With the lemma, the goal would be inductive.
    result = proved(BOX + "action forge(item in Item)\n  store.newest := item\n")
    assert result.verdict is ProofVerdict.VIOLATED and not result.module_results


BY_INDUCTION = "proof Any\n  for any Item\n  SeenIsStored by induction\n"


@pytest.mark.slow
def test_a_written_proof_does_not_assume_a_broken_lemma_of_a_module_and_says_so() -> None:
    result = proved(BOX + "action forge(item in Item)\n  store.newest := item\n" + BY_INDUCTION)
    assert result.verdict is ProofVerdict.VIOLATED and not result.module_results
    assert "add the line `store.NewestIsInside by induction`" in " ".join(str(result).split())


def test_the_lemmas_of_a_module_that_a_proof_names_are_proved_only_there() -> None:
    result = proved(BOX + BY_INDUCTION.replace("Seen", "store.NewestIsInside, Seen"))
    assert result and not result.module_results


SLOTS = """\
protocol L
param N: int
template Pair(MAX: int)
  type Slot = 1..MAX
  state
    each Slot
      a: bool = false
      b: bool = false
      c: bool = false
  action one(s in Slot)
    s.a := true
  action two(s in Slot)
    when s.a
    s.b := true
  action three(s in Slot)
    when s.b
    s.c := true
  invariant I
    forall s in Slot: s.c implies s.a
  stops when true
use Pair(MAX = N) as p
check c
  N = 2
  expect holds
"""


@pytest.mark.slow
def test_a_size_inside_a_module_is_left_open_and_its_lemma_can_be_pasted() -> None:
    result = proved(SLOTS)
    assert result and result.proof.general == ("N",)
    assert proved(SLOTS + default_proof.block(result))


def test_a_setting_of_the_check_replaces_the_default_and_its_relation() -> None:
    proof = chosen(COUNTER + SMALL.replace("Node = 2", "Node = 2, TOP = 5"))
    assert proof.general == ("Node", "TOP")
