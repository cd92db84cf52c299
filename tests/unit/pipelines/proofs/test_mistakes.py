"""A mistake in a proof file is an error of `prove` and in an editor, and does not affect checks."""

from __future__ import annotations

from pathlib import Path

import pytest

import modelcheck
from modelcheck.frontends.lsp.workspace import Workspace
from modelcheck.language.loading.loader import format_source, read_source

from .helpers import edit, prove, write


@pytest.mark.slow
@pytest.mark.parametrize(
    ("old", "new", "message"),
    [
        ('extends "./stages.model"', "", "is not a proof file"),
        ('"./stages.model"', '"./gone.model"', "cannot find"),
        ("axiom Sizes", "invariant Sizes", "not allowed in a proof file"),
        ("A <= EVENTS", "A <= events", "cannot use a `let`"),
        ("let events", "let event", "no type or `let` `event`"),
        ("extend Table", "extend Sender", "extended twice"),
        ("extend Table", "extend Tables", "no template"),
        ("proof has_sent_a", "has_sent_a", "only `proof` variables"),
        ("sender.has_sent_a := true", "sender.copies[1] := 1", "only the variables that it adds"),
        ("    if next == A", "    when next > 1\n    if next == A", "`when` is not allowed"),
        ("(is_once = not resends)", "(is_complete = false)", "cannot change the field"),
        ("is_understood = not merges", "upserts = true", "cannot change the argument"),
        ("  lifts few_retries", "  let events = 1", "uses `events` already"),
        ("lifts few_retries", "lifts few", "no assumption"),
        ("proves NoLoss", "proves NoLos", "no invariant"),
        ("for NoDuplicates", "for NoDuplicate", "no property"),
        ("using all", "using everything", "unknown premises"),
        ("Witness, Sent", "Witness, Send", "unknown lemma"),
        ("if not resends\n", "if A > 1\n", "no fixed value"),
        ("lemma Once", "lemma Sent", "`Sent`"),
    ],
)
def test_a_mistake_is_reported_with_its_place(old: str, new: str, message: str) -> None:
    edit("lemmas", old, new)
    with pytest.raises(modelcheck.SpecError, match=message) as raised:
        prove(write(table="merges = true"))
    assert raised.value.diagnostics[0].primary is not None


def test_a_check_does_not_read_the_proof_file() -> None:
    before = modelcheck.load(write())["correct"].model
    Path("lemmas.model").unlink()
    assert modelcheck.load(write())["correct"].model == before


def test_an_editor_shows_a_type_error_in_a_proof_file(here: Path) -> None:
    path = str(here / "lemmas.model")
    assert not Workspace().analysis(path).diagnostics
    edit("lemmas", "== (A <= sender.sent)", "== sender.sent")
    (error,) = Workspace().analysis(path).diagnostics
    assert error.primary is not None and error.primary.span.source.path == path


def test_the_formatter_leaves_a_proof_file_as_it_is() -> None:
    source = read_source(Path("lemmas.model"))
    assert format_source(source) == source.text
