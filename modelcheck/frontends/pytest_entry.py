"""What pytest loads wherever modelcheck is installed: the plugin, if pytest is new enough for it.

An older pytest must still start, since its project may have nothing to do with modelcheck.
"""

import sys
from importlib.machinery import ModuleSpec, PathFinder
from typing import Any

import pytest


class _PlainImports:
    """Imports our modules from their installed bytecode.

    pytest would compile every module of a distribution with a plugin anew, to rewrite its asserts.
    """

    @staticmethod
    def find_spec(name: str, path: Any = None, target: Any = None) -> ModuleSpec | None:
        return PathFinder.find_spec(name, path, target) if name.startswith("modelcheck.") else None


if hasattr(pytest, "StashKey"):  # since pytest 7
    sys.meta_path.insert(0, _PlainImports)
    pytest_plugins = ["modelcheck.frontends.pytest_plugin"]
else:

    def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
        """Say that models are left out, which a green run would not show (a pytest hook)."""
        terminalreporter.write_line("modelcheck needs pytest 7 or later to collect .model files")
