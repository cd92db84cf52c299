"""The commands in the README of each example print what it shows.

They run the example's default suite, find one of its bugs, and check a log of its workload.
"""

from __future__ import annotations

import pytest

from tests.markers import release_after
from tests.system.documents import test_readme

from .availability import require
from .catalog import EXAMPLES, FOLDER, Example


@pytest.mark.nightly
@pytest.mark.parametrize("example", release_after(1, EXAMPLES), ids=lambda example: example.name)
def test_an_example_works_as_its_page_shows(example: Example, accept: bool) -> None:
    require(*example.servers)
    commands = test_readme.commands([FOLDER / example.name / "README.md"])
    assert {each.text.split()[0] for each in commands} == {"pytest", "python", "modelcheck"}
    test_readme.test_a_command_prints_what_the_document_shows(commands, accept)


def test_every_example_is_in_the_catalog() -> None:
    folders = {path.parent.name for path in FOLDER.glob("*/adapter.py")}
    assert folders == {example.name for example in EXAMPLES}
