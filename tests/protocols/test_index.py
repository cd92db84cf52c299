"""protocols/README.md is up to date, and each of its commands passes."""

from __future__ import annotations

import re

import pytest

from tests.markers import nightly_after

from .catalog import SYSTEMS
from .index import PAGE, page
from .tour import output

COMMANDS = list(dict.fromkeys(re.findall(r"`modelcheck ([^`]+)`", PAGE.read_text("utf-8"))))

PROOFS_OF_SYSTEMS = {f"prove {name}" for name in SYSTEMS}
"""Together these take minutes, and `test_proofs.py` runs them, one proof at a time."""


@pytest.mark.nightly
@pytest.mark.xdist_group("shipped")  # one process loads each file once
def test_the_page_says_what_the_tour_and_the_files_say() -> None:
    assert PAGE.read_text("utf-8") == page(), "run `python -m tests.protocols.index`"


@pytest.mark.usefixtures("here")
@pytest.mark.parametrize(
    "command", nightly_after(2, [each for each in COMMANDS if each not in PROOFS_OF_SYSTEMS])
)
def test_a_command_of_the_page_passes_in_any_directory(command: str) -> None:
    assert re.search(r"^(PASS|XFAIL) ", output(command), re.MULTILINE)
