"""What code reports: events as bytes of `hits`, and records in detailed code."""

from __future__ import annotations

from collections.abc import Sequence

from attrs import evolve

from modelcheck.model.types import Int, Range, Type
from modelcheck.native import record
from modelcheck.native.ir import Operand
from modelcheck.native.layout import width
from modelcheck.native.lower.bits import code_of, copy_bits
from modelcheck.native.lower.context import Context
from modelcheck.native.lower.scope import Memory, OneOf, Site, Value, Word

_TRIGGERED = 1
"""Of the three events of a line."""


def report_event(c: Context, goal: Operand, value: int = 1) -> None:
    """Report an event."""
    f = c.f
    pointer = f.byte("%hits", goal)
    f.line(f"store i8 {value}, ptr {pointer}, align 1")


def report_return(c: Context, claim: int) -> None:
    """Report that an operation of the object returns: the claim has something to say."""
    assert c.model.history is not None
    name = c.model.history.claims[claim].name
    for number, each in enumerate(c.model.properties):
        if each.name == name:
            report_event(c, c.events.of_line(number, 0) + _TRIGGERED)


def set_record(c: Context, index: int, value: Operand) -> None:
    if c.detailed:
        c.f.store(value, c.f.word("%rec", index))


def record_failure(c: Context, site: Site, shown: Sequence[Value]) -> None:
    if not c.detailed or not c.f.reachable:
        return
    if isinstance(site.span, OneOf):
        for number, span in enumerate(site.span.spans):
            here, one = c.f.icmp("eq", site.span.number, number), evolve(site, span=span)
            c.f.when(here, lambda one=one: record_failure(c, one, shown))  # type: ignore[misc]
        return
    c.sites.append(site)
    set_record(c, record.SITE, len(c.sites) - 1)
    at = record.ARGUMENTS + c.argument_words + c.result_words
    for value in shown:
        at = put_in_record(c, at, value, value.type)
    used = at - record.ARGUMENTS - c.argument_words - c.result_words
    c.payload_words = max(c.payload_words, used)


def put_in_record(c: Context, at: int, value: Value, type_: Type) -> int:
    """The value as a number of words; returns where the next begins."""
    return put_words(c, "%rec", at, value, type_)


def emit_record(c: Context, what: int, index: int, kind: Operand) -> None:
    """Hand the record over."""
    if not c.detailed:
        return
    f = c.f
    set_record(c, record.WHAT, what)
    set_record(c, record.INDEX, index)
    set_record(c, record.KIND, kind)
    cur = f.load_pointer("%at")
    f.store_pointer(f.value(f"call ptr @note(ptr %ctx, ptr %rec, ptr {cur}, ptr %s)", "cur"), "%at")


def hits_operand(c: Context) -> str:
    """Whoever takes a record may look at the hits, too."""
    return "ptr %hits" if c.detailed else "ptr noalias %hits"


def put_words(c: Context, base: str, at: int, value: Value, type_: Type) -> int:
    """The value as a number of words behind `base`; returns where the next begins."""
    f = c.f
    if isinstance(type_, Int | Range):
        assert isinstance(value, Word)
        f.store(value.operand, f.word(base, at))
    elif isinstance(value, Word):
        f.store(code_of(c, value), f.word(base, at))
    else:
        assert isinstance(value, Memory)
        f.store(0, f.word(base, at + record.words_of(type_) - 1))
        copy_bits(c, f.word(base, at), 0, value.base, value.offset, width(type_))
    return at + record.words_of(type_)
