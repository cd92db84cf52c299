"""A second solver confirms the certificates of the frozen models and of the literature."""

from __future__ import annotations

from pathlib import Path

import pytest

from benchmarks.proofs.files import WITH_LEMMAS
from modelcheck.language.loading import loader
from tests.loading import load_once
from tests.markers import release_after

from .proof_checks import proofs
from .second_solver import answer, certified, confirm_any_size, confirm_size_two
from .test_proofs_of_models import SAFE

QUICK = ("lock_server", "toy_consensus")
UNBOUNDED = ("name_by_stamps",)
"""Their clocks are of type `int`, so setting all sizes leaves no finite instance to confirm."""


def nightly_unless_quick(path: Path) -> list[pytest.MarkDecorator]:
    return [] if path.stem in QUICK else [pytest.mark.nightly]


@pytest.mark.ci_cases(1)
@pytest.mark.slow
@pytest.mark.parametrize(
    ("path", "name"), proofs((p for p in SAFE if p.stem not in UNBOUNDED), nightly_unless_quick)
)
def test_a_finite_instance_is_confirmed(path: Path, name: str, tmp_path: Path) -> None:
    assert confirm_size_two(path, name, tmp_path)


@pytest.mark.nightly
@pytest.mark.sample(3)
@pytest.mark.parametrize(("path", "name"), release_after(4, proofs(SAFE)))
def test_of_any_size_nothing_is_contradicted(path: Path, name: str, tmp_path: Path) -> None:
    confirm_any_size(path, name, tmp_path)


@pytest.mark.nightly
@pytest.mark.sample(5)
@pytest.mark.parametrize("name", release_after(6, WITH_LEMMAS))
def test_a_proof_from_the_literature_is_confirmed(name: str, tmp_path: Path) -> None:
    """Every answer, for any size. Where patterns give no instance, the solver tries all terms."""
    for each in certified(WITH_LEMMAS[name], "AnySize", tmp_path):
        assert answer(tmp_path / "AnySize" / each["file"], "enum-inst") == each["answer"], each


@pytest.mark.slow
def test_a_false_certificate_is_not_confirmed(tmp_path: Path) -> None:
    """The other solver is asked in earnest: a question turned round gets another answer."""
    path = next(each for each in SAFE if each.stem == "lock_server")
    file = load_once(path)
    name = file.proofs[0].name
    found = certified(path, name, tmp_path, dict.fromkeys(file.proofs[0].general, 2))
    for each in found:
        text = (tmp_path / name / each["file"]).read_text()
        weaker = tmp_path / "weaker.smt2"
        lines = [line for line in text.splitlines() if not line.startswith("(set-info")]
        last = max(i for i, line in enumerate(lines) if line.startswith("(assert"))
        weaker.write_text("\n".join([*lines[:last], "(check-sat)"]))
        assert answer(weaker) == "sat"
    assert loader.load(str(path)).proofs
