"""Each hang fails and each correct design passes, although their searches reach a limit.

`pairs/` has model-written designs of twelve public bugs, each with its repair.
"""

import json
import re
from pathlib import Path

import pytest

from tests.command import run

HERE = Path(__file__).parent
PAIRS = sorted(path.stem for path in (HERE / "pairs").glob("*.model"))
QUICK_PAIRS = ("compaction_starves", "lease_born_expired")


def checked(name, *arguments):
    ran = run("check", str(HERE / f"{name}.model"), *arguments)
    return ran.code, " ".join(ran.out.split())


def pairs():
    tier = {True: pytest.mark.slow, False: pytest.mark.nightly}
    return [pytest.param(name, marks=tier[name in QUICK_PAIRS]) for name in PAIRS]


@pytest.mark.parametrize("name", pairs())
def test_a_public_bug_fails(name):
    code, out = checked(f"pairs/{name}", "bug")
    assert code == 1 and re.search(r"expected to hold, but [^>]*(blocks|livelocks) ", out)


@pytest.mark.parametrize("name", pairs())
def test_its_repair_passes_without_limits(name):
    code, out = checked(f"pairs/{name}", "repair")
    assert code == 0 and "not proved" not in out


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "check"),
    [
        pytest.param("duelling_proposers", "c", marks=pytest.mark.nightly),
        ("computed_initial_value", "small"),
        ("endless_takeovers", "c"),
        ("long_lease", "long"),
        ("long_lease_with_a_growing_set", "small"),
        ("map_of_owners", "with_history"),
        ("map_that_a_guard_reads", "small"),
        ("parameter_in_a_limit", "small"),
    ],
)
def test_an_endless_retry_fails_and_is_not_advised_to_stop(name, check):
    engine = "native" if name == "duelling_proposers" else "reference"  # whichever is quicker
    code, out = checked(name, check, "--engine", engine)
    assert code == 1 and "livelocks" in out and "repeat forever" in out
    assert "add an `assumption` that" in out and "write `when`" not in out


@pytest.mark.parametrize("name", ["abort_of_the_last_checkpoint", "limit_stops_two_actions"])
def test_a_correct_design_that_uses_up_every_limit_passes(name):
    code, out = checked(name, "--engine", "reference", "--format", "json")
    (goal,) = (
        result
        for result in json.loads(out)["files"][0]["checks"][0]["properties"]
        if result["kind"] == "liveness"
    )
    assert code == 0 and goal["at_limit"] is None
    assert goal["without_limits"] == {"proved": True, "reason": None, "place": None}


def test_a_bound_in_an_initial_value_gives_no_loop_and_is_named():
    code, out = checked("bound_in_an_initial_value", "--engine", "reference")
    assert code == 0 and "is only sampled" in out
    assert "since an initial value depends on the parameter of a limit" in out
    out = checked("bound_in_an_initial_value", "--engine", "reference", "--format", "json")[1]
    (goal,) = (
        p for p in json.loads(out)["files"][0]["checks"][0]["properties"] if p["without_limits"]
    )
    unproved = goal["without_limits"]
    assert "`source.total` starts at a value that depends on the bound" in unproved["reason"]
    assert unproved["place"]["line"] == 9


@pytest.mark.slow
def test_a_permanent_hang_is_shown_before_a_loop_of_the_workload():
    code, out = checked("hang_and_endless_workload", "--engine", "reference")
    assert code == 1 and "violated[liveness]: Copied blocks after step 2" in out


@pytest.mark.slow
def test_a_step_that_is_taken_in_the_next_round_is_not_called_starved():
    code, out = checked("reply_in_the_next_round", "--engine", "reference")
    assert code == 1 and "`hear(" not in out.split("violated[liveness]")[1]


@pytest.mark.usefixtures("no_proof_without_limits")
def test_the_notes_name_each_action_that_a_limit_stops():
    code, out = checked("limit_stops_two_actions", "--engine", "reference")
    assert code == 3
    assert all(f"`{name}` is stopped only by the limit" in out for name in ("append", "seal"))


@pytest.mark.nightly
def test_a_long_start_hides_no_loop(tmp_path):
    boot = "".join(
        f"fair action boot{n}\n  when row.boot == {n}\n  row.boot := {n + 1}\n" for n in range(160)
    )
    (tmp_path / "m.model").write_text(
        "protocol LateRetry\nstate\n  row\n    version: int = 0\n    boot: 0..160 = 0\n"
        "  client\n    read: int? = none\n    saved: bool = false\n"
        f"{boot}"
        "fair action load\n  when row.boot == 160 and client.read == none and not client.saved\n"
        "  client.read := row.version\n"
        "action touch\n  when row.boot == 160\n  limit row.version < 3\n  row.version += 1\n"
        "fair action save\n  when client.read is some(v)\n  client.read := none\n"
        "  client.saved := v == row.version\n"
        "stops when client.saved\nliveness Saves\n  eventually client.saved\n"
        "check c\n  expect holds\n"
    )
    ran = run("check", str(tmp_path / "m.model"), "--engine", "reference")
    assert ran.code == 1 and "Saves livelocks" in ran.out
