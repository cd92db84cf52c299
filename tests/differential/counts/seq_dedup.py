"""Numbered messages over a link that loses, repeats and reorders."""

from __future__ import annotations

from collections.abc import Iterator

from .common import EMPTY, Graph, Move, Value, Values, search

FILE = "protocols/exactly_once/seq_dedup.model"
_SMALL = {"messages": 3, "window": 2}
CHECKS: dict[str, dict[str, Value]] = {
    "correct": {**_SMALL},
    "stop_and_wait": {"messages": 3, "window": 1, "test": "Newer"},
    "skips_gaps": {**_SMALL, "test": "Newer"},
    "no_deduplication": {**_SMALL, "test": "Nothing"},
    "effect_then_number": {**_SMALL, "atomic": False},
    "starts_over": {**_SMALL, "remembers": False},
}

WEAK = {"send", "store"}
STRONG = {"receive", "receive_ack"}
NEVER, ONCE, AGAIN = ("Never",), ("Once",), ("Twice",)


def explore(
    messages: int,
    window: int,
    test: str = "Next",
    atomic: bool = True,
    remembers: bool = True,
) -> Graph:
    initial: dict[str, Value] = {
        "sender.acked": 0,
        "sender.before": 0,
        "receiver.last": 0,
        "receiver.unstored": None,
        "outside.effect": ("map", tuple((m, NEVER) for m in range(1, messages + 1))),
        "packets.sent": EMPTY,
        "acks.sent": EMPTY,
    }

    def take(s: Values, number: int, message: int) -> dict[str, Value]:
        last, answers = s["receiver.last"], s["acks.sent"]
        wanted = {"Next": number == last + 1, "Newer": number > last, "Nothing": True}[test]
        if not wanted:
            return {"acks.sent": answers | {number}} if number <= last else {}
        effect = dict(s["outside.effect"][1])
        effect[message] = ONCE if effect[message] == NEVER else AGAIN
        changes: dict[str, Value] = {"outside.effect": ("map", tuple(sorted(effect.items())))}
        if not atomic:
            return changes | {"receiver.unstored": number}
        return changes | {"receiver.last": number, "acks.sent": answers | {number}}

    def moves(s: Values) -> Iterator[Move]:
        packets, answers = s["packets.sent"], s["acks.sent"]
        answered, before, half = s["sender.acked"], s["sender.before"], s["receiver.unstored"]
        for i in range(answered + 1, min(answered + window, messages - before) + 1):
            yield "send", (i,), {"packets.sent": packets | {("Packet", i, before + i)}}
        for packet in packets:
            _, number, message = packet
            if half is None:
                taken = take(s, number, message)
                yield "receive", (packet,), {"packets.sent": packets - {packet}} | taken
                yield "duplicate", (packet,), taken
            yield "packets.lose", (packet,), {"packets.sent": packets - {packet}}
        for i in answers:
            rest = {"acks.sent": answers - {i}}
            yield "receive_ack", (i,), rest | {"sender.acked": max(answered, i)}
            yield "acks.lose", (i,), rest
        if half is not None:
            changes = {
                "receiver.last": half,
                "receiver.unstored": None,
                "acks.sent": answers | {half},
            }
            yield "store", (), changes
            yield "crash", (), {"receiver.unstored": None}
        if not remembers and before == 0:
            yield "restart_sender", (), {"sender.before": answered, "sender.acked": 0}

    return search(
        [initial], moves, {"packets.lose", "acks.lose", "duplicate", "crash", "restart_sender"}
    )
