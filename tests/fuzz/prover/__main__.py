"""Compares the protocols of the seeds from FIRST up to LAST. Exits with 1 if there is a finding."""

from __future__ import annotations

import sys
import time
from collections import Counter

from .comparison import WHOLE_PIPELINE_EVERY, compare_seed
from .counts import compare_counts, draw_counts
from .protocols import draw
from .shortcuts import compare_shortcuts
from .without_blocks import compare_default, without_block


def main(first: int, last: int) -> int:
    counts = Counter[str](findings=0)
    for seed in range(first, last + 1):
        default = compare_default(seed, whole_pipeline=seed % WHOLE_PIPELINE_EVERY == 0)
        for family, result, draw_again in (
            ("", compare_seed(seed), draw),
            ("", default, without_block),
            ("counts: ", compare_counts(seed), draw_counts),
            ("shortcuts: ", compare_shortcuts(seed), draw),
        ):
            named = {family + name: count for name, count in result.counts.items()}
            counts.update(named, findings=len(result.findings))
            if result.findings:
                drawn = draw_again(seed)
                print(f"--- seed {seed}, without {list(drawn.without)}", *result.findings, sep="\n")
                print(drawn.text, flush=True)
    for name, count in sorted(counts.items()):
        print(f"{count:7,} {name}")
    print(f"{time.process_time():7,.0f} seconds of processor time")
    return 1 if counts["findings"] else 0


if __name__ == "__main__":
    sys.exit(main(int(sys.argv[1]), int(sys.argv[2])))
