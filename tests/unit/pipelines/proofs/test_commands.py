"""The proof of a pipeline on the command line and in the API, with its check."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

import modelcheck
from tests.command import run
from tests.corpus import ROOT

from .helpers import HOLDS, SECOND, write

pytestmark = pytest.mark.slow


def test_only_the_check_gives_violated() -> None:
    path = write("resends = true", "upserts = rule keyed")
    ran = run("prove", path, "--without", "keyed", "--sarif", "out.sarif")
    assert ran.code == 1 and "FAIL  correct  violated" in ran.out and "resend" in ran.out
    assert "violated/table.NoDuplicates" in Path("out.sarif").read_text("utf-8")
    (command,) = re.findall(r"reproduce: modelcheck (.*)", ran.out)
    assert "resend" in run(*command.split()).out
    ran = run("prove", write("skips_third = true"))
    assert ran.code == 3 and "not proved, but the check finds no violation" in ran.out


def test_each_check_that_should_hold_has_a_proof_of_its_name() -> None:
    checks = f"{HOLDS}check packed\n  PACKS = true\n  expect holds\n"
    path = write("compresses = PACKS", more="param PACKS: bool = false\n", checks=checks)
    results = modelcheck.prove(path, threads=1)
    assert {each.proof.name: bool(each) for each in results} == {"correct": True, "packed": False}
    ran = run("prove", path, "correct", "--certificate", "queries")
    assert ran.code == 0 and "1 passed in" in ran.out
    assert list(Path("queries/correct").glob("*.smt2"))
    ran = run("prove", path, "corect")
    assert ran.code == 2 and "did you mean `correct`" in ran.both and "PASS" not in ran.both


def test_a_gap_can_be_waived_only_if_something_is_proved() -> None:
    ran = run("prove", write("compresses = true", more=SECOND), "--waive", "table")
    assert ran.code == 0 and "partly proved" in ran.out and "waived: table" in ran.out
    assert ran.out.index("cannot prove `table`") < ran.out.index("PASS")
    assert run("prove", write("compresses = true"), "--waive", "table").code == 3


def test_the_ci_report_of_a_pass_has_its_assumptions_and_what_it_does_not_cover() -> None:
    more = "assumption calm\nliveness Ends\n  eventually true\n"
    assert run("prove", write(more=more), "--junit", "out.xml").code == 0
    text = Path("out.xml").read_text("utf-8")
    assert "assumed: Sender: no_bit_flips" in text and "assumed: calm" in text
    assert "not covered by any proof: `Ends`" in text


def test_json_and_ci_reports_have_the_gap() -> None:
    path = write("compresses = true", more=SECOND)
    ran = run("prove", path, "--format", "json", "--junit", "out.xml")
    (file,) = json.loads(ran.out)["files"]
    (proof,) = file["proofs"]
    table, other = proof["pipeline"]["sinks"]
    assert ran.code == 3 and proof["verdict"] == "unknown" and file["gaps"][0]["name"] == "table"
    assert not table["proved"] and other["proved"] and table["gaps"][0]["stage"] == "source"
    assert "no lemmas for compresses" in Path("out.xml").read_text("utf-8")
    page = (ROOT / "docs" / "reference" / "json.md").read_text("utf-8")
    section = page.partition("### The proof of a pipeline")[2].partition("\n#")[0]
    assert {*proof["pipeline"], *table, *table["gaps"][0]} <= set(re.findall(r"`(\w+)`", section))
