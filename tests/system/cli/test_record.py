"""`modelcheck record` and `replay`: evidence is kept, and says when it no longer fits."""

from __future__ import annotations

from pathlib import Path

import pytest

from modelcheck.language.loading import shipped
from tests.command import Ran, run

STORE = """\
## A store: it takes what is newer.
protocol Store

param TESTS: bool = true
param GOAL: Number = 0

type Number = 0..2
type Write(number: Number)

state
  store
    last: Number = 0
  channel network
    writes: set of Write = {}

fair action send(n in 1..2)
  when Write(n) not in network.writes
  network.writes += Write(n)

fair action take(w in network.writes)
  when w.number >= store.last or not TESTS
  network.writes -= w
  store.last     := w.number

stops when true

step NeverFalls on take(w)
  w.number >= store.last

liveness Full
  eventually store.last == GOAL

check tested
  expect holds

## The newer write is there, and the older one arrives.
check untested like tested
  TESTS = false
  expect NeverFalls fails in 4 steps

check lazy like tested
  GOAL = 2
  expect Full livelocks
"""


@pytest.fixture
def store(here: Path) -> Path:
    path = Path("store.model")
    path.write_text(STORE.replace("fair action send", "action send"), encoding="utf-8")
    return path


def call(*arguments: str) -> Ran:
    ran = run(*arguments)
    assert ran.usage_error is None
    return ran


def change(store: Path, old: str, new: str) -> None:
    text = store.read_text("utf-8")
    assert old in text
    store.write_text(text.replace(old, new), encoding="utf-8")


@pytest.fixture
def recorded(store: Path) -> Path:
    result = call("record", "store")
    assert result.both.endswith(
        "\nrecorded 2 counterexamples\n1 passed, 2 failed as expected in 0.0 s\n"
    ), result.both
    assert result.code == 0
    return Path("counterexamples")


def test_each_failing_check_has_a_trace_a_page_and_a_line_in_the_index(recorded: Path) -> None:
    found = sorted(path.relative_to(recorded).as_posix() for path in recorded.rglob("*.*"))
    pages = [f"store/{c}.{kind}" for c in ("lazy", "untested") for kind in ("json", "md", "svg")]
    assert found == ["README.md", *pages]
    page = (recorded / "store/untested.md").read_text("utf-8")
    assert page.startswith(
        "# store: untested\n\nThe newer write is there, and the older one arrives."
    )
    assert "| 4 | `take(Write(1))` | `1` | `- Write(1)` |" in page
    assert "modelcheck browse ./untested.json" in page
    index = (recorded / "README.md").read_text("utf-8")
    assert "**store**: A store: it takes what is newer." in index
    assert "- [untested](store/untested.md): NeverFalls fails after 4 steps. The newer" in index


def test_what_was_recorded_fits(recorded: Path) -> None:
    result = call("replay", "counterexamples")
    assert result.both.splitlines() == [
        "PASS  store lazy  Full livelocks, as recorded",
        "PASS  store untested  NeverFalls fails, as recorded",
        "2 passed in 0.0 s",
    ]
    assert result.code == 0


@pytest.mark.ci_cases(3)
@pytest.mark.parametrize(
    ("old", "new", "said"),
    [
        ("take", "accept", "step 3: there is no action `take` any more"),
        ("(n in 1..2)", "(m in 1..2, n in 1..2)", "the arguments of `send` are (m, n) now"),
        ("last: Number = 0", "last: Number = 1", "`store.last` is 1, and was 0"),
        ("last: Number = 0", "last: Number = 0\n    used: bool = false", "`store.used` is new"),
        ("w.number >= store.last or", "w.number > 1 or", "PASS"),
        ("or not TESTS", "or w.number == 3", "step 4: `take(Write(1))` is not enabled any more"),
        (
            ":= w.number",
            ":= 0",
            "step 3: `take(Write(2))` leads to a different state: `store.last` is 0",
        ),
        (
            "  w.number >= store.last\n",
            "  w.number > 0\n",
            "no longer violates `NeverFalls`",
        ),
        ("check untested", "check unguarded", "the file no longer has this check"),
    ],
)
def test_a_change_of_the_protocol_is_named(
    recorded: Path, store: Path, old: str, new: str, said: str
) -> None:
    change(store, old, new)
    result = call("replay", "counterexamples/store/untested.json")
    assert said in result.both
    assert result.code == (0 if said == "PASS" else 1)


CRASH = "fault crash at most 1\n  store.last := 0\n\n"


def test_a_record_outlives_a_fault_that_its_run_does_not_take(store: Path) -> None:
    call("record", "store", "untested", "--into", "before")
    change(store, "stops when", f"{CRASH}stops when")
    call("record", "store", "untested", "--into", "after")
    assert '"faults.crash": 0' in Path("after/store/untested.json").read_text("utf-8")
    assert call("replay", "before").code == call("trace", "before/store/untested.json").code == 0
    change(store, CRASH, "")
    assert call("replay", "after").code == 0


