"""Proves protocols without any lemma of theirs, and prints the processor time of each command.

    python -m benchmarks.unaided shipped             ten proofs of `protocols/`
    python -m benchmarks.unaided starters            the files that `modelcheck new` writes
    python -m benchmarks.unaided literature          `proofs/`
    python -m benchmarks.unaided patterns            `inference/`: one file for each kind of lemma
    python -m benchmarks.unaided blind4              `blind/4/`: the latest of the blind trials
    python -m benchmarks.unaided hbase_region payment path/to/yours.model

Each command is `modelcheck prove` with one thread, and a cache that is empty before the first one.
Its time limit counts processor time too. A shipped file loses its lemmas, and the `let`s that only
they use, because those would be hints. See proofs/README.md for the results.
"""

from __future__ import annotations

import argparse
import json
import os
import re
import resource
import subprocess
import sys
import tempfile
from collections.abc import Callable, Sequence
from functools import partial
from pathlib import Path
from typing import Any

from benchmarks import lemmas, proofs

ROOT = Path(__file__).resolve().parents[1]

SHIPPED = (
    "lazy_fencing",
    "lost_assignment",
    "number_blocks",
    "registry_generations",
    "stateful_set",
    "hbase_region",
    "consumer_group",
    "paxos_commit",
    "raft_election",
    "sealed_ledgers",
)

_COMMAND = (
    "from benchmarks import cpu_clock; cpu_clock.install(); "
    "import runpy; runpy.run_module('modelcheck', run_name='__main__')"
)

_DECLARATION = r"(?m)^(?:##.*\n)*{} (\w+).*\n(?: .*\n)*"


def without_hints(name: str) -> str:
    """A shipped file with its first proof that uses lemmas, whose lines are now `by pdr`."""
    (path,) = lemmas.PROTOCOLS.glob(f"*/{name}.model")
    (_, text), *_ = lemmas.proofs(f"{path.parent.name}/{name}")
    text = lemmas.without(text, lemmas.lemmas(text), "pdr")
    for lemma in re.finditer(_DECLARATION.format("lemma"), text):
        text = text.replace(lemma[0], "").replace(f", {lemma[1]} by", " by")
    # A later line may have relied on the lemmas of an earlier one.
    text = re.sub(r"(?m) by induction$", " by pdr", text)
    while unused := next(filter(partial(_is_unused, text), _lets(text)), None):
        text = text.replace(unused[0], "")
    return text


def _lets(text: str) -> list[re.Match[str]]:
    return list(re.finditer(_DECLARATION.format("let"), text))


def _is_unused(text: str, let: re.Match[str]) -> bool:
    return not re.search(rf"\b{let[1]}\b", re.sub("#.*", "", text.replace(let[0], "")))


def _read(path: Path) -> str:
    return path.read_text("utf-8")


def cases() -> dict[str, dict[str, Callable[[], str]]]:
    """For each set, the functions that give the text of its files, by name."""

    def folder(path: str) -> dict[str, Callable[[], str]]:
        return {each.stem: partial(_read, each) for each in sorted((ROOT / path).glob("*.model"))}

    def bare(path: Path) -> str:
        return proofs.without_lemmas(_read(path))

    return {
        "shipped": {name: partial(without_hints, name) for name in SHIPPED},
        "starters": folder("modelcheck/starters"),
        "literature": {name: partial(bare, path) for name, path in proofs.FILES.items()},
        "patterns": folder("benchmarks/inference"),
        **{f"blind{number}": folder(f"benchmarks/blind/{number}") for number in range(1, 5)},
    }


def measure(text: str, limit: float, cache: str) -> tuple[dict[str, Any], float]:
    """The JSON record of a file's only proof, and the processor seconds of the command."""
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch) / "protocol.model"
        path.write_text(text, "utf-8")
        options = ["--format", "json", "-j", "1", "--seconds", str(limit)]
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        done = subprocess.run(
            [sys.executable, "-c", _COMMAND, "prove", *options, str(path)],
            cwd=ROOT,
            env={**os.environ, "XDG_CACHE_HOME": cache},
            stdout=subprocess.PIPE,
            check=False,
        )
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
    seconds = after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime
    try:
        return json.loads(done.stdout)["files"][0]["proofs"][0], seconds
    except (ValueError, LookupError):
        return {"verdict": "no report", "arguments": []}, seconds


def _row(name: str, proof: dict[str, Any], seconds: float) -> str:
    salvaged = [each["partial"] for each in proof["arguments"] if each["partial"]]
    texts = [*(each["found"] for each in proof["arguments"]), *(e["proved"] for e in salvaged)]
    lines = sum(len(re.findall(r"\n  \S", each or "")) for each in texts)
    actions = ", ".join(str(each["open"]["action"]) for each in salvaged if each["open"])
    return f"| {name} | {proof['verdict']} | {seconds:.1f} | {lines} | {actions} |"


def main(arguments: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.unaided")
    parser.add_argument("names", nargs="+", metavar="NAME", help="a set, one of its files, a path")
    parser.add_argument("--limit", type=float, default=60, help="seconds for a proof; default 60")
    options = parser.parse_args(arguments)
    sets = cases()
    # Some names occur twice. The earlier set has them; the other file can be given by its path.
    known = {name: text for files in reversed(sets.values()) for name, text in files.items()}
    wanted: dict[str, Callable[[], str]] = {}
    for name in options.names:
        if name not in (*sets, *known) and not Path(name).is_file():
            parser.error(f"there is no set, protocol or file {name}")
        wanted |= sets.get(name) or {name: known.get(name, partial(_read, Path(name)))}
    print("| protocol | verdict | CPU s | lemmas proved | open action |\n|---|---|--:|--:|---|")
    proved = 0
    with tempfile.TemporaryDirectory() as cache:
        for name, text in wanted.items():
            proof, seconds = measure(text(), options.limit, cache)
            proved += proof["verdict"] == "proved"
            print(_row(name, proof, seconds), flush=True)
    print(f"\n{proved} of {len(wanted)} are proved")


if __name__ == "__main__":
    main()
