"""Each file that an earlier version wrote or accepted opens whole."""

from __future__ import annotations

import json
import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest

from tests.command import run

from .stored import (
    ALERTS,
    CACHE,
    CHECKPOINT,
    REPORTS,
    SEALED,
    STORED,
    VERSIONS,
    checksum,
    upgrading_since,
)

CHECKSUMS = {
    "0.1.0": "712777dd070493d2",
    "0.2.0": "f11a164d54821c18",
    "0.3.0": "1b3609ffe70a7930",
    "0.4.0": "b37f432767ae8dd0",
}

COMMANDS = [
    ("check seat.model", 0, "correct +holds: 7 states"),
    ("check seat.model correct --without is_free", 1, "OneSits fails"),
    ("check seat.model missing", 2, "no check"),
    ("check seat.model correct --depth 1", 3, "UNDECIDED"),
    ("check lift.model circles", 0, "Arrives livelocks"),
    ("prove seat.model", 0, "AnyGuests .*proved"),
    ("audit seat.model --strict", 0, "clean"),
    ("conform seat.model correct log.jsonl", 0, "explained: 3 events"),
]
"""Command lines that every version accepts, with their exit codes and a part of their output."""

SCHEMA_3 = {
    ".kept_messages": "`covering` replaces `kept_messages`",
    ".at_limit.higher": "`at_limit` has no `higher`",
    ".picture.arguments": "`picture` has no `arguments`",
}

ANNOUNCED = {
    ("0.3.0", "check.json"): SCHEMA_3,
    ("0.2.0", "check.json"): SCHEMA_3,
    ("0.1.0", "check.json"): {
        **SCHEMA_3,
        '.files[].checks[short].status = "pass"': "`expect P blocks` needs a real hang",
        ".files[].checks[short].as_expected = true": "`expect P blocks` needs a real hang",
    },
    ("0.1.0", "alerts.sarif"): {"primaryLocationLineHash": "`primaryLocationLineHash`"},
}
"""For a stored report, a part of each fact that is no longer true, and its upgrade entry."""

MEANINGS = {
    *("name", "status", "verdict", "as_expected", "complete", "distinct"),
    *("ruleId", "uri", "primaryLocationLineHash", "modelcheck/v1"),
}
"""The keys whose values must stay. Of the others, only the type must."""


@pytest.fixture(params=VERSIONS)
def version(request: pytest.FixtureRequest, here: Path) -> str:
    """A version, whose files have been copied into the current directory."""
    shutil.copytree(STORED / request.param, here, dirs_exist_ok=True)
    return request.param


def test_no_stored_file_has_changed() -> None:
    assert {name: checksum(STORED / name) for name in VERSIONS} == CHECKSUMS


@pytest.mark.parametrize(("command", "code", "pattern"), COMMANDS, ids=[c[0] for c in COMMANDS])
def test_a_command_keeps_its_exit_code(version: str, command: str, code: int, pattern: str) -> None:
    ran = run(*command.split())
    assert ran.code == code and re.search(pattern, ran.both), ran.both


def test_each_record_replays_and_opens_with_all_its_steps(version: str) -> None:
    records = [path for path in Path().glob("*/**/*.json") if '"story":' in path.read_text("utf-8")]
    assert len(records) >= 3
    for path in records:
        replayed = run("replay", str(path))
        assert replayed.code == 0 and "as recorded" in replayed.out, replayed.both
        shown = run("trace", str(path), "--full")
        assert shown.code == 0, shown.both
        for entry in json.loads(path.read_text("utf-8"))["findings"][0]["trace"][1:]:
            assert entry["action"] in shown.out


def test_a_record_that_does_not_say_whether_its_hang_is_at_a_limit_replays() -> None:
    replayed = run("replay", "counterexamples", cwd=STORED / "0.1.0" / "unmarked")
    assert replayed.code == 0 and "Top blocks at a limit, as recorded" in replayed.out


def test_an_adapter_is_driven(version: str) -> None:
    ran = run("drive", "seat.model", "correct", "--steps", "30", "--", sys.executable, "adapter.py")
    assert ran.code == 0 and "1 passed" in ran.out, ran.both


def test_the_settings_of_pytest_are_accepted(version: str, project: pytest.Pytester) -> None:
    for name in ("pytest.ini", "seat.model"):
        shutil.copy(STORED / version / name, project.path)
    project.runpytest("--strict-config", "seat.model::correct").assert_outcomes(passed=1)


def test_a_checkpoint_is_recomputed_and_says_so_once(version: str) -> None:
    first, second = run(*CHECKPOINT), run(*CHECKPOINT)
    assert first.code == second.code == 0 and "holds: 25 states" in first.out
    assert "resuming" in second.err and "another version" not in second.err
    # The newest set may have been written by exactly this code.
    assert "another version of modelcheck wrote the checkpoint" in first.err or (
        version == VERSIONS[-1] != "0.1.0" and "resuming" in first.err
    )


def test_a_cache_does_not_disturb_the_verdicts(version: str) -> None:
    ran = run(*CACHE)
    assert ran.code == 0 and "1 passed, 1 failed as expected" in ran.out


@pytest.mark.parametrize("folder", SEALED)
def test_sealed_files_are_recognised_and_replaced(version: str, folder: str) -> None:
    ran = run(*SEALED[folder])
    assert ran.code == 0 and "not written by modelcheck" not in ran.both, ran.both


def facts(data: object, path: str = "") -> Iterator[str]:
    """Yield the path of each key, with its value or its type."""
    if isinstance(data, dict):
        for key, value in data.items():
            if key in MEANINGS:
                yield f"{path}.{key} = {json.dumps(value)}"
            else:
                yield f"{path}.{key}"
                if value is not None:
                    kind = "number" if type(value) in (int, float) else type(value).__name__
                    yield f"{path}.{key}: {kind}"
            if key not in ("queries", "stats"):  # these follow the solver and the machine
                yield from facts(value, f"{path}.{key}")
    elif isinstance(data, list):
        for item in data:
            label = item.get("name", "") if isinstance(item, dict) else ""
            yield from facts(item, f"{path}[{label}]")


@pytest.mark.parametrize("name", [*REPORTS, "alerts.sarif"])
def test_a_report_keeps_its_keys_and_meanings(
    version: str, name: str, request: pytest.FixtureRequest
) -> None:
    if version in ("0.1.0", "0.2.0"):  # they have no such proof, which decides the check `short`
        request.getfixturevalue("no_proof_without_limits")
        request.getfixturevalue("no_bounded_liveness")
    old = json.loads(Path(name).read_text("utf-8"))
    if name in REPORTS:
        new = json.loads(run(*REPORTS[name]).out)
    else:
        run(*ALERTS, "new.sarif")
        new = json.loads(Path("new.sarif").read_text("utf-8"))
    lost = set(facts(old)) - set(facts(new))
    announced = ANNOUNCED.get((version, name), {})
    assert [fact for fact in lost if not any(part in fact for part in announced)] == []
    assert [entry for entry in announced.values() if entry not in upgrading_since(version)] == []
    if lost and name in REPORTS:
        assert new["schema"] > old["schema"]
