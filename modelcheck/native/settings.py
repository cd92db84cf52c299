"""How to search. Importing this loads no compiler."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from modelcheck.lazy_attrs import frozen

if TYPE_CHECKING:
    from modelcheck.native.cluster.exchange import Exchange
    from modelcheck.native.shape import Tuning

HAND_OVER = 1_000_000


@frozen(eq=False)
class SearchSettings:
    """How to search.

    threads     how many; the result does not depend on it
    keep_going  search everything, even when all that the check lists is decided
    until       if given, search until each of these properties or errors was seen violated
    least       of all shortest traces show the least, whoever acts and whatever fails
    surprises   put together only the traces of violations that the check does not expect
    symmetry    store one state for all that differ by a renaming of members
    tuning      sizes and switches of the kernel, for tests
    checkpoint  the folder in which searches keep their finished levels
    cluster     the address of a Ray cluster, or an exchange, that takes over a large search
    hand_over   states in a level with which it does

    The last three need a model whose histories have no numbers yet: see `with_new_history`.
    """

    threads: int = 1
    keep_going: bool = False
    until: tuple[str, ...] = ()
    least: bool = False
    surprises: bool = False
    symmetry: bool = True
    tuning: Tuning | None = None
    checkpoint: Path | None = None
    cluster: Exchange | str | None = None
    hand_over: int = HAND_OVER
