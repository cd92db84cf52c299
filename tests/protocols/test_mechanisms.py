"""The claims of docs/mechanisms.toml are about files that exist, and come out as they say."""

from __future__ import annotations

import pytest

from .mechanisms import DATA, PAGE, claims, outcome, page
from .test_protocols import FILES

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once

EVERY = claims()


def test_every_protocol_has_a_claim() -> None:
    assert {claim.file for claim in EVERY} == set(FILES)


def test_claims_of_a_file_stand_together() -> None:
    files = [claim.file for claim in EVERY]
    changes = [file for file, before in zip(files, ["", *files], strict=False) if file != before]
    assert len(changes) == len(set(changes)), f"sort {DATA.name} by file"


def test_the_page_is_what_a_run_gives() -> None:
    made = page(EVERY, {claim: outcome(claim.file, claim.check) for claim in EVERY})
    assert PAGE.read_text("utf-8") == made, "run `python -m tests.protocols.mechanisms`"
