"""Starts the user's program again, and carries a request and its answer between the processes."""

from __future__ import annotations

import multiprocessing
import os
import pickle
import signal
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Mapping
from contextlib import closing, suppress
from itertools import takewhile
from pathlib import Path
from typing import Any, NamedTuple, NoReturn

from modelcheck.conformance.drive.adapters.adapter import AdapterFailure
from modelcheck.conformance.drive.pausing.stacks import thread_frames
from modelcheck.conformance.drive.pausing.stage import proxied_servers
from modelcheck.conformance.drive.races.racer import OutOfBudget
from modelcheck.conformance.drive.redelivery.explanation import shown
from modelcheck.conformance.drive.redelivery.oracle import NoBaseline
from modelcheck.conformance.drive.redelivery.second_process.sampler import Samples
from modelcheck.conformance.drive.result import DriveResult
from modelcheck.support.lazy_attrs import define
from modelcheck.support.orphan_guard import OrphanGuard

# With `-P`, the current folder is on its path only if it is on ours.
_BOOTSTRAP = (
    f"import sys; sys.path[:] = sys.argv[2:]; from {__package__}.child import main; "
    "main(sys.argv[1])"
)
_CLEANUP_SECONDS = 10


class NoSecondProcess(Exception):
    """Its message says why there are no samples."""


@define
class DriveCall:
    """A test of redelivery in this process.

    number  counts the earlier ones with an adapter of this name; under pytest, in this test
    """

    adapter: str
    number: int
    result: DriveResult | None = None


class UsersProgram(NamedTuple):
    """What to run.

    kind    "pytest", "module", "script", or "text" for `python -c`
    target  the file, the module or the text
    test    the names that lead to the test in its file
    """

    kind: str
    target: str
    arguments: tuple[str, ...]
    folder: str
    test: tuple[str, ...] = ()


class Request(NamedTuple):
    """What a second process is asked for.

    earlier  the pickled results of the calls before `call`, which it need not make again
    servers  the addresses behind the proxies of the first process
    """

    program: UsersProgram
    call: tuple[str, int]
    earlier: Mapping[tuple[str, int], bytes]
    message: Mapping[str, Any]
    servers: frozenset[str]
    answer_file: Path

    def is_for(self, call: DriveCall) -> bool:
        """Return true for the call whose samples are wanted."""
        return (call.adapter, call.number) == self.call

    def earlier_result(self, call: DriveCall) -> DriveResult | None:
        """Return what a call has returned in the first process."""
        data = self.earlier.get((call.adapter, call.number))
        return None if data is None else pickle.loads(data)

    def answer(self, sample: Callable[[Mapping[str, Any]], Samples]) -> NoReturn:
        """Hand over the samples, and end the program."""
        found: Samples | str
        try:
            found = sample(self.message)
        except NoBaseline as error:
            found = f"there, {error.gap.description}"
        except AdapterFailure as failure:
            found = f"there, {failure.diagnostic.headline}"
        self.answer_file.write_bytes(pickle.dumps(found))
        if not self.servers.isdisjoint(proxied_servers()):
            os._exit(0)  # its cleanup would drop tables that the first process still needs
        # Test runners and `except Exception` let this pass, and fixtures stop their servers.
        raise KeyboardInterrupt


REQUEST: Request | None = None
"""It is set in a second process."""

_calls: list[DriveCall] = []
_test_of_calls: object = None


def count_call(adapter: Any) -> DriveCall:
    """Note the start of a test of redelivery with this class."""
    global _test_of_calls
    if (test := _running_test()) is not _test_of_calls:  # a second process runs only one test
        _test_of_calls = test
        _calls.clear()
    name = adapter.__qualname__
    _calls.append(DriveCall(name, sum(call.adapter == name for call in _calls)))
    return _calls[-1]


def samples(
    call: DriveCall,
    message: Mapping[str, Any],
    seed: str,
    seconds: float,
    is_over_budget: Callable[[], bool],
) -> Samples:
    """Return the samples of a new process. Raises NoSecondProcess and OutOfBudget."""
    program = _program()
    earlier = {}
    for other in _calls:
        # One with an exception of a local class is made again.
        with suppress(pickle.PicklingError, TypeError, AttributeError):
            earlier[other.adapter, other.number] = pickle.dumps(other.result)
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as name:
        question, answer, output = (Path(name, file) for file in ("request", "answer", "output"))
        wanted = call.adapter, call.number
        request = Request(program, wanted, earlier, message, proxied_servers(), answer)
        question.write_bytes(pickle.dumps(request))
        flags = subprocess._args_from_interpreter_flags()  # type: ignore[attr-defined]
        path = _import_path(program)
        try:
            with output.open("wb") as file:
                process = subprocess.Popen(
                    [sys.executable, *flags, "-P", "-c", _BOOTSTRAP, question, *path],
                    cwd=program.folder,
                    env=_initial_environment(program) | {"PYTHONHASHSEED": seed},
                    stdin=subprocess.DEVNULL,
                    stdout=file,
                    stderr=file,
                    start_new_session=True,
                )
        except OSError as error:
            raise NoSecondProcess(f"it cannot be started ({error.strerror})") from None
        with closing(OrphanGuard(-process.pid, _CLEANUP_SECONDS)):
            has_ended = _wait(process, seconds, is_over_budget)
        if not answer.exists():
            if not has_ended:
                raise NoSecondProcess(f"it did not get to `drive` within {seconds:g} s")
            lines = output.read_text("utf-8", "replace").strip().splitlines()
            last = f" ({shown(lines[-1].strip())})" if lines else ""
            raise NoSecondProcess(f"it ended before it got to `drive`{last}")
        found: Samples | str = pickle.loads(answer.read_bytes())
    if isinstance(found, str):
        raise NoSecondProcess(found)
    return found


