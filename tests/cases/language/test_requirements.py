"""`requires` in modules, and the constant fields of arguments that depend on the state."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.proving.decide import decide
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.source import Source

from .small import refused, run, small_protocol, verdicts

STAGES = """\
type Writer = Client | Topic
type Stream(size: 0..2, writer: Writer, delay: int?)

let written_by(stream: Stream, writer: Writer) = stream with (writer = writer)

template Source
  state
    source
      sent: 0..3 = 0
  let output = Stream(source.sent, Client, none)
  action send
    when source.sent < 2
    source.sent += 1
  stops when source.sent >= 2

template Log(input: Stream, is_on: bool = true)
  let output =
      let same = input
      if is_on then written_by(same, Topic) else same

template Reader(input: Stream, batch: 0..2 = 1, is_bulk: bool = false)
  requires input.writer == Topic
    otherwise "`{self}` must read a topic, not a {input.writer}"
  requires is_bulk or batch < 2 otherwise "a batch of {batch} needs is_bulk"
  assumption no_delay unless input.delay == none
  invariant Few
    input.size <= 2

template Job(input: Stream)
  use Reader(input = input) as reader

param ON: bool = true
use Source() as source
use Log(input = source.output, is_on = ON) as log
"""
READER = "use Reader(input = log.output) as last\n"


def only_error(text: str, **settings: bool) -> Diagnostic:
    with pytest.raises(SpecError) as caught:
        small_protocol(text).instance("only", settings)
    (error,) = caught.value.diagnostics
    return error


@pytest.mark.slow
def test_a_module_accepts_arguments_whose_constant_fields_suit_it() -> None:
    outcome = run(STAGES + READER)
    assert verdicts(outcome) == {"last.Few": "holds"}
    assert outcome.check.model.assumptions == ()


def test_the_default_of_a_parameter_can_be_a_constant_field_of_an_argument() -> None:
    text = """\
template Sender(input: Stream, kind: Writer = input.writer)
  requires kind == Topic otherwise "it follows a {kind}"
use Sender(input = log.output) as last
"""
    assert only_error(STAGES + text, ON=False).headline == "it follows a Client"


@pytest.mark.parametrize(
    ("use", "marked", "headline"),
    [
        (
            "Reader(input = source.output, batch = 2)",
            "input = source.output",
            "`last` must read a topic, not a Client",
        ),
        ("Job(input = source.output)", "Job", "`last` must read a topic, not a Client"),
        ("Reader(input = log.output, batch = 2)", "batch = 2", "a batch of 2 needs is_bulk"),
        ("Reader(input = log.output, batch = 3)", "batch = 3", "`batch` is set to 3, outside 0..2"),
        ("Reader(input = log.output, is_bulk = 1)", "1", "expected `bool`, found a number"),
    ],
)
def test_rejected_arguments_are_one_error_at_the_use(use: str, marked: str, headline: str) -> None:
    error = only_error(f"{STAGES}use {use} as last\n")
    assert error.primary is not None
    assert (error.primary.span.text, error.headline) == (marked, headline)


def test_a_requirement_needs_a_message() -> None:
    text = STAGES.replace(' otherwise "a batch of {batch} needs is_bulk"', "")
    assert refused(text) == ["invalid-message"]


def test_a_blank_message_is_replaced() -> None:
    text = STAGES.replace("a batch of {batch} needs is_bulk", " ")
    error = only_error(f"{text}use Reader(input = log.output, batch = 2) as last\n")
    assert error.headline == "`Reader` does not accept these arguments"


def test_the_settings_of_a_check_decide_a_requirement() -> None:
    assert only_error(STAGES + READER, ON=False).id == "rejected-arguments"


@pytest.mark.parametrize(
    ("right", "wrong"), [("batch < 2", "input.size < 2"), ("{batch}", "{input.size}")]
)
def test_a_requirement_cannot_read_the_state(right: str, wrong: str) -> None:
    assert set(refused(STAGES.replace(right, wrong) + READER)) == {"state-in-constant"}


@pytest.mark.slow
def test_a_field_that_is_read_keeps_its_bounds() -> None:
    text = STAGES.replace("when source.sent < 2", "when source.sent < 3")
    assert "range" in verdicts(run(text + READER))


@pytest.mark.slow
def test_a_proof_also_covers_the_values_that_a_module_rejects() -> None:
    proof = "lemma Two\n  source.sent <= 2\n"
    proof += "proof All\n  for any ON\n  last.Few by induction using Two\n"
    assert [each.verdict.value for each in decide(small_protocol(STAGES + READER + proof))] == [
        "proved"
    ]


def test_the_formatter_keeps_both_layouts_of_a_requirement() -> None:
    assert loader.format_source(Source("stages.model", STAGES)) == STAGES


def test_a_definition_can_follow_a_requirement_on_one_line() -> None:
    module = 'template Job(n: int)\n  requires n > 0 otherwise "too few"\n  let twice = 2 * n\n'
    assert refused(f"{module}use Job(n = 1) as job\nstate\n  s\n    x: int = job.twice\n") == []
