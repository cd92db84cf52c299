"""The table from which an installed `list` and gallery answer says what the files say."""

from __future__ import annotations

import pytest

from .summaries import makers, table

pytestmark = pytest.mark.xdist_group("shipped")

COMMAND = "python -m tests.protocols.summaries"


def test_the_table_has_each_shipped_file_and_record_as_it_is_now() -> None:
    assert list(table()) == list(makers()), f"run `{COMMAND}`"


@pytest.mark.parametrize(
    "part",
    ["fencing/fenced_leader", "commit/two_phase", pytest.param("", marks=pytest.mark.nightly)],
)
def test_the_table_has_the_lines_that_the_code_gives(part: str) -> None:
    made = {key: make() for key, make in makers().items() if part in make.args[0].as_posix()}
    stored = table()
    assert made and made == {key: stored.get(key) for key in made}, f"run `{COMMAND} --all`"
