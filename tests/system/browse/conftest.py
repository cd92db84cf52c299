"""A real browser: Chromium from the system, without a window. Without it the tests are skipped."""

from __future__ import annotations

import shutil

import pytest


def launch_browser():
    """The body of a fixture. Until it ends, Playwright's event loop runs in this thread."""
    program = shutil.which("chromium") or shutil.which("google-chrome")
    if program is None:
        pytest.skip("there is no chromium")
    api = pytest.importorskip("playwright.sync_api")
    with api.sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=program)


browser = pytest.fixture(launch_browser, scope="package", name="browser")


@pytest.fixture
def tab(browser):
    """A page on which no script may fail, and no dialog open."""
    page, mishaps = browser.new_page(), []
    page.set_default_timeout(120_000)
    page.on("pageerror", lambda error: mishaps.append(error))
    page.on("dialog", lambda dialog: (mishaps.append(dialog), dialog.dismiss()))
    yield page
    page.close()
    assert not mishaps
