"""The topics of `modelcheck explain`: sections of the pages in docs/, formatted for a terminal."""

from __future__ import annotations

import posixpath
import re
import textwrap
from functools import partial
from typing import Final

from modelcheck.report.help.markdown_source import FENCED, LINK, anchor
from modelcheck.support.lazy_attrs import frozen


@frozen
class Topic:
    """A topic of `modelcheck explain`: the section `heading` of the documentation file `page`.

    words  synonyms of the name, separated by commas
    """

    name: str
    heading: str
    words: str
    page: str = "how-to/patterns.md"


TOPICS: Final = (
    Topic("timeout", "How do I model a timeout?", "timer, deadline, failure detector, suspect"),
    Topic(
        "watchdog",
        "How do I model a timer that traffic resets?",
        "election timer, idle timeout, reset timer, keepalive",
    ),
    Topic("clock", "How do I model a clock?", "time, now, sleep, tick, delay, heartbeat"),
    Topic("lease", "How do I model a lease?", "expiry, ttl, drift, skew, pause, fencing"),
    Topic(
        "crash",
        "How do I model a crash with a disk?",
        "crashes, disk, restart, recovery, volatile, durable, fsync, storage",
    ),
    Topic(
        "network",
        "How do I model a network that loses, duplicates and reorders?",
        "lossy, lossy network, loss, lose, lost, drop, duplicate, reorder, message, channel, udp",
    ),
    Topic("fifo", "How do I model a FIFO connection?", "order, queue, tcp"),
    Topic("partition", "How do I model a partition?", "network partition, split brain"),
    Topic(
        "partial-partition",
        "How do I model a node that reaches two others which cannot reach each other?",
        "bridge, broken link, partial connectivity",
    ),
    Topic("quorum", "How do I model a quorum?", "majority, majorities, vote, voting"),
    Topic(
        "retry",
        "How do I model retries and idempotence?",
        "retries, resend, idempotence, idempotency, idempotent, deduplication, exactly once",
    ),
    Topic(
        "unknown-outcome",
        "How do I model a request whose outcome is unknown?",
        "outcome, in doubt, indeterminate",
    ),
    Topic("fairness", "Which actions should be fair?", "fair, starvation"),
    Topic("bounds", "How do I choose bounds?", "limit, size, instance, infinite, unbounded"),
    Topic(
        "workload",
        "How do I bound a stream's source and keep liveness verdicts?",
        "stream, finite workload, bounded source",
    ),
    Topic("election", "How do I model an election that is live?", "split vote, rebalance"),
    Topic(
        "stable-leader",
        "How do I say that a leader stays once the faults end?",
        "partial synchrony, flapping",
    ),
    Topic(
        "rounds",
        "May I let round numbers wrap around?",
        "round numbers, epoch, ballot, fold, wrap, modulo",
    ),
    Topic(
        "does-not-finish",
        "What do I do when a check does not finish?",
        "finish, unfinished, slow, hang, memory, explosion, too large, too many states",
    ),
    Topic(
        "covering-search",
        "The covering search",
        "counted without, covered, each subset, messages in flight",
        "how-to/scale.md",
    ),
    Topic("undecided", "Why is my check UNDECIDED?", "inconclusive", "how-to/undecided.md"),
    Topic("tla", "How do I translate from TLA+?", "tlaplus, tlc, unchanged"),
    Topic("promela", "How do I translate from Promela?", "spin, chan, proctype"),
    Topic("p", "How do I translate from P?", "plang"),
    Topic("mistakes", "Common mistakes", "pitfalls", "reference/syntax.md"),
    Topic("pipeline", "Describe the pipeline", "debezium", "how-to/pipelines.md"),
    Topic("stages", "The stages", "sources, sinks", "how-to/pipelines.md"),
    Topic("pipeline-proof", "Prove it", "prove pipeline, no lemmas", "how-to/pipelines.md"),
    Topic(
        "extend", "Proofs of stages", "corollary, proof file, lifts", "reference/writing-stages.md"
    ),
    Topic("races", "Write an adapter", "race condition", "how-to/real-code.md"),
    Topic("completion", "Shell completion", "bash, zsh, fish", "how-to/install.md"),
    Topic("rules", "Named rules", "without, leave out", "reference/language.md"),
    Topic("assumption", "Assumptions", "assumed, omission", "reference/language.md"),
    Topic("incident", "Incidents", "symptom, defect", "reference/writing-stages.md"),
    Topic("otherwise", "Messages of properties", "placeholder", "reference/language.md"),
    Topic("requires", "Requirements on arguments", "requirement", "reference/writing-modules.md"),
    Topic(
        "setting", "How reports present a module", "summary, safest", "reference/writing-stages.md"
    ),
    Topic("watch", "Check on every save", "save", "how-to/editors.md"),
    Topic("cache", "Skip unchanged checks with a cache", "cached", "how-to/ci.md"),
    Topic("export", "Export to TLA+", "second opinion", "how-to/tla.md"),
    Topic("spill", "When memory is full", "tmpfs, swap", "how-to/scale.md"),
    Topic("checkpoint", "Checkpoints", "resume", "how-to/scale.md"),
    Topic("cluster", "Search on a cluster", "ray, distributed, machines", "how-to/cluster.md"),
    Topic("start-cluster", "Starting a cluster", "slurm, kuberay", "how-to/cluster.md"),
    Topic(
        "ci", "GitHub Actions", "github, workflow, continuous integration, sarif", "how-to/ci.md"
    ),
    Topic("logs", "Check a log", "conform, conformance, trace validation", "how-to/check-logs.md"),
    Topic("log-format", "The format of a log", "jsonl, gap", "how-to/check-logs.md"),
    Topic("gitlab", "GitLab", "junit", "how-to/ci.md"),
    Topic("jenkins", "Jenkins", "jenkinsfile", "how-to/ci.md"),
    Topic(
        "drive",
        "The steps of a model-based test",
        "model-based testing, mbt, implementation",
        "how-to/test-your-code.md",
    ),
    Topic(
        "redelivered",
        "Is my handler exactly-once?",
        "webhook, celery, acknowledge",
        "how-to/exactly-once.md",
    ),
    Topic("adapter", "The Python adapter", "by itself, only if enabled", "reference/drive.md"),
    Topic("observe", "Observations", "observation", "reference/drive.md"),
    Topic("json-lines", "The JSON lines protocol", "child process", "reference/drive.md"),
)


