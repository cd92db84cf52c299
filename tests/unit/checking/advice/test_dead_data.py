"""Small models in which it is plain which data is dead, and how many states clearing it leaves."""

from __future__ import annotations

import json
from pathlib import Path

import pytest
from click.testing import CliRunner

from modelcheck import api, describe
from modelcheck.checking.advice import advise
from modelcheck.cli import program
from modelcheck.commands import check as command
from modelcheck.model.settings import Settings
from modelcheck.report.advice import advice_as_json
from modelcheck.results.advice import Advice

from .following import assert_right

WORKERS = """\
protocol Workers
sort Worker
state
  each Worker
    busy: bool = false
    job: 0..3 = 0
action begin(w in Worker, job in 1..3)
  when not w.busy
  w.busy := true
  w.job := job
action finish(w in Worker)
  when w.busy and w.job > 0
  w.busy := false
{more}
check c
  Worker = {workers}
  expect holds
"""
"""A worker has 7 states, and 4 if an idle one forgets its job."""

ONCE = """\
protocol Once
state
  s
    open: bool = true
    noise: 0..7 = 0
action close
  when s.open and s.noise >= 0
  s.open := false
{fair}action stir(n in 0..7)
  s.noise := n
{more}
check c
  expect holds
"""
"""It has 16 states. After `close` nothing reads the noise, but only `stir` can take a step."""


def load(text: str) -> api.File:
    return api.load_source(api.decode("m.model", text.encode()))


def workers(more: str = "", count: int = 3) -> api.File:
    return load(WORKERS.format(more=more, workers=count))


def findings(advice: Advice) -> list[tuple[str, str | None, int]]:
    printed = advice_as_json(advice)
    assert printed is not None
    return [(each["place"], each["while"], each["distinct"]) for each in printed["dead"]]


@pytest.mark.slow
def test_the_job_of_an_idle_worker_is_dead() -> None:
    advice = api.advise(workers(), "c")
    assert (advice.states, findings(advice)) == (7**3, [("w.job", "not w.busy", 4**3)])
    assert [(e.variable.name, e.factor) for e in advice.multipliers] == [
        ("job", 7**3 / 2**3),
        ("busy", 7**3 / 4**3),
    ]
    assert_right(workers(), "c", advice)


def test_two_findings_multiply_and_a_crash_overwrites_volatile_data() -> None:
    text = WORKERS.format(more="fault crash(w in Worker)\n  lose w", workers=2)
    text = text.replace(
        "    job: 0..3 = 0\n", "    job: 0..3 = 0\n    volatile hint: bool = false\n"
    )
    text = text.replace("job in 1..3)", "job in 1..3, hint in bool)")
    text = text.replace("  w.job := job\n", "  w.job := job\n  w.hint := hint\n")
    text = text.replace("w.job > 0", "w.job > 0 and (w.hint or w.busy)")
    text = text.replace("  lose w", "  lose w\n  w.busy := true\n  w.job := 1")
    advice = api.advise(file := load(text), "c")
    # A worker has 6 busy states, and 7 idle ones: 2 without its job, or 1 without its hint too.
    assert advice.states == 13**2
    assert findings(advice) == [("w.job", "not w.busy", 8**2), ("w.hint", "not w.busy", 7**2)]
    assert_right(file, "c", advice)


def test_a_factor_below_two_is_not_reported() -> None:
    assert api.advise(workers(count=1), "c").dead == ()  # 7 / 4
    assert api.advise(workers(count=2), "c").factor == 49 / 16


@pytest.mark.parametrize(
    "more",
    [
        "invariant Low\n  forall w in Worker: w.job <= 3",
        "let job_of(w: Worker) = w.job\nreachable Two\n  exists w in Worker: job_of(w) == 4",
        "step Kept on finish(w)\n  w.job' == w.job",
        "liveness Works\n  eventually exists w in Worker: w.job == 2",
        "stops when forall w in Worker: w.job >= 0",
        "action resume(w in Worker)\n  w.busy := true",
        "fault resume(w in Worker) at most 1\n  w.busy := true",
        "action spoil(w in Worker)\n  when not w.busy\n  w.job += 0",
    ],
    ids=lambda each: "-".join(each.split()[:2]),
)
def test_data_that_is_needed_again_is_not_dead(more: str) -> None:
    assert api.advise(workers(more, 2), "c").dead == ()


