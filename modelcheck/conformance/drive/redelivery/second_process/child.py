"""The start of a second process: it runs the user's program, in which `drive` finds the request."""

from __future__ import annotations

import os
import pickle
import runpy
import sys
from collections.abc import Generator
from contextlib import suppress
from pathlib import Path
from types import ModuleType
from typing import Any

from modelcheck.conformance.drive.redelivery.second_process import elsewhere, launch


def main(request_file: str) -> None:
    """Run the program of a request."""
    request: launch.Request = pickle.loads(Path(request_file).read_bytes())
    launch.REQUEST = request
    program = request.program
    elsewhere.rename_host()
    sys.argv = list(program.arguments)
    with suppress(KeyboardInterrupt):
        match program.kind:
            case "pytest":
                _run_test(program, request.answer_file.parent)
            case "module":
                runpy.run_module(program.target, run_name="__main__", alter_sys=True)
            case "script":
                runpy.run_path(program.target, run_name="__main__")
            case _:
                module = sys.modules["__main__"] = ModuleType("__main__")
                exec(program.target, vars(module))


def _run_test(program: launch.UsersProgram, folder: Path) -> None:
    """Run one test with the options of its session, since its fixtures may need them."""
    import pytest

    # It must not start workers, wait for input, or touch the files and the database of the session.
    options: dict[str, object] = {
        **dict.fromkeys(("usepdb", "trace", "lf", "stepwise", "cacheclear", "pyargs"), False),
        **dict.fromkeys(("xmlpath", "htmlpath", "report_log"), None),
        "log_file": os.devnull,  # with None, it would take the one of the configuration
        "numprocesses": 0,
        "dist": "no",
        "tx": [],
        "basetemp": str(folder / "pytest"),
        "reuse_db": True,
        "create_db": False,
    }
    errors: list[str] = []

    class OneTest:
        @pytest.hookimpl(wrapper=True)
        def pytest_cmdline_main(self, config: pytest.Config) -> Generator[None, Any, Any]:
            vars(config.option).update(options)
            config.args = [program.target]
            return (yield)

        @pytest.hookimpl(trylast=True)
        def pytest_collection_modifyitems(self, items: list[pytest.Item]) -> None:
            items[:] = [item for item in items if launch.names_of(item) == program.test]
            if not items:
                errors.append(f"pytest found no `{program.test[-1]}`")

        def pytest_exception_interact(self, call: pytest.CallInfo[Any]) -> None:
            if call.excinfo is not None:
                errors.append(call.excinfo.exconly().splitlines()[0])

    os.environ["COVERAGE_FILE"] = str(folder / "coverage")  # pytest-cov erases all earlier data
    sys.argv.insert(0, "pytest")
    pytest.main(["-o", f"cache_dir={folder / 'cache'}", *program.arguments], [OneTest()])
    if errors:
        sys.exit(errors[0])  # the first process shows the last line of the output
