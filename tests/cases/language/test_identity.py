"""A name means one declaration, whatever else is spelled like it and whichever check ran before."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import File
from modelcheck.language.resolve.proof import open_proof
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError

from .written import formatted_protocol, is_as_expected, refusal

CASES = Path(__file__).parent.parent

STORE = """
template Store(Client: type)
  type Request(size: int)
  type Id = fresh
  state
    store
      private last: Request? = none
      private id: Id? = none
    each Client
      private status: bool = true
      public: bool = true
  effect put()
    store.id := fresh(Id)
sort Node
stops when true
"""
ON_NODES = f"{STORE}use Store(Client = Node) as s3\n"
CHECK = "check c\n  Node = 1\n  expect holds\n"


def with_library(folder: Path, library: str, text: str) -> File:
    (folder / "lib.model").write_text(library)
    (folder / "main.model").write_text(f"protocol Main\n{text}")
    return loader.load_file(folder / "main.model")


def first_error(folder: Path, library: str, text: str) -> str:
    with pytest.raises(SpecError) as error:
        is_as_expected(with_library(folder, library, text))
    return error.value.diagnostics[0].id


# --- names after a dot ---


@pytest.mark.parametrize(
    ("declaration", "claim"),
    [
        ("state\n  each Node\n    status: bool = false", "not n.status"),
        ("process p(n in Node)\n  let status = false\n  action a", "not n.status"),
        ("process status(n in Node)\n  action a", "n at {a, end}"),
        ("state\n  each Node\n    s3: bool = false", "not n.s3"),
    ],
    ids=["variable", "local", "process", "variable named like the module"],
)
def test_the_user_can_declare_the_name_of_a_private_variable(declaration: str, claim: str) -> None:
    invariant = f"invariant I\n  forall n in Node: ({claim}) and n.s3.status\n"
    assert is_as_expected(formatted_protocol(f"{ON_NODES}{declaration}\n{invariant}{CHECK}"))


@pytest.mark.slow
def test_the_prover_reads_the_local_too() -> None:
    text = (CASES / "module_variable_hides_a_local.model").read_text().partition("Upload\n")[2]
    (proof,) = decide(formatted_protocol(text.replace("OneWinner fails in 6 steps", "holds")))
    assert proof.verdict is ProofVerdict.VIOLATED


def test_a_private_variable_needs_the_name_of_its_module() -> None:
    error = refusal(f"{ON_NODES}invariant I\n  forall n in Node: n.status\n")
    assert error.startswith("private-access") and "`n.s3.status`" in error


@pytest.mark.parametrize(
    "text",
    [
        f"{ON_NODES}process p(n in Node)\n  action a\n    let public = false\n"
        "invariant I\n  forall n in Node: n at end implies n.public",
        f"{STORE}type C(public: bool)\nuse Store(Client = C) as s3\ninvariant I\n  C(true).public",
        "type C(x: bool)\nstate\n  each C\n    x: bool = true\ninvariant I\n  C(true).x",
        "state\n  p\n    x: bool = true\nprocess p\n  action a\n    let x = false\n"
        "invariant I\n  p at end implies p.x",
        f"{ON_NODES}type R(public: bool)\nstate\n  each Node\n    s3: R = R(false)\n"
        "invariant I\n  forall n in Node: n.s3.public",
        f"{ON_NODES}let drop = false\nfault drop\n  s3.put()\nassumption safe unless drop",
    ],
    ids=[
        "local and module",
        "field and module",
        "field",
        "local of a group",
        "module and record",
        "fault and let",
    ],
)
def test_two_candidates_are_an_error(text: str) -> None:
    assert refusal(f"{text}\n").startswith("ambiguous-variable")


def test_a_process_can_copy_a_variable_to_a_local_of_the_same_name() -> None:
    process = "process p(n in Node)\n  action a\n    let public = n.public\n  action b\n"
    assert is_as_expected(
        formatted_protocol(f"{ON_NODES}{process}    when public == n.public\n{CHECK}")
    )


def test_the_group_of_a_module_hides_an_instance_of_the_same_name() -> None:
    text = """
template Other(K: int = 1)
  let x = 1
template Own(K: int = 1)
  state
    db
      x: 0..1 = 0
  invariant IsZero
    db.x == 0
use Other() as db
use Own() as own
stops when true
check c
  expect holds
"""
    assert is_as_expected(formatted_protocol(text))


def test_an_inner_module_can_have_the_names_of_the_outer_one() -> None:
    text = """
template Inner(C: type)
  type Outer = A | B
  state
    each C
      busy: bool = false
    each Outer
      mark: bool = false
template Outer(C: type)
  use Inner(C = C) as service
  state
    own
      x: bool = false
sort Node
use Outer(C = Node) as service
stops when true
invariant I
  forall n in Node: not n.service.service.busy
