"""Tests the sink against its model."""

from pathlib import Path

import pytest

import modelcheck
from examples.sqlite_sink import sink
from examples.sqlite_sink.adapter import SinkAdapter
from examples.support.processes import Launcher

MODEL = Path(__file__).with_name("sink.model")


@pytest.fixture
def launcher(bug):
    with Launcher(sink, bug) as launcher:
        yield launcher


def test_the_sink_follows_its_model(launcher):
    modelcheck.drive(MODEL, "exactly_once", SinkAdapter, launcher)
