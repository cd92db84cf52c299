"""The stages allow what real systems have done, and call only those repairs tested that were run.

Only the tests with the marker `release` need Java. The others read the recorded tables.
"""

from __future__ import annotations

import re
import shutil
from collections.abc import Iterator, Sequence
from pathlib import Path

import pytest

from examples.pipelines.catalog import PIPELINES
from examples.pipelines.outcomes.chain import parse_chain
from examples.pipelines.outcomes.command import main
from examples.pipelines.outcomes.comparison import check_of, compare
from examples.pipelines.outcomes.draw import draw
from examples.pipelines.outcomes.symptoms import RowSymptom, symptoms_of_rows
from examples.pipelines.outcomes.table import (
    DRAWN,
    TABLE,
    Rows,
    TableEntry,
    read_table,
    write_table,
)
from modelcheck.language.parse import tree
from tests.markers import release_if
from tests.system.documents import test_readme
from tests.system.examples.availability import require

from .test_documentation import GUIDE, stages

ENTRIES = read_table(TABLE)

StageSetting = tuple[str, str]
"""A template and one of its parameters."""


def chain_of(entry: TableEntry) -> str:
    return str(entry.chain)


def repairs(entries: Sequence[TableEntry]) -> Iterator[tuple[TableEntry, TableEntry]]:
    """Yield each repair after the entry that it repairs."""
    broken = entries[0]
    for entry in entries:
        if entry.is_repair:
            yield broken, entry
        else:
            broken = entry


def shown_symptoms(entry: TableEntry) -> set[RowSymptom]:
    return {each for rows in entry.outcomes for each in symptoms_of_rows(entry.chain, rows)}


def futile_repairs(entries: Sequence[TableEntry]) -> list[str]:
    return [
        chain_of(repair)
        for broken, repair in repairs(entries)
        if broken.runs.keys() != repair.runs.keys()
        or shown_symptoms(broken) <= shown_symptoms(repair)
    ]


def changed_settings(broken: TableEntry, repair: TableEntry) -> set[StageSetting]:
    return {
        (after.template, name)
        for before, after in zip(broken.chain.stages, repair.chain.stages, strict=True)
        for name, _ in after.arguments.items() - before.arguments.items()
    }


def settings_with(keyword: str) -> set[StageSetting]:
    """The settings of the library that have such a line below them."""
    return {
        (name, line.settings[0].name.name)
        for name, stage in stages().items()
        for line in stage.presentation
        if isinstance(line, tree.SettingList)
        and any(each.keyword == keyword for each in line.details)
    }


def engine_stages() -> list[tuple[str, str]]:
    """The template and the arguments of each stage of the pipelines that run on real engines."""
    texts = "".join(each.path.read_text("utf-8") for each in PIPELINES)
    return re.findall(r"(?m)^use (\w+)\(([^)]*)\)", texts)


# Rows without a symptom are those of a run without faults, which any chain allows.
@pytest.mark.ci_cases(10)
@pytest.mark.sample(8)
@pytest.mark.parametrize(
    "entry", release_if(lambda entry: not shown_symptoms(entry), ENTRIES), ids=chain_of
)
def test_the_stages_allow_the_rows_of_the_table(entry: TableEntry) -> None:
    assert entry.runs and None not in entry.runs.values()
    assert compare(entry).forbidden == {}


def test_each_repair_has_met_the_same_faults_and_removed_a_symptom() -> None:
    assert futile_repairs(ENTRIES) == []


def test_a_vendors_setting_is_marked_as_tested_exactly_if_it_has_repaired_a_real_run() -> None:
    in_table = {each for pair in repairs(ENTRIES) for each in changed_settings(*pair)}
    # In those files, the repair is the argument that is a parameter of the checks.
    on_engines = {
        (template, name)
        for template, arguments in engine_stages()
        for name in re.findall(r"(\w+) = [A-Z_]+\b", arguments)
    }
    assert settings_with("tested") == (in_table | on_engines) & settings_with("vendor")


@pytest.mark.nightly
def test_the_condition_of_each_marker_holds_in_the_repair_that_was_run() -> None:
    for broken, repair in repairs(ENTRIES):
        changed = changed_settings(broken, repair)
        for view in check_of(repair.chain).model.views:
            for setting in view.settings:
                if setting.vendor and (view.template, setting.name) in changed:
                    assert setting.is_tested, chain_of(repair)


def test_no_setting_of_the_java_client_counts_as_tested() -> None:
    chain = parse_chain("Events | KafkaProducer | KafkaTopic | Consumer | JdbcSink")
    views = check_of(chain).model.views
    tested = {view.template for view in views if any(each.is_tested for each in view.settings)}
    assert tested == {"KafkaTopic", "JdbcSink"}