"""
    assert is_as_expected(formatted_protocol(text + CHECK))


def test_a_bound_name_in_an_assumption_is_not_the_fault_of_that_name() -> None:
    text = "fault crash\n  s3.put()\nassumption calm unless exists crash in {false}: crash\n"
    assert formatted_protocol(f"{ON_NODES}{text}{CHECK}")["c"].model.assumptions == ("calm",)


@pytest.mark.slow
def test_the_solver_tells_the_item_of_an_option_from_the_variable_of_a_module() -> None:
    text = """
template Store(Client: type)
  state
    each Client
      private item: bool = false
sort Node
use Store(Client = Node) as db
state
  each Node
    db: bool? = true
    item: bool = false
invariant Same
  forall n in Node: n.db == n.db.item or n.db == none
proof P
  for any Node
  Same by induction
"""
    (proof,) = decide(formatted_protocol(text))
    assert proof.verdict is ProofVerdict.VIOLATED


# --- types ---


@pytest.mark.parametrize("values", ["1..2", "A | B"])
@pytest.mark.parametrize("name", ["Slot", "Place"])
def test_each_declared_type_has_its_own_group(name: str, values: str) -> None:
    text = f"""
template Disk(K: int = 1)
  type Slot = {values}
  state
    each Slot
      volatile dirty: bool = false
  action write(k in Slot)
    k.dirty := true
  let n = count k in Slot: k.dirty
use Disk() as disk
type {name} = {values}
state
  each {name}
    volatile dirty: bool = false
fault crash(s in {name})
  lose s
stops when true
step SparesTheDisk on crash
  disk.n' == disk.n
check c
  expect holds, distinct 4
"""
    assert is_as_expected(formatted_protocol(text))


def test_two_instances_have_groups_of_different_sizes() -> None:
    text = """
template Disk(SIZE: int)
  type Slot = 1..SIZE
  state
    each Slot
      dirty: bool = false
  action write(k in Slot)
    k.dirty := true
use Disk(SIZE = 1) as small
use Disk(SIZE = 2) as large
stops when true
check c
  expect holds, distinct 8
"""
    assert is_as_expected(formatted_protocol(text))


def test_an_unbounded_field_of_a_module_does_not_make_its_namesake_infinite() -> None:
    own = "type Request(size: 0..1)\ninvariant I\n  forall r in Request: r.size < 2\n"
    assert is_as_expected(formatted_protocol(f"{ON_NODES}{own}{CHECK}"))


def test_fresh_types_of_one_name_number_their_values_apart() -> None:
    # Each variable is `none`, or alternates between two numbers.
    own = "type Id = fresh\nstate\n  g\n    id: Id? = none\naction a\n  g.id := fresh(Id)\n"
    text = f"{ON_NODES}{own}action b\n  s3.put()\n{CHECK}"
    assert is_as_expected(formatted_protocol(text.replace("expect holds", "expect distinct 9")))
    assert refusal(f"{text}invariant I\n  g.id == s3.id\n").startswith("incomparable")


# --- parameters and imports ---


@pytest.mark.parametrize(
    "declaration",
    [
        "template M(cap: int = 1)\n  let cap = 3",
        "template M(T: type = bool)\n  type T = 0..3",
        "template M(A: int = 1)\n  type T = A | B",
        "template M(m: int = 1)\n  state\n    m\n      x: bool = true",
        "template M(a: int = 1, a: int = 2)\n  let b = a",
        "object O(v: bool)\n  state\n    v: bool = true\n  operation read(): bool\n    returns v",
    ],
    ids=["let", "type", "variant", "group", "parameter", "variable of an object"],
)
def test_a_parameter_does_not_replace_a_declaration(declaration: str) -> None:
    assert refusal(f"{declaration}\nstate\n  s\n    x: bool = true\n").startswith("duplicate-name")


STATE = "state\n  s\n    x: 0..3 = 0\nstops when true\n"


def test_a_sort_does_not_size_that_of_a_library(tmp_path: Path) -> None:
    library = "sort Node\nlet nodes = size(Node)\n"
    rest = f"{STATE}invariant I\n  nodes == 1\n{CHECK}"
    own = f'import "./lib.model" (nodes)\nsort Node\n{rest}'
    assert first_error(tmp_path, library, own) == "unset-sort"
    imported = f'import "./lib.model" (Node, nodes)\n{rest}'
    assert is_as_expected(with_library(tmp_path, library, imported))


def test_a_parameter_that_hides_that_of_a_library_gets_a_warning(tmp_path: Path) -> None:
    text = f'import "./lib.model"\nparam MAX: int\n{STATE}invariant I\n  s.x + most < MAX\n'
    text += "check c\n  MAX = 2\n  expect holds\n"
    file = with_library(tmp_path, "param MAX: int = 1\nlet most = MAX\n", text)
    assert [each.id for each in file.resolved.warnings] == ["hidden-parameter"]
    assert is_as_expected(file)


def test_a_let_of_an_imported_protocol_does_not_read_a_namesake(tmp_path: Path) -> None:
    library = f"protocol Other\n{STATE}let is_zero = s.x == 0\n"
    text = f'import "./lib.model" (is_zero)\n{STATE}invariant I\n  is_zero\n'
    assert first_error(tmp_path, library, text) == "state-in-constant"


def test_a_proof_states_the_defaults_of_two_libraries_with_one_file_name(tmp_path: Path) -> None:
    (tmp_path / "other").mkdir()
    (tmp_path / "other" / "lib.model").write_text("param MAX: int = 2\nlet two = MAX\n")
    text = f'import "./lib.model" (one)\nimport "./other/lib.model" (two)\n{STATE}'
    text += "invariant I\n  s.x + one < two\nproof P\n  I by induction\n"
    file = with_library(tmp_path, "param MAX: int = 1\nlet one = MAX\n", text)
    assert sorted(open_proof(file.resolved, "P").defaults.values.values()) == [1, 2]


# --- named rules ---

FENCE = (
    "let accepts(t: int, f: int) = (fenced: t >= f)\nlet allows(t: int, f: int) = accepts(t, f)\n"
)
FENCED = f"""
import "./lib.model" (accepts)
{STATE}
action write(t in 1..2)
  when accepts(t, s.x)
  s.x := t
