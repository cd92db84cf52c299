"""The status that every result has, and the base class of all results."""

from __future__ import annotations

from abc import ABC, abstractmethod
from collections.abc import Iterable
from enum import Enum
from typing import final

from modelcheck.core.results.caveats import Caveats


class Status(Enum):
    """Whether a result is the expected one: exit code 0, 1 or 3. The value is used in JSON.

    The status is not the verdict. A check that finds the violation it expects has passed.
    """

    PASS = "pass"
    FAIL = "fail"
    UNDECIDED = "undecided"

    @classmethod
    def worst(cls, statuses: Iterable[Status]) -> Status:
        """Combine statuses: FAIL outranks UNDECIDED, which outranks PASS.

        Without any status the answer is UNDECIDED, because nothing was examined.
        """
        order = (cls.PASS, cls.UNDECIDED, cls.FAIL)
        return max(statuses, key=order.index, default=cls.UNDECIDED)


class Result(ABC):
    """The base class of the results of checks, proofs, simulations, audits and conformance tests.

    A result is true only if it has passed, so `assert result` is a correct test. Use
    `result is None` to ask whether there is a result.

    A result passes only with evidence: if something that was asked for was not examined, and the
    user has not waived it, then the status is UNDECIDED whatever the verdict says about the rest.
    """

    @abstractmethod
    def _status_of_verdict(self) -> Status:
        """Return the status that the verdict of this kind of result stands for."""

    @property
    @abstractmethod
    def caveats(self) -> Caveats:
        """What was not examined, what was assumed, and what the user has waived."""

    @property
    @final
    def status(self) -> Status:
        """PASS, FAIL or UNDECIDED. The truth value, reports and exit code all follow from it."""
        # Subclasses cannot override this, so the rule applies to every command.
        status = self._status_of_verdict()
        return Status.UNDECIDED if status is Status.PASS and self.caveats.open else status

    @final
    def __bool__(self) -> bool:
        """Return true only if the status is PASS."""
        return self.status is Status.PASS
