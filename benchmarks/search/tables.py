"""The tables of `python -m benchmarks search`. README.md has their results."""

from __future__ import annotations

import re
from functools import partial
from pathlib import Path

from attrs import asdict, evolve

from benchmarks import ROOT
from benchmarks.cases import WRITTEN, Case, Table, script
from benchmarks.search.instances import MODELS, PEERS, known
from benchmarks.search.tools import (
    all_checks,
    check,
    failing_check,
    fair_spin,
    has_promela,
    limited_spin,
    peers,
    pipeline_audit,
    reducing_spin,
    tuned_spin,
    write_peer_files,
)
from benchmarks.search.waiting import waiting_cases
from benchmarks.search.watch import EDITS

INSTANCES = known()
OTHER_MODEL = MODELS.with_name("first_runs") / "fills_the_cache.model"
NO_COVERING = "--skip covering-search"
BY_PLAIN_SEARCH = {"status": "pass", "ended by": "plain search"}
TIMED = (
    "twophase-n9",
    "paxos-a3b4v2",
    "fenced-n3e3w2l3",
    "kafka-p2r2e4t2l3",
    "mutex-c7",
    "filter-n5",
    "chain-w15k3",
    "window-l50000",
    "replicated_log-e3n3",
)
STARTERS = sorted(
    each.stem for each in (ROOT / "modelcheck" / "frontends" / "starters").glob("*.model")
)


def _path_of(file: str) -> Path:
    """Return the path of a model in models/, or of a shipped protocol if its name has a folder."""
    return (ROOT / "protocols" if "/" in file else MODELS) / f"{file}.model"


def _quick(case: Case) -> Case:
    return evolve(case, is_quick=True)


def against_peers(name: str) -> Case:
    """Return the case in which every tool searches all states of an instance, on one thread."""
    instance = INSTANCES[name]
    ours = check(instance.path, f"{instance.check} -j 1 --symmetry off")
    expected = {"verdict": "holds", **asdict(instance.counts)}
    return Case(name, (ours, *peers(instance)), expected, partial(write_peer_files, instance))


def against_spin(name: str) -> Case:
    """Return the case of `against_peers` for an instance that is too large for the other tools."""
    case = against_peers(name)
    return evolve(case, programs=(case.programs[0], tuned_spin(INSTANCES[name])))


def as_installed(name: str) -> Case:
    """Return the case that compares our defaults with Spin, in three states of the cache."""
    instance = INSTANCES[name]
    ours = check(instance.path, instance.check)
    # Like any earlier work, this leaves the kernel in the cache, but no code of this model.
    earlier = all_checks(OTHER_MODEL).command
    programs = (
        evolve(ours, label="new model", before=(earlier,)),
        evolve(ours, label="empty cache"),
        evolve(ours, label="second run", before=(earlier, ours.command)),
        *([tuned_spin(instance)] if has_promela(instance) else []),
    )
    return Case(name, programs, {"verdict": "holds", **asdict(instance.counts)})


def with_threads(path: Path, name: str) -> Case:
    """Return the case that searches every state with two threads and with one."""
    one, two = (check(path, f"{name} --symmetry off -j {n}", f"`-j {n}`") for n in (1, 2))
    programs = tuple(evolve(program, before=(one.command,)) for program in (two, one))
    return Case(f"{path.stem}-{name}", programs, {"verdict": "holds"})


def against_checkers(name: str) -> Case:
    """Return the case of `against_peers` without the specialised search in C."""
    case = against_peers(name)
    return evolve(case, programs=tuple(each for each in case.programs if each.label != "C"))


def against_partial_order(protocol: str, parameter: str, size: int) -> Case:
    """Return the case in which Spin and we each use our reductions, and so store other states."""
    source = PEERS / "partial_order" / protocol
    ours = check(source.with_suffix(".model"), f"-D {parameter}={size}")
    theirs = reducing_spin(source.with_suffix(".pml"), f"-DN={size}")
    return Case(f"{protocol}-{size}", (ours, theirs), {"verdict": "holds"})


def against_fair_spin(protocol: str, parameter: str, size: int) -> Case:
    """Return the case in which Spin and we check a liveness property under weak fairness."""
    source = PEERS / "fairness" / protocol
    ours = check(source.with_suffix(".model"), f"-D {parameter}={size}")
    theirs = fair_spin(source.with_suffix(".pml"), f"-DN={size}")
    return Case(f"{protocol}-{size}", (ours, theirs), {"verdict": "holds"})


