"""Compares many drawn protocols, in parts: what has been done stands in a file.

    python -m tests.fuzz.second.many FILE --models 10000 --seconds 3000

goes on behind the last model in FILE, for so long, and says what was found and drawn so far.
"""

from __future__ import annotations

import argparse
import gc
import json
import re
import time
from bisect import bisect_left
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path
from typing import Any

from .compare import Result, differences, small, tier
from .kinds import BagOf, MapTo, SeqOf, SetOf, bits, size
from .protocol import Protocol

CONSTRUCT = re.compile(r"\b(?![pqr]\w\b)[a-z]{2,}\b|[-+:]=|\+\+|\.\.")
"""In a text whose names have one letter and a number, or are short and begin with p, q or r."""

SIZES = 1, 2, 62, 63, 64, 65, 99, 100, 999, 1000, 5000
WIDTHS = 1, 2, 10, 40, 62, 64, 100, 200


def among(size: int, ends: tuple[int, ...]) -> str:
    """Between which of some numbers one lies."""
    place = bisect_left(ends, size)
    least = ends[place - 1] + 1 if place else 0
    most = ends[place] if place < len(ends) else "..."
    return f"{least:>4} to {most}" if least != most else f"{most:>4}"


def row(number: int) -> dict[str, Any]:
    """What came of a model, and what is in it."""
    protocol, right = small(number)
    return {
        "number": number,
        "different": differences(protocol, right),
        "steps": right.generated,
        "has": sorted(set(contents(protocol, right))),
    }


def contents(protocol: Protocol, right: Result) -> Iterator[str]:
    """The sizes and constructs of a protocol, and the errors of the model that it shows."""
    yield from (f"construct {each}" for each in CONSTRUCT.findall(protocol.model()))
    yield from (f"choices in a head: {among(each, SIZES)}" for each in protocol.heads)
    yield "code written for level {}, compiled at {}".format(*tier(protocol))
    taken = 0
    for variable in protocol.variables:
        kind = variable.kind
        taken += bits(kind) * (size(variable.each) if variable.each else 1)
        while isinstance(kind, MapTo):
            yield f"keys of a map: {among(size(kind.key), SIZES)}"
            kind = kind.to
        if isinstance(kind, SetOf | BagOf | SeqOf):
            yield f"values in a collection: {among(size(kind.of), SIZES)}"
            yield f"bits of an element: {among(bits(kind.of), WIDTHS)}"
    yield f"words of a state: {among(-(-taken // 64), WIDTHS)}"
    for name, (verdict, _) in right.found.items():
        yield f"{'property' if name[0] == 'P' else name} {verdict}"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("file", type=Path)
    parser.add_argument("--models", type=int, default=10_000)
    parser.add_argument("--seconds", type=float, default=600)
    parser.add_argument("-j", type=int, help="processes; by default one for each processor")
    parser.add_argument("--first", type=int, default=0, help="where a new file begins")
    options = parser.parse_args()
    gc.set_threshold(50_000, 20, 100)  # as in conftest.py
    options.file.touch()
    rows = [json.loads(line) for line in options.file.read_text("utf-8").splitlines()]
    first = rows[-1]["number"] + 1 if rows else options.first
    end = time.monotonic() + options.seconds
    with options.file.open("a", encoding="utf-8") as file, ProcessPoolExecutor(options.j) as pool:
        for one in pool.map(row, range(first, options.models)):
            rows.append(one)
            print(json.dumps(one), file=file, flush=True)
            if time.monotonic() > end:
                break
        pool.shutdown(cancel_futures=True)
    shares = Counter(each for one in rows for each in one["has"])
    for each, many in sorted(shares.items()):
        print(f"{100 * many / len(rows):5.1f} %  {each}")
    print(f"{len(rows):,} models, {sum(one['steps'] for one in rows):,} steps")
    for one in rows:
        if one["different"]:
            print(f"model {one['number']} differs: {', '.join(one['different'])}")


if __name__ == "__main__":
    main()
