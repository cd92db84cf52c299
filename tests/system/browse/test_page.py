"""The recorded page, as a reader uses it."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path
from statistics import median

import pytest

from tests.command import run
from tests.system.documents.test_tutorial import README, blocks
from tests.unit.report.runs import hostile, relay
from tests.unit.report.test_claims import COUNTER, LIMITED
from tests.unit.report.trace.test_views_agree import LONG

pytestmark = pytest.mark.xdist_group("shipped")

ROOT = Path(__file__).resolve().parents[3]
FENCED = "trace", "fencing/fenced_leader", "read_before_fence"
SIDEWAYS = "document.documentElement.scrollWidth > innerWidth"
COLOUR_PAIRS = """[...document.querySelectorAll("main *")]
  .filter((e) => e.checkVisibility())
  .filter((e) => [...e.childNodes].some((n) => n.nodeType == 3 && n.data.trim()))
  .map((e) => {
    const style = getComputedStyle(e);
    while (getComputedStyle(e).backgroundColor.startsWith("rgba")) e = e.parentElement;
    return [style.color, getComputedStyle(e).backgroundColor];
  }).map((pair) => pair.map((colour) => colour.match(/\\d+/g).map(Number)))"""


@pytest.fixture(scope="module")
def written(tmp_path_factory):
    """The page of a call; with a text, of the file that has it."""

    @cache
    def write(*call: str, text: str = "") -> Path:
        out = tmp_path_factory.mktemp("page") / "page.html"
        if text:
            out.with_suffix(".model").write_text(text, "utf-8")
            call = "trace", str(out.with_suffix(".model"))
        done = run(*call, "--html", str(out))
        assert done.code == 0, done.both
        return out

    return write


def contrast(one, other) -> float:
    """As WCAG 2 defines it, of two colours in RGB."""

    def luminance(colour) -> float:
        r, g, b = (c / 3294.6 if c <= 10 else ((c / 255 + 0.055) / 1.055) ** 2.4 for c in colour)
        return 0.2126 * r + 0.7152 * g + 0.0722 * b + 0.05

    darker, lighter = sorted(map(luminance, (one, other)))
    return lighter / darker


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(("width", "scheme"), [(800, "light"), (1280, "dark"), (1920, "light")])
def test_the_lost_update_is_explored(tab, written, width, scheme):
    requests, address = [], written(*FENCED).as_uri()
    tab.on("request", lambda request: requests.append(request.url))
    tab.set_viewport_size({"width": width, "height": 900})
    tab.emulate_media(color_scheme=scheme)
    tab.goto(address)

    def texts(selector):
        return tab.locator(selector).all_text_contents()

    def is_at(number):
        row = tab.get_attribute("#run .row.on", "data-step")
        said = texts("#details h2")[0].startswith(f"Step {number} " if number else "Initial")
        return said and row == str(number) and tab.url.endswith(f"#{number}")

    # It opens at the deciding step, with the removed rule struck out.
    deciding = tab.get_attribute("#run .row.deciding.on", "data-step")
    assert texts("#deciding .lead")[0].startswith(f"Step {deciding}, ")
    assert texts("#source del") == ["store.fence := t"]
    assert texts("header .badge") == ["expected failure"]
    assert texts("#run .violation .number") == ["9"]
    assert texts(".violation .label") == ["accept"]
    assert texts("#run .message text") == ["Write", "Write"]
    assert texts("#details summary")[:2] == ["State after this step", "Source"]
    # Keys, clicks and the address agree.
    for key, number in ("Home", 0), ("j", 1), ("End", 9), ("ArrowRight", 9), ("ArrowUp", 8):
        tab.keyboard.press(key)
        assert is_at(number), key
        if number == 9:
            step = texts("#details h2 code")[0]
            assert re.fullmatch(r"accept\(Write\(by=n., token=., value=1\)\)", step)
            assert texts(".finding .part > span") == ["w.value", "= 1", "store.value + 1", "= 2"]
    assert texts(".values:not(.bad)")[0] == "↳ w.token is 1, store.fence is 0"
    # The next steps appear on request.
    assert not texts(".offer")
    tab.click("#explore")
    assert "violates NoLostUpdate" in texts(".offer.on")[0]
    tab.click('#run [data-step="4"] .label')
    assert is_at(4)
    tab.reload()
    assert is_at(4)
    # The action is marked in the file, which stays open.
    tab.click("#explore")
    tab.click("#file summary")
    assert "fault suspect" in "".join(texts("#file .on"))
    tab.click(".offer.on")
    assert is_at(5) and "action acquire" in "".join(texts("#file .on"))
    tab.click("button.offer:not(.on) >> nth=0")
    assert texts("#command code") == [
        f"modelcheck browse {' '.join(FENCED[1:])} NoLostUpdate --at 5"
    ]
    # The members of a sort share a table. A click hides a variable or a lane, and shows it again.
    assert texts(".state:has-text('role') th") == ["n1", "n2"]
    for click, name in (
        (".state button:text-is('role')", "Node.role"),
        (".state button:text-is('n2')", "n2"),
    ):
        before = texts("#run .rows")
        tab.click(click)
        assert len(texts("#run .rows")[0]) < len(before[0])
        tab.click(f"#legend button:text-is('{name}')")
        assert texts("#run .rows") == before
    assert "store.fence=0" in texts('#run [data-step="0"] .fact')

    assert not tab.evaluate(SIDEWAYS)
    assert {each.partition("#")[0] for each in requests} == {address}
    pairs = tab.evaluate(COLOUR_PAIRS)
    assert min(contrast(*pair) for pair in pairs) >= 4.5
    paper = tab.evaluate("getComputedStyle(document.body).backgroundColor")
    assert (paper == "rgb(255, 255, 255)") == (scheme == "light")


@pytest.mark.nightly
def test_after_the_last_step_of_a_loop_comes_its_first(tab, written):
    tab.goto(written("trace", "detect/ct_consensus", "never_accurate").as_uri())
    tab.keyboard.press("End")
    assert "trust" in tab.text_content("#deciding")
    tab.keyboard.press("ArrowRight")
    assert tab.text_content("#details h2").startswith("Step 3 suspect(")


@pytest.mark.nightly
def test_eighty_steps_are_eighty_rows_in_a_small_file(tab, written):
    page = written(text=relay(80, 5))
    tab.goto(page.as_uri())
    assert tab.locator("#run .row").count() == 81
    assert page.stat().st_size < 500_000


@pytest.mark.nightly
def test_a_key_press_takes_less_than_fifty_milliseconds(tab, written):
    """Of the page's processor time, so that other work on the machine does not count."""
    tab.goto(written(text=relay(80, 5)).as_uri())
    browser = tab.context.new_cdp_session(tab)
    browser.send("Performance.enable", {"timeDomain": "threadTicks"})

    def used() -> float:
        metrics = browser.send("Performance.getMetrics")["metrics"]
        return next(each["value"] for each in metrics if each["name"] == "ThreadTime")

    def press() -> float:
        before = used()
        tab.evaluate("""() => {
          dispatchEvent(new KeyboardEvent("keydown", {key: "k"}));
          document.body.getBoundingClientRect();
        }""")
        return 1000 * (used() - before)

    taken = median(press() for _ in range(80))
    print(f"{taken:.1f} ms")
    assert tab.url.endswith("#0") and 0 < taken < 50


