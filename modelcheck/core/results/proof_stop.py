"""Why a proof, or one call of the solver, has ended early. Each value is the text for the user."""

from __future__ import annotations

import sys
from enum import StrEnum
from typing import override

from modelcheck.support.lazy_attrs import frozen


class Cutoff(StrEnum):
    """An event that ends work from outside. Unlike a count of work, it depends on the machine."""

    TIME_UP = "the time limit was reached"
    OUT_OF_MEMORY = "the memory limit was reached"
    INTERRUPTED = "it was interrupted"
    STALLED = "the solver stalled, and was stopped by a limit on processor time"
    DIED = "the solver's process has crashed or was killed by the system, also after a restart"
    NOT_STARTED = "the solver's process could not be started"


class Omission(StrEnum):
    """A reason for which the prover itself leaves out a part of a proof."""

    FALSE_GOAL = "a goal is false, so the rest of the proof was skipped"
    FILTERED = "`--only` has left out the rest of the proof, and its lines were assumed"
    NOTHING_SELECTED = "this proof has none of the goals and lemmas that `--only` names"
    NO_SELF_CHECK = "the self-check has not been made"


class LateStage(StrEnum):
    """Work that follows the last query. A report must say why proved lines are not yet enough."""

    SELF_CHECK = (
        "during the self-check; the solver has proved every line, but a proof is accepted only "
        "after it has been compared with searches of small instances"
    )
    CHECKS = "while the checks of the file were searched"


@frozen
class ProofStop:
    """What has ended a proof early. A proof that has one is never `proved`."""

    cause: Cutoff | Omission
    stage: LateStage | None = None

    @override
    def __str__(self) -> str:
        if self.cause is Cutoff.NOT_STARTED:
            return f"{self.cause} with `{sys.executable}`, which `sys.executable` names"
        return str(self.cause) if self.stage is None else f"{self.cause} {self.stage}"