def _wait(
    process: subprocess.Popen[bytes], seconds: float, is_over_budget: Callable[[], bool]
) -> bool:
    """Return true if a process ends in time. Nothing of its group is left in any case."""
    end = time.monotonic() + seconds
    try:
        while time.monotonic() < end:
            if is_over_budget():
                raise OutOfBudget
            with suppress(subprocess.TimeoutExpired):
                process.wait(0.05)
                return True
        return False
    finally:
        if sys.platform != "win32":
            process.send_signal(signal.SIGINT)  # so that its fixtures can stop their servers
            with suppress(subprocess.TimeoutExpired):
                process.wait(_CLEANUP_SECONDS)
            with suppress(OSError):
                os.killpg(process.pid, signal.SIGKILL)
        process.kill()
        process.wait()


def _program() -> UsersProgram:
    if multiprocessing.parent_process() is not None:
        raise NoSecondProcess("a worker of `multiprocessing` cannot be started again")
    if (test := _running_test()) is not None:
        invocation = test.config.invocation_params
        arguments = tuple(map(str, invocation.args))
        return UsersProgram(
            "pytest", str(test.path), arguments, str(invocation.dir), names_of(test)
        )
    main = vars(sys.modules["__main__"])
    file = str(main.get("__file__"))
    arguments = tuple(sys.argv)
    folder = os.getcwd()
    if not hasattr(sys, "ps1"):
        if arguments[:1] == ("-c",) and len(arguments) < len(sys.orig_argv):
            return UsersProgram("text", sys.orig_argv[-len(arguments)], arguments, folder)
        if main.get("__spec__") is not None and main["__spec__"].name != "__main__":
            if not sys.flags.safe_path and file.startswith(os.path.join(sys.path[0], "")):
                folder = sys.path[0]  # `python -m` has put the first directory there
            return UsersProgram("module", main["__spec__"].name, arguments, folder)
        if os.path.isfile(file):
            # The script may have changed its directory, but its path still shows the first one.
            if arguments and file.endswith(os.sep + arguments[0]):
                folder = file.removesuffix(arguments[0])
            return UsersProgram("script", os.path.abspath(file), arguments, folder)
    raise NoSecondProcess("an interactive session or a notebook cannot be run again")


def names_of(test: Any) -> tuple[str, ...]:
    """Return the names of an item of pytest and of its classes. Its id can depend on plugins."""
    return tuple(node.name for node in test.listchain() if node.path == test.path)


def _running_test() -> Any:
    """Return the item that pytest is running, or None. `drive_async` has it in another thread."""
    for thread in sys._current_frames():
        for frame in reversed(thread_frames(thread)):
            is_of_runner = frame.f_globals.get("__name__") == "_pytest.runner"
            if is_of_runner and frame.f_code.co_name == "runtestprotocol":
                return frame.f_locals["item"]
    return None


def _import_path(program: UsersProgram) -> list[str]:
    """Return `sys.path`, on which the folders that pytest has added hide no standard module."""
    if program.kind != "pytest":
        return sys.path
    started_as = getattr(sys.modules["__main__"].__spec__, "name", "")
    first = [program.folder] if started_as == "pytest.__main__" else []  # as `-m` has put it
    library = os.path.dirname(os.__file__)
    return [*(p for p in first if p in sys.path), library, f"{library}/lib-dynload", *sys.path]


def _initial_environment(program: UsersProgram) -> dict[str, str]:
    """Return the environment without what the program has put there, where the system keeps it."""
    try:
        entries = os.fsdecode(Path("/proc/self/environ").read_bytes()).split("\0")
        found = {name: value for name, _, value in (e.partition("=") for e in entries) if name}
    except OSError:
        found = dict(os.environ)
    is_command = any(name.endswith("console_main") for name in vars(sys.modules["__main__"]))
    if program.kind == "pytest" and not is_command and "PYTEST_VERSION" not in found:
        # A script has called `pytest.main`, and is not run again. It may have chosen the database.
        # The variables are in the order of their creation, and pytest sets this one first.
        found = dict(takewhile(lambda entry: entry[0] != "PYTEST_VERSION", os.environ.items()))
    if "PYTHONPATH" in found:  # a relative entry may mean another folder by now
        folders = filter(os.path.isabs, found["PYTHONPATH"].split(os.pathsep))
        found["PYTHONPATH"] = os.pathsep.join(folders)
    return found
