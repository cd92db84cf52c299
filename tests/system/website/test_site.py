"""The site builds without a warning, and works from disk without a network."""

from __future__ import annotations

import logging
import os
import re
import subprocess
import sys
from pathlib import Path
from urllib.parse import unquote

import pytest

from modelcheck.frontends.cli import program
from modelcheck.frontends.commands.record import known
from modelcheck.report.help import explanations
from tests.command import run
from tests.system.browse.conftest import launch_browser, tab  # noqa: F401

mkdocs_config = pytest.importorskip("mkdocs.config")

ROOT = Path(__file__).resolve().parents[3]
CONFIG = ROOT / "docs" / "site" / "mkdocs.yml"

pytestmark = [pytest.mark.nightly, pytest.mark.xdist_group("website")]

browser = pytest.fixture(launch_browser, scope="module", name="browser")


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    folder = tmp_path_factory.mktemp("site")
    subprocess.check_call([sys.executable, "-m", "mkdocs", "build", "-f", CONFIG, "-d", folder])
    return folder


def test_a_page_of_docs_that_is_not_in_the_navigation_fails_the_build() -> None:
    config = mkdocs_config.load_config(str(CONFIG))
    assert config.strict and config.validation.nav.omitted_files == logging.WARNING
    assert not config.not_in_nav.match_file("docs/how-to/new.md")
    assert config.not_in_nav.match_file("protocols/commit/two_phase.model.md")


def test_every_link_and_anchor_exists_and_nothing_is_loaded_from_elsewhere(site: Path) -> None:
    """MkDocs checks only the links that are written in Markdown."""
    pages = {str(path): path.read_text("utf-8") for path in site.rglob("*.html")}
    del pages[str(site / "404.html")]  # for a server
    for page, text in pages.items():
        for tag, link in set(re.findall(r'<(\w+) [^>]*?(?:href|src)="([^"]*)"', text)):
            if (tag == "a" and "://" in link) or link == "data:,":  # the latter is an empty icon
                continue
            name, _, anchor = unquote(link).partition("#")
            target = os.path.normpath(os.path.join(page, "..", name)) if name else page
            assert target in pages or os.path.isfile(target), (page, link)
            assert not anchor or f'id="{anchor}"' in pages[target], (page, link)


def test_every_recorded_run_has_its_picture_and_its_page(site: Path) -> None:
    runs = sum(len(recorded.runs) for _, recorded in known(ROOT / "counterexamples"))
    text = (site / "counterexamples" / "gallery.html").read_text("utf-8")
    cards = re.findall(r'<a href="([^"]*)"><img loading="lazy" alt="" src="([^"]*)"', text)
    assert len(set(cards)) == runs > 0
    for page, picture in cards:
        assert '"kind":"run"' in (site / "counterexamples" / page).read_text("utf-8")
        assert "<svg" in (site / "counterexamples" / picture).read_text("utf-8")


def test_the_reference_has_every_option_and_diagnostic(site: Path) -> None:
    text = (site / "reference" / "commands.html").read_text("utf-8")
    for name, command in program.commands.items():
        section = text.partition(f'<h2 id="{name}">')[2].partition("<h2")[0]
        options = [each for each in command.params if not getattr(each, "hidden", True)]
        assert section and all(word in section for each in options for word in each.opts), name
    listed = (site / "reference" / "diagnostics.html").read_text("utf-8")
    for id in explanations.summaries():
        assert f"<code>{id}</code>" in listed
        page = site / "modelcheck" / "report" / "help" / "explain" / f"{id}.html"
        assert page.exists() == (explanations.page(id) is not None)


def test_llms_txt_is_the_skill(site: Path) -> None:
    printed = run("explain", "skill").both
    assert printed.startswith("---\nname: modelcheck\n")
    assert (site / "llms.txt").read_text("utf-8") == printed


def test_every_model_is_coloured(site: Path) -> None:
    text = (site / "docs" / "reference" / "language.html").read_text("utf-8")
    assert "```" not in text
    assert '<span class="k">action</span> <span class="nf">' in text


FIRST_HITS = {
    "unbounded": "docs/reference/language.html",
    "expression": "docs/reference/language.html",
    "variant": "docs/reference/language.html",
    "module": "docs/reference/writing-modules.html",
    "overflow": "docs/reference/language.html",
    "exhaustive": "docs/explanation/guarantees.html",
    "symmetry reduction": "docs/explanation/symmetry.html",
    "ranking function": "docs/how-to/ranks.html",
    "state explosion": "docs/how-to/scale.html",
    "inductive invariant": "docs/how-to/prove.html",
    "fairness": "docs/reference/language.html",
    "Kafka": "docs/reference/modules.html",
    "TLA+": "docs/how-to/tla.html",
    "runtime error": "docs/reference/language.html",
    "initial state": "docs/reference/language.html",
    "capacity": "docs/reference/language.html",
    "timeout": "docs/how-to/patterns.html",
    "how to run in CI": "docs/how-to/ci.html",
    "UNDECIDED": "docs/how-to/undecided.html",
    "keeps-growing": "modelcheck/report/help/explain/keeps-growing.html",
}
"""Terms that people search for, each with the page that explains it."""


def test_the_first_hit_for_a_term_is_the_page_that_explains_it(site: Path, tab) -> None:  # noqa: F811
    tab.goto((site / "index.html").as_uri())
    query = tab.locator("[name=query]")
    first = tab.locator(".md-search-result__link").first
    query.click()
    found = {}
    for term in FIRST_HITS:
        # The search runs when a key is released. Typing the term would also search its prefixes.
        query.fill(term)
        query.press("End")
        link = first.evaluate("link => link.href")
        found[term] = re.split("[?#]", link.removeprefix(f"{site.as_uri()}/"))[0]
        # Wait until the list is empty, so that the next term does not see these hits.
        query.fill("")
        query.press("End")
        first.wait_for(state="detached")
    assert found == FIRST_HITS


def test_the_search_works_from_disk(site: Path, tab) -> None:  # noqa: F811
    asked = []
    tab.on("request", lambda request: asked.append(request.url))
    tab.goto((site / "index.html").as_uri())
    tab.locator("[name=query]").press_sequentially("symmetry")
    tab.locator(".md-search-result__link[href*='docs/explanation/symmetry.html']").first.click()
    tab.wait_for_url(re.compile("symmetry.html"))
    assert asked and all(url.startswith(("file:", "data:")) for url in asked)