def test_the_guide_says_which_stages_have_been_run() -> None:
    section = GUIDE.partition("## The stages")[2].partition("\n## ")[0]
    last_cells = re.findall(r"(?m)\| ([^|]*) \|$", section)
    in_table = {stage.template for entry in ENTRIES for stage in entry.chain.stages}
    on_engines = {template for template, _ in engine_stages()}
    assert set(re.findall(r"`(\w+)`", " ".join(last_cells))) == (in_table | on_engines) - {"Events"}


def test_compare_counts_forbidden_rows_and_failures_that_no_run_showed(
    tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    # This producer can repeat and reorder events, but loses none, and repeats only one.
    producer = "KafkaProducer(client = Librdkafka, failures = 0)"
    chain = f"Events(keys = 1) | {producer} | KafkaTopic | Reader"
    runs = ["first 1 => [1, 1, 2]", "second 1 => [2]", "third 1 => [1, 1, 2, 2]", "fourth 1"]
    (tmp_path / "table.txt").write_text("\n  ".join([chain, *runs]), "utf-8")
    assert main(["compare", str(tmp_path / "table.txt")]) == 1
    assert capsys.readouterr().out.splitlines() == [
        f"forbidden: second 1 => [2] in {chain}",
        f"forbidden: third 1 => [1, 1, 2, 2] in {chain}",
        f"not shown: a wrong order in {chain}",
        "runs that are not recorded: 1",
        "runs with rows that the stages forbid: 2 of 3",
        "predicted failures that no run showed: 1 of 2",
    ]


@pytest.mark.parametrize(
    ("chain", "rows", "expected"),
    [
        ("Events(keys = 1) | Reader", (1, 2, 1), {RowSymptom.DUPLICATE}),
        ("Events(keys = 1) | Reader", (2,), {RowSymptom.MISSING}),
        ("Events(keys = 1) | Reader", (2, 1), {RowSymptom.WRONG_ORDER}),
        ("Events(keys_repeat = false) | Reader", (2, 1), set()),
        ("Events(keys = 1) | Reader(keeps_latest = true)", (2,), set()),
        ("Events(keys = 1) | Reader(keeps_latest = true)", (1,), {RowSymptom.STALE}),
        ("Events(keys = 1, deletes = true) | Reader(keeps_latest = true)", (), set()),
    ],
)
def test_the_symptoms_of_rows(chain: str, rows: Rows, expected: set[RowSymptom]) -> None:
    assert symptoms_of_rows(parse_chain(chain), rows) == expected


def test_writing_a_table_keeps_its_text(tmp_path: Path) -> None:
    write_table(tmp_path / "table.txt", ENTRIES)
    assert (tmp_path / "table.txt").read_text("utf-8") == TABLE.read_text("utf-8")


@pytest.mark.parametrize("line", ["Events(keys 1)", "  crash => [1]", "  crash 0", "  crash 3"])
def test_a_wrong_line_is_an_error_with_its_place(
    line: str, tmp_path: Path, capsys: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "table.txt").write_text(f"Events(keys = 1) | Reader\n{line}\n", "utf-8")
    assert main(["compare", str(tmp_path / "table.txt")]) == 2
    assert f"table.txt:2: `{line.strip()}` is not" in capsys.readouterr().err


def test_a_repeated_run_does_not_replace_the_rows_of_the_first(tmp_path: Path) -> None:
    text = "Events(keys = 1) | Reader\n  crash 1 => [2]\n  crash 1 => [1, 2]\n"
    (tmp_path / "table.txt").write_text(text, "utf-8")
    with pytest.raises(ValueError, match=":3: this pipeline already has a run `crash 1`"):
        read_table(tmp_path / "table.txt")


def test_the_seed_decides_the_drawn_runs() -> None:
    recorded = list(map(chain_of, read_table(DRAWN)))
    assert list(map(chain_of, draw(81, 100))) == recorded
    assert list(map(chain_of, draw(82, 100))) != recorded


@pytest.mark.release
@pytest.mark.timeout(1800)
def test_the_stages_allow_the_drawn_runs_as_the_page_shows(accept: bool) -> None:
    commands = test_readme.commands([DRAWN.with_name("README.md")])
    test_readme.test_a_command_prints_what_the_document_shows(commands, accept)


@pytest.mark.release
@pytest.mark.timeout(1800)
def test_a_few_runs_are_drawn_and_allowed(tmp_path: Path) -> None:
    require("java", "mvn", "postgresql")
    path = tmp_path / "drawn.txt"
    assert main(["draw", "--seed=1", "--runs=4", str(path)]) == 0
    assert len(read_table(path)) == 4
    assert main(["compare", str(path)]) == 0


@pytest.mark.release
@pytest.mark.timeout(3600)
def test_the_table_is_recorded_again(tmp_path: Path, accept: bool) -> None:
    """The new rows may differ, because a zombie races with its own client's heartbeat."""
    require("java", "mvn", "postgresql")
    path = TABLE if accept else Path(shutil.copy(TABLE, tmp_path))
    assert main(["record", str(path)]) == 0
    assert main(["compare", str(path)]) == 0
    assert futile_repairs(read_table(path)) == []
