"""Termination detection on a ring by a coloured token."""

from __future__ import annotations

from collections.abc import Iterator
from itertools import product

from .common import Graph, Move, Value, Values, search

FILE = "protocols/detect/termination_ring.model"
CHECKS: dict[str, dict[str, Value]] = {
    "correct": {"last": 2},
    "four": {"last": 3},
    "sender_stays_white": {"last": 1, "blackens_sender": False},
    "token_stays_white": {"last": 1, "blackens_token": False},
    "does_not_wait": {"last": 1, "waits": False},
    "ignores_initiator": {"last": 1, "checks_initiator": False},
    "node_stays_black": {"last": 1, "whitens_node": False},
}

WEAK = {"initiate_probe", "pass_token"}
WHITE, BLACK = ("White",), ("Black",)


def is_idle(s: Values) -> bool:
    return not any(value for name, value in s.items() if name.endswith(".active"))


def is_detected(s: Values, checks_initiator: bool = True) -> bool:
    home = s["token.at"] == 0 and s["token.colour"] == WHITE
    return home and (not checks_initiator or (s["0.colour"], s["0.active"]) == (WHITE, False))


def explore(
    last: int,
    blackens_sender: bool = True,
    blackens_token: bool = True,
    waits: bool = True,
    checks_initiator: bool = True,  # of what is declared, and of no step
    whitens_node: bool = True,
) -> Graph:
    nodes = range(last + 1)

    def initial() -> Iterator[dict[str, Value]]:
        each = list(product([False, True], [WHITE, BLACK]))
        for at, all_of_them in product(nodes, product(each, repeat=last + 1)):
            state: dict[str, Value] = {"token.at": at, "token.colour": BLACK}
            for i, (working, colour) in enumerate(all_of_them):
                state |= {f"{i}.active": working, f"{i}.colour": colour}
            yield state

    def moves(s: Values) -> Iterator[Move]:
        at, token = s["token.at"], s["token.colour"]
        for i in nodes:
            working, colour = s[f"{i}.active"], s[f"{i}.colour"]
            if working:
                for j in nodes:
                    if j != i:
                        woken: dict[str, Value] = {f"{j}.active": True}
                        if j > i and blackens_sender:
                            woken[f"{i}.colour"] = BLACK
                        yield "send", (i, j), woken
                yield "deactivate", (i,), {f"{i}.active": False}
            if at == i > 0 and not (waits and working and colour == token == WHITE):
                passed: dict[str, Value] = {"token.at": i - 1}
                if colour == BLACK and blackens_token:
                    passed["token.colour"] = BLACK
                if whitens_node:
                    passed[f"{i}.colour"] = WHITE
                yield "pass_token", (i,), passed
        if at == 0 and BLACK in (token, s["0.colour"]):
            yield "initiate_probe", (), {"token.at": last, "token.colour": WHITE, "0.colour": WHITE}

    return search(initial(), moves)
