"""A tuple in the place of a type is answered with the record to declare instead."""

from __future__ import annotations

import pytest

from modelcheck.language.loading import loader
from modelcheck.support.diagnostics import Diagnostic, SpecError
from modelcheck.support.source import Source

HEAD = "protocol Keys\nsort Event\ntemplate T(Key: type)\n  invariant I\n    true\n"
STATE = "state\n  box\n    x: bool = true\n"


def error_in(text: str) -> Diagnostic:
    with pytest.raises(SpecError) as raised:
        loader.load_source(Source("keys.model", f"{HEAD}{STATE}{text}\n"))
    return raised.value.diagnostics[0]


PLACES = [
    "    seen: set of @ = {}",
    "    seen: seq of @ up to 2 = []",
    "    seen: @? = none",
    "    seen: @",
    "    seen: map @ to bool",
    "    seen: map Event to @",
    "  each @\n    y: bool = true",
    "param P: @",
    "type Key = @",
    "type Message = Ping | Data(key: @)",
    "type Keys = bag of @",
    "let f(key: @) = true",
    "let f: @ = true",
    "effect e(key: @, b: bool)\n  box.x := b",
    "action a\n  let key: @ = true",
    "action a(m in maps @ to bool)\n  box.x := true",
    "procedure p: @\n  action a",
    "object O\n  state\n    x: bool = true\n  operation o(): @\n    return true",
    "template U(key: @)\n  invariant J\n    true",
]


@pytest.mark.parametrize("written", ["(Event, int)", "(0..1, Event?, set of Event)"])
def test_every_place_of_a_type_says_that_a_tuple_is_none(written: str) -> None:
    found = {place: error_in(place.replace("@", written)).id for place in PLACES}
    assert found == dict.fromkeys(PLACES, "tuple-type")


@pytest.mark.parametrize(
    ("text", "advice"),
    [
        ("param P: (Event, int)", "`type Entry(event: Event, field2: int)`"),
        ("type Key = (Event, Event)", "`type Key(event: Event, field2: Event)`"),
        ("type Key = (id: Event, tries: 0..2)", "`type Key(id: Event, tries: 0..2)`"),
        ("use T(Key = (Event, int))", "declare a record"),
        ("action a(key in (Event, bool))\n  box.x := true", "declare a record"),
    ],
)
def test_the_help_has_the_record(text: str, advice: str) -> None:
    assert advice in error_in(text).help[0]


def test_a_mistake_after_a_tuple_of_variants_is_not_about_types() -> None:
    assert error_in("invariant J\n  forall e in Event: (Old, New) (New, Old)").id != "tuple-type"
