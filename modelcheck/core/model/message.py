"""The message of a property (`otherwise "..."`), which says what a violation means.

Only reports read messages. They take no part in equality, in fingerprints, or in the traversals of
`visit.py`, so no analysis and no engine can depend on one.
"""

from __future__ import annotations

from typing import TypeAlias

from modelcheck.core.model.terms import Term
from modelcheck.support.lazy_attrs import frozen


@frozen
class Alternative:
    """A piece of text that depends on a condition, which leaves its names bound for `then`."""

    condition: Term
    then: Text
    otherwise: Text


Text: TypeAlias = tuple[str | Term | Alternative, ...]
"""The pieces of a message, in order: literal text, and expressions whose values are shown."""


@frozen
class ViolationMessage:
    """The text for one way in which a property can be violated.

    line     the index of the violated line among the property's parts or obligations
    applies  true where the line is violated in this way. Evaluating it leaves the witnesses of its
             quantifiers and the names of its `let`s bound in the frame, where `text` reads them
    """

    line: int
    applies: Term
    text: Text
