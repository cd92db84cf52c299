"""`modelcheck browse`: whom the server answers, and what one can do on its page."""

from __future__ import annotations

import os
import subprocess
import sys
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import quote, urlsplit

import pytest

from tests.protocols import catalog
from tests.system.leader import LEADER

from .serving import serving

pytestmark = pytest.mark.xdist_group("live")

ROOT = Path(__file__).resolve().parents[3]
LOST = quote(
    "acquire(n1)|take_over(n1)|send(n1)|suspect(n1)|acquire(n2)|take_over(n2)|send(n2)"
    "|accept(Write(n1, 1, 1))|accept(Write(n2, 2, 1))"
)


@pytest.fixture(scope="module")
def model(tmp_path_factory):
    path = tmp_path_factory.mktemp("live") / "leader.model"
    for each in path, path.with_name("private.model"):
        each.write_text(LEADER, "utf-8")
    return path


@pytest.fixture(scope="module")
def address(model):
    """Of a server, which ends with its command."""
    # With the default time limit, the load of the machine could decide a test.
    call = "browse", model.name, "read_before_fence", "--at", "4", "--no-open", "--seconds", "600"
    with subprocess.Popen(
        [sys.executable, "-m", "modelcheck", *call],
        cwd=model.parent,
        env={**os.environ, "PYTHONPATH": os.pathsep.join(sys.path)},
        stdout=subprocess.PIPE,
        stderr=subprocess.PIPE,
        text=True,
    ) as server:
        printed = server.stdout.readline().strip()
        yield printed
        server.terminate()
        assert "bug" not in server.communicate()[1]
    with pytest.raises(ConnectionError):
        get(printed, "/")


def get(address: str, path: str, **headers: str) -> tuple[int, str]:
    parts = urlsplit(address)
    connection = HTTPConnection(parts.netloc, timeout=120)
    connection.request("GET", path.replace("TOKEN", parts.path.split("/")[1]), headers=headers)
    with connection.getresponse() as answer:
        return answer.status, answer.read().decode()


@pytest.mark.parametrize(
    ("path", "headers", "status"),
    [
        ("/TOKEN/stamp?file=leader.model", {}, 200),
        ("/stamp?file=leader.model", {}, 403),
        ("/TOKENx/stamp?file=leader.model", {}, 403),
        ("/TOKEN/stamp?file=leader.model", {"Host": "rebound.example"}, 403),
        ("/TOKEN/stamp?file=leader.model", {"Origin": "http://127.0.0.1:1"}, 403),
        ("/TOKEN/stamp?file=leader.model", {"Sec-Fetch-Site": "same-site"}, 403),
        ("/TOKEN/run?file=private.model", {}, 404),
        ("/TOKEN/results?file=private.model&record=any", {}, 404),
        ("/TOKEN/../leader.model", {}, 404),
    ],
)
def test_it_answers_only_its_own_page_about_its_own_files(address, path, headers, status):
    assert urlsplit(address).hostname == "127.0.0.1"
    assert get(address, path, **headers)[0] == status


@pytest.mark.ci_cases(8)
@pytest.mark.parametrize(
    ("query", "said"),
    [
        ("check=fenced", "<title>fenced: holds</title>"),
        (
            f"check=read_before_fence&then={LOST}|send(n1)",
            "Earlier in this trace: NoLostUpdate fails",
        ),
        ("", "<title>NoLostUpdate fails after 9 steps</title>"),
        ("check=nope", "error[unknown-check]"),
        ("set=Node", "error["),
        ("faults=fire%3D1", "error[unknown-fault]"),
        ("show=n9.role", "error["),
        ("then=acquire(n1)|acquire(n2)", "Step 2, `acquire(n2)`, cannot be taken: `"),
        ("then=&start=7.7", "No initial state has these values"),
    ],
)
def test_a_page_says_what_came_of_its_address(address, query, said):
    assert said in get(address, f"/TOKEN/run?file=leader.model&{query}")[1]


@pytest.mark.nightly
def test_one_leaves_the_run_shows_a_term_and_runs_another_instance(tab, address):
    tab.goto(address)
    assert tab.text_content("#details h2") == "Step 4 suspect(n1)"
    tab.click("#explore")
    tab.click("button.offer:has-text('crash(n1)')")
    tab.wait_for_selector("aside h2:has-text('Step 5 crash(n1)')")
    tab.click("#disabled summary")
    assert "send(" in tab.text_content("#disabled")
    tab.click("#settings")
    tab.fill("[name=show]", "size(network.writes)")
    tab.keyboard.press("Enter")
    tab.wait_for_selector("#run .fact:has-text('size(network.writes)')")
    assert tab.locator("#run .row").count() == 6
    tab.select_option("header select[title=Check]", "fenced")
    tab.wait_for_selector("h1:has-text('fenced: holds')")
    tab.fill("[name=set]", "Node = 3")
    tab.fill("[name=faults]", "crash = 1")
    tab.click("text=Run the check")
    assert "2,379 states" in tab.text_content("#status:has-text('2,379')")


@pytest.mark.nightly
def test_the_page_follows_its_file(tab, address, model):
    tab.goto(address)
    model.write_text(LEADER.replace("store.fence", "store.fense", 1), "utf-8")
    tab.wait_for_selector("#error:has-text('fense')")
    model.write_text(LEADER, "utf-8")
    tab.wait_for_selector("aside h2:has-text('Step 4')")


@pytest.mark.nightly
def test_the_page_follows_its_file_after_a_cancelled_navigation(tab, address, model):
    tab.goto(address)
    tab.evaluate("for (const name of ['beforeunload', 'blur']) dispatchEvent(new Event(name))")
    model.write_text(LEADER.replace("store.fence", "store.fense", 1), "utf-8")
    tab.wait_for_selector("#error:has-text('fense')")
    model.write_text(LEADER, "utf-8")


@pytest.mark.nightly
def test_the_first_page_leads_to_every_protocol_and_to_its_matrix(tab, tmp_path):
    with serving(tmp_path) as address:
        tab.goto(address)
        assert tab.locator("article").count() == len(catalog.FILES)
        tab.fill("input", "registers/clocks combinations")
        # The page waits for the searches of all cells, so only the test's own timeout limits it.
        tab.click("a:text-is('matrix'):visible", timeout=0)
        tab.click('[value="OddAndEven"]')
        tab.click("text=Explore this trace")
        tab.wait_for_selector("#failure:has-text('Causal fails after 2 steps')")


@pytest.mark.nightly
def test_a_record_is_opened_continued_by_hand_and_searched_again(tab):
    call = "browse", "counterexamples/fencing/fenced_leader", "--no-open"
    with subprocess.Popen(
        [sys.executable, "-m", "modelcheck", *call], cwd=ROOT, stdout=subprocess.PIPE, text=True
    ) as server:
        try:
            tab.goto(server.stdout.readline().strip())
            tab.click("h3:has-text('read_before_fence') a")
            tab.wait_for_selector("#run .deciding.on")
            tab.click("#explore")
            tab.click("button.offer:has-text('crash(n1)')")
            tab.wait_for_selector("#details h2:has-text('crash(n1)')")
            tab.select_option("header select[title=Check]", "fenced")
            tab.wait_for_selector("h1:has-text('fenced: sampled')")
            tab.select_option("header select[title=Traces]", "TwoLeaders")
            tab.wait_for_selector("header .badge:text-is('witness')")
        finally:
            server.terminate()
