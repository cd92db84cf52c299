"""Prints how often each adviser is called and has something to say, and its processor time.

python -m benchmarks.search.advisers modelcheck/frontends/starters/*.model
"""

from __future__ import annotations

import argparse
import time
from collections import defaultdict
from collections.abc import Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any
from unittest.mock import patch

from attrs import define, evolve

import modelcheck
from modelcheck.explaining.adviser_loop import Adviser, run_advisers


@define
class Usage:
    """How often an adviser was called and had something to say, and its processor seconds.

    The seconds include those of the advisers that explain its own searches.
    """

    calls: int = 0
    results: int = 0
    seconds: float = 0.0


@contextmanager
def counting() -> Iterator[dict[str, Usage]]:
    """Measure the advisers that run in the block, by their names."""
    usages = defaultdict[str, Usage](Usage)

    def counted(adviser: Adviser[Any, Any], *arguments: Any) -> object:
        usage = usages[adviser.name]
        usage.calls += 1
        began = time.process_time()
        try:
            value = adviser.advise(*arguments)
        finally:
            usage.seconds += time.process_time() - began
        usage.results += value is not None
        return value

    def run(advisers: Iterable[Adviser[Any, Any]], *rest: Any) -> object:
        return run_advisers((evolve(a, advise=partial(counted, a)) for a in advisers), *rest)

    with ExitStack() as patches:
        for module in ("advisers", "explanations", "file_advisers"):
            patches.enter_context(patch(f"modelcheck.explaining.{module}.run_advisers", run))
        yield usages


def main() -> None:
    """Check the files on the command line, and print a table in Markdown."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+", metavar="FILE")
    files = parser.parse_args().files
    began = time.process_time()
    with counting() as usages:
        for file in files:
            modelcheck.check(file, threads=1)
    print("| adviser | calls | results | CPU s |\n|---|--:|--:|--:|")
    for name, usage in sorted(usages.items(), key=lambda item: -item[1].seconds):
        print(f"| {name} | {usage.calls} | {usage.results} | {usage.seconds:.2f} |")
    print(f"| all work, with the searches | | | {time.process_time() - began:.2f} |")


if __name__ == "__main__":
    main()
