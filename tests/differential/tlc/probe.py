"""Lets one search by TLC decide all safety properties of an export.

TLC stops at the first violation. The module `Probe` extends the export with properties that are
always true, but that print the depth at which each of the real ones is first false.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from pathlib import Path

from attrs import evolve, frozen

from modelcheck.engines.tla.export import ExportedProperty, TlaExport

from .findings import TlcFindings
from .process import SUCCESS, run_tlc

EXPORTED = "Exported"

# TLC's level of an initial state is 1. Register n says whether property n has been reported.
_MODULE = r"""---- MODULE Probe ----
EXTENDS Exported, Integers, TLC
ASSUME \A n_ \in 0..{count} : TLCSet(n_, FALSE)
Steps_ == TLCGet("level") - 1
Expanded_ == {expanded}
Watch_(n_, holds_, steps_) ==
  IF holds_ \/ TLCGet(n_) THEN TRUE ELSE TLCSet(n_, TRUE) /\ PrintT(<<"violated", n_, steps_>>)
EveryState_ == {states}
EveryStep_ == [][{steps}]_vars
CutOff_ == Init /\ [][Expanded_ /\ Next]_vars
====
"""
_LIVENESS_VIOLATED = re.compile(r"^Error: Temporal propert.* violated", re.MULTILINE)


class TlcError(Exception):
    """TLC has rejected a module, could not evaluate it, or has found a value out of bounds."""


@frozen
class ProbedExport:
    """An export, the folder in which TLC runs, and the processor seconds for each run."""

    export: TlaExport
    folder: Path
    seconds: int

    def search(self, within: int | None, liveness: Sequence[Sequence[str]] = ()) -> TlcFindings:
        """Search the runs of at most `within` steps. Raises TlcError and TlcTimeout.

        liveness  groups of properties. Each costs a run, and its members get one verdict together
        """
        safety = [each for each in self.export.properties if each.kind != "liveness"]
        first, *others = liveness or [()]
        output = self._run(within, safety, first)
        holds = dict.fromkeys(first, SUCCESS in output)
        for group in others:
            holds |= dict.fromkeys(group, SUCCESS in self._run(within, [], group))
        shortest: dict[str, int | None] = dict.fromkeys(each.name for each in safety)
        for number, steps in re.findall(r'<<"violated", (\d+), (-?\d+)>>', output):
            shortest[safety[int(number)].name] = int(steps)
        generated, distinct = re.findall(r"(?m)^(\d+) states generated, (\d+) distinct", output)[-1]
        (depth,) = re.findall(r"state graph search is (\d+)", output)
        return TlcFindings(within, int(distinct), int(generated), int(depth), shortest, holds)

    def _run(
        self, within: int | None, safety: Sequence[ExportedProperty], liveness: Sequence[str]
    ) -> str:
        files = {
            f"{EXPORTED}.tla": self.export.module,
            "Probe.tla": _module(safety, within),
            "Probe.cfg": self._configuration(within, liveness),
        }
        for name, text in files.items():
            (self.folder / name).write_text(text, "utf-8")
        output = run_tlc(self.folder / "Probe.tla", self.seconds)
        if SUCCESS not in output and not _LIVENESS_VIOLATED.search(output):
            raise TlcError(re.sub(r"(?m)^(Parsing|Semantic processing|Linting) .*\n", "", output))
        return output

    def _configuration(self, within: int | None, liveness: Sequence[str]) -> str:
        original = self.export.configuration
        operators = {each.name: each.operator for each in self.export.properties}
        bounds = [each for each in original.invariants if each not in operators.values()]
        text = evolve(
            original,
            invariants=(*bounds, "EveryState_"),
            properties=("EveryStep_", *(operators[name] for name in liveness)),
        ).text()
        if within is None:
            return text
        return text.replace("SPECIFICATION Spec", "SPECIFICATION CutOff_")


def _module(safety: Sequence[ExportedProperty], within: int | None) -> str:
    # TLC rejects a property that is a constant.
    states = ["Steps_ >= -1"]
    steps = ["Steps_ >= -1"]
    for number, each in enumerate(safety):
        if each.initial is not None:
            states.append(f"Watch_({number}, Steps_ = 0 => {each.initial}, 0)")
        if each.step is not None:
            steps.append(f"Watch_({number}, {each.step}, Steps_ + 1)")
        elif each.kind == "deadlock":  # we notice a deadlock only when we expand the state
            states.append(f"Watch_({number}, Expanded_ => {each.operator}, Steps_)")
        else:
            states.append(f"Watch_({number}, {each.operator}, Steps_)")
    return _MODULE.format(
        count=len(safety),
        expanded="TRUE" if within is None else f"Steps_ < {within}",
        states=" /\\ ".join(states),
        steps=" /\\ ".join(steps),
    )
