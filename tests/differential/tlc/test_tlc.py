"""TLC itself agrees with us on a sample of exports, and notices planted mistakes."""

from __future__ import annotations

import re
from pathlib import Path

import pytest

from modelcheck.engines.tla import build, export, syntax
from tests import corpus, declared
from tests.command import run
from tests.differential.liveness.test_encodings import random_check
from tests.loading import load_once

from .__main__ import main
from .comparison import ComparisonEnd, TlcDisagrees, compare
from .findings import search_within
from .process import NEEDS_TLC, SUCCESS, TlcTimeout, has_tlc, run_tlc
from .stored import read_records
from .subjects import GENERATED, ComparedCheck
from .test_records import FENCED, MISTAKES, of_groups

pytestmark = [pytest.mark.release, pytest.mark.skipif(not has_tlc(), reason=NEEDS_TLC)]

SECONDS = 300
PITFALLS = sorted(Path(__file__).with_name("pitfalls").glob("*.model"))
"""Models at which a plain translation would stumble over the way in which TLC evaluates."""


@pytest.mark.sample(20)
@pytest.mark.parametrize("subject", of_groups("corpus", GENERATED), ids=str)
def test_tlc_agrees(subject: ComparedCheck, tmp_path: Path) -> None:
    assert main(["record", str(subject), f"--seconds={SECONDS}"], tmp_path) == 0
    assert read_records(tmp_path)[subject].comparison.end is ComparisonEnd.AGREED


@pytest.mark.parametrize("path", PITFALLS, ids=lambda path: path.stem)
def test_the_export_avoids_a_pitfall(path: Path, tmp_path: Path) -> None:
    for name in declared.checks(path):
        check = load_once(path)[name]
        compared = compare(check, tmp_path, states=10_000, seconds=SECONDS, keep_going=True)
        assert compared.end is ComparisonEnd.AGREED


@pytest.mark.parametrize("seed", range(20))
def test_tlc_agrees_on_finite_faults_assumptions_and_exists(seed: int, tmp_path: Path) -> None:
    check = random_check(seed, lines=4)
    compared = compare(check, tmp_path, states=10_000, seconds=SECONDS, keep_going=True)
    assert compared.end is ComparisonEnd.AGREED


@pytest.mark.parametrize("name", ["fenced", "read_before_fence"])
def test_the_files_of_the_command_work_as_they_are(name: str, tmp_path: Path) -> None:
    path = corpus.FOLDER / "fenced_leader.model"
    assert run("check", str(path), name, "--tla", str(tmp_path)).code == 0
    (module,) = tmp_path.glob("*.tla")
    output = run_tlc(module, SECONDS)
    ours = search_within(load_once(path)[name], None)
    if violated := re.search(r"(\w+) is violated", output):
        assert len(re.findall(r"(?m)^State \d+:", output)) - 1 == ours[violated[1]].steps
    else:
        assert SUCCESS in output
        assert ours.verdict == "holds"


@pytest.mark.parametrize(
    ("owner", "name", "wrong", "noticed"),
    [
        (build, "compare", lambda left, _, right: build.infix(left[0], "<", right[0]), "distinct"),
        (export, "fairness", lambda _: syntax.TRUE, "NoLeaderWaitsForever holds"),
    ],
    ids=["comparison", "fairness"],
)
def test_a_mistake_in_the_exporter_is_noticed(
    owner: object, name: str, wrong: object, noticed: str, tmp_path: Path
) -> None:
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(owner, name, wrong)
        with pytest.raises(TlcDisagrees, match=noticed):
            compare(FENCED.load(), tmp_path, states=10_000, seconds=SECONDS)


def test_a_mistake_in_an_engine_is_noticed_and_not_recorded(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    # The spot check would notice it before TLC can.
    monkeypatch.setattr("modelcheck.engines.search.native.spot_check", lambda *_: None)
    with MISTAKES["native"].applied():
        assert main(["record", str(FENCED), f"--seconds={SECONDS}"], tmp_path) == 1
    assert read_records(tmp_path) == {}


def test_an_endless_search_is_stopped(tmp_path: Path) -> None:
    text = "---- MODULE M ---- EXTENDS Integers VARIABLE x I == x = 0 N == x' = x + 1 ===="
    (tmp_path / "M.tla").write_text(text, "utf-8")
    (tmp_path / "M.cfg").write_text("INIT I NEXT N", "utf-8")
    with pytest.raises(TlcTimeout):
        run_tlc(tmp_path / "M.tla", 2)
