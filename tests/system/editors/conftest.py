from __future__ import annotations

from collections.abc import Iterator

import pytest

from .client import Editor, started


@pytest.fixture(scope="module")
def running(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Editor]:
    with started(tmp_path_factory.mktemp("workspace")) as editor:
        yield editor


@pytest.fixture
def editor(running: Editor) -> Iterator[Editor]:
    """One server serves all tests of a file. It forgets a file when that is closed."""
    yield running
    for path in list(running.texts):
        running.close(path)
    said, running.messages = running.messages, []
    assert not [each for each in said if "Error in server" in each]
