"""The outputs of the model checkers are read, and the others' models have the counts of ours."""

from __future__ import annotations

import shutil
from collections.abc import Callable
from pathlib import Path

import pytest
from attrs import evolve

import modelcheck
from benchmarks.cases import Case, Failed, Figures, Output
from benchmarks.measure import Settings, measure
from benchmarks.search.tables import (
    NO_COVERING,
    against_fair_spin,
    against_partial_order,
    against_peers,
    in_vain,
    with_network,
)
from benchmarks.search.tools import (
    read_check,
    read_limited_spin,
    read_rumur,
    read_spin,
    read_tlc,
    read_yardstick,
)
from modelcheck.core.model.model import ExpectCount
from tests.command import run

# The output of TLC is an imitation of its format; the other two were recorded.
SPIN, RUMUR, TLC = (
    (Path(__file__).parent / "outputs" / f"{tool}.txt").read_text("utf-8")
    for tool in ("spin", "rumur", "tlc")
)
YARDSTICK = "3838\t15583\t19\t0.001\t21.5\tok\n"
COUNTS = {"distinct": 3_838, "generated": 15_583}

Reader = Callable[[Output], Figures]


@pytest.mark.parametrize(
    ("read", "text", "more"),
    [
        (read_spin, SPIN, {"stored": 3_838, "search s": 0.01}),
        (read_rumur, RUMUR, {}),
        (read_tlc, TLC, {"depth": 19, "search s": 65.0}),
        (read_yardstick, YARDSTICK, {"depth": 19, "search s": 0.001, "bytes/state": 21.5}),
    ],
    ids=["spin", "rumur", "tlc", "yardstick"],
)
def test_the_output_of_a_tool_is_read(read: Reader, text: str, more: Figures) -> None:
    assert read(Output(text)) == {**COUNTS, **more}


def test_our_own_command_reports_the_expected_figures() -> None:
    case = against_peers("twophase-n2")
    _, _, _, *arguments = case.programs[0].command
    figures = read_check(Output(run(*arguments).out, written=112))
    assert {name: figures[name] for name in case.expected} == case.expected
    assert (figures["stored"], figures["written/state"]) == (56, 2.0)


def test_a_count_that_spin_has_rounded_is_left_out() -> None:
    rounded = SPIN.replace("15583 transitions", "1.5583e+04 transitions")
    assert "generated" not in read_spin(Output(rounded))


@pytest.mark.parametrize(
    ("printed", "seconds"),
    [("202ms", 0.202), ("03s", 3.0), ("45min 35s", 2_735.0), ("01h 02min", 3_720.0)],
)
def test_durations_of_tlc_are_read(printed: str, seconds: float) -> None:
    assert read_tlc(Output(TLC.replace("01min 05s", printed)))["search s"] == pytest.approx(seconds)


@pytest.mark.parametrize(
    ("read", "text", "old", "new"),
    [
        (read_spin, SPIN, "errors: 0", "errors: 1"),
        (read_spin, SPIN, "Full", "Warning: Search not completed\nFull"),
        (read_spin, SPIN, "Full", "error: max search depth too small\nFull"),
        (read_rumur, RUMUR, "No error found", "1 error(s) found"),
        (read_tlc, TLC, " 0 states left", " 7 states left"),
        (read_tlc, TLC, "No error has been found", "Invariant Inv is violated"),
        (read_yardstick, YARDSTICK, "ok", "violation"),
    ],
    ids=range(7),
)
def test_a_search_that_is_incomplete_or_has_found_an_error_is_rejected(
    read: Reader, text: str, old: str, new: str
) -> None:
    with pytest.raises((Failed, ValueError)):
        read(Output(text.replace(old, new)))


PROGRESS = (
    "Depth=     141 States= 1.25e+08 Transitions= 2.24e+09 Memory=  6224.277\tt= 414 R= 3e+05\n"
)


@pytest.mark.parametrize(
    ("output", "figures"),
    [
        (Output(SPIN), {"verdict": "holds", **read_spin(Output(SPIN))}),
        (
            Output("pan:1: assertion violated 0\n" + SPIN.replace("errors: 0", "errors: 1")),
            {"verdict": "violated", "stored": 3_838},
        ),
        (
            Output(f"pan: reached -DMEMLIM bound\n{SPIN}"),
            {"ended by": "memory limit", "stored": 3_838},
        ),
        (Output(PROGRESS, is_cut=True), {"ended by": "time limit", "stored": 125_000_000}),
    ],
    ids=["holds", "violated", "memory", "time"],
)
def test_a_limited_run_of_spin_has_a_verdict_or_a_limit(output: Output, figures: Figures) -> None:
    assert read_limited_spin(output) == figures


