"""`modelcheck prove`: options, exit codes, what is printed; the solver is a stand-in."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest
from attrs import define, field

import modelcheck
from modelcheck.core.model.proof import Instances, Proof
from modelcheck.core.results.proof import ProofResult
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.command import Ran, run

from .tokens import (
    PROOF,
    TOKENS,
    everything_proved,
    no_answer,
    not_inductive,
    run_to_violation,
    tokens,
)


@define
class Solver:
    """Answers as it is told to, and keeps what it was asked."""

    answers: ProofResult = field(factory=everything_proved)
    asked: list[tuple[str, ProofOptions]] = field(factory=list)
    general: list[tuple[str, tuple[str, ...]]] = field(factory=list)

    def prove(
        self,
        proof: Proof,
        instances: Instances,
        _models: object,
        options: ProofOptions,
        *callbacks: Any,
    ) -> ProofResult:
        assert instances({"Node": 1, "MAX": 1}) is not None
        self.general.append((proof.name, proof.general))
        self.asked.append((proof.name, options))
        return self.answers


@pytest.fixture
def solver(monkeypatch: pytest.MonkeyPatch, here: Path) -> Solver:
    """A file `tokens.model`, and a stand-in for the solver."""
    Path("tokens.model").write_text(TOKENS + PROOF, "utf-8")
    played = Solver()
    monkeypatch.setattr("modelcheck.proving.decide.prove", played.prove)
    return played


def prove(*arguments: str) -> Ran:
    result = run("prove", *arguments)
    assert result.usage_error is None
    return result


def code(*arguments: str) -> int:
    returned = prove(*arguments).code
    assert isinstance(returned, int)
    return returned


@pytest.mark.parametrize(
    ("came", "expected"),
    [(everything_proved, 0), (not_inductive, 1), (run_to_violation, 1), (no_answer, 3)],
)
def test_the_exit_code_says_what_came(
    solver: Solver, came: Callable[[], ProofResult], expected: int
) -> None:
    solver.answers = came()
    assert code("tokens.model") == expected


def test_the_report_is_printed_with_the_command_that_repeats_it(solver: Solver) -> None:
    solver.answers = not_inductive()
    shown = prove("tokens.model", "--query-seconds", "5", "--seed", "7").both
    assert shown.startswith("FAIL  Fencing  not inductive; claimed for any Node, MAX")
    assert "reproduce: modelcheck prove --query-seconds 5 --seed 7 tokens.model Fencing" in shown


def test_options_reach_the_solver(solver: Solver, tmp_path: Path) -> None:
    assert code("tokens.model", "-j", "3", "--query-seconds", "2.5", "--certificate", "out") == 0
    ((name, options),) = solver.asked
    assert name == "Fencing"
    assert (options.threads, options.seconds, options.seed) == (3, 2.5, 0)
    assert options.certificate == Path("out")


def test_what_is_set_on_the_command_line_is_no_longer_open(solver: Solver) -> None:
    assert code("tokens.model", "-D", "MAX=1") == 0
    ((name, general),) = solver.general
    assert (name, general) == ("Fencing", ("Node",))
    assert "error[unknown-setting]" in prove("tokens.model", "-D", "MOST=1").both


def test_a_certificate_that_cannot_be_written_is_told(
    solver: Solver, monkeypatch: pytest.MonkeyPatch
) -> None:
    def fail(*_: Any) -> ProofResult:
        raise PermissionError("no room in out")

    monkeypatch.setattr("modelcheck.proving.decide.prove", fail)
    result = prove("tokens.model", "--certificate", "out")
    assert result.code == 2
    assert "cannot write the certificate: no room in out" in result.both


def test_proofs_are_chosen_by_name(solver: Solver) -> None:
    other = "\nproof Other\n  for any Node, MAX\n  FenceNeverFalls by induction\n"
    Path("tokens.model").write_text(TOKENS + PROOF + other, "utf-8")
    assert code("tokens.model", "Other") == 0
    assert [name for name, _ in solver.asked] == ["Other"]
    assert code("tokens.model") == 0
    assert [name for name, _ in solver.asked] == ["Other", "Fencing", "Other"]


def test_of_a_directory_the_files_without_proofs_are_passed_over(solver: Solver) -> None:
    Path("some").mkdir()
    Path("some/plain.model").write_text(TOKENS, "utf-8")
    without_proofs = prove("some")
    assert without_proofs.code == 3 and "skipped (no `proof` block" in without_proofs.both
    Path("some/tokens.model").write_text(TOKENS + PROOF, "utf-8")
    result = prove("some")
    assert result.code == 0
    assert "error[" not in result.both
    assert code("some", "some/plain.model") == 0
    solver.general.clear()
    assert code("some/plain.model", "some/tokens.model") == 0
    assert [name for name, _ in solver.general] == ["AnySize", "Fencing"], "it was asked for"


def test_a_file_without_goals_and_an_unknown_name_are_refused(solver: Solver) -> None:
    Path("plain.model").write_text("protocol P\nstate\n  a\n    b: bool = true\n", "utf-8")
    assert "error[no-proofs]" in prove("plain.model").both
    assert code("plain.model") == 2
    assert "error[unknown-proof]" in prove("tokens.model", "Fence").both
    assert code("tokens.model", "Fence") == 2


def test_a_file_that_cannot_be_used_is_refused_and_the_others_are_proved(solver: Solver) -> None:
    Path("broken.model").write_text("protocol Broken\n", "utf-8")
    shown = prove("broken.model", "tokens.model")
    assert shown.code == 2
    assert "PASS  Fencing  FenceWasGranted, FenceNeverFalls proved" in shown.both


def test_the_document_has_what_the_report_has(solver: Solver) -> None:
    solver.answers = not_inductive()
    document = json.loads(prove("tokens.model", "--format", "json").both)
    assert document["schema"] == 3
    (file,) = document["files"]
    (proof,) = file["proofs"]
    assert (file["path"], proof["name"]) == ("tokens.model", "Fencing")
    assert proof["verdict"] == "not inductive"


@pytest.mark.parametrize(
    "arguments",
    [
        ["--bounded", "3", "--certificate", "out"],
        ["--query-seconds", "0"],
    ],
)
def test_options_that_make_no_sense_are_refused(solver: Solver, arguments: list[str]) -> None:
    result = run("prove", "tokens.model", *arguments)
    assert result.code == 2


# --- bounded -------------------------------------------------------------------------

CHECKS = """
check fine
  Node = 2, MAX = 2
  expect holds

