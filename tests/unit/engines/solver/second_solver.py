"""Certificates, asked again of another solver.

The second solver shares no code with the first. Most finite instances have no quantifiers,
and there the two must give the same answers. With quantifiers each solver gives up
on some questions: those are listed, and none may be contradicted.
"""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any
from unittest.mock import patch

import pytest

from modelcheck.core.model.settings import SettingsLike
from modelcheck.core.results.proof import ProofVerdict
from modelcheck.engines.proving import non_vacuity
from modelcheck.engines.solver.certificate import INDEX
from modelcheck.engines.solver.options import ProofOptions
from modelcheck.proving.decide import decide
from tests.loading import load_once

cvc5 = pytest.importorskip("cvc5")

EFFORT = 4_000_000
"""Of the second solver for each question, in its own measure: not in seconds."""

CONFIRMED = 0.8
"""The share of questions with quantifiers that the second solver answers: at least so many."""


Draw = Callable[[list[dict[str, Any]]], list[dict[str, Any]]]
"""From the entries of a certificate's index to those that the second solver gets."""


def answer(path: Path, *options: str) -> str:
    """What the second solver says: "sat", "unsat", or "unknown" and why."""
    manager = cvc5.TermManager()
    solver = cvc5.Solver(manager)
    solver.setOption("rlimit-per", str(EFFORT))
    for option in options:
        solver.setOption(option, "true")
    parser = cvc5.InputParser(solver)
    parser.setFileInput(cvc5.InputLanguage.SMT_LIB_2_6, str(path))
    said = ""
    while True:
        command = parser.nextCommand()
        if command.isNull():
            return said
        said = str(command.invoke(solver, parser.getSymbolManager())).strip() or said


def entries(directory: Path) -> list[dict[str, Any]]:
    listed: list[dict[str, Any]] = json.loads((directory / INDEX).read_text())["files"]
    assert sorted(each["file"] for each in listed) == sorted(
        path.name for path in directory.glob("*.smt2")
    )
    return listed


def certified(
    path: Path, name: str, directory: Path, replaced: SettingsLike = None, is_large: bool = False
) -> list[dict[str, Any]]:
    """Prove, write the certificate, and return its index."""
    options = ProofOptions(certificate=directory)
    work = non_vacuity._WORK * (1 if is_large else 12)
    with patch.object(non_vacuity, "_WORK", work):
        (proved,) = decide(load_once(path), name, options, settings=replaced)
    assert proved.verdict is ProofVerdict.PROVED
    found = entries(directory / name)
    asked = {
        (str(q.about), q.name, q.conjunct + 1) for each in proved.goal_results for q in each.queries
    }
    assert asked <= {(each["about"], each["name"], each["line"]) for each in found}
    # The solver gets only seconds for the first step, which the interpreter has already found.
    first_steps = [each["answer"] for each in found].count("sat")
    assert first_steps == 1 or (first_steps == 0 and is_large)
    return found


def confirm_size_two(
    path: Path, name: str, tmp_path: Path, is_large: bool = False, draw: Draw = list
) -> bool:
    """Confirm the answers without quantifiers. Return whether these are all."""
    (info,) = (each for each in load_once(path).proofs if each.name == name)
    others = {
        "BADGE": "each n in Node: n",
        "LIARS": "0",
        "DUPLICATES": "true",
        "ABORTS_AT_ONCE": "true",
        "SINK": "ByTask",
        "SKIPS": "true",
        "VERIFIES_EMPTY": "true",
    }
    replaced = {general: others.get(general, 2) for general in info.general}
    found = certified(path, name, tmp_path, replaced, is_large)
    for each in draw([each for each in found if not each["quantifiers"]]):
        assert answer(tmp_path / name / each["file"]) == each["answer"], each
    return not any(each["quantifiers"] for each in found)


def confirm_any_size(
    path: Path, name: str, tmp_path: Path, is_large: bool = False, draw: Draw = list
) -> list[str]:
    """Contradict no answer and confirm most. Return the files that got no answer."""
    found = draw(certified(path, name, tmp_path, is_large=is_large))
    said = {each["file"]: answer(tmp_path / name / each["file"]) for each in found}
    unknown = [file for file, word in said.items() if word.startswith("unknown")]
    for each in found:
        if each["file"] not in unknown:
            assert said[each["file"]] == each["answer"], each
    assert len(unknown) <= (1 - CONFIRMED) * len(found), unknown
    assert not [each for each in found if each["file"] in unknown and not each["quantifiers"]]
    return unknown