def with_network(design: str, name: str = "repair", **sizes: int) -> Case:
    """Return the case in which Spin has a hundred times our time for a check of peers/covering/."""
    source = PEERS / "covering" / design
    settings = "".join(f" -D {parameter}={size}" for parameter, size in sizes.items())
    ours = check(source.with_suffix(".model"), name + settings)
    macros = (f"-D{parameter}={size}" for parameter, size in sizes.items())
    programs = (
        evolve(ours, before=(all_checks(OTHER_MODEL).command,)),
        limited_spin(source.with_suffix(".pml"), *macros, f"-DBUG={int(name == 'bug')}"),
    )
    return Case(f"{design}-{name}", programs, {"verdict": "violated" if name == "bug" else "holds"})


def in_vain(file: str, arguments: str) -> Case:
    """Return the case of a check that the plain search decides soon, without and with covering.

    An expected count would switch the covering search off, so the check runs in a copy without any.
    """
    path = _path_of(file)

    def write_copy(directory: Path) -> None:
        text = re.sub(r"(?m)^ +expect distinct .*\n", "", path.read_text("utf-8"))
        (directory / path.name).write_text(text, "utf-8")

    alone = check(Path(path.name), f"{arguments} {NO_COVERING}", f"`{NO_COVERING}`")
    both = check(Path(path.name), arguments)
    programs = tuple(evolve(e, before=(all_checks(OTHER_MODEL).command,)) for e in (alone, both))
    return Case(f"{path.stem}-{arguments.split()[0]}", programs, {"status": "pass"}, write_copy)


def with_options(name: str, common: str, *options: str) -> Case:
    """Return the case that searches an instance with `common`, and then with each option added."""
    instance = INSTANCES[name]
    arguments = f"{instance.check} --hunt off {common}"
    variants = (check(instance.path, f"{arguments} {each}", f"`{each}`") for each in options)
    expected = {"verdict": "holds", **asdict(instance.counts)}
    return Case(name, (check(instance.path, arguments), *variants), expected)


def with_checkpoint(name: str) -> Case:
    """Return the case that compares a search that writes a checkpoint with a plain one."""
    return with_options(name, "-j 2 --symmetry off", f"--checkpoint {WRITTEN}")


def on_disk(model: str, arguments: str, stored: int) -> Case:
    """Return the case that searches with a tenth of the memory. See disk.py for `arguments`."""
    program = script("benchmarks.search.disk", MODELS / f"{model}.model", *arguments.split())
    return Case(model, (program,), {"stored": stored})


def in_partitions(name: str, hand_over: int = 20_000) -> Case:
    """Return the case that splits a search when a level has `hand_over` states."""
    instance = INSTANCES[name]
    program = script("benchmarks.search.partitions", instance.path, instance.check, hand_over)
    return Case(name, (program,), {"distinct": instance.counts.distinct})


def alone(file: str, name: str, options: str = "-j 1") -> Case:
    """Return the case of one check that the plain search must pass."""
    path = _path_of(file)
    return Case(f"{path.stem}-{name}", (check(path, f"{name} {options}"),), BY_PLAIN_SEARCH)


def with_hidden_cause(name: str, without_faults: int) -> Case:
    """Return the case of a file in failures/, given the steps of its run without faults."""
    program = failing_check(MODELS.with_name("failures") / f"{name}.model")
    return Case(name, (program,), {"without faults": without_faults})


def pipeline(name: str, checked: str = "exactly_once", verdict: str = "holds") -> Case:
    """Return the case that checks a file of pipelines/, as a user would, without options."""
    path = ROOT / "benchmarks" / "search" / "pipelines" / f"{name}.model"
    return Case(name, (check(path, checked),), {"verdict": verdict})


def audit(name: str) -> Case:
    """Return the case that audits a file of pipelines/. Every incident must get a verdict."""
    path = MODELS.with_name("pipelines") / f"{name}.model"
    return Case(name, (pipeline_audit(path),), {"undecided": 0})


def first_run(name: str, *arguments: object) -> Case:
    """Return the case of a file in first_runs/, or else of `modelcheck check` with `arguments`."""
    own = MODELS.with_name("first_runs") / f"{name}.model"
    return Case(name, (all_checks(*arguments or [own]),), {"not passed": 0})


def every_eleventh_protocol() -> list[str]:
    """Return the names of a sample of the shipped protocols, in which no check takes minutes."""
    models = sorted((ROOT / "protocols").rglob("*.model"))
    paths = [path for path in models if not path.stem.endswith("_proof")][4::11]
    return [each.relative_to(ROOT / "protocols").with_suffix("").as_posix() for each in paths]


