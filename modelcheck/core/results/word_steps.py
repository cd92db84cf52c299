"""The *word step*, a unit for the work of a search that does not depend on the machine.

It is one step from a state of one word without symmetry reduction. A processor does about
100 million of them in a second, within a factor of three for most models.
"""

from __future__ import annotations

QUICK_WORK = 100_000_000
"""Work that no user minds, if it makes the report of a failure the same on every machine."""

_LINES_PER_WORD_STEP = 100


def word_steps(generated: int, stored: int, distinct: int, words: int, members: int) -> int:
    """Return the work of a native search with these counts.

    words    the size of a state
    members  the number of members that symmetry reduction renames
    """
    # `generated` includes the steps from the states that symmetry reduction has skipped.
    steps = generated * stored // max(1, distinct)
    # The state after a step is renamed member by member, and is copied and hashed word by word.
    return steps * max(1, words) * max(1, members)


def work_of_step(lines: int, words: int, members: int) -> int:
    """Return the work of one step of machine code with so many lines of IR, as `word_steps` does.

    This is closer for models with sets of messages, whose steps loop over them.
    """
    return lines // _LINES_PER_WORD_STEP + words * max(1, members) // 2 + 1