def test_a_guard_in_the_way_is_shown_with_its_values(recorded: Path, store: Path) -> None:
    change(store, "or not TESTS", "")
    output = call("replay", "counterexamples/store/untested.json").both
    assert "disabled: take(Write(1))" in output
    assert "when w.number >= store.last" in output


def test_a_livelock_that_is_none_any_more_is_told(recorded: Path, store: Path) -> None:
    change(store, "\naction send", "\nfair action send")
    output = call("replay", "counterexamples/store/lazy.json").both
    assert "FAIL  store lazy  `Full` now holds; the record says `livelocks`" in output


def test_what_fails_no_more_is_removed_when_the_file_is_recorded_again(
    recorded: Path, store: Path
) -> None:
    change(store, "GOAL = 2\n  expect Full livelocks", "expect holds")
    assert "\nrecorded 1 counterexample\n" in call("record", "store").both
    assert not list(recorded.glob("store/lazy.*"))
    assert "lazy" not in (recorded / "README.md").read_text("utf-8")


def test_the_index_is_emptied_when_the_last_failure_is_repaired(
    recorded: Path, store: Path
) -> None:
    store.write_text(store.read_text("utf-8").partition("## The newer write")[0], "utf-8")
    assert call("record", "store").code == 0
    assert [path.name for path in recorded.rglob("*.*")] == ["README.md"]
    index = (recorded / "README.md").read_text("utf-8")
    assert "No trace is recorded." in index and "](" not in index
    assert call("record", "store", "--into", "new").code == 0 and not Path("new").exists()


def test_the_index_links_to_an_edited_record_whose_page_is_gone(
    recorded: Path, store: Path
) -> None:
    change(recorded / "store/lazy.json", '"story": ""', '"story": "Mine."')
    change(store, "GOAL = 2\n  expect Full livelocks", "expect holds")
    assert call("record", "store").code == 0
    assert "[lazy](store/lazy.json)" in (recorded / "README.md").read_text("utf-8")


def test_what_was_not_decided_stays_as_it_was_recorded(recorded: Path, store: Path) -> None:
    before = (recorded / "store/untested.json").read_text("utf-8")
    result = call("record", "store", "--seconds", "0")
    assert result.code == 3
    assert result.both.endswith("\nnot recorded: tested, untested, lazy\n3 undecided in 0.0 s\n")
    assert (recorded / "store/untested.json").read_text("utf-8") == before


def test_files_that_are_no_records_are_left_alone(store: Path) -> None:
    notes = [Path("store/notes.md"), Path("store/data.json"), Path("README.md")]
    notes[0].parent.mkdir()
    for path in notes:
        path.write_text("[]", encoding="utf-8")
    result = call("record", "store.model", "--into", ".")
    assert "`README.md` would be overwritten" in result.both
    assert result.code == 2
    notes.pop().unlink()
    assert call("record", "store.model", "untested", "--into", ".").code == 0
    assert [path.read_text("utf-8") for path in notes] == ["[]", "[]"]
    assert Path("store/untested.md").exists()


