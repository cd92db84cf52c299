"""PostgreSQL has no behaviour that the module `Sql` lacks, and a wrong module is detected."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest

import modelcheck
from examples.support.servers import running_postgres
from tests.differential.servers.mutants import beside_mutant
from tests.differential.servers.proxy import Loss
from tests.searching import plain_search
from tests.system.examples.availability import require

from .history import Level, Statement, Verb
from .replay import CLIENTS_MODEL, Disagreement, Module
from .server import Database

SERIALIZABILITY = Path(__file__).with_name("serializability.model")

# Client 1 waits, finds that the row no longer matches, and still blocks client 2.
KEPT_LOCK = [
    Statement(0, "update", 0),
    Statement(1, "update", 0, value=0),
    Statement(0, "commit"),
    Statement(2, "update", 0),
]
# The snapshot of client 1 is from before its wait, so it lacks the commit of client 2.
SNAPSHOT_BEFORE_WAIT = [
    Statement(0, "update", 0),
    Statement(1, "update", 0),
    Statement(2, "update", 1),
    Statement(2, "commit"),
    Statement(0, "rollback"),
    Statement(1, "select", 1),
]
# Client 1 is a pivot, but it can commit: client 0 only reads, and does not see client 2's commit.
READ_ONLY = [
    Statement(0, "select", 0),
    Statement(1, "select", 1),
    Statement(2, "update", 1),
    Statement(2, "commit"),
    Statement(0, "commit"),
    Statement(1, "update", 0),
]
CHANGED_ROW = [
    Statement(0, "select", 0),
    Statement(1, "update", 0),
    Statement(1, "commit"),
    Statement(0, "select", 0),
    Statement(0, "update", 0),
]
SAME_KEY = [Statement(0, "insert", 2), Statement(1, "insert", 2)]
# The update of client 1 affects no row, although there is one before and after its wait.
REPLACED_ROW = [
    Statement(0, "delete", 0),
    Statement(0, "insert", 0),
    Statement(1, "update", 0),
    Statement(0, "commit"),
]
KEY_SHARE = Statement(0, "key_share")
NEW_VERSION = [Statement(1, "update"), Statement(1, "commit")]
DELAYED_COMMIT = Statement(0, "commit", loss=Loss.RequestDelayed)
# Client 0 has the deleted row in its snapshot, but its lock is on the row that it inserts.
LOCKED_NEW_ROW = [
    Statement(0, "select"),
    Statement(1, "delete"),
    Statement(1, "commit"),
    Statement(0, "insert"),
    DELAYED_COMMIT,
]


def key_share_after(*verbs: Verb) -> list[Statement]:
    """Client 0 takes a snapshot, and locks a row FOR KEY SHARE after client 1 has changed it."""
    changes = [Statement(1, verb) for verb in (*verbs, "commit")]
    return [Statement(0, "select"), *changes, Statement(0, "key_share")]


def skip_locked_after(*statements: Statement) -> list[Statement]:
    """Client 2 takes a snapshot, and tries to lock the row FOR UPDATE after these statements."""
    return [Statement(2, "select"), *statements, Statement(2, "skip_locked")]


def one_each(*verbs: Verb) -> list[Statement]:
    """Each client sends one statement on the same row."""
    return [Statement(client, verb) for client, verb in enumerate(verbs)]


def cut_commit(loss: Loss) -> list[Statement]:
    """A client writes a row, gets no reply to its COMMIT, and looks whether it has happened."""
    return [Statement(0, "update"), Statement(0, "commit", loss=loss), Statement(0, "select")]


# Each mutant is a text of `sql.model`, its replacement, and a schedule that detects the change.
MUTANTS = {
    "no kept lock": ("if overtaken and not is_gone", "if false", Level.ReadCommitted, KEPT_LOCK),
    "snapshot after the wait": (
        "run_statement(c, waited and (overtaken or k not in c.outdated))",
        "run_statement(c, false)",
        Level.RepeatableRead,
        SNAPSHOT_BEFORE_WAIT,
    ),
    "read-only is not special": (
        "if empty(write_set(c)) then",
        "if false then",
        Level.Serializable,
        READ_ONLY,
    ),
    "reads do not repeat": (
        "then c.old_rows[k]",
        "then table.rows[k]",
        Level.Serializable,
        CHANGED_ROW,
    ),
    "lost update": (
        "(found and c.in_transaction and k in c.outdated minus write_set(c))",
        "false",
        Level.RepeatableRead,
        CHANGED_ROW,
    ),
    "insert does not wait": (
        "when c.doomed or not written_by_other(c, k)",
        "when true",
        Level.ReadCommitted,
        SAME_KEY,
    ),
    "no COMMIT is lost": (
        "elif can_commit and loss != RequestLost",
        "elif can_commit",
        Level.ReadCommitted,
        cut_commit(Loss.RequestLost),
    ),
    "no response is lost": (
        "elif can_commit and loss != RequestLost",
        "elif can_commit and loss == none",
        Level.ReadCommitted,
        cut_commit(Loss.ResponseLost),
    ),
    "no COMMIT is delayed": (
        "if can_commit and loss == RequestDelayed",
        "if false",
        Level.ReadCommitted,
        cut_commit(Loss.RequestDelayed),
    ),
    "a delayed COMMIT holds no lock": (
        "k in table.delayed_writes or ",
        "",
        Level.ReadCommitted,
        [*cut_commit(Loss.RequestDelayed), Statement(0, "insert", 0)],
    ),
    "an ended session keeps its locks": (
        "c.kept_locks     := each k in Key: NoLock",
        "c.kept_locks     := c.kept_locks",
        Level.ReadCommitted,
        [Statement(0, "lock"), Statement(0, "idle"), Statement(1, "skip_locked")],
    ),
    "an ended session keeps its writes": (
        "c.uncommitted    := each k in Key: none",
        "c.uncommitted    := c.uncommitted",
        Level.ReadCommitted,
        [*one_each("update", "update"), Statement(0, "terminate")],
    ),
    "an ended session can still read": (
        "select_fails(c: Client) = c.doomed",
        "select_fails(c: Client) = false",
        Level.ReadCommitted,
        [Statement(0, "update"), Statement(0, "terminate"), Statement(0, "select")],
    ),
    "a waiter finds the new row": (
        "overtaken and c.lost_row",
        "false",
        Level.ReadCommitted,
        REPLACED_ROW,
    ),
    "SKIP LOCKED waits": (
        "conflict or skips_locked or",
        "conflict or",
        Level.ReadCommitted,
        [Statement(0, "lock"), Statement(1, "skip_locked")],
    ),
    "FOR UPDATE takes no lock": (
        "keep_lock(c, k, mode)\n      record_reads",
        "record_reads",
        Level.ReadCommitted,
        [Statement(0, "lock"), Statement(1, "update")],
    ),
    "FOR KEY SHARE waits for an UPDATE": (
        "then held == ForUpdate",
        "then held >= ForNoKeyUpdate",
        Level.ReadCommitted,
        one_each("update", "key_share"),
    ),
    "FOR KEY SHARE never waits": (
        "then held == ForUpdate",
        "then false",
        Level.ReadCommitted,
        one_each("lock", "key_share"),
    ),
    "DELETE ignores a foreign key": (
        "else held >= ForKeyShare",
        "else held >= ForShare",
        Level.ReadCommitted,
        one_each("key_share", "delete"),
    ),
    "FOR SHARE is exclusive": (
        "then held >= ForNoKeyUpdate",
        "then held >= ForShare",
        Level.ReadCommitted,
        one_each("share", "share"),
    ),
    "FOR NO KEY UPDATE ignores FOR SHARE": (
        "then held >= ForShare",
        "then held >= ForNoKeyUpdate",
        Level.ReadCommitted,
        one_each("share", "skip_locked_no_key", "lock_no_key"),
    ),
    "a weaker lock replaces a stronger one": (
        "max(c.kept_locks[k], mode)",
        "mode",
        Level.ReadCommitted,
        [Statement(0, "lock"), *one_each("key_share", "update")],
    ),
    "a delayed COMMIT holds no shared lock": (
        "each k in Key: lock_of(c, k)",
        "each k in Key: if k in write_set(c) then ForUpdate else NoLock",
        Level.ReadCommitted,
        [
            Statement(0, "key_share"),
            Statement(0, "commit", loss=Loss.RequestDelayed),
            Statement(1, "delete"),
        ],
    ),
    "FOR KEY SHARE fails after any UPDATE": (
        "(mode != ForKeyShare or k in c.outdated_keys)",
        "true",
        Level.RepeatableRead,
        key_share_after("update", "lock"),
    ),
    "FOR UPDATE does not make a write of the key": (
        "if tracks_key_writes and c.kept_locks[k] == ForUpdate",
        "if false",
        Level.RepeatableRead,
        key_share_after("lock", "update"),
    ),
    "FOR KEY SHARE finds a deleted row": (
        "if tracks_key_writes\n",
        "if false\n",
        Level.RepeatableRead,
        key_share_after("delete"),
    ),
    "SKIP LOCKED fails on an old version that is locked": (
        "and not is_skipped",
        "",
        Level.RepeatableRead,
        skip_locked_after(KEY_SHARE, *NEW_VERSION),
    ),
    "a lock covers the versions before its snapshot": (
        " and k not in c.outdated_at[d]",
        "",
        Level.RepeatableRead,
        skip_locked_after(*NEW_VERSION, KEY_SHARE, *NEW_VERSION),
    ),
    "a lock on a new row covers the deleted one": (
        "= k not in c.outdated_keys and (",
        "= (",
        Level.RepeatableRead,
        skip_locked_after(*LOCKED_NEW_ROW),
    ),
    "a delayed COMMIT locks no old version": (
        "and k not in c.outdated_at_delayed",
        "and false",
        Level.RepeatableRead,
        skip_locked_after(KEY_SHARE, *NEW_VERSION, DELAYED_COMMIT),
    ),
    "a delayed COMMIT locks every old version": (
        " and k not in c.outdated_at_delayed",
        "",
        Level.RepeatableRead,
        skip_locked_after(*NEW_VERSION, KEY_SHARE, DELAYED_COMMIT),
    ),
}


@pytest.fixture(scope="module")
def database() -> Iterator[Database]:
    require("postgresql")
    with running_postgres() as server, closing(Database(server.address, server.port)) as database:
        yield database


@cache
def module(level: Level) -> Module:
    return Module(level)


def module_without_key_share(level: Level, folder: Path) -> Module:
    """The module as most protocols get it: UPDATE and FOR UPDATE then take the same lock."""
    text = CLIENTS_MODEL.read_text("utf-8")
    (path := folder / CLIENTS_MODEL.name).write_text(
        text.replace("db.select_for_key_share(c, key)", "NoRow"), "utf-8"
    )
    return Module(level, path)


def compare(database: Database, level: Level, seeds: range, folder: Path) -> None:
    """Compare random schedules, every other one with weak locks, and check that they mattered."""
    counts = Counter[str]()
    usual = module_without_key_share(level, folder)
    for seed in seeds:
        weak_locks = seed % 2 == 1
        history = database.run_random(level, seed, weak_locks=weak_locks)
        counts += (module(level) if weak_locks else usual).replay(history)
    print(level.name, dict(counts))
    assert counts["blocked"] > 10 * counts["held up"]
    assert counts["ended early"] < len(seeds) / 5
    assert counts["cut connections"] > 0
    assert counts["ended sessions"] > 0
    predicted = counts["serialization failures"] - counts["uses of abort"]
    assert (predicted > 0) == (level is not Level.ReadCommitted)
    if level is Level.Serializable:
        # `abort` could explain any failure, so it must remain the exception.
        assert counts["uses of abort"] < predicted
        assert counts["uses of abort"] < counts["commits"] / 10
    else:
        assert counts["uses of abort"] == 0


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("level", Level, ids=lambda level: level.name)
def test_the_module_follows_a_sample_of_schedules(
    database: Database, level: Level, tmp_path: Path
) -> None:
    compare(database, level, range(-40, 0), tmp_path)


@pytest.mark.release
@pytest.mark.parametrize("first", [0, 500])
@pytest.mark.parametrize("level", Level, ids=lambda level: level.name)
def test_the_module_follows_3000_schedules(
    database: Database, level: Level, first: int, tmp_path: Path
) -> None:
    compare(database, level, range(first, first + 500), tmp_path)


@pytest.mark.parametrize("level", [Level.RepeatableRead, Level.Serializable])
def test_skip_locked_skips_an_outdated_row_that_another_has_locked(
    database: Database, level: Level
) -> None:
    """The module ended the transaction instead, and so hid whatever its client does next."""
    history = database.run(level, skip_locked_after(KEY_SHARE, *NEW_VERSION))
    assert history.rounds[4].replies == {2: 0}
    assert module(level).replay(history)["uses of abort"] == 0


def test_skip_locked_fails_on_a_deleted_row_although_its_successor_is_locked(
    database: Database,
) -> None:
    """The module skipped the row instead, and so hid what its client does after the error."""
    history = database.run(Level.RepeatableRead, skip_locked_after(*LOCKED_NEW_ROW))
    counts = module(Level.RepeatableRead).replay(history)
    assert (counts["serialization failures"], counts["uses of abort"]) == (1, 0)


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize("name", MUTANTS)
def test_the_module_follows_a_schedule_that_a_mutant_cannot(
    database: Database, name: str, tmp_path: Path
) -> None:
    old, new, level, schedule = MUTANTS[name]
    history = database.run(level, schedule)
    assert module(level).replay(history)["uses of abort"] == 0
    mutant = Module(level, beside_mutant(CLIENTS_MODEL, "sql.model", old, new, tmp_path))
    with pytest.raises(Disagreement):
        mutant.replay(history)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("name", ["serializable", "repeatable_read"])
def test_only_serializable_prevents_cycles_of_dependencies(name: str) -> None:
    outcome = plain_search(modelcheck.load(SERIALIZABILITY)[name])
    assert outcome.as_expected, modelcheck.describe(outcome)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("empty(c.read_set intersect c.pivot_writes)", "true"),
        ("then d.outdated_at[c]", "then d.outdated_at[d]"),
    ],
    ids=["first commits last", "read-only anomaly"],
)
def test_a_weaker_test_at_commit_allows_a_cycle(old: str, new: str, tmp_path: Path) -> None:
    file = modelcheck.load(beside_mutant(SERIALIZABILITY, "sql.model", old, new, tmp_path))
    outcome = plain_search(file["serializable"])
    assert outcome["NoCycleOfThree"].verdict is modelcheck.Verdict.FAILS
