"""`python -m tests.protocols.index` generates protocols/README.md.

The page answers the claims of the two essays, from docs/tour.toml, and then lists the models. It is
made without a search or a proof: `test_index.py` runs its commands.
"""

from __future__ import annotations

import re
import tomllib
from itertools import groupby

from attrs import frozen

from modelcheck.frontends.commands.tour import Tour

from .catalog import FILES, path_of
from .mechanisms import PROTOCOLS, ROOT
from .systems import overview
from .tour import anchor

PAGE = PROTOCOLS / "README.md"

VERDICTS = ("wrong as worded", "outdated", "confirmed with a condition", "confirmed")
"""In the order of the table."""

ESSAYS = """\
# The protocols

These models are installed with modelcheck, so the commands on this page work in any directory.
The page has [our answers to two essays](#the-essays-answered),
[the systems that are proved](#what-is-proved), and [a list of all models](#all-models).

## The essays, answered

Many of the models follow two Chinese essays:

- **Streams:** “压箱底总结：流系统端到端一致性对比”, as reposted by the blog 朱小厮的博客.
  It compares end-to-end consistency in MillWheel, Kafka Streams, Spark and Flink.
- **Consensus:** “DDIA: 一致性与共识” (2021-07-29), notes on chapter 9 of Martin Kleppmann's
  *Designing Data-Intensive Applications*.

The table has their main claims in our words, with the disagreements first. Each verdict is about
our model: `trace` shows one run of it, `check` searches all runs of a small instance, and `prove`
covers any size. The numbers lead to the sections of [the tour](../docs/generated/tour.md)
([中文](../docs/generated/tour.zh.md)).
"""

SYSTEMS = """\
## What is proved

Each name leads to the sizes, assumptions and evidence behind its row. The first proof takes
seconds, and the largest take minutes. Before you read the model of a real sink, read
[the small one](exactly_once/two_phase_sink.model): `modelcheck prove exactly_once/two_phase_sink`.
"""

MODELS = """\
## All models

Run one with `modelcheck check fencing/tas_epoch`. Most have a correct design and several broken
variants, whose failures are in [the gallery](../counterexamples/README.md).
"""

FOLDERS = {
    "commit": "Atomic commit",
    "consensus": "Consensus and replicated logs",
    "detect": "Failure detection",
    "exactly_once": "Exactly-once mechanisms",
    "fencing": "Zombie fencing",
    "registers": "Linearizability and ordering",
    "streams": "Stream systems",
    "zoo": "Bugs of real systems",
}


@frozen
class Answer:
    """A claim of an essay, with our verdict. docs/tour.toml describes the fields."""

    essay: str
    claim: str
    verdict: str
    section: str
    comment: str = ""
    run: str = ""


def page() -> str:
    """Return the text of the page."""
    generated = "<!-- `python -m tests.protocols.index` generates this page. -->\n"
    return "\n".join([ESSAYS, _answers(), SYSTEMS, overview(), MODELS, _models(), generated])


def _answers() -> str:
    source = tomllib.loads((ROOT / "docs" / "tour.toml").read_text("utf-8"))
    answers = [Answer(**each) for each in source["answer"]]
    sections = {each.title: each for c in Tour.read("en").chapters for each in c.sections}
    lines = ["| claim | verdict | command |", "|---|---|---|"]
    for answer in sorted(answers, key=lambda each: VERDICTS.index(each.verdict)):
        section = sections[answer.section]
        place = anchor(f"{section.number} {section.title}")
        link = f"([{section.number}](../docs/generated/tour.md#{place}))"
        verdict = f"**{answer.verdict.capitalize()}.** {answer.comment}".strip()
        command = f"`modelcheck {answer.run or section.run}`"
        lines.append(f"| *{answer.essay}:* {answer.claim} | {verdict} {link} | {command} |")
    return "\n".join(lines) + "\n"


def _models() -> str:
    lines = []
    for folder, names in groupby(FILES, lambda name: name.partition("/")[0]):
        lines += [f"### {FOLDERS[folder]}", "", "| model | subject |", "|---|---|"]
        lines += [f"| [`{name}`]({name}.model) | {_first_paragraph(name)} |" for name in names]
        lines.append("")
    return "\n".join(lines)


def _first_paragraph(name: str) -> str:
    comment = re.match(r"(## .*\n)+", path_of(name).read_text("utf-8"))
    assert comment is not None, name
    return " ".join(comment[0].replace("## ", "").split())


if __name__ == "__main__":
    PAGE.write_text(page(), encoding="utf-8")
