"""`check --html`: what the report has, which files it touches, and how it reads in a browser."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.command import run
from tests.forking import run_forking
from tests.system.documents.test_tutorial import break_sink

from .stock import HOPEFUL, MARKUP, STOCK, data_of, statuses

IS_ON_SCREEN = """(element) => {
  const box = element.getBoundingClientRect();
  const sees = (y) => element.contains(document.elementFromPoint(box.left + 30, y));
  return box.bottom <= innerHeight && sees(box.top + 4) && sees(box.bottom - 4);
}"""


def check(folder: Path, text: str, *options: str):
    (folder / "stock.model").write_text(text, "utf-8")
    return run("check", "stock.model", "--html", "report", *options, cwd=folder)


@pytest.fixture(scope="module")
def report(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("report")
    assert check(folder, HOPEFUL).code == 1
    return folder / "report"


@pytest.fixture
def copied(report: Path, tmp_path: Path) -> Path:
    return shutil.copytree(report, tmp_path / "report")


def test_failures_come_first_and_each_trace_has_a_page(report: Path) -> None:
    assert statuses(report) == [
        ("hopeful", "failed"),
        ("correct", "passed"),
        ("unguarded", "expected failure"),
    ]
    hopeful, correct, unguarded = data_of(report / "index.html")["entries"]
    assert correct["about"] == "Nothing is sold that is not there." and not correct["links"]
    for entry in hopeful, unguarded:
        ((title, address),) = entry["links"]
        assert title == "NeverOversold fails after 43 steps"
        assert data_of(report / address)["status"] == entry["status"]


@pytest.mark.parametrize("size", [(1366, 768), (420, 900)])
def test_from_disk_the_filter_leads_to_the_deciding_step_on_the_first_screen(tab, report, size):
    requests = []
    tab.on("request", lambda request: requests.append(request.url))
    tab.set_viewport_size({"width": size[0], "height": size[1]})
    tab.goto((report / "index.html").as_uri())
    names = tab.locator("h3:visible")
    assert names.all_text_contents() == ["hopeful", "correct", "unguarded"]
    tab.click("#filter button[value=failed]")
    assert names.all_text_contents() == ["hopeful"]
    tab.click("#filter button[value='']")
    tab.fill("input", "COUNT shop unguarded")
    assert names.all_text_contents() == ["unguarded"]
    assert MARKUP in tab.text_content("li:visible")
    tab.click("a:text-is('unguarded')")

    assert tab.text_content("h1") == f"3 of 2 items are sold {MARKUP}"
    assert (
        tab.text_content("#deciding .lead") == "Step 23, sell, is possible only without in_stock."
    )
    assert tab.get_attribute("#run .row.deciding.on", "data-step") == "23"
    assert tab.text_content("#source del") == "when shop.sold < 2"
    for part in "h1", "#deciding .lead", "#run .row.deciding":
        assert tab.eval_on_selector(part, IS_ON_SCREEN), part
    assert not tab.evaluate("document.documentElement.scrollWidth > innerWidth")

    tab.go_back()
    assert names.all_text_contents() == ["unguarded"]
    assert all(each.startswith(report.as_uri()) for each in requests)


@pytest.mark.nightly
def test_the_page_that_the_readme_shows(tab, tmp_path: Path, accept: bool) -> None:
    """`--accept` takes the screenshot again. Its pixels depend on the fonts, so they may differ."""
    break_sink(tmp_path)
    assert run("trace", "sink.model", "correct", "--html", "sink.html", cwd=tmp_path).code == 1
    tab.set_viewport_size({"width": 1280, "height": 720})
    tab.goto((tmp_path / "sink.html").as_uri())
    for part in "h1", "#run .row.on":
        assert tab.eval_on_selector(part, IS_ON_SCREEN), part
    if accept:
        tab.screenshot(path=Path(__file__).parents[3] / "docs" / "images" / "viewer.png")


def test_markup_would_not_run_even_if_it_were_not_escaped(tab, report, tmp_path):
    """The fixture `tab` fails if a dialog opens."""
    assert all("<script>alert" not in each.read_text("utf-8") for each in report.rglob("*.html"))
    planted = f'<main>{MARKUP}<img src="http://127.0.0.1:9/x">'
    text = (report / "index.html").read_text("utf-8").replace("<main>", planted, 1)
    (tmp_path / "planted.html").write_text(text, "utf-8")
    blocked = []
    tab.on("console", lambda message: blocked.append(message.text))
    tab.goto((tmp_path / "planted.html").as_uri())
    assert tab.locator("h3").count() == 3
    assert any("Content Security Policy" in each and "script-src" in each for each in blocked)
    assert any("Content Security Policy" in each and "127.0.0.1:9" in each for each in blocked)


def test_only_the_unchanged_pages_of_an_earlier_report_are_removed(copied: Path) -> None:
    stale, edited = sorted((copied / "traces").iterdir())
    shutil.copy(stale, copied / "traces" / "kept.html")
    edited.write_text(edited.read_text("utf-8").replace("<main>", "<main>mine"), "utf-8")
    (copied / "notes.txt").write_text("mine")
    users = [edited, copied / "traces" / "kept.html", copied / "notes.txt"]
    before = [each.read_bytes() for each in users]
    assert check(copied.parent, STOCK).code == 0
    assert [each.read_bytes() for each in users] == before and not stale.exists()
    ((_, address),) = data_of(copied / "index.html")["entries"][-1]["links"]
    assert copied / address not in users and data_of(copied / address)["check"] == "unguarded"


@pytest.mark.parametrize("kind", ["file", "link", "directory"])
def test_an_index_of_the_user_is_an_error_before_any_search(tmp_path: Path, kind: str) -> None:
    index, target = tmp_path / "report" / "index.html", tmp_path / "mine.html"
    index.parent.mkdir()
    target.write_text("mine")
    {"file": index.touch, "link": lambda: index.symlink_to(target), "directory": index.mkdir}[
        kind
    ]()
    ran = check(tmp_path, STOCK)
    assert ran.code == 2 and "error[unwritable-file]" in ran.out and "PASS" not in ran.out
    assert target.read_text() == "mine" and list(index.parent.iterdir()) == [index]
    assert kind != "file" or index.read_text() == ""


def test_no_page_is_written_through_a_link(tmp_path: Path) -> None:
    for name in "report", "elsewhere":
        (tmp_path / name).mkdir()
    (tmp_path / "report" / "traces").symlink_to(tmp_path / "elsewhere")
    assert check(tmp_path, STOCK).code == 2
    assert not list((tmp_path / "elsewhere").iterdir())


@pytest.mark.nightly
def test_errors_and_undecided_checks_are_in_the_report(copied: Path) -> None:
    assert check(copied.parent, STOCK.replace("shop.days +=", "shop.dais +=")).code == 2
    assert statuses(copied) == [("unknown-variable", "error")]
    assert not list((copied / "traces").iterdir())
    assert check(copied.parent, STOCK, "--states", "2").code == 3
    assert {status for _, status in statuses(copied)} == {"undecided"}


@pytest.mark.nightly
def test_files_that_workers_check_and_names_that_collide_have_their_own_pages(here: Path):
    for name in "a b.model", "a-b.model":
        (here / name).write_text(STOCK, "utf-8")
    assert run_forking("check", ".", "--html", "report", "-j", "2").code == 0
    entries = data_of(here / "report" / "index.html")["entries"]
    addresses = [address for each in entries for _, address in each["links"]]
    files = [data_of(here / "report" / each)["file"] for each in addresses]
    assert files == ["a b.model", "a-b.model"]


@pytest.mark.nightly
def test_the_run_without_faults_is_the_first_page_of_its_check(tmp_path: Path) -> None:
    text = f"{HOPEFUL}\nfault theft at most 1\n  when shop.sold == 0\n  shop.sold := 3\n"
    assert check(tmp_path, text, "--name", "hopeful").code == 1
    (entry,) = data_of(tmp_path / "report" / "index.html")["entries"]
    assert [title for title, _ in entry["links"]] == [
        "NeverOversold fails after 43 steps with no fault",
        "NeverOversold fails after 41 steps",
    ]
    command = data_of(tmp_path / "report" / entry["links"][0][1])["command"]
    assert command == "modelcheck browse stock.model hopeful NeverOversold --faults none"


def test_a_skipped_file_is_listed_once_with_the_reason(here: Path) -> None:
    Path("stock.model").write_text(STOCK, "utf-8")
    for _ in range(2):
        run("prove", ".", "--waive", "no-proofs", "--html", "report", "--append-html")
    (entry,) = data_of(Path("report/index.html"))["entries"]
    assert (entry["file"], entry["status"]) == ("stock.model", "skipped")
    assert entry["summary"].startswith("no `proof` block")
