"""`python -m tests.protocols.mechanisms` writes docs/generated/mechanisms.md again.

docs/mechanisms.toml says what is claimed and which check of which file shows it; the verdicts and
the numbers of states are those of a run.
"""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable
from functools import cache
from pathlib import Path

from attrs import frozen

from modelcheck.checking.decide import decide
from modelcheck.checking.options import CheckOptions
from modelcheck.core.analysis.fairness_instances import checks_liveness
from modelcheck.core.model.model import ExpectHolds, sampling_of
from modelcheck.core.results.beyond_limits import unexamined_goals
from modelcheck.core.results.expectations import is_listed, should_hold, wanted
from modelcheck.core.results.outcome import Outcome, Verdict
from modelcheck.language.loading import loader, shipped
from modelcheck.language.loading.file import File
from modelcheck.report.checks.summary import counts
from modelcheck.report.checks.words import expectation, finding
from tests.searching import plain_search

from .gallery_list import linked

ROOT = Path(__file__).resolve().parents[2]
PROTOCOLS = ROOT / "protocols"
DATA, PAGE = ROOT / "docs" / "mechanisms.toml", ROOT / "docs" / "generated" / "mechanisms.md"

HEAD = """\
# Mechanisms and claims

Use this page to find the model that demonstrates a particular mechanism or bug. Each row is a claim
about a mechanism, or a bug reported in a real system, together with the check that demonstrates it.
The name of a bug links to its report.
If the claim is that a rule is necessary, the check removes that rule and finds a violation.
`modelcheck trace FILE CHECK` shows its trace, and a link leads to its page in
[the gallery](../../counterexamples/README.md).
Each verdict applies to the instance in the model file; see
[what a verdict means](../explanation/guarantees.md). A liveness property is `only sampled` if no
run hangs within the limits, and only random runs were tested beyond them.
A count `by stages` is that of a pipeline that was searched
[stage by stage](../reference/writing-stages.md#the-search-by-stages).

`python -m tests.protocols.mechanisms` generates this page by running the checks listed in
`mechanisms.toml`.
"""


@frozen
class Claim:
    """One entry of docs/mechanisms.toml.

    file     as `modelcheck check` finds it
    verdict  what the check expects, or the beginning of it: `FactStable fails`
    source   where a bug was reported, "" for none
    """

    mechanism: str
    claim: str
    file: str
    check: str
    verdict: str
    source: str = ""


def claims() -> list[Claim]:
    """All of them, in the order of the data file."""
    return [Claim(**each) for each in tomllib.loads(DATA.read_text("utf-8"))["claim"]]


@cache
def shipped_protocol(file: str) -> File:
    """A shipped protocol by its name, called as it is from the working directory."""
    return loader.load_file(shipped.shown(PROTOCOLS / f"{file}.model"))


BOUNDED = {("consensus/raft_lossy_election", "correct"), ("fencing/stable_leader", "four_nodes")}
"""The checks that hold by bounded liveness, which a single search does not decide."""


@cache
def outcome(file: str, check: str) -> Outcome:
    """What comes of a check as the file has it."""
    instance = shipped_protocol(file)[check]
    if sampling_of(instance.expectations) or (file, check) in BOUNDED:
        return decide(instance, CheckOptions())
    return plain_search(instance)


@cache
def decided(file: str, name: str) -> Outcome:
    """The verdicts that `check` gives. Beyond a limit, a search alone says nothing of liveness."""
    check, searched = shipped_protocol(file)[name], outcome(file, name)
    if check.model.limits and checks_liveness(check.model):
        goals = unexamined_goals(searched)
        if any(should_hold(check, goal) for goal in goals):
            return decide(check, CheckOptions(tries_neighbours=False, vacuity="off"))
    return searched


def files(every: Iterable[Claim]) -> list[str]:
    """The files of the claims, in the order of the page."""
    return list(dict.fromkeys(claim.file for claim in every))


def section(file: str, every: Iterable[Claim]) -> str:
    """The section of the page about one file. Runs the checks of that file's claims."""
    lines = [
        f"\n\n## {file}\n\n{shipped_protocol(file).about}\n",
        "| mechanism | claim | shown by | verdict | states |",
        "|---|---|---|---|--:|",
        *(_row(claim) for claim in every if claim.file == file),
    ]
    return "\n".join(lines)


def page(sections: Iterable[str]) -> str:
    """The document with the given sections."""
    return HEAD + "".join(sections) + "\n"


def _row(claim: Claim) -> str:
    """A line of the table."""
    name = f"[{claim.mechanism}]({claim.source})" if claim.source else claim.mechanism
    shown = linked(f"`{claim.check}`", claim.file, claim.check)
    states = re.split(", (?!`)", counts(outcome(claim.file, claim.check)))[0].replace(" states", "")
    cells = [name, claim.claim, shown, said(claim.file, claim.check), states]
    return f"| {' | '.join(cells)} |"


def said(file: str, check: str) -> str:
    """What became of the properties that the check lists, and of the others if they count."""
    outcome = decided(file, check)
    listed = [
        finding(each)
        for each in outcome.results
        if is_listed(outcome.check, each.name)
        or (each.verdict is Verdict.SAMPLED and not outcome.stats.runs)
    ]
    if listed and ExpectHolds() in wanted(outcome.check.expectations):
        listed.append("all else holds")
    return ", ".join(listed) or "holds"


def expected(claim: Claim) -> list[str]:
    """What the check of the claim expects, as the file writes it."""
    info = next(each for each in shipped_protocol(claim.file).checks if each.name == claim.check)
    return [expectation(each) for each in info.expectations]


if __name__ == "__main__":
    every = claims()
    PAGE.write_text(page(section(file, every) for file in files(every)), encoding="utf-8")
