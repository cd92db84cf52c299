"""Finds the checks whose command takes much longer than start-up, one compilation and the search.

    python -m benchmarks.cliffs                # every shipped check and starter, 200 random models
    python -m benchmarks.cliffs --sample 40    # a seeded sample of them
    python -m benchmarks.cliffs --only kafka   # those whose name matches a regular expression
    python -m benchmarks.cliffs --log FILE     # saves each result, and resumes from the file

Each check is a first run of `modelcheck check FILE CHECK -j1`, in processor time. The commands
share one process, and the start-up, measured once, is added to each. They also share the cache, so
only the first check of a file pays for parsing it. A search ends at `--states`.
The table lists the checks with the highest ratio, and the phases of `--stats` that explain it.
"""

from __future__ import annotations

import argparse
import gc
import io
import json
import os
import re
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import redirect_stderr, redirect_stdout
from pathlib import Path
from random import Random
from statistics import median
from typing import Any, NamedTuple
from unittest.mock import patch

from benchmarks.waiting import warmed
from benchmarks.warm import ROOT
from modelcheck import api
from modelcheck.cli import collect_garbage_rarely, program
from modelcheck.model.effort import Effort, effort_so_far
from modelcheck.results.outcome import Outcome
from tests.fuzz.generate import generate
from tests.fuzz.generate.generated import MAIN

RANDOM_MODELS = 200
_MOST_SECONDS = 8
"""The limit on states lets a level finish, which takes minutes in a few of the random models."""

PHASES = ("reading", "guessing", "compiling", "searching", "concluding", "other")


class Case(NamedTuple):
    """A check by its name, or the seed of a random model that is generated when it is needed."""

    name: str
    path: Path
    check: str | int


class Cost(NamedTuple):
    """The work of one command, and the seconds of its last compilation and search."""

    name: str
    effort: Effort
    needed: float

    def ratio(self, start_up: float) -> float:
        """Return the whole command as a multiple of what it cannot avoid."""
        return (start_up + self.effort.seconds) / (start_up + self.needed)


def _processor_time() -> float:
    return time.process_time() + sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


def shipped_checks() -> Iterator[Case]:
    """Yield each check of the protocols and starters."""
    for folder in ("protocols", "modelcheck/starters"):
        for path in sorted((ROOT / folder).rglob("*.model")):
            for check in _check_names(path):
                yield Case(f"{path.parent.name}/{path.stem} {check}", path, check)


def random_checks(scratch: Path) -> Iterator[Case]:
    """Yield the first check of each random model, whose file will be below `scratch`."""
    for seed in range(RANDOM_MODELS):
        yield Case(f"random model {seed}", scratch / f"random_{seed}" / MAIN, seed)


def _check_names(path: Path) -> list[str]:
    return re.findall(r"^check (\w+)", path.read_text("utf-8"), flags=re.M)


def _write_random_model(seed: int, folder: Path) -> None:
    for name, text in generate(seed).files.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(text, "utf-8")


def measure(case: Case, states: int) -> Cost | None:
    """Run one command in this process; None if its model is rejected."""
    name, path, check = case
    if isinstance(check, int):
        _write_random_model(check, path.parent)
        check = _check_names(path)[0]
    outcomes, check_with = list[Outcome](), api.check_with

    def noting(*arguments: Any) -> Outcome:
        outcomes.append(check_with(*arguments))
        return outcomes[-1]

    words = ["check", str(path), check, "-j1", "--hunt", "off", "--states", str(states)]
    words += ["--seconds", str(_MOST_SECONDS)]
    # A command in a process of its own would neither free nor examine what earlier ones have left.
    gc.collect()
    gc.freeze()
    began = effort_so_far()
    with (
        patch.object(api, "check_with", noting),
        # After a limit the command tries smaller instances, which is work that the user gains from.
        patch("modelcheck.commands.check.is_too_large", lambda _: False),
        redirect_stdout(io.StringIO()),
        redirect_stderr(io.StringIO()),
    ):
        program.main(words, standalone_mode=False)
    effort = effort_so_far().since(began)
    if not outcomes:
        return None
    stats = outcomes[0].stats
    needed = stats.seconds + (stats.measured.compile if stats.measured else 0.0)
    return Cost(name, effort, needed)


def survey(cases: Iterable[Case], states: int, log: Path) -> Iterator[Cost]:
    """Yield the cost of each check: from `log` if it is there, or else measured and appended."""
    log.touch()
    rows = map(json.loads, log.read_text("utf-8").splitlines())
    known = {name: Cost(name, Effort(*effort), needed) for name, effort, needed in rows}
    for case in cases:
        if (cost := known.get(case.name)) is not None:
            yield cost
        elif (cost := measure(case, states)) is not None:
            with log.open("a", encoding="utf-8") as file:
                print(json.dumps(cost), file=file)
            yield cost


def _add_comment(model: Path) -> None:
    """Make the next command parse a file again, and so load the parser, as any first run does."""
    model.write_text(model.read_text("utf-8") + "# edited\n", "utf-8")


def _start_up(cache: Path, model: Path) -> float:
    """Return the processor seconds of a command whose tiny model is compiled already."""
    _add_comment(model)
    began = _processor_time()
    command = [sys.executable, "-m", "modelcheck", "check", str(model), "-j1"]
    subprocess.run(command, env=os.environ | {"XDG_CACHE_HOME": str(cache)}, capture_output=True)
    return _processor_time() - began


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__.partition("\n")[0])
    parser.add_argument("--sample", type=int, help="only this many checks")
    parser.add_argument("--seed", type=int, default=0, help="chooses the sample")
    parser.add_argument("--only", default="", help="only names that match this regular expression")
    parser.add_argument("--log", type=Path, help="the file of the results so far")
    parser.add_argument("--states", type=int, default=50_000)
    parser.add_argument("--rows", type=int, default=10)
    options = parser.parse_args()
    collect_garbage_rarely()
    with tempfile.TemporaryDirectory() as folder:
        scratch = Path(folder)
        cases = [*shipped_checks(), *random_checks(scratch)]
        cases = [each for each in cases if re.search(options.only, each.name)]
        # In a random order, a survey that is interrupted is still a fair sample.
        cases = Random(options.seed).sample(cases, options.sample or len(cases))
        cache = warmed(ROOT, scratch).warm_cache
        start_up = _start_up(cache, scratch / "warm.model")
        os.environ.update(XDG_CACHE_HOME=str(cache), MODELCHECK_BACKGROUND_COMPILE="off")
        with patch.multiple(time, perf_counter=_processor_time, monotonic=_processor_time):
            # The imports are start-up.
            _add_comment(scratch / "warm.model")
            measure(Case("", scratch / "warm.model", "c"), options.states)
            costs = list(survey(cases, options.states, options.log or scratch / "log"))
    costs.sort(key=lambda cost: -cost.ratio(start_up))
    print(f"| check | ratio | needed, s | searches | compilations | {' | '.join(PHASES)} |")
    print("|---|" + "--:|" * (4 + len(PHASES)))
    for cost in costs[: options.rows]:
        counts = f"{cost.effort.searches} | {cost.effort.compilations}"
        phases = " | ".join(f"{getattr(cost.effort, each):.2f}" for each in PHASES)
        ratio = cost.ratio(start_up)
        print(f"| {cost.name} | {ratio:.1f} | {cost.needed:.2f} | {counts} | {phases} |")
    typical = median(cost.ratio(start_up) for cost in costs)
    print(f"\n{len(costs)} checks; start-up {start_up:.2f} s; median ratio {typical:.2f}")
    return 0


if __name__ == "__main__":
    sys.exit(main())
