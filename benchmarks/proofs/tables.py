"""The tables of `python -m benchmarks proofs`. README.md has their results."""

from __future__ import annotations

import json
import re
from collections.abc import Callable
from functools import partial
from pathlib import Path

from attrs import evolve

from benchmarks import ROOT
from benchmarks.cases import Case, Figures, Output, Program, Table, python, script
from benchmarks.proofs.files import (
    ADDED,
    BLIND_DESIGNS,
    DESIGNS,
    FILES,
    LARGE_DESIGNS,
    PIPELINES,
    WITH_LEMMAS,
)
from benchmarks.proofs.hints import shipped_without_lemmas, without_lemmas, without_one_line

CPU_SECONDS = 90
"""The time limit of one proof."""

STARTER_SECONDS = 45
"""The time within which every starter must be proved."""

SHIPPED = (
    "fencing/lazy_fencing",
    "exactly_once/lost_assignment",
    "fencing/number_blocks",
    "fencing/registry_generations",
    "detect/stateful_set",
    "fencing/hbase_region",
    "fencing/consumer_group",
    "commit/paxos_commit",
    "consensus/raft_election",
    "fencing/sealed_ledgers",
)
STARTERS = sorted(
    path
    for path in (ROOT / "modelcheck" / "frontends" / "starters").glob("*.model")
    if path.stem != "pipeline"
)
"""The stages of a pipeline bring their own lemmas, so nothing is inferred for it."""

FINISHED_PROOFS = (
    LARGE_DESIGNS["bookkeeper_ledger_recovery"],
    LARGE_DESIGNS["corfu_chain_fill"],
    LARGE_DESIGNS["delos_virtual_log"],
    LARGE_DESIGNS["delta_txn_version"],
    LARGE_DESIGNS["doris_label_precommit"],
    LARGE_DESIGNS["pacifica_reconciliation"],
    LARGE_DESIGNS["rabbitmq_publishing_id"],
    *(path for path in STARTERS if path.stem in ("log", "migration")),
    ROOT / "protocols" / "exactly_once" / "two_phase_sink.model",
)
"""Files with one finished proof `by induction`."""

_LAST_LINE_IS_NOT_NEEDED = ("bookkeeper_ledger_recovery", "pacifica_reconciliation")

NEEDS_LEMMAS = frozenset(
    {
        "causal_broadcast",
        "chain_replication_with_failures",
        "coupon_redemption",
        "election_sequencer",
        "escrow_stock",
        "flexible_paxos",
        "multi_paxos",
        "paxos_commit",
        "reusable_barrier",
        "ring_buffer",
        "selective_repeat",
        "single_decree_paxos",
        "termination_detection",
        "window_watermarks",
    }
)
"""The protocols that the inference does not prove, or only near the time limit.

The runner fails if another loses its proof."""

_FILE = "protocol.model"
_COLUMNS = ("verdict", "lemmas", "open action")


def read_proof(output: Output) -> Figures:
    """Read the JSON report of one proof.

    `lemmas` counts those that it was given or has found. `open action` breaks a goal under the
    lemmas that were proved.
    """
    (file,) = json.loads(output.text)["files"]
    (proof,) = file["proofs"]
    lemmas, actions = 0, []
    for line in proof["arguments"]:
        attempt = line.get("partial") or {}
        inferred = line["found"] or attempt.get("proved") or ""
        lemmas += len(re.findall(r"\n  \S", inferred)) or len(line["lemmas"])
        if attempt.get("open"):
            actions.append(str(attempt["open"]["action"]))
    return {"verdict": proof["verdict"], "lemmas": lemmas, "open action": ", ".join(actions)}


def proof_of(
    name: str, text: Callable[[], str], seconds: int = CPU_SECONDS, /, **expected: str
) -> Case:
    """Return the case that runs `modelcheck prove` on the text of a file, with one thread."""
    options = ("-j", 1, "--seconds", seconds, "--format", "json")
    command = python("benchmarks.proofs.cpu_clock", "prove", _FILE, *options)

    def write(directory: Path) -> None:
        (directory / _FILE).write_text(text(), "utf-8")

    return Case(name, (Program("modelcheck", command, read_proof, is_ours=True),), expected, write)


def with_lemmas(name: str) -> Case:
    """Return the case that proves a protocol as it is written."""
    return proof_of(name, partial(FILES[name].read_text, "utf-8"), verdict="proved")


def pipeline(name: str) -> Case:
    """Return the case that checks a pipeline, and proves it with the lemmas of its stages."""
    return proof_of(name, partial(PIPELINES[name].read_text, "utf-8"), verdict="proved")


def inferred(name: str) -> Case:
    """Return the case that proves a protocol of this directory without any lemma."""
    return _unaided(name, lambda: without_lemmas(FILES[name].read_text("utf-8")))


def design(name: str) -> Case:
    """Return the case that proves one of the `DESIGNS` within a minute."""
    return _unaided(name, partial(DESIGNS[name].read_text, "utf-8"), seconds=60)


def first_attempt(name: str) -> Case:
    """Return the case that proves one of the `LARGE_DESIGNS` within a minute, with no lemma."""
    frozen, _, added = LARGE_DESIGNS[name].read_text("utf-8").partition(ADDED)
    expected = {} if added else {"verdict": "proved"}
    return proof_of(name, lambda: frozen, 60, **expected)


