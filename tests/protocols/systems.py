"""`python -m tests.protocols.systems` generates docs/generated/systems.md.

The page says, for each named system, at which sizes its main properties are checked and for which
they are proved. It is made without a search or a proof: other tests run those.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from attrs import frozen

from modelcheck.core.model.assumption import Assumption
from modelcheck.core.model.model import ExpectHolds, ExpectProperty, sampling_of
from modelcheck.core.model.proof import Proof
from modelcheck.core.results.proof_assumptions import assumptions
from modelcheck.engines.solver.assumed_sizes import assumed_sizes
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.language.loading.file import File
from modelcheck.language.parse import tree
from modelcheck.language.parse.stored import parse
from modelcheck.language.resolve.file import CheckInfo
from modelcheck.language.resolve.proof import open_proof
from modelcheck.report.proofs.text import stated
from modelcheck.support.source import Source

from .evidence import evidence, short_evidence
from .limits import LIMITS
from .mechanisms import ROOT, shipped_protocol

PAGE = ROOT / "docs" / "generated" / "systems.md"

INTRODUCTION = """\
# What is checked and what is proved

Each system has a model, and each verdict is a statement about that model. A proof holds with the
settings and assumptions that the system's section lists.
[The table of systems](../../protocols/README.md#what-is-proved) has an overview, and the commands.
"""

LEGEND = """\
## How to read this page

The guarantees are *one leader* for each epoch, a *safe log* whose committed entries are never lost
or changed, and effects that happen *exactly once* at a sink.
With *fencing*, a request or a marker with an old epoch cannot change a later transaction.
With *read committed*, a consumer skips no committed record and gets no other.

*Progress* means that the job finishes once faults stop: it reaches a state in which exactly once
requires every effect to be there. It rests on *fairness*, the assumption that certain steps are not
postponed forever. Each model says which part of its system takes these steps.

*Checked* means that the search was exhaustive for the listed sizes, within the fault budgets and
limits of the check. *Proved* means that the property holds for any value of the listed sizes, with
the other parameters fixed as shown and under the listed assumptions. The header of each model says
what it leaves out. Beyond a limit, `check` may only sample progress, and then says so.
See [what a verdict means](../explanation/guarantees.md).

*Evidence* says what connects the model to the system. *Tested* means that the model explains runs
of that release with injected faults, which the repository keeps. An action that is *inferred* has
no line in their logs, and one that was *never seen* rests on the system's source and documentation.

`python -m tests.protocols.systems` generates this page from the model files. The test suite runs
their checks and proofs.
"""

EXACTLY_ONCE = ("ExactlyOnce.OneEffect", "ExactlyOnce.NoLoss")

PROGRESS = "The job finishes once faults stop"

SECTIONS = {
    "One leader for each epoch": [
        ("Fencing tokens", "fencing/tas_epoch", ("OneLeader", "NoStaleEffect")),
        ("Raft", "consensus/raft", ("OnePerTerm",)),
        ("Zab", "consensus/zab", ("OnePerEpoch",)),
        ("Kafka's producer epochs", "streams/kafka_transactions", ("OneInstancePerEpoch",)),
    ],
    "Committed entries are never lost or changed": [
        ("Raft", "consensus/raft", ("LogMatching", "LeaderComplete", "Applied.OnePrefix")),
        ("Zab", "consensus/zab", ("NoCommittedLoss", "Same.OnePrefix")),
    ],
    "Zombies are fenced": [
        (
            "Kafka transactions",
            "streams/kafka_transactions",
            ("NoZombieRecord", "NoZombieRequest", "MarkersFollowDecision"),
        ),
    ],
    "Consumers get only committed records": [
        (
            "Kafka transactions",
            "streams/kafka_transactions",
            ("ReadCommitted", "LsoIsFirstUndecided"),
        ),
    ],
    "Exactly-once effects": [
        ("MillWheel", "streams/millwheel", EXACTLY_ONCE),
        ("Kafka transactions", "streams/kafka_transactions", EXACTLY_ONCE),
        ("Kafka Streams before 4.0, `exactly_once`", "streams/kafka_streams", EXACTLY_ONCE),
        ("Kafka Streams, `exactly_once_v2`", "streams/kafka_streams_v2", EXACTLY_ONCE),
        ("Spark DStreams", "streams/spark_microbatch", EXACTLY_ONCE),
        ("Spark Structured Streaming", "streams/spark_structured", EXACTLY_ONCE),
        ("Flink's barriers", "streams/flink_barrier", EXACTLY_ONCE),
        ("Flink's database sink", "streams/flink_2pc_db", EXACTLY_ONCE),
        ("Flink's Kafka sink", "streams/flink_2pc_kafka", EXACTLY_ONCE),
    ],
    PROGRESS: [
        ("Kafka transactions", "streams/kafka_transactions", ("Finishes",)),
        ("Kafka Streams, `exactly_once_v2`", "streams/kafka_streams_v2", ("Finishes",)),
        ("Spark Structured Streaming", "streams/spark_structured", ("AllDone",)),
        ("Flink's database sink", "streams/flink_2pc_db", ("Finishes",)),
        ("Flink's Kafka sink", "streams/flink_2pc_kafka", ("Finishes",)),
    ],
}
"""For each heading: the system, its model, and the properties that state the guarantee."""

SHORT_HEADINGS = {
    "One leader for each epoch": "one leader",
    "Committed entries are never lost or changed": "safe log",
    "Zombies are fenced": "fencing",
    "Consumers get only committed records": "read committed",
    "Exactly-once effects": "exactly once",
    PROGRESS: "progress",
}


@frozen
class System:
    """One model of `SECTIONS`, with all its guarantees.

    model       the name of the shipped protocol, such as `consensus/raft`
    guarantees  the properties that state each guarantee, by its short heading
    """

    title: str
    model: str
    guarantees: dict[str, tuple[str, ...]]

    @property
    def properties(self) -> tuple[str, ...]:
        """The properties of all guarantees."""
        return tuple(name for names in self.guarantees.values() for name in names)


def systems() -> list[System]:
    """Return each model of `SECTIONS` once, under the last title that it has there."""
    found: dict[str, System] = {}
    for heading, rows in SECTIONS.items():
        for title, model, properties in rows:
            earlier = found[model].guarantees if model in found else {}
            if heading != PROGRESS:  # which leaves a system in its place
                found.pop(model, None)
            found[model] = System(title, model, earlier | {SHORT_HEADINGS[heading]: properties})
    return list(found.values())


def page() -> str:
    """Return the text of the page."""
    return "\n".join([INTRODUCTION, LEGEND, *map(_details, systems())])


def overview() -> str:
    """Return the table of all systems, for protocols/README.md."""
    lines = [
        "| system | checked at small sizes | proved for any size | evidence | command |",
        "|---|---|---|---|---|",
    ]
    for system in systems():
        anchor = re.sub(r"[^\w -]", "", system.title).lower().replace(" ", "-")
        proved = [
            guarantee
            for guarantee, properties in system.guarantees.items()
            if _proofs(system.model, properties)
        ]
        cells = [
            f"[{system.title}](../docs/generated/systems.md#{anchor})",
            ", ".join(system.guarantees),
            ", ".join(proved) or "nothing",
            short_evidence(system.model),
            f"`modelcheck prove {system.model}`",
        ]
        lines.append(f"| {' | '.join(cells)} |")
    return "".join(f"{line}\n" for line in lines)


def _details(system: System) -> str:
    file = shipped_protocol(system.model)
    properties = "; ".join(
        f"{guarantee}: {_names(each.rpartition('.')[2] for each in names)}"
        for guarantee, names in system.guarantees.items()
    )
    paragraphs = [
        f"## {system.title}",
        f"**Model:** [`{system.model}`](../../protocols/{system.model}.model) ({properties}).",
        f"**Evidence:** {evidence(system.model)}.",
        "**Assumed** by the checks and proofs:",
        _bullets(_declared_assumptions(file)),
        "**Checked** with:",
        _bullets(_checked_sizes(file, system.properties)),
    ]
    for name in system.guarantees.get(SHORT_HEADINGS[PROGRESS], ()):
        doc = file["correct"].model.property(name).doc or ""
        paragraphs.append("**Progress:** " + " ".join(doc.partition("\n\n")[0].split()))
    paragraphs += _refined_stage(file)
    proved_by: dict[str, list[str]] = {}
    for guarantee, names in system.guarantees.items():
        proofs = _proofs(system.model, names)
        if not proofs:
            paragraphs.append(f"**Not proved:** {guarantee}.")
        for proof in proofs:
            proved_by.setdefault(proof.name, []).append(guarantee)
    for name, guarantees in proved_by.items():
        paragraphs += _proof_paragraphs(_opened(system.model)[name], guarantees, system.model)
    return "\n\n".join(paragraphs) + "\n"


def _refined_stage(file: File) -> list[str]:
    """Return a paragraph about the stage of a pipeline that the model refines, if there is one."""
    text = Path(file.path).read_text("utf-8")
    stage = re.search(r"^refines (\w+)\(input = ", text, re.MULTILINE)
    if stage is None:
        return []
    checks = (
        each.name
        for each in file.checks
        if each.name.startswith("stage") and ExpectHolds() in each.expectations
    )
    link = f"[stage of a pipeline](../how-to/pipelines.md) `{stage[1]}`"
    return [f"**Refines** the {link}, at the sizes of {_names(checks)}."]


def _declared_assumptions(file: File) -> list[str]:
    """Return the name, the condition and the doc comment of each assumption of the model."""
    source = Source(file.path, Path(file.path).read_text("utf-8"))
    declared = (each for each in parse(source).declarations if isinstance(each, tree.Assumption))
    entries = []
    for each in declared:
        unless = "" if each.unless is None else f", unless `{each.unless.span.text}`"
        entries.append(f"`{each.name.name}`{unless}: {' '.join((each.doc or '').split())}")
    return entries


def _names(names: Iterable[str]) -> str:
    return ", ".join(f"`{name}`" for name in names)


def _bullets(items: Iterable[str]) -> str:
    return "\n".join(f"- {item}" for item in items)


def _checked_sizes(file: File, properties: tuple[str, ...]) -> list[str]:
    """Return the numeric settings of the checks that expect the properties to hold."""
    checks = [each for each in file.checks if _expects_to_hold(each, properties)]
    declared = {each.name for each in file[checks[0].name].model.properties}
    assert set(properties) <= declared, f"{file.path} lacks one of {properties}"
    sizes = (
        ", ".join(
            f"{name}={value}" for name, value in each.settings.written().items() if value.isdigit()
        )
        for each in checks
    )
    return list(dict.fromkeys(sizes))


def _expects_to_hold(check: CheckInfo, properties: tuple[str, ...]) -> bool:
    failing = {
        each.name
        for each in check.expectations
        if isinstance(each, ExpectProperty) and each.verdict != "holds"
    }
    unchecked = failing | set(check.settings.left_out)
    is_searched = sampling_of(check.expectations) is None
    return is_searched and ExpectHolds() in check.expectations and unchecked.isdisjoint(properties)


@cache
def _opened(model: str) -> dict[str, Proof]:
    """Return the proofs of a model by name."""
    file = shipped_protocol(model)
    return {each.name: open_proof(file.for_proofs.resolved, each.name) for each in file.proofs}


def _proofs(model: str, properties: tuple[str, ...]) -> list[Proof]:
    """Return the proofs that have all the properties as goals."""
    return [
        proof
        for proof in _opened(model).values()
        if set(properties) <= {name for line in proof.steps for name in line.names}
    ]


def _proof_paragraphs(proof: Proof, guarantees: list[str], model: str) -> list[str]:
    """Describe what a proof covers and what it assumes."""
    claim = f"**Proved** by `{proof.name}` ({', '.join(guarantees)}) "
    claim += f"for any {', '.join(proof.general)}"
    if fixed := proof.fixed_settings.written():
        claim += f", with {', '.join(f'{name}={value}' for name, value in fixed.items())}"
    if assumed := _assumed(proof, model):
        return [f"{claim}. The proof assumes that:", _bullets(assumed)]
    return [f"{claim}."]


def _assumed(proof: Proof, model: str) -> list[str]:
    """Return the assumptions of a proof in words, except its settings and the declared ones.

    Raises KeyError for a limit that `LIMITS` lacks.
    """
    sizes = list(assumed_sizes(proof, ProofOptions()))
    axioms = {f"axiom {each.name}": each for each in proof.axioms}
    conditions = []
    clauses = []
    for assumption in assumptions(proof, sizes):
        if assumption in stated(proof) or isinstance(assumption, Assumption):
            continue
        if assumption in map(str, sizes):
            conditions.append(assumption.replace("`", ""))
        elif assumption in axioms:
            conditions += [part.span.text for part in axioms[assumption].parts]
        elif assumption.startswith("limit "):
            clauses.append(LIMITS[model][assumption.removeprefix("limit ").replace("`", "")])
        elif assumption.endswith(" at most 0"):
            clauses.append(f"the fault `{assumption.removesuffix(' at most 0')}` never happens")
        elif assumption.endswith(" eventually stops"):
            clauses.append(f"the fault `{assumption.split()[0]}` eventually stops")
        else:
            clauses.append(assumption)
    if conditions:
        clauses.insert(0, f"the parameters satisfy {_names(conditions)}")
    return list(dict.fromkeys(clauses))


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
