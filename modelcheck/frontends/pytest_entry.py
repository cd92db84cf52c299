"""What pytest loads wherever modelcheck is installed: the plugin, if pytest is new enough for it.

An older pytest must still start, since its project may have nothing to do with modelcheck.
"""

import pytest

if hasattr(pytest, "StashKey"):  # since pytest 7
    pytest_plugins = ["modelcheck.frontends.pytest_plugin"]
else:

    def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
        """Say that models are left out, which a green run would not show (a pytest hook)."""
        terminalreporter.write_line("modelcheck needs pytest 7 or later to collect .model files")
