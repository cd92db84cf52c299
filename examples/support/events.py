"""Writes the log that `modelcheck conform` reads: one line of JSON for each step.

All processes append to one file. That gives the order in which the steps took effect only because
the workloads make one call at a time. A concurrent system needs a `time` interval on each line.
"""

import json
import logging
from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path

_logger = logging.getLogger("events")
_logger.setLevel(logging.INFO)
_logger.propagate = False


def log_step(step: str, **fields: object) -> None:
    """Log a step of the model, with fields such as `args`, `after` and `key`."""
    _logger.info(json.dumps({"step": step, **fields}))


@contextmanager
def logging_to(path: Path) -> Iterator[None]:
    """Append the steps of this process, and of those that it forks, to a file."""
    with closing(logging.FileHandler(path, encoding="utf-8")) as handler:
        _logger.addHandler(handler)
        try:
            yield
        finally:
            _logger.removeHandler(handler)
