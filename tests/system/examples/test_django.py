"""The guide's adapter works under pytest-django, and a report names the test client's pitfall.

Django's settings belong to the process, so each test starts one.
"""

from __future__ import annotations

import subprocess
import sys

import pytest

from examples.support import releases

from .availability import require_releases
from .catalog import FOLDER

pytest.importorskip("django")
pytestmark = pytest.mark.xdist_group("examples")

# In our own environment, this plugin would block the database of the other tests with Django.
PYTEST_DJANGO = "pytest-django==4.14.0"

SIGN_UP = """
import logging, sqlite3
import django, modelcheck
from django.conf import settings
from django.http import HttpResponse
from django.test import Client
from django.urls import path

settings.configure(ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"], SECRET_KEY="x")
django.setup()
logging.disable()

def sign_up(request):
    Adapter.db.execute("insert into account values ('ann')")
    return HttpResponse(Adapter.db.execute("select * from account").fetchone())

urlpatterns = [path("", sign_up)]

class Adapter:
    def __init__(self, raises):
        self.raises = raises
        Adapter.db = sqlite3.connect(":memory:", isolation_level=None)
        self.db.execute("create table account (name unique)")

    def sign_up(self, c):
        return Client(raise_request_exception=self.raises).post("/").status_code

    def observe(self):
        return self.db.execute("select * from account").fetchall()

modelcheck.drive(Adapter, False)
try:
    modelcheck.drive(Adapter, True)
except modelcheck.Mismatch as mismatch:
    print(*mismatch.result.failure.notes)
"""


@pytest.mark.nightly
def test_a_report_says_that_two_calls_raised_the_same_exception():
    notes = subprocess.check_output([sys.executable, "-c", SIGN_UP], text=True)
    assert "same exception object" in notes and "raise_request_exception=False" in notes


@pytest.mark.nightly
def test_the_example_passes_and_its_database_can_be_dropped(postgres, monkeypatch):
    require_releases(PYTEST_DJANGO)
    monkeypatch.setenv("PGPORT", str(postgres.port))
    monkeypatch.setenv("PGUSER", "test")
    # Without the collector, no connection is closed by luck.
    program = "import gc, sys, pytest; gc.disable(); sys.exit(pytest.main())"
    options = "-q", "--ds", "examples.django_booking.settings", str(FOLDER / "django_booking")
    done = releases.run([PYTEST_DJANGO], "-c", program, *options)
    assert done.returncode == 0 and "2 passed in" in done.stdout, done.stdout
    assert ("test_booking",) not in postgres.db.execute("select datname from pg_database")
