"""The command line that the workloads share."""

import argparse
from pathlib import Path


def workload_options(description: str) -> argparse.Namespace:
    """Parse the command line into `log`, `events`, `bug` and `seed`."""
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("log", type=Path, help="the file to write")
    parser.add_argument("--events", type=int, default=2000, help="the least number of lines")
    parser.add_argument("--bug", help="switch on an entry of bugs.toml")
    parser.add_argument("--seed", type=int, default=0, help="the seed of the random choices")
    return parser.parse_args()


class LogFile:
    """A new, empty log file, whose lines can be counted while other processes append to it."""

    def __init__(self, path: Path) -> None:
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(b"")
        self.path = path

    def __len__(self) -> int:
        return self.path.read_bytes().count(b"\n")
