"""`Settings`: its text, how one overrides another, and the syntax that the resolver gets."""

import pickle
from pathlib import Path
from typing import Any

import pytest

import modelcheck
from modelcheck.checking.matrix import cells_at
from modelcheck.core.model.settings import Settings
from modelcheck.engines.native.options import SearchOptions
from modelcheck.language.loading.settings import as_overrides, read_line, read_options
from modelcheck.language.parse import tree
from modelcheck.language.parse.fragments import parse_budgets, parse_settings
from tests import corpus
from tests.searching import plain_search

FENCED = corpus.FENCED_LEADER


@pytest.mark.parametrize("text", ["", "without a, S = {A, B}, with b.c, without d, N = 1"])
def test_the_text_of_settings_is_read_back(text: str) -> None:
    assert str(read_line(text)) == text


def test_options_are_read_into_typed_values() -> None:
    definitions = [("N", "3"), ("ON", "true"), ("SINK", "Plain"), ("ID", "007"), ("a", "without")]
    settings = read_options(definitions, "only crash = 1, suspect=any, lose=N")
    assert settings.values == {"N": 3, "ON": True, "SINK": "Plain", "ID": "007"}
    assert settings.rules == {"a": False}
    assert settings.budgets == {"crash": 1, "suspect": None, "lose": "N"}
    assert not settings.other_faults
    assert settings.arguments()[-4:] == [
        *("--without", "a"),
        *("--faults", "only crash=1,suspect=any,lose=N"),
    ]


def test_an_override_keeps_the_order_of_the_names() -> None:
    first = Settings.from_text([("A", "1"), ("fenced", "without"), ("B", "2")])
    assert str(first | Settings({"C": 3, "A": 4})) == "A = 4, without fenced, B = 2, C = 3"


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("a=1,b=1", "a=2", "a=2,b=1"),
        ("only a=1", "a=2", "only a=2"),
        ("none", "a=2", "only a=2"),
        ("a=1", "only b=2", "only b=2"),
        ("a=1", "none", "none"),
    ],
)
def test_budgets_override_each_other(first: str, second: str, expected: str) -> None:
    assert (read_options((), first) | read_options((), second)).faults_argument == expected


def test_settings_are_values() -> None:
    given = {"A": 1, "B": 2}
    settings = Settings(given)
    given["A"] = 5
    assert {settings} == {Settings({"B": 2, "A": 1})} == {pickle.loads(pickle.dumps(settings))}
    assert Settings({"A": 1}) != Settings({"A": True})


def _places(nodes: Any) -> list[object]:
    return [
        (node, node.span.source.path, node.span.source.text, node.span.start, node.span.end)
        for node in tree.nodes(nodes)
    ]


@pytest.mark.parametrize(
    ("settings", "text", "option"),
    [
        (Settings({"Node": 12}), "Node = 12", "-D Node=12"),
        (Settings({"N": 2**63 - 1}), f"N = {2**63 - 1}", f"-D N={2**63 - 1}"),
        (Settings({"ON": False}), "ON = false", "-D ON=false"),
        (Settings(rules={"net.fifo": False}), "without net.fifo", "--without net.fifo"),
        (Settings(rules={"fenced": True}), "with fenced", "-D fenced=with"),
    ],
)
def test_a_typed_value_gives_the_syntax_of_its_text(
    settings: Settings, text: str, option: str
) -> None:
    assert _places(as_overrides(settings).settings) == _places(parse_settings(text, option))


@pytest.mark.parametrize("text", ["none", "crash=10,net.lose=any,suspect=0", "only a=any,b=1"])
def test_typed_budgets_give_the_syntax_of_their_text(text: str) -> None:
    settings = read_options((), text)
    assert _places(as_overrides(settings).faults) == _places(
        parse_budgets(text, f"--faults {text}")
    )


@pytest.mark.parametrize("given", [[("Node", "3")], {"Node": 2.5}, {"Node": None}])
def test_settings_of_another_shape_are_rejected(given: Any) -> None:
    with pytest.raises(TypeError):
        modelcheck.load(FENCED).instance("fenced", given)


@pytest.mark.parametrize("fields", [{"values": {1: 2}}, {"other_faults": "none"}])
def test_fields_of_another_shape_are_rejected(fields: Any) -> None:
    with pytest.raises(TypeError):
        Settings(**fields)


def test_a_mapping_overrides_values() -> None:
    assert Settings({"A": 1, "B": 1}) | {"B": 2} == Settings({"A": 1, "B": 2})


def test_what_cannot_be_overridden_is_not_ignored() -> None:
    file = modelcheck.load(FENCED)
    with pytest.raises(ValueError, match="cannot be overridden"):
        file.instance("fenced", Settings(restrictions={"init": "false"}))


def test_a_string_is_one_name_or_expression(tmp_path: Path) -> None:
    path = tmp_path / "small.model"
    path.write_text(
        "protocol Small\naxis ON: bool\nstate\n  s\n    x: bool = false\n"
        "action go\n  s.x := ON\ninvariant Off\n  not s.x\n"
        "check small\n  ON = true\n  expect holds\n",
        "utf-8",
    )
    file = modelcheck.load(path)
    assert [text for text, _ in file.instance("small", shown="not s.x").model.shown] == ["not s.x"]
    assert cells_at(file, "small", "true")[0].check.name == "small"
    assert SearchOptions(until="Off").until == ("Off",)
    assert plain_search(file["small"], engine="reference", until="Off")["Off"].trace
