"""The instances on which tools are compared: the rows of peers/README.md, and a few larger ones.

An instance has three names: the table's (`N=2 E=2 W=1 L=2`), which the peers' models take as macros
and constants, ours (`Node = 2, EPOCHS = 2, ...`), and the check in `models/`, which is the table's
without spaces: `n2e2w1l2`, or `n2e2w1l2_bug`.
"""

from __future__ import annotations

from pathlib import Path

from attrs import frozen

MODELS = Path(__file__).parent / "models"
PEERS = Path(__file__).parent / "peers"

PARAMETERS: dict[str, dict[str, str]] = {
    "twophase": {"N": "Manager"},
    "paxos": {"A": "Acceptor", "B": "BALLOTS", "V": "Value"},
    "fenced": {"N": "Node", "E": "EPOCHS", "W": "WRITES", "L": "LOG"},
    "kafka": {
        "P": "Producer",
        "R": "Partition",
        "E": "EPOCHS",
        "T": "TRANSACTIONS",
        "L": "LOG",
    },
    "mutex": {"C": "CLOCK"},
    "filter": {"N": "PROCESSES"},
    "chain": {"W": "WRITES", "K": "KEYS"},
    "window": {"L": "LENGTH"},
    "replicated_log": {"E": "EPOCHS", "N": "ENTRIES"},
}
"""For each model, what our file calls a parameter of the table."""


@frozen
class Counts:
    """The size of a state space, as the language reference defines it. `depth` counts states."""

    distinct: int
    generated: int
    depth: int


@frozen
class Instance:
    """A model with values for its parameters, and its known counts."""

    model: str
    settings: tuple[tuple[str, int], ...]
    counts: Counts

    @property
    def check(self) -> str:
        return "".join(f"{name}{value}" for name, value in self.settings).lower()

    @property
    def name(self) -> str:
        return f"{self.model}-{self.check}"

    @property
    def path(self) -> Path:
        return MODELS / f"{self.model}.model"


@frozen
class Row:
    """A row of the table: an instance, and what becomes of it with BUG=1.

    violation  states on the shortest trace with BUG=1; 0 if there is none; None if not known
    """

    instance: Instance
    violation: int | None


def _instance(model: str, parameters: str, distinct: int, generated: int, depth: int) -> Instance:
    pairs = (each.partition("=") for each in parameters.split())
    settings = tuple((name, int(value)) for name, _, value in pairs)
    return Instance(model, settings, Counts(distinct, generated, depth))


def table() -> tuple[Row, ...]:
    """The rows of the table of counts, in its order."""
    rows: list[Row] = []
    model = ""
    for line in (PEERS / "README.md").read_text(encoding="utf-8").splitlines():
        cells = [cell.strip() for cell in line.strip().strip("|").split("|")]
        if len(cells) != 6 or "=" not in cells[1] or not cells[2][:1].isdigit():
            continue
        model = cells[0] or model
        numbers = [int(cell.replace(",", "")) for cell in cells[2:5]]
        violation = {"": None, "none": 0}.get(cells[5], 0)
        if cells[5].isdigit():
            violation = int(cells[5])
        rows.append(Row(_instance(model, cells[1], *numbers), violation))
    return tuple(rows)


LARGER = (
    _instance("paxos", "A=3 B=2 V=5", 14_481, 86_571, 17),
    _instance("paxos", "A=3 B=4 V=2", 8_220_065, 67_903_141, 33),
    _instance("fenced", "N=4 E=3 W=1 L=2", 3_115_888, 22_600_769, 28),
    _instance("fenced", "N=3 E=3 W=2 L=3", 4_988_594, 34_240_327, 32),
    _instance("mutex", "C=7", 1_528_797, 5_231_104, 67),
    _instance("mutex", "C=8", 2_763_329, 9_516_436, 72),
    _instance("filter", "N=5", 8_152_159, 31_819_139, 120),
    _instance("chain", "W=15 K=3", 2_575_498, 6_681_292, 136),
    _instance("window", "L=50000", 3_849_846, 11_099_526, 112_506),
    _instance("replicated_log", "E=3 N=3", 2_538_361, 8_912_464, 30),
)
"""Not in the table. On Paxos with V=2, Spin (breadth first) agrees with the search in
peers/yardstick/. On `fenced` it agrees with Rumur, which does not report the depth, and for N=4
with TLC, which does. On the others it agrees with us on states and steps, except that only we have
counted the replicated log and `mutex C=8`."""

LARGEST = (
    _instance("paxos", "A=3 B=4 V=5", 53_677_601, 460_943_173, 33),
    _instance("fenced", "N=6 E=3 W=1 L=2", 43_975_264, 408_172_609, 30),
)
"""Spin needs minutes and gigabytes for these, so no test searches them. The benchmark compares its
count of states with ours. It rounds the steps, so those and the depth are ours alone."""


def known() -> dict[str, Instance]:
    """Every instance by its name, such as `fenced-n2e2w1l2`."""
    every = (*(row.instance for row in table()), *LARGER, *LARGEST)
    return {each.name: each for each in every}
