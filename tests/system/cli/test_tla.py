"""`check --tla DIR`: which files it writes, and what it says about them."""

from __future__ import annotations

import json
import sys
from collections.abc import Callable
from pathlib import Path

import pytest

from modelcheck.frontends.commands import tla_files, watch
from modelcheck.frontends.commands.console import Console
from tests import corpus
from tests.command import Ran, run
from tests.forking import run_forking

MODEL = """\
protocol Dial
param TOP: int = 2
state
  dial
    n: 0..3 = 0
action turn
  when dial.n < TOP
  dial.n += 1
stops when dial.n == TOP
invariant Small
  dial.n < 3
always possible AtTop
  dial.n == TOP
check low
  expect holds
check high
  TOP = 3
  expect Small fails
"""
LOW = Path("out/dial_low.tla")


@pytest.fixture(autouse=True)
def dial(here: Path) -> None:
    (here / "dial.model").write_text(MODEL, "utf-8")


def export(*arguments: str, folder: str = "out") -> Ran:
    return run("check", *arguments, "--tla", folder, "--engine", "reference")


def written(folder: str = "out") -> dict[str, str]:
    return {each.name: each.read_text("utf-8") for each in sorted(Path(folder).iterdir())}


def prose(path: Path) -> str:
    return " ".join(path.read_text("utf-8").replace("\\*", "").split())


def test_each_check_gets_a_module_with_its_result_and_omissions() -> None:
    ran = export("dial.model")
    assert ran.code == 0
    assert list(written()) == ["dial_high.cfg", "dial_high.tla", "dial_low.cfg", "dial_low.tla"]
    assert "left out: AtTop" in ran.out
    assert "does not check: - AtTop" in prose(LOW)
    assert "3 distinct states, with 3 generated and depth 3" in prose(LOW)  # n is 0, 1 and 2
    assert "Small fails after 3 steps" in prose(Path("out/dial_high.tla"))


def test_an_unfinished_search_is_exported_without_counts() -> None:
    assert export("dial.model", "low", "--depth", "2").code == 3
    assert "undecided. The search did not visit every state" in prose(LOW)


def test_json_lists_the_files_and_omissions() -> None:
    (file,) = json.loads(export("dial.model", "low", "--format", "json").out)["files"]
    (entry,) = file["tla"]
    assert (entry["name"], entry["module"]) == ("low", LOW.as_posix())
    assert entry["left_out"][0] == {"kind": "always-possible", "name": "AtTop"}


def test_an_earlier_export_is_replaced() -> None:
    export("dial.model", "low")
    assert export("dial.model", "low", "-D", "TOP=1").code == 0
    assert "dial_n < 1" in prose(LOW)


@pytest.mark.parametrize("suffix", [".tla", ".cfg"])
def test_nothing_changes_if_the_user_has_edited_a_file(suffix: str) -> None:
    export("dial.model")
    path = LOW.with_suffix(suffix)
    path.write_text("\\* mine\n" + path.read_text("utf-8"), "utf-8")
    before = written()
    ran = export("dial.model", "-D", "TOP=1")
    assert (ran.code, written()) == (2, before)
    assert "error[unwritable-file]" in ran.out


def test_a_folder_that_cannot_be_made_is_reported_before_the_search() -> None:
    ran = export("dial.model", folder="dial.model/out")
    assert ran.code == 2
    assert "error[unwritable-file]" in ran.out and "PASS" not in ran.out


@pytest.mark.skipif(sys.platform != "linux", reason="needs a folder that even root cannot change")
def test_a_read_only_folder_is_reported_before_the_search() -> None:
    ran = export("dial.model", folder="/proc/sys")
    assert ran.code == 2
    assert "error[unwritable-file]" in ran.out and "PASS" not in ran.out


def test_a_link_in_the_folder_is_not_followed() -> None:
    LOW.parent.mkdir()
    LOW.symlink_to("../elsewhere")
    assert export("dial.model", "low").code == 2
    assert not Path("elsewhere").exists()


def test_a_verdict_keeps_its_limits_if_the_export_is_interrupted(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    def interrupted(*_: object) -> None:
        raise KeyboardInterrupt

    monkeypatch.setattr(tla_files, "export_model", interrupted)
    Path("dial.model").write_text(MODEL.replace("when dial.n <", "limit dial.n <"), "utf-8")
    ran = export("dial.model", "low")
    assert (ran.code, written()) == (130, {})
    assert "PASS" in ran.out and "only within the limit" in ran.out


def test_a_rejected_check_keeps_its_verdict_and_loses_its_old_module() -> None:
    export("dial.model", "low")
    Path("dial.model").write_text(MODEL.replace("< 3", "< 3000000000"), "utf-8")
    ran = export("dial.model", "low")
    assert (ran.code, written()) == (2, {})
    assert "PASS" in ran.out and "error[no-tla]" in ran.out


def test_the_advice_for_a_history_works() -> None:
    path = str(corpus.ROOT / "tests" / "corpus" / "quorum_register.model")
    arguments = path, "written_back", "--depth", "2"
    advice = export(*arguments).out.partition("help: add `")[2].partition("`")[0]
    assert not written()
    export(*arguments, *advice.split())
    assert len(written()) == 2


def test_any_file_names_give_distinct_and_valid_module_names() -> None:
    Path("more").mkdir()
    for name in ("Dial", "2-фаза"):
        Path(f"more/{name}.model").write_text(MODEL, "utf-8")
    assert export("dial.model", "more/Dial.model", "more/2-фаза.model").code == 0
    for module in ("dial_low", "Dial_low_2", "x2_low"):
        assert f"---- MODULE {module} ----" in written()[f"{module}.tla"]


def test_watch_exports_in_each_round(monkeypatch: pytest.MonkeyPatch) -> None:
    def two_rounds(out: Console, _: object, check: Callable[[Console], object]) -> None:
        check(out)
        Path("dial.model").write_text(MODEL.replace("int = 2", "int = 1"), "utf-8")
        check(out)

    monkeypatch.setattr(watch, "watch", two_rounds)
    export("dial.model", "low", "--watch")
    assert "dial_n < 1" in prose(LOW)


def test_emit_is_rejected() -> None:
    assert export("dial.model", "--emit", "layout").code == 2


def test_the_guide_quotes_the_module() -> None:
    guide = (corpus.ROOT / "docs" / "how-to" / "tla.md").read_text("utf-8")
    quoted = guide.partition("```tla\n")[2].partition("```")[0]
    export("fencing/fenced_leader", "fenced", "--depth", "2")
    assert quoted and quoted in written()["fenced_leader_fenced.tla"]


@pytest.mark.nightly
@pytest.mark.skipif(sys.platform != "linux", reason="only Linux has worker processes")
def test_parallel_checks_give_the_same_files() -> None:
    run("check", "dial.model", "--tla", "serial")
    assert run_forking("check", "dial.model", "--tla", "out", "-j", "2").code == 0
    assert Path("forked").exists()
    assert written() == written("serial")
