"""Limits, from the command line and from the configuration."""

from __future__ import annotations

from math import inf
from unittest.mock import patch

import pytest

from modelcheck.checking import covering
from modelcheck.core.results import control
from modelcheck.engines.search import native
from modelcheck.report.checks import report as check_report
from modelcheck.support.stopping import poll
from tests.system.cli.test_covering import OVER_NETWORK

BRIGHT = "lamp.model::bright"


@pytest.mark.parametrize(
    ("option", "clause"),
    [
        ("--modelcheck-depth=1", "stopped by depth: 1"),
        ("--modelcheck-states=1", "stopped by states: 1"),
        ("--modelcheck-seconds=0", "stopped by seconds: 0"),
    ],
)
def test_a_limit_on_the_command_line(lamp: pytest.Pytester, option: str, clause: str) -> None:
    run = lamp.runpytest(option, BRIGHT)
    run.assert_outcomes(failed=1)
    run.stdout.fnmatch_lines([f"UNDECIDED  bright  {clause}; *"])


@pytest.mark.parametrize("line", ["depth = 1", "states = 1", "seconds = 0"])
def test_a_limit_in_the_configuration(lamp: pytest.Pytester, line: str) -> None:
    lamp.makeini(f"[pytest]\nmodelcheck_{line}\n")
    lamp.runpytest(BRIGHT).assert_outcomes(failed=1)


HUGE = """\
protocol Huge
sort Node
state
  each Node
    digit: 0..9 in 0..9
action reset(n in Node)
  n.digit := 0
check huge
  Node = 12
  scenario
    reset(n1)
"""


@pytest.mark.slow
@pytest.mark.parametrize("limit", ["states=50", "memory=1K", "seconds=0"])
def test_a_limit_stops_a_scenario(project: pytest.Pytester, limit: str) -> None:
    project.makefile(".model", huge=HUGE)
    result = project.runpytest("huge.model", f"--modelcheck-{limit}")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["UNDECIDED  huge*"])