def by_key() -> dict[str, Topic]:
    """Return the help topics by the `key` of each name and synonym."""
    return {key(word): topic for topic in TOPICS for word in (topic.name, *topic.words.split(","))}


def find(phrase: str) -> Topic | None:
    """Look up the help topic for a phrase by its name or a synonym; None if there is none.

    Runs of up to three words of the phrase are tried, the longest and leftmost first.
    """
    named = by_key()
    words = phrase.split()
    runs = (
        "".join(words[start : start + length])
        for length in range(min(len(words), 3), 0, -1)
        for start in range(len(words) - length + 1)
    )
    return next((named[key] for key in map(key, runs) if key in named), None)


def key(words: str) -> str:
    """Normalize a phrase for lookup, so that `timeout`, `Time-outs` and `time out` are equal."""
    return re.sub(r"[\W_]", "", words.lower()).removesuffix("s")


def overview() -> str:
    """Format a list of all help topics, each with its heading."""
    width = max(len(topic.name) for topic in TOPICS)
    return "\n".join(f"{topic.name.ljust(width)}  {topic.heading}" for topic in TOPICS)


def section(topic: Topic, page: str, width: int) -> str:
    """Extract a topic's section from the Markdown `page`, with prose wrapped at `width` columns.

    Code is not broken, so that it can be copied. It ends at a heading of the second level.
    """
    blocks = [
        block
        for part in FENCED.split(page)
        for block in ([part] if part.startswith("```") else part.strip("\n").split("\n\n"))
        if block
    ]
    start = next(i for i, block in enumerate(blocks) if block.lstrip("#") == f" {topic.heading}")
    shown = [f"# {topic.heading}"]
    for block in blocks[start + 1 :]:
        if block.startswith("## "):
            break
        if block.startswith("!["):  # an image
            continue
        if block.startswith("```"):
            shown.append(block)
            continue
        text = LINK.sub(partial(_link, topic.page), block).replace("**", "")
        shown.append(_table(text, width) if text.startswith("|") else _prose(text, width))
    return "\n\n".join(shown)


def _link(page: str, link: re.Match[str]) -> str:
    """Rewrite a Markdown link as text, with the command to type or the file to open."""
    text, file, fragment = link.groups()
    target = posixpath.normpath(posixpath.join(posixpath.dirname(page), file)) if file else page
    for topic in TOPICS:
        if (target, fragment) == (topic.page, anchor(topic.heading)):
            return f"{text} (`modelcheck explain {topic.name}`)"
    if "://" in file:
        return f"{text} ({file})"
    if not file.endswith(".md"):
        return text
    return f"{text} ({posixpath.normpath(posixpath.join('docs', target))})"


def _prose(text: str, width: int) -> str:
    """Wrap a paragraph or a list, without breaking lines inside backticks."""
    lines = []
    for item in re.split(r"\n(?=\d+\. |- )", text):
        mark = re.match(r"\d+\. |- |", item)
        assert mark
        whole = re.sub(r"`[^`]*`", lambda code: code[0].replace(" ", "\0"), " ".join(item.split()))
        indent = " " * mark.end()
        lines += textwrap.wrap(
            whole, width, subsequent_indent=indent, break_on_hyphens=False, break_long_words=False
        )
    return "\n".join(lines).replace("\0", " ")


def _table(text: str, width: int) -> str:
    """Format a Markdown table as aligned columns; the last one wraps in the remaining width."""
    head, _, *body = (
        [cell.strip().replace("\\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
        for line in text.splitlines()
    )
    widths = [max(map(len, column)) + 2 for column in zip(head, *body, strict=True)]
    lines = []
    for *cells, last in (head, ["-" * len(cell) for cell in head], *body):
        left = "".join(map(str.ljust, cells, widths, strict=False))
        right = _prose(last, max(width - len(left), 20))
        lines.append(left + right.replace("\n", "\n" + " " * len(left)))
    return "\n".join(lines)
