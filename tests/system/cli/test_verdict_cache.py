"""A verdict from the cache is the one that a search would give now."""

from __future__ import annotations

import json
import re
from pathlib import Path

import pytest

from modelcheck.core.analysis.fingerprint import Content
from modelcheck.core.results.outcome import Outcome
from modelcheck.engines.reference.replay import replay
from modelcheck.engines.search import native as search
from modelcheck.engines.search import verdict_cache
from modelcheck.explaining.diagnose.message import message_of
from modelcheck.language.loading import loader
from modelcheck.report.reasons import reason_text
from modelcheck.support import cache
from modelcheck.support.diagnostics import SpecError
from modelcheck.support.limits import Limits
from modelcheck.support.source import Source
from tests import corpus
from tests.rendering import check_as_json, report
from tests.searching import plain_search

ROOT = Path(__file__).resolve().parents[3]

COUNTER = """\
protocol Counter

type Small = 0..3

state
  v
    n: Small = 0
    log: seq of 0..1 = []

## Counts.
action up
  capped: when v.n < 3
  v.n := v.n + 1
  v.log := v.log ++ [0, 1]

stops when v.n == 3

invariant Low
  v.n <= 3

check safe
  expect holds

check unsafe
  without capped
  expect range
"""


def run(text: str, folder: Path | None, path: str = "a.model", **how: object) -> list[Outcome]:
    file = loader.load_source(Source(path, text))
    return [plain_search(file[name], cache=folder, threads=1, **how) for name in file]


def shown(outcome: Outcome) -> tuple[object, ...]:
    """All that a user can learn of it, but for the time."""
    record = check_as_json(outcome) | {"seconds": 0, "stats": 0, "cached": 0}
    traced = (each for each in outcome.results if each.trace)
    return json.dumps(record), [report(outcome, each, width=100) for each in traced]


@pytest.mark.ci_cases(1)
@pytest.mark.parametrize(
    ("old", "new", "kept"),
    [
        ("protocol", "# a comment\n\nprotocol", [True, True]),
        ("## Counts.", "## Counts up,\n## by one.", [True, True]),
        ("v.n := v.n + 1", "v.n   :=  (v.n + 1)  # é", [True, True]),
        ("when v.n < 3", "when v.n < 2", [False, True]),
        ("expect range", "expect holds", [True, False]),
        ("v.n <= 3", "v.n <= 2", [False, False]),
        ("0..3", "0..2", [False, False]),
        ("Small = 0\n", "Small = 1\n", [False, False]),
        ("action up", "fault up", [False, False]),
        ("stops when v.n == 3", "", [False, False]),
        ("[0, 1]", "[1, 0]", [False, False]),
    ],
)
def test_an_edit_runs_what_depends_on_it(
    old: str, new: str, kept: list[bool], tmp_path: Path
) -> None:
    run(COUNTER, tmp_path)
    edited = COUNTER.replace(old, new)
    outcomes = run(edited, tmp_path, "b.model")
    assert [each.stats.cached for each in outcomes] == kept
    assert list(map(shown, outcomes)) == list(map(shown, run(edited, None, "b.model")))


def test_a_new_message_or_summary_is_shown_without_a_search(tmp_path: Path) -> None:
    def searched(*lines: str) -> tuple[bool, str | None]:
        template = "\n".join(("template Bound(n: int)\n  invariant Few\n    n < 2", *lines))
        outcome = run(f"{COUNTER}{template}\nuse Bound(n = v.n) as bound\n", tmp_path)[0]
        return outcome.stats.cached, message_of(outcome.check.model, outcome["bound.Few"])

    assert searched('    otherwise "old"') == (False, "old")
    assert searched('    otherwise "new {n}"') == (True, "new 2")
    assert searched('  summary "few"') == (True, None)