@pytest.mark.nightly
def test_a_hostile_model_harms_nothing(tab, written):
    tab.set_default_timeout(400_000)  # the page is huge, and the machine may be busy
    page = written(text=hostile())
    tab.set_viewport_size({"width": 800, "height": 900})
    tab.goto(page.as_uri())
    tab.click("#file summary")
    tab.keyboard.press("End")
    tab.keyboard.press("ArrowLeft")
    assert tab.text_content("#details h2").startswith("Step 399 ")
    assert "</script><script>alert(1)</script>" in tab.text_content("#about")
    assert "\u202e" not in tab.text_content("main")
    assert (tab.locator("script").count(), tab.locator("img").count()) == (2, 0)
    assert tab.locator("#run .head").count() >= 60
    assert not tab.evaluate(SIDEWAYS)
    assert page.stat().st_size < 3_000_000


@pytest.mark.nightly
def test_a_cell_of_a_matrix_shows_its_run_and_what_repairs_it(tab, written):
    tab.goto(written("matrix", str(ROOT / "docs/examples/retries.model")).as_uri())
    assert tab.locator(".matrix button").count() == 3
    tab.click('[value="false,with"]')
    assert "RETRIES = true" in tab.text_content("section b")
    assert "Arrives blocks after 2 steps" in tab.text_content("section svg .title")


@pytest.mark.nightly
def test_the_changes_of_steps_that_are_left_out_are_not_those_of_the_next(tab, written):
    tab.goto(written(text=LONG).as_uri())
    tab.click("#run .gap + .row")
    assert tab.locator("#state td.changed").count() == 0
    tab.keyboard.press("ArrowRight")
    assert tab.locator("#state td.changed").count() == 1


@pytest.mark.nightly
def test_a_matrix_says_what_it_assumes_and_what_is_undecided(tab, here):
    Path("limited.model").write_text(LIMITED, "utf-8")
    run("matrix", "limited.model", "--html", "limited.html")
    tab.goto((here / "limited.html").as_uri())
    assert tab.text_content("p.remark") == "assumed: limit counter.n < 2"
    Path("late.model").write_text(COUNTER.replace("4 else 5", "1 else 10"), "utf-8")
    run("matrix", "late.model", "--states", "5", "--html", "late.html")
    tab.goto((here / "late.html").as_uri())
    tab.click('[value="true"]')
    assert tab.text_content("section b").startswith("It is undecided")


@pytest.mark.nightly
def test_the_election_of_the_readme_states_its_cause(tab, tmp_path):
    cause = "crash(n2) in step 3 erased n2.voted_for; otherwise step 4, vote(n2, n2), would be"
    ((_, _, model),) = blocks("model", [README])
    (tmp_path / "election.model").write_text(model, "utf-8")
    assert cause in run("check", "election.model", cwd=tmp_path).out.replace("`", "")
    assert cause in (ROOT / "docs/how-to/pictures.md").read_text("utf-8").replace("`", "")
    run("trace", "election.model", "--html", "run.html", cwd=tmp_path)
    tab.goto((tmp_path / "run.html").as_uri())
    assert tab.inner_text("#failure .note") == f"{cause} disabled"
    assert "votes += n1" in tab.inner_text('#run [data-step="1"]')
