"""The list of files and the hints of `modelcheck browse` agree with the resolved files."""

from __future__ import annotations

from pathlib import Path
from urllib.parse import urlencode

import pytest

from modelcheck.checking.matrix import free_axes
from modelcheck.core.model.model import ExpectHolds
from modelcheck.core.model.settings import Settings
from modelcheck.frontends.browse.hints import hints
from modelcheck.frontends.browse.outline import outline
from modelcheck.frontends.browse.site import Website
from modelcheck.language.loading import loader, shipped
from modelcheck.language.loading.settings import read_line, read_options
from modelcheck.support.text import prose
from tests import corpus
from tests.searching import plain_search
from tests.system.browse.stock import STOCK, data_of


def test_the_list_of_files_loads_no_file(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr(loader, "load_file")
    monkeypatch.delattr(loader, "load_source")
    page = Website(shipped.protocols(), plain_search).answer("", "")
    assert "fencing/fenced_leader" in page and "read_before_fence" in page


def test_the_index_of_several_files_has_the_stamp_that_it_polls(tmp_path: Path) -> None:
    paths = [tmp_path / "one.model", tmp_path / "two.model"]
    for path in paths:
        path.write_text(STOCK, "utf-8")
    site = Website(paths, plain_search, named=paths)
    assert data_of(site.answer("", ""))["live"]["stamp"] == site.answer("stamp", "")


def test_a_missing_file_is_listed_with_its_error(tmp_path: Path) -> None:
    _, (entry,) = outline("gone", tmp_path / "gone.model")
    assert entry["status"] == "error" and "no file" in entry["summary"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "definitions",
    [
        [("fence_on_takeover", "without")],
        [("fence_on_takeover", "without"), ("Node", "1")],
        [("Node", "1"), ("MAX_VALUE", "1"), ("fence_on_takeover", "with")],
    ],
)
def test_a_page_has_the_settings_of_the_command_line(definitions: list[tuple[str, str]]) -> None:
    name, settings = "fencing/fenced_leader", Settings.from_text(definitions)
    query = urlencode({"file": name, "check": "fenced", "set": str(settings), "then": ""})
    page = Website(shipped.protocols(), plain_search).answer("run", query)
    assert str(loader.load(name).instance("fenced", settings).model.settings) in page


@pytest.mark.slow
@pytest.mark.parametrize("path", corpus.sweep())
def test_the_outline_is_right_and_the_hints_are_accepted(path: Path) -> None:
    file = loader.load(path)
    about, entries = outline(path.stem, path)
    assert about == prose(file.about)
    proofs = [each["name"] for each in entries if each["name"].startswith("proof ")]
    assert proofs == [f"proof {proof.name}" for proof in file.resolved.proofs]
    entries = [each for each in entries if each["name"] not in proofs]
    checks = [each for each in entries if each["status"] != "matrix"]
    assert (checks != entries) == bool(free_axes(file))
    assert {each["status"] for each in checks} == {"not run"}
    assert [(e["name"], e["about"], e["links"][0][0] == "expect holds") for e in checks] == [
        (each.name, prose(each.doc), each.expectations == (ExpectHolds(),)) for each in file.checks
    ]

    check = file.checks[0].name
    examples = hints(file[check].model)
    settings = read_line(examples["set"]) | read_options((), examples["faults"] or None)
    shown = [examples["show"]] if examples["show"] else []
    file.instance(check, settings, shown=shown)