def last_attempt(name: str) -> Case:
    """Return the case that proves one of the `LARGE_DESIGNS` with its explicit lemmas."""
    expected = {} if name == "neon_safekeeper_epoch" else {"verdict": "proved"}
    return proof_of(name, partial(_finished, LARGE_DESIGNS[name]), 60, **expected)


def missing_line(path: Path) -> Case:
    """Return the case that runs a finished proof without the last line of a lemma."""
    index = -2 if path.stem in _LAST_LINE_IS_NOT_NEEDED else -1
    return proof_of(
        path.stem, lambda: without_one_line(_finished(path), index), verdict="not inductive"
    )


def _finished(path: Path) -> str:
    """Return the text of a file. If a proof was added after a first attempt, it is the only one."""
    frozen, _, added = path.read_text("utf-8").partition(ADDED)
    return frozen.partition("proof AnySize")[0] + added if added else frozen


def blind_attempt(name: str) -> Case:
    """Return the case that proves one of the `BLIND_DESIGNS` within a minute."""
    expected = {"verdict": "proved"} if name == "connect_fenced_tasks" else {}
    return proof_of(name, partial(BLIND_DESIGNS[name].read_text, "utf-8"), 60, **expected)


def starter(path: Path) -> Case:
    """Return the case that proves a starter as it is written."""
    return proof_of(path.stem, partial(path.read_text, "utf-8"), STARTER_SECONDS, verdict="proved")


def shipped(path: str) -> Case:
    """Return the case that proves a shipped protocol without its lemmas."""
    return _unaided(Path(path).name, partial(shipped_without_lemmas, path))


def system(path: str) -> Case:
    """Return the case that runs the only proof of a shipped protocol, as it is written."""
    file = ROOT / "protocols" / f"{path}.model"
    return proof_of(file.stem, partial(file.read_text, "utf-8"), verdict="proved")


def missing_lemma(path: Path) -> Case:
    """Return the case that leaves out each lemma of a file in turn, and times the table."""
    command = python("benchmarks.proofs.missing_lemma", path)
    program = Program("modelcheck", command, lambda output: json.loads(output.text), is_ours=True)
    return Case(path.stem, (program,))


def _unaided(name: str, text: Callable[[], str], seconds: int = CPU_SECONDS) -> Case:
    expected = {} if name in NEEDS_LEMMAS else {"verdict": "proved"}
    return proof_of(name, text, seconds, **expected)


def watched(name: str, protocol: str, old: str, new: str) -> Case:
    """Return the case that proves `AnySize` of a shipped protocol again after an edit."""
    program = script("benchmarks.proofs.watch", protocol, "AnySize", old, new)
    return Case(name, (program,), {"verdict": "proved"})


_KAFKA = "streams/kafka_transactions_proof"
_ISSUED = "  forall m in network.unverified: is_issued(m.producer_epoch)"

TABLES = (
    Table(
        "readme", ("verdict",), (system("fencing/tas_epoch"), system("exactly_once/two_phase_sink"))
    ),
    Table("systems", ("verdict",), (system("consensus/raft"), system("consensus/zab"))),
    Table(
        "watch",
        ("verdict", "whole proof s", "after the edit s"),
        (watched("kafka_transactions", _KAFKA, _ISSUED, f"{_ISSUED} and m.producer_epoch > 0"),),
    ),
    Table(
        "edits",
        ("whole proof s", "after the edit s", "counterexample s"),
        (Case("kafka_replication", (script("benchmarks.proofs.edits"),)),),
    ),
    Table(
        "with_lemmas",
        ("verdict", "lemmas"),
        (evolve(with_lemmas("decentralized_lock"), is_quick=True), *map(with_lemmas, WITH_LEMMAS)),
    ),
    Table(
        "missing_lemma",
        ("lemmas", "needed", "most open pairs", "without answer", "slowest table s"),
        (
            evolve(missing_lemma(FILES["decentralized_lock"]), is_quick=True),
            *map(missing_lemma, WITH_LEMMAS.values()),
            *(missing_lemma(ROOT / "protocols" / f"{each}.model") for each in SHIPPED),
        ),
    ),
    Table("missing_line", ("verdict",), tuple(map(missing_line, FINISHED_PROOFS))),
    Table(
        "inferred",
        _COLUMNS,
        (evolve(inferred("decentralized_lock"), is_quick=True), *map(inferred, FILES)),
    ),
    Table(
        "starters",
        _COLUMNS,
        tuple(map(starter, STARTERS)),
    ),
    Table("designs", _COLUMNS, tuple(map(design, DESIGNS))),
    Table("first_attempts", _COLUMNS, tuple(map(first_attempt, LARGE_DESIGNS))),
    Table("last_attempts", ("verdict", "lemmas"), tuple(map(last_attempt, LARGE_DESIGNS))),
    Table("blind_attempts", _COLUMNS, tuple(map(blind_attempt, BLIND_DESIGNS))),
    Table("pipelines", ("verdict",), tuple(map(pipeline, PIPELINES))),
    Table(
        "shipped",
        _COLUMNS,
        (evolve(shipped("exactly_once/lost_assignment"), is_quick=True), *map(shipped, SHIPPED)),
    ),
)
