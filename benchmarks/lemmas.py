"""How well lemmas are found, on the proofs of `protocols/`. Prints a table and a total.

python -m benchmarks.lemmas found                  each line `by pdr`, without any lemma
python -m benchmarks.lemmas suggested              one lemma taken out, suggestions accepted
python -m benchmarks.lemmas found commit/two_phase this file only
"""

from __future__ import annotations

import argparse
import re
import tempfile
import time
from collections.abc import Container, Iterator, Sequence
from pathlib import Path

from modelcheck import api
from modelcheck.results.proof import ProofResult, ProofVerdict
from modelcheck.solver.queries import ProofOptions

PROTOCOLS = Path(__file__).resolve().parents[1] / "protocols"

MOST_SUGGESTIONS = 3

_USING = re.compile(r"by induction\s+using\s+([\w.]+(?:,\s*[\w.]+)*)")


def proofs(path: str) -> Iterator[tuple[str, str]]:
    """The proofs of a file that use lemmas: the name, and the file without its other proofs."""
    text = (PROTOCOLS / f"{path}.model").read_text("utf-8")
    blocks = list(re.finditer(r"^(?:##.*\n)*proof (\w+)\n(?: .*\n)+", text, re.MULTILINE))
    for block in blocks:
        text = text.replace(block[0], "")
    return ((each[1], f"{text}\n{each[0]}") for each in blocks if lemmas(each[0]))


def lemmas(text: str) -> list[str]:
    """The names after `using`, each once."""
    return list(dict.fromkeys(re.findall(r"[\w.]+", " ".join(_USING.findall(text)))))


def proved(text: str, settings: ProofOptions) -> ProofResult:
    """What comes of the only proof of a file."""
    with tempfile.TemporaryDirectory() as scratch:
        path = Path(scratch) / "protocol.model"
        path.write_text(text, "utf-8")
        (result,) = api.load_file(path).prove(options=settings)
    return result


def without(text: str, gone: Container[str], method: str = "induction") -> str:
    """With these lemmas after no `using`. The proof's model lacks them then, and their `let`s."""

    def rest(using: re.Match[str]) -> str:
        names = [each for each in lemmas(using[0]) if each not in gone]
        return f"by {method}" + (f" using {', '.join(names)}" if names else "")

    return _USING.sub(rest, text)


def suggestions(text: str, settings: ProofOptions) -> int | None:
    """How many must be accepted for the proof to go through; None if the first few do not do."""
    for accepted in range(MOST_SUGGESTIONS + 1):
        result = proved(text, settings)
        if result.verdict is ProofVerdict.PROVED:
            return accepted
        number, line = next(
            (n, e)
            for n, e in enumerate(result.goal_results)
            if e.verdict is not ProofVerdict.PROVED
        )
        suggestion = line.counterexample and line.counterexample.suggestion
        if not suggestion:
            return None
        name = suggestion.text.split()[1]
        end = list(re.finditer(r"by induction( using)?", text))[number]
        using = f"by induction using {name}{',' if end[1] else ''}"
        text = f"{text[: end.start()]}{using}{text[end.end() :]}\n{suggestion.text}\n"
    return None


def main(arguments: Sequence[str] | None = None) -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.lemmas")
    parser.add_argument("what", choices=["found", "suggested"])
    parser.add_argument(
        "files", nargs="*", metavar="FILE", help="as `commit/two_phase`; default all"
    )
    parser.add_argument("--limit", type=float, default=60, help="seconds for a case; default 60")
    parser.add_argument("--keep", nargs="+", default=[], metavar="LEMMA", help="leave these in")
    options = parser.parse_args(arguments)
    every = sorted(f"{each.parent.name}/{each.stem}" for each in PROTOCOLS.glob("*/*.model"))
    good = total = 0
    print("| file | proof | lemmas | result | s |\n|---|---|---|---|--:|")
    for path in options.files or every:
        for name, text in proofs(path):
            names = [each for each in lemmas(text) if each not in options.keep]
            for gone in [names] if options.what == "found" else [[each] for each in names]:
                began, settings = time.monotonic(), ProofOptions().within(options.limit)
                if options.what == "found":
                    standing = proved(without(text, gone, "pdr"), settings).verdict
                    result, mended = standing.value, standing is ProofVerdict.PROVED
                else:
                    count = suggestions(without(text, gone), settings)
                    result, mended = f"{count} suggested" if count else "no proof", bool(count)
                    if count == 0:
                        result, gone = "not needed", []
                good, total = good + mended * len(gone), total + len(gone)
                shown = gone[0] if len(gone) == 1 else len(gone)
                seconds = time.monotonic() - began
                print(f"| {path} | {name} | {shown} | {result} | {seconds:.1f} |", flush=True)
    print(f"\n{good} of {total} lemmas that were taken out were made up for")


if __name__ == "__main__":
    main()
