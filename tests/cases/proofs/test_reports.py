"""The report of a proof says what was found, and begins with what is open."""

from __future__ import annotations

from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.proving import proof_search, violations
from tests.command import run
from tests.loading import load

pytestmark = pytest.mark.slow

HERE = Path(__file__).parent
FIVE_NODES = HERE / "prove_drops_its_violation.model"


@pytest.mark.nightly
def test_a_violation_that_inference_has_seen_is_shown(monkeypatch):
    monkeypatch.setattr(proof_search, "LIMITS", evolve(proof_search.LIMITS, seconds=3600.0))
    (result,) = modelcheck.prove(FIVE_NODES)
    assert result.verdict is ProofVerdict.VIOLATED
    assert "the instance is Node = 5" in str(result) and "found no run" not in str(result)


@pytest.mark.nightly
def test_a_violation_without_a_trace_is_not_denied(monkeypatch):
    monkeypatch.setattr(violations, "simulate_model", lambda *_: None)
    (result,) = modelcheck.prove(FIVE_NODES)
    text = " ".join(str(result).split())
    assert result.verdict is ProofVerdict.UNKNOWN and "a run with Node = 5 violates" in text
    assert "found no run" not in text and "write all of them" not in text


def test_a_proved_claim_is_not_called_violated(tmp_path):
    junit = tmp_path / "out.xml"
    ran = run("prove", str(HERE / "proved_but_called_violated.model"), "--junit", str(junit))
    text = " ".join(ran.out.split())
    assert ran.code == 1
    assert text.startswith(
        "FAIL AnySize OneHolder proved for any Worker, with TESTS_FIRST = true; "
        "but the check `today` fails"
    )
    assert "OneHolder by inference: proved" in text and "axiom" not in text
    assert "violated: AnySize" not in junit.read_text("utf-8")


def test_such_a_claim_names_what_it_assumes():
    text = (HERE / "proved_but_called_violated.model").read_text("utf-8")
    text = text.replace("state\n", "state\n  main\n    n: int = 0\n")
    counter = "action tick\n  limit main.n < 3\n  main.n += 1\n"
    (result,) = modelcheck.prove(load(f"{text}{counter}invariant Small\n  main.n <= 5\n"))
    assert result.violated_check == "today" and "assumed: limit main.n < 3" in str(result)


def counters(count, broken):
    """A proof with a line for each counter. One of them copies a number that may be negative."""
    numbers = range(count)
    lines = [
        "protocol Counters\nparam MAX: int\nstate\n  v\n    source: int = 0",
        *(f"    c{n}: int = 0" for n in numbers),
        *(f"action add{n}\n  when v.c{n} < MAX\n  v.c{n} += 1" for n in numbers),
        f"action copy\n  v.c{broken} := v.source",
        *(f"invariant I{n}\n  v.c{n} >= 0" for n in numbers),
        "proof Any\n  for any MAX",
        *(f"  I{n} by induction" for n in numbers),
    ]
    return load("\n".join(lines) + "\n")


def test_a_long_proof_that_fails_begins_with_what_is_open():
    (result,) = modelcheck.prove(counters(9, broken=2))
    assert [line.strip() for line in str(result).splitlines()[1:4]] == [
        "I2 by induction: not inductive, 2 of 3 queries proved",
        "proved: I0, I1, no runtime errors",
        "conditional: I3, I4, I5, I6 and 2 more",
    ]


@pytest.mark.nightly
def test_an_equation_of_records_is_proved_for_every_variant_of_an_argument():
    (result,) = modelcheck.prove(HERE / "partition_proof.model", only=["Chain", "land"])
    assert [query.answer for query in result.goal_results[0].queries] == ["proved", "proved"]
