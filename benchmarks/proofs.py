"""Proves the protocols of `proofs/`, with their lemmas and without, and prints a table.

    python -m benchmarks.proofs                    all files, at most a minute for each proof
    python -m benchmarks.proofs lock_server paxos  these files
    python -m benchmarks.proofs --by-hand          only with their lemmas

See proofs/README.md for what is measured.
"""

from __future__ import annotations

import argparse
import json
import re
import sys
import tempfile
from collections.abc import Sequence
from pathlib import Path

from benchmarks.measure import Failed, run

FILES = {path.stem: path for path in sorted(Path(__file__).with_suffix("").glob("*.model"))}

MYPYVY = {
    "client_server": ("0.52", "-"),
    "consensus_epr": ("0.57", "gives up"),
    "firewall": ("0.52", "gives up"),
    "flexible_paxos": ("0.67", "-"),
    "lock_server": ("0.77", "2.5"),
    "multi_paxos": ("0.77", "-"),
    "paxos": ("0.67", "-"),
    "ring_election": ("0.57", "9.0"),
    "ring_election_one_sort": ("0.52", "17.5, or over 60"),
    "sharded_store": ("0.52", "2.2"),
    "sharded_store_no_lost_keys": ("0.57", "gives up"),
    "sharded_store_retransmit": ("0.67", "-"),
    "toy_consensus_epr": ("0.57", "gives up"),
    "toy_consensus_forall": ("0.52", "1.9"),
    "toy_leader_consensus_forall": ("0.57", "53.9, or over 60"),
}
"""Seconds of `verify` and of `updr` on mypyvy's own files, on another machine."""

_GRACE_SECONDS = 10
"""For a command to start, and to report that its time is up."""


def without_lemmas(text: str) -> str:
    """The file with `by pdr`, and without the lemmas and their `let`s: all from goal to proof."""
    text = re.sub(r"(?ms)^(invariant .*?\n\n).*^(?=proof )", r"\1", text)
    return re.sub(r"by induction using.*(\n {4}.*)*", "by pdr", text)


def measure(text: str, limit: float) -> tuple[str, str, str]:
    """The verdict, the seconds of the whole command, and the lemmas that it was given or found."""
    command = [sys.executable, "-m", "modelcheck", "prove", "--format", "json", "-j", "1"]
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch) / "protocol.model"
        path.write_text(text, "utf-8")
        try:
            done = run(
                [*command, "--seconds", str(limit), str(path)], Path.cwd(), limit + _GRACE_SECONDS
            )
            (proof,) = json.loads(done.output)["files"][0]["proofs"]
        except (Failed, ValueError, LookupError) as error:
            print(f"no report: {error}", file=sys.stderr)
            return "no report", "-", "-"
    (line,) = proof["arguments"]
    count = len(line["lemmas"]) or len(re.findall(r"\n  \S", line["found"] or ""))
    return proof["verdict"], f"{done.seconds:.1f}", str(count)


def main(arguments: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.proofs")
    parser.add_argument("names", nargs="*", metavar="NAME", help="files of proofs/; default all")
    parser.add_argument("--by-hand", action="store_true", help="do not try without the lemmas")
    parser.add_argument("--limit", type=float, default=60, help="seconds for a proof; default 60")
    options = parser.parse_args(arguments)
    if unknown := [name for name in options.names if name not in FILES]:
        parser.error(f"there is no {unknown[0]}; there are {', '.join(FILES)}")
    heads = ["protocol", "with lemmas", "s", "lemmas", "mypyvy verify, s"]
    heads += [] if options.by_hand else ["by pdr", "s", "lemmas found", "mypyvy updr, s"]
    print(f"| {' | '.join(heads)} |\n|---|" + "---|--:|--:|--:|" * (len(heads) // 4))
    for name in options.names or FILES:
        text = FILES[name].read_text("utf-8")
        verify, updr = MYPYVY.get(name, ("-", "-"))
        cells = [name, *measure(text, options.limit), verify]
        if not options.by_hand:
            cells += [*measure(without_lemmas(text), options.limit), updr]
        print(f"| {' | '.join(cells)} |", flush=True)


if __name__ == "__main__":
    main()
