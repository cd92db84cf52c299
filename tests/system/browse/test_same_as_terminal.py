"""Each status, note and warning that `check` and `prove` print is on a page, and each run opens."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from itertools import chain
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest

from modelcheck.checking import too_large
from modelcheck.checking.options import CheckOptions
from modelcheck.frontends.commands.browse import Browsing
from modelcheck.frontends.commands.console import Console
from modelcheck.frontends.commands.terminal import Printer
from modelcheck.support.limits import Limits
from tests.command import run

from .serving import serving
from .stock import data_of
from .test_proofs import TOKENS
from .test_statuses import COUNTER, WORDS

CASES = Path(__file__).parents[2] / "cases"
STATES = 20_000

SEATS = """\
protocol Seats
sort Guest
state
  each Guest
    sits: bool = false
  hall
    spare: bool = false
action sit(g in Guest)
  g.sits := true
action never
  when hall.spare
  hall.spare := false
stops when true
invariant Fits
  (count g in Guest: g.sits) <= 2
check two
  Guest = 2
  expect holds
check walk
  Guest = 2
  scenario
    sit(g1)
"""
"""The neighbour of `two` fails, `walk` has only a scenario, and `never` gets a warning."""

VACUOUS = """\
protocol Door
state
  door
    open: bool = false
    locked: bool = false
action push
  door.open := not door.open
invariant Safe
  door.locked implies not door.open
check it
  expect holds
"""

LIMITS = """\
protocol Limits
param UP: bool = true
state
  s
    a: int = 0
    b: int = 0
action up
  when UP
  limit s.a < 2
  s.a += 1
action down
  when not UP
  limit s.b < 2
  s.b += 1
stops when true
invariant Small
  s.a + s.b < 9
check one
  expect holds
check two
  UP = false
  expect holds
