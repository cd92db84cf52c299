"""Evaluates the messages of properties.

A runtime error in a message never hides the violation: the value is shown as `?`.
"""

from __future__ import annotations

from collections.abc import Iterator

from attrs import evolve

from modelcheck.core.interpreter.frame import Failed, Frame, Of
from modelcheck.core.interpreter.terms import Evaluators
from modelcheck.core.model.message import Alternative, Text
from modelcheck.core.model.values import show


def filled(text: Text, frame: Frame) -> str:
    """Return a text with the values of its placeholders. It may have control characters."""
    return "".join(_pieces(text, frame, Evaluators().of))


def _pieces(text: Text, frame: Frame, of: Of) -> Iterator[str]:
    for piece in text:
        try:
            if isinstance(piece, str):
                yield piece
            elif isinstance(piece, Alternative):
                is_true = of(piece.condition)(inside := _copy(frame))
                yield from _pieces(piece.then if is_true else piece.otherwise, inside, of)
            else:
                yield show(piece.type, of(piece)(_copy(frame)))
        except Failed:
            yield "?"


def _copy(frame: Frame) -> Frame:
    """Copy a frame, so that the names that an evaluation binds do not replace the witnesses."""
    return evolve(frame, names=dict(frame.names))
