"""Options and settings that all tests share."""

from __future__ import annotations

import faulthandler
import gc
import os
import signal
import tempfile
from collections.abc import Iterator
from contextlib import nullcontext
from math import inf
from pathlib import Path
from types import ModuleType

import pytest

from modelcheck.engines.native.options import Hunting
from tests import corpus
from tests.uncached import reusing_fragments, uncached

pytest_plugins = [
    "pytester",
    "tests.seeds",
    "tests.samples",
    "tests.selection",
    "tests.resuming",
    "tests.processor_time",
]

# Expected output is as wide as where there is no terminal, whatever the tests are run in.
os.environ["COLUMNS"] = "100"

# Graphs of states are millions of tuples without a cycle: to look for cycles often is wasted time.
gc.set_threshold(50_000, 20, 100)


def pytest_configure(config: pytest.Config) -> None:
    """A run begins with an empty cache of its own, which its workers share."""
    if not hasattr(config, "workerinput"):
        folder = tempfile.TemporaryDirectory(ignore_cleanup_errors=True)
        os.environ["XDG_CACHE_HOME"] = folder.name
        config.add_cleanup(folder.cleanup)


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--accept", action="store_true", help="write what came out into the golden files"
    )


def pytest_make_parametrize_id(val: object) -> str | None:
    """Name a model of the corpus by its stem, so that a test has the same id in every checkout."""
    is_model = isinstance(val, str) and val.startswith(str(corpus.FOLDER))
    return Path(val).stem if is_model else None


@pytest.fixture(autouse=True)
def _long_tests_are_not_dumped(request: pytest.FixtureRequest) -> None:
    """Cancel the dump of `faulthandler_timeout` for a test that has a time limit of its own.

    The dump reads the frames of running threads without a lock, and has crashed a healthy test.
    """
    if request.node.get_closest_marker("timeout") is not None:
        faulthandler.cancel_dump_traceback_later()


@pytest.fixture(autouse=True)
def _long_tests_check_more_states(request: pytest.FixtureRequest) -> Iterator[None]:
    """Let the interpreter test more states of each native search than a command has time for."""
    with pytest.MonkeyPatch.context() as patch:
        is_of_engines = request.node.nodeid.startswith(("tests/differential", "tests/fuzz"))
        if is_of_engines and any(map(request.node.get_closest_marker, ("nightly", "fuzzer"))):
            patch.setattr("modelcheck.engines.search.spot_check.STATES", 128)
        yield


@pytest.fixture(autouse=True, scope="session")
def _runs_take_no_time() -> Iterator[None]:
    """Stop the clock of the summary line, so that a command in this process prints `in 0.0 s`.

    Documents leave that time out: see `stopped_clock.py`.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("modelcheck.frontends.commands.ledger.monotonic", lambda: 0.0)
        yield


@pytest.fixture(autouse=True, scope="session")
def _models_are_lowered_anew() -> Iterator[None]:
    """Let any test patch the code generator: see `uncached.py`."""
    with uncached():
        yield


@pytest.fixture(autouse=True)
def _cases_reuse_fragments(request: pytest.FixtureRequest) -> Iterator[None]:
    """Test the cache of fragments on many models. No test in `cases/` patches the generator."""
    is_case = request.path.is_relative_to(Path(__file__).with_name("cases"))
    with reusing_fragments() if is_case else nullcontext():
        yield


@pytest.fixture(autouse=True, scope="session")
def _our_own_edits_are_not_blamed() -> Iterator[None]:
    """Hide this checkout from a Git that starts below its root, also in child processes.

    Otherwise the report of a failure could depend on what has been committed.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("GIT_CEILING_DIRECTORIES", str(Path(__file__).resolve().parents[1]))
        yield


@pytest.fixture(autouse=True, scope="session")
def _searches_run_alone() -> Iterator[None]:
    """Keep a slow machine from starting random runs in this process, or cutting advice short."""
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("modelcheck.engines.native.options.Hunting", lambda: Hunting(after=inf))
        patch.setattr("modelcheck.checking.too_large.LEAST_SECONDS_OF_ADVICE", 60)
        yield


