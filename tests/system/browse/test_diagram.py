"""The diagram as a browser draws it: no text touches anything, and a trace fits the screen."""

from __future__ import annotations

from pathlib import Path
from zlib import crc32

import pytest

import modelcheck
from modelcheck.core.results.recorded_json import parse_record
from modelcheck.frontends.browse.page import page
from modelcheck.frontends.browse.static_report import record_pages
from tests.command import run
from tests.markers import nightly_after
from tests.protocols.gallery_list import FOLDER
from tests.unit.report.trace.diagrams import HITS, MONITOR, PIPELINE, page_of

DOCS = FOLDER.parent / "docs"
SAMPLES = 12
"""The pictures are measured in this many samples, of which CI takes the first."""

DEJAVU = """
:root { --mono: "DejaVu Sans Mono" !important }
text, .run .code { font-family: "DejaVu Sans Mono" !important }
body, .mark, .run :is(.prose, .title, .key, .pill text) { font-family: "DejaVu Sans" !important }
"""


def show_in_dejavu(tab, markup: str) -> None:
    """Show a page in fixed fonts, so that its measurements do not depend on the system's."""
    tab.set_content(markup)
    loads = "(name) => new FontFace('probe', `local('${name}')`).load().then(() => 1, () => 0)"
    for font in ("DejaVu Sans", "DejaVu Sans Mono"):
        if not tab.evaluate(loads, font):
            pytest.skip(f"the font {font} is not installed")
    # The page's content security policy may forbid another style element.
    adopt = "async css => document.adoptedStyleSheets.push(await new CSSStyleSheet().replace(css))"
    tab.evaluate(adopt, DEJAVU)


def sample_of(path: Path) -> int:
    """Hash the path, so that a new picture moves no other into CI's sample."""
    return crc32(path.relative_to(FOLDER.parent).as_posix().encode()) % SAMPLES


def collisions(tab, picture: str) -> list[str]:
    show_in_dejavu(tab, picture)
    script = Path(__file__).with_name("collisions.js").read_text("utf-8")
    return tab.eval_on_selector("svg", script)


@pytest.mark.parametrize("sample", nightly_after(1, range(SAMPLES)))
def test_no_text_of_a_published_picture_touches_anything(tab, sample: int) -> None:
    folders = FOLDER, DOCS / "generated", DOCS / "images", DOCS / "tutorial"
    published = (path for folder in folders for path in folder.rglob("*.svg"))
    paths = sorted(path for path in published if sample_of(path) == sample)
    assert len(paths) > 10
    found = {path.name: collisions(tab, path.read_text("utf-8")) for path in paths}
    assert {name: each for name, each in found.items() if each} == {}


@pytest.mark.parametrize(
    ("planted", "expected"),
    [
        ('<text x="30" y="10" transform="rotate(80 30 10)">turned</text>', "first touches turned"),
        ('<path class="lane" d="M30,0V90"/>', "first touches <lane>"),
        ('<text x="190" y="80">last</text>', "last leaves the picture"),
    ],
)
def test_a_planted_collision_is_found(tab, planted: str, expected: str) -> None:
    picture = f'<svg width="200" height="90"><text x="20" y="40">first</text>{planted}</svg>'
    assert collisions(tab, picture) == [expected]


@pytest.mark.parametrize(
    "record",
    nightly_after(1, ["consensus/raft/elects_any_log", "streams/flink_2pc_kafka/zombie_unfenced"]),
)
def test_all_steps_are_on_the_first_screen_of_a_laptop(tab, record: str) -> None:
    read = parse_record((FOLDER / f"{record}.json").read_text("utf-8"))
    file = modelcheck.load(read.file)
    document = record_pages(file, file[read.check], read, record)[0]
    tab.set_viewport_size({"width": 1366, "height": 768})
    show_in_dejavu(tab, page(document))
    rows = [each.bounding_box() for each in tab.locator("#run .row").all()]
    heads = tab.locator("#run .heads").bounding_box()
    pane = tab.locator("#trace").bounding_box()
    assert len(rows) == len(document["steps"]) > 10
    assert rows[0]["y"] >= heads["y"] + heads["height"]
    assert rows[-1]["y"] + rows[-1]["height"] <= pane["y"] + pane["height"] <= 768
    assert rows[0]["width"] <= pane["width"]
    # The rows are HTML and the lanes are SVG, so they could drift apart.
    dot = tab.locator("#run .dot").last.bounding_box()
    middle = rows[-1]["y"] + document["diagram"]["pixels"]["pitch"] / 2  # of the first line
    assert dot["y"] + dot["height"] / 2 == pytest.approx(middle, abs=1)


@pytest.mark.nightly
def test_the_page_of_a_pipeline_shows_where_the_events_are(tab) -> None:
    tab.set_content(page(page_of(PIPELINE, "start; poll")))
    assert tab.locator("#run .flow text").all_text_contents() == ["events 1,2", "event 1"]
    assert [each.split() for each in tab.locator("#stages tr").all_inner_texts()] == [
        ["views", "events", "1,", "2"],
        ["topic", "log", "1,", "2"],
        ["app", "read", "1"],
        ["table", "rows", "none"],
    ]
    assert tab.locator("#stages .changed").all_text_contents() == ["1"]


@pytest.mark.nightly
def test_the_panel_names_each_read_once_even_if_the_row_does_not(tab) -> None:
    tab.set_content(page(page_of(MONITOR, "look")))
    assert tab.locator("#run .fact .read").count() == 0
    assert tab.locator("#did .read").all_text_contents() == ["reads monitor.peer=Alive"]
    tab.goto("about:blank")
    tab.set_content(page(page_of(HITS, "read(c1)")))
    assert tab.locator("#did .read").all_text_contents() == ["reads store.hits=0"]


@pytest.mark.nightly
def test_the_heading_of_a_lost_update_names_the_stale_read(tab, here: Path) -> None:
    counted = "invariant Counted\n  (forall c in Client: c at end) implies store.hits == 2\n"
    Path("hits.model").write_text(HITS + counted, "utf-8")
    run("check", "hits.model", "--html", "report")
    (failure,) = (each for each in here.rglob("*.html") if each.name != "index.html")
    tab.set_content(failure.read_text("utf-8"))
    assert "Stale read" in tab.inner_text("#failure")
