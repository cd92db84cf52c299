"""The option `--bug`, and the fixtures that start servers."""

import pytest


def pytest_addoption(parser):
    parser.addoption("--bug", help="switch on an entry of the example's bugs.toml")


@pytest.fixture
def bug(request):
    """The name of the bug to switch on, or None."""
    return request.config.getoption("--bug", None)
