"""How many choices fairness is asked for: derived from the text, and shown by `--stats`."""

from __future__ import annotations

import json

import pytest

from modelcheck.checking.search import ENGINES
from modelcheck.core.analysis.fairness_instances import promises
from modelcheck.language.loading import loader
from modelcheck.support.source import Source
from tests import corpus
from tests.command import run

POST = """\
protocol Post

sort Client
type Key = 0..9
type Letter(by: Client, key: Key, value: Key)

state
  channel post
    letters: set of Letter up to 2 = {}

action send(c in Client, k in Key)
  when size(post.letters) < 2
  post.letters += Letter(c, k, k)

fair action deliver(c in Client, m in post.letters where m.by == c)
  post.letters -= m

strongly fair action lose_one(m in post.letters)
  post.letters -= m

liveness Empties
  always eventually empty(post.letters)

check small
  Client = 3
  expect Empties livelocks
"""


def model(text: str):
    return loader.load_source(Source("post.model", text))["small"].model


def test_they_are_counted_by_the_types_of_the_arguments():
    # 3 clients and 10 x 10 letters of each: 300 letters, and each with each client.
    counts = [(each.action.name, each.count) for each in promises(model(POST))]
    assert counts == [("deliver", 900), ("lose_one", 300)]
    one = POST.replace("fair action deliver", "fair per c action deliver")
    assert [each.count for each in promises(model(one))] == [3, 300]


@pytest.mark.parametrize("engine", ENGINES)
def test_it_is_said_with_the_check(tmp_path, engine):
    path = tmp_path / "post.model"
    path.write_text(POST, "utf-8")
    words = ["check", str(path), "--stats", "--engine", engine, "--depth", "2"]
    out = run(*words).both
    assert "fairness applies to 1,200 action instances: deliver 900, lose_one 300" in out
    out = run(*words, "--format", "json").both
    assert json.loads(out)["files"][0]["checks"][0]["stats"]["fairness_instances"] == 1_200


def test_a_count_of_thousands_of_digits_fits_into_the_json_report(tmp_path):
    path = tmp_path / "wide.model"
    path.write_text(
        "protocol Wide\nstate\n  s\n    pad: map 0..599 to 0..1000000000 = 0\n"
        "fair action work(seen in {s.pad})\n  s.pad[0] := 1 - seen[0]\n"
        "liveness Set\n  eventually s.pad[0] == 1\ncheck c\n  expect holds\n",
        "utf-8",
    )
    out = run("check", str(path), "--stats", "--engine", "reference", "--format", "json").both
    assert json.loads(out)["files"][0]["checks"][0]["stats"]["fairness_instances"] == 10**15


@pytest.mark.parametrize(
    ("file", "check", "judged"),
    [(corpus.TWO_PHASE, "correct", True), ("benchmarks/search/models/twophase", "n2", False)],
)
def test_stats_have_the_time_of_liveness_only_if_it_was_judged(file, check, judged):
    out = run("check", file, check, "--stats")
    assert ("`always possible` checked in" in out.both) is judged