def test_nothing_is_searched_twice_also_where_a_collection_has_to_grow(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run(COUNTER, tmp_path)
    monkeypatch.delattr(search, "native")
    assert [each.as_expected for each in run(COUNTER, tmp_path)] == [True, True]


@pytest.mark.ci_cases(4)
@pytest.mark.parametrize(
    "how",
    [
        {"limits": Limits(states=2)},
        {"limits": Limits(depth=2)},
        {"engine": "reference"},
        {"keep_going": True},
        {"until": ("Low",)},
        {"unexpected_only": True},
        {"symmetry": False},
    ],
    ids=str,
)
def test_other_options_are_another_search(how: dict[str, object], tmp_path: Path) -> None:
    run(COUNTER, tmp_path)
    assert not any(each.stats.cached for each in run(COUNTER, tmp_path, **how))


def test_another_version_is_another_search(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    run(COUNTER, tmp_path)
    monkeypatch.setattr(verdict_cache, "code_digest", lambda: "other")
    assert not any(each.stats.cached for each in run(COUNTER, tmp_path))


@pytest.mark.parametrize(
    "how", [{"limits": Limits(seconds=0)}, {"limits": Limits(memory=1)}, {"stop_when": bool}]
)
def test_what_was_stopped_is_not_kept(how: dict[str, object], tmp_path: Path) -> None:
    check = loader.load("fencing/fenced_leader")["fenced"]
    assert plain_search(check, cache=tmp_path, **how).verdict == "undecided"
    assert not list(tmp_path.iterdir())


def test_a_damaged_entry_is_searched_again(tmp_path: Path) -> None:
    run(COUNTER, tmp_path)
    for entry in tmp_path.iterdir():
        entry.write_bytes(entry.read_bytes().replace(b'"fails"', b'"holds"'))
    assert run(COUNTER, tmp_path)[1].verdict == "violated"


def test_a_folder_that_a_service_has_restored_for_everybody_is_used(tmp_path: Path) -> None:
    run(COUNTER, tmp_path)
    for each in (tmp_path, *tmp_path.iterdir()):
        each.chmod(0o777)
    assert all(each.stats.cached for each in run(COUNTER, tmp_path))


def test_other_files_in_the_folder_stay(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(cache, "_MOST_BYTES", 0)
    (tmp_path / "notes.txt").write_text("mine")
    for number in range(1000):
        cache.store(tmp_path, [str(number)], b"")
    assert len(list(tmp_path.iterdir())) < 1000
    assert (tmp_path / "notes.txt").exists() and not (tmp_path / ".gitignore").exists()


@pytest.mark.nightly
def test_edits_that_change_the_model_get_different_keys() -> None:
    """`==` on models is the independent judge: it leaves out only what is for people."""
    text = Path(corpus.FENCED_LEADER).read_text("utf-8")
    text = text[: text.index("\nproof ")]
    models: dict[str, object] = {}
    for place in list(re.finditer(r">=|==|<=|\b[012]\b", text))[::3]:
        other = {">=": ">", "==": "!=", "<=": "<"}.get(place[0], "3")
        try:
            source = Source("a.model", text[: place.start()] + other + text[place.end() :])
            check = loader.load_source(source)["fenced"]
        except SpecError:
            continue
        assert models.setdefault(Content(check).text, check) == check
    assert len(models) > 5


KINDS_OF_RESULT = {
    "holds with witnesses": ("alternating_bit", "correct"),
    "holds with a refinement": ("two_phase", "correct"),
    "holds with a history": ("quorum_register", "written_back"),
    "invariant": ("standby_master", "standby_starts"),
    "step": ("fenced_leader", "read_before_fence"),
    "property of a module": ("hbase_region", "no_rename"),
    "blocks": ("two_phase", "never_recovers"),
    "livelocks": ("alternating_bit", "unfair_link"),
    "refinement": ("two_phase", "forgets_yes"),
    "history": ("quorum_register", "returned_at_once"),
}


@pytest.mark.nightly
@pytest.mark.parametrize(("name", "check"), KINDS_OF_RESULT.values(), ids=KINDS_OF_RESULT)
def test_a_protocol_with_a_new_comment_is_shown_as_if_it_were_searched(
    name: str, check: str, tmp_path: Path
) -> None:
    before = loader.load(corpus.FOLDER / f"{name}.model")
    source = before.resolved.source
    after = loader.load_source(Source(source.path, f"# more\n\n{source.text}"))
    plain_search(before[check], cache=tmp_path)
    kept = plain_search(after[check], cache=tmp_path)
    assert kept.stats.cached
    assert shown(kept) == shown(plain_search(after.instance(check)))
    assert not any(replay(kept.check.model, e.trace) for e in kept.results if e.trace)


def test_a_pass_that_was_stopped_after_an_early_end_is_not_kept(tmp_path: Path) -> None:
    """The search has what the check expects; `refines` is judged afterwards."""
    text = """protocol R
import "consensus.model" (Consensus)
type V = 0..2
state
  w
    chosen: set of V = {}
action choose(v in V)
  w.chosen += v
invariant Few
  size(w.chosen) < 2
refines Consensus with (Value = V, outcome.chosen = w.chosen)
check c
  expect Few fails
"""
    (stopped,) = run(text, tmp_path, stop_when=lambda so_far: so_far.checking is not None)
    assert "interruption" in reason_text(stopped["Consensus"].reason)
    assert run(text, tmp_path)[0]["Consensus"].steps == 2