def test_a_property_may_read_the_data_while_it_is_live() -> None:
    file = workers("invariant HasJob\n  forall w in Worker: w.busy implies w.job > 0", 2)
    assert findings(api.advise(file, "c")) == [("w.job", "not w.busy", 16)]


@pytest.mark.parametrize(
    ("fair", "more", "dead"),
    [
        ("", "", False),
        ("", "stops when true", True),
        ("fair ", "stops when true\nliveness Opens\n  always eventually s.open", False),
    ],
    ids=["deadlock", "may stop", "fairness"],
)
def test_clearing_must_not_turn_a_needed_step_into_stuttering(
    fair: str, more: str, dead: bool, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(advise, "LEAST_FACTOR", 1)
    advice = api.advise(load(ONCE.format(fair=fair, more=more)), "c")
    assert findings(advice) == ([("s.noise", "not s.open", 9)] if dead else [])


@pytest.mark.slow
def test_a_smaller_instance_stands_in_for_a_large_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(advise, "MOST_STATES", 7**3)
    assert api.advise(workers(count=4), "c").sizes == Settings({"Worker": 3})
    monkeypatch.setattr(advise, "MOST_STATES", 7**3 - 1)
    assert api.advise(workers(count=4), "c").sizes == Settings({"Worker": 2})
    monkeypatch.setattr(advise, "MOST_STATES", 7**2 - 1)
    assert "no instance" in describe(api.advise(workers(count=4), "c"))


def test_data_that_only_the_large_instance_reads_is_not_dead(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(advise, "MOST_STATES", 7**2)
    more = "invariant Crowd\n  size(Worker) < 3 or forall w in Worker: w.job <= 3"
    advice = api.advise(workers(more), "c")
    assert (advice.sizes, advice.dead) == (Settings({"Worker": 2}), ())


def run(folder: Path, *options: str) -> tuple[int, str]:
    (path := folder / "m.model").write_text(WORKERS.format(more="", workers=3), "utf-8")
    words = ["check", str(path), *options]
    done = CliRunner().invoke(program, words, standalone_mode=False, catch_exceptions=False)
    return done.return_value, done.stdout


def test_the_option_prints_advice_and_json_has_it_too(tmp_path: Path) -> None:
    code, out = run(tmp_path, "--advice")
    assert code == 0 and "`w.job` is never read while `not w.busy`" in out
    assert "5.4 times fewer states" in " ".join(out.split())
    assert max(map(len, out.splitlines()[1:])) <= 80
    (check,) = json.loads(run(tmp_path, "--advice", "--format", "json")[1])["files"][0]["checks"]
    assert check["advice"]["dead"][0]["factor"] == round(343 / 64, 2)


def test_only_a_large_unfinished_search_gets_advice_unasked(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    code, out = run(tmp_path, "--states", "100")
    assert code == 3 and "advice" not in out
    monkeypatch.setattr(command, "_STORED_FOR_ADVICE", 1)
    assert "advice," not in run(tmp_path)[1]
    code, out = run(tmp_path, "--states", "100")
    assert code == 3 and "`w.job` is never read" in out


def test_advice_that_runs_out_of_time_changes_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    plain = run(tmp_path, "--states", "100")
    monkeypatch.setattr(command, "_STORED_FOR_ADVICE", 1)
    monkeypatch.setattr(command, "_SECONDS_FOR_ADVICE", 0)
    code, out = run(tmp_path, "--states", "100")
    assert (code, out.splitlines()[:-1]) == (plain[0], plain[1].splitlines()[:-1])
