"""Conventions of the shipped protocols: descriptions, proofs, claims."""

from __future__ import annotations

import pytest

from tests.lint import lint

from .catalog import FILES
from .mechanisms import PROTOCOLS, Claim, claims, expected, shipped_protocol
from .test_protocols import failures


@pytest.mark.nightly
def test_the_shipped_protocols_follow_the_conventions() -> None:
    lint(FILES, describes_itself_and_its_failing_checks)
    provable = [file for file in FILES if file.startswith(("fencing/", "commit/", "consensus/"))]
    lint(provable, has_a_proof_for_any_size_or_says_why_not)
    lint(claims(), names_a_check_that_expects_its_verdict)


def describes_itself_and_its_failing_checks(file: str) -> None:
    assert shipped_protocol(file).about.endswith(".")
    failing = {check for check, _ in failures(file)}
    assert [
        each.name for each in shipped_protocol(file).checks if each.name in failing and not each.doc
    ] == []


def has_a_proof_for_any_size_or_says_why_not(file: str) -> None:
    header = (PROTOCOLS / f"{file}.model").read_text("utf-8").partition("\nprotocol ")[0]
    says_why_not = "There is no proof for any size: " in " ".join(header.replace("##", "").split())
    assert any(proof.general for proof in shipped_protocol(file).proofs) != says_why_not


def names_a_check_that_expects_its_verdict(claim: Claim) -> None:
    assert claim.claim.endswith(".")
    assert claim.check in list(shipped_protocol(claim.file))
    for verdict in claim.verdict.split(", "):
        assert any(each.startswith(verdict) for each in expected(claim)), verdict
