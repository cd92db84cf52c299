"""A mistake in using an imported module is one error, in the file of the user."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.core.results.proof import ProofVerdict
from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import Diagnostic, SpecError

from .small import small_protocol

LIBRARY = """
type Status = Found | Missing

template Table(Client: type, Key: type, MAX: int, initial(k: Key): 0..MAX)
  state
    table
      rows: map Key to 0..MAX = each k in Key: initial(k)
    each Client
      volatile seen: map Key to bool = false
  let has_seen(c: Client, k: Key) = c.seen[k]
  operation read(c: Client, k: Key): int
    c.seen[k] := true
    returns table.rows[k]
  fault forget(c in Client) at most MAX - 1
    lose c

template Tables(Owner: type)
  use Table(Client = Owner, Key = bool, MAX = 1, initial(k) = 0) as inner
"""

USER = """protocol User
import "./table.model" (Table, Tables)
sort Worker
type Workers = set of Worker
type Id = 1..2
type Huge = 0..999999
use Table(Client = Worker, Key = Id, MAX = 1, initial(k) = 0) as db
action read(w in Worker, k in Id)
  db.read(w, k)
fault crash(w in Worker)
  lose w
check two
  Worker = 2
  expect holds
"""

SECOND = "as db\nuse Table(Client = Workers, Key = Id, MAX = 1, initial(k) = 0) as other"


def errors(text: str, folder: Path) -> tuple[Diagnostic, ...]:
    (folder / "table.model").write_text(LIBRARY, "utf-8")
    (folder / "user.model").write_text(text, "utf-8")
    with pytest.raises(SpecError) as rejected:
        loader.load_file(folder / "user.model").instance("two")
    return rejected.value.diagnostics


@pytest.mark.slow
@pytest.mark.parametrize(
    ("right", "wrong", "error", "marked"),
    [
        ("Client = Worker", "Client = Workers", "each-key", "Client = Workers"),
        ("as db", SECOND, "each-key", "Client = Workers"),
        ("as db", "as db\nuse Tables(Owner = Workers) as nested", "each-key", "Tables"),
        ("Key = Id", "Key = Workers", "collection-in-key", "Key = Workers"),
        ("Key = Id", "Key = Huge", "too-many-keys", "Table"),
        ("MAX = 1", "MAX = 0", "negative-bound", "MAX = 0"),
        ("initial(k) = 0", "initial(k) = 2", "undefined-constant", "2"),
        ("use Table(", "use Tabel(", "unknown-template", "Tabel"),
        ("Key = Id, ", "", "missing-argument", "Table"),
        ("Client = Worker", "Clients = Worker", "unknown-argument", "Clients"),
        ("Client = Worker", "Client = Wroker", "unknown-type", "Wroker"),
        (
            "sort Worker",
            "sort Worker\nstate\n  each Worker\n    seen: bool = true",
            "duplicate-variable",
            "seen",
        ),
    ],
)
def test_a_wrong_use_is_one_error_in_the_file_of_the_user(
    right: str, wrong: str, error: str, marked: str, tmp_path: Path
) -> None:
    (only,) = errors(USER.replace(right, wrong), tmp_path)
    assert only.primary is not None
    assert only.primary.span.source.path.endswith("user.model")
    assert (only.id, only.primary.span.text) == (error, marked)


def test_a_type_of_the_library_that_is_not_imported_is_named_once(tmp_path: Path) -> None:
    (only,) = errors(f"{USER}invariant Differ\n  Found != Missing\n", tmp_path)
    assert only.help == ("add `Status` to the import of `table.model`",)


def test_an_error_in_a_type_is_still_reported_beside_a_wrong_use(tmp_path: Path) -> None:
    text = USER.replace("Client = Worker", "Client = Workers").replace(
        "0..999999", "set of Nothing"
    )
    assert [each.id for each in errors(text, tmp_path)] == ["unknown-type", "each-key"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("file", "module", "others", "parameter"),
    [
        ("topic", "Topic", "Consumer = Node, Partition = bool, Value = bool", "MAX_POLL_RECORDS"),
        ("work_queue", "WorkQueue", "Body = bool", "MAX_RECEIVES"),
        ("lease", "Lease", "Holder = Node", "TERM"),
        ("watch", "Watch", "Client = Node, Key = bool, Value = bool, initial(k) = none", "WINDOW"),
    ],
)
def test_a_number_that_would_disable_a_library_module_is_rejected(
    file: str, module: str, others: str, parameter: str, tmp_path: Path
) -> None:
    use = f"use {module}({others}, {parameter} = 0) as m"
    (only,) = errors(
        f'protocol User\nsort Node\nimport "{file}.model" ({module})\n{use}\n', tmp_path
    )
    assert only.primary is not None
    assert (only.id, only.primary.span.text) == ("setting-range", f"{parameter} = 0")


def test_an_argument_is_validated_for_each_check_but_not_for_a_proof() -> None:
    file = small_protocol("""
import "lease.model" (Lease)
param N: int
type Node = A | B
use Lease(Holder = Node, TERM = N - 1) as lease
invariant Free
  lease.free
check long
  N = 2
  expect holds
check short
  N = 1
  expect holds
proof AnyTerm
  for any N
  Free by induction
""")
    assert file["long"].model
    with pytest.raises(SpecError, match="`TERM` is set to 0"):
        file["short"]
    assert [each.verdict for each in decide(file)] == [ProofVerdict.PROVED]
