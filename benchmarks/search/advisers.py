"""Prints how often each adviser is called and has something to say, and its processor time.

python -m benchmarks.search.advisers modelcheck/frontends/starters/*.model
"""

from __future__ import annotations

import argparse
import time

import modelcheck
from modelcheck.explaining.adviser_loop import USAGE


def main() -> None:
    """Check the files on the command line, and print a table in Markdown."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("files", nargs="+", metavar="FILE")
    files = parser.parse_args().files
    began = time.process_time()
    for file in files:
        modelcheck.check(file, threads=1)
    print("| adviser | calls | results | CPU s |\n|---|--:|--:|--:|")
    for name, usage in sorted(USAGE.items(), key=lambda item: -item[1].seconds):
        print(f"| {name} | {usage.calls} | {usage.results} | {usage.seconds:.2f} |")
    print(f"| all work, with the searches | | | {time.process_time() - began:.2f} |")


if __name__ == "__main__":
    main()
