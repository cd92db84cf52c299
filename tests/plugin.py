"""The pytest plugin that applies the tiers, keeps the time budget and records durations."""

from __future__ import annotations

import random
import threading
import time
from collections import Counter, defaultdict
from collections.abc import Generator
from pathlib import Path
from typing import Any

import pytest
from attrs import define, field
from hypothesis import HealthCheck, settings

from tests import corpus, durations, tiers
from tests.seeds import NewSeeds
from tests.tiers import Sweep, Test, Tier
from tests.time_limit import time_limit

MARKS = (
    "always_in(tier, cases=None): runs in 'quick', 'ci' or 'full' whatever it costs",
    "slow: never runs in the quick tier",
    "full: an acceptance size; runs only in the rotation of the full tier",
    "protocol(path, only_if_changed=False): a case of a sweep; see tests/corpus.py",
)

LONGEST_IN_ROTATION = 240.0
"""The seconds after which a test of the rotation is stopped, so that others get their turn."""
GRACE_SECONDS = 20.0
"""How long a test may go on after the time budget is spent."""

NOT_STARTED = "left out: it does not fit into the time budget"
STOPPED = "stopped: it overran the time budget"

_EXPIRED = pytest.StashKey[threading.Event]()


def add_options(parser: pytest.Parser) -> None:
    """Declare the options of the tiers."""
    add = parser.getgroup("tiers", "tiers of tests (see tests/README.md)").addoption
    add("--ci", action="store_true", help="run the tier of .ci/run")
    add("--full", action="store_true", help="run the tier of .ci/run --full")
    add("--everything", action="store_true", help="run every test, however long it takes")
    add("--minutes", type=float, default=30.0, help="the time budget of --full (default: 30)")
    add("--seed", type=int, help="the seed of random tests and of the rotation (default: new)")
    add(
        "--random-seconds",
        type=float,
        default=15.0,
        help="how long each random test draws new cases (default: 15)",
    )
    add(
        "--record-durations",
        action="store_true",
        help="write the cost of the tests that run into tests/durations.json",
    )


def is_whole_suite(config: pytest.Config) -> bool:
    """Whether the command line names no tests, by path, keyword or mark."""
    no_paths = config.args_source is pytest.Config.ArgsSource.TESTPATHS
    return no_paths and not config.option.keyword and not config.option.markexpr


def install(config: pytest.Config) -> None:
    """Register the plugin, and configure Hypothesis for the tier."""
    for mark in MARKS:
        config.addinivalue_line("markers", mark)
    option = config.option
    if hasattr(config, "workerinput"):
        # All workers must arrive at the same tests in the same order.
        seed, deadline, changed, option.loadgroup = config.workerinput["tiers"]
    else:
        seed = random.randrange(10**4, 10**9) if option.seed is None else option.seed
        deadline = time.time() + 60 * option.minutes
        changed = sorted(map(str, corpus.changed())) if option.ci or option.full else []
    plugin = Tiers(config, seed, deadline, changed)
    config.pluginmanager.register(plugin, "tiers")

    if plugin.draws_new_seeds:
        option.hypothesis_seed = str(seed)
    settings.register_profile(
        "tier",
        deadline=None,  # The checker's speed varies too much with the model.
        derandomize=not plugin.draws_new_seeds,
        max_examples=200 if plugin.draws_new_seeds else 50,
        database=None,
        print_blob=True,
        suppress_health_check=[HealthCheck.too_slow],
    )
    settings.load_profile("tier")


