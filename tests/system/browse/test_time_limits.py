"""No page loses its result to a time limit, and one that has run out of time can go on."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from types import SimpleNamespace
from urllib.parse import urlsplit

import pytest

from modelcheck.frontends.browse import run_pages
from modelcheck.frontends.browse.server import Server
from modelcheck.frontends.browse.time_limit import TimeLimit
from modelcheck.frontends.commands.interruption import interruption
from modelcheck.frontends.running.runner import Runner
from modelcheck.support import deadline, stopping
from tests.command import run

from .stock import data_of

MODEL = """\
protocol Counter
axis FAST: bool
state
  box
    x: 0..2 = 0
action add
  box.x := min(box.x + (if FAST then 2 else 1), 2)
invariant Small
  box.x < 2
check main
  FAST = true
  expect Small fails
"""

LONG = """\
protocol Long
state
  box
    x: 0..300 = 0
    y: 0..300 = 0
action right
  box.x := min(box.x + 1, 300)
action up
  box.y := min(box.y + 1, 300)
stops when true
check main
  expect holds
"""

HTML = {"Content-Type": "text/html; charset=utf-8"}


@pytest.mark.parametrize("command", ["browse --no-open", "matrix --html page.html"])
def test_a_slow_picture_takes_no_time_from_the_next_cell(
    command: str, here: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    had_time: list[bool] = []

    def use_all_time(*_: object, **__: object) -> str:
        had_time.append(not interruption.item_is_over())
        interruption.start_item(0)
        return ""

    def serve(server: Server, answer: Callable[[str, str], str], _is_over: object) -> None:
        server.server_close()
        answer("matrix", "file=counter.model")

    monkeypatch.setattr("modelcheck.frontends.browse.documents.svg", use_all_time)
    monkeypatch.setattr(Server, "serve", serve)
    (here / "counter.model").write_text(MODEL, "utf-8")
    run(*command.split(), "counter.model")
    interruption.start_item(None)
    assert had_time == [True, True]


class Clock:
    """The clock of all time limits. Only a test moves it."""

    def __init__(self, monkeypatch: pytest.MonkeyPatch) -> None:
        self.now = 0.0
        self._monkeypatch = monkeypatch
        monkeypatch.setitem(deadline.Deadline.__init__.__kwdefaults__, "clock", self)
        monkeypatch.setattr(deadline, "processor_time", self)
        monkeypatch.setattr(interruption, "_clock", self)
        monkeypatch.setattr(stopping, "time", SimpleNamespace(monotonic=self))

    def __call__(self) -> float:
        return self.now

    def work(self, seconds: int) -> None:
        """Let time pass as a long computation does, which a limit can stop."""
        for _ in range(seconds):
            self.now += 1
            stopping.poll()

    def slow_down(self, owner: object, name: str, seconds: int) -> list[None]:
        """Make a function end after so many seconds. Return a list with an item for each call."""
        function, calls = getattr(owner, name), []

        def slow(*arguments, **options):
            calls.append(None)
            result = function(*arguments, **options)
            self.work(seconds)
            return result

        self._monkeypatch.setattr(owner, name, slow)
        return calls


@pytest.fixture
def clock(monkeypatch: pytest.MonkeyPatch):
    yield Clock(monkeypatch)
    interruption.start_item(None)


@pytest.fixture
def browse(here: Path, monkeypatch: pytest.MonkeyPatch):
    """Run the command in this process. Return its address, and what answers a URL."""

    def start(text: str, *arguments: str) -> tuple[str, Callable[[str], str]]:
        answers = []

        def serve(server: Server, answer: Callable[[str, str], str], _is_over: object) -> None:
            server.server_close()
            answers.append(answer)

        def get(url: str) -> str:
            parts = urlsplit(url)
            return answers[0](parts.path.split("/")[2], parts.query)

        monkeypatch.setattr(Server, "serve", serve)
        (here / "counter.model").write_text(text, "utf-8")
        ran = run("browse", "counter.model", *arguments, "--no-open", "-j", "1", "--seconds", "7")
        assert ran.code == 0, ran.both
        return ran.out.split()[0], get

    return start


def open_in(tab, address: str, get: Callable[[str], str]) -> None:
    """Open a page whose requests this thread answers, under the clock. It runs nothing unasked."""
    tab.route("**/run?*", lambda route: route.fulfill(body=get(route.request.url), headers=HTML))
    tab.route("**/stamp?*", lambda route: route.abort())
    tab.goto(address)


def test_a_search_that_ends_exactly_at_its_limit_gets_its_picture(clock, browse):
    address, get = browse(MODEL)
    clock.slow_down(Runner, "decide", 7)
    clock.slow_down(run_pages, "found_document", 5)
    page = data_of(get(address))
    assert (clock.now, page["kind"], page["title"]) == (12, "run", "Small fails after 1 step")
    assert "more_seconds" not in page["live"]


def test_the_address_is_printed_although_the_search_for_a_failed_check_is_stopped(clock, browse):
    calls = clock.slow_down(Runner, "decide", 60)
    address, _ = browse(MODEL + "check other like main\n  expect holds\n")
    assert calls and urlsplit(address).query == "file=counter.model"


@pytest.mark.nightly
def test_a_result_stays_if_its_picture_runs_out_of_time_and_the_page_goes_on(tab, clock, browse):
    address, get = browse(MODEL)
    searches = clock.slow_down(Runner, "decide", 0)
    clock.slow_down(run_pages, "found_document", 40)
    open_in(tab, address, get)
    assert tab.inner_text("h1") == "Small fails after 1 step"
    assert "while the run was being drawn" in tab.inner_text("#result")
    assert tab.inner_text("#menu-Check") == "main: expected failure"
    tab.click("#go-on")
    tab.wait_for_selector("#run .row.violation")
    assert len(searches) == 1 and tab.locator("#go-on").count() == 0


@pytest.mark.nightly
def test_a_search_that_runs_out_of_time_goes_on(tab, clock, browse, monkeypatch):
    within = deadline.Deadline.within

    def used_up(self, seconds):
        """Each limit of `--seconds` ends as soon as it has begun."""
        derived = within(self, seconds)
        clock.now += 7 if seconds == 7 else 0
        return derived

    address, get = browse(LONG)
    monkeypatch.setattr(deadline.Deadline, "within", used_up)
    open_in(tab, address, get)
    assert tab.inner_text("header .badge") == "undecided"
    assert "stopped by seconds: 7" in tab.inner_text("#result")
    tab.click("#go-on")
    tab.wait_for_selector("h1:text-is('main: holds')")
    assert tab.inner_text("#menu-Check") == "main: passed"
    tab.goto(address)  # the first address has the better result too
    assert tab.inner_text("h1") == "main: holds"


@pytest.mark.nightly
def test_a_page_whose_time_ends_before_its_search_has_its_menu_and_goes_on(tab, clock, browse):
    address, get = browse(MODEL)
    clock.slow_down(run_pages, "hints", 40)
    open_in(tab, address, get)
    assert tab.inner_text("h1") == "counter.model: out of time" and tab.is_visible("#menu-Check")
    tab.click("#go-on")
    tab.wait_for_selector("#run .row.violation")


@pytest.mark.parametrize("text", ["", "nan", "inf", "-1", "0", "1e9", "9" * 20, "٣٠"])
def test_an_address_cannot_lower_or_remove_the_limit(text: str):
    limit = TimeLimit(7)
    limit.choose(f"seconds={text}")
    assert limit.seconds == 7