action read(t in 1..2)
  fenced: when t >= s.x
step Up
  s.x' >= s.x
check kept
  expect holds
check removed
  without fenced
  expect Up fails in 2 steps
"""


@pytest.mark.parametrize("label", ["fenced: ", ""])
def test_without_removes_a_rule_of_an_imported_let(tmp_path: Path, label: str) -> None:
    assert is_as_expected(with_library(tmp_path, FENCE, FENCED.replace("fenced: ", label)))


def test_a_label_that_the_file_shares_with_a_helper_of_a_library_is_ambiguous(
    tmp_path: Path,
) -> None:
    assert first_error(tmp_path, FENCE, FENCED.replace("accepts", "allows")) == "ambiguous-rule"


# --- used ---

METER = """
template Meter(K: int = 1)
  state
    meter
      private ticks: 0..1 = 0
      private armed: bool = false
      shown: 0..1 = 0
      calls: 0..1 = 0
  let total = meter.ticks
  let doubled = 2 * total
  let is_counting = used(ticks)
  effect record()
    meter.calls := 1
    meter.ticks := min(total + 1, 1)
  action arm
    when total > 0
    meter.armed := true
  action show
    if meter.armed
      meter.shown := 1
  fault reset at most 1
    meter.ticks := 0
use Meter() as m
use Meter() as other
state
  own
    ticks: 0..1 = 0
action record
  m.record()
stops when true
"""


@pytest.mark.parametrize(
    ("read", "is_used"),
    [
        ("m.ticks", "true"),
        ("m.doubled", "true"),
        ("m.shown", "true"),
        ("m.calls", "false"),
        ("own.ticks", "false"),
        ("other.ticks", "false"),
    ],
)
def test_used_follows_what_is_read(read: str, is_used: str) -> None:
    claim = f"invariant I\n  {read} >= 0 and m.is_counting == {is_used}\n"
    assert is_as_expected(
        formatted_protocol(f"{METER}{claim}check c\n  faults m.reset = 1\n  expect holds\n")
    )


# --- checks ---


@pytest.mark.parametrize("line", ["constraint m.total < 2", "scenario\n    m.reset"])
def test_what_one_check_uses_is_not_used_in_another(line: str) -> None:
    checks = f"check a\n  {line}\n  expect I fails\ncheck b\n  expect holds\n"
    assert is_as_expected(formatted_protocol(f"{METER}invariant I\n  not m.is_counting\n{checks}"))


def test_a_local_that_one_check_reads_is_not_stored_in_another() -> None:
    text = """
process p
  action choose(k in 1..3)
stops when true
check reading
  constraint p at end implies p.k > 0
  expect holds, distinct 4
check inheriting like reading
  expect holds, distinct 4
check plain
  expect holds, distinct 2
"""
    assert is_as_expected(formatted_protocol(text))


@pytest.mark.parametrize("order", [("three", "five"), ("five", "three")])
def test_a_setting_reads_the_module_of_its_own_check(order: tuple[str, ...]) -> None:
    file = loader.load_file(CASES / "setting_reads_the_module_of_the_previous_check.model")
    budgets = {name: file[name].model.actions[0].at_most for name in order}
    assert budgets == {"three": 1, "five": 2}


HALF = f"template Half(N: int)\n  let half = N div 2\n{STATE}"


def test_an_argument_can_read_a_module_below_it() -> None:
    uses = "use Half(N = b.half) as a\nuse Half(N = 8) as b\n"
    assert is_as_expected(
        formatted_protocol(f"{HALF}{uses}invariant I\n  a.half == 2\ncheck c\n  expect holds\n")
    )


@pytest.mark.parametrize(
    "text",
    [
        "use Half(N = b.half) as a\nuse Half(N = a.half) as b",
        "param P: int\nuse Half(N = P) as a\ncheck c\n  P = a.half\n  expect holds",
    ],
)
def test_a_module_cannot_depend_on_itself(text: str) -> None:
    assert refusal(f"{HALF}{text}\n").startswith("setting-cycle")