@define(eq=False)
class Tiers:
    """The state of one process of a test run: the controller, or one of its workers.

    deadline   when the time budget of the full tier is spent, as `time.time()` counts
    changed    the paths of the protocols that have changed
    limits     for each test that may be left out for lack of time, the seconds it may take at most
    notes      lines about the selection, for the summary
    vanished   the ids in `durations.json` that belong to no test any more
    left_out   the ids of tests that the time budget has prevented or stopped, by the reason
    recorded   the CPU seconds of the tests that have run, with `--record-durations`
    """

    config: pytest.Config
    seed: int
    deadline: float
    changed: list[str]
    costs: dict[str, float] = field(factory=lambda: durations.read(durations.FILE))
    limits: dict[str, float] = field(factory=dict)
    notes: list[str] = field(factory=list)
    vanished: list[str] = field(factory=list)
    left_out: dict[str, list[str]] = field(factory=lambda: defaultdict(list))
    recorded: dict[str, float] = field(factory=dict)
    _cpu_at_start: float = 0.0
    _skipped: set[str] = field(factory=set)

    @property
    def draws_new_seeds(self) -> bool:
        option = self.config.option
        return option.full or option.everything or option.seed is not None

    @pytest.fixture
    def new_seeds(self) -> NewSeeds:
        """Seeds that differ in each run. A test that asks for them belongs to the full tier."""
        return NewSeeds(self.seed, self.config.option.random_seconds)

    # --- selection ---

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
        option = self.config.option
        item_of = dict(zip(self._describe(items), items, strict=True))
        tests = list(item_of)
        if is_whole_suite(self.config):
            self.vanished = sorted(self.costs.keys() - {test.id for test in tests})

        if option.everything:
            chosen = tests
        elif option.full:
            chosen = self._arrange_full_run(item_of)
        elif is_whole_suite(self.config) and not option.accept:
            chosen = self._select(tests, Tier.CI if option.ci else Tier.QUICK)
        else:
            chosen = self._named(tests)

        kept = set(chosen)
        self.config.hook.pytest_deselected(items=[item_of[t] for t in tests if t not in kept])
        items[:] = [item_of[test] for test in chosen]

    def _describe(self, items: list[pytest.Item]) -> list[Test]:
        pinned = _pinned_tiers(items)
        tests = []
        for item in items:
            sweep, changed = None, False
            if (mark := item.get_closest_marker("protocol")) is not None:
                path: Path = mark.args[0]
                covers = path in corpus.COVERING and not mark.kwargs.get("only_if_changed")
                sweep = Sweep.COVERING if covers else Sweep.OTHER
                changed = str(path) in self.changed
            test = Test(
                item.nodeid,
                measured=self.costs.get(item.nodeid),
                always_in=pinned.get(item),
                slow=item.get_closest_marker("slow") is not None,
                large=item.get_closest_marker("full") is not None,
                random="new_seeds" in getattr(item, "fixturenames", ()),
                sweep=sweep,
                changed=changed,
            )
            tests.append(test)
        return tests

    def _select(self, tests: list[Test], tier: Tier) -> list[Test]:
        chosen = tiers.select(tests, tier)
        seconds = sum(test.cost for test in chosen)
        self.notes.append(
            f"{tier.name.lower()} tier: {len(chosen):,} of {len(tests):,} tests, "
            f"measured at {seconds:.0f} CPU seconds (budget: {tiers.BUDGETS[tier]:.0f})"
        )
        if self.changed:
            due = {test for test in tests if test.changed and not test.large}
            self.notes.append(
                f"changed protocols: {len(self.changed)}; "
                f"{len(due - set(chosen))} of their {len(due)} tests are left to --full"
            )
        return chosen

    def _named(self, tests: list[Test]) -> list[Test]:
        """All tests, except for large and random ones whose function is not named itself."""
        named = {each.partition("::")[2].partition("[")[0] for each in self.config.args}
        chosen = [
            test
            for test in tests
            if not (test.large or test.random) or test.function.partition("::")[2] in named
        ]
        if len(chosen) < len(tests):
            count = len(tests) - len(chosen)
            self.notes.append(f"{count:,} large or random tests run only with --everything")
        return chosen

    def _arrange_full_run(self, item_of: dict[Test, pytest.Item]) -> list[Test]:
        run = tiers.full_run(list(item_of), self.seed)
        self.limits |= {test.id: float("inf") for test in run.regular}
        self.limits |= {test.id: LONGEST_IN_ROTATION for test in run.rotation}
        for test in run.rotation:
            # A group starts as a whole, at its first member. These must not start that early.
            if item_of[test].get_closest_marker("xdist_group") is not None:
                item_of[test].add_marker(pytest.mark.xdist_group("rotation"))
        self.notes.append(
            f"full tier: {len(run.required):,} required tests, then {len(run.regular):,} "
            f"random and regular ones, then {len(run.rotation):,} in rotation"
        )
        return [*run.required, *run.regular, *run.rotation]

    # --- the time budget, and measuring ---

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_setup(self, item: pytest.Item) -> None:
        if self.config.option.record_durations:
            self._cpu_at_start = durations.cpu_seconds()
        if item.nodeid in self.limits:
            available = min(self.limits[item.nodeid], self.deadline - time.time())
            if self.costs.get(item.nodeid, durations.UNLISTED) > available:
                pytest.skip(NOT_STARTED)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_call(self, item: pytest.Item) -> Generator[None, None, None]:
        if item.nodeid not in self.limits:
            return (yield)
        seconds = min(self.limits[item.nodeid], self.deadline - time.time() + GRACE_SECONDS)
        item.stash[_EXPIRED] = threading.Event()
        with time_limit(seconds, item.stash[_EXPIRED]):
            return (yield)

    @pytest.hookimpl(wrapper=True)
    def pytest_runtest_makereport(
        self, item: pytest.Item
    ) -> Generator[None, pytest.TestReport, pytest.TestReport]:
        report = yield
        if report.when == "call" and _EXPIRED in item.stash and item.stash[_EXPIRED].is_set():
            # The interruption may surface as any error, for example inside a call of Z3.
            report.outcome = "skipped"
            report.longrepr = (str(item.path), 0, STOPPED)
        seeds = getattr(item, "funcargs", None) and item.funcargs.get("new_seeds")
        if report.failed and seeds:
            command = f"pytest '{item.nodeid}' --seed {seeds.current} --random-seconds 0"
            report.sections.append(("to repeat the failing case", command))
        if report.when == "teardown" and self.config.option.record_durations:
            report.cpu_seconds = durations.cpu_seconds() - self._cpu_at_start
        return report

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        if report.skipped:
            reason = report.longrepr[2] if isinstance(report.longrepr, tuple) else ""
            reason = reason.removeprefix("Skipped: ")
            if reason in (NOT_STARTED, STOPPED):
                self.left_out[reason].append(report.nodeid)
            # The time of a stopped test is a lower bound, and worth keeping.
            if reason != STOPPED:
                self._skipped.add(report.nodeid)
        if hasattr(report, "cpu_seconds") and report.nodeid not in self._skipped:
            self.recorded[report.nodeid] = report.cpu_seconds

    # --- workers, and the summary ---

    @pytest.hookimpl(optionalhook=True)
    def pytest_configure_node(self, node: Any) -> None:
        grouped = self.config.option.dist == "loadgroup"
        node.workerinput["tiers"] = (self.seed, self.deadline, self.changed, grouped)

    @pytest.hookimpl(optionalhook=True)
    def pytest_testnodedown(self, node: Any) -> None:
        output = getattr(node, "workeroutput", {})  # A worker that has crashed has none.
        self.notes, self.vanished = output.get("tiers", (self.notes, self.vanished))

    def pytest_sessionfinish(self) -> None:
        if hasattr(self.config, "workerinput"):
            self.config.workeroutput["tiers"] = (self.notes, self.vanished)
        elif self.config.option.record_durations:
            for node_id in self.vanished:
                del self.costs[node_id]
            self.vanished = []
            durations.write(self.costs | self.recorded, durations.FILE)

    def pytest_report_header(self) -> list[str]:
        return [f"seed: {self.seed}"] if self.draws_new_seeds else []

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        lines = list(self.notes)
        if self.draws_new_seeds:
            lines.append(f"seed: {self.seed} (repeat with --seed {self.seed})")
        if not_started := self.left_out[NOT_STARTED]:
            files = Counter(node_id.partition("::")[0] for node_id in not_started)
            lines.append(f"{len(not_started):,} tests were left out for lack of time:")
            lines += [f"  {count:5} {file}" for file, count in files.most_common()]
        lines += [f"stopped for lack of time: {node_id}" for node_id in self.left_out[STOPPED]]
        if self.vanished:
            lines.append(
                f"{len(self.vanished):,} entries of durations.json belong to no test, such as "
                f"{self.vanished[0]}; --record-durations removes them"
            )
        for line in lines:
            terminalreporter.write_line(line)


def _pinned_tiers(items: list[pytest.Item]) -> dict[pytest.Item, Tier]:
    """The tier that the mark `always_in` gives to each item.

    With `cases=N` the mark applies to at most N cases of each function, evenly spaced.
    """
    functions: dict[str, list[tuple[pytest.Item, pytest.Mark]]] = defaultdict(list)
    for item in items:
        if (mark := item.get_closest_marker("always_in")) is not None:
            functions[item.nodeid.partition("[")[0]].append((item, mark))
    pinned = {}
    for cases in functions.values():
        count = min(cases[0][1].kwargs.get("cases", len(cases)), len(cases))
        for number in range(count):
            item, mark = cases[number * len(cases) // count]
            pinned[item] = Tier[mark.args[0].upper()]
    return pinned
