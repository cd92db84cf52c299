"""Remembers encoded formulas and the solver's answers, within a proof and between its runs.

Answers are remembered by formulas, never by the names of lemmas or actions. Z3 has one object for
equal formulas, so a formula is identified by its address for as long as it is kept alive.

Soundness: an unsatisfiable set of formulas stays so when others are added. So a query is proved if
it contains the unsat core of an earlier one, whatever has happened to the file in between. A query
is asked again only if an edit has changed its step, its conjunct, or a hypothesis that its proof
used.
"""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Sequence
from copy import copy
from typing import Any, Literal, NamedTuple

from attrs import field

from modelcheck.engines.solver.no_answer import NoAnswer
from modelcheck.engines.solver.positional import PositionalNames
from modelcheck.support.lazy_attrs import define


class FailedAttempt(NamedTuple):
    """How an attempt at a query has ended, if it has not proved it.

    is_rewritten  whether the assertions were rewritten, so that "sat" may be spurious
    has_stalled   whether it took too long for its work, or its process has died
    """

    status: Literal["sat", "unknown"]
    reason: NoAnswer
    work: int = 0
    is_rewritten: bool = False
    has_stalled: bool = False


@define(eq=False)
class Memory:
    """What the queries of a proof share. One that is kept for an edited file saves most work.

    is_kept   whether later runs will use it. It is then worth a second attempt at a hard query to
              find out which hypotheses that needs
    done      the keys of work that would show nothing new if it were repeated
    """

    is_kept: bool = False
    done: set[Hashable] = field(factory=set, init=False)
    _cores: dict[int, list[frozenset[int]]] = field(factory=dict, init=False)
    """By the last assertion of the query, which belongs to each core."""
    _failures: dict[Hashable, FailedAttempt] = field(factory=dict, init=False)
    _formulas: dict[int, Any] = field(factory=dict, init=False)
    _latest: dict[Hashable, tuple[object, Any]] = field(factory=dict, init=False)

    @property
    def names(self) -> PositionalNames:
        """The numbering of symbols for the solvers that several queries share."""
        return self.latest("names", None, PositionalNames)

    def for_another_model(self) -> Memory:
        """Return a memory that shares all answers with this one, but no encoding and no solver.

        Z3's work depends on what a solver has read before, and on the numbering of the symbols.
        """
        other = copy(self)
        other._latest = {}
        return other

    def addresses(self, formulas: Iterable[Any]) -> tuple[int, ...]:
        """Return the numbers that identify Z3 formulas, and keep the formulas alive."""
        return tuple(self._formulas.setdefault(f.ast.value, f).ast.value for f in formulas)

    def add_core(self, core: Sequence[int]) -> None:
        """Record that the formulas at these addresses contradict one another."""
        self._cores.setdefault(core[-1], []).append(frozenset(core))

    def refutes(self, assertions: Sequence[int]) -> bool:
        """Return true if the formulas at these addresses are known to contradict one another."""
        return any(core.issubset(assertions) for core in self._cores.get(assertions[-1], ()))

    def was_refuted_earlier(self, assertions: Sequence[int]) -> bool:
        """Do as `refutes` with the answers of other processes, which only a `StoredMemory` has."""
        return False

    def failure(self, assertions: tuple[int, ...], attempt: str) -> FailedAttempt | None:
        """Return how an attempt at the formulas at these addresses has failed, if it has."""
        return self._failures.get((assertions, attempt))

    def add_failure(
        self, assertions: tuple[int, ...], attempt: str, failure: FailedAttempt
    ) -> None:
        """Record a failed attempt that no deadline has ended."""
        self._failures[assertions, attempt] = failure

    def recall(self, key: Sequence[str]) -> Any:
        """Return what an earlier process has passed to `keep`; None if nothing is known."""
        return None

    def keep(self, key: Sequence[str], content: object) -> None:
        """Store JSON data about finished work for later processes, as only a `StoredMemory` can.

        key  the kind of the work, and all that it depends on besides our own code
        """

    def latest[T](self, purpose: Hashable, version: object, make: Callable[[], T]) -> T:
        """Return the object that is kept for a purpose; `make` replaces one of another version."""
        if purpose not in self._latest or self._latest[purpose][0] != version:
            self._latest[purpose] = version, make()
        kept: T = self._latest[purpose][1]
        return kept