@pytest.mark.parametrize(
    ("prop", "notes"),
    [
        ("", []),
        (
            "always possible All\n  receiver.got == Id\n",
            [
                "note: main: Few holds at this size, and only All is still open; to let this "
                "check pass, add `without All` to it, and check it at a smaller size"
            ],
        ),
    ],
    ids=["passes", "only liveness is open"],
)
def test_a_long_search_says_at_once_what_holds(
    prop: str, notes: list[str], project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(control, "_BETWEEN_REPORTS_SECONDS", -1)
    monkeypatch.setattr(covering, "WORK_ALONE", 0)
    monkeypatch.setattr(covering.CoveringTurns, "_share", lambda *_: inf)
    project.makefile(".model", pings=OVER_NETWORK.replace("check main", f"{prop}check main"))
    result = project.runpytest_inprocess("pings.model", "-rP")
    result.assert_outcomes(passed=1)
    assert ("1 state counted without" in result.stdout.str()) == (not prop)
    assert [line for line in result.errlines if line.startswith("note: main")] == notes


@pytest.mark.nightly
def test_a_trace_that_takes_too_long_is_left_out(
    project: pytest.Pytester, monkeypatch: pytest.MonkeyPatch
) -> None:
    def endless(*_: object, **__: object) -> None:
        while True:
            poll()

    monkeypatch.setattr(check_report, "traces", endless)
    project.makefile(".model", huge=HUGE.replace("12", "1") + "    then false\n")
    result = project.runpytest_inprocess("huge.model", "--modelcheck-seconds=1")
    result.assert_outcomes(failed=1)
    assert "a bug in modelcheck" not in result.stdout.str()


TREE = """\
protocol Tree
state
  path
    bits: 1..1048575 = 1
action extend(bit in 0..1)
  when path.bits < 524288
  path.bits := 2 * path.bits + bit
stops when true
check million
  expect holds
"""


@pytest.mark.nightly
@pytest.mark.slow
def test_a_search_continues_on_disk_unless_that_is_off(project: pytest.Pytester) -> None:
    project.makefile(".model", tree=TREE)
    project.mkdir("scratch")
    project.makeini("[pytest]\nmodelcheck_memory = 6M\nmodelcheck_disk = scratch\n")
    run = project.runpytest("tree.model", "--log-cli-level=INFO")
    run.assert_outcomes(passed=1)
    run.stdout.fnmatch_lines(["*continues on disk*scratch`"])
    run = project.runpytest("tree.model", "--modelcheck-disk=off")
    run.assert_outcomes(failed=1)
    run.stdout.fnmatch_lines(["UNDECIDED  million  stopped by memory: 6M*"])


def test_the_cache_is_off_by_default_and_skips_unchanged_searches(lamp: pytest.Pytester) -> None:
    def searches(*options: str) -> int:
        with patch.object(native, "native", wraps=native.native) as engine:
            lamp.runpytest(BRIGHT, *options).assert_outcomes(passed=1)
        return engine.call_count

    assert searches("--modelcheck-cache=verdicts") == 1
    assert searches("-o", "modelcheck_cache=verdicts") == 0
    assert searches() == 1
    run = lamp.runpytest("--modelcheck-cache=lamp.model")
    assert run.ret == pytest.ExitCode.USAGE_ERROR and "is a file" in run.stderr.str()


@pytest.mark.nightly
def test_the_workers_of_xdist_share_the_cache(lamp: pytest.Pytester) -> None:
    cache = "--modelcheck-cache=verdicts"
    lamp.runpytest_subprocess(cache, "-n", "2").assert_outcomes(passed=2)
    with patch.object(native, "native", wraps=native.native) as engine:
        lamp.runpytest(cache).assert_outcomes(passed=2)
        assert engine.call_count == 0
        lamp.runpytest().assert_outcomes(passed=2)
        assert engine.call_count > 0


def test_a_limit_in_pyproject(lamp: pytest.Pytester) -> None:
    lamp.makepyprojecttoml('[tool.pytest.ini_options]\nmodelcheck_states = "1"\n')
    lamp.runpytest(BRIGHT).assert_outcomes(failed=1)


def test_the_command_line_wins_over_the_configuration(lamp: pytest.Pytester) -> None:
    lamp.makeini("[pytest]\nmodelcheck_depth = 1\n")
    lamp.runpytest(BRIGHT, "--modelcheck-depth=6").assert_outcomes(passed=1)
    lamp.runpytest(BRIGHT, "-o", "modelcheck_depth=").assert_outcomes(passed=1)


@pytest.mark.ci_cases(2)
@pytest.mark.parametrize(
    "option",
    [
        "--modelcheck-states=0",
        "--modelcheck-states=many",
        "--modelcheck-depth=0",
        "--modelcheck-depth=1.5",
        "--modelcheck-seconds=-1",
        "--modelcheck-seconds=nan",
        "--modelcheck-seconds=soon",
        "--modelcheck-disk=nowhere",
        "--modelcheck-vacuity=loud",
    ],
)
def test_a_wrong_option_is_a_wrong_call(lamp: pytest.Pytester, option: str) -> None:
    name, _, value = option.removeprefix("--modelcheck-").partition("=")
    said = [f"*'{value}' is not a *"]
    run = lamp.runpytest(option)
    assert run.ret == pytest.ExitCode.USAGE_ERROR
    run.stderr.fnmatch_lines(said)
    lamp.makeini(f"[pytest]\nmodelcheck_{name} = {value}\n")
    run = lamp.runpytest()
    assert run.ret == pytest.ExitCode.USAGE_ERROR
    run.stderr.fnmatch_lines(said)
    assert "Traceback" not in run.stderr.str()


def test_the_options_are_in_the_help(project: pytest.Pytester) -> None:
    run = project.runpytest("--help")
    text = run.stdout.str()
    for name in ("states", "depth", "seconds"):
        assert f"--modelcheck-{name}" in text
        assert f"modelcheck_{name}" in text
    assert "modelcheck_collect" in text


@pytest.mark.parametrize("value", ["1", '"1"'])
def test_a_limit_in_the_native_toml_table_is_a_number_or_a_text(
    lamp: pytest.Pytester, value: str
) -> None:
    lamp.makepyprojecttoml(
        f"[tool.pytest]\nmodelcheck_states = {value}\nmodelcheck_seconds = 600.5\n"
    )
    result = lamp.runpytest("lamp.model::bright")
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*stopped by states: 1*"])


@pytest.mark.parametrize("version", [(9, 0, 0), pytest.version_tuple])
def test_an_empty_setting_is_no_limit(
    lamp: pytest.Pytester, monkeypatch: pytest.MonkeyPatch, version: tuple[int, ...]
) -> None:
    """With pytest 9.0 and 9.1, three of the settings are declared as numbers."""
    monkeypatch.setattr(pytest, "version_tuple", version)
    names = ("states", "depth", "seconds", "memory", "disk", "cache", "html", "base", "vacuity")
    lamp.makeini("[pytest]\n" + "".join(f"modelcheck_{name} =\n" for name in names))
    lamp.runpytest(BRIGHT).assert_outcomes(passed=1)


@pytest.mark.parametrize("setting", ["modelcheck_html = 1", 'modelcheck_collect = "perhaps"'])
def test_a_setting_of_a_wrong_type_is_a_wrong_call(lamp: pytest.Pytester, setting: str) -> None:
    lamp.makepyprojecttoml(f"[tool.pytest]\n{setting}\n")
    assert lamp.runpytest().ret == pytest.ExitCode.USAGE_ERROR