@pytest.fixture(autouse=True, scope="session")
def _commands_do_not_fork() -> Iterator[None]:
    """Keep the checks of a command in this process, where a test can count and patch their work.

    Otherwise that would depend on whether pytest has a thread. To get workers, use `forking.py`.
    """
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr("modelcheck.frontends.commands.parallel.schedule.can_fork", lambda: False)
        yield


@pytest.fixture(autouse=True, scope="module")
def _the_suite_is_no_users_program(request: pytest.FixtureRequest) -> Iterator[None]:
    """Let a test of redelivery follow the memory only of the helpers in its own directory.

    Once all tests are collected, the others hold 30,000 collections, which cost it 15 seconds.
    """
    from modelcheck.conformance.drive.redelivery.memory import worker_memory

    every_module = worker_memory.users_modules
    root = Path(__file__).parents[1]

    def is_unrelated(module: ModuleType) -> bool:
        path = Path(getattr(module, "__file__", None) or request.path)
        return path.is_relative_to(root) and not path.is_relative_to(request.path.parent)

    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(
            worker_memory,
            "users_modules",
            lambda: [module for module in every_module() if not is_unrelated(module)],
        )
        yield


@pytest.fixture
def second_process() -> None:
    """A test of redelivery is run again in a new pytest, as a user's is."""


@pytest.fixture(autouse=True)
def _redelivery_stays_in_this_process(request: pytest.FixtureRequest) -> Iterator[None]:
    """Save the seconds of that in the tests of other things. They do not request `second_process`.

    `pytest -o usefixtures=second_process` gives it to all of them.
    """
    with pytest.MonkeyPatch.context() as patch:
        if "second_process" not in request.fixturenames:
            package = "modelcheck.conformance.drive.redelivery.second_process"
            patch.setattr(f"{package}.comparison.Comparison.gaps", lambda *_: [])
            patch.setattr(f"{package}.comparison.Comparison.doubt", lambda *_: None)
        yield


@pytest.fixture(autouse=True, scope="module")
def _old_objects_aside() -> None:
    """A search that has taken much memory looks for cycles: not among what earlier tests keep."""
    gc.collect()
    gc.freeze()


@pytest.fixture
def here(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    """`tmp_path`, as the current directory."""
    monkeypatch.chdir(tmp_path)
    return tmp_path


@pytest.fixture
def no_proof_without_limits(monkeypatch: pytest.MonkeyPatch) -> None:
    """A small design is treated like one that is too large to be proved without its limits."""
    monkeypatch.setattr("modelcheck.checking.hangs.loops.search.PROOF_WORK", 0)


@pytest.fixture
def no_bounded_liveness(monkeypatch: pytest.MonkeyPatch) -> None:
    """A small design is treated like one that is too large for the search for bounded liveness."""
    from modelcheck.checking.hangs.bounded.verdicts import BoundedTurns

    monkeypatch.setattr(BoundedTurns, "take_turn", lambda *_: None)


@pytest.fixture
def project(pytester: pytest.Pytester, monkeypatch: pytest.MonkeyPatch) -> pytest.Pytester:
    """An empty project in which to run pytest, without the settings of the surrounding run."""
    for name in ("PYTEST_ADDOPTS", "PYTEST_XDIST_WORKER", "PYTEST_XDIST_WORKER_COUNT", "CI"):
        monkeypatch.delenv(name, raising=False)
    # Hypothesis has itself imported as it is, about which a second pytest in this process warns.
    monkeypatch.setattr("hypothesis.__doc__", "PYTEST_DONT_REWRITE")
    return pytester


@pytest.fixture
def accept(request: pytest.FixtureRequest) -> bool:
    """Whether golden files are to be rewritten rather than compared."""
    return bool(request.config.getoption("--accept"))


@pytest.fixture
def interruptible() -> Iterator[None]:
    """Processes started by the test can be interrupted.

    A shell starts what runs in its background with interrupts ignored, and that is inherited.
    """
    before = signal.signal(signal.SIGINT, signal.default_int_handler)
    yield
    signal.signal(signal.SIGINT, before)
