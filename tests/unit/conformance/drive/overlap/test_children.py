"""The calls of a child process are stopped at proxies, and nothing is left behind."""

from __future__ import annotations

import json
import socket
import sys
import threading
from pathlib import Path

import psutil
import pytest

import modelcheck
from modelcheck import SpecError, Status
from modelcheck.conformance.drive.adapters.json_lines import child_adapter
from modelcheck.conformance.drive.driver import drive_adapter
from modelcheck.conformance.drive.options import DriveOptions
from modelcheck.conformance.drive.subject import Subject

from .subjects import COUNTER, with_impatient_waits
from .test_races import has_overlapped, is_race

pytestmark = pytest.mark.slow

CHILD = Path(__file__).with_name("child.py")


@pytest.fixture
def drive(write_model, server):
    """Drive child.py with one of its functions as `add`, and with further declarations."""

    def result_of(add, *, timeout=30.0, schedule=None, **declared):
        port = server.server_address[1]
        command = [sys.executable, "-S", str(CHILD), str(port), add, json.dumps(declared)]
        subject = Subject(modelcheck.load(write_model(COUNTER)), "correct", None)
        options = DriveOptions(timeout=timeout, schedule=schedule)
        before = resources(port)
        try:
            with child_adapter(command, timeout) as adapter:
                return drive_adapter(subject, adapter, options, width=100)
        finally:
            assert resources(port) <= before

    return result_of


def resources(server_port):
    """Return the child processes, and the threads and sockets that are not the counter server's."""
    process = psutil.Process()
    sockets = (each for each in process.net_connections() if each.laddr.port != server_port)
    threads = (each for each in threading.enumerate() if "process_request" not in each.name)
    return {*process.children(), *(each.laddr for each in sockets), *threads}


def gaps(result):
    return [gap.name for gap in result.gaps]


def test_a_race_is_found_and_a_request_in_three_pieces_is_one_contact(drive):
    result = drive("racy")
    assert is_race(result)
    assert result.failure.schedule == ("add(c1) [pause 2] add(c2)",)
    assert result.failure.timeline[0].detail.startswith("is paused after the reply to `G")
    assert is_race(drive("racy", schedule=result.failure.schedule))


def test_an_atomic_request_passes(drive):
    result = drive("atomic")
    assert result and has_overlapped(result)


@pytest.mark.nightly
def test_a_call_that_waits_for_a_lock_in_the_server_is_blocked(drive):
    result = drive("locking")
    assert result and has_overlapped(result)
    assert any("stay silent" in each for each in result.assumptions)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize("add", ["atomic", "locking"])
def test_slow_calls_that_are_taken_to_be_blocked_cause_no_failure(drive, add, monkeypatch):
    with_impatient_waits(monkeypatch)
    result = drive(add)
    assert result.failure is None and has_overlapped(result)


@pytest.mark.nightly
def test_a_child_that_is_never_paused_passes_only_if_it_declares_its_calls_atomic(drive):
    assert drive("racy", proxies={}).status is Status.UNDECIDED
    result = drive("racy", proxies={}, atomic=True)
    assert result and result.assumptions[-1] == "calls are atomic"


def test_shared_lets_the_calls_of_one_member_overlap(drive):
    result = drive("atomic", shared=True)
    assert result and has_overlapped(result)
    assert not any("same first argument" in each for each in result.assumptions)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("add", "interruption", "status"),
    [
        ("retrying", "lost connection", Status.PASS),
        ("retrying", "lost reply", Status.FAIL),
        ("idempotent", "lost reply", Status.PASS),
        ("locking", "lost reply", Status.PASS),
        ("locking", "kill", Status.PASS),
        ("retrying", "kill", Status.PASS),  # a dead process does not retry
        ("repairing", "kill", Status.FAIL),  # nor does it run `finally`
        ("atomic", "cancellation", Status.UNDECIDED),
    ],
)
def test_an_interrupted_call_must_do_all_or_nothing(drive, add, interruption, status):
    result = drive(add, atomic=["add"], interrupts={"add": interruption})
    assert result.status is status, str(result)
    assert result.failure is None or result.failure.diagnostic is None


@pytest.mark.nightly
def test_a_call_may_abort_only_during_an_overlap_and_without_an_effect(drive):
    assert drive("aborting")
    assert is_race(drive("aborting_too_late"))
    assert "no other call" in drive("always_aborting").failure.diagnostic.headline


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("add", "gap"),
    [
        ("sequential", ["add.blocked"]),
        ("bypassing", [None, "db.proxy"]),
        ("parallel", ["add.parallel"]),
    ],
)
def test_a_child_whose_calls_cannot_be_controlled_does_not_pass(drive, add, gap):
    result = drive(add)
    assert (result.status, gaps(result)) == (Status.UNDECIDED, gap)


@pytest.mark.parametrize(
    ("add", "error"), [("failing", "adapter-raised"), ("dying", "adapter-exited")]
)
def test_trouble_during_a_pause_fails(drive, add, error):
    result = drive(add)
    assert (result.status, result.failure.diagnostic.id) == (Status.FAIL, error)
    assert result.failure.timeline[-1].detail == "fails"


def test_a_call_that_never_returns_during_a_pause_is_undecided(drive):
    result = drive("hanging", timeout=3.0, schedule=("add(c1) [pause 1] add(c2)",))
    assert (result.status, result.failure.diagnostic.id) == (Status.UNDECIDED, "adapter-timeout")


def test_an_unreachable_server_is_an_error(drive):
    with socket.socket() as unused:
        unused.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{unused.getsockname()[1]}"
        with pytest.raises(SpecError, match=f"the proxy `db` cannot reach {address}"):
            drive("atomic", proxies={"db": address})


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("declared", "problem"),
    [
        ({"proxies": ["localhost:1"]}, "not a JSON object"),
        ({"proxies": {"db": 5432}}, "not HOST:PORT"),
        ({"proxies": {"db": "localhost:65536"}}, "not HOST:PORT"),
        ({"shared": 1}, "neither true nor false"),
        ({"atomic": ["sub"]}, "`atomic` names `sub`"),
        ({"interrupts": {"add": [1]}}, "not a list of names"),
        ({"interrupts": {"add": "boom"}}, "neither an interruption nor a fault"),
    ],
)
def test_an_invalid_declaration_is_an_error(drive, declared, problem):
    with pytest.raises(SpecError, match=problem):
        drive("atomic", **declared)
