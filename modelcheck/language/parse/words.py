"""The keywords and operators of the language, grouped by where they may occur.

The grammar decides what parses; these sets serve what happens around it:
joining lines, finding the next declaration after an error, and wording
diagnostics.
"""

from __future__ import annotations

from typing import Final


def words(text: str) -> frozenset[str]:
    """Split a text at whitespace into a set of words."""
    return frozenset(text.split())


def steps(number: str) -> str:
    """Return "step" or "steps", whichever is correct after the given number."""
    return "step" if int(number) == 1 else "steps"


RESERVED: Final = words(
    """and or not implies in is union minus intersect subset div mod if then else
    forall exists count sum the each true false none"""
)
"""Reserved words, which can never be used as names."""

PREFIXES: Final = words("forall exists count sum the each if")
"""Keywords that begin an expression which extends as far to the right as possible."""

INFIX_WORDS: Final = words("and or implies is in union minus intersect subset div mod")

INFIX_SYMBOLS: Final = words("== != < <= > >= + - * ++ ~> .. := += -= |")

LINE_GOES_ON_AFTER: Final = INFIX_WORDS | INFIX_SYMBOLS | {":", ",", "=", "then"}
"""A line that ends in one of these tokens continues on the next line."""

LINE_GOES_ON_BEFORE: Final = words("| and or implies then ~> == != ++")
"""A line that begins with one of these tokens continues the previous line."""

DECLARATIONS: Final = words(
    """protocol import param axis sort type let state init action fault fair strongly
    effect object template use invariant lemma axiom step reachable always liveness
    stops constraint refines linearizable sequentially check proof process procedure assumption
    extends extend replace"""
)
"""Words that begin a line at column 1."""

STATEMENTS: Final = words("when let if elif else for lose call return abandon returns")
"""Words that begin a line of a body, and therefore name no group."""

WITH_STEPS: Final = words("process procedure")
"""The declarations whose body consists of actions and the statements between them."""

CONTROL: Final = words("loop while either break continue goto")
"""Words that begin a line between the actions of a process, other than statements."""

INNER: Final = words(
    """operation private volatile ghost channel each expect faults without scenario cannot requires
    show summary symptom setting"""
)
"""Words that begin a line inside a declaration, other than statements."""

INCIDENTS: Final = words("failure incident defect mistake")
"""Words that begin the declaration of an incident, below an `assumption`."""

SETTING_DETAILS: Final = words("safest vendor code price threshold tested")
"""Words that begin a line below `setting`."""

STEPS: Final = words("step steps")
"""Words after a number of steps, of which one is canonical."""

OPENERS: Final = {"(": ")", "[": "]", "{": "}"}
CLOSERS: Final = {closer: opener for opener, closer in OPENERS.items()}

DEEPEST_BRACKETS: Final = 200
"""How deeply brackets may nest."""

DEEPEST_BLOCKS: Final = 50
"""How deeply blocks of lines may nest."""

DEEPEST_TERM: Final = 400
"""The maximum depth of a syntax tree. Later stages recurse over trees."""

LARGEST_LITERAL: Final = 2**63
"""The largest integer literal. It fits into 64 bits only when it is negated."""