def deciding(name: str, *arguments: str, is_quick: bool = False) -> Case:
    """Return a case of `deciding.py`, which searches only the traces that have no record."""
    records = ("--records", ROOT / "counterexamples")
    program = script("benchmarks.search.deciding", *arguments, *records)
    return Case(name, (program,), is_quick=is_quick)


def resolving(name: str, *files: str) -> Case:
    """Return a case of `resolving.py`, for some starters or shipped protocols."""
    return Case(name, (script("benchmarks.search.resolving", *files),))


TABLES = (
    Table(
        "spin",
        ("distinct", "stored", "search s"),
        (
            _quick(as_installed("twophase-n3")),
            _quick(against_partial_order("ring", "N", 3)),
            *map(as_installed, TIMED),
            against_partial_order("ring", "N", 11),
            against_partial_order("ring", "N", 13),
            against_partial_order("stages", "N", 7),
            against_partial_order("commit", "Participant", 7),
        ),
    ),
    Table(
        "threads",
        ("stored", "search s"),
        (
            _quick(with_threads(MODELS / "twophase.model", "n3")),
            *(with_threads(INSTANCES[name].path, INSTANCES[name].check) for name in TIMED),
            with_threads(MODELS / "stack.model", "b21"),
        ),
    ),
    Table(
        "comparison",
        ("distinct", "stored"),
        (
            _quick(against_checkers("twophase-n3")),
            against_checkers("twophase-n8"),
            against_checkers("fenced-n3e3w1l3"),
            against_checkers("kafka-p2r2e3t2l3"),
            against_checkers("paxos-a3b3v2"),
        ),
    ),
    Table(
        "tools",
        ("distinct", "search s", "bytes/state"),
        (
            _quick(against_peers("twophase-n3")),
            against_peers("twophase-n9"),
            against_peers("paxos-a3b4v2"),
            against_peers("fenced-n3e3w2l3"),
            against_peers("kafka-p2r2e4t2l3"),
            against_peers("mutex-c7"),
            against_peers("filter-n5"),
            against_peers("chain-w15k3"),
            against_peers("window-l50000"),
            against_spin("paxos-a3b4v5"),
            against_spin("fenced-n6e3w1l2"),
        ),
    ),
    Table(
        "options",
        ("stored", "search s"),
        (
            _quick(with_options("twophase-n3", "-j 1 --symmetry off", "-j 2", "--symmetry on")),
            with_options("twophase-n9", "-j 1 --symmetry off", "-j 2", "--symmetry on"),
        ),
    ),
    Table(
        "memory",
        ("words", "bytes/state"),
        (
            _quick(alone("twophase", "n3")),
            alone("fenced_fair", "plain"),
            alone("paxos", "a3b4v2"),
            alone("mutex", "c8"),
            alone("chain", "w15k3"),
            alone("replicated_log", "e3n3"),
        ),
    ),
    Table(
        "liveness",
        ("stored", "search s", "liveness s"),
        (
            _quick(alone("exactly_once/alternating_bit", "correct")),
            alone("fenced_fair", "three", "--symmetry off"),
            alone("fenced_fair", "large", ""),
            alone("exactly_once/alternating_bit", "larger", "-D MESSAGES=12"),
            alone("exactly_once/lineage_chain", "larger", "--faults crash=12"),
            alone("detect/termination_ring", "larger", "-D LAST=8"),
        ),
    ),
    Table(
        "fairness",
        ("stored", "search s"),
        (
            _quick(against_fair_spin("tickets", "N", 3)),
            against_fair_spin("tickets", "N", 7),
            against_fair_spin("stabilising", "N", 7),
            against_fair_spin("rounds", "Worker", 7),
        ),
    ),
    Table(
        "first_runs",
        ("checks", "distinct", "searches", "compilations"),
        (
            _quick(first_run("tiny", MODELS / "twophase.model", "n3")),
            first_run("bounds_that_grow_late"),
            first_run("liveness_waits_for_the_optimiser"),
            first_run("protocols", *every_eleventh_protocol()),
            first_run("long_search", MODELS / "twophase.model", "n9", "--symmetry", "off"),
        ),
    ),
    Table("waiting", ("passed",), tuple(waiting_cases(STARTERS))),
    Table(
        "watch",
        ("first s", "plain s", "watch s", "of first", "of plain"),
        tuple(
            Case(name, (script("benchmarks.search.watch", name),), is_quick=name == "lock")
            for name in EDITS
        ),
    ),
    Table(
        "covering",
        ("verdict", "ended by", "stored"),
        (
            _quick(with_network("vote_reset", MAX=1)),
            with_network("stale_promotion", MAX=2, WRITES=2),
            with_network("vote_reset", MAX=3),
            with_network("early_release", MAX=4),
        ),
    ),
    Table(
        "covering_cost",
        ("ended by", "stored", "covering s"),
        (
            _quick(in_vain("twophase", "n3")),
            in_vain("filter", "n5"),
            in_vain("consensus/raft", "three_terms"),
            in_vain("kafka", "p2r2e4t2l3"),
            in_vain("paxos", "a3b4v2"),
            in_vain("paxos", "a3b4v5"),
            in_vain("fenced_fair", "one -D LOG=4"),
            in_vain("fenced_fair", "large"),
        ),
    ),
    Table(
        "failures",
        ("without faults",),
        (with_hidden_cause("shortest_trace_hides_the_bug_without_faults", 11),),
    ),
    Table(
        "resolving",
        ("files s", "checks s", "total s"),
        (
            _quick(resolving("lock", "lock")),
            resolving("starters", *STARTERS),
            resolving("protocols", *every_eleventh_protocol()),
        ),
    ),
    Table(
        "deciding",
        ("checks", "step", "exit", "other setting", "nothing", "no trace", "percent", "median s"),
        (
            deciding("sample", "rules", "zoo/commit_broadcast", is_quick=True),
            deciding("rules", "rules"),
            deciding("rules-unbounded", "rules", "--unbounded"),
            deciding("parameters", "parameters"),
        ),
    ),
    Table(
        "disk",
        ("stored", "MiB", "with disk MiB", "CPU s", "with disk CPU s", "ratio", "reads"),
        (
            _quick(on_disk("stack", "b21 off", 4_194_303)),
            on_disk("twophase", "n8_bug off Manager=9", 10_351_872),
            on_disk("paxos", "a3b3v2_bug off BALLOTS=4", 13_831_585),
            on_disk("kafka", "p2r2e4t2l3 on EPOCHS=5 LOG=4", 6_493_273),
            on_disk("fenced", "n3e3w1l2_bug off WRITES=2 LOG=3", 3_354_464),
            on_disk("mutex", "c8 on CLOCK=11", 9_917_563),
        ),
    ),
    Table(
        "checkpoints",
        ("words", "stored", "search s", "written/state"),
        (
            _quick(with_checkpoint("twophase-n5")),
            with_checkpoint("twophase-n9"),
            with_checkpoint("fenced-n3e3w2l3"),
            with_checkpoint("filter-n5"),
            with_checkpoint("kafka-p2r2e4t2l3"),
            with_checkpoint("paxos-a3b4v2"),
            with_checkpoint("window-l50000"),
            with_checkpoint("mutex-c7"),
            with_checkpoint("chain-w15k3"),
            with_checkpoint("replicated_log-e3n3"),
        ),
    ),
    Table(
        "partitions",
        (
            *("states/s", "in partitions", "bytes/state", "sent/state", "written/state", "fullest"),
            *(f"10^{n}: {e}" for n in (10, 11, 12) for e in ("machines", "minutes", "dollars")),
        ),
        (
            _quick(in_partitions("twophase-n5", hand_over=100)),
            in_partitions("twophase-n9"),
            in_partitions("kafka-p2r2e4t2l3"),
            in_partitions("replicated_log-e3n3"),
        ),
    ),
    Table(
        "pipelines",
        ("distinct",),
        (
            _quick(evolve(pipeline("one_processor"), name="tiny")),
            pipeline("one_processor"),
            pipeline("two_processors"),
            pipeline("four_processors"),
            pipeline("ten_processors"),
            pipeline("two_connectors", "as_deployed", "violated"),
        ),
    ),
    Table(
        "audits",
        ("incidents", "changes"),
        (
            _quick(evolve(audit("no_processor"), name="tiny")),
            audit("plain_consumer"),
            audit("producer_and_consumer"),
            audit("one_processor"),
            audit("two_processors"),
            audit("debezium_replica"),
        ),
    ),
    Table(
        "large",
        ("stored", "search s", "disk MiB", "reads"),
        (
            alone("stack", "b28", "-j 1 --memory 2G"),
            alone("twophase", "n11", "--symmetry off --memory 10G"),
            alone("consensus/raft", "three_terms", "-D LENGTH=2 --memory 8G"),
            alone("consensus/raft", "late_start", "-D TERMS=3 -D READS=1 -D LENGTH=2 --memory 8G"),
            alone("consensus/zab", "many_faults", "-D EPOCHS=3 -D LENGTH=2 --memory 8G"),
            alone(
                "consensus/viewstamped",
                "correct",
                f"-D VIEWS=2 -D LENGTH=2 --memory 8G {NO_COVERING}",
            ),
        ),
    ),
)
