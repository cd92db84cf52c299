"""Every check of the shipped protocols comes out as its file expects."""

from __future__ import annotations

import pytest

from modelcheck.core.model.model import ExpectError, ExpectHolds, ExpectProperty
from tests import declared

from .catalog import FILES, SYSTEMS, path_of, sweep
from .mechanisms import decided, outcome, shipped_protocol

pytestmark = pytest.mark.xdist_group("shipped")  # one process searches each check once


def failures(file: str) -> list[tuple[str, str]]:
    """What the file's checks expect to fail: the check, and the property or error."""
    found = []
    for check in shipped_protocol(file).checks:
        for each in check.expectations:
            match each:
                case ExpectProperty(name, verdict) if verdict != "holds":
                    found.append((check.name, name))
                case ExpectError(kind):
                    found.append((check.name, str(kind)))
                case _:
                    pass
    return found


@pytest.mark.parametrize("file", SYSTEMS)
def test_the_main_check_of_a_system_holds(file: str) -> None:
    main = shipped_protocol(file).checks[0]
    assert ExpectHolds() in main.expectations
    assert outcome(file, main.name).as_expected is True


@pytest.mark.parametrize("file", sweep())
@pytest.mark.timeout(1800)
def test_every_check_comes_out_as_the_file_expects(file: str) -> None:
    names = [name for name in shipped_protocol(file) if name != "larger"]
    assert {name for name in names if outcome(file, name).as_expected is not True} == set()


@pytest.mark.nightly
@pytest.mark.parametrize(
    "file", [file for file in FILES if "larger" in declared.checks(path_of(file))]
)
@pytest.mark.timeout(1800)
def test_the_larger_instance_comes_out_as_the_file_expects(file: str) -> None:
    assert outcome(file, "larger").as_expected is True


@pytest.mark.nightly
@pytest.mark.parametrize("file", FILES)
@pytest.mark.timeout(1800)
def test_liveness_that_is_not_proved_without_limits_is_bounded_or_sampled(file: str) -> None:
    """The search of the tests above only finds no hang. `check` demands more of such a goal."""
    for name in shipped_protocol(file):
        result = decided(file, name)
        assert result is outcome(file, name) or result, name


WITHOUT = ("consensus/", "detect/", "registers/", "zoo/", "fencing/fenced_leader")
"""Where not every file has a larger instance: bugs, protocols still to grow, and the example with
which everybody begins, which answers at once."""


@pytest.mark.nightly
@pytest.mark.parametrize("file", [file for file in FILES if not file.startswith(WITHOUT)])
def test_a_protocol_that_holds_has_a_larger_instance(file: str) -> None:
    holding = [c.name for c in shipped_protocol(file).checks if ExpectHolds() in c.expectations]
    if holding:  # else there is nothing that could hold in a larger one
        assert holding[0] != "larger"
        assert 100_000 <= outcome(file, "larger").stats.distinct <= 10_000_000
