"""Every shipped module can be used in a proof for any size, and its lemmas are inductive.

Each file in `module_proofs/` calls all operations of a module with arbitrary arguments, so a lemma
that is proved there does not depend on a well-behaved protocol. It also stores every result: one
that is discarded is never computed, and a runtime error in it would go unnoticed.
"""

from __future__ import annotations

import re
from pathlib import Path

import pytest

import modelcheck
from modelcheck.language.resolve.declarations.module_uses import module_uses
from modelcheck.proving.decide import decide
from tests.markers import nightly_if
from tests.protocols.templates.test_templates import shipped

FILES = sorted(Path(__file__).with_name("module_proofs").glob("*.model"))


def assert_proved(name: str, folder: Path = FILES[0].parent, /, **settings: str) -> None:
    file = modelcheck.load(folder / f"{name}.model")
    (result,) = decide(file, settings=settings)
    assert result, modelcheck.describe(result)
    proved = [lemma for line in result.module_results for lemma in line.proof_step.names]
    assert proved == file.resolved.proof_table.template_lemmas


@pytest.mark.nightly
def test_every_module_has_a_proof_that_uses_the_result_of_every_operation() -> None:
    used = set()
    for path in FILES:
        text = path.read_text("utf-8")
        for each in module_uses(modelcheck.load(path).resolved.module):
            used.add(each.template.name)
            source = each.template.declaration.span.text
            for name, has_result in re.findall(r"(?m)^  operation (\w+)\([^)]*\)(:?)", source):
                call = rf"{each.name.name}\.{name}\(.*"
                stored = rf"let result = {call}\n  caller\..*\bresult\b"
                assert re.search(stored if has_result else call, text), (path.name, name)
    assert used == {name for name, template in shipped().items() if template.members}


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "name",
    nightly_if(lambda name: name not in ("rpc", "small_modules", "sql"), [e.stem for e in FILES]),
)
def test_the_lemmas_of_a_module_are_proved_without_being_named(name: str) -> None:
    assert_proved(name)


@pytest.mark.nightly
@pytest.mark.parametrize("level", ["RepeatableRead", "Serializable"])
def test_the_lemmas_of_sql_are_proved_at_the_other_isolation_levels(level: str) -> None:
    assert_proved("sql", LEVEL=level)


@pytest.mark.nightly
@pytest.mark.parametrize("commit", ["InPoll", "NoAutoCommit"])
def test_the_lemmas_of_topic_are_proved_with_the_other_settings(commit: str) -> None:
    assert_proved("topic", COMMIT=commit, RESET="Earliest")


FIXED_KEYS = """\
protocol WatchesPods
import "watch.model" (Watch)
sort Client
type Pod = 1..{pods}
type Phase = Running | Done
use Watch(Client = Client, Key = Pod, Value = Phase, initial(p) = none) as api
action create(c in Client, p in Pod)
  when api.cached(c, p) == none
  api.create(p, Running)
invariant Goal
  forall c in Client, p in Pod: api.cached(c, p) != none implies api.synced(c)
proof AnySize
  for any Client
  Goal by induction
"""


@pytest.mark.nightly
@pytest.mark.parametrize("pods", [3, 5])
def test_the_lemmas_of_watch_are_proved_for_a_fixed_list_of_keys(pods: int, tmp_path: Path) -> None:
    """The formulas then have a case for each key, age and kind of request."""
    (tmp_path / "pods.model").write_text(FIXED_KEYS.format(pods=pods), "utf-8")
    assert_proved("pods", tmp_path)


TWO_TABLES = """\
protocol ErasesProfiles
import "sql.model" (Sql, SqlResult)
sort Worker, User
type Key = Account(u: User) | Profile(u: User)
use Sql(Client = Worker, Key = Key, Value = bool,
    initial(k) = if k is Account then true else none) as db
process work(w in Worker)
  loop
    action receive(who in User, erasing in bool)
    if erasing
      action close
        db.update(w, Account(who), true, false)
      action wipe
        db.delete(w, Profile(who), true)
    else
      action guard
        let result = db.select_for_share(w, Account(who), db.visible(w, Account(who)) == true)
      if result == Locked
        action enrich
          db.insert(w, Profile(who), true)
    action commit
      db.commit(w)
invariant Goal
  forall k in Key, w in Worker: db.has_locked(w, k) implies not db.select_fails(w)
proof AnySize
  for any Worker, User
  Goal by induction
"""


@pytest.mark.nightly
def test_the_lemmas_of_sql_are_proved_for_a_union_of_keys(tmp_path: Path) -> None:
    """The formulas then have a quantifier for each table."""
    (tmp_path / "tables.model").write_text(TWO_TABLES, "utf-8")
    assert_proved("tables", tmp_path)