def test_nothing_is_written_outside_of_the_directory(
    store: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("inside").mkdir()
    monkeypatch.chdir("inside")
    assert call("record", "../store", "untested").code == 0
    assert Path("counterexamples/store/untested.json").exists()
    assert "(store/untested.md)" in Path("counterexamples/README.md").read_text("utf-8")
    assert call("replay", "counterexamples").code == 0


def test_records_are_replayed_with_the_files_that_lie_with_them(
    recorded: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """Wherever one stands, also beside another file of the same name."""
    here = recorded.absolute()
    elsewhere = here.parent / "elsewhere" / "deep"
    elsewhere.mkdir(parents=True)
    monkeypatch.chdir(elsewhere)
    for where in (here, Path("../..") / here.name, here / "store" / "lazy.json"):
        assert call("replay", str(where)).code == 0
    Path("store.model").write_text("protocol Other\n\nstate\n  a\n    b: bool = true\n", "utf-8")
    assert call("replay", str(here)).code == 0


def test_a_record_without_its_file_says_where_that_was_looked_for(
    recorded: Path, tmp_path_factory: pytest.TempPathFactory, monkeypatch: pytest.MonkeyPatch
) -> None:
    alone = recorded.rename(tmp_path_factory.mktemp("elsewhere") / "kept")
    monkeypatch.chdir(alone / "store")
    result = call("replay", "lazy.json")
    assert result.code == 1
    said = "no file `store` in the record's parent directories or in the current directory"
    assert result.both == f"FAIL  store lazy  {said}\n1 failed in 0.0 s\n"


def test_a_shipped_file_does_not_stand_in_for_the_lost_model_of_a_record(
    recorded: Path, store: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    Path("installed").mkdir()
    store.rename("installed/store.model")
    monkeypatch.setattr(shipped, "protocols_directory", Path("installed").absolute)
    result = call("replay", "counterexamples")
    assert result.code == 1
    assert "no file `store`" in result.both


def test_a_directory_of_records_does_not_hide_the_model_of_its_name(store: Path) -> None:
    assert call("record", "store", "untested", "--into", ".").code == 0
    assert "Full livelocks" in call("trace", "store", "lazy").both


def test_a_directory_that_cannot_be_written_is_refused(store: Path) -> None:
    Path("file").write_text("", encoding="utf-8")
    result = call("record", "store", "untested", "--into", "file/inside")
    assert "error[unwritable-file]: cannot write" in result.both
    assert result.code == 2


def test_what_does_not_come_out_as_expected_is_not_recorded(store: Path) -> None:
    change(store, "fails in 4 steps", "fails in 5 steps")
    result = call("record", "store", "untested", "--into", "kept")
    assert result.code == 1
    assert result.both.endswith("\nnot recorded: untested\n1 failed in 0.0 s\n")
    assert not list(Path("kept").rglob("*.json"))
    both = call("record", "store", "untested", "lazy", "--into", "kept")
    assert "\nrecorded 1 counterexample; not recorded: untested\n" in both.both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("old", "new"),
    [
        ('"arguments": {}', '"arguments": "abc"'),
        ('"steps": 4', '"steps": "four"'),
        ('"check": "untested"', '"check": 7'),
        ('"trace": [', '"trace": [7, '),
    ],
)
def test_a_record_that_was_spoiled_is_refused(recorded: Path, old: str, new: str) -> None:
    path = recorded / "store/untested.json"
    text = path.read_text("utf-8")
    assert old in text
    path.write_text(text.replace(old, new, 1), encoding="utf-8")
    result = call("replay", path.as_posix())
    assert "something is missing or misplaced in it" in result.both
    assert result.code == 2


def test_a_folder_with_the_name_of_a_record_is_passed_over(recorded: Path) -> None:
    (recorded / "store/odd.json").mkdir()
    assert call("record", "store").code == 0


@pytest.mark.parametrize(
    "text",
    ["", "[]", "{}", '{"findings": []}', '{"findings": [], "schema": 1}', "\x00", "[" * 9000],
)
def test_what_is_no_record_is_refused(store: Path, text: str) -> None:
    Path("odd.json").write_text(text, encoding="utf-8")
    result = call("replay", "odd.json")
    assert "error[not-recorded]: cannot replay `odd.json`" in result.both
    assert result.code == 2


# --- witnesses -------------------------------------------------------------------------

WITNESSES = """
reachable Overtaken
  store.last == 2 and Write(1) in network.writes

reachable Taken
  store.last == 1

check again like tested
  expect holds

check named like untested
  expect Taken holds, NeverFalls fails
"""


@pytest.fixture
def witnessed(store: Path) -> Path:
    store.write_text(store.read_text("utf-8") + WITNESSES, encoding="utf-8")
    assert "\nrecorded 3 counterexamples, 3 witnesses\n" in call("record", "store").both
    return Path("counterexamples")


def test_witnesses_are_kept_of_the_first_check_that_holds_and_where_they_are_listed(
    witnessed: Path,
) -> None:
    assert call("replay", "counterexamples").both.splitlines()[:4] == [
        "PASS  store lazy  Full livelocks, as recorded",
        "PASS  store named  NeverFalls fails, Taken is reached, as recorded",
        "PASS  store tested  Overtaken is reached, Taken is reached, as recorded",
        "PASS  store untested  NeverFalls fails, as recorded",
    ]
    page = (witnessed / "store/tested.md").read_text("utf-8")
    assert "## Overtaken is reached after 3 steps" in page and "violated" not in page
    assert (witnessed / "store/tested.Taken.svg").exists()
    assert "Taken is reached after 2 steps" in (witnessed / "README.md").read_text("utf-8")


def test_which_check_has_the_witnesses_does_not_depend_on_the_call(witnessed: Path) -> None:
    assert "\nrecorded 0 counterexamples\n" in call("record", "store", "again").both


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "new", ["reachable Taken\n  store.last == 2", "invariant Taken\n  store.last != 1"]
)
def test_a_witness_that_leads_there_no_more_is_told(witnessed: Path, store: Path, new: str) -> None:
    change(store, "reachable Taken\n  store.last == 1", new)
    result = call("replay", "counterexamples/store/tested.json")
    assert "its last step no longer reaches `Taken`" in result.both
    assert result.code == 1


def test_two_records_whose_names_differ_only_in_case_are_rejected(here: Path) -> None:
    model = "protocol P\nstate\n  lamp\n    on: bool = false\naction flip\n  lamp.on := true\n"
    model += "invariant Dark\n  not lamp.on\n"
    model += "check noFence\n  expect Dark fails\ncheck nofence\n  expect Dark fails\n"
    (here / "lamp.model").write_text(model, "utf-8")
    result = call("record", "lamp.model")
    assert result.code == 2 and "nofence.json` and `noFence.json`" in result.both
    assert [path.name for path in here.rglob("*.json")] == ["noFence.json"]

    (here / "lamp.model").write_text(model.replace("noFence", "other"), "utf-8")
    assert call("record", "lamp.model").code == 0
    assert {path.name for path in here.rglob("*.json")} == {"nofence.json", "other.json"}