@pytest.mark.parametrize(
    "text", [PROGRESS, f"error: max search depth too small\n{SPIN}"], ids=range(2)
)
def test_a_run_of_spin_that_ends_for_another_reason_is_rejected(text: str) -> None:
    with pytest.raises((Failed, ValueError)):
        read_limited_spin(Output(text))


def test_the_cost_of_covering_is_measured_without_an_expected_count(tmp_path: Path) -> None:
    in_vain("twophase", "n3").prepare(tmp_path)
    check = modelcheck.load(tmp_path / "twophase.model")["n3"]
    assert check.expectations
    assert not any(isinstance(each, ExpectCount) for each in check.expectations)


def has_the_expected_figures(case: Case, label: str) -> None:
    (program,) = (each for each in case.programs if each.label == label)
    if missing := [each for each in program.needs if not shutil.which(each)]:
        pytest.skip(f"needs {' and '.join(missing)}")
    (series,) = measure(evolve(case, programs=(program,)), Settings())
    assert series.problem is None


@pytest.mark.release
@pytest.mark.parametrize(
    ("tool", "instance"),
    [
        ("Spin", "fenced-n2e2w1l2"),
        ("Spin", "paxos-a3b2v5"),
        ("Rumur", "fenced-n1e2w1l2"),
        ("C", "twophase-n6"),
        ("C", "paxos-a3b3v2"),
    ],
)
def test_another_tool_has_the_counts_of_the_table(tool: str, instance: str) -> None:
    has_the_expected_figures(against_peers(instance), tool)


@pytest.mark.release
@pytest.mark.parametrize("tool", ["modelcheck", "Spin"])
@pytest.mark.parametrize(
    ("protocol", "parameter"), [("ring", "N"), ("stages", "N"), ("commit", "Participant")]
)
def test_a_protocol_for_partial_order_reduction_holds(
    protocol: str, parameter: str, tool: str
) -> None:
    has_the_expected_figures(against_partial_order(protocol, parameter, 3), tool)


@pytest.mark.release
@pytest.mark.parametrize("tool", ["modelcheck", "Spin"])
@pytest.mark.parametrize(
    ("protocol", "parameter"), [("tickets", "N"), ("stabilising", "N"), ("rounds", "Worker")]
)
def test_a_protocol_with_fairness_holds(protocol: str, parameter: str, tool: str) -> None:
    has_the_expected_figures(against_fair_spin(protocol, parameter, 3), tool)


def once(case: Case, label: str, *options: str) -> Figures:
    """Return the figures of one run of a program of the case, with further options."""
    (program,) = (each for each in case.programs if each.label == label)
    if missing := [each for each in program.needs if not shutil.which(each)]:
        pytest.skip(f"needs {' and '.join(missing)}")
    program = evolve(program, command=(*program.command, *options), before=())
    (series,) = measure(evolve(case, programs=(program,)), Settings(repeats=False))
    assert series.problem is None
    return series.first[0].figures


@pytest.mark.release
@pytest.mark.parametrize("tool", ["modelcheck", "Spin"])
@pytest.mark.parametrize(
    ("design", "sizes", "counts"),
    [
        ("stale_promotion", {"MAX": 2, "WRITES": 1}, (2_849_034, 32_674_634)),
        ("vote_reset", {"MAX": 2}, (2_369_829, 26_120_503)),
        ("early_release", {"MAX": 1}, (402_360, 2_137_609)),
    ],
    ids=["stale_promotion", "vote_reset", "early_release"],
)
def test_a_design_with_a_network_has_the_same_states_and_steps(
    design: str, sizes: dict[str, int], counts: tuple[int, int], tool: str
) -> None:
    # One version is too few for the goal of early_release, so the verdict is not compared.
    case = evolve(with_network(design, "repair", **sizes), expected={})
    figures = once(case, tool, *(NO_COVERING.split() if tool == "modelcheck" else ()))
    assert (figures["distinct"], figures["generated"]) == counts


@pytest.mark.release
@pytest.mark.parametrize("tool", ["modelcheck", "Spin"])
@pytest.mark.parametrize(
    ("design", "sizes"),
    [
        ("stale_promotion", {"MAX": 2, "WRITES": 1}),
        ("vote_reset", {"MAX": 1}),
        ("early_release", {"MAX": 3}),
    ],
    ids=["stale_promotion", "vote_reset", "early_release"],
)
def test_the_bug_of_a_design_with_a_network_is_found(
    design: str, sizes: dict[str, int], tool: str
) -> None:
    assert once(with_network(design, "bug", **sizes), tool)["verdict"] == "violated"