"""

# A page shows the run in place of its command. It is about one check, so it counts what that one
# assumes, and does not say which other checks do.
_COUNTED = re.compile(r"`--stats`|^reproduce:|^to (see|look)")
_ONLY_IN = re.compile(r" \((?:only|not) in [^)]*\)")


def squeezed(text: str) -> str:
    """Remove what differs between two runs or two widths: white space, and times."""
    return re.sub(r"\s+|\([\d.]+ s\)", "", _ONLY_IN.sub("", text))


def texts(data: Any) -> Iterator[str]:
    """Yield every text in a page's data, except for the model's source."""
    if isinstance(data, str):
        yield data
    elif isinstance(data, dict):
        yield from texts([value for key, value in data.items() if key != "sources"])
    elif isinstance(data, list):
        for item in data:
            yield from texts(item)


def printed(out: str) -> tuple[dict[str, str], dict[str, list[str]]]:
    """Return the status of each result, and the lines below it; under "" those of the file."""
    statuses, notes = {}, {"": re.findall(r"(?m)^warning\[[\w-]+\]: (.*?)(?: \(\S+:\d+\))?$", out)}
    for word, name, below in re.findall(rf"(?m)^({'|'.join(WORDS)}) +(\w+) .*((?:\n  .*)*)", out):
        statuses[name] = WORDS[word]
        notes[name] = [line.strip().removeprefix("note: ") for line in below.splitlines()]
    for line in re.findall(r"(?m)^(?:assumed|checked only|also, with)\b.*", out):
        # The terminal has the limits of all checks in one line, and a page those of its own check.
        is_joined = line.startswith("checked only within the limits")
        notes[""] += re.split(r"s (?=`)|(?<=`), ", line) if is_joined else [line]
    return statuses, notes


def assert_shown(notes: list[str], *pages: Any) -> None:
    shown = squeezed(" ".join(texts(list(pages))))
    missing = [note for note in notes if squeezed(note) not in shown and not _COUNTED.search(note)]
    assert not missing


def compare(model: Path, folder: Path) -> int:
    """Compare the text of both commands with their report, and with the pages of `browse`.

    Return the number of results. The model must be in the current directory.
    """
    results = 0
    options = CheckOptions()
    # With the default time limit, the load of the machine could decide a test.
    limits = Limits(states=STATES, seconds=600)
    browsing = Browsing(options.with_search(limits=limits), Console(Printer("never"), seconds=600))
    site = browsing.website([model])
    name = model.as_posix()
    while json.loads(site.answer("results", urlencode({"file": name})))["pending"]:
        pass

    def live(**keys: str) -> dict[str, Any]:
        return data_of(site.answer("run", urlencode({"file": name, **keys})))

    commands = {"": ("check", "--states", str(STATES))}
    if re.search(r"(?m)^proof [A-Z]", model.read_text("utf-8")):
        commands["proof "] = ("prove", "--memory", "2G")
    for prefix, command in commands.items():
        ran = run(*command, name, "-j", "1", "--html", str(folder))
        if ran.code == 2:  # a case that must be rejected
            assert_shown(
                re.findall(r"(?m)^error\[[\w-]+\]: (.*)", ran.out), data_of(folder / "index.html")
            )
            continue
        statuses, notes = printed(ran.out)
        results += len(statuses)
        entries = data_of(folder / "index.html")["entries"]
        all_pages = []
        for result, status in statuses.items():
            (entry,) = (e for e in entries if e["name"] == result and e["status"] != "warning")
            saved = [data_of(folder / address) for _, address in entry["links"]]
            assert entry["status"] == status
            assert_shown(notes[result], entry, saved)

            page = live(check=prefix + result)
            assert {c["name"]: c["status"] for c in page["live"]["checks"]}[page["check"]] == status
            assert_shown(notes[result], page)
            others = [{"property": key} for key, _ in page["live"]["traces"] if key]
            for keys in (*others, *(keys for _, keys in page["live"].get("variants", ()))):
                assert live(check=prefix + result, **keys).get("finding"), keys
            all_pages.append(page)
        assert_shown(notes[""], entries)
        assert_shown(notes[""], all_pages, data_of(site.answer("", ""))["entries"])
    return results


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    "text", [SEATS, VACUOUS, COUNTER, TOKENS, LIMITS], ids=lambda t: t.split()[1]
)
def test_the_pages_of_each_kind_of_result_say_what_the_terminal_does(text: str, here: Path):
    Path("it.model").write_text(text, "utf-8")
    assert compare(Path("it.model"), here / "report") == len(re.findall("\n(check|proof) ", text))


@pytest.mark.release
@pytest.mark.timeout(1800)
@pytest.mark.parametrize("model", sorted(CASES.rglob("*.model")), ids=lambda path: path.stem)
def test_the_pages_of_every_case_say_what_the_terminal_does(model, tmp_path, monkeypatch):
    monkeypatch.chdir(model.parent)
    # Else the load of the machine decides which smaller instances each of the two runs tries.
    monkeypatch.setattr(too_large, "_MIN_SECONDS", 60)
    compare(Path(model.name), tmp_path)


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("options", "said"),
    [
        ((), ["Guest = 3", "`never`", "limit not g.sits"]),
        (("--states", "1"), ["stopped by states: 1"]),
    ],
    ids=["finished", "stopped"],
)
def test_the_page_of_a_matrix_has_the_notes_and_warnings_of_the_checks(here, options, said):
    text = SEATS.replace("sort Guest", "sort Guest\naxis WIDE: bool")
    text = text.replace("  g.sits := true", "  limit not g.sits\n  g.sits := true")
    Path("it.model").write_text(text.replace("Guest = 2", "Guest = 2, WIDE = true"), "utf-8")
    _, notes = printed(run("matrix", "it.model", "--html", "it.html", "-j", "1", *options).out)
    _, of_check = printed(run("check", "it.model", "-j", "1", *options).out)
    assert_shown([*said, *chain(*notes.values()), *of_check[""]], data_of(Path("it.html")))


@pytest.mark.nightly
def test_a_live_matrix_gets_the_warnings_about_its_file(tab, tmp_path):
    (tmp_path / "it.model").write_text(COUNTER + "action never\n  when counter.n > 8\n", "utf-8")
    with serving(tmp_path, "it.model", "good") as address:
        tab.goto(f"{address.partition('run?')[0]}matrix?file=it.model")
        tab.wait_for_selector("#warned[title*='never']")


def test_sarif_and_the_report_have_the_run_of_a_failing_neighbour(here: Path):
    Path("it.model").write_text(SEATS, "utf-8")
    assert run("check", "it.model", "two", "--sarif", "it.sarif", "--html", "report").code == 3
    results = json.loads(Path("it.sarif").read_text("utf-8"))["runs"][0]["results"]
    (flow,) = (result["codeFlows"][0] for result in results if "codeFlows" in result)
    assert len(flow["threadFlows"][0]["locations"]) == 3 + 1  # the guests, and the violation
    ((title, _),) = data_of(Path("report/index.html"))["entries"][0]["links"]
    assert title == "With Guest = 3: Fits fails after 3 steps"


@pytest.mark.nightly
def test_a_page_has_the_warnings_and_leads_to_the_run_of_a_neighbour(tab, tmp_path):
    (tmp_path / "it.model").write_text(SEATS, "utf-8")
    with serving(tmp_path, "it.model", "walk") as address:
        tab.goto(address)
        assert tab.inner_text("h1") == "walk: passed"
        tab.wait_for_selector("#warned[title*='never']")
        tab.click("#warned")
        assert "it.model:" in tab.inner_text("#warnings")
        tab.keyboard.press("Escape")
        tab.click("#results .chip:has-text('two is undecided')")
        tab.wait_for_selector("h1:text-is('With Guest = 3: Fits fails after 3 steps')")
