"""`without` with the name of a property: the check leaves it out, and says so."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from modelcheck.checking.matrix import cells_at
from modelcheck.core.model.settings import Settings
from modelcheck.frontends.commands.record import worth_keeping
from modelcheck.language.loading import loader
from modelcheck.language.loading.file import unknown_check
from modelcheck.language.loading.settings import as_line, read_line
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import SpecError
from tests import command
from tests.searching import plain_search

ABSTRACT = """\
protocol Still
state
  dial
    n: 0..2 = 0
"""

# Every property but `Small` is false.
DIAL = """\
protocol Dial
import "./still.model" (Still)
import "register.model" (Register)

sort Client
type Level = 0..2
axis FAST: bool = false

template Low(value: int)
  invariant Zero
    value == 0

template Lamp(N: int)
  state
    bulb
      lit: bool = false
  effect light()
    bulb.lit := true
  invariant Dark
    not bulb.lit

use Lamp(N = 1) as lamp
use Low(value = dial.n)
refines Still with (dial.n = dial.n)
linearizable reg: Register(Value = Level, first = 0)

state
  dial
    n: 0..2 = 0

action turn(c in Client)
  guarded: when dial.n < 2
  dial.n := min(dial.n + 1, 2)
  lamp.light()
  call reg.read() by c
  return 1 by c

stops when dial.n == 2

invariant Small
  dial.n <= 2
liveness Ends
  eventually dial.n == 2

check safety
  Client = 1
  without Ends, lamp.Dark, Low.Zero, Still, reg
  expect holds
"""
LEFT_OUT = ("Ends", "lamp.Dark", "Low.Zero", "Still", "reg")


def written(folder: Path, text: str = DIAL) -> str:
    (folder / "still.model").write_text(ABSTRACT)
    (folder / "dial.model").write_text(text)
    return str(folder / "dial.model")


@pytest.mark.parametrize("engine", ["native", "reference"])
def test_every_kind_of_property_can_be_left_out(tmp_path: Path, engine: str) -> None:
    file = loader.load(written(tmp_path))
    model = file["safety"].model
    assert [each.name for each in model.properties] == ["Small"] and model.history is None
    assert model.settings == file.checks[0].settings
    assert (model.settings.left_out, model.settings.removed_rules) == (LEFT_OUT, ())
    assert plain_search(file["safety"], engine=engine).as_expected


@pytest.mark.parametrize("name", LEFT_OUT)
def test_like_inherits_the_line_and_with_restores_a_property(tmp_path: Path, name: str) -> None:
    again = f"check again like safety\n  with {name}\n  expect {name} fails\n"
    check = loader.load(written(tmp_path, DIAL + again))["again"]
    assert {each.name for each in check.model.properties} == {"Small", name}
    assert plain_search(check, engine="reference").as_expected


@pytest.mark.parametrize(
    "how",
    [("check",), ("check", "--format", "json"), ("simulate", "--runs", "2"), ("matrix",)],
    ids=" ".join,
)
def test_results_name_what_was_left_out(tmp_path: Path, how: tuple[str, ...]) -> None:
    ran = command.run(how[0], written(tmp_path), "--without", "Small", *how[1:], COLUMNS="400")
    if "json" in how:
        (check,) = json.loads(ran.out)["files"][0]["checks"]
        assert check["settings"]["Small"] == "left out" and check["without"] == []
    else:
        assert all(f"{name} left out" in ran.out for name in ("Small", *LEFT_OUT))


def test_trace_says_that_the_property_is_left_out(tmp_path: Path) -> None:
    ran = command.run("trace", written(tmp_path), "safety", "Ends", "--engine", "reference")
    assert ran.code == 2 and "the check `safety` leaves `Ends` out" in ran.out
    assert "-D Ends=with" in ran.out


def test_the_hint_for_a_property_names_a_check_that_has_it(tmp_path: Path) -> None:
    file = loader.load(written(tmp_path, DIAL + "check all\n  Client = 1\n  expect holds\n"))
    assert " all Ends`" in unknown_check("Ends", [file]).help[0]


def test_a_witness_is_recorded_for_the_first_check_that_has_its_property(tmp_path: Path) -> None:
    more = "  without Top\nreachable Top\n  dial.n == 2\n"
    more += "".join(f"check {name} like safety\n  with Top\n  expect holds\n" for name in "ab")
    file = loader.load(written(tmp_path, DIAL + more))
    outcomes = (plain_search(file[name], engine="reference") for name in file)
    assert [len(worth_keeping(file, each)) for each in outcomes] == [0, 1, 0]


def test_a_check_that_leaves_a_property_out_is_still_its_cell_of_the_matrix(tmp_path: Path) -> None:
    fast = "check fast\n  Client = 1, FAST = true\n  expect Ends fails\n"
    file = loader.load(written(tmp_path, DIAL + fast))
    cell = cells_at(file, "safety", ("true",))[0]
    assert cell.check.name == "fast" and not cell.check.model.settings.left_out


@pytest.mark.parametrize(
    ("more", "message"),
    [
        ("check c like safety\n  expect Ends fails", "the check `c` expects a verdict for it"),
        ("check c like safety\n  without End\n  expect holds", "unknown property `End`"),
        ("check c like safety\n  without FAST\n  expect holds", "unknown property `FAST`"),
        ("param Ends: int = 1", "a parameter or sort has the same name"),
        ("linearizable other: Register(Value = Level, first = 0)", "shares its history"),
    ],
)
def test_what_cannot_be_left_out(tmp_path: Path, more: str, message: str) -> None:
    with pytest.raises(SpecError, match=message):
        loader.load(written(tmp_path, f"{DIAL}{more}\n"))


def test_the_option_cannot_leave_out_an_expected_property_or_a_goal(tmp_path: Path) -> None:
    file = loader.load(written(tmp_path, DIAL + "  expect Small holds\n"))
    without = Settings(properties={"Small": False})
    with pytest.raises(SpecError, match="expects a verdict"):
        file.instance("safety", without)
    with pytest.raises(SpecError, match="only a check"):
        decide(file, settings=without)


def test_settings_keep_properties_apart_from_rules() -> None:
    settings = Settings({"N": 1}, rules={"db.fenced": False}, properties={"db.Safe": False})
    assert str(settings) == "N = 1, without db.fenced, db.Safe left out"
    assert settings.arguments()[2:] == ["--without", "db.fenced", "--without", "db.Safe"]
    assert read_line(as_line(settings)) == settings
