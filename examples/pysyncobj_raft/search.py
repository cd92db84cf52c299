"""Drives the release of PySyncObj that is installed, and prints the report. See README.md."""

import argparse
import sys

import modelcheck
from examples.pysyncobj_raft.raft_adapter import LENGTH, TERMS, RaftAdapter


def search(restarts=True, match_index=True, patched=False, **options):
    """Return the result of `drive`, whatever its status."""
    try:
        return modelcheck.drive(
            "consensus/raft",
            "two_terms",
            RaftAdapter,
            restarts,
            match_index,
            patched,
            settings={"TERMS": TERMS, "LENGTH": LENGTH},
            waive=() if restarts else ("restart",),
            **options,
        )
    except (modelcheck.Mismatch, modelcheck.Undecided) as error:
        return error.result


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--no-restarts", dest="restarts", action="store_false")
    parser.add_argument("--no-match-index", dest="match_index", action="store_false")
    parser.add_argument("--patched", action="store_true", help="ignore stale acknowledgements")
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--steps", type=int, default=20_000, help="the budget in events")
    parser.add_argument("--schedule", nargs="+", help="run only these events")
    result = search(**vars(parser.parse_args()))
    print(result)
    return {"pass": 0, "fail": 1, "undecided": 3}[result.status.value]


if __name__ == "__main__":
    sys.exit(main())
