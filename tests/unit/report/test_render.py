"""Colour never changes what is said."""

from __future__ import annotations

import io
import re

import pytest

from modelcheck.report.color import Color, paint, wants_color
from modelcheck.support.text import visible, wrap, wrap_values

REPORT = """\
PASS  fenced             holds: 1,080 states
FAIL  read_before_fence  expected [bold]odd[/bold]
  4! crash(n1)
error[two-writes]: `store.fence` is written twice
  --> a.model:59:3
   |
58 |   x -- y
   |   ^^^^ ----- there
   = note: a fact"""


def test_paint_adds_escapes_and_nothing_else() -> None:
    painted = paint(REPORT)
    assert painted != REPORT
    assert re.sub("\x1b\\[[0-9;]*m", "", painted) == REPORT


def test_marks_are_painted_and_source_is_not() -> None:
    painted = paint(REPORT).splitlines()
    assert "\x1b[1;31m^^^^\x1b[0m" in painted[7] and "\x1b[34m-----\x1b[0m" in painted[7]
    assert painted[6].endswith("   x -- y")


def test_the_status_is_green_red_or_yellow() -> None:
    assert paint("1 failed as expected in 0.1 s") == "\x1b[32m1 failed as expected\x1b[0m in 0.1 s"
    assert paint("XFAIL  small  P fails").startswith("\x1b[32mXFAIL\x1b[0m  small")
    assert paint("FAIL  small  expected P to fail").startswith("\x1b[1;31mFAIL\x1b[0m  small")
    assert paint("UNDECIDED  small  at least 1 state").startswith("\x1b[1;33mUNDECIDED\x1b[0m")


def test_each_count_of_the_summary_line_has_the_colour_of_its_status() -> None:
    assert paint("2 passed, 1 failed, 3 undecided in 0.1 s") == (
        "\x1b[32m2 passed\x1b[0m, \x1b[1;31m1 failed\x1b[0m, \x1b[1;33m3 undecided\x1b[0m in 0.1 s"
    )


class _Terminal(io.StringIO):
    def isatty(self) -> bool:
        return True


@pytest.mark.parametrize(
    ("terminal", "choice", "environment", "wanted"),
    [
        (True, "auto", {}, True),
        (False, "auto", {}, False),
        (True, "auto", {"NO_COLOR": "1"}, False),
        (True, "auto", {"NO_COLOR": ""}, True),
        (False, "auto", {"FORCE_COLOR": "1"}, True),
        (False, "auto", {"FORCE_COLOR": "1", "NO_COLOR": "1"}, False),
        (True, "auto", {"TERM": "dumb"}, False),
        (False, "always", {"NO_COLOR": "1"}, True),
        (True, "never", {"FORCE_COLOR": "1"}, False),
    ],
)
def test_who_decides_about_colour(
    terminal: bool, choice: Color, environment: dict[str, str], wanted: bool
) -> None:
    stream = _Terminal() if terminal else io.StringIO()
    assert wants_color(stream, choice, environment) is wanted


def test_hidden_characters_are_escaped_and_letters_are_not() -> None:
    assert visible("naïve 値 \x00\u202e\u2028\ud800") == "naïve 値 \\x00\\u{202e}\\u{2028}\\u{d800}"


def test_wrapping_loses_nothing() -> None:
    text = "Leading(1, 0), {n1: Waiting(1, 0), n2: Idle}"
    for width in range(3, 50):
        for lines in (wrap(text, width, "  "), wrap_values(text, width, "  ")):
            assert "".join(lines).replace(" ", "") == text.replace(" ", "")
            assert all(len(line) <= width for line in lines)


def test_a_long_value_is_broken_where_a_reader_pauses() -> None:
    text = "+ Append(n1, n2, [Entry(1, 0), Entry(1, 1)])"
    assert wrap_values(text, 30, "  ") == ["+ Append(n1, n2,", "  [Entry(1, 0), Entry(1, 1)])"]
    assert wrap_values("inbox: {n1: [], n2: [Entry(1, 0)]}", 24, "  ") == [
        "inbox: {n1: [],",
        "  n2: [Entry(1, 0)]}",
    ]
    assert wrap_values("shape=Wrap(Pair(1, 2), n1)", 24, "  ") == [
        "shape=Wrap(Pair(1, 2),",
        "  n1)",
    ]


def test_values_are_kept_whole_where_they_fit() -> None:
    text = "term=1, log=[Vote(n1, 0), Vote(n1, 1)], seen={n1: false, n2: false}"
    assert wrap_values(text, 36, "  ") == [
        "term=1,",
        "  log=[Vote(n1, 0), Vote(n1, 1)],",
        "  seen={n1: false, n2: false}",
    ]