check broken
  Node = 1, MAX = 1
  expect FenceWasGranted holds
"""


@pytest.fixture
def checks(here: Path) -> None:
    """A file with checks."""
    Path("tokens.model").write_text(TOKENS + CHECKS, "utf-8")


@pytest.mark.usefixtures("checks")
def test_a_bounded_search_that_finds_nothing_has_decided_nothing() -> None:
    result = prove("--bounded", "1", "tokens.model", "fine")
    assert result.code == 3
    assert result.both.startswith("UNDECIDED  fine  no violation found")


@pytest.mark.usefixtures("checks")
def test_a_bounded_search_claims_no_depth_that_it_did_not_reach() -> None:
    result = prove("--bounded", "2", "tokens.model", "fine", "--seconds", "0")
    assert (result.code, result.both.split()[0]) == (3, "UNDECIDED")
    assert "the time limit was reached" in result.both and "2 steps" not in result.both


@pytest.mark.usefixtures("checks")
def test_the_document_of_a_bounded_search_counts_nothing() -> None:
    shown = prove("--bounded", "1", "tokens.model", "--format", "json").both
    fine, _ = json.loads(shown)["files"][0]["checks"]
    assert (fine["verdict"], fine["bound"], fine["distinct"]) == ("bounded", 1, None)


@pytest.mark.usefixtures("checks")
def test_a_violation_that_a_bounded_search_meets_is_shown() -> None:
    broken = TOKENS.replace("store.fence := n.token", "store.fence := MAX")
    text = broken + CHECKS.replace("FenceWasGranted holds", "FenceWasGranted fails")
    Path("tokens.model").write_text(text, "utf-8")
    expected = prove("--bounded", "2", "tokens.model", "broken")
    assert expected.code == 0
    assert expected.both.startswith("XFAIL  broken  FenceWasGranted fails after 1 step")
    surprise = prove("--bounded", "2", "tokens.model", "fine")
    assert surprise.code == 1
    again = "modelcheck prove --bounded 2 tokens.model fine"
    assert f"= reproduce: {again}" in surprise.both


# --- the Python interface ------------------------------------------------------------


def test_all_proofs_of_a_file_or_one_can_be_asked_for(solver: Solver) -> None:
    (proved,) = decide(tokens())
    assert proved.verdict is modelcheck.ProofVerdict.PROVED
    (again,) = decide(tokens(), "Fencing")
    assert again == proved
    assert modelcheck.describe(proved).startswith(
        "PASS  Fencing  FenceWasGranted, FenceNeverFalls proved for any Node, MAX"
    )
    with pytest.raises(modelcheck.SpecError):
        decide(tokens(), "Nothing")
